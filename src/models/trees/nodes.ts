// Node-by-node access to a saved model's trees, for explanations and for export to other programs. stored.ts has the
// layout. Nodes are numbered within their tree, from 0.
import { findBin, type Encoding } from './encodings.ts';
import { asFloats, createSplitTest, type EncodedTrees, type TreeValues } from './one-row.ts';
import { nodeFlags } from './stored.ts';

export type TreeView = ReturnType<typeof createTreeView>;

function createTreeView(nodes: Int32Array, words: Int32Array) {
  const [values, shares] = [asFloats(nodes), asFloats(words)];
  const goesLeft = createSplitTest({ nodes, words });
  const has = (node: number, flag: keyof typeof nodeFlags) =>
    (nodes[4 * node + 3]! & nodeFlags[flag]) !== 0;
  return {
    nodes: nodes.length / 4,
    has,
    /** The column of a split, or −1 for a leaf. */
    column: (node: number) => nodes[4 * node]!,
    /** The left child; the right child is next. */
    child: (node: number) => nodes[4 * node + 2]!,
    /** A split's threshold (values up to it go left), or a leaf's value. */
    value: (node: number) => values[4 * node + 1]!,
    goesLeft: (node: number, x: number) => goesLeft(x, 4 * node, 0),
    /** Bit set of the categories that go left. */
    set(node: number): Int32Array {
      const offset = nodes[4 * node + 1]!;
      if (!has(node, 'sized')) return words.subarray(offset, offset + 8);
      return words.subarray(offset + 1, offset + 1 + words[offset]!);
    },
    /** A leaf's class votes, or undefined if the leaf has a numeric value. */
    votes(node: number): readonly (readonly [to: number, share: number])[] | undefined {
      const offset = nodes[4 * node + 1]!;
      if (has(node, 'class')) return [[offset, 1]];
      if (!has(node, 'mixture')) return undefined;
      return Array.from({ length: words[offset]! }, (_, i) => {
        const at = offset + 1 + 2 * i;
        return [words[at]!, shares[at + 1]!] as const;
      });
    },
  };
}

/** The trees as they are stored: a split on an encoding has a column after the features. */
export const listTrees = (
  { nodes, starts, words }: TreeValues,
  trees: number,
): readonly TreeView[] =>
  Array.from({ length: trees }, (_, tree) => {
    const [first = 0, list = 0, last = 0, end = 0] = starts.subarray(2 * tree, 2 * tree + 4);
    return createTreeView(nodes.subarray(4 * first, 4 * last), words.subarray(list, end));
  });

/** Bit set of the categories whose bins go left at a node. */
function expandSet(tree: TreeView, node: number, { bins }: Encoding): Int32Array {
  const isLeft = Uint8Array.from({ length: 256 }, (_, bin) => Number(tree.goesLeft(node, bin)));
  const set = new Int32Array(Math.ceil((bins.length - 1) / 32));
  for (let code = 0; code < bins.length - 1; code++)
    set[code >> 5]! |= isLeft[bins[code]!]! << (code & 31);
  return set;
}

/** The trees over the features alone: a split on an encoding appears as the equivalent set of categories. */
export function listDecodedTrees(
  values: EncodedTrees,
  { trees, features }: Readonly<Record<'trees' | 'features', number>>,
): readonly TreeView[] {
  const { encodings = [] } = values;
  if (encodings.length === 0) return listTrees(values, trees);
  return listTrees(values, trees).map((tree): TreeView => {
    const getEncoding = (node: number) =>
      tree.column(node) < features ? undefined : encodings[tree.column(node) - features];
    const goesLeft = (node: number, x: number) => {
      const encoding = getEncoding(node);
      return tree.goesLeft(node, encoding ? findBin(encoding.bins, x) : x);
    };
    return {
      ...tree,
      goesLeft,
      column: (node) => getEncoding(node)?.column ?? tree.column(node),
      has(node, flag) {
        if (getEncoding(node) === undefined) return tree.has(node, flag);
        return flag === 'missingLeft' ? goesLeft(node, NaN) : flag === 'category';
      },
      set(node) {
        const encoding = getEncoding(node);
        return encoding ? expandSet(tree, node, encoding) : tree.set(node);
      },
    };
  });
}

export function listCategories(set: Int32Array): readonly number[] {
  const codes: number[] = [];
  for (let code = 0; code < 32 * set.length; code++)
    if (((set[code >> 5]! >> (code & 31)) & 1) !== 0) codes.push(code);
  return codes;
}
