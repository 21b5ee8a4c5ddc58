// Converts the scores of trees (walk.ts) to predictions, and sums their losses. A row has `width` scores, then the
// number of trees that scored it. A row that no tree voted on is left out of the sums.
import { exp64, exp64x2, log1p64, log64 } from '../math';

/**
 * Link functions for classes. VOTES: scores are divided by the number of trees. LOGISTIC: two classes, and the score
 * is the log odds of the second. DEFAULT_LINK: a softmax over one score per class, or for numbers the score itself.
 */
@binding const VOTES: i32 = 0;
@binding const DEFAULT_LINK: i32 = 1;
@binding const LOGISTIC: i32 = 2;
/**
 * Inverse link functions of converted regression models: e^s, 1 / (1 + e^−s), ln(1 + e^s), s |s|.
 * ONE_VS_REST is for one-vs-rest classifiers: 1 / (1 + e^−s) for each class, normalised to sum to 1.
 */
@binding const EXP: i32 = 5;
@binding const SIGMOID: i32 = 6;
@binding const SOFTPLUS: i32 = 7;
@binding const SQUARE: i32 = 8;
@binding const ONE_VS_REST: i32 = 9;

/** 1 / (1 + e^−s) */
// @ts-ignore: decorator
@inline
function sigmoid(s: f64): f64 {
  const e = exp64(-abs<f64>(s));
  return (s >= 0 ? 1 : e) / (1 + e);
}

/** Applies the inverse link function to a score. */
function inverseLink(link: i32, s: f64): f64 {
  if (link == EXP) return s > 0 ? 1 / exp64(-s) : exp64(s);
  if (link == SIGMOID) return sigmoid(s);
  if (link == SOFTPLUS) return max<f64>(s, 0) + log1p64(exp64(-abs<f64>(s)));
  return link == SQUARE ? s * abs<f64>(s) : s;
}

/** Writes e^(score − the highest score) for `bytes` of scores, and returns the sum. */
function writeExponentials(bytes: usize, scores: usize, to: usize): f64 {
  let highest = v128.load32_splat(scores), sum: f64 = 0;
  for (let at: usize = 4; at < bytes; at += 4) highest = f32x4.pmax(highest, v128.load32_splat(scores + at));
  for (let at: usize = 0; at < bytes; at += 8) {
    const e = exp64x2(f64x2.sub(f64x2.promote_low_f32x4(v128.load64_zero(scores + at)), f64x2.promote_low_f32x4(highest)));
    const rounded = f32x4.demote_f64x2_zero(e);
    v128.store32_lane(to + at, rounded, 0);
    sum += f64x2.extract_lane(e, 0);
    if (at + 4 == bytes) break;
    v128.store32_lane(to + at, rounded, 1, 4);
    sum += f64x2.extract_lane(e, 1);
  }
  return sum;
}

/** Writes the probabilities of K classes to `to`, which may be `scores` itself. */
function writeProbabilities(K: i32, link: i32, scores: usize, voters: f32, to: usize): void {
  if (link == LOGISTIC) {
    const p = <f32>sigmoid(<f64>load<f32>(scores));
    store<f32>(to, 1 - p);
    store<f32>(to, p, 4);
    return;
  }
  if (link == VOTES) {
    for (let k: usize = 0; k < <usize>K << 2; k += 4) store<f32>(to + k, load<f32>(scores + k) / voters);
    return;
  }
  const end = <usize>K << 2;
  let sum: f64 = 0, k: usize = 0;
  if (link == ONE_VS_REST) {
    for (let at: usize = 0; at < end; at += 4) {
      const e = sigmoid(<f64>load<f32>(scores + at));
      store<f32>(to + at, <f32>e);
      sum += e;
    }
  } else sum = writeExponentials(end, scores, to);
  for (; k + 4 < end; k += 8) {
    v128.store64_lane(to + k, f32x4.demote_f64x2_zero(f64x2.div(f64x2.promote_low_f32x4(v128.load64_zero(to + k)), f64x2.splat(sum))), 0);
  }
  if (k < end) store<f32>(to + k, <f32>(<f64>load<f32>(to + k) / sum));
}

/**
 * Writes the predicted class of each of `count` rows (i32), and its K probabilities (f32). Adds four numbers to
 * `sums` (f64): Σ −log p of the labels, number of rows whose label is a class of the model, number of misclassified
 * rows, number of rows. The loss clips p at EPSILON. With VOTES, it counts at least
 * `votesMin` votes for a label; that is 0 for the log loss.
 */
export function trees_classes(
  count: i32, directory: usize, K: i32, width: i32, link: i32, votesMin: f64, scores: usize, probabilities: usize, best: usize, sums: usize,
): void {
  let loss: f64 = 0, known = 0, wrong = 0, scored = 0;
  for (let i = 0; i < count; i++, directory += 16, scores += <usize>(width + 1) << 2, best += 4) {
    const voters = load<f32>(scores + (<usize>width << 2)), label = load<i32>(directory, 12);
    let top = 0;
    if (voters > 0 || link != VOTES) {
      writeProbabilities(K, link, scores, voters, probabilities);
      for (let k = 1; k < K; k++) {
        if (load<f32>(probabilities + (<usize>k << 2)) > load<f32>(probabilities + (<usize>top << 2))) top = k;
      }
      scored++;
      wrong += i32(top != label);
      if (label >= 0) {
        const p = <f64>load<f32>(probabilities + (<usize>label << 2));
        loss -= log64(max<f64>(max<f64>(p, f64.EPSILON), link == VOTES ? votesMin / <f64>voters : 0));
        known++;
      }
    }
    store<i32>(best, top);
    probabilities += <usize>K << 2;
  }
  store<f64>(sums, load<f64>(sums) + loss);
  store<f64>(sums, load<f64>(sums, 8) + <f64>known, 8);
  store<f64>(sums, load<f64>(sums, 16) + <f64>wrong, 16);
  store<f64>(sums, load<f64>(sums, 24) + <f64>scored, 24);
}

/**
 * Writes the prediction for each of `count` rows (f64): the inverse link of base + score, or base + the mean vote.
 * `factors`, unless 0, has an f32 per row that multiplies the prediction. Adds Σ (y − s)², Σ y, Σ y² and the number
 * of rows to `sums` (f64).
 */
export function trees_numbers(
  count: i32, directory: usize, link: i32, base: f64, scores: usize, factors: usize, numbers: usize, sums: usize,
): void {
  let errors: f64 = 0, labels: f64 = 0, squares: f64 = 0, scored = 0;
  for (let i = 0; i < count; i++, directory += 16, scores += 8, numbers += 8) {
    const voters = load<f32>(scores, 4), y = <f64>load<f32>(directory, 12);
    let s = inverseLink(link, base + <f64>load<f32>(scores));
    if (link == VOTES) s = voters > 0 ? base + <f64>load<f32>(scores) / <f64>voters : base;
    if (factors) s *= <f64>load<f32>(factors + (<usize>i << 2));
    store<f64>(numbers, s);
    if (link == VOTES && !(voters > 0)) continue;
    scored++;
    errors += (y - s) * (y - s);
    labels += y;
    squares += y * y;
  }
  store<f64>(sums, load<f64>(sums) + errors);
  store<f64>(sums, load<f64>(sums, 8) + labels, 8);
  store<f64>(sums, load<f64>(sums, 16) + squares, 16);
  store<f64>(sums, load<f64>(sums, 24) + <f64>scored, 24);
}
