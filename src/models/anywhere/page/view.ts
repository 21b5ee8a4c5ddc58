// Shows a table's predictions on a page: a summary, each row with the cells that mattered most, and a CSV download.
// Rows with the highest probability of the class of interest come first.
import { button } from '../../../base/page/dom.ts';
import { countText, rowsText } from '../../metrics/words.ts';
import { identifierIn } from '../../../data/table/names.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { eitherNumber } from '../../../data/cells/numbers.ts';
import { download } from './files.ts';
import {
  answerNames,
  csvOf,
  endNames,
  lateIn,
  predictRow,
  reasonsOf,
  rowOf,
  unknownIn,
  type Asked,
  type Reason,
  type Said,
  type Table,
} from './predictions.ts';
import { sortedTable, type Column } from './sorted-table.ts';

export type Shown = Asked & {
  readonly schema: Schema;
  readonly label: string;
  readonly columns: readonly string[];
  /** Rows shown at first, and added by each click on "Show more rows". */
  readonly rowsAtOnce: number;
};

const hasClasses = ({ model }: Shown) => model.classes.length > 0;

/** Predicts for a few milliseconds at a time, so that the page can react in between. */
async function predictAll(
  shown: Shown,
  table: Table,
  tell: (text: string) => void,
): Promise<readonly Said[]> {
  const said: Said[] = [];
  let since = performance.now();
  for (const cells of table.rows) {
    said.push(predictRow(shown, rowOf(table, cells)));
    if (performance.now() - since < 50) continue;
    tell(`${countText(said.length)} of ${countText(table.rows.length)} rows …`);
    await new Promise((resolve) => setTimeout(resolve));
    since = performance.now();
  }
  return said;
}

/** Counts the predicted classes, or takes the mean of the numbers. */
function summary(shown: Shown, said: readonly Said[]): string {
  const wrong = said.filter(({ isWrong }) => isWrong);
  const right = said.filter(({ isWrong }) => !isWrong);
  const failed = wrong[0]
    ? ` ${countText(wrong.length)} cannot be predicted: ${wrong[0].text}.`
    : '';
  const rows = rowsText(right.length);
  if (!hasClasses(shown)) {
    const numbers = right.map(({ text }) => Number(text)).filter((x) => !Number.isNaN(x));
    if (numbers.length === 0) return `${rows}.${failed}`;
    const mean = numbers.reduce((sum, x) => sum + x, 0) / numbers.length;
    return `${rows}, ${Number(mean.toPrecision(4)).toLocaleString()} on average.${failed}`;
  }
  const counts = new Map<string, number>();
  for (const { text } of right) counts.set(text, (counts.get(text) ?? 0) + 1);
  const most = [...counts].sort((a, b) => b[1] - a[1]).slice(0, 5);
  const parts = most.map(([name, n]) => `${countText(n)} ${name}`);
  return `${rows}: ${parts.join(', ')}${counts.size > most.length ? ' and others' : ''}.${failed}`;
}

const unknownShown = 3;

/** Message that lists the categories unknown to the model. Predictions ignore these categories. */
function unknownText({ schema }: Shown, table: Table): string {
  const unknown = unknownIn(table, schema);
  if (unknown.length === 0) return '';
  const some = unknown.slice(0, unknownShown).map(({ column, cell, rows }) => {
    return `“${cell}” in ${column} (${rowsText(rows)})`;
  });
  const more =
    unknown.length > some.length ? ` and ${countText(unknown.length - some.length)} others` : '';
  return ` The model does not know ${some.join(', ')}${more}.`;
}

/** Warning for dates later than the training data: the model has not seen what changed since then. */
const lateText = ({ schema }: Shown, table: Table): string =>
  lateIn(table, schema)
    .map(({ column, last }) => {
      return ` ${column} has dates after ${last}, the last that the model knows: predictions may be far off.`;
    })
    .join('');

function reasonText(shown: Shown, { column, cell, effect }: Reason): string {
  const size = hasClasses(shown)
    ? `${Math.round(100 * Math.abs(effect))}\u00a0%`
    : String(Number(Math.abs(effect).toPrecision(2)));
  return `${column} ${cell} (${effect > 0 ? '+' : '−'}${size})`;
}

/** The columns that show the predictions. Probabilities are included only if the model has them. */
function saidColumns(shown: Shown, table: Table, said: readonly Said[]): readonly Column[] {
  const [answer, chance] = answerNames(table, shown, shown.label);
  const chances = said.map((own) => own.chance ?? NaN);
  const hasChances = chances.some((own) => !Number.isNaN(own));
  const texts = said.map(({ text, isWrong }) => (isWrong ? '' : text));
  const why = (row: number) => {
    if (said[row]!.isWrong) return said[row]!.text;
    const reasons = reasonsOf(shown, rowOf(table, table.rows[row]!), shown.columns);
    return reasons.map((reason) => reasonText(shown, reason)).join(', ');
  };
  return [
    {
      name: answer,
      class: hasClasses(shown) ? 'said' : 'said number',
      text: (row) => texts[row]!,
      values: hasClasses(shown) ? texts : texts.map((text) => (text === '' ? NaN : Number(text))),
    },
    ...endNames(answer, said).map((name, end) => {
      const ends = said.map((own) => own.ends?.[end] ?? '');
      const values = ends.map((text) => (text === '' ? NaN : Number(text)));
      return { name, class: 'number', text: (row: number) => ends[row]!, values };
    }),
    ...(hasChances
      ? [
          {
            name: chance,
            class: 'number',
            text: (row: number) =>
              Number.isNaN(chances[row]) ? '' : `${Math.round(100 * chances[row]!)} %`,
            values: chances,
          },
        ]
      : []),
    // Effects of cells are measured on probabilities, so a classifier without them has no such column.
    ...(hasChances || !hasClasses(shown)
      ? [{ name: 'what decided', class: 'why', text: why }]
      : []),
  ];
}

/** A column of the table itself, which is sorted by number if all its values are numbers. */
function ownColumn({ schema }: Shown, { names, rows }: Table, at: number): Column {
  const texts = rows.map((cells) => cells[at] ?? '');
  const numbers = texts.map((text) => eitherNumber(text.trim(), schema.decimal));
  const areNumbers = numbers.every((x, row) => !Number.isNaN(x) || texts[row]!.trim() === '');
  return {
    name: names[at]!,
    text: (row) => texts[row]!,
    values: areNumbers ? numbers : texts,
  };
}

/** All columns in display order: the identifier (or the row number), the predictions, then the table's own columns. */
function columnsOf(shown: Shown, table: Table, said: readonly Said[]): readonly Column[] {
  const { names, rows } = table;
  const used = new Set([...shown.columns, shown.label]);
  const others = names.map((name, at) => ({ name, at })).filter(({ name }) => !used.has(name));
  const id = identifierIn(others, shown.schema);
  const numbers = Array.from(rows.keys(), (row) => row + 1);
  const first =
    id === undefined
      ? { name: 'row', text: (row: number) => String(row + 1), values: numbers }
      : ownColumn(shown, table, id.at);
  const own = [...names.keys()].filter((at) => at !== id?.at);
  return [
    first,
    ...saidColumns(shown, table, said),
    ...own.map((at) => ownColumn(shown, table, at)),
  ];
}

/** Predicts the rows of a table, and shows them in `place`. Returns a summary; `tell` is called with the progress. */
export async function showPredictions(
  shown: Shown,
  table: Table,
  place: HTMLElement,
  tell: (text: string) => void,
): Promise<string> {
  const said = await predictAll(shown, table, tell);
  const columns = columnsOf(shown, table, said);
  const heads = answerNames(table, shown, shown.label);
  const { parts, order } = sortedTable(columns, {
    rows: table.rows.length,
    by: shown.wanted < 0 ? undefined : columns.find(({ name }) => name === heads[1]),
    rowsAtOnce: shown.rowsAtOnce,
    about: 'Predictions',
  });
  // Spreadsheets expect the decimal sign of the user's locale, so take it from a formatted number.
  const wanted = (0.5).toLocaleString().includes(',') ? ',' : '.';
  const decimal = [shown.schema.decimal, wanted] as const;
  // Spreadsheets need the byte order mark to detect UTF-8.
  const file = () => `\ufeff${csvOf(table, said, { heads, order: order(), decimal })}`;
  const save = () => download('predictions.csv', 'text/csv', file());
  place.replaceChildren(button({ class: 'main' }, save, 'Save as CSV'), ...parts);
  return summary(shown, said) + lateText(shown, table) + unknownText(shown, table);
}
