// Infers classification or regression from the values and frequencies of numeric labels.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { inferLabelKind } from '../../src/models/core/prepare/label-shape.ts';
import { toLabelValues } from '../../src/models/core/prepare/label-values.ts';

type Rows = Readonly<Record<string, number>>;

const expandValues = (rows: Rows) =>
  Object.entries(rows)
    .map(([value, count]) => ({ value: Number(value), rows: count }))
    .sort((a, b) => a.value - b.value);
const inferKind = (rows: Rows) => inferLabelKind(expandValues(rows)).kind;

/** Rows of each of many drawn values. */
function drawn(count: number, draw: () => number): Rows {
  const rows: Record<string, number> = {};
  for (let i = 0; i < count; i++) {
    const value = String(draw());
    rows[value] = (rows[value] ?? 0) + 1;
  }
  return rows;
}

const prng = createPrng(5);
const next = () => prng.uniform();
const upTo = (end: number) => prng.below(end);
const around = (mean: number, spread: number) => {
  const sum = next() + next() + next() + next() + next() + next() - 3;
  return Math.round(mean + spread * Math.SQRT2 * sum);
};
/** Events of which `mean` are usual: Poisson's distribution. */
const counted = (mean: number) => {
  let [events, product] = [0, next()];
  for (const end = Math.exp(-mean); product > end; events++) product *= next();
  return events;
};

const classes: Readonly<Record<string, Rows>> = {
  'digits 0 to 9': drawn(1800, () => upTo(10)),
  'letters as 1 to 26, in few rows': drawn(260, () => 1 + upTo(26)),
  'stars 1 to 5': { 1: 5, 2: 12, 3: 40, 4: 90, 5: 130 },
  'two numbers': { '-1': 30, 1: 40 },
  'codes 10, 20, 30': { 10: 30, 20: 40, 30: 10 },
  'codes 1, 2, 4 in few rows': { 1: 4, 2: 3, 4: 3 },
  'class numbers with a gap': { 1: 70, 2: 76, 3: 17, 5: 13, 6: 9, 7: 29 },
  'rare classes among common ones': { 1: 45586, 2: 50, 3: 171, 4: 8903, 5: 3267, 6: 10, 7: 13 },
  'grades 3 to 8': { 3: 10, 4: 53, 5: 681, 6: 638, 7: 199, 8: 18 },
  'forty classes of very different sizes': drawn(4000, () => (upTo(40) * upTo(40) * 7) % 40),
  'postal codes': drawn(2000, () => 8001 + ((upTo(25) * 37) % 400)),
  'three classes in six rows': { 1: 2, 2: 2, 3: 2 },
};
for (const [what, rows] of Object.entries(classes)) {
  test(`infers classification for ${what}`, () => assert.is(inferKind(rows), 'class'));
}

/** Rows of people by their years of school, of which 12 and 16 are usual. */
const school = {
  0: 9,
  3: 6,
  4: 16,
  5: 26,
  6: 30,
  7: 59,
  8: 59,
  9: 242,
  10: 168,
  11: 226,
  12: 1679,
  14: 519,
  16: 590,
};

test('infers regression from a column name such as "education"', () => {
  const values = expandValues({ 8: 53, 12: 190, 14: 6, 15: 116, 16: 59, 17: 11, 18: 9, 19: 27 });
  assert.is(inferLabelKind(values).kind, 'class');
  assert.is(inferLabelKind(values, 'YearsOfEducation').kind, 'number');
  assert.is(inferLabelKind(values.slice(0, 4), 'education').kind, 'class', 'four levels');
});

const numbers: Readonly<Record<string, Rows>> = {
  'years of school': school,
  'months of a contract': { ...drawn(900, () => 1 + Math.floor(72 * next() ** 3)), 72: 90 },
  'few incomes': { 2500: 160, 7500: 494, 15000: 768, 35000: 747, 75000: 269 },
  'prices with fractions': { 98.41: 1, 104.5: 2, 120: 1 },
  'half stars': { 0.5: 10, 1: 20, 1.5: 40, 2: 30 },
  'counts with a gap': { 0: 40, 1: 22, 2: 9, 3: 3, 7: 1 },
  'claims, nearly all 0': { 0: 246, 1: 41, 2: 12, 3: 1 },
  'event counts around 1': drawn(400, () => counted(1)),
  'event counts around 20': drawn(5000, () => counted(20)),
  ages: drawn(3000, () => Math.max(17, around(40, 12))),
  'ages in few rows': drawn(60, () => 20 + upTo(40)),
  years: drawn(300, () => 2010 + upTo(12)),
  'hundreds of whole numbers': drawn(5000, () => around(300, 40)),
  'round prices': drawn(3000, () => 100 + 50 * upTo(30)),
  'a distinct value in every row': { 3: 1, 4: 1, 8: 1, 11: 1 },
};
for (const [what, rows] of Object.entries(numbers)) {
  test(`infers regression for ${what}`, () => assert.is(inferKind(rows), 'number'));
}

/** The kind of a column of 40 texts, each of which `often` rows have. */
const kindOfTexts = (write: (i: number) => string, often = 1) => {
  const texts = new Set(Array.from({ length: 40 }, (_, i) => write(i)));
  const values = toLabelValues([...texts].map((text) => [text, often]));
  return values && inferLabelKind(values).kind;
};

test('infers the task from formatted labels: prices, weights and times', () => {
  for (const write of [
    (i: number) => `${i}.5 kg`,
    (i: number) => `${1 + (i % 9)}:${10 + i}:07`,
    (i: number) => `PT${1 + i}H${i}M`,
    (i: number) => `${i}h ${i}m`,
  ]) {
    assert.is(kindOfTexts(write), 'number', write(1));
  }
  const shifts = ['08:30', '12:15', '18:00'];
  assert.is(
    kindOfTexts((i) => shifts[i % 3]!, 40),
    'class',
    'beginnings of shifts',
  );
  assert.is(
    kindOfTexts((i) => `a${i}`),
    undefined,
  );
});

test.run();
