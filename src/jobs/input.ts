// Reads a job's input into a host's memory. The pool of loader threads exists only while the input is read.
import { unreachable } from '../base/assert.ts';
import type { Corpus, Dataset, Ratings, Samples, Labelling } from '../engine/dataset/dataset.ts';
import { codesOf } from '../data/table/codes.ts';
import { ownColumns } from '../engine/dataset/schema.ts';
import { helperPool } from '../data/helper-pool.ts';
import type { LoaderPool } from '../data/loader-pool.ts';
import type { Housing } from '../data/load/housing.ts';
import { loadSamples } from '../data/load-samples.ts';
import type { Watch } from '../data/load/session.ts';
import type { FileForm } from '../data/probe/shapes.ts';
import { usableCores } from '../base/cores.ts';
import { limits } from '../base/limits.ts';
import { bytesToRead } from '../base/small-files.ts';
import { loadersBeside } from '../engine/memory/layout.ts';
import type { World } from '../base/world.ts';
import type { Session, TrainedModel } from '../models/core/model.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { notLastUse } from './spill.ts';
import { loadEither } from './either-labels.ts';
import { countText, rowsText } from '../models/metrics/words.ts';
import type { InputOptions, JobHooks } from './job.ts';
import { labelNote, uniqueLabelsWarning } from './label-note.ts';
import type { SamplesOptions } from '../data/load/sample-options.ts';
import type { CorpusOptions } from '../data/corpus/options.ts';
import type { RatingsOptions } from '../data/load/rating-options.ts';
import { extractPreprocessing, type Preprocessing } from '../data/preprocessing.ts';

/** Number of loader threads: one per core, up to `limits.loadersMax`. `hosts`: number of hosts sharing the cores. */
export function loaderThreads(hosts = 1): number {
  return Math.max(1, Math.min(limits.loadersMax, Math.floor(usableCores() / hosts)));
}

/** Uses the host's workers as loaders if there are enough for files of this size; otherwise starts new threads. */
async function openPool(host: JobHost, paths: readonly string[] | undefined): Promise<LoaderPool> {
  const { arena, module } = host;
  const room = loadersBeside(arena.layout, arena.mark());
  const most = Math.max(1, Math.min(host.loaders, room));
  // At most one thread per chunk: more would be idle.
  const chunks = paths === undefined ? most : Math.ceil(bytesToRead(paths) / limits.chunkBytes);
  const threads = Math.max(1, Math.min(most, chunks));
  const helpers = host.threads >= threads ? host.errands() : undefined;
  if (helpers !== undefined && helpers.threads <= room) return helperPool(helpers, arena);
  // Imported lazily, so that small jobs do not pay for loading piscina.
  const { createLoaderPool } = await import('../data/loader-pool.ts');
  const meters = host.meters?.loaders();
  return createLoaderPool({ arena, module, threads, meters });
}

/** Runs `body` with a loader pool over the host's memory. The size of the files at `paths` sets the pool size. */
export async function withLoaders<T>(
  host: JobHost,
  body: (pool: LoaderPool) => Promise<T>,
  paths?: readonly string[],
): Promise<T> {
  const pool = await openPool(host, paths);
  try {
    return await body(pool);
  } finally {
    await pool.close();
  }
}

/** Context for reading files, with the options that the model and the job determine. */
export type Reading = Pick<
  SamplesOptions,
  | 'partitions'
  | 'whole'
  | 'housing'
  | 'ids'
  | 'compared'
  | 'extend'
  | 'tableAlone'
  | 'coded'
  | 'group'
  | 'rowColumns'
  | 'weightRules'
  | 'needsOrigin'
  | 'several'
> &
  Pick<RatingsOptions, 'values' | 'repeated' | 'everyLine'> & {
    readonly host: JobHost;
    readonly pool: LoaderPool;
    readonly hooks: JobHooks;
    readonly input: InputOptions;
    /** The hosts that read together; only this one by default. */
    readonly world?: World;
    /** Directory to spill training documents to. Documents to be scored stay in memory. */
    readonly spill?: { readonly directory: string };
    /** Decides, given the training data, whether the test set is kept in memory or on disk. */
    readonly testHousing?: (train: Dataset) => Housing | undefined;
    /** Kind of the samples' labels; classes by default. */
    readonly labels?: Labelling | 'either' | undefined;
  };

/** Options that are the same for all kinds of data. */
export function watching({ hooks, input }: Pick<Reading, 'hooks' | 'input'>): Watch & FileForm {
  const { format, delimiter, header, opening } = input;
  return {
    format,
    delimiter,
    header,
    ...opening,
    signal: hooks.signal,
    remote: hooks.remote,
    onNote: ({ text, doubt }) => hooks.onEvent({ kind: doubt ? 'warning' : 'facts', text }),
    onProgress: (bytesDone, bytesTotal) => hooks.onEvent({ kind: 'load', bytesDone, bytesTotal }),
  };
}

const placeOf = ({ host, pool, world }: Reading) => ({ arena: host.arena, pool, world });

function tell({ hooks }: Reading, facts: string, warnings: readonly string[]): void {
  hooks.onEvent({ kind: 'facts', text: facts });
  for (const text of warnings) hooks.onEvent({ kind: 'warning', text });
}

/** `3,333 rows × 19 columns, as 330 numbers`: each category and each word takes one number. */
function sizeOf({ rows, columns, schema }: Samples): string {
  const inFile = schema === undefined ? columns : ownColumns(schema.features).length;
  const numbers = inFile === columns ? '' : `, as ${countText(columns)} numbers`;
  const fields = `${countText(inFile)} ${inFile === 1 ? 'column' : 'columns'}`;
  return `${rowsText(rows)} × ${fields}${numbers}`;
}

export async function readSamples(
  reading: Reading,
  paths: readonly string[],
  like?: Preprocessing<'samples'>,
): Promise<Samples> {
  const { label: wanted, table, imageSize } = reading.input;
  const options = { ...reading, ...watching(reading), label: wanted, table, imageSize, like };
  const known = like && (like.classes.length > 0 ? 'class' : 'number');
  const labels = reading.labels === 'either' ? known : (reading.labels ?? 'class');
  const samples =
    labels === undefined
      ? await loadEither(paths, options, placeOf(reading))
      : await loadSamples(paths, { ...options, labels }, placeOf(reading));
  const size = sizeOf(samples);
  const entries = samples.storage === 'csr' ? `, ${countText(samples.nonzeros)} nonzeros` : '';
  const { length } = samples.classes;
  const named = {
    class: length === 0 ? '' : `, ${length} ${length === 1 ? 'class' : 'classes'}`,
    number: ', numbers to predict',
    none: '',
  }[samples.labels];
  const text = `${paths[0]}: ${size}${entries}${samples.label === undefined ? named : ''}`;
  const path = paths[0] ?? '';
  const { label } = samples;
  const learnt = like === undefined ? labelsOf(samples) : [];
  const predicted = learnt.map((own) => labelNote(path, own, own.classes));
  const unique = label && like === undefined ? uniqueLabelsWarning(path, label, samples) : [];
  const facts = [text, ...predicted, ...(samples.notes ?? [])];
  tell(reading, facts.join('\n'), [...samples.warnings, ...unique]);
  return samples;
}

/** The target columns of a training set. */
function labelsOf({ label, targets, classes }: Samples) {
  if (label !== undefined) return [{ ...label, classes }];
  return (targets ?? []).map((target) => ({ ...target, isGuessed: false }));
}

export async function readRatings(
  reading: Reading,
  paths: readonly string[],
  like?: Preprocessing<'ratings'>,
): Promise<Ratings> {
  const { input, values, repeated } = reading;
  const codes = input.table?.missingValues;
  const options = {
    ...reading,
    ...watching(reading),
    columns: input.columns,
    unknown: codes && codesOf(codes),
    repeated: like === undefined || reading.extend === true ? repeated : undefined,
    like,
  };
  const { loadRatings } = await import('../data/load-ratings.ts');
  const ratings = await loadRatings(paths, options, placeOf(reading));
  const { users, items } = ratings.seen ?? ratings;
  const size = `${countText(users)} users × ${countText(items)} items`;
  const what = values === 'ignored' ? 'pairs' : 'ratings';
  const names = Object.values(ratings.columns ?? {}).filter((name) => !/^\d+$/.test(name));
  const columns = names.length === 0 ? '' : ` (${names.join(', ')})`;
  const text = `${paths[0]}: ${countText(ratings.count)} ${what}, ${size}${columns}`;
  tell(reading, [text, ...ratings.notes].join('\n'), ratings.warnings);
  return ratings;
}

function documentsBy(reading: Reading): CorpusOptions {
  const { partitions, whole, several, labels, input } = reading;
  return {
    ...watching(reading),
    ...input.corpus,
    partitions,
    whole,
    label: input.label === 'last' ? undefined : input.label,
    several: several === true,
    folderClasses: labels === 'class',
  };
}

export async function readCorpus(
  reading: Reading,
  paths: readonly string[],
  like?: Preprocessing<'corpus'>,
): Promise<Corpus> {
  const { extend } = reading;
  const spill = like === undefined || extend === true ? reading.spill : undefined;
  const options = { ...documentsBy(reading), like, extend, spill };
  const { loadCorpus } = await import('../data/load-corpus.ts');
  const corpus = await loadCorpus(paths, options, placeOf(reading));
  const documents = `${countText(corpus.documents)} documents`;
  const words = `${countText(corpus.words)} words, ${countText(corpus.tokens)} tokens`;
  const place = corpus.spill === undefined ? '' : ', read into a file';
  tell(reading, `${paths[0]}: ${documents}, ${words}${place}`, corpus.warnings);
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
): Session {
  const { host, signal } = session;
  const hooks = { signal, remote, onEvent: () => undefined };
  const excerpts = (documents: readonly number[]) =>
    withLoaders(host, async (pool) => {
      const options = documentsBy({ host, pool, hooks, input });
      const { loadExcerpts } = await import('../data/load-corpus.ts');
      return loadExcerpts(data, options, documents, { arena: host.arena, pool });
    });
  return { ...session, excerpts };
}

/** Extends the session so that models can read other files with the columns of the training data. */
export function withRows(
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

/** Reads a training set, and a test set with the same classes and columns. */
async function readTwo<Like extends object, T extends Dataset & Like>(
  read: (reading: Reading, paths: readonly string[], like?: Like) => Promise<T>,
  { reading, data, test }: Pair,
  saved?: Like,
): Promise<{ data: T; test: T | undefined }> {
  const batch = saved && { extend: true, compared: true };
  const train = await read({ ...reading, ...batch }, data, saved);
  if (test.length === 0) return { data: train, test: undefined };
  const { housing: _, testHousing, ...rest } = reading;
  const housing = testHousing?.(train);
  const compared = { ...rest, compared: true, ...(housing && { housing }) };
  const warn = (text: string) => reading.hooks.onEvent({ kind: 'warning', text });
  return { data: train, test: await notLastUse(train, warn, () => read(compared, test, train)) };
}

type Pair = {
  readonly reading: Reading;
  readonly data: readonly string[];
  readonly test: readonly string[];
  /** The model of a warm start. `data` is read with its preprocessing, and extends it. */
  readonly from?: TrainedModel | undefined;
};

/** Reads the kind of data that a model needs, and a test set with the same classes and columns. */
export function readBoth(
  kind: Dataset['kind'],
  pair: Pair,
): Promise<{ data: Dataset; test: Dataset | undefined }> {
  const { from } = pair;
  switch (kind) {
    case 'samples':
      return readTwo(readSamples, pair, from && extractPreprocessing(kind, from));
    case 'ratings':
      return readTwo(readRatings, pair, from && extractPreprocessing(kind, from));
    case 'corpus':
      return readTwo(readCorpus, pair, from && extractPreprocessing(kind, from));
    default:
      return unreachable(kind);
  }
}
