// Reads a job's input into a host's memory. The pool of loader threads exists only while the input is read.
import { hasPackageFile } from '#node/base/package-files';
import { hasWrapperColumn } from '../../data/cells/extended-json.ts';
import { hasItemColumn } from '../../data/cells/integer-tags.ts';
import { unreachable } from '../../base/assert.ts';
import type { Corpus, Dataset, Ratings, Samples, Labelling } from '../../engine/dataset/dataset.ts';
import { parseMissingCodes } from '../../data/table/codes.ts';
import { uniqueBySourceColumn } from '../../engine/dataset/schema.ts';
import { createWorkerLoaderPool } from '../../data/worker-loader-pool.ts';
import type { LoaderPool } from '../../data/loader-pool.ts';
import type { SpillPolicy } from '../../data/load/spill-policy.ts';
import { loadSamples } from '../../data/load-samples.ts';
import type { LoadOptions } from '../../data/load/session.ts';
import type { FileFormatOptions } from '../../data/probe/shapes.ts';
import { usableCores } from '../../base/cores.ts';
import { limits } from '../../base/limits.ts';
import { estimateInputBytes } from '../../base/small-files.ts';
import { countFittingLoaders } from '../../engine/memory/layout.ts';
import type { World } from '../../base/world.ts';
import { joinMessages, type Message } from '../../base/message.ts';
import type { Session, TrainedModel } from '../../models/core/model.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { removeSpill } from './spill.ts';
import { loadInferringLabels } from './infer-labels.ts';
import { formatCount, formatRowCount } from '../../models/metrics/format.ts';
import type { InputOptions, JobHooks } from '../job.ts';
import { formatLabelNote, uniqueLabelsWarning } from './label-note.ts';
import type { SamplesOptions } from '../../data/load/sample-options.ts';
import type { CorpusOptions } from '../../data/corpus/options.ts';
import type { RatingsOptions } from '../../data/load/rating-options.ts';
import { extractPreprocessing, type Preprocessing } from '../../data/preprocessing.ts';

/** The rules that send the rows of a library call to disk. Imported on first use, since browsers have no disk. */
export const importSpillRules = () => import('#node-lazy/jobs/memory/library');

/** Number of loader threads: one per core, up to `limits.loadersMax`. `hosts`: number of hosts sharing the cores. */
export function countLoaderThreads(hosts = 1): number {
  return Math.max(1, Math.min(limits.loadersMax, Math.floor(usableCores() / hosts)));
}

/** Uses the host's workers as loaders if there are enough for files of this size; otherwise starts new threads. */
async function createPool(
  host: JobHost,
  paths: readonly string[] | undefined,
): Promise<LoaderPool> {
  const { arena, module } = host;
  const capacity = countFittingLoaders(arena.layout, arena.mark());
  const threadsMax = Math.max(1, Math.min(host.loaders, capacity));
  // At most one thread per chunk: more would be idle.
  const chunks =
    paths === undefined ? threadsMax : Math.ceil(estimateInputBytes(paths) / limits.chunkBytes);
  const threads = Math.max(1, Math.min(threadsMax, chunks));
  // In another program's bundle, only the workers can read.
  const usesWorkers = host.threads >= threads || !hasPackageFile('./loader-actor.cjs');
  const helpers = usesWorkers ? host.getTaskPool() : undefined;
  if (helpers !== undefined && helpers.threads <= capacity) {
    // They start while the first one probes the files.
    if (paths !== undefined && chunks < Infinity) host.wake(threads);
    return createWorkerLoaderPool(helpers, arena);
  }
  // Imported lazily, so that small jobs do not pay for loading piscina.
  const { createLoaderPool } = await import('#node-lazy/data/loader-pool');
  const meters = host.meters?.loaders();
  return createLoaderPool({ arena, module, threads, meters });
}

/** Runs `body` with a loader pool over the host's memory. The size of the files at `paths` sets the pool size. */
export async function withLoaders<T>(
  host: JobHost,
  body: (pool: LoaderPool) => Promise<T>,
  paths?: readonly string[],
): Promise<T> {
  const pool = await createPool(host, paths);
  try {
    return await body(pool);
  } finally {
    await pool.close();
  }
}

/** Context for reading files, with the options that the model and the job determine. */
export type ReadContext = Pick<
  SamplesOptions,
  | 'partitions'
  | 'partitionRule'
  | 'preview'
  | 'profiles'
  | 'whole'
  | 'spillPolicy'
  | 'sharesOnes'
  | 'ids'
  | 'observer'
  | 'tableStart'
  | 'compared'
  | 'extend'
  | 'keepsColumns'
  | 'template'
  | 'dropsFooter'
  | 'keepsInvalidRows'
  | 'coded'
  | 'manyCategories'
  | 'hasRatingIds'
  | 'comparesRows'
  | 'splitsTagsIntoWords'
  | 'distinctValuesMax'
  | 'keepsWeightLayout'
  | 'group'
  | 'groupRole'
  | 'rowColumns'
  | 'weightRules'
  | 'needsOrigin'
  | 'roundedRatio'
  | 'examinesSkippedRows'
  | 'keepsLabelTexts'
  | 'mergesMarkers'
  | 'appendsClasses'
  | 'ignoresSigns'
  | 'imputesUnreadable'
  | 'keepsUnixTimes'
  | 'keepsUnnamedParts'
  | 'several'
> &
  Pick<CorpusOptions, 'keepsRawWords'> &
  Pick<RatingsOptions, 'values' | 'repeated' | 'keepsEvents' | 'everyLine'> & {
    /** The column with the times of training ratings. */
    readonly time?: string | undefined;
    /** For a test set: its training set, unless that is the batch of a warm start. */
    readonly training?: Dataset | undefined;
    readonly host: JobHost;
    readonly pool: LoaderPool;
    readonly hooks: JobHooks;
    readonly input: InputOptions;
    /** The hosts that read together; only this one by default. */
    readonly world?: World;
    /** Directory to spill training documents to. Documents to be scored stay in memory. */
    readonly spill?: { readonly directory: string };
    /** Decides, given the training data, whether the test set is kept in memory or on disk. */
    readonly testSpillPolicy?: (train: Dataset) => SpillPolicy | undefined;
    /** Kind of the samples' labels; classes by default. */
    readonly labels?: Labelling | 'either' | undefined;
  };

/** Options that are the same for all kinds of data. */
export function createReadOptions({
  hooks,
  input,
}: Pick<ReadContext, 'hooks' | 'input'>): LoadOptions & FileFormatOptions {
  const { format, delimiter, header, opening, ...named } = input;
  return {
    format,
    delimiter,
    header,
    namesWrappers: hasWrapperColumn([JSON.stringify(named)]),
    keepsPositions: hasItemColumn([JSON.stringify(named)]),
    ...opening,
    signal: hooks.signal,
    remote: hooks.remote,
    fileLists: hooks.fileLists,
    onNote: ({ text, doubt }) => hooks.onEvent({ kind: doubt ? 'warning' : 'facts', text }),
    onProgress: (bytesDone, bytesTotal) => hooks.onEvent({ kind: 'load', bytesDone, bytesTotal }),
  };
}

const toLoaderContext = ({ host, pool, world }: ReadContext) => ({
  arena: host.arena,
  pool,
  world,
});

function emitNotes({ hooks }: ReadContext, notes: Message, warnings: readonly Message[]): void {
  hooks.onEvent({ kind: 'facts', text: notes });
  for (const text of warnings) hooks.onEvent({ kind: 'warning', text });
}

/** `3,333 rows × 19 columns, 330 encoded features`: each category and each word is one feature. */
function formatShape({ rows, columns, schema }: Samples): string {
  const inFile = schema === undefined ? columns : uniqueBySourceColumn(schema.features).length;
  const numbers = inFile === columns ? '' : `, ${formatCount(columns)} encoded features`;
  const fields = `${formatCount(inFile)} ${inFile === 1 ? 'column' : 'columns'}`;
  return `${formatRowCount(rows)} × ${fields}${numbers}`;
}

export async function readSamples(
  context: ReadContext,
  paths: readonly string[],
  like?: Preprocessing<'samples'>,
): Promise<Samples> {
  const { label: labelColumn, table, imageSize } = context.input;
  const options = {
    ...context,
    ...createReadOptions(context),
    label: labelColumn,
    table,
    imageSize,
    like,
  };
  const savedKind = like && (like.classes.length > 0 ? 'class' : 'number');
  const labels = context.labels === 'either' ? savedKind : (context.labels ?? 'class');
  const samples =
    labels === undefined
      ? await loadInferringLabels(paths, options, toLoaderContext(context))
      : await loadSamples(paths, { ...options, labels }, toLoaderContext(context));
  const size = formatShape(samples);
  const entries = samples.storage === 'csr' ? `, ${formatCount(samples.nonzeros)} nonzeros` : '';
  const { length } = samples.classes;
  const named = {
    class: length === 0 ? '' : `, ${length} ${length === 1 ? 'class' : 'classes'}`,
    number: ', numeric target',
    none: '',
  }[samples.labels];
  const text = `${paths[0]}: ${size}${entries}${samples.label === undefined ? named : ''}`;
  const path = paths[0] ?? '';
  const { label } = samples;
  const targets = like === undefined ? listTargets(samples) : [];
  const predicted = targets.map((target) => formatLabelNote(path, target, target.classes));
  const unique = label && like === undefined ? uniqueLabelsWarning(path, label, samples) : [];
  const notes = [text, ...predicted, ...(samples.notes ?? [])];
  emitNotes(context, joinMessages(notes, '\n'), [...samples.warnings, ...unique]);
  return samples;
}

/** The target columns of a training set. */
function listTargets({ label, targets, classes }: Samples) {
  if (label !== undefined) return [{ ...label, classes }];
  return (targets ?? []).map((target) => ({ ...target, isGuessed: false }));
}

export async function readRatings(
  context: ReadContext,
  paths: readonly string[],
  like?: Preprocessing<'ratings'>,
): Promise<Ratings> {
  const { input, values, repeated, time, training } = context;
  const isTraining = like === undefined || context.extend === true;
  const codes = input.table?.missingValues;
  const options = {
    ...context,
    ...createReadOptions(context),
    columns: isTraining && time !== undefined ? { ...input.columns, time } : input.columns,
    dayFirst: input.table?.dayFirst,
    training: training?.kind === 'ratings' ? training : undefined,
    unknown: codes && parseMissingCodes(codes),
    repeated: isTraining ? repeated : undefined,
    like,
  };
  const { loadRatings } = await import('../../data/load-ratings.ts');
  const ratings = await loadRatings(paths, options, toLoaderContext(context));
  const { users, items } = ratings.seen ?? ratings;
  const size = `${formatCount(users)} users × ${formatCount(items)} items`;
  const what = values === 'ignored' ? 'pairs' : 'ratings';
  const names = Object.values(ratings.columns ?? {}).filter((name) => !/^\d+$/.test(name));
  const columns = names.length === 0 ? '' : ` (${names.join(', ')})`;
  const text = `${paths[0]}: ${formatCount(ratings.count)} ${what}, ${size}${columns}`;
  emitNotes(context, [text, ...ratings.notes].join('\n'), ratings.warnings);
  return ratings;
}

function createCorpusOptions(context: ReadContext): CorpusOptions {
  const { partitions, whole, several, labels, input, observer, keepsRawWords } = context;
  return {
    ...createReadOptions(context),
    ...input.corpus,
    keepsRawWords,
    observer,
    partitions,
    whole,
    label: input.label === 'last' ? undefined : input.label,
    several: several === true,
    folderClasses: labels === 'class',
  };
}

export async function readCorpus(
  context: ReadContext,
  paths: readonly string[],
  like?: Preprocessing<'corpus'>,
): Promise<Corpus> {
  const { extend, preview } = context;
  const spill = like === undefined || extend === true ? context.spill : undefined;
  const options = { ...createCorpusOptions(context), like, extend, spill, preview };
  const { loadCorpus } = await import('../../data/load-corpus.ts');
  const corpus = await loadCorpus(paths, options, toLoaderContext(context));
  const documents = `${formatCount(corpus.documents)} documents`;
  const words = `${formatCount(corpus.words)} words, ${formatCount(corpus.tokens)} tokens`;
  const spillNote = corpus.spill === undefined ? '' : ', kept on disk';
  emitNotes(context, `${paths[0]}: ${documents}, ${words}${spillNote}`, corpus.warnings);
  return corpus;
}

/** Extends the session so that models can show the start of documents. This reads the files again. */
export function withExcerpts(
  session: Session,
  {
    data,
    input,
    remote,
  }: Pick<JobHooks, 'remote'> & {
    readonly data: readonly string[];
    readonly input: InputOptions;
  },
  loaded: Dataset,
): Session {
  const legacyTypes = loaded.kind === 'corpus' && loaded.legacyTypes;
  const { host, signal } = session;
  const hooks = { signal, remote, onEvent: () => undefined };
  const excerpts = (documents: readonly number[]) =>
    withLoaders(host, async (pool) => {
      const options = { ...createCorpusOptions({ host, pool, hooks, input }), legacyTypes };
      const { loadExcerpts } = await import('../../data/load-corpus.ts');
      return loadExcerpts(data, options, documents, { arena: host.arena, pool });
    });
  return { ...session, excerpts };
}

/** Extends the session so that models can read other files with the columns of the training data. */
export function withRowReader(
  session: Session,
  { input, data }: { readonly input: InputOptions; readonly data: Dataset },
): Session {
  if (data.kind !== 'samples') return session;
  const { host, signal } = session;
  const hooks = { signal, onEvent: () => undefined };
  const readRows = (path: string) =>
    withLoaders(
      host,
      (pool) => readSamples({ host, pool, hooks, input, labels: 'none' }, [path], data),
      [path],
    );
  return { ...session, readRows };
}

/** The context for a test or validation set, from that of its training set. Such rows are not split, so they need no groups. */
export function toTestContext({
  spillPolicy: _,
  preview: __,
  ...context
}: ReadContext): ReadContext {
  return { ...context, compared: true, ...(context.groupRole === 'split' && { group: undefined }) };
}

/** Reads a training set, and a test set with the same classes and columns. */
async function readPair<Like extends object, T extends Dataset & Like>(
  read: (context: ReadContext, paths: readonly string[], like?: Like) => Promise<T>,
  { readContext: context, data, test }: TrainTestInput,
  saved?: Like,
): Promise<{ data: T; test: T | undefined }> {
  const batch = saved && { extend: true, compared: true };
  const train = await read({ ...context, ...batch }, data, saved);
  if (test.length === 0) return { data: train, test: undefined };
  const spillPolicy = context.testSpillPolicy?.(train);
  const compared = {
    ...toTestContext(context),
    ...(spillPolicy && { spillPolicy }),
    ...(!saved && { training: train }),
  };
  try {
    return { data: train, test: await read(compared, test, train) };
  } catch (thrown) {
    await removeSpill(train, (text) => context.hooks.onEvent({ kind: 'warning', text }));
    throw thrown;
  }
}

type TrainTestInput = {
  readonly readContext: ReadContext;
  readonly data: readonly string[];
  readonly test: readonly string[];
  /** The model of a warm start. `data` is read with its preprocessing, and extends it. */
  readonly from?: TrainedModel | undefined;
};

/** Reads the kind of data that a model needs, and a test set with the same classes and columns. */
export function readTrainAndTest(
  kind: Dataset['kind'],
  input: TrainTestInput,
): Promise<{ data: Dataset; test: Dataset | undefined }> {
  const { from } = input;
  switch (kind) {
    case 'samples':
      return readPair(readSamples, input, from && extractPreprocessing(kind, from));
    case 'ratings':
      return readPair(readRatings, input, from && extractPreprocessing(kind, from));
    case 'corpus':
      return readPair(readCorpus, input, from && extractPreprocessing(kind, from));
    default:
      return unreachable(kind);
  }
}
