// Several hosts with wide data that is not large: rank 0 trains linear models alone, as one host would.
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { svm } from '../../src/models/linear/svm/model.ts';
import { svr } from '../../src/models/linear/svm/svr.ts';
import { Host } from '../../src/engine/supervisor/host.ts';
import { freePort, lastEvent, perpetuum, start, withFolder } from '../helpers/command.ts';
import { trainCopying, trainWithCheckpoints } from '../helpers/large-states.ts';
import { smallData } from '../helpers/small-data.ts';

const { broad, broadClasses, sparse } = smallData('cut');
const singleHostNote = /rank 0 trains alone/;

/** Trains on real hosts, and returns the result with rank 0's notes. */
async function train(folder: string, line: string, threads: readonly number[]) {
  const notes: string[] = [];
  const hear = (event: JobEvent) => void ('text' in event && notes.push(formatMessage(event.text)));
  const done = await trainWithCheckpoints(
    join(folder, 'state'),
    `${line} --consistency bsp`,
    threads,
    hear,
  );
  return { ...done, said: notes.join('\n') };
}

for (const line of [
  `mlr ${broadClasses}`,
  `svm ${broadClasses}`,
  `svr ${broad}`,
  `lasso ${sparse} --path 3`,
  `logistic ${broad}`,
  `logistic ${broad} --l1-ratio 1 --lambda-ratio 0.1`,
]) {
  test(`one partition: ${line.replace(/ \S+/, '')} on three hosts trains on rank 0 and reports why`, () =>
    withFolder(async (folder) => {
      const one = await train(folder, line, [1]);
      const three = await train(folder, line, [1, 1, 1]);
      assert.equal([three.modelHash, three.clocks, three.hosts], [one.modelHash, one.clocks, 3]);
      assert.match(three.said, singleHostNote);
      assert.not.match(one.said, singleHostNote);
    }));
}

test('one partition: --partitions or a tight --memory forces distributed training', () =>
  withFolder(async (folder) => {
    const line = `mlr ${broadClasses} --max-iter 2`;
    const { bytesSent } = await train(folder, line, [1, 1, 1]);
    for (const option of ['--partitions 3', '--threads 1 --memory 124M']) {
      const all = await train(folder, `${line} ${option}`, [1, 1, 1]);
      assert.not.match(all.said, singleHostNote, option);
      assert.ok(all.bytesSent > bytesSent, option);
    }
  }));

test('one partition: with millions of features, is chosen only for non-smooth losses', () => {
  const data = {
    kind: 'samples',
    storage: 'csr',
    classes: ['a', 'b'],
    rows: 4e5,
    columns: 2e6,
    nonzeros: 2e7,
  } as never;
  const countPartitions = (model: typeof svm | typeof svr, options: object) =>
    model.choosePartitions!(data, { kernel: 'linear', ...options }, { size: 4 });
  assert.equal([countPartitions(svm, {}), countPartitions(svr, {})], [undefined, undefined]);
  assert.equal(
    [countPartitions(svm, { loss: 'hinge' }), countPartitions(svr, { epsilon: 1 })],
    [1, 1],
  );
  assert.is(countPartitions(svm, { 'multi-class': 'crammer-singer' }), 1);
});

/** Runs `body` with hosts that cannot work alone, like those of release 0.1.0. */
async function onAllHosts<T>(body: () => Promise<T>): Promise<T> {
  const method = Object.getOwnPropertyDescriptor(Host.prototype, 'workAlone')!;
  Reflect.deleteProperty(Host.prototype, 'workAlone');
  return body().finally(() => Object.defineProperty(Host.prototype, 'workAlone', method));
}

for (const isAlone of [true, false]) {
  const who = isAlone ? 'rank 0 alone' : 'all hosts';
  test(`one partition: a checkpoint from ${who} resumes in the same mode to the same model`, () =>
    withFolder(async (folder) => {
      const line = `mlr ${broadClasses} --lambda ${isAlone ? '1e-5 --tol 1e-9 --max-iter 60' : '2e-3'}`;
      const first = () => trainCopying(folder, `${line} --consistency bsp`, [1, 1, 1]);
      const { done, copies } = await (isAlone ? first() : onAllHosts(first));
      cpSync(copies[0]!, join(folder, 'state'), { recursive: true });
      const again = await train(folder, line, [1, 1, 1]);
      assert.match(again.said, /resuming/);
      assert.is(singleHostNote.test(again.said), isAlone);
      assert.is(again.modelHash, done.modelHash);
    }));
}

test('one partition: a launch ends with the result of rank 0, or with its error', async () => {
  const launch = ['launch', '--local', '2', '--', 'train', 'mlr', broadClasses, '--json'];
  await withFolder(async (folder) => {
    const well = await perpetuum([...launch, '--out', join(folder, 'model')]);
    assert.equal([well.code, lastEvent(well)['hosts']], [0, 2]);
    assert.match(well.err, singleHostNote);
    const wrong = await perpetuum([...launch, '--out', join(folder, 'model'), '--lambda', '0']);
    assert.equal([wrong.code, lastEvent(wrong)['code']], [2, 'ERR_CONFIG']);
  });
});

test('one partition: SIGTERM to an idle host stops rank 0 gracefully', () =>
  withFolder(async (folder) => {
    // Random classes with hardly a penalty: hundreds of passes, of some 30 ms each.
    const { below } = createPrng(1);
    const cells = () => Array.from({ length: 30 }, (_, i) => `${1 + i * 1000 + below(1000)}:1`);
    const rows = Array.from({ length: 20_000 }, () => `${below(10)} ${cells().join(' ')}`);
    writeFileSync(join(folder, 'rows'), rows.join('\n'));
    const master = ['--world-size', '2', '--master', `127.0.0.1:${await freePort()}`];
    const job = ['train', 'mlr', 'rows', '--lambda', '1e-9', '--tol', '0', '--json'];
    const hosts = ['0', '1'].map((rank) => start([...job, ...master, '--host-rank', rank], folder));
    await hosts[0]!.waitForText('"iteration":2');
    hosts[1]!.child.kill('SIGTERM');
    const [first, second] = await Promise.all(hosts.map(({ ended }) => ended));
    assert.match(first!.err, singleHostNote);
    assert.equal([lastEvent(first!)['stoppedEarly'], second!.code], ['SIGTERM', 143]);
  }));

test.run();
