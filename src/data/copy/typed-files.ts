// Opens Parquet, Arrow and NumPy files as exact tables.
import type { RemoteFiles } from '../../base/files/address.ts';
import {
  openBuffered,
  openBytes,
  type ByteReader,
  type SparseFile,
} from '../../base/files/bytes.ts';
import type { RowChunk } from '../columns/source.ts';
import { toDamagedFileError } from '../convert/errors.ts';
import { statFileSize } from '../load/file-resolver.ts';
import { matchSignature } from '../convert/signatures.ts';
import { runOnSparseFile } from '#node/data/load/sparse-probes';
import type { ExactRows, ExactTable } from './exact-table.ts';

/** `path`: the name in messages. `format`: by default, the first bytes tell it. */
type TypedFile = {
  readonly path: string;
  readonly place: string | SparseFile;
  readonly format?: string;
};

const HEAD_BYTES = 512;

async function openTable(
  { path, format }: TypedFile,
  file: ByteReader,
): Promise<ExactTable | undefined> {
  const kind = format ?? matchSignature(file.read(0, HEAD_BYTES));
  if (kind === 'parquet') return (await import('./parquet.ts')).openExactParquet({ path, file });
  if (kind === 'npy') return (await import('./npy.ts')).openExactNpy({ path, file });
  return kind === 'arrow' ? (await import('./arrow.ts')).openExactArrow({ path, file }) : undefined;
}

type FileSchema = Pick<ExactTable, 'fields' | 'isEmpty'>;

/** Undefined for a file of another format. @throws ERR_DATA for a damaged file */
export async function readSchema(source: TypedFile): Promise<FileSchema | undefined> {
  const file = openBytes(source.place);
  try {
    const table = file.size === 0 ? { fields: [], isEmpty: true } : await openTable(source, file);
    return table && { fields: table.fields, isEmpty: table.isEmpty === true };
  } catch (error) {
    throw toDamagedFileError(source.path, error);
  } finally {
    file.close();
  }
}

/** Like `readSchema`, for a file that may be remote or absent. Only its two ends are fetched. */
export async function fetchSchema(
  path: string,
  remote: RemoteFiles | undefined,
): Promise<FileSchema | undefined> {
  const file = remote?.get(path);
  if (file === undefined)
    return typeof (await statFileSize(path)) === 'number'
      ? readSchema({ path, place: path })
      : undefined;
  // A read beyond the fetched bytes fails, and is repeated.
  const [result] = await runOnSparseFile(file, 0, (place) =>
    Promise.allSettled([readSchema({ path, place })]),
  );
  if (result.status === 'rejected') throw result.reason;
  return result.value;
}

/** Reads a chunk, or the whole file. @throws ERR_DATA for a damaged file */
export async function* readTypedRows(
  source: TypedFile,
  columns: readonly number[],
  chunk?: RowChunk,
): AsyncGenerator<ExactRows> {
  const file = openBuffered(source.place);
  try {
    const table = (await openTable(source, file))!;
    for (const rows of chunk ? [chunk] : table.listChunks()) yield* table.read(rows, columns);
  } catch (error) {
    throw toDamagedFileError(source.path, error);
  } finally {
    file.close();
  }
}
