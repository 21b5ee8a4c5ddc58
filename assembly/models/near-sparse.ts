// Nearest neighbours among sparse points. Points and query rows are in CSR form, with ascending columns:
//
//   starts (i32)  each row's first entry, then the end      columns (i32), values (f32)
//
// The query rows are also stored by column, so that one entry of a point is multiplied with 16 rows at once. The result
//
//   ‖x − y‖² = ‖x‖² + ‖y‖² − 2 xy
//
// has rounding errors, so it only selects candidates. Their distances are then computed as in neighbours.ts, with
// bit-identical results.
import { openRow, rowColumns, rowValues } from '../data';
import { madd } from '../simd';
import { ROUNDING, insertNeighbour } from './near-distance';

/** Number of query rows processed at once. */
const QUERY_BLOCK: usize = 16;

/**
 * Appends `count` rows to a CSR matrix; starts[0] holds its current end. scales: a factor for each column.
 * work: scratch for openRow.
 */
export function near_entries(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, scales: usize, starts: usize, columns: usize, values: usize, work: usize,
): void {
  let to = <usize>load<u32>(starts) << 2;
  for (; count > 0; count--, directory += 16) {
    const n = <usize>openRow(storage, directory, d, scale, work) << 2;
    const sourceColumns = rowColumns(storage, directory, work), x = rowValues(storage, directory, d, work);
    for (let at: usize = 0; at < n; at += 4, to += 4) {
      const column = load<u32>(sourceColumns + at);
      store<u32>(columns + to, column);
      store<f32>(values + to, load<f32>(x + at) * load<f32>(scales + (<usize>column << 2)));
    }
    starts += 4;
    store<u32>(starts, <u32>(to >>> 2));
  }
}

/**
 * Transposes the rows for near_listed: d dense columns of `count` values, padded to a multiple of 16. One more column
 * holds ‖x‖² of every row.
 */
export function near_turn(count: i32, d: i32, starts: usize, columns: usize, values: usize, turned: usize): void {
  const width = (<usize>count + QUERY_BLOCK - 1 & ~(QUERY_BLOCK - 1)) << 2, norms = turned + <usize>d * width;
  memory.fill(turned, 0, <usize>(d + 1) * width);
  for (let i: usize = 0; i < <usize>count; i++) {
    const end = <usize>load<u32>(starts + (i << 2), 4) << 2;
    let norm: f32 = 0;
    for (let at = <usize>load<u32>(starts + (i << 2)) << 2; at < end; at += 4) {
      const x = load<f32>(values + at);
      store<f32>(turned + <usize>load<u32>(columns + at) * width + (i << 2), x);
      norm += x * x;
    }
    store<f32>(norms + (i << 2), norm);
  }
}

/** ‖x − y‖² for two sparse rows, summed in ascending order of columns. */
function sparseDistance(x: usize, xEnd: usize, xValues: usize, y: usize, yEnd: usize, yValues: usize): f32 {
  let sum: f32 = 0;
  while (x < xEnd || y < yEnd) {
    const a = x < xEnd ? load<u32>(x) : u32.MAX_VALUE, b = y < yEnd ? load<u32>(y) : u32.MAX_VALUE;
    const value: f32 = a <= b ? load<f32>(xValues) : 0, other: f32 = b <= a ? load<f32>(yValues) : 0;
    const difference = value - other;
    // The square is rounded before it is added, like each step in neighbours.ts.
    const square = f32x4.mul(f32x4.splat(difference), f32x4.splat(difference));
    sum = f32x4.extract_lane(f32x4.add(f32x4.splat(sum), square), 0);
    const first: usize = a <= b ? 4 : 0, second: usize = b <= a ? 4 : 0;
    x += first;
    xValues += first;
    y += second;
    yValues += second;
  }
  return sum;
}

/** ‖x‖² minus the largest rounding error that x can cause in a squared distance. start: x's element of `starts`. */
// @ts-ignore: decorator
@inline
function normLowerBound(start: usize, norm: f32): f32 {
  return norm - <f32>(load<i32>(start, 4) - load<i32>(start) + 8) * ROUNDING * norm;
}

/**
 * Like near_find, for points and query rows (xStarts, xColumns, xValues) in CSR form. turned: the rows as near_turn
 * stores them. limits: scratch, one f32 per row.
 */
export function near_listed(
  count: i32, d: i32, xStarts: usize, xColumns: usize, xValues: usize, turned: usize, first: i32, last: i32, starts: usize, columns: usize,
  values: usize, own: usize, k: i32, lists: usize, limits: usize,
): void {
  const width = (<usize>count + QUERY_BLOCK - 1 & ~(QUERY_BLOCK - 1)) << 2, norms = turned + <usize>d * width;
  const listBytes = <usize>k << 3;
  memory.fill(limits, 0xff, width);
  for (let at: usize = 0; at < <usize>count << 2; at += 4) {
    store<f32>(limits + at, load<f32>(lists + (at >>> 2) * listBytes + listBytes - 8) - normLowerBound(xStarts + at, load<f32>(norms + at)));
  }
  for (let point = first; point < last; point++) {
    const begin = <usize>load<u32>(starts + (<usize>point << 2)) << 2, end = <usize>load<u32>(starts + (<usize>point << 2), 4) << 2;
    let norm: f32 = 0;
    for (let at = begin; at < end; at += 4) norm += load<f32>(values + at) * load<f32>(values + at);
    const minNorm = f32x4.splat(normLowerBound(starts + (<usize>point << 2), norm));
    for (let block: usize = 0; block < width; block += QUERY_BLOCK << 2) {
      let a = f32x4.splat(0), b = a, c = a, e = a;
      for (let at = begin; at < end; at += 4) {
        const x = v128.load32_splat(values + at), rows = turned + <usize>load<u32>(columns + at) * width + block;
        a = madd(x, v128.load(rows), a);
        b = madd(x, v128.load(rows, 16), b);
        c = madd(x, v128.load(rows, 32), c);
        e = madd(x, v128.load(rows, 48), e);
      }
      const limit = limits + block;
      let near = i32x4.bitmask(f32x4.lt(f32x4.sub(minNorm, f32x4.add(a, a)), v128.load(limit))) |
        i32x4.bitmask(f32x4.lt(f32x4.sub(minNorm, f32x4.add(b, b)), v128.load(limit, 16))) << 4 |
        i32x4.bitmask(f32x4.lt(f32x4.sub(minNorm, f32x4.add(c, c)), v128.load(limit, 32))) << 8 |
        i32x4.bitmask(f32x4.lt(f32x4.sub(minNorm, f32x4.add(e, e)), v128.load(limit, 48))) << 12;
      for (; near; near &= near - 1) {
        const i = (block >>> 2) + <usize>ctz(near), row = xStarts + (i << 2), list = lists + i * listBytes;
        if (own && load<i32>(own + (i << 2)) == point) continue;
        const from = <usize>load<u32>(row) << 2, to = <usize>load<u32>(row, 4) << 2;
        const distance = sparseDistance(xColumns + from, xColumns + to, xValues + from, columns + begin, columns + end, values + begin);
        if (!(distance < load<f32>(list + listBytes - 8))) continue;
        insertNeighbour(list, k, distance, point);
        store<f32>(limits + (i << 2), load<f32>(list + listBytes - 8) - normLowerBound(row, load<f32>(norms + (i << 2))));
      }
    }
  }
}
