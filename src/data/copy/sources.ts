// The files of a finished load as sources of exact values. They are read again in the chunks of the load's parse tasks,
// whose row counts say where any row is.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { ExactField } from '../cells/exact-values.ts';
import { openRecordFinder } from '../convert/saved-text.ts';
import type { Session } from '../load/session.ts';
import type { LoaderThread } from '../parse/thread.ts';
import { listHeadings, type CsvShape, type Probe } from '../probe/shapes.ts';
import { readDeclaredText } from '../read/declared-values.ts';
import type { ParseTask } from '../tasks.ts';
import { findField, toStringFields, type ExactRows } from './exact-table.ts';
import { listTextFields, parseTextCell } from './converted.ts';
import { readDelimitedRows } from './delimited.ts';
import { openJsonRecords, scanJsonRecords } from './json.ts';
import { fetchSavedBytes, listSavedBatches } from './saved.ts';
import { listKeptColumns, type FileFields } from './kept-types.ts';
import { fetchSchema, readSchema, readTypedRows } from './typed-files.ts';

/** `isTyped`: the output needs one type for each column. */
export type KeptNames = { readonly names: readonly string[]; readonly isTyped?: boolean };

export type ParsedFile = {
  readonly probe: Probe;
  /** The column names of the table, if any of its files has a header. */
  readonly headings: readonly string[];
  readonly tasks: readonly {
    readonly task: ParseTask;
    readonly rows: number;
    readonly lines: number;
  }[];
};

type Batches = AsyncIterable<ExactRows> | Iterable<ExactRows>;

export type Source = FileFields & {
  /** `rows`: as the load counted them. */
  readonly chunks: readonly {
    readonly rows: number;
    read(columns: readonly number[]): Promise<Batches>;
  }[];
};

/** The original of a Parquet, Arrow or NumPy file that the load converted to text. */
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

/** The values of a Parquet or Arrow file that has no original on disk, as strings. */
function openSaved(session: Session, probe: Probe, headings: readonly string[]): Source {
  const batches = listSavedBatches(session, probe);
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

/** The records of a JSON file. The host that has converted it finds their types, if the output needs them. */
export async function openRecords(
  session: Session,
  probe: Probe,
  { names: kept, isTyped }: KeptNames,
  headings = listHeadings(probe),
): Promise<Source> {
  const records = openJsonRecords(session, probe, { headings, kept });
  if (!isTyped || probe.savedText!.file.rank !== session.world.rank) return records;
  return { ...records, fields: await scanJsonRecords(records, listKeptColumns(records, kept)) };
}

/** Returns a function for the cells that the `lines` of a chunk had in the input. `from`: its first line. */
async function findChunkRecords(
  session: Session,
  { path, savedText, shape }: Probe,
  { from, lines }: Readonly<Record<'from' | 'lines', number>>,
) {
  if (savedText === undefined || savedText.kind === 'records') return undefined;
  const { file, blocks } = savedText;
  let end = 1;
  const ends = blocks.map((block) => (end += block.lines));
  const [first, last] = [from, from + lines].map((line) =>
    blocks.at(ends.findIndex((next) => next > line))!,
  );
  // The last record may continue beyond the chunk.
  const range = { first: first!.first, last: last!.last + 4 * limits.lineBytesMax };
  const place = await fetchSavedBytes(
    session,
    { name: `${path} (text)`, file, parts: blocks },
    range,
  );
  const delimiter = String.fromCharCode((shape as CsvShape).delimiter);
  const findRecord = openRecordFinder(savedText, place, { delimiter, from });
  return (line: number) => findRecord(from + line);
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

/** The values that a conversion has saved. Undefined if there are none, or if a layout has changed the rows or the kept columns. */
async function openDeclared(
  session: Session,
  { probe, tasks }: ParsedFile,
  { keep, headings }: { readonly keep: KeptNames; readonly headings: readonly string[] },
): Promise<Source | undefined> {
  const { savedText, values } = probe;
  const saved =
    savedText?.kind === 'records'
      ? await openRecords(session, probe, keep, headings)
      : values && openSaved(session, probe, headings);
  const count = (parts: readonly { readonly rows: number }[]) => sumBy(parts, ({ rows }) => rows);
  if (saved === undefined || count(saved.chunks) !== count(tasks)) return undefined;
  // Only the text has the elements of a string that spells a vector, and positions count them.
  const needsText = (name: string) =>
    findField(toStringFields(headings), name) &&
    (/^\d+$/.test(name) || !findField(saved.fields, name));
  const { length } = savedText?.names ?? values?.names ?? headings;
  return length === headings.length || !keep.names.some(needsText) ? saved : undefined;
}

/** `file` has at least one row. @throws ERR_CONFIG if it is not a table */
export async function openSource(
  session: Session,
  file: ParsedFile,
  { thread, keep }: { readonly thread: LoaderThread; readonly keep: KeptNames },
): Promise<Source> {
  const { files, texts } = session;
  const { path, shape, typed } = file.probe;
  type Chunk = ParsedFile['tasks'][number] & { readonly from: number };
  const listChunks = (
    read: (chunk: Chunk, columns: readonly number[]) => Batches | Promise<Batches>,
  ) => {
    let next = file.probe.dataLine;
    const chunks = file.tasks.map((chunk) => ({
      ...chunk,
      from: (next += chunk.lines) - chunk.lines,
    }));
    return chunks
      .filter(({ rows }) => rows > 0)
      .map((chunk) => ({
        rows: chunk.rows,
        read: (columns: readonly number[]) =>
          files.runFetched(chunk.task, async () => read(chunk, columns)),
      }));
  };
  const isUnnamed =
    shape?.kind === 'csv' && !shape.hasHeader && shape.fields === file.headings.length;
  if (typed !== undefined) {
    const { first, last } = typed.metadata!;
    const source = { path, place: await files.fetchFile(path, last, first), format: typed.format };
    const chunks = listChunks(({ task }, columns) =>
      readTypedRows(source, columns, task.source.typed!.chunk),
    );
    const { fields } = (await readSchema(source))!;
    const rename = (field: ExactField, at: number) => ({ ...field, name: file.headings[at]! });
    return { path, fields: isUnnamed ? fields.map(rename) : fields, chunks };
  }
  const original = texts.of(path).table && (await openOriginal(session, file));
  if (original) return original;
  if (shape?.kind !== 'csv' && shape?.kind !== 'ratings') throw notTableError(path);
  const names = isUnnamed
    ? file.headings
    : shape.kind === 'csv'
      ? (shape.stored ?? shape).headings
      : shape.names;
  const headings = names.length > 0 ? names : upTo(shape.fields).map(String);
  const saved = await openDeclared(session, file, { keep, headings });
  if (saved) return saved;
  const scans = keep.isTyped === true && file.probe.savedText?.file.rank === session.world.rank;
  const fields = listTextFields(file.probe, headings, scans);
  const chunks = listChunks(async ({ task, ...lines }, wanted) => {
    const findRecord = await findChunkRecords(session, file.probe, lines);
    const { rows, columns } = readDelimitedRows(thread, { task, shape, findRecord }, wanted);
    const parse = (cells: readonly unknown[], i: number) =>
      cells.map((cell) => parseTextCell(cell as string | null, fields[wanted[i]!]!.type));
    return [{ rows, columns: columns.map(parse) }];
  });
  return { path, fields, chunks };
}
