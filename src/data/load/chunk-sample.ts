// Estimates the size of the data from a few chunks, before it is parsed. A host samples chunks that it has to fetch anyway.
import { limits } from '../../base/limits.ts';
import { countOccurrences, incrementCount, sumBy, upTo } from '../../base/lists.ts';
import { hasSharedOnes } from '../../engine/dataset/shared-ones.ts';
import { splitLabelTexts, type ParsedBlock, type ParseTask } from '../tasks.ts';
import { listFileShares, weighFile, weighTask, type FilePlan } from './parse-tasks.ts';
import { mergeExtents, type Extent } from './parse-totals.ts';
import { gatherShards, isSharded, type Session } from './session.ts';

/** The totals of some chunks, scaled up to all chunks. */
export type ChunkSample = {
  readonly extent: Extent;
  readonly rows: number;
  readonly nonzeros: number;
  readonly bytesOnly: boolean;
  readonly hasOnlyOnes: boolean;
  readonly classes: readonly string[];
};

/** Number of chunks sampled; each takes a few milliseconds. */
const sampledChunks = 16;

/** Most rows sampled from a chunk of a typed table, which may be far larger than a chunk of text. */
const sampledRows = 4096;

function shortenTask(task: ParseTask): ParseTask {
  const { typed, chunkBytes } = task.source;
  if (typed === undefined) return task;
  const { first, last } = typed.chunk;
  const fitting = Math.ceil(((last - first) * limits.chunkBytes) / Math.max(1, chunkBytes));
  const rows = Math.min(last - first, sampledRows, fitting);
  const part = {
    typed: { ...typed, chunk: { ...typed.chunk, last: first + rows } },
    chunkBytes: Math.ceil((chunkBytes * rows) / (last - first)),
  };
  return { ...task, source: { ...task.source, ...part } };
}

/** Cuts a chunk of text into `sampledChunks` pieces. */
function splitTask(task: ParseTask): ParseTask[] {
  const { typed, dataAt, endsAt } = task.source;
  const chunkBytes = task.source.chunkBytes / sampledChunks;
  if (typed !== undefined || !Number.isInteger(chunkBytes)) return [task];
  return upTo(sampledChunks)
    .map((i) => ({
      ...task,
      source: { ...task.source, chunkBytes },
      chunk: task.chunk * sampledChunks + i,
    }))
    .filter(({ chunk }) => (chunk + 1) * chunkBytes > dataAt && chunk * chunkBytes < endsAt);
}

function pickEvenly(tasks: readonly ParseTask[], countMax: number): ParseTask[] {
  const count = Math.min(tasks.length, countMax);
  return upTo(count).map((i) => tasks[Math.floor((i * tasks.length) / count)]!);
}

const listTasks = async (session: Session, plans: readonly FilePlan[], isDivided: boolean) =>
  (await listFileShares(session, plans, isDivided)).flatMap(({ tasks }) => tasks);

/** Only measures the blocks of a task. */
const discardBlocks = (task: ParseTask): ParseTask => ({ ...task, keep: { first: 0, last: 0 } });

/** `labels`: the number of blocks that have each. */
async function measureTasks(session: Session, tasks: readonly ParseTask[]) {
  const shortened = tasks.map(shortenTask);
  const results = await session.askEach(shortened);
  const pieces = results.flatMap((result) => result.pieces);
  const totals = {
    bytes: sumBy(shortened, weighTask),
    extent: mergeExtents(pieces),
    rows: sumBy(pieces, ({ rows }) => rows),
    nonzeros: sumBy(pieces, ({ nonzeros }) => nonzeros),
    bytesOnly: results.every((result) => result.bytesOnly),
    hasOnlyOnes: pieces.every(hasSharedOnes),
    labels: countOccurrences(pieces.flatMap(({ labels }) => splitLabelTexts(labels))),
    isValid: results.every(({ violation }) => violation === undefined),
  };
  return { pieces, totals };
}

function extrapolate(
  session: Session,
  plans: readonly FilePlan[],
  parts: readonly Awaited<ReturnType<typeof measureTasks>>['totals'][],
) {
  const factor =
    sumBy(plans, (plan) => weighFile(session, plan)) / sumBy(parts, ({ bytes }) => bytes);
  const labels = new Map<string, number>();
  for (const part of parts)
    part.labels.forEach((count, text) => incrementCount(labels, text, count));
  return {
    extent: mergeExtents(parts.map(({ extent }) => extent)),
    rows: Math.ceil(factor * sumBy(parts, ({ rows }) => rows)),
    nonzeros: Math.ceil(factor * sumBy(parts, ({ nonzeros }) => nonzeros)),
    bytesOnly: parts.every(({ bytesOnly }) => bytesOnly),
    hasOnlyOnes: parts.every(({ hasOnlyOnes }) => hasOnlyOnes),
    classes: [...labels.keys()],
    factor,
    // A class that only one block has suggests others that none has, as in a file that is sorted by class (Good and Toulmin 1956).
    unseenClasses: Math.ceil(
      Math.max(0, factor - 1) * sumBy([...labels.values()], (n) => Number(n === 1)),
    ),
  };
}

/** This host's own estimate; undefined if the files have no chunks. */
export async function sampleOwnChunks(
  session: Session,
  plans: readonly FilePlan[],
): Promise<ChunkSample | undefined> {
  const own = await listTasks(session, plans, isSharded(session));
  const tasks = own.length > 0 ? own : await listTasks(session, plans, false);
  if (tasks.length === 0) return undefined;
  const { totals } = await measureTasks(
    session,
    pickEvenly(tasks, sampledChunks).map(discardBlocks),
  );
  return extrapolate(session, plans, [totals]);
}

/** `factor`: the size of all data over that of the sample. `unseenClasses`: about the most that the other chunks add. */
export type JointSample = ChunkSample &
  Readonly<Record<'factor' | 'unseenClasses', number>> & {
    /** The blocks that this host has sampled. */
    readonly blocks: readonly ParsedBlock[];
  };

/**
 * An estimate that is the same on all hosts, which together read about one chunk. Undefined if the sample has an invalid
 * line. With `keepsBlocks`, the values stay in the arena, and the caller frees them.
 */
export async function sampleJointly(
  session: Session,
  plans: readonly FilePlan[],
  { keepsBlocks = false } = {},
): Promise<JointSample | undefined> {
  const count = Math.ceil(sampledChunks / session.world.size);
  const chunks = await listTasks({ ...session, spill: undefined }, plans, isSharded(session));
  const tasks = pickEvenly(pickEvenly(chunks, count).flatMap(splitTask), count);
  const { pieces, totals } = await measureTasks(
    session,
    keepsBlocks ? tasks : tasks.map(discardBlocks),
  );
  const parts = await gatherShards(session, totals);
  const sample = { ...extrapolate(session, plans, parts), blocks: pieces };
  return sample.rows > 0 && parts.every(({ isValid }) => isValid) ? sample : undefined;
}
