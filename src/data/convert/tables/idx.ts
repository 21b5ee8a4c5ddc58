// Converts a NumPy array of images, or of their labels, to an idx file. Unsigned bytes stay bytes; all other numbers
// become f32, or f64 if they are labels with more digits.
import { isUint8Array } from '../../../base/built-ins.ts';
import type { OutputWriter } from '../output.ts';
import { unsupportedFormatError } from '../errors.ts';
import { countElements, type NumpyArray, type ArrayBytes } from './npy.ts';

const [BYTES, FLOATS, DOUBLES] = [8, 13, 14];
const BLOCK_VALUES = 1 << 18;
/**
 * Maximum number of channels. An image is channels-first, as in PyTorch, if its first dimension is at most this and its
 * last is larger.
 */
const CHANNELS_MAX = 4;

/** True if the array has one number for each row, as labels do. */
const isVector = ({ shape }: NumpyArray) =>
  shape.length === 1 || (shape.length === 2 && shape[1] === 1);

/** Yields the values in blocks of whole rows. */
function* readBlocks(path: string, array: NumpyArray, bytes: ArrayBytes, width: number) {
  const Floats = isVector(array) ? Float64Array : Float32Array;
  const rows = Math.max(1, Math.floor(BLOCK_VALUES / width));
  const [count = 0] = array.shape;
  const { raw } = array;
  if (raw !== undefined) {
    const size = raw.floats ? 4 : 1;
    for (let first = 0; first < count; first += rows) {
      const values = Math.min(rows, count - first) * width;
      const block = Uint8Array.from(bytes.read(raw.at + first * width * size, values * size));
      yield raw.floats ? new Float32Array(block.buffer) : block;
    }
    return;
  }
  let values: number[] = [];
  for (const row of array.rows()) {
    for (const cell of row) {
      const value = typeof cell === 'bigint' || typeof cell === 'boolean' ? Number(cell) : cell;
      if (typeof value !== 'number') {
        const remedy =
          'encode them as integers, in Python: numpy.unique(y, return_inverse=True)[1]';
        throw unsupportedFormatError(path, {
          description: 'an array of strings or dates next to a numeric one',
          remedy,
        });
      }
      values.push(value);
    }
    if (values.length < BLOCK_VALUES) continue;
    yield Floats.from(values);
    values = [];
  }
  yield Floats.from(values);
}

/** The permutation from channels-first to channels-last: the source index of each output value. */
function createChannelsLastOrder([
  channels = 1,
  height = 1,
  width = 1,
]: readonly number[]): Int32Array {
  return Int32Array.from({ length: channels * height * width }, (_, i) => {
    return (i % channels) * height * width + Math.floor(i / channels);
  });
}

function permute<T extends Uint8Array | Float32Array | Float64Array>(
  values: T,
  order: Int32Array,
): T {
  const all = values.slice() as T;
  for (let row = 0; row < values.length; row += order.length) {
    for (let i = 0; i < order.length; i++) all[row + i] = values[row + order[i]!]!;
  }
  return all;
}

export function writeIdx(
  output: OutputWriter,
  path: string,
  array: NumpyArray,
  bytes: ArrayBytes,
): void {
  const [count = 0, ...inner] = array.shape;
  const width = countElements(inner);
  const [channels = 0, height = 0, columns = 0] = inner;
  const isChannelsFirst = inner.length === 3 && channels <= CHANNELS_MAX && columns > CHANNELS_MAX;
  // A column vector of labels becomes one-dimensional.
  const shape = isChannelsFirst ? [height, columns, channels] : isVector(array) ? [] : inner;
  const head = Buffer.alloc(8 + 4 * shape.length);
  const areDoubles = isVector(array) && array.raw === undefined;
  head.set([
    0,
    0,
    areDoubles ? DOUBLES : array.raw?.floats === false ? BYTES : FLOATS,
    1 + shape.length,
  ]);
  [count, ...shape].forEach((size, i) => head.writeUInt32BE(size, 4 + 4 * i));
  output.write(head);
  const order = isChannelsFirst && channels > 1 ? createChannelsLastOrder(inner) : undefined;
  let row = 0;
  for (const block of readBlocks(path, array, bytes, width)) {
    const values = order === undefined ? block : permute(block, order);
    if (isUint8Array(values)) output.write(values);
    else {
      const invalid = values.findIndex((value) => !Number.isFinite(Math.fround(value)));
      if (invalid >= 0) {
        const description = `an array with ${values[invalid]} in row ${row + Math.floor(invalid / width)}`;
        throw unsupportedFormatError(path, {
          description,
          remedy: 'impute the missing values, in Python: numpy.nan_to_num(X)',
        });
      }
      const cells = Buffer.from(values.buffer);
      output.write(areDoubles ? cells.swap64() : cells.swap32());
    }
    row += values.length / width;
  }
}
