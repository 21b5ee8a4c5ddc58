// Shapes and shared buffers of the solver of models with a margin.
//
//   problem   one optimization with its own weights. Two classes, regression and Crammer–Singer have a single
//             problem; one-vs-rest has one per class
//   unit      a problem's share of a partition: its replica, numbered problem · partitions + partition
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { rowIndexBytes } from '../../../../engine/dataset/rows/blocks.ts';
import { leasedRows } from '../../../../engine/dataset/rows/file-blocks.ts';
import type { Parts } from '../../../../engine/program/pass-state.ts';
import type {
  BufferSpec,
  Context,
  ScheduleContext,
  Setup,
} from '../../../../engine/program/program.ts';
import type { StepState } from '../../../../engine/program/steps.ts';
import type { ClassWeights } from '../../shared/class-weights.ts';
import { defineResultTable } from '../../shared/results.ts';
import type { InitialWeights } from '../../../core/warm-start-checks.ts';
import type { ScheduleSteps } from '../../../core/parallel/phases.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { Folds } from '../../../core/inner-splits.ts';

export type MarginOptions = {
  /** numbers: regression; rest: one-vs-rest; together: Crammer–Singer. */
  readonly task: 'numbers' | 'rest' | 'together';
  readonly lambda: number;
  readonly squared: boolean;
  /** For regression: errors up to `epsilon` cost nothing. */
  readonly epsilon: number;
  readonly intercept: boolean;
  readonly classWeights: ClassWeights;
  /** Ends when gap ≤ tolerance · objective. */
  readonly tolerance: number;
  readonly passes: number;
  /** Addresses of the weights of a trained model. */
  readonly from?: InitialWeights;
  /** Rows of this fold are held out and scored: see `held`. */
  readonly fold?: Folds & { readonly index: number };
};

/** A call of assembly/margin/interior.ts or newton.ts for a problem. */
export type SecondOrderCall =
  /** `first` is 1 for the initial point, which is scored as a step from scores of 0. */
  | { readonly part: 'score'; readonly first: number }
  | { readonly part: 'descend' | 'line'; readonly step: number }
  | { readonly part: 'begin'; readonly delta: number }
  | { readonly part: 'system' | 'end'; readonly step: number; readonly mu: number }
  | { readonly part: 'foretell' | 'product' | 'diagonal' }
  | { readonly part: 'step'; readonly mu: number };

/** The scheduler's requests to the workers. `Work` adds the units to run them on. */
export type Phase =
  | { readonly kind: 'open' | 'weigh' | 'begin' | 'sort' }
  | {
      readonly kind: 'ascend';
      readonly round: number;
      readonly rounds: number;
      /** Limits for a problem with one replica: its total number of passes, and the entries visited in one phase. */
      readonly passes: number;
      readonly entries: number;
      /** 1/l2, B² and σ′ of assembly/margin/ascent.ts. */
      readonly inverse: number;
      readonly boost: number;
      readonly lanes: number;
    }
  | { readonly kind: 'inside'; readonly calls: readonly SecondOrderCall[] }
  /** `sides`: for each problem, the sign of the duals to sum. */
  | { readonly kind: 'measure'; readonly sides: readonly number[] }
  /** Sends the state of the rows to the scheduler. */
  | { readonly kind: 'gather'; readonly inside: boolean };
/** A worker runs the phase for these problems, on its partitions or on the only one. */
export type Work = Phase & { readonly problems: readonly number[] };
export type Scheduler = ScheduleContext<MarginOptions, StepState<Work, void>>;
export type Phases<T> = ScheduleSteps<Work, void, T>;

/** f64 cells of a unit's record: see assembly/margin/ascent.ts. */
export const cell = {
  size: 0,
  active: 1,
  maxViolation: 2,
  limit: 3,
  gapEstimate: 4,
  sum: 5,
  random: 6,
  orderSeed: 7,
  loss: 8,
  wrong: 9,
  up: 10,
  down: 13,
  // Passes and row visits so far. The gap is measured next when `gapEstimate` falls to `gapThreshold`, or at pass
  // `nextCheck`.
  passes: 16,
  visits: 17,
  gapThreshold: 18,
  nextCheck: 19,
} as const;
export const unitRecordBytes = 160;

/** Cells of `up` and `down`: Σ (βy − ε|β|), Σ Dβ²/2 and Σ β over duals of that sign. */
export const dualSum = { value: 0, squares: 1, mass: 2 } as const;

/** Sums over the problems. */
export const results = defineResultTable('results', ['objective', 'gap', 'passes', 'wrong']);

/** Minimum rows per column for Hessian-vector products. With fewer, dual ascent is faster. */
export const minRowsPerColumn = 8;

/** True for a squared loss on tall dense data with many columns: Newton's method then uses Hessian-vector products. */
function usesHessianProducts({ data, options }: Setup<MarginOptions>): boolean {
  const { rows, columns, storage } = data as Samples;
  const isTall = columns > secondOrderLimits.columns && rows >= minRowsPerColumn * columns;
  return options.squared && isTall && storage !== 'csr';
}

export function getShape(setup: Setup<MarginOptions>) {
  const { data, options, partitions } = setup;
  const samples = data as Samples;
  const { rows: n, columns: d } = samples;
  const K = options.task === 'numbers' ? 1 : samples.classes.length;
  const together = options.task === 'together';
  /** Number of f64 values per feature in the weights, and per row in the duals. */
  const cells = together ? align(K, 2) : 1;
  const problems = together || K === 2 ? 1 : K;
  return {
    data: samples,
    n,
    d,
    K,
    together,
    cells,
    problems,
    partitions,
    /** Mean number of entries in a row. */
    entries: samples.storage === 'csr' ? samples.nonzeros / Math.max(1, n) : d,
    /** Length of a problem's weight vector; the intercept comes last. */
    length: (d + 1) * cells,
    bytes: (d + 1) * cells * 8,
    products: usesHessianProducts(setup),
    /** Columns of the saved weights. */
    width: together ? K : problems,
    /** The class that is +1 in a problem. */
    positiveClass: (problem: number) => (options.task === 'numbers' ? -1 : K === 2 ? 1 : problem),
  };
}
export type Shape = ReturnType<typeof getShape>;

/**
 * Limits for the methods that use a Gram matrix: the number of columns, the number of weights for Crammer–Singer, and
 * the memory in bytes.
 */
export const secondOrderLimits = { columns: 512, weights: 1024, bytes: 1 << 29 } as const;

/** Bytes that the interior point method keeps per row and problem. */
const interiorRowBytes = { rest: 24, numbers: 48, together: 8 } as const;
export function getSideBytes(setup: Setup<MarginOptions>): number {
  const { squared, task } = setup.options;
  // Hessian-vector products need each row's curvature.
  return squared ? (getShape(setup).products ? 8 : 0) : interiorRowBytes[task];
}
/** Bytes per row and problem for the scores, and for their changes in the predictor and corrector steps. */
export const scoreBytes = ({ cells }: Pick<Shape, 'cells'>): number => 3 * cells * 8;
/** Bytes of the Gram matrix. Crammer–Singer has one for each pair of classes. */
export function gramBytes({ d, K, together, products }: Shape): number {
  return products ? 0 : (together ? (K * (K + 1)) / 2 : 1) * (d + 1) ** 2 * 8;
}
/** Bytes of the Crammer–Singer system, which is assembled from those Gram matrices. */
const systemBytes = ({ length, together }: Pick<Shape, 'length' | 'together'>): number =>
  together ? length ** 2 * 8 : 0;

/**
 * True if a second-order method (newton.ts, interior.ts) fits the problem. Phases and saved states call these methods
 * "inside".
 */
export function canUseSecondOrder(setup: Setup<MarginOptions>): boolean {
  const shape = getShape(setup);
  const { n, d, problems, partitions, together, length, products } = shape;
  if (!products && d > secondOrderLimits.columns) return false;
  if (together && length > secondOrderLimits.weights) return false;
  const rows = n * (getSideBytes(setup) + scoreBytes(shape));
  const grams = partitions * gramBytes(shape) + systemBytes(shape);
  return problems * (rows + grams) <= secondOrderLimits.bytes;
}

/** Vectors of a problem that the scheduler alone uses, for conjugate gradients. */
const vectorNames = [
  'right',
  'residual',
  'solved',
  'search',
  'diagonal',
  'means',
  'found',
] as const;
export type Vectors = Readonly<Record<(typeof vectorNames)[number], number>>;
export function locateVectors(ctx: Buffers, { bytes }: Shape, problem: number): Vectors {
  const first = ctx.buffer('gradients') + problem * vectorNames.length * bytes;
  return Object.fromEntries(vectorNames.map((name, i) => [name, first + i * bytes])) as Vectors;
}

export function marginBuffers(setup: Setup<MarginOptions>): readonly BufferSpec[] {
  const shape = getShape(setup);
  const { data, n, d, K, cells, problems, bytes, width, partitions } = shape;
  const units = problems * partitions;
  const secondOrder = canUseSecondOrder(setup) ? 1 : 0;
  return [
    { name: 'directory', bytes: rowIndexBytes(data) },
    { name: 'starts', bytes: problems * startsBytes(shape) },
    { name: 'norms', bytes: n * 8 },
    { name: 'mask', bytes: setup.options.fold ? n * 8 : 0 },
    // Weights of the loss: one per class, and one per row.
    { name: 'classCosts', bytes: K * 8 },
    { name: 'costs', bytes: n * 8 },
    // For each partition: Σ ‖x‖², Σ labels, and the weight of each class.
    { name: 'counts', bytes: partitions * (K + 2) * 8 },
    { name: 'list', bytes: problems * n * 4 },
    { name: 'duals', bytes: problems * n * cells * 8 },
    { name: 'lines', bytes: units * unitRecordBytes },
    { name: 'off', bytes: partitions * cells * 8 },
    { name: 'motion', bytes: problems * interceptStateBytes(cells) },
    // `vector`: the problems' weights. `point`: the weights rounded to f32, for measuring. `parts`: see sums.ts.
    { name: 'vector', bytes: problems * bytes },
    { name: 'point', bytes: problems * bytes },
    { name: 'parts', bytes: problems * bytes },
    { name: 'sides', bytes: secondOrder * problems * n * getSideBytes(setup) },
    { name: 'scores', bytes: secondOrder * problems * n * scoreBytes(shape) },
    { name: 'grams', bytes: secondOrder * problems * gramBytes(shape) },
    { name: 'system', bytes: secondOrder * systemBytes(shape) },
    { name: 'gradients', bytes: shape.products ? problems * vectorNames.length * bytes : 0 },
    // Two vectors that the corrector adds to the predictor's right-hand side: one as it is, one times μ.
    { name: 'besides', bytes: secondOrder * problems * 2 * bytes },
    {
      name: 'packed',
      bytes:
        partitions > 1 ? problems * (bytes + secondOrder * Math.max(bytes, gramBytes(shape))) : 0,
    },
    { name: 'out', bytes: (d + 1) * width * 4 },
    { name: 'results', bytes: results.rowBytes },
    // Scores of the rows that are held out, as rows of f32.
    { name: 'held', bytes: setup.options.fold ? n * holdoutStride(width) * 4 : 0 },
  ];
}

/** Entries of one kernel call: about a millisecond. */
const chunkEntries = 1 << 17;

/** Rows of one kernel call. */
export const chunkRows = ({ cells, entries }: Shape): number =>
  Math.max(1, Math.floor(chunkEntries / (cells * (entries + 8))));

/** Rows per block, if the rows are in a file. */
export const blockRows = (shape: Shape): number => leasedRows(shape.data, chunkRows(shape));

/** Bytes for the positions at which blocks start in a problem's list. Each partition needs one more for the end. */
function startsBytes(shape: Shape): number {
  const { n, data, partitions } = shape;
  if (data.spill === undefined) return 0;
  return (Math.ceil(n / blockRows(shape)) + 2 * partitions) * 4;
}

/** Address of the i32 positions at which a unit's blocks start in its list, followed by the end of the last. */
export function blockStartsAddress(
  { buffer }: Buffers,
  shape: Shape,
  { problem, partition, first }: Readonly<Record<'problem' | 'partition' | 'first', number>>,
): number {
  const before = Math.floor(first / blockRows(shape)) + 2 * partition;
  return buffer('starts') + problem * startsBytes(shape) + before * 4;
}

/** The per-row buffers that are kept between passes. */
export const listRowStateBuffers = (inside: boolean): readonly string[] => [
  'list',
  'duals',
  'held',
  ...(inside ? ['sides', 'scores'] : []),
];

/** Buffers that one pass leaves to the next. `inside`: a second-order method is in progress. */
export function listCheckpointParts(setup: Setup<MarginOptions>, inside: boolean): Parts {
  const saved = ['lines', 'motion', 'vector', 'out', ...listRowStateBuffers(inside)];
  const buffers = marginBuffers(setup).filter(({ name }) => saved.includes(name));
  return Object.fromEntries(buffers.map(({ name, bytes }) => [name, bytes]));
}

/** Bytes that intercepts.ts keeps for a problem. */
export const interceptStateBytes = (cells: number): number => 2 * cells * 8;

/** Row stride of `held`, in f32 values: the same as for dense samples. */
export const holdoutStride = (width: number): number => align(width, 4);

type Buffers = Pick<Context<unknown>, 'buffer'>;
export const unitRecordAddress = (ctx: Buffers, unit: number) =>
  ctx.buffer('lines') + unit * unitRecordBytes;
export const weightsAddress = (ctx: Buffers, { bytes }: Shape, problem: number) =>
  ctx.buffer('vector') + problem * bytes;
export const columnSumsAddress = (ctx: Buffers, { bytes }: Shape, problem: number) =>
  ctx.buffer('parts') + problem * bytes;

/** Σ of a cell over the replicas of a problem, in their order. */
export function sumCell(
  ctx: Pick<Context<unknown>, 'arena' | 'buffer' | 'partitions'>,
  problem: number,
  index: number,
): number {
  let sum = 0;
  for (let p = 0; p < ctx.partitions; p++) {
    sum += ctx.arena.f64[unitRecordAddress(ctx, problem * ctx.partitions + p) / 8 + index]!;
  }
  return sum;
}
