// Shows a table's predictions on a page: a summary, each row with the cells that mattered most, and a CSV download.
// Rows with the highest probability of the positive class come first.
import { button, h } from '../../../base/page/dom.ts';
import type { Steps } from '../../../base/steps.ts';
import { isInvalidText } from '../../../base/text-decoder.ts';
import { formatCount, formatRowCount } from '../../metrics/format.ts';
import { findIdColumn } from '../../../data/table/names.ts';
import { parseNumberLenient } from '../../../data/cells/numbers.ts';
import { download, renderEncodings } from './files.ts';
import type { PageModel } from './model.ts';
import {
  predictionHeaders,
  formatPredictionsCsv,
  formatRounded,
  intervalHeaders,
  findLateDates,
  predictRow,
  toRowObject,
  findUnknownCategories,
  type RowPrediction,
} from './predictions.ts';
import { readLines, type TableFile } from './read-table.ts';
import {
  createReasonFinder,
  describeReasons,
  formatReasons,
  type ReasonFinder,
} from './reasons.ts';
import { runWhileShown } from './slices.ts';
import { createSortedTable, type Column } from './sorted-table.ts';
import { findTable, type Table } from './table.ts';

export type PredictionView = PageModel & {
  /** Rows shown at first, and added by each click on "Show more rows". */
  readonly pageSize: number;
  /** The rows that reasons compare with, if the model needs any. Default: the predicted table. */
  readonly background?: Table;
};

const reasonsShown = 3;

const hasClasses = ({ model }: PredictionView) => model.classes.length > 0;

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
    return `${rows}, mean prediction ${formatRounded(mean, view.offsetDigits)}.${failed}`;
  }
  const counts = new Map<string, number>();
  for (const { text } of successes) counts.set(text, (counts.get(text) ?? 0) + 1);
  const top = [...counts].sort((a, b) => b[1] - a[1]).slice(0, 5);
  const parts = top.map(([name, n]) => `${formatCount(n)} ${name}`);
  return `${rows}: ${parts.join(', ')}${counts.size > top.length ? ' and others' : ''}.${failed}`;
}

const unknownShown = 3;

/** Message that lists the categories unknown to the model. Predictions ignore these categories. */
function formatUnknownWarning({ facts: { schema } }: PageModel, table: Table): string {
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
const formatLateWarning = ({ facts: { schema } }: PageModel, table: Table): string =>
  findLateDates(table, schema)
    .map(({ column, last }) => {
      return ` ${column} has dates after ${last}, the end of the training set: predictions may be unreliable.`;
    })
    .join('');

/** Sentences about cells that the training data did not have. Each begins with a space. */
export const formatCellWarnings = (view: PageModel, table: Table): string =>
  formatLateWarning(view, table) + formatUnknownWarning(view, table);

/** The columns that show the predictions. Probabilities are included only if the model has them. */
function createPredictionColumns(
  view: PredictionView,
  table: Table,
  {
    predictions,
    findReasons,
  }: {
    readonly predictions: readonly RowPrediction[];
    readonly findReasons: ReasonFinder | undefined;
  },
): readonly Column[] {
  const [answer, probabilityHeader] = predictionHeaders(table, view, view.label);
  const probabilities = predictions.map((prediction) => prediction.probability ?? NaN);
  const hasProbabilities = probabilities.some((p) => !Number.isNaN(p));
  const texts = predictions.map(({ text, isError }) => (isError ? '' : text));
  function* explainRow(row: number): Steps<string> {
    const reasons = yield* findReasons!(toRowObject(table, table.rows[row]!));
    return formatReasons(view, reasons, reasonsShown).join(', ');
  }
  const toNumbers = (cells: readonly string[]) => cells.map((text) => Number(text || NaN));
  return [
    {
      name: answer,
      class: hasClasses(view) ? 'said' : 'said number',
      text: (row) => texts[row]!,
      listKeys: () => (hasClasses(view) ? texts : toNumbers(texts)),
    },
    ...intervalHeaders(answer, predictions).map((name, end) => {
      const ends = predictions.map((prediction) => prediction.ends?.[end] ?? '');
      return {
        name,
        class: 'number',
        text: (row: number) => ends[row]!,
        listKeys: () => toNumbers(ends),
      };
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
            listKeys: () => probabilities,
          },
        ]
      : []),
    ...(findReasons
      ? [
          {
            name: 'top features',
            class: 'why',
            text: (row: number) =>
              predictions[row]!.isError ? predictions[row]!.text : explainRow(row),
          },
        ]
      : []),
  ];
}

/** A column of the table itself, which is sorted by number if all its values are numbers. */
function createInputColumn({ facts }: PredictionView, { names, rows }: Table, at: number): Column {
  const text = (row: number) => rows[row]![at] ?? '';
  function listKeys() {
    const texts = rows.map((_, row) => text(row));
    const numbers = texts.map((cell) => parseNumberLenient(cell.trim(), facts.schema.decimal));
    const areNumbers = numbers.every((x, row) => !Number.isNaN(x) || texts[row]!.trim() === '');
    return areNumbers ? numbers : texts;
  }
  return { name: names[at]!, text, listKeys };
}

/** All columns in display order: the identifier (or the row number), the predictions, then the table's own columns. */
function createColumns(
  view: PredictionView,
  table: Table,
  outputs: readonly Column[],
): readonly Column[] {
  const { names, rows } = table;
  const used = new Set([...view.columns, view.label]);
  const others = names.map((name, at) => ({ name, at })).filter(({ name }) => !used.has(name));
  const id = findIdColumn(others, view.facts.schema);
  const numbers = Array.from(rows.keys(), (row) => row + 1);
  const first =
    id === undefined
      ? { name: 'row', text: (row: number) => String(row + 1), listKeys: () => numbers }
      : createInputColumn(view, table, id.at);
  const inputIndices = [...names.keys()].filter((at) => at !== id?.at);
  return [first, ...outputs, ...inputIndices.map((at) => createInputColumn(view, table, at))];
}

/** The table of predictions, below its download button. */
function renderTable(
  view: PredictionView,
  table: Table,
  predictions: readonly RowPrediction[],
): readonly HTMLElement[] {
  const findReasons = createReasonFinder(view, view.background ?? table);
  const outputs = createPredictionColumns(view, table, { predictions, findReasons });
  const columns = createColumns(view, table, outputs);
  const headers = predictionHeaders(table, view, view.label);
  const { parts, order } = createSortedTable(columns, {
    rows: table.rows.length,
    sortId: view.positiveClass < 0 ? undefined : 'probability',
    pageSize: view.pageSize,
    ariaLabel: 'Predictions',
  });
  // Spreadsheets expect the decimal sign of the user's locale, so take it from a formatted number.
  const localeDecimal = (0.5).toLocaleString().includes(',') ? ',' : '.';
  const decimal = [view.facts.schema.decimal, localeDecimal] as const;
  // Spreadsheets need the byte order mark to detect UTF-8.
  const file = () =>
    `\ufeff${formatPredictionsCsv(table, predictions, { headers, order: order(), decimal })}`;
  const save = () => download('predictions.csv', 'text/csv', file());
  const note = findReasons ? [h('p', { class: 'note' }, describeReasons(view))] : [];
  return [button({ class: 'main' }, save, 'Save as CSV'), ...parts, ...note];
}

/** The predictions for a table. They fill only the returned element, so those of an earlier table cannot replace them. */
export function renderPredictions(view: PredictionView, table: Table): HTMLElement {
  const status = h('p', { class: 'summary', role: 'status' });
  const element = h('div', {}, status);
  function* predictAll(): Steps {
    const predictions: RowPrediction[] = [];
    for (const cells of table.rows) {
      if (predictions.length % 100 === 0)
        status.textContent = `${formatCount(predictions.length)} of ${formatRowCount(table.rows.length)} …`;
      predictions.push(predictRow(view, toRowObject(table, cells)));
      yield;
    }
    element.append(...renderTable(view, table, predictions));
    status.textContent = formatSummary(view, predictions) + formatCellWarnings(view, table);
  }
  void runWhileShown(element, predictAll());
  return element;
}

type FileHandlers = {
  /** Called with the file in another encoding. */
  onFile(file: TableFile): void;
  onTable?(table: Table): void;
};

/** Like `renderPredictions`, for a file that has yet to be read. */
export function renderFilePredictions(
  view: PredictionView,
  file: TableFile,
  { onFile, onTable }: FileHandlers,
): HTMLElement {
  const element = h('div', {}, h('p', { class: 'summary' }, `Reading ${file.name} …`));
  const show = (content: HTMLElement, error?: unknown) =>
    element.replaceChildren(...renderEncodings(file, isInvalidText(error), onFile), content);
  readLines(file, view.savedSchema)
    .then((lines) => {
      const table = findTable(lines, view.savedSchema);
      if (element.isConnected) onTable?.(table);
      show(renderPredictions(view, table));
    })
    .catch((error: Error) => {
      // Further lines have advice for the command line.
      const [problem = ''] = error.message.split('\n');
      show(h('p', { class: 'summary wrong', role: 'alert' }, problem), error);
    });
  return element;
}
