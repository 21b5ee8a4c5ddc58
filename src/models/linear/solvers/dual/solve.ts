// Runs the dual ascent (program.ts), and reads its results.
import { sumBy } from '../../../../base/lists.ts';
import { defaultPartitionCount } from '../../../../base/world.ts';
import { withShuffledRows } from '../../../../data/shuffle/samples.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { leasedBytes } from '../../../../engine/dataset/rows/file-blocks.ts';
import type { Session } from '../../../core/model.ts';
import { countEntries, run } from '../../../core/train/run.ts';
import {
  countTreeVectors,
  estimateBufferBytes,
  type SizeEstimate,
} from '../../../core/train/size-estimate.ts';
import type { Loss, Problem, Solution, SolverRequest } from '../problem.ts';
import {
  computeShape,
  countSlotBytes,
  describeLoss,
  layOutWork,
  type DualOptions,
} from './layout.ts';
import { dualProgram } from './program.ts';

import { residentBlocks } from './rows.ts';
import { estimateRowPartitions } from '../../../core/parallel/partition-count.ts';

/**
 * What a replica needs: vector operations in a pass, rows, and entries for each vector of weights that it merges. With
 * less, real text takes two to four times the passes of a single replica.
 */
export const replicaLimits = {
  operations: 1 << 22,
  rows: 1 << 13,
  entriesPerVector: 32,
  max: 16,
} as const;

/**
 * Replicas on a single host: a power of 2 that depends on the data alone, so that results do not depend on the threads.
 * One-vs-rest classes already occupy the threads. Replicas of a loss with a kink, or of the logistic loss, take two or more
 * times the passes. Dense rows with one score are vectorized only in a single replica.
 */
export function countReplicas(data: Samples, loss: Loss): number {
  const { problems, width, isSmooth, length } = describeLoss(data, loss);
  const isSerialFaster =
    !isSmooth || loss.kind === 'logistic' || (width === 1 && data.storage === 'f32');
  if (problems > 1 || isSerialFaster) return 1;
  const { operations, rows, entriesPerVector, max } = replicaLimits;
  const work = countEntries(data) * Math.ceil(width / 4);
  const count = Math.min(
    max,
    data.rows / rows,
    work / Math.max(operations, (entriesPerVector * length) / 4),
  );
  return 2 ** Math.floor(Math.log2(Math.max(1, count)));
}

/** Several hosts must use the partitions that their rows were split by. A resumed run keeps those of its checkpoint. */
async function choosePartitions(session: Session, data: Samples, loss: Loss): Promise<number> {
  const { world, checkpointer } = session;
  if (world.size > 1) return defaultPartitionCount(world);
  const [saved, replicas] = [checkpointer?.next?.kept.partitions, countReplicas(data, loss)];
  if (saved !== undefined || replicas === 1 || data.spill === undefined) return saved ?? replicas;
  // Out of core, each replica reads only its own range of the file.
  const { isSortedByLabel } = await import('./row-order.ts');
  return (await isSortedByLabel(session, data)) ? 1 : replicas;
}

/** Bytes that the solver allocates on one host. */
export function estimateDualBytes(estimate: SizeEstimate, loss: Loss): number {
  const { data, threads, hosts = 1 } = estimate;
  const partitions = hosts > 1 ? estimateRowPartitions(estimate) : countReplicas(data, loss);
  const setup = { data, partitions, options: { loss } as DualOptions };
  const shape = computeShape(setup);
  // The all-reduce stages about two more vectors.
  const vectors =
    partitions > 1 ? countTreeVectors(estimate, partitions) + (hosts > 1 ? 2 : 0) : shape.slots;
  const leased = data.spill === undefined ? 0 : leasedBytes(data, threads * residentBlocks);
  const duals = Math.ceil(partitions / hosts) * shape.slots * countSlotBytes(shape, 0);
  const scratch = vectors * shape.length * 4 + threads * layOutWork(shape).bytes;
  return estimateBufferBytes(dualProgram, estimate, setup) + duals + scratch + leased;
}

/**
 * Gives up on a problem whose remaining work would exceed `budget` full passes, and returns its best weights. `bounds`: a
 * lower bound on each problem's optimum. `passes` includes `passesDone`. Only the weights stay allocated.
 */
export async function solveDual(
  session: Session,
  request: SolverRequest,
  problem: Problem & { readonly budget: number },
): Promise<Solution & { readonly bounds: readonly number[] }> {
  const { host, world } = session;
  const { arena, threads } = host;
  const {
    data,
    randomState,
    audit,
    partitions = await choosePartitions(session, data, problem.loss),
  } = request;
  const { problems, outputs } = describeLoss(data, problem.loss);
  const sizes = { data, threads, workers: sumBy(world.threads), hosts: world.size };
  // Explicit partitions give bit-identical results on any number of hosts.
  const needs = {
    solverBytes: estimateDualBytes(sizes, problem.loss),
    mayMix: request.partitions === undefined,
  };
  const order =
    partitions > 1
      ? await (await import('./row-order.ts')).chooseRowOrder(session, data, needs)
      : 'kept';
  const options: DualOptions = {
    ...problem,
    isMixed: order === 'mixed',
    // The duals of a shuffled copy belong to other rows.
    ...(order === 'shuffled' && { multipliers: undefined }),
  };
  const stepNs = countEntries(data) * (3 + outputs);
  const work = { partitions, stepNs, tasks: partitions > 1 ? partitions : problems };
  const mark = arena.mark();
  const train = (rows: Samples) =>
    run(session, dualProgram, { data: rows, randomState, audit, options, ...work });
  const result = await (order === 'shuffled'
    ? withShuffledRows({ arena, world, data, randomState }, train)
    : train(data));
  const { results, solution } = result.buffers;
  const [objective = 0, gap = 0, nIter = 0, wrong = 0, ...bounds] = results;
  arena.release(mark);
  const [from, bytes] = [solution.byteOffset, (data.columns + 1) * outputs * 4];
  const at = arena.allocate(bytes);
  arena.u8.copyWithin(at, from, from + bytes);
  return {
    run: result,
    at,
    objective,
    gap,
    nIter,
    wrong,
    converged: gap <= problem.tol,
    bounds,
  };
}
