// Shapes, options and memory of the lasso's solver. A workspace is the memory of one solve. The workspace for the whole
// data is shared by all hosts; that of a fold is private to the worker that solves it.
import { assert } from '../../../../base/assert.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { BufferSpec, Context, Setup } from '../../../../engine/program/program.ts';
import { blockBytes } from '../../shared/block.ts';
import { fileUnitBytes, type Columns } from '../../shared/column-file.ts';
import type { LambdaOptions } from '../../shared/lambdas.ts';
import { gramSumsBytes } from '../../../core/work-sizes.ts';
import { maxNewGramSlots, addressEntryBytes, type Slots } from '../../shared/gram.ts';
import { countLoaders, type DiskColumnState } from './disk-columns.ts';
import { partitionRows } from '../../../core/parallel/rows.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';
import type { Collectives } from '../../../../engine/collectives/operations.ts';
import { splitRange } from '../../../../base/ranges.ts';
import { align, readAddress, readInteger } from '../../../../engine/memory/address.ts';

export type LassoOptions = LambdaOptions & {
  /** Fraction of the L1 penalty: 1 is the lasso, 0 ridge regression. */
  readonly alpha: number;
  /** Folds of cross-validation; 0: none. */
  readonly folds: number;
  /** See `Folds.table`. */
  readonly foldTable?: number | undefined;
  readonly oneStandardError: boolean;
  readonly intercept: boolean;
  readonly standardize: boolean;
  /** The solver ends when gap ≤ tolerance · ‖y‖²/2n. */
  readonly tolerance: number;
  /** Maximum number of block solves per λ. */
  readonly passes: number;
  readonly schedule: ScheduleKind;
  /** Maximum number of variables in the working set. The solver keeps their full Gram matrix. */
  readonly slots: number;
  /** Address of the f32 coefficients that the solve of a single λ starts from; absent: it starts from 0. */
  readonly from?: number;
};

export const sumsRecordBytes = 64;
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
export const maxLambdaCount = ({ folds, path }: Pick<LassoOptions, 'folds' | 'path'>) =>
  Math.max(1, folds > 0 ? 2 * path : path);
export const resultsBytes = (options: Pick<LassoOptions, 'folds' | 'path'>): number =>
  (resultCells + maxLambdaCount(options) * lambdaCells) * 8;

/** A view of one λ's results, indexed by `lambdaCell`. `results`: address of the buffer. */
export function viewLambdaRecord(
  { arena }: Pick<Workspace, 'arena'>,
  results: number,
  index: number,
) {
  const first = results / 8 + resultCells + index * lambdaCells;
  return arena.f64.subarray(first, first + lambdaCells);
}

/** Bytes of the results of one fold at one λ. */
export const foldRecordBytes = 24;

/** The sizes that determine a workspace's memory layout. */
export type Shape = {
  readonly rows: number;
  readonly columns: number;
  readonly partitions: number;
  readonly hosts: number;
  /** The largest number of partitions on one host. */
  readonly hostPartitions: number;
  /** Capacity of the working set: each of its variables has a slot. */
  readonly slots: number;
  /** For columns in a file: number of partitions that a host has in memory at once. 0: all columns are in memory. */
  readonly loaders: number;
};

/** Caps a pure lasso's working set at this multiple of the row count: a solution has no more nonzeros than rows. */
const slotsPerRow = 4;
const minSlots = 512;

function countHostPartitions({ partitions, workers, hosts }: Setup<unknown>): number {
  const boundary = (worker: number) => splitRange(partitions, workers, worker).first;
  return Math.max(...hosts.map(({ first, last }) => boundary(last) - boundary(first)));
}

export function getShape(setup: Setup<LassoOptions>): Shape {
  const data = setup.data as Samples;
  const { rows, columns } = data;
  const { alpha, slots: maxSlots } = setup.options;
  const useful = alpha === 1 ? Math.max(minSlots, slotsPerRow * rows) : maxSlots;
  const slots = align(Math.min(columns, maxSlots, useful), 4);
  const loaders = data.spill === undefined ? 0 : countLoaders(data, setup);
  const { partitions, hosts } = setup;
  const hostPartitions = countHostPartitions(setup);
  return { rows, columns, partitions, hosts: hosts.length, hostPartitions, slots, loaders };
}

/** Memory of a host for the active entries of spilled sparse rows (active-rows.ts). */
const cacheBytes = 2 ** 28;

/** Bytes of a vector of f64 over the rows. Each partition is padded by four rows. */
const rowVectorBytes = ({ rows, partitions }: Shape) => (rows + 4 * partitions) * 8;

/** Offset of partition p in a vector over the rows, in bytes. */
export function rowOffset({ shape }: Pick<Workspace, 'shape'>, partition: number): number {
  const { first } = partitionRows(shape.rows, shape.partitions, partition);
  return (first + 4 * partition) * 8;
}

/**
 * Bytes of each vector of a workspace, in the order of their allocation. The letters are the symbols of the formulas in
 * assembly/linear/lasso.ts.
 */
export function workspaceSizes(shape: Shape) {
  const { columns, partitions, hosts, hostPartitions, slots, loaders } = shape;
  const perRow = rowVectorBytes(shape);
  const perColumn = columns * 8;
  const perSlot = slots * 8;
  const newGramBytes = slots * Math.min(slots, maxNewGramSlots) * 4;
  return {
    // By partition: the addresses of its columns, of its row index, and of its part of `mask`.
    places: partitions * addressEntryBytes,
    rowIndexes: partitions * 4,
    masks: partitions * 4,

    // By row: weight (0 if held out), residual v, and masked residual z = mask · v.
    mask: perRow,
    residuals: perRow,
    maskedResiduals: perRow,

    // By partition: its sums (`cell`), and on its host its partial sum for each column. `totals`: those of all hosts.
    sums: partitions * sumsRecordBytes,
    parts: hostPartitions * perColumn,
    totals: hosts > 1 ? perColumn : 0,

    // By column: mean m, scale t, penalty factor ω, correlation c = x̃'r/n, coefficient u = β/t, and slot (or −1).
    means: perColumn,
    scales: perColumn,
    penaltyFactors: perColumn,
    correlations: perColumn,
    coefficients: perColumn,
    slotOf: columns * 4,

    // Lists of variables. `priorities` has a value for each of `violators`, and `changes` for each of `changed`.
    survivors: columns * 4,
    violators: columns * 4,
    priorities: perColumn,
    changed: columns * 4,
    changes: perColumn,

    // A few f64 results of the last kernel.
    scalars: 64,

    // By slot of the working set: its variable, and its terms in a block's subproblem.
    slotList: slots * 4,
    slotMeans: perSlot,
    slotScales: perSlot,
    slotL1: perSlot,
    slotUnits: perSlot,
    slotL2: perSlot,
    slotGradient: perSlot + 64,
    slotCoefficients: perSlot + 64,

    // The Gram matrix of the slots. Its new columns, summed over this host's rows and over those of all hosts.
    gramPart: newGramBytes,
    gramTotal: hosts > 1 ? newGramBytes : 0,
    gram: slots * slots * 4,

    // Like `places`, for the partitions of a file that are in memory.
    opened: loaders * addressEntryBytes,
    // The active entries of spilled rows, and for each partition whether they fit (active-rows.ts).
    cache: loaders > 0 && columns > slots ? cacheBytes : 0,
    hasActiveRows: partitions,
    // Running sums of the Gram matrix, while partitions are read from the file in batches.
    gramSums: loaders === 0 ? 0 : gramSumsBytes(slots, Math.min(slots, maxNewGramSlots)),
    // Work space of `solveBlock`.
    block: blockBytes(slots),
  };
}
export type VectorName = keyof ReturnType<typeof workspaceSizes>;

/** Checkpoints store these vectors under their symbols, so their buffers must keep these names. */
const storedNames: Readonly<Record<string, string>> = {
  coefficients: 'u',
  correlations: 'c',
  residuals: 'v',
};

/** Name of the program's buffer that holds a vector of the workspace. */
export const bufferName = (vector: string): string => storedNames[vector] ?? vector;

/** The program's buffers: the workspace of the whole data, the labels, which all workspaces share, and the results. */
export function lassoBuffers(setup: Setup<LassoOptions>): readonly BufferSpec[] {
  const shape = getShape(setup);
  const sizes = Object.entries(workspaceSizes(shape));
  const { folds } = setup.options;
  const lambdas = maxLambdaCount(setup.options);
  return [
    ...sizes.map(([name, bytes]) => ({ name: bufferName(name), bytes: Math.max(16, bytes) })),
    { name: 'labels', bytes: rowVectorBytes(shape) },
    { name: 'foldErrors', bytes: Math.max(16, folds * lambdas * foldRecordBytes) },
    { name: 'results', bytes: resultsBytes(setup.options) },
    { name: 'out', bytes: (shape.columns + 4) * 4 },
  ];
}

/** Context of a solve: the arena, the kernels, and the addresses of its vectors. */
export type Workspace = Pick<Context<LassoOptions>, 'arena' | 'kernels' | 'scratch' | 'options'> & {
  readonly shape: Shape;
  readonly data: Samples;
  /** This worker's memory for columns in a file. */
  readonly filed: DiskColumnState | undefined;
  /** True if rows are weighted: by the user's weights, or by 0 for held-out rows in cross-validation. */
  readonly masked: boolean;
  readonly seed: number;
  at(name: VectorName | 'labels'): number;
  poll(): void;
  /** True if the run was asked to end early. A worker that solves a fold alone cannot know that. */
  ending(): boolean;
  share(name: VectorName, from: number, bytes: number): void;
  /** Defined in a push on several hosts. One host has the sums of all partitions already. */
  readonly allReduce: Collectives['allReduce'] | undefined;
  /** Returns the address of at least `bytes` bytes of work space. Its contents last until the next call. */
  reserve(bytes: number): number;
};

/** Address of a partition's partial sums for the columns. The partitions of a host are consecutive. */
export const partAddress = ({ at, shape }: Workspace, partition: number): number =>
  at('parts') + (partition % shape.hostPartitions) * shape.columns * 8;

/** The vectors that add up to the last phase's column sums over all rows, as arguments of the kernels. */
export function locateColumnSums({ at, shape }: Workspace) {
  const partBytes = shape.columns * 8;
  return shape.hosts > 1
    ? { parts: 1, partBytes, part: at('totals') }
    : { parts: shape.partitions, partBytes, part: at('parts') };
}

/** Address of a partition's row weights; 0 if all are 1. */
export function maskAddress(workspace: Workspace, partition: number): number {
  return workspace.masked ? workspace.at('mask') + rowOffset(workspace, partition) : 0;
}

/** The per-column vectors, under their argument names in the kernels. */
export const columnVectors = ({ at }: Workspace) => ({
  c: at('correlations'),
  u: at('coefficients'),
  omega: at('penaltyFactors'),
  means: at('means'),
  t: at('scales'),
  slotOf: at('slotOf'),
});

/** Variables that a kernel goes over: all, or the first ones in `survivors`. */
export type Survivors = number | 'all';
export const survivorList = ({ at, shape }: Workspace, survivors: Survivors) =>
  survivors === 'all'
    ? { count: shape.columns, list: 0 }
    : { count: survivors, list: at('survivors') };

/** The columns of a partition, read from its entry in the `places` table. */
export function readPartitionColumns(workspace: Workspace, partition: number): Columns {
  const { arena } = workspace;
  const entry = workspace.at('places') + partition * addressEntryBytes;
  const [rows, length] = [readInteger(arena, entry), readInteger(arena, entry + 4)];
  const { data, filed } = workspace;
  const unit = data.spill === undefined ? 1 : fileUnitBytes;
  const places = {
    place: readAddress(arena, entry + 8),
    starts: readAddress(arena, entry + 12),
    entries: readAddress(arena, entry + 16) * unit,
    x: readAddress(arena, entry + 20) * unit,
  };
  const { columns } = workspace.shape;
  const dense = data.storage !== 'csr';
  const nonzeros = dense ? rows * columns : readInteger(arena, places.starts + 4 * columns);
  assert(rows <= length, 'the partition was opened');
  const inMemory = { rows, columns, nonzeros, dense, length, places };
  if (data.spill === undefined || filed === undefined) return inMemory;
  return { ...inMemory, file: { spill: data.spill, room: filed.buffer } };
}

export function locateSlots(workspace: Workspace): Slots {
  return {
    list: workspace.at('slotList'),
    centres: workspace.at('slotMeans'),
    scales: workspace.at('slotScales'),
  };
}

/** Adds up a cell of the partitions' sums, in order. */
export function sumCell(workspace: Workspace, index: number): number {
  let sum = 0;
  for (let p = 0; p < workspace.shape.partitions; p++) {
    sum += workspace.arena.f64[(workspace.at('sums') + p * sumsRecordBytes) / 8 + index] ?? 0;
  }
  return sum;
}
