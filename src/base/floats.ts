// Helpers for float32 values.

/** The largest finite f32. */
export const f32Max = 3.4028234663852886e38;

const bits = /* @__PURE__ */ new Int32Array(1);
const float = /* @__PURE__ */ (() => new Float32Array(bits.buffer))();

export function floatBits(x: number): number {
  float[0] = x;
  return bits[0]!;
}

/** The next f32 above x (`direction` = 1) or below x (`direction` = −1). */
export function nextFloat(x: number, direction: 1 | -1): number {
  float[0] = x;
  if (float[0] === 0) return direction * 2 ** -149;
  bits[0]! += x > 0 ? direction : -direction;
  return float[0];
}

/** The largest f32 that is not above x. */
export function floorToFloat(x: number): number {
  const nearest = Math.fround(x);
  return nearest > x ? nextFloat(nearest, -1) : nearest;
}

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
