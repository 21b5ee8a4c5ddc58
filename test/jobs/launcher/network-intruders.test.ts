// Unauthenticated peers on the network of a run: what they can read on the wire, and the result of their connections.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { built, startScript, withFolder, type ProcessResult } from '../../helpers/command.ts';
import { whyNoNamespaces, withNet, type NetHost } from '../../helpers/namespaces.ts';
import {
  digits,
  joinArguments,
  assertNoProcesses,
  port,
  awaitResult,
} from '../../helpers/network-runs.ts';
import { writeSecret, startRank, startRanks } from '../../helpers/network-runs.ts';
import { pattern } from '../../programs/pattern-program.ts';

const reason = whyNoNamespaces();
if (reason !== undefined) process.stdout.write(`SKIPPED strangers on a network: ${reason}\n`);

type Capture = { end(): Promise<Buffer> };

/** All packets of a host, from now on; undefined where there is no tcpdump. */
function capture({ within }: NetHost): Promise<Capture | undefined> {
  const [command = '', ...words] = [...within, 'tcpdump', '-i', 'eth0', '--immediate-mode'];
  const child = spawn(command, [...words, '-s', '0', '-U', '-w', '-'], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const pieces: Buffer[] = [];
  child.stdout.on('data', (piece: Buffer) => pieces.push(piece));
  const closed = new Promise<void>((resolve) => child.on('close', () => resolve()));
  const end = async () => {
    child.kill('SIGINT');
    await closed;
    return Buffer.concat(pieces);
  };
  return new Promise((resolve) => {
    void closed.then(() => resolve(undefined));
    child.stderr.on('data', (text: Buffer) => {
      if (text.toString().includes('listening on')) resolve({ end });
    });
  });
}

for (const [way, seen] of [
  ['--insecure', true],
  ['TLS', false],
] as const) {
  test(`network: a packet capture ${seen ? 'shows' : 'does not show'} deltas (${way})`, async () => {
    if (reason !== undefined) return;
    await withFolder((folder) =>
      withNet(2, async (hosts) => {
        const found = await capture(hosts[1]!);
        if (found === undefined) {
          process.stdout.write('SKIPPED packet captures: there is no tcpdump that runs here\n');
          return;
        }
        const more = seen ? '--insecure' : `--secret ${writeSecret(folder)}`;
        const line = `${built('pattern-program.js')} ${digits} --threads 1 --consistency bsp`;
        const { links } = await awaitResult(startRanks(hosts, line, more));
        const bytes = await found.end();
        assert.ok(bytes.length > links[0]!.bytesSent, 'it has all that rank 0 sent');
        assert.is(bytes.includes(pattern), seen);
        await assertNoProcesses(hosts);
      }),
    );
  });
}

test('network: unauthenticated peers are refused with a reason, and the run continues', async () => {
  if (reason !== undefined) return;
  await withFolder((folder) =>
    withNet(3, async (hosts) => {
      const [secret, wrong] = [writeSecret(folder), writeSecret(folder, 'w')];
      const two = hosts.slice(0, 2);
      const third = hosts[2]!;
      const line = `mlr ${digits} --solver sgd --consistency bsp --threads 1`;
      // This program mostly sleeps, and leaves the processors to the peers with their short timeouts.
      const long = `${built('straggling-program.js')} ${digits} --consistency bsp --threads 1 --sleep 50 --max-iter 1000000`;
      const ranks = startRanks(two, long, `--secret ${secret}`);
      await ranks[0]!.waitForText('"clock"');

      const master = { host: hosts[0]!.address, port };
      const runId = `options-${port}`;
      const intrude = (more: object): Promise<ProcessResult> => {
        const argument = { secret, runId, ...master, ...more };
        const words = [JSON.stringify(argument)];
        return startScript(built('intruder.js'), words, undefined, third.within).ended;
      };
      const join = (more: string): Promise<ProcessResult> =>
        startRank(third, `${line} ${joinArguments(two, 1, more)}`).ended;
      const running = [
        join(`--secret ${wrong}`),
        join(''),
        join('--insecure --join-timeout 3'),
        join('--insecure --deadline 2'),
        join(`--secret ${secret} --join-timeout 3`),
        intrude({ kind: 'mesh', version: '0.0.7' }),
        intrude({ kind: 'mesh', runId: 'other' }),
      ] as const;
      const [other, none, open, late, twice, version, run] = await Promise.all(running);
      // Many new connections push out those that have not authenticated yet.
      const garbage = await intrude({ kind: 'garbage' });
      const silence = await intrude({ kind: 'silence' });
      assert.is(other.code, 2, other.err);
      assert.match(other.err, /ERR_CONFIG rank 1 cannot join rank 0 .* the same secret and run\?/);
      assert.is(none.code, 2, none.err);
      assert.match(none.err, /ERR_CONFIG a run of 2 hosts \(options\) needs --secret FILE/);
      assert.is(open.code, 4, open.err);
      assert.match(open.err, /does it have a secret that this host lacks\?/, open.err);
      assert.is(late.code, 124, late.err);
      assert.is(twice.code, 4, twice.err);
      assert.match(
        twice.err,
        /it refuses: rank 1 is already connected: give each host its own rank/,
      );
      assert.match(
        version.out,
        /it refuses: version 0\.0\.7 joins a run of version \d/,
        version.err,
      );
      assert.match(run.out, /the same secret and run\?/, run.err);
      assert.is(garbage.out, 'turned away\n');
      assert.is(silence.out, 'turned away\n');

      // Warnings are shown after a delay, and dropped if the run stops before that.
      const warnings = [
        /refused a connection from 10\.77\.0\.3:\d+: .*it has a different secret or run id, or none/,
        /refused a connection from 10\.77\.0\.3:\d+: version 0\.0\.7 joins a run of version/,
        // Timing decides which limit a silent peer meets first. listener.test.ts has each of them.
        /refused a connection from 10\.77\.0\.3:\d+: (too many connections|it did not identify itself)/,
      ];
      for (const warning of warnings) await ranks[0]!.waitForText(warning, 'err');

      // Nothing of this stopped it: Ctrl-C at one host does.
      let clocks = 0;
      ranks[0]!.child.stdout?.on('data', () => (clocks += 1));
      const since = clocks;
      await Promise.race([once(ranks[0]!.child.stdout!, 'data'), ranks[0]!.ended]);
      assert.ok(clocks > since, 'the run goes on');
      ranks[1]!.child.kill('SIGINT');
      const [zero, one] = await Promise.all(ranks.map(({ ended }) => ended));
      assert.is(one?.code, 130, one?.err);
      assert.is(zero?.code, 130, zero?.err);
      assert.match(zero!.err, /ERR_ABORTED rank 1: the run was stopped before it finished/);
      for (const warning of warnings) assert.match(zero!.err, warning, zero!.err);
      await assertNoProcesses(hosts);
    }),
  );
});

test('network: hosts with mismatched options exit with code 2', async () => {
  if (reason !== undefined) return;
  await withFolder((folder) =>
    withNet(2, async (hosts) => {
      const more = `--secret ${writeSecret(folder)}`;
      const ranks = hosts.map((host, rank) => {
        const line = `mlr ${digits} --solver sgd --threads ${1 + rank} --max-iter ${3 + rank}`;
        return startRank(host, `${line} ${joinArguments(hosts, rank, more)}`);
      });
      for (const { code, err } of await Promise.all(ranks.map(({ ended }) => ended))) {
        assert.is(code, 2, err);
        assert.match(err, /ERR_CONFIG all hosts .*: maxIter is 3 on rank 0 and 4 on rank 1/);
      }
      await assertNoProcesses(hosts);
    }),
  );
});

test('network: an unresolvable rank 0 hostname exits with code 4', async () => {
  if (reason !== undefined) return;
  await withFolder((folder) =>
    withNet(2, async (hosts) => {
      const more = `--world-size 2 --master no..host:29511 --join-timeout 3 --secret ${writeSecret(folder)}`;
      const { code, err } = await startRank(hosts[1]!, `mlr ${digits} --host-rank 1 ${more}`).ended;
      assert.is(code, 4, err);
      assert.match(
        err,
        /ERR_PEER_LOST rank 1 cannot join .*\n.* {2}\S+ cannot be resolved: give rank 0 a name or an address/,
        err,
      );
    }),
  );
});

test.run();
