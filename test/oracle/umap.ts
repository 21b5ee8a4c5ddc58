// UMAP by its definition (McInnes, Healy and Melville 2018, section 4), in float64 and with dense matrices.
import { sumBy } from '../../src/base/lists.ts';

type Vector = readonly number[];
type Curve = { readonly a: number; readonly b: number };

/** exp(−max(0, d − ρ) / σ) for ascending distances, with the σ at which they add up to `target`. */
export function weighDistances(distances: Vector, target: number, connectivity = 1): number[] {
  const ranked = [0, ...distances.filter((d) => d > 0)];
  const at = (rank: number) => ranked[Math.min(rank, ranked.length - 1)]!;
  const share = connectivity % 1;
  const rho = (1 - share) * at(Math.floor(connectivity)) + share * at(Math.ceil(connectivity));
  const weigh = (sigma: number) =>
    distances.map((d) => (d > rho ? Math.exp((rho - d) / sigma) : 1));
  const mean = sumBy(distances) / (distances.length + 1);
  let [low, high] = [1e-3 * mean, 1e3 * mean];
  while (high - low > 1e-12 * high) {
    const middle = (low + high) / 2;
    if (sumBy(weigh(middle)) > target) high = middle;
    else low = middle;
  }
  return weigh(low);
}

/** The symmetric matrix of weights. `lists`: each row's neighbours, without itself. */
export function uniteLists(
  lists: readonly (readonly { readonly row: number; readonly distance: number }[])[],
  { connectivity, mix }: Readonly<Record<'connectivity' | 'mix', number>>,
): number[][] {
  const directed = lists.map((list) => {
    const distances = list.map(({ distance }) => distance);
    const weights = weighDistances(distances, Math.log2(list.length + 1), connectivity);
    return lists.map((_, j) => weights[list.findIndex(({ row }) => row === j)] ?? 0);
  });
  return directed.map((row, i) =>
    row.map((p, j) => {
      const q = directed[j]![i]!;
      return mix * (1 - (1 - p) * (1 - q)) + (1 - mix) * p * q;
    }),
  );
}

export const measureSquare = (p: ArrayLike<number>, q: ArrayLike<number>): number =>
  sumBy(Array.from(p, (x, t) => (x - q[t]!) ** 2));

const clip = (x: number) => Math.max(-4, Math.min(4, x));

/** The clipped gradient of log q by `head`, where q = 1 / (1 + a s^b). */
export function attract(head: Vector, tail: Vector, { a, b }: Curve): number[] {
  const s = measureSquare(head, tail);
  const factor = s === 0 ? 0 : (-2 * a * b * s ** (b - 1)) / (1 + a * s ** b);
  return head.map((y, t) => clip(factor * (y - tail[t]!)));
}

/** The same for γ log(1 − q), softened near s = 0. */
export function repel(head: Vector, other: Vector, { a, b }: Curve, gamma: number): number[] {
  const s = measureSquare(head, other);
  return head.map((y, t) =>
    clip((2 * gamma * b * (y - other[t]!)) / (0.001 + s) / (1 + a * s ** b)),
  );
}
