// Shapes, options and memory of the lasso's solver. A *lane* is the memory of one solve. The lane for the whole data
// is shared by all hosts; the lane of a fold is private to the worker that solves it.
import { assert } from '../../../base/assert.ts';
import type { Samples } from '../../../data/dataset.ts';
import type { BufferSpec, Context, Setup } from '../../../program/program.ts';
import { blockBytes } from '../shared/block.ts';
import { unitBytes, type Columns } from '../shared/column-file.ts';
import type { Lambdas } from '../shared/lambdas.ts';
import { gramSumsBytes } from '../../../memory/products.ts';
import { gramNewMax, placesBytes, type Slots } from '../shared/gram.ts';
import { openersOf, type Filed } from './filed.ts';
import { partitionRows } from '../../rows.ts';
import type { ScheduleKind } from '../../../schedule/schedule.ts';
import { align, readAddress, readInteger } from '../../../memory/address.ts';

export type LassoOptions = Lambdas & {
  /** Share of the L1 penalty: 1 is the lasso, 0 ridge regression. */
  readonly alpha: number;
  /** Folds of cross-validation; 0: none. */
  readonly folds: number;
  readonly oneStandardError: boolean;
  readonly intercept: boolean;
  readonly standardize: boolean;
  /** The solver ends when gap ≤ tolerance · ‖y‖²/2n. */
  readonly tolerance: number;
  /** Largest number of blocks for one λ. */
  readonly passes: number;
  readonly schedule: ScheduleKind;
  /** Largest number of variables in a working set. The second moments of all its pairs are kept. */
  readonly slots: number;
  /** Address of the f32 coefficients that the solve of a single λ starts from; absent: it starts from 0. */
  readonly from?: number;
};

/** Bytes of one partition's sums. */
export const sumsLine = 64;
/** f64 cells of a line of sums. */
export const cell = {
  residual: 0,
  squares: 1,
  withLabels: 2,
  held: 3,
  labels: 4,
  labelSquares: 5,
  kept: 6,
} as const;
/** f64 cells of one λ's facts. */
export const factCells = 8;
export const fact = { lambda: 0, objective: 1, gap: 2, nonzeros: 3, error: 4, spread: 5 } as const;
/** f64 cells of `results` before the facts of each λ. */
export const result = {
  intercept: 0,
  chosen: 1,
  count: 2,
  passes: 3,
  scale: 4,
  updates: 5,
  columns: 6,
  /** The largest gap of a fold's solution, relative to the wanted gap. */
  foldGap: 7,
} as const;
export const resultCells = 8;
/** Largest number of λ values. With folds, a path whose last value is the best one is continued to twice its length. */
export const lambdasMax = ({ folds, path }: Pick<LassoOptions, 'folds' | 'path'>) =>
  Math.max(1, folds > 0 ? 2 * path : path);
export const resultsBytes = (options: Pick<LassoOptions, 'folds' | 'path'>): number =>
  (resultCells + lambdasMax(options) * factCells) * 8;
/** Bytes of the results of one fold at one λ. */
export const foldLine = 24;

export type Shape = {
  readonly rows: number;
  readonly columns: number;
  readonly partitions: number;
  readonly hosts: number;
  readonly slots: number;
  /** For columns in a file: number of partitions that a host has in memory at once. 0: all columns are in memory. */
  readonly openers: number;
  /** Maximum bytes of a lane's packed columns (sweeps.ts). */
  readonly packed: number;
};

/** Maximum slots per row of data. Without an L2 penalty, the solution has at most as many nonzeros as rows. */
const slotsARow = 4;
const slotsLeast = 512;

/** Maximum bytes of packed columns for spilled data. */
const packedFromFile = 2 ** 28;
/** Memory budget of a host for its rows, their column-major copy, and the packed columns of all lanes. */
const columnsMost = 3 * 2 ** 30;

/**
 * Maximum bytes of a lane's packed columns. It assumes one lane per fold and depends on sizes alone, so that the result
 * does not depend on the number of workers.
 */
function packedMost(
  { rows, columns, nonzeros, storage, spill }: Samples,
  { folds, slots }: Pick<LassoOptions, 'folds' | 'slots'>,
): number {
  // A working set with all columns needs no sweeps.
  if (spill !== undefined) return columns > slots ? packedFromFile : 0;
  const isSparse = storage === 'csr';
  const cells = isSparse ? nonzeros : rows * columns;
  // Sparse columns are kept by row as well.
  const left = columnsMost - (isSparse ? 24 : 8) * cells;
  return Math.min(8 * cells, Math.max(0, Math.floor(left / (folds + 1))));
}

export function shapeOf(setup: Setup<LassoOptions>): Shape {
  const data = setup.data as Samples;
  const { rows, columns } = data;
  const { alpha, folds, slots: most } = setup.options;
  const useful = alpha === 1 ? Math.max(slotsLeast, slotsARow * rows) : most;
  const slots = align(Math.min(columns, most, useful), 4);
  const openers = data.spill === undefined ? 0 : openersOf(data, setup);
  const { partitions, hosts } = setup;
  const packed = packedMost(data, { folds, slots });
  return { rows, columns, partitions, hosts: hosts.length, slots, openers, packed };
}

/** Extrapolation (assembly/linear/sweep.ts) combines `pointPairs` sweeps, for at most `pointsMost` variables. */
export const pointPairs = 5;
export const pointsMost = 1 << 18;

/** Bytes of each vector of a lane, by name. `program.ts` adds the columns and the labels. */
export function laneSizes(shape: Shape) {
  const { rows, columns, partitions, hosts, slots, openers } = shape;
  const perRow = (rows + 4 * partitions) * 8;
  const perColumn = columns * 8;
  const perSlot = slots * 8;
  return {
    places: partitions * placesBytes,
    masks: partitions * 4,
    mask: perRow,
    v: perRow,
    z: perRow,
    sums: partitions * sumsLine,
    parts: partitions * perColumn,
    means: perColumn,
    scales: perColumn,
    omega: perColumn,
    c: perColumn,
    u: perColumn,
    slotOf: columns * 4,
    survivors: columns * 4,
    violators: columns * 4,
    priorities: perColumn,
    changed: columns * 4,
    changes: perColumn,
    scan: 64,
    slotList: slots * 4,
    slotMeans: perSlot,
    slotScales: perSlot,
    slotL1: perSlot,
    slotUnits: perSlot,
    slotL2: perSlot,
    slotG: perSlot + 64,
    slotU: perSlot + 64,
    firsts: partitions * 4,
    mix: pointPairs * (pointPairs + 1) * 8,
    sweepStarts: columns * 4 + 4,
    points: (pointPairs + 1) * Math.min(columns, pointsMost) * 8,
    gramParts: hosts * gramPartBytes(shape),
    gram: slots * slots * 4,
    opened: openers * placesBytes,
    packed: shape.packed,
    gramSums: openers === 0 ? 0 : gramSumsBytes(slots, Math.min(slots, gramNewMax)),
    block: blockBytes(slots),
  };
}
export type LaneName = keyof ReturnType<typeof laneSizes>;

export function gramPartBytes({ slots }: Shape): number {
  return slots * Math.min(slots, gramNewMax) * 4;
}

/** Tools and memory of a solve: the arena, the kernels, and the addresses of its vectors. */
export type Lane = Pick<Context<LassoOptions>, 'arena' | 'kernels' | 'scratch' | 'options'> & {
  readonly shape: Shape;
  readonly data: Samples;
  /** This worker's memory for columns in a file. */
  readonly filed: Filed | undefined;
  /** True if rows are weighted: by the user's weights, or by 0 for held-out rows in cross-validation. */
  readonly masked: boolean;
  readonly seed: number;
  at(name: LaneName | 'y'): number;
  poll(): void;
  /** True if the run was asked to end early. A worker that solves a fold alone cannot know that. */
  ending(): boolean;
  share(name: LaneName, from: number, bytes: number): void;
};

/** A view of one λ's results, indexed by `fact`. `results`: address of the buffer. */
export function factsOf({ arena }: Pick<Lane, 'arena'>, results: number, index: number) {
  const first = results / 8 + resultCells + index * factCells;
  return arena.f64.subarray(first, first + factCells);
}

/** The per-column vectors, under their argument names in the kernels. */
export const columnVectors = ({ at }: Lane) => ({
  c: at('c'),
  u: at('u'),
  omega: at('omega'),
  means: at('means'),
  t: at('scales'),
  slotOf: at('slotOf'),
});

/** Variables that a kernel goes over: all, or the first ones in `survivors`. */
export type Survivors = number | 'all';
export const listOf = ({ at, shape }: Lane, survivors: Survivors) =>
  survivors === 'all'
    ? { count: shape.columns, list: 0 }
    : { count: survivors, list: at('survivors') };

/** Offset of partition p in a vector over the rows, in bytes. */
export function rowOffset({ shape }: Pick<Lane, 'shape'>, partition: number): number {
  const { first } = partitionRows(shape.rows, shape.partitions, partition);
  return (first + 4 * partition) * 8;
}

export function lassoBuffers(setup: Setup<LassoOptions>): readonly BufferSpec[] {
  const shape = shapeOf(setup);
  // Most solves need no sweeps: for columns in memory, the first sweep allocates the packed ones.
  const sizes = Object.entries(laneSizes({ ...shape, packed: shape.openers && shape.packed }));
  const { rows, columns } = setup.data as Samples;
  const { folds } = setup.options;
  const lambdas = lambdasMax(setup.options);
  return [
    ...sizes.map(([name, bytes]) => ({ name, bytes: Math.max(16, bytes) })),
    { name: 'y', bytes: (rows + 4 * setup.partitions) * 8 },
    { name: 'foldErrors', bytes: Math.max(16, folds * lambdas * foldLine) },
    { name: 'results', bytes: resultsBytes(setup.options) },
    { name: 'out', bytes: (columns + 4) * 4 },
  ];
}

/** The columns of a partition, read from its line in the `places` table. */
export function columnsAt(lane: Lane, partition: number): Columns {
  const { arena } = lane;
  const line = lane.at('places') + partition * placesBytes;
  const [rows, length] = [readInteger(arena, line), readInteger(arena, line + 4)];
  const { data, filed } = lane;
  const unit = data.spill === undefined ? 1 : unitBytes;
  const places = {
    place: readAddress(arena, line + 8),
    starts: readAddress(arena, line + 12),
    entries: readAddress(arena, line + 16) * unit,
    x: readAddress(arena, line + 20) * unit,
  };
  const { columns } = lane.shape;
  const dense = data.storage !== 'csr';
  const nonzeros = dense ? rows * columns : readInteger(arena, places.starts + 4 * columns);
  assert(rows <= length, 'the partition was opened');
  const known = { rows, columns, nonzeros, dense, length, places };
  if (data.spill === undefined || filed === undefined) return known;
  return { ...known, file: { spill: data.spill, room: filed.room } };
}

export function slotsOf(lane: Lane): Slots {
  return {
    list: lane.at('slotList'),
    centres: lane.at('slotMeans'),
    scales: lane.at('slotScales'),
  };
}

/** Adds up a cell of the partitions' sums, in order. */
export function sumCell(lane: Lane, index: number): number {
  let sum = 0;
  for (let p = 0; p < lane.shape.partitions; p++) {
    sum += lane.arena.f64[(lane.at('sums') + p * sumsLine) / 8 + index] ?? 0;
  }
  return sum;
}
