// Sorts long lists without blocking the event loop.
import { cellCost, forEachRange, mapInSteps, STEP_NUMBERS, toSteps, type Steps } from './steps.ts';

/** A radix sort takes a pass for each digit. These are the shifts of the digits in each half of a number. */
const [digitBits, digitShifts] = [11, [0, 11, 22]];
const digitMask = (1 << digitBits) - 1;
const signBit = 1 << 31;

/** Turns the bits of floats into unsigned integers of the same order, with NaN last. */
function encodeKeys(values: Float64Array, words: Int32Array, first: number, last: number): void {
  for (let i = first; i < last; i++) {
    const high = words[2 * i + 1]! & (Number.isNaN(values[i]) ? ~signBit : -1);
    words[2 * i]! ^= high >> 31;
    words[2 * i + 1] = high ^ ((high >> 31) | signBit);
  }
}

function decodeKeys(keys: Int32Array, words: Int32Array, first: number, last: number): void {
  for (let i = first; i < last; i++) {
    const negative = ~keys[2 * i + 1]! >> 31;
    words[2 * i] = keys[2 * i]! ^ negative;
    words[2 * i + 1] = keys[2 * i + 1]! ^ (negative | signBit);
  }
}

/** `half`: 0 for the low word of a key, 1 for the high one. `places`: by digit, its count, and then its next position. */
type Pass = Readonly<
  Record<'half' | 'shift', number> & Record<'from' | 'to' | 'places', Int32Array>
>;

function countDigits({ from, half, shift, places }: Pass, first: number, last: number): void {
  for (let i = first; i < last; i++) places[(from[2 * i + half]! >>> shift) & digitMask]! += 1;
}

function moveKeys({ from, to, half, shift, places }: Pass, first: number, last: number): void {
  for (let i = first; i < last; i++) {
    const place = places[(from[2 * i + half]! >>> shift) & digitMask]!++;
    to[2 * place] = from[2 * i]!;
    to[2 * place + 1] = from[2 * i + 1]!;
  }
}

/** Sorts like `values.sort()`, in place, but in linear time. */
export function* sortInSteps(values: Float64Array): Steps<Float64Array> {
  const { length, buffer, byteOffset } = values;
  if (length <= STEP_NUMBERS) return yield* toSteps(values.sort());
  const words = new Int32Array(buffer, byteOffset, 2 * length);
  yield* forEachRange(length, 1, (first, last) => encodeKeys(values, words, first, last));
  let [from, to]: [Int32Array, Int32Array] = [words, new Int32Array(2 * length)];
  for (const half of [0, 1]) {
    for (const shift of digitShifts) {
      const places = new Int32Array(digitMask + 1);
      const pass = { from, to, half, shift, places };
      yield* forEachRange(length, 1, (first, last) => countDigits(pass, first, last));
      if (places.includes(length)) continue;
      let end = 0;
      places.forEach((count, digit) => (places[digit] = (end += count) - count));
      yield* forEachRange(length, 1, (first, last) => moveKeys(pass, first, last));
      [from, to] = [to, from];
    }
  }
  yield* forEachRange(length, 1, (first, last) => decodeKeys(from, words, first, last));
  return values;
}

/** Like `items.toSorted(compare)`. */
export function* sortListInSteps<T>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Steps<T[]> {
  if (items.length * Math.log2(1 + items.length) * cellCost <= STEP_NUMBERS)
    return yield* toSteps(items.toSorted(compare));
  const left = yield* sortListInSteps(items.slice(0, items.length >> 1), compare);
  const right = yield* sortListInSteps(items.slice(items.length >> 1), compare);
  let [i, j] = [0, 0];
  return yield* mapInSteps(items.length, cellCost, () =>
    j === right.length || (i < left.length && compare(left[i]!, right[j]!) <= 0)
      ? left[i++]!
      : right[j++]!,
  );
}
