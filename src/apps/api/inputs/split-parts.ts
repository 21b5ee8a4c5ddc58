// Marks the rows that a split has taken from a table. A model that is fitted on the other rows has not seen their stray
// words, so it reads them as the fit would have: as missing values (data/table/strays.ts).
const parts = new WeakSet<object>();

export const isSplitPart = (X: unknown): boolean => parts.has(X as object);

export function markSplitPart<T>(X: T): T {
  if (typeof X === 'object' && X !== null) parts.add(X);
  return X;
}

/** Returns `derived`, which is marked if `source` is. */
export const keepSplitPart = <T>(source: unknown, derived: T): T =>
  isSplitPart(source) ? markSplitPart(derived) : derived;
