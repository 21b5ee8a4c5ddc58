// Early stopping of neural networks on a validation file.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { trainOn } from '../../helpers/models.ts';
import { runLine } from '../../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-validation-'));
test.after(() => rmSync(folder, { recursive: true }));

/** Rows whose classes depend on `shift`, with weights. */
function write(name: string, count: number, shift: number): string {
  const prng = createPrng(count);
  const lines = Array.from({ length: count }, () => {
    const [x, z] = [prng.uniform(), prng.uniform()];
    return `${x},${z},${1 + prng.below(3)},${x + z + 0.3 * prng.uniform() > 1 + shift ? 'a' : 'b'}`;
  });
  writeFileSync(join(folder, name), ['x,z,weight,kind', ...lines, ''].join('\n'));
  return join(folder, name);
}

const data = write('known.csv', 300, 0);
const [same, other] = [write('same.csv', 101, 0), write('other.csv', 101, 0.5)];

for (const model of ['dnn', 'cnn']) {
  test(`${model}: a validation file scores each epoch, and is never trained on`, async () => {
    const own =
      model === 'dnn' ? { 'hidden-layer-sizes': '8', 'sample-weight': 'weight' } : { layers: '8' };
    const trainBy = (validation: string, passes: number) =>
      trainOn(model, {
        data,
        maxIter: passes,
        options: { validation, 'learning-rate': 0.01, ...own },
      });
    // The loss falls in the first passes, by whatever rows: the last one is the best.
    const [one, two] = [await trainBy(same, 1), await trainBy(other, 1)];
    assert.is(one.modelHash, two.modelHash);
    // Later on they disagree.
    const [late, later] = [await trainBy(same, 60), await trainBy(other, 60)];
    assert.is.not(late.modelHash, later.modelHash);
    assert.ok(late.objective < later.objective);
  });
}

test('dnn: evalMetric selects the best epoch', async () => {
  const scoreBy = async (metric: string, stopBy: string) => {
    const options = {
      validation: other,
      'hidden-layer-sizes': '8',
      'learning-rate': 0.01,
      'eval-metric': stopBy,
    };
    const done = await trainOn('dnn', { data, test: other, maxIter: 40, options });
    return done.metrics[metric]!;
  };
  // Other labels than those that are learnt: later passes are worse, and each metric falls at its own time.
  for (const metric of ['accuracy', 'auc']) {
    const [own, loss] = [await scoreBy(metric, metric), await scoreBy(metric, 'loss')];
    assert.ok(own > loss, `${metric}: ${own}, by the loss ${loss}`);
  }
});

test('dnn: rejects --validation with several partitions', async () => {
  const thrown = await trainOn('dnn', { data, partitions: 4, options: { validation: same } }).then(
    () => assert.unreachable('it must fail'),
    (error: Error & { code: string }) => error,
  );
  assert.match(`${thrown!.code} ${thrown!.message}`, /ERR_CONFIG --validation is for one host/);
});

test('rows of weight 0 do not affect the early stopping metric', async () => {
  const rows = Array.from({ length: 300 }, (_, i) => {
    const [x, z] = [((i * 37) % 101) / 101, ((i * 61) % 53) / 53];
    const noise = (1.2 * ((i * 7919) % 997)) / 997;
    return { x, z, weight: i % 3 === 0 ? 0 : 1, isHigh: x + z + noise > 1.6 };
  });
  const write = (name: string, labelOf: (row: (typeof rows)[number]) => boolean) => {
    const lines = rows.map((row) => `${row.x},${row.z},${row.weight},${labelOf(row) ? 'a' : 'b'}`);
    writeFileSync(join(folder, name), ['x,z,weight,kind', ...lines, ''].join('\n'));
  };
  write('right.csv', ({ isHigh }) => isHigh);
  write('wrong.csv', ({ isHigh, weight }) => (weight === 0 ? !isHigh : isHigh));
  const by = '--sample-weight weight --validation-fraction 0.4 --eval-metric accuracy';
  for (const how of [
    'dnn --hidden-layer-sizes 8 --learning-rate 0.01 --max-iter 40',
    'boosting --n-estimators 60 --early-stopping-rounds 60',
  ]) {
    const passesOn = async (name: string) => {
      const { done } = await runLine(folder, `train ${how} @${name} ${by}`);
      return done.command === 'train' && [done.result.nIter, done.result.modelHash];
    };
    assert.equal(await passesOn('wrong.csv'), await passesOn('right.csv'), how);
  }
});

test.run();
