// `ctx.kernels` of custom programs. In the published declarations, build/bundles/declarations.mjs puts this type in place
// of `Kernels`. Their names and arguments never change.

/** The documented kernels. `n` counts elements, `a` is a scalar, and `x`, `y` and `out` are byte offsets. */
export type StableKernels = {
  /** y ← y + x */
  readonly f32_add: (n: number, x: number, y: number) => number;
  /** y ← y + a·x */
  readonly f32_axpy: (n: number, a: number, x: number, y: number) => number;
  /** x ← a·x */
  readonly f32_scale: (n: number, a: number, x: number) => number;
  /** Returns x·y, summed in float32. */
  readonly f32_dot: (n: number, x: number, y: number) => number;
  /** Returns x·y, summed in float64. */
  readonly f32_dot_wide: (n: number, x: number, y: number) => number;
  /** Returns Σ x², summed in float64. */
  readonly f32_sum_squares: (n: number, x: number) => number;
  /** Returns the index of the first NaN or infinity, or −1. */
  readonly f32_finite: (n: number, x: number) => number;
  /** out ← x, from float32 to float64 */
  readonly f32_widen: (n: number, x: number, out: number) => number;
  /** y ← y + x */
  readonly f64_add: (n: number, x: number, y: number) => number;
  /** y ← y + a·x */
  readonly f64_axpy: (n: number, a: number, x: number, y: number) => number;
  /** y ← x + a·y */
  readonly f64_xpay: (n: number, a: number, x: number, y: number) => number;
  /** x ← x + a */
  readonly f64_shift: (n: number, a: number, x: number) => number;
  /** out ← x / y */
  readonly f64_divide: (n: number, x: number, y: number, out: number) => number;
  /** Returns x·y. */
  readonly f64_dot: (n: number, x: number, y: number) => number;
  /** Returns Σ x. */
  readonly f64_sum: (n: number, x: number) => number;
  /** Returns Σ |x|. */
  readonly f64_sum_abs: (n: number, x: number) => number;
  /** Returns max |x|. */
  readonly f64_max_abs: (n: number, x: number) => number;
  /** y ← y + x, wrapping on overflow */
  readonly i32_add: (n: number, x: number, y: number) => number;
};

export const stableKernelNames: readonly (keyof StableKernels)[] = [
  'f32_add',
  'f32_axpy',
  'f32_scale',
  'f32_dot',
  'f32_dot_wide',
  'f32_sum_squares',
  'f32_finite',
  'f32_widen',
  'f64_add',
  'f64_axpy',
  'f64_xpay',
  'f64_shift',
  'f64_divide',
  'f64_dot',
  'f64_sum',
  'f64_sum_abs',
  'f64_max_abs',
  'i32_add',
];
