// The memory in which kernels are timed, and generators for their test data. The data is the same on every run.
import { createMemory } from '../../engine/memory/arena.ts';
import { chooseVariant, compileKernels, instantiateKernels } from '../../engine/memory/kernels.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { type Struct, type FieldValues, viewStruct } from '../../engine/memory/struct.ts';
import { createProbes, type Probes } from './probes.ts';

/** The kernels' constants occupy the addresses below this. */
const firstByte = 65536;
/** Address space for the largest data and its results. */
const labBytes = 2 ** 30;
const lineBytes = 64;
const gapLines = 21;
/** Number of distinct random numbers; longer arrays repeat them. */
const period = 2 ** 14;
/** Entries of a sparse row. */
const entriesPerRow = 32;

type Shape = { readonly rows: number; readonly columns: number };

/** The arguments that describe rows to a kernel. */
const rowArguments = (storage: number, { rows, columns }: Shape, directory: number) => ({
  storage,
  count: rows,
  directory,
  d: columns,
  scale: 1,
  weights: 0,
  work: 0,
});

export class KernelLab {
  readonly memory: WebAssembly.Memory;
  readonly #u8: Uint8Array;
  readonly #u16: Uint16Array;
  readonly #i32: Int32Array;
  readonly #f32: Float32Array;
  readonly #f64: Float64Array;
  #kernels: Kernels | undefined;
  #probes: Probes | undefined;
  readonly #from: number;
  #next: number;
  #state = 1;

  /** `from`: the address at which allocations begin. */
  constructor(bytes = labBytes, from = firstByte) {
    this.#from = this.#next = from;
    this.memory = createMemory(bytes);
    const { buffer } = this.memory;
    this.#u8 = new Uint8Array(buffer);
    this.#u16 = new Uint16Array(buffer);
    this.#i32 = new Int32Array(buffer);
    this.#f32 = new Float32Array(buffer);
    this.#f64 = new Float64Array(buffer);
  }

  /** The package's kernels, which also lay out data. */
  get kernels(): Kernels {
    this.#kernels ??= instantiateKernels(
      compileKernels(chooseVariant({ reproducible: false })),
      this.memory,
    );
    return this.#kernels;
  }

  /** Loops that measure the limits of the machine. */
  get probes(): Probes {
    return (this.#probes ??= createProbes(this.memory));
  }

  /** Frees all data. */
  reset(): void {
    this.#next = this.#from;
    this.#state = 1;
  }

  /**
   * Allocates zeroed, cache-line-aligned memory, a third of a page after the previous allocation. The gap avoids 4K
   * aliasing, where a load waits for a recent store that is a multiple of 4 KiB away.
   */
  allocate(bytes: number): number {
    const at = this.#next;
    this.#next = (Math.ceil((at + bytes) / lineBytes) + gapLines) * lineBytes;
    this.#u8.fill(0, at, at + bytes);
    return at;
  }

  /** Uniform in [0, 1). */
  uniform(): number {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return (this.#state >>> 8) / 2 ** 24;
  }

  randomBelow(bound: number): number {
    return Math.floor(this.uniform() * bound);
  }

  #repeat(bytes: number, make: (at: number, count: number) => void, width: number): number {
    const at = this.allocate(bytes);
    const first = Math.min(bytes, period * width);
    make(at / width, first / width);
    for (let done = first; done < bytes; done *= 2) {
      this.#u8.copyWithin(at + done, at, at + Math.min(done, bytes - done));
    }
    return at;
  }

  /** n f32 values in [−½, ½), or the results of `value`. */
  floats(n: number, value = () => this.uniform() - 0.5): number {
    const make = (at: number, count: number) => {
      for (let i = 0; i < count; i++) this.#f32[at + i] = value();
    };
    return this.#repeat(4 * n, make, 4);
  }

  /** n f64 values in [−½, ½), or the results of `value`. */
  doubles(n: number, value = () => this.uniform() - 0.5): number {
    const make = (at: number, count: number) => {
      for (let i = 0; i < count; i++) this.#f64[at + i] = value();
    };
    return this.#repeat(8 * n, make, 8);
  }

  /** n i32 values, computed from their index. */
  integers(n: number, value: (i: number) => number): number {
    const at = this.allocate(4 * n);
    for (let i = 0; i < n; i++) this.#i32[at / 4 + i] = value(i);
    return at;
  }

  /** n 16-bit integers. */
  shorts(n: number, value: () => number): number {
    const at = this.allocate(2 * n);
    for (let i = 0; i < n; i++) this.#u16[at / 2 + i] = value();
    return at;
  }

  bytes(n: number, value: () => number): number {
    const at = this.allocate(n);
    for (let i = 0; i < n; i++) this.#u8[at + i] = value();
    return at;
  }

  text(text: string): { readonly at: number; readonly bytes: number } {
    const bytes = Buffer.from(text);
    const at = this.allocate(bytes.length);
    this.#u8.set(bytes, at);
    return { at, bytes: bytes.length };
  }

  /** A decimal number below 1 with `digits` digits. */
  decimal(digits: number): string {
    return this.uniform().toFixed(digits);
  }

  /** A struct with these values, and zeros in its other fields. */
  struct<S extends Struct>(struct: S, values: FieldValues<S>): number {
    const at = this.allocate(struct.bytes);
    const u32 = new Uint32Array(this.memory.buffer);
    const views = { u8: this.#u8, i32: this.#i32, u32, f32: this.#f32, f64: this.#f64 };
    viewStruct(views, struct, at).set(values);
    return at;
  }

  /** Adds to the diagonal of a matrix of n × n f64 or f32, to make it positive definite. */
  addDiagonal(at: number, n: number, value: number, width: 4 | 8 = 8): number {
    const values = width === 8 ? this.#f64 : this.#f32;
    for (let i = 0; i < n; i++) values[at / width + i * (n + 1)]! += value;
    return at;
  }

  /** Returns a function that restores some memory ranges to their current content. */
  snapshot(...ranges: readonly (readonly [at: number, bytes: number])[]): () => void {
    const copies = ranges.map(([at, bytes]) => [this.#u8.slice(at, at + bytes), at] as const);
    return () => copies.forEach(([copy, at]) => this.#u8.set(copy, at));
  }

  /** Kernel arguments for a square sparse matrix (at least 128 columns) with `entriesPerRow` entries per row. */
  sparse(entries: number, classes: number) {
    const rows = Math.max(1, Math.floor(entries / entriesPerRow));
    const shape = { rows, columns: Math.max(4 * entriesPerRow, rows) };
    return rowArguments(2, shape, this.sparseRows(shape, classes));
  }

  /** Rows of 128 values. */
  dense(elements: number, classes: number) {
    const shape = { rows: Math.max(1, Math.floor(elements / 128)), columns: 128 };
    return rowArguments(1, shape, this.denseRows(shape, classes));
  }

  /** Allocates a kernel's work memory: room to unpack a row of d values, plus `more` bytes. */
  allocateWork(d: number, more: number): number {
    return this.allocate(8 * (d + 16) + more);
  }

  /** Sparse columns, or rows: `count` lists of `perList` { index, f32 } pairs, with ascending indices below `bound`. */
  entries(count: number, perList: number, bound: number): number {
    const at = this.allocate(8 * count * perList);
    const part = Math.floor(bound / perList);
    for (let i = 0; i < count * perList; i++) {
      this.#i32[at / 4 + 2 * i] = (i % perList) * part + this.randomBelow(part);
      this.#f32[at / 4 + 2 * i + 1] = this.uniform() - 0.5;
    }
    return at;
  }

  /** Generates sparse rows with class indices below `classes`. Returns the address of their row index. */
  sparseRows({ rows, columns }: Shape, classes: number): number {
    const directory = this.allocate(16 * rows);
    const part = Math.floor(columns / entriesPerRow);
    const rowStart = this.integers(rows + 1, (i) => i * entriesPerRow);
    const index = this.integers(rows * entriesPerRow, (i) => {
      return (i % entriesPerRow) * part + this.randomBelow(part);
    });
    const [value, target] = [this.floats(rows * entriesPerRow), this.#targets(rows, classes)];
    this.kernels.directory_csr(rows, rowStart, index, value, target, directory);
    return directory;
  }

  /** Generates dense rows of f32. Returns the address of their row index. */
  denseRows({ rows, columns }: Shape, classes: number): number {
    const directory = this.allocate(16 * rows);
    const [x, target] = [this.floats(rows * columns), this.#targets(rows, classes)];
    this.kernels.directory_dense(rows, 4 * columns, x, target, directory);
    return directory;
  }

  #targets(rows: number, classes: number): number {
    return this.integers(rows, () => this.randomBelow(classes));
  }
}
