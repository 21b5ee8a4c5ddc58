// The parameters of a factorization machine during its training. Features are renumbered by descending frequency.
//
//   frequent   v for each output, padded to four floats │ w for each │ penalties │ w's accumulator for each │ v's for each
//   rare                                                  w for each │ penalties │ w's accumulator for each
//
// The first rare row is the intercept. Unless `saved` is 0, it has the rows of a saved model (fm.ts), `savedBytes` apart.
import { mix } from '../math';
import { item, setItem } from '../tables/lists';
import { encodeCount } from '../tables/replicas';

@binding const RARE_BUCKETS = 256;

/** The floats that hold the factors of one output. */
@binding
function padRank(nComponents: i32): i32 {
  return nComponents + 3 & -4;
}

/** The accumulators, with which a row ends. */
@binding
function countAccumulators(outputs: i32, hasFactors: i32): i32 {
  return outputs * (1 + hasFactors);
}

/** The floats of a row. `hasFactors`: 1 for a frequent feature, 0 for a rare one. */
@binding
function countRowFloats(outputs: i32, nComponents: i32, hasFactors: i32): i32 {
  return outputs * (hasFactors * padRank(nComponents) + 1) + 1 + countAccumulators(outputs, hasFactors);
}

/**
 * Writes the bucket of the features [first, last) to `map`, and counts them in `histogram` (512 × i32): first the frequent ones by
 * descending count, then the rare ones. A feature keeps its saved factors and weight. Without either, an absent one gets −1.
 */
export function fm_classify(
  first: i32, last: i32, minCount: i32, nComponents: i32, outputs: i32, savedBytes: i32, counts: usize, saved: usize, map: usize, histogram: usize,
): void {
  for (let j = first; j < last; j++) {
    const count = item(counts, j);
    let hasFactors = count >= minCount, hasWeight = count > 0;
    for (let k = 0, at = saved + <usize>j * <usize>savedBytes; saved && !hasFactors && k < outputs; k++, at += 4) {
      for (let f = 0; f < nComponents; f++, at += 4) hasFactors = hasFactors || load<f32>(at) != 0;
      hasWeight = hasWeight || load<f32>(at) != 0;
    }
    const bucket = (hasFactors ? 255 : RARE_BUCKETS + 255) - encodeCount(count);
    setItem(map, j, hasFactors || hasWeight ? bucket : -1);
    if (hasFactors || hasWeight) setItem(histogram, bucket, item(histogram, bucket) + 1);
  }
}

/**
 * Gives the features [first, last) their positions: `next` has the next one for each bucket. Frequent features beyond the first
 * `replicated` take theirs from next[512], and so stay in ascending order. Writes `features` and `uses` by position, and replaces
 * each bucket in `map` by 1 + the position of a frequent feature, by minus the row of a rare one, or by 0.
 */
export function fm_place(
  first: i32, last: i32, replicated: i32, frequent: i32, counts: usize, map: usize, next: usize, features: usize, uses: usize,
): void {
  for (let j = first; j < last; j++) {
    let bucket = item(map, j);
    if (bucket < 0) {
      setItem(map, j, 0);
      continue;
    }
    if (bucket < RARE_BUCKETS && item(next, bucket) >= replicated) bucket = 2 * RARE_BUCKETS;
    const position = item(next, bucket);
    setItem(next, bucket, position + 1);
    setItem(features, position, j);
    setItem(uses, position, item(counts, j));
    setItem(map, j, position < frequent ? position + 1 : frequent - position);
  }
}

/** A number as a bfloat16 that is neither subnormal nor infinite. */
// @ts-ignore: decorator
@inline
function toHalf(x: f32): i32 {
  return (reinterpret<i32>(max<f32>(1e-30, min<f32>(1e30, x))) + 0x8000) >> 16;
}

/**
 * The L2 penalties that each of a feature's n occurrences adds, as two bfloat16 that together are a normal f32: in the high half
 * linear / n for the weight, and in the low half (root √Σx⁴ + constant) / n for the factors. √Σx⁴ bounds the noise in an
 * interaction's gradient. It counts as √n, or as the square of the feature's largest value if that is more.
 */
export function fm_penalties(count: f32, peak: f32, root: f32, constant: f32, linear: f32): i32 {
  const n = max<f32>(1, count);
  return (toHalf(linear / n) << 16) | toHalf((root * max(sqrt(n), peak * peak) + constant) / n);
}

/** An accumulator with which the step size starts at no more than 1 / curvature. */
// @ts-ignore: decorator
@inline
function boundStep(rate: f32, curvature: f32): f32 {
  return max<f32>(1, min<f32>(1e36, rate * curvature * (rate * curvature)));
}

/** The curvature along the factors is x² ‖s‖², and an outlier often has others beside it. This stands in for ‖s‖². */
const FACTOR_CURVATURE: f32 = 4;

/**
 * Writes the zeroed rows of `count` listed `features`, with factors if `hasFactors`. Factors that were not saved start within
 * ±`range`, because zeros are a saddle point. A feature with an f32 in `peaks`, unless that address is 0, starts with smaller
 * factors and steps, so that its largest value cannot throw the model off.
 *
 * Accumulators are not saved. `earlierCounts`, unless 0, has an f32 for each feature: its occurrences in earlier trainings. For each,
 * it starts with the squared gradient `earlierSquare`; for its factors, times `squaredNorm` · their mean square, in place of s².
 */
export function fm_initialize(
  count: i32, hasFactors: i32, nComponents: i32, outputs: i32, rowBytes: i32, savedBytes: i32, seed: u32,
  range: f32, rate: f32, root: f32, constant: f32, linear: f32, earlierSquare: f32, squaredNorm: f32,
  features: usize, counts: usize, earlierCounts: usize, peaks: usize, saved: usize, out: usize,
): void {
  const rankBytes = hasFactors ? <usize>padRank(nComponents) << 2 : 0, outputBytes = <usize>outputs << 2;
  for (let i = 0; i < count; i++, out += rowBytes) {
    const j = item(features, i), n = item(counts, j), peak = peaks ? load<f32>(peaks + (<usize>j << 2)) : 0;
    const factorSquares = boundStep(rate, FACTOR_CURVATURE * peak * peak), weights = out + <usize>outputs * rankBytes;
    const unit = n > 0 && hasFactors ? range / sqrt(sqrt(factorSquares)) / <f32>2147483648.0 : 0, key = mix(seed, j);
    const first = saved + <usize>j * <usize>savedBytes, earlier = earlierCounts ? load<f32>(earlierCounts + (<usize>j << 2)) : 0;
    store<i32>(weights + outputBytes, fm_penalties(<f32>n + earlier, peak, root, constant, linear));
    for (let k = 0, from = first; k < outputs; k++, from += (nComponents + 1) << 2) {
      let savedSquares: f32 = 0;
      for (let f = 0; hasFactors && f < nComponents; f++) {
        const before = saved ? load<f32>(from + (f << 2)) : 0;
        savedSquares += before * before;
        store<f32>(out + <usize>k * rankBytes + (f << 2), before != 0 ? before : unit * <f32>(<i32>mix(key, k * nComponents + f)) + 0);
      }
      const weight = weights + (k << 2), history = earlier * earlierSquare;
      if (saved) store<f32>(weight, load<f32>(from + (nComponents << 2)));
      store<f32>(weight + outputBytes, boundStep(rate, peak * peak) + history, 4);
      if (hasFactors) store<f32>(weight + 2 * outputBytes, factorSquares + (history * squaredNorm * savedSquares) / <f32>nComponents, 4);
    }
  }
}

/**
 * Writes the features [first, last), or unless `list` is 0 those at these places of it, as the zeroed rows of a saved model, from `out` on.
 * The frequent positions below `replicated` are in the table `head`, and the others in `tail`, which is the address that position 0 would have.
 */
export function fm_expand(
  first: i32, last: i32, nComponents: i32, outputs: i32, replicated: i32, frequentBytes: i32, rareBytes: i32,
  list: usize, map: usize, head: usize, tail: usize, rare: usize, out: usize,
): void {
  const rankBytes = <usize>padRank(nComponents) << 2, factorBytes = <usize>nComponents << 2;
  for (let j = first; j < last; j++, out += <usize>outputs * (factorBytes + 4)) {
    const code = item(map, list ? item(list, j) : j);
    if (code == 0) continue;
    const row = code < 0 ? rare + <usize>-code * <usize>rareBytes : (code <= replicated ? head : tail) + <usize>(code - 1) * <usize>frequentBytes;
    const weights = code < 0 ? row : row + <usize>outputs * rankBytes;
    for (let k = 0, to = out; k < outputs; k++, to += factorBytes + 4) {
      for (let f: usize = 0; code > 0 && f < factorBytes; f += 4) store<f32>(to + f, load<f32>(row + <usize>k * rankBytes + f));
      store<f32>(to + factorBytes, load<f32>(weights + (k << 2)));
    }
  }
}

/** Counts the features with each of the `counts` below `limit` in `histogram`, and all others in histogram[limit]. */
export function fm_count_rare(count: i32, limit: i32, counts: usize, histogram: usize): void {
  for (let j = 0; j < count; j++) {
    const bucket = min(limit, item(counts, j));
    setItem(histogram, bucket, item(histogram, bucket) + 1);
  }
}
