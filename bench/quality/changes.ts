// Changes that are drawn for synthetic and public tables alike. They apply to training and test rows in the same way.
import { countOccurrences, maxBy, sumBy } from '../../src/base/lists.ts';
import type { Random } from './random.ts';
import {
  labelColumn,
  listNumeric,
  mapNumbers,
  mapRows,
  weightColumn,
  type Row,
  type Table,
  type Target,
} from './table.ts';

/** Returns undefined if the change does not apply to the table. */
export type Change = (table: Table, random: Random, target: Target) => Table | undefined;

function measureDeviations(table: Table, names: readonly string[]): number[] {
  return names.map((name) => {
    const values = table.train.flatMap((row) => (row[name] === null ? [] : [Number(row[name])]));
    const mean = sumBy(values) / values.length;
    return Math.sqrt(sumBy(values, (x) => (x - mean) ** 2) / values.length) || 1;
  });
}

/** A change of the numbers in the first few numeric columns, given each one's standard deviation. */
const changeSome =
  (change: (value: number, deviation: number, random: Random) => number | null): Change =>
  (table, random) => {
    const names = listNumeric(table).slice(0, 1 + random.below(4));
    const deviations = measureDeviations(table, names);
    return mapNumbers(table, names, (value, i) => change(value, deviations[i]!, random));
  };

export const changes: Readonly<Record<string, Change>> = {
  'long tails': changeSome((x, deviation) => Math.exp(Math.min(1.5 * (x / deviation), 40) - 1)),
  outliers: changeSome((x, deviation, random) => x + (random.chance(0.01) ? 50 * deviation : 0)),
  'missing values': changeSome((x, _, random) => (random.chance(0.15) ? null : x)),
  collinear(table) {
    const [name] = listNumeric(table);
    if (name === undefined) return undefined;
    const copy = (row: Row) => (row[name] === null ? null : 1.8 * Number(row[name]) + 273.15);
    const columns = [...table.columns, { name: 'converted', kind: 'number' } as const];
    return { ...mapRows(table, (row) => ({ converted: copy(row), ...row })), columns };
  },
  offsets: changeSome((x, deviation) => x + 1e4 * deviation),
  units(table, random) {
    const units = listNumeric(table).map(() => random.logUniform(1e-3, 1e6));
    return mapNumbers(table, listNumeric(table), (x, i) => x * units[i]!);
  },
  'label unit'(table, random, target) {
    const unit = random.logUniform(1e-3, 1e6);
    return target === 'classes' ? undefined : mapNumbers(table, [labelColumn], (y) => y * unit);
  },
  'pure noise'(table, random) {
    const labels = [...table.train, ...table.test].map((row) => row[labelColumn]!);
    return mapRows(table, (row) => ({ ...row, [labelColumn]: random.pick(labels) }));
  },
  imbalance(table, random, target) {
    const counts = countOccurrences(table.train.map((row) => row[labelColumn]));
    const largest = maxBy([...counts.values()], Number);
    if (target !== 'classes' || table.train.length - largest < 150) return undefined;
    const [majority] = [...counts].find(([, count]) => count === largest)!;
    const thin = (rows: readonly Row[]) =>
      rows.filter((row) => row[labelColumn] === majority || random.chance(0.1));
    return { ...table, train: thin(table.train), more: thin(table.more), test: thin(table.test) };
  },
  // They are independent of the rows, so weighted and unweighted scores estimate the same.
  weights: (table, random) =>
    mapRows(table, (row) => ({ [weightColumn]: 1 + random.below(5), ...row })),
};

/** The probability of each change. */
const changeChance = 0.15;

export function drawChanges(table: Table, random: Random, target: Target): Table {
  let changed = table;
  for (const [trait, change] of Object.entries(changes)) {
    const next = random.chance(changeChance) ? change(changed, random, target) : undefined;
    if (next !== undefined) changed = { ...next, traits: [...next.traits, trait] };
  }
  return changed;
}
