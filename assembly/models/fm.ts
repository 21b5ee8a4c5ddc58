// Factorization machines (Rendle 2010).
//
//   score(x) = b + Σ_j w_j x_j + Σ_{i<j} ⟨v_i, v_j⟩ x_i x_j          ∂score/∂v_j = x_j (s − v_j x_j),  s = Σ_j v_j x_j
//
// A feature's row has rank + 1 floats for each output: v_j, then w_j. `classes` is 0 for regression. Regression and two
// classes have one output; more classes have one each.
import { openRow, rowColumns, rowValues } from '../data';
import { exp64, isHeldOut, log1p64, log64 } from '../math';
import { hsum, madd } from '../simd';

/** Returns one output's score without the intercept, and writes s to `sums`. The row has `end` / 4 entries. */
function scoreRow(end: usize, position: usize, value: usize, rankBytes: usize, rowBytes: usize, table: usize, sums: usize): f32 {
  let score: f32 = 0, pairs = f32x4.splat(0), f: usize = 0;
  for (let j: usize = 0; j < end; j += 4) {
    score += load<f32>(value + j) * load<f32>(table + rankBytes + rowBytes * load<usize>(position + j));
  }
  for (; f + 64 <= rankBytes; f += 64) {
    let s0 = f32x4.splat(0), s1 = s0, s2 = s0, s3 = s0;
    for (let j: usize = 0; j < end; j += 4) {
      const row = table + f + rowBytes * load<usize>(position + j), x = v128.load32_splat(value + j);
      const t0 = f32x4.mul(v128.load(row), x), t1 = f32x4.mul(v128.load(row, 16), x);
      const t2 = f32x4.mul(v128.load(row, 32), x), t3 = f32x4.mul(v128.load(row, 48), x);
      pairs = f32x4.add(pairs, f32x4.add(madd(t0, s0, f32x4.mul(t1, s1)), madd(t2, s2, f32x4.mul(t3, s3))));
      s0 = f32x4.add(s0, t0);
      s1 = f32x4.add(s1, t1);
      s2 = f32x4.add(s2, t2);
      s3 = f32x4.add(s3, t3);
    }
    v128.store(sums + f, s0);
    v128.store(sums + f, s1, 16);
    v128.store(sums + f, s2, 32);
    v128.store(sums + f, s3, 48);
  }
  for (; f + 16 <= rankBytes; f += 16) {
    let sum = f32x4.splat(0);
    for (let j: usize = 0; j < end; j += 4) {
      const term = f32x4.mul(v128.load(table + f + rowBytes * load<usize>(position + j)), v128.load32_splat(value + j));
      pairs = madd(term, sum, pairs);
      sum = f32x4.add(sum, term);
    }
    v128.store(sums + f, sum);
  }
  for (; f < rankBytes; f += 4) {
    let sum: f32 = 0;
    for (let j: usize = 0; j < end; j += 4) {
      const term = load<f32>(table + f + rowBytes * load<usize>(position + j)) * load<f32>(value + j);
      score += term * sum;
      sum += term;
    }
    store<f32>(sums + f, sum);
  }
  return score + hsum(pairs);
}

/** Adds slope · ∂score/∂θ + noise · penalty · θ to the gradients of one output. */
function addRowGradient(
  end: usize, position: usize, value: usize, rankBytes: usize, rowBytes: usize, table: usize, sums: usize,
  slope: f32, noise: f32, penalties: usize, gradient: usize,
): void {
  for (let j: usize = 0; j < end; j += 4) {
    const at = load<usize>(position + j), x = load<f32>(value + j), penalty = penalties + (at << 3);
    const a = slope * x, b = noise * load<f32>(penalty) - a * x, a4 = f32x4.splat(a), b4 = f32x4.splat(b);
    let row = table + rowBytes * at, out = gradient + rowBytes * at, sum = sums, left = rankBytes;
    for (; left >= 64; left -= 64, row += 64, out += 64, sum += 64) {
      v128.store(out, madd(a4, v128.load(sum), madd(b4, v128.load(row), v128.load(out))));
      v128.store(out, madd(a4, v128.load(sum, 16), madd(b4, v128.load(row, 16), v128.load(out, 16))), 16);
      v128.store(out, madd(a4, v128.load(sum, 32), madd(b4, v128.load(row, 32), v128.load(out, 32))), 32);
      v128.store(out, madd(a4, v128.load(sum, 48), madd(b4, v128.load(row, 48), v128.load(out, 48))), 48);
    }
    if (left) {
      for (; left >= 16; left -= 16, row += 16, out += 16, sum += 16) {
        v128.store(out, madd(a4, v128.load(sum), madd(b4, v128.load(row), v128.load(out))));
      }
      for (; left; left -= 4, row += 4, out += 4, sum += 4) {
        store<f32>(out, a * load<f32>(sum) + b * load<f32>(row) + load<f32>(out));
      }
    }
    store<f32>(out, a + noise * load<f32>(penalty, 4) * load<f32>(row) + load<f32>(out));
  }
}

/** Reads the first and last word of the entries' parameters and gradients. In a loop this short, their cache misses overlap. */
function preloadRow(end: usize, position: usize, rowBytes: usize, table: usize, gradient: usize): i32 {
  let sum = 0;
  for (let j: usize = 0; j < end; j += 4) {
    const first = rowBytes * load<usize>(position + j), last = first + rowBytes - 4;
    sum += load<i32>(table + first) + load<i32>(table + last) + load<i32>(gradient + first) + load<i32>(gradient + last);
  }
  return sum;
}

/** Replaces a row's scores by the derivatives of its log loss, and returns that loss. */
function differentiateLogLoss(classes: i32, label: i32, scores: usize): f64 {
  if (classes == 2) {
    const sign = <f64>(2 * label - 1), margin = sign * <f64>load<f32>(scores), e = exp64(-abs(margin));
    store<f32>(scores, <f32>((-sign * select<f64>(e, 1, margin > 0)) / (1 + e)));
    return max(-margin, 0) + log1p64(e);
  }
  const end = scores + (<usize>classes << 2), own = scores + (<usize>label << 2), score = load<f32>(own);
  let highest = score, sum: f64 = 0;
  for (let at = scores; at < end; at += 4) highest = max(highest, load<f32>(at));
  for (let at = scores; at < end; at += 4) {
    // The bound keeps subnormal numbers, which are slow, out of the gradients.
    const e = exp64(max<f64>(load<f32>(at) - highest, -30));
    store<f32>(at, <f32>e);
    sum += e;
  }
  for (let at = scores; at < end; at += 4) store<f32>(at, load<f32>(at) / <f32>sum - <f32>(at == own));
  return log64(sum) + <f64>(highest - score);
}

/** The curvature that the intercept's Newton steps start with. It keeps the first steps of a batch short. */
const PRIOR_CURVATURE: f32 = 8;

/** Returns ⟨u + shift, s⟩. */
function scoreSharedFactors(rankBytes: usize, u: usize, shift: usize, sums: usize): f32 {
  let score: f32 = 0;
  for (let f: usize = 0; f < rankBytes; f += 4) score += (load<f32>(u + f) + load<f32>(shift + f)) * load<f32>(sums + f);
  return score;
}

/** A normalized step: shift ← shift − step · s / (1 + max(‖s‖², meanNorm)). Then adds u to s. Returns the earlier ‖s‖². */
function stepSharedFactors(rankBytes: usize, step: f32, meanNorm: f32, u: usize, shift: usize, sums: usize): f32 {
  let norm: f32 = 0;
  for (let f: usize = 0; f < rankBytes; f += 4) norm += load<f32>(sums + f) * load<f32>(sums + f);
  step /= 1 + max(norm, meanNorm);
  for (let f: usize = 0; f < rankBytes; f += 4) {
    const s = load<f32>(sums + f);
    store<f32>(shift + f, load<f32>(shift + f) - step * s);
    store<f32>(sums + f, s + load<f32>(u + f));
  }
  return norm;
}

/**
 * Adds the gradient of a CSR batch to `gradient` and `interceptGradient`. Numeric labels count as (y − mean) / deviation.
 * `penalties` (fm_penalties) are multiplied by the root mean square of the residuals so far.
 *
 * A private copy of the intercept takes a Newton step after every row. So an error that all rows share goes to the
 * intercept alone. Otherwise every feature would correct it at once, and large or stale batches would overshoot.
 * The shared factors u do the same for the factors: they belong to a feature that is 1 in every row, and add ⟨u, s⟩ to
 * the score. `sharedRate` scales their steps; 0 turns them off. `intercept` holds b for each output, then u for each.
 *
 * `totals`, 7 × f64: adds the loss and weight of the training rows, then of the held-out rows (`isHeldOut`), which have
 * no gradient. Then writes the batch's curvature by the score, the part of it that the private intercept leaves to the
 * features, and the mean of ‖s‖². `work`: outputs × (2 rank + 3) floats.
 */
export function fm_gradient(
  rows: i32, rank: i32, classes: i32, rowBytes: i32, mean: f64, deviation: f64, seed: u32, held: f64, sharedRate: f32,
  rowStart: usize, position: usize, value: usize, target: usize, weight: usize, penalties: usize,
  table: usize, intercept: usize, gradient: usize, interceptGradient: usize, totals: usize, work: usize,
): void {
  const outputBytes = <usize>select<i32>(classes, 1, classes > 2) << 2, rankBytes = <usize>rank << 2;
  const curvatures = work + outputBytes, shifts = curvatures + outputBytes, sharedShifts = shifts + outputBytes;
  const sums = sharedShifts + outputBytes * rank, shared = intercept + outputBytes;
  let squares: f32 = 0, seen: f32 = 0, norms: f32 = 0;
  for (let at = shifts; at < sums; at += 4) store<f32>(at, 0);
  for (let k: usize = 0; k < outputBytes; k += 4) store<f32>(curvatures + k, PRIOR_CURVATURE);
  for (let i = 0; i < rows; i++, rowStart += 4, target += 4) {
    const first = load<usize>(rowStart) << 2, end = (load<usize>(rowStart, 4) << 2) - first;
    // The store only keeps the compiler from removing the loads.
    store<i32>(work, preloadRow(end, position + first, rowBytes, table, gradient));
    const c: f32 = weight ? load<f32>(weight + (<usize>i << 2)) : 1;
    for (let k: usize = 0; k < outputBytes; k += 4) {
      let score = scoreRow(end, position + first, value + first, rankBytes, rowBytes, table + k * (rank + 1), sums + k * rank);
      if (sharedRate > 0) score += scoreSharedFactors(rankBytes, shared + k * rank, sharedShifts + k * rank, sums + k * rank);
      store<f32>(work + k, score + load<f32>(intercept + k) + load<f32>(shifts + k));
    }
    let loss: f64;
    if (classes == 0) {
      const error = <f64>load<f32>(work) - (<f64>load<f32>(target) - mean) / deviation;
      store<f32>(work, <f32>error);
      loss = 0.5 * error * error;
    } else loss = differentiateLogLoss(classes, load<i32>(target), work);
    const isHeld = isHeldOut(seed, i, held), total = isHeld ? totals + 16 : totals;
    store<f64>(total, load<f64>(total) + <f64>c * loss);
    store<f64>(total, load<f64>(total, 8) + <f64>c, 8);
    if (isHeld || c == 0) continue;
    for (let k: usize = 0; k < outputBytes; k += 4, seen += c) squares += c * load<f32>(work + k) * load<f32>(work + k);
    const noise = sqrt(squares / seen), meanNorm = norms / seen;
    for (let k: usize = 0; k < outputBytes; k += 4) {
      const residual = load<f32>(work + k), offset = k * (rank + 1);
      const curvature = load<f32>(curvatures + k) + (classes ? c * abs(residual) * (1 - abs(residual)) : c);
      store<f32>(curvatures + k, curvature);
      const step = (c * residual) / curvature, at = k * rank;
      store<f32>(shifts + k, load<f32>(shifts + k) - step);
      if (sharedRate > 0) {
        // The second term keeps a row of great weight from overshooting.
        const sharedStep = (c * residual) / (curvature / sharedRate + c);
        norms += c * stepSharedFactors(rankBytes, sharedStep, meanNorm, shared + at, sharedShifts + at, sums + at);
      }
      addRowGradient(
        end, position + first, value + first, rankBytes, rowBytes, table + offset, sums + k * rank,
        c * residual, noise, penalties, gradient + offset,
      );
    }
  }
  // The log loss has no curvature at confident mistakes; the squared residuals stand in for it.
  let highest = classes ? squares / <f32>(outputBytes >> 2) : <f32>0;
  for (let k: usize = 0; k < outputBytes; k += 4) {
    const curvature = load<f32>(curvatures + k), first = outputBytes + k * rank;
    highest = max(highest, curvature - PRIOR_CURVATURE);
    store<f32>(interceptGradient + k, load<f32>(interceptGradient + k) - load<f32>(shifts + k) * curvature);
    for (let at = first; sharedRate > 0 && at < first + rankBytes; at += 4) {
      store<f32>(interceptGradient + at, load<f32>(interceptGradient + at) - (load<f32>(shifts + at) * curvature) / sharedRate);
    }
  }
  store<f64>(totals, highest, 32);
  store<f64>(totals, (highest * PRIOR_CURVATURE) / (highest + PRIOR_CURVATURE), 40);
  store<f64>(totals, seen > 0 ? norms / seen : 0, 48);
}

/**
 * Divides the gradients of `count` features: those of the weights by max(1, n · linear), and those of the factors by
 * max(1, n · factors). n is the feature's i32 in `counts`.
 */
export function fm_damp(
  count: i32, rank: i32, outputs: i32, rowBytes: i32, linear: f32, factors: f32, features: usize, counts: usize, gradient: usize,
): void {
  const larger = max(linear, factors);
  for (let i = 0; i < count; i++, features += 4, gradient += rowBytes) {
    const n = <f32>load<i32>(counts + (load<usize>(features) << 2));
    if (n * larger <= 1) continue;
    const scale = <f32>1 / max<f32>(1, n * factors);
    for (let k = 0, at = gradient; k < outputs; k++, at += 4) {
      for (let f = 0; f < rank; f++, at += 4) store<f32>(at, scale * load<f32>(at));
      store<f32>(at, load<f32>(at) / max<f32>(1, n * linear));
    }
  }
}

/** Moves the shared factors' part of the score into the weights of `rows` table rows: w_j ← w_j + ⟨u, v_j⟩. */
export function fm_fold_shared(rows: i32, rank: i32, outputs: i32, rowBytes: i32, shared: usize, table: usize): void {
  for (let i = 0; i < rows; i++, table += rowBytes) {
    for (let k = 0, at = table, u = shared; k < outputs; k++, at += 4) {
      let product: f32 = 0;
      for (let f = 0; f < rank; f++, at += 4, u += 4) product += load<f32>(u) * load<f32>(at);
      store<f32>(at, load<f32>(at) + product);
    }
  }
}

/**
 * Writes two floats for each of `count` features: the penalties per occurrence of its factors, (root √n + constant) / n,
 * and of its weight, linear / n. n is the feature's i32 in `counts`.
 */
export function fm_penalties(count: i32, root: f32, constant: f32, linear: f32, features: usize, counts: usize, out: usize): void {
  for (let i = 0; i < count; i++, features += 4, out += 8) {
    const inverse = <f32>1 / <f32>max(1, load<i32>(counts + (load<usize>(features) << 2)));
    store<f32>(out, root * sqrt(inverse) + constant * inverse);
    store<f32>(out, linear * inverse, 4);
  }
}

/** Adds each feature's number of nonzero values to `counts` (i32), and returns Σ x². `work`: see `openRow`. */
export function fm_count(storage: i32, count: i32, d: i32, scale: f32, directory: usize, counts: usize, work: usize): f64 {
  let total: f64 = 0;
  for (let i = 0; i < count; i++, directory += 16) {
    const end = <usize>openRow(storage, directory, d, scale, work) << 2;
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    let squares: f64 = 0;
    for (let j: usize = 0; j < end; j += 4) {
      const cell = counts + (load<usize>(columns + j) << 2), x = <f64>load<f32>(values + j);
      store<i32>(cell, load<i32>(cell) + i32(x != 0));
      squares += x * x;
    }
    total += squares;
  }
  return total;
}

/** Zeroes those of `rows` table rows whose i32 in `counts` is 0. */
export function fm_clear_unseen(rows: i32, rowBytes: i32, counts: usize, table: usize): void {
  for (let i = 0; i < rows; i++, counts += 4, table += rowBytes) {
    if (load<i32>(counts) == 0) for (let at = 0; at < rowBytes; at += 16) v128.store(table + at, f32x4.splat(0));
  }
}

/**
 * Writes deviation · score for each output of `count` rows; a row's scores take outputs + 1 floats. The table has no padding.
 *
 * Unless `scales` is 0, x_j counts as (x_j − centres_j) · scales_j. `centred` lists the columns whose centre is not 0,
 * ascending, followed by d. Unless `marks` is 0, the table has only the marked columns (../linear/non-empty.ts).
 * `position` and `value` have room for a row and the centred columns, `sums` for `rank` floats. `work`: see `openRow`.
 */
export function fm_scores(
  storage: i32, count: i32, d: i32, rank: i32, outputs: i32, scale: f32, deviation: f32, directory: usize,
  centres: usize, scales: usize, centred: usize, marks: usize, before: usize, table: usize, intercept: usize,
  scores: usize, position: usize, value: usize, sums: usize, work: usize,
): void {
  const outputBytes = <usize>outputs << 2;
  for (let i = 0; i < count; i++, directory += 16, scores += outputBytes + 4) {
    const stored = <usize>openRow(storage, directory, d, scale, work) << 2;
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    let end: usize = 0;
    for (let j: usize = 0, next = centred; ; end += 4) {
      const own = j < stored ? load<usize>(columns + j) : <usize>d;
      let column = min(own, load<usize>(next)), x: f32 = 0;
      if (column == <usize>d) break;
      if (column == load<usize>(next)) next += 4;
      if (column == own) {
        x = load<f32>(values + j);
        j += 4;
      }
      if (scales) x = (x - load<f32>(centres + (column << 2))) * load<f32>(scales + (column << 2));
      if (marks) {
        const word = (column >> 5) << 2;
        column = load<u32>(before + word) + popcnt(load<u32>(marks + word) & ((1 << <u32>column) - 1));
      }
      store<usize>(position + end, column);
      store<f32>(value + end, x);
    }
    for (let k: usize = 0; k < outputBytes; k += 4) {
      const score = scoreRow(end, position, value, <usize>rank << 2, outputBytes * (rank + 1), table + k * (rank + 1), sums);
      store<f32>(scores + k, deviation * (score + load<f32>(intercept + k)));
    }
  }
}
