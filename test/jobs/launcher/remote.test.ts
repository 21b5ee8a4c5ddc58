// Messages with a host that ssh reaches: frames, the remote command, explanations of ssh's failures.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRankStarter } from '../../../src/jobs/launcher/attempt.ts';
import { planHosts } from '../../../src/jobs/launcher/plan.ts';
import { packCode, remoteCommand } from '../../../src/jobs/launcher/remote/bootstrap.ts';
import { encodeFrame, FrameReader } from '../../../src/jobs/launcher/remote/frames.ts';
import { helloMark, type Hello } from '../../../src/jobs/launcher/remote/protocol.ts';
import {
  isDroppedLogin,
  nodeFault,
  noSshFault,
  sshCommand,
  sshFault,
  splitShellWords,
} from '../../../src/jobs/launcher/remote/ssh.ts';
import { withFolder } from '../../helpers/command.ts';
import { formatMessage } from '../../../src/base/message.ts';
import { advice } from '../../../src/base/platform-advice.ts';

const messages: readonly unknown[] = [
  { kind: 'ready' },
  {
    kind: 'job',
    job: { secret: new Uint8Array([0, 1, 255]), text: 'ä\n\u2028"', list: [1, null] },
  },
  { kind: 'event', values: { loss: NaN, up: Infinity, down: -Infinity, zero: 0, e: 1e-300 } },
  'text',
  { kind: 'output', text: 'x'.repeat(100_000) },
];

test('frames: messages round-trip with any fragmentation', () => {
  const bytes = Buffer.concat(messages.map(encodeFrame));
  for (const size of [1, 3, 4, 5, 7, 1000, bytes.length]) {
    const reader = new FrameReader();
    const found: unknown[] = [];
    for (let at = 0; at < bytes.length; at += size) {
      found.push(...reader.push(bytes.subarray(at, at + size)));
    }
    assert.equal(found, messages, `pieces of ${size}`);
  }
});

test('frames: Buffers arrive as plain bytes, and undefined fields are omitted', () => {
  const [found] = new FrameReader().push(
    encodeFrame({ secret: Buffer.from('abc'), out: undefined }),
  );
  assert.equal(found, { secret: new Uint8Array([97, 98, 99]) });
});

test('frames: malformed frames are rejected', () => {
  const other = Buffer.from('Welcome to the machine\n');
  assert.throws(
    () => new FrameReader().push(other),
    /frames of perpetuum, got a frame of \d+ bytes/,
  );
  const body = Buffer.from('{"kind":');
  const cut = Buffer.concat([Buffer.from([body.length, 0, 0, 0]), body]);
  assert.throws(() => new FrameReader().push(cut), /frames of perpetuum, got "\{"kind":"/);
});

test('ssh: the remote command works in every shell', () => {
  const inner = remoteCommand.slice("node -e '".length, -1);
  assert.is(remoteCommand, `node -e '${inner}'`);
  // Single quotes end it, ! is history to csh, a line ends a command in some, \ differs in fish.
  assert.not.match(inner, /['!\\\n]/);
});

test('ssh: the package is read for spare hosts, too', () => {
  const hosts = ['a', 'b'].map((name) => ({ name }));
  const plan = planHosts(hosts, 'a', { threads: 1, port: undefined, spares: 1 });
  assert.equal(
    plan.ranks.map(({ ssh }) => ssh),
    [undefined],
  );
  const hostEntry = pathToFileURL('/nowhere/build/dist/host.js');
  const startHost = () => {
    throw new Error('no host is started');
  };
  const start = () => createRankStarter(plan, { hostEntry, startHost, ssh: ['ssh'] });
  assert.throws(start, /the package cannot be read/);
});

test('ssh: --ssh is split into words like a shell command', () => {
  assert.equal(splitShellWords('ssh'), ['ssh']);
  assert.equal(splitShellWords(' ssh  -p 22 -o "A B" -i \'my key\' -x="y z" '), [
    'ssh',
    '-p',
    '22',
    '-o',
    'A B',
    '-i',
    'my key',
    '-x=y z',
  ]);
  assert.equal(sshCommand(['ssh', '-p', '1'], 'h', 'true').slice(-2), ['h', 'true']);
  assert.ok(sshCommand(['ssh'], 'h').includes('BatchMode=yes'), 'it never asks');
});

/** Output of ssh, exit code, and parts of the message. */
const failures: readonly (readonly [string, string, string, string])[] = [
  [
    'Host key verification failed.',
    'ERR_CONFIG',
    'its host key is unknown',
    "run ssh h once manually and verify the key's fingerprint",
  ],
  [
    'root@h: Permission denied (publickey).',
    'ERR_CONFIG',
    'it rejected the SSH key: root@h: Permission denied',
    `ssh h true must work without a password: ${advice.copySshKey.replace('HOST', 'h')}`,
  ],
  [
    'ssh: Could not resolve hostname h: Name or service not known',
    'ERR_CONFIG',
    'its name cannot be resolved',
    'correct the name, or add it to ~/.ssh/config',
  ],
  [
    'bash: line 1: node: command not found',
    'ERR_CONFIG',
    'Node.js is not on its PATH for SSH commands',
    'ssh h node --version must print 26 or newer',
  ],
  ['sh: 1: node: not found', 'ERR_CONFIG', 'Node.js', 'ssh h node --version must'],
  ['zsh:1: command not found: node', 'ERR_CONFIG', 'Node.js', 'ssh h node --version'],
  [
    'ssh: connect to host h port 22: Connection refused',
    'ERR_PEER_LOST',
    'it cannot be reached',
    'is it up, and does sshd run there? try ssh h true',
  ],
  ['ssh: connect to host h port 22: Connection timed out', 'ERR_PEER_LOST', 'reached', 'is it up'],
  ['ssh: connect to host h: No route to host', 'ERR_PEER_LOST', 'reached', 'is it up'],
  [
    '',
    'ERR_PEER_LOST',
    'ssh exited with code 255 before the host process',
    'try ssh h node --version',
  ],
];
for (const [text, code, what, next] of failures) {
  test(`ssh: maps "${text || 'nothing'}" to ${code}`, () => {
    const fault = sshFault('h', 255, text === '' ? [] : [text]);
    assert.is(fault.code, code);
    const [first = '', second = ''] = formatMessage(fault.message).split('\n');
    assert.ok(first.startsWith('h: ') && first.includes(what), first);
    assert.ok(second.includes(next), second);
  });
}

test('ssh: unsupported remote Node versions are rejected', () => {
  for (const version of ['26.0.0', '27.1.0', '100.0.0']) {
    assert.is(nodeFault('h', version), undefined, version);
  }
  for (const version of ['25.9.0', '24.11.0', '20.20.2', '9.0.0']) {
    const fault = nodeFault('h', version);
    assert.is(fault?.code, 'ERR_CONFIG', version);
    assert.ok(fault?.message.startsWith(`h: Node must be 26 or newer, found ${version}\n`));
  }
  assert.is(noSshFault('ssh', 'ENOENT').code, 'ERR_CONFIG');
});

function writePackage(folder: string, files: Readonly<Record<string, string>>) {
  for (const name of ['build/dist', 'build/wasm'])
    mkdirSync(join(folder, name), { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return packCode(pathToFileURL(join(folder, 'build/dist/host-actor.js')));
}

test('package: includes code, kernels and package.json, but no tests or source maps', () =>
  withFolder(async (folder) => {
    const scripts = [
      'host-actor.js',
      'a.cjs',
      'x.test.js',
      'x.bench.js',
      'a.js.map',
      'T.txt',
      'tab.js',
    ];
    const sent = await writePackage(folder, {
      'package.json': '{}',
      ...Object.fromEntries(scripts.map((name) => [`build/dist/${name}`, name])),
      'build/wasm/kernels.wasm': 'wasm',
      'build/wasm/kernels.wat': 'wat',
    }).encode(undefined);
    assert.is(sent.readUInt32LE(0), sent.length - 4);
    const block = brotliDecompressSync(sent.subarray(4));
    const end = 4 + block.readUInt32LE(0);
    assert.equal(JSON.parse(block.subarray(4, end).toString()), [
      ['package.json', 2],
      ['build/dist/a.cjs', 5],
      ['build/dist/host-actor.js', 13],
      ['build/wasm/kernels.wasm', 4],
    ]);
    assert.is(block.subarray(end).toString(), '{}a.cjshost-actor.jswasm');
  }));

test('package: a host answers while it receives the code, and gets it again only if it differs', () =>
  withFolder(async (folder) => {
    if (process.platform === 'win32') return;
    /** Whether the host has got the whole package, and what the package then prints. */
    const boot = async (word: string) => {
      const code = writePackage(folder, {
        'package.json': '{"type":"module"}',
        'build/dist/relay-actor.js': `export function serve() { console.error('${word}'); process.exit(); }`,
      });
      const host = spawn('env', [`TMPDIR=${folder}`, 'sh', '-c', remoteCommand]);
      const [line] = (await once(host.stdout, 'data')) as [Buffer];
      const bytes = await code.encode(
        (JSON.parse(line.toString().split(helloMark)[1]!) as Hello).code,
      );
      host.stdin.write(bytes.subarray(0, 2));
      const [answer] = (await once(host.stdout, 'data')) as [Buffer];
      assert.equal(new FrameReader().push(answer), [{ kind: 'alive' }]);
      host.stdin.write(bytes.subarray(2));
      return [bytes.length > 4, (await readText(host.stderr)).trim()];
    };
    assert.equal(await boot('a'), [true, 'a']);
    assert.equal(await boot('a'), [false, 'a']);
    assert.equal(await boot('b'), [true, 'b']);
    const own = join(folder, `perpetuum-${process.geteuid!()}`);
    writeFileSync(join(own, 'code.br'), 'damaged');
    assert.equal(await boot('b'), [true, 'b']);
    chmodSync(own, 0o777);
    assert.equal(await boot('b'), [true, 'b'], 'others could have put it there');
  }));

test('ssh: only a login that a busy sshd has dropped is repeated', () => {
  const closed = 'kex_exchange_identification: Connection closed by remote host';
  assert.ok(isDroppedLogin([closed]) && isDroppedLogin(['Connection reset by 10.0.0.1 port 22']));
  assert.not(isDroppedLogin(['stdio forwarding failed', closed]));
  for (const [output] of failures) assert.not(isDroppedLogin([output]), output);
});

test('package: a missing package is reported', () => {
  const nowhere = new URL('./nowhere/build/dist/host-actor.js', import.meta.url);
  assert.throws(() => packCode(nowhere), /the package cannot be read: ENOENT/);
});

test.run();
