// What a model does with its columns before it scores them, as far as several export formats need to know.
import { throwConfigError } from '../../base/errors.ts';
import type { ColumnOffset } from '../../engine/dataset/dataset.ts';
import type { Schema } from '../../engine/dataset/schema.ts';
import type { SharedFacts } from '../core/model/facts.ts';

/** The numbers that stand for a missing value in every column. */
export const listMissingCodes = (schema: Schema | undefined): readonly number[] =>
  [...new Set(schema?.missingValues?.map(Number))].filter(Number.isFinite);

/** The distance between neighbouring 32-bit floats near a number. */
export const measureSpacing = (near: number): number =>
  Number((2 ** (Math.floor(Math.log2(Math.abs(near))) - 23)).toPrecision(3));

/** @throws ERR_CONFIG for a format that rounds a column to float32 without subtracting its offset */
export function throwRoundedColumn(
  format: string,
  { columnNames }: SharedFacts,
  { column, offset }: ColumnOffset,
): never {
  const name = columnNames?.[column] === undefined ? column : `"${columnNames[column]}"`;
  const rule = `${format} would round the column ${name} to 32-bit floats, which are ${measureSpacing(offset)} apart near ${offset}`;
  throwConfigError(`${rule}: subtract a constant from the column, and train again`);
}
