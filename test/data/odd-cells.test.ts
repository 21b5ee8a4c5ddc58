// A cell is read whole or not at all, and a column of numbers stays one. Files and single rows must agree.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { formatCsvRow } from '../../src/data/convert/tables/cells.ts';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { loadPlainSamples, put, startHost, toDenseRows } from '../helpers/loading.ts';
import { captureRefusal } from '../helpers/refusal.ts';

const host = startHost(1);
test.after(() => host.close());

const writeColumn = (cells: readonly string[], name = 'x') =>
  put(
    host,
    `${name},y\n${cells.map((cell, i) => `${formatCsvRow([cell, 'ab'[i % 2]])}\n`).join('')}`,
  );

/** Trains on the cells, and returns their values: NaN for a missing one. */
async function train(cells: readonly string[]) {
  const trained = await loadPlainSamples(host, [writeColumn(cells)], { coded: true, header: true });
  const encodeRow = createRowEncoder(trained.schema!, trained.columns);
  const values = toDenseRows(trained).flat();
  assert.is(trained.schema!.features[0]!.kind, 'number');
  assert.equal(
    cells.map((x) => encodeRow({ x })[0]),
    values,
  );
  return { trained, values, encodeRow };
}

/** Varied numbers that float32 holds exactly, in no order. */
const draw = (i: number) => 100 + ((i * 7919) % 4001) + (i % 4) / 4;

test('a typo makes its cell missing, and is no unit', async () => {
  for (const typo of ['4o8', '1O5', '12OO', '4o,ooo', '$ 4o8,035,783', '7x2', '1l.5']) {
    const cells = upTo(40).map((i) =>
      i === 5 ? typo : `${typo[0] === '$' ? '$ ' : ''}${draw(i)}`,
    );
    const { trained, values } = await train(cells);
    assert.equal(values, upTo(40).map(draw).with(5, NaN), typo);
    assert.match(trained.warnings.join(), '1 cell is not a number');
  }
  const areas = upTo(40).map((i) => `${draw(i)}${i === 5 ? ' m2' : ''}`);
  assert.equal((await train(areas)).values, upTo(40).map(draw));
});

/** A column's usual cell, other spellings with their values, and cells that it must not read. */
const spellings: readonly (readonly [
  string,
  Readonly<Record<string, number>>,
  readonly string[],
])[] = [
  [
    '$#',
    {
      'US$12.50': 12.5,
      '12.50 USD': 12.5,
      'USD 7': 7,
      '7 US$': 7,
      '$7 usd': 7,
      '-US$5': -5,
      '$-': 0,
      '$ -': 0,
      '$ (5.50)': -5.5,
    },
    ['12 EUR', '12 CHF', '€12', '€ -', 'CA$12', '-US$-5'],
  ],
  ['# €', { '12 EUR': 12, 'EUR 12': 12, '- €': 0, '(5) €': -5 }, ['12 USD', '$-']],
  ['# USD', { $12: 12, US$12: 12, '12 usd': 12 }, ['€12', '12 CAD']],
  ['CHF #', { '-CHF 5': -5, '5 chf': 5 }, ['5 EUR']],
  ['# kg', { '7 KG': 7, '7Kg': 7, '7 kgs': 7, '7 KGS.': 7 }, ['7 g', '7 lb', '7x']],
  ['# mL', { '7 ml': 7, '7 ML': 7 }, ['7 l']],
  ['# MW', { '7 mw': 7 }, ['7 mW']],
  ['# MB', { '7 mb': 7 }, ['7 Mb']],
  ['# m', { '7 m.': 7 }, ['7 ft', '7 M']],
  ['# mm', { '7 MM': 7 }, ['2M']],
];

for (const [usual, readable, unreadable] of spellings) {
  const cells = upTo(60).map((i) => usual.replace('#', () => `${draw(i)}`));
  test(`plain spellings are read, and no other unit is: ${usual}`, async () => {
    const { trained, encodeRow } = await train(cells);
    const like = { ...trained, blocks: [] };
    const [texts, values] = [Object.keys(readable), Object.values(readable)];
    assert.equal(
      toDenseRows(await loadPlainSamples(host, [writeColumn(texts)], { like })).flat(),
      values,
    );
    assert.equal(
      texts.map((x) => encodeRow({ x })[0]),
      values,
    );
    for (const x of unreadable) {
      assert.throws(() => encodeRow({ x }), /must be a number/, x);
      const loading = loadPlainSamples(host, [writeColumn([x])], { like });
      assert.match(await captureRefusal(() => loading), /must be a number/, x);
    }
    assert.equal((await train([...texts, ...cells])).values, [...values, ...upTo(60).map(draw)]);
  });

  test(`another unit in the first row is missing: ${usual}`, async () => {
    for (const rows of [60, 1500]) {
      const all = upTo(rows).map((i) => usual.replace('#', () => `${draw(i)}`));
      const { values } = await train([unreadable[0]!, ...all]);
      assert.equal(values, [NaN, ...upTo(rows).map(draw)]);
    }
  });
}

const oddCells: Readonly<Record<string, (i: number) => string>> = {
  pairs: (i) => `${draw(i)}/${draw(i + 1)}`,
  ranges: (i) => `${i} to ${2 * i}`,
  notes: (i) => `see note ${i}`,
  remarks: (i) => `ask ${`${i}`.replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!)}`,
};
const notations: Readonly<Record<string, readonly [(i: number) => string, typeof draw]>> = {
  fractions: [(i) => `${draw(i)}`, draw],
  integers: [(i) => `${4 * draw(i)}`, (i) => 4 * draw(i)],
  'decimal commas': [(i) => draw(i).toLocaleString('de', { minimumFractionDigits: 2 }), draw],
  amounts: [(i) => `$${draw(i)}`, draw],
};

for (const [name, [format, toValue]] of Object.entries(notations)) {
  test(`a column of numbers stays one if fewer than half of its cells are odd: ${name}`, async () => {
    for (const formatOdd of Object.values(oddCells)) {
      for (const [rows, percent] of [
        [200, 7],
        [3000, 40],
      ] as const) {
        const isOdd = (i: number) => (i * 37 + 50) % 100 < percent;
        const { values } = await train(upTo(rows).map((i) => (isOdd(i) ? formatOdd : format)(i)));
        assert.equal(
          values,
          upTo(rows).map((i) => (isOdd(i) ? NaN : toValue(i))),
          formatOdd(1),
        );
      }
    }
  });
}

test('numbers among codes, and a few numbers among other cells, are categories', async () => {
  const columns: readonly ((i: number) => string)[] = [
    (i) => (i % 5 === 0 ? `V${i % 50}` : `${250 + (i % 50) / 100}`),
    (i) => `${85_000 + (i % 50)}${i % 5 === 0 ? 'ABC'[i % 3] : ''}`,
    (i) => ['1.5', '2.5', '3', '4-6', '7.5'][i % 5]!,
  ];
  for (const format of columns) {
    const { schema } = await loadPlainSamples(host, [writeColumn(upTo(500).map(format))], {});
    assert.is(schema!.features[0]!.kind, 'category', format(0));
  }
});

test.run();
