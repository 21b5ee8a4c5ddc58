// Records whose keys are data cost what their values cost, or are refused at once.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { readRecords } from '../../../src/data/convert/tables/records.ts';
import * as P from '../../../src/index.ts';
import { perpetuum } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-keys-'));
const createOrders = (count: number) =>
  upTo(count).map((i) => ({ total: i % 50, cart: { [`sku${i}`]: 1 }, returned: i % 50 > 30 }));
const toLines = (records: readonly object[]) => records.map((r) => JSON.stringify(r)).join('\n');

function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const orders = createOrders(5000);
const data = write('orders.jsonl', toLines(orders));

test.after(async () => {
  await P.close();
  rmSync(folder, { recursive: true });
});

test('keys that a job does not use get few columns, and those that it names get theirs', async () => {
  const text = toLines([...orders, { late: { a: 1 }, label: 1 }]);
  for (const keys of [
    { used: ['cart.sku4000'], dropped: ['Cart,late'], isExclusive: false },
    { used: ['total', 'cart.sku4000', 'late', 'label'], dropped: [], isExclusive: true },
  ]) {
    const { names } = await readRecords({ path: 'a.jsonl', readChunks: () => [text], keys });
    assert.ok(names!.length < 200, `${names!.length} columns`);
    for (const name of ['total', 'cart.sku4000', 'late.a', 'label'])
      assert.ok(names!.includes(name), name);
  }
});

test('a model trains without such a field, and predicts with it kept', async () => {
  const out = join(folder, 'model');
  const job = { model: 'naive-bayes', data, label: 'returned', threads: 1, out };
  await P.train({ ...job, table: { drop: ['cart'] } });
  const kept = join(folder, 'kept.jsonl');
  await perpetuum(['predict', out, data, '--keep', 'cart,cart.sku4999', '--out', kept]);
  const last = JSON.parse(readFileSync(kept, 'utf8').trimEnd().split('\n').at(-1));
  assert.equal([last.cart, last['cart.sku4999']], [{ sku4999: 1 }, 1]);
  assert.equal((await P.readTable(data, { columns: ['total'] })).length, orders.length);
});

test('a table of almost only empty cells is refused with its field', async () => {
  const calls = [
    () => P.readTable(data),
    () => P.train({ model: 'naive-bayes', data, threads: 1 }),
    () => new P.GaussianNB({ threads: 1 }).fit(orders, 'returned'),
  ];
  for (const call of calls) await assertRefused(call, 'the keys of "cart" make', 'ERR_LIMIT');
});

test('one object with its rows may be longer than a line', async () => {
  const rows = upTo(900).map((id) => ({ id, note: 'x'.repeat(10_000) }));
  const table = await P.readTable(write('export.json', JSON.stringify({ count: 900, rows })));
  assert.equal(table.column('id'), upTo(900));
});

test('the size of the chunks does not change the records', async () => {
  const text = toLines(upTo(20).map((i) => ({ note: '}"'.repeat(i % 5 === 0 ? 200 : 1), i })));
  for (const size of [1, 7, 100, 1000]) {
    const chunks = upTo(Math.ceil(text.length / size)).map((i) => text.substr(i * size, size));
    const { rows } = await readRecords({ path: 'a.jsonl', readChunks: () => chunks });
    const found = [];
    for await (const row of rows()) found.push(row[1]);
    assert.equal(found, upTo(20));
  }
});

test.run();
