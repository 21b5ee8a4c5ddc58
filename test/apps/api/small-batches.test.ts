// Small batches are predicted on the caller's thread, with the results of large ones.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  GradientBoostingClassifier,
  close,
  LogisticRegression,
  KNeighborsClassifier,
} from '../../../src/index.ts';

const rows = Array.from({ length: 100 }, (_, i) => ({
  x: i % 9 === 0 ? null : Math.sin(i),
  isNew: i % 3 === 0,
  // The last batch has a cell that must be parsed.
  size: i === 99 ? '4.5' : i % 7,
  city: `c${i % 5}`,
  y: Math.sin(i) + Math.sin(i * i) > 0 ? 'yes' : 'no',
}));

test('a small batch starts no thread, survives invalid rows, and lets the event loop run', async () => {
  const options = { threads: 1 };
  const models = [
    await new GradientBoostingClassifier(options).fit(rows, 'y'),
    await new LogisticRegression(options).fit(rows, 'y'),
    await new KNeighborsClassifier(options).fit(rows, 'y'),
  ];
  const expected = await Promise.all(models.map((model) => model.predictProba(rows)));
  await close();
  let [threads, turns] = [0, 0];
  process.on('worker', () => threads++);
  for (const [i, model] of models.entries()) {
    setImmediate(() => turns++);
    assert.instance(
      await model.predict([{ other: 1 } as never]).catch((error: unknown) => error),
      Error,
    );
    const batches = [rows.slice(0, 1), rows.slice(1, 65), rows.slice(65)];
    const found = await Promise.all(batches.map((batch) => model.predictProba(batch)));
    assert.equal([found.flat(), threads, turns], [expected[i], 0, i + 1]);
  }
});

test.run();
