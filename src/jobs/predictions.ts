// Predictions as text, in one of these forms:
//
//   lines   one a line: `spam`, `3.5`, `0.12 -3.4`, `0:0.93 4:0.07`; probabilities as a table with tabs
//   csv     RFC 4180, lines end with LF:             id,label,ham,spam
//           The last column has the probability of the class of interest: id,label,ja,nein,chance of ja
//   jsonl   an object a line:     {"id":"17","label":"spam","probabilities":{"ham":0.07, …}}
//
// csv and jsonl include the names of the rows in their file, the prediction, and its probabilities.
import { printable } from '../base/printable.ts';
import { formatDay } from '../base/format-day.ts';
import { csvCell } from '../base/files/csv.ts';
import { probabilityHeader } from '../models/metrics/positive-class.ts';
import type {
  ExtraColumn,
  CodePredictions,
  NumberPredictions,
  Predictions,
  TargetPredictions,
} from '../models/core/predictions.ts';

export type PredictionFormat = {
  readonly as: 'lines' | 'csv' | 'jsonl';
  /** For plain lines: the probability of every class instead of the class. */
  readonly probabilities: boolean;
  /** For csv: cells that a spreadsheet would take for formulas are not escaped. */
  readonly raw: boolean;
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

/** Predictions of one kind as a table, for csv and jsonl. */
type Table = {
  readonly rows: number;
  /** Name of the predicted column: label, topic or prediction; undefined if a row becomes several numbers. */
  readonly name: string | undefined;
  readonly value: (row: number) => string | number;
  /** Extra columns after the prediction, such as the bounds of an interval. */
  readonly beside: readonly ExtraColumn[];
  /** Names of the columns with probabilities, or with the numbers of a code; empty if there are none. */
  readonly classes: readonly string[];
  readonly probabilities: (row: number) => readonly number[];
  /** Significant digits of these numbers; by default those of a probability. */
  readonly precision?: number;
};

const digits = { probability: 6, share: 4, f32: 6, f64: 9 } as const;

/** Reconstructed rows are float64 if they have an offset, and then need its digits. */
const countCodeDigits = ({ values }: CodePredictions) =>
  values instanceof Float32Array ? digits.f32 : 15;

const round = (value: number, precision: number) => Number(value.toPrecision(precision));

/** Significant digits of predicted numbers. 17 identify any f64. */
const countDigits = ({ values, offsetDigits = 0 }: NumberPredictions): number =>
  values instanceof Float32Array ? digits.f32 : Math.min(17, digits.f64 + offsetDigits);

type OnePrediction = Exclude<Predictions, TargetPredictions>;

function toTable(predictions: OnePrediction): Table {
  switch (predictions.kind) {
    case 'numbers': {
      const { values, ends, dated, beside = [] } = predictions;
      const precision = countDigits(predictions);
      const createBoundColumn = (name: 'low' | 'high'): ExtraColumn => {
        return { name, of: (row) => round(ends![name][row]!, precision) };
      };
      const value = (row: number) =>
        dated ? formatDay(values[row]!) : round(values[row] ?? NaN, precision);
      const none = { classes: [], probabilities: () => [] };
      return {
        rows: values.length,
        name: 'prediction',
        value,
        ...none,
        beside:
          ends === undefined
            ? beside
            : [createBoundColumn('low'), createBoundColumn('high'), ...beside],
      };
    }
    case 'classes': {
      const { best, classes, probabilities: all, beside = [] } = predictions;
      const value = (row: number) => classes[best[row] ?? -1] ?? '';
      const table = { rows: best.length, name: 'label', value, beside };
      if (all === undefined) return { ...table, classes: [], probabilities: () => [] };
      const K = classes.length;
      const of = (row: number) => Array.from(all.subarray(row * K, (row + 1) * K));
      return { ...table, classes, probabilities: of };
    }
    case 'codes': {
      const { name = 'code', columns, names } = predictions;
      return {
        rows: predictions.values.length / columns,
        name: undefined,
        value: () => '',
        beside: [],
        classes: names ?? Array.from({ length: columns }, (_, i) => `${name}${i}`),
        probabilities: (row) => readCode(predictions, row),
        precision: countCodeDigits(predictions),
      };
    }
    case 'topics': {
      const { documents, topics, of } = predictions;
      const first = (row: number) =>
        of(row).reduce((best, entry) => (entry.share > best.share ? entry : best)).topic;
      return {
        rows: documents,
        name: 'topic',
        value: first,
        beside: [],
        classes: topicNames(topics),
        probabilities: (row) => of(row).map(({ share }) => share),
      };
    }
  }
}

const readCode = ({ columns, values }: CodePredictions, row: number) =>
  Array.from(values.subarray(row * columns, (row + 1) * columns));

const topicNames = (topics: number) => Array.from({ length: topics }, (_, k) => `topic${k}`);

/** A prediction is one line of text, so line breaks in a label are escaped. */
const escapeLineBreaks = (label: string) => (/[\r\n]/.test(label) ? printable(label) : label);

/** Formats plain lines directly, without building a `Table`. */
function* plainLines(predictions: OnePrediction): Generator<string> {
  switch (predictions.kind) {
    case 'numbers': {
      const { values, ends, dated } = predictions;
      const precision = countDigits(predictions);
      if (dated) for (const value of values) yield formatDay(value);
      else if (ends !== undefined) {
        const cells = [values, ends.low, ends.high] as const;
        for (const row of values.keys()) {
          yield cells.map((of) => of[row]!.toPrecision(precision)).join(' ');
        }
      } else if (values instanceof Float64Array) {
        for (const value of values) yield value.toPrecision(precision);
      } else for (const value of values) yield String(round(value, precision));
      return;
    }
    case 'classes': {
      const lines = predictions.classes.map(escapeLineBreaks);
      for (const index of predictions.best) yield lines[index] ?? '';
      return;
    }
    case 'codes': {
      for (let row = 0; row * predictions.columns < predictions.values.length; row++) {
        const code = readCode(predictions, row);
        yield code.map((value) => round(value, countCodeDigits(predictions))).join(' ');
      }
      return;
    }
    case 'topics': {
      const { documents, of } = predictions;
      const share = (value: number) => round(value, digits.share);
      for (let d = 0; d < documents; d++) {
        yield of(d)
          .map((entry) => `${entry.topic}:${share(entry.share)}`)
          .join(' ');
      }
      return;
    }
  }
}

/** Tab-separated probabilities below a header. No cell contains a tab. */
function* tabbedLines(predictions: OnePrediction, follows: boolean): Generator<string> {
  const { rows, value, classes, probabilities } = toTable(predictions);
  const labelled = predictions.kind === 'classes';
  if (!follows) yield [...(labelled ? ['label'] : []), ...classes.map(printable)].join('\t');
  for (let row = 0; row < rows; row++) {
    const shares = probabilities(row).map((share) => share.toPrecision(digits.probability));
    yield [...(labelled ? [printable(String(value(row)))] : []), ...shares].join('\t');
  }
}

/** Names of the id columns, with `_id` appended if a name is already taken. */
function dedupeIdNames(names: RowNames | undefined, taken: readonly string[]): readonly string[] {
  return (names?.columns ?? []).map((name) => (taken.includes(name) ? `${name}_id` : name));
}

type Columns = {
  readonly rows: number;
  readonly columns: readonly string[];
  readonly cells: (row: number) => readonly (string | number)[];
};

/** Columns for the prediction, the extra columns, and one for each probability. */
function toColumns({
  rows,
  name,
  value,
  classes,
  probabilities,
  beside,
  precision = digits.probability,
}: Table): Columns {
  const names = [...(name === undefined ? [] : [name]), ...beside.map((column) => column.name)];
  return {
    rows,
    columns: [...names, ...classes],
    cells(row) {
      const shares = probabilities(row).map((share) => round(share, precision));
      const first = name === undefined ? [] : [value(row)];
      return [...first, ...beside.map(({ of }) => of(row)), ...shares];
    },
  };
}

const noProbabilities = { classes: [], probabilities: () => [] };

/** Several targets have their columns side by side: price, city, city=Oslo, city=Rome. */
export function toPredictionColumns(predictions: Predictions, probabilities: boolean): Columns {
  if (predictions.kind !== 'targets') return toColumns(toTable(predictions));
  const perTarget = predictions.targets.map(({ name: target, found }) => {
    const table = { ...toTable(found), ...(!probabilities && noProbabilities) };
    const targetColumns = toColumns({
      ...table,
      classes: table.classes.map((name) => `${target}=${name}`),
    });
    const named = targetColumns.columns.map((name, i) => {
      if (i === 0) return target;
      return i <= table.beside.length ? `${target} ${name}` : name;
    });
    return { ...targetColumns, columns: named };
  });
  return {
    rows: perTarget[0]?.rows ?? 0,
    columns: perTarget.flatMap(({ columns }) => columns),
    cells: (row) => perTarget.flatMap(({ cells }) => cells(row)),
  };
}

/** Several targets as tab-separated lines below a header. */
function* targetLines(
  predictions: TargetPredictions,
  { probabilities, follows }: PredictionFormat,
): Generator<string> {
  const { rows, columns, cells } = toPredictionColumns(predictions, probabilities);
  const line = (all: readonly (string | number)[]) => all.map((cell) => printable(String(cell)));
  if (follows !== true) yield line(columns).join('\t');
  for (let row = 0; row < rows; row++) yield line(cells(row)).join('\t');
}

/** Appends the probability of the class of interest as the last column, unless it is last already. */
function appendPositiveProbability(table: Columns, predictions: Predictions): Columns {
  if (predictions.kind !== 'classes' || predictions.probabilities === undefined) return table;
  const { classes, wanted = -1 } = predictions;
  if (wanted < 0 || wanted === classes.length - 1) return table;
  const at = table.columns.length - classes.length + wanted;
  return {
    rows: table.rows,
    columns: [...table.columns, probabilityHeader(classes[wanted])],
    cells(row) {
      const cells = table.cells(row);
      return [...cells, cells[at]!];
    },
  };
}

function* csvLines(
  predictions: Predictions,
  names: RowNames | undefined,
  { raw, follows }: PredictionFormat,
): Generator<string> {
  const table = toPredictionColumns(predictions, true);
  const { rows, columns, cells } = appendPositiveProbability(table, predictions);
  const cell = (text: string | number) =>
    typeof text === 'number' ? String(text) : csvCell(text, raw);
  // A single empty cell is quoted, because most readers skip an empty line.
  const record = (cells: readonly string[]) => cells.join(',') || '""';
  const idColumns = dedupeIdNames(names, columns);
  if (follows !== true) yield record([...idColumns, ...columns].map(cell));
  for (let row = 0; row < rows; row++) {
    yield record([...(names?.readCells(row) ?? []), ...cells(row)].map(cell));
  }
}

/** One JSON object per row, with the predictions, intervals and probabilities of several targets. */
function* jsonTargets(
  { targets }: TargetPredictions,
  names: RowNames | undefined,
): Generator<string> {
  const perTarget = targets.map(({ name, found }) => ({ ...toTable(found), name }));
  const idColumns = dedupeIdNames(names, [
    ...perTarget.map(({ name }) => name),
    'intervals',
    'probabilities',
  ]);
  // Written by hand, since an object would move numeric keys to the front.
  const object = (members: readonly (readonly [name: string, text: string])[]) =>
    `{${members.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(',')}}`;
  for (let row = 0; row < (perTarget[0]?.rows ?? 0); row++) {
    const ids = (names?.readCells(row) ?? []).map(
      (id, i) => [idColumns[i]!, JSON.stringify(id)] as const,
    );
    const values = perTarget.map(({ name, value }) => [name, JSON.stringify(value(row))] as const);
    const ends = perTarget.flatMap(({ name, beside }) => {
      const cells = beside.map(({ of }) => of(row));
      return cells.length === 0 ? [] : [[name, JSON.stringify(cells)] as const];
    });
    const shares = perTarget.flatMap(({ name, classes, probabilities }) => {
      const all = probabilities(row).map((share) => String(round(share, digits.probability)));
      return all.length === 0 ? [] : [[name, object(all.map((x, k) => [classes[k]!, x]))] as const];
    });
    yield object([
      ...ids,
      ...values,
      ...(ends.length > 0 ? [['intervals', object(ends)] as const] : []),
      ...(shares.length > 0 ? [['probabilities', object(shares)] as const] : []),
    ]);
  }
}

function* jsonLines(predictions: OnePrediction, names: RowNames | undefined): Generator<string> {
  const { rows, name, value, classes, probabilities, beside } = toTable(predictions);
  const others = beside.map((column) => column.name);
  const taken = name === undefined ? ['code'] : [name, 'probabilities', ...others];
  const idColumns = dedupeIdNames(names, taken);
  // Written by hand, since an object would move numeric keys to the front.
  const member = (key: string) => `${JSON.stringify(key)}:`;
  const [ids, keys] = [idColumns.map(member), classes.map(member)];
  for (let row = 0; row < rows; row++) {
    const members = (names?.readCells(row) ?? []).map((id, i) => `${ids[i]}${JSON.stringify(id)}`);
    if (predictions.kind === 'codes') {
      const code = probabilities(row).map((x) => round(x, countCodeDigits(predictions)));
      members.push(member('code') + JSON.stringify(code));
    } else members.push(member(name!) + JSON.stringify(value(row)));
    for (const column of beside) {
      members.push(member(column.name) + JSON.stringify(column.of(row)));
    }
    if (name !== undefined && classes.length > 0) {
      const shares = probabilities(row).map((share, i) => {
        return keys[i] + JSON.stringify(round(share, digits.probability));
      });
      members.push(`"probabilities":{${shares.join(',')}}`);
    }
    yield `{${members.join(',')}}`;
  }
}

/** Prefixes each line with the name of its row and a tab. */
function* namedLines(
  lines: Iterable<string>,
  names: RowNames,
  hasHeader: boolean,
): Generator<string> {
  let row = hasHeader ? -1 : 0;
  for (const line of lines) {
    const idColumns = row < 0 ? names.columns : names.readCells(row);
    yield [...idColumns.map(printable), line].join('\t');
    row += 1;
  }
}

/** The predictions as lines of text, without trailing line breaks. */
export function formatPredictions(
  predictions: Predictions,
  format: PredictionFormat,
  names?: RowNames,
): Iterable<string> {
  const { follows = false } = format;
  if (format.as === 'csv') return csvLines(predictions, names, format);
  if (predictions.kind === 'targets') {
    if (format.as === 'jsonl') return jsonTargets(predictions, names);
    const lines = targetLines(predictions, format);
    return names?.always === true ? namedLines(lines, names, !follows) : lines;
  }
  if (format.as === 'jsonl') return jsonLines(predictions, names);
  const table = format.probabilities && !['numbers', 'codes'].includes(predictions.kind);
  const lines = table ? tabbedLines(predictions, follows) : plainLines(predictions);
  return names?.always === true ? namedLines(lines, names, table && !follows) : lines;
}
