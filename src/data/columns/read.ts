// Opens a typed table on a loader thread, and reads a chunk of it as the fields of the table.
import { nameTagColumn, selectListCells } from '../cells/integer-tags.ts';
import { openBuffered, type ByteSource, type SparseFile } from '../../base/files/bytes.ts';
import { toDamagedFileError } from '../convert/errors.ts';
import type { ColumnReader, RowChunk, TypedSource } from './source.ts';
import { readStoredBatch } from './store.ts';
import { resolveColumn } from './taken.ts';
import { repeatText, simplifyColumn, sliceColumn, type SimpleColumn } from './transform.ts';

/** Some rows of a table. Unused fields are undefined. */
export type FieldRows = {
  readonly rows: number;
  readonly fields: readonly (SimpleColumn | undefined)[];
};

function createBatchReader(names: readonly string[]): ColumnReader {
  const listCells = selectListCells(names);
  return {
    headings: names,
    width: names.length,
    isTable: () => true,
    describe: () => ({ names, chunks: [], textBytes: 0 }),
    *read({ first, last, stored }, isUsed) {
      const batch = readStoredBatch(stored!);
      const byName = new Map(batch.names.map((name, i) => [name, batch.columns[i]]));
      const [from, to] = [first - stored!.first, last - stored!.first];
      const columns = names.map((name, i) => {
        const tags = listCells.has(name) ? byName.get(nameTagColumn(name)) : undefined;
        const column = isUsed(i) ? (tags ?? byName.get(name)) : undefined;
        return column && sliceColumn(simplifyColumn(resolveColumn(column)), from, to);
      });
      yield { rows: last - first, columns };
    },
  };
}

/** Runs `use` with the reader of a table. `path`: its name in messages. @throws ERR_DATA for a damaged file */
export async function withColumnReader<R>(
  { path, place }: { readonly path: string; readonly place: ByteSource | SparseFile },
  {
    format,
    names,
    owners,
    keepsWrappers,
    knownColumns,
    legacyTypes,
    purpose = 'samples',
  }: TypedSource,
  use: (reader: ColumnReader, fileBytes: number) => Promise<R>,
): Promise<R> {
  if (format === 'batches') return use(createBatchReader(names!), 0);
  const { openColumnFile } = await import('#node-lazy/data/convert/convert');
  const file = openBuffered(place);
  try {
    return await use(
      await openColumnFile(format, {
        path,
        file,
        names,
        owners,
        keepsWrappers,
        knownColumns,
        legacyTypes,
        purpose,
      }),
      file.size,
    );
  } catch (error) {
    throw toDamagedFileError(path, error);
  } finally {
    file.close();
  }
}

export async function* readFields(
  reader: ColumnReader,
  { sources, chunk }: Pick<TypedSource, 'sources'> & { readonly chunk: RowChunk },
  isUsed: (field: number) => boolean,
): AsyncGenerator<FieldRows> {
  const origins = sources?.map(({ from }) => from) ?? [...Array(reader.width).keys()];
  const used = new Set(origins.filter((_, field) => isUsed(field)));
  for await (const { rows, columns } of reader.read(chunk, (column) => used.has(column))) {
    const fields = origins.map((from, field) => {
      if (!isUsed(field)) return undefined;
      if (typeof from === 'string') return repeatText(from, rows);
      return simplifyColumn(columns[from] ?? repeatText('', rows));
    });
    yield { rows, fields };
  }
}
