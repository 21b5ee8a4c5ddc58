// The parts of a network's layers besides matrix products (linalg/gemm.ts): reading rows, and activations with their
// gradients. A layer computes z = a W + b from the activations a of the layer before, then its own activations:
//
//   a = φ(z + b) · m / keep          m: 1 with probability `keep`, else 0 (dropout, Srivastava et al. 2014)
//
// A matrix has a row for each sample, with rowBytes bytes, a multiple of 16. Products never read the padding after
// the last column.
import { exp4 } from '../math';
import { madd } from '../simd';
import { openRow, pairArrayBytes, rowColumns, rowValues, STORAGE_F32, STORAGE_U8 } from '../data';
import { computeScores } from '../models/row-products';

@binding const RELU: i32 = 1;
@binding const TANH: i32 = 2;
@binding const SIGMOID: i32 = 3;
@binding const GELU: i32 = 4;

/** Reads both ends of shuffled rows in a loop so short that the cache misses overlap. `sink` keeps the loads alive. */
function prefetchRows(count: i32, directory: usize, bytes: usize, sink: usize): void {
  for (; count > 0 && bytes > 0; count--, directory += 16) {
    const row = load<usize>(directory);
    store<u8>(sink, load<u8>(row) | load<u8>(row + bytes - 1));
  }
}

/** Writes scales · (x − means) to `to`, for `count` rows of d columns. work: `rowWorkBytes`. */
export function net_rows(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, means: usize, scales: usize, toBytes: i32, to: usize,
  work: usize,
): void {
  const scales4 = f32x4.splat(scale), bytes = <usize>d << 2;
  if (storage <= STORAGE_F32) prefetchRows(count, directory, storage == STORAGE_U8 ? <usize>d : bytes, to);
  for (; count > 0; count--, directory += 16, to += toBytes) {
    if (storage > STORAGE_F32) {
      const n = openRow(storage, directory, d, scale, work), columns = rowColumns(storage, directory, work);
      const values = rowValues(storage, directory, d, work);
      for (let j: usize = 0; j < bytes; j += 4) store<f32>(to + j, -load<f32>(scales + j) * load<f32>(means + j));
      for (let i: usize = 0; i < <usize>n << 2; i += 4) {
        const j = <usize>load<u32>(columns + i) << 2;
        store<f32>(to + j, load<f32>(scales + j) * (load<f32>(values + i) - load<f32>(means + j)));
      }
      continue;
    }
    const x = load<usize>(directory);
    for (let j: usize = 0; j < bytes; j += 16) {
      let value: v128;
      if (storage == STORAGE_U8) {
        const pixels = i16x8.extend_low_i8x16_u(v128.load32_zero(x + (j >> 2)));
        value = f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_u(pixels));
      } else value = v128.load(x + j);
      value = f32x4.sub(f32x4.mul(scales4, value), v128.load(means + j));
      v128.store(to + j, f32x4.mul(v128.load(scales + j), value));
    }
  }
}

/** z ← Σ_j s_j x_j W_j over the nonzero x_j. work: `pairArrayBytes`, plus openRow's scratch for dense rows. */
export function net_sparse(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, scales: usize, W: usize, rowBytes: i32, z: usize,
  work: usize,
): void {
  const pairs = work + pairArrayBytes(d);
  for (; count > 0; count--, directory += 16, z += rowBytes) {
    const n = openRow(storage, directory, d, scale, pairs), columns = rowColumns(storage, directory, pairs);
    const values = rowValues(storage, directory, d, pairs);
    for (let i: usize = 0; i < <usize>n << 2; i += 4) {
      store<f32>(work + i, load<f32>(values + i) * load<f32>(scales + (<usize>load<u32>(columns + i) << 2)));
    }
    computeScores<f32>(n, columns, work, W, rowBytes, 0, z);
  }
}

/**
 * G ← Σ s_j x_j Dᵀ for the columns [first, last) of `list`, with a row of G for each column. The directory's columns
 * are indices into `list`, as batch_columns writes them.
 */
export function net_sparse_gradient(
  count: i32, directory: usize, first: i32, last: i32, list: usize, scales: usize, rowBytes: i32, D: usize, G: usize,
): void {
  memory.fill(G, 0, <usize>(last - first) * <usize>rowBytes);
  for (; count > 0; count--, directory += 16, D += rowBytes) {
    const columns = load<usize>(directory), values = load<usize>(directory, 4), n = load<i32>(directory, 8);
    for (let i: usize = 0; i < <usize>n << 2; i += 4) {
      const column = load<i32>(columns + i);
      if (column < first || column >= last) continue;
      const scale = load<f32>(scales + (<usize>load<u32>(list + (<usize>column << 2)) << 2));
      const x = f32x4.splat(scale * load<f32>(values + i)), row = G + <usize>(column - first) * <usize>rowBytes;
      for (let k: usize = 0; k < <usize>rowBytes; k += 16) {
        v128.store(row + k, madd(x, v128.load(D + k), v128.load(row + k)));
      }
    }
  }
}

/** 32 random bits for each of four indices. */
// @ts-ignore: decorator
@inline
function mix4(seed: v128, index: v128): v128 {
  let x = i32x4.add(seed, i32x4.mul(index, i32x4.splat(0x9e3779b9)));
  x = i32x4.mul(v128.xor(x, i32x4.shr_u(x, 16)), i32x4.splat(0x21f0aaad));
  x = i32x4.mul(v128.xor(x, i32x4.shr_u(x, 15)), i32x4.splat(0x735a2d97));
  return v128.xor(x, i32x4.shr_u(x, 15));
}

/**
 * Dropout mask: 1 / keep for kept values, 0 for dropped ones. It depends only on seed, row and column, so the backward
 * pass drops the same values.
 */
// @ts-ignore: decorator
@inline
function dropoutMask(keep: f32, seed: u32, row: i32, at: usize): v128 {
  const indices = i32x4.add(i32x4.splat(<i32>(at >>> 2)), i32x4(0, 1, 2, 3));
  const bits = i32x4.shr_u(mix4(i32x4.splat(seed + <u32>row * 0x85ebca6b), indices), 8);
  const keepMask = f32x4.lt(f32x4.convert_i32x4_s(bits), f32x4.splat(keep * 16777216));
  return v128.and(keepMask, f32x4.splat(1 / keep));
}

/** 1 / (1 + e^−x) */
// @ts-ignore: decorator
@inline
function sigmoid4(x: v128): v128 {
  return f32x4.div(f32x4.splat(1), f32x4.add(f32x4.splat(1), exp4(f32x4.neg(x))));
}

/** The factor σ(2u) in GELU(x) = x σ(2u), where u = √(2/π) (x + 0.044715 x³) (Hendrycks and Gimpel 2016). */
// @ts-ignore: decorator
@inline
function geluShare(x: v128): v128 {
  const cube = f32x4.mul(f32x4.mul(x, x), x);
  return sigmoid4(f32x4.mul(f32x4.splat(1.5957691216057308), madd(f32x4.splat(0.044715), cube, x)));
}

// @ts-ignore: decorator
@inline
function activate(kind: i32, z: v128): v128 {
  if (kind == RELU) return f32x4.pmax(z, f32x4.splat(0));
  if (kind == TANH) return f32x4.sub(f32x4.mul(f32x4.splat(2), sigmoid4(f32x4.add(z, z))), f32x4.splat(1));
  if (kind == SIGMOID) return sigmoid4(z);
  if (kind == GELU) return f32x4.mul(z, geluShare(z));
  return z;
}

// @ts-ignore: decorator
@inline
function activationDerivative(kind: i32, z: v128): v128 {
  const one = f32x4.splat(1);
  if (kind == RELU) return v128.and(f32x4.gt(z, f32x4.splat(0)), one);
  if (kind == TANH) {
    const a = activate(TANH, z);
    return f32x4.sub(one, f32x4.mul(a, a));
  }
  if (kind == SIGMOID) {
    const a = sigmoid4(z);
    return f32x4.mul(a, f32x4.sub(one, a));
  }
  if (kind == GELU) {
    const s = geluShare(z);
    const inner = madd(f32x4.splat(0.21406445), f32x4.mul(z, z), f32x4.splat(1.5957691216057308));
    return madd(f32x4.mul(z, f32x4.mul(s, f32x4.sub(one, s))), inner, s);
  }
  return one;
}

/** a ← max(z, 0) */
function rectify(bytes: usize, z: usize, a: usize): void {
  const zero = f32x4.splat(0);
  for (const end = z + bytes; z < end; z += 16, a += 16) v128.store(a, f32x4.pmax(v128.load(z), zero));
}

/** z ← `gradient` where z > 0, and 0 elsewhere. */
function rectifyBack(bytes: usize, gradient: usize, z: usize): void {
  const zero = f32x4.splat(0);
  for (const end = z + bytes; z < end; z += 16, gradient += 16) {
    v128.store(z, v128.and(v128.load(gradient), f32x4.gt(v128.load(z), zero)));
  }
}

/**
 * z ← z + b, a ← φ(z) m / keep. `bias` may be 0 for no b, and a may be z itself. `row`: index of the first row in its
 * batch, which seeds the dropout mask.
 */
export function net_activate(
  kind: i32, count: i32, rowBytes: i32, bias: usize, keep: f32, seed: i32, row: i32, z: usize, a: usize,
): void {
  // Most values of a convolutional network take this shortcut.
  if (!bias && keep == 1 && kind == RELU) return rectify(<usize>count * <usize>rowBytes, z, a);
  for (const last = row + count; row < last; row++) {
    for (let at: usize = 0; at < <usize>rowBytes; at += 16, z += 16, a += 16) {
      let value = v128.load(z);
      if (bias) {
        value = f32x4.add(value, v128.load(bias + at));
        v128.store(z, value);
      }
      value = activate(kind, value);
      if (keep < 1) value = f32x4.mul(value, dropoutMask(keep, seed, row, at));
      v128.store(a, value);
    }
  }
}

/** Replaces z by the gradient with respect to z. `gradient` has the gradient with respect to a. */
export function net_activate_back(
  kind: i32, count: i32, rowBytes: i32, keep: f32, seed: i32, row: i32, gradient: usize, z: usize,
): void {
  if (keep == 1 && kind == RELU) return rectifyBack(<usize>count * <usize>rowBytes, gradient, z);
  for (const last = row + count; row < last; row++) {
    for (let at: usize = 0; at < <usize>rowBytes; at += 16, z += 16, gradient += 16) {
      let value = f32x4.mul(v128.load(gradient), activationDerivative(kind, v128.load(z)));
      if (keep < 1) value = f32x4.mul(value, dropoutMask(keep, seed, row, at));
      v128.store(z, value);
    }
  }
}
