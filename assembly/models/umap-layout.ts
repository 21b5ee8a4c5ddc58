// UMAP's stochastic gradient descent. With Δ = y_head − y_other, s = ‖Δ‖² + 1e-12 and p = s^b, a step adds to y_head
//
//   along an edge, twice     rate · clip(−2 a b p / (s (1 + a p)) · Δ)
//   for a negative sample    rate · clip(2 γ b / ((0.001 + s) (1 + a p)) · Δ)        clip: each coordinate to ±4
//
// Only heads move, so a row has one writer. The graph has each edge in both directions, and the second step stands for
// the one that the head would take as the tail of the other. A step list has sections of `padSteps(count)` entries:
//
//   heads │ tails │ first negative samples │ second negative samples │ …
//
// `umap_draw` fills it with row numbers, and `umap_step` takes it with the addresses of these rows in their place.
import { TO_FRONT } from '../compaction';
import { madd, sums4 } from '../simd';
import { item, setItem } from '../tables/lists';

/** The entries of a section: four lanes of four streams. */
@binding
function padSteps(count: i32): i32 {
  return count + 15 & -16;
}

/**
 * Copies the tails of each head in random order, by the Fisher–Yates shuffle. A row ends an epoch near the tails of its last
 * steps, so in a fixed order it would follow the same few neighbours.
 */
function shuffleTails(count: i32, seed: u32, heads: usize, from: usize, to: usize): void {
  for (let i = 0, place = 0, previous = -1; i < count; i++) {
    const head = item(heads, i);
    place = (place + 1) & -<i32>(head == previous);
    previous = head;
    seed = seed * 1664525 + 1013904223;
    const other = i - <i32>(<u64>seed * <u64>(place + 1) >> 32);
    setItem(to, i, item(to, other));
    setItem(to, other, item(from, i));
  }
}

/**
 * Lists the edges of the rows [first, last) that are due in `epoch`, counted from 1: those for which ⌊epoch · frequency⌋ has
 * grown. A row's edges are shuffled, and each gets `negatives` other rows out of `rows` ≥ 2; both depend on `seed` and the position.
 * `spare`, and each section, needs room for 16 more i32 than these rows have edges. It reads up to 12 bytes past the graph.
 * Returns the number of listed edges.
 */
@binding
export function umap_draw(
  first: i32, last: i32, rows: i32, epoch: i32, negatives: i32, seed: i32, starts: usize, tails: usize, frequencies: usize, spare: usize, list: usize,
): i32 {
  const now = f32x4.splat(<f32>epoch), before = f32x4.splat(<f32>(epoch - 1));
  let count = 0;
  for (let head = first; head < last; head++) {
    for (let edge = item(starts, head), end = item(starts, head + 1); edge < end; edge += 4) {
      const frequency = v128.load(frequencies + (<usize>edge << 2));
      const isDue = f32x4.gt(f32x4.floor(f32x4.mul(now, frequency)), f32x4.mul(before, frequency));
      const mask = i32x4.bitmask(isDue) & (1 << min(end - edge, 4)) - 1;
      v128.store(list + (<usize>count << 2), i32x4.splat(head));
      v128.store(spare + (<usize>count << 2), v128.swizzle(v128.load(tails + (<usize>edge << 2)), v128.load(TO_FRONT + (<usize>mask << 4))));
      count += popcnt(mask);
    }
  }
  const section = <usize>padSteps(count) << 2;
  shuffleTails(count, seed, list, spare, list + section);
  for (let i = count; i < padSteps(count); i++) {
    setItem(list, i, first);
    setItem(list + section, i, first);
  }
  const others = i32x4.splat(rows - 1), stride = i32x4.splat(0x78dde6e4), mixA = i32x4.splat(0x21f0aaad), mixB = i32x4.splat(0x735a2d97);
  // SplitMix32 in four lanes.
  let state = i32x4.add(i32x4.splat(seed), i32x4(0, 0x9e3779b9, 0x3c6ef372, 0xdaa66d2b));
  for (let out = list + 2 * section; negatives > 0; negatives--, out += section) {
    for (let at: usize = 0; at < section; at += 16, state = i32x4.add(state, stride)) {
      let z = i32x4.mul(v128.xor(state, i32x4.shr_u(state, 16)), mixA);
      z = i32x4.mul(v128.xor(z, i32x4.shr_u(z, 15)), mixB);
      const row = v128.shuffle<i32>(i64x2.extmul_low_i32x4_u(z, others), i64x2.extmul_high_i32x4_u(z, others), 1, 3, 5, 7);
      v128.store(out + at, i32x4.sub(row, i32x4.ge_s(row, v128.load(list + at))));
    }
  }
  return count;
}

/** V8 builds a vector constant anew at each use, which takes longer than loading it. */
const CONSTANTS: usize = memory.data<f32>([
  0.70710678, 1, -0.32963305, 0.51751556, -0.72490465, 1.44176035, 12582912, 0.05517187, 0.24261163, 0.693261, 0.99992804,
  1e-12, 60, 0.001, 4, -4, -60,
]);

// @ts-ignore: decorator
@inline
function constant(i: usize): v128 {
  return v128.load32_splat(CONSTANTS + (i << 2));
}

// @ts-ignore: decorator
@inline
function clamp(x: v128, low: v128, high: v128): v128 {
  return f32x4.pmin(f32x4.pmax(x, low), high);
}

/** x^b = 2^(b log₂ x) for normal x > 0, by two polynomials, within 2^±60. The relative error is below 8e-5 (1 + b). */
// @ts-ignore: decorator
@inline
function pow4(x: v128, b: v128): v128 {
  const exponent = i32x4.shr_s(i32x4.sub(x, constant(0)), 23), t = f32x4.sub(i32x4.sub(x, i32x4.shl(exponent, 23)), constant(1));
  const slope = madd(madd(madd(constant(2), t, constant(3)), t, constant(4)), t, constant(5));
  const power = clamp(f32x4.mul(b, madd(slope, t, f32x4.convert_i32x4_s(exponent))), constant(16), constant(12));
  // Adding 1.5 · 2²³ rounds to an integer, which is then in the lowest bits.
  const sum = f32x4.add(power, constant(6)), r = f32x4.sub(power, f32x4.sub(sum, constant(6)));
  return i32x4.add(madd(madd(madd(constant(7), r, constant(8)), r, constant(9)), r, constant(10)), i32x4.shl(sum, 23));
}

// @ts-ignore: decorator
@inline
function clip(x: v128): v128 {
  return clamp(x, constant(15), constant(14));
}

/** The factor on Δ along an edge, with `gain` = −2 b. */
// @ts-ignore: decorator
@inline
function attract(s: v128, a: v128, b: v128, gain: v128): v128 {
  const ap = f32x4.mul(a, pow4(s, b));
  return f32x4.div(f32x4.mul(gain, ap), madd(s, ap, s));
}

/** The factor on Δ for a negative sample, with `gain` = 2 γ b. */
// @ts-ignore: decorator
@inline
function repel(s: v128, a: v128, b: v128, gain: v128): v128 {
  return f32x4.div(gain, f32x4.mul(f32x4.add(s, constant(13)), madd(a, pow4(s, b), constant(1))));
}

/** Two points of two coordinates, whose addresses are at `at` and `at + apart`. */
// @ts-ignore: decorator
@inline
function loadPoints(at: usize, apart: usize): v128 {
  return v128.load64_lane(load<usize>(at + apart), v128.load64_zero(load<usize>(at)), 1);
}

// @ts-ignore: decorator
@inline
function movePoint(at: usize, step: v128): void {
  const point = load<usize>(at);
  v128.store64_lane(point, f32x4.add(v128.load64_zero(point), step), 0);
}

/** The rates of the four lanes whose first has the byte offset `at`: 0 for padding. */
// @ts-ignore: decorator
@inline
function maskRate(rate: f32, count: i32, at: usize, apart: usize): v128 {
  const offsets = i32x4.add(i32x4.splat(<i32>at), i32x4.mul(i32x4(0, 1, 2, 3), i32x4.splat(<i32>apart)));
  return v128.and(f32x4.splat(rate), i32x4.lt_s(offsets, i32x4.splat(count << 2)));
}

/** The byte offset of a group's first lane. Consecutive groups are from different streams, so they do not wait for each other. */
// @ts-ignore: decorator
@inline
function locateGroup(group: usize, apart: usize): usize {
  return (group & 3) * (apart >> 2) + (group & ~3);
}

/** Two dimensions: a vector has one coordinate of four points. An edge's negative samples all act on the same place. */
function stepPlane(count: i32, negatives: i32, curveA: f32, curveB: f32, repulsion: f32, rate: f32, list: usize): void {
  const apart = <usize>padSteps(count), section = apart << 2, a = f32x4.splat(curveA), b = f32x4.splat(curveB);
  const pull = f32x4.splat(-2 * curveB), push = f32x4.splat(2 * repulsion * curveB);
  for (let group: usize = 0; group < apart >> 2; group++) {
    const offset = locateGroup(group, apart), heads = list + offset, rates = maskRate(rate, count, offset, apart);
    let front = loadPoints(heads, apart), back = loadPoints(heads + 2 * apart, apart), at = heads + section;
    const x0 = v128.shuffle<f32>(front, back, 0, 2, 4, 6), y0 = v128.shuffle<f32>(front, back, 1, 3, 5, 7);
    front = loadPoints(at, apart);
    back = loadPoints(at + 2 * apart, apart);
    let dx = f32x4.sub(x0, v128.shuffle<f32>(front, back, 0, 2, 4, 6)), dy = f32x4.sub(y0, v128.shuffle<f32>(front, back, 1, 3, 5, 7));
    let factor = attract(madd(dx, dx, madd(dy, dy, constant(11))), a, b, pull);
    let sumX = clip(f32x4.mul(factor, dx)), sumY = clip(f32x4.mul(factor, dy));
    dx = madd(rates, sumX, dx);
    dy = madd(rates, sumY, dy);
    factor = attract(madd(dx, dx, madd(dy, dy, constant(11))), a, b, pull);
    sumX = f32x4.add(sumX, clip(f32x4.mul(factor, dx)));
    sumY = f32x4.add(sumY, clip(f32x4.mul(factor, dy)));
    const x = madd(rates, sumX, x0), y = madd(rates, sumY, y0);
    for (let i = 0; i < negatives; i++) {
      at += section;
      front = loadPoints(at, apart);
      back = loadPoints(at + 2 * apart, apart);
      dx = f32x4.sub(x, v128.shuffle<f32>(front, back, 0, 2, 4, 6));
      dy = f32x4.sub(y, v128.shuffle<f32>(front, back, 1, 3, 5, 7));
      factor = repel(madd(dx, dx, madd(dy, dy, constant(11))), a, b, push);
      sumX = f32x4.add(sumX, clip(f32x4.mul(factor, dx)));
      sumY = f32x4.add(sumY, clip(f32x4.mul(factor, dy)));
    }
    sumX = f32x4.mul(rates, sumX);
    sumY = f32x4.mul(rates, sumY);
    front = v128.shuffle<f32>(sumX, sumY, 0, 4, 1, 5);
    back = v128.shuffle<f32>(sumX, sumY, 2, 6, 3, 7);
    movePoint(heads, front);
    movePoint(heads + apart, v128.shuffle<f64>(front, front, 1, 1));
    movePoint(heads + 2 * apart, back);
    movePoint(heads + 3 * apart, v128.shuffle<f64>(back, back, 1, 1));
  }
}

// @ts-ignore: decorator
@inline
function addSquare(head: usize, other: usize, sum: v128): v128 {
  const delta = f32x4.sub(v128.load(head), v128.load(other));
  return madd(delta, delta, sum);
}

// @ts-ignore: decorator
@inline
function moveGroup(head: usize, other: usize, factor: v128, rate: v128): void {
  const y = v128.load(head);
  v128.store(head, madd(rate, clip(f32x4.mul(factor, f32x4.sub(y, v128.load(other)))), y));
}

/** Any dimension: a vector has four coordinates of one point. */
function stepSpace(count: i32, bytes: usize, negatives: i32, curveA: f32, curveB: f32, repulsion: f32, rate: f32, list: usize): void {
  const apart = <usize>padSteps(count), section = apart << 2, a = f32x4.splat(curveA), b = f32x4.splat(curveB);
  const pull = f32x4.splat(-2 * curveB), push = f32x4.splat(2 * repulsion * curveB);
  for (let round: usize = 0; round < apart >> 2; round += 4) {
    for (let i = -1; i <= negatives; i++) {
      for (let group = round; group < round + 4; group++) {
        const offset = locateGroup(group, apart), heads = list + offset, others = heads + <usize>(max(i, 0) + 1) * section;
        const h0 = load<usize>(heads), h1 = load<usize>(heads + apart), h2 = load<usize>(heads + 2 * apart), h3 = load<usize>(heads + 3 * apart);
        const o0 = load<usize>(others), o1 = load<usize>(others + apart), o2 = load<usize>(others + 2 * apart), o3 = load<usize>(others + 3 * apart);
        let s0 = f32x4.splat(0), s1 = s0, s2 = s0, s3 = s0;
        for (let at: usize = 0; at < bytes; at += 16) {
          s0 = addSquare(h0 + at, o0 + at, s0);
          s1 = addSquare(h1 + at, o1 + at, s1);
          s2 = addSquare(h2 + at, o2 + at, s2);
          s3 = addSquare(h3 + at, o3 + at, s3);
        }
        const s = f32x4.add(sums4(s0, s1, s2, s3), constant(11)), f = i <= 0 ? attract(s, a, b, pull) : repel(s, a, b, push);
        const r = maskRate(rate, count, offset, apart);
        for (let at: usize = 0; at < bytes; at += 16) {
          moveGroup(h0 + at, o0 + at, v128.shuffle<f32>(f, f, 0, 0, 0, 0), v128.shuffle<f32>(r, r, 0, 0, 0, 0));
          moveGroup(h1 + at, o1 + at, v128.shuffle<f32>(f, f, 1, 1, 1, 1), v128.shuffle<f32>(r, r, 1, 1, 1, 1));
          moveGroup(h2 + at, o2 + at, v128.shuffle<f32>(f, f, 2, 2, 2, 2), v128.shuffle<f32>(r, r, 2, 2, 2, 2));
          moveGroup(h3 + at, o3 + at, v128.shuffle<f32>(f, f, 3, 3, 3, 3), v128.shuffle<f32>(r, r, 3, 3, 3, 3));
        }
      }
    }
  }
}

/** Takes the steps of `count` edges, four at a time from distant parts of the list. Rows are padded with zeros to 16 bytes. */
@binding
export function umap_step(count: i32, dimensions: i32, negatives: i32, a: f32, b: f32, repulsion: f32, rate: f32, list: usize): void {
  if (dimensions <= 2) stepPlane(count, negatives, a, b, repulsion, rate, list);
  else stepSpace(count, <usize>(dimensions + 3 & -4) << 2, negatives, a, b, repulsion, rate, list);
}
