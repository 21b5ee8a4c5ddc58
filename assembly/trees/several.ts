// Trees of a forest that predict several targets. The score of a split (split.ts) is the sum of the targets' scores,
// and a leaf has a mixture with the means of all targets.
//
//   TARGETS    rows × T    numbers (f32), or classes (i32); the classes of a target are numbered after those of
//              the previous one
//   ALL, LEFT  Σ weight · value for each numeric target, or Σ weight for each class
import {
  ALL, CLASSES, CODES, LEAST, LEFT, OWN_ROWS, OWN_WEIGHTS, SORTED, SQUARES, TARGETS, TARGET_COUNT, WEIGHT, WORDS, WORD_COUNT,
  field, place,
} from './job';
import { MISSING } from './bins';
import { LAST, offer, sortRows } from './split';
import { MIXTURE } from './walk';

/** Offset of the accumulator for target t of a row. `shareOf` returns the amount that the row adds to it. */
// @ts-ignore: decorator
@inline
function cellOf(K: i32, targets: usize, t: usize): usize {
  return K > 0 ? <usize>load<i32>(targets + (t << 2)) << 3 : t << 3;
}
// @ts-ignore: decorator
@inline
function shareOf(K: i32, targets: usize, t: usize, w: f64): f64 {
  return K > 0 ? w : w * <f64>load<f32>(targets + (t << 2));
}

/** Zeroes the accumulators that the node's rows add to. */
function clear(job: usize, sums: usize, rows: usize, m: i32): void {
  const K = field(job, CLASSES), T = <usize>field(job, TARGET_COUNT), table = place(job, TARGETS);
  for (let i: usize = 0; i < <usize>m << 2; i += 4) {
    const own = table + <usize>load<u32>(rows + i) * (T << 2);
    for (let t: usize = 0; t < T; t++) store<f64>(sums + cellOf(K, own, t), 0);
  }
}

/** Sums the targets of a node's rows. Returns true if any target varies in the node. */
export function openSeveral(job: usize, lo: i32, m: i32): bool {
  const K = field(job, CLASSES), T = <usize>field(job, TARGET_COUNT), table = place(job, TARGETS), all = place(job, ALL);
  const rows = place(job, OWN_ROWS) + (<usize>lo << 2), weights = place(job, OWN_WEIGHTS) + (<usize>lo << 2);
  const first = table + (m > 0 ? <usize>load<u32>(rows) * (T << 2) : 0);
  let W: f64 = 0, squares: f64 = 0, differs = false;
  clear(job, all, rows, m);
  for (let i: usize = 0; i < <usize>m << 2; i += 4) {
    const own = table + <usize>load<u32>(rows + i) * (T << 2), w = <f64>load<f32>(weights + i);
    for (let t: usize = 0; t < T; t++) {
      const cell = all + cellOf(K, own, t), sum = load<f64>(cell), share = shareOf(K, own, t, w);
      differs = differs || load<i32>(own + (t << 2)) != load<i32>(first + (t << 2));
      squares += share * (sum + sum + share);
      store<f64>(cell, sum + share);
    }
    W += w;
  }
  store<f64>(job + WEIGHT, W);
  store<f64>(job + SQUARES, squares);
  return differs;
}

/** Makes the open node a leaf, with the mean of each numeric target, or the shares of the classes in the node. */
export function closeSeveral(job: usize, node: usize, lo: i32, m: i32): void {
  const K = field(job, CLASSES), T = <usize>field(job, TARGET_COUNT), table = place(job, TARGETS), all = place(job, ALL);
  const rows = place(job, OWN_ROWS) + (<usize>lo << 2), W = load<f64>(job + WEIGHT), list = field(job, WORD_COUNT);
  const words = place(job, WORDS) + (<usize>list << 2);
  let n = 0;
  for (let i: usize = 0; i < <usize>(K > 0 ? m : min(m, 1)) << 2; i += 4) {
    const own = table + <usize>load<u32>(rows + i) * (T << 2);
    for (let t: usize = 0; t < T; t++) {
      const at = cellOf(K, own, t), sum = load<f64>(all + at);
      if (K > 0 && sum == 0) continue;
      store<i32>(words + (<usize>n << 3), <i32>(at >>> 3), 4);
      store<f32>(words + (<usize>n << 3), <f32>(sum / W), 8);
      store<f64>(all + at, 0);
      n++;
    }
  }
  store<i32>(words, n);
  store<i32>(job + WORD_COUNT, list + 1 + 2 * n);
  store<i32>(node, -1);
  store<i32>(node, list, 4);
  store<i32>(node, 0, 8);
  store<i32>(node, MIXTURE, 12);
}

/** Tries the splits between rows in the order of their codes. Rows from `present` on have missing values. */
function scanRows(job: usize, column: i32, lo: i32, m: i32, present: i32, missingLeft: i32): void {
  const K = field(job, CLASSES), T = <usize>field(job, TARGET_COUNT), table = place(job, TARGETS);
  const rows = place(job, OWN_ROWS) + (<usize>lo << 2), weights = place(job, OWN_WEIGHTS) + (<usize>lo << 2);
  const codes = place(job, CODES), sorted = place(job, SORTED), left = place(job, LEFT), all = place(job, ALL);
  const W = load<f64>(job + WEIGHT), least = <f64>load<f32>(job + LEAST);
  let a: f64 = 0, b = load<f64>(job + SQUARES), L: f64 = 0;
  clear(job, left, rows, m);
  // If missing values go left, their rows come first.
  for (let i = missingLeft ? present - m : 0; i < present; i++) {
    const at = <usize>load<u32>(sorted + (<usize>(i < 0 ? i + m : i) << 2)), w = <f64>load<f32>(weights + (at << 2));
    const own = table + <usize>load<u32>(rows + (at << 2)) * (T << 2);
    for (let t: usize = 0; t < T; t++) {
      const cell = cellOf(K, own, t), share = shareOf(K, own, t, w), sum = load<f64>(left + cell);
      const rest = load<f64>(all + cell) - sum;
      a += share * (sum + sum + share);
      b -= share * (rest + rest - share);
      store<f64>(left + cell, sum + share);
    }
    L += w;
    const R = W - L;
    if (i < 0 || L < least || R < least) continue;
    if (i == present - 1) {
      if (present < m && !missingLeft) offer(job, column, a / L + b / R, LAST, 0);
      return;
    }
    const code = <i32>load<u8>(codes + at), next = <i32>load<u8>(codes + load<u32>(sorted + (<usize>(i + 1) << 2)));
    if (next != code) offer(job, column, a / L + b / R, (code + next - 1) >> 1, missingLeft);
  }
}

/** Tries the splits by a column. CODES has the node's bins, which are between `least` and `most`. */
export function trySeveral(job: usize, column: i32, lo: i32, m: i32, least: i32, most: i32): void {
  const codes = place(job, CODES), sorted = place(job, SORTED);
  sortRows(job, m, least, most);
  let present = m;
  while (present > 0 && load<u8>(codes + load<u32>(sorted + (<usize>(present - 1) << 2))) == MISSING) present--;
  scanRows(job, column, lo, m, present, 0);
  if (present < m) scanRows(job, column, lo, m, present, 1);
}
