// Contributions of columns to one prediction: Shapley values (Lundberg, Erion and Lee 2018). Unknown columns of a row
// are averaged over the tree's training rows, using the node weights. The contributions and the mean add up to the
// prediction.
//
// On the path to a leaf, the splits by a column k pass the share z_k of the training rows if the column is unknown;
// if it is known, they pass this row (o_k = 1) or not (o_k = 0). If every column is known with probability q, the
// leaf contributes value · Π_k f_k with f_k = q o_k + (1 − q) z_k, and
//
//   φ_j = ∫ value · (o_j − z_j) · Π_{k ≠ j} f_k dq,   q from 0 to 1
//
// The integrand is a polynomial in q, so a few points give it exactly, and all leaves below a split are added up
// together: the time grows with the number of nodes, not with the squares of their depths (as in Yu et al. 2022).
import { childShare, type ScoreTrees, type WeightedTree } from './trees.ts';

/** Points and weights of Gauss-Legendre quadrature: n points integrate degree 2n − 1 from 0 to 1 exactly. */
type QuadratureRule = { readonly points: Float64Array; readonly weights: Float64Array };

/** The root of the n-th Legendre polynomial near x, and its slope there. */
function findLegendreRoot(n: number, near: number): readonly [x: number, slope: number] {
  let [x, slope] = [near, 1];
  for (let i = 0; i < 20; i++) {
    let [before, current] = [1, x];
    for (let k = 2; k <= n; k++) {
      [before, current] = [current, ((2 * k - 1) * x * current - (k - 1) * before) / k];
    }
    slope = (n * (x * current - before)) / (x * x - 1);
    const step = current / slope;
    x -= step;
    if (Math.abs(step) < 1e-15) break;
  }
  return [x, slope];
}

function gaussLegendre(n: number): QuadratureRule {
  const roots = Array.from({ length: n }, (_, i) =>
    findLegendreRoot(n, Math.cos((Math.PI * (i + 0.75)) / (n + 0.5))),
  );
  return {
    points: Float64Array.from(roots, ([x]) => (1 + x) / 2),
    weights: Float64Array.from(roots, ([x, slope]) => 1 / ((1 - x * x) * slope * slope)),
  };
}

/** A path's splits on column k. `one` (o_k): 1 if this row passes. `zero` (z_k): share of training rows that pass. */
type Gate = { readonly one: number; readonly zero: number };
const openGate: Gate = { one: 1, zero: 1 };

type Walk = QuadratureRule & {
  readonly tree: WeightedTree;
  readonly row: ArrayLike<number>;
  readonly gates: Map<number, Gate>;
  /** Indexed by depth, then by quadrature point. `products`: product of all f_k. `sums`: sum over the leaves below. */
  readonly products: Float64Array[];
  readonly sums: Float64Array[];
  add(column: number, x: number): void;
};

function visit(walk: Walk, node: number, depth: number): Float64Array {
  const { tree, row, points, weights, gates, products, sums } = walk;
  const product = products[depth]!;
  const below = (sums[depth] ??= new Float64Array(points.length));
  const column = tree.column(node);
  if (column < 0) {
    const value = tree.value(node);
    for (let i = 0; i < points.length; i++) below[i] = value * product[i]!;
    return below;
  }
  below.fill(0);
  const before = gates.get(column) ?? openGate;
  const left = tree.child(node);
  const chosen = tree.goesLeft(node, row[column]!) ? left : left + 1;
  const next = (products[depth + 1] ??= new Float64Array(points.length));
  for (const child of [left, left + 1]) {
    const one = child === chosen ? before.one : 0;
    const zero = before.zero * childShare(tree, child, node);
    // Skip this subtree: its leaves have weight 0, whether the column is known or not.
    if (one === 0 && zero === 0) continue;
    const passShare = (gate: Gate, q: number) => q * gate.one + (1 - q) * gate.zero;
    const now = { one, zero };
    for (let i = 0; i < points.length; i++) {
      next[i] = (product[i]! * passShare(now, points[i]!)) / passShare(before, points[i]!);
    }
    gates.set(column, now);
    const childSums = visit(walk, child, depth + 1);
    let contribution = 0;
    for (let i = 0; i < points.length; i++) {
      const q = points[i]!;
      // An earlier split on the same column has already counted these leaves, so subtract its term.
      const counted = (before.one - before.zero) / passShare(before, q);
      contribution += weights[i]! * childSums[i]! * ((one - zero) / passShare(now, q) - counted);
      below[i]! += childSums[i]!;
    }
    walk.add(column, contribution);
  }
  gates.set(column, before);
  return below;
}

/** The mean of a tree over the rows that it was grown on. */
export function treeMean(tree: WeightedTree, node = 0): number {
  if (tree.column(node) < 0) return tree.value(node);
  const child = tree.child(node);
  const share = childShare(tree, child, node);
  return share * treeMean(tree, child) + (1 - share) * treeMean(tree, child + 1);
}

/** Largest number of columns on a path to a leaf. */
function maxPathColumns(tree: WeightedTree): number {
  const depths = new Int32Array(tree.nodes);
  const columns = new Set<number>();
  let maxDepth = 0;
  // Children have larger numbers than their parent.
  for (let node = 0; node < tree.nodes; node++) {
    const column = tree.column(node);
    if (column < 0) continue;
    columns.add(column);
    const child = tree.child(node);
    const depth = depths[node]! + 1;
    depths[child] = depth;
    depths[child + 1] = depth;
    maxDepth = Math.max(maxDepth, depth);
  }
  return Math.min(maxDepth, columns.size);
}

type Prepared = { readonly mean: number; readonly rule: QuadratureRule };
const prepared = new WeakMap<WeightedTree, Prepared>();

/** Prepares the parts that do not depend on the row. */
function prepare(tree: WeightedTree): Prepared {
  const cached = prepared.get(tree);
  if (cached !== undefined) return cached;
  const points = Math.max(1, Math.ceil(maxPathColumns(tree) / 2));
  const entry = { mean: treeMean(tree), rule: gaussLegendre(points) };
  prepared.set(tree, entry);
  return entry;
}

/** Each column's contribution to the difference from the mean. */
export function computeShapValues({ trees, offset }: ScoreTrees, row: ArrayLike<number>) {
  const columns = new Map<number, number>();
  const add = (column: number, x: number) => columns.set(column, (columns.get(column) ?? 0) + x);
  let mean = offset;
  for (const tree of trees) {
    const { mean: treeMean, rule } = prepare(tree);
    mean += treeMean;
    const products = [new Float64Array(rule.points.length).fill(1)];
    visit({ ...rule, tree, row, gates: new Map(), products, sums: [], add }, 0, 0);
  }
  return { mean, columns };
}
