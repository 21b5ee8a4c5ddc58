// Rounds and prints numbers with a given number of significant digits. The results are those of `toPrecision`, which
// is about ten times slower, and still decides the few cases that f64 arithmetic cannot.

const maxExponent = 60;
const powersOfTen = Float64Array.from({ length: 2 * maxExponent + 1 }, (_, i) =>
  Number(`1e${i - maxExponent}`),
);
/** NaN beyond the table. */
const powerOfTen = (exponent: number) => powersOfTen[exponent + maxExponent] ?? NaN;

/** The leading digits of x > 0 as an integer. 0 if they exceed 31 bits, round up to a power of ten, or nearly tie. */
function findDigits(x: number, exponent: number, digits: number): number {
  const scaled = x * powerOfTen(digits - 1 - exponent);
  const rounded = Math.floor(scaled + 0.5);
  const isClear =
    digits <= 9 &&
    Math.abs(scaled - rounded) < 0.49999 &&
    scaled >= powerOfTen(digits - 1) &&
    rounded < powerOfTen(digits);
  return isClear ? rounded | 0 : 0;
}

const findExponent = (x: number) => Math.floor(Math.log10(x)) | 0;

/** `Number(x.toPrecision(digits))`. */
export function roundToDigits(x: number, digits: number): number {
  if (x === 0) return 0;
  const exponent = findExponent(Math.abs(x));
  const [integer, places] = [findDigits(Math.abs(x), exponent, digits), digits - 1 - exponent];
  // Powers of ten up to 10²² are exact.
  if (integer === 0 || places < 0 || places > 22) return Number(x.toPrecision(digits));
  return (Math.sign(x) * integer) / powerOfTen(places);
}

export type NumberFormat = {
  readonly digits: number;
  /** Keeps trailing zeros, like `toPrecision`. Otherwise the rounded number is printed like `String`. */
  readonly isPadded: boolean;
};

/** No number is longer. */
export const maxNumberBytes = 32;

const [minus, point, zero, letterE] = [45, 46, 48, 101];

/** Returns a function that writes a number as ASCII, and returns the end of it. */
export const createNumberWriter =
  ({ digits, isPadded }: NumberFormat) =>
  (x: number, bytes: Uint8Array, at: number): number => {
    const size = Math.abs(x);
    const exponent = findExponent(size);
    let integer = findDigits(size, exponent, digits);
    if (x !== 0 && (integer === 0 || exponent >= digits)) {
      const text = isPadded ? x.toPrecision(digits) : String(Number(x.toPrecision(digits)));
      for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i);
      return at;
    }
    if (x < 0) bytes[at++] = minus;
    const isScientific = exponent < -6;
    // Places before and after the decimal point.
    const whole = exponent < 0 ? 1 : exponent + 1;
    const fraction = isScientific ? digits - 1 : digits - 1 - exponent;
    let end = at + whole + 1 + fraction;
    for (let to = end - 1; to >= at; to--) {
      if (to === at + whole) bytes[to--] = point;
      const rest = (integer / 10) | 0;
      bytes[to] = zero + integer - 10 * rest;
      integer = rest;
    }
    if (!isPadded) while (bytes[end - 1] === zero) end--;
    if (bytes[end - 1] === point) end--;
    if (!isScientific) return end;
    bytes[end++] = letterE;
    bytes[end++] = minus;
    if (exponent <= -10) bytes[end++] = zero + ((-exponent / 10) | 0);
    bytes[end++] = zero + (-exponent % 10);
    return end;
  };
