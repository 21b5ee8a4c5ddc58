// Loads samples from files: probes the format, parses in the loader pool, and numbers the classes of every block.
//
//   main thread: probe ──> tasks by chunk ──> merge labels, base, storage ──> steps over the blocks
//   pool:        head      parse kernels                                      renumber, widen
import { attempt } from '../base/attempt.ts';
import { SystemError } from '../base/errors.ts';
import { msg, type Message } from '../base/message.ts';
import { readFirstBytes } from '../base/files/bytes.ts';
import { readImageList, type ListedImage } from '#node/data/images/table';
import { probeFiles, requireFormat } from './load/files.ts';
import { gatherShards, withSession, type LoadHost, type Session } from './load/session.ts';
import { textColumn } from './convert/splits.ts';
import {
  sourceColumnName,
  getDecimalSeparator,
  hasLegacyTypes,
  mapColumns,
  uniqueBySourceColumn,
  type Schema,
} from '../engine/dataset/schema.ts';
import { listAbsentColumns, type Format, type Probe, type Probes } from './probe/shapes.ts';
import {
  listOptionalColumns,
  listRequiredColumns,
  markOptionalColumns,
} from './table/optional-columns.ts';
import {
  isForPrediction,
  isForTraining,
  listRowColumnNames,
  listScalarColumns,
  type SamplesOptions,
  type LoadedSamples,
} from './load/sample-options.ts';
import type { IdxArrays } from './columns/source.ts';
import type { KeySelection } from './cells/sparse-keys.ts';
import { sumBy } from '../base/lists.ts';
import { clearWeightColumn } from '../engine/dataset/rows/columns.ts';
import { warnOfNoEffect } from './convert/detect-format.ts';
import { checkOffsetFormat, findLostDigits, subtractsOffsets } from './load/rounded-formats.ts';
import type { ColumnTable } from './columns/store.ts';
import { listOffsets } from './offsets/saved.ts';
import { checkRequiredCells } from './load/required-cells.ts';
import { checkLoadedRows } from './load/shares.ts';
import { checkRowLimit } from '../base/row-counts.ts';

export type { LoadHost, LoadOptions } from './load/session.ts';
export type { PreviewedSize, SizePreview } from './load/size-preview.ts';
export { countBatchCells, type Column, type ColumnBatch } from './columns/batch.ts';
export { listFirstRows, type LazyColumn } from './columns/taken.ts';
export type { SimpleColumn } from './columns/transform.ts';
export { createBatchStore, type ColumnTable } from './columns/store.ts';
export { findColumns } from './table/find-columns.ts';
export { listOptionalColumns, listRequiredColumns };
export { listTableFiles } from './convert/table-files.ts';

const FORMATS: readonly Format[] = ['libsvm', 'csv', 'mtx', 'idx', 'images'];

/** The column names expected in the header of a later file. */
function listExpectedNames({ features, leftOut, label, targets = [] }: Schema): string[] {
  const sourceColumns = uniqueBySourceColumn(features).map((feature) => ({
    ...feature,
    name: sourceColumnName(feature),
  }));
  const all = [...sourceColumns, ...leftOut, ...targets, ...(label === null ? [] : [label])];
  return all.map(({ name, heading = name }) => heading).filter((heading) => heading !== '');
}

/** The keys of JSON records that a load uses. */
function selectKeys(options: SamplesOptions): KeySelection {
  const { like, extend, table = {}, several } = options;
  const list = (names: unknown) => [names ?? []].flat().map(String);
  const known = like?.schema?.named === true ? listExpectedNames(like.schema) : [];
  const roles = [listScalarColumns(options), listRowColumnNames(options), table.numeric, several];
  return {
    used: [known, table.columns, ...roles].flatMap(list),
    dropped: list(table.drop),
    isExclusive: (known.length > 0 && extend !== true) || list(table.columns).length > 0,
    features: known.length > 0 ? [...new Set(like!.schema!.features.map(sourceColumnName))] : [],
    required: isForPrediction(options) ? listRequiredColumns(like?.schema) : [],
  };
}

/** Valid column counts of a later file: as in the training data, without the label, or without unused columns. */
function listValidWidths({ fields, features, label }: Schema): number[] {
  const sourceColumns = uniqueBySourceColumn(features);
  const needed = sourceColumns.filter(({ aside }) => aside !== true).length;
  return [fields, ...(label === null ? [] : [fields - 1]), sourceColumns.length, needed];
}

/**
 * Groups are a column of a table, or the qid of libsvm. Returns the options without groups that the data cannot have,
 * if they would only serve splits. @throws ERR_CONFIG if a ranking needs them
 */
function checkGroup(
  session: Session,
  { path, format }: Probe,
  options: SamplesOptions,
): SamplesOptions {
  const { group, groupRole } = options;
  if (group === undefined || format === 'csv' || (format === 'libsvm' && group === 'qid'))
    return options;
  const sources = 'a column of a table, or qid: entries of libsvm';
  if (groupRole === 'split') {
    warnOfNoEffect(session, path, { group }, `this is ${format}, and groups are ${sources}`);
    return { ...options, group: undefined };
  }
  const rule = format === 'libsvm' ? msg`its qid: entries; remove --group ${group}` : sources;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${path} is ${format}: the groups of a ranking are ${rule}`,
  );
}

const HEAD_BYTES = 256;

/** True if a file is a NumPy array with one number per row, judging by the shape in its header. */
function isVector(path: string): boolean {
  // Errors are ignored here: the loader reports folders and unreadable files later.
  const text = attempt(() => readFirstBytes(path, HEAD_BYTES).toString('latin1')) ?? '';
  return text.startsWith('\x93NUMPY') && /'shape': *\(\d+, *(1,?)?\)/.test(text);
}

/** Decides which NumPy arrays are converted to idx. As with idx, a second file may hold the labels. */
export async function chooseIdxArrays(
  { files }: Session,
  paths: readonly string[],
  { format = 'idx', like, ...rules }: SamplesOptions,
): Promise<IdxArrays | undefined> {
  if (format !== 'idx') return undefined;
  const isTable = like?.schema !== undefined || like?.columnOffsets !== undefined;
  if (like !== undefined && !isTable) return 'all';
  const [data = '', labels = ''] = paths;
  const hasLabels = paths.length === 2 && isVector(await files.fetchFile(labels, HEAD_BYTES));
  if (!hasLabels) return isTable ? undefined : 'images';
  if (isTable) return 'tables';
  // idx has 32-bit floats: columns that need an offset must stay a table.
  const { hasFarColumn } = await import('#node-lazy/data/convert/tables/far-array');
  return hasFarColumn(await files.fetchFile(data), rules) ? 'tables' : 'all';
}

/** Image files listed in a table; undefined for other data. Only rank 0 reads the table; other ranks get []. */
export async function findListedImages(
  { world, comm, given, notify }: Session,
  paths: readonly string[],
  options: SamplesOptions,
): Promise<readonly ListedImage[] | undefined> {
  const { format = 'images', group, groupRole, like } = options;
  const isRanking = group !== undefined && groupRole === undefined;
  const isTable = like !== undefined && like.image === undefined;
  if (format !== 'images' || isRanking || isTable || given.size > 0) return undefined;
  const warn = (text: Message) => notify({ text, doubt: true });
  const listed = world.rank === 0 ? await readImageList(paths, options, warn) : undefined;
  const root = world.rank === 0 ? { value: listed !== undefined } : undefined;
  const isImageList = await comm.broadcast(root, { isDeferred: true });
  return isImageList ? (listed ?? []) : undefined;
}

/** Adds a default --text for a folder of texts or a file of labelled texts, so that users need not name the column. */
export function addDefaultTextColumn(options: SamplesOptions, { isTexts }: Probe): SamplesOptions {
  const { like, table } = options;
  return isTexts === true && like === undefined
    ? { ...options, table: { text: [textColumn], ...table } }
    : options;
}

/** @throws ERR_CONFIG if storage on disk was requested for a format whose rows are always in memory */
function checkSpillSupported(
  { path }: Pick<Probe, 'path'>,
  format: Format,
  { spillPolicy }: SamplesOptions,
) {
  if (spillPolicy?.option === undefined || format === 'libsvm' || format === 'csv') return;
  const rule = msg`${spillPolicy.option} is for tables and libsvm`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, ${path} is ${format}: remove it`);
}

/** Warns about column or image options that have no effect on this format. */
function warnOfUnusedOptions(
  session: Session,
  { path, format }: Probe,
  options: SamplesOptions,
): void {
  const { table: { ignoreCase: _, ...table } = {}, label, imageSize } = options;
  const columns = { ...table, label: label === 'last' ? undefined : label };
  if (format !== 'csv')
    warnOfNoEffect(session, path, columns, `only tables have named columns, and this is ${format}`);
  if (format !== 'images') warnOfNoEffect(session, path, { imageSize }, `this is ${format}`);
}

/** The loader of each format except images. Its code is imported on first use. */
const loaders = {
  libsvm: async () => (await import('./load/text-samples.ts')).loadLibsvm,
  csv: async () => (await import('./table/csv.ts')).loadCsv,
  mtx: async () => (await import('#node-lazy/data/load/mtx-samples')).loadMtx,
  idx: async () => (await import('#node-lazy/data/load/idx-samples')).loadIdx,
};

const loadImages = async (...args: Parameters<typeof import('./images/load.ts').loadImages>) =>
  (await import('#node-lazy/data/images/load')).loadImages(...args);

async function warnOfMissingGroups(
  session: Session,
  samples: LoadedSamples,
  { group }: SamplesOptions,
): Promise<LoadedSamples> {
  if (samples.groups === undefined) return samples;
  const count = sumBy(await gatherShards(session, samples.groups.filter((id) => id < 0).length));
  if (count === 0) return samples;
  const warning = `${group} is empty in ${count} of ${samples.rows} rows: each of them is a group of its own`;
  return { ...samples, warnings: [...samples.warnings, warning] };
}

/** Loads samples within an open session. */
export async function loadSamplesInSession(
  session: Session,
  paths: readonly string[],
  options: SamplesOptions,
): Promise<LoadedSamples> {
  const { like, extend, labels, rowColumns = {} } = options;
  let read = await warnOfMissingGroups(
    session,
    await readSamples(session, paths, options),
    options,
  );
  checkLoadedRows(
    session,
    paths[0]!,
    read.rowCounts,
    sumBy(read.blocks, ({ rows }) => rows),
  );
  if (read.invalidRows && !options.keepsInvalidRows)
    throw new SystemError('ERR_DATA', read.invalidRows.errors[0]!.message);
  await checkRequiredCells(session, read, { paths, schema: like?.schema });
  if (like === undefined && read.schema !== undefined && !session.legacyTypes)
    read = { ...read, schema: { ...read.schema, logicalTypes: true } };
  const columnOffsets = like === undefined || read.schema !== undefined ? [] : listOffsets(like);
  const samples = columnOffsets.length > 0 ? { ...read, columnOffsets } : read;
  const [option] = Object.keys(rowColumns);
  if (samples.format === 'images' && option !== undefined) {
    const rule = msg`--${option === 'weights' ? 'sample-weight' : option} must name a column of the data, and ${paths[0]} has images`;
    throw new SystemError('ERR_CONFIG', msg`${rule}: remove it`);
  }
  if (extend === true && labels !== 'none' && samples.unlabelled === true) {
    const name = like?.schema?.label?.name ?? '';
    const rule = `a warm start needs labels${name === '' ? '' : `, as in the column "${name}"`}`;
    throw new SystemError(
      'ERR_DATA',
      msg`${paths[0]}: ${rule}; found none; choose a column with --label`,
    );
  }
  // Tables and images both store a pixel as a byte, but only images scale it to 0…1. Use the training data's scale.
  const arePixels = like?.storage === 'u8' && samples.storage === 'u8';
  return arePixels ? { ...samples, scale: like.scale } : samples;
}

/** Clears the column in which the saved model had its weights. In a warm start, new categories may have moved it. */
function clearSavedWeights({ arena }: Session, samples: LoadedSamples, options: SamplesOptions) {
  const { like, extend } = options;
  if (extend !== true || like?.weightColumn === undefined) {
    return clearWeightColumn(arena, samples, like);
  }
  const columnMap =
    like.schema && samples.schema && mapColumns(like.schema, samples.schema, like.columns);
  const moved = { weightColumn: columnMap?.[like.weightColumn] ?? like.weightColumn };
  return clearWeightColumn(arena, { ...samples, ...moved }, moved);
}

/** Notes in the schema of a training set which columns its rows have lacked. */
function addOptionalColumns(
  { tables }: Session,
  samples: LoadedSamples,
  { probes, ...options }: SamplesOptions & { readonly probes: Probes },
): LoadedSamples {
  if (samples.schema?.named !== true || !isForTraining(options)) return samples;
  const table = tables.get(probes[0].path);
  const absent = [listAbsentColumns(probes), table?.absentColumns, table?.origin?.absentColumns];
  const names = absent.flatMap((some) => some ?? []);
  return { ...samples, schema: markOptionalColumns(samples.schema, names, options.like?.schema) };
}

/** The rows that a typed table declares. Those of a text are known only when it has been parsed. */
const countDeclaredRows = ({ typed }: Probe): number =>
  sumBy(typed?.chunks ?? [], ({ first, last }) => last - first);

async function readSamples(
  session: Session,
  paths: readonly string[],
  options: SamplesOptions,
): Promise<LoadedSamples> {
  const { format, delimiter, header, like, compared = false, dropsFooter = compared } = options;
  const schema = like?.schema ?? options.template?.schema;
  if (format !== undefined) requireFormat(format, FORMATS, 'samples');
  const named = await findListedImages(session, paths, options);
  if (named !== undefined) {
    checkSpillSupported({ path: paths[0] ?? '' }, 'images', options);
    warnOfNoEffect(session, paths[0] ?? '', { group: options.group }, 'this is a list of images');
    return loadImages(session, paths, { ...options, named });
  }
  const probes = await probeFiles(session, paths, {
    purpose: 'samples',
    format,
    delimiter,
    header,
    arrays: await chooseIdxArrays(session, paths, options),
    everyLine: like !== undefined && !dropsFooter,
    names: schema?.named === true ? listExpectedNames(schema) : undefined,
    optionalNames: listOptionalColumns(schema),
    scalars: schema === undefined ? listScalarColumns(options) : undefined,
    legacyTypes: session.legacyTypes || hasLegacyTypes(like?.schema),
    isUnnamed: schema?.named === false,
    columns: schema && listValidWidths(schema),
  });
  const [first] = probes;
  requireFormat(first.format, FORMATS, 'samples');
  checkRowLimit(first.path, sumBy(probes, countDeclaredRows));
  session.setTotalBytes(sumBy(probes, ({ bytes }) => bytes));
  const complete = addDefaultTextColumn(checkGroup(session, first, options), first);
  checkSpillSupported(first, first.format, options);
  checkOffsetFormat(first, options);
  warnOfUnusedOptions(session, first, options);
  if (first.format === 'images') return loadImages(session, paths, options);
  const load = await loaders[first.format as keyof typeof loaders]();
  const weighted =
    options.rowColumns &&
    (await (
      await import('./load/weighted-files.ts')
    ).loadWithRowColumns(session, { load, probes, options: complete }));
  const loaded =
    weighted ?? (await clearSavedWeights(session, await load(session, probes, complete), options));
  const samples = addOptionalColumns(session, loaded, { ...options, probes });
  if (subtractsOffsets(first) || like !== undefined) return samples;
  const lost = findLostDigits(session.arena, samples, first.path);
  return { ...samples, warnings: [...samples.warnings, ...lost] };
}

/**
 * Loads samples into the arena.
 *
 *     const train = await loadSamples(['a9a.gz'], {}, { arena, pool });
 *     const test = await loadSamples(['a9a.t.gz'], { like: train }, { arena, pool });
 *
 * Text files are concatenated; idx and Matrix Market take two files, the data and then the labels. The caller's
 * thread only hands out tasks. Memory of a failed load stays allocated until the supervisor releases the arena.
 * With `host.world`, all hosts call this at once, and each loads its share. Facts, warnings and errors are the same as
 * on a single host.
 * @throws ERR_DATA `file:line:column: rule; found "text"` for the first violation in file order,
 *   ERR_CONFIG for options that do not fit the files, ERR_LIMIT when the memory is full,
 *   ERR_ABORTED.
 */
export function loadSamples(
  paths: readonly string[],
  options: SamplesOptions,
  host: LoadHost,
): Promise<LoadedSamples> {
  const schema = options.like?.schema ?? options.template?.schema;
  const hasDecimalCommas =
    options.table?.decimal === ',' ||
    (schema && [...schema.features, ...(schema.targets ?? []), schema.label])?.some(
      (column) => getDecimalSeparator(column, schema) === ',',
    );
  return withSession(host, { ...options, hasDecimalCommas, keys: selectKeys(options) }, (session) =>
    loadSamplesInSession(session, paths, options),
  );
}

/**
 * Loads a table as `loadSamples` loads a file named `name`. Messages count lines as in a file with a header: row i,
 * from 0, is line i + 2.
 */
export async function loadColumns(
  name: string,
  table: ColumnTable,
  options: SamplesOptions,
  host: LoadHost,
): Promise<LoadedSamples> {
  const defaults = table.origin && { table: { ...table.origin.options, ...options.table } };
  return loadSamples(
    [name],
    { ...options, ...defaults, format: 'csv', tables: new Map([[name, table]]) },
    host,
  );
}
