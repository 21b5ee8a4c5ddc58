// Finds the rows of a table that are totals, subtotals or means of other rows. A word such as "Total" only makes a row
// a candidate: its numbers must add up (sums.ts).
//
//   north,tea,12
//   north,cake,9
//   north total,,21      the run of rows above it, or all rows of that name
//   Total,,21            all rows
import { limits } from '../../base/limits.ts';
import { groupBy, maxBy, sumBy, upTo } from '../../base/lists.ts';
import { isText, type CellRows } from '../probe/cells.ts';
import { createAdder, EVIDENCE_MIN, type Adder, type Tally } from './sums.ts';
import { findTotalLabel, type TotalLabel } from './total-names.ts';

/** `isStatistic`: the row may be a count or a maximum below the table, which a total does not include. */
export type TableRow = { readonly cells: readonly string[]; readonly isStatistic?: boolean };

/** `evidence`: see `Adder.weigh`. */
type Candidate<Row> = TotalLabel & { readonly row: Row; readonly evidence: number };

/** Number of leading columns whose runs of equal values may have subtotals. */
const GROUP_COLUMNS = 4;
/** A table has many runs of rows, but one whole: a match with the whole is that much stronger evidence. */
const WHOLE_FACTOR = 2;

/** Tallies the groups that a subtotal may refer to. */
function createGroups(adder: Adder, sample: CellRows) {
  const labels = sample.flatMap((cells) => findTotalLabel(cells) ?? []);
  const named = new Map(
    labels.flatMap(({ column, group }) => (group ? [[column, new Map<string, Tally>()]] : [])),
  );
  const groupColumns = maxBy(
    labels,
    ({ column, group }) => (group === undefined ? 0 : column + 1),
    0,
  );
  const runs = upTo(Math.min(groupColumns, GROUP_COLUMNS)).map(() => ({
    name: '',
    tally: adder.create(),
  }));
  const block = adder.create();
  return {
    add(cells: readonly string[], values: readonly number[]) {
      adder.add(block, values);
      for (const [column, run] of runs.entries()) {
        const name = cells[column] || run.name;
        if (name !== run.name) run.tally.fill(0);
        run.name = name;
        adder.add(run.tally, values);
      }
      for (const [column, tallies] of named) {
        const name = cells[column] ?? '';
        if (!tallies.has(name) && tallies.size * block.length < limits.totalsMax)
          tallies.set(name, adder.create());
        if (tallies.has(name)) adder.add(tallies.get(name)!, values);
      }
    },
    /** Compares a row with the rows since the last candidate, and with the runs that end above it. */
    closeBlock(cells: readonly string[], label: TotalLabel) {
      const tallies = [block, ...runs.slice(0, label.column + 1).map(({ tally }) => tally)];
      // "Average" is also a grade, so it must be the mean of the whole table.
      const evidence = label.isMean ? -1 : maxBy(tallies, (tally) => adder.weigh(cells, tally));
      block.fill(0);
      return evidence;
    },
    find: ({ column, group }: TotalLabel) => (group ? named.get(column)?.get(group) : undefined),
  };
}

/**
 * A label marks totals only if all its rows add up. The subtotals of a column share their evidence, so that a group of
 * one row has one, too. A plain "Total" that recurs is a category, as in male, female, total.
 */
function selectProven<Row extends TableRow>(
  candidates: readonly Candidate<Row>[],
  adder: Adder,
): Row[] {
  const pools = groupBy(candidates, ({ column, group }) => `${column} ${group === undefined}`);
  return [...pools.values()].flatMap((pool) => {
    const labels = [...groupBy(pool, ({ text }) => text).values()];
    const proven = labels
      .filter((rows) => rows.length === 1 || rows[0]!.group !== undefined)
      .filter((rows) => rows.every(({ evidence }) => evidence >= 0));
    // Rows with the same numbers count once, as for a bundle that costs the sum of two other products.
    const distinct = new Map(
      proven.flat().map(({ row, evidence }) => [adder.parse(row.cells).join(), evidence]),
    );
    // Among many labels, some match by chance.
    const needed = EVIDENCE_MIN * Math.max(1, labels.length - proven.length);
    return sumBy([...distinct.values()]) >= needed ? proven.flat().map(({ row }) => row) : [];
  });
}

/** True if no other row has the texts of the sample's last row, apart from a word for totals. */
function hasNewTexts(sample: CellRows): boolean {
  const [above, last = []] = [sample.slice(0, -1), sample.at(-1)];
  const isKnown = (cell: string, at: number) => above.some((row) => row[at] === cell);
  const { column } = findTotalLabel(last) ?? {};
  return !last.some((cell, at) => at !== column && isText(cell) && isKnown(cell, at));
}

/** Reads `rows` once. `sample`: the first and the last of them. */
export function findTotals<Row extends TableRow>(
  rows: Iterable<Row>,
  sample: CellRows,
  delimiter = ',',
): ReadonlySet<Row> {
  const adder = createAdder(sample, delimiter);
  const groups = createGroups(adder, sample);
  // `above` includes the candidates, since they may be data.
  const [unlabeled, above] = [adder.create(), adder.create()];
  const candidates: Candidate<Row>[] = [];
  let last: { readonly row: Row; readonly values: readonly number[] } | undefined;
  for (const row of rows) {
    if (last !== undefined) adder.add(above, last.values);
    const { cells } = row;
    const [label, values] = [findTotalLabel(cells), adder.parse(cells)];
    last = { row, values };
    if (label !== undefined) {
      if (candidates.length * cells.length >= limits.totalsMax) continue;
      const whole = adder.weigh(cells, above, label.isMean) * (label.group ? 1 : WHOLE_FACTOR);
      candidates.push({
        ...label,
        row,
        evidence: Math.max(whole, groups.closeBlock(cells, label)),
      });
    } else if (row.isStatistic !== true) {
      adder.add(unlabeled, values);
      groups.add(cells, values);
    }
  }
  const weighed = candidates.map((candidate) => {
    const { row, isMean, evidence } = candidate;
    const group = groups.find(candidate);
    const tally = candidate.group ? group : unlabeled;
    const late = tally ? adder.weigh(row.cells, tally, isMean) * (group ? 1 : WHOLE_FACTOR) : -1;
    // A row with further texts, such as an id, looks like data: it is no mean, and a sum needs twice the evidence.
    const hasTexts = row.cells.some((cell, at) => at !== candidate.column && isText(cell));
    if (hasTexts && isMean) return { ...candidate, evidence: -1 };
    return { ...candidate, evidence: Math.max(evidence, late) / (hasTexts ? 2 : 1) };
  });
  const totals = new Set(selectProven(weighed, adder));
  if (last && adder.isExactSum(last.row.cells, above) && hasNewTexts(sample)) totals.add(last.row);
  return totals;
}

/** The rows of a table in memory, without its totals. */
export function dropTotalRows(lines: CellRows): CellRows {
  const rows = lines.map((cells) => ({ cells }));
  const totals = findTotals(rows, lines);
  return rows.filter((row) => !totals.has(row)).map(({ cells }) => cells);
}
