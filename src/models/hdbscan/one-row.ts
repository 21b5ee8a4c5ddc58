// Places a new row in the hierarchy, which stays as it is: the row hangs on the neighbour with the least mutual
// reachability distance, and is in that neighbour's cluster if it reaches it below the cluster's birth.
import { noise } from '../dbscan/one-row.ts';
import { createPointFinder, type DenseScan } from '../neighbours/one-row.ts';
import type { PointFacts } from '../neighbours/stored.ts';
import type { Tensors } from '../store/tensors.ts';

/** The points of the model are all training rows. */
export type HdbscanFacts = PointFacts & {
  readonly minSamples: number;
  readonly alpha: number;
  readonly nClusters: number;
};

/** A row's cluster, or −1 for noise, and the strength of its membership, from 0 to 1. */
type Membership = { readonly label: number; readonly probability: number };

/** λ of a row that leaves at `height`, as a share of the λ at which its cluster ends. */
export const computeStrength = (height: number, death: number): number =>
  height <= death ? 1 : Math.fround(death / height);

/** The neighbours among which a new row looks for its place. */
export const countCandidates = ({ minSamples }: HdbscanFacts): number => 2 * minSamples;

type Neighbours = Readonly<Record<'distances' | 'indices', ArrayLike<number>>>;

/** Returns a function for the membership of a row, from its nearest points. Their distances include the range factor. */
export function createPlacer(
  { minSamples, alpha }: HdbscanFacts,
  { floats, integers }: Pick<Tensors, 'floats' | 'integers'>,
): (near: Neighbours) => Membership {
  const [labels, strengths, cores] = [integers('labels'), floats('strengths'), floats('cores')];
  const [births, deaths] = [floats('births'), floats('deaths')];
  const { fround } = Math;
  return ({ distances, indices }) => {
    let [point, height] = [indices[0]!, 0];
    // A copy of a training row takes its place.
    if (distances[0] !== 0) {
      // The row is the first of its own neighbours.
      const core = distances[minSamples - 2] ?? 0;
      height = Infinity;
      for (let i = 0; i < indices.length; i++) {
        const reach = fround(fround(distances[i]!) / fround(alpha));
        const each = Math.max(fround(core), cores[indices[i]!]!, reach);
        if (each < height) [point, height] = [indices[i]!, each];
      }
    }
    const label = labels[point] ?? noise;
    if (!(height <= births[label]!)) return { label: noise, probability: 0 };
    const probability = Math.min(strengths[point]!, computeStrength(height, deaths[label]!));
    return { label, probability };
  };
}

export function createHdbscanPredictor(
  facts: HdbscanFacts & { readonly scale: number },
  tensors: Tensors,
  scan?: DenseScan,
): (row: ArrayLike<number>) => number[] {
  const [find, place] = [createPointFinder(facts, tensors, scan), createPlacer(facts, tensors)];
  const { rangeFactor = 1 } = facts;
  return (row) => {
    const { distances, indices } = find(row, countCandidates(facts));
    return [
      place({ distances: distances.map((distance) => rangeFactor * distance), indices }).label,
    ];
  };
}
