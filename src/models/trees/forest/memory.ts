// Memory of a forest. Tree sizes are not known in advance, and the worst case is often a hundred times the actual
// size. So the forest gets up to half of the host's free memory, whatever the number of threads. As many threads grow
// trees as fit into the rest, each in a buffer that doubles when it is full.
import { minBy } from '../../../base/lists.ts';
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { isMostlyZeros } from '../../core/parallel/rows.ts';
import { bagBytes } from '../score.ts';

/** Bytes per node, per note (each node has one), and per word: see assembly/trees/walk.ts. */
export const itemBytes = { nodes: 16, notes: 8, words: 4 } as const;
export const treeParts = ['nodes', 'notes', 'words'] as const;
export type TreePart = (typeof treeParts)[number];

export type TreeSize = { readonly nodes: number; readonly words: number };
export const countItems = ({ nodes, words }: TreeSize, part: TreePart) =>
  part === 'words' ? words : nodes;

/** Budget that the hosts have agreed on. */
export type ForestBudget = {
  /** Bytes for the whole forest. Every host holds a full copy. */
  readonly forest: number;
  /** Number of trees that it is for. Trials have fewer. */
  readonly trees: number;
  /** For each host, the number of threads that grow trees. */
  readonly growers: readonly number[];
};

/** Bytes of a thread's copy of sparse rows. */
export const sparseCopyBytes = ({ rows, columns, nonzeros }: Samples): number =>
  9 * nonzeros + 16 * columns + 4 * rows;

/**
 * True if the rows are stored as sparse lists, whose row indices have 24 bits: assembly/trees/sparse-split.ts. Out of
 * core, the lists and one thread's copy must also be smaller than a byte per cell.
 */
export function usesSparseRows(data: Samples): boolean {
  const { rows, columns, nonzeros, spill } = data;
  const isSmaller = 4 * nonzeros + sparseCopyBytes(data) < rows * columns;
  return isMostlyZeros(data) && rows < 2 ** 24 && (spill === undefined || isSmaller);
}

/** Bytes of a thread's memory for growing trees, which createGrower allocates. */
const growerBytes = (data: Samples): number =>
  36 * data.rows + (usesSparseRows(data) ? sparseCopyBytes(data) : 0) + 2 ** 20;

/** Out of core, the threads' copies of sparse rows must stay within the job's memory limit. */
function countMaxGrowers({ host, countFreeBytes }: Session, data: Samples): number {
  if (!data.spill || !usesSparseRows(data) || !countFreeBytes) return host.threads;
  return Math.min(host.threads, Math.floor(countFreeBytes() / growerBytes(data)));
}

/** Bytes that the out-of-bag scores take after the training. */
const outOfBagBytes = ({ rows, classes }: Samples): number => rows * (8 * classes.length + 24);

export const countTreeBytes = ({ nodes, words }: TreeSize): number =>
  nodes * (itemBytes.nodes + itemBytes.notes) + words * itemBytes.words;

/** A forest is grown in at least this many phases, because training can stop early only between phases. */
export const phasesMin = 8;

/** The number of trees, and their worst-case size together. */
type ForestLimit = TreeSize & { readonly trees: number };

/** Divides `left` bytes of a host between the forest and the threads that grow trees. */
export function divideMemory(left: number, data: Samples, limit: ForestLimit, threads: number) {
  const free = Math.max(0, left - limit.trees * bagBytes(data.rows) - outOfBagBytes(data));
  const forest = Math.max(0, (free - growerBytes(data)) / 2);
  const used = Math.min(forest, countTreeBytes(limit));
  // The threads' buffers hold the trees of a phase, rounded up to a whole tree each.
  const growers = (free - used - used / phasesMin) / (growerBytes(data) + used / limit.trees);
  return { growers: Math.max(1, Math.min(threads, Math.floor(growers))), forest };
}

/** `data` has as many rows as this host works on. `reservedBytes` will be allocated before the trees grow. */
export async function agreeOnBudget(
  session: Session,
  data: Samples,
  { reservedBytes, ...limit }: ForestLimit & { readonly reservedBytes: number },
): Promise<ForestBudget> {
  const [{ arena }, threads] = [session.host, countMaxGrowers(session, data)];
  const localBudget = divideMemory(
    arena.layout.bytes - arena.mark() - reservedBytes,
    data,
    limit,
    threads,
  );
  const all = await collective(session.world, 'forest', (comm) => comm.allGather(localBudget));
  return {
    forest: minBy(all, ({ forest }) => forest),
    trees: limit.trees,
    growers: all.map(({ growers }) => growers),
  };
}

/** Numbers of nodes and words that fit into `bytes`, in the same ratio as in the worst-case `tree`; at most `maxSize`. */
export function fitForestSize(bytes: number, tree: TreeSize, maxSize: TreeSize): TreeSize {
  const treeBytes = countTreeBytes(tree);
  return {
    nodes: Math.floor(Math.min(maxSize.nodes, (bytes / treeBytes) * tree.nodes)),
    words: Math.floor(Math.min(maxSize.words, (bytes / treeBytes) * tree.words)),
  };
}

/** Added to a buffer's expected contents. */
const headroom: TreeSize = { nodes: 16_384, words: 32_768 };
/** Minimum work per call of forest_grow, in cells. The buffer grows first if that much output might not fit. */
const cellsMin = 4096;

/**
 * A work budget for forest_grow, in cells, under which its output cannot exceed the free space `left`. Splitting a node
 * costs at least 16 cells and writes two children. Each cell of work yields at most two leaf words, not counting the
 * last leaf. `tree` is the worst-case size of a tree.
 */
function safeCellBudget(left: TreeSize, tree: TreeSize, classes: number): number {
  const nodeLimit = left.nodes >= tree.nodes ? Infinity : 8 * (left.nodes - 4);
  const wordLimit = left.words >= tree.words ? Infinity : (left.words - 2 * classes - 16) / 2;
  return Math.floor(Math.min(nodeLimit, wordLimit));
}

export type TreeBuffer = ReturnType<typeof createTreeBuffer>;

/** A growable buffer in which a worker stores its trees back to back. `tree`: the worst-case size of a tree. */
export function createTreeBuffer(
  arena: Arena,
  { tree, expected }: Readonly<Record<'tree' | 'expected', TreeSize>>,
  classes: number,
) {
  let size: TreeSize = { nodes: 0, words: 0 };
  let used: TreeSize = { nodes: 0, words: 0 };
  const at = { nodes: 0, notes: 0, words: 0 };

  /** Doubles the memory: copies all finished trees, and the `grown` part of the next one. */
  const enlarge = (grown: TreeSize) => {
    size = {
      nodes: Math.max(expected.nodes + headroom.nodes, 2 * size.nodes),
      words: Math.max(expected.words + headroom.words + 4 * classes, 2 * size.words),
    };
    for (const part of treeParts) {
      const bytes = (countItems(used, part) + countItems(grown, part)) * itemBytes[part];
      const to = arena.allocate(countItems(size, part) * itemBytes[part] + 16);
      arena.copy(to, at[part], bytes);
      at[part] = to;
    }
  };
  return {
    /** Addresses of the next tree's nodes, notes and words. */
    addresses: () => treeParts.map((part) => at[part] + countItems(used, part) * itemBytes[part]),
    /** Work budget for the next kernel call, given the tree's size so far. Doubles the buffer if it is too small. */
    cells(grown: TreeSize): number {
      for (;;) {
        const left = {
          nodes: size.nodes - used.nodes - grown.nodes,
          words: size.words - used.words - grown.words,
        };
        const cells = safeCellBudget(left, tree, classes);
        if (cells >= cellsMin) return cells;
        enlarge(grown);
      }
    },
    commit(grown: TreeSize): void {
      used = { nodes: used.nodes + grown.nodes, words: used.words + grown.words };
    },
    /** Returns the memory ranges of all finished trees' nodes, notes and words. The next trees overwrite them. */
    take() {
      const taken = treeParts.map((part) => ({
        part,
        at: at[part],
        bytes: countItems(used, part) * itemBytes[part],
      }));
      used = { nodes: 0, words: 0 };
      return taken;
    },
  };
}
