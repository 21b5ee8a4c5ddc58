// Options at their ends: a number that the range allows works, or is refused with an error that
// names the option; nothing is an internal error, and no result is NaN.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isInRange } from '../../src/models/core/options/check-option.ts';
import type { ModelOptions, OptionSpec } from '../../src/models/core/options/options.ts';
import { models } from '../helpers/registry.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { trainThreadless } from '../helpers/threadless.ts';
import { all } from '../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-options-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createTestPrng(1);
const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');
const counts = () =>
  [1, 3, 5, 8].map((id) => `${id + prng.below(2)}:${1 + prng.below(3)}`).join(' ');

/** A small file for every kind of input. */
const files = {
  samples: lines(30, (i) => `${prng.uniform()},${10 * prng.uniform()},${i % 2}`),
  ratings: lines(40, (i) => `${i % 8},${prng.below(7)},${1 + prng.below(5)}`),
  corpus: lines(12, (i) => `${i % 2} ${counts()}`),
};
const formats = { samples: 'csv', ratings: 'ratings', corpus: 'libsvm' } as const;

/** Other options that an option needs to have an effect. */
const beside: Readonly<Record<string, ModelOptions>> = {
  'mlr --learning-rate': { solver: 'sgd' },
  'mlr --batch-size': { solver: 'sgd' },
  'mf --confidence': { solver: 'als', implicit: true },
  'mf --subspace': { solver: 'als' },
  'logistic --path': { 'l1-ratio': 0.5 },
  'logistic --path-ratio': { 'l1-ratio': 0.5, path: 3 },
  'logistic --lambda-ratio': { 'l1-ratio': 0.5 },
};

/** The largest value of an option's range; with the long suites the smallest, too. */
function listRangeEnds({ name, minimum, maximum, exclusive, type }: OptionSpec): readonly number[] {
  assert.ok(minimum !== undefined && maximum !== undefined, `--${name} has a range`);
  const step = type === 'integer' ? 1 : Math.abs(minimum) * Number.EPSILON || Number.MIN_VALUE;
  const least = exclusive === true ? step : 0;
  return all ? [minimum + least, maximum] : [maximum];
}

/** Options whose largest value takes too long for CI. */
const slow = new Set([
  'dml --pairs',
  'gaussian-mixture --n-init',
  'random-forest --max-samples',
  'kmeans --n-init',
  'mf --blocks',
]);

for (const model of models) {
  test(`${model.name}: boundary values of numeric options work or are rejected clearly`, async () => {
    const data = join(folder, `${model.name}.txt`);
    writeFileSync(data, files[model.input]);
    const quick = model.options.filter(({ name }) => !slow.has(`${model.name} --${name}`));
    for (const option of all ? model.options : quick) {
      if (option.type !== 'number' && option.type !== 'integer') continue;
      for (const value of listRangeEnds(option)) {
        const label = `${model.name} --${option.name} ${value}`;
        assert.ok(isInRange(option, value), label);
        const options = { ...beside[`${model.name} --${option.name}`], [option.name]: value };
        const job = { data, format: formats[model.input], threads: 1, maxIter: 2, options };
        const end = await trainThreadless(model.name, job).catch((error: unknown) => error);
        if (end instanceof Error) {
          const { code } = end as { code?: string };
          const text = `${label}: ${code} ${end.message}`;
          assert.is.not(code ?? 'ERR_INTERNAL', 'ERR_INTERNAL', text);
          assert.ok(end.message.includes(option.name), text);
        } else {
          const { objective } = end as { objective: number };
          assert.ok(Number.isFinite(objective), `${label}: objective ${objective}`);
        }
      }
    }
  });
}

test.run();
