// Plans and runs the steps of sparse collectives (src/engine/collectives/sparse-plan.ts). A slot holds one element of one
// source: `width` f64. A step is a pair of slot numbers (a, b), i32.
//
// The sources are the leaves of a binary tree in postfix order: after a source is pushed on a stack, the top two entries
// are merged `merges` times. `marks` has a bitmap for each partition, and words [first, last) belong to one owner.
import { loadMarks } from './owners';

/** Bytes of a stack entry: a mask, and a slot number for each of its bits. */
const ENTRY: usize = 132;
/** The state, and the stack of a tree of any depth. */
@binding const SCATTER_STATE_BYTES: usize = offsetof<ScatterState>() + 33 * ENTRY;

/** A leaf of the tree. It has every stride-th partition of [first, last). */
@binding
@unmanaged
class ScatterSource {
  first: i32;
  last: i32;
  merges: i32;
  nextSlot: i32;
}

@inline
function sourceAt(at: usize): ScatterSource {
  return changetype<ScatterSource>(at);
}

/** Where `scatter_plan` continues. Its stack follows. */
@binding
@unmanaged
class ScatterState {
  merges: usize;
  /** 0: none are listed. */
  results: usize;
  position: i32;
  padding: i32;
}

@inline
function stateAt(at: usize): ScatterState {
  return changetype<ScatterState>(at);
}

// @ts-ignore: decorator
@inline
function loadSourceMarks(words: i32, stride: i32, word: i32, source: usize, marks: usize): u32 {
  let used: u32 = 0;
  for (let p = sourceAt(source).first, end = sourceAt(source).last; p < end; p += stride) {
    used |= loadMarks(words, p, word, marks);
  }
  return used;
}

/** Advances each source's next slot past its elements in words [first, last). Returns how many elements some source has. */
@binding
export function scatter_count(
  first: i32, last: i32, words: i32, stride: i32, n: i32, marks: usize, sources: usize,
): i32 {
  let count = 0;
  for (let word = first; word < last; word++) {
    let any: u32 = 0;
    for (let source = sources, end = sources + <usize>n * offsetof<ScatterSource>(); source < end; source += offsetof<ScatterSource>()) {
      const used = loadSourceMarks(words, stride, word, source, marks);
      sourceAt(source).nextSlot = sourceAt(source).nextSlot + popcnt(used);
      any |= used;
    }
    count += popcnt(any);
  }
  return count;
}

/** Merges stack entry `right` into the one below it. Appends a step for each element that both have; returns their end. */
// @ts-ignore: decorator
@inline
function mergeEntries(right: usize, steps: usize): usize {
  const left = right - ENTRY, leftMask = load<u32>(left), rightMask = load<u32>(right);
  for (let bits = leftMask & rightMask; bits; bits &= bits - 1, steps += 8) {
    const at = <usize>ctz(bits) << 2;
    store<i32>(steps, load<i32>(left + at, 4));
    store<i32>(steps, load<i32>(right + at, 4), 4);
  }
  for (let bits = rightMask & ~leftMask; bits; bits &= bits - 1) {
    const at = <usize>ctz(bits) << 2;
    store<i32>(left + at, load<i32>(right + at, 4), 4);
  }
  store<u32>(left, leftMask | rightMask);
  return steps;
}

/**
 * Lists the steps that add up the sources in place, for words [first, last). An element's sum ends in its slot of the
 * first source that has it. `state` is advanced by the call:
 *
 *   merge    (slot that gets the sum, slot that is added to it)
 *   result   (position, slot of the sum). Positions count all owned elements, or with `isCompact` those of the sources
 */
@binding
export function scatter_plan(
  first: i32, last: i32, words: i32, stride: i32, n: i32, isCompact: i32, marks: usize, sources: usize,
  state: usize,
): void {
  const stack = state + offsetof<ScatterState>();
  let merges = stateAt(state).merges, results = stateAt(state).results, position = stateAt(state).position;
  for (let word = first; word < last; word++) {
    let top = stack - ENTRY;
    for (let source = sources, end = sources + <usize>n * offsetof<ScatterSource>(); source < end; source += offsetof<ScatterSource>()) {
      const used = loadSourceMarks(words, stride, word, source, marks);
      let slot = sourceAt(source).nextSlot;
      top += ENTRY;
      store<u32>(top, used);
      for (let bits = used; bits; bits &= bits - 1) store<i32>(top + (<usize>ctz(bits) << 2), slot++, 4);
      sourceAt(source).nextSlot = slot;
      for (let k = sourceAt(source).merges; k > 0; k--, top -= ENTRY) merges = mergeEntries(top, merges);
    }
    if (!results) continue;
    const present = load<u32>(stack), counted = isCompact ? present : u32.MAX_VALUE;
    for (let bits = present; bits; bits &= bits - 1, results += 8) {
      store<i32>(results, position + popcnt(counted & ~bits & (bits - 1)));
      store<i32>(results, load<i32>(stack + (<usize>ctz(bits) << 2), 4), 4);
    }
    position += popcnt(counted);
  }
  stateAt(state).merges = merges;
  stateAt(state).results = results;
  stateAt(state).position = position;
}

// @ts-ignore: decorator
@inline
function round(value: f64, isF32: i32): f64 {
  return isF32 ? <f64><f32>value : value;
}

// @ts-ignore: decorator
@inline
function roundPair(values: v128, isF32: i32): v128 {
  return isF32 ? f64x2.promote_low_f32x4(f32x4.demote_f64x2_zero(values)) : values;
}

/** y[a] ← y[a] + factor · x[b] for n steps (a, b), in order. With `isF32` the sums are rounded to f32. x may be y. */
export function scatter_add(n: i32, width: i32, isF32: i32, factor: f64, steps: usize, x: usize, y: usize): void {
  if (width == 1) {
    for (const end = steps + (<usize>n << 3); steps < end; steps += 8) {
      const to = y + (load<usize>(steps) << 3), term = v128.load64_zero(x + (load<usize>(steps, 4) << 3));
      v128.store64_lane(to, roundPair(f64x2.add(v128.load64_zero(to), f64x2.mul(f64x2.splat(factor), term)), isF32), 0);
    }
    return;
  }
  const bytes = <usize>width << 3, factors = f64x2.splat(factor);
  for (const end = steps + (<usize>n << 3); steps < end; steps += 8) {
    const to = y + load<usize>(steps) * bytes, from = x + load<usize>(steps, 4) * bytes;
    let k: usize = 0;
    for (; k + 16 <= bytes; k += 16) {
      v128.store(to + k, roundPair(f64x2.add(v128.load(to + k), f64x2.mul(factors, v128.load(from + k))), isF32));
    }
    if (k < bytes) store<f64>(to + k, round(load<f64>(to + k) + factor * load<f64>(from + k), isF32));
  }
}

/** y ← y + x and x ← 0, for n f64. With `isF32` both terms and their sum are rounded to f32. */
export function scatter_drain(n: i32, isF32: i32, x: usize, y: usize): void {
  const end = x + (<usize>n << 3), zero = f64x2.splat(0);
  for (; x + 16 <= end; x += 16, y += 16) {
    v128.store(y, roundPair(f64x2.add(roundPair(v128.load(y), isF32), roundPair(v128.load(x), isF32)), isF32));
    v128.store(x, zero);
  }
  if (x == end) return;
  store<f64>(y, round(round(load<f64>(y), isF32) + round(load<f64>(x), isF32), isF32));
  store<f64>(x, 0);
}

// @ts-ignore: decorator
@inline
function copySlot(bytes: usize, isF32: i32, from: usize, to: usize): void {
  if (bytes == 8) {
    v128.store64_lane(to, roundPair(v128.load64_zero(from), isF32), 0);
    return;
  }
  let k: usize = 0;
  for (; k + 16 <= bytes; k += 16) v128.store(to + k, roundPair(v128.load(from + k), isF32));
  if (k < bytes) store<f64>(to + k, round(load<f64>(from + k), isF32));
}

/** x[a] ← x[b] for n steps (a, b). */
export function scatter_collect(n: i32, width: i32, steps: usize, x: usize): void {
  const bytes = <usize>width << 3;
  for (const end = steps + (<usize>n << 3); steps < end; steps += 8) {
    copySlot(bytes, 0, x + load<usize>(steps, 4) * bytes, x + load<usize>(steps) * bytes);
  }
}

/** y[b] ← x[a] for n steps (a, b), from the last to the first. With `isF32` the values are rounded to f32. x may be y. */
export function scatter_spread(n: i32, width: i32, isF32: i32, steps: usize, x: usize, y: usize): void {
  const bytes = <usize>width << 3;
  for (let step = steps + (<usize>n << 3); step > steps; ) {
    step -= 8;
    copySlot(bytes, isF32, x + load<usize>(step) * bytes, y + load<usize>(step, 4) * bytes);
  }
}
