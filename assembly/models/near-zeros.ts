// Nearest neighbours among dense points that are mostly 0, such as one-hot categories. Only the nonzero values of a
// point are multiplied by the rows. ‖x‖² + ‖y‖² − 2 x·y has rounding errors, so it only selects candidates.
import { madd } from '../simd';
import { insertNeighbour, isRuledOut, ROUNDING, squaredDistance, squaredNorm } from './near-distance';

/** Numbers of rows and of points that are multiplied at once. */
const ROW_BLOCK: i32 = 64;
const POINT_BLOCK: i32 = 128;
/** Number of points that `areMostlyZeros` samples. */
const SAMPLE_POINTS: i32 = 8;

/** Points count as sparse if fewer than 1 in SPARSE_RATIO values are nonzero. Their zeros are then skipped. */
const SPARSE_RATIO: i32 = 8;

/** Counts the nonzero values, four at a time. An incomplete last group is ignored. */
function countNonzeros(values: usize, bytes: usize): i32 {
  let count = 0;
  for (const end = values + (bytes & -16); values < end; values += 16) {
    count += popcnt(i32x4.bitmask(f32x4.ne(v128.load(values), f32x4.splat(0))));
  }
  return count;
}

/** Writes rows by column, padded with zeros to a multiple of four rows. */
function transposeRows(count: i32, d: i32, rows: usize, to: usize): void {
  const columnBytes = <usize>(count + 3 & -4) << 2;
  memory.fill(to, 0, <usize>d * columnBytes);
  for (let i = 0; i < count; i++, to += 4) {
    for (let j: usize = 0; j < <usize>d; j++, rows += 4) {
      const x = load<i32>(rows);
      if (x) store<i32>(to + j * columnBytes, x);
    }
  }
}

/** Writes the products of a point with `count` rows to z, zBytes apart. columns: from transposeRows. Returns ‖point‖². */
function multiplySparse(count: i32, d: i32, point: usize, columns: usize, sums: usize, z: usize, zBytes: usize): f32 {
  const columnBytes = <usize>(count + 3 & -4) << 2, end = point + (<usize>d << 2);
  let norm: f32 = 0;
  memory.fill(sums, 0, columnBytes);
  for (; point < end; point += 4, columns += columnBytes) {
    while (point + 16 <= end && !v128.any_true(v128.load(point))) {
      point += 16;
      columns += columnBytes << 2;
    }
    if (point >= end) break;
    const x = v128.load32_splat(point);
    if (!v128.any_true(x)) continue;
    norm += load<f32>(point) * load<f32>(point);
    for (let i: usize = 0; i < columnBytes; i += 16) v128.store(sums + i, madd(x, v128.load(columns + i), v128.load(sums + i)));
  }
  for (let i: usize = 0; i < <usize>count; i++, z += zBytes) store<f32>(z, load<f32>(sums + (i << 2)));
  return norm;
}

/** Checks `pointCount` points, and inserts the near ones into a row's neighbour list. z: the row's dot products with them. */
function filterCandidates(
  d: i32, x: usize, norm: f32, pointCount: i32, first: i32, points: usize, norms: usize, maxNorm: f32, z: usize, skip: i32, k: i32,
  list: usize,
): void {
  const worst = list + (<usize>(k - 1) << 3), slack = <f32>(d + 8) * ROUNDING * (norm + maxNorm) - norm;
  let limit = f32x4.splat(load<f32>(worst) + slack);
  for (let j = 0; j < pointCount; j += 4) {
    const at = <usize>j << 2, products = v128.load(z + at);
    let near = i32x4.bitmask(f32x4.lt(f32x4.sub(v128.load(norms + at), f32x4.add(products, products)), limit));
    if (!near) continue;
    for (; near; near &= near - 1) {
      const i = j + ctz(near);
      if (i >= pointCount || first + i == skip || isRuledOut(list, k, first + i)) continue;
      insertNeighbour(list, k, squaredDistance(d, x, points + (<usize>i * <usize>d << 2)), first + i);
    }
    limit = f32x4.splat(load<f32>(worst) + slack);
  }
}

/** True if the first of the points [first, last) are sparse. */
export function areMostlyZeros(d: i32, first: i32, last: i32, points: usize): bool {
  const rowBytes = <usize>d << 2, sampled = min(last - first, SAMPLE_POINTS);
  return SPARSE_RATIO * countNonzeros(points + <usize>first * rowBytes, <usize>sampled * rowBytes) < sampled * d;
}

@binding
export function zerosWorkBytes(d: i32): usize {
  return 4 * <usize>(POINT_BLOCK * (ROW_BLOCK + 1) + ROW_BLOCK * (d + 1));
}

/** Like near_search. `work` holds the products, the points' norms, the sums of multiplySparse and the transposed rows. */
export function findBySparseProducts(
  count: i32, d: i32, rows: usize, first: i32, last: i32, points: usize, own: usize, k: i32, lists: usize, work: usize,
): void {
  const rowBytes = <usize>d << 2, zBytes = <usize>POINT_BLOCK << 2;
  const norms = work + <usize>ROW_BLOCK * zBytes, sums = norms + zBytes, columns = sums + (<usize>ROW_BLOCK << 2);
  for (let top = 0; top < count; top += ROW_BLOCK) {
    const rowCount = min(ROW_BLOCK, count - top);
    transposeRows(rowCount, d, rows + <usize>top * rowBytes, columns);
    for (let point = first; point < last; point += POINT_BLOCK) {
      const pointCount = min(POINT_BLOCK, last - point), from = points + <usize>point * rowBytes;
      let maxNorm: f32 = 0;
      for (let i: usize = 0; i < <usize>pointCount; i++) {
        const norm = multiplySparse(rowCount, d, from + i * rowBytes, columns, sums, work + (i << 2), zBytes);
        store<f32>(norms + (i << 2), norm);
        maxNorm = max(maxNorm, norm);
      }
      for (let i = <usize>top, z = work; i < <usize>(top + rowCount); i++, z += zBytes) {
        const x = rows + i * rowBytes, skip = own ? load<i32>(own + (i << 2)) : -1, list = lists + i * (<usize>k << 3);
        filterCandidates(d, x, squaredNorm(d, x), pointCount, point, from, norms, maxNorm, z, skip, k, list);
      }
    }
  }
}
