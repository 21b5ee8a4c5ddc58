// Finds the margins of a rating matrix: a last column and a row that are named like totals, and add up.
import { sumBy } from '../../base/lists.ts';
import type { CellRows } from '../probe/cells.ts';
import { formatTidyNote } from './findings.ts';
import { createAdder, EVIDENCE_MIN } from './sums.ts';
import { isTotalName } from './total-names.ts';

/** True if the last cell of each row is the sum or the mean of the others. */
function hasTotalColumn(rows: CellRows, delimiter: string): boolean {
  const toColumn = (cells: readonly string[]) => cells.map((cell) => [cell]);
  const adder = createAdder(toColumn(rows.flat()), delimiter);
  const evidence = rows.map((row) => {
    const tally = adder.create();
    for (const cells of toColumn(row.slice(0, -1))) adder.add(tally, adder.parse(cells));
    return row.at(-1) === '' ? 0 : adder.weigh(row.slice(-1), tally);
  });
  // In the row of means, the corner is not the mean of the row.
  return evidence.filter((points) => points < 0).length <= 1 && sumBy(evidence) >= EVIDENCE_MIN;
}

/** `sample`: the ratings of the first rows. `lastName`: the name of the last column. */
export function createMarginFilter(sample: CellRows, lastName: string, delimiter: string) {
  const hasColumn = isTotalName(lastName) && hasTotalColumn(sample, delimiter);
  const dropped = new Set(hasColumn ? [`the column "${lastName}"`] : []);
  const adder = createAdder(sample, delimiter);
  const tally = adder.create();
  return {
    hasColumn,
    /** Call it with every row, in order. */
    isTotalRow(id: string, ratings: readonly string[]): boolean {
      const isTotal = isTotalName(id) && adder.weigh(ratings, tally) >= EVIDENCE_MIN;
      if (isTotal) dropped.add(`the row "${id}"`);
      else adder.add(tally, adder.parse(ratings));
      return isTotal;
    },
    listNotes: () =>
      dropped.size === 0 ? [] : [formatTidyNote(`dropped totals: ${[...dropped].join(' and ')}`)],
  };
}
