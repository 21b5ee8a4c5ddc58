// A row as a program passes it: an object that maps column names to cells.
import { configError, formatExcerpt, SystemError } from '../../base/errors.ts';
import type { Cell } from '../../data/convert/tables/cells.ts';
import { findCategory, indexCategories } from '../../data/cells/categories.ts';
import { expandVector, lookUpColumn, type LookupContext } from '../../data/cells/records.ts';
import {
  formatListCell,
  invalidCellError,
  isCell,
  isList,
  toCell,
} from '../../data/cells/values.ts';
import { isMissing } from '../../data/missing.ts';
import { findRewritten } from '../../data/table/rewritten-names.ts';
import { sourceColumnName, type FeatureColumn, type Schema } from '../../engine/dataset/schema.ts';
import { describeList, type FixedList } from '../../engine/dataset/vector-columns.ts';

/** A row of a table: values by column name. */
export type Row = { readonly [column: string]: Cell };

/** True if a row is an array, a typed array, or array-like. */
export function isNumberArray(row: object): row is ArrayLike<number> {
  return Array.isArray(row) || ArrayBuffer.isView(row) || ('length' in row && '0' in row);
}

/** False for a column that holds a single number, date or truth value. */
export const takesLists = ({ kind, part }: FeatureColumn): boolean =>
  part !== undefined || !['number', 'date', 'truth'].includes(kind);

/** `feature`: the model's feature that the cell is for. */
type CellContext = LookupContext & { readonly feature?: FeatureColumn };

/**
 * A cell of a row; undefined if the row lacks the column. `rowName`: name of the row in messages.
 * @throws ERR_CONFIG for a value that is not a valid cell
 */
export function readCell(row: Row, name: string, rowName: string, context: CellContext = {}): Cell {
  const { feature, convert = toCell } = context;
  const cell = lookUpColumn(row, name, context);
  if (isCell(cell)) return cell;
  if (isList(cell) && (!feature || takesLists(feature)))
    return formatListCell(Array.from(cell, convert));
  throw invalidCellError(`${rowName}.${name}`, cell);
}

/** @throws ERR_DATA for a list that is too long. Unless it may have gaps, also for a short one, a gap, or another value. */
export function checkList(row: Row, list: FixedList, context: LookupContext): void {
  const [{ name, length, gaps = 'any' }, { vectors, convert = toCell }] = [list, context];
  const value = lookUpColumn(row, name, context);
  const items = value === null || value === '' ? [] : isList(value) ? value : expandVector(value);
  const refuse = (found: string | number) => {
    throw new SystemError('ERR_DATA', `row.${name} ${describeList(list)}, got ${found}`);
  };
  if (items && typeof value === 'string' && value) vectors?.set(value, items as unknown[]);
  if (items && items.length > length) refuse(items.length);
  if (gaps === 'any') return;
  if (items === undefined)
    return isCell(value) && value !== undefined ? refuse(formatExcerpt(value)) : undefined;
  if (items.length === 0) return gaps === 'none' ? refuse('null') : undefined;
  if (items.length < length) refuse(items.length);
  for (let j = 0; j < length; j++) {
    if (Number.isFinite(items[j])) continue;
    const item = convert(items[j]);
    if (!Number.isFinite(Number(String(item) || NaN)))
      refuse(`${formatExcerpt(item)} at position ${j}`);
  }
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
  const { positions, warning } = findRewritten(modelNames, names, exactMatches);
  if (warning !== undefined)
    throw configError(`${warning}; rename it to match the model`, names.join());
  return modelNames.map((name, i) => names[positions[i]!] ?? name);
}

/** Returns a test for a cell whose category the training data did not have. It is false for missing cells. */
export function createUnknownCategoryTest(categories: readonly string[]): (cell: Cell) => boolean {
  const known = indexCategories(categories);
  return (cell) => {
    const text = String(cell ?? '')
      .normalize('NFC')
      .trim();
    return !isMissing(text) && findCategory(known, text) === undefined;
  };
}
