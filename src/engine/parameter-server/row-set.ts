// A set of rows within a range of one table, as a two-level bitmap: one bit per row, and one summary bit per word that may have bits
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
function setBits(words: Int32Array, first: number, last: number): void {
  const set = (from: number, to: number) => {
    for (let bit = from; bit < to; bit++) words[bit >>> 5]! |= 1 << (bit & 31);
  };
  const [begin, end] = [(first + 31) >>> 5, last >>> 5];
  if (begin >= end) return set(first, last);
  set(first, begin * 32);
  words.fill(-1, begin, end);
  set(end * 32, last);
}

/** The bits that are set in the words at the ascending `indices`; by default in all words. Bit 0 is `offset`. */
function listBits(words: Int32Array, indices?: Int32Array, offset = 0): Int32Array {
  const { length } = indices ?? words;
  let count = 0;
  for (let k = 0; k < length; k++) count += bitCount(words[indices ? indices[k]! : k]!);
  const list = new Int32Array(count);
  for (let k = 0, next = 0; k < length; k++) {
    const i = indices ? indices[k]! : k;
    for (let bits = words[i]!; bits !== 0; bits &= bits - 1)
      list[next++] = offset + 32 * i + 31 - Math.clz32(bits & -bits);
  }
  return list;
}

export class RowSet {
  readonly #words: Int32Array;
  /** Bitmap of the words that may have bits set. */
  readonly #used: Int32Array;
  /** `#used` as a list, until rows are added. */
  #wordList: Int32Array | undefined;
  readonly #first: number;
  readonly rows: number;

  constructor(rows: number, first = 0) {
    assert(Number.isInteger(rows) && rows >= 0, 'a set is over rows');
    this.rows = rows;
    this.#first = first;
    this.#words = new Int32Array(Math.ceil(rows / 32));
    this.#used = new Int32Array(Math.ceil(this.#words.length / 32));
  }

  addList(list: RowList): void {
    this.#wordList = undefined;
    if ('rows' in list) {
      this.#addRows(list.rows);
      return;
    }
    const first = list.first - this.#first;
    const last = first + list.count;
    assert(first >= 0 && last <= this.rows, 'the run is of the table');
    setBits(this.#words, first, last);
    setBits(this.#used, first >>> 5, Math.ceil(last / 32));
  }

  #addRows(rows: Int32Array): void {
    const words = this.#words;
    const size = this.rows | 0;
    const first = this.#first | 0;
    // The summary bits of nearby rows share a word, which is collected in a register.
    for (let i = 0; i < rows.length;) {
      const block = (rows[i]! - first) >> 10;
      let used = 0;
      for (; i < rows.length; i++) {
        const row = rows[i]! - first;
        if (row >> 10 !== block) break;
        if (row < 0 || row >= size) assert(false, 'the row is of the table');
        words[row >> 5]! |= 1 << row;
        used |= 1 << (row >> 5);
      }
      this.#used[block]! |= used;
    }
  }

  /** Removes and returns those of `rows` that are in the set, in their order. */
  take(rows: Int32Array | 'all'): Int32Array {
    if (rows === 'all') {
      const all = this.toRows();
      this.clear();
      return all;
    }
    const words = this.#words;
    const first = this.#first | 0;
    const taken = new Int32Array(rows.length);
    let count = 0;
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i]! - first;
      const word = words[row >> 5]!;
      words[row >> 5] = word & ~(1 << row);
      taken[count] = first + row;
      count += (word >> row) & 1;
    }
    return taken.subarray(0, count);
  }

  /** this ← this ∖ other. */
  subtract(other: RowSet): void {
    const [words, others] = [this.#words, other.#words];
    const indices = other.#listWords();
    for (let k = 0; k < indices.length; k++) words[indices[k]!]! &= ~others[indices[k]!]!;
  }

  /** this ← this ∪ other, or with `within`, this ∪ (other ∩ within). With `without`, its rows are left out. */
  addAll(other: RowSet, within = other, without?: RowSet): void {
    assert(other.rows === this.rows && other.#first === this.#first, 'sets over one table');
    const [words, used, others, allowed] = [this.#words, this.#used, other.#words, within.#words];
    const [excluded, mask] = without ? [without.#words, -1] : [others, 0];
    const indices = other.#listWords();
    for (let k = 0; k < indices.length; k++) {
      const i = indices[k]!;
      words[i]! |= others[i]! & allowed[i]! & ~(excluded[i]! & mask);
      used[i >>> 5]! |= 1 << i;
    }
    this.#wordList = undefined;
  }

  clear(): void {
    const indices = this.#listWords();
    for (let k = 0; k < indices.length; k++) this.#words[indices[k]!] = 0;
    this.#used.fill(0);
    this.#wordList = undefined;
  }

  isEmpty(): boolean {
    return this.#listWords().every((i) => this.#words[i] === 0);
  }

  /** The rows, ascending. */
  toRows(): Int32Array {
    return listBits(this.#words, this.#listWords(), this.#first);
  }

  toString(): string {
    return `{${[...this.toRows()].join(' ')}}`;
  }

  #listWords(): Int32Array {
    return (this.#wordList ??= listBits(this.#used));
  }
}
