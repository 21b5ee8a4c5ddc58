// Reads files into memory as a table, for `readTable`. They are probed as for training.
import { getMessage, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { upTo } from '../../base/lists.ts';
import { chooseIdxArrays } from '../load-samples.ts';
import { probeFiles } from '../load/files.ts';
import { withSession, type LoadHost, type Session } from '../load/session.ts';
import { listAbsentColumns, type Probes } from '../probe/shapes.ts';
import { asCsvShape } from '../table/profile.ts';
import { findFields, type ReadOptions, type TableContents } from './contents.ts';
import { declaresTypes } from './declared-columns.ts';
import { readDeclaredTable } from './declared.ts';
import { readDenseTable } from './dense.ts';
import { readSparseTable } from './sparse.ts';

export { expandWildcard } from '../convert/wildcards.ts';

const contentsByFormat: Readonly<Record<string, string>> = {
  images: 'images',
  idx: 'an array of images or labels',
  mtx: 'a Matrix Market matrix',
};

/** Ratings separated by `::`, as in MovieLens, are split at each colon. Undefined for other files. */
async function readColonRatings(session: Session, paths: readonly string[], options: ReadOptions) {
  const [probe] = await probeFiles(session, paths, { purpose: 'ratings' }).catch(() => []);
  const shape = probe?.shape;
  if (shape?.kind !== 'ratings' || String.fromCharCode(shape.delimiter) !== ':') return undefined;
  const probes = await probeFiles(session, paths, {
    purpose: 'samples',
    format: 'csv',
    delimiter: ':',
    header: shape.names.length > 0,
  });
  const fields = upTo(shape.fields);
  const columns = fields.map((at) => shape.names[at] ?? String(2 * at));
  const names = fields.map((at) => shape.names[at] ?? String(at));
  const stringColumns = findFields(names, options.stringColumns ?? [], 'stringColumns').map(
    (at) => columns[at]!,
  );
  return {
    ...(await readDenseTable(session, probes, { ...options, columns, stringColumns })),
    names,
  };
}

/** If the files that could not be probed as a table are documents, adds that to the error. */
async function explainDocuments(
  session: Session,
  paths: readonly string[],
  error: unknown,
): Promise<never> {
  if (!(error instanceof SystemError) || error.code !== 'ERR_DATA') throw error;
  const [probe] = await probeFiles(session, paths, { purpose: 'corpus' }).catch(() => []);
  if (probe === undefined || probe.format === 'csv') throw error;
  const remedy =
    "for documents, use train({ model: 'lda', data: path }), or pass a list of strings to fit";
  throw new SystemError('ERR_DATA', msg`${getMessage(error)}\n${remedy}`, { cause: error });
}

/** Reads files that were probed as a table. The session must save values. */
export async function readProbedTable(session: Session, probes: Probes, options: ReadOptions) {
  const read = probes.some(declaresTypes) ? readDeclaredTable : readDenseTable;
  const table = await read(session, probes, options);
  const absentColumns = listAbsentColumns(probes);
  if (absentColumns.length === 0 || table.origin === undefined) return table;
  return { ...table, origin: { ...table.origin, absentColumns } };
}

/** The result may have more columns than `options.columns`. @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT, ERR_ABORTED */
export function readTableFiles(
  paths: readonly string[],
  options: ReadOptions,
  host: LoadHost,
): Promise<TableContents> {
  const { format, delimiter, header } = options;
  const used = [options.columns ?? [], options.stringColumns ?? []].flat().map(String);
  const keys = { used, dropped: [], isExclusive: options.columns !== undefined };
  return withSession(host, { ...options, keys, savesValues: true }, async (session) => {
    const arrays = await chooseIdxArrays(session, paths, { format });
    const request = {
      purpose: 'samples',
      format,
      delimiter,
      header,
      scalars: options.stringColumns,
    } as const;
    const probes = await probeFiles(session, paths, {
      ...request,
      arrays: arrays === 'all' ? 'tables' : arrays,
    }).catch((error: unknown) => explainDocuments(session, paths, error));
    const [first] = probes;
    if (first.format === 'csv') {
      const isUnsplit =
        !probes.some(declaresTypes) &&
        asCsvShape(first).fields === 1 &&
        (delimiter ?? first.typed ?? session.texts.of(first.path).table) === undefined;
      const ratings = isUnsplit ? await readColonRatings(session, paths, options) : undefined;
      return ratings ?? readProbedTable(session, probes, options);
    }
    if (first.format === 'libsvm') return readSparseTable(session, probes, options);
    const rule = `${first.path}: readTable reads tables; found ${contentsByFormat[first.format] ?? first.format}`;
    throw new SystemError(
      'ERR_DATA',
      `${rule}\nuse train({ model, data: path, out }), and then load(out)`,
    );
  });
}
