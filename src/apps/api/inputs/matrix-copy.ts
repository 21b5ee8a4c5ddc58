// Checks the numbers of a caller's matrix, and copies them into the arena in steps.
import {
  isFloat32Array,
  isFloat64Array,
  isInt32Array,
  isUint32Array,
} from '../../../base/built-ins.ts';
import { forEachRange, STEP_NUMBERS, type Steps } from '../../../base/steps.ts';
import { configError } from '../../../base/errors.ts';
import type { ColumnOffset, SampleBlock, Samples } from '../../../engine/dataset/dataset.ts';
import type { Range } from '../../../base/ranges.ts';
import type { KernelContext } from '../../../engine/dataset/rows/row-index.ts';
import type { Rounder } from '../../../data/cells/thresholds.ts';
import type { GatherTask } from '../../../data/tasks.ts';
import { copyArray, isFloats, isNumberArray } from './caller-arrays.ts';
import { gatherHere, isGathered, type Gather } from './matrix-gather.ts';
import { packSelection } from './pack-rows.ts';
import { findSource } from './row-selection.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import {
  countEntries,
  countMatrixColumns,
  countMatrixRows,
  findStoredValues,
  isFlat,
  isSparse,
  type FlatMatrix,
  type Matrix,
  type Numbers,
  type SparseMatrix,
} from './matrix.ts';

type CopyPlan = {
  /** The rows to copy, ascending; undefined for all. The others are only checked. */
  readonly kept: Int32Array | undefined;
  readonly offsets: readonly ColumnOffset[];
  /** True if the model takes NaN as a missing value. */
  readonly allowsNaN: boolean;
  /** By column, for a model that compares in float64. */
  readonly rounders?: readonly (Rounder | undefined)[] | undefined;
  /** See `SamplesOptions`. */
  readonly sharesOnes?: boolean | undefined;
  /** The address for the rows, if X comes from `stageMatrix`. */
  readonly reserved?: number | undefined;
  /** By default, the calling thread gathers. */
  readonly gather?: Gather;
  /** Set if X is a block of a larger matrix. */
  readonly whole?: { readonly firstRow: number; readonly columns: number };
};

export type MatrixPlan = CopyPlan & {
  /** For each row that is kept, its class index (−1 for no label) or the number to predict. */
  readonly targets: Int32Array | Float64Array;
  readonly classes: readonly string[];
};

/** Values from this size on round to an infinite 32-bit float. */
const FLOAT32_OVERFLOW = 2 ** 128 - 2 ** 103;

/** Checked one by one, since a typed array would turn null into 0. */
const fitsFloat32 = (value: unknown, allowsNaN: boolean): value is number =>
  typeof value === 'number' &&
  (Math.abs(value) < FLOAT32_OVERFLOW || (allowsNaN && Number.isNaN(value)));

const roundCell = (value: number | undefined, round: Rounder | undefined) =>
  round !== undefined && typeof value === 'number' ? round(value) : value;

const isIndices = (values: unknown) => isInt32Array(values) || isUint32Array(values);

function invalidNumberError(row: number, column: number, value: unknown) {
  const rule =
    typeof value === 'number'
      ? 'a finite number'
      : 'a number; for strings and null, pass rows as objects';
  const shown = typeof value === 'bigint' ? `${value}n` : value;
  return configError(`X[${row}][${column}] must be ${rule}`, shown);
}

/** Copies floats to `at`, or 4 bytes later: V8 writes shared memory byte by byte unless both sides are aligned alike. */
function copyFloats({ f32, f64 }: Arena, values: Float32Array | Float64Array, at: number) {
  const cells = isFloat32Array(values) ? f32 : f64;
  const first = (at + (values.byteOffset % 8)) / cells.BYTES_PER_ELEMENT;
  cells.set(values, first);
  return cells.subarray(first, first + values.length);
}

/**
 * Captures a matrix of f32 at the end of the memory that its padded rows will take, so that it is never held twice. It
 * lies a step of `copyDense` ahead of them: no value is overwritten before it is checked.
 */
function stageDense(arena: Arena, { data, shape: [rows, columns] }: FlatMatrix) {
  const lead = align(STEP_NUMBERS + (rows + 1) * align(columns, 4) - data.length, 4) * 4;
  const reserved = arena.allocate(lead + data.length * 4 + 32);
  const staged = copyFloats(arena, data as Float32Array, reserved + lead);
  return { X: { data: staged, shape: [rows, columns] } as const, reserved };
}

/** Captures the entries where they will stay. Leaving out rows only moves them to the front. */
function stageSparse(arena: Arena, { columns, rowStart, index, value }: SparseMatrix) {
  const stage = (cells: Int32Array | Float32Array, values: ArrayLike<number>) => {
    const first = allocateWords(arena, values.length) / 4;
    cells.set(values, first);
    return cells.subarray(first, first + values.length);
  };
  const entries = { index: stage(arena.i32, index), value: stage(arena.f32, value) };
  return {
    X: { columns, rowStart: copyArray(rowStart), ...entries },
    reserved: entries.index.byteOffset,
  };
}

const allocateWords = (arena: Arena, length: number) => arena.allocate(Math.max(16, 4 * length));

export const stageMatrix = (arena: Arena, X: FlatMatrix | SparseMatrix) =>
  isSparse(X) ? stageSparse(arena, X) : stageDense(arena, X);

const canGather = (X: Numbers, { kept, rounders, reserved }: CopyPlan) =>
  isGathered(X) && (kept ?? rounders ?? reserved) === undefined;

const gather = (host: KernelContext, X: Numbers, plan: CopyPlan, copy: GatherTask['copy']) =>
  plan.gather?.(X, copy) ?? gatherHere(host, X, copy);

function* copyDense(host: KernelContext, X: Matrix | FlatMatrix, plan: CopyPlan) {
  const { arena, kernels } = host;
  const { kept, offsets, reserved, allowsNaN, rounders } = plan;
  const rows = countMatrixRows(X);
  const { firstRow = 0, columns = countMatrixColumns(X) } = plan.whole ?? {};
  const stride = align(columns, 4);
  // A row that is left out is overwritten by the next one, so the last needs room too.
  const x = reserved ?? arena.allocate((kept === undefined ? rows : kept.length + 1) * stride * 4);
  const stored = findStoredValues(X);
  if (canGather(X, plan) && isNumberArray(stored)) {
    if (yield* gather(host, X, plan, { values: stored, columns, x, offsets, allowsNaN }))
      return { nonzeros: 0, x };
  }
  const flat = isFlat(X) ? (yield* packSelection(X)).data : undefined;
  const mark = arena.mark();
  let [copied, scratch] = [0, 0];
  yield* forEachRange(rows, stride + 8, (first, last) => {
    if (isFloats(flat) && (kept ?? rounders) === undefined && offsets.length === 0) {
      let values = flat.subarray(first * columns, last * columns);
      // The first range is the longest.
      if (reserved === undefined)
        values = copyFloats(arena, values, (scratch ||= arena.allocate(values.byteLength + 32)));
      const { BYTES_PER_ELEMENT: size, byteOffset: from } = values;
      const to = x + first * stride * 4;
      if (kernels.rows_import(last - first, columns, size, from, to, Number(allowsNaN))) return;
      // The loop below reports the invalid value.
    }
    const { f32 } = arena;
    for (let row = first; row < last; row++) {
      const values = flat ?? (X as Matrix)[row]!;
      if (flat === undefined && values?.length !== columns) {
        throw configError(
          `row ${firstRow + row} of X must have ${columns} numbers`,
          values?.length,
        );
      }
      const from = flat === undefined ? 0 : row * columns;
      const to = x / 4 + copied * stride;
      for (let j = 0; j < columns; j++) {
        const value = roundCell(values[from + j], rounders?.[j]);
        if (!fitsFloat32(value, allowsNaN)) throw invalidNumberError(firstRow + row, j, value);
        f32[to + j] = value;
      }
      for (let j = columns; j < stride; j++) f32[to + j] = 0;
      for (const { column, offset } of offsets) f32[to + column] = values[from + column]! - offset;
      if (kept === undefined || kept[copied] === row) copied += 1;
    }
  });
  arena.release(mark);
  return { nonzeros: 0, x };
}

export function checkSparseRow(
  { columns, rowStart, index, value }: SparseMatrix,
  row: number,
  allowsNaN: boolean,
  rounders?: CopyPlan['rounders'],
): void {
  const first = rowStart[row] ?? 0;
  const last = rowStart[row + 1] ?? 0;
  if (!(last >= first)) throw configError(`rowStart[${row + 1}] must be at least ${first}`, last);
  for (let at = first; at < last; at++) {
    const column = index[at] ?? NaN;
    const min = at > first ? index[at - 1]! + 1 : 0;
    if (!(Number.isInteger(column) && column >= min && column < columns)) {
      throw configError(`index[${at}] must be a column from ${min} to ${columns - 1}`, column);
    }
    if (Number.isNaN(value[at]) ? allowsNaN : rounders?.[column] && typeof value[at] === 'number')
      continue;
    if (!(Math.abs(value[at] ?? NaN) < FLOAT32_OVERFLOW)) {
      throw configError(`value[${at}] must be a finite number`, value[at]);
    }
  }
}

/** Copies rows of typed arrays at once. False if they are invalid, contain NaN, or have other types. */
function copySparseRows(
  { arena, kernels }: KernelContext,
  { columns, rowStart, index, value }: SparseMatrix,
  { first, last, ...block }: Range & Pick<SampleBlock, 'rowStart' | 'index' | 'value'>,
): boolean {
  const [begin, end] = [rowStart[first]!, rowStart[last]!];
  if (!(isIndices(rowStart) && isIndices(index) && isFloats(value) && end <= index.length))
    return false;
  // An even start keeps both sides aligned alike.
  const even = begin - (begin % 2);
  arena.i32.set(rowStart.subarray(first, last + 1), block.rowStart / 4 + first);
  if (index.buffer !== arena.i32.buffer) {
    arena.i32.set(index.subarray(even, end), block.index / 4 + even);
    arena.f32.set(value.subarray(even, end), block.value / 4 + even);
  }
  const starts = block.rowStart + first * 4;
  return kernels.csr_check(last - first, columns, starts, block.index, block.value) === 1;
}

/** Undefined if the rows need `copySparse`. Nothing stays allocated then. */
function* gatherSparse(host: KernelContext, X: SparseMatrix, plan: CopyPlan) {
  const { arena } = host;
  const { columns, rowStart, index, value } = findSource(X).source;
  const isTyped = isIndices(rowStart) && isIndices(index) && isFloats(value);
  if (!isTyped || !canGather(X, plan) || plan.offsets.length > 0) return undefined;
  const [mark, nonzeros, starts] = [arena.mark(), countEntries(X), X.rowStart as Int32Array];
  const block = {
    rowStart: allocateWords(arena, starts.length),
    index: allocateWords(arena, nonzeros),
    value: allocateWords(arena, nonzeros),
  };
  let isAscending = true;
  yield* forEachRange(starts.length, 2, (first, last) => {
    arena.i32.set(starts.subarray(first, last), block.rowStart / 4 + first);
    for (let row = Math.max(1, first); row < last; row++)
      isAscending &&= starts[row - 1]! <= starts[row]!;
  });
  const copy = { columns, rowStart, index, values: value, block } as GatherTask['copy'];
  if (isAscending && (yield* gather(host, X, plan, copy))) return { nonzeros, ...block };
  return void arena.release(mark);
}

/** A column with an offset gets an entry in every row, because an absent entry is 0. */
function* copySparse(host: KernelContext, X: SparseMatrix, plan: CopyPlan) {
  const { kept, offsets, rounders, reserved } = plan;
  const { arena } = host;
  const isVerbatim = (kept ?? rounders) === undefined && offsets.length === 0;
  const rows = countMatrixRows(X);
  const keptRows = kept?.length ?? rows;
  const entriesMax = X.index.length + keptRows * offsets.length;
  const place = (entries: ArrayLike<number>) =>
    reserved !== undefined && offsets.length === 0
      ? (entries as Int32Array).byteOffset
      : allocateWords(arena, entriesMax);
  const block = {
    rowStart: allocateWords(arena, keptRows + 1),
    index: place(X.index),
    value: place(X.value),
  };
  let [copied, nonzeros] = [0, 0];
  arena.i32[block.rowStart / 4] = 0;
  yield* forEachRange(rows, 8 + (4 * entriesMax) / rows, (first, last) => {
    if (isVerbatim && copySparseRows(host, X, { first, last, ...block })) {
      [copied, nonzeros] = [last, X.rowStart[last]!];
      return;
    }
    const { i32, f32 } = arena;
    for (let row = first; row < last; row++) {
      checkSparseRow(X, row, plan.allowsNaN, rounders);
      if (kept !== undefined && kept[copied] !== row) continue;
      const end = X.rowStart[row + 1]!;
      for (let at = X.rowStart[row]!, next = 0; at < end || next < offsets.length; nonzeros++) {
        const stored = at < end ? X.index[at]! : Infinity;
        const shifted = next < offsets.length ? offsets[next]!.column : Infinity;
        const cell = stored <= shifted ? roundCell(X.value[at++], rounders?.[stored])! : 0;
        i32[block.index / 4 + nonzeros] = Math.min(stored, shifted);
        f32[block.value / 4 + nonzeros] = shifted <= stored ? cell - offsets[next++]!.offset : cell;
      }
      copied += 1;
      i32[block.rowStart / 4 + copied] = nonzeros;
    }
  });
  return { nonzeros, ...block };
}

/** Copies labels into the arena: class indices as i32, and numbers as f32 and, in `exact`, as f64. */
export function* copyLabels(arena: Arena, labels: Int32Array | Float64Array) {
  const isNumber = isFloat64Array(labels);
  const target = arena.allocate(labels.length * 4 + 16);
  const exact = isNumber ? arena.allocate(labels.length * 8 + 16) : undefined;
  yield* forEachRange(labels.length, 1, (first, last) => {
    const part = labels.subarray(first, last);
    (isNumber ? arena.f32 : arena.i32).set(part, target / 4 + first);
    if (exact !== undefined) arena.f64.set(part, exact / 8 + first);
  });
  return { target, ...(exact !== undefined && { exact }) };
}

/** The data set that X becomes, without its blocks. `nonzeros` is an upper bound. */
export function describeMatrix(
  X: Numbers,
  { targets, classes, offsets, whole }: MatrixPlan,
): Omit<Samples, 'blocks'> {
  const [rows, columns] = [targets.length, whole?.columns ?? countMatrixColumns(X)];
  return {
    kind: 'samples',
    labels: isFloat64Array(targets) ? 'number' : 'class',
    classes,
    rows,
    columns,
    scale: 1,
    base: 0,
    first: 0,
    ...(isSparse(X)
      ? { storage: 'csr', stride: 0, nonzeros: countEntries(X) + rows * offsets.length }
      : { storage: 'f32', stride: align(columns, 4), nonzeros: 0 }),
    columnNames: [],
    ...(offsets.length > 0 && { columnOffsets: offsets }),
  };
}

/** Copies X into the arena: first its labels, and its values last. @throws ERR_CONFIG for a value that is no finite number */
export function* copyMatrixToArena(
  host: KernelContext,
  X: Numbers,
  plan: MatrixPlan,
): Steps<Samples> {
  const shape = describeMatrix(X, plan);
  const labels = yield* copyLabels(host.arena, plan.targets);
  const values = isSparse(X)
    ? ((yield* gatherSparse(host, X, plan)) ??
      (yield* copySparse(host, yield* packSelection(X), plan)))
    : yield* copyDense(host, X, plan);
  const block = { rows: shape.rows, x: 0, rowStart: 0, index: 0, value: 0, ...labels, ...values };
  return { ...shape, nonzeros: block.nonzeros, blocks: [block] };
}
