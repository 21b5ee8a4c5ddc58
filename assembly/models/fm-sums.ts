// The two sums of a factorization machine's score, for training and prediction. A row's entries are the bytes [first, end) of
// two lists: the addresses of their parameters, and their values.
import { hsum, madd } from '../simd';

/** Σ w_j x_j for the weights at byte `offset`. */
// @ts-ignore: decorator
@inline
export function sumWeights(first: usize, end: usize, address: usize, value: usize, offset: usize): f32 {
  let sum: f32 = 0;
  for (let j = first; j < end; j += 4) sum += load<f32>(load<usize>(address + j) + offset) * load<f32>(value + j);
  return sum;
}

/** Returns Σ_{i<j} ⟨v_i, v_j⟩ x_i x_j for the factors from byte `offset` on, in groups of four. Writes s to `sums`, unless that is 0. */
// @ts-ignore: decorator
@inline
export function sumPairs(first: usize, end: usize, address: usize, value: usize, offset: usize, rankBytes: usize, sums: usize): f32 {
  let pairs = f32x4.splat(0), f: usize = 0;
  for (; f + 64 <= rankBytes; f += 64) {
    let s0 = f32x4.splat(0), s1 = s0, s2 = s0, s3 = s0;
    for (let j = first; j < end; j += 4) {
      const row = load<usize>(address + j) + offset + f, x = v128.load32_splat(value + j);
      const t0 = f32x4.mul(v128.load(row), x), t1 = f32x4.mul(v128.load(row, 16), x);
      const t2 = f32x4.mul(v128.load(row, 32), x), t3 = f32x4.mul(v128.load(row, 48), x);
      pairs = f32x4.add(pairs, f32x4.add(madd(t0, s0, f32x4.mul(t1, s1)), madd(t2, s2, f32x4.mul(t3, s3))));
      s0 = f32x4.add(s0, t0);
      s1 = f32x4.add(s1, t1);
      s2 = f32x4.add(s2, t2);
      s3 = f32x4.add(s3, t3);
    }
    if (!sums) continue;
    v128.store(sums + f, s0);
    v128.store(sums + f, s1, 16);
    v128.store(sums + f, s2, 32);
    v128.store(sums + f, s3, 48);
  }
  for (; f + 16 <= rankBytes; f += 16) {
    let sum = f32x4.splat(0);
    for (let j = first; j < end; j += 4) {
      const term = f32x4.mul(v128.load(load<usize>(address + j) + offset + f), v128.load32_splat(value + j));
      pairs = madd(term, sum, pairs);
      sum = f32x4.add(sum, term);
    }
    if (sums) v128.store(sums + f, sum);
  }
  return hsum(pairs);
}
