// Finds the neighbours of one row in the caller's thread; assembly/models/neighbours.ts does the same for many rows.
// Every operation is rounded to f32, as in the kernel: distances that tie in f32 might not tie in f64.
import type { Tensors } from '../store/tensors.ts';
import type { NeighboursFacts } from './search.ts';
import { sharedVotes, weighByDistance } from './votes.ts';

type Points = {
  readonly points: Float32Array;
  /** Start offset of each point's entries if the points are sparse; empty if they are dense. */
  readonly starts: Int32Array;
  readonly columns: Int32Array;
};

const { fround } = Math;

type Neighbour = { readonly distance: number; readonly point: number };

const addSquare = (sum: number, difference: number) =>
  fround(fround(difference * difference) + sum);

/** Returns a function for the squared distance of a row from a point. */
function createDistanceFunction(query: Float32Array, { points, starts, columns }: Points) {
  const { length } = query;
  if (!starts.length) {
    return (point: number) => {
      let sum = 0;
      for (let j = 0; j < length; j++) {
        sum = addSquare(sum, fround(query[j]! - points[point * length + j]!));
      }
      return sum;
    };
  }
  const nonzero = [...query.keys()].filter((j) => query[j]);
  return (point: number) => {
    let sum = 0;
    let i = 0;
    for (let at = starts[point]!; ; at++) {
      const column = at < starts[point + 1]! ? columns[at]! : length;
      // Skip columns that are 0 in both the row and the point: they add nothing.
      for (; nonzero[i]! <= column; i++) {
        if (nonzero[i]! < column) sum = addSquare(sum, query[nonzero[i]!]!);
      }
      if (column === length) return sum;
      sum = addSquare(sum, fround(query[column]! - points[at]!));
    }
  };
}

/** The `k` points with the smallest squared distances, the nearest first. */
function findNearest(distanceTo: (point: number) => number, rows: number, k: number) {
  const near: Neighbour[] = [];
  for (let point = 0; point < rows; point++) {
    const distance = distanceTo(point);
    if (near.length === k && distance >= near[k - 1]!.distance) continue;
    let index = near.length;
    while (index > 0 && near[index - 1]!.distance > distance) index -= 1;
    near.splice(index, 0, { distance, point });
    if (near.length > k) near.pop();
  }
  return near;
}

/** Weight of a vote, computed like near_votes. */
const computeVoteWeight = (distance: number, next = 0) =>
  next > 0 ? Math.max(fround(1 - fround(Math.sqrt(fround(distance / next)))), fround(1e-3)) : 1;

const sum = (values: readonly number[]) => values.reduce((a, b) => fround(a + b), 0);

/** Returns a function that predicts a row: a number; or for each class the logarithm of its share of the votes. */
export function createNeighboursPredictor(
  facts: NeighboursFacts & { readonly scale: number },
  { floats, integers }: Tensors,
): (row: ArrayLike<number>) => number[] {
  const { classes, neighbours, rows, features, scale, votes = 'equal' } = facts;
  const storedPoints = {
    points: floats('points', facts.entries ? 1 : features),
    starts: integers('starts'),
    columns: integers('columns'),
  };
  const [centres, scales] = [floats('centres'), floats('scales')];
  const labels = integers('targets');
  const targets = labels.length > 0 ? labels : floats('targets');
  // Weight of each point's vote; empty if all are 1.
  const weights = floats('weights');
  const voters = Math.min(neighbours, rows);
  const query = new Float32Array(features);
  return (row) => {
    for (let j = 0; j < features; j++) {
      query[j] = fround(fround(row[j]! * scale) - centres[j]!) * scales[j]!;
    }
    const near = findNearest(createDistanceFunction(query, storedPoints), rows, neighbours + 1);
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
