// No launcher drops an option in silence: each option of `launch` changes what the hosts get, or a message names it.
import type { ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { launch } from '../../../src/apps/cli/arguments/launch.ts';
import { runCommandLine } from '../../../src/apps/cli/command-line.ts';
import type { Streams } from '../../../src/apps/cli/streams.ts';
import type { FromHost, ToHost } from '../../../src/jobs/launcher/channel.ts';
import { withFolder } from '../../helpers/command.ts';
import { fakeModels } from '../../helpers/fake-models.ts';

/** A host that records its job. The first to get one after rank 0, or a lone host, is then lost. */
function startHost(jobs: string[]): ChildProcess {
  const host = new EventEmitter();
  const say = (message: FromHost) => setImmediate(() => host.emit('message', message));
  const kill = () => setImmediate(() => host.emit('exit', null, 'SIGKILL') && host.emit('close'));
  const send = (message: ToHost) => {
    if (message.kind !== 'job') return kill();
    jobs.push(
      JSON.stringify(message.job, (key, value: unknown) => (/^(id|runId)$/.test(key) ? '' : value)),
    );
    const isFirst = 'cluster' in message.job && message.job.cluster?.rank === 0;
    return isFirst
      ? say({ kind: 'event', event: { kind: 'listening', host: '', port: 9 } })
      : kill();
  };
  say({ kind: 'ready' });
  return Object.assign(host, { connected: true, send, kill }) as unknown as ChildProcess;
}

/** `effect`: the jobs of the hosts, and the manifest or plan. `said`: warnings and usage errors. */
async function observe(words: readonly string[]) {
  const [out, err, jobs] = [new PassThrough(), new PassThrough(), [] as string[]];
  await runCommandLine(['launch', ...words], {
    models: fakeModels,
    hostEntry: new URL('file:///host.js'),
    startHost: () => startHost(jobs),
    streams: { out, err, writeError: () => undefined } as unknown as Streams,
    variables: {},
  });
  const [printed, messages] = await Promise.all([out, err].map((stream) => text(stream.end())));
  const said = messages!.split('\n').filter((line) => /warning|ERR_CONFIG/.test(line));
  // The dashboard's address shows that it runs. Only the token of --token-file is the same each time.
  const dashboard = /dashboard: \S+/
    .exec(messages!)?.[0]
    .replace(/(?<=:\d+)\D.*/, (rest) => (rest.includes(token) ? token : ''))
    .replace(/:\d+/, '');
  return { effect: [...jobs, printed, dashboard].join('\n'), said: said.join('\n') };
}

const token = 'a-token-of-the-tests-that-is-long-enough';

function writeFiles(folder: string) {
  const write = (name: string, text: string) => {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  };
  return {
    secret: write('secret', 'a'.repeat(32)),
    otherSecret: write('other', 'b'.repeat(32)),
    token: write('token', token),
    hosts: write('hosts', 'localhost\nlocalhost\n'),
    host: write('host', 'localhost\n'),
  };
}

const jobs = ['train mlr data.csv --threads 1', 'evaluate model data.csv --threads 1'];

for (const size of [2, 1]) {
  for (const job of jobs) {
    test(`launch: every launcher uses or names every option (${size} hosts, ${job})`, () =>
      withFolder(async (folder) => {
        const files = writeFiles(folder);
        const launchers = {
          local: `${size}`,
          host: size === 1 ? 'localhost' : 'localhost,localhost',
          hosts: size === 1 ? files.host : files.hosts,
          kubernetes: `${size}`,
        };
        const values: Readonly<Record<string, string>> = {
          label: 'team=ml',
          'port-range': '4100-4109',
          secret: files.otherSecret,
          spares: '1',
          'token-file': files.token,
          profile: join(folder, 'profile'),
        };
        const dropped: string[] = [];
        for (const [launcher, hosts] of Object.entries(launchers)) {
          const run = (options: Readonly<Record<string, string | true>>) => {
            // The default name changes with every option.
            const fixed = launcher === 'kubernetes' && { name: 'job' };
            const all = Object.entries({
              [launcher]: hosts,
              secret: files.secret,
              ...fixed,
              ...options,
            });
            const words = all.map(
              ([name, value]) => `--${name}${value === true ? '' : `=${value}`}`,
            );
            return observe([...words, '--', ...job.split(' ')]);
          };
          const plain = await run({});
          assert.equal(await run({}), plain, 'a launch is repeatable');
          for (const { name, type, alone } of launch.options) {
            if (name in launchers) continue;
            const sample = type === 'switch' || alone === 0 || (type === 'text' ? 'other' : '2');
            const needed = name === 'token-file' && ({ dashboard: true } as const);
            const before = needed ? await run(needed) : plain;
            const { effect, said } = await run({ ...needed, [name]: values[name] ?? sample });
            const isNamed =
              said.includes(`--${name}`) || /has no log, dashboard or profile/.test(said);
            const isUsed = effect !== before.effect && !said.includes('ERR_CONFIG');
            if (!isNamed && !isUsed) dropped.push(`--${launcher} --${name}`);
          }
        }
        assert.equal(dropped, []);
      }));
  }
}

test('launch: output flags reach the pods, and a value that is overridden causes a warning', async () => {
  const line = (launcher: string) =>
    `${launcher} --quiet --join-timeout 700 -- train mlr data.csv --join-timeout 800`.split(' ');
  const pods = await observe(line('--kubernetes 2'));
  assert.match(pods.effect, /"800", .*"--quiet"\]/);
  assert.match(pods.said, '--join-timeout has no effect before --');
  const local = await observe(line('--local 2'));
  assert.match(local.effect, '"joinTimeoutMs":700000');
  assert.match(local.said, '--join-timeout has no effect after --');
});

test.run();
