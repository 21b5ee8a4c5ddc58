// An elastic launch on a spot market: four machines in network namespaces, each behind a firewall that opens
// only the documented ports. Two are up at first. Then machines get a notice, are killed without one, and return.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { attempt } from '../../../src/base/attempt.ts';
import { upTo } from '../../../src/base/lists.ts';
import { loadModel } from '../../../src/models/store/saved.ts';
import { createBreakpoint } from '../../helpers/breakpoint.ts';
import { built, lastEvent, perpetuum, startScript, withFolder } from '../../helpers/command.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { all } from '../../helpers/long.ts';
import { listPids, whyNoNamespaces, withNet, type NetHost } from '../../helpers/namespaces.ts';
import { assertNoProcesses } from '../../helpers/network-runs.ts';
import { SpotRun, writeSpotData, type SpotEvent } from '../../helpers/spot-market.ts';

const reason = all ? whyNoNamespaces() : undefined;
if (reason !== undefined) process.stdout.write(`SKIPPED the spot market: ${reason}\n`);
const marketTest = all && reason === undefined ? test : test.skip;

const [size, minHosts] = [4, 2];

/** The machines that are up at first, and ten events with all kinds. The run may fall one host below its minimum. */
function drawMarket(seed: number): { first: readonly number[]; events: readonly SpotEvent[] } {
  const prng = createTestPrng(seed);
  const pick = <T>(items: readonly T[]) => items[prng.below(items.length)]!;
  for (;;) {
    const up = new Set<number>();
    const listDown = () => upTo(size).filter((machine) => !up.has(machine));
    while (up.size < minHosts) up.add(pick(listDown()));
    const first = [...up];
    const events = upTo(10).map((): SpotEvent => {
      const returns = up.size < minHosts || (up.size < size && prng.below(2) === 0);
      const machine = pick(returns ? listDown() : [...up]);
      if (!up.delete(machine)) up.add(machine);
      return { kind: returns ? 'return' : pick(['notice', 'kill'] as const), machine };
    });
    const hasAllKinds = new Set(events.map(({ kind }) => kind)).size === 3;
    if (hasAllKinds && up.size >= minHosts) return { first, events };
  }
}

/** An ssh that enters the namespace of a machine. Like a real one, it takes a while to notice that the machine is off. */
const createSsh = (hosts: readonly NetHost[], nodeOption: string) => `
for word; do host=$last; last=$word; done
[ -e "off-$host" ] && { sleep 2; echo "ssh: connect to host $host port 22: No route to host" >&2; exit 255; }
case $host in ${hosts.map(({ address, within }) => `${address}) enter='${within.join(' ')}';;`).join(' ')} esac
(NODE_OPTIONS='${nodeOption}' TMPDIR="$PWD" exec $enter sh -c "exec $last")
[ -e "off-$host" ] && exec sleep 15`;

/** A machine that is off sends nothing, not even a reset. */
function createMachine(host: NetHost, folder: string) {
  const marker = join(folder, `off-${host.address}`);
  const signal = (pids: readonly number[], name: NodeJS.Signals) =>
    pids.forEach((pid) => attempt(() => process.kill(pid, name)));
  const readCommand = (pid: number) =>
    attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')) ?? '';
  // The pattern that the manual gives.
  const isPerpetuum = (pid: number) => /^[^ ]*node .*perpetuum-host-/.test(readCommand(pid));
  return {
    notify: () => signal(listPids(host.name).filter(isPerpetuum), 'SIGTERM'),
    powerOff() {
      writeFileSync(marker, '');
      host.cut();
      signal(listPids(host.name), 'SIGKILL');
    },
    powerOn() {
      host.heal();
      rmSync(marker);
    },
  };
}

/** Opens the model again and again while `body` runs. Returns the hashes that it saw. */
function readMeanwhile(out: string, body: () => Promise<void>): Promise<readonly string[]> {
  return withHost(1, async ({ arena }) => {
    const hashes = new Set<string>();
    const read = async () => {
      const mark = arena.mark();
      const { card } = await loadModel(out, arena);
      arena.release(mark);
      assert.is(card.training['stoppedEarly'], undefined);
      hashes.add(card.modelHash);
    };
    let isOver = false;
    const reading = async () => {
      for (; !isOver; await sleep(100)) await read();
    };
    await Promise.all([reading(), body().finally(() => (isOver = true))]);
    await read();
    return [...hashes];
  });
}

type Training = { readonly model: string; readonly options: string; readonly delayMs: number };

/** The results of an undisturbed run, and of the same on the market. */
function trainOnMarket(seed: number, { model, options, delayMs }: Training) {
  const { first, events } = drawMarket(seed);
  const story = events.map(({ kind, machine }) => `${kind} ${machine}`).join(', ');
  process.stdout.write(`\n${model}, seed ${seed}: up ${first.join(' ')}; ${story}\n`);
  return withFolder((folder) =>
    withNet(size + 1, async (net) => {
      const data = `${writeSpotData(folder, 'a.csv', 20_000)} --test ${writeSpotData(folder, 'b.csv', 10_000)}`;
      const train = (more: string) =>
        `train ${model} ${data} --threads 1 --json ${more}`.split(' ');
      const runToEnd = async (words: readonly string[]) => {
        const end = await perpetuum(words, folder);
        assert.is(end.code, 0, end.err);
        return lastEvent(end);
      };
      const served = await runToEnd(train('--max-iter 2 --out model'));
      const undisturbed = await runToEnd(['launch', '--local', '2', '--', ...train(options)]);
      const hosts = net.slice(0, size);
      for (const host of hosts) host.openOnly(['14700-14999']);
      const { nodeOption, release } = createBreakpoint(folder, { delayMs });
      writeFileSync(join(folder, 'ssh'), createSsh(hosts, nodeOption));
      const machines = hosts.map((host) => createMachine(host, folder));
      machines.forEach((machine, index) => first.includes(index) || machine.powerOff());
      const list = hosts.map(({ address }) => address).join();
      const words = [
        ...[
          'launch',
          '--ssh',
          'sh ssh',
          ...`-H ${list} --min-hosts 2 --max-restarts 10 --`.split(' '),
        ],
        ...train(`${options} --out model --checkpoint state --checkpoint-interval 5s`),
      ];
      const launcher = startScript(built('cli.js'), words, folder, net[size]!.within);
      let disturbed: Record<string, unknown> = {};
      const hashes = await readMeanwhile(join(folder, 'model'), async () => {
        const run = new SpotRun(launcher);
        await run.apply(events, machines, { up: first.length, minHosts });
        release();
        disturbed = await run.finish(events.filter(({ kind }) => kind === 'kill').length);
      });
      await assertNoProcesses(hosts);
      assert.equal(hashes, [served['modelHash'], disturbed['modelHash']]);
      return { undisturbed, disturbed };
    }),
  );
}

marketTest('spot market: boosting ends with the hash of an undisturbed run', async () => {
  await fuzzAsync({ seeds: 1, seconds: 1 }, async (seed) => {
    const options = '--n-estimators 1000 --max-depth 3 --learning-rate 0.05 --partitions 16';
    const runs = await trainOnMarket(seed, { model: 'boosting', options, delayMs: 100 });
    assert.is(runs.disturbed['modelHash'], runs.undisturbed['modelHash']);
  });
});

marketTest('spot market: fm ends within 1 % of the losses of an undisturbed run', async () => {
  await fuzzAsync({ seeds: 1, first: 2, seconds: 1 }, async (seed) => {
    const options = '--max-iter 400 --batch-size 2000';
    const runs = await trainOnMarket(seed, { model: 'fm', options, delayMs: 40 });
    const [expected, actual] = [runs.undisturbed, runs.disturbed].map((done) => [
      done['objective'] as number,
      (done['metrics'] as Record<string, number>)['logLoss']!,
    ]) as [number[], number[]];
    process.stdout.write(
      `training and test loss: ${actual.join(' ')}; undisturbed: ${expected.join(' ')}\n`,
    );
    assert.ok(actual.every((loss, i) => Math.abs(loss / expected[i]! - 1) < 0.01));
  });
});

test.run();
