// Isolation trees (Liu, Ting and Zhou 2008), in the node format of walk.ts.
//
// The rows that a host's trees draw are first gathered in a table, in their order. A row is a record of 32-bit words:
//
//   its number │ n │ n × { column, value (f32) }, for its nonzero values by ascending column
//   its number │ DENSE │ d values, if it has dense storage and that is shorter
//
//   drawn     i32 for each record: the row's number, ascending
//   records   u32 for each: its address
//
// The rows and columns of a tree follow from the seed and its number alone, so any thread can grow it.
import { openRow, rowColumns, rowValues, STORAGE_F32 } from '../data';
import { exp64, log64, mix } from '../math';
import { hashToUniform } from '../random';
import { CATEGORY, MISSING_LEFT } from './walk';

/** Words of a set of categories. */
@binding export const SET_WORDS: i32 = 8;

/** The code of all categories that are too rare for a code of their own, or unknown. Each row with it counts as a new category. */
@binding export const OTHER_CODE: i32 = 255;

const DENSE: i32 = -1;

// @ts-ignore: decorator
@inline
function cell(array: usize, i: i32): usize {
  return array + (<usize>i << 2);
}

/** Number i of the stream `key`, uniform in [0, 1). */
// @ts-ignore: decorator
@inline
function uniformAt(key: u32, i: u32): f64 {
  return hashToUniform((((<u64>key << 32) | <u64>i) + 1) * 0x9e3779b97f4a7c15);
}

/**
 * Element i of a random permutation of [0, n), without memory: a Feistel network on the next power of 4, repeated until
 * the result is below n (Black and Rogaway 2002).
 */
function permute(key: u32, n: i32, i: i32): i32 {
  const bits = <u32>max<i32>(2, (33 - clz<i32>(n - 1)) >> 1), mask: u32 = (1 << bits) - 1, size = <f64>mask + 1;
  let x = <u32>i;
  do {
    for (let round: u32 = 0; round < 6; round++) {
      // Addition, unlike xor, also gives odd permutations.
      const left = (x >> bits) + <u32>(size * uniformAt(key, (round << 16) | (x & mask)));
      x = ((x & mask) << bits) | (left & mask);
    }
  } while (x >= <u32>n);
  return <i32>x;
}

/** The key of a tree's random numbers. `purpose`: 0 for its rows, 1 for its columns, 2 for its splits. */
function treeKey(seed: u32, tree: i32, purpose: i32): u32 {
  return mix(mix(seed, tree), purpose);
}

function drawRow(key: u32, rows: i32, bootstrap: bool, i: i32): i32 {
  return bootstrap ? <i32>(<f64>rows * uniformAt(key, i)) : permute(key, rows, i);
}

/** A tree draws `samples` of `rows`. Sets a bit for each of those among the `count` rows from `first` on. */
export function isolation_mark(
  seed: u32, tree: i32, rows: i32, samples: i32, bootstrap: bool, first: i32, count: i32, marks: usize,
): void {
  const key = treeKey(seed, tree, 0);
  for (let i = 0; i < samples; i++) {
    const bit = drawRow(key, rows, bootstrap, i) - first, at = marks + <usize>(bit >> 3);
    if (<u32>bit < <u32>count) store<u8>(at, <i32>load<u8>(at) | (1 << (bit & 7)));
  }
}

/** Lists the marked rows in `drawn`, and returns their number. */
export function isolation_list(first: i32, count: i32, marks: usize, drawn: usize): i32 {
  let listed = 0;
  for (let byte = 0; byte <= (count - 1) >> 3; byte++) {
    for (let bits = <i32>load<u8>(marks + <usize>byte); bits; bits &= bits - 1) {
      const bit = (byte << 3) + ctz(bits);
      if (bit < count) store<i32>(cell(drawn, listed++), first + bit);
    }
  }
  return listed;
}

/** The place in [low, high) of an ascending list at which `row` is, or would be. */
function findPlace(list: usize, low: i32, high: i32, row: i32): i32 {
  while (low < high) {
    const middle = low + ((high - low) >> 1);
    if (load<i32>(cell(list, middle)) < row) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Bytes of a record whose second word is n. */
@binding
function isolationRecordBytes(n: i32, d: i32): usize {
  return 8 + (n < 0 ? <usize>d << 2 : <usize>n << 3);
}

function writeRecord(to: usize, row: i32, isDense: bool, d: i32, n: i32, columns: usize, values: usize): void {
  store<i32>(to, row);
  store<i32>(to, isDense ? DENSE : n, 4);
  if (isDense && n < d) memory.fill(to + 8, 0, <usize>d << 2);
  for (let j = 0; j < n; j++) {
    const column = load<i32>(cell(columns, j));
    if (!isDense) store<i32>(cell(to, 2 * j), column, 8);
    store<f32>(cell(to, isDense ? column : 2 * j + 1), load<f32>(cell(values, j)), 8);
  }
}

/**
 * Writes the records that each of `hosts` hosts needs of the `count` rows from `row` on.
 *
 *   requests    for each host, an ascending list of rows; `ends`: i32 after a 0, where each list ends
 *   cursors     f64 for each host: the address of its next record. Without `writes`, they only advance
 *   work        rowWorkBytes
 */
export function isolation_gather(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, row: i32, hosts: i32, ends: usize, requests: usize,
  writes: bool, cursors: usize, work: usize,
): void {
  for (let host = 0; host < hosts; host++, ends += 4, cursors += 8) {
    const end = load<i32>(ends, 4);
    for (let place = findPlace(requests, load<i32>(ends), end, row); place < end; place++) {
      const drawn = load<i32>(cell(requests, place));
      if (drawn - row >= count) break;
      const entry = directory + (<usize>(drawn - row) << 4), n = openRow(storage, entry, d, scale, work);
      // A stored 0 of a sparse row makes its column a candidate, so it must stay listed.
      const isDense = storage <= STORAGE_F32 && 2 * n > d, to = load<f64>(cursors);
      if (writes) {
        writeRecord(<usize>to, drawn, isDense, d, n, rowColumns(storage, entry, work), rowValues(storage, entry, d, work));
      }
      store<f64>(cursors, to + <f64>isolationRecordBytes(isDense ? DENSE : n, d));
    }
  }
}

/** Writes `drawn` and `records` for a table, and returns the number of its rows. */
export function isolation_index(d: i32, bytes: usize, table: usize, drawn: usize, records: usize): i32 {
  let count = 0;
  for (let at = table; at - table < bytes; at += isolationRecordBytes(load<i32>(at, 4), d), count++) {
    store<i32>(cell(drawn, count), load<i32>(at));
    store<usize>(cell(records, count), at);
  }
  return count;
}

/** c(n): the mean depth at which a random tree isolates one of n rows. */
function meanDepth(n: i32): f64 {
  if (n <= 2) return <f64>n - 1;
  return 2 * (log64(<f64>n - 1) + 0.5772156649015329) - 2 * (<f64>n - 1) / <f64>n;
}

/** A tree while it grows. */
@unmanaged
class Tree {
  isCategory: usize;
  nodes: usize;
  notes: usize;
  words: usize;
  // The addresses of its rows' records, grouped by node, and their values in the column that was read last.
  rows: usize;
  values: usize;
  // The columns that it may split on.
  candidates: usize;
  candidateCount: i32;
  // Two sets: the categories that occur at a node, and those that go left.
  sets: usize;
  samples: i32;
  maxDepth: i32;
  nodeCount: i32;
  wordCount: i32;
  key: u32;
  draws: u32;
  // The range of `values`, and the number of missing ones.
  least: f32;
  most: f32;
  missing: i32;
}

const TREE_BYTES: i32 = 128;

@binding
function isolationWorkBytes(samples: i32, d: i32): usize {
  return <usize>(TREE_BYTES + 8 * SET_WORDS) + 8 * <usize>samples + 5 * <usize>d;
}

function nextUniform(tree: Tree): f64 {
  return uniformAt(tree.key, tree.draws++);
}

// @ts-ignore: decorator
@inline
function readValue(record: usize, column: i32): f32 {
  let low = 0, high = load<i32>(record, 4);
  if (high == DENSE) return load<f32>(cell(record, column), 8);
  while (low < high) {
    const middle = (low + high) >> 1, found = load<i32>(cell(record, 2 * middle), 8);
    if (found == column) return load<f32>(cell(record, 2 * middle), 12);
    if (found < column) low = middle + 1;
    else high = middle;
  }
  return 0;
}

/** Reads a column of rows [first, last) into `values`. Returns true if they differ; a missing value differs from others. */
function readColumn(tree: Tree, first: i32, last: i32, column: i32): bool {
  let least: f32 = Infinity, most: f32 = -Infinity, missing = 0;
  for (let i = first; i < last; i++) {
    const x = readValue(load<usize>(cell(tree.rows, i)), column);
    store<f32>(cell(tree.values, i), x);
    if (x < least) least = x;
    if (x > most) most = x;
    missing += i32(x != x);
  }
  tree.least = least;
  tree.most = most;
  tree.missing = missing;
  return least < most || (missing > 0 && least == most);
}

// @ts-ignore: decorator
@inline
function swap(array: usize, i: i32, j: i32): void {
  const kept = load<i32>(cell(array, i));
  store<i32>(cell(array, i), load<i32>(cell(array, j)));
  store<i32>(cell(array, j), kept);
}

// @ts-ignore: decorator
@inline
function hasCode(set: usize, code: i32): bool {
  return ((load<i32>(cell(set, code >> 5)) >> (code & 31)) & 1) != 0;
}

// @ts-ignore: decorator
@inline
function addCode(set: usize, code: i32): void {
  store<i32>(cell(set, code >> 5), load<i32>(cell(set, code >> 5)) | (1 << (code & 31)));
}

/** Sends each category that occurs, and the missing values, to a random side. Returns true if the latter go left. */
function drawCategories(tree: Tree, first: i32, last: i32): bool {
  const present = tree.sets, left = cell(present, SET_WORDS);
  memory.fill(present, 0, 4 * SET_WORDS);
  for (let i = first; i < last; i++) {
    const x = load<f32>(cell(tree.values, i));
    if (x == x) addCode(present, <i32>x);
  }
  let hasLeft = false, hasRight = false, missingLeft = false;
  while (!(hasLeft && hasRight)) {
    missingLeft = nextUniform(tree) < 0.5;
    hasLeft = tree.missing > 0 && missingLeft;
    hasRight = tree.missing > 0 && !missingLeft;
    for (let word = 0; word < SET_WORDS; word++) {
      const codes = load<u32>(cell(present, word)), chosen = codes & <u32>(4294967296.0 * nextUniform(tree));
      store<u32>(cell(left, word), chosen);
      hasLeft = hasLeft || chosen != 0;
      hasRight = hasRight || chosen != codes;
    }
  }
  return missingLeft;
}

/** A threshold from `least` up to, but excluding, `most`, unless they are equal. */
function drawThreshold(tree: Tree): f32 {
  const threshold = <f32>(<f64>tree.least + nextUniform(tree) * (<f64>tree.most - <f64>tree.least));
  return threshold < tree.most ? threshold : tree.least;
}

function writeNode(tree: Tree, node: i32, rows: i32, column: i32, value: i32, child: i32, flags: i32): void {
  if (!tree.nodes) return;
  const at = tree.nodes + (<usize>node << 4), note = tree.notes + (<usize>node << 3);
  store<i32>(at, column);
  store<i32>(at, value, 4);
  store<i32>(at, child, 8);
  store<i32>(at, flags, 12);
  store<f32>(note, 0);
  store<f32>(note, <f32>rows, 4);
}

/** Splits rows [first, last) by the column that was read last. Returns the first row of the right child. */
function splitNode(tree: Tree, node: i32, first: i32, last: i32, column: i32): i32 {
  // A matrix may continue a model of a table, and have other numbers than codes.
  const isSet = load<u8>(tree.isCategory + <usize>column) != 0 && tree.least >= 0 && tree.most < 32 * <f32>SET_WORDS;
  const left = cell(tree.sets, SET_WORDS), threshold = isSet ? <f32>0 : drawThreshold(tree);
  let missingLeft = isSet ? drawCategories(tree, first, last) : tree.least < tree.most && nextUniform(tree) < 0.5;
  let middle = first;
  // Only rows with OTHER_CODE can leave a side empty.
  do {
    middle = first;
    for (let i = first; i < last; i++) {
      const x = load<f32>(cell(tree.values, i));
      let goesLeft = x != x ? missingLeft : isSet ? hasCode(left, <i32>x) : x <= threshold;
      if (isSet && x == <f32>OTHER_CODE) goesLeft = nextUniform(tree) < 0.5;
      if (!goesLeft) continue;
      swap(tree.values, i, middle);
      swap(tree.rows, i, middle++);
    }
  } while (isSet && (middle == first || middle == last));
  // What the node has not seen: a category is rare, and joins the smaller child. A missing number joins the larger.
  const isLeftSmaller = middle - first <= last - middle;
  if (tree.missing == 0) missingLeft = isSet == isLeftSmaller;
  const value = isSet ? tree.wordCount : reinterpret<i32>(threshold);
  writeNode(tree, node, last - first, column, value, tree.nodeCount, (isSet ? CATEGORY : 0) | (missingLeft ? MISSING_LEFT : 0));
  if (!isSet) return middle;
  for (let word = 0; word < SET_WORDS && tree.nodes != 0; word++) {
    const seen = load<i32>(cell(tree.sets, word)) & ~(word == OTHER_CODE >> 5 ? 1 << (OTHER_CODE & 31) : 0);
    store<i32>(cell(tree.words, value + word), (load<i32>(cell(left, word)) & seen) | (isLeftSmaller ? ~seen : 0));
  }
  tree.wordCount += SET_WORDS;
  return middle;
}

/** Grows the subtree of rows [first, last). The first `constants` candidates are known to be constant in them. */
function growNode(tree: Tree, node: i32, first: i32, last: i32, depth: i32, constants: i32): void {
  while (last - first > 1 && depth < tree.maxDepth && constants < tree.candidateCount) {
    const chosen = constants + <i32>(nextUniform(tree) * <f64>(tree.candidateCount - constants));
    const column = load<i32>(cell(tree.candidates, chosen));
    if (!readColumn(tree, first, last, column)) {
      swap(tree.candidates, chosen, constants++);
      continue;
    }
    const child = tree.nodeCount, middle = splitNode(tree, node, first, last, column);
    tree.nodeCount += 2;
    growNode(tree, child, first, middle, depth + 1, constants);
    growNode(tree, child + 1, middle, last, depth + 1, constants);
    return;
  }
  const length = tree.samples == 1 ? 1.0 : (<f64>depth + meanDepth(last - first)) / meanDepth(tree.samples);
  writeNode(tree, node, last - first, -1, reinterpret<i32>(<f32>length), 0, 0);
}

/** Lists those of the tree's `features` random columns that are nonzero in one of its rows. `seen`: d bytes. */
function listCandidates(tree: Tree, key: u32, d: i32, features: i32, seen: usize): void {
  memory.fill(seen, 0, d);
  tree.candidateCount = 0;
  for (let i = 0; i < tree.samples; i++) {
    const record = load<usize>(cell(tree.rows, i)), n = load<i32>(record, 4);
    for (let j = 0; j < (n == DENSE ? d : n); j++) {
      const column = n == DENSE ? j : load<i32>(cell(record, 2 * j), 8);
      if (load<u8>(seen + <usize>column) || (n == DENSE && load<f32>(cell(record, j), 8) == 0)) continue;
      store<u8>(seen + <usize>column, 1);
      if (features == d || permute(key, d, column) < features) store<i32>(cell(tree.candidates, tree.candidateCount++), column);
    }
  }
}

/**
 * Grows a tree on the rows that isolation_mark draws, to a depth of ⌈log₂ samples⌉. A node splits on a random column that
 * is not constant in it. A leaf of n rows has the value (depth + c(n)) / c(samples).
 *
 *   isCategory   u8 for each column
 *   sizes        receives two i32: the numbers of nodes and of words. If `nodes` is 0, nothing else is written
 *   work         isolationWorkBytes
 */
export function isolation_grow(
  seed: u32, tree: i32, rows: i32, samples: i32, bootstrap: bool, d: i32, features: i32, isCategory: usize,
  drawnCount: i32, drawn: usize, records: usize, sizes: usize, nodes: usize, notes: usize, words: usize,
  work: usize,
): void {
  const state = changetype<Tree>(work), key = treeKey(seed, tree, 0);
  state.isCategory = isCategory;
  state.nodes = nodes;
  state.notes = notes;
  state.words = words;
  state.sets = work + <usize>TREE_BYTES;
  state.rows = cell(state.sets, 2 * SET_WORDS);
  state.values = cell(state.rows, samples);
  state.candidates = cell(state.values, samples);
  state.samples = samples;
  state.maxDepth = 32 - clz(samples - 1);
  state.nodeCount = 1;
  state.wordCount = 0;
  state.key = treeKey(seed, tree, 2);
  state.draws = 0;
  for (let i = 0; i < samples; i++) {
    const row = drawRow(key, rows, bootstrap, i);
    const place = drawnCount == rows ? row : findPlace(drawn, 0, drawnCount, row);
    store<usize>(cell(state.rows, i), load<usize>(cell(records, place)));
  }
  listCandidates(state, treeKey(seed, tree, 1), d, features, cell(state.candidates, d));
  growNode(state, 0, 0, samples, 0, 0);
  store<i32>(sizes, state.nodeCount);
  store<i32>(sizes, state.wordCount, 4);
}

/**
 * Writes the anomaly scores 2^−length of `count` mean path lengths (f64), and returns their sum. `outputs` has
 * { label, score } for each row, as f32.
 */
export function isolation_scores(count: i32, lengths: usize, outputs: usize): f64 {
  let sum: f64 = 0;
  for (let at: usize = 0; at < <usize>count << 3; at += 8) {
    const score = <f32>exp64(-Math.LN2 * load<f64>(lengths + at));
    store<f32>(outputs + at, score, 4);
    sum += score;
  }
  return sum;
}

/** Labels the rows whose score exceeds `threshold` with −1, and the others with 1. Returns the number of the former. */
export function isolation_label(count: i32, threshold: f64, outputs: usize): i32 {
  let anomalies = 0;
  for (let at: usize = 0; at < <usize>count << 3; at += 8) {
    const isAnomaly = i32(<f64>load<f32>(outputs + at, 4) > threshold);
    store<f32>(outputs + at, 1 - 2 * <f32>isAnomaly);
    anomalies += isAnomaly;
  }
  return anomalies;
}
