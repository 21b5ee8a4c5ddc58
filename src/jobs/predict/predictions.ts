// Predictions as rows, in one of these forms:
//
//   lines   one a line: `spam`, `3.5`, `0.12 -3.4`, `0:0.93 4:0.07`; probabilities as a table with tabs
//   csv     RFC 4180, lines end with LF:             id,label,ham,spam
//           The last column has the probability of the class of interest: id,label,ja,nein,chance of ja
//   jsonl   an object a line:     {"id":"17","label":"spam","probabilities":{"ham":0.07, …}}
//
// csv and jsonl include the names of the rows in their file, the prediction, and its probabilities. Parquet and
// Arrow have the columns of csv. A row without a prediction keeps its line and its names; its other cells are empty, or null.
import { isFloat64Array } from '../../base/built-ins.ts';
import { roundToDigits } from '../../base/decimal.ts';
import {
  escapes,
  formatRows,
  type Escape,
  type Field,
  type FormatTask,
} from '../../base/files/format-rows.ts';
import type { TableFormat } from '../../base/files/output-formats.ts';
import { splitByBytes } from '../../base/files/batch-bytes.ts';
import { isFormula, type WatchEscapes } from '../../base/files/csv.ts';
import { limits } from '../../base/limits.ts';
import { maxBy, sumBy } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { KeptRows } from '../../data/copy/copier.ts';
import { probabilityHeader } from '../../models/metrics/positive-class.ts';
import type { Predictions, TargetPredictions } from '../../models/core/predict/predictions.ts';
import {
  countPredictions,
  listColumns,
  tabulate,
  toColumn,
  toKeptColumn,
  toTypedRows,
  type Column,
  type OnePrediction,
  type OutputRows,
  type Source,
} from './prediction-columns.ts';
import { renameKept, type CellStyle } from './kept-cells.ts';
import type { RowLayout } from '../writers/table-writer.ts';

export type PredictionFormat = {
  readonly as: 'lines' | TableFormat;
  /** For plain lines: the probability of every class instead of the class. */
  readonly probabilities: boolean;
  /** For csv: cells that a spreadsheet would take for formulas are not escaped. */
  readonly raw: boolean;
  /** Only for csv that is not raw. */
  readonly watch?: WatchEscapes | undefined;
  /** True for all batches but the first: the header is not repeated. */
  readonly follows?: boolean;
};

/** Id columns that name the rows in their file. The model does not use these columns. */
export type RowNames = {
  readonly columns: readonly string[];
  readonly readCells: (row: number) => readonly string[];
  /** Include the names in plain lines, too: if each row is a file, row numbers are useless. */
  readonly always?: true;
};

/** What precedes the predictions in a table: the names of the rows, or the input columns of --keep. */
type LeadingColumns = RowNames | { readonly kept: KeptRows; readonly always?: never };

/** The rows to write. Kept columns may cover only some of the predictions. */
const selectRows = (rows: number, names: LeadingColumns | undefined): Range =>
  names && 'kept' in names ? names.kept : { first: 0, last: rows };

/** A line, or a part of one: fixed texts and cells. */
type Template = readonly (string | (Omit<Column, 'escape'> & { readonly escape: Escape }))[];
type Layout = { readonly header?: string; readonly line: Template };

const shareDigits = 4;
/** A task has about this many cells: a few milliseconds of work. Wide rows also share the cost of their fields. */
const [taskCells, minTaskRows] = [2 ** 15, 32];

const join = (parts: readonly Template[], separator: string): Template =>
  parts.flatMap((part, i) => (i === 0 ? part : [separator, ...part]));

const joinCells = (columns: readonly Column[], separator: string, escape: Escape) =>
  join(
    columns.map((column) => [{ escape, ...column }]),
    separator,
  );

const layOutTable = (columns: readonly Column[], separator: string, escape: Escape): Layout => ({
  header: columns.map(({ name }) => escapes[escape](name)).join(separator),
  line: joinCells(columns, separator, escape),
});

const pad = (column: Column): Column => ({ ...column, isPadded: true });

/** The leading columns. A name that is already taken gets a suffix: `_id`, or `_input` for a kept column. */
function listIds(
  names: LeadingColumns | undefined,
  taken: readonly string[],
  style: CellStyle,
): readonly Column[] {
  if (names === undefined) return [];
  const columns =
    'kept' in names
      ? names.kept.columns.map((column) =>
          toKeptColumn(
            { ...column, name: renameKept(column.name, taken) },
            names.kept.first,
            style,
          ),
        )
      : names.columns.map((name, i) =>
          toColumn({
            name: taken.includes(name) ? `${name}_id` : name,
            of: (row) => names.readCells(row)[i]!,
          }),
        );
  return columns.map((column) => ({ ...column, isInput: true }));
}

function prependIds(
  names: LeadingColumns | undefined,
  columns: readonly Column[],
  style: CellStyle,
): readonly Column[] {
  const taken = columns.map(({ name }) => name);
  return [...listIds(names, taken, style), ...columns];
}

function listPlainColumns(predictions: OnePrediction): readonly Column[] {
  if (predictions.kind === 'topics') {
    const of = (row: number) =>
      predictions
        .of(row)
        .map(({ topic, share }) => `${topic}:${roundToDigits(share, shareDigits)}`)
        .join(' ');
    return [toColumn({ name: 'topics', of })];
  }
  const { predicted, beside, vector } = tabulate(predictions);
  if (predictions.kind === 'codes') return vector;
  if (predictions.kind === 'classes' || predictions.dated) return predicted;
  if (predictions.quantiles) return beside.slice(0, predictions.quantiles.length).map(pad);
  if (predictions.ends) return [...predicted, ...beside.slice(0, 2)].map(pad);
  return isFloat64Array(predictions.values) ? predicted.map(pad) : predicted;
}

function layOutLines(
  predictions: Predictions,
  probabilities: boolean,
  ids: readonly Column[],
): Layout {
  const { kind } = predictions;
  if (kind === 'targets')
    return layOutTable([...ids, ...listColumns(predictions, probabilities)], '\t', 'tabs');
  if (probabilities && (kind === 'classes' || kind === 'topics')) {
    const { predicted, vector } = tabulate(predictions);
    return layOutTable(
      [...ids, ...(kind === 'classes' ? predicted : []), ...vector.map(pad)],
      '\t',
      'tabs',
    );
  }
  const cells = joinCells(listPlainColumns(predictions), ' ', 'line');
  return { line: ids.length === 0 ? cells : [...joinCells(ids, '\t', 'tabs'), '\t', ...cells] };
}

/** The probability of the class of interest is repeated as the last column, unless it is last already. */
function listTableColumns(
  predictions: Predictions,
  names: LeadingColumns | undefined,
  style: CellStyle,
): readonly Column[] {
  const columns = [...listColumns(predictions, true)];
  if (predictions.kind === 'classes' && predictions.probabilities !== undefined) {
    const { classes, positiveIndex = -1 } = predictions;
    if (positiveIndex >= 0 && positiveIndex < classes.length - 1) {
      columns.push({
        ...columns.at(positiveIndex - classes.length)!,
        name: probabilityHeader(classes[positiveIndex]),
      });
    }
  }
  return prependIds(names, columns, style);
}

type Member = readonly [name: string, value: Template];

const toMember = (column: Column): Member => [column.name, [{ escape: 'json', ...column }]];
const toArray = (columns: readonly Column[]): Template => [
  '[',
  ...joinCells(columns, ',', 'json'),
  ']',
];
const toObject = (members: readonly Member[]): Template => [
  '{',
  ...join(
    members.map(([name, value]) => [`${JSON.stringify(name)}:`, ...value]),
    ',',
  ),
  '}',
];
/** A member that is an object; none if it would be empty. */
const nest = (name: string, members: readonly Member[]): readonly Member[] =>
  members.length === 0 ? [] : [[name, toObject(members)]];

function listTargetMembers({ targets }: TargetPredictions): readonly Member[] {
  const tables = targets.map(({ name, found }) => ({ ...tabulate(found), name }));
  const bounded = tables.filter(({ beside }) => beside.length > 0);
  return [
    ...tables.map(({ name, predicted }) => toMember({ ...predicted[0]!, name })),
    ...nest(
      'intervals',
      bounded.map(({ name, beside }) => [name, toArray(beside)]),
    ),
    ...nest(
      'probabilities',
      tables.flatMap(({ name, vector }) => nest(name, vector.map(toMember))),
    ),
  ];
}

function layOutJson(predictions: Predictions, names: LeadingColumns | undefined): Layout {
  const addIds = (members: readonly Member[], reserved: readonly string[]) => {
    const ids = listIds(names, [...members.map(([name]) => name), ...reserved], { escape: 'json' });
    return { line: toObject([...ids.map(toMember), ...members]) };
  };
  if (predictions.kind === 'targets')
    return addIds(listTargetMembers(predictions), ['intervals', 'probabilities']);
  const { predicted, beside, vector } = tabulate(predictions);
  if (predictions.kind === 'codes')
    return addIds(predictions.areFields ? vector.map(toMember) : [['code', toArray(vector)]], []);
  return addIds(
    [...[...predicted, ...beside].map(toMember), ...nest('probabilities', vector.map(toMember))],
    ['probabilities'],
  );
}

function layOut(
  predictions: Predictions,
  { as, raw, watch, probabilities }: PredictionFormat,
  names: LeadingColumns | undefined,
): Layout {
  const escape = raw ? 'rawCsv' : 'csv';
  if (as === 'csv')
    return layOutTable(listTableColumns(predictions, names, { escape, watch }), ',', escape);
  if (as === 'jsonl') return layOutJson(predictions, names);
  return layOutLines(
    predictions,
    probabilities,
    names?.always ? listIds(names, [], { escape: 'tabs' }) : [],
  );
}

/** Shows `watch` the texts that a task will escape. */
function watchTask({ sources, fields }: FormatTask, watch: WatchEscapes): void {
  for (const { source, labels, escape } of fields) {
    const cells = sources[source]!;
    if (escape !== 'csv' || (labels ? !labels.some(isFormula) : ArrayBuffer.isView(cells)))
      continue;
    for (const cell of cells) watch(typeof cell === 'string' ? cell : (labels?.[cell] ?? ''));
  }
}

/** Names and labels are repeated in every line, so long ones make a task shorter. */
function countTaskRows(fields: readonly Field[]): number {
  const rowBytes = sumBy(
    fields,
    ({ before, labels = [] }) => before.length + maxBy(labels, ({ length }) => length, 0),
  );
  const rows = Math.max(minTaskRows, Math.floor(taskCells / fields.length));
  return Math.min(rows, Math.ceil(limits.formatTaskBytes / rowBytes));
}

type TaskFormat = Omit<PredictionFormat, 'probabilities'> & { readonly rowsPerTask?: number };

/** What stands for a prediction that a row lacks, with the text before it. Spaces alone leave an empty line. */
const formatBlank = (before: string, escape: Escape): string =>
  escape === 'json' ? `${before}null` : before.replace(/^ $/, '');

/** Tasks whose texts, in order, are the output. They hold copies of their cells. */
function* listLayoutTasks(
  { header, line }: Layout,
  range: OutputRows,
  format: TaskFormat,
): Generator<FormatTask> {
  // A single empty cell is quoted, because most readers skip an empty line.
  const ifEmpty = format.as === 'csv' ? '""' : '';
  if (header !== undefined && format.follows !== true)
    yield { rows: 1, sources: [], fields: [], after: header, ifEmpty };
  const [readers, fields]: [Source[], Field[]] = [[], []];
  let text = '';
  for (const part of line) {
    if (typeof part === 'string') {
      text += part;
      continue;
    }
    const { name, typed: _, isInput, read, ...cell } = part;
    format.watch?.(name);
    if (!readers.includes(read)) readers.push(read);
    const blank = range.blanks && !isInput && { ifBlank: formatBlank(text, cell.escape) };
    fields.push({ ...cell, ...blank, before: text, source: readers.indexOf(read) });
    text = '';
  }
  const blanks = range.blanks && { blanks: readers.length };
  if (blanks) readers.push((first, last) => range.blanks!.slice(first, last));
  const { rowsPerTask = countTaskRows(fields), watch } = format;
  for (let { first } = range; first < range.last; first += rowsPerTask) {
    const last = Math.min(range.last, first + rowsPerTask);
    const all = readers.map((read) => read(first, last));
    for (const { rows, columns: sources } of splitByBytes(
      all,
      last - first,
      limits.formatTaskBytes,
    )) {
      const task = { rows, sources, fields, after: text, ifEmpty, ...blanks };
      if (watch) watchTask(task, watch);
      yield task;
    }
  }
}

export const listFormatTasks = (
  predictions: Predictions,
  format: PredictionFormat & TaskFormat & Pick<OutputRows, 'blanks'>,
  names?: LeadingColumns,
): Generator<FormatTask> =>
  listLayoutTasks(
    layOut(predictions, format, names),
    { ...selectRows(countPredictions(predictions), names), blanks: format.blanks },
    format,
  );

/** The predictions as lines of text, without trailing line breaks. For a few rows. */
export function* formatPredictions(
  predictions: Predictions,
  format: PredictionFormat,
  names?: LeadingColumns,
): Generator<string> {
  for (const task of listFormatTasks(predictions, { ...format, rowsPerTask: 1 }, names)) {
    yield Buffer.from(formatRows(task)).toString().slice(0, -1);
  }
}

type PredictionBatch = Pick<OutputRows, 'blanks'> & {
  readonly predictions: Predictions;
  readonly names: LeadingColumns | undefined;
};

export const layOutPredictions = (format: PredictionFormat): RowLayout<PredictionBatch> => ({
  toText: ({ predictions, names, blanks }, isFirst) =>
    listFormatTasks(predictions, { ...format, blanks, follows: !isFirst }, names),
  toColumns: ({ predictions, names, blanks }) =>
    toTypedRows(listTableColumns(predictions, names, { escape: 'none' }), {
      ...selectRows(countPredictions(predictions), names),
      blanks,
    }),
});

type ColumnBatch = {
  readonly columns: readonly Column[];
  readonly rows: number;
  readonly names: LeadingColumns | undefined;
};

/** For results that are no model's predictions: a table with these columns in every format. */
export const layOutColumns = (
  format: Pick<PredictionFormat, 'raw' | 'watch'> & { readonly as: TableFormat },
): RowLayout<ColumnBatch> => ({
  toText({ columns, rows, names }, isFirst) {
    const escape = format.as === 'jsonl' ? 'json' : format.raw ? 'rawCsv' : 'csv';
    const all = prependIds(names, columns, { escape, watch: format.watch });
    const layout =
      escape === 'json' ? { line: toObject(all.map(toMember)) } : layOutTable(all, ',', escape);
    return listLayoutTasks(layout, selectRows(rows, names), { ...format, follows: !isFirst });
  },
  toColumns: ({ columns, rows, names }) =>
    toTypedRows(prependIds(names, columns, { escape: 'none' }), selectRows(rows, names)),
});
