// perpetuum status and why: a run is listed while it lasts, after its end, and after it was killed. Other users
// cannot read about it, and files that they leave in the folder do no harm.
import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { built, lastEvent, startScript, withFolder } from '../../helpers/command.ts';
import { exampleData } from '../../helpers/models.ts';

type Listed = { readonly pid: number; readonly state: string; readonly model: string };

const endless = ['--solver', 'sgd', '--threads', '2', '--max-iter', '1000000', '--quiet'];

test('status and why report a running job and a killed one', () =>
  withFolder(async (folder) => {
    if (process.platform === 'win32') return;
    const startCommand = (...words: readonly string[]) =>
      startScript(built('cli.js'), words, undefined, ['env', `TMPDIR=${folder}`]);
    const listed = async () =>
      lastEvent(await startCommand('status', '--json').ended)['runs'] as readonly Listed[];

    assert.match((await startCommand('status').ended).out, /^No run/);
    const none = await startCommand('why').ended;
    assert.is(none.code, 2, none.err);

    const run = startCommand('train', 'mlr', exampleData('a9a.gz'), ...endless);
    const { pid } = run.child;
    while (
      run.child.exitCode === null &&
      !(await listed()).some(({ state }) => state === 'training')
    )
      await sleep(50);
    const [live] = await listed();
    assert.equal([live?.pid, live?.state, live?.model], [pid, 'training', 'mlr']);
    const why = await startCommand('why', `${pid}`).ended;
    assert.match(why.out, /^run \d+, mlr: training, /);

    const runs = join(folder, `perpetuum-${process.getuid?.()}`, 'runs');
    const [name = ''] = readdirSync(runs);
    assert.is(statSync(join(runs, name)).mode & 0o777, 0o600);
    writeFileSync(join(runs, 'run-1-00000000.json'), 'null');
    writeFileSync(join(runs, 'run-2-00000000.json'), '{"format":1');

    run.child.kill('SIGKILL');
    await run.ended;
    assert.equal(
      (await listed()).map(({ pid: of, state }) => [of, state]),
      [[pid, 'killed']],
    );
    assert.match((await startCommand('why').ended).out, /killed/);
  }));

test.run();
