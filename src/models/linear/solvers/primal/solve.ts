// Runs the primal solver (program.ts), and reads its results.
import { collective } from '../../../../base/collective.ts';
import { minBy, sumBy, upTo } from '../../../../base/lists.ts';
import { defaultPartitionCount } from '../../../../base/world.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Session } from '../../../core/model.ts';
import { countSumPartitions } from '../../../core/parallel/single-host.ts';
import { countSmallPartitions } from '../../../core/parallel/small-data.ts';
import { countEntries, run } from '../../../core/train/run.ts';
import {
  countTreeVectors,
  estimateBufferBytes,
  type SizeEstimate,
} from '../../../core/train/size-estimate.ts';
import { estimateShardBytes } from '../../../core/solver/shards.ts';
import { countOutputs, type Solution, type SolverRequest } from '../problem.ts';
import {
  computeShape,
  matrixCells,
  results,
  solutionRecords,
  vectorNames,
  type PathResult,
  type PrimalOptions,
} from './layout.ts';
import { primalProgram } from './program.ts';
import { countPanelBytes, countRowBytes, countNarrowBytes } from './row-state.ts';
import { estimateRowPartitions } from '../../../core/parallel/partition-count.ts';
import { withUndoLog } from '../../../core/solver/local-columns.ts';

export type PrimalProblem = Omit<PrimalOptions, 'isSharded' | 'undoLog' | 'maxCells'>;

/** From this many columns on, vectors may be sharded; from that many on, whole ones take too much memory. */
export const shardedColumns = { min: 1 << 14, always: 1 << 20 } as const;

export const canShardVectors = ({ storage, columns }: Samples): boolean =>
  storage === 'csr' && columns >= shardedColumns.min;

/** Partitions of the rows; undefined for the default. With at least 2, results on one host and on several are bit-identical. */
export function countPrimalPartitions(data: Samples): number | undefined {
  return canShardVectors(data) && data.columns >= shardedColumns.always
    ? undefined
    : countWholePartitions(data);
}

function countWholePartitions(data: Samples): number | undefined {
  const [small, affordable] = [
    countSmallPartitions(countEntries(data)),
    countSumPartitions(data, 32),
  ];
  return small === undefined ? affordable : Math.min(Math.max(2, small), affordable ?? Infinity);
}

/**
 * Shards pay if whole vectors for all partitions would outweigh the rows. With L1 they rule out coordinate descent, so
 * they must also save a host memory: about 12 values for each column.
 */
export function shouldShard(
  data: Samples,
  { partitions, hosts, l1Ratio }: Readonly<Record<'partitions' | 'hosts' | 'l1Ratio', number>>,
): boolean {
  const { columns, nonzeros } = data;
  if (!canShardVectors(data)) return false;
  if (l1Ratio > 0) return hosts > 1 && 12 * columns > nonzeros;
  return (
    columns >= shardedColumns.always || (partitions > 2 && 2 * partitions * columns > nonzeros)
  );
}

type Objective = Pick<PrimalProblem, 'loss' | 'l1Ratio'>;
type Layout = Pick<PrimalOptions, 'isSharded' | 'maxCells'> & { readonly partitions: number };

function estimateLayoutBytes(
  estimate: SizeEstimate,
  { loss, l1Ratio }: Objective,
  { partitions, isSharded, maxCells }: Layout,
): number {
  const { data, threads, hosts = 1 } = estimate;
  const options = { loss, l1Ratio, path: 0, isSharded, maxCells } as PrimalOptions;
  const shape = computeShape({ data, options, partitions, hosts: { length: hosts } });
  const { width, columns } = shape;
  const sums = isSharded
    ? estimateShardBytes(data, { vectors: vectorNames.length, width, partitions, hosts, threads })
    : countTreeVectors(estimate, partitions) * 2 * columns * width * 8;
  const workers =
    data.rows * countRowBytes(shape) +
    Math.min(threads, partitions) * (countPanelBytes(shape) + 2 * countNarrowBytes(shape));
  return sums + workers + estimateBufferBytes(primalProgram, estimate, { options, partitions });
}

/** Bytes that the solver allocates on one host; out of core, the least that it can do with. */
export function estimatePrimalBytes(estimate: SizeEstimate, objective: Objective): number {
  const { data, hosts = 1 } = estimate;
  const count = (rule: typeof countPrimalPartitions) =>
    (hosts === 1 ? rule(data) : undefined) ?? estimateRowPartitions(estimate);
  const partitions = count(countPrimalPartitions);
  const isSharded = shouldShard(data, { partitions, hosts, l1Ratio: objective.l1Ratio });
  const maxCells = data.spill ? matrixCells.onDisk : matrixCells.max;
  const bytes = estimateLayoutBytes(estimate, objective, { partitions, isSharded, maxCells });
  if (data.spill === undefined) return bytes;
  const whole = { partitions: count(countWholePartitions), isSharded: false, maxCells };
  return Math.min(bytes, estimateLayoutBytes(estimate, objective, whole));
}

/**
 * A resumed run keeps the partitions and the vectors of its checkpoint. Out of core, the free memory has a say. Matrices
 * may take half of it: a factor saves many reads of the rows. And the local vectors of shards grow with the partitions, so
 * where they do not fit, smaller whole vectors replace them.
 */
async function chooseLayout(
  session: Session,
  request: SolverRequest,
  objective: Objective,
): Promise<Layout> {
  const [{ host, world, checkpointer, countFreeBytes }, { data }] = [session, request];
  const saved = checkpointer?.next?.program === primalProgram.name ? checkpointer.next : undefined;
  const count = (rule: typeof countPrimalPartitions) =>
    request.partitions ??
    (world.size === 1 ? (saved?.kept.partitions ?? rule(data)) : undefined) ??
    defaultPartitionCount(world);
  const partitions = count(countPrimalPartitions);
  const isSharded = saved
    ? saved.parts.some((part) => part.split(' ')[0] === 'shards')
    : shouldShard(data, {
        partitions,
        hosts: checkpointer?.hosts ?? world.size,
        l1Ratio: objective.l1Ratio,
      });
  const preferred: Layout = { partitions, isSharded, maxCells: matrixCells.max };
  if (data.spill === undefined) return preferred;
  const share = {
    ...data,
    rows: Math.ceil(data.rows / world.size),
    nonzeros: Math.ceil(data.nonzeros / world.size),
  };
  const sizes = {
    data: share,
    threads: host.threads,
    workers: sumBy(world.threads),
    hosts: world.size,
  };
  const estimate = (layout: Layout) => estimateLayoutBytes(sizes, objective, layout);
  const free = countFreeBytes?.();
  const whole = { ...preferred, partitions: count(countWholePartitions), isSharded: false };
  // The sizes of matrices follow all rows.
  while (
    whole.maxCells > matrixCells.onDisk &&
    estimateLayoutBytes({ ...sizes, data }, objective, whole) > (free ?? 0) / 2
  )
    whole.maxCells /= 2;
  const fits =
    !isSharded ||
    saved !== undefined ||
    estimate(preferred) <= Math.max(free ?? Infinity, estimate(whole));
  const hosts = await collective(world, 'layout', (comm) =>
    comm.allGather({ fits, cells: whole.maxCells }),
  );
  const maxCells = minBy(hosts, ({ cells }) => cells);
  return { ...(hosts.every((each) => each.fits) ? preferred : whole), maxCells };
}

/** True if the state that the session resumes from has the multipliers of an earlier method. */
export const resumesWithStarts = ({ checkpointer }: Session): boolean =>
  checkpointer?.next?.parts.some((part) => part.split(' ')[0] === 'starts') === true;

/** The solution of the last λ. `values`: the results of all. */
export async function solvePrimal(
  session: Session,
  request: SolverRequest,
  problem: PrimalProblem,
): Promise<Solution & { readonly values: readonly PathResult[] }> {
  const { arena } = session.host;
  const { data, randomState, audit } = request;
  const { tol, scale, path } = problem;
  const { partitions, ...layout } = await chooseLayout(session, request, problem);
  const { classes, problems, outputs } = countOutputs(data, problem.loss);
  const [stepNs, mark] = [(3 + classes) * countEntries(data), arena.mark()];
  const result = await withUndoLog(session.host, { data, partitions }, (undoLog) => {
    const options = { ...problem, ...layout, undoLog };
    return run(session, primalProgram, { data, randomState, audit, options, partitions, stepNs });
  });
  const { passes, wrong, solved, exhausted } = results.read(result);
  const values = upTo(solved).map((row) => solutionRecords.read(result, row));
  // Only the weights outlive the run.
  arena.release(mark);
  const bytes = (data.columns + 1) * outputs * 4;
  const at = arena.allocate(bytes);
  arena.copy(at, result.buffers.model.byteOffset, bytes);
  const sum = (name: 'objective' | 'gap') => sumBy(values.slice(-problems), (value) => value[name]);
  const total = { objective: sum('objective'), gap: sum('gap') };
  const converged =
    solved >= path &&
    (problems > 1 ? [total] : values).every(
      ({ gap, objective }) => gap <= tol * (scale ?? objective),
    );
  const stalled = !converged && exhausted === 0 && ({ stalled: 'rounding' } as const);
  const { objective } = total;
  return {
    run: result,
    at,
    objective,
    gap: objective > 0 ? total.gap / objective : 0,
    converged,
    nIter: passes,
    wrong,
    values,
    ...stalled,
  };
}
