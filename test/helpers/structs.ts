// The structs of kernels in tests.
import { viewStruct, type FieldValues, type Struct } from '../../src/engine/memory/struct.ts';

/** The bytes of a struct with these values, and zeros in its other fields. */
export function packStruct<S extends Struct>(struct: S, values: FieldValues<S>): Uint8Array {
  const buffer = new ArrayBuffer(8 * Math.ceil(struct.bytes / 8));
  const views = {
    u8: new Uint8Array(buffer),
    i32: new Int32Array(buffer),
    u32: new Uint32Array(buffer),
    f32: new Float32Array(buffer),
    f64: new Float64Array(buffer),
  };
  viewStruct(views, struct, 0).set(values);
  return views.u8.subarray(0, struct.bytes);
}
