// Options, shapes and buffers of the lasso's solver.
import { maxBy } from '../../../../base/lists.ts';
import { hostPartitions } from '../../../../base/assignment.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { Setup } from '../../../../engine/program/program.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';
import { f32, f64, i32, u8, viewRecord } from '../../../core/solver/buffers.ts';
import { countLocalRows } from '../../../core/parallel/rows.ts';
import { Solver } from '../../../core/solver/solver.ts';
import { blockBytes } from '../../shared/block.ts';
import { maxNewGramSlots, addressEntryBytes } from '../../shared/gram.ts';
import type { LambdaOptions } from '../../shared/lambdas.ts';
import { countLoaders } from './disk-columns.ts';
import { gramSumsBytes } from '../../../../engine/memory/bindings/linear/gram.ts';

export type LassoOptions = LambdaOptions & {
  /** Fraction of the L1 penalty: 1 is the lasso, 0 ridge regression. */
  readonly l1Ratio: number;
  /** The number of λ values to solve, if the path ends early or late. */
  readonly pathLength?: number;
  /** Folds of cross-validation; 0: none. */
  readonly folds: number;
  /** See `Folds.table`. */
  readonly foldTable?: number | undefined;
  readonly oneStandardError: boolean;
  readonly fitIntercept: boolean;
  readonly standardize: boolean;
  readonly nonNegative?: boolean | undefined;
  /** The solver ends when gap ≤ tolerance · ‖y‖²/2n. */
  readonly tol: number;
  /** Maximum number of block solves per λ. */
  readonly maxIter: number;
  readonly schedule: ScheduleKind;
  /** Maximum number of variables in the working set. The solver keeps their full Gram matrix. */
  readonly slots: number;
  /** Address of the f32 coefficients that the solve of a single λ starts from; absent: it starts from 0. */
  readonly from?: number;
};

export const sumCells = 8;
/** f64 cells of a partition's sums. v: residuals, z: masked residuals, y: labels. */
export const cell = {
  /** Σ z, Σ z v and Σ z y. */
  residual: 0,
  squares: 1,
  withLabels: 2,
  /** Weighted Σ v² of the held-out rows. */
  holdoutErrors: 3,
  /** Σ mask y, Σ mask y² and Σ mask. */
  labels: 4,
  labelSquares: 5,
  totalWeight: 6,
} as const;

/**
 * f64 cells of one λ's record. `error`, `standardError`: the mean squared error of the folds, and its standard error.
 */
export const lambdaCell = {
  lambda: 0,
  objective: 1,
  gap: 2,
  nonzeros: 3,
  error: 4,
  standardError: 5,
} as const;
export const lambdaCells = 8;

/** f64 cells of `results` before the record of each λ. */
export const result = {
  intercept: 0,
  chosen: 1,
  count: 2,
  passes: 3,
  scale: 4,
  updates: 5,
  columns: 6,
  /** The largest gap of a fold's solution, relative to the target gap. */
  foldGap: 7,
} as const;
export const resultCells = 8;

/** Maximum number of λ values. If cross-validation picks the last λ, the path is extended to twice its length. */
const maxLambdaCount = ({ folds, path, pathLength = path }: LassoOptions) =>
  Math.max(1, folds > 0 ? 2 * path : pathLength);

/** One λ's results, indexed by `lambdaCell`. */
export const viewLambdaRecord = ({ buffers }: Driver, index: number): Float64Array =>
  viewRecord(buffers.results.subarray(resultCells), index, lambdaCells);

/** Cells of one fold at one λ: Σ squared errors, row count, gap / target gap. */
export const foldCells = 3;

/** The sizes that determine the memory layout. */
type Shape = {
  readonly rows: number;
  readonly localRows: number;
  readonly columns: number;
  readonly partitions: number;
  readonly hosts: number;
  /** The largest number of partitions on one host. */
  readonly hostPartitions: number;
  /** Capacity of the working set: each of its variables has a slot. */
  readonly slots: number;
  /** For columns in a file: number of partitions that a host has in memory at once. 0: all columns are in memory. */
  readonly loaders: number;
  readonly folds: number;
  /** Maximum number of λ values. */
  readonly lambdas: number;
};

/** Caps a pure lasso's working set at this multiple of the row count: a solution has no more nonzeros than rows. */
const slotsPerRow = 4;
const minSlots = 512;

function countHostPartitions({ partitions, hosts }: Setup<unknown>): number {
  const shares = hosts.map((_, host) => hostPartitions(hosts, partitions, host));
  return maxBy(shares, ({ first, last }) => last - first);
}

function getShape(setup: Setup<LassoOptions>): Shape {
  const data = setup.data as Samples;
  const { rows, columns } = data;
  const { l1Ratio, folds, slots: maxSlots } = setup.options;
  const useful = l1Ratio === 1 ? Math.max(minSlots, slotsPerRow * rows) : maxSlots;
  const slots = align(Math.min(columns, maxSlots, useful), 4);
  const loaders = data.spill === undefined ? 0 : countLoaders(data, setup);
  const { partitions, hosts } = setup;
  const hostPartitions = countHostPartitions(setup);
  return {
    rows,
    localRows: countLocalRows(data),
    columns,
    partitions,
    hosts: hosts.length,
    hostPartitions,
    slots,
    loaders,
    folds,
    lambdas: maxLambdaCount(setup.options),
  };
}

/** Memory of a host for the active entries of spilled sparse rows (active-rows.ts). */
const cacheBytes = 2 ** 28;

/** Checkpoints store u, c and v under these symbols of assembly/linear/lasso.ts. */
const listDriverBuffers = ({ columns, slots, folds, lambdas }: Shape) => ({
  // By column: scale t, penalty factor ω, correlation c = x̃'r/n, coefficient u = β/t, and slot (or −1).
  scales: f64(columns),
  penaltyFactors: f64(columns),
  c: f64(columns),
  u: f64(columns),
  slotOf: i32(columns),

  // Lists of variables. `priorities` has a value for each of `violators`, and `changes` for each of `changed`.
  survivors: i32(columns),
  violators: i32(columns),
  priorities: f64(columns),
  changed: i32(columns),
  changes: f64(columns),

  // By slot of the working set: its variable, and its terms in a block's subproblem.
  slotList: i32(slots),
  slotMeans: f64(slots),
  slotScales: f64(slots),
  slotL1: f64(slots),
  slotUnits: f64(slots),
  slotL2: f64(slots),
  slotGradient: f64(slots + 8),
  slotCoefficients: f64(slots + 8),
  gram: f32(slots * slots),
  block: u8(blockBytes(slots)),

  // The results of the last kernel.
  scalars: f64(8),
  foldErrors: f64(folds * lambdas * foldCells),
  results: f64(resultCells + lambdas * lambdaCells),
  out: f32(columns + 4),
});

function listHostBuffers({ localRows, columns, partitions, hosts, slots, loaders }: Shape) {
  const perRow = f64(localRows + 4 * partitions);
  const newSlots = Math.min(slots, maxNewGramSlots);
  return {
    // By partition: the addresses of its columns and of its part of `mask` (0 if all rows weigh 1), and its `cell`s.
    addresses: u8(partitions * addressEntryBytes),
    masks: i32(partitions),
    sums: f64(partitions * sumCells),

    // By row of this host, with four rows of padding after each partition: label, weight (0 if held out), residual,
    // and mask · v.
    labels: perRow,
    mask: perRow,
    v: perRow,
    z: perRow,

    // By column: the sums of the last task, and the mean.
    totals: f64(columns),
    means: f64(columns),

    // The new columns of the Gram matrix, summed over this host's rows and over those of all hosts.
    gramPart: f32(slots * newSlots),
    gramTotal: f32(hosts > 1 ? slots * newSlots : 0),

    // For spilled data: the addresses of the partitions in memory, and the running sums of the Gram matrix.
    loaded: u8(loaders * addressEntryBytes),
    gramSums: u8(loaders === 0 ? 0 : gramSumsBytes(slots, newSlots)),
    // The active entries of spilled rows, and for each partition whether they fit (active-rows.ts).
    cache: u8(loaders > 0 && columns > slots ? cacheBytes : 0),
    hasActiveRows: u8(partitions),
  };
}

export const lassoSolver = new Solver({
  name: 'lasso-solve',
  shape: getShape,
  buffers: listDriverBuffers,
  local: listHostBuffers,
  pieces: ['v'],
  // Dense rows are transposed in groups of 16.
  chunkRows: () => 16,
  workBytes: ({ columns }) => 4 * columns,
  hasPlainTasks: () => true,
  hasReplicableDriver: () => true,
});
export type Driver = typeof lassoSolver.Driver;
export type Worker = typeof lassoSolver.Worker;

/** The per-column vectors and their constraint, under their argument names in the kernels. */
export function columnVectors({
  buffers: { c, u, penaltyFactors, means, scales, slotOf },
  options: { nonNegative = false },
}: Driver) {
  return { c, u, omega: penaltyFactors, means, t: scales, slotOf, nonNegative };
}

/** Variables that a kernel goes over: all, or the first ones in `survivors`. */
export type Survivors = number | 'all';

/** The arguments of a kernel over the survivors. */
export const survivorVectors = (ctx: Driver, survivors: Survivors) =>
  Object.assign(columnVectors(ctx), {
    count: survivors === 'all' ? ctx.shape.columns : survivors,
    list: survivors === 'all' ? null : ctx.buffers.survivors,
  });

/** Adds up a cell of the partitions' sums, in order. */
export function sumCell(
  { buffers, partitions }: Driver | Worker,
  index: number,
  { first, last } = { first: 0, last: partitions },
): number {
  let sum = 0;
  for (let p = first; p < last; p++) sum += buffers.sums[p * sumCells + index]!;
  return sum;
}
