// A set of rows of one table, as a two-level bitmap: one bit per row, and one summary bit per word that may have bits
// set. The summary finds the changed rows of a large table without a scan of the whole bitmap.
import { assert } from '../../base/assert.ts';

/** Rows in a compact form: a range, or numbers in any order. */
export type RowList =
  | { readonly first: number; readonly count: number }
  | { readonly rows: Int32Array };

function bitCount(word: number): number {
  const pairs = word - ((word >>> 1) & 0x5555_5555);
  const fours = (pairs & 0x3333_3333) + ((pairs >>> 2) & 0x3333_3333);
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f_0f0f, 0x0101_0101) >>> 24;
}

/** Sets the bits from `first` up to `last`. */
function setBits(words: Uint32Array, first: number, last: number): void {
  const set = (from: number, to: number) => {
    for (let bit = from; bit < to; bit++) words[bit >>> 5]! |= 1 << (bit & 31);
  };
  const [begin, end] = [(first + 31) >>> 5, last >>> 5];
  if (begin >= end) return set(first, last);
  set(first, begin * 32);
  words.fill(0xffff_ffff, begin, end);
  set(end * 32, last);
}

/** Calls `visit` with the number of each bit that is set, ascending. */
function eachBit(word: number, from: number, visit: (bit: number) => void): void {
  for (let bits = word; bits !== 0; bits &= bits - 1) visit(from + 31 - Math.clz32(bits & -bits));
}

export class RowSet {
  readonly #words: Uint32Array;
  /** Bitmap of the words that may have bits set. */
  readonly #used: Uint32Array;
  readonly rows: number;

  constructor(rows: number) {
    assert(Number.isInteger(rows) && rows >= 0, 'a set is over rows');
    this.rows = rows;
    this.#words = new Uint32Array(Math.ceil(rows / 32));
    this.#used = new Uint32Array(Math.ceil(this.#words.length / 32));
  }

  add(row: number): void {
    assert(row >= 0 && row < this.rows, 'the row is of the table');
    const word = row >>> 5;
    this.#words[word]! |= 1 << (row & 31);
    this.#used[word >>> 5]! |= 1 << (word & 31);
  }

  has(row: number): boolean {
    return ((this.#words[row >>> 5] ?? 0) & (1 << (row & 31))) !== 0;
  }

  delete(row: number): void {
    assert(row >= 0 && row < this.rows, 'the row is of the table');
    this.#words[row >>> 5]! &= ~(1 << (row & 31));
  }

  addList(list: RowList): void {
    if ('rows' in list) {
      for (const row of list.rows) this.add(row);
      return;
    }
    const last = list.first + list.count;
    assert(list.first >= 0 && last <= this.rows, 'the run is of the table');
    setBits(this.#words, list.first, last);
    setBits(this.#used, list.first >>> 5, Math.ceil(last / 32));
  }

  /** this ← this ∪ other. */
  addAll(other: RowSet): void {
    assert(other.rows === this.rows, 'sets over one table');
    other.#eachWord((i) => (this.#words[i]! |= other.#words[i]!));
    other.#used.forEach((word, i) => (this.#used[i]! |= word));
  }

  /** this ← this ∩ other. */
  intersect(other: RowSet): void {
    assert(other.rows === this.rows, 'sets over one table');
    this.#eachWord((i) => (this.#words[i]! &= other.#words[i]!));
  }

  clear(): void {
    this.#eachWord((i) => (this.#words[i] = 0));
    this.#used.fill(0);
  }

  isEmpty(): boolean {
    return this.#used.every((words, i) => {
      let all = 0;
      eachBit(words, i * 32, (word) => (all |= this.#words[word]!));
      return all === 0;
    });
  }

  /** The rows, ascending. */
  toRows(): Int32Array {
    let count = 0;
    this.#eachWord((i) => (count += bitCount(this.#words[i]!)));
    const rows = new Int32Array(count);
    let next = 0;
    this.#eachWord((i) => eachBit(this.#words[i]!, i * 32, (row) => (rows[next++] = row)));
    return rows;
  }

  toString(): string {
    return `{${[...this.toRows()].join(' ')}}`;
  }

  #eachWord(visit: (word: number) => void): void {
    this.#used.forEach((words, i) => eachBit(words, i * 32, visit));
  }
}
