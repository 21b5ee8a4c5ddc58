// Shared helpers for importing tree models from other programs: they order the nodes, build the column metadata,
// and parse non-standard JSON numbers.
import { floatBits, floorToFloat } from '../../base/floats.ts';
import { SystemError } from '../../base/errors.ts';
import { groupBy, lowerBound, pushAll, upTo } from '../../base/lists.ts';
import { computeCuts } from '../../data/cells/thresholds.ts';
import { trimInvisible } from '../../data/cells/to-ascii.ts';
import { formatPlainCell } from '../../data/convert/tables/cells.ts';
import { listTrees } from '../trees/nodes.ts';
import type { FeatureColumn, Schema } from '../../engine/dataset/schema.ts';
import type { TreeValues } from '../trees/one-row.ts';
import { nodeFlags, type TreesMetadata } from '../trees/stored.ts';

export type ImportedTrees = {
  readonly facts: TreesMetadata & Readonly<Record<string, unknown>>;
  readonly values: TreeValues & { readonly notes: Float32Array };
};

export type ForeignSplit<Node> = {
  readonly column: number;
  /** The largest number that goes left, or the categories that go left. */
  readonly left: number | readonly number[];
  readonly missingLeft: boolean;
  /** True if 0 is treated as a missing value. */
  readonly zeroMissing?: boolean;
  readonly children: readonly [Node, Node];
};

export type ForeignTree<Node> = {
  readonly root: Node;
  /** Largest possible number of nodes. */
  readonly size: number;
  readNode(node: Node): { readonly gain: number; readonly weight: number } & (
    | { readonly value: number }
    /** Contribution of the leaf to each score. */
    | { readonly shares: ReadonlyMap<number, number> }
    | { readonly split: ForeignSplit<Node> }
  );
};

/** Encodes categories as a bit set, preceded by its length in 32-bit words. */
function encodeBitSet(categories: readonly number[]): number[] {
  const max = categories.reduce((a, b) => Math.max(a, b), 0);
  // Float32 would confuse larger codes with their neighbours.
  if (max >= 2 ** 24) throw new Error(`its category ${max} is too large: number them from 0`);
  const set = new Int32Array((max >> 5) + 1);
  for (const code of categories) set[code >> 5]! |= 1 << (code & 31);
  return [set.length, ...set];
}

/** LightGBM takes numbers up to this size for 0. The second is the float64 just below its negative. */
export const [ZERO_END, BELOW_ZERO] = [1.0000000180025095e-35, -1.0000000180025096e-35];

/** A split on a number. `at`: the index of its threshold among the nodes' cells. */
type Comparison = Readonly<Record<'column' | 'left' | 'at', number>> & {
  readonly zeroMissing: boolean;
};

/** Gives the splits their cuts (data/cells/thresholds.ts), and returns the thresholds of each column. */
function placeCuts(nodes: number[], comparisons: readonly Comparison[]) {
  const columns = [...groupBy(comparisons, ({ column }) => column)].map(([column, splits]) => {
    const zeros = splits.some(({ zeroMissing }) => zeroMissing) ? [BELOW_ZERO, ZERO_END] : [];
    const finite = [...splits.map(({ left }) => left), ...zeros].filter(Number.isFinite);
    const thresholds = [...new Set(finite)].sort((a, b) => a - b);
    const cuts = computeCuts(thresholds);
    for (const { left, at } of splits)
      if (Number.isFinite(left)) nodes[at] = floatBits(cuts[lowerBound(thresholds, left)]!);
    return [column, thresholds] as const;
  });
  return new Map<number, readonly number[]>(columns);
}

/**
 * Flattens all trees in breadth-first order, so siblings are adjacent. The columns that are compared in float64 get
 * `thresholds`. @throws Error if the nodes form no tree
 */
export function collectTrees<Node>(
  trees: readonly ForeignTree<Node>[],
  isFloat64: (column: number) => boolean,
) {
  const comparisons: Comparison[] = [];
  const [nodes, notes, words]: [number[], number[], number[]] = [[], [], []];
  const starts = [0, 0];
  for (const { root, size, readNode } of trees) {
    const [list, lists] = [[root], words.length];
    for (let i = 0; i < list.length; i++) {
      const node = readNode(list[i]!);
      notes.push(node.gain, node.weight);
      if ('value' in node) {
        nodes.push(-1, floatBits(node.value), 0, 0);
        continue;
      }
      if ('shares' in node) {
        nodes.push(-1, words.length - lists, 0, nodeFlags.mixture);
        words.push(node.shares.size);
        for (const [score, share] of node.shares) words.push(score, floatBits(share));
        continue;
      }
      if (list.length + 2 > size) throw new Error('its nodes do not form a tree');
      const { column, left, missingLeft, zeroMissing = false, children } = node.split;
      const isSet = typeof left !== 'number';
      const flags =
        (missingLeft ? nodeFlags.missingLeft : 0) |
        (zeroMissing ? nodeFlags.zeroMissing : 0) |
        (isSet ? nodeFlags.category | nodeFlags.sized : 0);
      if (!isSet && isFloat64(column))
        comparisons.push({ column, left, zeroMissing, at: nodes.length + 1 });
      const value = isSet ? words.length - lists : floatBits(floorToFloat(left));
      nodes.push(column, value, list.length, flags);
      if (isSet) for (const word of encodeBitSet(left)) words.push(word);
      pushAll(list, children);
    }
    starts.push(nodes.length / 4, words.length);
  }
  const thresholds = placeCuts(nodes, comparisons);
  const values: ImportedTrees['values'] = {
    nodes: Int32Array.from(nodes),
    notes: Float32Array.from(notes),
    starts: Int32Array.from(starts),
    words: Int32Array.from(words),
  };
  return { values, thresholds };
}

const readAsCell = (text: string) => trimInvisible(formatPlainCell(text, '.'));

/** @throws ERR_DATA if the trees tell categories apart that a cell does not: "a" and "a ", or "" and a missing value */
export function checkCategories(path: string, { facts, values }: ImportedTrees): void {
  for (const feature of (facts['schema'] as Schema).features) {
    if (feature.kind !== 'code') continue;
    const { name, to, categories } = feature;
    const texts = groupBy([NaN, ...categories.keys()], (code) =>
      readAsCell(categories[code] ?? ''),
    );
    for (const codes of [...texts.values()].filter(({ length }) => length > 1)) {
      const isSplit = listTrees(values, facts.trees).some((tree) =>
        upTo(tree.nodes).some(
          (node) =>
            tree.column(node) === to &&
            new Set(codes.map((code) => tree.goesLeft(node, code))).size > 1,
        ),
      );
      if (!isSplit) continue;
      const shown = codes.map((code) => JSON.stringify(categories[code]) ?? 'a missing value');
      const rule = `the trees tell ${shown.join(' from ')} in column ${name || to}, which are the same cell here`;
      throw new SystemError('ERR_DATA', `${path}: ${rule}: rename the category, and train again`);
    }
  }
}

/** Metadata that boosting needs to evaluate an imported ranking model. */
export const rankingMetadata = { task: 'ranking', group: 'qid', top: 10 } as const;

/** Parses JSON that may contain NaN and Infinity. */
export const parseNumbers = (text: string): unknown =>
  JSON.parse(
    text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"?|NaN|Infinity/gs, (token) => {
      if (token === 'NaN') return 'null';
      return token === 'Infinity' ? '1e999' : token;
    }),
  );

/** Cells are read in NFC, and without line breaks. */
const normalizeName = (text: string) => formatPlainCell(text, '.');

/** Metadata of the columns of a model: their names, or positions if they have none, and the texts of categories. */
export function buildColumnMetadata(
  features: number,
  {
    names,
    texts = new Map<number, readonly string[]>(),
    unused = new Set<number>(),
    thresholds,
  }: {
    readonly names: readonly string[];
    readonly texts?: ReadonlyMap<number, readonly string[]>;
    /** Columns that no tree uses: files for prediction may omit them, or have any values in them. */
    readonly unused?: ReadonlySet<number>;
    /** Of a library that compares in float64. The other one, XGBoost, takes absent entries for missing. */
    readonly thresholds?: ReadonlyMap<number, readonly number[]>;
  },
) {
  const isNamed = names.length > 0;
  const columns = Array.from({ length: features }, (_, at): FeatureColumn => {
    const base = { name: names[at] ?? '', at, to: at };
    if (unused.has(at)) {
      return { kind: 'code', ...base, categories: [], ...(isNamed && { aside: true }) };
    }
    const categories = texts.get(at);
    return categories === undefined
      ? { kind: 'number', ...base, ...(thresholds && { thresholds: thresholds.get(at) ?? [] }) }
      : { kind: 'code', ...base, categories: categories.map(normalizeName) };
  });
  const schema: Schema = {
    named: isNamed,
    ...(isNamed && { rewritten: true }),
    ...(!thresholds && { absentIsMissing: true }),
    fields: features,
    features: columns,
    recordsStrays: true,
    leftOut: [],
    label: null,
    decimal: '.',
    dayFirst: true,
  };
  return { features, columnNames: names, schema, base: 0, scale: 1, storage: 'f32' } as const;
}
