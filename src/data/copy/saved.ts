// Reads the values that a conversion has saved (convert/saved-values.ts), on any host.
import { readStoredBatch } from '../columns/store.ts';
import { sliceColumn, type SimpleColumn } from '../columns/transform.ts';
import type { Session } from '../load/session.ts';
import type { Probe } from '../probe/shapes.ts';

/** For a probe with `values`. */
export function listSavedBatches({ files, world }: Session, { path, values, dataLine }: Probe) {
  const { file, names, batches } = values!;
  const fetch = async (first: number, last: number) => {
    if (file.rank === world.rank) return file.path;
    const name = `${path} (values)`;
    await files.mirror(name, batches.at(-1)!.last, file);
    return files.fetchFile(name, last, first);
  };
  return batches.map(({ rows, first, last }, i) => {
    // Of records that are lists, the first may be the header.
    const skipped = names === undefined && i === 0 ? dataLine - 1 : 0;
    const read = async () => {
      const location = { path: await fetch(first, last), at: first };
      const { columns } = readStoredBatch({ rows, bytes: last - first, location });
      return columns.map((column) => sliceColumn(column as SimpleColumn, skipped, rows));
    };
    return { rows: rows - skipped, read };
  });
}
