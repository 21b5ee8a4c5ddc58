// All hosts together may have more than 2³² entries: a billion clicks have 39 billion. Here the total is mocked.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { loadSamples } from '../../../src/data/load-samples.ts';
import type { Samples } from '../../../src/engine/dataset/dataset.ts';
import { createInlineHost } from '../../../src/jobs/host/inline-host.ts';
import { withLoaders } from '../../../src/jobs/read/input.ts';
import type { Model } from '../../../src/models/core/model.ts';
import { withFolder } from '../../helpers/command.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { createTestSession, createTrainRequest } from '../../helpers/models.ts';
import { findModel } from '../../helpers/registry.ts';

const host = createInlineHost({
  threads: 1,
  loaders: 1,
  variant: 'release',
  pushTimeoutMs: 60_000,
});
const { below } = createTestPrng(7);
const lines = upTo(300).map(() => {
  const ids = upTo(6).map((field) => 1 + 8 * field + below(8));
  return `${(ids[0]! + Number(below(5) === 0)) % 2} ${ids.map((id) => `${id}:1`).join(' ')}\n`;
});

for (const [name, options] of [
  ['logistic', { lambda: 0.01 }],
  ['logistic', { lambda: 0.01, 'l1-ratio': 0.5 }],
  ['mlr', { lambda: 0.01 }],
  ['svm', { lambda: 0.01 }],
  ['svr', { lambda: 0.01 }],
  ['lasso', { alpha: 0.01 }],
  ['elastic-net', { alpha: 0.01 }],
] as const) {
  test(`${name} finds the same optimum if the entries exceed 32 bits: ${JSON.stringify(options)}`, () =>
    withFolder(async (folder) => {
      const [path, model] = [join(folder, 'clicks.libsvm'), findModel(name) as Model<Samples>];
      writeFileSync(path, lines.join(''));
      const labels = model.labels === 'number' ? 'number' : 'class';
      const data = await withLoaders(host, (pool) =>
        loadSamples([path], { labels }, { arena: host.arena, pool }),
      );
      const tolerance = 1e-5;
      const fit = (nonzeros: number) =>
        model.train(
          createTestSession(host),
          createTrainRequest(name, { ...data, nonzeros }, options, {
            partitions: 4,
            tol: tolerance,
          }),
        );
      const expected = (await fit(data.nonzeros)).objective;
      // As an i32, these are negative, 0 and small.
      for (const total of [2 ** 31 + 5, 2 ** 32, 39e9]) {
        const { objective } = await fit(total);
        assert.ok(
          Math.abs(objective - expected) <= tolerance,
          `${total}: ${objective}, not ${expected}`,
        );
      }
    }));
}

test.run();
