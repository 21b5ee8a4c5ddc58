// Formats typed columns as CSV.
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { getDecimalSeparator, sourceColumnName, type Schema } from '../../engine/dataset/schema.ts';
import { formatCsvRow } from '../convert/tables/cells.ts';
import { readColumnCell } from './cells.ts';
import { readStoredBatch, type ColumnTable } from './store.ts';

function* formatBatches({ names, batches }: ColumnTable, schema: Schema | undefined) {
  const decimals = names.map((name) => {
    const column = schema?.features.find((feature) => sourceColumnName(feature) === name);
    const label = schema?.label?.name === name ? schema.label : undefined;
    return schema === undefined ? '.' : getDecimalSeparator(column ?? label, schema);
  });
  const encoder = new TextEncoder();
  const chunks = [encoder.encode(`${formatCsvRow(names)}\n`)];
  for (const stored of batches) {
    const batch = readStoredBatch(stored);
    const columns = names.map((name) => batch.columns[batch.names.indexOf(name)]);
    let lines = '';
    for (let row = 0; row < batch.rows; row++) {
      const cells = columns.map((column) => column && readColumnCell(column, row));
      lines += `${formatCsvRow(cells, decimals)}\n`;
      if (row % 64 === 63) yield;
    }
    chunks.push(encoder.encode(lines));
  }
  const text = new SharedArrayBuffer(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    new Uint8Array(text).set(chunk, offset);
    offset += chunk.length;
    yield;
  }
  return text;
}

/** `schema`: the columns of a trained model, whose decimal signs the text must have. */
export const formatTable = (
  table: ColumnTable,
  schema: Schema | undefined,
): Promise<SharedArrayBuffer> => runCooperatively(formatBatches(table, schema), undefined);
