// Trees of a forest that predict several targets. The score of a split (criterion.ts) is the sum of the targets' scores,
// and a leaf has a mixture with the means of all targets.
//
//   `targets`    rows × T    numbers (f32), or classes (i32); the classes of a target are numbered after those of
//              the previous one
//   `totals`, `left`  Σ weight · value for each numeric target, or Σ weight for each class
import { ForestJob } from './job';
import { MISSING } from './bins';
import { Entropy, scoreTerms, Squares, termChange, usesEntropy } from './criterion';
import { LAST_BIN, offerSplit, sortRows } from './split';
import { MIXTURE } from './walk';

/** Offset of the accumulator for target t of a row. `rowContribution` returns the amount that the row adds to it. */
// @ts-ignore: decorator
@inline
function accumulatorOffset(K: i32, targets: usize, t: usize): usize {
  return K > 0 ? <usize>load<i32>(targets + (t << 2)) << 3 : t << 3;
}
// @ts-ignore: decorator
@inline
function rowContribution(K: i32, targets: usize, t: usize, w: f64): f64 {
  return K > 0 ? w : w * <f64>load<f32>(targets + (t << 2));
}

/** Zeroes the accumulators that the node's rows add to. */
function clear(job: ForestJob, sums: usize, rows: usize, m: i32): void {
  const K = job.classes, T = <usize>job.targetCount, table = job.targets;
  for (let i: usize = 0; i < <usize>m << 2; i += 4) {
    const rowTargets = table + <usize>load<u32>(rows + i) * (T << 2);
    for (let t: usize = 0; t < T; t++) store<f64>(sums + accumulatorOffset(K, rowTargets, t), 0);
  }
}

/** Sums the targets of a node's rows. Returns true if any target varies in the node. */
export function sumMultiTarget(job: ForestJob, lo: i32, m: i32): bool {
  const K = job.classes, T = <usize>job.targetCount, table = job.targets, totals = job.totals;
  const rows = job.treeRows + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const first = table + (m > 0 ? <usize>load<u32>(rows) * (T << 2) : 0);
  let W: f64 = 0, squares: f64 = 0, differs = false;
  clear(job, totals, rows, m);
  for (let i: usize = 0; i < <usize>m << 2; i += 4) {
    const rowTargets = table + <usize>load<u32>(rows + i) * (T << 2), w = <f64>load<f32>(weights + i);
    for (let t: usize = 0; t < T; t++) {
      const cell = totals + accumulatorOffset(K, rowTargets, t), sum = load<f64>(cell), amount = rowContribution(K, rowTargets, t, w);
      differs = differs || load<i32>(rowTargets + (t << 2)) != load<i32>(first + (t << 2));
      squares += termChange(job.isEntropy, sum, amount);
      store<f64>(cell, sum + amount);
    }
    W += w;
  }
  job.weight = W;
  job.squares = squares;
  return differs;
}

/** Makes the open node a leaf, with the mean of each numeric target, or the shares of the classes in the node. */
export function writeMultiTargetLeaf(job: ForestJob, node: usize, lo: i32, m: i32): void {
  const K = job.classes, T = <usize>job.targetCount, table = job.targets, totals = job.totals;
  const rows = job.treeRows + (<usize>lo << 2), W = job.weight, list = job.wordCount;
  const words = job.words + (<usize>list << 2);
  let n = 0;
  for (let i: usize = 0; i < <usize>(K > 0 ? m : min(m, 1)) << 2; i += 4) {
    const rowTargets = table + <usize>load<u32>(rows + i) * (T << 2);
    for (let t: usize = 0; t < T; t++) {
      const at = accumulatorOffset(K, rowTargets, t), sum = load<f64>(totals + at);
      if (K > 0 && sum == 0) continue;
      store<i32>(words + (<usize>n << 3), <i32>(at >>> 3), 4);
      store<f32>(words + (<usize>n << 3), <f32>(sum / W), 8);
      store<f64>(totals + at, 0);
      n++;
    }
  }
  store<i32>(words, n);
  job.wordCount = list + 1 + 2 * n;
  store<i32>(node, -1);
  store<i32>(node, list, 4);
  store<i32>(node, 0, 8);
  store<i32>(node, MIXTURE, 12);
}

/** Tries the splits between rows in the order of their codes. Rows from `present` on have missing values. */
function scanRowsBy<Criterion>(job: ForestJob, column: i32, lo: i32, m: i32, present: i32, missingLeft: i32): void {
  const isEntropy = usesEntropy<Criterion>();
  const K = job.classes, T = <usize>job.targetCount, table = job.targets;
  const rows = job.treeRows + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const codes = job.codes, sorted = job.sorted, left = job.left, totals = job.totals;
  const W = job.weight, minWeight = <f64>job.treeMinWeight;
  let a: f64 = 0, b = job.squares, L: f64 = 0;
  clear(job, left, rows, m);
  // If missing values go left, their rows come first.
  for (let i = missingLeft ? present - m : 0; i < present; i++) {
    const at = <usize>load<u32>(sorted + (<usize>(i < 0 ? i + m : i) << 2)), w = <f64>load<f32>(weights + (at << 2));
    const rowTargets = table + <usize>load<u32>(rows + (at << 2)) * (T << 2);
    for (let t: usize = 0; t < T; t++) {
      const cell = accumulatorOffset(K, rowTargets, t), amount = rowContribution(K, rowTargets, t, w), sum = load<f64>(left + cell);
      const rest = load<f64>(totals + cell) - sum;
      a += termChange(isEntropy, sum, amount);
      b += termChange(isEntropy, rest, -amount);
      store<f64>(left + cell, sum + amount);
    }
    L += w;
    const R = W - L;
    if (i < 0 || L < minWeight || R < minWeight) continue;
    if (i == present - 1) {
      if (present < m && !missingLeft) offerSplit(job, column, scoreTerms(job, isEntropy, a, b, L, R), LAST_BIN, 0);
      return;
    }
    const code = <i32>load<u8>(codes + at), next = <i32>load<u8>(codes + load<u32>(sorted + (<usize>(i + 1) << 2)));
    if (next != code) offerSplit(job, column, scoreTerms(job, isEntropy, a, b, L, R), (code + next - 1) >> 1, missingLeft);
  }
}

function scanRows(job: ForestJob, column: i32, lo: i32, m: i32, present: i32, missingLeft: i32): void {
  if (job.isEntropy) scanRowsBy<Entropy>(job, column, lo, m, present, missingLeft);
  else scanRowsBy<Squares>(job, column, lo, m, present, missingLeft);
}

/** Tries the splits by a column. `codes` has the node's bins, which are between `minCode` and `maxCode`. */
export function tryMultiTarget(job: ForestJob, column: i32, lo: i32, m: i32, minCode: i32, maxCode: i32): void {
  const codes = job.codes, sorted = job.sorted;
  sortRows(job, m, minCode, maxCode);
  let present = m;
  while (present > 0 && load<u8>(codes + load<u32>(sorted + (<usize>(present - 1) << 2))) == MISSING) present--;
  scanRows(job, column, lo, m, present, 0);
  if (present < m) scanRows(job, column, lo, m, present, 1);
}
