// Reads the trees of ONNX's TreeEnsembleClassifier and TreeEnsembleRegressor, and of TreeEnsemble, which replaces them in
// opset 5. Their attributes are parallel lists: one set with an element per node, and one with an element per contribution
// of a leaf to a score.
import { isMap } from '../../../../base/built-ins.ts';
import type { Attributes } from './file.ts';
import type { Leaf, Branch, Tree } from './columns.ts';

export const isLeaf = (node: Leaf | Branch): node is Leaf => isMap(node);

/** ONNX's comparisons, in the order of their numbers in opset 5. */
const modeNames = ['LEQ', 'LT', 'GTE', 'GT', 'EQ', 'NEQ', 'MEMBER'].map((mode) => `BRANCH_${mode}`);

type StoredBranch = Pick<Branch, 'column' | 'yes' | 'no' | 'missingYes'> & {
  readonly mode: string | undefined;
  /** The threshold, or the members of a set. */
  readonly values: readonly number[];
};

/** A comparison that a `Branch` lacks becomes its opposite, with the children swapped. @throws RangeError */
function toBranch({ mode = '', values, ...node }: StoredBranch): Branch {
  if (!modeNames.includes(mode)) throw new RangeError(`it has nodes of type ${mode}`);
  const condition = /_[LG]/.test(mode)
    ? { most: values[0]!, isStrict: /_(LT|GTE)$/.test(mode) }
    : { only: values };
  if (!/_[GN]/.test(mode)) return { ...node, ...condition };
  // NaN differs from every number.
  const missingYes = !node.missingYes && mode !== 'BRANCH_NEQ';
  return { ...node, ...condition, yes: node.no, no: node.yes, missingYes };
}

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
    return toBranch({
      mode: modes[at],
      values: [values[at] ?? 0],
      column: columns[at] ?? 0,
      yes: yes[at] ?? 0,
      no: no[at] ?? 0,
      missingYes: missing[at] === 1,
    });
  };
  const byTree = new Map<number, { readonly root: number; size: number }>();
  treeIds.forEach((tree, i) => {
    const entry = byTree.get(tree);
    if (entry === undefined) byTree.set(tree, { root: ids[i] ?? 0, size: 1 });
    else entry.size += 1;
  });
  return [...byTree].map(([tree, entry]) => ({ ...entry, readNode: (id) => open(tree, id) }));
}

/** The trees of TreeEnsemble. It numbers leaves apart from splits: leaf i becomes node −1 − i. */
export function readTreeEnsemble({ numbers }: Attributes): readonly Tree[] {
  const [modes, columns, splits, missing] = [
    'modes',
    'featureids',
    'splits',
    'missing_value_tracks_true',
  ].map((name) => numbers(`nodes_${name}`));
  const [yes, no] = ['true', 'false'].map((side) => {
    const areLeaves = numbers(`nodes_${side}leafs`);
    return numbers(`nodes_${side}nodeids`).map((id, at) => (areLeaves[at] ? -1 - id : id));
  });
  const [scores, weights, members] = ['leaf_targetids', 'leaf_weights', 'membership_values'].map(
    numbers,
  );
  // The sets follow each other in the order of their nodes, and NaN ends each.
  let next = 0;
  const branches = modes!.map((code, at) => {
    const mode = modeNames[code] ?? String(code);
    const values = mode === 'BRANCH_MEMBER' ? [] : [splits![at] ?? 0];
    while (mode === 'BRANCH_MEMBER' && !Number.isNaN(members![next++] ?? NaN))
      values.push(members![next - 1]!);
    const children = { yes: yes![at] ?? 0, no: no![at] ?? 0, missingYes: missing![at] === 1 };
    return toBranch({ mode, values, column: columns![at] ?? 0, ...children });
  });
  const leaves = weights!.map((weight, at): Leaf => new Map([[scores![at] ?? 0, weight]]));
  const readNode = (id: number) => {
    const node = id < 0 ? leaves[-1 - id] : branches[id];
    if (node === undefined) throw new RangeError(`its trees have no node ${id}`);
    return node;
  };
  return numbers('tree_roots').map((root) => ({ root, size: 2 * branches.length + 1, readNode }));
}
