// Formats typed columns as CSV.
import { upTo } from '../../base/lists.ts';
import { formatCsvRow } from '../convert/tables/cells.ts';
import { readColumnCell } from './cells.ts';
import { readStoredBatch, type ColumnTable } from './store.ts';

export function formatTable({ names, batches }: ColumnTable): SharedArrayBuffer {
  const lines = batches.map(readStoredBatch).flatMap((batch) => {
    const columns = names.map((name) => batch.columns[batch.names.indexOf(name)]);
    return upTo(batch.rows).map((row) =>
      formatCsvRow(columns.map((column) => column && readColumnCell(column, row))),
    );
  });
  const bytes = new TextEncoder().encode(`${[formatCsvRow(names), ...lines].join('\n')}\n`);
  const text = new SharedArrayBuffer(bytes.length);
  new Uint8Array(text).set(bytes);
  return text;
}
