// Finds the columns whose values are far from 0 compared with their spread, as the latitudes of one town are. Such a
// column is almost parallel to the intercept, so their steps undo each other. A few rows are enough to find it.
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { visitSample, type SampledRow } from '../../core/visit-sample.ts';
import { computeMoments } from '../../core/parallel/moments.ts';

const sampleRows = 32;
/** The range of that many normal values, in standard deviations. */
const deviationsPerRange = 4;

type ColumnRange = readonly [column: number, min: number, max: number];

/** Widens the ranges by a row's values. `ranges` are sorted by column; undefined before the first row. */
function addRow(ranges: readonly ColumnRange[] | undefined, row: SampledRow): ColumnRange[] {
  const { cells, columns, from, count, scale } = row;
  const columnAt = (i: number) => (columns === undefined ? i : columns[from + i]!);
  if (ranges === undefined) {
    return Array.from({ length: count }, (_, i) => {
      const x = cells[from + i]! * scale;
      return [columnAt(i), x, x];
    });
  }
  let i = 0;
  return ranges.map(([column, min, max]) => {
    while (i < count && columnAt(i) < column) i += 1;
    const x = i < count && columnAt(i) === column ? cells[from + i]! * scale : 0;
    return [column, Math.min(min, x), Math.max(max, x)];
  });
}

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
  // More rows never make a column far, so the others are dropped at once.
  const isFar = ([, min, max]: ColumnRange) =>
    Math.abs(min + max) / 2 > (distance * (max - min)) / deviationsPerRange;
  const hosts = await collective(session.world, 'far columns', async (comm) => {
    let ranges: ColumnRange[] | undefined;
    await visitSample(session, data, Math.ceil(data.rows / sampleRows), (row) => {
      ranges = addRow(ranges, row).filter(isFar);
    });
    return comm.allGather(ranges ?? null);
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
