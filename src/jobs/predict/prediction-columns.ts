// Predictions of any kind as named columns, which predictions.ts arranges in lines.
import { isFloat32Array } from '../../base/built-ins.ts';
import { roundToDigits } from '../../base/decimal.ts';
import type { CellFormat, Cells } from '../../base/files/format-rows.ts';
import type { Range } from '../../base/ranges.ts';
import { formatDay, isDay } from '../../base/format-day.ts';
import type { ExactColumn, ExactType } from '../../data/cells/exact-values.ts';
import type {
  ExtraColumn,
  NumberPredictions,
  Predictions,
  TargetPredictions,
  TopicPredictions,
} from '../../models/core/predict/predictions.ts';
import { formatKeptCell, type CellStyle } from './kept-cells.ts';
import type { Values } from '../writers/encoder.ts';
import type { TypedRows } from '../writers/table-writer.ts';

/** Copies the cells of the rows [first, last). Several columns may share a source. */
export type Source = (first: number, last: number) => Cells;
export type Column = CellFormat & {
  readonly name: string;
  readonly read: Source;
  /** Set if the cells are copied from the input, so that a row without a prediction has them too. */
  readonly isInput?: true;
  /** Set if the cells are escaped already. */
  readonly escape?: 'none';
  /** The type and the values for binary formats, if they are not those of the cells. */
  readonly typed?: { readonly type: ExactType; read(first: number, last: number): Values };
};
export type OnePrediction = Exclude<Predictions, TargetPredictions>;

type Table = {
  /** The label, topic or number; none if a row becomes several numbers. */
  readonly predicted: readonly Column[];
  /** Extra columns, such as the bounds of an interval. */
  readonly beside: readonly Column[];
  /** Probabilities, or the numbers of a code. */
  readonly vector: readonly Column[];
};

/** Reconstructed rows are float64 if they have an offset, and then need its digits. */
export const precision = { probability: 6, f32: 6, f64: 9, reconstructed: 15 } as const;

export const toColumn = ({ name, of }: ExtraColumn): Column => ({
  name,
  index: 0,
  read(first, last) {
    const cells = [];
    for (let row = first; row < last; row++) cells.push(of(row));
    return cells;
  },
});

/** A column of the input, whose values begin at the row `start`. */
export function toKeptColumn(
  { name, type, values }: ExactColumn,
  start: number,
  style: CellStyle,
): Column {
  const of = (row: number) => formatKeptCell(values[row - start], type, style);
  const typed = {
    type,
    read: (first: number, last: number) => values.slice(first - start, last - start),
  };
  return { ...toColumn({ name, of }), escape: 'none', typed };
}

export function listMatrixColumns(
  values: Cells,
  names: readonly string[],
  format: Omit<CellFormat, 'index'>,
): Column[] {
  const read: Source = (first, last) => values.slice(first * names.length, last * names.length);
  return names.map((name, index) => ({ name, index, read, ...format }));
}

const toDateColumn = (days: Float32Array | Float64Array): Column => ({
  ...toColumn({ name: 'prediction', of: (row) => formatDay(days[row]!) }),
  typed: {
    type: { kind: 'date', unit: 'day' },
    read: (first, last) =>
      Array.from(days.subarray(first, last), (day) => (isDay(day) ? Math.floor(day) : null)),
  },
});

function tabulateNumbers({
  values,
  ends,
  quantiles = [],
  dated,
  beside = [],
  offsetDigits = 0,
}: NumberPredictions): Table {
  // 17 digits identify any f64.
  const digits = isFloat32Array(values)
    ? precision.f32
    : Math.min(17, precision.f64 + offsetDigits);
  const bounds = (['low', 'high'] as const).flatMap((name) =>
    ends ? listMatrixColumns(ends[name], [name], { digits }) : [],
  );
  const levels = quantiles.flatMap((each) =>
    listMatrixColumns(each.values, [`quantile_${each.level}`], { digits }),
  );
  const predicted = dated
    ? [toDateColumn(values)]
    : listMatrixColumns(values, ['prediction'], { digits });
  return { predicted, beside: [...bounds, ...levels, ...beside.map(toColumn)], vector: [] };
}

function tabulateTopics({ topics, of }: TopicPredictions): Table {
  // A row has the shares of all topics, and then the largest topic.
  const read: Source = (first, last) => {
    const cells = new Float64Array((last - first) * (topics + 1));
    for (let row = first, at = 0; row < last; row++, at += topics + 1) {
      const mixture = of(row);
      for (const { topic, share } of mixture) cells[at + topic] = share;
      cells[at + topics] = mixture.reduce((best, entry) =>
        entry.share > best.share ? entry : best,
      ).topic;
    }
    return cells;
  };
  const digits = precision.probability;
  const vector = Array.from({ length: topics }, (_, index) => ({
    name: `topic${index}`,
    index,
    read,
    digits,
  }));
  return { predicted: [{ name: 'topic', index: topics, read }], beside: [], vector };
}

export function tabulate(predictions: OnePrediction): Table {
  switch (predictions.kind) {
    case 'numbers':
      return tabulateNumbers(predictions);
    case 'topics':
      return tabulateTopics(predictions);
    case 'classes': {
      const { best, classes, probabilities, beside = [] } = predictions;
      return {
        predicted: listMatrixColumns(best, ['label'], { labels: classes }),
        beside: beside.map(toColumn),
        vector: probabilities
          ? listMatrixColumns(probabilities, classes, { digits: precision.probability })
          : [],
      };
    }
    case 'codes': {
      const { name = 'code', columns, values } = predictions;
      const { names = Array.from({ length: columns }, (_, i) => `${name}${i}`) } = predictions;
      const digits = isFloat32Array(values) ? precision.f32 : precision.reconstructed;
      return { predicted: [], beside: [], vector: listMatrixColumns(values, names, { digits }) };
    }
  }
}

export function countPredictions(predictions: Predictions): number {
  switch (predictions.kind) {
    case 'numbers':
      return predictions.values.length;
    case 'topics':
      return predictions.documents;
    case 'classes':
      return predictions.best.length;
    case 'codes':
      return predictions.values.length / predictions.columns;
    case 'targets':
      return predictions.targets[0] ? countPredictions(predictions.targets[0].found) : 0;
  }
}

/** Several targets have their columns side by side: price, city, and with `probabilities` city=Oslo, city=Rome. */
export function listColumns(predictions: Predictions, probabilities: boolean): readonly Column[] {
  if (predictions.kind !== 'targets') {
    const { predicted, beside, vector } = tabulate(predictions);
    return [...predicted, ...beside, ...vector];
  }
  return predictions.targets.flatMap(({ name, found }) => {
    const { predicted, beside, vector } = tabulate(found);
    return [
      ...predicted.map((column) => ({ ...column, name })),
      ...beside.map((column) => ({ ...column, name: `${name} ${column.name}` })),
      ...(probabilities ? vector : []).map((column) => ({
        ...column,
        name: `${name}=${column.name}`,
      })),
    ];
  });
}

export function readCell({ read, index, labels, digits }: Column, row: number): string | number {
  const cell = read(row, row + 1)[index]!;
  if (labels) return labels[cell as number] ?? '';
  return digits === undefined ? cell : roundToDigits(cell as number, digits);
}

/** In a typed array, numbers without a precision are indices, such as a topic. */
function findCellType({ read, labels, digits }: Column): ExactType {
  if (labels !== undefined) return { kind: 'string' };
  const cells = read(0, 0);
  if (!ArrayBuffer.isView(cells))
    return typeof read(0, 1)[0] === 'string' ? { kind: 'string' } : { kind: 'float', bits: 64 };
  if (digits === undefined) return { kind: 'integer', bits: 32, isSigned: true };
  return { kind: 'float', bits: 8 * cells.BYTES_PER_ELEMENT };
}

/** Picks a column's values from the cells of its source. */
function gatherValues({ index, labels, digits }: Column, cells: Cells, rows: number): Values {
  if (!ArrayBuffer.isView(cells)) return cells;
  if (labels !== undefined) {
    const texts = new Array<string | null>(rows);
    for (let row = 0; row < rows; row++) texts[row] = labels[cells[row]!] ?? null;
    return texts;
  }
  const width = cells.length / rows;
  const values = digits === undefined ? new Int32Array(rows) : cells.slice(0, rows);
  for (let row = 0; row < rows; row++) values[row] = cells[row * width + index]!;
  return values;
}

/** The rows to write. `blanks` has a cell for each row from 0 on, which is 1 if the row has no prediction. */
export type OutputRows = Range & { readonly blanks?: Int32Array | undefined };

/** The columns for a binary format. Numbers are not rounded. */
export const toTypedRows = (columns: readonly Column[], range: OutputRows): TypedRows => ({
  rows: range.last - range.first,
  fields: columns.map((column) => ({
    name: column.name,
    type: column.typed?.type ?? findCellType(column),
  })),
  read(from, to) {
    const [first, last] = [range.first + from, range.first + to];
    const sources = new Map<Source, Cells>();
    const readValues = (column: Column) => {
      const { typed, read } = column;
      if (typed !== undefined) return typed.read(first, last);
      if (!sources.has(read)) sources.set(read, read(first, last));
      return gatherValues(column, sources.get(read)!, last - first);
    };
    const { blanks } = range;
    return columns.map((column) => {
      const values = readValues(column);
      if (blanks === undefined || column.isInput) return values;
      return Array.from<unknown, unknown>(values, (value, row) =>
        blanks[first + row] ? null : value,
      );
    });
  },
});
