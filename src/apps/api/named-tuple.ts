// Results that scikit-learn returns as tuples.

/** Lets callers destructure the parts by name, or in order: `const [train, test] = …`. */
export function toNamedTuple<Tuple extends object>(
  parts: Omit<Tuple, keyof unknown[] | `${number}`>,
  unnamed: readonly unknown[] = [],
): Tuple {
  const list = [...Object.values<unknown>(parts), ...unnamed];
  list.forEach((value: unknown, index) => Object.defineProperty(parts, index, { value }));
  return Object.defineProperty(parts, Symbol.iterator, { value: () => list.values() }) as Tuple;
}
