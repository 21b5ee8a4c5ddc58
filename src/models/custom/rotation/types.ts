// The types that the author of a rotation sees (define.ts).
import type { Prng } from '../../../base/prng.ts';
import type { Corpus, Ratings } from '../../../engine/dataset/dataset.ts';
import type { DocumentRow } from '../../../engine/dataset/rows/documents.ts';
import type { RatingRow } from '../../../engine/dataset/rows/ratings.ts';
import type { LocalState, TableSpec } from '../../../engine/program/program.ts';
import type { Declarations, ProgramOptions } from '../options.ts';
import type { KernelContext, ProgramSetup } from '../scheduled.ts';
import type { Sums } from '../sums.ts';

/**
 * The ratings of some users for some items, ordered by user. A loop over them reuses one object, whose `index` is the
 * position in the block. The arrays are in the kernels' memory, and must not be changed.
 */
export type RatingsBlock = Iterable<
  Readonly<Record<'index' | 'user' | 'item' | 'rating', number>>
> & {
  /** Number of ratings. */
  readonly count: number;
  /** The user of each rating. */
  readonly users: Int32Array;
  /** The item of each rating. */
  readonly items: Int32Array;
  /** The value of each rating. */
  readonly ratings: Float32Array;
};

/** The occurrences of some words in some documents, ordered by document. In other respects it is like a `RatingsBlock`. */
export type TokensBlock = Iterable<Readonly<Record<'index' | 'document' | 'word', number>>> & {
  /** Number of tokens. */
  readonly count: number;
  /** The document of each token. */
  readonly documents: Int32Array;
  /** The word of each token. */
  readonly words: Int32Array;
};

type Inputs = {
  ratings: { data: Ratings; block: RatingsBlock; row: RatingRow; per: 'user' | 'item' };
  tokens: { data: Corpus; block: TokensBlock; row: DocumentRow; per: 'document' | 'word' };
};

export type RotationInput = keyof Inputs;

/** The declaration of a table of a rotation. It has either `per` or `rows`. */
export type RotationTable<Input extends RotationInput = RotationInput> = Pick<
  TableSpec,
  'name' | 'columns' | 'initial'
> & {
  /** Default f32. An f64 table starts from f32 values, and the model has it as f32. */
  readonly type?: 'f32' | 'f64' | 'i32';
  /** The table has a row for each user, item, document or word. A block has its own rows to itself. */
  readonly per?: Inputs[Input]['per'];
  /** Number of rows of a small table that all blocks change, such as totals. Their changes are added up after each stratum. */
  readonly rows?: number;
};

/** The rows of a table that a block may read and change. */
export type BlockTable<Values = Float32Array> = {
  /** The first of these rows. */
  readonly first: number;
  /** The end of these rows: the last one is `last − 1`. */
  readonly last: number;
  /** Number of columns. */
  readonly columns: number;
  /** For kernels: row r is at the address `at + r · rowBytes`. */
  readonly at: number;
  /** Bytes from one row to the next: those of its values, rounded up to a multiple of 16. */
  readonly rowBytes: number;
  /** A row, to read and to change in place. @throws ERR_PROGRAM for a row of another block */
  edit(row: number): Values;
};

type Tables = readonly RotationTable[];

/** The array type of each table's rows, by name. `Wide` is that of an f64 table. */
type RowTypes<T extends Tables, Wide = Float64Array> = {
  [Table in T[number] as Table['name']]: Table extends { readonly type: 'i32' }
    ? Int32Array
    : Table extends { readonly type: 'f64' }
      ? Wide
      : Float32Array;
};

/** The context of a rotation's `update`. */
export type BlockContext<
  Options,
  Input extends RotationInput = 'ratings',
  Rows = Readonly<Record<string, Float32Array>>,
  Local = LocalState,
  State = undefined,
> = KernelContext<Options, Inputs[Input]['data']> & {
  /** The ratings or tokens of this block. */
  readonly block: Inputs[Input]['block'];
  /** Returns this block's rows of a table. */
  readonly table: <Name extends keyof Rows & string>(name: Name) => BlockTable<Rows[Name]>;
  /** State of this block, which the program's `local` has created and earlier epochs have changed. */
  readonly local: Local;
  /** The worker's private state, which `start` returned. */
  readonly state: State;
  /** Number of finished epochs. */
  readonly epoch: number;
  /** The largest number of epochs of this run. */
  readonly maxIter: number;
  /** Random numbers that depend only on the seed, the block and the epoch. */
  readonly prng: Prng;
  /** Adds to the sums of the epoch, which are reported and passed to `stop`. The objective is `loss` / `rows`. */
  readonly sum: (values: Sums) => void;
};

/** The definition of a rotation, for `defineRotation`. */
export type Rotation<
  O extends Declarations = {},
  Input extends RotationInput = 'ratings',
  T extends Tables = readonly RotationTable<Input>[],
  Local = LocalState,
  State = undefined,
> = {
  /** Name of the model; default: the name of its file. */
  readonly name?: string;
  /** The matrix that is divided: the `ratings` of users for items (default), or the `tokens` of documents and words. */
  readonly input?: Input;
  /** Hyperparameters: `rate: { default: 0.1, help: 'learning rate' }` defines a flag and `ctx.options.rate`. */
  readonly options?: O;
  /** Default of `--max-iter`, the largest number of epochs: 10, or 100 with `stop`. */
  readonly maxIter?: number;
  /** Declares the parameter tables. */
  tables(setup: ProgramSetup<ProgramOptions<O>, Inputs[Input]['data']>): T;
  /**
   * Initial value of `ctx.local`: typed arrays that a block keeps between epochs. They are saved in checkpoints.
   *
   *     local: (_, { count }) => ({ topics: new Int32Array(count) }),
   */
  local?(
    setup: ProgramSetup<ProgramOptions<O>, Inputs[Input]['data']>,
    block: { readonly count: number },
  ): Local;
  /** Private state of a worker, `ctx.state`, such as scratch arrays. It is not saved. */
  start?(ctx: KernelContext<ProgramOptions<O>, Inputs[Input]['data']>): State;
  /** Updates the tables in place, from the entries of one block. An epoch calls it once for each block that has entries. */
  update(ctx: BlockContext<ProgramOptions<O>, Input, RowTypes<T>, Local, State>): void;
  /** Called after each epoch except the first, with the sums of this epoch and the one before: true ends the training. */
  stop?(now: Sums, before: Sums): boolean;
  /** Predicts a rating, or a number or a class for a document, as in `defineRatings` and `defineDocuments`. */
  predict?(
    tables: { readonly [Name in keyof RowTypes<T>]: readonly RowTypes<T, Float32Array>[Name][] },
    row: Inputs[Input]['row'],
    options: ProgramOptions<O>,
  ): number | ArrayLike<number>;
  /** True if `predict` returns a probability for each class. */
  readonly probabilities?: boolean;
};
