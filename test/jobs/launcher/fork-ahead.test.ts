// Host processes that are preforked before their job is known (src/jobs/launcher/fork-host.ts).
import { spawn, type ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatFault } from '../../../src/base/errors.ts';
import { serveMonitor } from '../../../src/jobs/launcher/host-process.ts';
import { preforkHosts, forkHost, hostFlags } from '../../../src/jobs/launcher/fork-host.ts';
import { forkRank } from '../../../src/jobs/launcher/rank-process.ts';
import { built } from '../../helpers/command.ts';
import type { RankEnd } from '../../../src/jobs/launcher/monitor-machine.ts';
import { advice } from '../../../src/base/platform-advice.ts';

const entry = new URL('./fake-host.js', import.meta.url);

/** Forks fake hosts; the first may be one that keeps to no protocol. */
function forking(first?: 'mute' | 'dies') {
  const hosts: ChildProcess[] = [];
  const fork = () => {
    if (first !== undefined && hosts.length === 0) process.env['FAKE_HOST'] = first;
    const host = forkHost(entry);
    delete process.env['FAKE_HOST'];
    hosts.push(host);
    return host;
  };
  return { hosts, fork };
}

async function end(host: ChildProcess): Promise<void> {
  host.kill('SIGKILL');
  await once(host, 'exit');
}

const firstWord = async (host: ChildProcess) => {
  const [message] = (await once(host, 'message')) as [{ kind: string }];
  return message.kind;
};

test('prefork: early messages are delivered when the process is claimed', async () => {
  const { hosts, fork } = forking();
  const ahead = preforkHosts(fork);
  // Its first message arrives before there is a listener.
  await new Promise((resolve) => setTimeout(resolve, 500));
  const host = ahead.take();
  assert.is(host, hosts[0]);
  assert.is(await firstWord(host), 'ready');
  ahead.drop();
  assert.is(host.killed, false, 'one that is taken is not dropped');
  const other = ahead.take();
  assert.is(other, hosts[1], 'a second job has a process of its own');
  await Promise.all([end(host), end(other)]);
});

test('prefork: processes are claimed in order, and the rest are killed', async () => {
  const { hosts, fork } = forking();
  const ahead = preforkHosts(fork, 3);
  const taken = [ahead.take(), ahead.take()];
  assert.equal(taken, hosts.slice(0, 2));
  ahead.drop();
  await once(hosts[2]!, 'exit');
  assert.is(hosts[2]!.signalCode, 'SIGKILL');
  assert.equal(await Promise.all(taken.map(firstWord)), ['ready', 'ready']);
  await Promise.all(taken.map(end));
});

test('prefork: a process that has exited is replaced', async () => {
  const { hosts, fork } = forking('dies');
  const ahead = preforkHosts(fork);
  await once(hosts[0]!, 'exit');
  const host = ahead.take();
  assert.is(await firstWord(host), 'ready');
  await end(host);
});

test('prefork: a process that fails to spawn is replaced', async () => {
  const none = forkHost(new URL('./none/', import.meta.url));
  const { hosts, fork } = forking();
  const queue = [spawn('no-such-program'), none];
  const ahead = preforkHosts(() => queue.shift() ?? fork());
  await new Promise((resolve) => setImmediate(resolve));
  assert.is(ahead.take(), none, 'the second, whatever it is');
  await end(none);
  assert.is(hosts.length, 0);
});

test('prefork: an unclaimed process is killed', async () => {
  const { hosts, fork } = forking('mute');
  preforkHosts(fork).drop();
  await once(hosts[0]!, 'exit');
  assert.is(hosts[0]?.signalCode, 'SIGKILL');
});

test('prefork: a host exits if its monitor dies during startup', () => {
  const said: unknown[] = [];
  const codes: number[] = [];
  const channel = {
    connected: false,
    on: () => channel as never,
    send: (message: unknown) => Boolean(said.push(message)),
  };
  serveMonitor({
    channel: channel,
    exit: (code) => void codes.push(code),
    runJob: () => Promise.reject(new Error('no job')),
    folder: undefined,
  });
  assert.equal([codes, said], [[1], []]);
});

/** Node's options in the host process of a command that was started with `options`. */
async function optionsOfHost(...options: string[]): Promise<unknown> {
  const child = spawn(process.execPath, [...options, 'train', 'mlr', 'options']);
  let err = '';
  child.stderr.on('data', (text: Buffer) => (err += text.toString()));
  await once(child, 'close');
  return JSON.parse(/^options (.*)$/m.exec(err)?.[1] ?? JSON.stringify(err)) as unknown;
}

test('a host inherits Node options, except for -e scripts', async () => {
  const command = built('fake-cli.js');
  const text = `import(${JSON.stringify(pathToFileURL(command).href)})`;
  const common = '--enable-source-maps';
  assert.equal(await optionsOfHost(common, command), [common, ...hostFlags]);
  assert.equal(await optionsOfHost(common, '-e', text, 'itself'), hostFlags);
});

test('a spawn failure is reported once, with advice', () => {
  const ends: RankEnd[] = [];
  const child = Object.assign(new EventEmitter(), { pid: undefined, stdout: null, stderr: null });
  const rank = forkRank(
    child as unknown as ChildProcess,
    {
      message: () => undefined,
      text: () => undefined,
      ended: (end) => ends.push(end),
      err: process.stderr,
    },
    'the host process',
  );
  for (let i = 0; i < 2; i++) child.emit('error', new Error('spawn node EAGAIN'));
  rank.release();
  assert.equal(
    ends.map(({ fault }) => formatFault(fault)),
    [
      {
        code: 'ERR_LIMIT',
        message:
          'the host process could not be started: spawn node EAGAIN\n' +
          `the limit on processes and threads may have been reached: ${advice.threads}, or use fewer --threads`,
      },
    ],
  );
});

test.run();
