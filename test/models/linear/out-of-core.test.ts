// Out of core, the line search of Newton's method recomputes the scores that it keeps in memory. Both find the optimum.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { close, train } from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

test.after(close);

test('rows on disk reach the objective of rows in memory', () =>
  withFolder(async (folder) => {
    const { uniform } = createPrng(1);
    const lines = Array.from({ length: 20_000 }, () => {
      const [a, b] = [uniform(), uniform()];
      return `${a.toFixed(3)},${b.toFixed(3)},${a - b + 0.1 * uniform() > 0.4 ? 'yes' : 'no'}`;
    });
    const data = join(folder, 'rows.csv');
    writeFileSync(data, ['a,b,label', ...lines].join('\n'));
    const job = { model: 'logistic', data, options: { lambda: 1e-6 }, threads: 1 } as const;
    const [memory, disk] = [await train(job), await train({ ...job, spill: folder })];
    assert.ok(disk.converged);
    assert.ok(Math.abs(disk.objective / memory.objective - 1) < 1e-6);
  }));

test.run();
