// The one rule for when float64 values count as equal. Whatever divides by a spread, or subtracts a centre, asks it first.

/** The rounding errors of some dozens of operations, as a share of their result. */
const NOISE_SHARE = 2 ** -46;

/** True if two numbers are equal but for rounding, as 0.1 + 0.2 and 0.3 are. Integers that float64 holds are exact. */
export function areEqualButForRounding(a: number, b: number): boolean {
  if (Number.isSafeInteger(a) && Number.isSafeInteger(b)) return a === b;
  return Math.abs(a - b) <= NOISE_SHARE * Math.min(Math.abs(a), Math.abs(b));
}

/** a − b, or 0 if that is only a rounding error. */
export const subtractWithoutNoise = (a: number, b: number): number =>
  areEqualButForRounding(a, b) ? 0 : a - b;
