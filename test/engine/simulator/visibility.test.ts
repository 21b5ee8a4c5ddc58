// Which parts of a push a read may see on several hosts: the guarantee of docs/distributed/consistency.md.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { compileKernels } from '../../../src/engine/memory/kernels.ts';
import { defineProgram, type PartitionWork } from '../../../src/engine/program/program.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { SimulatedHost } from '../../../src/engine/simulator/simulated-host.ts';
import type { Policy } from '../../../src/engine/parameter-server/freshness.ts';
import { Findings } from '../checkers/findings.ts';
import { Progress } from '../checkers/progress.ts';
import { getHostMemory, runHosts } from '../../helpers/fuzz-hosts.ts';
import { noData } from '../../helpers/hosts.ts';
import { drawPlan } from '../../helpers/ps-plan.ts';

const module = compileKernels('release');
const threads = [2, 2, 2];
const [partitions, clocks] = [6, 12];

/** A reader's view of a writer's pushes: two cells of one row, and a cell of another table. */
type Read = Readonly<Record<'reader' | 'writer' | 'clock' | 'left' | 'right' | 'count', number>>;

/** Every push adds 1 to its row in two tables. They differ in size, so the two rows mostly have different owners. */
const createProgram = (reads: Read[]) =>
  defineProgram<unknown, PartitionWork, null>({
    name: 'pairs',
    tables: () => [
      { name: 'sums', rows: 2 * partitions, columns: 2, type: 'i32' },
      { name: 'counts', rows: partitions, columns: 1, type: 'i32' },
    ],
    clocks: () => clocks,
    deltaBytes: () => 4096,
    start: () => null,
    push(ctx, { partition: reader, clock }) {
      const [sums, counts] = [ctx.table('sums'), ctx.table('counts')];
      for (let writer = 0; writer < partitions; writer++) {
        const [left = NaN, right = NaN] = sums.get(writer);
        reads.push({ reader, writer, clock, left, right, count: counts.get(writer)[0]! });
      }
      sums.inc(reader, [1, 1]);
      counts.inc(reader, [1]);
    },
  });

function collectReads(policy: Policy, seed: number): readonly Read[] {
  const reads: Read[] = [];
  const { sending, settings, faults } = drawPlan(seed);
  const source = { program: { builtIn: 'pairs' }, userKernels: undefined, canary: undefined };
  const request = { ...source, options: {}, data: noData, partitions, seed, audit: false, policy };
  const plan = { seed, threads, settings, faults: { ...noFaults, link: faults.link } };
  runHosts(
    plan,
    {},
    {
      open({ time, changed }) {
        const findings = new Findings();
        const hosts = threads.map(
          (_, rank) =>
            new SimulatedHost({
              program: createProgram(reads),
              module,
              time,
              slowdowns: [],
              memory: getHostMemory(rank),
              request,
              place: { rank, size: threads.length, run: 1, threads, sending },
              pushMs: (worker, clock) => 1 + ((worker * 7 + clock * 13 + rank * 5) % 16),
              changed: () => changed(rank),
            }),
        );
        return { hosts, findings, progress: new Progress(Infinity, findings) };
      },
      sampled: () => undefined,
    },
  );
  assert.is(reads.length, clocks * partitions * partitions);
  return reads;
}

const seeds = [1, 2, 3, 4];

test('visibility: with bsp a read sees all earlier clocks in all tables, and nothing else', () => {
  for (const seed of seeds) {
    for (const read of collectReads({ consistency: 'bsp', staleness: 0 }, seed)) {
      assert.equal([read.left, read.right, read.count], [read.clock, read.clock, read.clock]);
    }
  }
});

for (const consistency of ['ssp', 'essp', 'async'] as const) {
  test(`visibility: only recent remote pushes are partly visible, row by row (${consistency})`, () => {
    const staleness = 3;
    const reads = seeds.flatMap((seed) => collectReads({ consistency, staleness }, seed));
    for (const read of reads) {
      const { reader, writer, clock, left, right, count } = read;
      const place = JSON.stringify(read);
      assert.is(left, right, `a row changes as a whole: ${place}`);
      if (reader >> 1 === writer >> 1) assert.is(left, count, `a push of this host: ${place}`);
      if (consistency !== 'async') assert.ok(Math.min(left, count) >= clock - staleness, place);
    }
    assert.ok(
      reads.some(({ left, count }) => left !== count),
      'the runs include pushes that show in part',
    );
  });
}

test.run();
