// The short form of user programs: `defineSamples` and its siblings. They add the loop over passes, the sums and the
// stopping rule, and return an ordinary program.
//
//   pass k   push ── ctx.rows(), ctx.sum() ──▶ … all partitions, `batch` rows of each a clock
//            all have finished ── totals ──▶ reported, and passed to stop(now, before)
import { assert } from '../../base/assert.ts';
import { splitRange } from '../../base/ranges.ts';
import { trapOwn } from '../../base/renamed-fields.ts';
import type { DataSize } from '../../base/world.ts';
import { countRecords, type Dataset, type Labelling } from '../../engine/dataset/dataset.ts';
import type { Corpus, Ratings, Samples } from '../../engine/dataset/dataset.ts';
import type { DocumentRow } from '../../engine/dataset/rows/documents.ts';
import type { RatingRow } from '../../engine/dataset/rows/ratings.ts';
import type { Rows, SampleRow } from '../../engine/dataset/rows/samples.ts';
import { requireSync, checkFunctions } from '../../engine/program/module.ts';
import type { AnyProgram, Context, PartitionWork, Program } from '../../engine/program/program.ts';
import type {
  LocalRows,
  LocalState,
  PushContext,
  Reads,
  Setup,
  TableSpec,
} from '../../engine/program/program.ts';
import { SystemError } from '../../base/errors.ts';
import { getInternalKernels } from '../../engine/program/internals.ts';
import { countMaxSliceRows, findRowRange, selectSlice } from '../../engine/program/row-slices.ts';
import { listUnusedFields, type ShortForm } from './unused-fields.ts';
import { createBatches, type Batch } from './batches.ts';
import { createCsrReader, type CsrBlock } from './csr-blocks.ts';
import { createIncrementBuffer } from './increments.ts';
import { createNamedRows, type NamedRows } from './named-rows.ts';
import type { Declarations, ProgramOptions } from './options.ts';
import { checkLoading, createReaderProgram, loadPartitionRows, type Loading } from './reader.ts';
import { createScoringParts, type Scoring } from './scorer.ts';
import { createPassSums, createPushReader, sumsTables, readPassTotals, type Sums } from './sums.ts';
import type { DeclaredRow, TableRow, TableView } from '../../engine/program/table-rows.ts';

type TypedSetup<Options, Data> = Omit<Setup<Options>, 'data'> & { readonly data: Data };

type Tables = readonly TableSpec[];

type BatchBound = {
  /** No push has more rows than this: use it to size scratch arrays in `start`. Infinity if `load` reads in parallel. */
  readonly maxBatchRows: number;
};

/** Context of a push in the short form: rows (`ctx.rows()`, `ctx.ratings()` or `ctx.documents()`), tables, and sums. */
export type LearningContext<Options, State, Data, Local = LocalState, Values = TableRow> = Omit<
  PushContext<Options, State>,
  'data' | 'local' | 'table'
> &
  BatchBound & {
    /** Returns a parameter table by name. */
    table(name: string): TableView<Values>;
    /** The data set. */
    readonly data: Data;
    /** State of this push's partition, which the program's `local` has created and earlier pushes have changed. */
    readonly local: Local;
    /**
     * Adds to the sums of the pass, over all partitions and hosts. They are reported and returned, and passed to
     * `stop`. The objective is `loss` / `rows`.
     *
     *     ctx.sum({ loss, rows });
     */
    sum(values: Sums): void;
    /** With `reads: 'features'`: the rows of this push for kernels, with features mapped to positions among the table rows read. */
    batch(): Batch;
    /**
     * For samples: the rows of this push as sparse matrices of about `entries` entries, by default 1,024. For kernels that
     * update replicated tables in place: `locate` turns a block's features into addresses.
     */
    csrBlocks(entries?: number): Iterable<CsrBlock>;
  };

/** The definition of a data-parallel algorithm, for `defineSamples`, `defineRatings` and `defineDocuments`. */
export type Learning<
  O extends Declarations,
  State,
  Data,
  Row,
  Local = LocalState,
  T extends Tables = Tables,
> = {
  /** Name of the model; default: the name of its file. */
  readonly name?: string;
  /** Hyperparameters: `rate: { default: 0.1, help: 'learning rate' }` defines a flag and `ctx.options.rate`. */
  readonly options?: O;
  /** Default of `--max-iter`, the largest number of passes over the data: 10, or 100 with `stop`. */
  readonly maxIter?: number;
  /**
   * Rows that a push visits; default: all rows of its partition. After each push, others see its changes. With a replicated
   * table, the batches of the first pass grow from nothing to 1.5 times this.
   */
  readonly batch?: number | ((setup: TypedSetup<ProgramOptions<O>, Data>) => number);
  /** Declares the parameter tables. */
  tables(setup: TypedSetup<ProgramOptions<O>, Data>): T;
  /**
   * Initial value of `ctx.local`, which a partition keeps between pushes: typed arrays by name. They are saved with the
   * run. `rows`: number of rows of the partition.
   *
   *     local: ({ data }) => ({ u: new Float64Array(data.columns) }),
   */
  local?(
    setup: TypedSetup<ProgramOptions<O>, Data>,
    part: { readonly partition: number; readonly rows: number },
  ): Local;
  /** Allows a warm start, in which `ctx.local` has its initial values again. Set it unless the tables add up the local state. */
  readonly canResetLocal?: boolean;
  /** Private state of a worker, `ctx.state`. It is not saved: a resumed run creates it again. */
  start?(
    ctx: Omit<Context<ProgramOptions<O>>, 'data'> &
      LocalRows &
      BatchBound & { readonly data: Data; worker: number },
  ): State;
  /**
   * For tables with access `rows`: indices of the rows that the next push will read, by table. `ctx.prng` draws the
   * same numbers here as in `push`.
   *
   *     reads: (ctx) => ({ items: Array.from(ctx.ratings(), ({ item }) => item) }),
   */
  reads?(
    ctx: Omit<LearningContext<ProgramOptions<O>, State, Data, Local>, 'sum' | 'table'>,
    work: PartitionWork,
  ): NamedRows;
  /** Computes an update from a batch of rows, and adds it to the tables. */
  push(
    ctx: LearningContext<ProgramOptions<O>, State, Data, Local, DeclaredRow<T>>,
    work: PartitionWork,
  ): void;
  /** Called after each pass except the first, with the sums of this pass and the one before: true ends the training. */
  stop?(now: Sums, before: Sums): boolean;
} & Scoring<ProgramOptions<O>, Row, DeclaredRow<T>>;

/** The data set of a program that reads its files itself. */
type LoadedData<Metadata> = Omit<Samples, 'metadata'> & { readonly metadata: Metadata };

/** The context for a program that reads its files itself. */
type LoadedContext<Options, State, Row, Local, Metadata, Values = TableRow> = Omit<
  LearningContext<Options, State, LoadedData<Metadata>, Local, Values>,
  'rows'
> & { rows(): Rows<Row, never> };

/** Additional fields of a program in the short form, which describe the model that it trains. */
export type CustomModel = {
  readonly input: Dataset['kind'];
  /** Kind of the labels; undefined: the default, classes. */
  readonly labels: Labelling | undefined;
  /** True if the rows are shuffled before the training. */
  readonly shuffle?: boolean | undefined;
  /** About fields of the definition that have no effect. */
  readonly warnings: readonly string[];
  readonly options: Declarations;
  readonly maxIter: number;
  /** True if the program reads its files itself. */
  readonly loads: boolean;
  /** True for `reads: 'features'`. */
  readonly readsFeatures: boolean;
  readonly stop: ((now: Sums, before: Sums) => boolean) | undefined;
  /** Without a schedule: returns a single-pass variant of the program, in which no push sees another push's changes. */
  readonly once?: () => CustomProgram;
  /** The default number of partitions, if it follows the data. */
  readonly countPartitions?: (size: DataSize) => number;
  /** Describes state that the tables depend on and that a model lacks, which rules out a warm start. */
  readonly unsavedState?: string;
};

type PassOptions = { readonly passes?: number };
type State = BatchBound & {
  readonly user: unknown;
  readonly sums: ReturnType<typeof createPassSums>;
  /** By partition: rows that the program's `load` has returned. */
  readonly loaded: Map<number, readonly unknown[]>;
  readonly tables: readonly TableSpec[];
  readonly increments: ReturnType<typeof createIncrementBuffer>;
  readonly batches: ReturnType<typeof createBatches> | undefined;
  readonly named: ReturnType<typeof createNamedRows>;
  /** Made on first use. */
  readCsr?: ReturnType<typeof createCsrReader>;
  /** Number of passes that have begun, and sums of the last complete pass. */
  passes: number;
  before: Sums | undefined;
  done: boolean;
};

/** A custom algorithm, as `defineSamples` and its siblings return it. */
export type CustomProgram = Program<PassOptions, PartitionWork, State> & {
  /** What the algorithm needs to be trained, saved and evaluated as a model. */
  readonly model: CustomModel;
};

/** True if a program was written in a short form. */
export const isShortForm = (program: AnyProgram): program is CustomProgram =>
  'model' in program && isKind(program.model);

const isKind = (model: unknown): boolean =>
  typeof model === 'object' && model !== null && 'loads' in model;

/** The mean loss of a pass, if the program sums up `loss` and `rows`. */
export function computeMeanLoss({ loss, rows }: Sums): number | undefined {
  return loss === undefined || rows === undefined ? loss : loss / rows;
}

/** Name of a program that declares none: its model is named after the file. */
export const defaultProgramName = 'program';

type Kind = Pick<CustomModel, 'input' | 'labels' | 'shuffle' | 'warnings'>;
/** A program with its types erased. The runtime still passes it the options and data that it declared. */
type AnyLearning = Learning<Declarations, unknown, Dataset, unknown> & Partial<Loading>;

/** The rows of a push, read by the program's `load`, if a pass has `steps` clocks. */
function loadPushRows(
  load: NonNullable<AnyLearning['load']>,
  ctx: PushContext<PassOptions, State>,
  { partition, clock }: PartitionWork,
  steps: number,
): Rows<unknown, never> {
  const { loaded } = ctx.state;
  const all = loaded.get(partition) ?? loadPartitionRows(load, ctx, partition);
  loaded.set(partition, all);
  const { first, last } = splitRange(all.length, steps, clock % steps);
  const rows = steps === 1 ? all : all.slice(first, last);
  return { count: rows.length, blocks: [], [Symbol.iterator]: () => rows[Symbol.iterator]() };
}

const openSource = (ctx: Context<unknown>) => ({
  arena: ctx.arena,
  kernels: getInternalKernels(ctx),
  data: ctx.data as Samples,
});

/** The rows that a push visits, if a pass has `parts` clocks. */
function findPushRows(ctx: Setup<unknown> & { state: State }, work: PartitionWork, parts: number) {
  const slice = selectSlice(work, parts, ctx.state.tables.some(isReplicated));
  return findRowRange(countRecords(ctx.data), ctx.partitions, slice);
}

type StepCounter = (setup: Setup<PassOptions>) => number;

/** The context of a program's `reads` and `push`. */
function createUserContext(
  ctx: PushContext<PassOptions, State>,
  { load, countSteps }: Pick<AnyLearning, 'load'> & { readonly countSteps: StepCounter },
  work: PartitionWork,
): LearningContext<PassOptions, unknown, Dataset> {
  const { user, sums, increments, tables, maxBatchRows } = ctx.state;
  const { partition } = work;
  return trapOwn<LearningContext<PassOptions, unknown, Dataset>>({
    ...ctx,
    state: user,
    maxBatchRows,
    batch() {
      const batch = ctx.state.batches?.current();
      if (batch !== undefined) return batch;
      throw new SystemError(
        'ERR_PROGRAM',
        "ctx.batch() needs `reads: 'features'` in defineSamples",
      );
    },
    csrBlocks(entries = 1024) {
      if (ctx.data.kind !== 'samples' || load !== undefined)
        throw new SystemError('ERR_PROGRAM', 'ctx.csrBlocks() is only for defineSamples');
      if (!(entries >= 1))
        throw new SystemError('ERR_PROGRAM', `ctx.csrBlocks takes a number >= 1, got ${entries}`);
      const read = (ctx.state.readCsr ??= createCsrReader(openSource(ctx)));
      return read(findPushRows(ctx, work, countSteps(ctx)), entries);
    },
    sum: (values) => sums.add(partition, values),
    table: (name) => increments.table(ctx.table(name), tables, name),
    ...(load !== undefined && {
      rows: () => loadPushRows(load, ctx, work, countSteps(ctx)) as never,
    }),
  });
}

/** Converts the program's `reads`, which returns row numbers by table, to the form that the runtime calls. */
function adaptReads(
  { reads, load }: AnyLearning,
  countSteps: StepCounter,
): Pick<CustomProgram, 'reads'> {
  if (reads === undefined) return {};
  return {
    reads(ctx, work) {
      const userContext = {
        ...createUserContext(ctx, { ...(load && { load }), countSteps }, work),
        prng: ctx.prngAt(work.clock),
      };
      return ctx.state.named.declare(requireSync(reads(userContext, work), 'reads'));
    },
  };
}

/** `reads: 'features'`: a push reads the table rows of its batch's features, and prefetches those of the next batch. */
function createFeatureReads(
  countSteps: StepCounter,
): Pick<CustomProgram, 'reads' | 'prefetch' | 'exactPrefetch'> {
  const toReads = ({ tables, done }: State, getBatch: () => Batch): Reads => {
    const declared = tables.filter(({ access }) => access === 'rows');
    if (declared.length === 0) return {};
    const { features: at, featureCount } = getBatch();
    const rows = { at, count: done ? 0 : featureCount };
    return Object.fromEntries(declared.map(({ name }) => [name, rows]));
  };
  return {
    exactPrefetch: true,
    reads(ctx, work) {
      const { state } = ctx;
      state.batches!.begin(work, findPushRows(ctx, work, countSteps(ctx)));
      return state.named.declareDistinct(toReads(state, state.batches!.current));
    },
    prefetch(ctx, { partition, clock }) {
      const next = { partition, clock: clock + 1 };
      return toReads(ctx.state, () =>
        ctx.state.batches!.prepare(next, findPushRows(ctx, next, countSteps(ctx))),
      );
    },
  };
}

/** Ends the previous pass when the first push of the next one begins: the sums are complete then. */
function endPass(
  ctx: PushContext<PassOptions, State>,
  { pass, passes }: { readonly pass: number; readonly passes: number },
  isFirst: boolean,
  stop: CustomModel['stop'],
): void {
  const { state } = ctx;
  state.passes = pass + 1;
  if (pass === 0) return;
  const totals = (passNumber: number) => readPassTotals(createPushReader(ctx), passNumber);
  const now = totals(pass);
  const before = state.before ?? (pass > 1 ? totals(pass - 1) : undefined);
  assert(now !== undefined, 'a pass begins when all have finished the one before');
  const objective = computeMeanLoss(now);
  if (isFirst) {
    ctx.report({ pass, passes, ...now, ...(objective !== undefined && { objective }) });
  }
  state.done = before !== undefined && stop?.(now, before) === true;
  state.before = now;
  if (state.done) ctx.end();
}

/** With this setting for all tables, a run is bulk-synchronous. */
const fresh = { staleness: 0 };

/**
 * Tables of a program, with tables for its sums. `isSingleClock`: a pass is a single clock, and pushes see no changes of
 * their own pass.
 */
function withSums(
  tables: readonly TableSpec[],
  partitions: number,
  isSingleClock: boolean,
): readonly TableSpec[] {
  const userTables = tables.map((table) => ({ ...(isSingleClock && fresh), ...table }));
  const isFresh = userTables.every(({ staleness }) => staleness === fresh.staleness);
  return [
    ...userTables,
    ...sumsTables(partitions).map((table) => ({ ...table, ...(isFresh && fresh) })),
  ];
}

function createState(
  ctx: Parameters<CustomProgram['start']>[0],
  definition: AnyLearning,
  { tables, parts, readsFeatures }: { tables: Tables; parts: number; readsFeatures: boolean },
): State {
  const slices = { parts, isWarmUp: tables.some(isReplicated) };
  const maxBatchRows =
    (definition.load?.length ?? 0) >= 2
      ? Infinity
      : countMaxSliceRows(countRecords(ctx.data), ctx.partitions, slices);
  const user = definition.start?.({ ...ctx, maxBatchRows });
  const named = createNamedRows(ctx);
  return {
    user,
    tables,
    maxBatchRows,
    sums: createPassSums(),
    loaded: new Map(),
    passes: 0,
    before: undefined,
    done: false,
    named,
    batches: readsFeatures ? createBatches(openSource(ctx)) : undefined,
    increments: createIncrementBuffer(ctx.arena, named.findPosition),
  };
}

const isReplicated = ({ access }: TableSpec) => access === 'replicated';

const define = (form: ShortForm, kind: Omit<Kind, 'warnings'>, program: object) =>
  buildProgram({ ...kind, warnings: listUnusedFields(form, program) }, program);

function buildProgram(kind: Kind, program: object): CustomProgram {
  const names = ['tables', 'push', 'start', 'stop', 'predict', 'load', 'prepare', 'local'];
  const readsFeatures =
    kind.input === 'samples' &&
    !('load' in program) &&
    Reflect.get(program, 'reads') === 'features';
  checkFunctions(program, readsFeatures ? names : [...names, 'reads'], 2);
  const definition = program as AnyLearning;
  checkLoading(definition);
  const { name = defaultProgramName, options = {}, batch, stop, predict, load } = definition;
  const { maxIter = stop === undefined ? 10 : 100, canResetLocal = false } = definition;
  const countSteps = (setup: Setup<PassOptions>): number => {
    const rows = typeof batch === 'function' ? batch(setup) : batch;
    if (rows === undefined) return 1;
    if (rows === 0 || Number.isNaN(Number(rows)))
      throw new SystemError('ERR_PROGRAM', `batch must be a number of rows above 0, got ${rows}`);
    return Math.max(1, Math.ceil(countRecords(setup.data) / setup.partitions / rows));
  };
  const countPasses = ({ options: { passes: requested = maxIter } }: Setup<PassOptions>) =>
    requested;

  const allTables = (setup: Setup<PassOptions>) =>
    withSums([...definition.tables(setup)], setup.partitions, batch === undefined);

  const once = () =>
    buildProgram(kind, { ...program, batch: undefined, stop: undefined, maxIter: 1 });
  const model = { ...kind, options, maxIter, stop, loads: Boolean(load), readsFeatures, once };
  return {
    name,
    sharded: true,
    model,
    tables: allTables,
    clocks: (setup) => countPasses(setup) * countSteps(setup),
    passClocks: countSteps,
    // No other state is saved: a resumed run gets it from `start`, and from the sums.
    checkpoint: () => ({}),
    canRepartition: (setup) =>
      definition.local === undefined && definition.tables(setup).some(isReplicated),
    ...(definition.local !== undefined && { local: definition.local, canResetLocal }),
    // A pass begins when all workers have finished the previous one, so that its sums are complete.
    barrier: (clock, setup) => clock % countSteps(setup) === 0,
    foldsEachPush: definition.reads !== undefined,
    ...(readsFeatures ? createFeatureReads(countSteps) : adaptReads(definition, countSteps)),
    start: (ctx) =>
      createState(ctx, definition, {
        tables: allTables(ctx),
        parts: countSteps(ctx),
        readsFeatures,
      }),
    push(ctx, work) {
      const { state } = ctx;
      const { partition, clock } = work;
      const steps = countSteps(ctx);
      const pass = Math.floor(clock / steps);
      if (!state.done && state.passes <= pass) {
        endPass(ctx, { pass, passes: countPasses(ctx) }, partition === 0, stop);
      }
      if (state.done) return;
      requireSync<unknown>(
        definition.push(createUserContext(ctx, { ...(load && { load }), countSteps }, work), work),
        'push',
      );
      state.increments.end();
      if (clock % steps === steps - 1) state.sums.publish(ctx, partition, pass + 1);
    },
    ...(load !== undefined &&
      load.length < 2 && { reader: createReaderProgram({ ...definition, load }) }),
    ...(predict !== undefined && createScoringParts(predict, definition.probabilities)),
  };
}

/**
 * Defines a program that learns from samples: rows of numbers with a label each.
 *
 *     export const program = defineSamples({
 *       labels: 'number',
 *       options: { rate: { default: 0.1, help: 'learning rate' } },
 *       tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
 *       push(ctx) {
 *         const w = ctx.table('w').get(0);
 *         const step = new Float32Array(w.length);
 *         for (const row of ctx.rows()) row.addTo(step, ctx.options.rate * (row.y - row.dot(w)));
 *         ctx.table('w').inc(0, step);
 *       },
 *       predict: ({ w }, row) => row.dot(w[0]),
 *     });
 *
 * `labels`: 'class' (default): `y` is the index of a class, and `predict` returns such an index, or a score for each
 * class. 'number': `y` is a number. 'none': labels are not read.
 *
 * `shuffle`: true shuffles the rows once across all partitions and hosts. Steps on a `batch` need it for sorted files.
 *
 * `reads: 'features'`: tables with access `rows` have a row for each feature, and a push reads those of `ctx.batch()`.
 * A replicated table with a row for each feature has the features' counts as its default `uses`.
 */
export function defineSamples<
  const O extends Declarations = {},
  State = undefined,
  Local extends LocalState = {},
  T extends Tables = Tables,
>(
  program: Omit<Learning<O, State, Samples, SampleRow, Local, T>, 'reads'> & {
    readonly reads?: Learning<O, State, Samples, SampleRow, Local>['reads'] | 'features';
    readonly labels?: Labelling;
    readonly shuffle?: boolean;
  },
): CustomProgram {
  const { labels, shuffle } = program;
  return define('defineSamples', { input: 'samples', labels, shuffle }, program);
}

/**
 * Defines a program that learns from ratings, like `defineSamples`; its rows are `ctx.ratings()`. A pair without a rating
 * has the rating 1. With a `predict` that scores a pair, the model recommends.
 */
export function defineRatings<
  const O extends Declarations = {},
  State = undefined,
  Local extends LocalState = {},
  T extends Tables = Tables,
>(
  program: Learning<O, State, Ratings, RatingRow, Local, T> & { readonly shuffle?: boolean },
): CustomProgram {
  const { shuffle } = program;
  return define('defineRatings', { input: 'ratings', labels: 'number', shuffle }, program);
}

/** Defines a program that learns from documents, like `defineSamples`; its rows are `ctx.documents()`. */
export function defineDocuments<
  const O extends Declarations = {},
  State = undefined,
  Local extends LocalState = {},
  T extends Tables = Tables,
>(program: Learning<O, State, Corpus, DocumentRow, Local, T>): CustomProgram {
  return define('defineDocuments', { input: 'corpus', labels: 'class' }, program);
}

/**
 * A program that reads its files itself: `load` returns the rows of a file, and `ctx.rows()` returns the rows of the
 * push. It can be trained, and evaluates itself. `prepare` sees all rows first, for example to build a vocabulary.
 *
 *     load: (path) => readFileSync(path, 'utf8').split('\n'),
 */
export function defineRows<
  Row,
  const O extends Declarations = {},
  State = undefined,
  Local extends LocalState = {},
  Prepared = Row,
  Metadata = undefined,
  T extends Tables = Tables,
>(
  program: Loading<Row, ProgramOptions<O>, Prepared, Metadata> &
    Omit<
      Learning<O, State, LoadedData<Metadata>, Prepared, Local, T>,
      'predict' | 'probabilities' | 'push' | 'reads'
    > & {
      reads?(
        ctx: Omit<
          LoadedContext<ProgramOptions<O>, State, Prepared, Local, Metadata>,
          'sum' | 'table'
        >,
        work: PartitionWork,
      ): NamedRows;
      push(
        ctx: LoadedContext<ProgramOptions<O>, State, Prepared, Local, Metadata, DeclaredRow<T>>,
        work: PartitionWork,
      ): void;
    },
): CustomProgram {
  return define('defineRows', { input: 'samples', labels: 'none' }, program);
}
