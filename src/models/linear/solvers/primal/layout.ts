// Options, sizes and buffers of the primal solver (program.ts).
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';
import type { PathPoint } from '../../../core/options/options.ts';
import { unpackBytes } from '../../../core/parallel/rows.ts';
import { countEntries } from '../../../core/train/run.ts';
import { f32, f64, i32, u8 } from '../../../core/solver/buffers.ts';
import { FeatureVectors } from '../../../core/solver/feature-vectors.ts';
import { listVectorBuffers, shardPieces } from '../../../core/solver/shards.ts';
import { Solver } from '../../../core/solver/solver.ts';
import { blockBytes } from '../../shared/block.ts';
import type { LambdaOptions } from '../../shared/lambdas.ts';
import { defineResultTable } from '../../shared/results.ts';
import { countOutputs, hasMargin, isQuadratic, type Problem } from '../problem.ts';

/** The result for one λ, or for one one-vs-rest class. Its gap is absolute. */
export type PathResult = Pick<PathPoint, 'lambda' | 'objective' | 'gap' | 'nonzeros'>;

export type PrimalOptions = Omit<Problem, 'lambda'> &
  LambdaOptions & {
    /** Fraction of the L1 penalty, for smooth losses. */
    readonly l1Ratio: number;
    /** Chooses the features that join the working set of the L1 penalty. */
    readonly schedule: ScheduleKind;
    /** If given, the tolerance is relative to this value instead of the objective. */
    readonly scale?: number;
    /** Lower bounds of the problems' optima, from an earlier method. */
    readonly bounds?: readonly number[];
    /** True if `multipliers` gets the final ones. */
    readonly keepsMultipliers?: boolean;
    /** The beginning of a path that an earlier solver has finished. */
    readonly finished?: {
      readonly lambdas: readonly number[];
      readonly found: readonly PathResult[];
    };
    readonly isSharded: boolean;
    readonly undoLog: number;
    /** Most values of a dense matrix. */
    readonly maxCells: number;
  };

/** The first `savedVectors` outlive an iteration. `anchor`: the weights at which the Hessian was factorized. */
export const vectorNames = [
  'weights',
  'anchor',
  'means',
  'diagonal',
  'gradient',
  'previous',
  'direction',
  'residual',
  'search',
  'product',
] as const;
export const savedVectors = 4;

/** Values of a vector that is summed in slices: a band of a Gram matrix, or some of the final weights. */
export const sliceCells = 1 << 19;

/** Dense matrices may take a few times the data's memory, within these numbers of values. Out of core, `onDisk` are reserved. */
export const matrixCells = { min: 1 << 20, max: 1 << 26, onDisk: 1 << 21 } as const;

/** Most features in a Gram matrix for the L1 penalty. */
export const maxWorkingSet = 4096;

/** The rank of the preconditioner of low-rank.ts. With fewer than `minSide` rows or columns, a whole factor is cheap. */
export const lowRankSize = { rank: 128, minSide: 1024 } as const;

/** The largest Gram matrices that fit: over features, and over rows; and the rank of an approximate one. */
function planMatrices(
  data: Samples,
  { loss, l1Ratio, isSharded, maxCells }: PrimalOptions,
  classes: number,
) {
  const { rows, columns } = data;
  const cells = isSharded
    ? 0
    : Math.min(maxCells, Math.max(matrixCells.min, 4 * countEntries(data)));
  const order = Math.floor(Math.sqrt(cells / classes));
  if (l1Ratio > 0)
    return {
      maxFeatures: classes > 1 ? 0 : Math.min(columns, order, maxWorkingSet),
      maxRows: 0,
      lowRank: 0,
    };
  // Tall data has few rows with curvature only under a margin loss.
  const smaller = rows <= columns ? rows : hasMargin(loss) ? columns : 0;
  // The copy of the active rows has f32, so twice as many values take the memory of a Gram matrix.
  const rowCells = data.storage === 'f32' && data.spill === undefined ? 2 * cells : cells;
  const hasLowRank =
    classes === 1 &&
    hasMargin(loss) &&
    data.storage !== 'csr' &&
    Math.min(rows, columns) >= lowRankSize.minSide &&
    lowRankSize.rank * columns <= cells;
  return {
    lowRank: hasLowRank ? lowRankSize.rank : 0,
    maxFeatures: columns <= order ? columns : 0,
    maxRows: classes === 1 && smaller * columns <= rowCells ? smaller : 0,
  };
}

/** A working set may double in an iteration, or grow by this many features. */
export const minNewFeatures = 256;

type Sizes = {
  data: Samples;
  options: PrimalOptions;
  partitions: number;
  hosts: { readonly length: number };
};

export function computeShape({ data, options, partitions, hosts }: Sizes) {
  const { rows, columns } = data;
  const { loss, l1Ratio, isSharded, path } = options;
  const { classes, problems, outputs } = countOutputs(data, loss);
  const width = classes === 1 ? 1 : align(classes, 2);
  const rowEntries = countEntries(data) / Math.max(1, rows);
  const hasMultipliers = hasMargin(loss) && l1Ratio === 0;
  // Squares and a softmax rarely need a line search.
  const probesScores = loss.kind !== 'softmax' && !isQuadratic(loss);
  return {
    data,
    rows,
    columns,
    classes,
    problems,
    outputs,
    width,
    rowEntries,
    isSharded,
    undoLog: options.undoLog,
    ...planMatrices(data, options, classes),
    partitions,
    hasL1: l1Ratio > 0,
    canSweep:
      l1Ratio > 0 &&
      classes === 1 &&
      columns > minNewFeatures &&
      hosts.length === 1 &&
      !data.spill &&
      !isSharded &&
      countEntries(data) <= 2 * matrixCells.max,
    hasMultipliers,
    /** A checkpoint needs the given multipliers of the classes that have not started. */
    savesStarts: problems > 1 && options.multipliers !== undefined,
    probesScores,
    /** Out of core, scores are recomputed. Multipliers need the latest ones, and so do shards, which send one vector a task. */
    scoreCopies: !probesScores ? 0 : data.spill ? Number(hasMultipliers || isSharded) : 2,
    solutions: Math.max(problems, path),
    /** A chunk stays in the cache between its two products. */
    chunkRows: align(Math.ceil(2 ** 18 / (rowEntries + 16 * width + 32)), 4),
  };
}
export type Shape = ReturnType<typeof computeShape>;

/** `exhausted`: number of solutions that used up their iterations. */
export const results = defineResultTable('results', ['passes', 'wrong', 'solved', 'exhausted']);
export const solutionRecords = defineResultTable('solutions', [
  'lambda',
  'objective',
  'gap',
  'nonzeros',
]);

function listBuffers(shape: Shape) {
  const { data, columns, classes, maxFeatures, maxRows, lowRank, hasL1 } = shape;
  const order = align(Math.max(maxFeatures, maxRows), 4);
  return {
    ...listVectorBuffers(shape, vectorNames.length),
    labelSums: f64(Math.max(2, data.classes.length)),
    gram: f64(classes * order ** 2),
    band: f64(Math.min(order ** 2, sliceCells)),
    features: i32(maxFeatures),
    slots: i32(maxFeatures > 0 && data.storage === 'csr' ? columns : 0),
    centre: f64(maxRows > 0 ? columns : maxFeatures),
    activeIndex: i32(4 * maxRows),
    lowRank: f64(lowRank && (lowRank + 3) * columns),
    lowRankCore: f64(lowRank * (lowRank + 1)),
    floors: f64(order),
    column: f64(order + 4),
    subproblem: u8(hasL1 ? blockBytes(order) + order * (4 * order + 48) : 0),
    results: results.layout(),
    solutions: solutionRecords.layout(shape.solutions),
  };
}

function listLocalBuffers({
  data,
  rows,
  columns,
  outputs,
  partitions,
  isSharded,
  maxRows,
  canSweep,
}: Shape) {
  const [entries, features] = canSweep ? [countEntries(data), columns + 1] : [0, 0];
  return {
    model: f32((columns + 1) * outputs),
    slice: f32(isSharded ? sliceCells : 0),
    activeRows: f32(maxRows * align(columns, 4)),
    sweepRows: i32(data.storage === 'f32' ? 0 : entries),
    sweepValues: f32(entries),
    sweepStarts: i32(features),
    sweepCursors: i32(partitions * features),
    sweepOrder: i32(features),
    sweepScores: f32(canSweep ? 2 * rows : 0),
    sweepCurvatures: f32(canSweep ? rows : 0),
  };
}

export const solver = new Solver({
  name: 'newton-cg',
  shape: computeShape,
  buffers: listBuffers,
  local: listLocalBuffers,
  indexesOnScan: true,
  pieces: [...shardPieces, 'multipliers', 'starts'],
  chunkRows: ({ chunkRows }) => chunkRows,
  workBytes: ({ data, isSharded }) => (isSharded ? 16 : unpackBytes(data, 0)),
  hasPlainTasks: ({ isSharded }) => !isSharded,
  hasReplicableDriver: () => true,
});

export const vectors = new FeatureVectors(solver, vectorNames);

export type Driver = typeof solver.Driver;
export type Worker = typeof solver.Worker;
export type Rows = typeof solver.Partition;
