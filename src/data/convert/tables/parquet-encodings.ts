// Rewrites the values of a Parquet page from a rare encoding to PLAIN, so that each type needs only one decoder.
// Also reports the encodings and codecs that we lack.
import type { ColumnChunk, ColumnMetaData, Encoding, SchemaElement } from 'hyparquet';
import { sumBy } from '../../../base/lists.ts';
import { unsupportedFeatureError } from '../errors.ts';
import { readDataPage } from './parquet-packages.ts';

/** The error for a valid file that needs `feature`. */
export const unsupportedParquetError = (feature: string): Error =>
  unsupportedFeatureError(
    `a Parquet file with ${feature}, which is not supported`,
    'write it again with the default settings of PyArrow, DuckDB or Spark',
  );

/** The error for a column chunk that we cannot read, if it is one. */
export function findUnsupported(chunk: ColumnChunk, name: string): Error | undefined {
  const refuse = (feature: string) => unsupportedParquetError(`${feature} in "${name}"`);
  if (chunk.crypto_metadata !== undefined) return refuse('encryption');
  // hyparquet has no names for values that are newer than it.
  const { codec = 'an unknown', encodings = [] } = chunk.meta_data as Partial<ColumnMetaData>;
  if (codec === 'LZO' || codec === 'an unknown') return refuse(`${codec} compression`);
  return encodings.every(Boolean) ? undefined : refuse('an unknown encoding');
}

function joinByteArrays(values: readonly Uint8Array[], prefixBytes: 0 | 4): Uint8Array {
  const bytes = Buffer.alloc(sumBy(values, ({ length }) => prefixBytes + length));
  let at = 0;
  for (const value of values) {
    if (prefixBytes > 0) at = bytes.writeUInt32LE(value.length, at);
    bytes.set(value, at);
    at += value.length;
  }
  return bytes;
}

function packBooleans(values: readonly boolean[]): Uint8Array {
  const bytes = new Uint8Array(Math.ceil(values.length / 8));
  for (let i = 0; i < values.length; i++) bytes[i >> 3]! |= Number(values[i]) << (i & 7);
  return bytes;
}

/** `count`: the number of all values in `bytes`. */
export function convertToPlain(
  bytes: Uint8Array,
  { element, encoding, count }: { element: SchemaElement; encoding: Encoding; count: number },
): Uint8Array {
  if (encoding === 'PLAIN' || count === 0) return bytes;
  type Arguments = Parameters<typeof readDataPage>;
  const header = { encoding, num_values: count } as Arguments[1];
  // With an empty path, hyparquet expects no levels.
  const column = { type: element.type, element, schemaPath: [] as unknown[] } as Arguments[2];
  // A copy, because hyparquet checks the bounds of a damaged page only against its buffer.
  const values = readDataPage(new Uint8Array(bytes), header, column).dataPage;
  if (ArrayBuffer.isView(values))
    return new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
  if (element.type === 'BOOLEAN') return packBooleans(values as boolean[]);
  return joinByteArrays(values as Uint8Array[], element.type === 'BYTE_ARRAY' ? 4 : 0);
}
