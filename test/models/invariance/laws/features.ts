// The features that meet in a draw, and the table that has them. Columns and changes are those of the quality sweep.
import { changes as sweepChanges, type Change } from '../../../../bench/quality/changes.ts';
import type { Random } from '../../../../bench/quality/random.ts';
import { createNumber, createRowDrawer, extras } from '../../../../bench/quality/synthetic.ts';
import {
  labelColumn,
  listNumeric,
  mapNumbers,
  mapRows,
  type Cell,
  type Table,
} from '../../../../bench/quality/table.ts';
import { minBy, upTo } from '../../../../src/base/lists.ts';
import type { Options, Subject } from './exports.ts';

export const addColumn = (table: Table, name: string, draw: () => Cell): Table => ({
  ...mapRows(table, (row) => ({ ...row, [name]: draw() })),
  columns: [...table.columns, { name, kind: 'number' }],
});

const { imbalance: _, 'pure noise': _noise, ...sharedChanges } = sweepChanges;

const changes: Readonly<Record<string, Change>> = {
  counts: (table) => mapNumbers(table, listNumeric(table), (x) => Math.round(200 * 1.6 ** x)),
  ...sharedChanges,
  'constant column': (table) => addColumn(table, 'version', () => 0.7),
  'almost constant column': (table, random) =>
    addColumn(table, 'fee', () => (random.chance(0.03) ? 0.5 : 0.3)),
  // Bursts of events a few seconds apart, over a month.
  'event times': (table, random) =>
    addColumn(table, 'at', () => 65_003 * random.below(40) + 4 * random.below(8) + 0.5),
};

const isSupervised = ({ role }: Subject) => role === 'classifier' || role === 'regressor';
export const hasClasses = ({ role }: Subject) => role === 'classifier' || role === 'projection';
export const takesTable = ({ role }: Subject) => role !== 'texts' && role !== 'ratings';
export const takesWeights = (subject: Subject) =>
  subject.model === 'ensemble' || subject.accepts({ sampleWeight: 'w' });
/** The scalers and `PolynomialFeatures` take only numbers. */
const encodesColumns = (subject: Subject) =>
  takesTable(subject) && subject.model !== '' && subject.model !== 'cnn';

/** Each feature, with the estimators that it suits. */
export const features: Readonly<Record<string, (subject: Subject) => boolean>> = {
  ...Object.fromEntries(Object.keys(changes).map((name) => [name, takesTable])),
  ...Object.fromEntries(Object.keys(extras).map((name) => [name, encodesColumns])),
  'missing values': encodesColumns,
  'numbers as strings': encodesColumns,
  'label unit': ({ role }) => role === 'regressor' || role === 'ratings',
  weights: takesWeights,
  'three classes': (subject) => hasClasses(subject) && subject.model !== 'logistic',
  'rare class': hasClasses,
  'integer classes': hasClasses,
  matrix: (subject) => takesTable(subject) && subject.role !== 'ranker',
  // Standardized columns are no counts.
  pipeline: (subject) => isSupervised(subject) && subject.name !== 'MultinomialNB',
  'default sizes': ({ model }) => !['auto', 'cnn', 'lda', 'dml', 'sparse-coding'].includes(model),
  option: () => true,
  'second option': () => true,
};

/** A matrix and a scaler have only numbers. */
const needNumbers = ['matrix', 'pipeline'];
const haveOthers = [...Object.keys(extras), 'numbers as strings', 'missing values'];

export const areCompatible = (names: readonly string[]): boolean =>
  !(
    names.some((one) => needNumbers.includes(one)) && names.some((one) => haveOthers.includes(one))
  );

/** Turns the scores in the label column into classes, grades or positive numbers. */
function assignLabels(table: Table, subject: Subject, has: readonly string[], random: Random) {
  const scores = table.train.map((row) => Number(row[labelColumn])).sort((a, b) => a - b);
  const relabel = (label: (score: number) => Cell) => mapNumbers(table, [labelColumn], label);
  if (subject.role === 'ranker')
    return relabel((score) => Math.max(0, Math.min(4, Math.round(2 + score))));
  if (!hasClasses(subject)) return relabel((score) => 8 + score);
  const rareRows = Math.max(random.pick([2, 3, 5, 10]), Math.round(0.004 * scores.length));
  const cuts = [
    ...(has.includes('three classes') ? [scores[Math.floor(scores.length / 4)]!] : []),
    scores.at(has.includes('rare class') ? -rareRows : Math.floor(0.6 * scores.length)),
  ];
  return relabel((score) => {
    const index = cuts.filter((cut) => score >= cut).length;
    return has.includes('integer classes') ? index : `class ${'abc'[index]}`;
  });
}

export const needsCounts = ({ name, model }: Subject, options: Options = {}) =>
  model === 'nmf' ||
  (model === 'sparse-coding' && options['nonNegative'] === true) ||
  name === 'MultinomialNB';

function shiftToZero(table: Table): Table {
  const [names, rows] = [listNumeric(table), [...table.train, ...table.more, ...table.test]];
  const lows = names.map((name) => minBy(rows, (row) => Math.min(0, Number(row[name]))));
  return mapNumbers(table, names, (x, i) => x - lows[i]!);
}

export type Sizes = { readonly train: number; readonly test: number };

/** `more` has as many rows as `train`. The label follows the column `x0` and the extra columns most. */
export function drawTable(
  { subject, has, options }: { subject: Subject; has: readonly string[]; options: Options },
  sizes: Sizes,
  random: Random,
) {
  const required = { texts: ['text'], ratings: ['integer ids'] }[subject.role as string] ?? [];
  const kinds = Object.keys(extras).filter((kind) => [...has, ...required].includes(kind));
  const others = kinds.flatMap((kind) => extras[kind]!(random));
  const numbers = upTo(4).map((i) => createNumber(random, `x${i}`, i !== 1));
  const sources = [...others, ...numbers];
  const noise = random.logUniform(0.01, 0.5);
  const weights = [...others.map(() => 1 / Math.sqrt(others.length)), 1, 0.4, -0.3];
  const drawRows = createRowDrawer(sources, weights, (score) => score + noise * random.normal());
  const scored = {
    columns: sources.map(({ name, kind }) => ({ name, kind })),
    train: drawRows(sizes.train),
    more: drawRows(sizes.train),
    test: drawRows(sizes.test),
    traits: has,
  };
  let table = assignLabels(scored, subject, has, random);
  for (const [name, change] of Object.entries(changes)) {
    if (has.includes(name)) table = change(table, random, 'numbers') ?? table;
  }
  return needsCounts(subject, options) ? shiftToZero(table) : table;
}
