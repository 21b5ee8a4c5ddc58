// Shows a table's predictions on a page: a summary, each row with the cells that mattered most, and a CSV download.
// Rows with the highest probability of the positive class come first.
import { button } from '../../../base/page/dom.ts';
import { formatCount, formatRowCount } from '../../metrics/format.ts';
import { findIdColumn } from '../../../data/table/names.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { parseNumberLenient } from '../../../data/cells/numbers.ts';
import { download } from './files.ts';
import {
  predictionHeaders,
  formatPredictionsCsv,
  intervalHeaders,
  findLateDates,
  predictRow,
  findTopEffects,
  toRowObject,
  findUnknownCategories,
  type Predictor,
  type CellEffect,
  type RowPrediction,
  type Table,
} from './predictions.ts';
import { createSortedTable, type Column } from './sorted-table.ts';

export type PredictionView = Predictor & {
  readonly schema: Schema;
  readonly label: string;
  readonly columns: readonly string[];
  /** Rows shown at first, and added by each click on "Show more rows". */
  readonly pageSize: number;
};

const hasClasses = ({ model }: PredictionView) => model.classes.length > 0;

/** Predicts for a few milliseconds at a time, so that the page can react in between. */
async function predictAll(
  view: PredictionView,
  table: Table,
  setStatus: (text: string) => void,
): Promise<readonly RowPrediction[]> {
  const predictions: RowPrediction[] = [];
  let since = performance.now();
  for (const cells of table.rows) {
    predictions.push(predictRow(view, toRowObject(table, cells)));
    if (performance.now() - since < 50) continue;
    setStatus(`${formatCount(predictions.length)} of ${formatCount(table.rows.length)} rows …`);
    await new Promise((resolve) => setTimeout(resolve));
    since = performance.now();
  }
  return predictions;
}

/** Counts the predicted classes, or takes the mean of the numbers. */
function formatSummary(view: PredictionView, predictions: readonly RowPrediction[]): string {
  const failures = predictions.filter(({ isError }) => isError);
  const successes = predictions.filter(({ isError }) => !isError);
  const failed = failures[0]
    ? ` ${formatCount(failures.length)} cannot be predicted: ${failures[0].text}.`
    : '';
  const rows = formatRowCount(successes.length);
  if (!hasClasses(view)) {
    const numbers = successes.map(({ text }) => Number(text)).filter((x) => !Number.isNaN(x));
    if (numbers.length === 0) return `${rows}.${failed}`;
    const mean = numbers.reduce((sum, x) => sum + x, 0) / numbers.length;
    return `${rows}, mean prediction ${Number(mean.toPrecision(4)).toLocaleString()}.${failed}`;
  }
  const counts = new Map<string, number>();
  for (const { text } of successes) counts.set(text, (counts.get(text) ?? 0) + 1);
  const top = [...counts].sort((a, b) => b[1] - a[1]).slice(0, 5);
  const parts = top.map(([name, n]) => `${formatCount(n)} ${name}`);
  return `${rows}: ${parts.join(', ')}${counts.size > top.length ? ' and others' : ''}.${failed}`;
}

const unknownShown = 3;

/** Message that lists the categories unknown to the model. Predictions ignore these categories. */
function formatUnknownWarning({ schema }: PredictionView, table: Table): string {
  const unknown = findUnknownCategories(table, schema);
  if (unknown.length === 0) return '';
  const examples = unknown.slice(0, unknownShown).map(({ column, cell, rows }) => {
    return `“${cell}” in ${column} (${formatRowCount(rows)})`;
  });
  const more =
    unknown.length > examples.length
      ? ` and ${formatCount(unknown.length - examples.length)} others`
      : '';
  return ` Categories not seen in training: ${examples.join(', ')}${more}.`;
}

/** Warning for dates later than the training data: the model has not seen what changed since then. */
const formatLateWarning = ({ schema }: PredictionView, table: Table): string =>
  findLateDates(table, schema)
    .map(({ column, last }) => {
      return ` ${column} has dates after ${last}, the end of the training set: predictions may be unreliable.`;
    })
    .join('');

function formatEffect(view: PredictionView, { column, cell, effect }: CellEffect): string {
  const size = hasClasses(view)
    ? `${Math.round(100 * Math.abs(effect))}%`
    : String(Number(Math.abs(effect).toPrecision(2)));
  return `${column} ${cell} (${effect > 0 ? '+' : '−'}${size})`;
}

/** The columns that show the predictions. Probabilities are included only if the model has them. */
function createPredictionColumns(
  view: PredictionView,
  table: Table,
  predictions: readonly RowPrediction[],
): readonly Column[] {
  const [answer, probabilityHeader] = predictionHeaders(table, view, view.label);
  const probabilities = predictions.map((prediction) => prediction.probability ?? NaN);
  const hasProbabilities = probabilities.some((p) => !Number.isNaN(p));
  const texts = predictions.map(({ text, isError }) => (isError ? '' : text));
  const explainRow = (row: number) => {
    if (predictions[row]!.isError) return predictions[row]!.text;
    const reasons = findTopEffects(view, toRowObject(table, table.rows[row]!), view.columns);
    return reasons.map((reason) => formatEffect(view, reason)).join(', ');
  };
  return [
    {
      name: answer,
      class: hasClasses(view) ? 'said' : 'said number',
      text: (row) => texts[row]!,
      values: hasClasses(view) ? texts : texts.map((text) => (text === '' ? NaN : Number(text))),
    },
    ...intervalHeaders(answer, predictions).map((name, end) => {
      const ends = predictions.map((prediction) => prediction.ends?.[end] ?? '');
      const values = ends.map((text) => (text === '' ? NaN : Number(text)));
      return { name, class: 'number', text: (row: number) => ends[row]!, values };
    }),
    ...(hasProbabilities
      ? [
          {
            id: 'probability' as const,
            // The saved CSV keeps the header that programs read.
            name: probabilityHeader.replace(/^chance/, 'probability'),
            class: 'number',
            text: (row: number) =>
              Number.isNaN(probabilities[row]) ? '' : `${Math.round(100 * probabilities[row]!)}%`,
            values: probabilities,
          },
        ]
      : []),
    // Effects of cells are measured on probabilities, so a classifier without them has no such column.
    ...(hasProbabilities || !hasClasses(view)
      ? [{ name: 'top features', class: 'why', text: explainRow }]
      : []),
  ];
}

/** A column of the table itself, which is sorted by number if all its values are numbers. */
function createInputColumn({ schema }: PredictionView, { names, rows }: Table, at: number): Column {
  const texts = rows.map((cells) => cells[at] ?? '');
  const numbers = texts.map((text) => parseNumberLenient(text.trim(), schema.decimal));
  const areNumbers = numbers.every((x, row) => !Number.isNaN(x) || texts[row]!.trim() === '');
  return {
    name: names[at]!,
    text: (row) => texts[row]!,
    values: areNumbers ? numbers : texts,
  };
}

/** All columns in display order: the identifier (or the row number), the predictions, then the table's own columns. */
function createColumns(
  view: PredictionView,
  table: Table,
  predictions: readonly RowPrediction[],
): readonly Column[] {
  const { names, rows } = table;
  const used = new Set([...view.columns, view.label]);
  const others = names.map((name, at) => ({ name, at })).filter(({ name }) => !used.has(name));
  const id = findIdColumn(others, view.schema);
  const numbers = Array.from(rows.keys(), (row) => row + 1);
  const first =
    id === undefined
      ? { name: 'row', text: (row: number) => String(row + 1), values: numbers }
      : createInputColumn(view, table, id.at);
  const inputIndices = [...names.keys()].filter((at) => at !== id?.at);
  return [
    first,
    ...createPredictionColumns(view, table, predictions),
    ...inputIndices.map((at) => createInputColumn(view, table, at)),
  ];
}

/** Predicts the rows of a table, and shows them in `container`. Returns a summary; `setStatus` is called with the progress. */
export async function showPredictions(
  view: PredictionView,
  table: Table,
  container: HTMLElement,
  setStatus: (text: string) => void,
): Promise<string> {
  const predictions = await predictAll(view, table, setStatus);
  const columns = createColumns(view, table, predictions);
  const headers = predictionHeaders(table, view, view.label);
  const { parts, order } = createSortedTable(columns, {
    rows: table.rows.length,
    sortId: view.positiveClass < 0 ? undefined : 'probability',
    pageSize: view.pageSize,
    ariaLabel: 'Predictions',
  });
  // Spreadsheets expect the decimal sign of the user's locale, so take it from a formatted number.
  const localeDecimal = (0.5).toLocaleString().includes(',') ? ',' : '.';
  const decimal = [view.schema.decimal, localeDecimal] as const;
  // Spreadsheets need the byte order mark to detect UTF-8.
  const file = () =>
    `\ufeff${formatPredictionsCsv(table, predictions, { headers, order: order(), decimal })}`;
  const save = () => download('predictions.csv', 'text/csv', file());
  container.replaceChildren(button({ class: 'main' }, save, 'Save as CSV'), ...parts);
  return (
    formatSummary(view, predictions) +
    formatLateWarning(view, table) +
    formatUnknownWarning(view, table)
  );
}
