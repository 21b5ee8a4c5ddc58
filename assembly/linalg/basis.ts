// Products of tall matrices, such as bases of a subspace, with each other and with small matrices. A tall matrix has d
// rows of n f64, with n even. `aBytes`, `bBytes` and `cBytes` are row strides, multiples of 16.

/** out (m × n) ← Aᵀ B */
export function basis_cross(
  d: i32, m: i32, aBytes: i32, A: usize, n: i32, bBytes: i32, B: usize, out: usize,
): void {
  const a = <usize>aBytes, b = <usize>bBytes, rowBytes = <usize>n << 3;
  memory.fill(out, 0, <usize>m * rowBytes);
  let left = d;
  for (; left >= 4; left -= 4, A += 4 * a, B += 4 * b) {
    let row = out;
    for (let i: usize = 0; i < <usize>m << 3; i += 8, row += rowBytes) {
      const w = v128.load64_splat(A + i), x = v128.load64_splat(A + a + i);
      const y = v128.load64_splat(A + 2 * a + i), z = v128.load64_splat(A + 3 * a + i);
      for (let c: usize = 0; c < rowBytes; c += 16) {
        const one = f64x2.add(f64x2.mul(w, v128.load(B + c)), f64x2.mul(x, v128.load(B + b + c)));
        const two = f64x2.add(f64x2.mul(y, v128.load(B + 2 * b + c)), f64x2.mul(z, v128.load(B + 3 * b + c)));
        v128.store(row + c, f64x2.add(v128.load(row + c), f64x2.add(one, two)));
      }
    }
  }
  for (; left > 0; left--, A += a, B += b) {
    let row = out;
    for (let i: usize = 0; i < <usize>m << 3; i += 8, row += rowBytes) {
      const x = v128.load64_splat(A + i);
      for (let c: usize = 0; c < rowBytes; c += 16) {
        v128.store(row + c, f64x2.add(v128.load(row + c), f64x2.mul(x, v128.load(B + c))));
      }
    }
  }
}

/** C ← A U, or C + A U if `add` is set. U is m × n. C may be A itself. work: 8 m bytes. */
export function basis_times(
  d: i32, m: i32, aBytes: i32, A: usize, n: i32, U: usize, add: i32, cBytes: i32, C: usize, work: usize,
): void {
  const rowBytes = <usize>n << 3, last = work + (<usize>m << 3);
  for (; d > 0; d--, A += aBytes, C += cBytes) {
    memory.copy(work, A, <usize>m << 3);
    let c: usize = 0;
    for (; c + 64 <= rowBytes; c += 64) {
      let e = f64x2.splat(0), f = e, g = e, h = e, u = U + c;
      if (add) e = v128.load(C + c), f = v128.load(C + c, 16), g = v128.load(C + c, 32), h = v128.load(C + c, 48);
      for (let at = work; at < last; at += 8, u += rowBytes) {
        const x = v128.load64_splat(at);
        e = f64x2.add(e, f64x2.mul(x, v128.load(u)));
        f = f64x2.add(f, f64x2.mul(x, v128.load(u, 16)));
        g = f64x2.add(g, f64x2.mul(x, v128.load(u, 32)));
        h = f64x2.add(h, f64x2.mul(x, v128.load(u, 48)));
      }
      v128.store(C + c, e);
      v128.store(C + c, f, 16);
      v128.store(C + c, g, 32);
      v128.store(C + c, h, 48);
    }
    for (; c < rowBytes; c += 16) {
      let e = add ? v128.load(C + c) : f64x2.splat(0), u = U + c;
      for (let at = work; at < last; at += 8, u += rowBytes) {
        e = f64x2.add(e, f64x2.mul(v128.load64_splat(at), v128.load(u)));
      }
      v128.store(C + c, e);
    }
  }
}

/** Row j of C ← s_j times row j of A; s: d f64. C may be A itself. */
export function basis_scale(d: i32, n: i32, s: usize, aBytes: i32, A: usize, cBytes: i32, C: usize): void {
  for (; d > 0; d--, s += 8, A += aBytes, C += cBytes) {
    const by = v128.load64_splat(s);
    for (let c: usize = 0; c < <usize>n << 3; c += 16) v128.store(C + c, f64x2.mul(by, v128.load(A + c)));
  }
}

/** Like basis_scale, but C has f32 and no padding between its rows. */
export function basis_floats(d: i32, n: i32, s: usize, aBytes: i32, A: usize, C: usize): void {
  for (; d > 0; d--, s += 8, A += aBytes) {
    const by = load<f64>(s);
    for (let c: usize = 0; c < <usize>n << 3; c += 8, C += 4) store<f32>(C, <f32>(by * load<f64>(A + c)));
  }
}

/** Writes the columns of A as rows of `to` (n × d f32), each signed so that its largest magnitude is positive. */
export function basis_columns(d: i32, n: i32, aBytes: i32, A: usize, to: usize): void {
  for (; n > 0; n--, A += 8) {
    let largest: f64 = 0, at = A;
    for (let j = 0; j < d; j++, at += aBytes) {
      const x = load<f64>(at);
      // Among near ties the first entry wins, so that rounding cannot flip the sign.
      if (abs(x) > abs(largest) * 1.0001) largest = x;
    }
    const sign: f64 = largest < 0 ? -1 : 1;
    at = A;
    for (let j = 0; j < d; j++, at += aBytes, to += 4) store<f32>(to, <f32>(sign * load<f64>(at)));
  }
}
