// Tables with a rating of an item by a user in each row are recognised when they are inspected.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { inspectFile } from '../../src/data/inspect.ts';
import { put, startHost } from '../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

const ROWS = 400;
const rating = (i: number) => [1 + ((i * 7) % 90), 1 + ((i * 11) % 50), 1 + (i % 5)] as const;
const stamped = (i: number) => 880_000_000 + ((i * 7919) % 100_000);

const tables: readonly (readonly [string, boolean, header: string, (i: number) => unknown[]])[] = [
  ['ratings without a header', true, '', (i) => [...rating(i)]],
  ['ratings with times', true, '', (i) => [...rating(i), stamped(i)]],
  [
    'ratings with a header',
    true,
    'userId,movieId,rating,timestamp',
    (i) => [...rating(i), stamped(i)],
  ],
  ['measurements', false, '', (i) => [i / 7, (i * 3) % 17, i % 5]],
  ['three numbers and a class', false, '', (i) => [...rating(i), i % 2]],
  ['customers', false, 'customer,age,plan,score', (i) => [...rating(i), i % 9]],
];

for (const [name, isRated, header, cells] of tables) {
  test(`inspect: ${name} ${isRated ? 'are' : 'are not'} detected as ratings`, async () => {
    const lines = Array.from({ length: ROWS }, (_, i) => cells(i).join());
    const text = [...(header === '' ? [] : [header]), ...lines].join('\n');
    const { ratings = false } = await inspectFile(put(host, `${text}\n`), {}, host);
    assert.is(ratings, isRated);
  });
}

test.run();
