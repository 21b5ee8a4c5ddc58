// SGD for factorization machines: AdaGrad in place, after every row. fm-layout.ts describes the parameters' rows.
//
//   ∂score/∂w_j = x_j          ∂score/∂v_j = x_j (s − v_j x_j),  s = Σ_j v_j x_j
import { TO_FRONT } from '../compaction';
import { exp64, isHeldOut, log1p64, log64 } from '../math';
import { hsum, madd } from '../simd';
import { item } from '../tables/lists';
import { loadHalf } from '../tables/replicas';
import { boundStandardLoss } from '../validation';
import { sumPairs, sumWeights } from './fm-sums';

/** Writes the lanes of `rows` and `values` in which `signs` is negative, and returns their bytes. */
// @ts-ignore: decorator
@inline
function appendLanes(signs: v128, rows: v128, values: v128, rowsOut: usize, valuesOut: usize): usize {
  const mask = i32x4.bitmask(signs), order = v128.load(TO_FRONT + (<usize>mask << 4));
  v128.store(rowsOut, i8x16.swizzle(rows, order));
  v128.store(valuesOut, i8x16.swizzle(values, order));
  return <usize>popcnt<i32>(mask) << 2;
}

/**
 * Splits the entries of CSR rows by `map` (fm_place) into those with factors and the rare ones, and leaves out features without a
 * row. Writes their table rows and values, and for each data row two i32 to `ends`: the bytes of both lists so far. Each list, and
 * `work`, needs room for the entries and four more.
 */
@binding
export function fm_split(
  rows: i32, rowStart: usize, feature: usize, value: usize, map: usize,
  frequent: usize, frequentValues: usize, rare: usize, rareValues: usize, ends: usize, work: usize,
): void {
  // A loop of its own lets the cache misses overlap.
  const bytes = <usize>item(rowStart, rows) << 2;
  let j: usize = 0;
  for (; j + 16 <= bytes; j += 16) {
    const from = feature + j, to = work + j;
    const a = item(map, load<i32>(from)), b = item(map, load<i32>(from, 4)), c = item(map, load<i32>(from, 8)), d = item(map, load<i32>(from, 12));
    store<i32>(to, a);
    store<i32>(to, b, 4);
    store<i32>(to, c, 8);
    store<i32>(to, d, 12);
  }
  for (; j < bytes; j += 4) store<i32>(work + j, item(map, load<i32>(feature + j)));
  const zero = i32x4.splat(0);
  let frequentEnd: usize = 0, rareEnd: usize = 0;
  for (let i = 0; i < rows; i++, ends += 8) {
    const end = <usize>item(rowStart, i + 1) << 2;
    for (j = <usize>item(rowStart, i) << 2; j < end; j += 16) {
      const row = v128.and(v128.load(work + j), i32x4.lt_s(i32x4(0, 4, 8, 12), i32x4.splat(<i32>(end - j)))), x = v128.load(value + j);
      frequentEnd += appendLanes(i32x4.gt_s(row, zero), i32x4.sub(row, i32x4.splat(1)), x, frequent + frequentEnd, frequentValues + frequentEnd);
      rareEnd += appendLanes(row, i32x4.neg(row), x, rare + rareEnd, rareValues + rareEnd);
    }
    store<usize>(ends, frequentEnd);
    store<usize>(ends, rareEnd, 4);
  }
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

/** Adds to an accumulator, and returns the negative step size. */
// @ts-ignore: decorator
@inline
function accumulate(at: usize, square: f32, rate: f32): f32 {
  const total = load<f32>(at) + square;
  store<f32>(at, total);
  return -rate / sqrt(total);
}

/**
 * Takes a step on each entry's weight. An outlier adds to the accumulator as if |x| were 1: else it would freeze the weight
 * wherever it is. The accumulator's initial value keeps such a step from overshooting.
 */
// @ts-ignore: decorator
@inline
function stepWeights(
  first: usize, end: usize, address: usize, value: usize, weight: usize, penalties: usize, squares: usize, slope: f32, noise: f32, rate: f32,
): void {
  for (let j = first; j < end; j += 4) {
    const row = load<usize>(address + j), x = load<f32>(value + j), w = load<f32>(row + weight);
    const gradient = slope * x + noise * loadHalf(row + penalties + 2) * w;
    let square = gradient * gradient;
    if (x * x > 1) square /= x * x;
    store<f32>(row + weight, w + gradient * accumulate(row + squares, square, rate));
  }
}

/** Factors whose gradient has a smaller square stay as they are. The penalty would shrink them to subnormal numbers, which are slow. */
const NEGLIGIBLE_SQUARE: f32 = 1e-24;

/** Takes a step on each entry's factors, which share one accumulator. `work` holds a gradient. */
function stepFactors(
  first: usize, end: usize, address: usize, value: usize, offset: usize, rankBytes: usize, penalties: usize, squares: usize, sums: usize, work: usize,
  slope: f32, noise: f32, rate: f32, perFactor: f32,
): void {
  for (let j = first; j < end; j += 4) {
    const row = load<usize>(address + j), v = row + offset, x = load<f32>(value + j);
    const a = f32x4.splat(slope * x), b = f32x4.splat(noise * loadHalf(row + penalties) - slope * x * x);
    let norm = f32x4.splat(0);
    for (let f: usize = 0; f < rankBytes; f += 16) {
      const d = madd(a, v128.load(sums + f), f32x4.mul(b, v128.load(v + f)));
      v128.store(work + f, d);
      norm = madd(d, d, norm);
    }
    const square = hsum(norm) * perFactor;
    if (square < NEGLIGIBLE_SQUARE) continue;
    const step = f32x4.splat(accumulate(row + squares, square, rate));
    for (let f: usize = 0; f < rankBytes; f += 16) v128.store(v + f, madd(step, v128.load(work + f), v128.load(v + f)));
  }
}

/** `stepFactors` for 16 factors, the default, which fit into registers. */
function stepSixteenFactors(
  first: usize, end: usize, address: usize, value: usize, offset: usize, penalties: usize, squares: usize, sums: usize,
  slope: f32, noise: f32, rate: f32, perFactor: f32,
): void {
  const s0 = v128.load(sums), s1 = v128.load(sums, 16), s2 = v128.load(sums, 32), s3 = v128.load(sums, 48);
  for (let j = first; j < end; j += 4) {
    const row = load<usize>(address + j), v = row + offset, x = load<f32>(value + j);
    const a = f32x4.splat(slope * x), b = f32x4.splat(noise * loadHalf(row + penalties) - slope * x * x);
    const d0 = madd(a, s0, f32x4.mul(b, v128.load(v))), d1 = madd(a, s1, f32x4.mul(b, v128.load(v, 16)));
    const d2 = madd(a, s2, f32x4.mul(b, v128.load(v, 32))), d3 = madd(a, s3, f32x4.mul(b, v128.load(v, 48)));
    const square = hsum(f32x4.add(madd(d0, d0, f32x4.mul(d1, d1)), madd(d2, d2, f32x4.mul(d3, d3)))) * perFactor;
    if (square < NEGLIGIBLE_SQUARE) continue;
    const step = f32x4.splat(accumulate(row + squares, square, rate));
    v128.store(v, madd(step, d0, v128.load(v)));
    v128.store(v, madd(step, d1, v128.load(v, 16)), 16);
    v128.store(v, madd(step, d2, v128.load(v, 32)), 32);
    v128.store(v, madd(step, d3, v128.load(v, 48)), 48);
  }
}

/** The larger of `least` and the entries' largest x². */
// @ts-ignore: decorator
@inline
function findLargestSquare(first: usize, end: usize, value: usize, least: f32): f32 {
  for (let j = first; j < end; j += 4) {
    const square = load<f32>(value + j) * load<f32>(value + j);
    if (square > least) least = square;
  }
  return least;
}

@binding
function updateWorkBytes(outputs: i32, nComponents: i32): usize {
  return 4 * <usize>(outputs + (outputs + 1) * (nComponents + 3));
}

/**
 * Trains on the rows of `fm_split`, whose table rows have been replaced by addresses. `classes` is 0 for regression, where labels
 * count as (y − mean) / deviation. Each occurrence of a feature adds its L2 penalties (`fm_penalties`) to its gradients,
 * times the root mean square of the residuals so far. A row whose largest x² exceeds `outlierSquare`, unless that is 0, steps as if
 * its weight were less by their ratio.
 *
 * `totals`, 6 × f64, adds up the loss and weight of the training rows; those of the held-out rows (`isHeldOut`), which take no
 * step and whose losses are bounded; and the residuals' squares and weight. `work`: `updateWorkBytes`.
 */
@binding
export function fm_update(
  rows: i32, nComponents: i32, classes: i32, mean: f64, deviation: f64, seed: u32, held: f64, rate: f32, interceptRate: f32, outlierSquare: f32,
  frequent: usize, frequentValues: usize, rare: usize, rareValues: usize, ends: usize,
  target: usize, weight: usize, intercept: usize, totals: usize, work: usize,
): void {
  const outputs = <usize>select<i32>(classes, 1, classes > 2), outputBytes = outputs << 2, rankBytes = <usize>((nComponents + 3) & ~3) << 2;
  const weights = outputs * rankBytes, penalties = weights + outputBytes, perFactor = <f32>1 / <f32>nComponents;
  const sums = work + rankBytes, scores = sums + weights;
  let first: usize = 0, firstRare: usize = 0;
  for (let i = 0; i < rows; i++, target += 4, first = load<usize>(ends), firstRare = load<usize>(ends, 4), ends += 8) {
    const end = load<usize>(ends), endRare = load<usize>(ends, 4);
    let c: f32 = weight ? load<f32>(weight + (<usize>i << 2)) : 1;
    for (let k: usize = 0, offset: usize = 0; k < outputBytes; k += 4, offset += rankBytes) {
      const linearPart = sumWeights(first, end, frequent, frequentValues, weights + k) + sumWeights(firstRare, endRare, rare, rareValues, k);
      store<f32>(scores + k, load<f32>(intercept + k) + linearPart + sumPairs(first, end, frequent, frequentValues, offset, rankBytes, sums + offset));
    }
    let loss: f64;
    if (classes == 0) {
      const error = <f64>load<f32>(scores) - (<f64>load<f32>(target) - mean) / deviation;
      store<f32>(scores, <f32>error);
      loss = 0.5 * error * error;
    } else loss = differentiateLogLoss(classes, load<i32>(target), scores);
    const isHeld = isHeldOut(seed, i, held), total = isHeld ? totals + 16 : totals;
    store<f64>(total, load<f64>(total) + <f64>c * (isHeld ? boundStandardLoss(loss) : loss));
    store<f64>(total, load<f64>(total, 8) + <f64>c, 8);
    if (isHeld || c == 0) continue;
    if (outlierSquare > 0) c *= outlierSquare / findLargestSquare(firstRare, endRare, rareValues, findLargestSquare(first, end, frequentValues, outlierSquare));
    let squares: f32 = 0;
    for (let k: usize = 0; k < outputBytes; k += 4) squares += load<f32>(scores + k) * load<f32>(scores + k);
    store<f64>(totals, load<f64>(totals, 32) + <f64>(c * squares), 32);
    store<f64>(totals, load<f64>(totals, 40) + <f64>(c * <f32>outputs), 40);
    const noise = sqrt(<f32>(load<f64>(totals, 32) / load<f64>(totals, 40)));
    for (let k: usize = 0, offset: usize = 0; k < outputBytes; k += 4, offset += rankBytes) {
      const slope = c * load<f32>(scores + k), weightSquares = outputBytes + 4 + k, factorSquares = penalties + 4 + outputBytes + k;
      store<f32>(intercept + k, load<f32>(intercept + k) + slope * accumulate(intercept + weightSquares, slope * slope, interceptRate));
      stepWeights(firstRare, endRare, rare, rareValues, k, outputBytes, weightSquares, slope, noise, rate);
      stepWeights(first, end, frequent, frequentValues, weights + k, penalties, weights + weightSquares, slope, noise, rate);
      if (rankBytes == 64) {
        stepSixteenFactors(first, end, frequent, frequentValues, offset, penalties, factorSquares, sums + offset, slope, noise, rate, perFactor);
      } else {
        stepFactors(first, end, frequent, frequentValues, offset, rankBytes, penalties, factorSquares, sums + offset, work, slope, noise, rate, perFactor);
      }
    }
  }
}
