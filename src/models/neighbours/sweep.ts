// The search in float64, for what the kernels cannot rank: points with remainders (fine-columns.ts), and distances whose
// squares overflow. The points are sorted by their first fine column, and a search sweeps outwards from the query, until
// that column alone is too far. A column is fine because its range is huge beside the distances, so few points are read.
import { listIndices } from '../../base/lists.ts';
import { computeRemainder } from '../../base/remainder.ts';
import type { Tensors } from '../store/tensors.ts';
import { createDistanceFunction, readPoints, type RowFacts, type RowQuery } from './points.ts';
import type { NearestPoints } from './ranks.ts';

const termAdders = {
  euclidean: (sum: number, x: number, y: number) => sum + (x - y) ** 2,
  manhattan: (sum: number, x: number, y: number) => sum + Math.abs(x - y),
  'inner-product': (sum: number, x: number, y: number) => sum - x * y,
};

/** A row or point, scaled like the points. */
type Query = Float64Array;

/** Gets a point and its distance, and returns the distance beyond which no more are wanted. */
type Visitor = (point: number, distance: number) => number;

function sortByKey(keys: Float64Array) {
  const order = listIndices(keys.length);
  order.sort((a, b) => keys[a]! - keys[b]! || a - b);
  return { order, keys: keys.map((_, place) => keys[order[place]!]!) };
}

/** The first place whose key is at least `key`. */
function findPlace(keys: Float64Array, key: number): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Distances are those between points, with the range factor. An inner product is negated. */
export function createSweep(facts: RowFacts, tensors: Pick<Tensors, 'floats' | 'integers'>) {
  const { rows, features, scale, metric = 'euclidean' } = facts;
  const [stored, addTerm] = [readPoints(facts, tensors), termAdders[metric as 'euclidean']];
  const [centres, scales] = [tensors.floats('centres'), tensors.floats('scales')];
  const [columns, pairs] = [tensors.integers('fineColumns'), tensors.floats('finePoints')];
  const readFine = (point: number, i: number) =>
    pairs[2 * (point * columns.length + i)]! + pairs[2 * (point * columns.length + i) + 1]!;
  const { order, keys } = sortByKey(new Float64Array(rows).map((_, p) => readFine(p, 0) || 0));

  function createMeasure(query: Query): (point: number) => number {
    const rest = query.slice();
    const sumRest = createDistanceFunction(rest, stored, addTerm);
    return (point) => {
      let sum = 0;
      for (let i = 0; i < columns.length; i++) {
        sum = addTerm(sum, query[columns[i]!]!, readFine(point, i));
        // The point's own value makes the column count nothing in the rest.
        rest[columns[i]!] = pairs[2 * (point * columns.length + i)]!;
      }
      sum += sumRest(point);
      return metric === 'euclidean' ? Math.sqrt(sum) : sum;
    };
  }

  return {
    /** The points by ascending key, and their keys. Two points are at least as far apart as their keys. */
    order,
    keys,
    createMeasure,
    /** The other columns are rounded as the points were, so that a copy of a point has the distance 0. */
    scaleRow(row: ArrayLike<number>): Query {
      const query = new Float64Array(features).map((_, j) => {
        const scaled = Math.fround(Math.fround(row[j]! * scale) - centres[j]!) * scales[j]!;
        return Math.abs(scaled) < 2 ** 127 ? Math.fround(scaled) : scaled;
      });
      for (const j of columns) {
        const [exact, rounded] = [(toPair(row[j]!) - centres[j]!) * scales[j]!, query[j]!];
        query[j] = rounded + Math.fround(exact - rounded);
      }
      return query;
    },
    readPoint: (point: number): Query => {
      const { points, starts } = stored;
      const query = new Float64Array(features);
      if (!starts.length) query.set(points.subarray(point * features, (point + 1) * features));
      for (let at = starts[point]!; at < starts[point + 1]!; at++)
        query[stored.columns[at]!] = points[at]!;
      columns.forEach((j, i) => (query[j] = readFine(point, i)));
      return query;
    },
    /** Visits the points within `reach`, which the visitor may lower. Returns the number of points that it has read. */
    visitNear(query: Query, reach: number, visit: Visitor): number {
      const [key, measure] = [query[columns[0]!] ?? 0, createMeasure(query)];
      let above = findPlace(keys, key);
      for (let below = above - 1; ;) {
        const [down, up] = [key - (keys[below] ?? -Infinity), (keys[above] ?? Infinity) - key];
        const gap = Math.min(down, up);
        if (gap === Infinity || (columns.length > 0 && gap > reach)) return above - below;
        const point = order[up <= down ? above++ : below--]!;
        const distance = measure(point);
        if (distance <= reach) reach = visit(point, distance);
      }
    },
  };
}

export type Sweep = ReturnType<typeof createSweep>;

/** A number as loaded rows have it: an f32, and an f32 for its remainder. */
const toPair = (x: number) => Math.fround(x) + computeRemainder(x);

/** Returns a function for the nearest points of a row, with distances in the units of the data. Ties go to the earlier point. */
export function createSweepFinder(facts: RowFacts, tensors: Pick<Tensors, 'floats' | 'integers'>) {
  const [sweep, { rangeFactor = 1, metric }] = [createSweep(facts, tensors), facts];
  const [unit, origin] = metric === 'inner-product' ? [rangeFactor ** 2, 1] : [rangeFactor, 0];
  return (row: ArrayLike<number>, { k, radius = Infinity, allows }: RowQuery): NearestPoints => {
    const near: { readonly point: number; readonly distance: number }[] = [];
    const keepNearest = () =>
      near.sort((a, b) => a.distance - b.distance || a.point - b.point).splice(k);
    let reach = (radius - origin) * unit;
    sweep.visitNear(sweep.scaleRow(row), reach, (point, distance) => {
      if ((allows && !allows(point)) || near.push({ point, distance }) < 2 * k) return reach;
      keepNearest();
      return (reach = near[k - 1]!.distance);
    });
    keepNearest();
    return {
      distances: near.map(({ distance }) => origin + distance / unit),
      indices: near.map(({ point }) => point),
    };
  };
}

/** True if a list lacks points because their squared distances have overflowed float32. */
export const hasOverflowed = ({ distances }: NearestPoints, count: number): boolean =>
  count > 0 && !Number.isFinite(distances[count - 1]);
