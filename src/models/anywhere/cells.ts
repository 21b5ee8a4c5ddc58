// A row as a program passes it: an object that maps column names to cells.
import { configError } from '../../base/errors.ts';
import type { Cell } from '../../data/convert/tables/cells.ts';
import { unwrapText } from '../../data/convert/tables/extended-json.ts';
import { isMissing } from '../../data/missing.ts';
import { findRewritten } from '../../data/table/rewritten-names.ts';
import { sourceColumnName, type Schema } from '../../engine/dataset/schema.ts';

/** Cells, keyed by column name. */
export type Row = { readonly [column: string]: Cell };

/** True if a row is an array, a typed array, or array-like. */
export function isNumberArray(row: object): row is ArrayLike<number> {
  return Array.isArray(row) || ArrayBuffer.isView(row) || ('length' in row && '0' in row);
}

function isCell(cell: unknown): cell is Cell {
  if (typeof cell === 'object') return cell === null || cell instanceof Date;
  return typeof cell !== 'function' && typeof cell !== 'symbol';
}

/** True if a row has a column; inherited properties, such as `constructor`, do not count. */
export const hasCell = (row: Row, name: string): boolean =>
  name in row && (!(name in Object.prototype) || Object.hasOwn(row, name));

/** True if a cell is a nested plain object, as in JSON. Its members are columns such as `size.width`. */
export function isRecord(cell: unknown): cell is Row {
  if (typeof cell !== 'object' || cell === null) return false;
  const prototype: unknown = Object.getPrototypeOf(cell);
  return prototype === Object.prototype || prototype === null;
}

/**
 * Looks up a column in the row, or by a dotted name in its nested objects. Returns undefined if the row lacks the
 * column, and null if the enclosing object is null.
 */
export function lookUpColumn(row: Row, name: string): unknown {
  if (hasCell(row, name)) return row[name];
  for (let dot = name.indexOf('.'); dot > 0; dot = name.indexOf('.', dot + 1)) {
    const parentName = name.slice(0, dot);
    const record: unknown = hasCell(row, parentName) ? row[parentName] : undefined;
    if (record === null) return null;
    const value = isRecord(record) ? lookUpColumn(record, name.slice(dot + 1)) : undefined;
    if (value !== undefined) return value;
  }
  return undefined;
}

/**
 * A cell of a row; undefined if the row lacks the column. `rowName`: name of the row in messages.
 * @throws ERR_CONFIG for a value that is not a valid cell
 */
export function readCell(row: Row, name: string, rowName: string): Cell {
  const cell = lookUpColumn(row, name);
  if (isCell(cell)) return cell;
  const text = isRecord(cell) && unwrapText(cell);
  if (text) return text;
  const rule = `${rowName}.${name} must be a text, a number, true, false, a Date or null`;
  throw configError(rule, cell);
}

/**
 * Finds the row's key for each of the model's columns. Key and column name can differ for a converted model, since the
 * library that trained it may have renamed the columns.
 */
export function matchColumnNames(row: Row, { features, rewritten }: Schema): readonly string[] {
  const modelNames = features.map(sourceColumnName);
  if (!rewritten || modelNames.every((name) => name in row)) return modelNames;
  const names = Object.keys(row);
  const exactMatches = modelNames.map((name) => names.indexOf(name));
  const { places, doubt } = findRewritten(modelNames, names, exactMatches);
  if (doubt !== undefined) throw configError(`${doubt}; name it as the model does`, names.join());
  return modelNames.map((name, i) => names[places[i]!] ?? name);
}

/** True if a cell has a category that the training data did not have. False for missing cells. */
export function isUnknownCategory(categories: readonly string[], cell: Cell): boolean {
  const text = String(cell ?? '')
    .normalize('NFC')
    .trim();
  return !isMissing(text) && !categories.includes(text);
}
