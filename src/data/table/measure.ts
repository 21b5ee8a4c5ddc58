// Statistics of the numbers and dates in a table, for inspect. Cells are read as a training reads them.
import { parseFiles } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { codesOf } from './codes.ts';
import { cellDoubts, totals } from './doubts.ts';
import { planRows } from './load.ts';
import { textsFor } from './parts.ts';
import { placeOf, type NumberColumn } from './schema.ts';
import type { Examined } from './study.ts';
import type { TableOptions } from '../load/sample-options.ts';
import type { Probes } from '../probe/shapes.ts';

/** The numbers of a column: dates are days since 1970. */
export type Measured = {
  /** Rows of the table, without rows that sum up others, and the number of rows with a number in this column. */
  readonly rows: number;
  readonly cells: number;
  readonly mean: number;
  readonly least: number;
  readonly largest: number;
};

/** Measures the columns of numbers and dates, by their places in the file. Returns doubts about cells, too. */
export async function measure(
  session: Session,
  probes: Probes,
  { columns, judged, habits, noRows }: Examined,
  table: TableOptions = {},
): Promise<{
  readonly measured: ReadonlyMap<number, Measured>;
  readonly doubts: readonly string[];
}> {
  const features = columns.flatMap((column): NumberColumn[] => {
    const judgement = judged.get(column.at);
    if (judgement?.kind !== 'number' && judgement?.kind !== 'date') return [];
    const { kind, form } = judgement;
    return [{ kind, ...placeOf(column), to: 0, form }];
  });
  if (features.length === 0) return { measured: new Map(), doubts: [] };
  const placed = features.map((feature, to) => {
    return { feature: { ...feature, to }, field: feature.at };
  });
  const placing = {
    features: placed,
    label: undefined,
    id: -1,
    lexicons: new Map(),
    codes: codesOf(table.missingValues),
    texts: textsFor({ features: placed, label: undefined }, columns),
    noRows,
  };
  const schema = {
    named: true,
    fields: columns.length,
    features,
    leftOut: [],
    label: null,
    ...habits,
  };
  const layout = {
    columns: features.length,
    sparse: false,
    stride: Math.ceil(features.length / 4) * 4,
  };
  const { plans, records } = await planRows(
    session,
    probes,
    { placing, schema },
    { labels: 'none' },
    layout,
  );
  const parsed = await parseFiles(
    session,
    plans.map((plan) => ({ ...plan, measured: true as const })),
    'shared',
  );
  const sums = totals(parsed, records);
  const measured = new Map(
    features.map(({ at }) => {
      const [sum = 0, cells = 0, least = 0, largest = 0] = sums.numbers.subarray(4 * at);
      return [at, { rows: parsed.rows, cells, mean: sum / cells, least, largest }];
    }),
  );
  const read = { placing, sums, records: features.map(({ at }) => at) };
  return { measured, doubts: cellDoubts(read, {}) };
}
