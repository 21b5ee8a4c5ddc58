// Reads the exact values of the columns of an Arrow file.
import { measureValue } from '../../base/files/batch-bytes.ts';
import { limits } from '../../base/limits.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { describeArrowField, hasItems, typeIds, type ArrowField } from '../cells/arrow-types.ts';
import { createArrowReader, type FindConverter } from '../cells/arrow-values.ts';
import type { ExactField, ExactType } from '../cells/exact-values.ts';
import { countBatchRows, type ColumnFile } from '../columns/source.ts';
import { readLayout } from '../convert/tables/arrow-messages.ts';
import { checkSchema, listChunks, readBatches } from '../convert/tables/arrow.ts';
import type { ExactTable } from './exact-table.ts';

function describeType(field: ArrowField): ExactType {
  const type = field.type.dictionary ?? field.type;
  const { typeId, children } = type;
  if (typeId === typeIds.null) return { kind: 'null' };
  if (typeId === typeIds.runEndEncoded) return describeType(children![1]!);
  if (typeId === typeIds.struct) return { kind: 'struct', fields: children!.map(describeField) };
  if (hasItems(type) && typeId !== typeIds.map)
    return { kind: 'list', item: describeType(children![0]!) };
  return describeArrowField(field);
}

const describeField = (field: ArrowField): ExactField => ({
  name: field.name ?? '',
  type: describeType(field),
});

const findConverter: FindConverter = (type) => {
  if (type.kind === 'decimal') return (value) => BigInt(value as number);
  return type.kind === 'date' && type.unit === 'ms'
    ? (value) => Math.floor(Number(value) / DAY_MS)
    : undefined;
};

export function openExactArrow({ path, file }: ColumnFile): ExactTable {
  const layout = readLayout(file);
  const { schema } = layout;
  checkSchema(path, schema);
  return {
    fields: schema.fields.map(describeField),
    listChunks: () => listChunks(layout.listMessages()),
    *read(chunk, columns) {
      const step = countBatchRows(columns.length + 1);
      for (const { batch, ...range } of readBatches({ path, file, schema }, chunk)) {
        const readers = columns.map((column) => createArrowReader(batch(column), findConverter));
        for (let row = range.first; row < range.last;) {
          const [first, last] = [row, Math.min(row + step, range.last)];
          const values = readers.map((): unknown[] => []);
          for (let bytes = 0; row < last && bytes < limits.outputBatchBytes; row++) {
            for (let i = 0; i < readers.length; i++) {
              const value = readers[i]!(row);
              values[i]!.push(value);
              bytes += measureValue(value);
            }
          }
          yield { rows: row - first, columns: values };
        }
      }
    },
  };
}
