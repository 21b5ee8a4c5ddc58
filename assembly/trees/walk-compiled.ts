// Scores many rows with compiled trees (compile.ts), bit-identical to walk.ts. The rows descend a tree together, a
// level at a time. Their steps have no branches and do not depend on each other, so the processor overlaps them.
//
// Rows are converted to keys a tile at a time, and every tree then scores the whole tile:
//
//   tile   │ rows 0 … 7: input 0 │ input 1 │ … │ rows 8 … 15: input 0 │ input 1 │ …
import { STORAGE_F32, STORAGE_U8 } from '../data';
import { HAS_SETS, INPUT_BYTES, toKeys } from './compile';
import { scoreQuantizedTile, PLANES_BYTES } from './quantized';
import { addLeaf } from './walk';

/** Writes the keys of four dense rows. Beyond the directory's entry `last`, that row is repeated. */
function convertFourRows(storage: i32, directory: usize, last: usize, scale: f32, count: i32, inputs: usize, to: usize): void {
  const a = load<usize>(min(directory, last)), b = load<usize>(min(directory + 16, last));
  const c = load<usize>(min(directory + 32, last)), d = load<usize>(min(directory + 48, last)), factor = f32x4.splat(scale);
  for (; count > 0; count--, inputs += 4, to += INPUT_BYTES) {
    const input = load<u32>(inputs), j = <usize>(input >> 3), at = j << 2;
    const x = storage == STORAGE_U8
      ? f32x4.convert_i32x4_s(i32x4(load<u8>(a + j), load<u8>(b + j), load<u8>(c + j), load<u8>(d + j)))
      : f32x4(load<f32>(a + at), load<f32>(b + at), load<f32>(c + at), load<f32>(d + at));
    v128.store(to, toKeys(f32x4.mul(factor, x), input & 7));
  }
}

/** Gives `rows` rows of a tile the keys of 0. */
function clearTile(rows: i32, count: i32, inputs: usize, tile: usize): void {
  const bytes = <usize>count * INPUT_BYTES;
  for (let to = tile; count > 0; count--, inputs += 4, to += INPUT_BYTES) {
    const keys = toKeys(f32x4.splat(0), load<i32>(inputs) & 7);
    v128.store(to, keys);
    v128.store(to, keys, 16);
  }
  for (let i = 8; i < rows; i += 8) memory.copy(tile + <usize>(i >> 3) * bytes, tile, bytes);
}

/** Writes the keys of the stored values of sparse rows, or with `isErasing` puts the keys of 0 back in their place. */
function convertSparseRows(
  rows: i32, directory: usize, scale: f32, isErasing: bool, columns: usize, groupBytes: usize, tile: usize,
): void {
  for (let i: usize = 0; i < <usize>rows; i++, directory += 16) {
    const indices = load<usize>(directory), values = load<usize>(directory, 4), end = <usize>load<i32>(directory, 8) << 2;
    const lane = tile + (i >> 3) * groupBytes + ((i & 7) << 2);
    for (let at: usize = 0; at < end; at += 4) {
      const entry = load<u32>(columns + (<usize>load<u32>(indices + at) << 2));
      const x = f32x4.splat(isErasing ? 0 : scale * load<f32>(values + at));
      let to = lane + <usize>(entry >> 8) * INPUT_BYTES;
      for (let rules = entry & 255; rules != 0; rules &= rules - 1, to += INPUT_BYTES) v128.store32_lane(to, toKeys(x, ctz(rules)), 0);
    }
  }
}

/**
 * The child of a node that a row goes to; at a leaf it is the leaf. `keys` + `lane` is the address of the row's first
 * key. Without `hasSets` the split must be numeric.
 */
// @ts-ignore: decorator
@inline
function findChild(hasSets: bool, node: usize, keys: usize, lane: usize): usize {
  const key = load<i32>(keys + load<usize>(node) + lane), threshold = load<i32>(node, 4);
  if (!hasSets) return load<usize>(node, 8) + (usize(key > threshold) << 4);
  const set = load<usize>(node, 12), hasBit = i32(set != 0) & i32(<u32>key < <u32>(threshold + 1));
  const word = load<i32>(set + <usize>(key >> 5 << 2 & -hasBit));
  return load<usize>(node, 8) + (<usize>(i32(key > threshold) | ~word >> key & hasBit) << 4);
}

/** Moves whole groups of eight rows one level down. [at, end) has the address of each row's node. */
// @ts-ignore: decorator
@inline
function descendGroups(hasSets: bool, at: usize, end: usize, keys: usize, groupBytes: usize): void {
  for (; at < end; at += 32, keys += groupBytes) {
    store<usize>(at, findChild(hasSets, load<usize>(at, 0), keys, 0), 0);
    store<usize>(at, findChild(hasSets, load<usize>(at, 4), keys, 4), 4);
    store<usize>(at, findChild(hasSets, load<usize>(at, 8), keys, 8), 8);
    store<usize>(at, findChild(hasSets, load<usize>(at, 12), keys, 12), 12);
    store<usize>(at, findChild(hasSets, load<usize>(at, 16), keys, 16), 16);
    store<usize>(at, findChild(hasSets, load<usize>(at, 20), keys, 20), 20);
    store<usize>(at, findChild(hasSets, load<usize>(at, 24), keys, 24), 24);
    store<usize>(at, findChild(hasSets, load<usize>(at, 28), keys, 28), 28);
  }
}

function descendNumeric(at: usize, end: usize, keys: usize, groupBytes: usize): void {
  descendGroups(false, at, end, keys, groupBytes);
}

function descendAny(at: usize, end: usize, keys: usize, groupBytes: usize): void {
  descendGroups(true, at, end, keys, groupBytes);
}

/** Like `descendGroups` from a numeric split that all rows are at. */
function descendRoot(root: usize, at: usize, end: usize, keys: usize, groupBytes: usize): void {
  const threshold = v128.load32_splat(root, 4), child = v128.load32_splat(root, 8);
  for (keys += load<usize>(root); at < end; at += 32, keys += groupBytes) {
    v128.store(at, i32x4.sub(child, i32x4.shl(i32x4.gt_s(v128.load(keys), threshold), 4)));
    v128.store(at, i32x4.sub(child, i32x4.shl(i32x4.gt_s(v128.load(keys, 16), threshold), 4)), 16);
  }
}

/** Moves the rows of a list one level down. */
// @ts-ignore: decorator
@inline
function descendListed(hasSets: bool, list: usize, end: usize): void {
  for (; list < end; list += 8) {
    const at = load<usize>(list);
    store<usize>(at, findChild(hasSets, load<usize>(at), load<usize>(list, 4), 0));
  }
}

/** Drops the rows of a list that are at a leaf, and returns its new end. It costs about as much as a level. */
function dropFinished(list: usize, end: usize): usize {
  let to = list;
  for (; list < end; list += 8) {
    const node = load<usize>(load<usize>(list));
    store<u64>(to, load<u64>(list));
    to += usize(load<usize>(node, 8) != node) << 3;
  }
  return to;
}

/** Moves rows down to their leaves. list: 8 bytes per row, for the addresses of its node's address and of its keys. */
function descendToLeaves(hasSets: bool, at: usize, end: usize, tile: usize, groupBytes: usize, list: usize): void {
  let listEnd = list;
  for (let i: usize = 0; at < end; i++, at += 4) {
    store<usize>(listEnd, at);
    store<usize>(listEnd, tile + (i >> 3) * groupBytes + ((i & 7) << 2), 4);
    listEnd += usize(load<usize>(load<usize>(at), 8) != load<usize>(at)) << 3;
  }
  for (; listEnd > list; listEnd = dropFinished(list, listEnd)) {
    for (let level = 0; level < 4; level++) {
      if (hasSets) descendListed(true, list, listEnd);
      else descendListed(false, list, listEnd);
    }
  }
}

/** All rows descend this many levels, even those that are at a leaf. Below, only the others do. */
const GROUP_LEVELS: i32 = 8;

/** Writes the address of each row's leaf to [leaves, end). */
function findLeaves(root: usize, depth: i32, hasSets: bool, leaves: usize, end: usize, tile: usize, groupBytes: usize, list: usize): void {
  const isRootDone = depth > 0 && load<usize>(root, 12) == 0;
  if (isRootDone) descendRoot(root, leaves, end, tile, groupBytes);
  else for (let at = leaves; at < end; at += 32) {
    v128.store(at, i32x4.splat(<i32>root));
    v128.store(at, i32x4.splat(<i32>root), 16);
  }
  for (let level = i32(isRootDone); level < min(depth, GROUP_LEVELS); level++) {
    if (hasSets) descendAny(leaves, end, tile, groupBytes);
    else descendNumeric(leaves, end, tile, groupBytes);
  }
  if (depth > GROUP_LEVELS) descendToLeaves(hasSets, leaves, end, tile, groupBytes, list);
}

/** Adds the predictions of all trees for the rows of a tile. */
function scoreTile(
  rows: i32, K: i32, count: i32, starts: usize, nodes: usize, words: usize, trees: usize, compiled: usize, groupBytes: usize,
  tile: usize, leaves: usize, scores: usize,
): void {
  const stride = <usize>(K + 1) << 2, end = leaves + (<usize>rows << 2), list = end + 32;
  for (let t = 0; t < count; t++, starts += 8, trees += 8) {
    const root = compiled + (<usize>load<i32>(starts) << 4), traits = load<i32>(trees, 4), score = <usize>(t % K) << 2;
    findLeaves(root, load<i32>(trees), (traits & HAS_SETS) != 0, leaves, end, tile, groupBytes, list);
    if (traits) {
      const lists = words + (<usize>load<i32>(starts, 4) << 2);
      for (let at = leaves, to = scores; at < end; at += 4, to += stride) addLeaf(load<usize>(at) - compiled + nodes, lists, to + score, to);
    } else {
      for (let at = leaves, to = scores + score; at < end; at += 4, to += stride) store<f32>(to, load<f32>(to) + load<f32>(load<usize>(at), 12));
    }
  }
}

/** Work memory of trees_score_compiled. */
@binding
function compiledWorkBytes(tileRows: i32, inputCount: i32, isQuantized: bool): usize {
  return 4 * <usize>(tileRows * (inputCount + 3)) + 32 + (isQuantized ? PLANES_BYTES * <usize>inputCount : 0);
}

/**
 * Like trees_score without bags. `columns`, `inputs`, `trees` and `compiled` are those of trees_compile.
 *
 *   quantized  the result of trees_quantize, or 0
 *   tileRows   rows of a tile, a multiple of 8; 128 with `quantized`
 *   work       compiledWorkBytes
 */
export function trees_score_compiled(
  storage: i32, count: i32, directory: usize, scale: f32, K: i32, treeCount: i32, starts: usize, nodes: usize, words: usize,
  columns: usize, inputCount: i32, inputs: usize, trees: usize, compiled: usize, quantized: usize, tileRows: i32, scores: usize,
  work: usize,
): void {
  const tile = work + <usize>tileRows * 12 + 32, groupBytes = <usize>inputCount * INPUT_BYTES, isSparse = storage > STORAGE_F32;
  const planes = tile + <usize>(tileRows >> 3) * groupBytes, stride = <usize>(K + 1) << 2;
  if (isSparse) clearTile(min(count, tileRows), inputCount, inputs, tile);
  for (; count > 0; count -= tileRows, directory += <usize>tileRows << 4, scores += <usize>tileRows * stride) {
    const rows = min(count, tileRows), last = directory + (<usize>(rows - 1) << 4);
    if (isSparse) convertSparseRows(rows, directory, scale, false, columns, groupBytes, tile);
    else {
      for (let from = directory, to = tile; from <= last; from += 128, to += groupBytes) {
        convertFourRows(storage, from, last, scale, inputCount, inputs, to);
        convertFourRows(storage, from + 64, last, scale, inputCount, inputs, to + 16);
      }
    }
    if (quantized == 0 || !scoreQuantizedTile(rows, K, treeCount, starts, inputCount, inputs, quantized, tile, planes, work, scores)) {
      scoreTile(rows, K, treeCount, starts, nodes, words, trees, compiled, groupBytes, tile, work, scores);
    }
    for (let i = 0, to = scores + stride - 4; i < rows; i++, to += stride) store<f32>(to, load<f32>(to) + <f32>treeCount);
    if (isSparse && count > tileRows) convertSparseRows(rows, directory, scale, true, columns, groupBytes, tile);
  }
}
