// The types that the author of a coordinate method sees (define.ts).
import type { Prng } from '../../../base/prng.ts';
import type { Labelling, Samples } from '../../../engine/dataset/dataset.ts';
import type { SampleRow } from '../../../engine/dataset/rows/samples.ts';
import type { Declarations, ProgramOptions } from '../options.ts';
import type { KernelContext, ProgramSetup } from '../scheduled.ts';

/**
 * The part of a column that lies in one partition of the rows. If the variables are rows, it is the part of a row that lies
 * in one partition of the columns.
 */
export type DataVector = {
  /** Number of the column, or of the row, in the data set. The intercept's column is number `data.columns`. */
  readonly number: number;
  /** The positions of its entries in `y`, `scores` and `residuals`, or in `weights`. They are in the kernels' memory. */
  readonly indices: Int32Array;
  /** Its entries, in the order of `indices`. Sparse data leaves out the zeros. They are in the kernels' memory. */
  readonly values: Float32Array;
  /** The dot product with a vector of this partition, such as `residuals`, or with another column. */
  dot(other: ArrayLike<number> | DataVector): number;
};

/** The context of a coordinate method's `push`: one variable, in one partition. Its arrays must not be changed. */
export type PartialContext<Options, State = undefined> = KernelContext<Options, Samples> & {
  /** Number of the variable. */
  readonly variable: number;
  /** The variable's column, or its row. */
  readonly x: DataVector;
  /** With `group`: the variable's columns, in ascending order. */
  readonly columns: readonly DataVector[];
  /** The label of each row of the partition: a number, or the index of a class. */
  readonly y: Float64Array;
  /** x·w of each row of the partition, with the intercept. */
  readonly scores: Float64Array;
  /** `y` minus `scores`. */
  readonly residuals: Float64Array;
  /** If the variables are rows: the weights of the partition's columns, w = Σ value_i · x_i. */
  readonly weights: Float64Array;
  /** The thread's private state, which `start` returned. */
  readonly state: State;
};

/** A variable of a coordinate method, as `penalty` and `update` get it. */
export type VariableContext<Options> = ProgramSetup<Options, Samples> & {
  /** Number of the variable: of its column, its row or its group. The intercept is the last one. */
  readonly variable: number;
  /** True for the intercept. */
  readonly isIntercept: boolean;
  /** Its current value. */
  readonly value: number;
  /** With `group`: its current values, one for each column. */
  readonly values: readonly number[];
};

type Partial = number | ArrayLike<number> | readonly [];
type Total<P> = P extends number ? number : P extends readonly number[] ? P : readonly number[];

/** The context of a coordinate method's `update`. */
export type UpdateContext<Options, Sum = number, State = undefined> = VariableContext<Options> &
  Pick<KernelContext<Options, Samples>, 'kernels' | 'userKernels'> & {
    /** What `push` has returned for this variable, added up over all partitions. */
    readonly total: Sum;
    /** Σ x² over its whole column or row, or over all columns of its group. It is above 0. */
    readonly squaredNorm: number;
    /** If the variables are rows: the label of this one. */
    readonly y: number;
    /** Number of finished epochs. */
    readonly epoch: number;
    /** Seeded random numbers. */
    readonly prng: Prng;
    /** The thread's private state, which `start` returned. */
    readonly state: State;
  };

/** The definition of a coordinate method, for `defineCoordinates`. */
export type Coordinates<
  O extends Declarations = {},
  P extends Partial = number,
  State = undefined,
> = {
  /** Name of the model; default: the name of its file. */
  readonly name?: string;
  /** Meaning of `y`: a class index (`class`, the default), a number (`number`), or nothing (`none`). */
  readonly labels?: Labelling;
  /** Hyperparameters: `alpha: { default: 0.1, help: 'L1 penalty' }` defines a flag and `ctx.options.alpha`. */
  readonly options?: O;
  /** The model has a variable for each of the `columns` (default), or, as in dual methods, for each of the `rows`. */
  readonly variables?: 'columns' | 'rows';
  /** Columns for which this returns the same value are one variable. Variables are numbered by their first columns. */
  group?(column: number, setup: ProgramSetup<ProgramOptions<O>, Samples>): number | string;
  /** True adds a column of ones, whose weight is the table `intercept`. Columns that are variables are then centred, unless they are sparse. */
  readonly intercept?: boolean;
  /** Private state of a thread, `ctx.state`, such as scratch arrays. It is not saved. */
  start?(ctx: KernelContext<ProgramOptions<O>, Samples>): State;
  /** The partial result of a variable in one partition: a number, or a list of numbers. */
  push(ctx: PartialContext<ProgramOptions<O>, State>): P;
  /** The new value of a variable, or the new values of a group. It must have no other effect. */
  update(ctx: UpdateContext<ProgramOptions<O>, Total<P>, State>): number | ArrayLike<number>;
  /** How strongly two variables depend on each other, from 0 to 1. Default: the cosine of their columns or rows. */
  dependence?(a: number, b: number, setup: ProgramSetup<ProgramOptions<O>, Samples>): number;
  /** The loss of one row. The reported objective is its mean, plus the penalties. */
  loss?(
    row: ProgramSetup<ProgramOptions<O>, Samples> & Readonly<Record<'score' | 'y', number>>,
  ): number;
  /** The penalty of one variable other than the intercept. If the variables are rows: of one weight, or of the intercept. */
  penalty?(ctx: VariableContext<ProgramOptions<O>>): number;
  /** Default of `--max-iter`, the largest number of epochs: 1,000. An epoch has as many updates as there are variables. */
  readonly maxIter?: number;
  /** Default of `--tol`: 1e-4. Training ends when no variable would move by more than this fraction of the largest one. */
  readonly tol?: number;
  /** Default of `--schedule`: `dynamic`, which prefers the variables that have changed most. */
  readonly schedule?: 'dynamic' | 'random' | 'cyclic';
  /** Default of `--phase-size`, the largest number of variables that are updated together: 8. */
  readonly phaseSize?: number;
  /** Default of `--dependency-threshold`. Variables that depend this much are never in flight together. Default: 1 / their number. */
  readonly dependencyThreshold?: number;
  /** Default of `--pipeline`, the number of earlier phases that may still be in flight when one begins: 0. */
  readonly pipeline?: number;
  /** Predicts a row, as in `defineSamples`. `weights` has one row, and `intercept` one number, which is 0 without an intercept. */
  predict?(
    tables: {
      readonly weights: readonly [Float32Array];
      readonly intercept: readonly [Float32Array & { 0: number }];
    },
    row: SampleRow,
    options: ProgramOptions<O>,
  ): number | ArrayLike<number>;
  /** True if `predict` returns a probability for each class. */
  readonly probabilities?: boolean;
};

/** The options of a run: the program's own, and those of its schedule. */
export type Options = ProgramOptions<{}> &
  Required<Pick<Coordinates, 'schedule' | 'phaseSize' | 'dependencyThreshold' | 'pipeline'>>;

/** A definition with its types erased. */
export type AnyCoordinates = Coordinates<{}, Partial, unknown>;
export type { Partial as PartialResult };
