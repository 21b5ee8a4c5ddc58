// A decision tree by exhaustive search in float64, grown best first (Breiman et al. 1984).
import { sum } from './rounding.ts';

type Row = { readonly x: readonly number[]; readonly y: number; readonly w: number };

export type CartOptions = {
  readonly criterion: 'gini' | 'entropy' | 'squared_error' | 'poisson';
  readonly maxDepth?: number;
  readonly maxLeaves?: number;
  readonly minDecrease?: number;
  readonly minWeightFraction?: number;
  readonly minSplitRows?: number;
};

const weigh = (rows: readonly Row[], term = (_: Row) => 1) =>
  sum(rows.map((row) => row.w * term(row)));
const average = (rows: readonly Row[], term: (row: Row) => number) =>
  weigh(rows, term) / weigh(rows);

/** The impurity times the weight of the rows. Entropy is in bits; Poisson is half the deviance. */
export function measureImpurity(rows: readonly Row[], criterion: CartOptions['criterion']): number {
  const mean = average(rows, ({ y }) => y);
  if (criterion === 'squared_error') return weigh(rows, ({ y }) => (y - mean) ** 2);
  if (criterion === 'poisson') return weigh(rows, ({ y }) => y && y * Math.log(y / mean));
  const share = (row: Row) => average(rows, ({ y }) => Number(y === row.y));
  return weigh(rows, (row) => (criterion === 'gini' ? 1 - share(row) : -Math.log2(share(row))));
}

/** Returns the rows of each leaf. */
export function growCart(rows: readonly Row[], options: CartOptions): readonly (readonly Row[])[] {
  const { criterion, maxDepth = Infinity, maxLeaves = Infinity, minDecrease = 0 } = options;
  const minWeight = (options.minWeightFraction ?? 0) * weigh(rows);
  const canBeLeaf = (side: readonly Row[]) =>
    side.some(({ y }) => criterion !== 'poisson' || y > 0) && weigh(side) >= minWeight;
  const open = (members: readonly Row[], depth: number) => {
    const splits = rows[0]!.x.flatMap((_, j) =>
      [...new Set(members.map(({ x }) => x[j]!))].map((threshold) => {
        const sides = [true, false].map((isLeft) =>
          members.filter(({ x }) => x[j]! <= threshold === isLeft),
        );
        const isAllowed = sides.every(canBeLeaf);
        const after = isAllowed
          ? sum(sides.map((side) => measureImpurity(side, criterion)))
          : Infinity;
        return { sides, gain: measureImpurity(members, criterion) - after };
      }),
    );
    const [best] = splits.sort((a, b) => b.gain - a.gain);
    const canSplit = depth < maxDepth && members.length >= (options.minSplitRows ?? 2);
    const isUseful = canSplit && best!.gain > Math.max(1e-9, minDecrease * weigh(rows));
    return { members, depth, ...best!, gain: isUseful ? best!.gain : -1 };
  };
  const leaves = [open(rows, 0)];
  while (leaves.length < maxLeaves && leaves.sort((a, b) => b.gain - a.gain)[0]!.gain > 0) {
    const { sides, depth } = leaves.shift()!;
    leaves.push(...sides.map((side) => open(side, depth + 1)));
  }
  return leaves.map(({ members }) => members);
}
