// Cell parsers written in TypeScript: dates, formatted numbers,
// number lists and multi-select answers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { splitAmount, parseAmount } from '../../src/data/cells/amounts.ts';
import { parseDate } from '../../src/data/cells/dates.ts';
import { splitChoices, parseNumberList } from '../../src/data/cells/multi-value.ts';
import { toAscii } from '../../src/data/cells/to-ascii.ts';
import { parseWrittenDate } from '../../src/data/cells/written-dates.ts';

const how = { dayFirst: true };

function parseMoment(text: string): string | undefined {
  const plain = toAscii(text);
  const days = parseDate(plain, how);
  const found = Number.isNaN(days) ? parseWrittenDate(plain, how) : days;
  return Number.isNaN(found) ? undefined : new Date(Math.round(found * 864e5)).toISOString();
}

const night = '2023-04-30T23:34:31.000Z';
const dates: readonly (readonly [text: string, moment: string])[] = [
  ['30-APR-23 11.34.31.000000 PM', night],
  ['2023-04-30-23.34.31.000000', night],
  ['Sun Apr 30 23:34:31 2023 +0000', night],
  ['[30/Apr/2023:23:34:31 +0000]', night],
  ['[30.04.23, 23:34:31]', night],
  ['/Date(1682897671000)/', night],
  ['2023-04-30T23:34:31+00:00[Europe/London]', night],
  ['30 avril 2023 à 23:34', '2023-04-30T23:34:00.000Z'],
  ['2023 Apr 30 23:34:31', night],
  ['20230430_233431', night],
  ['2023-04-30T20:34:31-03:00[America/Argentina/Buenos_Aires]', night],
  ['30.04.2023 23h34', '2023-04-30T23:34:00.000Z'],
  ['2023-04-30 23', '2023-04-30T23:00:00.000Z'],
  ...[
    '30 апреля 2023 г.',
    'воскресенье, 30 апреля 2023 г.',
    '30 kwietnia 2023',
    '30. dubna 2023',
    '30 Nisan 2023',
    '令和5年4月30日',
    '2023_04_30',
    '2023_4_30',
    '30_04_2023',
    '20230430 (Sun)',
    '2023/4/30(日)',
    '30 Apr 2023 (Sun)',
    '2023:04:30',
    '30 kwietnia 2023 r.',
    '2023. április 30.',
    'So, 30. April 2023',
  ].map((text) => [text, '2023-04-30T00:00:00.000Z'] as const),
  ...[
    '2023Q2',
    'Q2 2023',
    'T2 2023',
    '2Q23',
    '2. Quartal 2023',
    '2023M04',
    '2023m4',
    "Apr '23",
  ].map((text) => [text, '2023-04-01T00:00:00.000Z'] as const),
  ...['3Q98', 'Q3-98', "Jul '98"].map((text) => [text, '1998-07-01T00:00:00.000Z'] as const),
  ['/Date(-86400000)/', '1969-12-31T00:00:00.000Z'],
  ['2024-W06', '2024-02-05T00:00:00.000Z'],
  ['KW 6/2024', '2024-02-05T00:00:00.000Z'],
  ['2024-KW06', '2024-02-05T00:00:00.000Z'],
  ['H2 2023', '2023-07-01T00:00:00.000Z'],
  ['2023H1', '2023-01-01T00:00:00.000Z'],
  ['2020-W53-7', '2021-01-03T00:00:00.000Z'],
];

for (const [text, moment] of dates) {
  test(`parses the machine-formatted date ${text}`, () => assert.is(parseMoment(text), moment));
}

test('codes, names and dates without a year are not parsed as dates', () => {
  for (const text of [
    '30-Apr',
    'Q123',
    'T45',
    'A4 2020',
    'Model 2021',
    '12 bread 2021',
    '2023-13',
    '1001_1',
    '2001_12',
    'T1-20',
    '[12345]',
    '№ 12345',
    '45000.5 (gross)',
  ])
    assert.is(parseMoment(text), undefined, text);
});

const numbers: Readonly<Record<string, number>> = {
  "'7.1": 7.1,
  '"7.1"': 7.1,
  '=7.1': 7.1,
  "52°30'N": 52.5,
  '0°30\'36"W': -0.51,
  '1.2M views': 1_200_000,
  '1,204 views': 1204,
  '10,000+': 10_000,
  '5M+ downloads': 5_000_000,
  '4:30 /km': 4.5,
  '2.14×10³': 2140,
  '1.5 x 10⁻³': 0.0015,
  '2.14*10^3': 2140,
  '0.2142D+02': 21.42,
  '10 1/2': 10.5,
  '-3 3/4': -3.75,
  '10½': 10.5,
  '7.1 ↑': 7.1,
  '21.4億円': 2_140_000_000,
  '1.2 MUSD': 1_200_000,
  '900 kEUR': 900_000,
  '1 299:-': 1299,
  '€ 450 k.k.': 450,
  '£500 ono': 500,
  'ab 12 €': 12,
  'from $1,200': 1200,
  '▼ 3.5 %': -3.5,
  '14.30 Uhr': 14.5,
  '14h30': 14.5,
  '7억 1,000만원': 710_000_000,
};

test('a number written in several parts is parsed as one value', () => {
  for (const [text, number] of Object.entries(numbers))
    assert.is(parseAmount(toAscii(text), '.'), number, text);
  for (const text of ['120/80', '12-34', 'A (5)', '1.2.3', '1+', '4:30', '4 BEDS', '5 miles'])
    assert.ok(Number.isNaN(parseAmount(text, '.')), text);
});

test('the "+" suffix is classified differently in 10,000+ and in the age 18+', () => {
  assert.equal([splitAmount('10,000+')?.kind, splitAmount('18+')?.kind], ['multiple', 'count']);
});

const pieces: Readonly<Record<string, readonly number[]>> = {
  '120/80 mmHg': [120, 80],
  '50.238, -13.05': [50.238, -13.05],
  '(50.238, 13.05)': [50.238, 13.05],
  '50.238,13.05': [50.238, 13.05],
  'POINT (13.05 50.238)': [13.05, 50.238],
  '[0.5 1.5 2]': [0.5, 1.5, 2],
  '{"w": 3, "h": 4}': [3, 4],
  '6 ft 2 in': [6, 2],
  '6\'2"': [6, 2],
  '3 years 11 months': [3, 11],
  '7.14 (0.24)': [7.14, 0.24],
  '-5/3': [-5, 3],
  '39+4': [39, 4],
  '3°/8°': [3, 8],
  '50.5° N, 13.25° W': [50.5, -13.25],
  '$37K-$67K (est.)': [37_000, 67_000],
  '-12 to -3': [-12, -3],
  '[0.5 1.2e-05]': [0.5, 1.2e-5],
  '1.2e-05': [],
  '1,234': [],
  '192.168.1.1': [],
  'A4 B5': [],
};

test('number lists are parsed with signs, brackets and units', () => {
  for (const [text, own] of Object.entries(pieces))
    assert.equal(parseNumberList(toAscii(text), '.'), own, text);
});

test('multi-select answers are parsed from list literals', () => {
  for (const text of ["['Excel', 'R']", '["Excel", "R"]', '{Excel, R}', 'Excel, R, '])
    assert.equal(splitChoices(text, ', '), ['Excel', 'R'], text);
});

test.run();
