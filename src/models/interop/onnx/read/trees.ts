// Converts an ONNX tree ensemble to this library's nodes. Operations after the trees are folded into the leaves, and
// operations before them into the thresholds.
import { throwConfigError } from '../../../../base/errors.ts';
import { collectTrees, floorToFloat, nextFloat, type ForeignTree } from '../../foreign-trees.ts';
import {
  soleSource,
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
function mergeChain(branch: Branch & { readonly only: number }, { readNode }: Tree) {
  const codes = [branch.only];
  let { no } = branch;
  for (let next = readNode(no); !isLeaf(next) && next.only !== undefined; next = readNode(no)) {
    const { column, yes, missingYes } = next;
    const isSame = column === branch.column && yes === branch.yes;
    if (!isSame || missingYes !== branch.missingYes) break;
    codes.push(next.only);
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
  const { yes, no, most = NaN, only } = branch;
  const [source, weight] = soleSource(column) ?? [];
  if (source === undefined || weight === undefined) {
    if (column.terms.size > 0) return throwConfigError('its trees compare sums of columns');
    return column.intercept <= most ? yes : no;
  }
  const at = columns.findFeature(source);
  if (source.kind === 'category' || source.kind === 'gap') {
    const [isIn, isOut] = [weight + column.intercept <= most, column.intercept <= most];
    if (source.kind === 'gap' || source.text === undefined || only !== undefined) {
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
  const missingLeft = branch.missingYes;
  if (only !== undefined) {
    if (source.kind !== 'code' || weight !== 1)
      return throwConfigError('its trees test numbers for equality');
    const { codes, no: last } = mergeChain({ ...branch, only }, tree);
    // −1 stands for an empty set, as no category has this number.
    const left = codes.map((code) => code - column.intercept).filter((code) => code >= 0);
    return { column: at, left, missingLeft, children: [yes, last] };
  }
  const isPlain = weight === 1 && column.intercept === 0;
  const end = isPlain ? most : (most - column.intercept) / weight;
  if (weight > 0) return { column: at, left: floorToFloat(end), missingLeft, children: [yes, no] };
  const below = floorToFloat(end);
  const left = below < end ? below : nextFloat(below, -1);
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
  return collectTrees(converted);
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
