// Gives the cells of a file that was converted to text their types back. A workbook's conversion has marked each cell that
// was no string, and that of a NumPy file has listed the types of its columns.
import {
  classifyLiteral,
  dateKinds,
  type ExactField,
  type ExactType,
} from '../cells/exact-values.ts';
import { PLAIN_NUMBER } from '../cells/numbers.ts';
import { readBlock } from '../convert/saved-text.ts';
import { stripLiteralMarks } from '../convert/tables/json-text.ts';
import type { Probe } from '../probe/shapes.ts';
import { toStringFields } from './exact-table.ts';

const DATE = /^\ufdd1\d{4}-\d\d-\d\d( \d\d:\d\d:\d\d(\.\d{1,3})?)?$/;

function toLiteral(cell: string): string {
  const text = stripLiteralMarks(cell);
  if (text === cell) return JSON.stringify(text);
  if (PLAIN_NUMBER.test(text)) return String(Number(text));
  return /^(TRUE|FALSE)$/.test(text) ? text.toLowerCase() : JSON.stringify(text.replace(' ', 'T'));
}

function classifyCell(cell: string): number {
  const [date, time] = DATE.exec(cell) ?? [];
  return date
    ? dateKinds[time ? 'timestamp' : 'date']
    : classifyLiteral(cell ? toLiteral(cell) : null);
}

/** The kinds of literals in each column of a workbook. Its saved text must be on this host. */
function scanColumns({ savedText, dataLine }: Probe, count: number): Int32Array {
  const kinds = new Int32Array(count);
  let number = 0;
  for (const block of savedText!.blocks) {
    for (const line of readBlock(savedText!.file.path, block).split('\n').slice(0, -1)) {
      if (++number < dataLine || line === '') continue;
      (JSON.parse(line) as string[]).forEach((cell, at) => (kinds[at]! |= classifyCell(cell)));
    }
  }
  return kinds;
}

/** The fields of a table of text. `scans`: those of a workbook say which kinds of values they hold. */
export function listTextFields(
  probe: Probe,
  headings: readonly string[],
  scans: boolean,
): readonly ExactField[] {
  const { savedText, arrayTypes } = probe;
  if (savedText?.isMarked) {
    const kinds = scans ? scanColumns(probe, headings.length) : [];
    return headings.map((name, at) => ({ name, type: { kind: 'literal', holds: kinds[at] ?? 0 } }));
  }
  // A layout has saved text, and other columns than the arrays.
  return toStringFields(headings).map((field, at) => {
    const type = savedText ? undefined : arrayTypes?.[at];
    return type && /^(boolean|integer|float)$/.test(type.kind) ? { ...field, type } : field;
  });
}

/** The exact value of a cell in a field of `listTextFields`. */
export function parseTextCell(cell: string | null, type: ExactType): unknown {
  if (cell === null || type.kind === 'string') return cell;
  if (type.kind === 'literal') return cell === '' ? null : toLiteral(cell);
  if (type.kind === 'boolean') return cell === 'true';
  return type.kind === 'integer' && type.bits === 64 ? BigInt(cell) : Number(cell);
}
