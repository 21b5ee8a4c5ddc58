// Helpers for short lists, such as task results: sums, extremes and grouping.

type Selector<T> = (item: T) => number;

export const sumBy = <T>(items: readonly T[], select: Selector<T> = Number): number =>
  items.reduce((sum, item) => sum + select(item), 0);

export const minBy = <T>(items: readonly T[], select: Selector<T>): number =>
  items.reduce((min, item) => Math.min(min, select(item)), Infinity);

/** The largest number, and at least `floor`. */
export const maxBy = <T>(items: readonly T[], select: Selector<T>, floor = -Infinity): number =>
  items.reduce((max, item) => Math.max(max, select(item)), floor);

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
    results.push(...(await awaitAllSettled(items.slice(at, at + count).map((item) => map(item)))));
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
