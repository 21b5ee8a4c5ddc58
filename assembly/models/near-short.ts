// Short vectors, which bound the distances of long ones. With u = x − centre, and an orthonormal basis V:
//
//   s = (Vᵀu, r)        r: the length of the rest of u, rounded up
//   ‖s − t‖² − margin ≤ ‖x − y‖² ≤ ‖s − t‖² + 4 r_s r_t + margin        margin = slip · (‖s‖² + ‖t‖²)
//
// The bounds hold for any V. They are tight if it spans the leading directions of the points, as it does for images and
// for correlated columns. near-quantized.ts searches by them.
//
//   basis   ShortBasis │ centre (padded) │ V: d rows of SHORT_VALUES f32, of which the last is 0
import { clearPadding, paddedNorm, quantizedBytes, sumError } from '../linalg/quantized';
import { ADJACENT, multiplyRows, SEPARATE } from '../linalg/tile';
import { f32_axpy, f32_dot, f32_dot_wide, f32_scale } from '../linalg/vector';
import { insertNeighbour, squaredDistance, worstDistance } from './near-distance';

@binding export const SHORT_VALUES: i32 = 64;
export const SHORT_BYTES: usize = 256;
const RANK: i32 = SHORT_VALUES - 1;
/** Rows that are centred at a time, and the columns of a partial product. Short sums have small rounding errors. */
const BLOCK_ROWS: i32 = 32;
const DEPTH: usize = 256;

@unmanaged
export class ShortBasis {
  /** It covers the rounding of Vᵀu and of the norms, and what V lacks of being orthonormal. */
  slip: f32;
}
const HEADER_BYTES: usize = 64;

@binding
function shortBasisBytes(d: i32): usize {
  return HEADER_BYTES + 2 * quantizedBytes(d) + <usize>d * SHORT_BYTES;
}

/** A block of centred rows. */
@binding
function shortenWorkBytes(d: i32): usize {
  return <usize>BLOCK_ROWS * 2 * quantizedBytes(d);
}

/** A block, its products with V, and Vᵀ with padded rows. */
@binding
function basisWorkBytes(d: i32): usize {
  return <usize>(BLOCK_ROWS + SHORT_VALUES) * 2 * quantizedBytes(d) + <usize>BLOCK_ROWS * SHORT_BYTES;
}

/** Writes x − centre as a padded vector. */
export function subtractCentre(d: i32, x: usize, centre: usize, to: usize): void {
  let j: usize = 0;
  for (const end = <usize>(d & -4) << 2; j < end; j += 16) {
    v128.store(to + j, f32x4.sub(v128.load(x + j), v128.load(centre + j)));
  }
  for (; j < <usize>d << 2; j += 4) store<f32>(to + j, load<f32>(x + j) - load<f32>(centre + j));
  clearPadding(d, to);
}

/** Centres up to BLOCK_ROWS rows, `stride` bytes apart, in `block`, and writes their products with V to `out`. */
function projectBlock(count: i32, d: i32, rows: usize, stride: usize, basis: usize, block: usize, out: usize): void {
  const bytes = quantizedBytes(d) << 1, centre = basis + HEADER_BYTES, end = <usize>d << 2;
  for (let i: usize = 0; i < <usize>count; i++) subtractCentre(d, rows + i * stride, centre, block + i * bytes);
  for (let first: usize = 0; first < end; first += DEPTH << 2) {
    const last = min(end, first + (DEPTH << 2)), V = centre + bytes + (first >> 2) * SHORT_BYTES;
    for (let i = 0; i < count; i += 4) {
      const a = block + <usize>i * bytes, c = a + 2 * bytes, C = out + <usize>i * SHORT_BYTES;
      multiplyRows<f32, f32>(
        SEPARATE, <i32>(first > 0), count - i, SHORT_BYTES, a, a + bytes, c, c + bytes, first, 4, last, V, SHORT_BYTES, 32, SHORT_BYTES, C,
      );
    }
  }
}

/** Writes the short vectors of `count` rows of d f32, which are `stride` bytes apart. work: `shortenWorkBytes`. */
export function near_shorten(count: i32, d: i32, rows: usize, stride: usize, basis: usize, out: usize, work: usize): void {
  const bytes = quantizedBytes(d), stretch: f32 = 1 + changetype<ShortBasis>(basis).slip / 3;
  for (; count > 0; count -= BLOCK_ROWS, rows += <usize>BLOCK_ROWS * stride) {
    const size = min(count, BLOCK_ROWS);
    projectBlock(size, d, rows, stride, basis, work, out);
    for (let i: usize = 0; i < <usize>size; i++, out += SHORT_BYTES) {
      const rest = stretch * paddedNorm(bytes, work + i * 2 * bytes) - paddedNorm(SHORT_BYTES >> 1, out);
      store<f32>(out + SHORT_BYTES - 4, sqrt(max<f32>(rest, 0)));
    }
  }
}

/** Gram–Schmidt on RANK padded rows. A row that vanishes stays 0. */
function orthonormalize(d: i32, rows: usize): void {
  const bytes = quantizedBytes(d) << 1;
  for (let x = rows; x < rows + <usize>RANK * bytes; x += bytes) {
    for (let unit = rows; unit < x; unit += bytes) f32_axpy(d, -f32_dot(d, unit, x), unit, x);
    const norm = sqrt(f32_dot_wide(d, x, x));
    f32_scale(d, norm > 1e-30 ? <f32>(1 / norm) : 0, x);
  }
}

/** The Frobenius distance of the rows' Gram matrix from the identity. Rows of 0 do not count. */
function measureSkew(d: i32, rows: usize): f32 {
  const bytes = quantizedBytes(d) << 1;
  let sum: f64 = 0;
  for (let x = rows; x < rows + <usize>RANK * bytes; x += bytes) {
    for (let y = rows; y <= x; y += bytes) {
      const product = f32_dot_wide(d, x, y), error = x == y && product != 0 ? product - 1 : product;
      sum += 2 * error * error;
    }
  }
  return <f32>sqrt(sum);
}

function transpose(d: i32, rows: usize, V: usize): void {
  const bytes = quantizedBytes(d) << 1;
  for (let j: usize = 0; j < <usize>d << 2; j += 4) {
    for (let k: usize = 0; k < <usize>SHORT_VALUES; k++, V += 4) store<f32>(V, k < <usize>RANK ? load<f32>(rows + k * bytes + j) : 0);
  }
}

/**
 * Writes a basis near the leading subspace of `count` points, at least SHORT_VALUES, which are `stride` bytes apart. It
 * takes two steps of subspace iteration from the first of them. work: `basisWorkBytes`.
 */
export function near_basis(count: i32, d: i32, points: usize, stride: usize, basis: usize, work: usize): void {
  const bytes = quantizedBytes(d) << 1, centre = basis + HEADER_BYTES, V = centre + bytes;
  const rows = work + <usize>BLOCK_ROWS * bytes, Z = rows + <usize>SHORT_VALUES * bytes;
  memory.fill(centre, 0, bytes);
  for (let i: usize = 0; i < <usize>count; i++) f32_axpy(d, 1 / <f32>count, points + i * stride, centre);
  for (let k: usize = 0; k < <usize>RANK; k++) subtractCentre(d, points + k * <usize>(count / RANK) * stride, centre, rows + k * bytes);
  for (let step = 0; step < 2; step++) {
    orthonormalize(d, rows);
    transpose(d, rows, V);
    memory.fill(rows, 0, <usize>SHORT_VALUES * bytes);
    for (let i = 0; i < count; i += BLOCK_ROWS) {
      const size = min(count - i, BLOCK_ROWS), end = <usize>size * SHORT_BYTES;
      projectBlock(size, d, points + <usize>i * stride, stride, basis, work, Z);
      for (let k: usize = 0; k < <usize>SHORT_VALUES; k += 4) {
        const first = Z + (k << 2);
        multiplyRows<f32, f32>(ADJACENT, 1, 4, bytes, 0, 0, 0, 0, first, SHORT_BYTES, first + end, work, bytes, 32, bytes, rows + k * bytes);
      }
    }
  }
  // Gram–Schmidt is accurate if it is applied twice.
  orthonormalize(d, rows);
  orthonormalize(d, rows);
  transpose(d, rows, V);
  // Vᵀu is within error · ‖u‖ of the coordinates in the nearest orthonormal basis. A product or a norm of such
  // coordinates is then off by less than 3 · error, relative to the norms.
  const error = sqrt(<f32>SHORT_VALUES) * sumError(DEPTH + <usize>d / DEPTH) + measureSkew(d, rows);
  changetype<ShortBasis>(basis).slip = 3 * (3 * error + sumError((bytes >> 5) + 32));
}

/**
 * The number of `count` points that the short vectors cannot rule out from the k nearest of row x, up to `most`. The
 * points are `stride` bytes apart. work: `count` f32, and a list of k entries.
 */
export function near_count_doubtful(
  count: i32, d: i32, k: i32, most: i32, x: usize, shortRow: usize, points: usize, stride: usize, shortPoints: usize, basis: usize,
  work: usize,
): i32 {
  const end = <usize>count << 2, list = work + end, slip = changetype<ShortBasis>(basis).slip;
  for (let at: usize = 0; at < end; at += 4, shortPoints += SHORT_BYTES) {
    const norms = f32_dot(SHORT_VALUES, shortRow, shortRow) + f32_dot(SHORT_VALUES, shortPoints, shortPoints);
    store<f32>(work + at, (1 - slip) * norms - 2 * f32_dot(SHORT_VALUES, shortRow, shortPoints));
  }
  for (let i: usize = 0; i < <usize>k; i++) store<f32>(list + (i << 3), Infinity), store<i32>(list + (i << 3), -1, 4);
  for (let measured = 0; measured < most; measured++) {
    let least: usize = 0;
    for (let at: usize = 4; at < end; at += 4) if (load<f32>(work + at) < load<f32>(work + least)) least = at;
    if (load<f32>(work + least) > worstDistance(list, k)) return measured;
    store<f32>(work + least, Infinity);
    insertNeighbour(list, k, squaredDistance(d, x, points + (least >> 2) * stride), <i32>(least >> 2));
  }
  return most;
}
