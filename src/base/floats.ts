// Helpers for float32 values.

/** The largest finite f32. */
export const f32Max = 3.4028234663852886e38;

/** Indices of the `count` largest values above 0, the largest first. Ties keep their order. */
export function largestIndices(values: Float32Array, count: number): readonly number[] {
  const indices: number[] = [];
  values.forEach((value, index) => {
    if (value <= 0 || (indices.length === count && value <= values[indices[count - 1]!]!)) return;
    let position = indices.length;
    while (position > 0 && values[indices[position - 1]!]! < value) position -= 1;
    indices.splice(position, 0, index);
    indices.length = Math.min(indices.length, count);
  });
  return indices;
}
