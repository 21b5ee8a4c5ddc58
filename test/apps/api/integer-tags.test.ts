// Lists of tag IDs in the rows of a program. test/data/lists.test.ts covers files.
import { Readable } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { close, LogisticRegression } from '../../../src/index.ts';

test.after(close);

const rows = upTo(256).map((i) => {
  const ids = upTo(6).filter((id) => (i >> id) & 1);
  return { ids, size: [i % 3, 3 + (i % 5)], y: ids.includes(3) };
});
const estimator = new LogisticRegression({ threads: 1 });

const forms = {
  arrays: () => rows,
  'typed arrays': () => rows.map((row) => ({ ...row, ids: BigInt64Array.from(row.ids, BigInt) })),
  texts: () => rows.toReversed().map((row) => ({ ...row, ids: `{${row.ids.join()}}` })),
  'a stream': (): unknown => Readable.from(rows),
};

for (const [name, create] of Object.entries(forms)) {
  test(`integer lists of varying length are tags, and others are vectors: ${name}`, async () => {
    const model = await estimator.fit(create() as typeof rows, 'y');
    assert.equal(model.columns, [...upTo(6).map((id) => `ids: ${id}`), 'size.0', 'size.1']);
    const labels = rows.map(({ y }) => y);
    assert.equal(await model.predict(rows), labels);
    assert.equal(
      rows.map((row) => model.predictOne(row)),
      labels,
    );
  });
}

test('a list stays a vector if an option names one of its elements', async () => {
  const model = await new LogisticRegression({ threads: 1, table: { numeric: ['ids.0'] } }).fit(
    rows,
    'y',
  );
  assert.ok(model.columns.includes('ids.1'));
});

test.run();
