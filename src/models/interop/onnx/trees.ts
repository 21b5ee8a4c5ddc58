// Writes trees as one ONNX operator, which adds up their leaves. A split by a set of categories becomes a chain of
// nodes, each testing for one category:
//
//   in {a, b}?  ──►  = a? ─yes─► left
//                      └no─► = b? ─yes─► left
//                              └no─► right
//
// From version 1.21 on, ONNX Runtime merges neighbouring nodes of such chains if they test for integers up to 64,
// and then confuses leaves of different classes. So categories are written as numbers from `firstCode` on.
import { SystemError } from '../../../base/errors.ts';
import { categoriesIn, treesIn, type Nodes } from '../../trees/nodes.ts';
import type { TreeValues } from '../../trees/one-row.ts';
import type { TreesFacts } from '../../trees/stored.ts';
import type { Graph } from './graph.ts';

const firstCode = 100;

/** A node, with its fields named after the operator's attributes. */
type Node = {
  readonly tree: number;
  readonly id: number;
  readonly mode: 'BRANCH_LEQ' | 'BRANCH_EQ' | 'LEAF';
  readonly column: number;
  readonly value: number;
  readonly yes: number;
  readonly no: number;
  /** True if missing values go where the comparison is true. */
  readonly missingYes: boolean;
};

/** Contribution of a leaf to a score. */
type Share = {
  readonly tree: number;
  readonly id: number;
  readonly to: number;
  readonly weight: number;
};

/** The chain of nodes for a split by categories. `next`: the first unused node id. */
function chainOf(
  split: Nodes,
  { tree, id, next, categories }: Readonly<Record<'tree' | 'id' | 'next' | 'categories', number>>,
): readonly Node[] {
  const child = split.child(id);
  const left = categoriesIn(split.set(id));
  const isLeft = new Set(left);
  const others = Array.from({ length: categories }, (_, code) => code).filter(
    (code) => !isLeft.has(code),
  );
  const asksLeft = categories === 0 || left.length <= others.length;
  // For an empty set the node tests for −1, which no category has.
  const asked = [...(asksLeft ? left : others)];
  if (asked.length === 0) asked.push(-1);
  const [yes, no] = asksLeft ? [child, child + 1] : [child + 1, child];
  return asked.map((value, i) => ({
    tree,
    id: i === 0 ? id : next + i - 1,
    mode: 'BRANCH_EQ',
    column: split.column(id),
    value,
    yes,
    no: i + 1 === asked.length ? no : next + i,
    missingYes: split.has(id, 'missingLeft') === asksLeft,
  }));
}

function nodesOf(
  own: Nodes,
  tree: number,
  categoriesOf: (column: number) => number,
): readonly Node[] {
  const nodes: Node[] = [];
  let next = own.nodes;
  for (let id = 0; id < own.nodes; id++) {
    const column = own.column(id);
    if (own.has(id, 'zeroMissing')) {
      const rule = 'the trees come from LightGBM and treat 0 as missing, which ONNX cannot say';
      throw new SystemError('ERR_CONFIG', rule);
    }
    if (column < 0) {
      const leaf = { mode: 'LEAF', column: 0, value: 0, yes: 0, no: 0, missingYes: false } as const;
      nodes.push({ tree, id, ...leaf });
    } else if (own.has(id, 'category')) {
      const chain = chainOf(own, { tree, id, next, categories: categoriesOf(column) });
      next += chain.length - 1;
      nodes.push(...chain);
    } else {
      const [value, yes, missingYes] = [own.value(id), own.child(id), own.has(id, 'missingLeft')];
      nodes.push({ tree, id, mode: 'BRANCH_LEQ', column, value, yes, no: yes + 1, missingYes });
    }
  }
  return nodes;
}

/** Contributions of a tree's leaves to the scores. */
const sharesOf = (own: Nodes, tree: number, outputs: number): readonly Share[] =>
  Array.from({ length: own.nodes }, (_, id) => id)
    .filter((id) => own.column(id) < 0)
    .flatMap((id) => {
      const adds = own.votes(id) ?? [[tree % outputs, own.value(id)] as const];
      return adds.map(([to, weight]) => ({ tree, id, to, weight }));
    });

/** Adds trees to a graph; returns the name of their per-row sums. `categoriesOf`: a column's category count. */
export function sumTrees(
  { node, constant }: Graph,
  rows: string,
  {
    facts,
    values,
    categoriesOf,
  }: {
    readonly facts: TreesFacts;
    readonly values: TreeValues;
    categoriesOf(column: number): number;
  },
): string {
  const outputs = facts.classes.length > 0 ? Math.max(1, facts.outputs) : 1;
  const trees = treesIn(values, facts.trees);
  const plain = trees.flatMap((own, tree) => nodesOf(own, tree, categoriesOf));
  const shifts = new Float32Array(facts.features);
  for (const { mode, column } of plain) if (mode === 'BRANCH_EQ') shifts[column] = firstCode;
  const shifted = shifts.some(Boolean) ? node('Add', [rows, constant(shifts)]) : rows;
  const nodes = plain.map((own) =>
    own.mode === 'LEAF' ? own : { ...own, value: own.value + shifts[own.column]! },
  );
  const shares = trees.flatMap((own, tree) => sharesOf(own, tree, outputs));
  return node('TreeEnsembleRegressor', [shifted], {
    how: {
      n_targets: outputs,
      post_transform: 'NONE',
      nodes_treeids: nodes.map(({ tree }) => tree),
      nodes_nodeids: nodes.map(({ id }) => id),
      nodes_modes: nodes.map(({ mode }) => mode),
      nodes_featureids: nodes.map(({ column }) => column),
      nodes_values: Float32Array.from(nodes, ({ value }) => value),
      nodes_truenodeids: nodes.map(({ yes }) => yes),
      nodes_falsenodeids: nodes.map(({ no }) => no),
      nodes_missing_value_tracks_true: nodes.map(({ missingYes }) => Number(missingYes)),
      target_treeids: shares.map(({ tree }) => tree),
      target_nodeids: shares.map(({ id }) => id),
      target_ids: shares.map(({ to }) => to),
      target_weights: Float32Array.from(shares, ({ weight }) => weight),
    },
  });
}
