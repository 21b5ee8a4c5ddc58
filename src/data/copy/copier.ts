// Copies columns of the input for `--keep`. It observes a load, and then reads the columns from the load's
// files while the predictions are written, so they take no memory in between.
import { collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { fillBatch } from '../../base/files/batch-bytes.ts';
import { limits } from '../../base/limits.ts';
import type { Range } from '../../base/ranges.ts';
import { sumBy } from '../../base/lists.ts';
import { castValues, toStorableType, type ExactColumn } from '../cells/exact-values.ts';
import { detectFormat } from '../convert/detect-format.ts';
import {
  withSession,
  type LoadHost,
  type LoadObserver,
  type LoadOptions,
  type Session,
} from '../load/session.ts';
import { createLoaderThread } from '../parse/thread.ts';
import { hasNoRows, listHeadings, type CsvShape, type Probe } from '../probe/shapes.ts';
import { listFieldNames } from '../read/dense.ts';
import { findIdColumn } from '../table/names.ts';
import { sourceColumnName, type Schema } from '../../engine/dataset/schema.ts';
import { listTextFields } from './converted.ts';
import { toStringFields, type ExactRows } from './exact-table.ts';
import {
  agreeOnFields,
  describeKept,
  listKeptColumns,
  locateColumn,
  missingColumnError,
  type KeptField,
} from './kept-types.ts';
import {
  fetchLeadFields,
  notTableError,
  openRecords,
  openSource,
  type KeptNames,
  type ParsedFile,
  type Source,
} from './sources.ts';
import type { KernelModule } from '../../engine/memory/kernels.ts';

export { surveyKeptFields } from './kept-types.ts';

/** Kept columns of some rows. `first` and `last` count from the first requested row. */
export type KeptRows = Range & { readonly columns: readonly ExactColumn[] };

/** The kept columns of `count` rows, in at least one batch. The rows of a call follow those of the previous one. */
export type ReadKept = (first: number, count: number) => AsyncIterable<KeptRows>;

/** `fields`: from `surveyKeptFields`, if the load has only some of the job's files. */
export type KeepOptions = KeptNames & { readonly fields?: readonly KeptField[] };

function unmatchedRowsError(path: string, rows: number, predictions: number): SystemError {
  const rule = msg`${path}: --keep needs one prediction per row; found ${predictions} for ${rows} rows`;
  return new SystemError(
    'ERR_DATA',
    msg`${rule}\nremove lines that are not rows of the table, or remove --keep`,
  );
}

/** The columns to read from a file, and a function that makes the kept columns of them. */
function planColumns(source: Source, fields: readonly KeptField[]) {
  const locations = fields.map(({ name }) => locateColumn(source, name));
  const wanted = listKeptColumns(
    source,
    fields.map(({ name }) => name),
  );
  const select = ({ rows, columns }: ExactRows) =>
    locations.map((location, i) => {
      if (location === undefined) return new Array<unknown>(rows).fill(null);
      let values: readonly unknown[] =
        'value' in location
          ? new Array<unknown>(rows).fill(location.value)
          : columns[wanted.indexOf(location.column)]!;
      for (const member of 'value' in location ? [] : location.members)
        values = values.map((value) => (value as Record<string, unknown> | null)?.[member] ?? null);
      return castValues({ ...fields[i]!, type: location.type, values }, fields[i]!.type);
    });
  return { wanted, select };
}

/** The rows from `first` on. Earlier chunks are not read. */
async function* readBatches(
  sources: readonly Source[],
  fields: readonly KeptField[],
  first: number,
): AsyncGenerator<ExactRows['columns'], undefined> {
  let end = 0;
  for (const source of sources) {
    const { wanted, select } = planColumns(source, fields);
    for (const chunk of source.chunks) {
      const start = end;
      if ((end += chunk.rows) <= first) continue;
      let [row, held]: [number, ExactRows['columns']] = [start, fields.map(() => [])];
      // A chunk's last batch is held back until its number of rows has been checked.
      const batches =
        wanted.length > 0 ? await chunk.read(wanted) : [{ rows: chunk.rows, columns: [] }];
      for await (const batch of batches) {
        if (row < end) yield held;
        const skipped = Math.max(first - row, 0);
        held = select(batch).map((values) => values.slice(skipped));
        row += batch.rows;
      }
      if (row !== end) throw unmatchedRowsError(source.path, row - start, chunk.rows);
      yield held;
    }
  }
}

/** In a text output, each value can keep the type of its own file. */
const allowMixedValues = (field: KeptField): KeptField =>
  field.conflict === undefined ? field : { ...field, type: { kind: 'literal', holds: 0 } };

function openCursor(sources: readonly Source[], fields: readonly KeptField[], isTyped: boolean) {
  let batches: ReturnType<typeof readBatches> | undefined;
  let [current, at]: [ExactRows['columns'], number] = [[[]], 0];
  const take = async (rowsMax: number) => {
    const columns = fields.map(({ name, type }) => ({ name, type, values: [] as unknown[] }));
    for (let [rows, free] = [0, limits.outputBatchBytes]; rows < rowsMax && free > 0;) {
      if (at === current[0]!.length) [current, at] = [(await batches!.next()).value!, 0];
      const range = { first: at, last: Math.min(current[0]!.length, at + rowsMax - rows) };
      const { last, bytes } = fillBatch(current, range, free);
      for (const [i, { values }] of columns.entries())
        for (let row = at; row < last; row++) values.push(current[i]![row]);
      [rows, free, at] = [rows + last - at, free - bytes, last];
    }
    return columns.map((column) => {
      const type = isTyped ? toStorableType(column.type) : column.type;
      return { ...column, type, values: castValues(column, type) };
    });
  };
  const read: ReadKept = async function* (start, count) {
    batches ??= readBatches(sources, fields, start);
    let first = 0;
    do {
      const columns = await take(
        Math.min(count - first, Math.ceil(limits.rowGroupCells / fields.length)),
      );
      const last = first + columns[0]!.values.length;
      yield { first, last, columns };
      first = last;
    } while (first < count);
  };
  return { read, close: () => batches?.return(undefined) };
}

type Probing = { readonly host: LoadHost; readonly options: LoadOptions };

/** Probes a file on its own. Undefined if it is invalid: the job's load then either succeeds or reports the error. */
async function withProbe<R>(
  path: string,
  { host, options }: Probing,
  use: (probe: Probe, session: Session) => R | Promise<R>,
): Promise<R | undefined> {
  const cleanups: (() => Promise<void>)[] = [];
  const observer: LoadObserver = {
    onParsed() {},
    deferCleanup: (cleanup) => void cleanups.push(cleanup),
  };
  try {
    return await withSession(host, { ...options, observer }, async (session) => {
      const { probe } = await detectFormat(session, path, { purpose: 'samples', mayBeEmpty: true });
      return use(probe, session);
    });
  } catch (error) {
    if (error instanceof SystemError && error.code === 'ERR_DATA') return undefined;
    throw error;
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

const isDelimited = (path: string) => /\.(csv|tsv)(\.\w+)?$/i.test(path);

/** The kept fields of a file without metadata, for `surveyKeptFields`. Unless it is delimited text, it is read for them. */
export async function describeTextFile(
  path: string,
  keep: KeptNames,
  probing: Probing,
): Promise<readonly KeptField[]> {
  const strings = toStringFields(keep.names).map((field) => ({ ...field, isFound: false }));
  if (isDelimited(path)) return strings;
  const described = await withProbe(path, probing, async (probe, session) => {
    if (hasNoRows(probe)) return describeKept({ path, fields: [] }, keep.names);
    if (probe.savedText?.kind === 'records')
      return describeKept(await openRecords(session, probe, keep), keep.names);
    if (!probe.savedText?.isMarked && !probe.arrayTypes) return strings;
    const names = listFieldNames(probe.shape as CsvShape);
    return describeKept({ path, fields: listTextFields(probe, names, true) }, keep.names);
  });
  return described ?? strings;
}

/** The name of the row IDs in the first of the files whose values have types. */
export async function findTypedIdName(paths: readonly string[], schema: Schema, probing: Probing) {
  const path = paths.find((one) => !isDelimited(one));
  if (path === undefined) return undefined;
  const used = new Set([...schema.features.map(sourceColumnName), schema.label?.name]);
  return withProbe(path, probing, (probe) => {
    const others = listHeadings(probe).flatMap((name) => (used.has(name) ? [] : { name }));
    return findIdColumn(others, schema)?.name;
  });
}

type Parsed = { readonly session: Session; readonly files: readonly ParsedFile[] };

/** The files of a load, their kept fields, and their number of rows. All hosts must call this. */
async function openSources({ session, files }: Parsed, keep: KeepOptions, module: KernelModule) {
  const thread = createLoaderThread({ ...session.arena, module }, 0);
  const sources: Source[] = [];
  const fields = await agreeOnFields(session.world, keep.names, async () => {
    const lead = await fetchLeadFields(session);
    for (const file of files)
      sources.push({
        ...(await openSource(session, file, { thread, keep })),
        lead: lead ?? sources[0]?.fields,
      });
    return [
      ...(keep.fields ? [keep.fields] : []),
      ...sources.map((source) => describeKept(source, keep.names)),
    ];
  });
  const chunks = sources.flatMap((source) => source.chunks);
  return { sources, fields, total: sumBy(chunks, ({ rows }) => rows) };
}

type OpenedSources = Awaited<ReturnType<typeof openSources>>;

/** Pass `observer` to one load. Then all its hosts call `open`, and in any case `close`. `module`: the kernels. */
export function createColumnCopier(keep: KeepOptions, module: KernelModule) {
  const { isTyped = false } = keep;
  let parsed: Parsed | undefined;
  const cleanups: (() => unknown)[] = [];
  const observer: LoadObserver = {
    onParsed(session, all) {
      const headings =
        all.map(({ probe }) => listHeadings(probe)).find(({ length }) => length > 0) ?? [];
      const files = all.filter(({ tasks }) => tasks.some(({ rows }) => rows > 0));
      parsed = { session, files: files.map((file) => ({ ...file, headings })) };
    },
    deferCleanup: (cleanup) => void cleanups.push(cleanup),
  };
  const read = (path: string, rows: number, { sources, fields, total }: OpenedSources) => {
    if (total !== rows) throw unmatchedRowsError(path, total, rows);
    for (const { name, isFound, conflict } of fields) {
      if (!isFound) throw missingColumnError(sources[0]!, name);
      const text = msg`${path}: "${name}" is ${conflict} in different files; --keep writes it as a string`;
      if (conflict !== undefined && isTyped) parsed!.session.notify({ text, doubt: true });
    }
    const cursor = openCursor(sources, isTyped ? fields : fields.map(allowMixedValues), isTyped);
    cleanups.unshift(cursor.close);
    return cursor.read;
  };
  /** `rows`: the size of the loaded data. `names`: if the load has chosen them. @throws ERR_CONFIG, ERR_DATA if the columns cannot be copied */
  const open = async (path: string, rows: number, names = keep.names): Promise<ReadKept> => {
    if (parsed === undefined) throw notTableError(path);
    return read(path, rows, await openSources(parsed, { ...keep, names }, module));
  };
  /** Like `open`, for the row IDs. Undefined if only the load's texts have them: in plain text, or inside a map. */
  const openIds = async (path: string, rows: number, name: string) => {
    const hasOriginal = ({ probe }: ParsedFile) => probe.typed ?? probe.savedText ?? probe.values;
    if (!parsed?.files.some(hasOriginal)) return undefined;
    const opened = await openSources(parsed, { ...keep, names: [name] }, module);
    return opened.fields[0]!.isFound && opened.total === rows
      ? read(path, rows, opened)
      : undefined;
  };
  const close = async (): Promise<void> => {
    for (const cleanup of cleanups) await cleanup();
  };
  /** Waits until all hosts have written their rows: they may read this host's temporary files, which `close` removes. */
  const finish = () => collective(parsed!.session.world, 'kept', () => Promise.resolve());
  return { observer, open, openIds, finish, close };
}
