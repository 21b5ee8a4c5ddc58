// Column offsets (../offsets/fit.ts) and the formats whose readers subtract none: Matrix Market, idx and images.
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { upTo } from '../../base/lists.ts';
import { describeLostDigits, fitOffset, losesDigits, sampleColumn } from '../offsets/fit.ts';
import { getThresholds } from '../cells/thresholds.ts';
import { listOffsets } from '../offsets/saved.ts';
import type { Probe } from '../probe/shapes.ts';
import type { SamplesOptions } from './sample-options.ts';

export const subtractsOffsets = ({ format }: Probe): boolean =>
  format === 'csv' || format === 'libsvm';

/** @throws ERR_DATA if the model has offsets or thresholds, and this file's reader cannot apply them */
export function checkOffsetFormat(probe: Probe, { like }: SamplesOptions): void {
  const { path, format } = probe;
  const schema = like?.schema;
  const isRounded = schema?.features.some((feature) => getThresholds(feature)?.length);
  if (
    format === 'mtx'
      ? (schema?.absentIsMissing ?? isRounded)
      : isRounded && !subtractsOffsets(probe)
  ) {
    const rule = `${path}: this imported model cannot read ${format} as its library does`;
    throw new SystemError('ERR_DATA', `${rule}: write the rows as CSV or libsvm`);
  }
  const [first] = like === undefined ? [] : listOffsets(like);
  if (first === undefined || subtractsOffsets(probe)) return;
  const rule = `${path}: the model has a column near ${first.offset}, which needs more than 32 bits`;
  throw new SystemError('ERR_DATA', `${rule}; found ${format}: write the rows as CSV or libsvm`);
}

/** From this size on, a column that is constant as float32 has probably lost its variation. */
const COARSE = 2 ** 24;

/** Warns of the columns that are far from zero, judging by the rounded values of the first block. */
export function findLostDigits(
  { i32, f32 }: Arena,
  { blocks: [block], storage, stride, columns, columnNames, base, spill }: Samples,
  path: string,
  reason = 'only tables and libsvm are read with an offset',
): readonly string[] {
  if (block === undefined || block.rows === 0 || storage === 'u8' || spill) return [];
  const { rows, x, rowStart, index, value } = block;
  const rowOffset = (row: number) => i32[rowStart / 4 + row]!;
  const listColumns = (row: number) =>
    i32.subarray(index / 4 + rowOffset(row), index / 4 + rowOffset(row + 1));
  const readCell = (row: number, column: number) => {
    if (storage === 'f32') return f32[x / 4 + row * stride + column]!;
    const entry = listColumns(row).indexOf(column);
    return entry < 0 ? 0 : f32[value / 4 + rowOffset(row) + entry]!;
  };
  const candidates = storage === 'f32' ? upTo(columns) : [...listColumns(0).subarray(0, 1000)];
  const rules = { needsOrigin: reason };
  return candidates.flatMap((column) => {
    const range = sampleColumn(rows, (row) => readCell(row, column), rules);
    if (range === undefined || !losesDigits(range)) return [];
    if (fitOffset(range, rules) === undefined && Math.abs(range.least) < COARSE) return [];
    const name = columnNames[column] ?? `column ${column + base}`;
    return [describeLostDigits(`${path}: ${name}`, range, reason)];
  });
}
