// Replicated tables: their order by use, and the differences that hosts exchange.
//
// A row has `values` floats, then `accumulators` floats that only grow. `order` lists the rows by descending use; 0 stands
// for the table's own order. A segment covers `count` positions of that order, from `first` on:
//
//   segment   a bit for each position, padded to bytes │ a record for each set bit
//   record    unit (bf16) │ the accumulators' increments (bf16) │ the values' differences in units (i8) │ norms (bf16)
//
// A host's own records have no norms. A sum over hosts has Σ‖d‖², and a merged row with a history has Σ‖d‖² and ‖Σd‖².
// Kernels may write, and read, up to 16 bytes past a segment, and read 8 before it.
import { hsum } from '../simd';
import { item, setItem } from './lists';

@binding const SUM_NORM_BYTES = 2;
@binding const HISTORY_NORM_BYTES = 4;

/** The bytes of a position in a history, which holds its last merged record. `recordBytes` is without norms. */
@binding
function countHistoryBytes(recordBytes: i32): i32 {
  return recordBytes + HISTORY_NORM_BYTES + 15 & -16;
}

/** A count as a float of one byte with three bits of mantissa, rounded down: exact up to 16. */
// @ts-ignore: decorator
@inline
export function encodeCount(count: i32): i32 {
  return select<i32>((reinterpret<i32>(<f32>count) >> 20) - 1015, 0, count > 0);
}

/** Counts the codes of `uses` (i32) in `histogram` (256 × i32). Returns `hash`, continued over the codes. */
export function replica_histogram(count: i32, hash: i32, uses: usize, histogram: usize): i32 {
  for (let i = 0; i < count; i++) {
    const code = encodeCount(item(uses, i));
    setItem(histogram, code, item(histogram, code) + 1);
    hash = hash * 31 + code;
  }
  return hash;
}

/** A counting sort of the rows [first, last): `next` has the next position in `order` for each code. */
export function replica_sort(first: i32, last: i32, uses: usize, next: usize, order: usize): void {
  for (let row = first; row < last; row++) {
    const code = encodeCount(item(uses, row)), position = item(next, code);
    setItem(next, code, position + 1);
    setItem(order, position, row);
  }
}

/**
 * Writes the addresses of `rows` to `out`, which may be `rows`, and reads both ends of the rows, four at a time: in a loop this short,
 * the cache misses overlap. The first `copied` rows are at `copy`. The result only keeps these loads from being optimized away.
 */
export function rows_locate(count: i32, rowBytes: i32, copied: i32, rows: usize, table: usize, copy: usize, out: usize): i32 {
  const last = <usize>rowBytes - 4, end = <usize>count << 2;
  let at: usize = 0, sum = 0;
  for (; at + 16 <= end; at += 16) {
    const index = v128.load(rows + at), isCopied = i32x4.lt_s(index, i32x4.splat(copied));
    const start = v128.bitselect(i32x4.splat(<i32>copy), i32x4.splat(<i32>table), isCopied);
    v128.store(out + at, i32x4.add(start, i32x4.mul(index, i32x4.splat(rowBytes))));
  }
  for (; at < end; at += 4) {
    const index = load<i32>(rows + at);
    store<usize>(out + at, select<usize>(copy, table, index < copied) + <usize>index * <usize>rowBytes);
  }
  for (at = out; at + 16 <= out + end; at += 16) {
    const a = load<usize>(at), b = load<usize>(at, 4), c = load<usize>(at, 8), d = load<usize>(at, 12);
    sum += load<i32>(a) + load<i32>(b) + load<i32>(c) + load<i32>(d);
    if (last >= 16) sum += load<i32>(a + last) + load<i32>(b + last) + load<i32>(c + last) + load<i32>(d + last);
  }
  return sum;
}

// @ts-ignore: decorator
@inline
function findRow(order: usize, position: i32): i32 {
  return order ? item(order, position) : position;
}

// @ts-ignore: decorator
@inline
function isMarked(bits: usize, i: i32): bool {
  return ((<i32>load<u8>(bits + (i >> 3)) >> (i & 7)) & 1) != 0;
}

// @ts-ignore: decorator
@inline
function mark(bits: usize, i: i32): void {
  store<u8>(bits + (i >> 3), <i32>load<u8>(bits + (i >> 3)) | (1 << (i & 7)));
}

/** Clears the bits of a segment, and returns the address of its first record. */
// @ts-ignore: decorator
@inline
function beginSegment(count: i32, bits: usize): usize {
  const end = bits + ((count + 7) >> 3);
  for (let at = bits; at < end; at += 16) v128.store(at, i32x4.splat(0));
  return end;
}

/** Loads a bfloat16. */
// @ts-ignore: decorator
@inline
export function loadHalf(at: usize): f32 {
  return reinterpret<f32>(<i32>load<u16>(at) << 16);
}

/** Stores the nearest bfloat16. */
// @ts-ignore: decorator
@inline
function storeHalf(at: usize, x: f32): void {
  store<u16>(at, (reinterpret<i32>(x) + 0x8000) >> 16);
}

/** The lanes of a row's last group of four values that are values. */
// @ts-ignore: decorator
@inline
export function maskLastGroup(values: i32): v128 {
  return i32x4.le_s(i32x4(0, 1, 2, 3), i32x4.splat((values - 1) & 3));
}

// @ts-ignore: decorator
@inline
function decodeGroup(at: usize, unit: v128): v128 {
  return f32x4.mul(unit, f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_s(v128.load8x8_s(at))));
}

// @ts-ignore: decorator
@inline
function addTo(at: usize, x: v128): void {
  v128.store(at, f32x4.add(v128.load(at), x));
}

/** The lanes of a row's last group of four values that are accumulators. Further accumulators follow that group. */
// @ts-ignore: decorator
@inline
function maskLastAccumulators(values: i32, accumulators: i32): v128 {
  return v128.andnot(i32x4.le_s(i32x4(0, 1, 2, 3), i32x4.splat(((values - 1) & 3) + accumulators)), maskLastGroup(values));
}

/** The increments of a record, in the lanes that their accumulators have in the last group. Other lanes are arbitrary. */
// @ts-ignore: decorator
@inline
function loadLastIncrements(values: i32, record: usize): v128 {
  return i32x4.shl(v128.load16x4_u(record - (((values - 1) & 3) << 1)), 16);
}

/** The bits of |x|. As integers they have the order of the magnitudes, and infinity and NaN come last. */
// @ts-ignore: decorator
@inline
function toMagnitude(x: v128): v128 {
  return v128.and(x, i32x4.splat(0x7fffffff));
}

// @ts-ignore: decorator
@inline
function findLargestLane(x: v128): i32 {
  x = i32x4.max_s(x, v128.shuffle<i32>(x, x, 2, 3, 0, 1));
  return i32x4.extract_lane(i32x4.max_s(x, v128.shuffle<i32>(x, x, 1, 0, 3, 2)), 0);
}

/** Rounds a group times `scale` to integers: adding 1.5 · 2²³ leaves them in the low bits. */
// @ts-ignore: decorator
@inline
function roundGroup(at: usize, scale: v128): v128 {
  const magic = f32x4.splat(12582912);
  return i32x4.sub(f32x4.add(f32x4.mul(v128.load(at), scale), magic), magic);
}

/** Writes the row at `delta` as a record, with its values multiplied by `factor`. `top`: the bits of their largest magnitude. */
// @ts-ignore: decorator
@inline
function encodeRecord(values: i32, accumulators: i32, factor: f32, top: i32, delta: usize, out: usize): void {
  // The unit is rounded down by less than 1/127, so the largest value is at most 127 units.
  const unit = reinterpret<i32>(reinterpret<f32>(max(top, reinterpret<i32>(<f32>1e-30))) * factor * <f32>(1.0 / 126)) >>> 16;
  const scale = f32x4.splat(factor / reinterpret<f32>(unit << 16)), end = delta + (<usize>values << 2);
  store<u16>(out, unit);
  out += 2;
  for (let at = end, stop = end + (<usize>accumulators << 2); at < stop; at += 4, out += 2) {
    const bits = load<i32>(at);
    store<u16>(out, (bits & ~(bits >> 31)) >> 16);
  }
  for (; delta + 48 < end; delta += 64, out += 16) {
    const low = i16x8.narrow_i32x4_s(roundGroup(delta, scale), roundGroup(delta + 16, scale));
    v128.store(out, i8x16.narrow_i16x8_s(low, i16x8.narrow_i32x4_s(roundGroup(delta + 32, scale), roundGroup(delta + 48, scale))));
  }
  for (; delta < end; delta += 16, out += 4) {
    const rounded = roundGroup(delta, scale), words = i16x8.narrow_i32x4_s(rounded, rounded);
    v128.store32_lane(out, i8x16.narrow_i16x8_s(words, words), 0);
  }
}

// @ts-ignore: decorator
@inline
function writeRecord(values: i32, accumulators: i32, factor: f32, delta: usize, out: usize): void {
  const last = <usize>((values - 1) & ~3) << 2;
  let top = toMagnitude(v128.and(v128.load(delta + last), maskLastGroup(values)));
  for (let at = delta; at < delta + last; at += 16) top = i32x4.max_s(top, toMagnitude(v128.load(at)));
  encodeRecord(values, accumulators, factor, findLargestLane(top), delta, out);
}

/** Stores a group of replica − base at `out`, and returns its magnitudes. */
// @ts-ignore: decorator
@inline
function subtractGroup(replica: usize, base: usize, out: usize): v128 {
  const delta = f32x4.sub(v128.load(replica), v128.load(base));
  v128.store(out, delta);
  return toMagnitude(delta);
}

/** The lanes in which a difference is more than the last bits of its base. Subtracting from the exponent divides by 2²⁰. */
// @ts-ignore: decorator
@inline
function findChanged(magnitudes: v128, base: usize): v128 {
  return i32x4.gt_s(magnitudes, i16x8.sub_sat_u(toMagnitude(v128.load(base)), i32x4.splat(20 << 23)));
}

/**
 * Writes replica − base as a segment, without the rows that differ only in their last bits. What rounding leaves out stays in
 * the replica, and is sent with the next difference. `work` holds a row. Returns the bytes, or −1 − a row that is not finite.
 */
@binding
export function replica_pack(
  first: i32, count: i32, values: i32, accumulators: i32, rowBytes: i32, order: usize, replica: usize, base: usize, work: usize, out: usize,
): i32 {
  const recordBytes = 2 + 2 * accumulators + values, last = <usize>((values - 1) & ~3) << 2, mask = maskLastGroup(values);
  let end = beginSegment(count, out);
  for (let i = 0; i < count; i++) {
    const row = findRow(order, first + i), offset = <usize>row * <usize>rowBytes, now = replica + offset, agreed = base + offset;
    // `top` covers the values, and `rest` the groups with accumulators.
    let rest = subtractGroup(now + last, agreed + last, work + last), changed = findChanged(rest, agreed + last);
    let top = v128.and(rest, mask), at: usize = 0;
    for (; at + 64 <= last; at += 64) {
      const x = now + at, y = agreed + at, to = work + at;
      const a = subtractGroup(x, y, to), b = subtractGroup(x + 16, y + 16, to + 16);
      const c = subtractGroup(x + 32, y + 32, to + 32), d = subtractGroup(x + 48, y + 48, to + 48);
      top = i32x4.max_s(top, i32x4.max_s(i32x4.max_s(a, b), i32x4.max_s(c, d)));
      // One lane is enough, and mostly the last group has it.
      if (v128.any_true(changed)) continue;
      changed = v128.or(v128.or(findChanged(a, y), findChanged(b, y + 16)), v128.or(findChanged(c, y + 32), findChanged(d, y + 48)));
    }
    for (; at < last; at += 16) {
      const magnitudes = subtractGroup(now + at, agreed + at, work + at);
      top = i32x4.max_s(top, magnitudes);
      changed = v128.or(changed, findChanged(magnitudes, agreed + at));
    }
    for (at = last + 16; at < <usize>rowBytes; at += 16) {
      const magnitudes = subtractGroup(now + at, agreed + at, work + at);
      rest = i32x4.max_s(rest, magnitudes);
      changed = v128.or(changed, findChanged(magnitudes, agreed + at));
    }
    if (!v128.any_true(changed)) continue;
    if (v128.any_true(i32x4.gt_s(i32x4.max_s(top, rest), i32x4.splat(0x7f7fffff)))) return -1 - row;
    mark(out, i);
    encodeRecord(values, accumulators, 1, findLargestLane(top), work, end);
    end += recordBytes;
  }
  return <i32>(end - out);
}

/** The bytes of the segment at `segment`. */
export function replica_measure(count: i32, recordBytes: i32, segment: usize): i32 {
  const bitBytes = (count + 7) >> 3;
  let records = 0, i = 0;
  for (; i + 8 <= bitBytes; i += 8) records += <i32>popcnt<i64>(load<i64>(segment + i));
  for (; i < bitBytes; i++) records += popcnt<i32>(load<u8>(segment + i));
  return bitBytes + records * recordBytes;
}

/** Steps that all correct the same error count this many times. More than once, because each falls short of it. */
export const AGREEMENT_GAIN: f32 = 1.2;

/** The weight of a row's previous norms in its present ones. */
export const NORM_DECAY: f32 = 0.5;

/** The part of a row's previous step that is repeated, if all of its present one is withheld. */
export const MOMENTUM: f32 = 0.7;

/** The most rows that share a factor. */
@binding const POOL_ROWS = 64;

/** A reader of successive segments. */
@unmanaged
class Source {
  bits: usize;
  /** The next record; after a segment's last one, that is the next segment. */
  next: usize;
  normBytes: i32;
}

@binding const SOURCE_BYTES = 12;

/** Writes a reader of the segments at `payload` to `out`. `normBytes`: SUM_NORM_BYTES if they are sums, else 0. */
export function replica_open_source(normBytes: i32, payload: usize, out: usize): void {
  changetype<Source>(out).next = payload;
  changetype<Source>(out).normBytes = normBytes;
}

/** Moves each reader to its next segment, and returns the end of the list. */
function beginSources(count: i32, sources: i32, segments: usize): usize {
  for (let i = 0; i < sources; i++, segments += SOURCE_BYTES) {
    const source = changetype<Source>(segments);
    source.bits = source.next;
    source.next += (count + 7) >> 3;
  }
  return segments;
}

/** Adds a group of a record to `sum`, and returns its squares. */
// @ts-ignore: decorator
@inline
function sumGroup(codes: usize, unit: v128, sum: usize): v128 {
  const delta = decodeGroup(codes, unit);
  addTo(sum, delta);
  return f32x4.mul(delta, delta);
}

/** Sums the records that up to 32 sources have of position `i` at `sum`, and returns Σ‖d‖² over their hosts; −1 if no source has one. */
// @ts-ignore: decorator
@inline
function sumRecords(i: i32, values: i32, accumulators: i32, rowBytes: i32, segments: usize, segmentsEnd: usize, sum: usize): f32 {
  const headBytes = 2 + 2 * accumulators, last = <usize>((values - 1) & ~3) << 2;
  const mask = maskLastGroup(values), accumulatorMask = maskLastAccumulators(values, accumulators);
  // Which sources have a record is random, so a branch for each would often be mispredicted.
  let present = 0;
  for (let reader = segmentsEnd; reader > segments; ) present = 2 * present + <i32>isMarked(changetype<Source>((reader -= SOURCE_BYTES)).bits, i);
  if (!present) return -1;
  if (rowBytes > 16) for (let at = sum; at < sum + rowBytes; at += 16) v128.store(at, f32x4.splat(0));
  let squares = f32x4.splat(0), lastSum = squares, summedSquares: f32 = 0;
  for (; present; present &= present - 1) {
    const source = changetype<Source>(segments + ctz(present) * SOURCE_BYTES);
    const record = source.next, normBytes = source.normBytes, unit = f32x4.splat(loadHalf(record));
    let codes = record + headBytes, to = sum;
    source.next = codes + values + normBytes;
    const delta = v128.and(decodeGroup(codes + (last >> 2), unit), mask);
    lastSum = f32x4.add(lastSum, v128.or(delta, v128.and(loadLastIncrements(values, record), accumulatorMask)));
    let norms = f32x4.mul(delta, delta);
    for (; to + 64 <= sum + last; to += 64, codes += 16) {
      const low = f32x4.add(sumGroup(codes, unit, to), sumGroup(codes + 4, unit, to + 16));
      norms = f32x4.add(norms, f32x4.add(low, f32x4.add(sumGroup(codes + 8, unit, to + 32), sumGroup(codes + 12, unit, to + 48))));
    }
    for (; to < sum + last; to += 16, codes += 4) norms = f32x4.add(norms, sumGroup(codes, unit, to));
    if (normBytes) summedSquares += loadHalf(record + headBytes + values);
    else squares = f32x4.add(squares, norms);
    for (let k = -values & 3, at = sum + last + 16; k < accumulators; k++, at += 4) store<f32>(at, load<f32>(at) + loadHalf(record + 2 + 2 * k));
  }
  v128.store(sum + last, lastSum);
  return hsum(squares) + summedSquares;
}

/** Sums the next segments of the `sources` readers at `segments` into one of Σd and Σ‖d‖², and returns its bytes. `work` holds a row. */
@binding
export function replica_sum(count: i32, values: i32, accumulators: i32, rowBytes: i32, sources: i32, segments: usize, work: usize, out: usize): i32 {
  const recordBytes = 2 + 2 * accumulators + values, segmentsEnd = beginSources(count, sources, segments);
  let end = beginSegment(count, out);
  for (let i = 0; i < count; i++) {
    const squares = sumRecords(i, values, accumulators, rowBytes, segments, segmentsEnd, work);
    if (squares < 0) continue;
    mark(out, i);
    writeRecord(values, accumulators, 1, work, end);
    storeHalf(end + recordBytes, squares);
    end += recordBytes + SUM_NORM_BYTES;
  }
  return <i32>(end - out);
}

/** The cosine of the angle between the values at `sum` and the i8 at `previous`; 0 if either is too short. */
// @ts-ignore: decorator
@inline
function measureCosine(values: i32, sum: usize, previous: usize): f32 {
  const last = <usize>((values - 1) & ~3) << 2;
  let products = f32x4.splat(0), squares = products, previousSquares = products;
  for (let at: usize = 0; at <= last; at += 16) {
    const mask = at == last ? maskLastGroup(values) : i32x4.splat(-1);
    const a = v128.and(v128.load(sum + at), mask), b = v128.and(decodeGroup(previous + (at >> 2), f32x4.splat(1)), mask);
    products = f32x4.add(products, f32x4.mul(a, b));
    squares = f32x4.add(squares, f32x4.mul(a, a));
    previousSquares = f32x4.add(previousSquares, f32x4.mul(b, b));
  }
  const cosine = hsum(products) / (sqrt(hsum(squares)) * sqrt(hsum(previousSquares)));
  return abs(cosine) < 2 ? cosine : 0;
}

/**
 * Replaces the values at `sum` by factor · sum + μ · (1 − factor) · previous, where `previous` has i8 of `unit`, and
 * μ = MOMENTUM + (1 − MOMENTUM) · cos(sum, previous). So a steady trend reaches the speed of the whole sum, and an oscillation is damped.
 */
// @ts-ignore: decorator
@inline
function addMomentum(values: i32, factor: f32, unit: f32, sum: usize, previous: usize): void {
  const last = <usize>((values - 1) & ~3) << 2, scale = f32x4.splat(factor);
  const momentum = f32x4.splat((MOMENTUM + (1 - MOMENTUM) * measureCosine(values, sum, previous)) * (1 - factor) * unit);
  for (let at: usize = 0; at <= last; at += 16) {
    const mask = at == last ? maskLastGroup(values) : i32x4.splat(-1), total = v128.load(sum + at);
    const step = f32x4.add(f32x4.mul(scale, total), decodeGroup(previous + (at >> 2), momentum));
    v128.store(sum + at, v128.bitselect(step, total, mask));
  }
}

/**
 * Merges the next segments of the `sources` readers at `segments`, which cover all `hosts`, into one, and returns its bytes:
 *
 *   Σd · min(1, gain · Σ‖d‖² / ‖Σd‖²)
 *
 * So independent differences add up, and equal ones are nearly averaged. Accumulators are summed. Both norms are summed over a pool
 * of about equally frequent rows: a row's own ratio would shrink its common gradients and spare its rare ones, which biases the model.
 *
 * The most frequent rows have small pools. Unless `history` is 0, it has each position's last merged record, at first zeros:
 * a row's norms, which are then also pooled over its recent rounds, and its last step, which gives momentum to what averaging
 * slows down. `replica_apply` keeps it on every host, so any host can merge any row. `work` holds POOL_ROWS rows.
 */
@binding
export function replica_merge(
  first: i32, count: i32, values: i32, accumulators: i32, rowBytes: i32, hosts: i32, sources: i32,
  segments: usize, history: usize, work: usize, out: usize,
): i32 {
  const last = <usize>((values - 1) & ~3) << 2, mask = maskLastGroup(values), segmentsEnd = beginSources(count, sources, segments);
  const headBytes = 2 + 2 * accumulators, recordBytes = headBytes + values, historyBytes = <usize>countHistoryBytes(recordBytes);
  let end = beginSegment(count, out);
  for (let start = 0, poolEnd = 0; start < count; start = poolEnd) {
    poolEnd = min(count, start + min(POOL_ROWS, 1 + ((first + start) >> 4)));
    let apart: f32 = 0, together: f32 = 0, normsAt = end + recordBytes;
    for (let i = start, sum = work; i < poolEnd; i++, sum += rowBytes) {
      let squares = sumRecords(i, values, accumulators, rowBytes, segments, segmentsEnd, sum), norms = f32x4.splat(0);
      if (squares < 0) continue;
      for (let at: usize = 0; at <= last; at += 16) {
        const total = at == last ? v128.and(v128.load(sum + at), mask) : v128.load(sum + at);
        norms = f32x4.add(norms, f32x4.mul(total, total));
      }
      let norm = hsum(norms);
      if (history) {
        const past = history + <usize>(first + i) * historyBytes + recordBytes;
        storeHalf(normsAt, (squares += NORM_DECAY * loadHalf(past)));
        storeHalf(normsAt + 2, (norm += NORM_DECAY * loadHalf(past + 2)));
        normsAt += recordBytes + HISTORY_NORM_BYTES;
      }
      apart += squares;
      together += norm;
      mark(out, i);
    }
    const factor = AGREEMENT_GAIN * apart < together ? max((AGREEMENT_GAIN * apart) / together, <f32>1 / <f32>hosts) : <f32>1;
    for (let i = start, sum = work; i < poolEnd; i++, sum += rowBytes) {
      if (!isMarked(out, i)) continue;
      // writeRecord overwrites up to three bytes of the norms.
      const past = history + <usize>(first + i) * historyBytes, norms = load<u32>(end + recordBytes);
      if (history) addMomentum(values, factor, loadHalf(past), sum, past + headBytes);
      writeRecord(values, accumulators, history ? 1 : factor, sum, end);
      store<u32>(end + recordBytes, norms);
      end += recordBytes + (history ? HISTORY_NORM_BYTES : 0);
    }
  }
  return <i32>(end - out);
}

// @ts-ignore: decorator
@inline
function applyGroup(all: usize, unit: v128, own: usize, ownUnit: v128, base: usize, replica: usize): void {
  const delta = decodeGroup(all, unit);
  addTo(base, delta);
  addTo(replica, f32x4.sub(delta, decodeGroup(own, ownUnit)));
}

/**
 * base += merged, and replica += merged − sent, which keeps the steps that were taken since the segment `sent` was packed.
 * Unless `history` is 0, the merged records have norms, and are copied there.
 */
@binding
export function replica_apply(
  first: i32, count: i32, values: i32, accumulators: i32, rowBytes: i32,
  order: usize, replica: usize, base: usize, history: usize, sent: usize, merged: usize,
): void {
  const headBytes = 2 + 2 * accumulators, recordBytes = headBytes + values, historyBytes = <usize>countHistoryBytes(recordBytes);
  const last = <usize>((values - 1) & ~3) << 2, mask = maskLastGroup(values), accumulatorMask = maskLastAccumulators(values, accumulators);
  let next = sent + ((count + 7) >> 3), all = merged + ((count + 7) >> 3);
  // Which rows have records is random, so nothing branches on their bits.
  for (let start = 0; start < count; start += 32) {
    const sentBits = load<i32>(sent + (start >> 3));
    for (let bits = load<i32>(merged + (start >> 3)) & (-1 >>> max(0, start + 32 - count)); bits; bits &= bits - 1) {
      const i = start + ctz(bits), offset = <usize>findRow(order, first + i) * <usize>rowBytes;
      // Without an own record, `own` is the merged one and counts 0 times.
      const hasSent = -((sentBits >> ctz(bits)) & 1), own = all + ((next - all) & hasSent), ownLanes = i32x4.splat(hasSent);
      const unit = f32x4.splat(loadHalf(all)), ownUnit = v128.and(f32x4.splat(loadHalf(own)), ownLanes);
      let x = all + headBytes, y = own + headBytes, agreed = base + offset, now = replica + offset;
      const stop = agreed + last;
      for (; agreed + 64 <= stop; x += 16, y += 16, agreed += 64, now += 64) {
        applyGroup(x, unit, y, ownUnit, agreed, now);
        applyGroup(x + 4, unit, y + 4, ownUnit, agreed + 16, now + 16);
        applyGroup(x + 8, unit, y + 8, ownUnit, agreed + 32, now + 32);
        applyGroup(x + 12, unit, y + 12, ownUnit, agreed + 48, now + 48);
      }
      for (; agreed < stop; x += 4, y += 4, agreed += 16, now += 16) applyGroup(x, unit, y, ownUnit, agreed, now);
      const delta = v128.or(v128.and(decodeGroup(x, unit), mask), v128.and(loadLastIncrements(values, all), accumulatorMask));
      const ownDelta = v128.or(v128.and(decodeGroup(y, ownUnit), mask), v128.and(loadLastIncrements(values, own), accumulatorMask));
      addTo(agreed, delta);
      addTo(now, f32x4.sub(delta, v128.and(ownDelta, ownLanes)));
      for (let k = -values & 3, at: usize = 16; k < accumulators; k++, at += 4) {
        const increment = loadHalf(all + 2 + 2 * k);
        store<f32>(agreed + at, load<f32>(agreed + at) + increment);
        store<f32>(now + at, load<f32>(now + at) + (hasSent ? increment - loadHalf(own + 2 + 2 * k) : increment));
      }
      if (history) {
        const past = history + <usize>(first + i) * historyBytes;
        for (let at: usize = 0; at < historyBytes; at += 16) v128.store(past + at, v128.load(all + at));
        all += HISTORY_NORM_BYTES;
      }
      all += recordBytes;
      next += recordBytes & hasSent;
    }
  }
}

/** Adds copy − base to `shared`, and sets both to the result. Unchanged values are not written, to leave them in other caches. */
export function replica_reconcile(bytes: i32, shared: usize, copy: usize, base: usize): void {
  for (let at: usize = 0; at < <usize>bytes; at += 16) {
    const delta = f32x4.sub(v128.load(copy + at), v128.load(base + at)), merged = f32x4.add(v128.load(shared + at), delta);
    if (v128.any_true(delta)) v128.store(shared + at, merged);
    v128.store(copy + at, merged);
    v128.store(base + at, merged);
  }
}

/** Sets the i32 of each row of a segment at `cells` to `value`. */
export function replica_stamp(first: i32, count: i32, value: i32, order: usize, cells: usize): void {
  for (let i = 0; i < count; i++) setItem(cells, findRow(order, first + i), value);
}

/** Returns the first of `rows` whose stamp is more than its bound behind `clock`, or −1. */
export function replica_audit(count: i32, clock: i32, rows: usize, stamps: usize, bounds: usize): i32 {
  for (let i = 0; i < count; i++) {
    const row = item(rows, i);
    if (item(stamps, row) < clock - item(bounds, row)) return row;
  }
  return -1;
}
