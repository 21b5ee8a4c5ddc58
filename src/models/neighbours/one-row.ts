// Finds the neighbours of one row in the caller's thread; assembly/models/neighbours.ts does the same for many rows.
// Every operation is rounded to f32, as in the kernel: distances that tie in f32 might not tie in f64.
import { NO_DIRECTION } from '../../engine/memory/bindings/models/near-metric.ts';
import type { Tensors } from '../store/tensors.ts';
import type { SearchMetric } from './metric.ts';
import { createDistanceFunction, readPoints, type RowFacts, type RowQuery } from './points.ts';
import { toDataDistance, toSquare, type NearestPoints } from './ranks.ts';
import type { NeighboursFacts } from './stored.ts';
import { createSweepFinder, hasOverflowed } from './sweep.ts';
import { sharedVotes, weighByDistance } from './votes.ts';

export type { RowFacts, RowQuery };

const { fround } = Math;

type Neighbour = { readonly distance: number; readonly point: number };

const addSquare = (sum: number, x: number, y: number) => fround(fround(fround(x - y) ** 2) + sum);

const termAdders: Record<SearchMetric, typeof addSquare> = {
  euclidean: addSquare,
  cosine: addSquare,
  manhattan: (sum, x, y) => fround(Math.abs(fround(x - y)) + sum),
  'inner-product': (sum, x, y) => fround(sum - fround(x * y)),
};

/** Returns the distances of some points, from `first` on. */
type ChunkReader = (first: number) => Float32Array;

/** Stands in for `createDistanceFunction` on dense points, where there are kernels. */
export type DenseScan = (
  query: Float32Array,
  points: Float32Array,
  metric: SearchMetric,
) => ChunkReader;

/** The points of a query, the nearest first. */
function findNearest(readChunk: ChunkReader, rows: number, query: RowQuery) {
  const { k, limit = Infinity, allows } = query;
  const near: Neighbour[] = [];
  const keepNearest = () => near.sort((a, b) => a.distance - b.distance).splice(k);
  for (let point = 0, worst = NaN; point < rows;) {
    const distances = readChunk(point);
    for (let i = 0; i < distances.length; i++, point++) {
      const distance = distances[i]!;
      if (distance >= worst || distance > limit || (allows && !allows(point))) continue;
      if (near.push({ distance, point }) < 2 * k) continue;
      keepNearest();
      worst = near[k - 1]!.distance;
    }
  }
  keepNearest();
  return near;
}

function normalize(query: Float32Array): void {
  const factor = 1 / Math.sqrt(query.reduce((sum, x) => sum + x * x, 0));
  if (factor === Infinity) query[0] = NO_DIRECTION;
  else query.forEach((x, j) => (query[j] = factor * x));
}

/** Returns a function that scales a row like the points. Its result is valid until its next call. */
export function createRowScaler({ features, scale, metric }: RowFacts, { floats }: Tensors) {
  const [centres, scales] = [floats('centres'), floats('scales')];
  const query = new Float32Array(features);
  return (row: ArrayLike<number>): Float32Array => {
    for (let j = 0; j < features; j++) {
      query[j] = fround(fround(row[j]! * scale) - centres[j]!) * scales[j]!;
    }
    if (metric === 'cosine') normalize(query);
    return query;
  };
}

/** Returns a function for the points of a row's query, with what they are ranked by. */
function createSearch(facts: RowFacts, tensors: Tensors, scan?: DenseScan) {
  const [{ rows, metric = 'euclidean' }, stored] = [facts, readPoints(facts, tensors)];
  const scaleRow = createRowScaler(facts, tensors);
  return (row: ArrayLike<number>, query: RowQuery): Neighbour[] => {
    const x = scaleRow(row);
    const distanceTo = createDistanceFunction(x, stored, termAdders[metric]);
    const readChunk =
      scan && !stored.starts.length
        ? scan(x, stored.points, metric)
        : () => new Float32Array(rows).map((_, point) => distanceTo(point));
    return findNearest(readChunk, rows, query);
  };
}

/** Returns a function for the nearest points of a row, by an exact search. A number is the query's `k`. */
export function createPointFinder(facts: RowFacts, tensors: Tensors, scan?: DenseScan) {
  const search = createSearch(facts, tensors, scan);
  const find = withSweep(facts, tensors, (row, query) => {
    const near = search(row, query);
    return {
      distances: near.map(({ distance }) => toDataDistance(distance, facts)),
      indices: near.map(({ point }) => point),
    };
  });
  return (row: ArrayLike<number>, query: RowQuery | number) =>
    find(row, typeof query === 'number' ? { k: query } : query);
}

type Finder = (row: ArrayLike<number>, query: RowQuery) => NearestPoints;

/** Wraps a search in float32, so that the one in float64 answers what it cannot. */
export function withSweep(facts: RowFacts, tensors: Tensors, find: Finder): Finder {
  let sweep: Finder | undefined;
  return (row, query) => {
    if (!facts.hasRemainders) {
      const found = find(row, query);
      const isFull = query.radius === undefined && query.allows === undefined;
      const count = isFull ? Math.min(query.k, facts.rows) : found.indices.length;
      if (!hasOverflowed(found, count)) return found;
    }
    return (sweep ??= createSweepFinder(facts, tensors))(row, query);
  };
}

/** Returns a function for the indices of a row's nearest points. */
export function createIndexFinder(facts: NeighboursFacts & RowFacts, tensors: Tensors) {
  const find = createPointFinder(facts, tensors);
  return (row: ArrayLike<number>): number[] => find(row, facts.nNeighbors).indices;
}

/** Weight of a vote, computed like near_votes. */
const computeVoteWeight = (distance: number, next = 0) =>
  next > 0 ? Math.max(fround(1 - fround(Math.sqrt(fround(distance / next)))), fround(1e-3)) : 1;

const sum = (values: readonly number[]) => values.reduce((a, b) => fround(a + b), 0);

/** Returns a function for the nearest points of a row, with their squared distances. */
function createSquareFinder(facts: RowFacts, tensors: Tensors, scan?: DenseScan) {
  const search = createSearch(facts, tensors, scan);
  let sweep: Finder | undefined;
  return (row: ArrayLike<number>, query: RowQuery): Neighbour[] => {
    const near = (facts.hasRemainders ? [] : search(row, query)).map(({ distance, point }) => ({
      distance: toSquare(distance, facts.metric),
      point,
    }));
    if (Number.isFinite(near.at(-1)?.distance)) return near;
    const { distances, indices } = (sweep ??= createSweepFinder(facts, tensors))(row, query);
    return indices.map((point, i) => ({ distance: distances[i]! ** 2, point }));
  };
}

/** Returns a function that predicts a row: a number; or for each class the logarithm of its share of the votes. */
export function createNeighboursPredictor(
  facts: NeighboursFacts & RowFacts,
  tensors: Tensors,
  scan?: DenseScan,
): (row: ArrayLike<number>) => number[] {
  const { classes, nNeighbors, rows, votes = 'equal' } = facts;
  const { floats, integers } = tensors;
  const findSquares = createSquareFinder(facts, tensors, scan);
  const labels = integers('targets');
  const targets = labels.length > 0 ? labels : floats('targets');
  // Weight of each point's vote; empty if all are 1.
  const weights = floats('weights');
  const voters = Math.min(nNeighbors, rows);
  return (row) => {
    const near = findSquares(row, { k: nNeighbors + 1 });
    const isNearer = votes === 'nearer';
    const next = isNearer ? near[voters]?.distance : undefined;
    const ballots = near.slice(0, voters).map(({ distance, point }) => {
      const vote =
        votes === 'distance'
          ? weighByDistance(distance, near[0]!.distance)
          : computeVoteWeight(distance, next);
      return {
        weight: fround(vote * (weights[point] ?? 1)),
        target: targets[point]!,
      };
    });
    const totalWeight = sum(ballots.map(({ weight }) => weight));
    if (classes.length === 0) {
      if (!isNearer) {
        return [sum(ballots.map(({ weight, target }) => fround(weight * target))) / totalWeight];
      }
      const { target: first } = ballots[0]!;
      const offsets = ballots.map(({ weight, target }) => fround(weight * fround(target - first)));
      return [fround(first + fround(sum(offsets) / totalWeight))];
    }
    const shared = isNearer ? sharedVotes : 0;
    return classes.map((_, k) => {
      const share =
        sum(ballots.map(({ weight, target }) => (target === k ? weight : 0))) / totalWeight;
      return Math.log((share * voters + shared / classes.length) / (voters + shared));
    });
  };
}
