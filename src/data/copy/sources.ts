// The files of a finished load as sources of exact values. They are read again in the chunks of the load's parse tasks,
// whose row counts say where any row is.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { ExactField } from '../cells/exact-values.ts';
import { readColumnCell } from '../columns/cells.ts';
import { withColumnReader } from '../columns/read.ts';
import { formatPlainCell } from '../convert/tables/cells.ts';
import type { Session } from '../load/session.ts';
import type { LoaderThread } from '../parse/thread.ts';
import { listHeadings, type Probe } from '../probe/shapes.ts';
import { readDeclaredText } from '../read/declared-values.ts';
import type { ParseTask } from '../tasks.ts';
import { findField, toStringFields, type ExactRows } from './exact-table.ts';
import { readDelimitedRows } from './delimited.ts';
import { listSavedBatches } from './saved.ts';
import type { FileFields } from './kept-types.ts';
import { fetchSchema, readSchema, readTypedRows } from './typed-files.ts';

export type ParsedFile = {
  readonly probe: Probe;
  /** The column names of the table, if any of its files has a header. */
  readonly headings: readonly string[];
  readonly tasks: readonly { readonly task: ParseTask; readonly rows: number }[];
};

type Batches = AsyncIterable<ExactRows> | Iterable<ExactRows>;

export type Source = FileFields & {
  /** `rows`: as the load counted them. */
  readonly chunks: readonly {
    readonly rows: number;
    read(columns: readonly number[]): Promise<Batches>;
  }[];
};

/** Reads a chunk of a NumPy array as strings. */
const readArrayRows = ({ source: { path: place, typed } }: ParseTask, wanted: readonly number[]) =>
  withColumnReader({ path: typed!.name, place }, typed!, async (reader) => {
    const batches: ExactRows[] = [];
    for await (const { rows, columns } of reader.read(typed!.chunk, (column) =>
      wanted.includes(column),
    )) {
      const read = (column: number) =>
        upTo(rows).map(
          (row) => formatPlainCell(readColumnCell(columns[column]!, row), '.') || null,
        );
      batches.push({ rows, columns: wanted.map(read) });
    }
    return batches;
  });

/** The original of a Parquet or Arrow file that the load converted to text. */
async function openOriginal(
  { files }: Session,
  { probe: { path }, tasks }: ParsedFile,
): Promise<Source | undefined> {
  const schema = await fetchSchema(path, files.remote);
  const read = async (columns: readonly number[]) => {
    const remote = files.remote?.get(path);
    await remote?.fetchRange(0, remote.bytes);
    return readTypedRows({ path, place: files.originalPath(path) }, columns);
  };
  return (
    schema && {
      path,
      fields: schema.fields,
      chunks: [{ rows: sumBy(tasks, ({ rows }) => rows), read }],
    }
  );
}

/** The values of JSON, as strings. Undefined if a layout of ratings has made other rows of its records. */
function openSaved(
  session: Session,
  { probe, tasks }: ParsedFile,
  headings: readonly string[],
): Source | undefined {
  const batches = listSavedBatches(session, probe);
  const count = (parts: readonly { readonly rows: number }[]) => sumBy(parts, ({ rows }) => rows);
  if (count(batches) !== count(tasks)) return undefined;
  const chunks = batches.map(({ rows, read }) => ({
    rows,
    async read(wanted: readonly number[]) {
      const all = await read();
      return [
        {
          rows,
          columns: wanted.map((at) => upTo(rows).map((row) => readDeclaredText(all[at]!, row))),
        },
      ];
    },
  }));
  return { path: probe.path, fields: toStringFields(probe.values!.names ?? headings), chunks };
}

/** The fields of the table's first part, if positions need them and the load does not have that part. */
export async function fetchLeadFields({
  tableStart,
  files,
}: Session): Promise<readonly ExactField[] | undefined> {
  const probe = tableStart?.needsLead ? tableStart.lead?.probe : undefined;
  return (
    probe &&
    ((await fetchSchema(probe.path, files.remote))?.fields ?? toStringFields(listHeadings(probe)))
  );
}

export const notTableError = (path: string): SystemError =>
  new SystemError(
    'ERR_CONFIG',
    msg`--keep copies columns of a table, and ${path} is not read as one\nremove --keep`,
  );

/** `file` has at least one task. @throws ERR_CONFIG if it is not a table */
export async function openSource(
  session: Session,
  file: ParsedFile,
  { thread, kept }: { readonly thread: LoaderThread; readonly kept: readonly string[] },
): Promise<Source> {
  const { files, texts } = session;
  const { path, shape, typed } = file.probe;
  const listChunks = (
    read: (task: ParseTask, columns: readonly number[]) => Batches | Promise<Batches>,
  ) =>
    file.tasks.map(({ task, rows }) => ({
      rows,
      read: (columns: readonly number[]) => files.runFetched(task, async () => read(task, columns)),
    }));
  if (typed !== undefined && typed.format !== 'npy') {
    const { first, last } = typed.metadata!;
    const source = { path, place: await files.fetchFile(path, last, first), format: typed.format };
    const chunks = listChunks((task, columns) =>
      readTypedRows(source, columns, task.source.typed!.chunk),
    );
    return { path, fields: (await readSchema(source))!.fields, chunks };
  }
  const original = texts.of(path).table && (await openOriginal(session, file));
  if (original) return original;
  if (shape?.kind !== 'csv' && shape?.kind !== 'ratings') throw notTableError(path);
  const isUnnamed =
    shape.kind === 'csv' && !shape.hasHeader && shape.fields === file.headings.length;
  const names = isUnnamed
    ? file.headings
    : shape.kind === 'csv'
      ? (shape.stored ?? shape).headings
      : shape.names;
  const headings = names.length > 0 ? names : upTo(shape.fields).map(String);
  const saved = file.probe.values && openSaved(session, file, headings);
  const fields = toStringFields(headings);
  // Only the text has the elements of a string that spells a vector, and positions count them.
  const needsText = (name: string) =>
    findField(fields, name) && (/^\d+$/.test(name) || !findField(saved!.fields, name));
  if (saved && (saved.fields.length === fields.length || !kept.some(needsText))) return saved;
  return {
    path,
    fields,
    chunks: listChunks(
      typed
        ? readArrayRows
        : (task, columns) => [readDelimitedRows(thread, { task, shape }, columns)],
    ),
  };
}
