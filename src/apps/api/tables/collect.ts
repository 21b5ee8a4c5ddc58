// Copies a table in any form (sources.ts) into a store of typed batches, from which the readers load it.
import { configError, getMessage } from '../../../base/errors.ts';
import { createRowRefuser, type RefusedRows } from '../../../base/invalid-rows.ts';
import { checkSkippable, type HandleInvalid } from '../options/handle-invalid.ts';
import { limits } from '../../../base/limits.ts';
import { formatTruncatedList, upTo } from '../../../base/lists.ts';
import { invalidCellError, isCell, isList, toCell } from '../../../data/cells/values.ts';
import type { Cell } from '../../../data/convert/tables/cells.ts';
import {
  countBatchCells,
  createBatchStore,
  listFirstRows,
  type LazyColumn,
  type ColumnTable,
} from '../../../data/load-samples.ts';
import { createPacer, forEachInTurn, type Pending } from '../hosts/slices.ts';
import { BatchBuilder, type Field } from './batch-builder.ts';
import type { ColumnChunk } from './chunk.ts';
import { findConvertedRows } from './converted-rows.ts';
import type { FieldRules, FieldSelection } from './field-selection.ts';
import { isStream, openList, visitChunkRows, visitTable } from './sources.ts';
import { checkRowCount, type RowValues } from '../inputs/row-values.ts';
import { tableInternals } from './data-table.ts';
import { noteLabel } from './column-builder.ts';
import { findColumnName } from '../../../base/column-names.ts';

export type CollectOptions = {
  readonly selection: FieldSelection;
  readonly rules: FieldRules;
  /** The columns to predict. The table must have them. */
  readonly targets: readonly string[];
  /** The options that depend on the targets, for another reading if the table spells them differently. */
  readonly forTargets?: (targets: readonly string[]) => Pick<CollectOptions, 'selection' | 'rules'>;
  /** Labels that are passed beside the rows. Without a `name`, their column gets one that the rows do not use. */
  readonly beside: readonly {
    readonly name: string | undefined;
    readonly cells: ArrayLike<unknown>;
  }[];
  /** Values for each row that are no columns. */
  readonly values?: RowValues | undefined;
  /** Whether the batches get the column `rowNumberColumn`. */
  readonly isNumbered?: boolean;
  /** Whether to collect the distinct labels. */
  readonly hasClasses: boolean;
  /** An additional check of each row. */
  readonly check?: ((row: never, path: string) => void) | undefined;
  /** For a prediction that has this option. */
  readonly handleInvalid?: HandleInvalid | undefined;
  /** Called with the number of rows so far; throws if they are too many. */
  readonly checkRows?: ((rows: number) => void) | undefined;
  readonly store?: Parameters<typeof createBatchStore>[0];
  readonly signal?: AbortSignal | undefined;
};

/** A table that was read to its end. It can be loaded any number of times, until `close`. */
export type CollectedTable = {
  readonly rows: number;
  readonly table: ColumnTable;
  /** The distinct cells of each column to predict, as the caller passed them. Empty sets without `hasClasses`. */
  readonly labels: ReadonlyMap<string, ReadonlySet<Cell>>;
  readonly values: RowValues | undefined;
  readonly isNumbered: boolean;
  /** The invalid rows, with `handleInvalid: 'null'`. The table may have some of their cells. */
  readonly refused: RefusedRows;
  close(): Promise<void>;
};

/** A column of the batches that is not among the table's names. It tells which rows a load has kept. */
export const rowNumberColumn = '(row number)';

function findFreeName(isTaken: (name: string) => boolean): string {
  let name = 'label';
  while (isTaken(name)) name += '_';
  return name;
}

/** @throws ERR_CONFIG unless `row` is an object with named fields */
function checkRow(row: unknown, index: number): asserts row is object {
  if (typeof row === 'object' && row !== null && !isList(row)) return;
  const rule =
    index === 0 ? 'an object with a field for each column' : 'an object, like the first row';
  throw configError(`rows[${index}] must be ${rule}`, row);
}

function checkTargets(targets: readonly string[], names: readonly string[]): void {
  const absent = targets.find((name) => !names.includes(name));
  if (absent === undefined) return;
  throw configError(
    `target must be a column of the rows: ${formatTruncatedList(names, 50)}`,
    absent,
  );
}

type NamedColumn = readonly [string, LazyColumn | undefined];

class Collector {
  readonly builder: BatchBuilder;
  readonly store: ReturnType<typeof createBatchStore>;
  /** The labels that are passed beside the rows. */
  readonly beside;
  readonly refuser = createRowRefuser();
  readonly #options: CollectOptions;
  readonly #pace: ReturnType<typeof createPacer>;
  readonly #isStream: boolean;
  readonly #taken: ReadonlySet<string>;
  #pacedCells = 0;

  /** `taken`: names that the column of unnamed labels must not get. */
  constructor(X: object, options: CollectOptions, taken: ReadonlySet<string>) {
    const { selection, beside, targets, hasClasses } = options;
    const replaced = new Set(beside.map(({ name }) => name));
    const needed = selection.needed?.filter((name) => !replaced.has(name));
    const isRead = (name: string) => !replaced.has(name) && selection.isRead(name);
    const labels = new Map(hasClasses ? targets.map((name) => [name, new Set<Cell>()]) : []);
    this.builder = new BatchBuilder(
      { ...selection, isRead, ...(needed && { needed }) },
      options.rules,
      labels,
    );
    this.beside = beside.map(({ name, cells }) => {
      const distinct = new Set<Cell>();
      const column = this.builder.createColumn(name ?? '', hasClasses ? distinct : undefined);
      return { name, length: cells.length, read: openList(cells).read, column, distinct };
    });
    this.store = createBatchStore(options.store);
    this.#options = options;
    this.#pace = createPacer(options.signal);
    this.#isStream = isStream(X);
    this.#taken = taken;
  }

  get rows(): number {
    return this.builder.firstRow + this.builder.rows;
  }

  /** Ends the current batch. `typed`: its columns that did not go through the builder. */
  flush(typed: readonly NamedColumn[] = []): Pending {
    const { builder } = this;
    const { targets, checkRows } = this.#options;
    checkRows?.(this.rows);
    // A misspelt target should not wait for the end of a long stream.
    if (this.#isStream && this.rows >= limits.targetSearchRows)
      checkTargets(targets, builder.listNames());
    const labels = this.beside.map((list): NamedColumn => {
      list.name ??= findFreeName((name) => builder.columns.has(name) || this.#taken.has(name));
      return [list.name, list.column.take(builder.rows)];
    });
    if (this.#options.isNumbered) {
      const numbers = builder.createColumn(rowNumberColumn, undefined);
      for (let row = 0; row < builder.rows; row++) numbers.put(row, builder.firstRow + row);
      labels.push([rowNumberColumn, numbers.take(builder.rows)]);
    }
    this.#pacedCells = 0;
    return this.store.add(builder.takeBatch([...typed, ...labels]));
  }

  /** Ends the current row. Returns the size of the batch, in cells. `width`: cells per row outside the builder. */
  #endRow(width: number): number {
    const { builder, rows: index } = this;
    for (const { length, read, column } of this.beside) {
      const cell = index < length ? toCell(read(index)) : null;
      if (!isCell(cell)) throw invalidCellError(`y[${index}]`, cell);
      column.put(builder.rows, cell);
    }
    builder.rows += 1;
    return builder.cells + width * builder.rows;
  }

  #paceTo(cells: number): Pending {
    const work = cells - this.#pacedCells;
    this.#pacedCells = cells;
    return this.#pace(work);
  }

  /** Notes the error of the current row. @throws the error, unless the call takes invalid rows */
  #refuseRow(error: unknown): void {
    checkSkippable(error, this.#options.handleInvalid);
    this.builder.abandonRow();
    this.refuser.refuse(this.rows, () => getMessage(error));
  }

  #putValue(field: Field, value: unknown): void {
    try {
      this.builder.putValue(field, value);
    } catch (error) {
      this.#refuseRow(error);
    }
  }

  readonly addRow = (row: unknown): Pending => {
    try {
      checkRow(row, this.rows);
      this.#options.check?.(row as never, `rows[${this.rows}]`);
      this.builder.putRow(row);
    } catch (error) {
      this.#refuseRow(error);
    }
    const cells = this.#endRow(0);
    if (cells < countBatchCells(this.builder.width)) return this.#paceTo(cells);
    this.builder.checkKeys();
    return this.flush();
  };

  readonly addChunk = (chunk: ColumnChunk): Pending => {
    if (this.#options.check !== undefined) return visitChunkRows(chunk, this.addRow);
    // Typed columns are sliced by batch, so a chunk must begin one.
    const flushed = this.builder.rows > 0 ? this.flush() : undefined;
    return flushed === undefined
      ? this.#addColumns(chunk)
      : flushed.then(() => this.#addColumns(chunk));
  };

  #addColumns({ rows, names, open }: ColumnChunk): Pending {
    const { builder } = this;
    const used = names.flatMap((name, index) => {
      const field = builder.findField(name);
      if (!field.isRead) return [];
      const column = open(index);
      // Labels go through the builder, which notes their types.
      const distinct = builder.labels.get(name);
      const isMisread =
        column.convention && this.#options.rules.misreads?.(name, column.convention);
      return [
        {
          field,
          distinct,
          ...column,
          slice: isMisread || (distinct && !column.isVerbatim) ? undefined : column.slice,
        },
      ];
    });
    const typed = used.filter(({ slice }) => slice !== undefined);
    const width = typed.reduce((sum, column) => sum + (column.width ?? 1), 0);
    const untyped = used.filter(({ slice }) => slice === undefined);
    // Without cells for the builder, a step takes a whole batch.
    const isTyped = untyped.length === 0 && this.beside.length === 0;
    const stride = isTyped ? Math.ceil(countBatchCells(width) / (width + 1)) : 1;
    let first = 0;
    return forEachInTurn(Math.ceil(rows / stride), (step) => {
      const [start, last] = [step * stride, Math.min(rows, (step + 1) * stride)];
      // The first row also fixes the order of the columns.
      for (const { field, read, slice } of step === 0 ? used : untyped) {
        if (slice === undefined) this.#putValue(field, read(start) ?? null);
        else builder.declareColumn(field.name);
      }
      builder.rows += last - start - 1;
      const cells = this.#endRow(width);
      if (!isTyped && cells < countBatchCells(builder.width + width) && last < rows)
        return this.#paceTo(cells);
      const columns = typed.map(({ field, slice, distinct, read }): NamedColumn => {
        field.cells += last - first;
        const column = slice!(first, last, this.#options.rules.isExact);
        for (const i of distinct ? (listFirstRows(column) ?? upTo(last - first)) : [])
          noteLabel(distinct!, read(first + i) as Cell);
        return [field.name, column];
      });
      first = last;
      return this.flush(columns) ?? (isTyped && last < rows ? this.#pace(cells) : undefined);
    });
  }
}

/** The checks that need the whole table. Returns the names of its columns. @throws ERR_CONFIG */
function finishTable(
  { builder, beside, rows, refuser }: Collector,
  { targets, selection }: CollectOptions,
): string[] {
  const wrong = beside.find(({ length }) => length !== rows);
  if (wrong !== undefined) throw configError(`y must have ${rows} labels`, wrong.length);
  const names = builder.listNames();
  if (rows > 0) checkTargets(targets, names);
  // If no row has a required column, all have been refused already.
  const required = refuser.rows.length === rows ? (selection.required ?? []) : [];
  return [...new Set([...names, ...required, ...beside.map(({ name }) => name!)])];
}

/**
 * Reads a table to its end. The first cells are copied before the call returns, and the rest in slices that yield to
 * the event loop. @throws ERR_CONFIG for invalid rows, cells or targets; ERR_ABORTED; the errors of a stream
 */
export async function collectTable(
  X: object,
  options: CollectOptions,
  taken: ReadonlySet<string> = new Set(),
): Promise<CollectedTable> {
  const { targets, selection, signal, values } = options;
  const collector = new Collector(X, options, taken);
  const { builder, beside, store } = collector;
  try {
    const converted = options.check ? undefined : findConvertedRows(X);
    await (converted
      ? collector.addChunk(converted)
      : visitTable(X, collector, { signal, isRead: selection.isRead }));
    await collector.flush();
    const fields = builder.listNames();
    const spelled = targets.map((name) => findColumnName(fields, name) ?? name);
    if (!isStream(X) && spelled.some((name, i) => name !== targets[i])) {
      await store.close();
      return collectTable(X, { ...options, ...options.forTargets?.(spelled), targets: spelled });
    }
    const names = finishTable(collector, options);
    checkRowCount(values ?? {}, collector.rows);
    const clash = beside.find(
      ({ name }, i) => name !== options.beside[i]!.name && builder.columns.has(name!),
    );
    if (clash === undefined) {
      const labels = new Map([
        ...targets.map((name) => [name, builder.labels.get(name) ?? new Set<Cell>()] as const),
        ...beside.map(({ name, distinct }) => [name!, distinct] as const),
      ]);
      const { origin } = tableInternals.get(X) ?? {};
      const table = { ...store.toTable(names), origin, absentColumns: builder.listAbsent(fields) };
      const close = () => {
        // Callers keep the table for as long as their job runs.
        table.batches = [];
        return store.close();
      };
      return {
        rows: collector.rows,
        table,
        labels,
        values,
        isNumbered: options.isNumbered === true,
        refused: collector.refuser,
        close,
      };
    }
    // A field first appeared after the column of the labels had taken its name.
    if (isStream(X))
      throw configError(
        'a stream with labels beside it must have this field in its first rows, or in none',
        clash.name,
      );
  } catch (error) {
    await store.close();
    throw error;
  }
  await store.close();
  return collectTable(X, options, new Set(builder.columns.keys()));
}
