// Memory of a forest. Tree sizes are not known in advance, and the worst case is often a hundred times the actual
// size. So a worker grows trees in a buffer that doubles when it is full, and the whole forest gets the rest of the
// host's memory.
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { isMostlyZeros } from '../../core/parallel/rows.ts';
import { bagBytes } from '../score.ts';

/** Bytes per node, per note (each node has one), and per word: see assembly/trees/walk.ts. */
export const sizes = { nodes: 16, notes: 8, words: 4 } as const;
export const parts = ['nodes', 'notes', 'words'] as const;
export type Part = (typeof parts)[number];

export type Count = { readonly nodes: number; readonly words: number };
export const countOf = ({ nodes, words }: Count, part: Part) => (part === 'words' ? words : nodes);

/** Budget that the hosts have agreed on. */
export type Budget = {
  /** Bytes for the whole forest. Every host holds a full copy. */
  readonly forest: number;
  /** For each host, the number of threads that grow trees. */
  readonly growers: readonly number[];
};

/** True if the rows are stored as sparse lists, whose row indices have 24 bits: assembly/trees/listed.ts. */
export const hasLists = (data: Samples): boolean => isMostlyZeros(data) && data.rows < 2 ** 24;

/** Bytes of a thread's memory for growing trees, which openJob allocates. */
function growerBytes(data: Samples): number {
  const { rows, columns, nonzeros } = data;
  const listed = hasLists(data) ? 9 * nonzeros + 16 * columns + 4 * rows : 0;
  return 36 * rows + listed + 2 ** 20;
}

/** Bytes that the out-of-bag scores take after the training. */
const judgeBytes = ({ rows, classes }: Samples): number => rows * (8 * classes.length + 24);

/** Divides `left` bytes of a host between the forest and the threads that grow trees. */
export function shareRoom(left: number, data: Samples, trees: number, threads: number) {
  const free = Math.max(0, left - trees * bagBytes(data.rows) - judgeBytes(data));
  const growers = Math.floor(free / 2 / growerBytes(data));
  const used = Math.max(1, Math.min(threads, growers));
  return { growers: used, forest: Math.max(0, (free - used * growerBytes(data)) / 2) };
}

export async function agreeOnRoom(session: Session, data: Samples, trees: number): Promise<Budget> {
  const { arena, threads } = session.host;
  const own = shareRoom(arena.layout.bytes - arena.mark(), data, trees, threads);
  const all = await together(session.world, 'forest', (talk) => talk.exchange(own));
  return {
    forest: Math.min(...all.map(({ forest }) => forest)),
    growers: all.map(({ growers }) => growers),
  };
}

/** Numbers of nodes and words that fit into `bytes`, in the same ratio as in the worst-case `tree`; at most `most`. */
export function fitting(bytes: number, tree: Count, most: Count): Count {
  const one = tree.nodes * (sizes.nodes + sizes.notes) + tree.words * sizes.words;
  return {
    nodes: Math.floor(Math.min(most.nodes, (bytes / one) * tree.nodes)),
    words: Math.floor(Math.min(most.words, (bytes / one) * tree.words)),
  };
}

const firstRoom: Count = { nodes: 16_384, words: 32_768 };
/** Minimum work per call of forest_grow, in cells. The buffer grows first if that much output might not fit. */
const cellsMin = 4096;

/**
 * A work budget for forest_grow, in cells, under which its output cannot exceed the free space `left`. Splitting a node
 * costs at least 16 cells and writes two children. Each cell of work yields at most two leaf words, not counting the
 * last leaf. `tree` is the worst-case size of a tree.
 */
function cellsFor(left: Count, tree: Count, classes: number): number {
  const ofNodes = left.nodes >= tree.nodes ? Infinity : 8 * (left.nodes - 4);
  const ofWords = left.words >= tree.words ? Infinity : (left.words - 2 * classes - 16) / 2;
  return Math.floor(Math.min(ofNodes, ofWords));
}

export type Room = ReturnType<typeof openRoom>;

/** A growable buffer in which a worker stores its trees back to back. `tree`: the worst-case size of a tree. */
export function openRoom(arena: Arena, tree: Count, classes: number) {
  let size: Count = { nodes: 0, words: 0 };
  let used: Count = { nodes: 0, words: 0 };
  const at = { nodes: 0, notes: 0, words: 0 };

  /** Doubles the memory: copies all finished trees, and the `grown` part of the next one. */
  const enlarge = (grown: Count) => {
    size = {
      nodes: Math.max(firstRoom.nodes, 2 * size.nodes),
      words: Math.max(firstRoom.words + 4 * classes, 2 * size.words),
    };
    for (const part of parts) {
      const bytes = (countOf(used, part) + countOf(grown, part)) * sizes[part];
      const to = arena.allocate(countOf(size, part) * sizes[part] + 16);
      arena.copy(to, at[part], bytes);
      at[part] = to;
    }
  };
  return {
    /** Addresses of the next tree's nodes, notes and words. */
    places: () => parts.map((part) => at[part] + countOf(used, part) * sizes[part]),
    /** Work budget for the next kernel call, given the tree's size so far. Doubles the buffer if it is too small. */
    cells(grown: Count): number {
      for (;;) {
        const left = {
          nodes: size.nodes - used.nodes - grown.nodes,
          words: size.words - used.words - grown.words,
        };
        const cells = cellsFor(left, tree, classes);
        if (cells >= cellsMin) return cells;
        enlarge(grown);
      }
    },
    keep(grown: Count): void {
      used = { nodes: used.nodes + grown.nodes, words: used.words + grown.words };
    },
    /** Returns the memory ranges of all finished trees' nodes, notes and words. The next trees overwrite them. */
    take() {
      const taken = parts.map((part) => ({
        part,
        at: at[part],
        bytes: countOf(used, part) * sizes[part],
      }));
      used = { nodes: 0, words: 0 };
      return taken;
    },
  };
}
