// Concatenates typed arrays.

export function concatArrays<
  T extends Uint8Array | Int32Array | Uint32Array | Float32Array | Float64Array,
>(parts: readonly T[], Kind: new (length: number) => T): T {
  const all = new Kind(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
