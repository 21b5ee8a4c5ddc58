// Gradients of boosted trees (Friedman 2001; Chen and Guestrin 2016). They are quantized to integers by stochastic
// rounding, which is unbiased. The gradient g and the hessian h of a row are packed into one i64:
//
//   cell = g · 2^32 + h        cells add up exactly, in any order, on any number of threads: see cells.ts
//
// The losses of scores s, with the gradient and the hessian of a row:
//
//   1 softmax    −log p_y                                            p_k − [y = k]    2 p_k (1 − p_k)
//   2 logistic   −log p_y                                            p − y            p (1 − p)
//   3 squares    ½ (y − s)²                                          s − y            1
//   4 quantile   α (y − s) where s < y, else (1 − α) (s − y)         −α or 1 − α      1
//   5 Huber      ½ (y − s)² up to δ from y, then δ (|y − s| − δ/2)   s − y, up to ±δ  1
//   6 Tweedie    half the deviance of μ = e^s, of power ρ            b − a            (ρ − 1) a + (2 − ρ) b
//   7 the gradients of 5, for a δ that changes. The loss is |y − s|, by which rounds can be compared
//
// with a = y μ^(1 − ρ) and b = μ^(2 − ρ): Poisson's for ρ = 1, gamma's for ρ = 2.
import { HASH_RANGE, exp64, exp64x2, isHeldOut, log64x2, mix } from '../math';
import { hsum64 } from '../simd';
import { bound_loss } from '../validation';
import { loadWeight } from './bins';

@binding const SOFTMAX: i32 = 1, LOGISTIC: i32 = 2, SQUARES: i32 = 3, QUANTILE: i32 = 4, HUBER: i32 = 5, TWEEDIE: i32 = 6;
@binding const ADAPTIVE_HUBER: i32 = 7;

// Rows are processed 64 at a time. `work` holds five f64 arrays for them:
//   0            the weights in this boosting round        NOISE    the noise for stochastic rounding
//   ERROR, SUM   the loss: ERROR, plus ln SUM if SUM > 0   TRAIN_MASK   a mask, 0 for held-out rows
const BLOCK: i32 = 64;
const NOISE: usize = 512;
const ERROR: usize = 1024;
const SUM: usize = 1536;
const TRAIN_MASK: usize = 2048;
/**
 * After the arrays: Σ loss, Σ weight, the product of SUMs, and the mask of the second lane. Each has one lane for
 * training rows and one for held-out rows, which avoids an unpredictable branch.
 */
const TOTALS: usize = 2560;
/** The weights (f32) of a block of unweighted rows. */
const UNIT_WEIGHTS: usize = TOTALS + 64;

/** Constants in memory: a loaded vector stays in a register, but V8 rebuilds a literal at each use. Never written. */
const NUMBERS: usize = memory.data<f64>([1, 0.5, 1e-6, 1e250, 1048576, 6755399441055744]);
/**
 * Byte offsets in NUMBERS. UNIT is 2^20: as an f64, its last bit is worth 2^−32. MAGIC is 1.5 · 2^52: adding it to an
 * integer-valued f64 leaves that integer in the lowest bits.
 */
const ONE: usize = 0, HALF: usize = 8, MIN_HESSIAN: usize = 16, HUGE: usize = 24, UNIT: usize = 32, MAGIC: usize = 40;
const FACTORS: usize = memory.data<u32>([0x21f0aaad, 0x735a2d97, 0x9e3779b9, 0x9e3779b1, 4]);

@inline
function splatConstant(constant: usize): v128 {
  return v128.load64_splat(NUMBERS + constant);
}

// @ts-ignore: decorator
@inline
function toFraction(bits: u32): f64 {
  return <f64>bits * (1.0 / 4294967296.0);
}

/** Rounds a gradient and a hessian to a cell. */
// @ts-ignore: decorator
@inline
function quantize(g: f64, h: f64, gScale: f64, hScale: f64, noise: f64): i64 {
  return (<i64>floor<f64>(g * gScale + noise) << 32) + <i64>floor<f64>(h * hScale + noise);
}

/** Rounds two gradients and hessians to cells. */
// @ts-ignore: decorator
@inline
function quantizePair(g: v128, h: v128, gScale: v128, hScale: v128, noise: v128, magic: v128): v128 {
  const G = f64x2.add(f64x2.floor(f64x2.add(f64x2.mul(g, gScale), noise)), magic);
  const H = f64x2.add(f64x2.floor(f64x2.add(f64x2.mul(h, hScale), noise)), magic);
  return i64x2.add(i64x2.shl(G, 32), i64x2.sub(H, magic));
}

/** The last steps of `mix` for four numbers; `a` and `b` are its factors. */
@inline
function mix4(z: v128, a: v128, b: v128): v128 {
  z = i32x4.mul(v128.xor(z, i32x4.shr_u(z, 16)), a);
  z = i32x4.mul(v128.xor(z, i32x4.shr_u(z, 15)), b);
  return v128.xor(z, i32x4.shr_u(z, 15));
}

/** Writes weight, noise and TRAIN_MASK of two rows to `work`, from the two lower lanes of the arguments. */
@inline
function drawTwo(weights: usize, trainMask: v128, counts: v128, noise: v128, unit: v128, work: usize): void {
  const rowWeights = f64x2.promote_low_f32x4(v128.load64_zero(weights));
  v128.store(work, v128.and(rowWeights, i64x2.extend_low_i32x4_s(counts)));
  v128.store(work, f64x2.sub(v128.or(i64x2.extend_low_i32x4_u(noise), unit), unit), NOISE);
  v128.store(work, i64x2.extend_low_i32x4_s(trainMask), TRAIN_MASK);
}

@inline
function upperHalf(x: v128): v128 {
  return v128.shuffle<i64>(x, x, 1, 1);
}

/** Writes the weights and noise of rows [first, last), and of up to three more. `weights` begin at `first`. Sampling: see `boost_gradients`. */
function drawRows(first: i32, last: i32, weights: usize, seed: u32, round: u32, holdout: f64, sample: f64, work: usize): void {
  const isMixed = holdout < HASH_RANGE, a = v128.load32_splat(FACTORS), b = v128.load32_splat(FACTORS, 4), unit = splatConstant(UNIT);
  const limit = i32x4.splat(<i32><i64>min(ceil(isMixed ? holdout : holdout - HASH_RANGE), HASH_RANGE - 1));
  const sampleLimit = i32x4.splat(<i32><i64>(min(ceil(sample), HASH_RANGE) - 1)), any = i32x4.splat(-i32(sample > 0));
  const four = v128.load32_splat(FACTORS, 16), golden = v128.load32_splat(FACTORS, 8), scatter = v128.load32_splat(FACTORS, 12);
  const fixed = i32x4.splat(seed), roundSeed = i32x4.splat(seed + round * 0x85ebca6b);
  let rows = i32x4.add(i32x4.splat(first), i32x4(0, 1, 2, 3));
  for (let i = first; i < last; i += 4, work += 32, rows = i32x4.add(rows, four)) {
    const hashed = i32x4.mul(rows, golden), bits = mix4(i32x4.add(roundSeed, hashed), a, b);
    let trainMask = i32x4.eq(rows, rows);
    if (!isMixed) trainMask = i32x4.lt_s(rows, limit);
    else if (holdout > 0) trainMask = i32x4.ge_u(mix4(i32x4.add(fixed, hashed), a, b), limit);
    else if (holdout < 0) {
      const marks = i16x8.extend_low_i8x16_u(v128.load32_zero(<usize>-holdout + <usize>i));
      trainMask = i32x4.eq(i32x4.extend_low_i16x8_u(marks), i32x4.splat(0));
    }
    const counts = v128.and(v128.and(i32x4.le_u(bits, sampleLimit), any), trainMask);
    const noise = i32x4.mul(bits, scatter), rowWeights = weights + (<usize>(i - first) << 2);
    drawTwo(rowWeights, trainMask, counts, noise, unit, work);
    drawTwo(rowWeights + 8, upperHalf(trainMask), upperHalf(counts), upperHalf(noise), unit, work + 16);
  }
}

/** Computes the cells of `count` rows for the softmax loss, a cell for each row and tree. */
function softmaxRows(
  count: i32, scores: usize, labels: usize, K: i32, gScale: f64, hScale: f64, to: usize, treeBytes: usize, work: usize,
): void {
  const rowBytes = <usize>K << 2;
  for (let i: usize = 0, rowScores = scores; i < <usize>count; i++, rowScores += rowBytes) {
    let maxScore = v128.load32_splat(rowScores), sum: f64 = 0, k: usize = 0, cell = to + (i << 3);
    for (let at: usize = 4; at < rowBytes; at += 4) maxScore = f32x4.pmax(maxScore, v128.load32_splat(rowScores + at));
    const top = f64x2.promote_low_f32x4(maxScore);
    // The exponentials are stored temporarily in the output cells.
    for (; k + 4 < rowBytes; k += 8, cell += treeBytes << 1) {
      const e = exp64x2(f64x2.sub(f64x2.promote_low_f32x4(v128.load64_zero(rowScores + k)), top));
      store<f64>(cell, f64x2.extract_lane(e, 0));
      store<f64>(cell + treeBytes, f64x2.extract_lane(e, 1));
      sum += hsum64(e);
    }
    if (k < rowBytes) {
      const e = f64x2.extract_lane(exp64x2(f64x2.sub(f64x2.promote_low_f32x4(v128.load32_splat(rowScores + k)), top)), 0);
      store<f64>(cell, e);
      sum += e;
    }
    const y = <usize>load<i32>(labels + (i << 2));
    store<f64>(work + (i << 3), f64x2.extract_lane(top, 0) - <f64>load<f32>(rowScores + (y << 2)), ERROR);
    store<f64>(work + (i << 3), sum, SUM);
  }
  const one = splatConstant(ONE), minHessian = splatConstant(MIN_HESSIAN), magic = splatConstant(MAGIC), gs = f64x2.splat(gScale), hs = f64x2.splat(hScale);
  for (; count > 0; count -= 2, labels += 8, to += 16, work += 16) {
    const y = f64x2.convert_low_i32x4_s(v128.load64_zero(labels));
    const inverseSum = f64x2.div(one, v128.load(work, SUM)), v = v128.load(work), noise = v128.load(work, NOISE);
    for (let k = 0, c = f64x2.splat(0), cell = to; k < K; k++, c = f64x2.add(c, one), cell += treeBytes) {
      const p = f64x2.mul(count > 1 ? v128.load(cell) : v128.load64_zero(cell), inverseSum);
      const g = f64x2.mul(v, f64x2.sub(p, v128.and(one, f64x2.eq(c, y))));
      const h = f64x2.mul(v, f64x2.pmax(f64x2.mul(f64x2.add(p, p), f64x2.sub(one, p)), minHessian));
      storeCells(cell, quantizePair(g, h, gs, hs, noise, magic), count > 1);
    }
  }
}

/** Stores the cells of two rows, or only of the first one. */
// @ts-ignore: decorator
@inline
function storeCells(to: usize, cells: v128, isPair: bool): void {
  if (isPair) v128.store(to, cells);
  else v128.store64_lane(to, cells, 0);
}

function logisticRows(
  count: i32, scores: usize, labels: usize, gScale: f64, hScale: f64, to: usize, work: usize,
): void {
  // The exponentials get their own loop, where the processor can overlap them. That halves their time.
  for (let i: usize = 0; i < <usize>count; i += 2) {
    const s = f64x2.promote_low_f32x4(v128.load64_zero(scores + (i << 2)));
    v128.store(work + (i << 3), exp64x2(f64x2.neg(f64x2.abs(s))), SUM);
  }
  const one = splatConstant(ONE), zero = f64x2.splat(0), minHessian = splatConstant(MIN_HESSIAN), magic = splatConstant(MAGIC);
  for (; count > 0; count -= 2, scores += 8, labels += 8, to += 16, work += 16) {
    const s = f64x2.promote_low_f32x4(v128.load64_zero(scores)), e = v128.load(work, SUM);
    const y = f64x2.convert_low_i32x4_s(v128.load64_zero(labels));
    const sum = f64x2.add(one, e), p = f64x2.div(v128.bitselect(one, e, f64x2.ge(s, zero)), sum);
    const v = v128.load(work), noise = v128.load(work, NOISE);
    const h = f64x2.mul(v, f64x2.pmax(f64x2.mul(p, f64x2.sub(one, p)), minHessian));
    const cells = quantizePair(f64x2.mul(v, f64x2.sub(p, y)), h, f64x2.splat(gScale), f64x2.splat(hScale), noise, magic);
    storeCells(to, cells, count > 1);
    v128.store(work, f64x2.pmax(v128.bitselect(f64x2.neg(s), s, f64x2.ne(y, zero)), zero), ERROR);
    v128.store(work, sum, SUM);
  }
}

/** Computes the cells of `count` rows for Huber's loss. Adds Σ w · min(δ, |y − s|)² and Σ w of this round's rows to `sizes` (f64). */
function huberRows(
  count: i32, scores: usize, labels: usize, gScale: f64, hScale: f64, base: f64, delta: f64, isAdaptive: bool, sizes: usize,
  to: usize, work: usize,
): void {
  let squares = load<f64>(sizes), weight = load<f64>(sizes, 8);
  for (; count > 0; count--, scores += 4, labels += 4, to += 8, work += 8) {
    const r = base + <f64>load<f32>(scores) - <f64>load<f32>(labels), size = abs<f64>(r);
    const v = load<f64>(work), clipped = min(max(r, -delta), delta), g = v * clipped;
    squares += g * clipped;
    weight += v;
    store<i64>(to, quantize(g, v, gScale, hScale, load<f64>(work, NOISE)));
    store<f64>(work, isAdaptive ? size : size <= delta ? 0.5 * r * r : delta * (size - 0.5 * delta), ERROR);
    store<f64>(work, 0, SUM);
  }
  store<f64>(sizes, squares);
  store<f64>(sizes, weight, 8);
}

/** e^x */
// @ts-ignore: decorator
@inline
function signedExp(x: v128): v128 {
  const e = exp64x2(f64x2.neg(f64x2.abs(x)));
  return v128.bitselect(f64x2.div(splatConstant(ONE), e), e, f64x2.gt(x, f64x2.splat(0)));
}

/** The numeric targets of two rows. */
@inline
function loadTargets(labels: usize): v128 {
  return f64x2.promote_low_f32x4(v128.load64_zero(labels));
}

/**
 * Computes the cells of `count` rows for the Tweedie loss. Targets are at least 0, and the score is the logarithm of
 * the prediction. Adds upper bounds of Σ |gradient| and Σ hessian to `sizes` (f64); they hold for any subsample.
 * Raises the fourth f64 there to a bound on the |gradient| and the hessian of each single row.
 */
function tweedieRows(
  count: i32, scores: usize, labels: usize, weights: usize, gScale: f64, hScale: f64, base: f64, rho: f64, sizes: usize,
  to: usize, work: usize,
): void {
  const p = f64x2.splat(1 - rho), q = f64x2.splat(2 - rho), bases = f64x2.splat(base), zero = f64x2.splat(0);
  for (let i: usize = 0; i < <usize>count; i += 2) {
    const s = f64x2.add(bases, f64x2.promote_low_f32x4(v128.load64_zero(scores + (i << 2))));
    v128.store(work + (i << 3), signedExp(f64x2.mul(q, s)), SUM);
  }
  for (let i: usize = 0; i < <usize>count; i += 2) v128.store(work + (i << 3), log64x2(loadTargets(labels + (i << 2))), ERROR);
  let sums = v128.load(sizes), peak = v128.load64_splat(sizes, 24);
  for (; count > 0; count -= 2, scores += 8, labels += 8, weights += 8, to += 16, work += 16) {
    const y = loadTargets(labels), s = f64x2.add(bases, f64x2.promote_low_f32x4(v128.load64_zero(scores)));
    const a = rho == 1 ? y : f64x2.mul(y, signedExp(f64x2.mul(p, s))), b = v128.load(work, SUM), logY = v128.load(work, ERROR);
    const h = f64x2.sub(f64x2.mul(q, b), f64x2.mul(p, a)), v = v128.load(work), g = f64x2.mul(v, f64x2.sub(b, a));
    storeCells(to, quantizePair(g, f64x2.mul(v, h), f64x2.splat(gScale), f64x2.splat(hScale), v128.load(work, NOISE), splatConstant(MAGIC)), count > 1);
    const w = f64x2.promote_low_f32x4(v128.load64_zero(weights)), gSizes = f64x2.mul(w, f64x2.add(a, b)), hSizes = f64x2.mul(w, h);
    sums = f64x2.add(sums, v128.shuffle<f64>(gSizes, hSizes, 0, 2));
    if (count > 1) sums = f64x2.add(sums, v128.shuffle<f64>(gSizes, hSizes, 1, 3));
    peak = f64x2.pmax(peak, count > 1 ? gSizes : v128.shuffle<f64>(gSizes, gSizes, 0, 0));
    const isPositive = f64x2.gt(y, zero);
    let loss: v128;
    if (rho == 1) loss = f64x2.add(b, v128.and(isPositive, f64x2.sub(f64x2.mul(y, f64x2.sub(logY, s)), y)));
    else if (rho == 2) loss = f64x2.add(f64x2.sub(f64x2.sub(a, splatConstant(ONE)), logY), s);
    else {
      const saturated = f64x2.div(f64x2.div(signedExp(f64x2.mul(q, logY)), p), q);
      loss = f64x2.add(f64x2.sub(f64x2.div(b, q), f64x2.div(a, p)), v128.and(isPositive, saturated));
    }
    v128.store(work, loss, ERROR);
    v128.store(work, zero, SUM);
  }
  v128.store(sizes, sums);
  store<f64>(sizes, max(f64x2.extract_lane(peak, 0), f64x2.extract_lane(peak, 1)), 24);
}

/**
 * Computes the cells of `count` rows for the squared loss (alpha 0), or for the quantile alpha. `range` (2 f64) tracks
 * the minimum and maximum of y − s.
 */
function squaredOrQuantileRows(
  count: i32, scores: usize, labels: usize, gScale: f64, hScale: f64, base: f64, alpha: f64, range: usize, to: usize,
  work: usize,
): void {
  let minResidual = v128.load64_splat(range), maxResidual = v128.load64_splat(range, 8);
  const half = splatConstant(HALF), magic = splatConstant(MAGIC);
  for (; count > 0; count -= 2, scores += 8, labels += 8, to += 16, work += 16) {
    const y = loadTargets(labels);
    const s = f64x2.promote_low_f32x4(v128.load64_zero(scores)), r = f64x2.sub(f64x2.add(f64x2.splat(base), s), y);
    const gradient = v128.bitselect(f64x2.splat(-alpha), f64x2.splat(1 - alpha), f64x2.lt(r, f64x2.splat(0)));
    const v = v128.load(work), g = f64x2.mul(v, alpha > 0 ? gradient : r);
    storeCells(to, quantizePair(g, v, f64x2.splat(gScale), f64x2.splat(hScale), v128.load(work, NOISE), magic), count > 1);
    v128.store(work, f64x2.mul(alpha > 0 ? gradient : f64x2.mul(half, r), r), ERROR);
    v128.store(work, f64x2.splat(0), SUM);
    const residual = f64x2.neg(count > 1 ? r : f64x2.splat(f64x2.extract_lane(r, 0)));
    minResidual = f64x2.pmin(minResidual, residual);
    maxResidual = f64x2.pmax(maxResidual, residual);
  }
  store<f64>(range, min(f64x2.extract_lane(minResidual, 0), f64x2.extract_lane(minResidual, 1)));
  store<f64>(range, max(f64x2.extract_lane(maxResidual, 0), f64x2.extract_lane(maxResidual, 1)), 8);
}

/** ln x, not inlined: its code would take registers from a loop that seldom needs it. */
function logPair(x: v128): v128 {
  return log64x2(x);
}

/** Moves ln SUM into ERROR for the rows whose weight is not 1. */
function takeWeightedLogs(count: i32, weights: usize, work: usize): void {
  for (; count > 0; count -= 2, weights += 8, work += 16) {
    const isWeighted = f64x2.ne(f64x2.promote_low_f32x4(v128.load64_zero(weights)), splatConstant(ONE));
    if (!v128.any_true(isWeighted)) continue;
    const sum = v128.load(work, SUM);
    v128.store(work, f64x2.add(v128.load(work, ERROR), v128.and(isWeighted, log64x2(sum))), ERROR);
    v128.store(work, v128.andnot(sum, isWeighted), SUM);
  }
}

/**
 * Does the work of addLosses, with bit-identical results, until it meets a row that is held out or needs a logarithm. Returns the
 * number of rows done. Without calls, the sums stay in registers.
 */
function addTrainingLosses(count: i32, weights: usize, work: usize): i32 {
  const limit = load<f64>(NUMBERS + HUGE);
  let loss = load<f64>(work, TOTALS), weightSum = load<f64>(work, TOTALS + 16), product = load<f64>(work, TOTALS + 32), done = 0;
  for (let at = work; done < count && load<i32>(at, TRAIN_MASK) != 0; done++, weights += 4, at += 8) {
    if (load<i64>(at, SUM) > 0) {
      const next = product * load<f64>(at, SUM);
      if (next > limit) break;
      product = next;
    }
    const w = <f64>load<f32>(weights);
    loss += w * load<f64>(at, ERROR);
    weightSum += w;
  }
  store<f64>(work, loss, TOTALS);
  store<f64>(work, weightSum, TOTALS + 16);
  store<f64>(work, product, TOTALS + 32);
  return done;
}

/** Adds the losses and weights of `count` rows to the TOTALS. */
function addLosses(count: i32, weights: usize, work: usize): void {
  const done = addTrainingLosses(count, weights, work);
  const ones = splatConstant(ONE), limit = splatConstant(HUGE), second = v128.load(work, TOTALS + 48), totals = work;
  let losses = v128.load(work, TOTALS), weightSums = v128.load(work, TOTALS + 16), products = v128.load(work, TOTALS + 32);
  weights += <usize>done << 2;
  work += <usize>done << 3;
  for (count -= done; count > 0; count--, weights += 4, work += 8) {
    const w = f64x2.promote_low_f32x4(v128.load32_splat(weights)), sum = v128.load64_splat(work, SUM);
    const lane = v128.xor(v128.load64_splat(work, TRAIN_MASK), second);
    const error = v128.load64_splat(work, ERROR);
    if (load<i64>(work, SUM) > 0) {
      // For rows of weight 1, Σ ln SUM is computed as ln Π SUM. The logarithm is taken only when the product gets huge.
      products = f64x2.mul(products, v128.bitselect(sum, ones, lane));
      if (i64x2.bitmask(f64x2.gt(products, limit)) != 0) {
        losses = f64x2.add(losses, logPair(products));
        products = ones;
      }
    }
    losses = f64x2.add(losses, v128.and(f64x2.mul(w, error), lane));
    weightSums = f64x2.add(weightSums, v128.and(w, lane));
  }
  v128.store(totals, losses, TOTALS);
  v128.store(totals, weightSums, TOTALS + 16);
  v128.store(totals, products, TOTALS + 32);
}

/**
 * Computes the gradients of rows [first, last) of n from their scores (f32, K per row). `gradients` has n cells for
 * each of K trees, tree by tree. Regression predicts base + s. isHeldOut decides which rows are held out. Each other
 * row is used in this round (`turn`) with probability sample / 2^32.
 *
 *   labels  i32 classes or f32 numbers. `weights`: f32, or 0 if all are 1
 *   shape   the quantile, δ or ρ of the loss
 *   sums    8 f64, accumulated: loss and weight of the training rows, then of the held-out rows. The next two are
 *           overwritten: the minimum and maximum of y − s, or the `sizes` of huberRows or tweedieRows
 *   work    3 KiB
 */
export function boost_gradients(
  first: i32, last: i32, n: i32, K: i32, link: i32, labels: usize, weights: usize, scores: usize, seed: u32, turn: u32,
  held: f64, sample: f64, gScale: f64, hScale: f64, base: f64, shape: f64, gradients: usize, sums: usize, work: usize,
): void {
  memory.fill(work + TOTALS, 0, 32);
  for (let i = 0; i < BLOCK; i += 4) v128.store(work + (<usize>i << 2), f32x4.splat(1), UNIT_WEIGHTS);
  v128.store(work, splatConstant(ONE), TOTALS + 32);
  v128.store(work, i64x2(0, -1), TOTALS + 48);
  store<f64>(sums, link >= HUBER ? 0 : f64.POSITIVE_INFINITY, 32);
  store<f64>(sums, link >= HUBER ? 0 : f64.NEGATIVE_INFINITY, 40);
  for (let from = first; from < last; from += BLOCK) {
    const count = min(BLOCK, last - from), rowScores = scores + <usize>from * (<usize>K << 2);
    const targets = labels + (<usize>from << 2), to = gradients + (<usize>from << 3);
    const rowWeights = weights ? weights + (<usize>from << 2) : work + UNIT_WEIGHTS;
    drawRows(from, from + count, rowWeights, seed, turn, held, sample, work);
    if (link == LOGISTIC) logisticRows(count, rowScores, targets, gScale, hScale, to, work);
    else if (link == HUBER || link == ADAPTIVE_HUBER) {
      huberRows(count, rowScores, targets, gScale, hScale, base, shape, link != HUBER, sums + 32, to, work);
    } else if (link == TWEEDIE) {
      tweedieRows(count, rowScores, targets, rowWeights, gScale, hScale, base, shape, sums + 32, to, work);
    } else if (link != SOFTMAX) {
      squaredOrQuantileRows(count, rowScores, targets, gScale, hScale, base, link == QUANTILE ? shape : 0, sums + 32, to, work);
    } else softmaxRows(count, rowScores, targets, K, gScale, hScale, to, <usize>n << 3, work);
    if (link == LOGISTIC || link == SOFTMAX) takeWeightedLogs(count, rowWeights, work);
    addLosses(count, rowWeights, work);
  }
  const losses = v128.load(work, TOTALS), weightSums = v128.load(work, TOTALS + 16), rest = logPair(v128.load(work, TOTALS + 32));
  store<f64>(sums, load<f64>(sums) + f64x2.extract_lane(losses, 0) + f64x2.extract_lane(rest, 0));
  store<f64>(sums, load<f64>(sums, 8) + f64x2.extract_lane(weightSums, 0), 8);
  store<f64>(sums, load<f64>(sums, 16) + f64x2.extract_lane(losses, 1) + f64x2.extract_lane(rest, 1), 16);
  store<f64>(sums, load<f64>(sums, 24) + f64x2.extract_lane(weightSums, 1), 24);
}

/**
 * Σ weight · bound_loss(½ (y − μ)², limit) over the held-out rows of [first, last), with μ = base + s, or its exponential.
 * The arguments are those of `boost_gradients`.
 */
export function boost_bounded_error(
  first: i32, last: i32, isExp: bool, labels: usize, weights: usize, scores: usize, seed: u32, held: f64, base: f64, limit: f64,
  work: usize,
): f64 {
  for (let i = 0; i < BLOCK; i += 4) v128.store(work + (<usize>i << 2), f32x4.splat(1), UNIT_WEIGHTS);
  let total: f64 = 0;
  for (let from = first; from < last; from += BLOCK) {
    const count = <usize>min(BLOCK, last - from), at = <usize>from << 2;
    const rowWeights = weights ? weights + at : work + UNIT_WEIGHTS;
    drawRows(from, from + <i32>count, rowWeights, seed, 0, held, 0, work);
    // Lists the held-out rows without a branch.
    let found: usize = 0;
    for (let i: usize = 0; i < count; i++) {
      store<u32>(work + found, <u32>i << 2, ERROR);
      found += <usize>(load<i32>(work + (i << 3), TRAIN_MASK) == 0) << 2;
    }
    for (let k: usize = 0; k < found; k += 4) {
      const row = <usize>load<u32>(work + k, ERROR), s = base + <f64>load<f32>(scores + at + row);
      const error = (isExp ? exp64(s) : s) - <f64>load<f32>(labels + at + row);
      total += <f64>load<f32>(rowWeights + row) * bound_loss(0.5 * error * error, limit);
    }
  }
  return total;
}

/** Replaces gradients and hessians of rows [first, last) (f32 each, from assembly/trees/rank.ts) by cells. */
export function boost_cells(
  first: i32, last: i32, seed: u32, turn: u32, sample: f64, gScale: f64, hScale: f64, gradients: usize,
): void {
  for (let i = first; i < last; i++) {
    const at = gradients + (<usize>i << 3), bits = mix(seed + turn * 0x85ebca6b, i), noise = toFraction(bits * 0x9e3779b1);
    const g = <f64>load<f32>(at), h = <f64>load<f32>(at, 4);
    store<i64>(at, <f64>bits < sample ? quantize(g, h, gScale, hScale, noise) : 0);
  }
}

/**
 * Replaces h by h · 2^bits + 1 in the nonzero cells of rows [first, last), so that the lowest bits of a sum count its rows.
 * `gradients` has n cells for each of K trees. Returns the largest new h.
 */
export function boost_mark_rows(first: i32, last: i32, n: i32, K: i32, bits: i32, gradients: usize): f64 {
  let largest: u32 = 0;
  for (let k = 0; k < K; k++, gradients += <usize>n << 3) {
    for (let at = gradients + (<usize>first << 3), end = gradients + (<usize>last << 3); at < end; at += 8) {
      const h = (load<u32>(at) << bits) + u32(load<i64>(at) != 0);
      store<u32>(at, h);
      largest = max(largest, h);
    }
  }
  return <f64>largest;
}

/**
 * Weighted histogram of y − s over a leaf's rows. `cells` (258 u64) has an underflow bin, 256 bins of width `step`
 * starting at `from`, and an overflow bin. The weights are the rows' integer hessians, which add up exactly.
 */
export function boost_spread(
  count: i32, rows: usize, gradients: usize, labels: usize, scores: usize, base: f64, from: f64, step: f64, cells: usize,
): void {
  memory.fill(cells, 0, 258 * 8);
  const lowest = f64x2.neg(splatConstant(ONE)), highest = f64x2.splat(256), magic = f64x2.sub(splatConstant(MAGIC), lowest);
  for (; count > 0; count -= 2, rows += 8) {
    const a = load<usize>(rows), b = count > 1 ? load<usize>(rows, 4) : a;
    const y = f64x2.promote_low_f32x4(v128.load32_lane(labels + (b << 2), v128.load32_zero(labels + (a << 2)), 1));
    const s = f64x2.promote_low_f32x4(v128.load32_lane(scores + (b << 2), v128.load32_zero(scores + (a << 2)), 1));
    const at = f64x2.div(f64x2.sub(f64x2.sub(f64x2.sub(y, f64x2.splat(base)), s), f64x2.splat(from)), f64x2.splat(step));
    const offsets = i32x4.shl(f64x2.add(f64x2.pmin(f64x2.pmax(lowest, f64x2.floor(at)), highest), magic), 3);
    const first = cells + <usize>i32x4.extract_lane(offsets, 0), second = cells + <usize>i32x4.extract_lane(offsets, 2);
    store<u64>(first, load<u64>(first) + <u64>load<u32>(gradients + (a << 3)));
    if (count > 1) store<u64>(second, load<u64>(second) + <u64>load<u32>(gradients + (b << 3)));
  }
}

/** Σ h · min(1, δ / |y − s|) over a leaf's rows, where h are their integer hessians. Each term is rounded up. */
export function sumHuberWeights(count: i32, rows: usize, gradients: usize, labels: usize, scores: usize, base: f64, delta: f64): i64 {
  let sum: i64 = 0;
  for (; count > 0; count--, rows += 4) {
    const row = load<usize>(rows), size = abs<f64>(base + <f64>load<f32>(scores + (row << 2)) - <f64>load<f32>(labels + (row << 2)));
    const h = load<u32>(gradients + (row << 3));
    sum += size <= delta ? <i64>h : <i64>ceil<f64>(<f64>h * delta / size);
  }
  return sum;
}

/** Adds a leaf's value to score k of its rows. */
export function boost_add(count: i32, rows: usize, value: f32, K: i32, k: i32, scores: usize): void {
  for (const end = rows + (<usize>count << 2); rows < end; rows += 4) {
    const cell = scores + (<usize>load<u32>(rows) * <usize>K + <usize>k << 2);
    store<f32>(cell, load<f32>(cell) + value);
  }
}

/**
 * Adds the total weight of each of K classes to `sums` (f64); for regression (K = 0), Σ w, Σ w y and Σ w y². Held-out
 * rows are skipped.
 */
export function boost_prior(
  first: i32, last: i32, K: i32, labels: usize, weights: usize, seed: u32, held: f64, sums: usize,
): void {
  for (let i = first; i < last; i++) {
    const target = labels + (<usize>i << 2), w = <f64>loadWeight(weights, i);
    if (isHeldOut(seed, i, held)) continue;
    if (K > 0) {
      const cell = sums + (<usize>load<i32>(target) << 3);
      store<f64>(cell, load<f64>(cell) + w);
      continue;
    }
    const y = <f64>load<f32>(target);
    store<f64>(sums, load<f64>(sums) + w);
    store<f64>(sums, load<f64>(sums, 8) + w * y, 8);
    store<f64>(sums, load<f64>(sums, 16) + w * y * y, 16);
  }
}

/**
 * Initializes the scores of rows [first, last) to `prior` (K f32), or to a model's scores at `from` (K + 1 per row) if
 * that is given.
 */
export function boost_start(first: i32, last: i32, K: i32, prior: usize, from: usize, scores: usize): void {
  const bytes = <usize>K << 2;
  for (let i = <usize>first; i < <usize>last; i++) {
    const source = from ? from + i * (bytes + 4) : prior;
    for (let k: usize = 0; k < bytes; k += 4) store<f32>(scores + i * bytes + k, load<f32>(source + k));
  }
}
