// Elastic launches and notices, on real host processes of this machine. spot-market.test.ts has the long version.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { train } from '../../../src/index.ts';
import { attempt } from '../../../src/base/attempt.ts';
import { createBreakpoint } from '../../helpers/breakpoint.ts';
import {
  built,
  isGone,
  lastEvent,
  perpetuum,
  startScript,
  withFolder,
} from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { SpotRun, writeSpotData } from '../../helpers/spot-market.ts';

const hasAddresses = process.platform === 'linux';
if (!hasAddresses) process.stdout.write('SKIPPED elastic launches: 127.0.0.2 is no address here\n');
const [quickTest, slowTest] = hasAddresses ? [test, longTest] : [test.skip, test.skip];

const addresses = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];

/** An ssh that runs its command on this machine, unless a file says that the host is off. */
const createSsh = (nodeOption: string) => `for word; do host=$last; last=$word; done
[ -e "off-$host" ] && { echo "ssh: connect to host $host port 22: Connection refused" >&2; exit 255; }
echo $$ > "pid-$host"
export NODE_OPTIONS='${nodeOption}' TMPDIR="$PWD"
[ -e "login-$host.cjs" ] && NODE_OPTIONS="$NODE_OPTIONS --require=$PWD/login-$host.cjs"
exec sh -c "exec $last"`;

const boosting =
  'boosting a.csv --n-estimators 300 --max-depth 2 --learning-rate 0.1 --partitions 4';
const toWords = (line: string) => `train ${line} --threads 1 --json`.split(' ');

function createMarket(folder: string) {
  writeSpotData(folder, 'a.csv', 600);
  const readPid = (host: string) => Number(readFileSync(join(folder, `pid-${host}`), 'utf8'));
  const machines = addresses.map((host) => ({
    notify: () => void process.kill(readPid(host), 'SIGTERM'),
    powerOff() {
      writeFileSync(join(folder, `off-${host}`), '');
      attempt(() => process.kill(-readPid(host), 'SIGKILL'));
    },
    powerOn: () => rmSync(join(folder, `off-${host}`)),
  }));
  return {
    machines,
    listPids: () => addresses.flatMap((host) => attempt(() => readPid(host)) ?? []),
    launch(options: string, line: string, delayMs = 60) {
      const { nodeOption, release } = createBreakpoint(folder, { delayMs });
      writeFileSync(join(folder, 'ssh'), createSsh(nodeOption));
      const hosts = `-H ${addresses.join()} ${options} --`.split(/ +/);
      const words = ['launch', '--ssh', 'sh ssh', ...hosts, ...toWords(line)];
      const launcher = startScript(built('cli.js'), words, folder);
      return { launcher, run: new SpotRun(launcher), release };
    },
  };
}

const withMarket = (
  body: (market: ReturnType<typeof createMarket>, folder: string) => Promise<void>,
) =>
  withFolder(async (folder) => {
    const market = createMarket(folder);
    await body(market, folder);
    for (const pid of market.listPids()) assert.ok(await isGone(pid), 'no process is left');
  });

const listResizes = ({ events }: SpotRun) =>
  events.filter(({ event }) => event === 'resize').map(({ joined, left }) => [joined, left]);

quickTest(
  'elastic: a late host joins, rank 0 leaves on notice, a host is killed; the model is the same',
  () =>
    withMarket(async ({ machines, launch }, folder) => {
      const [a, b] = addresses;
      machines[0]!.powerOff();
      const { run, release } = launch(
        '--min-hosts 1 --max-restarts 1',
        `${boosting} --checkpoint state --fresh --out model`,
      );
      const events = [
        { kind: 'return', machine: 0 },
        { kind: 'notice', machine: 1 },
        { kind: 'kill', machine: 2 },
      ] as const;
      await run.apply(events, machines, { up: 2, minHosts: 1 });
      release();
      const done = await run.finish(1);
      // On a busy machine the two first hosts may start one by one.
      assert.equal(listResizes(run).slice(-2), [
        [[a], []],
        [[], [b]],
      ]);
      assert.is(
        done['modelHash'],
        lastEvent(await perpetuum(toWords(boosting), folder))['modelHash'],
      );
      assert.not(existsSync(join(folder, 'state')));
    }),
);

// Each kind of run waits in its own way: between two runs with stale reads, at a barrier, or in its scheduler.
for (const [run, line] of [
  [quickTest, 'fm a.csv --max-iter 300 --batch-size 300'],
  [
    slowTest,
    'mlr a.csv --solver sgd --consistency bsp --max-iter 300 --batch-size 300 --partitions 4',
  ],
  [slowTest, boosting],
] as const) {
  run(`notice: without --min-hosts or restarts, the others go on and lose no pass (${line})`, () =>
    withMarket(async ({ machines, launch }) => {
      const {
        launcher,
        run: spot,
        release,
      } = launch('--max-restarts 0', `${line} --checkpoint state`);
      await launcher.waitForText('"iteration":3,');
      for (const [index, hosts] of [
        [1, 2],
        [0, 1],
      ] as const) {
        machines[index]!.notify();
        await spot.waitForTraining(hosts);
      }
      release();
      assert.is((await spot.finish(0))['hosts'], 1);
    }),
  );
}

slowTest('notice: without --checkpoint, SIGTERM is the loss of a host', () =>
  withMarket(async ({ machines, launch }) => {
    const { launcher } = launch('', boosting);
    await launcher.waitForText('"iteration":3,');
    machines[1]!.notify();
    assert.is((await launcher.ended).code, 4);
  }),
);

slowTest('elastic: below the minimum the run waits, and then exits with 4 and its checkpoint', () =>
  withMarket(async ({ machines, launch }, folder) => {
    machines[2]!.powerOff();
    const line = `${boosting} --checkpoint state --out model`;
    const { launcher, run } = launch('--min-hosts 2 --join-timeout 12', line);
    await run.waitForTraining(2);
    machines[1]!.notify();
    const { code, err } = await launcher.ended;
    assert.is(code, 4, err);
    assert.match(
      err,
      /--min-hosts 2: only 1 of 3 hosts were up after 12 s\n.*0\.3: it received SIGTERM\n.*0\.4: it cannot be reached/,
    );
    assert.not(existsSync(join(folder, 'model/model.json')));
    const resumed = await perpetuum(toWords(line), folder);
    assert.match(
      resumed.err,
      `resuming after pass ${String(run.events.findLast(({ event }) => event === 'clock')?.['iteration'])}:`,
    );
  }),
);

slowTest('notice: if the checkpoint cannot be written, the run goes on with its hosts', () =>
  withMarket(async ({ machines, launch }, folder) => {
    const { launcher, run, release } = launch('', `${boosting} --checkpoint state`);
    await launcher.waitForText('"iteration":3,');
    rmSync(join(folder, 'state'), { recursive: true });
    writeFileSync(join(folder, 'state'), 'not a folder');
    machines[1]!.notify();
    await launcher.waitForText(/warning: .*--checkpoint state/, 'err');
    release();
    assert.is((await run.finish(0))['hosts'], 3);
  }),
);

slowTest('elastic: a rank 0 that does not see the checkpoint of the one before it says so', () =>
  withMarket(async ({ machines, launch }, folder) => {
    const { launcher, run, release } = launch('--min-hosts 3', `${boosting} --checkpoint state`);
    await run.waitForTraining(3);
    machines[0]!.notify();
    await launcher.waitForText('waiting up to 1800 s', 'err');
    rmSync(join(folder, 'state'), { recursive: true });
    machines[0]!.powerOff();
    await launcher.waitForText('it joins when it answers', 'err');
    machines[0]!.powerOn();
    release();
    const { code, err } = await launcher.ended;
    assert.is(code, 0, err);
    assert.match(err, '--checkpoint state is empty on the new rank 0');
  }),
);

slowTest(
  'elastic: a late host with a bad copy joins once that is complete, and a new part is not read',
  () =>
    withMarket(async ({ machines, launch }, folder) => {
      for (const disk of ['parts', 'disk/parts'])
        mkdirSync(join(folder, disk), { recursive: true });
      writeSpotData(folder, 'parts/part-0.csv', 600);
      writeSpotData(folder, 'disk/parts/part-0.csv', 500);
      const chdir =
        "if (process.send && require('node:worker_threads').isMainThread) process.chdir('disk');";
      writeFileSync(join(folder, `login-${addresses[1]}.cjs`), chdir);
      for (const machine of machines.slice(1)) machine.powerOff();
      const line = `${boosting.replace('a.csv', 'parts')} --checkpoint ${join(folder, 'state')}`;
      const { launcher, run, release } = launch('--min-hosts 1 --max-restarts 0', line, 200);
      await run.waitForTraining(1);
      writeSpotData(folder, 'parts/part-1.csv', 100);
      machines[1]!.powerOn();
      await launcher.waitForText('the host is set aside', 'err');
      assert.is(listResizes(run).length, 1, 'the run has not paused');
      writeSpotData(folder, 'disk/parts/part-0.csv', 600);
      await run.waitForTraining(2);
      release();
      assert.is(((await run.finish(0))['training'] as { rows: number }).rows, 600);
    }),
);

test('elastic: train() takes minHosts, with hosts and a checkpoint', () =>
  withFolder(async (folder) => {
    const job = {
      model: 'mlr',
      data: writeSpotData(folder, 'a.csv', 100),
      threads: 1,
      minHosts: 1,
    };
    const refuse = (more: object) => train({ ...job, ...more }).then(() => 'trained', String);
    assert.match(await refuse({}), 'minHosts needs hosts');
    assert.match(await refuse({ hosts: 1 }), /minHosts.* needs .*checkpoint/);
    const kinds: string[] = [];
    const checkpoint = join(folder, 'state');
    await train({ ...job, hosts: 1, checkpoint, onEvent: ({ kind }) => void kinds.push(kind) });
    assert.is(kinds[0], 'resize');
  }));

test('elastic: launches that cannot be elastic are refused, with the reason', async () => {
  const command = 'train mlr a.csv --checkpoint state';
  for (const [line, reason] of [
    [
      'launch --local 2 --min-hosts 1 --dry-run -- train mlr a.csv',
      '--min-hosts needs --checkpoint',
    ],
    [`launch --local 2 --min-hosts 3 -- ${command}`, 'at most the number of hosts, 2, got 3'],
    [`launch -H a,b,c --spares 1 --min-hosts 3 -- ${command}`, 'without the spares, 2, got 3'],
    [`launch --kubernetes 3 --min-hosts 2 -- ${command}`, 'a Job has a fixed number of pods'],
    ['launch --local 2 --min-hosts 1 -- predict m a.csv --out p/', 'predict has no checkpoints'],
    [`${command} --min-hosts 2`, 'start a fixed number of hosts'],
  ] as const) {
    const { code, err } = await perpetuum(line.split(' '));
    assert.is(code, 2, err);
    assert.match(err, reason);
  }
});

test.run();
