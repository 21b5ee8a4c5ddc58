// Hosts on ordinary networks: behind firewalls, with IPv6 only, and with names that differ from machine to machine.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { defaultPortRange, formatPortRange } from '../../../src/base/ports.ts';
import { built, lastEvent, packageFolder, startScript, withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { whyNoNamespaces, withHostsFile, withNet, type NetHost } from '../../helpers/namespaces.ts';
import { awaitResult, digits, port, startRank, writeSecret } from '../../helpers/network-runs.ts';

const reason = whyNoNamespaces();
if (reason !== undefined) process.stdout.write(`SKIPPED hosts behind firewalls: ${reason}\n`);

const training = `naive-bayes ${digits} --partitions 3 --threads 1 --json`;
const defaultPorts = formatPortRange(defaultPortRange);

type Scene = { readonly machines: readonly [NetHost, NetHost]; readonly folder: string };

/** Machines `a` and `b`. Each resolves its own name to `own`, or else to its address, like the other's. */
const onMachines = (
  { version, own }: { version: 'address' | 'address6'; own?: string },
  body: (scene: Scene) => Promise<void>,
) =>
  reason !== undefined
    ? undefined
    : withFolder((folder) =>
        withNet(2, (hosts) => {
          const [a, b] = hosts.map((host, self) => {
            const lines = hosts.map(
              (one, i) => `${(i === self && own) || one[version]} ${'ab'[i]}`,
            );
            return withHostsFile(host, join(folder, `hosts-${self}`), lines);
          });
          return body({ machines: [a!, b!], folder });
        }),
      );

/** Starts a rank on each of `places`: its machine, and its spelling of rank 0. */
const startByHand = (places: readonly (readonly [NetHost, string])[], more: string) =>
  places.map(([machine, master], rank) =>
    startRank(
      machine,
      `${training} --host-rank ${rank} --world-size ${places.length} --master ${master}:${port} ${more}`,
    ),
  );

/** Runs `launch` on machine a, with a command in place of ssh that enters the namespace of a machine. */
function launchOn({ machines: [a, b], folder }: Scene, options: string) {
  const ssh = join(folder, 'ssh');
  const enter = ({ within }: NetHost) =>
    `exec ${within.map((word) => `'${word}'`).join(' ')} sh -c "$*"`;
  const script = `while [ "$1" != a ] && [ "$1" != b ]; do shift; done
    case $1 in a) shift; ${enter(a)};; b) shift; ${enter(b)};; esac`;
  writeFileSync(ssh, script);
  const words = ['launch', '--ssh', `sh ${ssh}`, ...`${options} -- train ${training}`.split(' ')];
  return startScript(built('cli.js'), words, packageFolder, a.within).ended;
}

test('firewall: the documented ports suffice, with 127.0.1.1 and three spellings of rank 0', () =>
  onMachines({ version: 'address', own: '127.0.1.1' }, async ({ machines: [a, b], folder }) => {
    a.openOnly([port, defaultPorts]);
    b.openOnly([defaultPorts]);
    const places = [
      [a, 'a'],
      [a, 'localhost'],
      [a, 'a'],
      [b, a.address],
    ] as const;
    await awaitResult(startByHand(places, `--secret ${writeSecret(folder)}`));
  }));

test('firewall: launch keeps to --port-range, with names that have only IPv6 addresses', () =>
  onMachines({ version: 'address6' }, async (scene) => {
    for (const machine of scene.machines) machine.openOnly(['4100-4101']);
    const end = await launchOn(scene, '-H a,b,a --port-range 4100-4101');
    assert.is(end.code, 0, end.err);
    assert.is(lastEvent(end)['hosts'], 3);
  }));

longTest('firewall: two launches share the default ports of the same machines', () =>
  onMachines({ version: 'address', own: '127.0.1.1' }, async (scene) => {
    for (const machine of scene.machines) machine.openOnly([defaultPorts]);
    const ends = await Promise.all(['a,a,b', 'b,a,b'].map((list) => launchOn(scene, `-H ${list}`)));
    for (const { code, err } of ends) assert.is(code, 0, err);
  }),
);

longTest(
  'firewall: if the port of rank 0 is closed, the launcher names host, address and port',
  () =>
    onMachines({ version: 'address' }, async (scene) => {
      scene.machines[0].openOnly([defaultPorts]);
      const { code, err } = await launchOn(scene, '-H a,b --port 4000 --join-timeout 10');
      assert.is(code, 4, err);
      assert.match(err, 'rank 1 cannot join rank 0 at a:4000 (10.77.0.1)');
      assert.match(err, 'rank 1 (b) of 2 hosts did not join in time; rank 0 listens at a:4000');
      assert.match(err, 'opens TCP port 4000');
    }),
);

longTest('firewall: if the port of another rank is closed, every host names it', () =>
  onMachines({ version: 'address' }, async ({ machines: [a, b] }) => {
    b.openOnly([]);
    const places = [a, b, a].map((machine) => [machine, 'a'] as const);
    const ends = await Promise.all(startByHand(places, '--insecure').map(({ ended }) => ended));
    for (const { code, err } of ends) {
      assert.is(code, 4, err);
      assert.match(err, /rank 2 \(.+\) cannot reach rank 1 \(.+\) at 10\.77\.0\.2:14700/);
    }
  }),
);

test.run();
