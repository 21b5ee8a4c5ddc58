// Iterates over samples, decoded from any storage type, for programs that loop without a kernel.
import { SystemError } from '../../../base/errors.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Arena } from '../../memory/arena.ts';
import type { SampleBlock, Samples } from '../dataset.ts';
import { hasMissingEntries } from './absent.ts';
import { sliceSamples } from './slice.ts';

/**
 * Rows of a data set. `blocks` are the same rows for kernels: byte offsets, nothing decoded.
 *
 *     for (const { x, y } of ctx.rows()) …
 */
export type Rows<Row, Block> = Iterable<Row> & {
  /** Number of rows. */
  readonly count: number;
  /** The rows as blocks in shared memory, for kernels. */
  readonly blocks: readonly Block[];
};

/**
 * A row of samples. The object and its arrays are reused for every row of a loop: copy any values that you need later.
 * `indices`, `values`, `dot` and `addTo` skip the zeros of sparse data; `x` includes them.
 */
export type SampleRow = {
  /** The row's number in the data set, from 0. */
  readonly number: number;
  /** Its label: a number, or the number of its class; −1 or NaN without one. */
  readonly y: number;
  /** Its values, one per column. */
  readonly x: Float32Array;
  /** Columns of its nonzero values. */
  readonly indices: Int32Array;
  /** Its nonzero values, in the order of `indices`. */
  readonly values: Float32Array;
  /** Σ x[j] · weights[j]. */
  dot(weights: ArrayLike<number>): number;
  /** sums[j] += factor · x[j]. */
  addTo(sums: NumberList, factor?: number): void;
};

/** An array of numbers, typed or not, that can be written to. */
type NumberList = { readonly length: number; [index: number]: number };

type RowLayout = Pick<
  Samples,
  'storage' | 'stride' | 'columns' | 'scale' | 'labels' | 'absentIsMissing'
>;

/**
 * Makes the row's properties throw once the loop has ended. The object is reused, so code that kept it would otherwise
 * silently see the last row every time.
 */
export function invalidateRow<Row extends object>(row: Row, names: readonly (keyof Row)[]): void {
  const get = () => {
    const rule = 'a row is valid only during its own iteration, and was used after the loop';
    throw new SystemError('ERR_PROGRAM', `${rule}\ncopy what you need later: x.slice(), y`);
  };
  for (const name of names) Object.defineProperty(row, name, { get });
}

type Nonzeros = Pick<SampleRow, 'indices' | 'values'>;

/** The row object of a loop; `move` sets it to the next row. */
class SampleCursor implements SampleRow {
  number = -1;
  readonly #arena: Arena;
  readonly #data: RowLayout;
  /** The range of the row's values, as indices into the u8 or f32 view. */
  #from = 0;
  #to = 0;
  /** Sparse rows: offset from the index of a value to the index of its column number. */
  #toIndex = 0;
  #target = 0;
  #x: Float32Array | undefined;
  #decoded = -1;
  /** The row's nonzeros once they have been requested, as views of `#buffers`. */
  #nonzeros: Nonzeros | undefined;
  #buffers: Nonzeros | undefined;

  constructor(arena: Arena, data: RowLayout) {
    this.#arena = arena;
    this.#data = data;
  }

  move(number: number, block: SampleBlock, row: number): void {
    const { storage, stride, columns } = this.#data;
    this.number = number;
    this.#nonzeros = undefined;
    this.#target = block.target / 4 + row;
    if (storage === 'csr') {
      const { i32 } = this.#arena;
      const start = block.rowStart / 4 + row;
      this.#from = block.value / 4 + (i32[start] ?? 0);
      this.#to = block.value / 4 + (i32[start + 1] ?? 0);
      this.#toIndex = (block.index - block.value) / 4;
    } else {
      this.#from = (storage === 'u8' ? block.x : block.x / 4) + row * stride;
      this.#to = this.#from + columns;
    }
  }

  get y(): number {
    const { f32, i32 } = this.#arena;
    if (this.#data.labels === 'number') return f32[this.#target] ?? NaN;
    // Only the metrics tell unknown classes apart.
    return Math.max(-1, i32[this.#target] ?? NaN);
  }

  get x(): Float32Array {
    this.#x ??= new Float32Array(this.#data.columns);
    if (this.#decoded !== this.number) {
      this.#decoded = this.number;
      this.#x.fill(hasMissingEntries(this.#data) ? NaN : 0);
      for (let e = this.#from; hasMissingEntries(this.#data) && e < this.#to; e++)
        this.#x[this.#arena.i32[e + this.#toIndex]!] = 0;
      this.addTo(this.#x);
    }
    return this.#x;
  }

  get indices(): Int32Array {
    return (this.#nonzeros ??= this.#findNonzeros()).indices;
  }

  get values(): Float32Array {
    return (this.#nonzeros ??= this.#findNonzeros()).values;
  }

  #findNonzeros(): Nonzeros {
    const { storage, scale } = this.#data;
    const { f32, i32, u8 } = this.#arena;
    const [from, to, toIndex] = [this.#from, this.#to, this.#toIndex];
    if (this.#buffers === undefined || this.#buffers.values.length < to - from) {
      this.#buffers = { indices: new Int32Array(to - from), values: new Float32Array(to - from) };
    }
    const { indices, values } = this.#buffers;
    const cells = storage === 'u8' ? u8 : f32;
    let count = 0;
    for (let e = from; e < to; e++) {
      if (cells[e] === 0) continue;
      indices[count] = storage === 'csr' ? i32[e + toIndex]! : e - from;
      values[count++] = cells[e]! * scale;
    }
    return { indices: indices.subarray(0, count), values: values.subarray(0, count) };
  }

  /** Catches a common mistake: passing a whole table, or a list of rows, where one row is expected. */
  #check(what: string, list: ArrayLike<number>): void {
    const { columns } = this.#data;
    if (list?.length >= columns) return;
    const rule = `${what} takes an array of ${columns} numbers, one per column`;
    const remedy = "a row of a table is ctx.table('w').get(0), and in predict w[0]";
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${list?.length ?? 'none'}\n${remedy}`);
  }

  dot(weights: ArrayLike<number>): number {
    this.#check('dot', weights);
    const { storage, scale } = this.#data;
    const { f32, i32, u8 } = this.#arena;
    const [from, to, toIndex] = [this.#from, this.#to, this.#toIndex];
    let sum = 0;
    if (storage === 'csr') {
      for (let e = from; e < to; e++) sum += f32[e]! * weights[i32[e + toIndex]!]!;
      return sum * scale;
    }
    const values = storage === 'u8' ? u8 : f32;
    for (let e = from; e < to; e++) sum += values[e]! * weights[e - from]!;
    return sum * scale;
  }

  addTo(sums: NumberList, factor = 1): void {
    this.#check('addTo', sums);
    const { storage, scale } = this.#data;
    const { f32, i32, u8 } = this.#arena;
    const [from, to, toIndex] = [this.#from, this.#to, this.#toIndex];
    const multiplier = factor * scale;
    if (storage === 'csr') {
      for (let e = from; e < to; e++) sums[i32[e + toIndex]!]! += f32[e]! * multiplier;
      return;
    }
    const values = storage === 'u8' ? u8 : f32;
    for (let e = from; e < to; e++) sums[e - from]! += values[e]! * multiplier;
  }
}

/** The rows [range.first, range.last) of a data set; they lie on this host. */
export function sampleRows(
  arena: Arena,
  data: Samples,
  range: Range,
): Rows<SampleRow, SampleBlock> {
  const blocks = sliceSamples(arena, data, range);
  return {
    count: range.last - range.first,
    blocks,
    *[Symbol.iterator]() {
      const cursor = new SampleCursor(arena, data);
      let number = range.first;
      for (const block of blocks) {
        for (let row = 0; row < block.rows; row++) {
          cursor.move(number++, block, row);
          yield cursor;
        }
      }
      invalidateRow<SampleRow>(cursor, ['number', 'y', 'x', 'indices', 'values', 'dot', 'addTo']);
    },
  };
}
