// The best split of a node by its histogram (histograms.ts). A split into L and R gains
// G_L² / (H_L + λ) + G_R² / (H_R + λ) − G² / (H + λ), and a leaf has the value −G / (H + λ).
// An L1 penalty α moves each G towards 0 by α. That only lowers a leaf's gain, as bounds on its value do, so the prefilters
// ignore both.
import { MISSING } from './bins';
import { WIDE_CELL, addCells, emptyCell, cellGradient, cellHessian, isEmpty, subtractCells } from './cells';

/** What `boost_find` reads and writes. */
@binding
@unmanaged
export class FindJob {
  /** 1 / gScale and 1 / hScale. */
  gradientUnit: f64;
  hessianUnit: f64;
  lambda: f64;
  /** Of a child. */
  minHessian: f64;
  /** The bounds on the value of a leaf. Without monotone constraints, `low` is −`high`. */
  low: f64;
  high: f64;
  // The results, as in a grower's Split. G and H are the node's.
  gain: f64;
  G: f64;
  H: f64;
  leftG: f64;
  leftH: f64;
  column: i32;
  bin: i32;
  /** Or UNKNOWN. */
  missingLeft: i32;
  isSet: i32;
  set0: u64;
  set1: u64;
  set2: u64;
  set3: u64;
  /** The variance of a row's g as a multiple of its h. */
  noise: f64;
  alpha: f64;
  /** A child needs a quantized H of `sureHessian`, or `minRows` in its bits of `rowMask` (`boost_mark_rows`). */
  sureHessian: f64;
  minRows: i32;
  rowMask: i32;
}

// @ts-ignore: decorator
@inline
export function shrinkGradient(G: f64, alpha: f64): f64 {
  return alpha == 0 ? G : copysign(max(abs(G) - alpha, 0), G);
}

// @ts-ignore: decorator
@inline
function boundedValue(G: f64, H: f64, job: FindJob): f64 {
  return min(max(-shrinkGradient(G, job.alpha) / H, job.low), job.high);
}

/** Twice the loss reduction of a leaf with these sums. */
// @ts-ignore: decorator
@inline
function leafGain(G: f64, H: f64, bounds: i32, job: FindJob): f64 {
  const alpha = job.alpha, shrunk = shrinkGradient(G, alpha);
  if (!bounds && !(abs(shrunk) > job.high * H)) return shrunk * shrunk / H;
  const value = boundedValue(G, H, job);
  return -value * (2 * G + H * value) - 2 * alpha * abs(value);
}

@inline
function hasEnoughRows<Cell>(job: FindJob, cell: Cell): bool {
  return <f64>cellHessian<Cell>(cell) >= job.sureHessian || (<i32>cellHessian<Cell>(cell) & job.rowMask) >= job.minRows;
}

/**
 * Records the split whose left side has the sums `left`, if it is the best so far. `extraLambda` is added to λ.
 * `noiseGain`, the gain expected by chance, is subtracted.
 */
// @ts-ignore: decorator
@inline
function offerSplit<Cell>(job: FindJob, left: Cell, total: Cell, extraLambda: f64, noiseGain: f64, sign: i32, bounds: i32): bool {
  const g = job.gradientUnit, h = job.hessianUnit, lambda = job.lambda + extraLambda, minHessian = job.minHessian;
  const right = subtractCells<Cell>(total, left), HL = h * <f64>cellHessian<Cell>(left), HR = h * <f64>cellHessian<Cell>(right);
  if (HL < minHessian || HR < minHessian) return false;
  const GL = g * cellGradient<Cell>(left), GR = g * cellGradient<Cell>(right);
  const gain = leafGain(GL, HL + lambda, bounds, job) + leafGain(GR, HR + lambda, bounds, job) - noiseGain;
  if (!(gain > job.gain) || !hasEnoughRows<Cell>(job, left) || !hasEnoughRows<Cell>(job, right)) return false;
  if (sign != 0 && <f64>sign * (boundedValue(GR, HR + lambda, job) - boundedValue(GL, HL + lambda, job)) < 0) return false;
  job.gain = gain;
  job.leftG = GL;
  job.leftH = HL;
  return true;
}

// @ts-ignore: decorator
@inline
function recordSplit(job: FindJob, column: i32, bin: i32, missingLeft: i32, isSet: i32): void {
  job.column = column;
  job.bin = bin;
  job.missingLeft = missingLeft;
  job.isSet = isSet;
}

/** Value of "missing goes left" if the node has no missing values to decide it. */
export const UNKNOWN: i32 = 2;

/** Safety factor for f32 rounding: there are about ten errors of 6e-8 each, and no cancellation. */
const ROUNDING_MARGIN: f64 = 1 - 1e-5;

/**
 * Extracts H as f32 from four cells, two in a and two in b. Each cell is the sum of one side of a split. The lowest bit
 * is dropped, since signed integers convert faster.
 */
// @ts-ignore: decorator
@inline
function extractHessians(a: v128, b: v128): v128 {
  const halves = i32x4.shr_u(v128.shuffle<i32>(a, b, 0, 2, 4, 6), 1);
  return f32x4.mul(f32x4.convert_i32x4_s(halves), f32x4.splat(2));
}

/** Like `extractHessians`, but extracts G. */
// @ts-ignore: decorator
@inline
function extractGradients(a: v128, b: v128): v128 {
  return f32x4.convert_i32x4_s(v128.shuffle<i32>(a, b, 1, 3, 5, 7));
}

/**
 * Prefilter for `offerSplit`: true if one of four splits may beat the best so far. a and b hold the sums of their left
 * sides, in the units of the cells. It uses f32 and no divisions, and rules out most bins. Rounding can only make H
 * smaller, and so the gain larger, so no better split is missed.
 */
// @ts-ignore: decorator
@inline
function mayGain(a: v128, b: v128, total: v128, bestGain: v128, lambda: v128, minHessian: v128): bool {
  const c = i64x2.sub(total, a), d = i64x2.sub(total, b), GL = extractGradients(a, b), GR = extractGradients(c, d);
  const HL = extractHessians(a, b), HR = extractHessians(c, d), L = f32x4.add(HL, lambda), R = f32x4.add(HR, lambda);
  const gain = f32x4.add(f32x4.mul(f32x4.mul(GL, GL), R), f32x4.mul(f32x4.mul(GR, GR), L));
  const isLess = f32x4.lt(gain, f32x4.mul(bestGain, f32x4.mul(L, R)));
  return v128.any_true(v128.andnot(f32x4.ge(f32x4.min(HL, HR), minHessian), isLess));
}

/** Tries the split between a non-empty bin and the previous non-empty bin. */
function tryBin<Cell>(
  job: FindJob, column: i32, bin: i32, cells: usize, left: Cell, total: Cell, direction: i32, sign: i32, bounds: i32,
): void {
  if (isEmpty<Cell>(load<Cell>(cells + <usize>bin * sizeof<Cell>()))) return;
  let before = bin - 1;
  while (before >= 0 && isEmpty<Cell>(load<Cell>(cells + <usize>before * sizeof<Cell>()))) before--;
  if (before >= 0 && offerSplit<Cell>(job, left, total, 0, 0, sign, bounds)) recordSplit(job, column, (before + bin - 1) >> 1, direction, 0);
}

/** Calls `tryBin` for those bins of packed cells that pass the prefilter. `left`: the sums before the first bin. */
@inline
function tryPackedBins(
  job: FindJob, column: i32, bins: i32, cells: usize, left: i64, total: i64, missingLeft: i32, sign: i32, bounds: i32,
): void {
  const g = job.gradientUnit, h = job.hessianUnit, gainScale = ROUNDING_MARGIN * h / (g * g), totals = i64x2.splat(total), none = i64x2.splat(0);
  const lambda = f32x4.splat(<f32>(job.lambda / h)), minHessian = f32x4.splat(<f32>(ROUNDING_MARGIN * job.minHessian / h - 2));
  let before = i64x2.splat(left), bestGain = f32x4.splat(<f32>(gainScale * job.gain));
  for (let bin = 0; bin < bins; bin += 4) {
    const from = cells + (<usize>bin << 3), two = v128.load(from), nextTwo = v128.load(from, 16);
    const a = i64x2.add(before, v128.shuffle<i64>(none, two, 0, 2));
    before = i64x2.add(before, i64x2.add(two, v128.shuffle<i64>(two, two, 1, 0)));
    const b = i64x2.add(before, v128.shuffle<i64>(none, nextTwo, 0, 2));
    before = i64x2.add(before, i64x2.add(nextTwo, v128.shuffle<i64>(nextTwo, nextTwo, 1, 0)));
    if (!bounds && !mayGain(a, b, totals, bestGain, lambda, minHessian)) continue;
    tryBin<i64>(job, column, bin, cells, i64x2.extract_lane(a, 0), total, missingLeft, sign, bounds);
    if (bin + 1 < bins) tryBin<i64>(job, column, bin + 1, cells, i64x2.extract_lane(a, 1), total, missingLeft, sign, bounds);
    if (bin + 2 < bins) tryBin<i64>(job, column, bin + 2, cells, i64x2.extract_lane(b, 0), total, missingLeft, sign, bounds);
    if (bin + 3 < bins) tryBin<i64>(job, column, bin + 3, cells, i64x2.extract_lane(b, 1), total, missingLeft, sign, bounds);
    bestGain = f32x4.splat(<f32>(gainScale * job.gain));
  }
}

/** Tries the splits of a column of numbers, with missing values on the right, then on the left. */
function findNumericSplit<Cell>(
  job: FindJob, column: i32, bins: i32, cells: usize, missing: Cell, total: Cell, sign: i32, bounds: i32,
): void {
  const hasMissing = !isEmpty<Cell>(missing);
  for (let direction = 0; direction <= i32(hasMissing); direction++) {
    const missingLeft = hasMissing ? direction : UNKNOWN;
    let left = direction ? missing : emptyCell<Cell>();
    if (isVector<Cell>()) {
      // With so many rows, the search takes too little of the time to need a prefilter.
      for (let bin = 0; bin < bins; bin++) {
        tryBin<Cell>(job, column, bin, cells, left, total, missingLeft, sign, bounds);
        left = addCells<Cell>(left, load<Cell>(cells + <usize>bin * sizeof<Cell>()));
      }
    } else tryPackedBins(job, column, bins, cells, <i64>left, <i64>total, missingLeft, sign, bounds);
    if (direction || !hasMissing) continue;
    if (offerSplit<Cell>(job, subtractCells<Cell>(total, missing), total, 0, 0, sign, bounds)) recordSplit(job, column, MISSING - 1, 0, 0);
  }
}

/**
 * 2/π, the gain per category that a categorical split gets by pure chance, in units of the noise variance. (The best
 * set takes all categories with a mean above 0, and E|z| = √(2/π) for a standard normal z.) This gain is subtracted to
 * limit overfitting. The first FREE_CATEGORIES are exempt, because numeric splits gain about that much by chance too.
 */
const NOISE_GAIN: f64 = 0.6366197723675814;
const FREE_CATEGORIES: f64 = 5;

/** With more categories than this, a radix sort on 16 bits of their means leaves the insertion sort little to do. */
const RADIX_MIN_CATEGORIES: usize = 40;

/** A stable counting sort of n codes, each by the byte at keys + 2 · code. counts: 256 bytes, which may wrap around. */
function sortCodesByByte(n: usize, from: usize, keys: usize, to: usize, counts: usize): void {
  memory.fill(counts, 0, 256);
  for (let i: usize = 0; i < n; i++) {
    const count = counts + load<u8>(keys + (<usize>load<u8>(from + i) << 1));
    store<u8>(count, load<u8>(count) + 1);
  }
  for (let at = counts, sum: u32 = 0; at < counts + 256; at++) {
    const count = load<u8>(at);
    store<u8>(at, sum);
    sum += count;
  }
  for (let i: usize = 0; i < n; i++) {
    const code = load<u8>(from + i), next = counts + load<u8>(keys + (<usize>code << 1)), position = load<u8>(next);
    store<u8>(to + position, code);
    store<u8>(next, position + 1);
  }
}

/**
 * Tries the splits of a categorical column, with categories sorted by mean. Missing values count as a category.
 * work: 2304 bytes.
 */
function findCategoricalSplit<Cell>(
  job: FindJob, column: i32, bins: i32, cells: usize, missing: Cell, total: Cell, smoothing: f64, bounds: i32, work: usize,
): void {
  const g = job.gradientUnit, h = job.hessianUnit, order = work + 2048;
  // No split gains more than a leaf for every category would.
  let n: usize = 0, maxGain: f64 = 0;
  for (let code = 0; code <= MISSING; code++) {
    if (code == bins) code = MISSING;
    const cell = code == MISSING ? missing : load<Cell>(cells + <usize>code * sizeof<Cell>());
    if (isEmpty<Cell>(cell)) continue;
    const G = g * cellGradient<Cell>(cell), H = h * <f64>cellHessian<Cell>(cell), bits = reinterpret<i32>(<f32>(G / (H + smoothing)));
    maxGain += G * G / H;
    store<u16>(work + (<usize>code << 1), (bits ^ (bits >> 31 | i32.MIN_VALUE)) >>> 16);
    store<u8>(order + n++, code);
  }
  const noiseGain = NOISE_GAIN * job.noise * max(<f64>n - FREE_CATEGORIES, 0);
  if (maxGain / ROUNDING_MARGIN - noiseGain < job.gain) return;
  if (n > RADIX_MIN_CATEGORIES) {
    sortCodesByByte(n, order, work, work + 512, work + 768);
    sortCodesByByte(n, work + 512, work + 1, order, work + 768);
  }
  for (let i: usize = 0; i < n; i++) {
    const code = <i32>load<u8>(order + i), cell = code == MISSING ? missing : load<Cell>(cells + <usize>code * sizeof<Cell>());
    const mean = g * cellGradient<Cell>(cell) / (h * <f64>cellHessian<Cell>(cell) + smoothing);
    store<f64>(work + (<usize>code << 3), mean);
    let at = order + i;
    for (; at > order && load<f64>(work + (<usize>load<u8>(at - 1) << 3)) > mean; at--) store<u8>(at, load<u8>(at - 1));
    store<u8>(at, <u8>code);
  }
  let left = emptyCell<Cell>(), best: usize = 0;
  for (let i: usize = 0; i + 1 < n; i++) {
    const code = <i32>load<u8>(order + i);
    left = addCells<Cell>(left, code == MISSING ? missing : load<Cell>(cells + <usize>code * sizeof<Cell>()));
    if (offerSplit<Cell>(job, left, total, smoothing, noiseGain, 0, bounds)) best = i + 1;
  }
  if (best == 0) return;
  recordSplit(job, column, 0, isEmpty<Cell>(missing) ? UNKNOWN : 0, 1);
  memory.fill(changetype<usize>(job) + offsetof<FindJob>('set0'), 0, 32);
  for (let i: usize = 0; i < best; i++) {
    const code = <i32>load<u8>(order + i), word = changetype<usize>(job) + offsetof<FindJob>('set0') + (<usize>(code >> 5) << 2);
    if (code == MISSING) job.missingLeft = 1;
    else store<u32>(word, load<u32>(word) | (1 << (code & 31)));
  }
}

/**
 * Writes the best split of a node by the listed columns to `job`. If no split gains at least `least`, the column is −1.
 * signs: optional monotone constraints, an i32 per column: 1 for increasing, −1 for decreasing, 0 for none.
 * smoothing: added to a category's H, which shrinks the mean of a rare category towards 0, and to λ in categorical splits.
 * Returns the gain before the parent's share is subtracted, by which searches of different columns compare exactly.
 */
export function boost_find(
  count: i32, columns: usize, kinds: usize, signs: usize, offsets: usize, cells: usize, least: f64, smoothing: f64, job: usize,
  work: usize, cellBytes: usize,
): f64 {
  if (cellBytes == WIDE_CELL) return findSplit<v128>(count, columns, kinds, signs, offsets, cells, least, smoothing, job, work);
  return findSplit<i64>(count, columns, kinds, signs, offsets, cells, least, smoothing, job, work);
}

function findSplit<Cell>(
  count: i32, columns: usize, kinds: usize, signs: usize, offsets: usize, cells: usize, least: f64, smoothing: f64, job: usize,
  work: usize,
): f64 {
  const find = changetype<FindJob>(job);
  const base = cells - load<u32>(offsets), first = offsets + (<usize>load<i32>(columns) << 2);
  let total = emptyCell<Cell>();
  for (let cell = base + load<u32>(first), end = base + load<u32>(first, 4); cell < end; cell += sizeof<Cell>()) total = addCells<Cell>(total, load<Cell>(cell));
  const G = find.gradientUnit * cellGradient<Cell>(total), H = find.hessianUnit * <f64>cellHessian<Cell>(total), lambda = find.lambda;
  const bounds = i32(signs != 0), parentGain = H + lambda > 0 ? leafGain(G, H + lambda, bounds, find) : 0;
  find.gain = parentGain + least;
  find.G = G;
  find.H = H;
  recordSplit(find, -1, 0, 0, 0);
  for (let i = 0; i < count; i++) {
    const column = load<i32>(columns + (<usize>i << 2)), kind = load<i32>(kinds + (<usize>column << 2));
    const offset = offsets + (<usize>column << 2), from = base + load<u32>(offset);
    // One side of every split lacks bin 0. In sparse data, the other bins of most columns are too light for a child.
    if (find.hessianUnit * <f64>cellHessian<Cell>(subtractCells<Cell>(total, load<Cell>(from))) < find.minHessian) continue;
    const missing = load<Cell>(base + load<u32>(offset, 4) - sizeof<Cell>());
    if (kind < 0) findCategoricalSplit<Cell>(find, column, -kind, from, missing, total, smoothing, bounds, work);
    else findNumericSplit<Cell>(find, column, kind, from, missing, total, signs ? load<i32>(signs + (<usize>column << 2)) : 0, bounds);
  }
  const score = find.gain;
  find.gain = score - parentGain;
  return score;
}
