// Shapes and shared buffers of the solver of binary logistic regression.
import type { Samples } from '../../../../data/dataset.ts';
import { directoryBytes } from '../../../../data/rows/blocks.ts';
import type { BufferSpec, Context, ScheduleContext, Setup } from '../../../../program/program.ts';
import type { StepState } from '../../../../program/steps.ts';
import { blockBytes } from '../../shared/block.ts';
import type { ScheduleKind } from '../../../../schedule/schedule.ts';
import type { ClassWeights } from '../../shared/class-weights.ts';
import type { Lambdas } from '../../shared/lambdas.ts';
import type { FirstWeights } from '../../../contract/begin.ts';
import { align } from '../../../../memory/address.ts';
import { strideOf, triangleBytes } from './gram.ts';
import { resultsIn } from '../../shared/results.ts';
import { spreadBuffers } from '../../shared/share-columns.ts';
import type { Step, Turn } from '../../shared/steps.ts';
import { sumsLine } from '../../shared/sums.ts';
import { onEveryPartition, type Shared, type Stepping } from '../../../phases.ts';
import { losses, type Loss } from '../losses.ts';

export type LogisticOptions = Lambdas & {
  /** The logistic loss when absent. */
  readonly loss?: Loss;
  /** Number of classes of a softmax, whose vectors are spread; absent: one output. */
  readonly classes?: number;
  /** With the loss `hinge`: number of classes that are each learnt against all others, one after the other. */
  readonly machines?: number;
  /** Share of the L1 penalty. */
  readonly alpha: number;
  readonly intercept: boolean;
  /** Chooses the features that join a block besides those in use. */
  readonly schedule: ScheduleKind;
  /** Weights of class 0 and class 1, or 'balanced' for the same weight in all. */
  readonly classWeights: ClassWeights;
  /** The solver ends when gap ≤ tolerance · scale. Without `scale`, the objective takes its place. */
  readonly tolerance: number;
  readonly scale?: number;
  /** Most passes over the data. */
  readonly passes: number;
  /** Addresses of the weights that one λ begins with. */
  readonly from?: FirstWeights;
  /** True if the vectors over the features are spread over the partitions (../../shared/spread.ts). */
  readonly isSpread: boolean;
};

/** Weight of a row of each class. */
export type Costs = { readonly c0: number; readonly c1: number };

/** A machine by its number, for phases that need the labels of its rows. */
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

/** Features that a partition picks for a block (picks.ts). */
export type Reach = {
  /** Least violation of the features that join the features in use, and the largest number that join. */
  readonly least: number;
  readonly most: number;
};

/** Turns of coordinate descent on the columns (cycles.ts). */
export type Cycles = {
  readonly l1: number;
  readonly l2: number;
  /** Share of the first turn's violations at which the turns end. */
  readonly share: number;
  /** True if the turns end only when no feature outside the list violates its condition. */
  readonly whole: boolean;
  /** Selects the random numbers. */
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
  | ({ readonly kind: 'bring'; readonly partition: number } & OfMachine)
  | ({ readonly kind: 'evaluate' } & Costs & OfMachine)
  | { readonly kind: 'gram'; readonly k: number; readonly spacing: number }
  | ({ readonly kind: 'pick' } & Reach)
  | ({ readonly kind: 'cycles' } & Cycles)
  | ({ readonly kind: 'round' } & Round);
export type Work = Shared<Phase>;
/** Numbers by partition: what the kernels of `steps` return. Of `cycles` its turns. */
export type Answer = readonly (readonly number[])[];
export type Scheduler = ScheduleContext<LogisticOptions, StepState<Work, Answer>>;
export type Phases<T> = Stepping<Work, Answer, T>;

/** Runs a phase over all partitions; returns the workers' answers. */
export const everyPartition = (ctx: Scheduler, phase: Phase) =>
  onEveryPartition<Phase, Answer>(ctx, phase);

/** f64 cells of one partition's line of `sums`. */
export const cell = {
  /** At the weights: Σ c loss, Σ c H(a), rows wrong, Σ h. */
  loss: 0,
  entropy: 1,
  /** Of a softmax: the largest difference between two scores of a row, and the largest ‖x‖. */
  range: 1,
  longest: 4,
  wrong: 2,
  curvature: 3,
  /** Logistic loss: rows of class 1. Other losses: Σ c y; `exposed` is Σ c exp(o). */
  positives: 4,
  exposed: 5,
  /** Only of losses that are not logistic: the part of `entropy` from rows with negative slopes. */
  entropyBelow: 6,
  /** Where there is an ascent: Σ ‖x‖², and the results of a pass, approximate gap and Σ c loss. */
  norms: 7,
  met: 8,
  metLoss: 9,
} as const;

/**
 * Counts over the whole run. `solved`: number of values of λ, or of machines. `exhausted`: how many of these used up
 * their passes.
 */
export const results = resultsIn('results', ['passes', 'wrong', 'solved', 'exhausted']);
/** A row for each λ or machine. */
export const facts = resultsIn('facts', ['lambda', 'objective', 'gap', 'nonzeros']);

/** Largest number of features for a preconditioner with all their second moments. */
export const narrowMax = 512;
/** Largest number of variables in a block, the intercept included: their second moments are kept. */
export const blockMax = 4096;
/** Bytes of a partition's picked features (picks.ts): their number, and a record of each. */
export const picksLine = 8 + blockMax * 32;

type Sized = Pick<Setup<LogisticOptions>, 'data' | 'options'>;

/** True for wide, sparse rows in memory. */
function isWide({ data }: Pick<Setup<unknown>, 'data'>): boolean {
  const { storage, columns, spill } = data as Samples;
  return storage === 'csr' && columns >= narrowMax && spill === undefined;
}

/** Least number of columns for spread vectors: with fewer, vectors that lie with the scheduler take less time. */
export const spreadMin = 1 << 14;
export const isBroad = ({ storage, columns }: Samples): boolean =>
  storage === 'csr' && columns >= spreadMin;
export const canSpread = (data: Samples): boolean => isBroad(data) && isWide({ data });
export const isSpread = ({ options }: Pick<Sized, 'options'>): boolean => options.isSpread;

/** Losses that are squares beyond a margin, whose rows have weights. */
export const isMargin = (loss: Loss | undefined): loss is Loss =>
  loss?.code === losses.hinge || loss?.code === losses.tube;

/** Condition for a dual ascent (ascent.ts), which visits rows in any order, and has no L1. */
export function ascends(setup: Sized): boolean {
  const { alpha, loss, from } = setup.options;
  const isPlain = loss === undefined && (setup.data as Samples).weights === undefined;
  return alpha === 0 && isWide(setup) && (isPlain || isMargin(loss)) && from === undefined;
}

/** Most partitions that ascend at once, for more slow each other down, and entries that are worth one. */
const lanes = { most: 8, entries: 1 << 20 } as const;
export function lanesOf({ rows, columns, nonzeros, storage }: Samples): number {
  const entries = storage === 'csr' ? nonzeros : rows * columns;
  return Math.min(lanes.most, Math.max(2, Math.floor(entries / lanes.entries)));
}

/** Sizes from which rows are worth all partitions, and so all workers of a large run. */
const large = { entries: 1 << 24, columns: 1 << 20 } as const;

/**
 * Partitions for wide rows that are not large: one for each lane. In 16 partitions such rows take up
 * to three times as long, since each partition has most of the columns.
 */
export function fewLanes(data: Samples): number | undefined {
  const { nonzeros, columns } = data;
  const isLarge = nonzeros >= large.entries || Math.min(columns, nonzeros) >= large.columns;
  return isWide({ data }) && !isLarge ? lanesOf(data) : undefined;
}

/** Number of features in use from which columns are taken in turns, and the decrease that marks the end. */
export const cycles = { least: 1536, closing: 3e-3 } as const;
export function canCycle(setup: Setup<LogisticOptions>): boolean {
  const { options, data, hosts } = setup;
  const many = isWide(setup) && (data as Samples).columns > cycles.least;
  return options.alpha > 0 && many && hosts.length === 1 && !isSpread(setup);
}

/** Numbers of a column in a vector: a multiple of 4 for the classes of a softmax, with 0 behind them. */
export const widthOf = ({ classes }: Pick<LogisticOptions, 'classes'>): number =>
  classes === undefined ? 1 : align(classes, 4);

/**
 * Sizes of the data, and of the scheduler's vectors: intercepts, at `last`, stand behind the features if these are
 * there.
 */
export function shapeOf(ctx: Sized) {
  const data = ctx.data as Samples;
  const { rows: n, columns: d } = data;
  const last = isSpread(ctx) ? 0 : d;
  const width = widthOf(ctx.options);
  const length = last + width;
  return { data, n, d, width, last, length, bytes: 8 * length };
}

/** Vectors that a partition adds up: with an intercept the gradient of each of two classes, for the certificate. */
export const gradients = ({ intercept, classes }: Pick<LogisticOptions, 'intercept' | 'classes'>) =>
  intercept && classes === undefined ? 2 : 1;

/**
 * Vectors that the scheduler alone uses. The first four outlive a pass: the weights, the weights that were evaluated
 * before, and a preconditioner with the means of columns. `positive`, behind the gradient, is the gradient's part from
 * class 1.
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

/** Vectors that a softmax has no use for: its curvature does not depend on earlier weights. */
const unused: ReadonlySet<string> = new Set(['before', 'positive', 'free']);
/** Names of the vectors, and the number of those that outlive a pass. */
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
    // Duals and squares of the rows' lengths.
    { name: 'alpha', bytes: ascends(setup) && classes === undefined ? n * 8 : 0 },
    { name: 'norms', bytes: ascends(setup) || classes !== undefined ? n * 8 : 0 },
    { name: 'order', bytes: ascends(setup) && isMargin(loss) ? n * 4 : 0 },
    { name: 'sums', bytes: partitions * sumsLine },
    // For turns over the columns: a record for each row, the features, and the places of the partitions' columns.
    { name: 'records', bytes: canCycle(setup) ? n * 16 : 0 },
    { name: 'list', bytes: canCycle(setup) ? d * 4 : 0 },
    { name: 'places', bytes: canCycle(setup) ? partitions * 16 + 16 : 0 },
    // Messages from the scheduler, and the partitions' parts of the answers.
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
