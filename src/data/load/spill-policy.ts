// Decides before parsing whether rows stay in memory or spill to a file. Their number is estimated from a few chunks.
import type { Ratings, Samples } from '../../engine/dataset/dataset.ts';
import { splitLabelTexts, type ParseResult, type ParsedBlock, type ParseTask } from '../tasks.ts';
import { countTextBytes, type Probe } from '../probe/shapes.ts';
import { listFileShares, weighFile, weighTask, type FilePlan } from './parse-tasks.ts';
import type { SpillFile } from '../../engine/dataset/spill/locations.ts';
import { isSharded, type Session } from './session.ts';
import { limits } from '../../base/limits.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { Message } from '../../base/message.ts';

/** A data set without its blocks: the sizes estimated before parsing. */
export type SampleSizeEstimate = Omit<Samples, 'blocks'> & {
  /** The values are all 1, and will not be stored. */
  readonly hasOnlyOnes?: boolean;
};
export type RatingSizeEstimate = Omit<Ratings, 'blocks'>;
export type SizeEstimate = SampleSizeEstimate | RatingSizeEstimate;

/** The directory of the spill file, and the share of the rows that stays in memory (`kept`). */
export type SpillLocation = Pick<SpillFile, 'budgetBytes' | 'arrayBytes'> & {
  readonly directory: string;
  readonly kept: number;
};

export type SpillPolicy = {
  /** Name of the option that requests a spill file, for messages. */
  readonly option?: Message;
  /** Files smaller than this are always read into memory. */
  readonly minBytes: number;
  /** Chooses where to spill; undefined if the rows stay in memory. @throws ERR_LIMIT */
  choose(sizeEstimate: SizeEstimate): Promise<SpillLocation | undefined>;
};

/** The blocks of some chunks, and their totals scaled up to all chunks. */
export type ChunkSample = {
  readonly pieces: readonly ParsedBlock[];
  readonly rows: number;
  readonly nonzeros: number;
  readonly bytesOnly: boolean;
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

function extrapolate(results: readonly ParseResult[], factor: number): ChunkSample {
  const pieces = results.flatMap((result) => result.pieces);
  return {
    pieces,
    rows: Math.ceil(factor * sumBy(pieces, ({ rows }) => rows)),
    nonzeros: Math.ceil(factor * sumBy(pieces, ({ nonzeros }) => nonzeros)),
    bytesOnly: results.every((result) => result.bytesOnly),
    classes: [...new Set(pieces.flatMap(({ labels }) => splitLabelTexts(labels)))],
  };
}

/** True if the files are large enough for spilling to be considered. */
export function maySpill(
  probes: readonly Pick<Probe, 'bytes' | 'typed'>[],
  spillPolicy: SpillPolicy | undefined,
): spillPolicy is SpillPolicy {
  return spillPolicy !== undefined && sumBy(probes, countTextBytes) >= spillPolicy.minBytes;
}

/** Returns the session to parse with. If `spillPolicy` chooses to spill on any host, every host gets its own spill file. */
export async function applySpillPolicy(
  session: Session,
  plans: readonly FilePlan[],
  spillPolicy: SpillPolicy | undefined,
  estimateSize: (sample: ChunkSample) => SizeEstimate,
): Promise<Session> {
  const probes = plans.map(({ probe }) => probe);
  if (!maySpill(probes, spillPolicy)) return session;
  const bytes = sumBy(plans, (plan) => weighFile(session, plan));
  const measured = plans.map((plan) => ({ ...plan, measured: true as const }));
  const listTasks = async (isDivided: boolean) =>
    (await listFileShares(session, measured, isDivided)).flatMap(({ tasks }) => tasks);
  // A host samples the chunks that it has to fetch anyway.
  const own = await listTasks(isSharded(session));
  const pool = own.length > 0 ? own : await listTasks(false);
  if (pool.length === 0) return session;
  const count = Math.min(pool.length, sampledChunks);
  const sampledTasks = upTo(count).map((i) => pool[Math.floor((i * pool.length) / count)]!);
  const shortened = sampledTasks.map(shortenTask);
  const factor = bytes / sumBy(shortened, weighTask);
  const sample = extrapolate(await session.askEach(shortened), factor);
  const location = await spillPolicy.choose(estimateSize(sample));
  const locations = await session.comm.allGather(location ?? null);
  const chosen = location ?? locations.find((other) => other !== null);
  if (!chosen) return session;
  const { directory, ...spillOptions } = chosen;
  return { ...(await session.spillTo(directory, spillOptions)), whole: session.whole };
}
