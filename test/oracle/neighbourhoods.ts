// Distances and DBSCAN in float64, from their definitions.
import { sum } from './rounding.ts';

type Vector = readonly number[];
const dot = (a: Vector, b: Vector) => sum(a.map((x, j) => x * b[j]!));

export const distances = {
  euclidean: (a: Vector, b: Vector) => Math.hypot(...a.map((x, j) => x - b[j]!)),
  manhattan: (a: Vector, b: Vector) => sum(a.map((x, j) => Math.abs(x - b[j]!))),
  cosine: (a: Vector, b: Vector) => 1 - dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b)),
  'inner-product': (a: Vector, b: Vector) => 1 - dot(a, b),
};

/** The cluster of each core point, and for each other row the clusters of its nearest core points within `eps`. */
export function cluster(
  matrix: readonly Vector[],
  {
    eps,
    minWeight,
    weights,
  }: { readonly eps: number; readonly minWeight: number; readonly weights: Vector },
) {
  const balls = matrix.map((row) => [...row.keys()].filter((j) => row[j]! <= eps));
  const core = [...balls.keys()].filter((i) => sum(balls[i]!.map((j) => weights[j]!)) >= minWeight);
  const labels = new Map(core.map((i) => [i, -1]));
  let count = 0;
  for (const first of core) {
    if (labels.get(first) !== -1) continue;
    for (const open = [first]; open.length > 0;) {
      const next = open.pop()!;
      if (labels.get(next) !== -1) continue;
      labels.set(next, count);
      open.push(...balls[next]!);
    }
    count++;
  }
  const allowed = balls.map((ball, i) => {
    const near = ball.filter((j) => labels.has(j));
    const least = Math.min(...near.map((j) => matrix[i]![j]!));
    return near.length === 0
      ? [-1]
      : near.filter((j) => matrix[i]![j]! <= least + 1e-6).map((j) => labels.get(j)!);
  });
  return { core, count, allowed };
}
