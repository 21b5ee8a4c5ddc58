// Functions of lists: sums, extremes and grouping.

type Selector<T> = (item: T) => number;

export const sumBy = <T>(items: readonly T[], select: Selector<T> = Number): number =>
  items.reduce((sum, item) => sum + select(item), 0);

/** Unlike `Math.min(...items)`, for any number of items: a call takes only some 100,000 arguments. */
export function minBy<T>(items: Iterable<T>, select: Selector<T> = Number): number {
  let min = Infinity;
  for (const item of items) min = Math.min(min, select(item));
  return min;
}

/** The largest number, and at least `floor`. */
export function maxBy<T>(
  items: Iterable<T>,
  select: Selector<T> = Number,
  floor = -Infinity,
): number {
  let max = floor;
  for (const item of items) max = Math.max(max, select(item));
  return max;
}

/** The Euclidean norm. */
export const computeNorm = (values: Iterable<number>): number =>
  Math.sqrt(sumBy([...values], (value) => value * value));

/** Like `list.push(...items)`, for any number of items. */
export function pushAll<T>(list: T[], items: Iterable<NoInfer<T>>): void {
  for (const item of items) list.push(item);
}

/** Like `lists.flat()`, which takes several times as long. */
export function concatLists<T>(lists: Iterable<readonly T[]>): T[] {
  const all: T[] = [];
  for (const list of lists) pushAll(all, list);
  return all;
}

/** The numbers from 0 to `count` − 1. A loop is many times as fast as `Array.from`. */
export function upTo(count: number): number[] {
  const numbers = new Array<number>(count >= 1 ? Math.floor(count) : 0);
  for (let i = 0; i < numbers.length; i++) numbers[i] = i;
  return numbers;
}

/** `upTo` as a typed array. */
export function listIndices(count: number): Int32Array {
  const indices = new Int32Array(count);
  for (let i = 0; i < count; i++) indices[i] = i;
  return indices;
}

/** Like `[...indices]`, which takes several times as long. */
export function copyIndices(indices: Int32Array): number[] {
  const copy = new Array<number>(indices.length);
  for (let i = 0; i < copy.length; i++) copy[i] = indices[i]!;
  return copy;
}

/** Like `Array.from`, which takes ten times as long and boxes each float, so that reading and collecting the list are slow too. */
export function copyFloats(values: ArrayLike<number>, first = 0, count = values.length): number[] {
  const copy = new Array<number>(count);
  for (let i = 0; i < count; i++) copy[i] = values[first + i]!;
  return copy;
}

/** Indices of the items that pass a test. */
export function findIndices<T>(
  items: ArrayLike<T>,
  test: (item: T, i: number) => boolean,
): number[] {
  const indices: number[] = [];
  for (let i = 0; i < items.length; i++) if (test(items[i]!, i)) indices.push(i);
  return indices;
}

export function incrementCount<Key>(counts: Map<Key, number>, key: Key, by = 1): void {
  counts.set(key, (counts.get(key) ?? 0) + by);
}

export function countOccurrences<Key>(keys: Iterable<Key>): Map<Key, number> {
  const counts = new Map<Key, number>();
  for (const key of keys) incrementCount(counts, key);
  return counts;
}

/** Groups items by key, keeping their order. */
export function groupBy<T, Key>(items: Iterable<T>, getKey: (item: T) => Key): Map<Key, T[]> {
  const groups = new Map<Key, T[]>();
  for (const item of items) {
    const key = getKey(item);
    if (groups.get(key)?.push(item) === undefined) groups.set(key, [item]);
  }
  return groups;
}

/** The first texts of a list, for a message: `a, b, …`. */
export const formatTruncatedList = (texts: readonly string[], limit = 5): string =>
  texts.slice(0, limit).join(', ') + (texts.length > limit ? ', …' : '');

/** Maps items in order, with at most `count` calls at a time. */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  count: number,
  map: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += count)
    pushAll(results, await awaitAllSettled(items.slice(at, at + count).map((item) => map(item))));
  return results;
}

/** Like Promise.all, but waits until all have settled. @throws the first rejection in array order */
export async function awaitAllSettled<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

/** The first index of an ascending list whose value is at least `value`; the list's length if there is none. */
export function lowerBound(sorted: ArrayLike<number>, value: number): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
