// One value in several spellings: instants in any offset, 7 and 7.0, true and 1. Files and single rows must agree.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findLocalDay } from '../../src/data/cells/zones.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { serializeCard } from '../../src/models/store/card.ts';
import {
  captureLoadError,
  loadPlainSamples,
  put,
  startHost,
  toDenseRows,
  type PlainLoad,
} from '../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

const writeColumn = (cells: readonly string[]) =>
  put(host, `x,y\n${cells.map((cell, i) => `${cell},${'ab'[i % 2]}\n`).join('')}`);

const train = (cells: readonly string[], options: SamplesOptions = {}) =>
  loadPlainSamples(host, [writeColumn(cells)], { coded: true, header: true, ...options });

/** The features of each cell. Asserts that a file and a single row give the same. */
async function encode(trained: PlainLoad, cells: readonly string[]): Promise<number[][]> {
  const like = { ...trained, blocks: [] };
  const rows = toDenseRows(await loadPlainSamples(host, [writeColumn(cells)], { like }));
  const encodeRow = createRowEncoder(trained.schema!, trained.columns);
  assert.equal(
    cells.map((x) => [...encodeRow({ x })]),
    rows,
  );
  return rows;
}

const HOUR_MS = 3_600_000;

/** 200 times of 2024, 43 hours apart, with the offset that `chooseOffset` gives for their month. */
function listTimes(chooseOffset: (month: number) => string): string[] {
  return Array.from({ length: 200 }, (_, i) => {
    const time = new Date(Date.UTC(2024, 0, 1, 5) + 43 * i * HOUR_MS);
    return time.toISOString().slice(0, 19) + chooseOffset(time.getUTCMonth());
  });
}

const inSummer = (summer: string, winter: string) => (month: number) =>
  month > 2 && month < 10 ? summer : winter;

const readZone = ({ schema }: PlainLoad) => {
  const [date] = schema!.features;
  return date?.kind === 'date' ? date.form?.zone : undefined;
};

const readFormat = ({ schema }: PlainLoad) => {
  const card = { model: '', version: '', options: {}, training: {}, modelHash: '' };
  return (JSON.parse(serializeCard({ ...card, facts: { schema } })) as { format: number }).format;
};

/** 2030-07-01 02:30 UTC, a Monday. */
const instants = [
  '2030-07-01T02:30:00.000Z',
  '2030-06-30 19:30:00-07:00',
  '2030-07-01 08:00:00+0530',
  '2030-07-01 04:30 CEST',
  String(Date.UTC(2030, 6, 1, 2, 30)),
];

for (const [zone, chooseOffset, table, wallClock] of [
  ['UTC', () => '', {}, '2030-07-01 02:30'],
  ['UTC', () => 'Z', {}, '2030-07-01 02:30'],
  ['-05:00', () => '-05:00', {}, '2030-06-30 21:30'],
  ['+05:45', () => '+05:45', {}, '2030-07-01 08:15'],
  ['America/New_York', inSummer('-04:00', '-05:00'), {}, '2030-06-30 22:30'],
  ['America/Santiago', inSummer('-04:00', '-03:00'), {}, '2030-06-30 22:30'],
  ['Europe/London', inSummer('+01', '+00'), {}, '2030-07-01 03:30'],
  ['Asia/Tokyo', () => '', { timeZone: 'Asia/Tokyo' }, '2030-07-01 11:30'],
] as const) {
  test(`an instant in any offset is wall-clock time in ${zone} (trained on "${chooseOffset(0)}")`, async () => {
    const trained = await train(listTimes(chooseOffset), { table });
    assert.equal([readZone(trained), readFormat(trained)], [zone, zone === 'UTC' ? 1 : 5]);
    const [expected, ...rows] = await encode(trained, [wallClock, ...instants]);
    assert.is(expected!.at(-1), Number(wallClock.slice(11, 13)));
    for (const row of rows) assert.equal(row, expected);
  });
}

test('the offset changes at the minute when daylight saving time begins', async () => {
  const trained = await train(listTimes(inSummer('+02:00', '+01:00')));
  const rows = await encode(trained, ['2030-03-31T00:59:59Z', '2030-03-31T01:00:00Z']);
  assert.equal([rows[0]!.at(-1), rows[1]!.at(-1)], [1, 3]);
});

test('times of several zones are taken in UTC with a warning, or as written', async () => {
  const times = listTimes(inSummer('+09:00', '-05:00'));
  const trained = await train(times);
  assert.is(readZone(trained), 'UTC');
  assert.match(trained.warnings.join(), /"x" has times of several zones.*--time-zone as-written/);
  const local = await train(times, { table: { timeZone: 'as-written' } });
  const hours = (await encode(local, instants)).map((row) => row.at(-1));
  assert.equal([hours, local.warnings], [[2, 19, 8, 4, 2], []]);
});

test('an unknown zone is refused', async () => {
  const load = () => train(['1'], { table: { timeZone: 'Mars/Olympus' } });
  const { code, message } = await captureLoadError(host, load);
  assert.match(`${code} ${message}`, /^ERR_CONFIG --time-zone must be .*"Mars\/Olympus"/);
});

test('in a column of calendar dates, midnight in any offset is that day', async () => {
  const days = listTimes(() => '').map((time) => time.slice(0, 10));
  const trained = await train(days, { table: { timeZone: 'America/Denver' } });
  const cells = [
    '2024-06-08',
    '2024-06-08T00:00:00+13:00',
    '2024-06-08 00:00-07',
    '2024-06-08T00:00Z',
  ];
  for (const row of await encode(trained, cells)) assert.equal(row, [19_882, 5, 5]);
});

test('a Date at local midnight maps to its day, even if DST skips midnight', () => {
  const original = process.env['TZ'] ?? 'UTC';
  for (const zone of ['Pacific/Kiritimati', 'America/Santiago', 'Asia/Kolkata']) {
    process.env['TZ'] = zone;
    const days = [new Date(2024, 8, 8), new Date(1890, 0, 2), new Date(2024, 8, 8, 2)];
    assert.equal(days.map(findLocalDay), [Date.UTC(2024, 8, 8), Date.UTC(1890, 0, 2), undefined]);
  }
  process.env['TZ'] = original;
});

for (const [categories, cells, codes] of [
  [
    ['7.0', '8.0', 'x'],
    ['7', '8.00', '7.5'],
    [0, 1, NaN],
  ],
  [
    ['7', '8', 'x'],
    ['7.0', '8.000', '07'],
    [0, 1, NaN],
  ],
  [
    ['1.1', '1.10', '2.50', 'x'],
    ['1.1', '1.10', '2.5'],
    [0, 1, 2],
  ],
  [
    ['0', '1', 'x'],
    ['false', 'True', 'yes'],
    [0, 1, NaN],
  ],
  [
    ['False', 'True', 'x'],
    ['0', 'true', '1.0'],
    [0, 1, 1],
  ],
] as const) {
  test(`the categories ${categories.join(' ')} match the values ${cells.join(' ')}`, async () => {
    const trained = await train([...categories, ...categories], { table: { categorical: ['x'] } });
    assert.equal((await encode(trained, cells)).flat(), [...codes]);
    assert.is(readFormat(trained), 1);
  });
}

test('spellings of one value in the training data are one category', async () => {
  const cells = ['7', '7.0', 'true', '1', 'x'];
  const trained = await train(cells, { table: { categorical: ['x'] } });
  assert.equal([toDenseRows(trained).flat(), readFormat(trained)], [[1, 1, 0, 0, 2], 5]);
});

test('booleans and 1/0 are interchangeable in numeric and boolean columns', async () => {
  const words = ['true', 'False', 'TRUE', 'false', 'True', 'FALSE'];
  const numbers = await encode(await train(['1', '0', '0', '1']), [...words, ...words]);
  assert.equal(numbers.flat().join(''), '101010101010');
  assert.equal(await encode(await train([...words, ...words]), ['1.0', '0.0']), [[1], [0]]);
});

test('labels: true and 1 are one class, and long integers stay distinct', async () => {
  const load = (labels: string, options: SamplesOptions = {}) =>
    loadPlainSamples(host, [put(host, `x,y\n${labels.replace(/\S+ ?/g, '0.5,$&\n')}`)], options);
  assert.equal((await load('true 1 0 false')).classes, ['0', '1']);
  const long = ['9007199254740992', '9007199254740993'];
  assert.equal((await load(long.join(' '))).classes, long);
  const like = { ...(await load('true false')), blocks: [] };
  const { data } = await load('1 0', { like });
  assert.equal([data[0]!.label, data[1]!.label], ['true', 'false']);
});

test.run();
