// Reads the values that a conversion has saved (convert/saved-values.ts), on any host.
import type { Range } from '../../base/ranges.ts';
import type { SavedValues } from '../columns/source.ts';
import { readStoredBatch } from '../columns/store.ts';
import { resolveColumn } from '../columns/taken.ts';
import { sliceColumn, type SimpleColumn } from '../columns/transform.ts';
import type { Session } from '../load/session.ts';
import type { Probe } from '../probe/shapes.ts';

/** A temporary file of some host. `name` stands for it on other hosts. */
type SavedFile = {
  readonly name: string;
  readonly file: SavedValues['file'];
  readonly parts: readonly Range[];
};

/** Returns the path of a local file that has the bytes [first, last) of a saved one. */
export async function fetchSavedBytes(
  { files, world }: Session,
  { name, file, parts }: SavedFile,
  { first, last }: Range,
): Promise<string> {
  if (file.rank === world.rank) return file.path;
  await files.mirror(name, parts.at(-1)!.last, file);
  return files.fetchFile(name, last, first);
}

/** For a probe with `values`. */
export function listSavedBatches(session: Session, { path, values, dataLine }: Probe) {
  const { file, names, batches } = values!;
  const saved = { name: `${path} (values)`, file, parts: batches };
  return batches.map(({ rows, first, last }, i) => {
    // Of records that are lists, the first may be the header.
    const skipped = names === undefined && i === 0 ? dataLine - 1 : 0;
    const read = async () => {
      const location = { path: await fetchSavedBytes(session, saved, { first, last }), at: first };
      const columns = readStoredBatch({ rows, bytes: last - first, location }).columns.map(
        resolveColumn,
      );
      return columns.map((column) => sliceColumn(column as SimpleColumn, skipped, rows));
    };
    return { rows: rows - skipped, read };
  });
}
