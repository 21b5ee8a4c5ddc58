// Shared helpers for importing tree models from other programs: they order the nodes, build the column metadata,
// and parse non-standard JSON numbers.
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

const bits = new Int32Array(1);
const float = new Float32Array(bits.buffer);

function floatBits(x: number): number {
  float[0] = x;
  return bits[0]!;
}

/** The next f32 above x (`direction` = 1) or below x (`direction` = −1). */
export function nextFloat(x: number, direction: 1 | -1): number {
  float[0] = x;
  if (float[0] === 0) return direction * 2 ** -149;
  bits[0]! += x > 0 ? direction : -direction;
  return float[0];
}

/** The largest f32 that is not above x. */
export function floorToFloat(x: number): number {
  const nearest = Math.fround(x);
  return nearest > x ? nextFloat(nearest, -1) : nearest;
}

/** Encodes categories as a bit set, preceded by its length in 32-bit words. */
function encodeBitSet(categories: readonly number[]): number[] {
  const max = categories.reduce((a, b) => Math.max(a, b), 0);
  const set = new Int32Array((max >> 5) + 1);
  for (const code of categories) set[code >> 5]! |= 1 << (code & 31);
  return [set.length, ...set];
}

/** Flattens all trees in breadth-first order, so siblings are adjacent. @throws Error if the nodes form no tree */
export function collectTrees<Node>(trees: readonly ForeignTree<Node>[]): ImportedTrees['values'] {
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
      nodes.push(column, isSet ? words.length - lists : floatBits(left), list.length, flags);
      if (isSet) for (const word of encodeBitSet(left)) words.push(word);
      list.push(...children);
    }
    starts.push(nodes.length / 4, words.length);
  }
  return {
    nodes: Int32Array.from(nodes),
    notes: Float32Array.from(notes),
    starts: Int32Array.from(starts),
    words: Int32Array.from(words),
  };
}

/** Metadata that boosting needs to evaluate an imported ranking model. */
export const rankingMetadata = { task: 'ranking', group: 'qid', top: 10 } as const;

/** Parses JSON that may contain NaN and Infinity. */
export const parseNumbers = (text: string): unknown =>
  JSON.parse(
    text.replace(/"(?:[^"\\]|\\.)*"|NaN|Infinity/g, (token) => {
      if (token === 'NaN') return 'null';
      return token === 'Infinity' ? '1e999' : token;
    }),
  );

/** Metadata of the columns of a model: their names, or positions if they have none, and the texts of categories. */
export function buildColumnMetadata(
  features: number,
  {
    names,
    texts = new Map<number, readonly string[]>(),
    unused = new Set<number>(),
  }: {
    readonly names: readonly string[];
    readonly texts?: ReadonlyMap<number, readonly string[]>;
    /** Columns that no tree uses: files for prediction may omit them, or have any values in them. */
    readonly unused?: ReadonlySet<number>;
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
      ? { kind: 'number', ...base }
      : { kind: 'code', ...base, categories };
  });
  const schema: Schema = {
    named: isNamed,
    ...(isNamed && { rewritten: true }),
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
