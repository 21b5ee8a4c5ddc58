// Single cells of typed columns, for samples, messages and other slow paths.
import { formatPlainCell, type Cell } from '../convert/tables/cells.ts';
import type { Column, StringColumn } from './batch.ts';

export function readDictionaryEntry({ dictionary }: StringColumn, code: number): string {
  if (!('bytes' in dictionary)) return dictionary[code]!;
  const { bytes, offsets } = dictionary;
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return text.toString('utf8', offsets[code], offsets[code + 1]);
}

/** The cell in a row of a column. A list is the text of its items. */
export function readColumnCell(column: Column, row: number): Cell {
  switch (column.type) {
    case 'numbers':
      return column.values[row];
    case 'int64':
      return column.valid?.[row] === 0 ? null : column.values[row];
    case 'booleans':
      return column.values[row]! < 0 ? null : column.values[row] === 1;
    case 'dates':
      return new Date(column.values[row]!);
    case 'strings': {
      const code = column.codes[row]!;
      return code < 0 ? column.numbers?.[row] : readDictionaryEntry(column, code);
    }
    case 'lists': {
      const { offsets, items, valid } = column;
      if (valid?.[row] === 0) return null;
      const first = offsets[row]!;
      const format = (_: unknown, i: number) =>
        formatPlainCell(readColumnCell(items, first + i), '.');
      return Array.from({ length: offsets[row + 1]! - first }, format).join(' ');
    }
  }
}

/** Like `readColumnCell`, but an instant is a text with its zone, which the text of a Date lacks. */
export function readZonedCell(column: Column, row: number): Cell {
  const cell = readColumnCell(column, row);
  return column.type === 'dates' && column.isInstant ? (cell as Date).toJSON() : cell;
}
