// From what a search ranks by (assembly/models/near-metric.ts) to distances, and back.
import type { SearchMetric } from './metric.ts';

/** The nearest points of a row, the nearest first. */
export type NearestPoints = { readonly distances: number[]; readonly indices: number[] };

/** The squared distance of a rank, as the kernel near_square_distances computes it. */
export const toSquare = (rank: number, metric: SearchMetric = 'euclidean'): number =>
  metric === 'euclidean'
    ? rank
    : Math.fround((metric === 'cosine' ? Math.min(rank / 2, 2) : rank) ** 2);

/** What a distance between points depends on. */
type Space = { readonly metric?: SearchMetric | undefined; readonly rangeFactor?: number };

/** The distance of a rank in the units of the data. */
export const toDataDistance = (rank: number, { metric, rangeFactor = 1 }: Space): number =>
  metric === 'inner-product'
    ? 1 + rank / rangeFactor ** 2
    : Math.sqrt(toSquare(rank, metric)) / rangeFactor;

/** The largest finite f32 rank whose distance is at most `radius`, by bisection of its bits; or −∞. */
export function findRankLimit(space: Space, radius: number): number {
  const bits = new Int32Array(1);
  const floats = new Float32Array(bits.buffer);
  const toRank = (ordinal: number) => {
    bits[0] = Math.abs(ordinal);
    return ordinal < 0 ? -floats[0]! : floats[0]!;
  };
  const infinite = 0x7f800000;
  let [within, beyond] = [space.metric === 'inner-product' ? -infinite : 0, infinite];
  while (beyond - within > 1) {
    const middle = Math.floor((within + beyond) / 2);
    if (toDataDistance(toRank(middle), space) <= radius) within = middle;
    else beyond = middle;
  }
  return toRank(within);
}

/** Reads `count` entries {rank f32, point i32}. */
export function readEntries(
  { f32, i32 }: { readonly f32: Float32Array; readonly i32: Int32Array },
  { at, count }: Readonly<Record<'at' | 'count', number>>,
  space: Space,
): NearestPoints {
  const [distances, indices]: [number[], number[]] = [[], []];
  for (let cell = at / 4; indices.length < count; cell += 2) {
    distances.push(toDataDistance(f32[cell]!, space));
    indices.push(i32[cell + 1]!);
  }
  return { distances, indices };
}
