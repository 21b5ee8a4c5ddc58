// Finds the columns whose values are far from 0 compared with their spread, as the latitudes of one town are. Such a
// column is almost parallel to the intercept, so their steps undo each other. A few rows are enough to find it.
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { visitSample, type SampledRow } from '../../core/holdout/visit-sample.ts';
import { computeMoments } from '../../core/parallel/moments.ts';

const sampleRows = 32;
/** The range of that many normal values, in standard deviations. */
const deviationsPerRange = 4;

type ColumnRange = readonly [column: number, min: number, max: number];

const isFarRange = (min: number, max: number, distance: number) =>
  Math.abs(min + max) / 2 > (distance * (max - min)) / deviationsPerRange;

/**
 * Widens the ranges by a row's values, in place. More rows never make a column far, so only the far ones are returned.
 * `ranges`: consecutive `ColumnRange`s, sorted by column; undefined before the first row.
 */
function addRow(ranges: Float64Array | undefined, row: SampledRow, distance: number): Float64Array {
  const { cells, columns, from, count, scale } = row;
  const far = ranges ?? new Float64Array(3 * count);
  let length = 0;
  for (let at = 0, i = 0; at < far.length; at += 3) {
    const column = ranges?.[at] ?? columns?.[from + at / 3] ?? at / 3;
    if (columns === undefined) i = column;
    else while (i < count && columns[from + i]! < column) i += 1;
    const x = i < count && (columns?.[from + i] ?? i) === column ? cells[from + i]! * scale : 0;
    const min = Math.min(ranges?.[at + 1] ?? x, x);
    const max = Math.max(ranges?.[at + 2] ?? x, x);
    if (!isFarRange(min, max, distance)) continue;
    far[length++] = column;
    far[length++] = min;
    far[length++] = max;
  }
  return far.subarray(0, length);
}

const listRanges = (ranges: Float64Array): ColumnRange[] =>
  Array.from({ length: ranges.length / 3 }, (_, i) => [
    ranges[3 * i]!,
    ranges[3 * i + 1]!,
    ranges[3 * i + 2]!,
  ]);

/** The ranges of the columns that two hosts have both found. */
function mergeRanges(left: readonly ColumnRange[], right: readonly ColumnRange[]): ColumnRange[] {
  const byColumn = new Map(right.map((range) => [range[0], range]));
  return left.flatMap(([column, min, max]) => {
    const range = byColumn.get(column);
    return range ? [[column, Math.min(min, range[1]), Math.max(max, range[2])] as const] : [];
  });
}

/**
 * The centre of each column that is more than about `distance` standard deviations from 0; the same on every host.
 * `constants`: also of columns that do not vary in the sample.
 */
export async function findFarColumns(
  session: Session,
  data: Samples,
  { distance, constants }: { readonly distance: number; readonly constants: boolean },
): Promise<ReadonlyMap<number, number>> {
  const isFar = ([, min, max]: ColumnRange) => isFarRange(min, max, distance);
  const hosts = await collective(session.world, 'far columns', async (comm) => {
    let ranges: Float64Array | undefined;
    await visitSample(session, data, Math.ceil(data.rows / sampleRows), (row) => {
      ranges = addRow(ranges, row, distance);
    });
    return comm.allGather(ranges ? listRanges(ranges) : null);
  });
  const [first = [], ...others] = hosts.filter((ranges) => ranges !== null);
  let far = others.reduce(mergeRanges, first).filter(isFar);
  if (!constants) far = far.filter(([, min, max]) => min < max);
  if (data.storage === 'csr' && far.length > 0) {
    // An entry that a sparse row lacks cannot be shifted.
    const { weights: _, ...unweighted } = data;
    const moments = await computeMoments(session, unweighted);
    far = far.filter(([column]) => moments.count(column) === data.rows);
  }
  return new Map(far.map(([column, min, max]) => [column, Math.fround((min + max) / 2)]));
}
