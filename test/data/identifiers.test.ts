// ID and row index columns are dropped; features with similar names are kept.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(1);
test.after(() => host.close());

const ROWS = 90;
const prng = createPrng(3);
/** Columns that a table has with a column `name`, whose cell of row i is `cell(i)`. */
async function read(
  name: string,
  cell: (i: number) => string | number,
  options: SamplesOptions = {},
) {
  const rows = Array.from(
    { length: ROWS },
    (_, i) => `${cell(i)},${(i * 7) % 5},${i < 45 ? 'a' : 'b'}`,
  );
  const got = await loadPlainSamples(
    host,
    [put(host, `${name},x,y\n${rows.join('\n')}\n`)],
    options,
  );
  const told = [...(got.notes ?? []), ...got.warnings].join('\n');
  return { names: got.columnNames?.filter((column) => column !== 'x'), told };
}

test('a column is not an ID just because its name ends in "id"', async () => {
  for (const name of ['paid', 'bid', 'malic_acid', 'covid', 'Humid', 'GRID']) {
    assert.equal((await read(name, () => prng.below(500))).names, [name]);
  }
  assert.equal((await read('valid', (i) => (i % 3 ? 'yes' : 'no'))).names, ['valid']);
  assert.equal((await read('bid_id', () => prng.uniform().toFixed(3))).names, ['bid_id']);
});

test('a leading zero in any row makes a column categorical', async () => {
  const rows = Array.from({ length: 900 }, (_, i) => {
    const code = String(10_000 + 37 * (i % 40));
    return `${i < 600 ? code : `0${code.slice(1)}`},${(i * 7) % 5},${i % 13}`;
  });
  const path = put(host, `region,x,y\n${rows.join('\n')}\n`);
  const got = await loadPlainSamples(host, [path], { labels: 'number' });
  assert.is(got.schema?.features[0]?.kind, 'category');
  assert.match(got.warnings.join(), /"region" has numbers with leading zeros/);
});

test('a binary column is kept despite an ID-like name', async () => {
  for (const name of ['member', 'student', 'client_id']) {
    assert.equal((await read(name, (i) => i % 2)).names, [name], 'a number');
    assert.equal((await read(name, (i) => (i % 2 ? 'yes' : 'no'))).names, [name]);
  }
});

test('a column with an ID-like name and nearly unique values is dropped', async () => {
  for (const name of ['id', 'customer_id', 'PassengerId', 'userid', 'order ID', 'id_order']) {
    for (const each of [1, 3]) {
      const { names, told } = await read(name, (i) => 1000 + 17 * ((((i * 37) % ROWS) / each) | 0));
      assert.equal(names, [], `${name}, ${each} rows each`);
      assert.match(told, /dropped .*ID-like \(/);
    }
  }
});

test('customer and order numbers are IDs, but counts are not', async () => {
  const names = ['customer', 'customer_number', 'order no', 'InvoiceNo', 'Kundennummer', 'account'];
  const short = ['Kd.-Nr.', 'Art.-Nr.', 'N° client', 'Code client'];
  for (const name of [...names, ...short, 'número de cliente', 'Auftrags-Nr.']) {
    const { names } = await read(name, (i) => 1000 + 17 * ((((i * 37) % ROWS) / 3) | 0));
    assert.equal(names, [], name);
  }
  for (const name of [
    'room number',
    'number of orders',
    'Num_of_Loan',
    'num_employee',
    'visit_no',
    'customers',
    'key',
    'number',
  ]) {
    assert.equal((await read(name, (i) => 3 + ((i * 37) % 40))).names, [name]);
  }
});

test('dropping a column of numbers and codes raises a warning', async () => {
  const { names, told } = await read('size', (i) => (i % 8 ? 40 + i / 8 : `A${40 + i}`));
  assert.equal(names, []);
  assert.match(told, /"size": 78 of 90 cells are numbers.* "A40".*--numeric size/);
});

test('an identifier that many rows share is a category', async () => {
  const { names } = await read('store_id', (i) => 101 + ((i * 7) % 3));
  assert.equal(names, ['store_id=101', 'store_id=102', 'store_id=103']);
  assert.equal((await read('shop_id', (i) => `S${i % 2}`)).names, ['shop_id=S0', 'shop_id=S1']);
});

test('a row index is dropped regardless of its name, with a hint at --numeric', async () => {
  const gaps = (i: number) => i + Math.floor(i / 4);
  for (const name of ['Serial No.', 'plant', 'case', 'nr', 'Unnamed: 0']) {
    for (const cell of [(i: number) => i + 1, (i: number) => i + 1000, gaps]) {
      const { names, told } = await read(name, cell);
      assert.equal(names, [], name);
      assert.match(told, /dropped .*--numeric/);
    }
  }
  const asked = await read('plant', (i) => i, { table: { numeric: ['plant'] } });
  assert.equal(asked.names, ['plant']);
});

test('monotonically increasing times and measurements are kept', async () => {
  for (const name of ['t', 'month', 'week_no', 'age', 'distance', 'time step']) {
    assert.equal((await read(name, (i) => i + 1)).names, [name]);
  }
  assert.equal((await read('built', (i) => 1930 + i)).names, ['built'], 'years');
  assert.equal((await read('paid', (i) => i * 3)).names, ['paid'], 'steps of more than 1');
});

test('a row index is kept if it is the only feature', async () => {
  const rows = Array.from({ length: 40 }, (_, i) => `${i},${i % 2}\n`).join('');
  const got = await loadPlainSamples(host, [put(host, `plant,y\n${rows}`)]);
  assert.equal(got.columnNames, ['plant']);
  assert.match(got.warnings.join(), /is a row index; exclude it with --drop/);
});
test.run();
