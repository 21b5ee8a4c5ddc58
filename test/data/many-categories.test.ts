// Columns with thousands of values: the rows per value decide whether they are categories.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatMessage } from '../../src/base/message.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import { put, startHost, withChunks } from '../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

const spell = (n: number) =>
  Array.from(n.toString(26), (digit) => String.fromCharCode(97 + parseInt(digit, 26))).join('');

/** The values cycle, so that no value recurs before all have occurred. */
const cells: Readonly<Record<string, (row: number) => string>> = {
  product: (row) => `px${spell(row % 1500)}`,
  shop_id: (row) => String(1000 + (((row % 1400) * 7919) % 100_003)),
  zip: (row) => String(row % 1300).padStart(5, '0'),
  key: (row) => `kx${spell(row % 1200).padStart(34, '_')}`,
  brand: (row) => `bx${spell(row % 300)}`,
  rare: (row) => `rx${spell(row % 2000)}`,
  order: (row) => `ox${spell(row)}`,
  remark: (row) => `the parcel was late once more ${spell(row % 1100)}`,
  y: (row) => String(row % 2),
};
const lines = Array.from({ length: 8000 }, (_, row) =>
  Object.values(cells)
    .map((cell) => cell(row))
    .join(),
);
const path = put(host, [Object.keys(cells).join(), ...lines].join('\n'), 'orders.csv');

async function countCategories(file: string, options: SamplesOptions, site = host) {
  const mark = host.arena.mark();
  const { schema } = await loadSamples([file], { label: 'y', ...options }, site);
  host.arena.release(mark);
  return Object.fromEntries(
    schema!.features.map((feature) => [
      feature.name,
      'categories' in feature ? feature.categories.length : 0,
    ]),
  );
}

test('a high-cardinality column is categorical at five rows per value', async () => {
  const expected = { product: 1500, shop_id: 1400, zip: 1300, key: 1200, brand: 300 };
  for (const site of [host, withChunks(host, 30_000)]) {
    for (const coded of [true, false])
      assert.equal(await countCategories(path, { coded, manyCategories: true }, site), expected);
  }
});

test('high-cardinality columns are dropped unless the model supports them', async () => {
  assert.equal(await countCategories(path, {}), { brand: 300 });
  const table = { categorical: ['rare'], drop: ['product', 'shop_id', 'zip', 'key'] };
  const counts = await countCategories(path, { coded: true, manyCategories: true, table });
  assert.equal(counts, { brand: 300, rare: 2000 });
  const resumed = await countCategories(path, { coded: true, manyCategories: 'recurring', table });
  assert.equal(resumed, { brand: 300, rare: 254 });
});

test('many categories: a chunk may have more than 32,768 values, and a column keeps 65,536', async () => {
  const rows = Array.from(
    { length: 5 * 66_000 },
    (_, row) => `x${spell(row % 66_000)}x,${row % 2}`,
  );
  const file = put(host, `item,y\n${rows.join('\n')}`, 'narrow.csv');
  assert.equal(await countCategories(file, { coded: true, manyCategories: true }), {
    item: 65_536,
  });
  const { warnings } = await loadSamples([file], { label: 'y', manyCategories: true }, host);
  assert.match(
    formatMessage(warnings[0]!),
    /2320 cells have values too rare to be among its 65536 categories/,
  );
});

test('many categories: IDs that round to the same float64 are not listed', async () => {
  const rows = Array.from(
    { length: 100_000 },
    (_, row) => `${2n ** 56n + BigInt(row)},${row % 7},${row % 2}`,
  );
  const file = put(host, ['event_id,x,y', ...rows].join('\n'), 'events.csv');
  const profiles = new Map();
  assert.equal(await countCategories(file, { coded: true, manyCategories: true, profiles }), {
    x: 0,
  });
  assert.is(profiles.size, 1);
});

test.run();
