// Reports the encodings, codecs and other features of Parquet that we lack.
import type { ColumnChunk, ColumnMetaData } from 'hyparquet';
import { unsupportedFeatureError } from '../errors.ts';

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
