// A stored batch refers to the rows of shared columns, and its reader gets the cells of a copy.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { readColumnCell } from '../../../src/data/columns/cells.ts';
import { packBatch, unpackBatch } from '../../../src/data/columns/pack.ts';
import { createBatchStore, readStoredBatch } from '../../../src/data/columns/store.ts';
import { listFirstRows, resolveColumn } from '../../../src/data/columns/taken.ts';
import { buildColumn, countEntries } from '../../../src/data/columns/transform.ts';

const prng = createPrng(3);
const draw = (create) => upTo(20_000).map((row) => (prng.below(9) === 0 ? null : create(row)));
const cells = {
  number: draw(() => prng.below(50) / 4),
  category: draw(() => `é${prng.below(5)}`),
  text: draw((row) => `text ${row}`),
  mixed: draw((row) => (row % 3 ? row % 7 : 'none')),
};
const [names, lists] = [Object.keys(cells), Object.values(cells)];
const privateColumns = lists.map((list) => buildColumn(list));
const { columns: sharedColumns } = unpackBatch(
  packBatch({ rows: 20_000, names, columns: privateColumns }, (n) => new SharedArrayBuffer(n)),
);
const toCell = (cell) => (Number.isNaN(cell) ? null : (cell ?? null));
const take = (sources, rows) => sources.map((source) => ({ type: 'taken', source, rows }));
const drawRows = (length) => Int32Array.from({ length }, () => prng.below(20_000));

async function storeAndRead(sources, rows, options) {
  const store = createBatchStore(options);
  await store.add({ rows: rows.length, names, columns: take(sources, rows) });
  const [stored] = store.toTable(names).batches;
  const columns = readStoredBatch(structuredClone(stored)).columns.map(resolveColumn);
  await store.close();
  const read = columns.map((column) =>
    upTo(rows.length).map((i) => toCell(readColumnCell(column, i))),
  );
  assert.equal(
    read,
    lists.map((list) => Array.from(rows, (row) => list[row])),
  );
  return { stored, columns };
}

test('a batch of shared columns has only their rows, once', async () => {
  for (const length of [100, 5000]) {
    const { stored, columns } = await storeAndRead(sharedColumns, drawRows(length));
    assert.ok(
      stored.location.byteLength < 4 * length + 2000,
      `${stored.location.byteLength} bytes`,
    );
    assert.ok(stored.bytes > 28 * length, 'its size counts the cells');
    assert.ok(countEntries(columns[2]) <= length, 'unused texts are left out');
  }
});

test('private columns, and those of a store with a memory limit, are copied', async () => {
  const rows = drawRows(100);
  assert.equal((await storeAndRead(privateColumns, rows)).stored.sources, []);
  const limited = await storeAndRead(sharedColumns, rows, { memoryBytesMax: 2 ** 20 });
  assert.equal(limited.stored.sources, []);
  assert.ok(
    'path' in (await storeAndRead(sharedColumns, rows, { memoryBytesMax: 0 })).stored.location,
  );
});

test('the first rows have every value of a column, in order', () => {
  const rows = drawRows(300);
  for (const [i, column] of take(sharedColumns, rows).entries()) {
    const values = Array.from(rows, (row) => lists[i][row]);
    const firsts = [...(listFirstRows(column) ?? values.keys())].map((at) => values[at]);
    assert.equal([...new Set(firsts)], [...new Set(values)], names[i]);
  }
});

test.run();
