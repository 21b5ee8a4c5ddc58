// Killed runs resume from their last checkpoint and produce the same model.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { addChecksum } from '../../src/base/checksum.ts';
import { posixTest } from '../helpers/platform.ts';
import { createBreakpoint } from '../helpers/breakpoint.ts';
import { lastEvent, packageFolder, perpetuum, start, withFolder } from '../helpers/command.ts';
import { listChildProcesses } from '../../src/tools/report/run-command.ts';
import { longTest } from '../helpers/long.ts';

const data = join(packageFolder, 'examples/data/digits.csv.gz');
const kmeans = ['train', 'kmeans', data, '--n-clusters', '30', '--json'];
const line = [...kmeans, '--n-init', '16'];
const endlessLine = [...kmeans, '--n-init', '999'];
const often = ['--checkpoint', 'state', '--checkpoint-interval', '0.01s'];

/** Oldest first. */
const listStates = (folder: string) => {
  const path = join(folder, 'state');
  const names = existsSync(path) ? readdirSync(path) : [];
  const states = names.filter((name) => name.endsWith('.state'));
  return states.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
};

function damage(path: string): void {
  const bytes = readFileSync(path);
  bytes[bytes.length - 5]! ^= 1;
  writeFileSync(path, bytes);
}

/** Starts a training, and kills it once it has written a state that was not there. */
async function trainAndKill(
  folder: string,
  threads: number,
  signal: NodeJS.Signals,
  saved: readonly string[] = often,
): Promise<void> {
  const before = new Set(listStates(folder));
  const breakpoint = createBreakpoint(folder, { checkpoints: 1 });
  const { child, ended } = breakpoint.start([...line, ...saved, '--threads', `${threads}`]);
  let over = false;
  void ended.then(() => (over = true));
  while (!over && listStates(folder).every((name) => before.has(name))) await sleep(10);
  if (over) assert.unreachable(`it ended before it could be killed: ${(await ended).err}`);
  if (signal === 'SIGKILL')
    for (const pid of listChildProcesses(child.pid!)) process.kill(pid, signal);
  child.kill(signal);
  await ended;
}

const referenceHash = perpetuum(line, packageFolder).then((ended) => lastEvent(ended)['modelHash']);

test('checkpoint: a run killed twice resumes with different thread counts', () =>
  withFolder(async (folder) => {
    await trainAndKill(folder, 1, 'SIGKILL');
    await trainAndKill(folder, 3, 'SIGKILL');

    const others = ['--random-state', '7', '--init', 'k-means++'];
    const other = await perpetuum([...line, ...often, ...others], folder);
    assert.is(other.code, 2);
    assert.match(
      other.err,
      /is from a different training run: .*--random-state was 1 and is now 7/,
    );
    assert.match(other.err, /--init was "parallel" and is now "k-means\+\+"/);

    cpSync(join(folder, 'state'), join(folder, 'damaged'), { recursive: true });
    listStates(folder).forEach((name) => damage(join(folder, 'damaged', name)));
    const none = await perpetuum([...line, '--checkpoint', 'damaged'], folder);
    assert.is(none.code, 7, none.err);

    damage(join(folder, 'state', listStates(folder).at(-1) ?? ''));
    const ended = await perpetuum([...line, ...often, '--threads', '2'], folder);
    assert.is(ended.code, 0, ended.err);
    assert.match(ended.err, /state: it is corrupt/);
    assert.match(ended.err, /resuming after pass \d+: checkpoint of .* in state/);
    assert.is(lastEvent(ended)['modelHash'], await referenceHash);
    assert.not(existsSync(join(folder, 'state')), 'a finished training leaves no states');
  }));

test('checkpoint: the folder is locked against other runs from the start', () =>
  withFolder(async (folder) => {
    const breakpoint = createBreakpoint(folder);
    const first = breakpoint.start([...line, '--checkpoint', 'state']);
    const lock = join(folder, 'state', '.training.lock');
    while (!existsSync(lock)) await sleep(10);
    const second = await perpetuum(
      [...line, '--checkpoint', 'state', '--random-state', '7'],
      folder,
    );
    breakpoint.release();
    assert.is(second.code, 2);
    assert.match(second.err, /--checkpoint \S*state: another run \(process \d+ on .*/);
    assert.is((await first.ended).code, 0);
    assert.not(existsSync(join(folder, 'state')));
  }));

test('checkpoint: a graceful stop saves a checkpoint and a model', () =>
  withFolder(async (folder) => {
    await trainAndKill(folder, 1, 'SIGTERM');
    assert.ok(listStates(folder).length > 0);
    const ended = await perpetuum([...line, ...often], folder);
    assert.is(lastEvent(ended)['modelHash'], await referenceHash);
  }));

posixTest('checkpoint: an incompatible checkpoint falls back to the saved model', () =>
  withFolder(async (folder) => {
    const saved = [...often, '--out', 'model'];
    const state = join(folder, 'state');
    const asOfLater = () => {
      for (const name of listStates(folder)) {
        const bytes = readFileSync(join(state, name), 'latin1');
        const end = bytes.indexOf('\n');
        const { checksum: _, ...header } = JSON.parse(bytes.slice(0, end));
        const later = JSON.stringify(addChecksum({ ...header, format: 9 }));
        writeFileSync(join(state, name), later + bytes.slice(end), 'latin1');
      }
    };
    await trainAndKill(folder, 1, 'SIGKILL', saved);
    asOfLater();
    const without = await perpetuum([...line, ...saved], folder);
    assert.is(without.code, 7, without.err);
    assert.match(without.err, /it has format 9, and this version reads 1/);

    rmSync(state, { recursive: true });
    await trainAndKill(folder, 1, 'SIGTERM', saved);
    const left = join(folder, 'left');
    cpSync(join(folder, 'model'), left, { recursive: true });
    asOfLater();
    const ended = await perpetuum([...line, ...saved], folder);
    assert.is(ended.code, 0, ended.err);
    assert.match(ended.err, /resuming from the model in .*model, as with --warm-start/);
    assert.not(existsSync(state));
    const same = await perpetuum([...line, '--warm-start', left], folder);
    assert.is(lastEvent(ended)['modelHash'], lastEvent(same)['modelHash']);
  }),
);

test('checkpoint: SIGUSR1 writes one, and the run continues', () =>
  withFolder(async (folder) => {
    if (process.platform === 'win32') return;
    const rarely = ['--checkpoint', 'state', '--checkpoint-interval', '1h', '--threads', '1'];
    const run = start([...endlessLine, ...rarely], folder);
    await run.waitForText('"clock"');
    assert.equal(listStates(folder), []);
    let err = '';
    run.child.stderr!.on('data', (text: Buffer) => (err += text.toString()));
    run.child.kill('SIGUSR1');
    while (run.child.exitCode === null && !err.includes('saved to')) await sleep(10);
    run.child.kill('SIGINT');
    const ended = await run.ended;
    assert.is(ended.code, 130, `it went on: ${ended.err}`);
    assert.match(ended.err, /checkpoint after pass \d+ saved to state/);
    assert.ok(listStates(folder).length > 0);
  }));

longTest('checkpoint: writing 100 checkpoints of 12 MB does not leak memory', () =>
  withFolder(async (folder) => {
    const lines = Array.from({ length: 60_000 }, (_, user) => `${user} ${user % 499} ${user % 5}`);
    writeFileSync(join(folder, 'ratings'), lines.join('\n'));
    const job = [
      'train',
      'mf',
      'ratings',
      '--n-components',
      '48',
      '--max-iter',
      '100',
      '--threads',
      '2',
    ];
    const measurePeak = async (more: readonly string[]) =>
      lastEvent(await perpetuum([...job, '--json', ...more], folder))['memoryBytesMax'] as number;
    const more =
      (await measurePeak(['--checkpoint', 'state', '--checkpoint-interval', '0.001s'])) -
      (await measurePeak([]));
    // V8 collects after 64 MiB on each of the two threads that hold a state; two more states are in use.
    assert.ok(more < 2e8, `${Math.round(more / 1e6)} MB more`);
  }),
);

test.run();
