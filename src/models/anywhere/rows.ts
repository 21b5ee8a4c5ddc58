// Encodes a row as a feature vector, using the schema saved with the model. A cell means the same as in
// a file: src/data/table/plan.ts gives the kernels the same rules.
import { isDate } from '../../base/built-ins.ts';
import { findCellConverter } from '../../data/cells/typed-values.ts';
import { configError, SystemError } from '../../base/errors.ts';
import { findCategory, indexCategories } from '../../data/cells/categories.ts';
import { createCellParser, type CellParser } from '../../data/cells/parser.ts';
import { createRounder } from '../../data/cells/thresholds.ts';
import { trimInvisible } from '../../data/cells/to-ascii.ts';
import { resolveDate } from '../../data/cells/zones.ts';
import { isMissing } from '../../data/missing.ts';
import { formatPlainCell, type Cell } from '../../data/convert/tables/cells.ts';
import { listCodeSpellings } from '../../data/table/codes.ts';
import {
  mayBeAbsent,
  sourceColumnName,
  getDecimalSeparator,
  getImputedValue,
  type CategoryColumn,
  type CodeColumn,
  type FeatureColumn,
  type NumberColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import { listFixedLists } from '../../engine/dataset/vector-columns.ts';
import { checkList, readCell, matchColumnNames, type Row } from './cells.ts';
import { isMostlyZero, sortColumns, type EncodedRow } from '../core/predict/sparse-row.ts';
import { createWordEncoder } from './words.ts';
import { subtractOffset } from '../../data/cells/numbers.ts';
import { findRespelledKey } from '../../data/cells/records.ts';
import {
  describeReadable,
  isKnownMissing,
  knowsStrays,
  parsesCells,
} from '../../data/cells/unreadable.ts';

type Cells = (Float32Array | Float64Array) & EncodedRow;

/**
 * Encodes a cell into the feature vector `x`, and adds the columns that it sets to `written`. `since`: the start date, if
 * the feature is a date difference.
 */
type CellWriter = (cell: Cell, x: Cells, written: number[], since: Cell) => void;

type NumericColumn = NumberColumn | CodeColumn;

type TextRules = {
  /** Converts a cell to the trimmed text that a file parser would see. */
  readonly toText: (cell: Cell) => string;
  readonly codes: ReadonlySet<string>;
};

function setOne(x: Cells, written: number[], column: number): void {
  x[column] = 1;
  written.push(column);
}

function createNumberWriter(
  feature: NumericColumn,
  schema: Schema,
  { toText, codes }: TextRules,
): CellWriter {
  const { kind, name, to, missing, part } = feature;
  const mean = getImputedValue(feature);
  const { offset, thresholds } = feature as NumberColumn;
  const { otherCode = NaN } = feature as CodeColumn;
  const round = thresholds && createRounder(thresholds);
  const read = createCellParser(feature, schema);
  const other =
    part?.of === 'days' && schema.features.find((candidate) => candidate.name === part.since);
  const readSince = other ? createCellParser(other as NumberColumn, schema) : read;
  const isPlain = kind === 'number' && part === undefined && schema.missingValues === undefined;
  const parseCell = (cell: Cell, read: CellParser) => {
    const text = toText(cell);
    const isEmpty = text === '' || codes.has(text) || (part !== undefined && isMissing(text));
    if (isEmpty) return NaN;
    const value = read(text);
    return Number.isNaN(value) && !isMissing(text) ? otherCode : value;
  };
  const checked = parsesCells(feature) && knowsStrays(schema, feature) && feature;
  const checkMissing = (cell: Cell) => {
    const text = kind === 'number' && typeof cell === 'number' ? `${cell}` : toText(cell);
    if (!checked || codes.has(text) || isKnownMissing(checked, text)) return;
    const rule = `row.${sourceColumnName(checked)} must be ${describeReadable(checked)}, or null`;
    throw new SystemError('ERR_DATA', `${rule}, got ${JSON.stringify(text.slice(0, 40))}`);
  };
  return (cell, x, written, since) => {
    let value = Number(cell);
    if (!isPlain || typeof cell !== 'number' || !Number.isFinite(cell)) {
      value = parseCell(cell, read) - (other ? parseCell(since, readSince) : 0);
    }
    if (offset !== undefined) value = subtractOffset(value, offset, toText(cell));
    if (round) value = round(cell === Infinity || cell === -Infinity ? cell : value);
    const isFilled = !Number.isNaN(value);
    if (!isFilled) checkMissing(cell);
    if (!isFilled && 'unimputed' in feature)
      throw new SystemError(
        'ERR_DATA',
        `row.${name} needs a number, since the imported model has no imputer`,
      );
    x[to] = isFilled ? value : mean;
    written.push(to);
    if (!isFilled && missing !== undefined) setOne(x, written, missing);
    if (Math.abs(Math.fround(x[to])) === Infinity) {
      const rule = `row.${name} is beyond the range of 32-bit floats`;
      throw new SystemError('ERR_DATA', `${rule}, got ${String(cell)}`);
    }
  };
}

function createCategoryWriter(
  { categories, to, missing }: CategoryColumn,
  _: Schema,
  { toText, codes }: TextRules,
): CellWriter {
  const indices = indexCategories(categories);
  return (cell, x, written) => {
    const text = indices.has(cell as string) ? (cell as string) : toText(cell);
    const index = codes.has(text) ? undefined : findCategory(indices, text);
    if (index !== undefined) setOne(x, written, to + index);
    else if (missing !== undefined && (isMissing(text) || codes.has(text)))
      setOne(x, written, missing);
  };
}

/** One-hot encodes a part of a date. */
function createDatePartWriter(
  feature: CategoryColumn,
  schema: Schema,
  { toText }: TextRules,
): CellWriter {
  const read = createCellParser(feature, schema);
  return (cell, x, written) => {
    const value = read(toText(cell));
    if (!Number.isNaN(value)) setOne(x, written, feature.to + value);
  };
}

function createCellWriter(feature: FeatureColumn, schema: Schema): CellWriter {
  const decimal = getDecimalSeparator(feature, schema);
  const codes = new Set(schema.missingValues?.flatMap(listCodeSpellings));
  const texts = { codes, toText: (cell: Cell) => trimInvisible(formatPlainCell(cell, decimal)) };
  if (feature.kind === 'category') {
    return (feature.part ? createDatePartWriter : createCategoryWriter)(feature, schema, texts);
  }
  if (feature.kind !== 'words') return createNumberWriter(feature, schema, texts);
  const write = createWordEncoder(feature);
  return (cell, x, written) => write(texts.toText(cell), x, written);
}

/**
 * `hasRemainders`: the result is a Float64Array. `isTransient`: it is valid only until the next call. A row of mostly
 * zeros then takes no time for them.
 */
export function createRowEncoder(
  schema: Schema,
  columns: number,
  { hasRemainders = false, isTransient = false } = {},
): (row: Row) => Cells {
  const { features, rewritten } = schema;
  const writers = features.map((feature) => createCellWriter(feature, schema));
  const sourceNames = features.map(sourceColumnName);
  const since = features.map(({ part }) => (part?.of === 'days' ? part.since : undefined));
  const convert = findCellConverter(schema);
  const hasVectors = sourceNames.some((name) => name.endsWith('.0'));
  const dateForms = new Map(
    features.flatMap((feature) => (feature.kind === 'date' ? [[feature.name, feature.form]] : [])),
  );
  const resolve = (cell: Cell, name: string) =>
    isDate(cell) ? resolveDate(cell, dateForms.get(name)) : cell;
  const lists = hasVectors ? listFixedLists(schema) : [];
  const isSparse = isTransient && isMostlyZero(features.length, columns);
  let spare: Cells | undefined;
  return (row) => {
    const names = rewritten ? matchColumnNames(row, schema) : sourceNames;
    const x: Cells = spare ?? new (hasRemainders ? Float64Array : Float32Array)(columns);
    const written: number[] = [];
    // An error leaves `x` half written.
    spare = undefined;
    for (const column of x.nonzeros ?? []) x[column] = 0;
    const vectors = hasVectors ? new Map() : undefined;
    for (const list of lists) checkList(row, list, { vectors, convert });
    for (let i = 0; i < writers.length; i++) {
      const name = names[i]!;
      let cell = readCell(row, name, 'row', { vectors, convert, feature: features[i]! });
      if (cell === undefined) {
        const key = findRespelledKey(row, name);
        if (key !== undefined) cell = readCell(row, key, 'row', { convert });
        else if (!mayBeAbsent(features[i]!)) {
          const rule = `the row must have "${name}" (use null for a missing value)`;
          throw configError(rule, Object.keys(row).slice(0, 20).join());
        }
      }
      const other = since[i];
      const start =
        other === undefined ? other : resolve(readCell(row, other, 'row', { convert }), other);
      writers[i]!(resolve(cell, sourceNames[i]!), x, written, start);
    }
    if (isSparse) [spare, x.nonzeros] = [x, sortColumns(written)];
    return x;
  };
}
