// The plan tells the kernels of supervised topics where their data is. There are D documents, T classes, K topics and
// V words. A row has K cells of 4 bytes, padded to `tableWidth`.

@binding
@unmanaged
export class MedldaPlan {
  k: i32;
  rowBytes: i32;
  classes: i32;

  // Data that all threads share.
  /** D + 1 × i32: the index of each document's first token. */
  starts: usize;
  // An i32 for each token. The words of a document ascend.
  words: usize;
  topics: usize;
  /** D rows n_dk. */
  counts: usize;
  /** V rows n_kw. */
  table: usize;
  /** K × i32, n_k. */
  totals: usize;
  /** D × i32; −1: no class. */
  targets: usize;
  /** D × T × f32. */
  lambda: usize;
  /** T rows of f32, 0 after the first K cells. */
  eta: usize;

  // Scratch of a thread. A row of f32 each:
  inverse: usize;
  running: usize;
  /** K rows. */
  factors: usize;
  /** K × i32. */
  stamps: usize;
  // T × f32 each.
  residuals: usize;
  gains: usize;
  without: usize;
  /** K × f32. */
  stayWeights: usize;

  alpha: f64;
  beta: f64;
  vBeta: f64;
  cost: f64;
  margin: f64;
  /** The label sets: T bytes each, 1 for each label in the set. Targets are their indices, or labels if this is 0. */
  sets: usize;
}

/** Cells of a row. */
@binding
function tableWidth(k: i32): i32 {
  return k + 7 & -8;
}

/** Work memory of medlda_system and medlda_weights. */
@binding
function weightsWorkBytes(k: i32): i32 {
  return 16 * k;
}

/** True if a document with this target has label t. */
// @ts-ignore: decorator
@inline
export function hasLabel(target: i32, t: i32, plan: MedldaPlan): bool {
  const sets = plan.sets;
  return sets ? load<u8>(sets + <usize>(target * plan.classes + t)) != 0 : t == target;
}
