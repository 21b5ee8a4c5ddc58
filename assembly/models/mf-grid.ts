// Prepares ratings for block rotation. Users and items are put in a random order, and each order is cut into G parts
// with about equal numbers of ratings. Block (a, b) has the ratings of user part a and item part b. In a block,
// ratings are grouped in runs of one user, with ascending users. So a user's row stays in registers, and an item
// needs only 2 bytes.
//
//   chunk (as parsed)  ──partition──▶  chunk sorted by user part  ──count, lay out, place──▶  blocks
//
// Every step only counts or moves ratings, so the result does not depend on which thread does it.

import { approxNormal } from '../math';
import { high64, low64 } from '../simd';
import { loadValue } from './mf';

/** Initial biases are shrunk towards 0, as if each row had this many extra ratings of 0. */
const PRIOR: f64 = 5;

/** Returns 1 if every rating of a chunk equals minimum + step·k for a byte k, exactly as an f32; else 0. */
export function mf_codable(count: i32, value: usize, minimum: f32, step: f32): i32 {
  for (let j: usize = 0; j < <usize>count << 2; j += 4) {
    const r = load<f32>(value + j);
    const k = nearest((r - minimum) / step);
    if (!(k >= 0 && k <= 255) || minimum + step * k != r) return 0;
  }
  return 1;
}

/** Counts the ratings of a chunk: n[user] += 1 and m[item] += 1. Adds {Σ r, Σ r²} to the two f64 at `sums`. */
export function mf_count(
  count: i32, user: usize, item: usize, value: usize, n: usize, m: usize, sums: usize,
): void {
  let sum: f64 = 0, squares: f64 = 0;
  for (let j: usize = 0; j < <usize>count << 2; j += 4) {
    const u = n + (<usize>load<u32>(user + j) << 2);
    const i = m + (<usize>load<u32>(item + j) << 2);
    store<i32>(u, load<i32>(u) + 1);
    store<i32>(i, load<i32>(i) + 1);
    const r = <f64>load<f32>(value + j);
    sum += r;
    squares += r * r;
  }
  store<f64>(sums, load<f64>(sums) + sum);
  store<f64>(sums, load<f64>(sums, 8) + squares, 8);
}

/**
 * Shuffles n ids (seed 0 keeps their order), and splits them into G parts of about equal cost. A rating costs 1, and a
 * row costs `each`.
 *
 *   rank[id]       position in the order           order[rank]    the id
 *   sorted[rank]   number of the id's ratings      starts         G + 1 ranks: where the parts begin
 */
export function mf_order(
  n: i32, G: i32, seed: u32, each: i32, counts: usize, order: usize, rank: usize, sorted: usize, starts: usize,
): void {
  let total: i64 = 0;
  for (let i = 0; i < n; i++) {
    store<i32>(order + (<usize>i << 2), i);
    total += <i64>load<i32>(counts + (<usize>i << 2)) + <i64>each;
  }
  let state = seed;
  for (let i = n - 1; i > 0 && seed != 0; i--) {
    state ^= state << 13;
    state ^= state >> 17;
    state ^= state << 5;
    const j = <i32>((<u64>state * <u64>(i + 1)) >> 32);
    const a = order + (<usize>i << 2), b = order + (<usize>j << 2);
    const swapped = load<i32>(a);
    store<i32>(a, load<i32>(b));
    store<i32>(b, swapped);
  }
  let before: i64 = 0;
  let current = 0;
  store<i32>(starts, 0);
  for (let i = 0; i < n; i++) {
    const id = load<i32>(order + (<usize>i << 2));
    while (current + 1 < G && before * <i64>G >= total * <i64>(current + 1)) {
      current++;
      store<i32>(starts + (<usize>current << 2), i);
    }
    const count = load<i32>(counts + (<usize>id << 2));
    store<i32>(rank + (<usize>id << 2), i);
    store<i32>(sorted + (<usize>i << 2), count);
    before += <i64>count + <i64>each;
  }
  while (current < G) store<i32>(starts + (<usize>(++current) << 2), n);
}

@binding
function partitionWorkBytes(count: i32, G: i32): i32 {
  return 12 * count + 4 * G + 64;
}

/**
 * Rewrites a chunk in place: ids become ranks, and ratings are stably sorted by user part. Only ratings whose user has
 * a rank in [firstUser, lastUser) are kept, at the start of the chunk.
 * ends: G × i32, where each part ends.
 */
export function mf_partition(
  count: i32, G: i32, firstUser: i32, lastUser: i32, user: usize, item: usize, value: usize,
  userRank: usize, itemRank: usize, userPart: usize, ends: usize, work: usize,
): void {
  memory.fill(ends, 0, <usize>G << 2);
  const bytes = <usize>count << 2;
  const users = work, items = work + bytes, values = items + bytes, next = values + bytes;
  // Branchless filter, so that the loads of ranks overlap. A dropped rating is overwritten by the next one.
  let keptBytes: usize = 0;
  for (let j: usize = 0; j < bytes; j += 4) {
    const u = load<u32>(userRank + (<usize>load<u32>(user + j) << 2));
    store<u32>(users + keptBytes, u);
    store<u32>(items + keptBytes, load<u32>(item + j));
    store<u32>(values + keptBytes, load<u32>(value + j));
    keptBytes += <usize>(u - <u32>firstUser < <u32>(lastUser - firstUser)) << 2;
  }
  for (let j: usize = 0; j < keptBytes; j += 4) {
    store<u32>(items + j, load<u32>(itemRank + (<usize>load<u32>(items + j) << 2)));
    const cell = ends + (<usize>load<u32>(userPart + (<usize>load<u32>(users + j) << 2)) << 2);
    store<i32>(cell, load<i32>(cell) + 1);
  }
  let sum = 0;
  for (let g: usize = 0; g < <usize>G << 2; g += 4) {
    store<i32>(next + g, sum);
    sum += load<i32>(ends + g);
    store<i32>(ends + g, sum);
  }
  for (let j: usize = 0; j < keptBytes; j += 4) {
    const u = load<u32>(users + j);
    const cell = next + (<usize>load<u32>(userPart + (<usize>u << 2)) << 2);
    const position = <usize>load<i32>(cell) << 2;
    store<i32>(cell, load<i32>(cell) + 1);
    store<u32>(user + position, u);
    store<u32>(item + position, load<u32>(items + j));
    store<u32>(value + position, load<u32>(values + j));
  }
}

/** cells[(user − firstUser)·G + item part] += 1 for each rating of a segment of a partitioned chunk. */
export function mf_count_runs(
  count: i32, G: i32, firstUser: i32, user: usize, item: usize, itemPart: usize, cells: usize,
): void {
  for (let j: usize = 0; j < <usize>count << 2; j += 4) {
    const b = load<i32>(itemPart + (<usize>load<u32>(item + j) << 2));
    const cell = cells + (<usize>((load<i32>(user + j) - firstUser) * G + b) << 2);
    store<i32>(cell, load<i32>(cell) + 1);
  }
}

/** Returns the number of runs in block b of a user part, which is the number of users with ratings in the block. */
export function mf_runs(users: i32, G: i32, b: i32, cells: usize): i32 {
  let runs = 0;
  for (let u = 0; u < users; u++) runs += i32(load<i32>(cells + (<usize>(u * G + b) << 2)) != 0);
  return runs;
}

/**
 * Writes the runs of block b, and replaces each count cells[u·G + b] with the start index of its run, counting from
 * `first`. Returns the number of ratings in the block. Users are numbered within their part.
 */
export function mf_lay_out(
  users: i32, G: i32, b: i32, first: i32, cells: usize, runs: usize,
): i32 {
  let at = first;
  for (let u = 0; u < users; u++) {
    const cell = cells + (<usize>(u * G + b) << 2);
    const count = load<i32>(cell);
    store<i32>(cell, at);
    if (count == 0) continue;
    store<i32>(runs, u);
    store<i32>(runs, count, 4);
    runs += 8;
    at += count;
  }
  return at - first;
}

/**
 * Writes the ratings of a segment to their runs: the item's number within its part (u16), and (r − mean)·scale as
 * f32. If step ≠ 0, the rating is the byte (r − mean)/step instead, and `mean` is the minimum rating.
 */
export function mf_place(
  count: i32, G: i32, firstUser: i32, mean: f64, scale: f64, step: f64,
  user: usize, item: usize, value: usize, itemPart: usize, itemStarts: usize,
  cells: usize, ix: usize, values: usize,
): void {
  for (let j: usize = 0; j < <usize>count << 2; j += 4) {
    const i = load<i32>(item + j);
    const b = load<i32>(itemPart + (<usize>i << 2));
    const cell = cells + (<usize>((load<i32>(user + j) - firstUser) * G + b) << 2);
    const position = <usize>load<i32>(cell);
    store<i32>(cell, <i32>position + 1);
    store<u16>(ix + (position << 1), <u16>(i - load<i32>(itemStarts + (<usize>b << 2))));
    const centered = <f64>load<f32>(value + j) - mean;
    if (step != 0) store<u8>(values + position, <u8>nearest(centered / step));
    else store<f32>(values + (position << 2), <f32>(centered * scale));
  }
}

/** Adds the values of each item of a block to sums[item], f64, in the order of the runs. */
export function mf_item_sums(
  runCount: i32, runs: usize, ix: usize, values: usize, sums: usize, code: usize,
): void {
  const valueBytes: usize = code ? 1 : 4;
  for (let run = 0; run < runCount; run++) {
    for (let remaining = load<i32>(runs, 4); remaining > 0; remaining--) {
      const cell = sums + (<usize>load<u16>(ix) << 3);
      store<f64>(cell, load<f64>(cell) + <f64>loadValue(code, values));
      ix += 2;
      values += valueBytes;
    }
    runs += 8;
  }
}

/** sums[user] (f64) += value − item bias, for each rating of a block, in the order of the runs. */
export function mf_user_sums(
  runCount: i32, rowBytes: i32, runs: usize, ix: usize, values: usize,
  items: usize, sums: usize, code: usize,
): void {
  const valueBytes: usize = code ? 1 : 4;
  for (let run = 0; run < runCount; run++) {
    let sum: f64 = 0;
    for (let remaining = load<i32>(runs, 4); remaining > 0; remaining--) {
      const itemBias = load<f32>(items + <usize>load<u16>(ix) * <usize>rowBytes, 4);
      sum += <f64>(loadValue(code, values) - itemBias);
      ix += 2;
      values += valueBytes;
    }
    const cell = sums + (<usize>load<i32>(runs) << 3);
    store<f64>(cell, load<f64>(cell) + sum);
    runs += 8;
  }
}

/**
 * Initializes n rows. Factors are spread · (roughly N(0, 1)), seeded by the id, not by its rank. With biases (one ≥ 0),
 * lane `one` is 1, and lane 1 − one is the bias, sums/(count + PRIOR). ids: n row ids, then n rating counts.
 */
export function mf_start_rows(
  n: i32, rowBytes: i32, lanes: i32, seed: u32, spread: f32, one: i32, ids: usize, sums: usize, rows: usize,
): void {
  const counts = ids + (<usize>n << 2);
  for (let row = 0; row < n; row++) {
    const address = rows + <usize>row * <usize>rowBytes;
    const id = load<i32>(ids + (<usize>row << 2));
    memory.fill(address, 0, rowBytes);
    // Rows without ratings have factors of 0, which add no noise to predictions.
    const learned = load<i32>(counts + (<usize>row << 2)) > 0 ? lanes : 0;
    for (let lane = 0; lane < learned; lane++) {
      store<f32>(address + (<usize>lane << 2), spread * approxNormal(seed, <u32>id * <u32>lanes + <u32>lane) * <f32>1.7320508);
    }
    if (one < 0) continue;
    const rated = <f64>load<i32>(counts + (<usize>row << 2)), sum = load<f64>(sums + (<usize>row << 3));
    store<f32>(address + (<usize>one << 2), 1);
    store<f32>(address + (<usize>(1 - one) << 2), <f32>(sum / (rated + PRIOR)));
  }
}

/**
 * Computes step sizes and decays of n ids from their numbers of ratings n_i:
 *
 *   base    min(1, √(mean count / count)) for items, 1 for users
 *   decay   λ n_i base / share
 *   prior   c base / share            share: n_i for a user, whose decay is applied with each rating; the
 *                                     number of slices for an item, whose decay is applied once per slice
 */
export function mf_rates(
  n: i32, items: i32, lambda: f64, c: f64, meanCount: f64, slices: f64,
  counts: usize, base: usize, decay: usize, prior: usize,
): void {
  for (let rank = 0; rank < n; rank++) {
    const at = <usize>rank << 2;
    const count = max<f64>(1, <f64>load<i32>(counts + at));
    const share = items ? slices : count;
    const step = items ? min<f64>(1, sqrt<f64>(meanCount / count)) : 1;
    store<f32>(base + at, <f32>step);
    store<f32>(decay + at, <f32>((step * lambda * count) / share));
    store<f32>(prior + at, <f32>((step * c) / share));
  }
}

/** Σ count · ‖factors‖² over n rows, in f64. The factors begin at lane `skip`. */
export function mf_penalty(
  n: i32, rowBytes: i32, skip: i32, counts: usize, rows: usize,
): f64 {
  let sum: f64 = 0;
  for (let row = 0; row < n; row++) {
    const address = rows + <usize>row * <usize>rowBytes;
    let squares: f64 = 0;
    for (let at = <usize>skip << 2; at < <usize>rowBytes; at += 4) {
      const value = <f64>load<f32>(address + at);
      squares += value * value;
    }
    sum += squares * <f64>load<i32>(counts + (<usize>row << 2));
  }
  return sum;
}

/**
 * Copies the rows of the ids [first, last) to `out` in id order, and the ids to `list`. Rows on other hosts are
 * skipped. From each row it copies `lanes` lanes starting at lane `from`, times `unit`. Returns the number of copied
 * rows.
 *
 *   rank[id]    index of the id's row among all rows, which are split into G parts
 *   starts[g]   rank of the first row of part g
 *   parts[g]    address of part g, or 0 if it is on another host
 */
export function mf_lay(
  first: i32, last: i32, G: i32, rowBytes: i32, from: i32, lanes: i32, unit: f64,
  rank: usize, starts: usize, parts: usize, list: usize, out: usize,
): i32 {
  const begin = list, bytes = <usize>lanes << 2;
  for (let id = first; id < last;) {
    // Rows are scattered in memory. Finding 64 addresses first lets the processor overlap their cache misses. Each
    // address is stored temporarily in `out`, at the place that its row will be copied to.
    const next = min(last, id + 64);
    let end = out;
    for (; id < next; id++) {
      const position = load<i32>(rank + (<usize>id << 2));
      let low = 0, high = G;
      while (high - low > 1) {
        const middle = (low + high) >> 1;
        if (load<i32>(starts + (<usize>middle << 2)) <= position) low = middle;
        else high = middle;
      }
      const part = load<usize>(parts + (<usize>low << 2));
      if (part == 0) continue;
      store<usize>(end, part + <usize>(position - load<i32>(starts + (<usize>low << 2))) * <usize>rowBytes + (<usize>from << 2));
      end += bytes;
      store<i32>(list, id);
      list += 4;
    }
    for (; out < end; out += bytes) copyScaled(load<usize>(out), out, bytes, unit);
  }
  return <i32>((list - begin) >> 2);
}

/** Copies f32 values, multiplied by `unit`. */
// @ts-ignore: decorator
@inline
function copyScaled(from: usize, to: usize, bytes: usize, unit: f64): void {
  const units = f64x2.splat(unit);
  let at: usize = 0;
  for (; at + 16 <= bytes; at += 16) {
    const row = v128.load(from + at);
    const low = f32x4.demote_f64x2_zero(f64x2.mul(units, low64(row)));
    const high = f32x4.demote_f64x2_zero(f64x2.mul(units, high64(row)));
    v128.store(to + at, v128.shuffle<f64>(low, high, 0, 2));
  }
  for (; at < bytes; at += 4) store<f32>(to + at, <f32>(unit * <f64>load<f32>(from + at)));
}
