// Places one row in the caller's thread, as umap-graph.ts and umap-place.ts in assembly/models do for many rows.
import { sumBy } from '../../base/lists.ts';
import { SIGMA_RANGE, SIGMA_STEPS } from '../../engine/memory/bindings/models/umap-graph.ts';
import {
  COPY_SHARE,
  PLACE_SMOOTHING,
  PLACE_STEPS,
} from '../../engine/memory/bindings/models/umap-place.ts';
import { createPointFinder, type RowFacts } from '../neighbours/one-row.ts';
import type { NearestPoints } from '../neighbours/ranks.ts';
import type { PointFacts } from '../neighbours/stored.ts';
import type { Tensors } from '../store/tensors.ts';

export type UmapFacts = PointFacts & {
  readonly nNeighbors: number;
  readonly nComponents: number;
  readonly a: number;
  readonly b: number;
  /** The option `localConnectivity`. */
  readonly connectivity: number;
};

function weighNeighbours(distances: readonly number[], connectivity: number): number[] {
  const [ranks, rank] = [[0, ...distances.filter((d) => d > 0)], Math.floor(connectivity)];
  const [below, above] = [ranks[rank]!, ranks[rank + 1]];
  const rho = above === undefined ? ranks.at(-1)! : below + (connectivity - rank) * (above - below);
  const unit = (distances.length + 1) / sumBy(distances);
  const weigh = (factor: number) =>
    distances.map((d) => Math.exp(Math.min(rho - d, 0) * unit * factor));
  let [low, high] = [1 / SIGMA_RANGE, SIGMA_RANGE];
  for (let step = 0; step < SIGMA_STEPS; step++) {
    const middle = Math.sqrt(low * high);
    if (sumBy(weigh(middle)) >= Math.log2(distances.length)) low = middle;
    else high = middle;
  }
  return weigh(low);
}

function average(points: readonly Float32Array[], weights: readonly number[]): number[] {
  const total = sumBy(weights);
  return Array.from(points[0]!, (_, t) =>
    points.reduce((sum, point, j) => sum + (weights[j]! / total) * point[t]!, 0),
  );
}

/** Returns a function for the place of a row with these neighbours. */
export function createPlacer(
  facts: UmapFacts,
  tensors: Tensors,
): (near: NearestPoints) => number[] {
  const { nComponents, a, b, connectivity } = facts;
  const embedding = tensors.floats('embedding', nComponents);
  return ({ distances, indices }) => {
    const points = indices.map((i) => embedding.subarray(i * nComponents, (i + 1) * nComponents));
    if (distances[0]! <= COPY_SHARE * distances.at(-1)!) return [...points[0]!];
    const weights = weighNeighbours(distances, connectivity);
    let place = average(points, weights);
    const reweigh = (point: Float32Array, j: number) => {
      const s = place.reduce((sum, y, t) => sum + (y - point[t]!) ** 2, PLACE_SMOOTHING);
      return (weights[j]! * a) / (s * (a + s ** -b));
    };
    for (let step = 0; step < PLACE_STEPS; step++) place = average(points, points.map(reweigh));
    return place;
  };
}

/** Returns a function for the place of a row, by an exact search. */
export function createUmapProjector(facts: UmapFacts & RowFacts, tensors: Tensors) {
  const [find, place] = [createPointFinder(facts, tensors), createPlacer(facts, tensors)];
  return (row: ArrayLike<number>): number[] => place(find(row, facts.nNeighbors));
}
