// Replicated tables: their order by use, and the differences that hosts exchange.
//
// A row has `values` floats, then `accumulators` floats that only grow. `order` lists the rows by descending use; 0 stands
// for the table's own order. A segment covers `count` positions of that order, from `first` on:
//
//   segment   a bit for each position, padded to bytes │ a record for each set bit
//   record    unit (bf16) │ the accumulators' increments (bf16) │ the values' differences in units (i8) │ norms (bf16)
//
// A host's own records have no norms. A sum over hosts has Σ‖d‖², and a merged row with a history has Σ‖d‖² and ‖Σd‖².
// Kernels may write, and read, up to 16 bytes past a segment.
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

/** Writes the row at `delta` as a record, with its values multiplied by `factor`. */
// @ts-ignore: decorator
@inline
function writeRecord(values: i32, accumulators: i32, factor: f32, delta: usize, out: usize): void {
  const last = <usize>((values - 1) & ~3) << 2, mask = maskLastGroup(values);
  let top = f32x4.pmax(f32x4.splat(1e-30), f32x4.abs(v128.and(v128.load(delta + last), mask)));
  for (let at: usize = 0; at < last; at += 16) top = f32x4.pmax(top, f32x4.abs(v128.load(delta + at)));
  top = f32x4.pmax(top, v128.shuffle<f32>(top, top, 2, 3, 0, 1));
  top = f32x4.pmax(top, v128.shuffle<f32>(top, top, 1, 0, 3, 2));
  // The unit is rounded down by less than 1/127, so the largest value is at most 127 units.
  const unit = reinterpret<i32>(f32x4.extract_lane(top, 0) * factor * <f32>(1.0 / 126)) >>> 16;
  store<u16>(out, unit);
  for (let k = 0; k < accumulators; k++) store<u16>(out + 2 * k, max(0, item(delta, values + k)) >> 16, 2);
  // Adding 1.5 · 2²³ leaves the rounded value in the low bits.
  const scale = f32x4.splat(factor / reinterpret<f32>(unit << 16)), magic = f32x4.splat(12582912);
  out += 2 + 2 * accumulators;
  for (let at: usize = 0; at <= last; at += 16, out += 4) {
    const rounded = f32x4.add(f32x4.mul(v128.load(delta + at), scale), magic);
    v128.store32_lane(out, i8x16.shuffle(rounded, rounded, 0, 4, 8, 12, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0), 0);
  }
}

/**
 * Writes replica − base as a segment, without the rows that differ only in their last bits. What rounding leaves out stays in
 * the replica, and is sent with the next difference. `work` holds a row. Returns the bytes, or −1 − a row that is not finite.
 */
@binding
export function replica_pack(
  first: i32, count: i32, values: i32, accumulators: i32, rowBytes: i32, order: usize, replica: usize, base: usize, work: usize, out: usize,
): i32 {
  const recordBytes = 2 + 2 * accumulators + values, negligible = f32x4.splat(1.0 / 1048576);
  let end = beginSegment(count, out);
  for (let i = 0; i < count; i++) {
    const row = findRow(order, first + i), offset = <usize>row * <usize>rowBytes;
    let isSame = i32x4.splat(-1), bad = i32x4.splat(0);
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
      const agreed = v128.load(base + offset + at), delta = f32x4.sub(v128.load(replica + offset + at), agreed);
      v128.store(work + at, delta);
      isSame = v128.and(isSame, f32x4.le(f32x4.abs(delta), f32x4.mul(negligible, f32x4.abs(agreed))));
      bad = v128.or(bad, f32x4.sub(delta, delta));
    }
    if (v128.any_true(bad)) return -1 - row;
    if (i32x4.all_true(isSame)) continue;
    mark(out, i);
    writeRecord(values, accumulators, 1, work, end);
    end += recordBytes;
  }
  return <i32>(end - out);
}

/** The bytes of the segment at `segment`. */
export function replica_measure(count: i32, recordBytes: i32, segment: usize): i32 {
  const bitBytes = (count + 7) >> 3;
  let records = 0;
  for (let i = 0; i < bitBytes; i++) records += popcnt<i32>(load<u8>(segment + i));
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

/** Sums the sources' records of position `i` at `sum`, and returns Σ‖d‖² over their hosts; −1 if no source has one. */
// @ts-ignore: decorator
@inline
function sumRecords(i: i32, values: i32, accumulators: i32, rowBytes: i32, segments: usize, segmentsEnd: usize, sum: usize): f32 {
  const headBytes = 2 + 2 * accumulators, last = <usize>((values - 1) & ~3) << 2, mask = maskLastGroup(values);
  let squares = f32x4.splat(0), summedSquares: f32 = 0, isChanged = false;
  for (let reader = segments; reader < segmentsEnd; reader += SOURCE_BYTES) {
    const source = changetype<Source>(reader);
    if (!isMarked(source.bits, i)) continue;
    if (!isChanged) for (let at: usize = 0; at < <usize>rowBytes; at += 16) v128.store(sum + at, f32x4.splat(0));
    isChanged = true;
    const record = source.next, normBytes = source.normBytes, unit = f32x4.splat(loadHalf(record));
    source.next = record + headBytes + values + normBytes;
    let withRecord = squares;
    for (let at: usize = 0; at <= last; at += 16) {
      let delta = decodeGroup(record + headBytes + (at >> 2), unit);
      if (at == last) delta = v128.and(delta, mask);
      addTo(sum + at, delta);
      withRecord = f32x4.add(withRecord, f32x4.mul(delta, delta));
    }
    if (normBytes) summedSquares += loadHalf(record + headBytes + values);
    else squares = withRecord;
    for (let k = 0, at = sum + 4 * values; k < accumulators; k++, at += 4) store<f32>(at, load<f32>(at) + loadHalf(record + 2 + 2 * k));
  }
  return isChanged ? hsum(squares) + summedSquares : -1;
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
  const last = <usize>((values - 1) & ~3) << 2, mask = maskLastGroup(values);
  let own = sent + ((count + 7) >> 3), all = merged + ((count + 7) >> 3);
  for (let i = 0; i < count; i++) {
    if (!isMarked(merged, i)) continue;
    const offset = <usize>findRow(order, first + i) * <usize>rowBytes, hasSent = isMarked(sent, i);
    const unit = f32x4.splat(loadHalf(all)), ownUnit = f32x4.splat(hasSent ? loadHalf(own) : 0);
    for (let at: usize = 0; at <= last; at += 16) {
      let delta = decodeGroup(all + headBytes + (at >> 2), unit);
      let others = f32x4.sub(delta, decodeGroup((hasSent ? own : all) + headBytes + (at >> 2), ownUnit));
      if (at == last) {
        delta = v128.and(delta, mask);
        others = v128.and(others, mask);
      }
      addTo(base + offset + at, delta);
      addTo(replica + offset + at, others);
    }
    for (let k = 0, at = offset + 4 * values; k < accumulators; k++, at += 4) {
      const increment = loadHalf(all + 2 + 2 * k);
      store<f32>(base + at, load<f32>(base + at) + increment);
      store<f32>(replica + at, load<f32>(replica + at) + (hasSent ? increment - loadHalf(own + 2 + 2 * k) : increment));
    }
    if (history) {
      const past = history + <usize>(first + i) * historyBytes;
      for (let at: usize = 0; at < historyBytes; at += 16) v128.store(past + at, v128.load(all + at));
      all += HISTORY_NORM_BYTES;
    }
    all += recordBytes;
    if (hasSent) own += recordBytes;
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
