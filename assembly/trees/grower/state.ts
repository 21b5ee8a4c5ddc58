// The state of a grower of boosted trees (run.ts), which the workers of a host share.

/** The caller sets the fields before `fillCount`, and those from `alpha` on. */
@binding
@unmanaged
export class Grower {
  // The arguments of boost_find (../find.ts). `high` bounds the absolute value of a leaf.
  gradientUnit: f64;
  hessianUnit: f64;
  noise: f64;
  lambda: f64;
  minHessian: f64;
  sureHessian: f64;
  minRows: i32;
  rowMask: i32;
  high: f64;
  minGain: f64;
  smoothing: f64;
  learningRate: f64;
  // For refitting leaves (leaves.ts). `delta` is 0 without the Huber loss. `offset` is added to the scores.
  quantile: f64;
  delta: f64;
  /** δ as a share of the first round's. */
  deltaShare: f64;
  offset: f64;
  minResidual: f64;
  bucketWidth: f64;
  refinements: i32;
  /** Of each leaf. */
  counters: i32;

  // This host's rows. The first `denseColumns` are in `bins`, in groups of `width`, and in `columnBins` unless that is 0.
  // The other `features` are in `sparseRows`, and the remaining `columns` in `blockRows`.
  rows: i32;
  denseColumns: i32;
  features: i32;
  columns: i32;
  width: i32;
  bins: usize;
  columnBins: usize;
  sparseRows: SparseRows;
  blockRows: SparseRows;
  kinds: usize;
  cuts: usize;
  labels: usize;
  // The layout of histograms: ../histograms.ts.
  offsets: usize;
  paddedCells: i32;
  cellBytes: usize;

  // For each output: the rows' gradients and scores, the score before the first tree (0: none), and the finished tree.
  outputs: i32;
  gradients: usize;
  scores: usize;
  priors: usize;
  grown: usize;

  maxDepth: i32;
  maxLeaves: i32;
  /** 1 if leaves are split in the order of their gains, 0 if depth first. */
  isBestFirst: i32;
  /** Monotone constraints as in boost_find, or 0. */
  signs: usize;
  /** The groups of columns that may interact, or 0. Each group is its length and its columns; a 0 ends the list. */
  interactions: usize;
  /** For each tree, `choiceCount` ascending columns that it may split on. */
  choices: usize;
  choiceCount: i32;

  // The division of the work. `hostColumns` and `sliceColumns` list the first column of each part, then the end.
  /** 1 if the rows are on several hosts. If each searches all columns, `hosts` is 1 all the same. */
  isDistributed: i32;
  host: i32;
  hosts: i32;
  hostColumns: usize;
  /** For each host, how many hosts before it have columns to search; then their total. */
  searchersBefore: usize;
  workers: i32;
  shards: i32;
  copies: i32;
  slices: i32;
  sliceColumns: usize;

  // Capacities. `maxNodes` and `maxSpeculative`, the splits that may turn out to be unused, count per tree.
  maxNodes: i32;
  maxSpeculative: i32;
  maxFills: i32;
  poolSize: i32;

  workerStates: usize;
  trees: usize;
  nodes: usize;
  /** A heap of `maxNodes` entries for each tree, and one as scratch. */
  heaps: usize;
  /** For each output, the row numbers. Within a shard they are sorted by node. */
  order: usize;
  segments: usize;
  fills: usize;
  /** The nodes' histograms, with this host's columns only, and a stack of the free ones. */
  pool: usize;
  free: usize;
  /** `copies` whole histograms for each fill; 0 if rows are added up in the pool. */
  partials: usize;
  /** Input and output of the reduce-scatter. */
  terms: usize;
  reduced: usize;
  /** Two candidates for each search task, and two for each searching host and fill. */
  candidates: usize;
  hostCandidates: usize;
  residuals: usize;

  fillCount: i32;
  leafCount: i32;
  firstOutput: i32;
  treeCount: i32;
  nodeCount: i32;
  freeCount: i32;
  refinement: i32;
  phase: i32;
  taskCount: i32;
  arrivals: i32;

  /** The L1 penalty on leaf values. */
  alpha: f64;
  /** Share of a tree's columns that is drawn for each node, and the seed of the round. */
  nodeSample: f64;
  seed: u32;
  /** With `isBestFirst`: 1 if leaves are split level by level instead. */
  isDepthwise: i32;
}

/** See ../sparse.ts. */
@binding
@unmanaged
export class SparseRows {
  starts: usize;
  entries: usize;
  zeroBins: usize;
}

/** A worker's own state. The caller sets the addresses, and zeroes the rest. */
@binding
@unmanaged
export class Worker {
  /** FILL_WORK_BYTES, 5 bytes per row of a shard, or with a choice of columns by node ALLOWED + 5 bytes per column: the largest. */
  scratch: usize;
  /** A padded histogram of `width` columns, which is zero between tasks. */
  padded: usize;
  /** Tasks left in this worker's queue. Other workers take from it too. */
  queued: i32;
  /** 1 + the number of queues that it has found empty; 0 between phases. */
  visited: i32;
  // A fill task that is under way, and its position.
  isFilling: i32;
  task: i32;
  shard: i32;
  rowsDone: i32;
}

@binding
@unmanaged
export class Tree {
  /** Size of its heap, which has the leaves that can be split. */
  open: i32;
  leaves: i32;
  /** Nodes that have children, including speculative ones. */
  expanded: i32;
}

/** The results of boost_find, and the score that it returns. */
@binding
@unmanaged
export class Split {
  gain: f64;
  G: f64;
  H: f64;
  leftG: f64;
  leftH: f64;
  /** −1: there is no split. */
  column: i32;
  bin: i32;
  missingLeft: i32;
  isSet: i32;
  set0: u64;
  set1: u64;
  set2: u64;
  set3: u64;
  score: f64;
}

/** A node and its best split. */
@unmanaged
export class Node extends Split {
  low: f64;
  high: f64;
  /** Of a leaf, before the learning rate. */
  value: f64;
  id: i32;
  tree: i32;
  level: i32;
  parent: i32;
  /** The left child, which the right one follows; 0: none. */
  child: i32;
  /** Breaks ties in the heap. In a finished tree: the number of a leaf. */
  rank: i32;
  histogram: usize;
  /** Seeds the node's columns. It follows from the path, because ids depend on the speculation. */
  seed: u32;
  /** True if the split is part of the tree. */
  isSplit: bool;
  /** True if both children are final leaves. The rows are then partitioned only when the tree is finished. */
  isDeferred: bool;
}

/** A histogram to add up from the rows of `node`. Subtracting it gives that of `sibling`, unless that is 0. */
@binding
@unmanaged
export class Fill {
  node: i32;
  sibling: i32;
}

/** The rows of a node in one shard, as addresses in `order`. */
@binding
@unmanaged
export class Segment {
  start: usize;
  end: usize;

  @inline get count(): i32 {
    return <i32>((this.end - this.start) >> 2);
  }
}

export const SPLIT_BYTES: usize = offsetof<Split>();
/** Workers' states are this far apart, so that they share no cache line. */
@binding const WORKER_BYTES: usize = 128;
@binding const NODE_BYTES: usize = offsetof<Node>() + 7 & ~7;

@inline
export function workerAt(g: Grower, index: i32): Worker {
  return changetype<Worker>(g.workerStates + <usize>index * WORKER_BYTES);
}

@inline
export function treeAt(g: Grower, index: i32): Tree {
  return changetype<Tree>(g.trees + <usize>index * offsetof<Tree>());
}

/** The root of tree t is node t. */
@inline
export function nodeAt(g: Grower, id: i32): Node {
  return changetype<Node>(g.nodes + <usize>id * NODE_BYTES);
}

@inline
export function fillAt(g: Grower, index: i32): Fill {
  return changetype<Fill>(g.fills + <usize>index * offsetof<Fill>());
}

@inline
export function heapAt(g: Grower, tree: i32): usize {
  return g.heaps + <usize>(tree * g.maxNodes) * 4;
}

@inline
export function segmentAt(g: Grower, shard: i32, node: i32): Segment {
  return changetype<Segment>(g.segments + <usize>(shard * g.treeCount * g.maxNodes + node) * offsetof<Segment>());
}

@inline
export function gradientsOf(g: Grower, node: Node): usize {
  return g.gradients + <usize>(g.firstOutput + node.tree) * <usize>g.rows * 8;
}

@inline
export function setOf(split: Split): usize {
  return changetype<usize>(split) + offsetof<Split>('set0');
}

@inline
export function getItem(list: usize, index: i32): i32 {
  return load<i32>(list + (<usize>index << 2));
}

@inline
export function setItem(list: usize, index: i32, value: i32): void {
  store<i32>(list + (<usize>index << 2), value);
}

/** The byte offset of a column in a whole histogram. */
@inline
export function columnOffset(g: Grower, column: i32): usize {
  return <usize>getItem(g.offsets, column);
}

@inline
export function hostOffset(g: Grower, host: i32): usize {
  return columnOffset(g, getItem(g.hostColumns, host));
}

@inline
export function hostBytes(g: Grower, host: i32): usize {
  return hostOffset(g, host + 1) - hostOffset(g, host);
}

/** The start of part `index`, if `count` items are divided evenly into `parts`. */
@inline
export function partStart(count: i32, parts: i32, index: i32): i32 {
  return <i32>(<i64>count * index / parts);
}
