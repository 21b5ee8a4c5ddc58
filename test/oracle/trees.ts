// A regression tree by exhaustive search in float64: the exact greedy algorithm of Chen and Guestrin (2016).
import { sum } from './rounding.ts';

/** The features of a row, with its weighted gradient and hessian. */
type Row = {
  readonly x: readonly number[];
  readonly g: number;
  readonly h: number;
  /** Replaces `h` in the value of a leaf, but not in the choice of splits. */
  readonly leafWeight?: number;
};

export type TreeOptions = {
  readonly depth: number;
  readonly lambda: number;
  readonly alpha?: number;
  readonly gamma?: number;
  readonly minChildWeight?: number;
  /** Monotone constraints by column: 1, −1 or 0. */
  readonly signs?: readonly number[];
};

/** Returns the tree as a function. Its values stay within the bounds, which monotone splits narrow. */
export function growTree(
  rows: readonly Row[],
  options: TreeOptions,
  [low, high]: readonly [number, number] = [-Infinity, Infinity],
): (x: readonly number[]) => number {
  const { depth, lambda, alpha = 0, gamma = 0, minChildWeight = 1, signs = [] } = options;
  const fitLeaf = (members: readonly Row[]) => {
    const [G, H] = [sum(members.map(({ g }) => g)), sum(members.map(({ h }) => h))];
    const free = (-Math.sign(G) * Math.max(0, Math.abs(G) - alpha)) / (H + lambda);
    const value = Math.min(high, Math.max(low, free));
    const gain = -(2 * G * value + (H + lambda) * value ** 2 + 2 * alpha * Math.abs(value));
    return { members, H, value, gain };
  };
  const parent = fitLeaf(rows);
  const leaf = fitLeaf(rows.map((row) => ({ ...row, h: row.leafWeight ?? row.h })));
  if (depth === 0) return () => leaf.value;
  const splits = rows[0]!.x.flatMap((_, column) =>
    [...new Set(rows.map(({ x }) => x[column]!))].map((threshold) => {
      const goesLeft = (x: readonly number[]) => x[column]! <= threshold;
      const left = fitLeaf(rows.filter(({ x }) => goesLeft(x)));
      const right = fitLeaf(rows.filter(({ x }) => !goesLeft(x)));
      return {
        goesLeft,
        left,
        right,
        sign: signs[column] ?? 0,
        gain: left.gain + right.gain - parent.gain,
      };
    }),
  );
  const [best] = splits
    .filter(({ left, right }) => Math.min(left.H, right.H) >= minChildWeight)
    .filter(
      ({ left, right, sign, gain }) =>
        gain > gamma + 1e-9 && sign * (right.value - left.value) >= 0,
    )
    .sort((a, b) => b.gain - a.gain);
  if (best === undefined) return () => leaf.value;
  const middle = (best.left.value + best.right.value) / 2;
  const grow = (members: readonly Row[], side: number) =>
    growTree(members, { ...options, depth: depth - 1 }, [
      side > 0 ? middle : low,
      side < 0 ? middle : high,
    ]);
  const [left, right] = [grow(best.left.members, -best.sign), grow(best.right.members, best.sign)];
  return (x) => (best.goesLeft(x) ? left(x) : right(x));
}
