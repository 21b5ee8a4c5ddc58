// Shapes and shared buffers of the Newton solver, which serves logistic regression and other smooth losses.
import type { Range } from '../../../../base/ranges.ts';
import type { PartitionGroup } from '../../../../engine/collectives/sparse-operations.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { rowIndexBytes } from '../../../../engine/dataset/rows/blocks.ts';
import type {
  BufferSpec,
  Context,
  ScheduleContext,
  Setup,
} from '../../../../engine/program/program.ts';
import type { StepState } from '../../../../engine/program/steps.ts';
import { blockBytes } from '../../shared/block.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';
import type { ClassWeights } from '../../shared/class-weights.ts';
import type { LambdaOptions } from '../../shared/lambdas.ts';
import type { InitialWeights } from '../../../core/warm-start-checks.ts';
import { align } from '../../../../engine/memory/address.ts';
import { defineResultTable } from '../../shared/results.ts';
import { patternScratchBytes } from '../../shared/sharded-vectors.ts';
import type { Precision, VectorOp } from '../../shared/vector-ops.ts';
import { sumsRecordBytes } from '../../shared/sums.ts';
import {
  onEveryPartition,
  type PartitionTask,
  type ScheduleSteps,
} from '../../../core/parallel/phases.ts';
import { losses, type Loss } from './losses.ts';

export type NewtonOptions = LambdaOptions & {
  /** Default: the logistic loss. */
  readonly loss?: Loss;
  /** Number of classes of a softmax; its vectors are always sharded. Absent for a model with one output. */
  readonly classes?: number;
  /** With the loss `hinge`: number of one-vs-rest classifiers ("machines"), trained one after the other. */
  readonly machines?: number;
  /** Fraction of the L1 penalty. */
  readonly alpha: number;
  readonly intercept: boolean;
  /** Chooses which features with zero weight are added to a block. */
  readonly schedule: ScheduleKind;
  /** Weights of class 0 and class 1, or 'balanced' to give both classes the same total weight. */
  readonly classWeights: ClassWeights;
  /** The solver ends when gap ≤ tolerance · scale. Without `scale`, the objective takes its place. */
  readonly tolerance: number;
  readonly scale?: number;
  /** Maximum number of passes over the data. */
  readonly passes: number;
  /** Addresses of the warm-start weights, for training with a single λ. */
  readonly from?: InitialWeights;
  /** True if the vectors over the features are sharded over the partitions (shared/sharded-vectors.ts). */
  readonly isSharded: boolean;
};

/** Weight of a row of each class. */
export type ClassCosts = { readonly c0: number; readonly c1: number };

/** Index of a one-vs-rest classifier, for phases that need its labels. */
export type MachineRef = { readonly machine: number };

/** Part `round` of `rounds` of a pass of the dual ascent (ascent.ts). */
export type Round = ClassCosts &
  MachineRef & {
    readonly pass: number;
    readonly turn: PartitionGroup;
    readonly round: number;
    readonly rounds: number;
    /** 1/l2, B² and σ′ of assembly/logistic/ascent.ts. */
    readonly inverse: number;
    readonly boost: number;
    readonly lanes: number;
  };

/** Limits on the features that a partition picks for a block (picks.ts). */
export type PickLimits = {
  /** A feature with zero weight is picked if its violation is at least `minViolation`. */
  readonly least: number;
  readonly most: number;
};

/** Parameters of the sweeps of coordinate descent on the columns (sweeps.ts). */
export type SweepParams = {
  readonly l1: number;
  readonly l2: number;
  /** The sweeps end when the violations fall to this fraction of the first sweep's. */
  readonly share: number;
  /** True if the sweeps end only when no feature outside the list violates its condition. */
  readonly whole: boolean;
  /** Selects the random stream for shuffling. */
  readonly turn: number;
};

/** A one-hot field (fields.ts): its columns, and the value of its entries. */
export type Field = Range & { readonly value: number };

/** Requests of the scheduler to the workers, phase by phase. */
export type Phase =
  | {
      readonly kind:
        | 'make'
        | 'product'
        | 'diagonal'
        | 'means'
        | 'moments'
        | 'publish'
        | 'weigh'
        | 'balance'
        | 'columns'
        | 'duals'
        | 'number'
        | 'move';
    }
  /** `groups`: the turns of an ascent. */
  | { readonly kind: 'open'; readonly groups: readonly PartitionGroup[] }
  | { readonly kind: 'steps'; readonly steps: readonly VectorOp[] }
  | ({ readonly kind: 'begin' | 'take' } & MachineRef)
  | ({ readonly kind: 'bring'; readonly partitions: readonly number[] } & MachineRef)
  | ({ readonly kind: 'evaluate' } & ClassCosts & MachineRef)
  | { readonly kind: 'sumFields'; readonly fields: readonly Range[] }
  | {
      readonly kind: 'shiftFields';
      readonly fields: readonly Range[];
      readonly means: readonly number[];
    }
  | { readonly kind: 'gram'; readonly k: number; readonly spacing: number }
  | ({ readonly kind: 'pick' } & PickLimits)
  | ({ readonly kind: 'cycles' } & SweepParams)
  | ({ readonly kind: 'round' } & Round);

/** What becomes of the `count` vectors that each partition computes in a phase (exchange.ts). */
export type Reduction = {
  readonly count: number;
  /** Their sums replace this vector and the next ones. */
  readonly vector: string;
  readonly precision?: Precision;
  /** For a turn of an ascent: `factor` × the sum over the partitions of `group` is added to the vector instead. */
  readonly turn?: { readonly group: PartitionGroup; readonly factor: number };
};
type Request = Phase & { readonly reduction?: Reduction };
export type Work = PartitionTask<Request>;
/** A worker's reply: for `steps` the kernels' return values, by partition; for `sweepLimits` the number of sweeps. */
export type WorkerReply = readonly (readonly number[])[];
export type Scheduler = ScheduleContext<NewtonOptions, StepState<Work, WorkerReply>>;
export type Phases<T> = ScheduleSteps<Work, WorkerReply, T>;

/** Runs a phase over all partitions; returns the workers' replies. */
export const runOnPartitions = (ctx: Scheduler, phase: Request) =>
  onEveryPartition<Request, WorkerReply>(ctx, phase);

/** f64 cells of one partition's record in `sums`. */
export const cell = {
  /** Sums at the current weights: Σ c loss, Σ c H(a), misclassified rows, Σ h. */
  loss: 0,
  entropy: 1,
  /** Softmax only: the largest difference between two scores of a row, and the largest ‖x‖. */
  range: 1,
  maxNorm: 4,
  wrong: 2,
  curvature: 3,
  /** `positives`: the number of class 1 rows (logistic loss), else Σ c y. `exposure`: Σ c exp(o), for row offsets o. */
  positives: 4,
  exposure: 5,
  /** Non-logistic losses only: the part of `entropy` from rows with negative slopes. */
  entropyBelow: 6,
  /** Dual ascent only: Σ ‖x‖², then the approximate gap and Σ c loss of a pass. */
  norms: 7,
  gapEstimate: 8,
  passLoss: 9,
  /** Non-logistic losses only: the part of `loss` from rows with negative slopes. */
  lossBelow: 10,
} as const;

/**
 * Counts over the whole run. `solved`: number of values of λ, or of machines. `exhausted`: how many of these used up
 * their passes.
 */
export const results = defineResultTable('results', ['passes', 'wrong', 'solved', 'exhausted']);
/** A row for each λ or machine. */
export const solutionRecords = defineResultTable('facts', [
  'lambda',
  'objective',
  'gap',
  'nonzeros',
]);

/** Limit on the number of features for using the full Gram matrix as preconditioner. */
export const maxNarrowColumns = 512;
/** Maximum number of variables in a block, including the intercept: their Gram matrix is kept in memory. */
export const maxBlockSize = 4096;
/** Bytes of a partition's picked features (picks.ts): their number, and a record of each. */
export const picksBytes = 8 + maxBlockSize * 32;

type SizeContext = Pick<Setup<NewtonOptions>, 'data' | 'options'>;

/** True for wide, sparse rows in memory. */
function isWide({ data }: Pick<Setup<unknown>, 'data'>): boolean {
  const { storage, columns, spill } = data as Samples;
  return storage === 'csr' && columns >= maxNarrowColumns && spill === undefined;
}

/** Minimum number of columns for sharding the vectors. With fewer, keeping them on the scheduler is faster. */
export const minShardedColumns = 1 << 14;
export const isVeryWide = ({ storage, columns }: Samples): boolean =>
  storage === 'csr' && columns >= minShardedColumns;
export const canShardVectors = (data: Samples): boolean => isVeryWide(data) && isWide({ data });
export const isSharded = ({ options }: Pick<SizeContext, 'options'>): boolean => options.isSharded;

/** True for the squared hinge and the squared ε-insensitive loss. Their rows have weights. */
export const isMarginLoss = (loss: Loss | undefined): loss is Loss =>
  loss?.code === losses.hinge || loss?.code === losses.tube;

/** True if dual ascent (ascent.ts) applies. It needs random access to the rows and does not support L1. */
function canAscend(setup: SizeContext): boolean {
  const { alpha, loss, from } = setup.options;
  const isPlain = loss === undefined && (setup.data as Samples).weights === undefined;
  return alpha === 0 && isWide(setup) && (isPlain || isMarginLoss(loss)) && from === undefined;
}

/** With more replicas, an ascent of the logistic loss is damped so much that Newton's method alone is faster. */
const maxLogisticReplicas = 4;

/** True if the solver starts with dual ascent. */
export function usesDualAscent(setup: SizeContext): boolean {
  const { loss, classes } = setup.options;
  const isLogistic = loss === undefined && classes === undefined;
  return (
    canAscend(setup) && !(isLogistic && countReplicas(setup.data as Samples) > maxLogisticReplicas)
  );
}

/**
 * A replica is a partition that ascends in parallel with others. There is one per `entries` nonzeros, up to `max`: more
 * would slow each other down.
 */
const replicaLimits = { max: 8, entries: 1 << 20 } as const;
export function countReplicas({ rows, columns, nonzeros, storage }: Samples): number {
  const entries = storage === 'csr' ? nonzeros : rows * columns;
  return Math.min(replicaLimits.max, Math.max(2, Math.floor(entries / replicaLimits.entries)));
}

/** Data of at least this size uses all partitions, and so all workers of a large run. */
export const largeData = { entries: 1 << 24, columns: 1 << 20 } as const;

/**
 * Number of partitions for wide data that is not large: one per replica. With 16 partitions such data takes up
 * to three times as long, since each partition has most of the columns.
 */
export function chooseWidePartitions(data: Samples): number | undefined {
  const { nonzeros, columns } = data;
  const isLarge = nonzeros >= largeData.entries || Math.min(columns, nonzeros) >= largeData.columns;
  return isWide({ data }) && !isLarge ? countReplicas(data) : undefined;
}

/** Sweeps (sweeps.ts) start at `minNonzeros` nonzero weights. A relative decrease up to `closing` counts as near the end. */
export const sweepLimits = { minNonzeros: 1536, closing: 3e-3 } as const;
export const hasSweepColumns = (data: Samples): boolean =>
  isWide({ data }) && data.columns > sweepLimits.minNonzeros;
export function canSweep(setup: Setup<NewtonOptions>): boolean {
  const { options, data, hosts } = setup;
  return (
    options.alpha > 0 && hasSweepColumns(data as Samples) && hosts.length === 1 && !isSharded(setup)
  );
}

/** Values per column in a vector: 1, or the classes of a softmax padded with zeros to a multiple of 4. */
export const getVectorWidth = ({ classes }: Pick<NewtonOptions, 'classes'>): number =>
  classes === undefined ? 1 : align(classes, 4);

/**
 * Sizes of the data and of the scheduler's vectors. A vector holds the features, unless they are sharded, and then the
 * intercepts, at index `last`.
 */
export function getShape(ctx: SizeContext) {
  const data = ctx.data as Samples;
  const { rows: n, columns: d } = data;
  const last = isSharded(ctx) ? 0 : d;
  const width = getVectorWidth(ctx.options);
  const length = last + width;
  return { data, n, d, width, last, length, bytes: 8 * length };
}

/** True if the scheduler's vectors are so long that hosts add up their partitions' sums before they send them. */
export const hasLongVectors = (setup: SizeContext): boolean =>
  getShape(setup).last >= maxNarrowColumns;

/** Number of columns that a partition owns, if vectors are sharded. */
export const countOwnedColumns = (
  { arena, buffer }: Pick<Context<unknown>, 'arena' | 'buffer'>,
  partition: number,
): number => arena.i32[buffer('counts') / 4 + partition]!;

/** Number of gradients that a partition sums. With an intercept, the certificate needs one for each of two classes. */
export const countGradients = ({
  intercept,
  classes,
}: Pick<NewtonOptions, 'intercept' | 'classes'>) => (intercept && classes === undefined ? 2 : 1);

/**
 * Vectors that the scheduler alone uses. The first four persist between passes: the weights, the previously evaluated
 * weights, and the preconditioner's diagonal and column means. `positive` is class 1's part of the gradient `g`, and is
 * stored right after it.
 */
const vectorNames = [
  'w',
  'before',
  'diagonal',
  'means',
  'g',
  'positive',
  'start',
  'direction',
  'residual',
  'search',
  'solved',
  'curved',
  'free',
] as const;
const persistentVectors = 4;
export type Vectors = Readonly<Record<(typeof vectorNames)[number], number>>;

/** Vectors that a softmax does not need: its curvature does not depend on earlier weights. */
const unusedBySoftmax: ReadonlySet<string> = new Set(['before', 'positive', 'free']);
/** Names of the vectors, and how many of them outlive a pass. */
export function listVectorNames({ classes }: Pick<NewtonOptions, 'classes'>): {
  readonly names: readonly string[];
  readonly persistent: number;
} {
  if (classes === undefined) return { names: vectorNames, persistent: persistentVectors };
  return {
    names: vectorNames.filter((name) => !unusedBySoftmax.has(name)),
    persistent: persistentVectors - 1,
  };
}

type Buffers = SizeContext & Pick<Context<NewtonOptions>, 'buffer'>;

export function locateVectors(ctx: Buffers): Vectors {
  const { bytes } = getShape(ctx);
  const { names } = listVectorNames(ctx.options);
  const named = names.map((name, index) => [name, ctx.buffer('vectors') + index * bytes]);
  return Object.fromEntries(named) as Vectors;
}

/** Maximum number of features whose second moments are requested at once. */
export function maxHessianSize(setup: Setup<NewtonOptions>): number {
  const { d } = getShape(setup);
  if (setup.options.alpha > 0) return Math.min(d + 1, maxBlockSize);
  return d < maxNarrowColumns ? d + 1 : 0;
}

/** Largest number of classes whose intercepts are solved for together. */
const maxBalancedClasses = 512;
/** Bytes of a partition's sums by class and by pair of classes; 0 if intercepts are left to the conjugate gradients. */
export function balanceBytes({ data, options }: SizeContext): number {
  const { classes = 0, intercept } = options;
  const isPlain = intercept && (data as Samples).weights === undefined;
  return isPlain && classes <= maxBalancedClasses ? (classes + classes ** 2) * 8 : 0;
}

/** Bytes of all weights, f32: the outputs of a column are next to each other, and intercepts are last. */
export const outBytes = ({ data, options }: SizeContext): number =>
  ((data as Samples).columns + 1) * getVectorWidth(options) * (options.machines ?? 1) * 4;

export function listNewtonBuffers(setup: Setup<NewtonOptions>): readonly BufferSpec[] {
  const { partitions, options } = setup;
  const { data, n, d, length, bytes } = getShape(setup);
  const { alpha, path, classes, machines = 1, loss } = options;
  const k = maxHessianSize(setup);
  const sharded = isSharded(setup);
  return [
    { name: 'directory', bytes: rowIndexBytes(data) },
    // Scores, and curvatures.
    { name: 'z', bytes: classes === undefined ? n * 8 : 0 },
    { name: 'h', bytes: classes === undefined ? n * 8 : 0 },
    // Dual variables, which a checkpoint of an earlier release may have without an ascent now, and squared norms of the rows.
    { name: 'alpha', bytes: canAscend(setup) && classes === undefined ? n * 8 : 0 },
    { name: 'norms', bytes: usesDualAscent(setup) || classes !== undefined ? n * 8 : 0 },
    { name: 'order', bytes: usesDualAscent(setup) && isMarginLoss(loss) ? n * 4 : 0 },
    { name: 'sums', bytes: partitions * sumsRecordBytes },
    // For sweeps.ts: a record per row, the list of features, and the addresses of each partition's columns.
    { name: 'records', bytes: canSweep(setup) ? n * 16 : 0 },
    { name: 'list', bytes: canSweep(setup) ? d * 4 : 0 },
    { name: 'places', bytes: canSweep(setup) ? partitions * 16 + 16 : 0 },
    // The vector that the scheduler broadcasts, and the partitions' partial sums.
    { name: 'vector', bytes },
    { name: 'parts', bytes: partitions * countGradients(options) * bytes },
    { name: 'balance', bytes: partitions * balanceBytes(setup) },
    { name: 'map', bytes: length * 4 },
    { name: 'gram', bytes: partitions * triangleBytes(k) },
    { name: 'square', bytes: k * gramStride(k) * 4 },
    { name: 'factor', bytes: alpha > 0 ? 0 : k * k * 8 },
    { name: 'picks', bytes: sharded && alpha > 0 ? partitions * picksBytes : 0 },
    { name: 'block', bytes: alpha > 0 ? blockBytes(k) + 4 * gramStride(k) * 8 : 0 },
    { name: 'vectors', bytes: listVectorNames(options).names.length * bytes },
    { name: 'counts', bytes: partitions * 4 },
    // Until the first weights are written, this is the scratch of the sparse pattern.
    { name: 'out', bytes: Math.max(outBytes(setup), sharded ? patternScratchBytes(setup) : 0) },
    { name: 'results', bytes: results.rowBytes },
    { name: 'facts', bytes: Math.max(machines, path) * solutionRecords.rowBytes },
  ];
}

/** Row stride of G, in values. */
export const gramStride = (k: number) => align(k, 4);

export const triangleBytes = (k: number) => align(2 * k * (k + 1), 16);
