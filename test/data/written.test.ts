// Atomic file writes, write errors and lock files.
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../src/base/errors.ts';
import { toWriteError } from '../../src/base/files/failure.ts';
import { makeFolder, openAtomicFile, writeFileAtomic } from '../../src/base/files/atomic-file.ts';
import { acquireLock } from '../../src/base/files/lock.ts';
import { withFolder } from '../helpers/command.ts';

const windows = process.platform === 'win32';

test('a file is replaced atomically when the write finishes', async () => {
  await withFolder(async (folder) => {
    const path = join(folder, 'predictions');
    writeFileSync(path, 'old');
    if (!windows) chmodSync(path, 0o640);
    const file = await openAtomicFile(path, '--out');
    await file.write('new ');
    await file.write(Buffer.alloc(3_000_000, 'x'));
    assert.is(readFileSync(path, 'utf8'), 'old');
    await file.finish();
    await file.discard();
    assert.is(statSync(path).size, 3_000_004);
    if (!windows) assert.is(statSync(path).mode & 0o777, 0o640, 'who may read it');
    assert.equal(readdirSync(folder), ['predictions']);
  });
});

test('writing succeeds where FileHandle.sync is broken, as in Yarn PnP', async () => {
  await withFolder(async (folder) => {
    const path = join(folder, 'model');
    const handle = await open(path, 'w');
    const methods = Object.getPrototypeOf(handle) as { sync: unknown };
    await handle.close();
    const { sync } = methods;
    methods.sync = () => {
      throw new Error('this handle cannot flush');
    };
    try {
      await writeFileAtomic(path, '--out', ['new']);
    } finally {
      methods.sync = sync;
    }
    assert.is(readFileSync(path, 'utf8'), 'new');
  });
});

test('a failed write keeps the old file and leaves no temporary file', async () => {
  await withFolder(async (folder) => {
    const path = join(folder, 'page');
    writeFileSync(path, 'old');
    const pieces = function* () {
      yield 'new';
      throw new Error('the maker fails');
    };
    await writeFileAtomic(path, '--page', pieces()).then(
      () => assert.unreachable(),
      (error: Error) => assert.is(error.message, 'the maker fails'),
    );
    assert.equal([readdirSync(folder), readFileSync(path, 'utf8')], [['page'], 'old']);
  });
});

test('symlinks are preserved, and devices are written in place', async () => {
  if (windows) return void process.stdout.write('SKIPPED links and devices: not on Windows\n');
  await withFolder(async (folder) => {
    mkdirSync(join(folder, 'disk'));
    writeFileSync(join(folder, 'disk/file'), 'old');
    symlinkSync('disk/file', join(folder, 'link'));
    await writeFileAtomic(join(folder, 'link'), '--out', ['new']);
    assert.is(readFileSync(join(folder, 'disk/file'), 'utf8'), 'new');
    assert.equal(readdirSync(folder), ['disk', 'link']);
    await writeFileAtomic('/dev/null', '--out', ['gone']);
    assert.ok(statSync('/dev/null').isCharacterDevice());
  });
});

test('errors say why a file cannot be written', async () => {
  const text = (code: string) => {
    const error = toWriteError('--out m', Object.assign(new Error('a cause'), { code }));
    return `${error.code} ${error.message}`;
  };
  assert.match(
    text('ENOSPC'),
    /^ERR_LIMIT --out m cannot be written: the disk is full\nfree up space/,
  );
  assert.match(text('EROFS'), /^ERR_CONFIG --out m cannot be written: .* read-only\n/);
  assert.match(text('ESTRANGE'), /^ERR_CONFIG --out m cannot be written: a cause\n/);
  const own = new SystemError('ERR_DATA', 'mine');
  assert.is(toWriteError('--out m', own), own);
  await withFolder(async (folder) => {
    writeFileSync(join(folder, 'file'), '');
    const refused = async (path: string) =>
      writeFileAtomic(join(folder, path), '--out', ['x']).then(
        () => '',
        (error: Error) => error.message,
      );
    assert.match(await refused('none/file'), /its folder does not exist/);
    assert.match(await refused('.'), /it is a folder/);
    if (!windows) assert.match(await refused('file/x'), /a file, not a folder/);
  });
});

test('missing folders are made, and the first new one is returned', async () => {
  await withFolder(async (folder) => {
    assert.is(await makeFolder(folder), undefined);
    assert.is(await makeFolder(join(folder, 'a/b/c')), join(folder, 'a'));
    assert.is(await makeFolder(join(folder, 'a/b/d')), join(folder, 'a/b/d'));
    writeFileSync(join(folder, 'file'), '');
    for (const path of ['file', 'file/x']) {
      await makeFolder(join(folder, path)).then(assert.unreachable, (error: Error) =>
        assert.ok('code' in error, path),
      );
    }
  });
});

/** A process number that was used and is free. */
function deadPid(): number {
  const script = 'process.stdout.write(String(process.pid))';
  return Number(execFileSync(process.execPath, ['-e', script], { encoding: 'utf8' }));
}

test('a lock has one holder until it is released', async () => {
  await withFolder(async (folder) => {
    const path = join(folder, 'lock');
    const lock = await acquireLock(path);
    if (!('release' in lock)) return assert.unreachable('nobody has it');
    const second = await acquireLock(path);
    assert.ok(!('release' in second));
    assert.equal([second.pid, second.machine], [process.pid, hostname()]);
    lock.release();
    assert.is(existsSync(path), false);
    const third = await acquireLock(path);
    if (!('release' in third)) return assert.unreachable('it was released');
    third.release();
  });
});

test('exactly one of many processes takes over a stale lock', async () => {
  await withFolder(async (folder) => {
    const path = join(folder, 'lock');
    const lock = await acquireLock(path);
    if (!('release' in lock)) return assert.unreachable('nobody has it');
    const own = JSON.parse(readFileSync(path, 'utf8')) as object;
    lock.release();
    // The same process number, started at another time, is another process.
    for (const dead of [{ pid: deadPid() }, { started: '1' }]) {
      if ('started' in dead && process.platform !== 'linux') continue;
      writeFileSync(path, JSON.stringify({ ...own, run: 'dead', ...dead }));
      const all = await Promise.all(Array.from({ length: 5 }, () => acquireLock(path)));
      const held = all.filter((one) => 'release' in one);
      assert.is(held.length, 1);
      for (const one of held) one.release();
    }
    assert.equal(readdirSync(folder), []);
  });
});

test('a lock held by another machine expires when its heartbeat stops', async () => {
  await withFolder(async (folder) => {
    const path = join(folder, 'lock');
    writeFileSync(path, JSON.stringify({ run: 'far', pid: 1, machine: 'elsewhere' }));
    let beats = 0;
    const beat = setInterval(() => utimesSync(path, ++beats, beats), 300);
    const found = await acquireLock(path);
    clearInterval(beat);
    assert.equal(found, { run: 'far', pid: 1, machine: 'elsewhere' });
    const next = await acquireLock(path);
    if (!('release' in next)) return assert.unreachable('it has fallen silent');
    next.release();
  });
});

test.run();
