// Compiles trees (walk.ts) into a form that is traversed without branches (walk-compiled.ts).
//
// A split reads an *input*: a column, converted to an i32 key by one of eight rules. The key already says where missing
// values go, so every numeric split is the one comparison key > threshold. Only inputs that some split reads exist.
//
//   rule      MISSING_LEFT or 0, plus NUMBER, NONZERO, CODE or SIZED_CODE
//   columns   u32 for each column: index of its first input · 256 + a bit for each of its rules
//   inputs    u32 for each input: column · 8 + rule
//   node      { input · INPUT_BYTES, threshold, address of the first child, extra }, in the order of the stored nodes
//   tree      { depth, traits }
//
// A categorical split has its last code as the threshold, and the address of its bitset as `extra`. A leaf is its own
// child. In a tree without traits, a leaf's `extra` is its value. All other `extra` are 0.
import { CATEGORY, CLASS, MISSING_LEFT, MIXTURE, SIZED, ZERO_MISSING } from './walk';

const NUMBER: i32 = 0;
/** A number, where 0 counts as missing. */
const NONZERO: i32 = 2;
export const CODE: i32 = 4;
/** A code, where values up to −1 are in no set. */
export const SIZED_CODE: i32 = 6;

/** Traits of a tree: it has categorical splits; it has leaves that vote. */
export const HAS_SETS: i32 = 1;
export const HAS_VOTES: i32 = 2;

/** An input has the keys of eight rows. */
export const INPUT_BYTES: usize = 32;

/** Converts four floats to integers of the same order. Adding 0 turns −0 into 0. */
@inline
function toOrderedKeys(x: v128): v128 {
  const bits = f32x4.add(x, f32x4.splat(0));
  return v128.xor(bits, i32x4.shr_u(i32x4.shr_s(bits, 31), 1));
}

/** The keys of four values. A missing value gets the lowest key if it goes left, else the highest. */
@inline
export function toKeys(x: v128, rule: i32): v128 {
  const highest = i32x4.splat(i32.MAX_VALUE), type = rule & ~MISSING_LEFT;
  let isMissing = f32x4.ne(x, x), keys = toOrderedKeys(x);
  if (type == NONZERO) isMissing = v128.or(isMissing, f32x4.le(f32x4.abs(x), f32x4.splat(1e-35)));
  else if (type != NUMBER) {
    keys = i32x4.max_s(i32x4.trunc_sat_f32x4_s(x), i32x4.splat(0));
    if (type == SIZED_CODE) keys = v128.bitselect(keys, highest, f32x4.gt(x, f32x4.splat(-1)));
  }
  return v128.bitselect(i32x4.splat(i32.MAX_VALUE + (rule & MISSING_LEFT)), keys, isMissing);
}

// @ts-ignore: decorator
@inline
function findRule(flags: i32): i32 {
  const type = flags & CATEGORY ? (flags & SIZED ? SIZED_CODE : CODE) : flags & ZERO_MISSING ? NONZERO : NUMBER;
  return type | flags & MISSING_LEFT;
}

/** Writes `columns` (d u32) for `count` stored nodes. Returns the number of inputs. */
export function trees_inputs(count: i32, nodes: usize, d: i32, columns: usize): i32 {
  memory.fill(columns, 0, <usize>d << 2);
  for (; count > 0; count--, nodes += 16) {
    const column = load<i32>(nodes), cell = columns + (<usize>column << 2);
    if (column >= 0) store<u32>(cell, load<u32>(cell) | 1 << findRule(load<i32>(nodes, 12)));
  }
  let inputs = 0;
  for (; d > 0; d--, columns += 4) {
    const rules = load<i32>(columns);
    store<i32>(columns, inputs << 8 | rules);
    inputs += popcnt(rules);
  }
  return inputs;
}

/** Writes a compiled split, except for its child. */
function compileSplit(node: usize, words: usize, columns: usize, inputs: usize, to: usize): void {
  const column = load<u32>(node), flags = load<i32>(node, 12), rule = findRule(flags);
  const entry = load<u32>(columns + (<usize>column << 2)), input = <usize>((entry >> 8) + popcnt(entry & (1 << rule) - 1));
  store<u32>(inputs + (input << 2), column << 3 | rule);
  store<usize>(to, input * INPUT_BYTES);
  if (flags & CATEGORY) {
    const set = words + (<usize>load<i32>(node, 4) << 2);
    store<i32>(to, 32 * (flags & SIZED ? max(load<i32>(set), 0) : 8) - 1, 4);
    store<usize>(to, flags & SIZED ? set + 4 : set, 12);
    return;
  }
  // No number is at most NaN.
  const threshold = load<f32>(node, 4), key = i32x4.extract_lane(toOrderedKeys(f32x4.splat(threshold)), 0);
  store<i32>(to, threshold == threshold ? key : i32.MIN_VALUE, 4);
  store<usize>(to, 0, 12);
}

/** Returns the traits of the stored nodes in [node, end). */
function findTraits(node: usize, end: usize): i32 {
  let traits = 0;
  for (; node < end; node += 16) {
    const flags = load<i32>(node, 12);
    if (load<i32>(node) >= 0) traits |= flags & CATEGORY ? HAS_SETS : 0;
    else traits |= flags & (CLASS | MIXTURE) ? HAS_VOTES : 0;
  }
  return traits;
}

/**
 * Compiles the trees [first, last). `starts`, `nodes` and `words` are as for trees_score, and `columns` is the result of
 * trees_inputs. Writes the inputs that these trees read, their entries in `trees`, and their nodes in `compiled`.
 */
export function trees_compile(
  first: i32, last: i32, starts: usize, nodes: usize, words: usize, columns: usize, inputs: usize, trees: usize, compiled: usize,
): void {
  for (let t = <usize>first; t < <usize>last; t++) {
    const start = starts + (t << 3), offset = <usize>load<i32>(start) << 4, bytes = (<usize>load<i32>(start, 8) << 4) - offset;
    const stored = nodes + offset, tree = compiled + offset, sets = words + (<usize>load<i32>(start, 4) << 2);
    const traits = findTraits(stored, stored + bytes);
    let depth = 0;
    // Until a node is compiled, its first word holds its level. Children come after their parents.
    memory.fill(tree, 0, bytes);
    for (let at: usize = 0; at < bytes; at += 16) {
      const node = stored + at, to = tree + at, level = load<i32>(to);
      depth = max(depth, level);
      if (load<i32>(node) < 0) {
        store<i32>(to, 0);
        store<i32>(to, i32.MAX_VALUE, 4);
        store<usize>(to, to, 8);
        store<i32>(to, traits ? 0 : load<i32>(node, 4), 12);
        continue;
      }
      const child = tree + (<usize>load<i32>(node, 8) << 4);
      store<i32>(child, max(load<i32>(child), level + 1));
      store<i32>(child, max(load<i32>(child, 16), level + 1), 16);
      store<usize>(to, child, 8);
      compileSplit(node, sets, columns, inputs, to);
    }
    store<i32>(trees + (t << 3), depth);
    store<i32>(trees + (t << 3), traits, 4);
  }
}
