// Helpers for float32 values.

/** The largest finite f32. */
export const f32Max = 3.4028234663852886e38;

/** Indices of the `count` largest values above 0, the largest first. Ties keep their order. */
export function largestIndices(values: Float32Array, count: number): readonly number[] {
  const found: number[] = [];
  values.forEach((value, index) => {
    if (value <= 0 || (found.length === count && value <= values[found[count - 1]!]!)) return;
    let place = found.length;
    while (place > 0 && values[found[place - 1]!]! < value) place -= 1;
    found.splice(place, 0, index);
    found.length = Math.min(found.length, count);
  });
  return found;
}
