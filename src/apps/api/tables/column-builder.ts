// Collects the cells of one column for a batch, whatever their types, and returns them as a typed column.
import { isDate } from '../../../base/built-ins.ts';
import { limits } from '../../../base/limits.ts';
import { DAY_MS } from '../../../base/format-day.ts';
import { findLocalDay } from '../../../data/cells/zones.ts';
import { formatPlainCell, type Cell } from '../../../data/convert/tables/cells.ts';
import type { Column } from '../../../data/load-samples.ts';

/** The kinds of cells, as bits; 0 is a missing cell. */
const [NUMBER, STRING, BOOLEAN, DATE] = [1, 2, 4, 8];

/**
 * What the Dates of a column stand for. 'days': one at local midnight is that calendar date.
 * 'detect': they are days as long as all are at midnight. 'categories': they are texts, in UTC.
 */
export type DateRule = 'instants' | 'days' | 'detect' | 'categories';

export function noteLabel(distinct: Set<Cell>, cell: Cell): void {
  // The readers refuse that many classes, whatever their spellings.
  if (distinct.size < 4 * limits.classesMax && !isDate(cell)) distinct.add(cell);
}

/** A class, because `put` runs for every cell: V8 inlines a method that all columns share, but not their closures. */
export class ColumnBuilder {
  #kinds = new Uint8Array(0);
  /** A number, a string's code, 0 or 1, or milliseconds since 1970. */
  #values = new Float64Array(0);
  #usedKinds = 0;
  /** Below this row, `tryNumber` has nothing to prepare or note. */
  #numberRows = 0;
  readonly #codes = new Map<string, number>();
  readonly #usage: BatchUsage;
  readonly #distinct: Set<Cell> | undefined;
  #dateRule: DateRule;

  /** `distinct`: a set to which each cell is added, for a column of classes. */
  constructor(usage: BatchUsage, distinct: Set<Cell> | undefined, dateRule: DateRule) {
    this.#dateRule = distinct === undefined ? dateRule : 'categories';
    this.#usage = usage;
    this.#distinct = distinct;
  }

  #store(row: number, kind: number, value: number): void {
    if ((this.#usedKinds & kind) === 0 || row >= this.#kinds.length) this.#prepare(row, kind);
    this.#kinds[row] = kind;
    this.#values[row] = value;
  }

  #prepare(row: number, kind: number): void {
    if (this.#usedKinds === 0) this.#usage.columns += 1;
    this.#usedKinds |= kind;
    this.#reserve(row + 1);
    if ((this.#usedKinds & NUMBER) !== 0 && this.#distinct === undefined)
      this.#numberRows = this.#kinds.length;
  }

  #reserve(rows: number): void {
    if (rows <= this.#kinds.length) return;
    const [kinds, values] = [new Uint8Array(2 * rows), new Float64Array(2 * rows)];
    kinds.set(this.#kinds);
    values.set(this.#values);
    [this.#kinds, this.#values] = [kinds, values];
  }

  #encode(text: string): number {
    const known = this.#codes.get(text);
    if (known !== undefined) return known;
    this.#usage.characters += text.length;
    return this.#codes.set(text, this.#codes.size).size - 1;
  }

  put(row: number, cell: Cell): void {
    if (this.#distinct !== undefined) noteLabel(this.#distinct, cell);
    this.#convert(row, cell);
  }

  /** `put` for the most frequent cells, without calls. False if the cell needs `put` itself. */
  tryNumber(row: number, value: number): boolean {
    if (row >= this.#numberRows) return false;
    this.#kinds[row] = NUMBER;
    this.#values[row] = value;
    return true;
  }

  /** Like `tryNumber`, for a string that the batch already has. */
  tryString(row: number, text: string): boolean {
    const code = this.#codes.get(text);
    if (code === undefined || row >= this.#kinds.length || this.#distinct !== undefined)
      return false;
    this.#kinds[row] = STRING;
    this.#values[row] = code;
    return true;
  }

  #convert(row: number, cell: Cell): void {
    if (typeof cell === 'number') this.#store(row, NUMBER, cell);
    else if (typeof cell === 'string') this.#store(row, STRING, this.#encode(cell));
    else if (typeof cell === 'boolean') this.#store(row, BOOLEAN, cell ? 1 : 0);
    else if (typeof cell === 'bigint') {
      // As in a file, an integer that float64 would round keeps its digits.
      this.#convert(row, Number.isSafeInteger(Number(cell)) ? Number(cell) : String(cell));
    } else if (cell !== null && cell !== undefined) this.#store(row, DATE, cell.getTime());
  }

  /** The values of a column of one kind, without a copy. */
  #viewFloats(rows: number): Float64Array {
    const [kinds, values] = [this.#kinds.subarray(0, rows), this.#values.subarray(0, rows)];
    for (let row = kinds.indexOf(0); row >= 0; row = kinds.indexOf(0, row + 1)) values[row] = NaN;
    return values;
  }

  /** The values of the cells of one kind, and `missing` for the others. */
  #select<A extends Float64Array | Int32Array | Int8Array>(kind: number, out: A, missing: number) {
    const [kinds, values] = [this.#kinds, this.#values];
    out.set(values.subarray(0, out.length));
    for (let row = 0, rows = out.length; row < rows; row++)
      if (kinds[row] !== kind) out[row] = missing;
    return out;
  }

  /** Replaces the batch's Dates at local midnight by their days, if the rule allows it. */
  #resolveDays(rows: number): void {
    if (this.#dateRule !== 'days' && this.#dateRule !== 'detect') return;
    const dayByInstant = new Map<number, number>();
    const days = this.#values.slice(0, rows);
    for (let row = 0; row < rows; row++) {
      if (this.#kinds[row] !== DATE) continue;
      const ms = days[row]!;
      const day = dayByInstant.get(ms) ?? findLocalDay(new Date(ms));
      if (day !== undefined) dayByInstant.set(ms, (days[row] = day));
      else if (this.#dateRule === 'detect' && ms % DAY_MS !== 0) {
        this.#dateRule = 'instants';
        return;
      }
    }
    this.#values.set(days);
  }

  /** Only strings and numbers can share a column, so booleans and dates among other cells become text. */
  #formatMixedCells(rows: number): void {
    for (let row = 0; row < rows; row++) {
      const [kind, value] = [this.#kinds[row], this.#values[row]!];
      if (kind !== BOOLEAN && kind !== DATE) continue;
      const isInstant = kind === DATE && this.#dateRule === 'instants';
      const cell = kind === DATE ? new Date(value) : value === 1;
      this.#convert(row, isInstant ? new Date(value).toISOString() : formatPlainCell(cell, '.'));
    }
  }

  #createColumn(rows: number): Column {
    const used = this.#usedKinds;
    if (used === NUMBER) return { type: 'numbers', values: this.#viewFloats(rows) };
    if ((used & DATE) !== 0) this.#resolveDays(rows);
    const isInstant = this.#dateRule === 'instants';
    if (used === DATE) return { type: 'dates', values: this.#viewFloats(rows), isInstant };
    if (used === BOOLEAN) {
      return { type: 'booleans', values: this.#select(BOOLEAN, new Int8Array(rows), -1) };
    }
    if ((used & (BOOLEAN | DATE)) !== 0) this.#formatMixedCells(rows);
    return {
      type: 'strings',
      codes: this.#select(STRING, new Int32Array(rows), -1),
      dictionary: [...this.#codes.keys()],
      ...((used & NUMBER) !== 0 && { numbers: this.#select(NUMBER, new Float64Array(rows), NaN) }),
    };
  }

  /** Ends a batch of this many rows. Undefined if all its cells are missing. The column is valid until the next `put`. */
  take(rows: number): Column | undefined {
    if (this.#usedKinds === 0) {
      // Rows with ever new keys would otherwise keep the arrays of all their columns.
      if (this.#kinds.length > 0)
        [this.#kinds, this.#values] = [new Uint8Array(0), new Float64Array(0)];
      return undefined;
    }
    this.#reserve(rows);
    const column = this.#createColumn(rows);
    this.#kinds.fill(0);
    this.#codes.clear();
    this.#usedKinds = 0;
    this.#numberRows = 0;
    return column;
  }
}

/** What the columns of a batch hold so far: how many have a cell, and the length of their distinct strings. */
export type BatchUsage = { columns: number; characters: number };
