// The state of the kernels that grow the trees of a forest (forest.ts).

@binding
@unmanaged
export class ForestJob {
  // Rows and columns of the data, classes (0: regression), columns to try at a node, maximum depth.
  rows: i32;
  columns: i32;
  classes: i32;
  maxFeatures: i32;
  depth: i32;
  // The data: bins column by column, kinds and cuts (bins.ts), and the label and weight (`loadWeight`) of each row.
  bins: usize;
  kinds: usize;
  cuts: usize;
  labels: usize;
  weights: usize;
  // The tree's rows, sorted by leaf, 4 bytes each: their indices, copies of their targets and weights, and scratch space.
  treeRows: usize;
  treeTargets: usize;
  treeWeights: usize;
  spare: usize;
  /** Open nodes, 16 bytes each: node, first row, last row, level. */
  stack: usize;
  open: i32;
  // Scratch buffers. `order`: the columns, shuffled. `cells`: a histogram. `codes`: a byte per row. `sorted`: 4 bytes
  // per row. `left` and `totals`: an f64 per class.
  order: usize;
  cells: usize;
  codes: usize;
  sorted: usize;
  left: usize;
  totals: usize;
  // The tree: nodes and words (walk.ts), and {gain, weight of its rows} (f32) for each node.
  nodes: usize;
  nodeStats: usize;
  words: usize;
  nodeCount: i32;
  wordCount: i32;
  /** Minimum weight of a leaf. */
  minWeight: f32;
  /** The halves of the random generator's state. */
  randomLow: u32;
  randomHigh: u32;
  // The best split so far: its score, column, bin, and whether missing values go left.
  score: f64;
  column: i32;
  bin: i32;
  missingSide: i32;
  /** A node with fewer distinct rows is a leaf. */
  minSplit: i32;
  /** Σ weights of the node's rows. */
  weight: f64;
  /** Classification: Σ φ(weight of a class). Regression: Σ weight · target. */
  squares: f64;
  /** The class of a pure node, or the most frequent one of the root. */
  top: i32;
  /** 256 bytes for each column: the rank of each category by its mean in the tree's rows. */
  ranks: usize;
  /** With several targets (multi-target.ts): the targets of each row, and their count. The count is 0 for a single target. */
  targets: usize;
  targetCount: i32;
  // Sparse rows (sparse-split.ts) use these instead of `bins`: row starts, entries, and each column's bin for 0 (sparse.ts).
  starts: usize;
  entries: usize;
  zeroBins: usize;
  // The sparse entries again, stored by column: the column starts (columns + 1 u32), then each entry's row (u32) and
  // bin (u8).
  columnStarts: usize;
  columnRows: usize;
  columnBins: usize;
  /** Index of each row in `treeRows` (i32), or −1 if the row is not in the tree's sample. Not updated in small nodes. */
  positions: usize;
  /** 1 if `positions` is up to date for the rows of the open node. */
  hasPositions: i32;
  // Scratch buffers. `tallies`: 8 bytes per column. `varying`: 4 bytes per column. `listed`: 4 bytes per entry.
  tallies: usize;
  varying: usize;
  listed: usize;
  /** 1: the criterion is the entropy, or for numbers the Poisson deviance (criterion.ts). */
  isEntropy: i32;
  /** 1: each column offers one random split. */
  isRandom: i32;
  /** With a limit on the leaves: a heap of `queued` open nodes whose splits are known (split-queue.ts). Otherwise 0. */
  queue: usize;
  queued: i32;
  maxLeaves: i32;
  /** Minimum decrease of the impurity by a split, weighted by the node's share of the tree's rows. */
  minDecrease: f64;
  /** Minimum weight of a leaf, as a fraction of the root's. */
  minWeightFraction: f64;
  /** The larger of the two minimum weights, set at the root. */
  treeMinWeight: f32;
  /** With pruning: `splitCount` entries, in the order of the splits (prune.ts). Otherwise 0. */
  splits: usize;
  splitCount: i32;
  isPruned: i32;
  /** The cost of a leaf, in the unit of `minDecrease`. */
  ccpAlpha: f64;
  /** A node with this weight for each category ranks them again. A lighter one takes `ranks`, as all do if this is 0. */
  minCategoryWeight: f32;
  /** 1 if `codes` has such ranks. `nodeRanks` (categories.ts) then leads from `ranks` to them. */
  hasNodeRanks: i32;
  // With more than two classes: the seed of their random scores, and the rounds that improve these (categories.ts).
  classSeed: u32;
  scoringRounds: i32;
  /** For each column: the address of its exact values (thresholds.ts), or 0. It is 0 itself if no column has them. */
  values: usize;
  /** Of the best split, if it is on numbers. */
  threshold: f32;
  /** An f32 for each class if leaves have a minimum size (leaf-rows.ts). Otherwise 0. */
  classWeights: usize;
  /** 256 f64: for each code, the size of the node's rows up to it. */
  leftSizes: usize;
  minSize: f64;
  /** Of the open node. */
  size: f64;

  @inline get random(): usize {
    return changetype<usize>(this) + offsetof<ForestJob>('randomLow');
  }
}

/** Bytes of a job's `cells`. */
@binding
function histogramBytes(classes: i32): usize {
  return max(12288, 1024 * <usize>classes);
}
