// --test on several hosts gives the report that `evaluate` gives for the saved model, to the last bit.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { netTrain } from '../../src/models/nets/program.ts';
import { withFolder } from '../helpers/command.ts';
import { trainWithCheckpoints } from '../helpers/large-states.ts';
import { longTest } from '../helpers/long.ts';
import { parseTrainJob } from '../helpers/resumed.ts';
import { runLine } from '../helpers/run-line.ts';
import { trainSimulated } from '../helpers/simulate.ts';
import { smallData } from '../helpers/small-data.ts';

// Training and `evaluate` must round alike, whatever kernels each would choose.
process.env['PERPETUUM_KERNELS'] = 'release';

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
check(test, 'random-forest --label kind --n-estimators 3');
check(test, 'medlda --n-components 2 --max-iter 3', texts, texts);
check(longTest, 'mlr --max-iter 2', broad, broad);
check(longTest, 'svm --label kind --calibration-folds 2');
check(test, 'boosting --label size --n-estimators 3 --early-stopping=auto');
check(test, 'neighbours --label kind');
check(test, 'dnn --label kind,flag --max-iter 2');

test('--test scores the saved network if the hosts’ copies of the best epoch differ', () =>
  withFolder(async (folder) => {
    writeTables(folder);
    const files = `${folder}/train.csv --test ${folder}/test.csv --out ${folder}/model`;
    const options = '--hidden-layer-sizes 16 --learning-rate 0.2 --max-iter 6 --partitions 3';
    const job = parseTrainJob(`dnn ${files} --label kind --validation-fraction 0.3 ${options}`);
    const trained = await trainSimulated(job, hosts, noFaults, (program, rank) => ({
      ...program,
      push(ctx, work) {
        // Stands for an update that reaches one host before it copies the weights.
        if (program.name === netTrain.name && rank === 1)
          ctx.arena.f32[ctx.buffer('best') / 4]! += 1;
        return program.push(ctx, work) as unknown;
      },
    }));
    const { done } = await runLine(folder, 'evaluate @model @test.csv');
    assert.equal(trained.done.test?.metrics, 'metrics' in done && done.metrics);
  }));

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
