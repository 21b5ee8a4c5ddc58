// Copies columns of the input for `--keep`. It observes a load, and then reads the columns from the load's
// files while the predictions are written, so they take no memory in between.
import { collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { fillBatch } from '../../base/files/batch-bytes.ts';
import { limits } from '../../base/limits.ts';
import type { Range } from '../../base/ranges.ts';
import { sumBy } from '../../base/lists.ts';
import { castValues, type ExactColumn } from '../cells/exact-values.ts';
import type { LoadObserver, Session } from '../load/session.ts';
import { createLoaderThread } from '../parse/thread.ts';
import { listHeadings } from '../probe/shapes.ts';
import type { ExactRows } from './exact-table.ts';
import {
  agreeOnFields,
  describeKept,
  locateColumn,
  missingColumnError,
  type KeptField,
} from './kept-types.ts';
import {
  fetchLeadFields,
  notTableError,
  openSource,
  type ParsedFile,
  type Source,
} from './sources.ts';

export { surveyKeptFields } from './kept-types.ts';

/** Kept columns of some rows. `first` and `last` count from the first requested row. */
export type KeptRows = Range & { readonly columns: readonly ExactColumn[] };

/** The kept columns of `count` rows, in at least one batch. The rows of a call follow those of the previous one. */
export type ReadKept = (first: number, count: number) => AsyncIterable<KeptRows>;

/** `fields`: from `surveyKeptFields`, if the load has only some of the job's files. */
export type KeepOptions = {
  readonly names: readonly string[];
  readonly fields?: readonly KeptField[];
};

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
  const wanted = [
    ...new Set(
      locations.flatMap((location) => (location && 'column' in location ? [location.column] : [])),
    ),
  ];
  const select = ({ rows, columns }: ExactRows) =>
    locations.map((location, i) => {
      if (location === undefined || 'value' in location)
        return new Array<unknown>(rows).fill(location?.value ?? null);
      let values = columns[wanted.indexOf(location.column)]!;
      for (const member of location.members)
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

function openCursor(sources: readonly Source[], fields: readonly KeptField[]) {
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
    return columns;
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

/** Pass `observer` to one load. Then all its hosts call `open`, and in any case `close`. `module`: the kernels. */
export function createColumnCopier(
  { names, fields: surveyed }: KeepOptions,
  module: WebAssembly.Module,
) {
  let parsed: { readonly session: Session; readonly files: readonly ParsedFile[] } | undefined;
  const cleanups: (() => unknown)[] = [];
  const observer: LoadObserver = {
    onParsed(session, all) {
      const headings =
        all.map(({ probe }) => listHeadings(probe)).find(({ length }) => length > 0) ?? [];
      const files = all.map(({ probe, tasks }) => ({
        probe,
        headings,
        tasks: tasks.filter(({ rows }) => rows > 0),
      }));
      parsed = { session, files: files.filter(({ tasks }) => tasks.length > 0) };
    },
    deferCleanup: (cleanup) => void cleanups.push(cleanup),
  };
  /** `rows`: the size of the loaded data. @throws ERR_CONFIG, ERR_DATA if the columns cannot be copied */
  const open = async (path: string, rows: number): Promise<ReadKept> => {
    if (parsed === undefined) throw notTableError(path);
    const { session, files } = parsed;
    const thread = createLoaderThread({ ...session.arena, module }, 0);
    const sources: Source[] = [];
    const fields = await agreeOnFields(session.world, names, async () => {
      const lead = await fetchLeadFields(session);
      for (const file of files)
        sources.push({
          ...(await openSource(session, file, { thread, kept: names })),
          lead: lead ?? sources[0]?.fields,
        });
      return [
        ...(surveyed ? [surveyed] : []),
        ...sources.map((source) => describeKept(source, names)),
      ];
    });
    const total = sumBy(
      sources.flatMap(({ chunks }) => chunks),
      (chunk) => chunk.rows,
    );
    if (total !== rows) throw unmatchedRowsError(path, total, rows);
    for (const { name, isFound, conflict } of fields) {
      if (!isFound) throw missingColumnError(sources[0]!, name);
      const text = msg`${path}: "${name}" is ${conflict} in different files; --keep writes it as a string`;
      if (conflict !== undefined) session.notify({ text, doubt: true });
    }
    const { read, close } = openCursor(sources, fields);
    cleanups.unshift(close);
    return read;
  };
  const close = async (): Promise<void> => {
    for (const cleanup of cleanups) await cleanup();
  };
  /** Waits until all hosts have written their rows: they may read this host's temporary files, which `close` removes. */
  const finish = () => collective(parsed!.session.world, 'kept', () => Promise.resolve());
  return { observer, open, finish, close };
}
