// The command line as processes: exit codes, the two outputs, and that no process is left. Nothing here depends on
// tight timing: a limit is only there so that no test hangs.
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { posixTest } from '../../helpers/platform.ts';
import { limits } from '../../../src/base/limits.ts';
import { startScript } from '../../helpers/command.ts';
import { some } from '../../helpers/long.ts';

const limitMs = 30_000;
const file = (name: string) => fileURLToPath(new URL(`./${name}`, import.meta.url));

type Ended = {
  readonly code: number | null;
  readonly signal: string | null;
  readonly out: string;
  readonly err: string;
};

type Run = {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  /** Resolves when stderr contains `text`; rejects when the process ends before it does. */
  seen(text: string): Promise<void>;
  /** The host's process id, as the fake host printed it. */
  hostPid(): number;
};

/** Starts a command line; it is killed when it does not end within the limit. */
function start(program: string, line: string, environment: NodeJS.ProcessEnv = {}): Run {
  const child = spawn(process.execPath, [file(program), ...line.split(' ')], {
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let out = '';
  let err = '';
  let over = false;
  const waiting = new Set<() => void>();
  child.stdout.on('data', (text: Buffer) => (out += text.toString()));
  child.stderr.on('data', (text: Buffer) => {
    // A flood must not fill our memory.
    if (err.length < 1e6) err += text.toString();
    for (const look of waiting) look();
  });
  const timer = setTimeout(() => child.kill('SIGKILL'), limitMs);
  const ended = new Promise<Ended>((resolve) => {
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      over = true;
      for (const look of waiting) look();
      resolve({ code, signal, out, err });
    });
  });
  const waitForText = (text: string) =>
    new Promise<void>((resolve, reject) => {
      const check = () => {
        if (!err.includes(text) && !over) return;
        waiting.delete(check);
        if (err.includes(text)) resolve();
        else reject(new Error(`ended without "${text}": ${err.slice(0, 2000)}`));
      };
      waiting.add(check);
      check();
    });
  return { child, ended, seen: waitForText, hostPid: () => Number(/^pid (\d+)$/m.exec(err)?.[1]) };
}

const fake = (line: string, environment?: NodeJS.ProcessEnv) =>
  start('fake-cli.js', line, environment);

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

/** Waits for a process to be gone; kills it and fails when it is not. */
async function noOrphan(pid: number): Promise<void> {
  assert.ok(pid > 0, 'the host said its pid');
  for (let waited = 0; waited < 5000; waited += 20) {
    if (!isAlive(pid)) return;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  process.kill(pid, 'SIGKILL');
  assert.unreachable(`process ${pid} was left behind`);
}

test('a successful job writes its result to stdout and everything else to stderr', async () => {
  const run = fake('train mlr good --out model --threads 2 --details');
  const { code, out, err } = await run.ended;
  assert.is(code, 0, err);
  assert.match(out, '\nmlr on 2 threads, essp, staleness 1, seed 1\n');
  assert.ok(out.includes('accuracy      84.93%'));
  assert.match(out, /\nNext: .*\n +perpetuum predict model FILE +predict new rows\n/);
  for (const words of ['10 rows, 3 columns', 'warning: two rows', '[worker 1] hello', 'a print']) {
    assert.ok(err.includes(words), `${words} in ${err}`);
  }
  assert.not(out.includes('\x1b') || err.includes('\x1b'), 'no escape codes on a pipe');
  await noOrphan(run.hostPid());
});

test('--json writes JSON lines to stdout, ending with a done event', async () => {
  const { code, out } = await fake('train mlr good --json --threads 1').ended;
  assert.is(code, 0);
  const events = out
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { event: string; threads?: number });
  assert.equal(
    events.map(({ event }) => event),
    ['clock', 'clock', 'clock', 'done'],
  );
  assert.is(events.at(-1)?.threads, 1);
});

test('predictions go to stdout without --out', async () => {
  const { code, out } = await fake('predict m predict10').ended;
  assert.is(code, 0);
  assert.is(out, '0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n');
});

/** The job, the exit code, and words of the message. */
const ends: readonly (readonly [string, number, string])[] = [
  ['train mlr data', 3, 'perpetuum: ERR_DATA train.csv:3:7: expected a number\n  found "x"\n'],
  ['train mlr bug', 1, 'perpetuum: ERR_INTERNAL undefined is not a function\n    at '],
  ['train ./p.mjs bug', 1, 'perpetuum: ERR_PROGRAM undefined is not a function\n'],
  ['train mlr rejects', 1, 'perpetuum: ERR_INTERNAL nobody waits for this\n'],
  ['train mlr exit3', 1, 'perpetuum: ERR_INTERNAL the host process exited with code 3'],
  ['train mlr exit3', 1, 'something went wrong here\n  please report'],
  ['train ./p.mjs exit3', 1, 'a custom algorithm must not call process.exit'],
  ['train mlr sigkill', 1, 'ERR_INTERNAL the host process was killed by SIGKILL'],
  [
    'train mlr endless --deadline 4',
    124,
    'ERR_DEADLINE --deadline 4 s passed while training, at epoch 3/10',
  ],
  ['train mlr loading --deadline 4', 124, 'while loading, 500.0 kB of 1.0 MB read'],
  ['train mlr deaf --deadline 4', 124, 'at epoch 2/10, objective 0.5'],
  ['train mlr blocked --deadline 4', 124, 'ERR_DEADLINE --deadline 4 s passed'],
  [
    'evaluate m flood --deadline 4 --quiet',
    124,
    'ERR_DEADLINE --deadline 4 s passed while loading',
  ],
];

for (const [line, exitCode, words] of some(ends, 5)) {
  test(`perpetuum ${line}: exit ${exitCode}, no process left`, async () => {
    const run = fake(line);
    const { code, out, err } = await run.ended;
    assert.is(code, exitCode, err.slice(-2000));
    // Only the beginning of very long output is kept.
    if (err.length < 1e6) assert.ok(err.includes(words), err.slice(-2000));
    assert.is(out, '');
    await noOrphan(run.hostPid());
  });
}

test('a host that dies during startup fails the run', async () => {
  const { code, err } = await fake('train mlr good', { FAKE_HOST: 'dies' }).ended;
  assert.is(code, 1);
  const words = 'exited with code 7 while starting; last output: cannot load a library';
  assert.ok(err.includes(words), err);
});

for (const [name, exitCode] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const) {
  for (const job of some(['endless', 'deaf', 'blocked'], name === 'SIGTERM' ? 2 : 1)) {
    posixTest(`${name} to the monitor (${job}): exit ${exitCode}, no process left`, async () => {
      const run = fake(`train mlr ${job} --json`);
      await run.seen('10 rows');
      run.child.kill(name);
      const { code, out, err } = await run.ended;
      assert.is(code, exitCode, err);
      assert.ok(err.includes(`perpetuum: ERR_ABORTED stopped by ${name} while training`), err);
      const last = JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as object;
      assert.is((last as { exitCode: number }).exitCode, exitCode);
      await noOrphan(run.hostPid());
    });
  }
}

posixTest('a second Ctrl-C kills an unresponsive host', async () => {
  const run = fake('train mlr blocked');
  await run.seen('10 rows');
  run.child.kill('SIGINT');
  await new Promise((resolve) => setTimeout(resolve, 100));
  run.child.kill('SIGINT');
  const { code } = await run.ended;
  assert.is(code, 130);
  await noOrphan(run.hostPid());
});

posixTest('SIGTERM also ends a host that never responds', async () => {
  const run = fake('train mlr good', { FAKE_HOST: 'mute' });
  await run.seen('pid ');
  run.child.kill('SIGTERM');
  const { code } = await run.ended;
  assert.is(code, 143);
  await noOrphan(run.hostPid());
});

for (const job of ['endless', 'deaf', 'flood']) {
  test(`the host exits when the monitor is killed by SIGKILL (${job})`, async () => {
    const run = fake(`train mlr ${job}`);
    // Two ways to standard error: either may come first.
    await run.seen('pid ');
    await run.seen(job === 'flood' ? 'xxx' : '10 rows');
    run.child.kill('SIGKILL');
    await run.ended;
    await noOrphan(run.hostPid());
  });
}

posixTest('the monitor handles a Ctrl-C sent to the whole process group', async () => {
  const run = fake('train mlr endless');
  await run.seen('pid ');
  await run.seen('10 rows');
  process.kill(run.hostPid(), 'SIGINT');
  run.child.kill('SIGINT');
  const { code, err } = await run.ended;
  assert.is(code, 130, err);
  assert.ok(err.includes('ERR_ABORTED stopped by SIGINT while training'), err);
  await noOrphan(run.hostPid());
});

test('a closed pipe, as with | head, ends the run silently', async () => {
  const run = fake('predict m predictions --quiet');
  run.child.stdout?.once('data', () => run.child.stdout?.destroy());
  const { code, err } = await run.ended;
  assert.is(code, 141, err);
  assert.is(err, `pid ${run.hostPid()}\n`);
  await noOrphan(run.hostPid());
});

test('predictions larger than the stdout buffer arrive in full', async () => {
  const { code, out, err } = await fake('predict m rows --quiet').ended;
  assert.is(code, 0, err);
  assert.is(out.length, 3 * limits.outputChunksMax * 80_000);
});

test('usage errors exit with 2 and go to stderr, and with --json also to stdout', async () => {
  const wrong = 'unknown model "mrl": did you mean mlr?';
  const { code, out, err } = await fake('train mrl a').ended;
  assert.is(code, 2);
  assert.is(out, '');
  assert.ok(err.startsWith(`perpetuum: ERR_CONFIG ${wrong}\n  `), err);
  const json = await fake('train mrl a --json').ended;
  const event = JSON.parse(json.out) as { event: string; exitCode: number; code: string };
  assert.equal([event.event, event.code, event.exitCode], ['error', 'ERR_CONFIG', 2]);
});

test('help, version and models print to stdout and exit with 0 without a host', async () => {
  for (const [line, word] of [
    ['--help', 'Usage: perpetuum COMMAND'],
    ['train mlr --help', '--lambda X'],
    ['--version', 'perpetuum '],
    ['models', 'matrix factorization'],
    ['doctor', 'This machine can run perpetuum.'],
  ] as const) {
    const { code, out, err } = await fake(line).ended;
    assert.is(code, 0, err);
    assert.ok(out.includes(word), out);
    assert.is(err, '');
  }
});

test('an address space limit is reported with a remedy', async () => {
  if (process.platform !== 'linux') {
    process.stdout.write('SKIPPED a limit on address space: this system sets none\n');
    return;
  }
  const limited = ['sh', '-c', 'ulimit -v 6000000; exec "$@"', 'sh'];
  const line = ['train', 'mlr', 'no-such-data', '--threads', '1'];
  const { code, err } = await startScript(file('cli.js'), line, undefined, limited).ended;
  assert.is(code, 2, err);
  assert.match(err, /^perpetuum: ERR_LIMIT .*\n {2}raise the limit on address space: ulimit -v/m);
});

test('demo prints its train command first, and suggests next steps', async () => {
  const { code, out, err } = await fake('demo --out m --threads 2').ended;
  if (!existsSync(new URL('../../examples/data/sotu.tsv.gz', import.meta.url))) {
    assert.is(code, 3);
    assert.match(err, /ERR_DATA .*the demo's data is missing/);
    return;
  }
  assert.is(code, 0, err);
  assert.match(
    err,
    /^perpetuum train lda \S*sotu\.tsv\.gz --n-components 20 .* --out m --threads 2\n/,
  );
  assert.match(err, /What to try next:\n {2}perpetuum topics m \S*sotu\.tsv\.gz --topic 0\n/);
  assert.match(out, /^Trained in .* Saved to m\.$/m);
});

test('the real CLI reports a missing model as an error instead of crashing', async () => {
  const { code, out, err } = await start('cli.js', 'predict no-such-model no-such-data --json')
    .ended;
  assert.ok(code !== null && code > 0 && code < 124, `exit ${code}`);
  assert.match(err, /^perpetuum: ERR_/m);
  const event = JSON.parse(out) as { event: string; exitCode: number };
  assert.equal([event.event, event.exitCode], ['error', code]);
});

test.run();
