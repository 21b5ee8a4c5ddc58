// Implements `DataTable` as a selection of rows and columns of a file's contents.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { formatMessage } from '../../../base/message.ts';
import { formatTruncatedList, listIndices, maxBy, sumBy, upTo } from '../../../base/lists.ts';
import {
  findFields,
  type DataType,
  type TableContents,
  type Value,
} from '../../../data/read/contents.ts';
import type { Row } from '../../../models/anywhere/cells.ts';
import { sparseTables } from '../inputs/input-data.ts';
import { createRowReader, createRowSlicer, type ColumnChunk } from './chunk.ts';
import { tableInternals, type DataTable } from './data-table.ts';
import { formatTable } from './format-table.ts';
import { sliceSegments, takeSegments, type Segment } from './segments.ts';
import { toMatrixInput } from './sparse-table.ts';
import { runToCompletion, forEachRange, cellCost, type Steps } from '../../../base/steps.ts';

type Names = (string | readonly string[])[];

class TableView implements DataTable {
  readonly columns: readonly string[];
  readonly length: number;
  readonly #contents: TableContents;
  readonly #fields: readonly number[];
  readonly #segments: readonly Segment[];

  constructor(contents: TableContents, fields: readonly number[], segments: readonly Segment[]) {
    this.columns = Object.freeze(fields.map((field) => contents.names[field]!));
    this.length = sumBy(segments, ({ rows }) => rows.length);
    this.#contents = contents;
    this.#fields = fields;
    this.#segments = segments;
    const { origin, sparse } = contents;
    tableInternals.set(this, {
      origin,
      listChunks: () => segments.map((segment) => this.#toChunk(segment)),
      take: (rows) => this.#take(rows),
      readColumn: (name) => this.#readColumn(name),
      listTexts: () => this.#listTexts(),
    });
    if (sparse)
      sparseTables.set(this, (input, options) =>
        toMatrixInput({ ...sparse, fields, segments }, input, options),
      );
    // An assignment such as `table.age = …` must fail, since it would add no column.
    Object.freeze(this);
  }

  get shape(): readonly [number, number] {
    return [this.length, this.columns.length];
  }

  get dtypes(): Readonly<Record<string, DataType>> {
    const { names, types } = this.#contents;
    return Object.fromEntries(this.#fields.map((field) => [names[field]!, types[field]!]));
  }

  get warnings(): readonly string[] {
    return this.#contents.warnings.map((text) => formatMessage(text));
  }

  #toChunk({ batch: { openValues, takeCells }, rows }: Segment): ColumnChunk {
    const slice = createRowSlicer(rows);
    const open: ColumnChunk['open'] = (index) => {
      const field = this.#fields[index]!;
      const read = openValues(field);
      return {
        read: (row) => read(rows[row]!),
        ...(takeCells && {
          slice: (first, last, isExact) => takeCells(field, slice(first, last), isExact),
          isVerbatim: true,
          convention: this.#contents.conventions?.[field],
        }),
      };
    };
    return { rows: rows.length, names: this.columns, open };
  }

  #take(rows: Int32Array): DataTable {
    return new TableView(this.#contents, this.#fields, takeSegments(this.#segments, rows));
  }

  #findFields(names: Names, caller: string): number[] {
    const invalid = names.flat().find((name) => typeof name === 'object');
    if (invalid !== undefined)
      throw configError(`${caller} takes column names, as in ${caller}('age')`, invalid);
    return findFields(this.columns, names.flat(), caller).map((index) => this.#fields[index]!);
  }

  #listTexts(): string[] {
    const { dtypes } = this;
    const names = this.columns.filter(
      (name) => dtypes[name] === 'string' || dtypes[name] === 'mixed',
    );
    if (names.length === 1) return this.column(names[0]!).map((text) => String(text ?? ''));
    const rule =
      'a table of texts must have one column of strings: choose it with table.select(name)';
    throw configError(rule, formatTruncatedList(names) || 'none');
  }

  column<V = Value>(name: string): V[] {
    return runToCompletion(this.#readColumn(name)) as V[];
  }

  *#readColumn(name: string): Steps<Value[]> {
    const [field] = this.#findFields([[name]], 'column');
    const values: Value[] = [];
    for (const { batch, rows } of this.#segments) {
      const read = batch.openValues(field!);
      yield* forEachRange(rows.length, cellCost, (first, last) => {
        for (let i = first; i < last; i++) values.push(read(rows[i]!));
      });
    }
    return values;
  }

  row(index: number): Row {
    const { length } = this;
    if (!Number.isInteger(index) || index < -length || index >= length)
      throw configError(`row must be the index of one of the table's ${length} rows`, index);
    const [segment] = takeSegments(this.#segments, Int32Array.of((index + length) % length));
    return createRowReader(this.#toChunk(segment!))(0) as Row;
  }

  *[Symbol.iterator](): Iterator<Row> {
    for (const segment of this.#segments) {
      const readRow = createRowReader(this.#toChunk(segment));
      for (let row = 0; row < segment.rows.length; row++) yield readRow(row) as Row;
    }
  }

  toArray(): Row[] {
    return [...this];
  }

  toJSON(): Row[] {
    return this.toArray();
  }

  select<R>(...names: Names): DataTable<R> {
    const fields = [...new Set(this.#findFields(names, 'select'))];
    return new TableView(this.#contents, fields, this.#segments) as unknown as DataTable<R>;
  }

  drop<R>(...names: Names): DataTable<R> {
    const dropped = new Set(this.#findFields(names, 'drop'));
    const fields = this.#fields.filter((field) => !dropped.has(field));
    return new TableView(this.#contents, fields, this.#segments) as unknown as DataTable<R>;
  }

  head(count = 5): DataTable {
    return this.slice(0, count);
  }

  tail(count = 5): DataTable {
    return this.slice(count === 0 ? this.length : -count);
  }

  map<T>(convert: (row: Row, index: number) => T): T[] {
    return Array.from(this, convert);
  }

  slice(start?: number, end?: number): DataTable {
    return new TableView(this.#contents, this.#fields, sliceSegments(this.#segments, start, end));
  }

  filter(test: (row: Row, index: number) => unknown): DataTable {
    const rows = this[Symbol.iterator]();
    return this.#take(
      listIndices(this.length).filter((index) => test(rows.next().value as Row, index)),
    );
  }

  toString(): string {
    return formatTable(this);
  }

  [Symbol.for('nodejs.util.inspect.custom')](): string {
    return this.toString();
  }
}

/** Methods of arrays and data frames that tables lack. */
const missingMethods =
  'assign describe dropna fillna find forEach groupBy groupby reduce sample sort sortValues toMatrix valueCounts withColumn';

for (const name of missingMethods.split(' ')) {
  const value = () =>
    throwConfigError(
      `a table has no ${name}: use table.toArray() for an array of objects, which fit also takes, or table.column(name)`,
    );
  Object.defineProperty(TableView.prototype, name, { value });
}

export function createDataTable(contents: TableContents): DataTable {
  const indices = listIndices(maxBy(contents.batches, ({ rows }) => rows, 0));
  const segments = contents.batches.map((batch) => ({
    batch,
    rows: indices.subarray(0, batch.rows),
  }));
  return new TableView(contents, upTo(contents.names.length), segments);
}
