// Helpers for short lists, such as task results: sums, extremes and grouping.

type Of<T> = (item: T) => number;

export const sumOf = <T>(items: readonly T[], of: Of<T> = Number): number =>
  items.reduce((sum, item) => sum + of(item), 0);

export const leastOf = <T>(items: readonly T[], of: Of<T>): number =>
  items.reduce((least, item) => Math.min(least, of(item)), Infinity);

/** The largest number, and at least `floor`. */
export const mostOf = <T>(items: readonly T[], of: Of<T>, floor = -Infinity): number =>
  items.reduce((most, item) => Math.max(most, of(item)), floor);

/** The numbers from 0 to `count` − 1. */
export const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** Indices of the items that pass a test. */
export const where = <T>(items: readonly T[], test: (item: T, i: number) => boolean): number[] =>
  items.flatMap((item, i) => (test(item, i) ? [i] : []));

export function countUp<Key>(counts: Map<Key, number>, key: Key, by = 1): void {
  counts.set(key, (counts.get(key) ?? 0) + by);
}

/** How often each key occurs. */
export function countsOf<Key>(keys: Iterable<Key>): Map<Key, number> {
  const counts = new Map<Key, number>();
  for (const key of keys) countUp(counts, key);
  return counts;
}

/** Groups items by key, keeping their order. */
export function groupsOf<T, Key>(items: Iterable<T>, keyOf: (item: T) => Key): Map<Key, T[]> {
  const groups = new Map<Key, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (groups.get(key)?.push(item) === undefined) groups.set(key, [item]);
  }
  return groups;
}

/** The first texts of a list, for a message: `a, b, …`. */
export const someOf = (texts: readonly string[], most = 5): string =>
  texts.slice(0, most).join(', ') + (texts.length > most ? ', …' : '');

/** Like Promise.all, but waits until all have settled. @throws the first rejection in array order */
export async function inOrder<T>(works: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(works);
  return Promise.all(works);
}
