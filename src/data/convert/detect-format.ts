// Probes the files of a load until each has a format. A file that is wrapped (compressed, archived, …) or has anomalies
// is first rewritten to a local temporary file, one layer at a time. The calling thread only waits.
import { statSync } from 'node:fs';
import { SystemError } from '../../base/errors.ts';
import { joinMessages, msg } from '../../base/message.ts';
import type { SavedText, TypedSource } from '../columns/source.ts';
import type { ColumnTable } from '../columns/store.ts';
import type { Session } from '../load/session.ts';
import { hasNoRows, type CsvShape, type Probe, type FileFormatOptions } from '../probe/shapes.ts';
import type { ProbeTask, TaskResult, Wrapped, Wrapping, ConversionResult } from '../tasks.ts';
import { loadTextFlags, textFlag, resetTextFlags, type TextState } from './text-flags.ts';
import { listKnownColumns } from './nested-parts.ts';
import { isFolder } from './paths.ts';
import { isPipe, copyPipe } from '#node/data/convert/pipe';
import { hasWrapperColumn } from '../cells/extended-json.ts';
import type { TextFiles } from './text-folder.ts';
import { awaitAllSettled } from '../../base/lists.ts';
import { attempt } from '../../base/attempt.ts';

export type ProbeRequest = Omit<ProbeTask, 'kind' | 'path' | 'place' | 'text' | 'known'>;

/** The result of probing a file. */
export type FileInspection = {
  readonly probe: Probe;
  /** Path of the rewritten text, if the named file is not read directly. */
  readonly place?: string;
  /** Set if compression is the only layer, so that any host can unpack the file itself. */
  readonly packing?: Wrapping;
  /** The `textFlag` bits known for the text (text-flags.ts). */
  readonly known: number;
  /** See `TextState`. */
  readonly table?: FileFormatOptions | undefined;
  /** See `PartColumns`. */
  readonly omitsMissing?: boolean;
};

/** The columns of a table's first file with rows. */
export type FirstColumns = Promise<readonly string[] | undefined>;

/** What a file learns from those before it. */
type EarlierFiles = {
  readonly columns?: FirstColumns;
  readonly probe?: (task: ProbeTask) => Promise<TaskResult<ProbeTask>>;
};

/** Maximum layers to unwrap. Real data has at most three, such as a workbook inside two nested archives. */
const LAYERS_MAX = 5;
/** Source format (see `TextState.was`) of a table that is built from one text file per row. */
export const TEXT_FOLDER = 'a folder of texts';
/** Compressed formats of files of any kind. */
const compressions = ['gzip', 'bzip2', 'xz', 'zstd'] as const;
/** Source formats that give a table with a text and a label in each row. */
const labelledTexts = [TEXT_FOLDER, 'fastText'];

const holdsRecords = ({ wrapping }: Wrapped) => /^(json|parquet|arrow)$/.test(wrapping);

/** Text that we have written is UTF-8, whatever the original encoding. */
const findEncoding = ({ opening }: Session, { table, cell }: TextState) =>
  table !== undefined || loadTextFlags(cell) & textFlag.plain ? undefined : opening.encoding;

/** Redirects `path` to the rewritten file at `localPath`, and records the layer that was removed. */
function redirect(
  { files, texts, notify }: Session,
  path: string,
  localPath: string,
  opened: ConversionResult,
): void {
  const { was, content, names: header, notes } = opened;
  const text = texts.of(path);
  files.alias(path, localPath);
  text.was.add(was);
  const typed = (!opened.isReport || text.table?.tidy === false) && { tidy: false as const };
  if (content === 'table')
    text.table = { delimiter: ',', ...(header !== undefined && { header }), ...typed };
  // A table that is written again has other lines.
  if (content === 'table' && text.original?.recordLines)
    text.original = { ...text.original, recordLines: undefined };
  // After a layout, saved values can be found only by their names.
  if (content === 'table' && !text.original?.values?.names)
    text.original = { ...text.original, values: undefined, ...opened.original };
  notes.forEach(notify);
}

/** What a conversion saves for `--keep` (saved-text.ts), given the text that an `earlier` layer has saved. */
async function planSavedText(
  { observer, files, world }: Session,
  { wrapping }: Wrapped,
  earlier: SavedText | undefined,
) {
  const isText = wrapping === 'text';
  // Records are found by their number and their keys, and text by its lines, which normalizing leaves in place.
  const stays = earlier !== undefined && (isText || earlier.names !== undefined);
  if (stays) return { kept: earlier };
  const saves = observer !== undefined && (isText || /^(json|zip|npy|layout)$/.test(wrapping));
  if (!saves) return {};
  const textFile = { rank: world.rank, path: await files.scratch.create() };
  if (earlier === undefined || earlier.kind === 'records') return { textFile };
  // JSON in another encoding is read from its decoded text, which is not normalized.
  return wrapping === 'json'
    ? { textFile, place: earlier.file.path }
    : { textFile, savedText: earlier };
}

/** Unwraps one layer of `path` into a temporary file, which is read in its place. */
export async function convertFile(
  session: Session,
  path: string,
  layer: Wrapped & Partial<Pick<ProbeRequest, 'arrays' | 'purpose'>>,
): Promise<void> {
  const { files, texts, control, opening } = session;
  const localPath = files.resolvePath(path);
  const to = await files.scratch.create();
  const text = texts.of(path);
  const encoding = findEncoding(session, text);
  const task = { ...layer, ...opening, encoding, path, place: localPath, to, control };
  const { kept, ...saving } = await planSavedText(session, layer, text.original?.savedText);
  const savesValues = session.savesValues || (session.observer && layer.wrapping !== 'json');
  const valuesFile =
    savesValues && holdsRecords(layer)
      ? { rank: session.world.rank, path: await files.scratch.create() }
      : undefined;
  const result = await session.ask({
    ...task,
    ...saving,
    valuesFile,
    kind: 'open',
  });
  redirect(session, path, to, result);
  if (session.observer)
    text.original = { ...text.original, savedText: kept ?? result.original?.savedText };
  text.isConverted ||= result.content === 'table' && layer.wrapping !== 'layout';
  await files.scratch.drop(localPath);
  const unbroken = result.content === 'table' || layer.delimiter !== undefined;
  resetTextFlags(
    text,
    (result.content === 'bytes' ? 0 : textFlag.plain) | (unbroken ? textFlag.unbroken : 0),
  );
}

/** Builds a table with one row per text file. The table is read in place of `path`. */
export async function combineTexts(
  session: Session,
  path: string,
  texts: TextFiles,
): Promise<void> {
  const { writeTexts } = await import('#node-lazy/data/convert/text-folder');
  const to = await session.files.scratch.create();
  const notes = await writeTexts(session, { path, to }, texts);
  redirect(session, path, to, { was: TEXT_FOLDER, content: 'table', names: true, notes });
}

/** If `path` is a folder of texts, converts it to a table. */
async function convertTextFolder(
  session: Session,
  path: string,
  request: ProbeRequest,
): Promise<void> {
  const { files, given } = session;
  const { purpose, format = 'csv', columns } = request;
  if (purpose !== 'samples' || format !== 'csv' || given.has(path)) return;
  if (files.resolvePath(path) !== files.originalPath(path) || !(await isFolder(path))) return;
  const textFiles = await (
    await import('#node-lazy/data/convert/text-folder')
  ).listTextFiles(path, columns !== undefined, session.notify);
  if (textFiles !== undefined) await combineTexts(session, path, textFiles);
}

/** Warns that the `options` that are set have no effect on this file. */
export function warnOfNoEffect(
  { notify }: Session,
  path: string,
  options: object,
  reason: string,
): void {
  const names = Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [msg`--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`],
  );
  const rule = msg`${joinMessages(names, ' and ')} ${names.length > 1 ? 'have' : 'has'} no effect`;
  if (names.length > 0) notify({ text: msg`${path}: ${rule}: ${reason}`, doubt: true });
}

/** Warns of --sheet, --delimiter and --header if they do not apply to this file. */
function warnOfUnusedFormat(
  session: Session,
  { path, format, typed }: Probe,
  { delimiter, header }: ProbeRequest,
): void {
  const { was, table, isConverted = typed !== undefined } = session.texts.of(path);
  const what = [...was].at(-1) ?? format;
  const { sheet } = [...was].some((layer) => layer.startsWith('xlsx')) ? {} : session.opening;
  warnOfNoEffect(session, path, { sheet }, 'this is not a workbook');
  // No warning for images, which a table may list, or for in-memory rows, whose format the caller sets.
  if (session.given.has(path) || format === 'images') return;
  const isTable = format === 'csv' || format === 'ratings';
  const isNamed = !isTable || typed !== undefined || (isConverted && table?.header !== undefined);
  const unused = { ...((!isTable || isConverted) && { delimiter }), ...(isNamed && { header }) };
  warnOfNoEffect(session, path, unused, `this is ${isTable ? what : format}`);
}

/** True if columns are named after wrappers, as in `size.$numberInt`: by a model, or else by the options. */
function areWrappersKept(
  { namesWrappers }: Session,
  { names, usual, roles }: ProbeRequest,
): boolean {
  const named = Object.values({ ...usual, ...roles }).map(String);
  return (names === undefined && namesWrappers) || hasWrapperColumn([...(names ?? []), ...named]);
}

/** Source formats of the files that are read as typed columns. */
const typedFormats = { parquet: 'Parquet', arrow: 'Arrow', npy: 'npy' } as const;

/** Probes a Parquet, Arrow or NumPy file as typed columns, with the fields `sources`; null if it must be converted. */
export async function probeTypedFile(
  session: Session,
  path: string,
  request: ProbeRequest,
  {
    format,
    sources,
    knownColumns = listKnownColumns(session.texts.of(path).last),
  }: { readonly format: Wrapping | TypedSource['format'] } & Pick<
    TypedSource,
    'sources' | 'knownColumns'
  >,
): Promise<Probe | null> {
  if (
    (format !== 'parquet' && format !== 'arrow' && format !== 'npy') ||
    request.purpose === 'corpus'
  )
    return null;
  const place = { path, place: session.files.resolvePath(path), text: session.given.get(path) };
  const probe = await session.ask({
    ...request,
    ...place,
    kind: 'typed',
    typedFormat: format,
    keepsWrappers: areWrappersKept(session, request),
    knownColumns,
    sources,
  });
  if (probe !== null) session.texts.of(path).was.add(typedFormats[format]);
  return probe;
}

/** Probes a program's table. */
export async function inspectBatches(
  session: Session,
  path: string,
  table: ColumnTable,
  request: ProbeRequest,
): Promise<FileInspection> {
  const probe = await session.ask({
    ...request,
    kind: 'typed',
    typedFormat: 'batches',
    path,
    table,
  });
  return { probe: probe!, known: 0 };
}

function describeInspection(
  { files, texts }: Session,
  probe: Probe,
  known: number,
): FileInspection {
  const { was, table, original } = texts.of(probe.path);
  const place = files.resolvePath(probe.path);
  const isTexts = labelledTexts.some((format) => was.has(format));
  const packing = compressions.find((name) => [...was].join() === name);
  return {
    probe: { ...probe, ...original, ...(isTexts && { isTexts }) },
    known,
    table,
    omitsMissing: was.has('JSON'),
    ...(place !== files.originalPath(probe.path) && { place }),
    ...(packing && { packing }),
  };
}

function acceptProbe(session: Session, probe: Probe, request: ProbeRequest): FileInspection {
  const text = session.texts.of(probe.path);
  text.last = probe;
  if (!hasNoRows(probe)) warnOfUnusedFormat(session, probe, request);
  return describeInspection(session, probe, loadTextFlags(text.cell));
}

const chooseKnownColumns = async (
  { keepsPositions }: Session,
  { names }: ProbeRequest,
  first?: FirstColumns,
) => names ?? (keepsPositions ? [] : await first);

/** Probes a file, unwrapping it as often as needed. It reads lists as the file with `earlier.columns` does. */
export async function detectFormat(
  session: Session,
  path: string,
  request: ProbeRequest,
  earlier: EarlierFiles = {},
): Promise<FileInspection> {
  const { files, texts, opening, given } = session;
  const { arrays, purpose } = request;
  const keepsWrappers = areWrappersKept(session, request);
  const text = texts.of(path);
  await convertTextFolder(session, path, request);
  await receivePipe(session, path);
  if (text.anomalies !== 0 && text.last !== undefined) {
    const { shape } = text.last;
    const broken = (text.anomalies & textFlag.oddQuotes) !== 0 && shape?.kind === 'csv';
    await convertFile(session, path, {
      wrapping: 'text',
      ...(broken && { delimiter: shape.delimiter }),
    });
  }
  for (let layer = 0; layer <= LAYERS_MAX; layer++) {
    const localPath = files.resolvePath(path);
    const known = loadTextFlags(text.cell);
    // A file that was converted to a table uses the converter's delimiter and header, not the user's.
    const format = purpose === 'ratings' ? purpose : ('csv' as const);
    const form: FileFormatOptions | undefined = text.table && { ...text.table, format };
    const probeOptions = { ...request, ...opening, ...form, text: given.get(path) };
    const probe = (text.table?.header === undefined && earlier.probe) || session.ask<ProbeTask>;
    const result = await probe({
      ...probeOptions,
      kind: 'probe',
      path,
      place: localPath,
      encoding: findEncoding(session, text),
      known,
    });
    const mayHaveLists = purpose === 'samples' && result.kind !== 'probe' && holdsRecords(result);
    const knownColumns = mayHaveLists
      ? await chooseKnownColumns(session, request, earlier.columns)
      : undefined;
    const found =
      result.kind === 'probe'
        ? result.probe
        : await probeTypedFile(session, path, request, { format: result.wrapping, knownColumns });
    if (found === null) {
      const rules = {
        arrays,
        purpose,
        keepsWrappers,
        knownColumns,
        legacyTypes: request.legacyTypes,
      };
      await convertFile(session, path, { ...(result as Wrapped), ...rules });
      continue;
    }
    return acceptProbe(session, found, request);
  }
  throw new SystemError(
    'ERR_DATA',
    `${path}: more than ${LAYERS_MAX} nested containers; unpack it first`,
  );
}

/** `detectFormat` for a file that is probably like a `previous` one. */
export async function detectPart(
  session: Session,
  path: string,
  request: ProbeRequest,
  { previous, ...earlier }: EarlierFiles & { readonly previous: FileInspection | undefined },
): Promise<FileInspection> {
  const sibling = previous && !hasNoRows(previous.probe) ? previous.probe.shape : undefined;
  if (request.purpose !== 'samples' || sibling?.kind !== 'csv')
    return detectFormat(session, path, request, earlier);
  const later = { ...request, sibling };
  if (previous?.probe.typed?.format === 'parquet' && previous.place === undefined) {
    await receivePipe(session, path);
    const knownColumns = await chooseKnownColumns(session, request, earlier.columns);
    // If this fails, the full detection tells another format from a damaged file.
    const probe = await probeTypedFile(session, path, later, {
      format: 'parquet',
      knownColumns,
    }).catch(() => null);
    if (probe !== null) return acceptProbe(session, probe, request);
  }
  return detectFormat(session, path, later, earlier);
}

/** If `path` is a pipe, copies it to a temporary file, which is read in its place. */
export async function receivePipe({ files, control, notify, given }: Session, path: string) {
  const originalPath = files.originalPath(path);
  if (given.has(path) || files.resolvePath(path) !== originalPath) return;
  const stats = attempt(() => statSync(originalPath));
  if (stats?.isFile() === true || !isPipe(path, stats)) return;
  const to = await files.scratch.create();
  await copyPipe(path, { to, control, notify });
  files.alias(path, to);
}

/**
 * Position of the label column in a file that has only labels and an optional index column; −1 for any other file.
 * The index must ascend. If the data file has an index column too, any order is accepted, as rows may be shuffled.
 */
function findLabelField({ headings, fields, rising = [] }: CsvShape, data: CsvShape): number {
  if (fields === 1) return 0;
  const areNumbered = rising.includes(0) || data.headings[0] === '';
  return fields === 2 && headings[0] === '' && areNumbered ? 1 : -1;
}

const JOINED = 'two tables';

/** Joins a table with the labels of its rows, which are in a file of their own: X.csv and y.csv. */
export async function joinLabelFile(
  session: Session,
  inspections: readonly FileInspection[],
  request: ProbeRequest,
): Promise<readonly FileInspection[]> {
  const [data, labels] = inspections.map(({ probe }) => probe);
  const [dataShape, labelShape] = [data?.shape, labels?.shape];
  if (inspections.length !== 2 || dataShape?.kind !== 'csv' || labelShape?.kind !== 'csv')
    return inspections;
  const { files, texts } = session;
  const { path } = data!;
  if (texts.of(path).was.has(JOINED)) return inspections.slice(0, 1);
  const column = findLabelField(labelShape, dataShape);
  const areNamed = dataShape.hasHeader && labelShape.hasHeader;
  const isContinuation =
    dataShape.fields === labelShape.fields &&
    !(areNamed && dataShape.headings[0] !== labelShape.headings[0]);
  if (column < 0 || isContinuation || dataShape.fields < labelShape.fields) return inspections;
  // The join reads lines.
  const typed = [data!, labels!].find((probe) => probe.typed !== undefined);
  if (typed !== undefined) {
    const wrapping = typed.typed!.format as Wrapping;
    await convertFile(session, typed.path, { wrapping, arrays: request.arrays });
    const converted = await awaitAllSettled(
      [path, labels!.path].map((one) => detectFormat(session, one, request)),
    );
    return joinLabelFile(session, converted, request);
  }
  const localPath = await files.fetchFile(labels!.path);
  await convertFile(session, path, {
    wrapping: 'layout',
    beside: { data: data!, labels: labels!, place: localPath, column },
  });
  return [await detectFormat(session, path, request)];
}
