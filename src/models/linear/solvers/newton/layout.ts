// Shapes and shared buffers of the solver of binary logistic regression.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { directoryBytes } from '../../../../engine/dataset/rows/blocks.ts';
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
import type { Lambdas } from '../../shared/lambdas.ts';
import type { FirstWeights } from '../../../core/begin.ts';
import { align } from '../../../../engine/memory/address.ts';
import { resultsIn } from '../../shared/results.ts';
import { spreadBuffers } from '../../shared/share-columns.ts';
import type { Step, Turn } from '../../shared/steps.ts';
import { sumsLine } from '../../shared/sums.ts';
import { onEveryPartition, type Shared, type Stepping } from '../../../core/parallel/phases.ts';
import { losses, type Loss } from './losses.ts';

export type LogisticOptions = Lambdas & {
  /** Default: the logistic loss. */
  readonly loss?: Loss;
  /** Number of classes of a softmax; its vectors are always spread. Absent for a model with one output. */
  readonly classes?: number;
  /** With the loss `hinge`: number of one-vs-rest classifiers ("machines"), trained one after the other. */
  readonly machines?: number;
  /** Share of the L1 penalty. */
  readonly alpha: number;
  readonly intercept: boolean;
  /** Chooses which features with zero weight are added to a block. */
  readonly schedule: ScheduleKind;
  /** Weights of class 0 and class 1, or 'balanced' to give both classes the same total weight. */
  readonly classWeights: ClassWeights;
  /** The solver ends when gap ≤ tolerance · scale. Without `scale`, the objective takes its place. */
  readonly tolerance: number;
  readonly scale?: number;
  /** Most passes over the data. */
  readonly passes: number;
  /** Addresses of the warm-start weights, for training with a single λ. */
  readonly from?: FirstWeights;
  /** True if the vectors over the features are spread over the partitions (../../shared/spread.ts). */
  readonly isSpread: boolean;
};

/** Weight of a row of each class. */
export type Costs = { readonly c0: number; readonly c1: number };

/** Index of a one-vs-rest classifier, for phases that need its labels. */
export type OfMachine = { readonly machine: number };

/** Part `round` of `rounds` of a pass of the dual ascent (ascent.ts). */
export type Round = Costs &
  OfMachine & {
    readonly pass: number;
    readonly turn: Turn;
    readonly round: number;
    readonly rounds: number;
    /** 1/l2, B² and σ′ of assembly/logistic/ascent.ts. */
    readonly inverse: number;
    readonly boost: number;
    readonly lanes: number;
  };

/** Limits on the features that a partition picks for a block (picks.ts). */
export type Reach = {
  /** A feature with zero weight is picked if its violation is at least `least`; at most `most` are picked. */
  readonly least: number;
  readonly most: number;
};

/** Parameters of the sweeps of coordinate descent on the columns (cycles.ts). */
export type Cycles = {
  readonly l1: number;
  readonly l2: number;
  /** The sweeps end when the violations fall to this fraction of the first sweep's. */
  readonly share: number;
  /** True if the sweeps end only when no feature outside the list violates its condition. */
  readonly whole: boolean;
  /** Selects the random stream for shuffling. */
  readonly turn: number;
};

/** Requests of the scheduler to the workers, phase by phase. */
export type Phase =
  | {
      readonly kind:
        | 'open'
        | 'share'
        | 'make'
        | 'link'
        | 'product'
        | 'diagonal'
        | 'means'
        | 'weigh'
        | 'balance'
        | 'columns'
        | 'duals'
        | 'number'
        | 'move';
    }
  | { readonly kind: 'steps'; readonly steps: readonly Step[] }
  | ({ readonly kind: 'begin' | 'take' } & OfMachine)
  | ({ readonly kind: 'bring'; readonly partitions: readonly number[] } & OfMachine)
  | ({ readonly kind: 'evaluate' } & Costs & OfMachine)
  | { readonly kind: 'gram'; readonly k: number; readonly spacing: number }
  | ({ readonly kind: 'pick' } & Reach)
  | ({ readonly kind: 'cycles' } & Cycles)
  | ({ readonly kind: 'round' } & Round);
export type Work = Shared<Phase>;
/** A worker's answer: for `steps` the kernels' return values, by partition; for `cycles` the number of sweeps. */
export type Answer = readonly (readonly number[])[];
export type Scheduler = ScheduleContext<LogisticOptions, StepState<Work, Answer>>;
export type Phases<T> = Stepping<Work, Answer, T>;

/** Runs a phase over all partitions; returns the workers' answers. */
export const everyPartition = (ctx: Scheduler, phase: Phase) =>
  onEveryPartition<Phase, Answer>(ctx, phase);

/** f64 cells of one partition's line of `sums`. */
export const cell = {
  /** Sums at the current weights: Σ c loss, Σ c H(a), misclassified rows, Σ h. */
  loss: 0,
  entropy: 1,
  /** Softmax only: the largest difference between two scores of a row, and the largest ‖x‖. */
  range: 1,
  longest: 4,
  wrong: 2,
  curvature: 3,
  /** `positives`: the number of class 1 rows (logistic loss), else Σ c y. `exposed`: Σ c exp(o), for row offsets o. */
  positives: 4,
  exposed: 5,
  /** Non-logistic losses only: the part of `entropy` from rows with negative slopes. */
  entropyBelow: 6,
  /** Dual ascent only: Σ ‖x‖², then the approximate gap and Σ c loss of a pass. */
  norms: 7,
  met: 8,
  metLoss: 9,
  /** Non-logistic losses only: the part of `loss` from rows with negative slopes. */
  lossBelow: 10,
} as const;

/**
 * Counts over the whole run. `solved`: number of values of λ, or of machines. `exhausted`: how many of these used up
 * their passes.
 */
export const results = resultsIn('results', ['passes', 'wrong', 'solved', 'exhausted']);
/** A row for each λ or machine. */
export const facts = resultsIn('facts', ['lambda', 'objective', 'gap', 'nonzeros']);

/** Limit on the number of features for using the full Gram matrix as preconditioner. */
export const narrowMax = 512;
/** Maximum number of variables in a block, including the intercept: their Gram matrix is kept in memory. */
export const blockMax = 4096;
/** Bytes of a partition's picked features (picks.ts): their number, and a record of each. */
export const picksLine = 8 + blockMax * 32;

type Sized = Pick<Setup<LogisticOptions>, 'data' | 'options'>;

/** True for wide, sparse rows in memory. */
function isWide({ data }: Pick<Setup<unknown>, 'data'>): boolean {
  const { storage, columns, spill } = data as Samples;
  return storage === 'csr' && columns >= narrowMax && spill === undefined;
}

/** Minimum number of columns for spreading the vectors. With fewer, keeping them on the scheduler is faster. */
export const spreadMin = 1 << 14;
export const isBroad = ({ storage, columns }: Samples): boolean =>
  storage === 'csr' && columns >= spreadMin;
export const canSpread = (data: Samples): boolean => isBroad(data) && isWide({ data });
export const isSpread = ({ options }: Pick<Sized, 'options'>): boolean => options.isSpread;

/** True for the squared hinge and the squared ε-insensitive loss. Their rows have weights. */
export const isMargin = (loss: Loss | undefined): loss is Loss =>
  loss?.code === losses.hinge || loss?.code === losses.tube;

/** True if dual ascent (ascent.ts) applies. It needs random access to the rows and does not support L1. */
export function ascends(setup: Sized): boolean {
  const { alpha, loss, from } = setup.options;
  const isPlain = loss === undefined && (setup.data as Samples).weights === undefined;
  return alpha === 0 && isWide(setup) && (isPlain || isMargin(loss)) && from === undefined;
}

/**
 * A lane is a partition that ascends in parallel with others. There is one lane per `entries` nonzeros, up to `most`:
 * more lanes would slow each other down.
 */
const lanes = { most: 8, entries: 1 << 20 } as const;
export function lanesOf({ rows, columns, nonzeros, storage }: Samples): number {
  const entries = storage === 'csr' ? nonzeros : rows * columns;
  return Math.min(lanes.most, Math.max(2, Math.floor(entries / lanes.entries)));
}

/** Data of at least this size uses all partitions, and so all workers of a large run. */
export const large = { entries: 1 << 24, columns: 1 << 20 } as const;

/**
 * Number of partitions for wide data that is not large: one per lane. With 16 partitions such data takes up
 * to three times as long, since each partition has most of the columns.
 */
export function fewLanes(data: Samples): number | undefined {
  const { nonzeros, columns } = data;
  const isLarge = nonzeros >= large.entries || Math.min(columns, nonzeros) >= large.columns;
  return isWide({ data }) && !isLarge ? lanesOf(data) : undefined;
}

/** Sweeps (cycles.ts) start at `least` nonzero weights. A relative decrease up to `closing` counts as near the end. */
export const cycles = { least: 1536, closing: 3e-3 } as const;
export function canCycle(setup: Setup<LogisticOptions>): boolean {
  const { options, data, hosts } = setup;
  const many = isWide(setup) && (data as Samples).columns > cycles.least;
  return options.alpha > 0 && many && hosts.length === 1 && !isSpread(setup);
}

/** Values per column in a vector: 1, or the classes of a softmax padded with zeros to a multiple of 4. */
export const widthOf = ({ classes }: Pick<LogisticOptions, 'classes'>): number =>
  classes === undefined ? 1 : align(classes, 4);

/**
 * Sizes of the data and of the scheduler's vectors. A vector holds the features, unless they are spread, and then the
 * intercepts, at index `last`.
 */
export function shapeOf(ctx: Sized) {
  const data = ctx.data as Samples;
  const { rows: n, columns: d } = data;
  const last = isSpread(ctx) ? 0 : d;
  const width = widthOf(ctx.options);
  const length = last + width;
  return { data, n, d, width, last, length, bytes: 8 * length };
}

/** Number of gradients that a partition sums. With an intercept, the certificate needs one for each of two classes. */
export const gradients = ({ intercept, classes }: Pick<LogisticOptions, 'intercept' | 'classes'>) =>
  intercept && classes === undefined ? 2 : 1;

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
const vectorsKept = 4;
export type Vectors = Readonly<Record<(typeof vectorNames)[number], number>>;

/** Vectors that a softmax does not need: its curvature does not depend on earlier weights. */
const unused: ReadonlySet<string> = new Set(['before', 'positive', 'free']);
/** Names of the vectors, and how many of them outlive a pass. */
export function namesOf({ classes }: Pick<LogisticOptions, 'classes'>) {
  if (classes === undefined) return { names: vectorNames, kept: vectorsKept };
  return { names: vectorNames.filter((name) => !unused.has(name)), kept: vectorsKept - 1 };
}

type Buffers = Sized & Pick<Context<LogisticOptions>, 'buffer'>;

export function vectorsOf(ctx: Buffers): Vectors {
  const { bytes } = shapeOf(ctx);
  const { names } = namesOf(ctx.options);
  const named = names.map((name, index) => [name, ctx.buffer('vectors') + index * bytes]);
  return Object.fromEntries(named) as Vectors;
}

/** Largest number of features whose second moments are requested at once. */
export function momentsMax(setup: Setup<LogisticOptions>): number {
  const { d } = shapeOf(setup);
  if (setup.options.alpha > 0) return Math.min(d + 1, blockMax);
  return d < narrowMax ? d + 1 : 0;
}

/** Largest number of classes whose intercepts are solved for together. */
const balancedMax = 512;
/** Bytes of a partition's sums by class and by pair of classes; 0 if intercepts are left to the conjugate gradients. */
export function balanceBytes({ data, options }: Sized): number {
  const { classes = 0, intercept } = options;
  const isPlain = intercept && (data as Samples).weights === undefined;
  return isPlain && classes <= balancedMax ? (classes + classes ** 2) * 8 : 0;
}

/** Bytes of all weights, f32: the outputs of a column are next to each other, and intercepts are last. */
export const outBytes = ({ data, options }: Sized): number =>
  ((data as Samples).columns + 1) * widthOf(options) * (options.machines ?? 1) * 4;

export function logisticBuffers(setup: Setup<LogisticOptions>): readonly BufferSpec[] {
  const { partitions, options } = setup;
  const { data, n, d, length, bytes } = shapeOf(setup);
  const { alpha, path, classes, machines = 1, loss } = options;
  const k = momentsMax(setup);
  const spread = isSpread(setup);
  const { marks, counts } = spreadBuffers(setup);
  return [
    { name: 'directory', bytes: directoryBytes(data) },
    // Scores, and curvatures.
    { name: 'z', bytes: classes === undefined ? n * 8 : 0 },
    { name: 'h', bytes: classes === undefined ? n * 8 : 0 },
    // Dual variables and squared norms of the rows.
    { name: 'alpha', bytes: ascends(setup) && classes === undefined ? n * 8 : 0 },
    { name: 'norms', bytes: ascends(setup) || classes !== undefined ? n * 8 : 0 },
    { name: 'order', bytes: ascends(setup) && isMargin(loss) ? n * 4 : 0 },
    { name: 'sums', bytes: partitions * sumsLine },
    // For cycles.ts: a record per row, the list of features, and the addresses of each partition's columns.
    { name: 'records', bytes: canCycle(setup) ? n * 16 : 0 },
    { name: 'list', bytes: canCycle(setup) ? d * 4 : 0 },
    { name: 'places', bytes: canCycle(setup) ? partitions * 16 + 16 : 0 },
    // The vector that the scheduler broadcasts, and the partitions' partial sums.
    { name: 'vector', bytes },
    { name: 'parts', bytes: partitions * gradients(options) * bytes },
    { name: 'balance', bytes: partitions * balanceBytes(setup) },
    { name: 'map', bytes: length * 4 },
    { name: 'gram', bytes: partitions * triangleBytes(k) },
    { name: 'square', bytes: k * strideOf(k) * 4 },
    { name: 'factor', bytes: alpha > 0 ? 0 : k * k * 8 },
    { name: 'picks', bytes: spread && alpha > 0 ? partitions * picksLine : 0 },
    { name: 'block', bytes: alpha > 0 ? blockBytes(k) + 4 * strideOf(k) * 8 : 0 },
    { name: 'vectors', bytes: namesOf(options).names.length * bytes },
    counts,
    { name: 'out', bytes: Math.max(outBytes(setup), spread ? marks.bytes : 0) },
    { name: 'results', bytes: results.rowBytes },
    { name: 'facts', bytes: Math.max(machines, path) * facts.rowBytes },
  ];
}

/** Row stride of G, in values. */
export const strideOf = (k: number) => align(k, 4);

export const triangleBytes = (k: number) => align(2 * k * (k + 1), 16);
