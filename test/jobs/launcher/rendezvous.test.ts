// Ranks discover the address of rank 0 through a local file, or
// through a PMI launcher over real sockets.
import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createLockHolder } from '../../../src/base/files/lock.ts';
import { SystemError } from '../../../src/base/errors.ts';
import { findLauncher, type ProcessFiles } from '../../../src/jobs/launcher/launcher-process.ts';
import { createPmiRendezvous } from '../../../src/jobs/launcher/pmi-rendezvous.ts';
import { createFileRendezvous } from '../../../src/jobs/launcher/file-rendezvous.ts';
import { parseResponse, Pmi } from '../../../src/jobs/launcher/pmi.ts';
import { formatBindingWarning, computeCoreShare } from '../../../src/jobs/launcher/rank-cores.ts';
import { withFolder } from '../../helpers/command.ts';

async function failure(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
  } catch (thrown) {
    assert.ok(thrown instanceof SystemError, String(thrown));
    return `${thrown.code} ${thrown.message.split('\n')[0]}`;
  }
  return 'nothing was thrown';
}

test('file rendezvous publishes the address of rank 0 and cleans up', () =>
  withFolder(async (directory) => {
    const meet = (launch: string, timeoutMs = 5000) =>
      createFileRendezvous({ launch, timeoutMs, directory });
    const [zero, one, other] = [meet('a'), meet('a'), meet('b', 150)];
    const own = await zero.begin();
    assert.equal(own.rankZero, { host: '127.0.0.1', port: 0 });
    const found = one.find();
    await new Promise((resolve) => setTimeout(resolve, 50));
    await zero.announce(4711);
    assert.equal(await found, { ...own, rankZero: { host: '127.0.0.1', port: 4711 } });
    // Another launch of the same machine at the same time.
    assert.is(await failure(other.find()), 'ERR_PEER_LOST rank 0 of b did not join within 0.15 s');
    const folder = join(directory, `perpetuum-${userInfo().uid}`);
    if (process.platform !== 'win32') {
      const [file = ''] = readdirSync(folder);
      const modes = [folder, join(folder, file)].map((path) => statSync(path).mode & 0o777);
      assert.equal(modes, [0o700, 0o600]);
    }
    zero.close();
    assert.equal(readdirSync(folder), []);
  }));

test('file rendezvous ignores a stale file', () =>
  withFolder(async (directory) => {
    const zero = createFileRendezvous({ launch: 'a', timeoutMs: 150, directory });
    await zero.announce(4711);
    const folder = join(directory, `perpetuum-${userInfo().uid}`);
    const [file = ''] = readdirSync(folder);
    writeFileSync(
      join(folder, file),
      JSON.stringify({ ...createLockHolder(), pid: 2 ** 30, port: 1, secret: '00' }),
    );
    const one = createFileRendezvous({ launch: 'a', timeoutMs: 150, directory });
    assert.match(await failure(one.find()), /^ERR_PEER_LOST rank 0 of a did not join/);
  }));

test('file rendezvous rejects a folder that other users can access', () =>
  withFolder((directory) => {
    if (process.platform === 'win32') return;
    const folder = join(directory, `perpetuum-${userInfo().uid}`);
    mkdirSync(folder);
    chmodSync(folder, 0o755);
    const open = () => createFileRendezvous({ launch: 'a', timeoutMs: 1, directory });
    assert.throws(open, /must be a folder that only you can access/);
  }));

test('PMI responses from MPICH and Slurm are parsed', () => {
  const read = (line: string) => Object.fromEntries(parseResponse(line));
  assert.equal(read('cmd=get_result rc=0 msg=success value=a b=c'), {
    cmd: 'get_result',
    rc: '0',
    msg: 'success',
    value: 'a b=c',
  });
  assert.equal(read('cmd=barrier_out'), { cmd: 'barrier_out' });
  assert.equal(read('value='), { value: '' });
});

/** Plays mpiexec for its ranks. `seen`: messages that passed through it. */
async function withLauncher(
  size: number,
  body: (open: () => Pmi, seen: string[]) => Promise<void>,
): Promise<void> {
  const store = new Map<string, string>();
  const seen: string[] = [];
  let inside: Socket[] = [];
  const answer = (socket: Socket, line: string) => {
    seen.push(line);
    const { cmd = '', key = '', value = '' } = Object.fromEntries(parseResponse(line));
    const send = (text: string) => socket.write(`cmd=${text}\n`);
    if (cmd === 'put') store.set(key, value);
    if (cmd === 'init') send('response_to_init pmi_version=1 pmi_subversion=1 rc=0');
    else if (cmd === 'get_my_kvsname') send('my_kvsname kvsname=kvs_7');
    else if (cmd === 'put') send('put_result rc=0 msg=success');
    else if (cmd === 'get') send(`get_result rc=0 msg=success value=${store.get(key) ?? ''}`);
    else if (cmd === 'finalize') socket.end('cmd=finalize_ack\n');
    else if (cmd === 'barrier_in') {
      inside.push(socket);
      if (inside.length < size) return;
      for (const one of inside) one.write('cmd=barrier_out\n');
      inside = [];
    }
  };
  const server = createServer((socket) => {
    let text = '';
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      const lines = (text + bytes.toString()).split('\n');
      text = lines.pop() ?? '';
      for (const line of lines) answer(socket, line);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  try {
    await body(() => new Pmi(connect(port, '127.0.0.1')), seen);
  } finally {
    server.close();
  }
}

test('PMI rendezvous gives every rank the secret without sending it in plaintext', () =>
  withLauncher(3, async (open, seen) => {
    const meetings = [0, 1, 2].map((rank) =>
      createPmiRendezvous({
        pmi: open(),
        rank,
        size: 3,
        host: 'node1',
        port: 0,
        timeoutMs: 10_000,
      }),
    );
    const [zero, ...others] = meetings;
    const own = await zero!.begin();
    const found = others.map((one) => one.find());
    await zero!.announce(4711);
    for (const one of await Promise.all(found)) {
      assert.equal(one, { ...own, rankZero: { host: 'node1', port: 4711 } });
    }
    assert.is(own.runId, 'kvs_7');
    const secret = Buffer.from(own.secret);
    for (const text of ['hex', 'base64', 'base64url'] as const) {
      assert.not(seen.some((line) => line.includes(secret.toString(text))));
    }
    assert.ok(
      seen.every((line) => line.length < 1024),
      'values are as short as PMI wants them',
    );
  }));

test('PMI rendezvous fails if a rank never joins or the launcher exits', () =>
  withLauncher(2, async (open) => {
    const late = { pmi: open(), rank: 1, size: 2, host: 'a', port: 0, timeoutMs: 150 };
    const alone = createPmiRendezvous(late);
    const why = 'ERR_PEER_LOST not all 2 ranks joined within 0.15 s';
    assert.is(await failure(alone.find()), why);
    alone.close();
    const pmi = open();
    await pmi.begin();
    await pmi.end();
    assert.match(
      await failure(pmi.barrier()),
      /^ERR_PEER_LOST rendezvous through the launcher failed/,
    );
  }));

/** Processes by id: parent, start, and environment. */
const processes: Readonly<Record<number, readonly [number, number, string]>> = {
  1: [0, 1, ''],
  20: [1, 100, 'HOME=/'],
  30: [20, 200, 'HOME=/\0PMI_RANK=0\0A=1'],
  31: [30, 201, 'PMI_RANK=0\0HOME=/'],
  40: [20, 300, 'XPMI_RANK=0'],
  50: [1, 400, 'PMI_RANK=1'],
};
const files: ProcessFiles = (pid, file) => {
  const [parent, started, variables = ''] = processes[pid] ?? [];
  if (parent === undefined) return undefined;
  if (file === 'environ') return variables;
  if (file === 'status') return `Name: a\nCpus_allowed:\t${pid === 31 ? '0f' : 'ff'}\n`;
  const rest = ['0', ...Array.from({ length: 16 }, () => '0'), started];
  return `${pid} (a b) c) S ${parent} ${rest.join(' ')} 0`;
};

test('the launcher is the nearest ancestor without a rank, and its exit is detected', () => {
  const findLauncherId = (own: number): string | undefined =>
    findLauncher(own, 'PMI_RANK', files)?.id;
  assert.is(findLauncherId(31), '20-100');
  assert.is(findLauncherId(30), '20-100');
  assert.is(findLauncherId(40), '20-100');
  // Its parent was the launcher, and is gone already.
  assert.equal([findLauncherId(50), findLauncherId(99)], [undefined, undefined]);
  const binds = (own: number) => findLauncher(own, 'PMI_RANK', files)?.pinsCores;
  assert.equal([binds(31), binds(30)], [true, false], 'ranks with cores of their own, and without');
  let started = true;
  const changing: ProcessFiles = (pid, file) =>
    started || pid !== 20 ? files(pid, file) : files(30, file);
  const found = findLauncher(31, 'PMI_RANK', changing);
  assert.is(found?.isRunning(), true);
  started = false;
  assert.is(found?.isRunning(), false, 'another process has its number');
});

test("a rank's core count follows CPU binding and the number of local ranks", () => {
  const share = (localSize: number, free: number, isBound = false, cores?: number) =>
    computeCoreShare({ localSize, cores }, isBound, { all: 8, free });
  assert.is(share(2, 8), 4);
  assert.is(share(16, 8), 1);
  assert.is(share(2, 1, true), 1, 'bound to one core');
  assert.is(share(2, 3, true), 3, 'bound to three: they are its own');
  assert.is(share(1, 8, false, 6), 6, 'six were reserved');
  assert.is(share(1, 1, true, 6), 1, 'six were reserved for the script, and the step has one');
  // If no cores are reserved for each task, srun lets all tasks use all cores of the step.
  assert.is(share(4, 8, true), 2, 'bound to the cores of all ranks');
  const inStep = (localSize: number, free: number, isBound: boolean) =>
    computeCoreShare({ localSize, cores: undefined, coresHere: 6 }, isBound, { all: 64, free });
  assert.is(inStep(3, 6, true), 2, 'bound to the cores of the step');
  assert.is(inStep(3, 64, false), 2, 'not bound, and other jobs are on the machine');
  assert.is(inStep(3, 1, true), 1, 'bound to one core of the step');
  const text = (by: string, threads: number, ranks: number, all: number, free: number) =>
    formatBindingWarning(by, { threads, ranks }, { all, free });
  assert.is(
    text('Open MPI', 1, 2, 8, 1),
    'Open MPI lets each rank use 1 of the 8 cores here, for 1 thread: ' +
      'mpirun --bind-to none gives it more',
  );
  assert.match(
    text('Slurm', 1, 1, 8, 1) ?? '',
    /^Slurm lets this process .* --cpus-per-task=N of srun/,
  );
  const asked = { threads: 1, ranks: 1, hasExplicitCores: true };
  assert.is(
    formatBindingWarning('Slurm', asked, { all: 8, free: 1 }),
    undefined,
    'one core was asked for',
  );
  assert.match(text('Slurm', 8, 1, 8, 2) ?? '', /use 2 of the 8 cores here, for 8 threads/);
  assert.match(
    formatBindingWarning('Open MPI', { threads: 1, ranks: 1, inJob: true }, { all: 8, free: 1 }) ??
      '',
    /mpirun --bind-to none, or --cpus-per-task=N of the job, gives it more$/,
  );
  assert.is(text('Open MPI', 1, 8, 8, 1), undefined, 'all cores are in use');
  assert.is(text('Slurm', 4, 1, 8, 4), undefined, 'as many as were asked for');
  assert.is(text('MPICH', 4, 2, 8, 8), undefined);
});

test.run();
