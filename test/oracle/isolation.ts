// Isolation forests in float64, from the definitions of Liu, Ting and Zhou (2008).
import type { Prng } from '../../src/base/prng.ts';

type Point = readonly number[];

/** c(n), with the paper's estimate of the harmonic number. */
export function averagePathLength(n: number): number {
  if (n < 3) return n === 2 ? 1 : 0;
  return 2 * (Math.log(n - 1) + 0.5772156649015329) - (2 * (n - 1)) / n;
}

/** Grows a tree, and returns the function that gives the path length of a point. */
function growTree(rows: readonly Point[], levels: number, prng: Prng): (x: Point) => number {
  const ranges = rows[0]!.map((_, j) => {
    const values = rows.map((row) => row[j]!);
    return { j, low: Math.min(...values), high: Math.max(...values) };
  });
  const varying = ranges.filter(({ low, high }) => low < high);
  if (levels === 0 || varying.length === 0) return () => averagePathLength(rows.length);
  const { j, low, high } = varying[prng.below(varying.length)]!;
  const threshold = low + prng.uniform() * (high - low);
  const [left, right] = [true, false].map((isLeft) => {
    const side = rows.filter((row) => row[j]! <= threshold === isLeft);
    return growTree(side, levels - 1, prng);
  });
  return (x) => 1 + (x[j]! <= threshold ? left! : right!)(x);
}

function draw<T>(items: readonly T[], count: number, replaces: boolean, prng: Prng): T[] {
  const rest = [...items];
  return Array.from({ length: count }, () => {
    const i = prng.below(rest.length);
    return replaces ? rest[i]! : rest.splice(i, 1)[0]!;
  });
}

export type ForestOptions = Readonly<Record<'trees' | 'samples' | 'features', number>> & {
  readonly bootstrap: boolean;
};

/** The mean and the standard deviation of each row's path length, over the trees of a forest. */
export function measurePathLengths(rows: readonly Point[], options: ForestOptions, prng: Prng) {
  const { trees, samples, features, bootstrap } = options;
  const sums = rows.map(() => ({ sum: 0, squares: 0 }));
  for (let t = 0; t < trees; t++) {
    const columns = draw([...rows[0]!.keys()], features, false, prng);
    const points = rows.map((row) => columns.map((j) => row[j]!));
    const levels = Math.ceil(Math.log2(samples));
    const tree = growTree(draw(points, samples, bootstrap, prng), levels, prng);
    points.forEach((x, i) => {
      sums[i]!.sum += tree(x);
      sums[i]!.squares += tree(x) ** 2;
    });
  }
  return sums.map(({ sum, squares }) => ({
    mean: sum / trees,
    deviation: Math.sqrt(squares / trees - (sum / trees) ** 2),
  }));
}

/** The rows that reach each leaf of a stored tree, and the leaf's depth. `visit` sees the values at each split. */
export function listLeaves(
  tree: { readonly nodes: Int32Array; readonly words: Int32Array },
  rows: readonly Point[],
  visit?: (split: { node: number; values: number[]; goesLeft(x: number): boolean }) => void,
) {
  const { nodes, words } = tree;
  const floats = new Float32Array(Int32Array.from(nodes).buffer);
  type Leaf = { value: number; depth: number; members: readonly number[] };
  function descend(node: number, depth: number, members: readonly number[]): Leaf[] {
    const [column = 0, set = 0, child = 0, flags = 0] = nodes.subarray(4 * node);
    const value = floats[4 * node + 1]!;
    if (column < 0) return [{ value, depth, members }];
    const goesLeft = (x: number) => {
      if (Number.isNaN(x)) return (flags & 1) === 1;
      return flags & 2 ? ((words[set + (x >> 5)]! >>> (x % 32)) & 1) === 1 : x <= value;
    };
    visit?.({ node, values: members.map((i) => rows[i]![column]!), goesLeft });
    return [true, false].flatMap((isLeft, side) => {
      const part = members.filter((i) => goesLeft(rows[i]![column]!) === isLeft);
      return descend(child + side, depth + 1, part);
    });
  }
  return descend(0, 0, [...rows.keys()]);
}
