import { deepEqual, ok } from 'node:assert/strict';
import { after, test } from 'node:test';
import { close, train } from 'perpetuum';

after(close);

test('the program learns', async () => {
  const { objective } = await train({ model: './program.js', data: 'data.csv' });
  ok(objective < 0.5, `objective ${objective}`);
});

test('it has the same result on any number of threads', async () => {
  const run = { model: './program.js', data: 'data.csv', consistency: 'bsp', maxIter: 5 };
  const [one, two] = [await train({ ...run, threads: 1 }), await train({ ...run, threads: 2 })];
  deepEqual(one.modelHash, two.modelHash);
});
