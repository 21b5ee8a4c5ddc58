// Node-by-node access to a saved model's trees, for explanations and for export to other programs. stored.ts has the
// layout. Nodes are numbered within their tree, from 0.
import { asFloats, createSplitTest, type TreeValues } from './one-row.ts';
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

export const listTrees = (
  { nodes, starts, words }: TreeValues,
  trees: number,
): readonly TreeView[] =>
  Array.from({ length: trees }, (_, tree) => {
    const [first = 0, list = 0, last = 0, end = 0] = starts.subarray(2 * tree, 2 * tree + 4);
    return createTreeView(nodes.subarray(4 * first, 4 * last), words.subarray(list, end));
  });

export const listCategories = (set: Int32Array): readonly number[] =>
  Array.from({ length: 32 * set.length }, (_, code) => code).filter(
    (code) => ((set[code >> 5]! >> (code & 31)) & 1) !== 0,
  );
