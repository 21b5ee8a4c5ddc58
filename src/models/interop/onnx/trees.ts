// Writes trees as one ONNX operator, which adds up their leaves. A split by a set of categories becomes a chain of
// nodes, each testing for one category:
//
//   in {a, b}?  ──►  = a? ─yes─► left
//                      └no─► = b? ─yes─► left
//                              └no─► right
//
// From version 1.21 on, ONNX Runtime merges neighbouring nodes of such chains if they test for integers up to 64,
// and then confuses leaves of different classes. So categories are written as numbers from `firstCode` on.
import { pushAll } from '../../../base/lists.ts';
import { SystemError, throwConfigError } from '../../../base/errors.ts';
import type { Encoding } from '../../trees/encodings.ts';
import { listCategories, listTrees, type TreeView } from '../../trees/nodes.ts';
import type { EncodedTrees } from '../../trees/one-row.ts';
import type { TreesMetadata } from '../../trees/stored.ts';
import { types, type Graph } from './graph.ts';

const firstCode = 100;

/** A node, with its fields named after the operator's attributes. */
type Node = {
  readonly tree: number;
  readonly id: number;
  readonly mode: 'BRANCH_LEQ' | 'BRANCH_EQ' | 'LEAF';
  readonly column: number;
  readonly value: number;
  readonly trueChild: number;
  readonly falseChild: number;
  /** True if missing values go where the comparison is true. */
  readonly missingTracksTrue: boolean;
};

/** Contribution of a leaf to a score. */
type LeafWeight = {
  readonly tree: number;
  readonly id: number;
  readonly to: number;
  readonly weight: number;
};

/** The chain of nodes for a split by categories. `next`: the first unused node id. */
function buildCategoryChain(
  split: TreeView,
  { tree, id, next, categories }: Readonly<Record<'tree' | 'id' | 'next' | 'categories', number>>,
): readonly Node[] {
  const child = split.child(id);
  const left = listCategories(split.set(id));
  const isLeft = new Set(left);
  const others = Array.from({ length: categories }, (_, code) => code).filter(
    (code) => !isLeft.has(code),
  );
  const testsLeft = categories === 0 || left.length <= others.length;
  // For an empty set the node tests for −1, which no category has.
  const tested = [...(testsLeft ? left : others)];
  if (tested.length === 0) tested.push(-1);
  const [trueChild, no] = testsLeft ? [child, child + 1] : [child + 1, child];
  return tested.map((value, i) => ({
    tree,
    id: i === 0 ? id : next + i - 1,
    mode: 'BRANCH_EQ',
    column: split.column(id),
    value,
    trueChild,
    falseChild: i + 1 === tested.length ? no : next + i,
    missingTracksTrue: split.has(id, 'missingLeft') === testsLeft,
  }));
}

function convertNodes(
  source: TreeView,
  tree: number,
  countCategories: (column: number) => number,
): readonly Node[] {
  const nodes: Node[] = [];
  let next = source.nodes;
  for (let id = 0; id < source.nodes; id++) {
    const column = source.column(id);
    if (source.has(id, 'zeroMissing')) {
      const rule = 'the trees come from LightGBM and treat 0 as missing, which ONNX cannot express';
      throw new SystemError('ERR_CONFIG', rule);
    }
    if (column < 0) {
      const leaf = {
        mode: 'LEAF',
        column: 0,
        value: 0,
        trueChild: 0,
        falseChild: 0,
        missingTracksTrue: false,
      } as const;
      nodes.push({ tree, id, ...leaf });
    } else if (source.has(id, 'category')) {
      const chain = buildCategoryChain(source, {
        tree,
        id,
        next,
        categories: countCategories(column),
      });
      next += chain.length - 1;
      pushAll(nodes, chain);
    } else {
      const [value, trueChild, missingTracksTrue] = [
        source.value(id),
        source.child(id),
        source.has(id, 'missingLeft'),
      ];
      nodes.push({
        tree,
        id,
        mode: 'BRANCH_LEQ',
        column,
        value,
        trueChild,
        falseChild: trueChild + 1,
        missingTracksTrue,
      });
    }
  }
  return nodes;
}

/** Contributions of a tree's leaves to the scores. */
const listLeafWeights = (source: TreeView, tree: number, outputs: number): readonly LeafWeight[] =>
  Array.from({ length: source.nodes }, (_, id) => id)
    .filter((id) => source.column(id) < 0)
    .flatMap((id) => {
      const contributions = source.votes(id) ?? [[tree % outputs, source.value(id)] as const];
      return contributions.map(([to, weight]) => ({ tree, id, to, weight }));
    });

/** Appends a column for each encoding to the rows: the bin of the row's category. */
function appendEncodings(graph: Graph, rows: string, encodings: readonly Encoding[]): string {
  if (encodings.length === 0) return rows;
  const { node, constant, sizes } = graph;
  const columns = encodings.map(({ column, bins }) => {
    const code = node('Gather', [rows, sizes([column])], { attributes: { axis: 1 } });
    const index = node('Where', [node('IsNaN', [code]), constant([bins.length - 1]), code]);
    return node('Gather', [constant(bins), graph.cast(index, types.long)]);
  });
  return node('Concat', [rows, ...columns], { attributes: { axis: 1 } });
}

/** Adds trees to a graph; returns the name of their per-row sums. `countCategories`: a column's category count. */
export function sumTrees(
  graph: Graph,
  features: string,
  {
    facts,
    values,
    countCategories,
    restorers,
  }: {
    readonly facts: TreesMetadata;
    readonly values: EncodedTrees;
    countCategories(column: number): number;
    /** If there are some, the features are float64: see `createThresholdRestorers`. */
    readonly restorers: ReadonlyMap<number, (value: number) => number>;
  },
): string {
  const { node, constant } = graph;
  const { encodings = [] } = values;
  const isDouble = restorers.size > 0;
  if (isDouble && encodings.length > 0)
    throwConfigError('ONNX export cannot combine float64 thresholds with target encoding');
  const rows = appendEncodings(graph, features, encodings);
  const outputs = facts.classes.length > 0 ? Math.max(1, facts.outputs) : 1;
  const trees = listTrees(values, facts.trees);
  const plain = trees.flatMap((source, tree) => convertNodes(source, tree, countCategories));
  const shifts = new Float32Array(facts.features + encodings.length);
  for (const { mode, column } of plain) if (mode === 'BRANCH_EQ') shifts[column] = firstCode;
  const addShifts = () =>
    node('Add', [rows, isDouble ? graph.doubles([...shifts]) : constant(shifts)]);
  const shifted = shifts.some(Boolean) ? addShifts() : rows;
  const nodes = plain.map((entry) => {
    const { mode, column, value } = entry;
    if (mode === 'LEAF') return entry;
    const restore = mode === 'BRANCH_LEQ' ? restorers.get(column) : undefined;
    const restored = restore ? restore(value) : value;
    // A shifted column has integers, and a fraction of its threshold might be rounded up.
    return { ...entry, value: shifts[column] ? Math.floor(restored) + firstCode : restored };
  });
  const thresholds = nodes.map(({ value }) => value);
  const leafWeights = trees.flatMap((source, tree) => listLeafWeights(source, tree, outputs));
  return node('TreeEnsembleRegressor', [shifted], {
    attributes: {
      n_targets: outputs,
      post_transform: 'NONE',
      nodes_treeids: nodes.map(({ tree }) => tree),
      nodes_nodeids: nodes.map(({ id }) => id),
      nodes_modes: nodes.map(({ mode }) => mode),
      nodes_featureids: nodes.map(({ column }) => column),
      ...(isDouble
        ? { nodes_values_as_tensor: Float64Array.from(thresholds) }
        : { nodes_values: Float32Array.from(thresholds) }),
      nodes_truenodeids: nodes.map(({ trueChild }) => trueChild),
      nodes_falsenodeids: nodes.map(({ falseChild }) => falseChild),
      nodes_missing_value_tracks_true: nodes.map(({ missingTracksTrue }) =>
        Number(missingTracksTrue),
      ),
      target_treeids: leafWeights.map(({ tree }) => tree),
      target_nodeids: leafWeights.map(({ id }) => id),
      target_ids: leafWeights.map(({ to }) => to),
      target_weights: Float32Array.from(leafWeights, ({ weight }) => weight),
    },
  });
}
