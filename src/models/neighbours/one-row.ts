// Finds the neighbours of one row in the caller's thread; assembly/models/neighbours.ts does the same for many rows.
// Every operation is rounded to f32, as in the kernel: distances that tie in f32 might not tie in f64.
import type { Tensors } from '../store/tensors.ts';
import type { NeighboursFacts } from './search.ts';
import { sharedVotes } from './votes.ts';

type Points = {
  readonly points: Float32Array;
  /** Start offset of each point's entries if the points are sparse; empty if they are dense. */
  readonly starts: Int32Array;
  readonly columns: Int32Array;
};

const { fround } = Math;

type Found = { readonly distance: number; readonly point: number };

const withSquare = (sum: number, apart: number) => fround(fround(apart * apart) + sum);

/** Returns a function for the squared distance of a row from a point. */
function distancesOf(own: Float32Array, { points, starts, columns }: Points) {
  const { length } = own;
  if (!starts.length) {
    return (point: number) => {
      let sum = 0;
      for (let j = 0; j < length; j++) {
        sum = withSquare(sum, fround(own[j]! - points[point * length + j]!));
      }
      return sum;
    };
  }
  const filled = [...own.keys()].filter((j) => own[j]);
  return (point: number) => {
    let sum = 0;
    let i = 0;
    for (let at = starts[point]!; ; at++) {
      const column = at < starts[point + 1]! ? columns[at]! : length;
      // Skip columns that are 0 in both the row and the point: they add nothing.
      for (; filled[i]! <= column; i++) {
        if (filled[i]! < column) sum = withSquare(sum, own[filled[i]!]!);
      }
      if (column === length) return sum;
      sum = withSquare(sum, fround(own[column]! - points[at]!));
    }
  };
}

/** The `most` points with the smallest squared distances, the nearest first. */
function nearest(distanceTo: (point: number) => number, rows: number, most: number) {
  const near: Found[] = [];
  for (let point = 0; point < rows; point++) {
    const distance = distanceTo(point);
    if (near.length === most && distance >= near[most - 1]!.distance) continue;
    let place = near.length;
    while (place > 0 && near[place - 1]!.distance > distance) place -= 1;
    near.splice(place, 0, { distance, point });
    if (near.length > most) near.pop();
  }
  return near;
}

/** Weight of a vote, computed like near_votes. */
const weightOf = (distance: number, next = 0) =>
  next > 0 ? Math.max(fround(1 - fround(Math.sqrt(fround(distance / next)))), fround(1e-3)) : 1;

const sum = (values: readonly number[]) => values.reduce((a, b) => fround(a + b), 0);

/** Returns a function that predicts a row: a number; or for each class the logarithm of its share of the votes. */
export function openSearch(
  facts: NeighboursFacts & { readonly scale: number },
  { floats, integers }: Tensors,
): (row: ArrayLike<number>) => number[] {
  const { classes, neighbours, rows, features, scale, votes = 'equal' } = facts;
  const known = {
    points: floats('points', facts.entries ? 1 : features),
    starts: integers('starts'),
    columns: integers('columns'),
  };
  const [centres, scales] = [floats('centres'), floats('scales')];
  const labels = integers('targets');
  const targets = labels.length > 0 ? labels : floats('targets');
  // Weight of each point's vote; empty if all are 1.
  const weights = floats('weights');
  const most = Math.min(neighbours, rows);
  const own = new Float32Array(features);
  return (row) => {
    for (let j = 0; j < features; j++) {
      own[j] = fround(fround(row[j]! * scale) - centres[j]!) * scales[j]!;
    }
    const near = nearest(distancesOf(own, known), rows, neighbours + 1);
    const isNearer = votes === 'nearer';
    const next = isNearer ? near[most]?.distance : undefined;
    const found = near.slice(0, most).map(({ distance, point }) => {
      return {
        weight: fround(weightOf(distance, next) * (weights[point] ?? 1)),
        target: targets[point]!,
      };
    });
    const all = sum(found.map(({ weight }) => weight));
    if (classes.length === 0) {
      if (!isNearer) {
        return [sum(found.map(({ weight, target }) => fround(weight * target))) / all];
      }
      const { target: first } = found[0]!;
      const apart = found.map(({ weight, target }) => fround(weight * fround(target - first)));
      return [fround(first + fround(sum(apart) / all))];
    }
    const shared = isNearer ? sharedVotes : 0;
    return classes.map((_, k) => {
      const share = sum(found.map(({ weight, target }) => (target === k ? weight : 0))) / all;
      return Math.log((share * most + shared / classes.length) / (most + shared));
    });
  };
}
