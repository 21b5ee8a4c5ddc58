/** What rounding to f32 takes from a number, as an f32; 0 for NaN. The sum of the two rounds to the same f32 again. */
export function computeRemainder(value: number): number {
  const rounded = Math.fround(value);
  const remainder = Math.fround(value - rounded) || 0;
  // The remainder itself may have been rounded up to a tie.
  return Math.fround(rounded + remainder) === rounded
    ? remainder
    : Math.fround(remainder * (1 - 2 ** -23));
}
