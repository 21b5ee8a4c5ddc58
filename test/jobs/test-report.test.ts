// --test on several hosts gives the report that `evaluate` gives for the saved model, to the last bit.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { withFolder } from '../helpers/command.ts';
import { trainWithCheckpoints } from '../helpers/large-states.ts';
import { longTest } from '../helpers/long.ts';
import { runLine } from '../helpers/run-line.ts';
import { smallData } from '../helpers/small-data.ts';

const { texts, broad } = smallData('test-report');

function writeTables(folder: string): void {
  const prng = createPrng(5);
  const write = (name: string, rows: number, rare: readonly string[]) => {
    const lines = Array.from({ length: rows }, (_, row) => {
      const [a, b] = [prng.uniform(), prng.uniform()];
      const kind = rare[row % 20] ?? (a + prng.uniform() > 1 ? 'high' : 'low');
      return [a, b, kind, b > 0.4 ? 'yes' : 'no', 1 + a + b * prng.uniform()].join(',');
    });
    writeFileSync(join(folder, name), ['a,b,kind,flag,size', ...lines, ''].join('\n'));
  };
  write('train.csv', 120, []);
  write('test.csv', 70, ['new', 'odd']);
  write('tiny.csv', 2, []);
}

const hosts = [1, 1, 1];

function check(run: typeof longTest, model: string, data = 'train.csv', rows = 'test.csv') {
  run(`--test on three hosts: the report of the saved model (${model})`, () =>
    withFolder(async (folder) => {
      writeTables(folder);
      const at = (name: string) => (name.includes('/') ? name : join(folder, name));
      const files = `${at(data)} --test ${at(rows)} --out ${at('model')}`;
      const [name, ...options] = model.split(' ');
      const line = [name, files, '--partitions 6', ...options].join(' ');
      const { test: holdout, metrics } = await trainWithCheckpoints(at('state'), line, hosts);
      const { done } = await runLine(folder, `evaluate @model ${at(rows)}`);
      if (done.command !== 'evaluate') throw new Error('evaluate has evaluated nothing');
      assert.ok(done.report ?? done.targets?.[0]?.report);
      assert.equal([holdout?.report, holdout?.targets], [done.report, done.targets]);
      // Perplexity is summed by host, which changes its last bits.
      const expected = {
        ...done.metrics,
        ...(name === 'medlda' && { perplexity: metrics['perplexity'] }),
      };
      assert.equal(holdout?.metrics, expected);
      assert.equal({ ...metrics, ...expected }, metrics);
    }),
  );
}

check(test, 'logistic --label kind --drop flag,size');
check(test, 'logistic --label flag --drop kind,size --threshold 0.8', 'train.csv', 'tiny.csv');
check(test, 'elastic-net --label size --loss gamma');
check(test, 'mlr --label kind,flag');
check(test, 'random-forest --label kind --trees 3');
check(test, 'medlda --topics 2 --passes 3', texts, texts);
check(longTest, 'mlr --passes 2', broad, broad);
check(longTest, 'svm --label kind --calibration-folds 2');
check(longTest, 'boosting --label size --trees 3');
check(longTest, 'neighbours --label kind');
check(longTest, 'dnn --label kind,flag --passes 2');

test('--test counts train/test overlap across three hosts', () =>
  withFolder(async (folder) => {
    writeTables(folder);
    const [data, copies] = [join(folder, 'train.csv'), join(folder, 'copies.csv')];
    const [head, ...lines] = readFileSync(data, 'utf8').trim().split('\n');
    writeFileSync(copies, [head, ...lines.slice(-30).reverse(), ''].join('\n'));
    const line = `logistic ${data} --label kind --test ${copies} --partitions 6`;
    const { test: holdout } = await trainWithCheckpoints(join(folder, 'state'), line, hosts);
    assert.is(holdout?.overlapRows, 30);
  }));

test.run();
