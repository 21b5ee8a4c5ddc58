// Shapes, shared buffers and phases of the batch solver of mlr.
import { SystemError } from '../../../../base/errors.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { rowIndexBytes } from '../../../../engine/dataset/rows/blocks.ts';
import type { BufferSpec, ScheduleContext, Setup } from '../../../../engine/program/program.ts';
import type { StepState } from '../../../../engine/program/steps.ts';
import type { InitialWeights } from '../../../core/warm-start-checks.ts';
import {
  onEveryPartition,
  type PartitionTask,
  type ScheduleSteps,
} from '../../../core/parallel/phases.ts';
import { mlrShape, type MlrShape } from '../../mlr/shape.ts';
import { defineResultTable } from '../../shared/results.ts';
import { sumsRecordBytes } from '../../shared/sums.ts';
import { align } from '../../../../engine/memory/address.ts';

export type MlrBatchOptions = {
  readonly lambda: number;
  readonly intercept: boolean;
  /** Ends when gap ≤ tolerance · objective. */
  readonly tolerance: number;
  readonly passes: number;
  readonly method: 'auto' | 'ascent' | 'descent';
  /** Number of copies of the weights that a dual ascent uses at the same time. */
  readonly lanes: number;
  /** Addresses of the warm-start weights (K per feature) and intercepts, for a descent. */
  readonly from?: InitialWeights;
};

/** f64 cells of one partition's record in `sums`. */
export const cell = {
  /** Results of a descent at its point. */
  pointLoss: 0,
  pointWrong: 2,
  /** Results of an ascent pass, accumulated while it runs. */
  gap: 0,
  loss: 1,
  norms: 2,
  /** Results of the certificate. */
  scoreLoss: 3,
  scoreRows: 4,
  scoreWrong: 5,
  scoreGap: 6,
} as const;
/** `stalled` 1: the solver ended before the passes were used up. */
export const results = defineResultTable('results', [
  'objective',
  'gap',
  'passes',
  'wrong',
  'stalled',
]);

/** One round of an ascent pass: a range of steps in the shuffled order a·j + c, and the scales of the subproblem. */
export type RoundPlan = {
  readonly a: number;
  readonly c: number;
  /** Steps [from, to), divided among the replicas. */
  readonly from: number;
  readonly to: number;
  /** σ of CoCoA+: the factor by which each replica scales the curvature of its subproblem. */
  readonly sigma: number;
  readonly M: number;
  readonly boost: number;
};

/** Requests of the scheduler to the workers, phase by phase. */
export type Phase =
  | { readonly kind: 'open' | 'sumColumns' | 'balance' | 'rebuild' | 'score' }
  | { readonly kind: 'gradient' | 'curvature' | 'correlations' }
  | { readonly kind: 'start'; readonly M: number }
  | ({ readonly kind: 'round' } & RoundPlan);
export type MlrBatchWork = PartitionTask<Phase>;
/** A generator that yields phases and returns a T. */
export type Phases<T> = ScheduleSteps<MlrBatchWork, void, T>;
export type Scheduler = ScheduleContext<MlrBatchOptions, StepState<MlrBatchWork, void>>;

type BatchResult = {
  readonly objective: number;
  /** Upper bound on objective − optimum. */
  readonly gap: number;
  readonly passes: number;
  /** Rows that the weights in `out` get wrong. */
  readonly wrong: number;
  /** True if the solver stopped before its pass limit. If the gap is still too large, no step lowered the objective. */
  readonly stalled?: boolean;
};

/** Stores and reports the results; returns whether the gap is small enough. */
export function writeResults(ctx: Scheduler, { stalled = false, ...result }: BatchResult): boolean {
  const { objective, gap, passes } = result;
  results.write(ctx, { ...result, stalled: Number(stalled) });
  ctx.report({ pass: passes, objective, gap: gap / objective });
  return gap <= ctx.options.tolerance * objective;
}

/** One phase over all partitions, each on a worker of the host that has its rows. */
export const runOnPartitions = (ctx: Scheduler, phase: Phase) =>
  onEveryPartition<Phase>(ctx, phase);

/** Largest d for which a descent removes correlations. */
export const maxCorrelatedFeatures = 1024;
/** Up to this many features, each class gets its own correlation matrix. */
export const maxPerClassFeatures = 32;

/** Bytes of a row of f64, for all classes. */
export const wideBytes = ({ classes }: Pick<MlrShape, 'classes'>) => align(classes * 8, 16);

/** Bytes of the first moments (d + 1 rows) and the second moments (d rows) of the columns. */
export const momentBytes = (shape: MlrShape) => (2 * shape.features + 1) * wideBytes(shape);

/** Bytes of a partition's part of `balance`: a vector and a matrix over the classes. */
export const balanceBytes = ({ classes: K }: MlrShape) => (K + K * K) * 8;

/** Number of correlation matrices: 0 for wide data, one per class with few features and 3 or more classes, else 1. */
export function countCorrelationMatrices({ features, classes }: MlrShape): number {
  if (features > maxCorrelatedFeatures) return 0;
  return classes > 2 && features <= maxPerClassFeatures ? classes : 1;
}

/** Enough rows to measure the correlations of d features well: more would only cost time. */
const correlationSampleRows = ({ rows }: MlrShape) => Math.max(4000, 8 * rows);

/** Every `step`-th row of the data is enough to measure the correlations between columns. */
export const correlationSampleStep = ({ rows }: Pick<Samples, 'rows'>, shape: MlrShape) =>
  Math.max(1, Math.floor(rows / correlationSampleRows(shape)));

/**
 * Time of a multiply-add for correlations, relative to a multiply-add for a gradient, which moves more numbers.
 * Measured.
 */
const correlationCost = 0.5;

/** Approximate cost of the correlations, as a number of gradients. */
export function estimateCorrelationPasses(
  data: Pick<Samples, 'storage' | 'rows' | 'nonzeros'>,
  shape: MlrShape,
): number {
  const { features: d } = shape;
  const entries = data.storage === 'csr' ? data.nonzeros / Math.max(1, data.rows) : d;
  const gradient = 2 * data.rows * entries * (wideBytes(shape) / 8);
  const outer = ((data.rows / correlationSampleStep(data, shape)) * entries ** 2) / 2;
  const cost = correlationCost * countCorrelationMatrices(shape) * (outer + d ** 3 / 6);
  return cost / Math.max(1, gradient);
}

/** Bytes of a partition's correlations, and of the sums of its features. */
export const correlationsBytes = (shape: MlrShape) =>
  countCorrelationMatrices(shape) * (shape.features + 1) ** 2 * 8;

/** Bytes of a descent's largest sum: the columns' moments under the rows' curvature, then their correlations. */
export const totalBytes = (shape: MlrShape) => momentBytes(shape) + correlationsBytes(shape);

/** Number of vectors of a descent besides its L-BFGS history, and the memory budget of the history. */
const descentVectors = 4;
const maxHistoryBytes = 1 << 30;

/** Number of pairs in the L-BFGS history. */
export function historyPairs(shape: MlrShape): number {
  const pairBytes = 2 * shape.rows * wideBytes(shape);
  return Math.max(4, Math.min(10, Math.floor(maxHistoryBytes / pairBytes)));
}

/** Largest number of classes for a dual ascent: its certificate solves a K × K system. */
export const maxAscentClasses = 512;
/** Minimum features for dual ascent (measured in bench/). With fewer, second moments are cheap, so descent is used. */
export const minAscentFeatures = 512;

export function batchShape({ data, options }: Setup<MlrBatchOptions>): MlrShape {
  return mlrShape(data as Samples, options.intercept);
}

const noWeights = 'no sample or class weights';

export const suitsAscent = (features: number, classes: number): boolean =>
  features >= minAscentFeatures && classes <= maxAscentClasses;

/** True if dual ascent may be chosen: then its buffers are allocated. */
export function mayAscend(setup: Setup<MlrBatchOptions>): boolean {
  const { classes, features } = batchShape(setup);
  const { method } = setup.options;
  // A round visits rows in any order: rows in a file would be read again and again.
  const { spill, weights } = setup.data as Samples;
  if (spill !== undefined) return false;
  if (weights !== undefined) {
    if (method !== 'ascent') return false;
    throw new SystemError('ERR_CONFIG', `--method ascent takes ${noWeights}: use --method descent`);
  }
  if (method === 'auto') return suitsAscent(features, classes);
  if (method === 'ascent' && classes > maxAscentClasses) {
    const rule = `--method ascent takes at most ${maxAscentClasses} classes`;
    throw new SystemError('ERR_CONFIG', `${rule}, the data has ${classes}: use --method descent`);
  }
  return method === 'ascent';
}

export function batchBuffers(setup: Setup<MlrBatchOptions>): readonly BufferSpec[] {
  const data = setup.data as Samples;
  const { rows: n } = data;
  const shape = batchShape(setup);
  const { features, rowBytes } = shape;
  const { partitions } = setup;
  return [
    { name: 'directory', bytes: rowIndexBytes(data) },
    { name: 'sums', bytes: partitions * sumsRecordBytes },
    { name: 'out', bytes: (features + 1) * rowBytes },
    { name: 'results', bytes: results.rowBytes },
    ...(mayAscend(setup) ? ascentBuffers(shape, n, partitions) : []),
    ...descentBuffers(shape),
  ];
}

function ascentBuffers(shape: MlrShape, n: number, partitions: number): readonly BufferSpec[] {
  const { features, rowBytes } = shape;
  return [
    { name: 'mean', bytes: features * 4 },
    { name: 'columnSums', bytes: partitions * features * 8 },
    { name: 'alpha', bytes: n * rowBytes },
    { name: 'negEntropy', bytes: n * 4 },
    { name: 'dots', bytes: n * 4 },
    { name: 'norms', bytes: n * 4 },
    { name: 'balance', bytes: partitions * balanceBytes(shape) },
    { name: 'correction', bytes: rowBytes },
    { name: 'outBias', bytes: 2 * rowBytes },
  ];
}

/** Buffers of the descent. A dual ascent never touches their pages. */
function descentBuffers(shape: MlrShape): readonly BufferSpec[] {
  const { features, rows } = shape;
  const wide = wideBytes(shape);
  const vectors = descentVectors + 2 * historyPairs(shape);
  return [
    { name: 'point', bytes: rows * wide },
    { name: 'descent', bytes: vectors * rows * wide },
    { name: 'total', bytes: totalBytes(shape) },
    { name: 'coordinates', bytes: momentBytes(shape) },
    { name: 'correlations', bytes: correlationsBytes(shape) },
    { name: 'column', bytes: features * 8 },
    { name: 'centre', bytes: wide },
  ];
}
