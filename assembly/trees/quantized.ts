// Scores rows with small trees, 16 rows per instruction. Keys (compile.ts) are quantized to bytes without loss: a
// number becomes its rank among the thresholds of its input. Every split is then evaluated for all rows of a tile, and
// moves the rows that are at its node.
//
//   quantized    │ thresholds of each input │ trees, at twice their offsets among the compiled nodes │
//   thresholds   256 ascending keys, padded with the highest; then the last key of each run of 16
//   tree         an f32 for each node, the values of leaves; then its splits, parents first
//   split        0 u32 offset of its input's planes   4 u8 node   5 u8 first child − node   6 i8 rank − 128
//                7 u8 1 for a set   8 the 32 bytes of the set
//   planes       a byte for each row of a tile. Numbers have one: rank − 128. Codes have two: the index of their byte
//                in a set, and their bit in that byte.
import { CODE, HAS_VOTES, INPUT_BYTES, SIZED_CODE } from './compile';
import { MISSING_LEFT } from './walk';

@binding const TILE_ROWS: usize = 128;
export const PLANES_BYTES: usize = 256;
const PIVOTS: usize = 1024, THRESHOLDS_BYTES: usize = 1088, SPLIT_BYTES: usize = 40;
/** The code that stands for a missing category. */
const MISSING_CODE: u32 = 255;

/** The number of thresholds below a key. */
function findRank(thresholds: usize, key: i32): usize {
  let rank: usize = 0;
  for (let step: usize = 128; step > 0; step >>= 1) {
    if (load<i32>(thresholds + ((rank + step - 1) << 2)) < key) rank += step;
  }
  return rank;
}

/** Returns false if the key would be the 256th. */
function insertThreshold(thresholds: usize, key: i32): bool {
  const rank = findRank(thresholds, key), at = thresholds + (rank << 2);
  if (load<i32>(at) == key) return true;
  if (load<i32>(thresholds, 254 * 4) != i32.MAX_VALUE) return false;
  memory.copy(at + 4, at, (254 - rank) << 2);
  store<i32>(at, key);
  return true;
}

/** Writes the thresholds of all inputs, from the compiled nodes [node, end). Returns false if bytes cannot hold one. */
function collectThresholds(node: usize, end: usize, inputCount: usize, inputs: usize, to: usize): bool {
  const toEnd = to + inputCount * THRESHOLDS_BYTES;
  for (let at = to; at < toEnd; at += 4) store<i32>(at, i32.MAX_VALUE);
  for (; node < end; node += 16) {
    if (load<usize>(node, 8) == node) continue;
    const input = load<usize>(node) / INPUT_BYTES, rule = load<i32>(inputs + (input << 2)) & 7;
    if (rule >= SIZED_CODE || (rule < CODE && !insertThreshold(to + input * THRESHOLDS_BYTES, load<i32>(node, 4)))) return false;
  }
  for (; to < toEnd; to += THRESHOLDS_BYTES) {
    for (let run: usize = 0; run < 16; run++) store<i32>(to + (run << 2), load<i32>(to + (run << 6), 60), PIVOTS);
  }
  return true;
}

/** Writes a tree of `count` nodes. Returns false unless it has one leaf more than splits. */
function quantizeTree(count: usize, stored: usize, node: usize, inputs: usize, thresholds: usize, to: usize): bool {
  let split = to + (count << 2);
  const end = split + (count >> 1) * SPLIT_BYTES;
  for (let i: usize = 0; i < count; i++, node += 16, stored += 16) {
    store<f32>(to + (i << 2), load<f32>(stored, 4));
    if (load<i32>(stored) < 0) continue;
    if (split == end) return false;
    const input = load<usize>(node) / INPUT_BYTES, rule = load<i32>(inputs + (input << 2)) & 7;
    store<usize>(split, input * PLANES_BYTES);
    store<u8>(split, i, 4);
    store<u8>(split, load<usize>(stored, 8) - i, 5);
    store<u8>(split, findRank(thresholds + input * THRESHOLDS_BYTES, load<i32>(node, 4)) - 128, 6);
    store<u8>(split, i32(rule >= CODE), 7);
    if (rule >= CODE) {
      memory.copy(split + 8, load<usize>(node, 12), 32);
      store<u8>(split, <i32>load<u8>(split, 39) & 127 | (rule & MISSING_LEFT) << 7, 39);
    }
    split += SPLIT_BYTES;
  }
  return split == end;
}

/** Bytes of the quantized trees. */
@binding
function quantizedTreesBytes(inputCount: i32, nodeCount: i32): usize {
  return THRESHOLDS_BYTES * <usize>inputCount + 32 * <usize>nodeCount;
}

/**
 * Quantizes the trees of trees_compile. Returns 0 if one has votes, sets of their own size or more than 256 nodes, or
 * if an input has more than 255 thresholds. quantized: 1088 bytes per input, and 32 per node.
 */
export function trees_quantize(
  treeCount: i32, starts: usize, nodes: usize, inputCount: i32, inputs: usize, trees: usize, compiled: usize, quantized: usize,
): i32 {
  const last = starts + (<usize>treeCount << 3), to = quantized + <usize>inputCount * THRESHOLDS_BYTES;
  if (!collectThresholds(compiled, compiled + (load<usize>(last) << 4), inputCount, inputs, quantized)) return 0;
  for (; starts < last; starts += 8, trees += 8) {
    const count = load<usize>(starts, 8) - load<usize>(starts), offset = load<usize>(starts) << 4;
    if (count > 256 || (load<i32>(trees, 4) & HAS_VOTES) != 0) return 0;
    if (!quantizeTree(count, nodes + offset, compiled + offset, inputs, quantized, to + 2 * offset)) return 0;
  }
  return 1;
}

/** Counts the 16 keys at `at` that are below `key`. */
@inline
function countKeysBelow(key: v128, at: usize): usize {
  const low = i16x8.narrow_i32x4_s(i32x4.gt_s(key, v128.load(at)), i32x4.gt_s(key, v128.load(at, 16)));
  const high = i16x8.narrow_i32x4_s(i32x4.gt_s(key, v128.load(at, 32)), i32x4.gt_s(key, v128.load(at, 48)));
  return popcnt(i8x16.bitmask(i8x16.narrow_i16x8_s(low, high)));
}

/** Writes the planes of a tile of keys. Returns false if a code does not fit. */
function quantizeTile(rows: usize, inputCount: usize, inputs: usize, thresholds: usize, tile: usize, planes: usize): bool {
  const groupBytes = inputCount * INPUT_BYTES;
  for (; inputCount > 0; inputCount--, inputs += 4, thresholds += THRESHOLDS_BYTES, tile += INPUT_BYTES, planes += PLANES_BYTES) {
    const isCode = (load<i32>(inputs) & 7) >= CODE, missingKey = <u32>i32.MAX_VALUE + (load<u32>(inputs) & MISSING_LEFT);
    for (let i: usize = 0; i < rows; i++) {
      const at = tile + (i >> 3) * groupBytes + ((i & 7) << 2);
      if (isCode) {
        const key = load<u32>(at), code = min(key, MISSING_CODE);
        if (key - MISSING_CODE < missingKey - MISSING_CODE) return false;
        store<u8>(planes + i, code >> 3);
        store<u8>(planes + i, <u32>1 << (code & 7), TILE_ROWS);
        continue;
      }
      const key = v128.load32_splat(at), run = countKeysBelow(key, thresholds + PIVOTS);
      store<u8>(planes + i, (run << 4) + countKeysBelow(key, thresholds + (run << 6)) - 128);
    }
  }
  return true;
}

/** Moves those of 16 rows that are at `node` to a child. */
@inline
function advance(rows: v128, node: v128, step: v128, goRight: v128): v128 {
  return i8x16.add(rows, v128.and(i8x16.eq(rows, node), i8x16.sub(step, goRight)));
}

/** Marks the codes that are not in a set, whose halves are `low` and `high`. */
@inline
function markAbsent(bytes: v128, bits: v128, low: v128, high: v128): v128 {
  const members = v128.or(i8x16.swizzle(low, bytes), i8x16.swizzle(high, i8x16.sub(bytes, i8x16.splat(16))));
  return i8x16.eq(v128.andnot(bits, members), bits);
}

/** Writes the leaves of 64 rows, a byte each. */
function walkSplits(split: usize, end: usize, planes: usize, leaves: usize): void {
  let a = i8x16.splat(0), b = a, c = a, d = a;
  for (; split < end; split += SPLIT_BYTES) {
    const at = planes + load<usize>(split), node = v128.load8_splat(split, 4), step = v128.load8_splat(split, 5);
    if (load<u8>(split, 7) == 0) {
      const rank = v128.load8_splat(split, 6);
      a = advance(a, node, step, i8x16.gt_s(v128.load(at), rank));
      b = advance(b, node, step, i8x16.gt_s(v128.load(at, 16), rank));
      c = advance(c, node, step, i8x16.gt_s(v128.load(at, 32), rank));
      d = advance(d, node, step, i8x16.gt_s(v128.load(at, 48), rank));
      continue;
    }
    const low = v128.load(split, 8), high = v128.load(split, 24);
    a = advance(a, node, step, markAbsent(v128.load(at), v128.load(at, TILE_ROWS), low, high));
    b = advance(b, node, step, markAbsent(v128.load(at, 16), v128.load(at, TILE_ROWS + 16), low, high));
    c = advance(c, node, step, markAbsent(v128.load(at, 32), v128.load(at, TILE_ROWS + 32), low, high));
    d = advance(d, node, step, markAbsent(v128.load(at, 48), v128.load(at, TILE_ROWS + 48), low, high));
  }
  v128.store(leaves, a);
  v128.store(leaves, b, 16);
  v128.store(leaves, c, 32);
  v128.store(leaves, d, 48);
}

/** Adds the values of a tile's leaves to its sums, an f32 per row. */
function addLeafValues(values: usize, leaves: usize, sums: usize): void {
  for (const end = leaves + TILE_ROWS; leaves < end; leaves += 4, sums += 16) {
    let x = v128.load32_zero(values + (<usize>load<u8>(leaves) << 2));
    x = v128.load32_lane(values + (<usize>load<u8>(leaves, 1) << 2), x, 1);
    x = v128.load32_lane(values + (<usize>load<u8>(leaves, 2) << 2), x, 2);
    x = v128.load32_lane(values + (<usize>load<u8>(leaves, 3) << 2), x, 3);
    v128.store(sums, f32x4.add(v128.load(sums), x));
  }
}

/**
 * Adds the predictions of all trees for a tile of at most 128 rows. Returns false, and adds nothing, if its keys do not
 * fit into bytes. planes: 256 bytes per input. work: 640 bytes.
 */
export function scoreQuantizedTile(
  rows: usize, K: i32, treeCount: i32, starts: usize, inputCount: usize, inputs: usize, quantized: usize, tile: usize,
  planes: usize, work: usize, scores: usize,
): bool {
  if (!quantizeTile(rows, inputCount, inputs, quantized, tile, planes)) return false;
  const trees = quantized + inputCount * THRESHOLDS_BYTES, stride = <usize>(K + 1) << 2, leaves = work, sums = work + TILE_ROWS;
  for (let k = 0; k < K; k++, scores += 4) {
    for (let i: usize = 0; i < rows; i++) store<f32>(sums + (i << 2), load<f32>(scores + i * stride));
    for (let t = k; t < treeCount; t += K) {
      const start = starts + (<usize>t << 3), count = load<usize>(start, 8) - load<usize>(start);
      const values = trees + (load<usize>(start) << 5), splits = values + (count << 2), end = splits + (count >> 1) * SPLIT_BYTES;
      walkSplits(splits, end, planes, leaves);
      walkSplits(splits, end, planes + 64, leaves + 64);
      addLeafValues(values, leaves, sums);
    }
    for (let i: usize = 0; i < rows; i++) store<f32>(scores + i * stride, load<f32>(sums + (i << 2)));
  }
  return true;
}
