// Reads the trees of ONNX's TreeEnsembleClassifier and TreeEnsembleRegressor. Their attributes are parallel lists: one
// set with an element per node, and one with an element per contribution of a leaf to a score.
import { isMap } from '../../../../base/built-ins.ts';
import { nextFloat } from '../../foreign-trees.ts';
import type { Attributes } from './file.ts';
import type { Leaf, Branch, Tree } from './columns.ts';

export const isLeaf = (node: Leaf | Branch): node is Leaf => isMap(node);

type Comparison = (value: number) => Pick<Branch, 'most' | 'only'> & { readonly swapped?: true };

/** Maps ONNX's comparisons to x ≤ `most` or x = `only`. `swapped` negates the test by swapping the children. */
const comparisons: Readonly<Record<string, Comparison>> = {
  BRANCH_LEQ: (value) => ({ most: value }),
  BRANCH_LT: (value) => ({ most: nextFloat(value, -1) }),
  BRANCH_GT: (value) => ({ most: value, swapped: true }),
  BRANCH_GTE: (value) => ({ most: nextFloat(value, -1), swapped: true }),
  BRANCH_EQ: (value) => ({ only: value }),
  BRANCH_NEQ: (value) => ({ only: value, swapped: true }),
};

/** Reads a list of numbers, which may instead be stored as a double-precision tensor. */
export const readPreciseNumbers = (attributes: Attributes, name: string) => {
  const plain = attributes.numbers(name);
  return plain.length > 0 ? plain : attributes.numbers(`${name}_as_tensor`);
};

/** `kind`: the prefix of the operator's leaf attributes. @throws RangeError if the nodes do not form trees */
export function readOnnxTrees(attributes: Attributes, kind: 'class' | 'target'): readonly Tree[] {
  const [treeIds, ids] = [attributes.numbers('nodes_treeids'), attributes.numbers('nodes_nodeids')];
  const list = (name: string) => attributes.numbers(`nodes_${name}`);
  const [modes, columns, values] = [
    attributes.texts('nodes_modes'),
    list('featureids'),
    readPreciseNumbers(attributes, 'nodes_values'),
  ];
  const [yes, no] = [list('truenodeids'), list('falsenodeids')];
  const missing = list('missing_value_tracks_true');
  const key = (tree = 0, id = 0) => `${tree} ${id}`;
  const indexByKey = new Map(ids.map((id, i) => [key(treeIds[i], id), i]));
  const leaves = new Map<string, Map<number, number>>();
  const [nodeIds, scores] = [
    attributes.numbers(`${kind}_nodeids`),
    attributes.numbers(`${kind}_ids`),
  ];
  const weights = readPreciseNumbers(attributes, `${kind}_weights`);
  attributes.numbers(`${kind}_treeids`).forEach((tree, i) => {
    const leafKey = key(tree, nodeIds[i]);
    const leaf = leaves.get(leafKey) ?? new Map<number, number>();
    leaf.set(scores[i] ?? 0, (leaf.get(scores[i] ?? 0) ?? 0) + (weights[i] ?? 0));
    leaves.set(leafKey, leaf);
  });
  const open = (tree: number, id: number): Leaf | Branch => {
    const at = indexByKey.get(key(tree, id));
    if (at === undefined) throw new RangeError(`tree ${tree} has no node ${id}`);
    if (modes[at] === 'LEAF') return leaves.get(key(tree, id)) ?? new Map<number, number>();
    const comparison = comparisons[modes[at] ?? ''];
    if (comparison === undefined) throw new RangeError(`it has nodes of type ${modes[at]}`);
    const { swapped = false, ...condition } = comparison(values[at] ?? 0);
    const children = [yes[at] ?? 0, no[at] ?? 0] as const;
    return {
      ...condition,
      column: columns[at] ?? 0,
      yes: children[Number(swapped)]!,
      no: children[1 - Number(swapped)]!,
      missingYes: (missing[at] === 1) !== swapped,
    };
  };
  const byTree = new Map<number, { readonly root: number; size: number }>();
  treeIds.forEach((tree, i) => {
    const entry = byTree.get(tree);
    if (entry === undefined) byTree.set(tree, { root: ids[i] ?? 0, size: 1 });
    else entry.size += 1;
  });
  return [...byTree].map(([tree, entry]) => ({ ...entry, readNode: (id) => open(tree, id) }));
}
