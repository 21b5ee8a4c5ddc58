// Runs the primal solver (program.ts), and reads its results.
import { collective } from '../../../../base/collective.ts';
import { SystemError } from '../../../../base/errors.ts';
import { msg } from '../../../../base/message.ts';
import { sumBy, upTo } from '../../../../base/lists.ts';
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
import { countOutputs, type Loss, type Solution, type SolverRequest } from '../problem.ts';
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

export type PrimalProblem = Omit<PrimalOptions, 'isSharded' | 'maxCells'>;

/** From this many columns on, vectors may be sharded; from that many on, whole ones take too much memory. */
export const shardedColumns = { min: 1 << 14, always: 1 << 20 } as const;

export const canShardVectors = ({ storage, columns, spill }: Samples): boolean =>
  storage === 'csr' && columns >= shardedColumns.min && spill === undefined;

/** Partitions of the rows; undefined for the default. With at least 2, results on one host and on several are bit-identical. */
export function countPrimalPartitions(data: Samples): number | undefined {
  if (canShardVectors(data) && data.columns >= shardedColumns.always) return undefined;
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
  { partitions, hosts, alpha }: Readonly<Record<'partitions' | 'hosts' | 'alpha', number>>,
): boolean {
  const { columns, nonzeros } = data;
  if (!canShardVectors(data)) return false;
  if (alpha > 0) return hosts > 1 && 12 * columns > nonzeros;
  return (
    columns >= shardedColumns.always || (partitions > 2 && 2 * partitions * columns > nonzeros)
  );
}

/** Bytes that the solver allocates on one host. */
export function estimatePrimalBytes(
  estimate: SizeEstimate,
  { loss, alpha }: { loss: Loss; alpha: number },
  maxCells: number = estimate.data.spill ? matrixCells.onDisk : matrixCells.max,
): number {
  const { data, threads, hosts = 1 } = estimate;
  const partitions =
    (hosts === 1 ? countPrimalPartitions(data) : undefined) ?? estimateRowPartitions(estimate);
  const isSharded = shouldShard(data, { partitions, hosts, alpha });
  const options = { loss, alpha, path: 0, isSharded, maxCells } as PrimalOptions;
  const shape = computeShape({ data, options, partitions, hosts: { length: hosts } });
  const { width, columns } = shape;
  const sums = isSharded
    ? estimateShardBytes(data, { vectors: vectorNames.length, width, partitions, hosts })
    : countTreeVectors(estimate, partitions) * 2 * columns * width * 8;
  const workers =
    data.rows * countRowBytes(shape) +
    Math.min(threads, partitions) * (countPanelBytes(shape) + 2 * countNarrowBytes(shape));
  return sums + workers + estimateBufferBytes(primalProgram, estimate, { options, partitions });
}

/** A resumed run keeps the partitions and the layout of its checkpoint. */
function chooseLayout({ world, checkpointer }: Session, request: SolverRequest, alpha: number) {
  const { data } = request;
  const saved = checkpointer?.next?.program === primalProgram.name ? checkpointer.next : undefined;
  const preferred = saved?.kept.partitions ?? countPrimalPartitions(data);
  const partitions =
    request.partitions ??
    (world.size === 1 ? preferred : undefined) ??
    defaultPartitionCount(world);
  const isSharded = saved
    ? saved.parts.some((part) => part.split(' ')[0] === 'shards')
    : shouldShard(data, { partitions, hosts: checkpointer?.hosts ?? world.size, alpha });
  if (isSharded && data.spill !== undefined) {
    const rule = msg`--checkpoint: the checkpoint is from an in-memory run, but this run is out of core`;
    throw new SystemError(
      'ERR_CONFIG',
      msg`${rule}\nallow as much memory as before, or start over with --fresh`,
    );
  }
  return { partitions, isSharded };
}

/** Out of core, the solver may grow to half of the free memory: a factor saves many reads of the rows. */
async function chooseMaxCells(
  { host, world, countFreeBytes }: Session,
  data: Samples,
  problem: PrimalProblem,
): Promise<number> {
  let cells: number = matrixCells.max;
  if (data.spill === undefined) return cells;
  const sizes = { data, threads: host.threads, workers: sumBy(world.threads), hosts: world.size };
  const budget = (countFreeBytes?.() ?? 0) / 2;
  while (cells > matrixCells.onDisk && estimatePrimalBytes(sizes, problem, cells) > budget)
    cells /= 2;
  return Math.min(...(await collective(world, 'matrix size', (comm) => comm.allGather(cells))));
}

/** The solution of the last λ. `values`: the results of all. */
export async function solvePrimal(
  session: Session,
  request: SolverRequest,
  problem: PrimalProblem,
): Promise<Solution & { readonly values: readonly PathResult[] }> {
  const { arena } = session.host;
  const { data, seed, audit } = request;
  const { tolerance, scale, path } = problem;
  const { partitions, isSharded } = chooseLayout(session, request, problem.alpha);
  const { classes, problems, outputs } = countOutputs(data, problem.loss);
  const [options, stepNs, mark] = [
    { ...problem, isSharded, maxCells: await chooseMaxCells(session, data, problem) },
    (3 + classes) * countEntries(data),
    arena.mark(),
  ];
  const result = await run(session, primalProgram, {
    data,
    seed,
    audit,
    options,
    partitions,
    stepNs,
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
      ({ gap, objective }) => gap <= tolerance * (scale ?? objective),
    );
  const stalled = !converged && exhausted === 0 && ({ stalled: 'rounding' } as const);
  const { objective } = total;
  return {
    run: result,
    at,
    objective,
    gap: objective > 0 ? total.gap / objective : 0,
    converged,
    passes,
    wrong,
    values,
    ...stalled,
  };
}
