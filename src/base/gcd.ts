// The greatest common divisor, for strides that must visit every index, and for the spacing of labels.
export const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b));
