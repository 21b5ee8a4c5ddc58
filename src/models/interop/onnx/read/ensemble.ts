// Reads the trees of ONNX's TreeEnsembleClassifier and TreeEnsembleRegressor. Their attributes are parallel lists: one
// set with an element per node, and one with an element per contribution of a leaf to a score.
import { neighbour } from '../../foreign-trees.ts';
import type { Settings } from './file.ts';
import type { Leaf, Branch, Tree } from './columns.ts';

export const isLeaf = (node: Leaf | Branch): node is Leaf => node instanceof Map;

type Comparison = (value: number) => Pick<Branch, 'most' | 'only'> & { readonly swapped?: true };

/** Maps ONNX's comparisons to x ≤ `most` or x = `only`. `swapped` negates the test by swapping the children. */
const comparisons: Readonly<Record<string, Comparison>> = {
  BRANCH_LEQ: (value) => ({ most: value }),
  BRANCH_LT: (value) => ({ most: neighbour(value, -1) }),
  BRANCH_GT: (value) => ({ most: value, swapped: true }),
  BRANCH_GTE: (value) => ({ most: neighbour(value, -1), swapped: true }),
  BRANCH_EQ: (value) => ({ only: value }),
  BRANCH_NEQ: (value) => ({ only: value, swapped: true }),
};

/** Reads a list of numbers, which may instead be stored as a double-precision tensor. */
export const precise = (how: Settings, name: string) => {
  const plain = how.numbers(name);
  return plain.length > 0 ? plain : how.numbers(`${name}_as_tensor`);
};

/** `kind`: the prefix of the operator's leaf attributes. @throws RangeError if the nodes do not form trees */
export function treesIn(how: Settings, kind: 'class' | 'target'): readonly Tree[] {
  const [treeOf, idOf] = [how.numbers('nodes_treeids'), how.numbers('nodes_nodeids')];
  const list = (name: string) => how.numbers(`nodes_${name}`);
  const [modes, columns, values] = [
    how.texts('nodes_modes'),
    list('featureids'),
    precise(how, 'nodes_values'),
  ];
  const [yes, no] = [list('truenodeids'), list('falsenodeids')];
  const missing = list('missing_value_tracks_true');
  const key = (tree = 0, id = 0) => `${tree} ${id}`;
  const places = new Map(idOf.map((id, i) => [key(treeOf[i], id), i]));
  const leaves = new Map<string, Map<number, number>>();
  const [nodeIds, scores] = [how.numbers(`${kind}_nodeids`), how.numbers(`${kind}_ids`)];
  const weights = precise(how, `${kind}_weights`);
  how.numbers(`${kind}_treeids`).forEach((tree, i) => {
    const place = key(tree, nodeIds[i]);
    const leaf = leaves.get(place) ?? new Map<number, number>();
    leaf.set(scores[i] ?? 0, (leaf.get(scores[i] ?? 0) ?? 0) + (weights[i] ?? 0));
    leaves.set(place, leaf);
  });
  const open = (tree: number, id: number): Leaf | Branch => {
    const at = places.get(key(tree, id));
    if (at === undefined) throw new RangeError(`tree ${tree} has no node ${id}`);
    if (modes[at] === 'LEAF') return leaves.get(key(tree, id)) ?? new Map<number, number>();
    const comparison = comparisons[modes[at] ?? ''];
    if (comparison === undefined) throw new RangeError(`it has nodes of the kind ${modes[at]}`);
    const { swapped = false, ...own } = comparison(values[at] ?? 0);
    const ends = [yes[at] ?? 0, no[at] ?? 0] as const;
    return {
      ...own,
      column: columns[at] ?? 0,
      yes: ends[Number(swapped)]!,
      no: ends[1 - Number(swapped)]!,
      missingYes: (missing[at] === 1) !== swapped,
    };
  };
  const found = new Map<number, { readonly root: number; size: number }>();
  treeOf.forEach((tree, i) => {
    const own = found.get(tree);
    if (own === undefined) found.set(tree, { root: idOf[i] ?? 0, size: 1 });
    else own.size += 1;
  });
  return [...found].map(([tree, own]) => ({ ...own, open: (id) => open(tree, id) }));
}
