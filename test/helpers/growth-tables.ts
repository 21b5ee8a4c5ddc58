// Counts the exchange of one table of any size on simulated hosts. It has no data and no arithmetic, which would take most of the time.
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import { createPolicy } from '../../src/engine/parameter-server/freshness.ts';
import { defineProgram, type PartitionWork } from '../../src/engine/program/program.ts';
import { defaultSendOptions } from '../../src/engine/runtime/plan.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { createHostArena } from '../../src/engine/simulator/simulated-host.ts';
import { simulateRun } from '../../src/engine/simulator/simulated-runs.ts';
import { withLimits } from './filled-model.ts';
import { getHostMemory } from './fuzz-hosts.ts';
import { connectRun, HostCounts } from './host-traffic.ts';
import { noData } from './hosts.ts';

/** Tables and payloads are smaller by this factor. */
const scale = 64;
const [columns, clocks] = [64, 4];

export type TableTraffic = {
  readonly tableMiB: number;
  /** A push changes every `stride`-th row. */
  readonly stride: number;
};

export async function measureTableExchange(hosts: number, { tableMiB, stride }: TableTraffic) {
  const rows = (tableMiB * 2 ** 20) / scale / (4 * columns);
  const delta = new Float32Array(columns).fill(1);
  const program = defineProgram<unknown, PartitionWork, null>({
    name: 'table',
    tables: () => [{ name: 'weights', rows, columns }],
    clocks: () => clocks,
    start: () => null,
    push(ctx) {
      const table = ctx.table('weights');
      for (let row = 0; row < rows; row += stride) table.inc(row, delta);
    },
  });
  const source = { program: { builtIn: 'table' }, userKernels: undefined, canary: undefined };
  const run = { partitions: hosts, seed: 1, audit: false, policy: createPolicy('essp', 1) };
  const request = { ...source, ...run, options: {}, data: noData };
  const runs = upTo(hosts).map((rank) => {
    return { rank, arena: createHostArena(getHostMemory(rank), 1), program, request, hooks: {} };
  });
  const counts = new HostCounts(hosts);
  counts.clocks.set('table', clocks);
  const options = {
    ...({ threads: upTo(hosts).fill(1), faults: noFaults, transient: undefined } as const),
    ...({ pushMs: 1, seed: 1, run: 1, sending: defaultSendOptions } as const),
    module: compileKernels('release'),
    signal: new AbortController().signal,
    connect: connectRun(counts.createCounter({ phase: 'train', program: 'table' })),
    onEvent: () => undefined,
  };
  const { wireBytes, wireJoinBytes } = limits;
  await withLimits({ wireBytes: wireBytes / scale, wireJoinBytes: wireJoinBytes / scale }, () =>
    simulateRun(options, runs),
  );
  return counts;
}
