// Records and lists as rows of a table.
import { stripKeyMarks } from './json-text.ts';
import type { Cell } from './cells.ts';
import type { MergedColumns } from './columns.ts';
import type { LoadNote } from '../../tasks.ts';

const isNumber = (value: unknown) =>
  typeof value === 'number' || typeof value === 'bigint' || value === null;

function stringifyItem(item: unknown): string {
  if (typeof item === 'string') return item;
  return JSON.stringify(item, (_, value: unknown) => {
    return typeof value === 'bigint' ? String(value) : value;
  });
}

/**
 * Passes the cells of a value to `put`. An object or a list of numbers gets one column per member (`size.width`,
 * `x.0`). Any other list becomes one text, joined with `between`.
 */
export function flattenValue(
  name: string,
  value: unknown,
  put: (column: string, cell: Cell) => void,
  between = ' ',
): void {
  if (typeof value !== 'object' || value === null || value instanceof Date) {
    put(name, value as Cell);
    return;
  }
  const list = ArrayBuffer.isView(value) ? [...(value as Float64Array)] : value;
  if (Array.isArray(list) && !list.every(isNumber)) {
    put(name, list.map(stringifyItem).join(between));
    return;
  }
  const members = Object.entries(list);
  // brain.js examples give their class as {"output": {"black": 1}}.
  const [[only, share] = ['', 0], ...others] = members;
  if (name === 'output' && share === 1 && others.length === 0 && !Array.isArray(list)) {
    put(name, stripKeyMarks(only));
    return;
  }
  for (const [key, item] of members) {
    flattenValue(name === '' ? key : `${name}.${key}`, item, put, between);
  }
}

/** Warns if the last column, the default label, is ambiguous because the records order their keys differently. */
export function warnOfAmbiguousLabel(
  path: string,
  { names, rival }: MergedColumns,
): readonly LoadNote[] {
  if (rival === undefined) return [];
  const [last, other] = [names.at(-1) ?? '', rival].map((name) => `"${name}"`);
  const text = `${path}: the records order their keys differently: using ${last} as the last column, not ${other}`;
  return [{ text: `${text}; choose the target with --label`, doubt: true }];
}
