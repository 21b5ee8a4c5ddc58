// Predictions for the rows of a table, and warnings about their cells.
import { attempt } from '../../../base/attempt.ts';
import { formatDay } from '../../../base/format-day.ts';
import { createCellParser } from '../../../data/cells/parser.ts';
import { sourceColumnName, type Schema } from '../../../engine/dataset/schema.ts';
import { csvCell } from '../../../base/files/csv.ts';
import { probabilityHeader } from '../../metrics/positive-class.ts';
import { createUnknownCategoryTest } from '../cells.ts';
import type { Prediction, RowModel } from '../row-model.ts';
import type { PageModel } from './model.ts';
import type { Table } from './table.ts';

export type UnknownCategory = {
  readonly column: string;
  readonly cell: string;
  readonly rows: number;
};

/** Categories that the training data did not have, the most frequent first. */
export function findUnknownCategories(
  { names, rows }: Table,
  { features }: Schema,
): readonly UnknownCategory[] {
  return features
    .flatMap((feature) => {
      if (!('categories' in feature) || feature.part !== undefined) return [];
      const at = names.indexOf(feature.name);
      const counts = new Map<string, number>();
      const isUnknown = createUnknownCategoryTest(feature.categories);
      for (const cells of rows) {
        const cell = (cells[at] ?? '').trim();
        if (isUnknown(cell)) counts.set(cell, (counts.get(cell) ?? 0) + 1);
      }
      return Array.from(counts, ([cell, count]) => ({ column: feature.name, cell, rows: count }));
    })
    .sort((a, b) => b.rows - a.rows);
}

/** Lists the columns with dates later than the training data, each with its last training date. */
export function findLateDates(
  { names, rows }: Table,
  schema: Schema,
): readonly { readonly column: string; readonly last: string }[] {
  return schema.features.flatMap((feature) => {
    if (feature.kind !== 'date' || feature.part !== undefined) return [];
    const { last = Infinity } = feature;
    const [column, read] = [sourceColumnName(feature), createCellParser(feature, schema)];
    const at = names.indexOf(column);
    const isLate = rows.some((cells) => read((cells[at] ?? '').trim()) > last);
    return isLate ? [{ column, last: formatDay(last) }] : [];
  });
}

type Predictor = Pick<PageModel, 'model' | 'positiveClass' | 'offsetDigits'>;

export type RowPrediction = {
  readonly text: string;
  /** Probability of the positive class, or of the predicted class if no such class is set. */
  readonly probability?: number;
  /** Low and high end of the interval, for models that have one. */
  readonly ends?: readonly [low: string, high: string];
  /** True if the prediction failed; `text` has the reason. */
  readonly isError?: true;
};

export type Row = Readonly<Record<string, string | null>>;

export const toRowObject = ({ names }: Table, cells: readonly string[]): Row =>
  Object.fromEntries(names.map((name, i) => [name, cells[i] || null]));

export const formatRounded = (x: number, moreDigits = 0) =>
  String(Number(x.toPrecision(6 + moreDigits)));
const formatPrediction = (value: Prediction, offsetDigits?: number) =>
  typeof value === 'number'
    ? formatRounded(value, offsetDigits)
    : typeof value === 'object'
      ? value.map((x) => formatRounded(x)).join(' ')
      : String(value);

/** Probabilities of classes; undefined for models that have none. */
function tryProbabilities(model: RowModel, row: Row): readonly number[] | undefined {
  if (model.classes.length === 0) return undefined;
  return attempt(() => model.predictProba(row));
}

/** The class whose probability is shown and explained for a prediction, or −1. */
export const pickShownClass = ({ model, positiveClass }: Predictor, value: Prediction) =>
  positiveClass < 0 ? model.classes.indexOf(value) : positiveClass;

export function predictRow(predictor: Predictor, row: Row): RowPrediction {
  const { model, offsetDigits } = predictor;
  try {
    const value = model.predict(row);
    const probability = tryProbabilities(model, row)?.[pickShownClass(predictor, value)];
    const range = model.interval?.(row);
    return {
      text: formatPrediction(value, offsetDigits),
      ...(probability !== undefined && { probability }),
      ...(range && {
        ends: [
          formatPrediction(range.low, offsetDigits),
          formatPrediction(range.high, offsetDigits),
        ],
      }),
    };
  } catch (error) {
    // The message is for programs, which have a `row` and write null.
    const text = (error as Error).message
      .replace(/^row\./, '')
      .replace(', or null,', ', or empty,');
    return { text, isError: true };
  }
}

/**
 * Headers of the prediction and probability columns. The prediction column is named `label`, with " (predicted)"
 * appended if the table already has a column of that name.
 */
export function predictionHeaders(
  { names }: Table,
  { model, positiveClass }: Predictor,
  label: string,
): readonly [answer: string, chance: string] {
  const isTaken = names.includes(label);
  const className = positiveClass < 0 ? undefined : String(model.classes[positiveClass]);
  return [isTaken ? `${label} (predicted)` : label, probabilityHeader(className)];
}

/** Headers of the interval's low and high columns, derived from `answer`. Empty if the model has no intervals. */
export const intervalHeaders = (
  answer: string,
  predictions: readonly RowPrediction[],
): readonly string[] =>
  predictions.some(({ ends }) => ends) ? [`${answer} low`, `${answer} high`] : [];

type Decimal = '.' | ',';

/**
 * A CSV file for spreadsheets: the rows of a table in the given order, with predictions. `decimal`: the decimal signs
 * of the table and of the spreadsheet. Spreadsheets with decimal commas expect semicolons between cells.
 */
export function formatPredictionsCsv(
  { names, rows }: Table,
  predictions: readonly RowPrediction[],
  {
    headers: [answer, probabilityHeader],
    order,
    decimal: [tableDecimal, outputDecimal],
  }: {
    readonly headers: ReturnType<typeof predictionHeaders>;
    readonly order: readonly number[];
    readonly decimal: readonly [own: Decimal, wanted: Decimal];
  },
): string {
  const separator = outputDecimal === ',' ? ';' : ',';
  const convertDecimal = (sign: Decimal) => (cell: string) => {
    const [whole = '', fraction = '', ...others] = cell.split(sign);
    const isFraction = /^[+-]?\d+$/.test(whole) && /^\d+$/.test(fraction) && others.length === 0;
    return isFraction ? `${whole}${outputDecimal}${fraction}` : cell;
  };
  const hasProbabilities = predictions.some((prediction) => prediction.probability !== undefined);
  const extraHeaders = intervalHeaders(answer, predictions);
  const lines = order.map((row) => {
    const {
      text,
      probability: share,
      ends = extraHeaders.map(() => ''),
      isError,
    } = predictions[row]!;
    const cells = names
      .map((_, column) => rows[row]![column] ?? '')
      .map(convertDecimal(tableDecimal));
    const probabilityText = share === undefined ? '' : String(Number(share.toPrecision(4)));
    const outputs = [isError ? '' : text, ...ends, ...(hasProbabilities ? [probabilityText] : [])];
    return [...cells, ...outputs.map(convertDecimal('.'))];
  });
  return [
    [...names, answer, ...extraHeaders, ...(hasProbabilities ? [probabilityHeader] : [])],
    ...lines,
  ]
    .map((line) => `${line.map((cell) => csvCell(cell, false, separator)).join(separator)}\r\n`)
    .join('');
}
