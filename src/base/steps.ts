// Long work as a generator: the caller runs it step by step, and can do other work in between.

export type Steps<T = void> = Generator<void, T>;

/** Runs the generator to its end, and returns its result. */
export function runToCompletion<T>(steps: Iterator<void, T>): T {
  for (;;) {
    const { value, done } = steps.next();
    if (done === true) return value;
  }
}

/** A result that needs no further work. */
export function* toSteps<T>(result: T): Steps<T> {
  yield;
  return result;
}

/** Numbers that a step handles: well below a millisecond of work. */
export const STEP_NUMBERS = 1 << 15;

/** Calls `step` with consecutive ranges of 0 … count − 1, and yields after each. `width`: numbers per index. */
export function* forEachRange(
  count: number,
  width: number,
  step: (first: number, last: number) => void,
): Steps {
  const size = Math.ceil(STEP_NUMBERS / Math.max(1, width));
  for (let first = 0; first < count; first += size) {
    step(first, Math.min(count, first + size));
    yield;
  }
}

/** Reading or writing a cell of a JavaScript object or list takes as long as copying this many numbers. */
export const cellCost = 16;

/** Calls `step` with 0 … count − 1. `width`: numbers per index. */
export const forEachInSteps = (count: number, width: number, step: (index: number) => void) =>
  forEachRange(count, width, (first, last) => {
    for (let index = first; index < last; index++) step(index);
  });

/** The list of `create(0)` … `create(count − 1)`. `width`: numbers per index. */
export function* mapInSteps<T>(
  count: number,
  width: number,
  create: (index: number) => T,
): Steps<T[]> {
  const list: T[] = [];
  yield* forEachRange(count, width, (first, last) => {
    for (let index = first; index < last; index++) list.push(create(index));
  });
  return list;
}

/** Sorts like `values.sort()`, in place: short runs at once, and then merged. */
export function* sortInSteps(values: Float64Array): Steps<Float64Array> {
  const { length } = values;
  yield* forEachRange(length, 1, (first, last) => values.subarray(first, last).sort());
  if (length <= STEP_NUMBERS) return values;
  let [from, to]: Float64Array[] = [values, new Float64Array(length)];
  for (let run = STEP_NUMBERS; run < length; run *= 2, [from, to] = [to, from]) {
    for (let start = 0; start < length; start += 2 * run) {
      yield* mergeRuns(from!.subarray(start, start + 2 * run), run, to!.subarray(start));
    }
  }
  if (from !== values) values.set(from!);
  return values;
}

/** Merges the sorted runs before and after `middle` into `out`. NaN comes last. */
function mergeRuns(runs: Float64Array, middle: number, out: Float64Array): Steps {
  let [left, right] = [0, middle];
  return forEachRange(runs.length, 1, (first, last) => {
    for (let i = first; i < last; i++) {
      const takesLeft =
        right >= runs.length ||
        (left < middle && (runs[left]! <= runs[right]! || Number.isNaN(runs[right])));
      out[i] = runs[takesLeft ? left++ : right++]!;
    }
  });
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
