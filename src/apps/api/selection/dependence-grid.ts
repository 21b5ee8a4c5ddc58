// The values that partial dependence gives a feature. They follow the column type that the model uses, whatever the type of the
// cells: '4.5' may be a number, and 17 a category.
import { isDate } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';
import { upTo, lowerBound } from '../../../base/lists.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import { interpolateQuantile } from '../../../base/weighted-quantile.ts';
import { createCellParser } from '../../../data/cells/parser.ts';
import { toNumber } from '../../../data/cells/values.ts';
import { listCodeSpellings } from '../../../data/table/codes.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { checkCount } from '../fitted/explain-request.ts';
import { findFitted, type Fitted } from '../fitted/fitted.ts';
import { isMissing } from '../inputs/labels.ts';
import { fittedSteps, PipelineModel } from '../pipelines/pipeline-model.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { sortInSteps } from '../../../base/sort-in-steps.ts';

export type GridValue = number | string | boolean | Date;

export type GridOptions = {
  /** Most values of a feature's grid. A feature with fewer distinct values gets those. Default: 100, or all categories. */
  readonly gridResolution?: number;
  /** The quantiles at which a grid begins and ends. Default: `[0.05, 0.95]`. */
  readonly percentiles?: readonly [low: number, high: number];
};

/** `place`: the name of a table's column, or the index of a matrix's. */
type Column = {
  readonly model: object;
  readonly place: string | number;
  readonly cells: readonly unknown[];
};

/** `read`: the number that a cell stands for, or the index of its category; NaN if it has none. */
type ColumnType = {
  readonly kind: 'number' | 'date' | 'category' | 'other';
  readonly read: (cell: GridValue) => number;
  /** Dates without a time of day. */
  readonly isCalendar?: boolean;
};

/** The part of a model, pipeline or search that reads the rows. Undefined if it is the user's own. */
function findReader(model: object): Fitted | undefined {
  if (model instanceof PipelineModel)
    return findReader(fittedSteps.get(model)?.[0]![1] ?? model.step);
  const { bestEstimator } = model as { readonly bestEstimator?: object };
  return bestEstimator ? findReader(bestEstimator) : findFitted(model);
}

function findSchemaType(schema: Schema, place: Column['place']): ColumnType | undefined {
  const feature = schema.features.find(({ name, to, kind }) =>
    typeof place === 'string' ? name === place : to === place && kind === 'code',
  );
  if (feature === undefined || feature.kind === 'words' || feature.part) return undefined;
  const { kind } = feature;
  const parse = createCellParser(feature, schema);
  const isNumeric = kind === 'number' || kind === 'date';
  return {
    kind: isNumeric ? kind : 'category',
    read: (cell) =>
      isNumeric && typeof cell !== 'string' ? Number(cell) : parse(String(cell).trim()),
    isCalendar: kind === 'date' && feature.form?.calendar === true,
  };
}

/** Without a schema the cells decide. The library's own steps, such as scalers, also take numbers as strings. */
function inferType(cells: readonly GridValue[], isBuiltIn: boolean): ColumnType {
  if (cells.every((cell) => isDate(cell))) return { kind: 'date', read: Number };
  const isNumber = (cell: GridValue) =>
    typeof cell === 'number' ||
    (isBuiltIn && typeof cell !== 'boolean' && !Number.isNaN(toNumber(cell)));
  return cells.every(isNumber)
    ? { kind: 'number', read: toNumber }
    : { kind: 'other', read: () => NaN };
}

/** One cell for each category, in ascending order. */
function listCategories(cells: readonly GridValue[], { read }: ColumnType): GridValue[] {
  const toKey = (cell: GridValue) => (Number.isNaN(read(cell)) ? String(cell) : read(cell));
  const distinct = [...new Map([...new Set(cells)].map((cell) => [toKey(cell), cell])).values()];
  const areNumbers = distinct.every((cell) => !Number.isNaN(toNumber(cell)));
  return distinct.sort((a, b) =>
    areNumbers ? toNumber(a) - toNumber(b) : String(a) < String(b) ? -1 : 1,
  );
}

/** The distinct numbers if they are few, or else evenly spaced ones. */
function spaceNumbers(sorted: Float64Array, count: number, [low, high]: readonly number[]) {
  const distinct = new Set<number>();
  for (let i = 0; i < sorted.length && distinct.size < count; i++) distinct.add(sorted[i]!);
  if (distinct.size < count) return [...distinct];
  const ranks = { count: sorted.length, at: (rank: number) => sorted[rank]! };
  const [first, last] = [interpolateQuantile(ranks, low!), interpolateQuantile(ranks, high!)];
  return upTo(count).map((i) => first + ((last - first) * i) / Math.max(1, count - 1));
}

/** @throws ERR_CONFIG for invalid options, and for more categories than `gridResolution` */
export function* createGrid(
  { model, place, cells }: Column,
  options: GridOptions,
): Steps<GridValue[]> {
  requireType('percentiles', options.percentiles, optionTypes.list);
  const { gridResolution, percentiles = [0.05, 0.95] } = options;
  const { gridResolution: count = 100 } = options;
  checkCount('gridResolution', count);
  if (!(percentiles[0] >= 0 && percentiles[0] < percentiles[1] && percentiles[1] <= 1))
    throw configError('percentiles must be two ascending fractions', percentiles);
  const reader = findReader(model);
  const schema = reader?.facts.schema;
  const markers = new Set(schema?.missingValues?.flatMap(listCodeSpellings));
  const feature = schema?.features.find(({ name }) => name === place);
  const categories = new Set<unknown>(feature && 'categories' in feature ? feature.categories : []);
  const known: GridValue[] = [];
  yield* forEachInSteps(cells.length, 2 * cellCost, (row) => {
    const cell = cells[row] as GridValue;
    const isPresent = !isMissing(cell) || categories.has(cell);
    if (isPresent && !(markers.size > 0 && markers.has(String(cell)))) known.push(cell);
  });
  const type = (schema && findSchemaType(schema, place)) ?? inferType(known, reader !== undefined);
  if (type.kind === 'category' || type.kind === 'other') {
    const values = listCategories(known, type);
    if (values.length <= count || (type.kind === 'category' && gridResolution === undefined))
      return values;
    throw configError(
      `a feature may have up to gridResolution, ${count}, categories`,
      values.length,
    );
  }
  const [byNumber, numbers] = [new Map<number, GridValue>(), new Float64Array(known.length)];
  let length = 0;
  yield* forEachInSteps(known.length, 2 * cellCost, (row) => {
    const x = type.read(known[row]!);
    if (type.kind === 'date') byNumber.set(x, known[row]!);
    if (!Number.isNaN(x)) numbers[length++] = x;
  });
  const sorted = yield* sortInSteps(numbers.subarray(0, length));
  const grid = spaceNumbers(sorted, count, percentiles);
  if (type.kind === 'number') return grid;
  if (type.isCalendar !== true && known.every((cell) => isDate(cell)))
    return grid.map((ms) => new Date(ms));
  // Only the cells are sure to have the spelling and the time zone that the model reads.
  const snapped = grid.map((x) => sorted[lowerBound(sorted, x)] ?? sorted.at(-1)!);
  return [...new Set(snapped)].map((x) => byNumber.get(x)!);
}
