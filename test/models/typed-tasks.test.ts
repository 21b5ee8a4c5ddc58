// The typed tasks of solvers. The mistakes that must not compile are in test/programs/typed-tasks-program.ts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Host } from '../../src/engine/supervisor/host.ts';
import { lockStep } from '../../src/models/core/train/run.ts';
import { measureTraffic } from '../helpers/fit-cluster.ts';
import { importProgram, withHost } from '../helpers/hosts.ts';
import { withCluster } from '../helpers/joined-hosts.ts';
import { placeSamples } from '../helpers/models.ts';

const program = await importProgram('typed-tasks-program');
const targets = Array<number>(200).fill(0);

async function sumOn(host: Host) {
  const values = targets.map(() => [1]);
  const { plan, clocks } = await host.run(program, {
    program: { url: new URL('./typed-tasks-program.js', import.meta.url).href },
    userKernels: undefined,
    canary: undefined,
    data: placeSamples(host.arena, {
      storage: 'f32',
      values,
      targets,
      columns: 1,
      classes: 2,
      scale: 1,
    }),
    options: {},
    partitions: 7,
    seed: 1,
    audit: false,
    policy: lockStep,
  });
  const first = plan.buffers['results']! / 8;
  return { clocks, sums: [...host.arena.f64.subarray(first, first + 6)] };
}

test('typed tasks: sums are correct, and bit-identical on 1 and 3 threads', async () => {
  const alone = await withHost(1, sumOn);
  for (const [cell, sum] of alone.sums.entries()) {
    const x = (i: number) => 1 + Number(cell >= 2 && i >= 50) + Number(cell >= 4 && i >= 199);
    const expected = targets.reduce((total, _, i) => total + x(i) / (i + 1), 0);
    assert.ok(Math.abs(sum / expected - 1) < targets.length * Number.EPSILON, `${cell}: ${sum}`);
  }
  assert.equal(await withHost(3, sumOn), alone);
});

for (const threads of [
  [2, 1],
  [1, 1, 1],
]) {
  test(`typed tasks: ${threads.length} hosts match one host's sums and clocks, and receive only changes`, async () => {
    const alone = await withHost(1, sumOn);
    const hosts = await withCluster(threads, (cluster) =>
      Promise.all(cluster.map((host) => measureTraffic(host, () => sumOn(host)))),
    );
    for (const { result } of hosts) assert.equal(result.sums, alone.sums);
    assert.is(hosts[0]!.result.clocks, alone.clocks);
    // In rows of 8 KiB: each other host gets the constant, a small change, and at most a row of messages. Of the two
    // large changes it gets two shards from rank 0.
    const rows = (threads.length - 1) * (200 + 1 + 1 + (2 * (200 + 150)) / threads.length);
    assert.ok(hosts[0]!.sent < 8192 * rows, `${hosts[0]!.sent}`);
  });
}

test.run();
