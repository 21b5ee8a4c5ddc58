// Converts an ONNX tree ensemble to this library's nodes. Operations after the trees are folded into the leaves, and
// operations before them into the thresholds.
import { pushAll } from '../../../../base/lists.ts';
import { throwConfigError } from '../../../../base/errors.ts';
import type { FeatureColumn } from '../../../../engine/dataset/schema.ts';
import { collectTrees, type ForeignTree } from '../../foreign-trees.ts';
import { findBoundary } from '../../inputs.ts';
import {
  soleSource,
  widenIntegers,
  type Column,
  type Source,
  type Branch,
  type Ensemble,
  type Leaf,
  type Tree,
} from './columns.ts';
import { isLeaf } from './ensemble.ts';
import type { Columns } from './schema.ts';

/** The ensemble of trees from which all scores come; undefined if there is none. */
export function findEnsemble(scores: readonly Column[]): Ensemble | undefined {
  const sources = scores.flatMap(({ terms }) => [...terms.keys()]);
  const ensembles = new Set(
    sources.map((one) => (one.kind === 'trees' ? one.ensemble : undefined)),
  );
  if (ensembles.size > 1) return throwConfigError('it adds up several models');
  return [...ensembles][0];
}

function leafContributions(leaf: Leaf, scores: readonly Column[]): readonly number[] {
  return scores.map(({ terms }) => {
    let sum = 0;
    for (const [source, weight] of terms) {
      if (source.kind === 'trees') sum += weight * (leaf.get(source.score) ?? 0);
    }
    return sum;
  });
}

type Split = {
  readonly column: number;
  readonly left: number | readonly number[];
  readonly missingLeft: boolean;
  readonly children: readonly [number, number];
};

/**
 * Merges a chain of nodes into one split by a set of categories. Each node of the chain tests for one category, and
 * all have the same "yes" child.
 */
function mergeChain(branch: Branch & { readonly only: readonly number[] }, { readNode }: Tree) {
  const codes = [...branch.only];
  let { no } = branch;
  for (let next = readNode(no); !isLeaf(next) && next.only !== undefined; next = readNode(no)) {
    const { column, yes, missingYes } = next;
    const isSame = column === branch.column && yes === branch.yes;
    if (!isSame || missingYes !== branch.missingYes) break;
    pushAll(codes, next.only);
    ({ no } = next);
  }
  return { codes, no };
}

/** Converts a comparison to a split by a column of the table; returns a node id if all rows go to that child. */
function convertSplit(
  branch: Branch,
  {
    tree,
    column,
    columns,
  }: { readonly tree: Tree; readonly column: Column; readonly columns: Columns },
): Split | number {
  const { yes, no, most = NaN, only, isStrict } = branch;
  const passes = (x: number) => (only ? only.includes(x) : isStrict ? x < most : x <= most);
  const [source, weight] = soleSource(column) ?? [];
  if (source === undefined || weight === undefined) {
    if (column.terms.size > 0) return throwConfigError('its trees compare sums of columns');
    return passes(column.intercept) ? yes : no;
  }
  const at = columns.findFeature(source);
  const { compute = (x: number) => weight * x + column.intercept } =
    widenIntegers(column.arithmetic) ?? {};
  if (source.kind === 'category' || source.kind === 'gap') {
    const [isIn, isOut] = [passes(compute(1)), passes(compute(0))];
    if (source.kind === 'gap' || source.text === undefined) {
      return throwConfigError('its trees split on whether a value is missing');
    }
    if (isIn === isOut) return isIn ? yes : no;
    const children = isIn ? ([yes, no] as const) : ([no, yes] as const);
    return {
      column: at,
      left: [columns.findCode(source.input, source.text)],
      missingLeft: false,
      children,
    };
  }
  // A missing value takes the way of the number that the file imputes.
  const fill = source.kind === 'number' ? source.fill : undefined;
  const missingLeft = fill === undefined ? branch.missingYes : passes(compute(fill));
  if (only !== undefined) {
    const { codes, no: last } = mergeChain({ ...branch, only }, tree);
    // A set takes 2.5 for 2.
    const isWhole =
      source.kind === 'number' &&
      source.isInteger &&
      column.intercept === 0 &&
      codes.every((code) => Number.isInteger(code) && code >= 0 && code < 2 ** 24);
    if ((source.kind !== 'code' && !isWhole) || weight !== 1)
      return throwConfigError('its trees test numbers for equality');
    // −1 stands for an empty set, as no category has this number.
    const left = codes.map((code) => code - column.intercept).filter((code) => code >= 0);
    return { column: at, left, missingLeft, children: [yes, last] };
  }
  const left = findBoundary(
    (x) => passes(compute(x)) === weight > 0,
    (most - column.intercept) / weight,
    columns.precise.has(at) ? Number : Math.fround,
  );
  if (weight > 0) return { column: at, left, missingLeft, children: [yes, no] };
  return { column: at, left, missingLeft: !missingLeft, children: [no, yes] };
}

/** Counts the leaves below a node. This stands in for the number of training rows, which the file lacks. */
function leafCounts({ readNode }: Tree): (node: number) => number {
  const counts = new Map<number, number>();
  const count = (id: number): number => {
    const known = counts.get(id);
    if (known !== undefined) return known;
    const node = readNode(id);
    const total = isLeaf(node) ? 1 : count(node.yes) + count(node.no);
    counts.set(id, total);
    return total;
  };
  return count;
}

/**
 * Converts an ensemble. `convertLeaf`: returns the value of a leaf in tree number `tree`, from what the leaf adds to each
 * score. @throws RangeError if the nodes do not form trees
 */
export function convertTrees(
  { columns: inputs, trees }: Ensemble,
  {
    scores,
    columns,
    convertLeaf,
  }: {
    readonly scores: readonly Column[];
    readonly columns: Columns;
    convertLeaf(
      contributions: readonly number[],
      tree: number,
    ): { readonly value: number } | { readonly shares: ReadonlyMap<number, number> };
  },
) {
  const converted = trees.map((tree, number): ForeignTree<number> => {
    const countLeaves = leafCounts(tree);
    return {
      root: tree.root,
      size: tree.size,
      readNode(id) {
        const notes = { gain: 0, weight: countLeaves(id) };
        let node = tree.readNode(id);
        while (!isLeaf(node)) {
          const column =
            inputs[node.column] ?? throwConfigError(`its trees refer to column ${node.column}`);
          const split = convertSplit(node, { tree, column, columns });
          if (typeof split !== 'number') return { ...notes, split };
          node = tree.readNode(split);
        }
        return { ...notes, ...convertLeaf(leafContributions(node, scores), number) };
      },
    };
  });
  const { values, thresholds } = collectTrees(converted, (column) => columns.precise.has(column));
  const features = columns.schema.features.map((feature): FeatureColumn => {
    if (feature.kind !== 'number' || feature.offset !== undefined) return feature;
    const { mean: _, ...unfilled } = feature;
    return { ...unfilled, thresholds: thresholds.get(feature.to) ?? [] };
  });
  return { values, schema: { ...columns.schema, features } };
}

/** Sources of the columns that an ensemble compares. */
export function comparedSources({ columns, trees }: Ensemble): ReadonlySet<Source> {
  const sources = new Set<Source>();
  for (const { root, readNode } of trees) {
    const stack = [root];
    const seen = new Set<number>();
    for (let id = stack.pop(); id !== undefined; id = stack.pop()) {
      const node = readNode(id);
      if (isLeaf(node) || seen.has(id)) continue;
      seen.add(id);
      for (const source of columns[node.column]?.terms.keys() ?? []) sources.add(source);
      stack.push(node.yes, node.no);
    }
  }
  return sources;
}
