// Parses and validates the header of a safetensors file, and looks up tensors by name.
import { SystemError } from '../../base/errors.ts';

export type TensorValues = Float32Array | Int32Array | Uint8Array;

/** A tensor with its name. Text is stored as a tensor of bytes. `values` may be a view of shared memory. */
export type NamedTensor = {
  readonly name: string;
  readonly shape: readonly number[];
  readonly values: TensorValues;
};

/** Typed array classes, keyed by safetensors dtype. */
export const tensorTypes = { F32: Float32Array, I32: Int32Array, U8: Uint8Array } as const;
export type TensorType = keyof typeof tensorTypes;

type Sized = { readonly shape: readonly number[]; readonly type?: TensorType };

/** Number of rows of a tensor, and the bytes of one. */
export function tensorSize({ shape: [rows = 1, ...row], type = 'F32' }: Sized) {
  const rowBytes = row.reduce((all, size) => all * size, tensorTypes[type].BYTES_PER_ELEMENT);
  return { rows, rowBytes };
}

export function tensorBytes(tensor: Sized): number {
  const { rows, rowBytes } = tensorSize(tensor);
  return rows * rowBytes;
}

/** A tensor whose `count` values begin at byte `from` after the header. */
export type TensorEntry = Pick<NamedTensor, 'name' | 'shape'> & {
  readonly type: TensorType;
  readonly from: number;
  readonly count: number;
};

export function corruptFileError(path: string, rule: string): SystemError {
  const remedy = 'the file is corrupt or not a safetensors file: train and save the model again';
  return new SystemError('ERR_CHECKPOINT', `${path}: ${rule}; ${remedy}`);
}

type Entry = Readonly<Record<'dtype' | 'shape' | 'data_offsets', unknown>>;

const isCount = (value: unknown) => Number.isSafeInteger(value) && Number(value) >= 0;
const areCounts = (values: unknown): values is number[] =>
  Array.isArray(values) && values.every(isCount);
const isType = (name: unknown): name is TensorType => Object.hasOwn(tensorTypes, String(name));

function parseEntry(
  path: string,
  name: string,
  { entry, bytes }: { readonly entry: Entry | null; readonly bytes: number },
): TensorEntry {
  const { dtype: type, shape, data_offsets: offsets } = entry ?? {};
  if (isType(type) && areCounts(shape) && areCounts(offsets)) {
    const [from = 0, to = -1] = offsets;
    const count = shape.reduce((product, size) => product * size, 1);
    const size = count * tensorTypes[type].BYTES_PER_ELEMENT;
    if (to <= bytes && to - from === size) return { name, shape, type, from, count };
  }
  const rule = `tensor "${name}" must be F32, I32 or U8, with data_offsets for its shape`;
  throw corruptFileError(path, `${rule}, found ${JSON.stringify(entry)}`);
}

/** Parses the tensor entries of a header. `bytes`: size of the data after the header. @throws ERR_CHECKPOINT */
export function readHeader(path: string, text: string, bytes: number): readonly TensorEntry[] {
  let header: Record<string, Entry> | null = null;
  try {
    header = JSON.parse(text) as Record<string, Entry> | null;
  } catch {
    // Reported below.
  }
  if (typeof header !== 'object' || header === null) {
    throw corruptFileError(path, 'the header is not a JSON object');
  }
  return Object.entries(header)
    .filter(([name]) => name !== '__metadata__')
    .map(([name, entry]) => parseEntry(path, name, { entry, bytes }));
}

/** Looks up tensors by name; a missing one is empty. With `size`, the length must be a nonzero multiple of it. */
export type Tensors = {
  floats(name: string, size?: number): Float32Array;
  integers(name: string, size?: number): Int32Array;
  bytes(name: string): Uint8Array;
};

/** @throws ERR_CHECKPOINT, from the returned functions, for a tensor of another size */
export function createTensorLookup(
  tensors: readonly Pick<NamedTensor, 'name' | 'values'>[],
): Tensors {
  const find =
    <T extends TensorValues>(Values: new (length: number) => T) =>
    (name: string, size?: number): T => {
      const stored = tensors.find((tensor) => tensor.name === name)?.values;
      const values = stored instanceof Values ? stored : new Values(0);
      if (size === undefined || (values.length > 0 && values.length % size === 0)) return values;
      const rule = `model.json and the weights are from different models: "${name}" has ${values.length} values`;
      throw new SystemError('ERR_CHECKPOINT', `${rule}, not ${size} or a multiple`);
    };
  return { floats: find(Float32Array), integers: find(Int32Array), bytes: find(Uint8Array) };
}
