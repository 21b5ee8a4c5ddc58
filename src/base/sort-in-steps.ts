// Sorts long lists without blocking the event loop.
import { cellCost, forEachRange, mapInSteps, STEP_NUMBERS, toSteps, type Steps } from './steps.ts';

/** A radix sort takes a pass for each digit of a word. */
const [digits, digitBits] = [3, 11];
const digitValues = 1 << digitBits;
const digitMask = digitValues - 1;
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

/** Keys as pairs of words, and as much room to move them. `half`: 0 to sort by the low words, 1 by the high ones. */
type Keys = Readonly<Record<'from' | 'to', Int32Array>> & { readonly half: number };

/** `counts`: those of all digits, one after the other. */
function countDigits({ from, half }: Keys, counts: Int32Array, first: number, last: number): void {
  for (let i = first; i < last; i++) {
    const word = from[2 * i + half]!;
    counts[word & digitMask]! += 1;
    counts[digitValues + ((word >>> digitBits) & digitMask)]! += 1;
    counts[2 * digitValues + (word >>> (2 * digitBits))]! += 1;
  }
}

/** `places`: by digit, its next position. */
type Pass = Keys & { readonly shift: number; readonly places: Int32Array };

function moveKeys({ from, to, half, shift, places }: Pass, first: number, last: number): void {
  for (let i = first; i < last; i++) {
    const place = places[(from[2 * i + half]! >>> shift) & digitMask]!++;
    to[2 * place] = from[2 * i]!;
    to[2 * place + 1] = from[2 * i + 1]!;
  }
}

/** A radix sort by one half of the keys. The result has them in `from`. */
function* sortByHalf(given: Keys): Steps<Keys> {
  const [length, counts] = [given.from.length / 2, new Int32Array(digits * digitValues)];
  yield* forEachRange(length, 1, (first, last) => countDigits(given, counts, first, last));
  let keys = given;
  for (let digit = 0; digit < digits; digit++) {
    const places = counts.subarray(digit * digitValues, (digit + 1) * digitValues);
    if (places.includes(length)) continue;
    let end = 0;
    places.forEach((count, value) => (places[value] = (end += count) - count));
    const pass = { ...keys, shift: digit * digitBits, places };
    yield* forEachRange(length, 1, (first, last) => moveKeys(pass, first, last));
    keys = { ...keys, from: keys.to, to: keys.from };
  }
  return keys;
}

/** The first key from `first` on that is below the key before it, or else `last`. The high words must ascend. */
function findDescent(keys: Int32Array, first: number, last: number): number {
  for (let i = first; i < last; i++)
    if (keys[2 * i + 1] === keys[2 * i - 1] && keys[2 * i]! >>> 0 < keys[2 * i - 2]! >>> 0)
      return i;
  return last;
}

/** Up to so many keys, an insertion sort takes less time than a call of the built-in sort. */
const insertedMax = 32;

function insertLowWords(keys: Int32Array, first: number, last: number): void {
  for (let i = first + 1; i < last; i++) {
    const low = keys[2 * i]!;
    let to = i;
    for (; to > first && keys[2 * to - 2]! >>> 0 > low >>> 0; to--)
      keys[2 * to] = keys[2 * to - 2]!;
    keys[2 * to] = low;
  }
}

/** Orders each run of equal high words by the low ones. Most runs are a single key, or equal keys. */
function* sortRuns({ from, to }: Keys): Steps {
  const length = from.length / 2;
  const whole = new BigUint64Array(from.buffer, from.byteOffset, length);
  for (let next = 1; next < length; yield) {
    const end = Math.min(length, next + STEP_NUMBERS / 4);
    while ((next = findDescent(from, next, Math.max(next, end))) < end) {
      const high = from[2 * next + 1];
      let first = next - 1;
      while (first > 0 && from[2 * first - 1] === high) first -= 1;
      while (next < length && from[2 * next + 1] === high) next += 1;
      if (next - first <= insertedMax) insertLowWords(from, first, next);
      else if (next - first <= STEP_NUMBERS) whole.subarray(first, next).sort();
      else {
        const [run, spare] = [from.subarray(2 * first, 2 * next), to.subarray(2 * first, 2 * next)];
        run.set((yield* sortByHalf({ from: run, to: spare, half: 0 })).from);
      }
    }
  }
}

/** Sorts like `values.sort()`, in place, but in linear time. */
export function* sortInSteps(values: Float64Array): Steps<Float64Array> {
  const { length, buffer, byteOffset } = values;
  if (length <= STEP_NUMBERS) return yield* toSteps(values.sort());
  const words = new Int32Array(buffer, byteOffset, 2 * length);
  yield* forEachRange(length, 1, (first, last) => encodeKeys(values, words, first, last));
  const keys = yield* sortByHalf({ from: words, to: new Int32Array(2 * length), half: 1 });
  yield* sortRuns(keys);
  yield* forEachRange(length, 1, (first, last) => decodeKeys(keys.from, words, first, last));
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
