// Runs that have a log: compared, repeated, killed, and written by the library.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { TrainJob } from '../../../src/jobs/job.ts';
import { train } from '../../../src/index.ts';
import { built, isGone, perpetuum, start, withFolder } from '../../helpers/command.ts';
import { listChildProcesses } from '../../../src/tools/report/run-command.ts';
import { longTest } from '../../helpers/long.ts';

const digits = 'examples/data/digits.csv.gz';
const mlr = ['train', 'mlr', digits, '--solver', 'sgd', '--max-iter', '3', '--threads', '2'];

type Diff = Readonly<Record<'settings' | 'results', readonly { name: string; values: string[] }[]>>;

async function runDiff(
  a: string,
  b: string,
): Promise<(name: string) => readonly string[] | undefined> {
  const { code, out, err } = await perpetuum(['diff', a, b, '--json']);
  assert.is(code, 0, err);
  const { settings, results } = JSON.parse(out) as Diff;
  return (name) => [...settings, ...results].find((row) => row.name === name)?.values;
}

longTest('rerun reproduces a model or explains why not; diff compares options and results', () =>
  withFolder(async (folder) => {
    const [a, b] = [join(folder, 'a'), join(folder, 'b')];
    const data = join(folder, 'digits.csv.gz');
    writeFileSync(data, readFileSync(digits));
    const line = mlr.map((word) => (word === digits ? data : word));
    const places = ['--out', join(folder, 'model'), '--fallback-out', join(folder, 'else')];
    const first = await perpetuum([...line, '--consistency', 'bsp', '--log', a, ...places]);
    assert.is(first.code, 0, first.err);

    const again = await perpetuum(['rerun', a, '--log', b], folder);
    assert.is(again.code, 0, again.err);
    const { job } = JSON.parse(readFileSync(join(b, 'run.json'), 'utf8')) as { job: TrainJob };
    assert.equal(
      [job.out, Reflect.get(job, 'outElse')],
      [undefined, undefined],
      'places of the first run',
    );
    assert.match(again.err, /the model is identical to .*a: [0-9a-f]{12}\n$/);
    const same = await runDiff(a, b);
    assert.equal(same('model')?.[0], same('model')?.[1]);
    assert.is(same('data'), undefined);

    const other = join(folder, 'c');
    await perpetuum([...line, '--consistency', 'bsp', '--lambda', '0.5', '--log', other]);
    const differs = await runDiff(a, other);
    assert.equal(differs('lambda'), [null, '0.5']);
    assert.is(differs('random-state'), undefined);
    assert.ok(['time to loss', 'end'].every((name) => differs(name) !== null));

    // One row less.
    const text = await import('node:zlib').then((zlib) => {
      const rows = zlib.gunzipSync(readFileSync(data)).toString().trimEnd().split('\n');
      return zlib.gzipSync(`${rows.slice(0, -1).join('\n')}\n`);
    });
    writeFileSync(data, text);
    const changed = await perpetuum(['rerun', a, '--json']);
    assert.is(changed.code, 0, changed.err);
    assert.match(changed.err, /digits\.csv\.gz has changed since/);
    const verdict = JSON.parse(changed.out.trimEnd().split('\n').at(-1) ?? '') as object;
    assert.is((verdict as { same: boolean }).same, false);
  }),
);

test('diff reports that a run was killed, and after how long', () =>
  withFolder(async (folder) => {
    const [log, whole] = [join(folder, 'killed'), join(folder, 'whole')];
    const slow = ['train', built('straggling-program.js'), digits, '--threads', '2'];
    const { child, ended } = start([...slow, '--max-iter', '400', '--log', log]);
    const events = join(log, 'events.jsonl');
    const hasTrained = () =>
      existsSync(events) && readFileSync(events, 'utf8').includes('"progress"');
    while (!hasTrained()) await new Promise((resolve) => setTimeout(resolve, 50));
    const running = await perpetuum([...slow, '--max-iter', '1', '--log', whole]);
    assert.is(running.code, 0, running.err);
    const meanwhile = await runDiff(log, whole);
    assert.match(meanwhile('end')?.[0] ?? '', /^still running after \d+\.\d\u00a0s$/);
    const hosts = listChildProcesses(child.pid!);
    child.kill('SIGKILL');
    await ended;
    for (const pid of hosts) assert.ok(await isGone(pid));
    const after = await runDiff(log, whole);
    assert.match(after('end')?.[0] ?? '', /^was killed after \d+\.\d\u00a0s$/);
  }));

test('train() of the library writes the same log', () =>
  withFolder(async (folder) => {
    const log = join(folder, 'log');
    const options = { solver: 'sgd' };
    const done = await train({ model: 'mlr', data: digits, maxIter: 2, options, log });
    const lines = readFileSync(join(log, 'events.jsonl'), 'utf8').trimEnd().split('\n');
    const last = JSON.parse(lines.at(-1) ?? '') as { kind: string; done: { modelHash: string } };
    assert.equal([last.kind, last.done.modelHash], ['end', done.modelHash]);
    assert.ok(lines.some((line) => line.includes('"status"')));
    const broken = train({ model: 'mlr', data: join(folder, 'none.csv'), log: join(folder, 'no') });
    await broken.then(
      () => assert.unreachable(),
      (error: { code?: string }) => assert.is(error.code, 'ERR_DATA'),
    );
    assert.not(existsSync(join(folder, 'no')));
  }));

test.run();
