// A column is fine if float32 is too coarse for the distances that matter, as for clicks that are seconds apart in years of
// Unix times. The model then stores the remainders of its points (engine/dataset/rows/remainders.ts), and searches in float64 (sweep.ts).
//
//   fineColumns   i32: these columns, the one with the most distinct values first
//   finePoints    for each point and fine column two f32: the point's value, and what the exact value exceeds it by
import { upTo } from '../../base/lists.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';
import { iterateExactRows } from '../../engine/dataset/rows/remainders.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import type { Session, Tensor } from '../core/model.ts';
import type { Scaling } from '../core/parallel/points.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { createTensorLookup, type Tensors } from '../store/tensors.ts';
import type { PointModel } from './stored.ts';
import { createSweep } from './sweep.ts';

/** A radius of this many rounding errors has few rows within an error of its boundary. */
const RADIUS_ERRORS = 2 ** 12;
/** Rounding reorders the neighbours of a row that are within this many errors of it. */
const NEIGHBOUR_ERRORS = 32;
/** Rows that are checked for such neighbours, and the share of them that must have one. */
const [SAMPLED_ROWS, CLOSE_SHARE] = [64, 1 / 8];

/** The tensors of a model in the host's memory. */
export const viewTensors = ({ f32, i32 }: Arena, { tensors }: PointModel): Tensors =>
  createTensorLookup(
    tensors.map(({ name, at, shape, type }) => {
      const cells = shape.reduce((all, size) => all * size, 1);
      return { name, values: (type === 'I32' ? i32 : f32).subarray(at / 4, at / 4 + cells) };
    }),
  );

function forEachExactRow(
  arena: Arena,
  data: Samples,
  visit: (x: Float64Array, row: number) => void,
): Steps {
  const rows = iterateExactRows(arena, data);
  return forEachInSteps(data.rows, cellCost + data.columns, (row) =>
    visit(rows.next().value as Float64Array, row),
  );
}

/** The largest remainder of each column, scaled like the points. */
function* measureErrors(arena: Arena, data: Samples, scales: Float32Array): Steps<Float64Array> {
  const [errors, { remainderColumns: columns = [] }] = [new Float64Array(data.columns), data];
  for (const { rows, remainders: { at = 0, width = 0 } = {} } of data.blocks) {
    const cells = arena.f32.subarray(at / 4);
    yield* forEachInSteps(rows, width, (row) => {
      for (let i = 0; i < width; i++) {
        const [j, size] = [columns[i]!, Math.abs(cells[row * width + i]!)];
        if (j >= 0 && size > errors[j]!) errors[j] = size;
      }
    });
  }
  return errors.map((error, j) => error * scales[j]!);
}

/** The distance to the nearest distinct row that `CLOSE_SHARE` of the rows have at most; ∞ if it is beyond `reach`. */
function* measureCloseDistance(
  arena: Arena,
  data: Samples,
  { scales, column, reach }: { scales: Float32Array; column: number; reach: number },
): Steps<number> {
  const step = Math.ceil(data.rows / SAMPLED_ROWS);
  const toBucket = (x: Float64Array) => Math.floor((x[column]! * scales[column]!) / reach);
  const sample: { readonly x: Float64Array; nearest: number }[] = [];
  const buckets = new Map<number, typeof sample>();
  yield* forEachExactRow(arena, data, (x, row) => {
    if (row % step !== 0) return;
    sample.push({ x: x.slice(), nearest: Infinity });
    for (const bucket of [-1, 0, 1].map((shift) => toBucket(x) + shift))
      buckets.set(bucket, [...(buckets.get(bucket) ?? []), sample.at(-1)!]);
  });
  yield* forEachExactRow(arena, data, (x) => {
    for (const each of buckets.get(toBucket(x)) ?? []) {
      let squares = 0;
      for (let j = 0; j < x.length; j++) squares += (scales[j]! * (x[j]! - each.x[j]!)) ** 2;
      const distance = Math.sqrt(squares);
      if (distance > 0 && distance <= reach) each.nearest = Math.min(each.nearest, distance);
    }
  });
  const distances = Float64Array.from(sample, ({ nearest }) => nearest).sort();
  return distances[Math.floor(CLOSE_SHARE * sample.length)]!;
}

/** The number of a column's distinct values, and their least difference. */
function* measureGaps(arena: Arena, data: Samples, column: number) {
  const values = new Float64Array(data.rows);
  yield* forEachExactRow(arena, data, (x, row) => (values[row] = x[column]!));
  let [distinct, gap] = [1, Infinity];
  values.sort().forEach((value, i) => {
    if (value > values[i - 1]!)
      [distinct, gap] = [distinct + 1, Math.min(gap, value - values[i - 1]!)];
  });
  return { distinct, gap };
}

/** `radius`: the distance between points that decides; by default, that of near neighbours. */
function* chooseFineColumns(arena: Arena, data: Samples, scales: Float32Array, radius?: number) {
  const errors = yield* measureErrors(arena, data, scales);
  const columns = upTo(data.columns).filter((j) => errors[j]! > 0);
  const [column] = columns.sort((a, b) => errors[b]! - errors[a]!);
  if (column === undefined) return [];
  const reach = NEIGHBOUR_ERRORS * errors[column]!;
  const distance = radius ?? (yield* measureCloseDistance(arena, data, { scales, column, reach }));
  const fine: { readonly column: number; readonly distinct: number }[] = [];
  for (const j of columns.filter((j) => RADIUS_ERRORS * errors[j]! > distance)) {
    const { distinct, gap } = yield* measureGaps(arena, data, j);
    // Otherwise rows within the distance have the same value, and so the same error.
    if (gap * scales[j]! <= distance + 2 * errors[j]!) fine.push({ column: j, distinct });
  }
  return fine.sort((a, b) => b.distinct - a.distinct).map((each) => each.column);
}

type FineInput = {
  readonly scaling: Scaling;
  /** See `chooseFineColumns`. */
  readonly radius: number | undefined;
  /** The model whose fine columns are taken, and the one whose points come first. */
  readonly like: PointModel | undefined;
  readonly from: PointModel | undefined;
};

/** Writes the pairs of a warm start's model to `at`. If it has had none, its points count as exact. */
function* copyEarlierPairs(
  arena: Arena,
  from: PointModel,
  columns: readonly number[],
  at: number,
): Steps {
  const { rows, features, hasRemainders } = from.facts;
  if (hasRemainders)
    return arena.copy(at, findTensor(from, 'finePoints')!.at, 8 * rows * columns.length);
  const { readPoint } = createSweep({ ...from.facts, scale: 1 }, viewTensors(arena, from));
  yield* forEachInSteps(rows, cellCost + features, (point) => {
    const x = readPoint(point);
    columns.forEach((j, i) => arena.f32.set([x[j]!, 0], at / 4 + 2 * (point * columns.length + i)));
  });
}

/** The two tensors; none if no column is fine. */
export async function storeFineColumns(
  { host: { arena }, signal }: Session,
  data: Samples,
  { scaling, radius, like, from }: FineInput,
): Promise<Tensor[]> {
  const [centres, scales] = [scaling.centres, scaling.scales].map((at) =>
    arena.f32.subarray(at / 4, at / 4 + data.columns),
  ) as [Float32Array, Float32Array];
  // The batch of a warm start may be the first that needs fine columns.
  const isOpen = like === from && !from?.facts.hasRemainders && !scaling.isNormalized;
  const columns =
    isOpen && data.remainderColumns !== undefined
      ? await runCooperatively(chooseFineColumns(arena, data, scales, radius), signal)
      : [...(like ? viewTensors(arena, like).integers('fineColumns') : [])];
  if (columns.length === 0) return [];
  const [before, width] = [from?.facts.rows ?? 0, 2 * columns.length];
  const at = arena.allocate(4 * (before + data.rows) * width);
  if (from) await runCooperatively(copyEarlierPairs(arena, from, columns, at), signal);
  const pairs = arena.f32.subarray(at / 4 + before * width);
  const { fround } = Math;
  const storeRow = (x: Float64Array, row: number) =>
    columns.forEach((j, i) => {
      const point = fround(fround(fround(x[j]!) - centres[j]!) * scales[j]!);
      pairs[row * width + 2 * i] = point;
      pairs[row * width + 2 * i + 1] = (x[j]! - centres[j]!) * scales[j]! - point;
    });
  await runCooperatively(forEachExactRow(arena, data, storeRow), signal);
  return [
    {
      name: 'fineColumns',
      shape: [columns.length],
      at: allocateIntegers(arena, Int32Array.from(columns)),
      type: 'I32',
    },
    { name: 'finePoints', shape: [before + data.rows, width], at },
  ];
}
