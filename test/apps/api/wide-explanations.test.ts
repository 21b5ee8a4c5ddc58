// `explain` of a model that has only predictions ranks all features, wherever they are among the columns.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';

test.after(P.close);

test('explain finds the decisive feature behind as many others as it describes', async () => {
  const random = createRandom(11, 1);
  const last = limits.explainedColumnsMax;
  const X = upTo(80).map((i) =>
    upTo(last + 1).map((j) => random.normal() + (j === last ? 6 * (i % 2) : 0)),
  );
  const rows = X.map((cells, i) => ({
    ...Object.fromEntries(cells.map((x, j) => [`x${j}`, x])),
    y: i % 2,
  }));
  const model = await new P.GaussianNB({ threads: 1 }).fit(rows, 'y');
  assert.is((await model.explain(rows)).columns[0]!.name, `x${last}`);
});

test('explain finds the decisive features among thousands, however slow the machine is', async () => {
  const random = createRandom(12, 1);
  const decisive = [17, 1050, 2099];
  // Both classes have the same noise, so that it has no effect.
  const X = upTo(20).flatMap(() => {
    const noise = upTo(2100).map(() => random.normal());
    return [noise, noise.map((x, j) => (decisive.includes(j) ? x + 1.5 : x))];
  });
  const y = X.map((_, i) => i % 2);
  const model = await new P.GaussianNB({ threads: 1 }).fit(X, y);
  const now = performance.now.bind(performance);
  const start = now();
  performance.now = () => start + 100 * (now() - start);
  const { columns } = await model.explain(X).finally(() => (performance.now = now));
  assert.equal(
    columns
      .slice(0, 3)
      .map(({ name }) => Number(name))
      .sort((a, b) => a - b),
    decisive,
  );
});

test.run();
