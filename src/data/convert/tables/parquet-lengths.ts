// Checks that the parts of a Parquet page hold no more values than its header and its levels say. Without a checksum,
// that is the only sign of damage that shifts values to other rows. The decoders themselves notice too few values.
import type { SchemaElement } from 'hyparquet';
import { readVarInt } from './parquet-packages.ts';
import { CUT_PAGE, toDataView } from './parquet-values.ts';

export const UNMATCHED_VALUES = 'the values of a page do not match their count';

const valueBytes = { BOOLEAN: 1 / 8, INT32: 4, INT64: 8, INT96: 12, FLOAT: 4, DOUBLE: 8 };

/** The size of a PLAIN value; undefined if each has its own. */
export function measureValue({ type, type_length = 0 }: SchemaElement): number | undefined {
  if (type === 'BYTE_ARRAY') return undefined;
  return type === 'FIXED_LEN_BYTE_ARRAY' ? type_length : valueBytes[type!];
}

/** @throws RangeError unless `bytes` end at `end`. Zeros may follow, as fastparquet writes them. */
export function assertEnd(bytes: Uint8Array, end: number): void {
  if (!(end >= 0 && end <= bytes.length)) throw new RangeError(CUT_PAGE);
  if (bytes.subarray(end).some(Boolean)) throw new RangeError(UNMATCHED_VALUES);
}

/** @throws RangeError unless `bytes` are `count` PLAIN values */
export function assertPlainCount(bytes: Uint8Array, element: SchemaElement, count: number): void {
  const size = measureValue(element);
  if (size !== undefined) return assertEnd(bytes, Math.ceil(count * size));
  const view = toDataView(bytes);
  let end = 0;
  for (let i = 0; i < count; i++) {
    if (end + 4 > bytes.length) throw new RangeError(CUT_PAGE);
    end += 4 + view.getUint32(end, true);
  }
  assertEnd(bytes, end);
}

/** @throws RangeError if runs of `width` bits have over `count` values. Only a bit-packed run may end with padding. */
export function assertRunCount(bytes: Uint8Array, width: number, count: number): void {
  const reader = { view: toDataView(bytes), offset: 0 };
  for (let left = count; reader.offset < bytes.length;) {
    const header = readVarInt(reader);
    const length = header >>> 1;
    const isPacked = (header & 1) === 1;
    if (length > 0 && (isPacked ? left <= 0 : left < length))
      throw new RangeError(UNMATCHED_VALUES);
    left -= isPacked ? 8 * length : length;
    reader.offset += isPacked ? length * width : (width + 7) >> 3;
    // Some writers leave out the padding of the last eight values.
    if (isPacked && reader.offset > bytes.length + width) throw new RangeError(CUT_PAGE);
  }
}

/** @throws RangeError if an entry continues a list that is null or empty. See `SchemaNode` for `itemLevels`. */
export function assertListItems(
  repetitions: Int32Array,
  definitions: Int32Array,
  itemLevels: readonly number[],
): void {
  for (let i = 1; i < repetitions.length; i++) {
    // DuckDB repeats a null array of fixed size for each of its items.
    if (definitions[i - 1] === definitions[i]) continue;
    if (Math.min(definitions[i - 1]!, definitions[i]!) < itemLevels[repetitions[i]!]!)
      throw new RangeError('an empty list has items');
  }
}
