// Graceful stops of real processes return the model of the last finished
// epoch. Also covers other job scheduler signals.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { built, isGone, lastEvent, start, startScript } from '../helpers/command.ts';
import { listChildProcesses } from '../../src/tools/report/run-command.ts';
import { withFolder } from '../helpers/command.ts';
import { longTest } from '../helpers/long.ts';
import { plantedDocuments } from '../helpers/topics.ts';

const a9a = 'examples/data/a9a.gz';
const endless = ['--max-iter', '1000000', '--json'];
const sgd = ['train', 'mlr', a9a, '--solver', 'sgd', ...endless];

function documents(folder: string): string {
  const path = join(folder, 'documents.svm');
  const rows = plantedDocuments(400, 5, 1);
  const line = (row: readonly (readonly [number, number])[]) =>
    `0 ${row.map(([word, count]) => `${word + 1}:${count}`).join(' ')}\n`;
  writeFileSync(path, rows.map(line).join(''));
  return path;
}

type Card = { readonly training: Readonly<Record<string, unknown>> };
const readTrainingCard = (folder: string) =>
  (JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8')) as Card).training;

test('SIGTERM saves the model, marks it as stopped early and exits with 143', () =>
  withFolder(async (folder) => {
    const data = documents(folder);
    const out = join(folder, 'model');
    const lda = ['train', 'lda', data, '--n-components', '5', '--json'];
    const run = start([...lda, '--max-iter', '1000000', '--out', out]);
    await run.waitForText('"iteration":5');
    run.child.kill('SIGTERM');
    const ended = await run.ended;
    assert.is(ended.code, 143, ended.err);
    const { stoppedEarly, nIter, exitCode, event, modelHash } = lastEvent(ended);
    assert.equal([event, stoppedEarly, exitCode], ['done', 'SIGTERM', 143]);
    assert.equal(
      [readTrainingCard(out)['stoppedEarly'], readTrainingCard(out)['passes']],
      ['SIGTERM', nIter],
    );
    assert.match(ended.err, /ERR_ABORTED stopped by SIGTERM while training.* end of the last pass/);
    const whole = await start([...lda, '--max-iter', String(nIter)]).ended;
    assert.is(lastEvent(whole)['modelHash'], modelHash, `the model of ${String(nIter)} passes`);
    assert.is(lastEvent(whole)['stoppedEarly'], undefined);
  }));

longTest('--deadline marks the result as stopped early and exits with 124', async () => {
  const args = ['train', 'mlr', 'examples/data/digits.csv.gz', '--solver', 'sgd'];
  const ended = await start([...args, '--max-iter', '1000000', '--deadline', '10']).ended;
  assert.is(ended.code, 124, ended.err);
  assert.match(ended.out, /Stopped by --deadline after \d+ (epochs|iterations)/);
  assert.match(ended.err, /ERR_DEADLINE --deadline 10 s passed while training/);
});

for (const consistency of ['bsp', 'essp', 'async']) {
  longTest(
    `SIGTERM stops two parameter server hosts at an epoch boundary (${consistency})`,
    async () => {
      const run = start(['launch', '--local', '2', '--', ...sgd, '--consistency', consistency]);
      await run.waitForText('"iteration":1');
      run.child.kill('SIGTERM');
      const ended = await run.ended;
      assert.is(ended.code, 143, ended.err);
      const { stoppedEarly, nIter, clocks } = lastEvent(ended) as Record<string, number>;
      assert.is(stoppedEarly, 'SIGTERM');
      // 32,561 rows in batches of 128.
      if (consistency !== 'async') assert.is(clocks, nIter! * 254);
    },
  );
}

longTest('SIGTERM to one of two ranks stops both', async () => {
  const port = String(15_000 + (process.pid % 15_000));
  const of = (rank: string) =>
    start([
      'train',
      'mlr',
      a9a,
      '--json',
      '--tol',
      '0',
      '--lambda',
      '1e-8',
      '--host-rank',
      rank,
      '--world-size',
      '2',
      '--master',
      `127.0.0.1:${port}`,
    ]);
  const [zero, one] = [of('0'), of('1')];
  await zero.waitForText('"iteration":5');
  one.child.kill('SIGTERM');
  const ends = await Promise.all([zero.ended, one.ended]);
  assert.equal(
    ends.map(({ code }) => code),
    [143, 143],
    ends.map(({ err }) => err).join(''),
  );
});

test('a run that cannot stop gracefully reports it and saves nothing', () =>
  withFolder(async (folder) => {
    const [program, out] = [join(folder, 'endless.mjs'), join(folder, 'model')];
    writeFileSync(
      program,
      `export const program = {
        name: 'endless',
        tables: () => [{ name: 'sum', rows: 1, columns: 1 }],
        clocks: () => 1e9,
        start: () => undefined,
        push(ctx) {
          ctx.report({ objective: 0 });
          ctx.table('sum').inc(0, [1]);
        },
      };`,
    );
    const run = start(['train', program, a9a, '--json', '--out', out]);
    await run.waitForText('"clock"');
    run.child.kill('SIGTERM');
    const ended = await run.ended;
    assert.is(ended.code, 143, ended.err);
    assert.match(ended.err, /endless does not support stopping between passes/);
    assert.match(ended.err, /the model was not saved/);
    assert.not(existsSync(out));
  }));

longTest('SIGTERM, Ctrl-C and SIGKILL leave no spill file', () =>
  withFolder(async (folder) => {
    const [data, spill] = [documents(folder), join(folder, 'spill')];
    const args = ['train', 'lda', data, '--n-components', '5', ...endless, '--spill', spill];
    for (const how of ['twice', 'killed'] as const) {
      const run = start(args);
      await run.waitForText('"clock"');
      assert.equal(readdirSync(spill), []);
      const [host = 0] = listChildProcesses(run.child.pid ?? 0);
      if (how === 'killed' && host > 0) process.kill(host, 'SIGKILL');
      else run.child.kill('SIGTERM');
      run.child.kill('SIGINT');
      run.child.kill('SIGINT');
      await run.ended;
      if (host > 0) assert.ok(await isGone(host));
      assert.equal(readdirSync(spill), [], how);
    }
  }),
);

longTest('SIGUSR1 and SIGUSR2 neither start the debugger nor stop the run', async () => {
  if (process.platform === 'win32') return;
  const run = startScript(built('cli.js'), [...sgd, '--deadline', '60']);
  await run.waitForText('"clock"');
  const hosts = listChildProcesses(run.child.pid ?? 0);
  for (const name of ['SIGUSR1', 'SIGUSR2'] as const) {
    run.child.kill(name);
    for (const pid of hosts) process.kill(pid, name);
  }
  await new Promise((resolve) => setTimeout(resolve, 500));
  assert.is(run.child.exitCode, null, 'it goes on');
  run.child.kill('SIGINT');
  const { code, err } = await run.ended;
  assert.is(code, 130, err);
  assert.match(err, /SIGUSR1: a time limit may be near; continuing/);
  assert.not.match(err, /Debugger listening/);
});

longTest('SIGUSR1 during host startup does not start the debugger', async () => {
  if (!existsSync('/proc/self')) return;
  // With a memory limit, even a small job gets a host process.
  const run = startScript(built('cli.js'), [
    'train',
    'mlr',
    a9a,
    '--json',
    '--tol',
    '0',
    '--memory',
    '2G',
  ]);
  // The time between Node's own listener (a bit of SigCgt) and that of Perpetuum.
  const caught = (pid: number) => {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return (BigInt(`0x${/SigCgt:\s*(\w+)/.exec(status)?.[1] ?? '0'}`) & (1n << 9n)) !== 0n;
  };
  let host: number | undefined;
  for (let tries = 0; tries < 2000 && host === undefined; tries++) {
    host = listChildProcesses(run.child.pid ?? 0).find(caught);
    if (host === undefined) await new Promise((resolve) => setTimeout(resolve, 1));
  }
  assert.ok(host !== undefined, 'there is a host process');
  process.kill(host, 'SIGUSR1');
  await run.waitForText('"clock"');
  run.child.kill('SIGINT');
  const { err } = await run.ended;
  assert.not.match(err, /Debugger listening/);
});

test.run();
