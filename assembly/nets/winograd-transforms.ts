// The one-dimensional transforms of Winograd's algorithm F(4, 3), with the interpolation points 0, ±1, ±2 and ∞.
// winograd.ts applies each along both axes. An element is a run of `bytes` bytes, a multiple of 16; elements are
// `fromStep` or `toStep` bytes apart. Factors of 2 and 4 are additions, because V8 rebuilds a vector constant at each use.

// @ts-ignore: decorator
@inline
function twice(x: v128): v128 {
  return f32x4.add(x, x);
}

// @ts-ignore: decorator
@inline
function times(factor: f32, x: v128): v128 {
  return f32x4.mul(f32x4.splat(factor), x);
}

/** Bᵀ: 6 input pixels to 6 points. */
export function transformInput(bytes: usize, from: usize, fromStep: usize, to: usize, toStep: usize): void {
  for (const end = from + bytes; from < end; from += 16, to += 16) {
    let at = from;
    const a = v128.load(at), b = v128.load(at += fromStep), c = v128.load(at += fromStep);
    const d = v128.load(at += fromStep), e = v128.load(at += fromStep), f = v128.load(at + fromStep);
    const even1 = f32x4.sub(e, twice(twice(c))), odd1 = f32x4.sub(d, twice(twice(b)));
    const even2 = f32x4.sub(e, c), odd2 = twice(f32x4.sub(d, b));
    v128.store(at = to, f32x4.add(twice(twice(f32x4.sub(a, c))), even2));
    v128.store(at += toStep, f32x4.add(even1, odd1));
    v128.store(at += toStep, f32x4.sub(even1, odd1));
    v128.store(at += toStep, f32x4.add(even2, odd2));
    v128.store(at += toStep, f32x4.sub(even2, odd2));
    v128.store(at + toStep, f32x4.sub(f32x4.sub(f, d), twice(odd2)));
  }
}

/** Aᵀ: 6 points to 4 output pixels. */
export function transformOutput(bytes: usize, from: usize, fromStep: usize, to: usize, toStep: usize): void {
  for (const end = from + bytes; from < end; from += 16, to += 16) {
    let at = from;
    const a = v128.load(at), b = v128.load(at += fromStep), c = v128.load(at += fromStep);
    const d = v128.load(at += fromStep), e = v128.load(at += fromStep), f = v128.load(at + fromStep);
    const even1 = f32x4.add(b, c), odd1 = f32x4.sub(b, c), even2 = f32x4.add(d, e), odd2 = twice(f32x4.sub(d, e));
    v128.store(at = to, f32x4.add(f32x4.add(a, even1), even2));
    v128.store(at += toStep, f32x4.add(odd1, odd2));
    v128.store(at += toStep, f32x4.add(even1, twice(twice(even2))));
    v128.store(at + toStep, f32x4.add(f32x4.add(odd1, f), twice(twice(odd2))));
  }
}

/** A: the gradients of 4 output pixels to those of 6 points. */
export function transformOutputBack(bytes: usize, from: usize, fromStep: usize, to: usize, toStep: usize): void {
  for (const end = from + bytes; from < end; from += 16, to += 16) {
    let at = from;
    const a = v128.load(at), b = v128.load(at += fromStep), c = v128.load(at += fromStep), d = v128.load(at + fromStep);
    const even1 = f32x4.add(a, c), odd1 = f32x4.add(b, d);
    const even2 = f32x4.add(a, twice(twice(c))), odd2 = twice(f32x4.add(b, twice(twice(d))));
    v128.store(at = to, a);
    v128.store(at += toStep, f32x4.add(even1, odd1));
    v128.store(at += toStep, f32x4.sub(even1, odd1));
    v128.store(at += toStep, f32x4.add(even2, odd2));
    v128.store(at += toStep, f32x4.sub(even2, odd2));
    v128.store(at + toStep, d);
  }
}

/** G: 3 weights to 6 points, in place. */
export function transformFilter(bytes: usize, from: usize, step: usize): void {
  for (const end = from + bytes; from < end; from += 16) {
    const a = v128.load(from), b = v128.load(from + step), c = v128.load(from + 2 * step);
    const even1 = f32x4.add(a, c), even2 = f32x4.add(a, twice(twice(c))), odd2 = twice(b);
    let at = from;
    v128.store(at, times(0.25, a));
    v128.store(at += step, times(-1.0 / 6, f32x4.add(even1, b)));
    v128.store(at += step, times(-1.0 / 6, f32x4.sub(even1, b)));
    v128.store(at += step, times(1.0 / 24, f32x4.add(even2, odd2)));
    v128.store(at += step, times(1.0 / 24, f32x4.sub(even2, odd2)));
    v128.store(at + step, c);
  }
}

/** Gᵀ: the gradients of 6 points to those of 3 weights, in place. */
export function transformFilterBack(bytes: usize, from: usize, step: usize): void {
  for (const end = from + bytes; from < end; from += 16) {
    let at = from;
    const a = v128.load(at), b = v128.load(at += step), c = v128.load(at += step);
    const d = v128.load(at += step), e = v128.load(at += step), f = v128.load(at + step);
    const even1 = times(-1.0 / 6, f32x4.add(b, c)), even2 = times(1.0 / 24, f32x4.add(d, e));
    v128.store(from, f32x4.add(f32x4.add(times(0.25, a), even1), even2));
    v128.store(from + step, times(1.0 / 12, f32x4.add(twice(f32x4.sub(c, b)), f32x4.sub(d, e))));
    v128.store(from + 2 * step, f32x4.add(f32x4.add(even1, twice(twice(even2))), f));
  }
}
