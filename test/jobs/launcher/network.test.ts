// Runs of real processes over a real network: one network namespace for each host, joined by hand.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createPrng } from '../../../src/base/prng.ts';
import { createBreakpoint } from '../../helpers/breakpoint.ts';
import { lastEvent, perpetuum, withFolder } from '../../helpers/command.ts';
import {
  listPids,
  whyNoNamespaces,
  whyNoRates,
  withNet,
  type NetHost,
} from '../../helpers/namespaces.ts';
import {
  digits,
  assertNoProcesses,
  awaitResult,
  writeSecret,
  startRanks,
} from '../../helpers/network-runs.ts';
import type { Result } from '../../helpers/network-runs.ts';
import { all, longTest, some } from '../../helpers/long.ts';

const reason = whyNoNamespaces();
if (reason !== undefined) process.stdout.write(`SKIPPED runs over a real network: ${reason}\n`);
const noRates = reason ?? whyNoRates();
if (reason === undefined && noRates !== undefined)
  process.stdout.write(`SKIPPED slow links: ${noRates}\n`);

/** A network of so many hosts, and a secret of theirs. */
const withHosts = (
  size: number,
  body: (hosts: readonly NetHost[], secret: string, folder: string) => Promise<void>,
): Promise<void> =>
  withFolder((folder) =>
    withNet(size, async (hosts) => {
      await body(hosts, `--secret ${writeSecret(folder)}`, folder);
      await assertNoProcesses(hosts);
    }),
  );

const singleHostResults = new Map<string, Result>();

/** A run of one host, which others are compared to. */
async function runSingleHost(line: string): Promise<Result> {
  if (!singleHostResults.has(line)) {
    const end = await perpetuum(`train ${line} --json`.split(' '));
    assert.is(end.code, 0, end.err);
    singleHostResults.set(line, lastEvent(end) as unknown as Result);
  }
  return singleHostResults.get(line)!;
}

const mlr = (consistency: string, passes: number) =>
  `mlr ${digits} --solver sgd --C 1 --standardize --partitions 6 --threads 1 --consistency ${consistency} --max-iter ${passes}`;

for (const size of some([3, 2], 1)) {
  test(`network: mlr on ${size} hosts matches one host with bsp, and nearly with essp`, async () => {
    if (reason !== undefined) return;
    const [bsp, essp] = [await runSingleHost(mlr('bsp', 3)), await runSingleHost(mlr('essp', 8))];
    await withHosts(size, async (hosts, secret) => {
      const same = await awaitResult(startRanks(hosts, mlr('bsp', 3), secret));
      assert.is(same.modelHash, bsp.modelHash);
      // It is summed up in another order.
      assert.ok(Math.abs(same.objective / bsp.objective - 1) < 1e-12, String(same.objective));
      assert.ok(same.links.every(({ bytesSent, reconnects }) => bytesSent > 0 && reconnects === 0));
      const close = await awaitResult(startRanks(hosts, mlr('essp', 8), secret));
      const off = Math.abs(close.objective - essp.objective) / essp.objective;
      assert.ok(off < 0.15, `objective ${close.objective}, on one host ${essp.objective}`);
    });
  });
}

test('network: 100 Mbit/s with 2% packet loss does not change the model', async () => {
  if (noRates !== undefined) return;
  const passes = all ? 15 : 3;
  const { modelHash } = await runSingleHost(mlr('bsp', passes));
  await withHosts(2, async (hosts, secret) => {
    for (const host of hosts) {
      host.rate(100);
      host.loss(20);
    }
    assert.is(
      (await awaitResult(startRanks(hosts, mlr('bsp', passes), secret))).modelHash,
      modelHash,
    );
  });
});

/** Ratings that stand on a plane of rank 2, and some noise. */
function ratings(): string {
  const prng = createPrng(3);
  const lines = Array.from({ length: 6000 }, () => {
    const [user, item] = [prng.below(200), prng.below(120)];
    return `${user}\t${item}\t${1 + ((user * item) % 5)}\t0\n`;
  });
  return [...new Set(lines)].join('');
}

test('network: mf on 2 hosts matches the single-host model', async () => {
  if (reason !== undefined) return;
  await withHosts(2, async (hosts, secret, folder) => {
    const path = join(folder, 'ratings.data');
    writeFileSync(path, ratings());
    const line = `mf ${path} --format ratings --n-components 8 --max-iter 3 --threads 1 --blocks 4`;
    const { modelHash } = await runSingleHost(line);
    assert.is((await awaitResult(startRanks(hosts, line, secret))).modelHash, modelHash);
  });
});

/** Disturbs the network in the middle of a run, for a while. The run waits until the first `await` of `disturb`. */
async function disturbed(
  size: number,
  disturb: (last: NetHost) => Promise<void>,
): Promise<Result['links']> {
  const line = mlr('bsp', all ? 15 : 3);
  const { modelHash } = await runSingleHost(line);
  let links: Result['links'] = [];
  await withHosts(size, async (hosts, secret, folder) => {
    const breakpoint = createBreakpoint(folder, { clock: 20 });
    const preload = ['env', `NODE_OPTIONS=${breakpoint.nodeOption}`];
    const held = hosts.with(0, { ...hosts[0]!, within: [...hosts[0]!.within, ...preload] });
    const ranks = startRanks(held, line, secret);
    await ranks[0]!.waitForText('"clock":13');
    const disturbance = disturb(hosts.at(-1)!);
    breakpoint.release();
    await disturbance;
    const result = await awaitResult(ranks);
    assert.is(result.modelHash, modelHash);
    ({ links } = result);
  });
  return links;
}

const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

for (const end of all ? (['switch', 'own'] as const) : (['own'] as const)) {
  test(`network: a 2.5 s outage at the ${end} end does not change the model`, async () => {
    if (reason !== undefined) return;
    await disturbed(3, async (last) => {
      last.cut(end);
      await pause(2500);
      assert.not.equal(listPids(last.name), [], 'the outage began before the run ended');
      last.heal();
    });
  });
}

longTest(
  'network: reset connections reconnect, are counted and do not change the model',
  async () => {
    if (reason !== undefined) return;
    const links = await disturbed(3, async (last) => {
      for (let times = 0; times < 3; times++) {
        last.reset();
        await pause(200);
        last.hearAll();
        await pause(200);
      }
    });
    assert.ok(links.at(-1)!.reconnects >= 1, `reconnects ${links.at(-1)!.reconnects}`);
    assert.is(links[0]!.reconnects, 0, 'other links stand');
  },
);

test('network: an outage between the connection and peer timeouts is survived', async () => {
  if (reason !== undefined || !all) return;
  const links = await disturbed(2, async (last) => {
    last.cut();
    await pause(7000);
    last.heal();
  });
  assert.ok(links[0]!.reconnects >= 1, `reconnects ${links[0]!.reconnects}`);
});

test.run();
