// Strict checks of a service's rows: each must look like a row of the training data.
import { isDate } from '../../../base/built-ins.ts';
import { findCellConverter } from '../../../data/cells/typed-values.ts';
import { readCell, matchColumnNames, type Row } from '../../../models/anywhere/cells.ts';
import {
  expandVector,
  lookUpColumn,
  toRecord,
  type VectorCache,
} from '../../../data/cells/records.ts';
import { SystemError } from '../../../base/errors.ts';
import { formatTruncatedList } from '../../../base/lists.ts';
import { findCategory, indexCategories } from '../../../data/cells/categories.ts';
import { createCellParser } from '../../../data/cells/parser.ts';
import { isMissing } from '../../../data/missing.ts';
import type { Cell } from '../../../data/convert/tables/cells.ts';
import {
  sourceColumnName,
  type FeatureColumn,
  type NumberColumn,
  type Schema,
} from '../../../engine/dataset/schema.ts';
import { limits } from '../../../base/limits.ts';
import { isList, isRecord, type toCell } from '../../../data/cells/values.ts';
import type { AnyFacts } from '../../../models/core/model/facts.ts';
import { describeReadable } from '../../../data/cells/unreadable.ts';

/** Options that validate rows before a prediction. */
export type RowChecks = {
  /** Also rejects unknown columns and categories, strings in numeric columns, and words for missing values. Default: false. */
  readonly strict?: boolean;
};

type RowCheck = (row: Row, path: string) => void;

/** Column names of a row. Nested objects are flattened as in JSON files, and so are the vectors of the `known` columns. */
function listRowColumns(
  row: object,
  { known, convert }: { readonly known: ReadonlySet<string>; readonly convert: typeof toCell },
  parents: readonly string[] = [],
): readonly string[] {
  const record = toRecord(row);
  const prefix = parents.map((parent) => `${parent}.`).join('');
  return Object.keys(record).flatMap((key) => {
    const [value, name] = [record[key], prefix + key];
    if (typeof value === 'number') return name;
    const [cell, path] = [convert(value), [...parents, key]];
    // A model may have columns that are named after wrappers of Extended JSON: `size.$numberInt`.
    if (isRecord(value) && !isRecord(cell) && !known.has(name)) {
      const wrapped = [...known].filter((column) => column.startsWith(`${name}.$`));
      if (wrapped.length > 0) return wrapped;
    }
    const vector = known.has(`${name}.0`) ? (isList(cell) ? cell : expandVector(cell)) : undefined;
    if (vector !== undefined) return Array.from(vector, (_, i) => `${name}.${i}`);
    return path.length < limits.nestingMax && isRecord(cell)
      ? listRowColumns(cell, { known, convert }, path)
      : [name];
  });
}

/** True if a string in a column of numbers, dates or truth values cannot be parsed, and is not a marker for missing values. */
export function isUnreadable(column: NumberColumn, schema: Schema, cell: Cell): boolean {
  if (typeof cell !== 'string') return false;
  const text = cell.trim();
  const isMissingCell = isMissing(text) || schema.missingValues?.includes(text) === true;
  return !isMissingCell && Number.isNaN(createCellParser(column, schema)(text));
}

/** The rule for a cell of a column; undefined if any value is allowed. */
function createCellRule(
  feature: FeatureColumn,
  schema: Schema,
): ((text: string, cell: Cell) => string | undefined) | undefined {
  if (feature.part !== undefined || feature.kind === 'words') return undefined;
  if ('categories' in feature) {
    const known = indexCategories(feature.categories);
    const examples = feature.categories.slice(0, 20).join(', ');
    return (text) => (findCategory(known, text) === undefined ? `one of ${examples}` : undefined);
  }
  // Texts such as 14:30 and 8.2 kg are valid in columns with times or units.
  const { unit, times, amounts } = feature.form ?? {};
  const isPlain = feature.kind === 'number' && (unit ?? times ?? amounts) === undefined;
  const isValid = (cell: Cell) =>
    isPlain ? typeof cell !== 'string' && !isDate(cell) : !isUnreadable(feature, schema, cell);
  return (_, cell) => (isValid(cell) ? undefined : describeReadable(feature));
}

/** A check has an index of all categories. */
const checks = new WeakMap<Schema, RowCheck>();

/** The check of a model's rows; undefined without `strict`. */
export function createRowCheck(
  { facts }: { readonly facts: AnyFacts },
  { strict = false }: RowChecks,
): RowCheck | undefined {
  const schema = facts.schema;
  if (!strict || schema === undefined) return undefined;
  if (!checks.has(schema)) checks.set(schema, createStrictCheck(schema));
  return checks.get(schema);
}

/** @throws ERR_DATA `row.city must be one of …`, from the returned function */
function createStrictCheck(schema: Schema): RowCheck {
  const { features, leftOut, label, targets = [] } = schema;
  const rules = features.map((feature) => createCellRule(feature, schema));
  const convert = findCellConverter(schema);
  const others = [...leftOut, ...targets, ...(label ? [label] : [])].map(({ name }) => name);
  const listKnown = (names: readonly string[]) => new Set([...names, ...others]);
  const ownNames = features.map(sourceColumnName);
  const ownKnown = listKnown(ownNames);
  return (row, path) => {
    const names = schema.rewritten ? matchColumnNames(row, schema) : ownNames;
    const known = schema.rewritten ? listKnown(names) : ownKnown;
    // A nested object may be null. Its columns then count as missing.
    const isNullParent = (name: string) =>
      lookUpColumn(row, name) === null && names.some((column) => column.startsWith(`${name}.`));
    const unknown = listRowColumns(row, { known, convert }).find(
      (name) => !known.has(name) && !isNullParent(name),
    );
    if (unknown !== undefined) {
      const rule = `${path}.${unknown} is not a column of the training data`;
      throw new SystemError(
        'ERR_DATA',
        `${rule}, which has ${formatTruncatedList([...known], 50)}`,
      );
    }
    const vectors: VectorCache = new Map();
    for (const [i, name] of names.entries()) {
      const cell = readCell(row, name, path, { vectors, convert });
      if (cell === null || cell === undefined || cell === '') continue;
      // Formatting a number takes longer than all of its checks.
      if (typeof cell === 'number' && Number.isFinite(cell) && features[i]!.kind === 'number')
        continue;
      const text = String(cell);
      const rule = rules[i]?.(text.normalize('NFC').trim(), cell);
      if (rule === undefined) continue;
      const actual = typeof cell === 'string' ? `"${text.slice(0, 40)}"` : text;
      throw new SystemError('ERR_DATA', `${path}.${name} must be ${rule}, got ${actual}`);
    }
  };
}
