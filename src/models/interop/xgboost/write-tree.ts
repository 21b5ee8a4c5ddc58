// Writes one tree in XGBoost's JSON, for write.ts.
//
// XGBoost takes only NaN for a missing value. Where a code such as −999 would not go the way of NaN, two more splits
// single it out. A node has one parent, so both subtrees are copied, without the splits that their rows cannot reach:
//
//   x < 3? ─yes─► A            x < 3? ─yes─► x < −999? ─yes─► A
//     └no, NaN─► B      ──►      └no, NaN─► B     └no─► x ≤ −999? ─yes─► B, for a missing x
//                                                           └no─► A
import { f32Max, floorToFloat, nextFloat } from '../../../base/floats.ts';
import { listCategories, type TreeView } from '../../trees/nodes.ts';
import type { JsonTree } from './json.ts';

/** What the model does with a column before its trees see it, and XGBoost does not. */
export type InputMaps = {
  /** A threshold in the unit of the input. */
  restoreThreshold(value: number, column: number): number;
  /** The number that replaces a missing value, or NaN. */
  getFill(column: number): number;
  /** The inputs that stand for a missing value, in ascending order. For categories, they follow all real ones. */
  listCodes(column: number): readonly number[];
};

type TreeSource = {
  readonly tree: TreeView;
  /** The gain and the weight of each node. */
  readonly notes: Float32Array;
  /** The factor of the leaves. */
  readonly share: number;
  readonly inputs: InputMaps;
};

/** `condition`: the value of a leaf, or the number below which a split goes left. `categories`: those that go right. */
type Node = Readonly<Record<'condition' | 'gain' | 'weight', number>> & {
  readonly split?: {
    readonly column: number;
    readonly missingLeft: boolean;
    readonly categories?: readonly number[];
    readonly children: readonly [() => Node, () => Node];
  };
};

/** The values of a column that reach a node: low ≤ x < high, and perhaps NaN. */
type Range = { readonly low: number; readonly high: number; readonly hasNaN: boolean };

/** The way to a node: the ranges of the columns that have codes, and the share of the node's weight that this copy has. */
type Path = { readonly ranges: Readonly<Record<number, Range>>; readonly factor: number };

const anyValue: Range = { low: -Infinity, high: Infinity, hasNaN: true };
const onlyMissing: Range = { low: 0, high: 0, hasNaN: true };

/** The share of the weight for a branch that few rows take. XGBoost's SHAP values divide by weights, so their products must stay above 0. */
const rareShare = 1 / 32;

const noParent = 2_147_483_647;

/** Rounds to the fewest digits that identify any f32. */
export const roundToF32Digits = (x: number): number => Number(Math.fround(x).toPrecision(9));

const narrowPath = ({ ranges, factor }: Path, column: number, range: Range, share = 1): Path => ({
  ranges: { ...ranges, [column]: range },
  factor: factor * share,
});

const getWeight = ({ notes }: TreeSource, node: number) => notes[2 * node + 1]!;

function readThreshold({ tree, inputs }: TreeSource, node: number): number {
  // An infinite threshold sends only missing values right. It is written as the largest f32.
  // Rounding a threshold up would move the rows that have that value.
  const threshold = floorToFloat(inputs.restoreThreshold(tree.value(node), tree.column(node)));
  return threshold < f32Max ? nextFloat(threshold, 1) : f32Max;
}

/** The categories that go to the model's left child. XGBoost needs one at least: none becomes one that does not occur. */
function listLeftCategories({ tree, inputs }: TreeSource, node: number, missingLeft: boolean) {
  const [set, codes] = [tree.set(node), inputs.listCodes(tree.column(node))];
  const real = listCategories(set).filter((category) => !codes.includes(category));
  const listed = missingLeft ? [...real, ...codes].sort((a, b) => a - b) : real;
  return listed.length > 0 ? listed : [Math.max(32 * set.length, (codes.at(-1) ?? 0) + 1)];
}

/** The subtree of `node`, which missing values do not reach, with branches that take the codes to its `sibling`. */
function divertCodes(
  source: TreeSource,
  way: Readonly<Record<'node' | 'sibling' | 'column', number>>,
  path: Path,
): Node {
  const { node, sibling, column } = way;
  const range = path.ranges[column]!;
  const code = source.inputs.listCodes(column).find((x) => x >= range.low && x < range.high);
  if (code === undefined) return readNode(source, node, path);
  const above = nextFloat(code, 1);
  const branch = (condition: number, share: number, ...children: [() => Node, () => Node]) => ({
    condition,
    gain: 0,
    weight: path.factor * share * getWeight(source, node),
    split: { column, missingLeft: true, children },
  });
  // Codes lie outside the real values, so most rows are between the code and the model's threshold.
  const upper = node < sibling ? 1 - rareShare : rareShare;
  const diverted = upper * rareShare * (getWeight(source, node) / getWeight(source, sibling) || 1);
  const paths = {
    below: narrowPath(path, column, { ...range, high: code }, 1 - upper),
    equal: narrowPath(path, column, onlyMissing, diverted),
    above: narrowPath(path, column, { ...range, low: above }, upper * (1 - rareShare)),
  };
  const fromCode = () =>
    branch(
      above,
      upper,
      () => readNode(source, sibling, paths.equal),
      () => divertCodes(source, way, paths.above),
    );
  return branch(code, 1, () => readNode(source, node, paths.below), fromCode);
}

function readNode(source: TreeSource, node: number, path: Path): Node {
  const { tree, notes, share, inputs } = source;
  const [column, child] = [tree.column(node), tree.child(node)];
  const totals = { gain: notes[2 * node]!, weight: path.factor * getWeight(source, node) };
  if (column < 0) return { ...totals, condition: share * tree.value(node) };
  const missingLeft = tree.goesLeft(node, inputs.getFill(column));
  const left = () => readNode(source, child, path);
  const right = () => readNode(source, child + 1, path);
  if (tree.has(node, 'category')) {
    // XGBoost sends listed categories right, and this library sends them left.
    const categories = listLeftCategories(source, node, missingLeft);
    const split = { column, categories, missingLeft: !missingLeft };
    return { ...totals, condition: 0, split: { ...split, children: [right, left] } };
  }
  const [condition, codes] = [readThreshold(source, node), inputs.listCodes(column)];
  const toSplit = (...children: [() => Node, () => Node]): Node => ({
    ...totals,
    condition,
    split: { column, missingLeft, children },
  });
  if (codes.length === 0) return toSplit(left, right);
  const { low, high, hasNaN } = path.ranges[column] ?? anyValue;
  const sides = [
    { low, high: Math.min(high, condition), hasNaN: hasNaN && missingLeft },
    { low: Math.max(low, condition), high, hasNaN: hasNaN && !missingLeft },
  ] as const;
  const missingSide = missingLeft ? 0 : 1;
  const hasMissing = hasNaN || codes.some((code) => code >= low && code < high);
  const unreached = sides.findIndex(
    (range, side) => range.low >= range.high && !(hasMissing && side === missingSide),
  );
  if (unreached >= 0) {
    const next = child + 1 - unreached;
    const factor = path.factor * (getWeight(source, node) / getWeight(source, next) || 1);
    return readNode(source, next, { ...path, factor });
  }
  const follow = (side: 0 | 1) => () => {
    const next = narrowPath(path, column, sides[side]);
    return side === missingSide
      ? readNode(source, child + side, next)
      : divertCodes(source, { node: child + side, sibling: child + missingSide, column }, next);
  };
  return toSplit(follow(0), follow(1));
}

/** Undefined if the tree would have more than `nodesMax` nodes. */
export function writeTree(
  source: TreeSource,
  { id, features, nodesMax }: Readonly<Record<'id' | 'features' | 'nodesMax', number>>,
): JsonTree | undefined {
  const nodes = [readNode(source, 0, { ranges: {}, factor: 1 })];
  const [parents, lefts]: [number[], number[]] = [[noParent], []];
  // XGBoost takes the node after the left child for the right one.
  for (let at = 0; at < nodes.length; at++) {
    const { split } = nodes[at]!;
    lefts.push(split ? nodes.length : -1);
    if (split === undefined) continue;
    for (const read of split.children) nodes.push(read());
    if (nodes.length > nodesMax) return undefined;
    parents.push(at, at);
  }
  const sets = nodes.flatMap(({ split }, at) => (split?.categories ? [at] : []));
  const right = sets.map((at) => nodes[at]!.split!.categories!);
  const conditions = nodes.map(({ condition }) => Math.min(roundToF32Digits(condition), f32Max));
  let from = 0;
  return {
    left_children: lefts,
    right_children: lefts.map((left) => (left < 0 ? -1 : left + 1)),
    parents,
    split_indices: nodes.map(({ split }) => split?.column ?? 0),
    split_conditions: conditions,
    split_type: nodes.map(({ split }) => Number(split?.categories !== undefined)),
    default_left: nodes.map(({ split }) => Number(split?.missingLeft ?? false)),
    loss_changes: nodes.map(({ gain }) => roundToF32Digits(gain)),
    sum_hessian: nodes.map(({ weight }) => roundToF32Digits(Math.min(weight, f32Max))),
    base_weights: conditions.map((value, at) => (lefts[at]! < 0 ? value : 0)),
    categories: right.flat(),
    categories_nodes: sets,
    categories_segments: right.map(({ length }) => (from += length) - length),
    categories_sizes: right.map(({ length }) => length),
    id,
    tree_param: {
      num_deleted: '0',
      num_feature: String(features),
      num_nodes: String(nodes.length),
      size_leaf_vector: '0',
    },
  };
}
