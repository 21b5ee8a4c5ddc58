// Distributes parse tasks over the hosts, and exchanges their results.
import { hostPartitionRange } from '../../base/world.ts';
import type { Session } from './session.ts';
import { deserialize, serialize } from 'node:v8';
import { assert } from '../../base/assert.ts';
import type { ChunkProfile, TaskFailure, ParseResult, ParseTask } from '../tasks.ts';
import { minBy, sumBy, upTo, findIndices } from '../../base/lists.ts';

type TaskOutcome = ParseResult | TaskFailure;

export const isFailedParse = (outcome: TaskOutcome): boolean =>
  outcome.kind === 'failure' || outcome.violation !== undefined;

/**
 * Assigns each task or file to the host of its middle byte, so that a host's share of the bytes matches its share of the
 * partitions. `weightMax`: take the middle of at most this many leading bytes.
 */
export function assignHosts(
  { world, partitions }: Session,
  weights: readonly number[],
  weightMax = Infinity,
): number[] {
  const ends = world.threads.map((_, rank) => hostPartitionRange(world, partitions, rank).last);
  const total = sumBy(weights);
  let before = 0;
  return weights.map((weight) => {
    const middle = ((before + Math.min(weight, weightMax) / 2) / total) * partitions;
    before += weight;
    const rank = ends.findIndex((end) => middle < end);
    return rank < 0 ? world.size - 1 : rank;
  });
}

/** Sends each host its own plain data. Both lists are by rank. */
export async function exchangeValues<T>({ comm }: Session, values: readonly T[]): Promise<T[]> {
  const received = await comm.allToAll(values.map((value) => serialize(value)));
  // Copy first: deserialized arrays would otherwise be views into a buffer that the hosts share.
  return received.map((bytes) => deserialize(new Uint8Array(bytes)) as T);
}

/** Drops the distinct texts of a profile, which are merged separately: distinct-values.ts. */
function omitDistinctTexts(outcome: TaskOutcome): TaskOutcome {
  if (outcome.kind === 'failure') return outcome;
  const none: Partial<ChunkProfile> = { texts: '', columnCounts: new Int32Array(0) };
  const pieces = outcome.pieces.map((block) =>
    block.profile ? { ...block, profile: { ...block.profile, ...none } } : block,
  );
  return { ...outcome, pieces };
}

const weighTask = ({ source: { endsAt, chunkBytes, typed }, chunk }: ParseTask) =>
  typed ? chunkBytes : Math.min(endsAt - chunk * chunkBytes, chunkBytes);

/** The tasks that `runSharded` would run on this host. */
export function selectOwnTasks(session: Session, tasks: readonly ParseTask[]): ParseTask[] {
  const owners = assignHosts(session, tasks.map(weighTask));
  return tasks.filter((_, i) => session.whole || owners[i] === session.world.rank);
}

/**
 * Runs `tasks` on all hosts; hosts that hold all rows run all tasks. Returns the results up to the first failure or
 * violation, and for each task whether this host ran it and holds its blocks.
 */
export async function runSharded(session: Session, tasks: readonly ParseTask[]) {
  const { world, whole, comm } = session;
  const weights = tasks.map(weighTask);
  const owners = assignHosts(session, weights);
  const isLocal = owners.map((rank) => whole || rank === world.rank);
  const localTasks = findIndices(isLocal, Boolean);
  session.setTotalBytes(sumBy(localTasks, (i) => weights[i]!));
  const outcomes = await session.askAll(
    tasks.filter((_, i) => isLocal[i]),
    isFailedParse,
  );
  const local = outcomes.map((outcome, i) => [localTasks[i]!, outcome] as const);
  // Results are cheap to send to all hosts: a few hundred bytes per MiB of text, plus the row names.
  const outgoing = local
    .filter(([i, outcome]) => isFailedParse(outcome) || owners[i] === world.rank)
    .map(([i, outcome]) => [i, omitDistinctTexts(outcome)]);
  // Copy first: deserialized arrays would otherwise be views into the buffer that the hosts share.
  const reports = (await comm.gather(serialize(outgoing))).flatMap(
    (bytes) => deserialize(Uint8Array.from(bytes)) as typeof local,
  );
  // Precedence for each task: a failure, then this host's own result, then another host's.
  const failed = reports.filter(([, outcome]) => isFailedParse(outcome));
  const byTask = new Map([...reports, ...local, ...failed.reverse()]);
  const count = Math.min(tasks.length, minBy(failed, ([i]) => i) + 1);
  const answers = upTo(count).map((i) => byTask.get(i)!);
  assert(answers.every(Boolean), 'tasks before the first that failed have answers');
  return { answers, isLocal };
}
