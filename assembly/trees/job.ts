// Byte offsets in the job record of the kernels that grow the trees of a forest. The fields have 4 bytes, and
// src/models/trees/forest/program.ts fills them in this order.

// Sizes: rows and columns of the data, classes (0: regression), columns to try at a node, maximum depth.
export const ROWS: usize = 0;
export const COLUMNS: usize = 4;
export const CLASSES: usize = 8;
export const TRIES: usize = 12;
export const DEPTH: usize = 16;
// Addresses of the data: bins column by column, kinds and cuts (bins.ts), the directory, and the weight of each row.
export const BINS: usize = 20;
export const KINDS: usize = 24;
export const CUTS: usize = 28;
export const DIRECTORY: usize = 32;
export const WEIGHTS: usize = 36;
// The tree's rows, sorted by leaf, 4 bytes each: their indices, copies of their targets and weights, and scratch space.
export const TREE_ROWS: usize = 40;
export const TREE_TARGETS: usize = 44;
export const TREE_WEIGHTS: usize = 48;
export const SPARE: usize = 52;
// Open nodes, 16 bytes each: node, first row, last row, level.
export const STACK: usize = 56;
export const OPEN: usize = 60;
// Scratch buffers. ORDER: the columns, shuffled. CELLS: a histogram. CODES: a byte per row. SORTED: 4 bytes per row.
// LEFT and TOTALS: an f64 per class.
export const ORDER: usize = 64;
export const CELLS: usize = 68;
export const CODES: usize = 72;
export const SORTED: usize = 76;
export const LEFT: usize = 80;
export const TOTALS: usize = 84;
// The tree: nodes and words (walk.ts), and {gain, weight of its rows} (f32) for each node.
export const NODES: usize = 88;
export const NODE_STATS: usize = 92;
export const WORDS: usize = 96;
export const NODE_COUNT: usize = 100;
export const WORD_COUNT: usize = 104;
/** Minimum weight of a leaf (f32). */
export const MIN_WEIGHT: usize = 108;
/** State of the random generator (u64). */
export const RANDOM: usize = 112;
// The best split so far: its score (f64), column, bin, and whether missing values go left. WEIGHT: Σ weights of the
// node's rows (f64).
export const SCORE: usize = 120;
export const COLUMN: usize = 128;
export const BIN: usize = 132;
export const MISSING_SIDE: usize = 136;
export const WEIGHT: usize = 144;
/** A node with fewer distinct rows is a leaf. */
export const MIN_SPLIT: usize = 140;
/** Classification: Σ (weight of a class)². Regression: Σ weight · target. TOP: the class of a pure node, or the most frequent one of the root. */
export const SQUARES: usize = 152;
export const TOP: usize = 160;
/** 256 bytes for each column: the rank of each category by its mean in the tree's rows. */
export const RANKS: usize = 164;
/** With several targets (multi-target.ts): the targets of each row, and their count. The count is 0 for a single target. */
export const TARGETS: usize = 168;
export const TARGET_COUNT: usize = 172;
// Sparse rows (sparse-split.ts) use these instead of BINS: row starts, entries, and each column's bin for 0 (sparse.ts).
export const STARTS: usize = 176;
export const ENTRIES: usize = 180;
export const ZERO_BINS: usize = 184;
// The sparse entries again, stored by column: the column starts (columns + 1 u32), then each entry's row (u32) and
// bin (u8).
export const COLUMN_STARTS: usize = 188;
export const COLUMN_ROWS: usize = 192;
export const COLUMN_BINS: usize = 196;
/** Index of each row in TREE_ROWS (i32), or −1 if the row is not in the tree's sample. Not updated in small nodes. */
export const POSITIONS: usize = 200;
/** 1 if POSITIONS is up to date for the rows of the open node. */
export const HAS_POSITIONS: usize = 204;
// Scratch buffers. TALLIES: 8 bytes per column. VARYING: 4 bytes per column. LISTED: 4 bytes per entry.
export const TALLIES: usize = 208;
export const VARYING: usize = 212;
export const LISTED: usize = 216;

// @ts-ignore: decorator
@inline
export function field(job: usize, name: usize): i32 {
  return load<i32>(job + name);
}

// @ts-ignore: decorator
@inline
export function fieldAddress(job: usize, name: usize): usize {
  return load<usize>(job + name);
}
