// A cell is read whole or not at all, and a column of numbers stays one. Files and single rows must agree.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { formatCsvRow } from '../../src/data/convert/tables/cells.ts';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { loadPlainSamples, put, startHost, toDenseRows } from '../helpers/loading.ts';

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
    (i) => ['1.5', '2.5', '3', '4-6', '7.5'][i % 5]!,
  ];
  for (const format of columns) {
    const { schema } = await loadPlainSamples(host, [writeColumn(upTo(500).map(format))], {});
    assert.is(schema!.features[0]!.kind, 'category', format(0));
  }
});

test.run();
