// Runs test/programs/replicated-program.ts on simulated hosts while faults happen. Reads and final tables are checked by the
// visits that the rows themselves count, not by the engine's clocks or stamps.
import { limits } from '../../src/base/limits.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import { choosePeriod } from '../../src/engine/parameter-server/replicas/rounds.ts';
import type { TableSpec } from '../../src/engine/parameter-server/types.ts';
import type { Snapshot } from '../../src/engine/program/passes.ts';
import { listPersistentRegions } from '../../src/engine/runtime/checkpoint/regions.ts';
import { defaultSendOptions, type RunRequest } from '../../src/engine/runtime/plan.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { SimulatedHost } from '../../src/engine/simulator/simulated-host.ts';
import { Findings } from '../engine/checkers/findings.ts';
import { Progress } from '../engine/checkers/progress.ts';
import {
  createReplicatedProgram,
  type ReplicatedOptions,
  type RowRead,
} from '../programs/replicated-program.ts';
import { denseRow } from './cluster.ts';
import { checkLoss, runHosts, threadsMax, type HostEnvironment } from './fuzz-hosts.ts';
import { noData } from './hosts.ts';
import { drawPlan, pickOne, type FuzzPlan } from './ps-plan.ts';
import { memoryBytesFor } from './simulated-memory.ts';

// Small tables stand for large ones here, so their rare rows must keep their long periods.
Object.assign(limits, { replicaCheapBytes: 0 });

export type ReplicaPlan = ReplicatedOptions &
  Pick<FuzzPlan, 'seed' | 'threads' | 'partitions' | 'pushMs' | 'sending' | 'settings' | 'faults'> &
  Pick<RunRequest, 'policy' | 'stalenessCap' | 'audit' | 'resume' | 'canary' | 'check'> & {
    /** See NodeTuning. */
    readonly sliceMs?: number;
  };

type Planted = {
  /** Breaks a host before it starts. */
  readonly plant?: (host: SimulatedHost, rank: number) => void;
  /** Changes the options of one host. */
  readonly vary?: (rank: number) => Partial<ReplicatedOptions>;
  /** Leaves stale reads to --audit. */
  readonly ignoresReads?: boolean;
};

const module = compileKernels('release');
const memories: WebAssembly.Memory[] = [];
function getMemory(rank: number): WebAssembly.Memory {
  const pages = memoryBytesFor(threadsMax, 64 * 2 ** 20) / 65_536;
  return (memories[rank] ??= new WebAssembly.Memory({
    initial: pages,
    maximum: pages,
    shared: true,
  }));
}

/** A replicated table with `values` values, and a count for each partition. */
export const createTable = (rows: number, partitions: number, values = partitions): TableSpec => ({
  name: 'weights',
  rows,
  columns: values + partitions,
  accumulators: partitions,
  access: 'replicated',
});

/** Uses in no order, which a byte holds exactly. */
export const listUses = (rows: number) =>
  upTo(rows).map((row) => [4, 4096, 0, 64, 1, 16, 256][row % 7]!);

/** A run without faults, in which rank 0 is slow. */
export const createPlan = (threads: readonly number[], more: Partial<ReplicaPlan> = {}) =>
  ({
    seed: 1,
    threads,
    partitions: 6,
    tables: [{ ...createTable(21, 6), uses: listUses(21) }],
    passClocks: 12,
    passes: 2,
    policy: { consistency: 'essp', staleness: 4 },
    audit: false,
    canary: undefined,
    pushMs: threads.map((_, rank) => (rank === 0 ? 5 : 1)),
    sending: defaultSendOptions,
    settings: {},
    faults: { ...noFaults, link: { ...noFaults.link, latencyMs: 4 } },
    ...more,
  }) satisfies ReplicaPlan;

export function drawReplicaPlan(seed: number): ReplicaPlan {
  const { threads, consistency, pushMs, sending, settings, faults, audit } = drawPlan(seed);
  const prng = createPrng(seed, 8);
  // Some workers may have no partition.
  const partitions = Math.max(threads.length + 2, sumBy(threads, Number) - 1 + prng.below(4));
  const staleness = consistency === 'bsp' ? 0 : pickOne(prng, [0, 1, 1, 2, 3, 5]);
  const tables = upTo(1 + prng.below(3)).map((i): TableSpec => {
    const rows = 1 + prng.below(pickOne(prng, [3, 30]));
    const table = { ...createTable(rows, partitions, partitions + prng.below(4)), name: `t${i}` };
    const own = prng.below(3) === 0 ? { staleness: prng.below(5) } : {};
    if (prng.below(5) > 0)
      return { ...table, ...own, uses: prng.below(5) > 0 ? listUses(rows) : undefined };
    const access = pickOne(prng, ['snapshot', 'rows'] as const);
    const barrierOnly = access === 'snapshot' && seed % 2 === 0;
    return { ...table, ...own, accumulators: 0, access, barrierOnly };
  });
  const [passClocks, passes] = [1 + prng.below(seed % 3 ? 10 : 50), 1 + prng.below(3)];
  // With other tables, a mailbox may pause while it holds their lock, and a simulation has only one thread.
  const mayPause =
    !audit &&
    staleness > 0 &&
    tables.every((table) => table.access === 'replicated' && table.staleness !== 0);
  return {
    seed,
    threads,
    partitions,
    tables,
    passClocks,
    passes,
    barrierEvery: pickOne(prng, [NaN, NaN, passClocks, 3]),
    endAt: prng.below(3) === 0 ? prng.below(passClocks) : undefined,
    policy: { consistency, staleness },
    stalenessCap: prng.below(2) === 0 ? staleness : undefined,
    audit,
    canary: undefined,
    pushMs,
    sending: { ...sending, encoding: 'full' },
    settings,
    faults,
    ...(mayPause && { sliceMs: 0 }),
  };
}

/** The clocks that workers may run ahead of the rounds, as the manual has them. */
function findLag(plan: ReplicaPlan): number {
  const { policy, tables, stalenessCap = Infinity, passClocks, threads } = plan;
  const stalenesses = tables.map((table) => table.staleness ?? policy.staleness);
  const half = Math.ceil(Math.max(1, Math.min(stalenessCap, ...stalenesses)) / 2);
  const isSet = ({ access, staleness }: TableSpec) => access === 'replicated' && Boolean(staleness);
  if (stalenessCap < Infinity || tables.some(isSet)) return half;
  const [period, overlap] = [4 * threads.length, threads.length ** 3].map((parts) =>
    Math.max(1, Math.min(16, Math.floor(passClocks / parts))),
  );
  return period! + Math.max(half, overlap!) - 1;
}

/** The clocks by which a read of a row may lag. */
function findBound(plan: ReplicaPlan, { table, row, clock }: RowRead): number {
  const { policy, stalenessCap = Infinity, barrierEvery = NaN, passClocks } = plan;
  if (policy.consistency === 'bsp' || clock % barrierEvery === 0) return 0;
  const isReplicated = table.access === 'replicated';
  const cap = isReplicated ? stalenessCap : Infinity;
  const staleness = Math.min(table.staleness ?? policy.staleness, cap);
  if (!isReplicated || staleness === 0 || plan.threads.length === 1)
    return policy.consistency === 'async' ? Infinity : staleness;
  const uses = (table.uses as readonly number[] | undefined)?.[row] ?? Infinity;
  const bound = choosePeriod(uses, passClocks) + findLag(plan) - 1;
  return Math.min(bound, table.staleness ?? Infinity, cap);
}

/** Every cell of a host that has finished `clocks` clocks of visits to all rows. */
function checkSums(plan: ReplicaPlan, host: SimulatedHost, clocks: number): string | undefined {
  const { partitions } = plan;
  for (const table of host.plan.tables.slice(0, plan.tables.length)) {
    // Partitions change different values, so these add up. Each merge rounds by half a unit, 1/252 of its largest value, and
    // so does the last round of a host.
    const tolerance = table.access === 'replicated' ? ((partitions + 1) * clocks) / 250 : 0;
    // With staleness, adaptiveSum may take two pushes of a partition for one clock's.
    const areValuesKnown = table.reducer === undefined || host.plan.lockStep;
    for (let row = 0; row < table.rows; row++) {
      const cells = denseRow(host.arena, table, row);
      const isClose = (value: number) => Math.abs(value - clocks) <= tolerance;
      const areValuesRight = !areValuesKnown || cells.slice(0, partitions).every(isClose);
      if (areValuesRight && cells.slice(-partitions).every((count) => count === clocks)) continue;
      return `row ${row} of ${table.name} is ${cells.join()} after ${clocks} clocks`;
    }
  }
  return undefined;
}

function createHosts(
  plan: ReplicaPlan,
  { time, changed, onRead, vary }: HostEnvironment & Planted & { onRead(read: RowRead): void },
): readonly SimulatedHost[] {
  const { threads, sending, sliceMs, seed, partitions, policy, stalenessCap } = plan;
  const { audit, resume, canary, check = false } = plan;
  const run = { seed, partitions, policy, stalenessCap, audit, resume, canary, check };
  const source = { program: { builtIn: 'replicated' }, userKernels: undefined, data: noData };
  return threads.map(
    (_, rank) =>
      new SimulatedHost({
        program: createReplicatedProgram(onRead),
        module,
        time,
        slowdowns: plan.faults.slowdowns.filter((slowdown) => slowdown.rank === rank),
        memory: getMemory(rank),
        tuning: sliceMs === undefined ? {} : { sliceMs },
        request: { ...source, ...run, options: { ...plan, ...vary?.(rank) } },
        place: { rank, size: threads.length, run: 1, threads, sending },
        pushMs: (worker, clock, partition) =>
          (plan.pushMs[rank] ?? 1) * (0.2 + ((worker * 7 + clock * 13 + partition * 5) % 16) / 10),
        changed: () => changed(rank),
      }),
  );
}

const countClocks = ({ summaries }: SimulatedHost) => summaries.map(({ clocks }) => clocks);

/** The tables of a host. Rows that a bounded cache may lack are taken from their owners. */
function copyTables(host: SimulatedHost, all: readonly SimulatedHost[], count: number) {
  return host.plan.tables.slice(0, count).map(({ id, cache }) => {
    const parts = (cache ? all : [host]).map(({ arena, plan }) => {
      const { at, rows, rowBytes, cache } = plan.tables[id]!;
      const { first, last } = cache?.own ?? { first: 0, last: rows };
      return arena.u8.subarray(at + first * rowBytes, at + last * rowBytes);
    });
    return Buffer.concat(parts);
  });
}

/** The checkpoint of hosts that have ended. */
export function takeSnapshot(hosts: readonly SimulatedHost[]): Snapshot {
  const parts: Record<string, Uint8Array> = {};
  for (const { arena, plan } of hosts)
    for (const [name, { at, bytes, from, whole }] of listPersistentRegions(plan))
      (parts[name] ??= new Uint8Array(whole)).set(arena.u8.subarray(at, at + bytes), from);
  const { partitions, options } = hosts[0]!.plan;
  const clock = countClocks(hosts[0]!)[0]!;
  const pass = clock / (options as ReplicatedOptions).passClocks;
  return { clock, pass, partitions, hosts: hosts.length, state: null, parts };
}

/** Runs a plan and checks all of it. The hosts are valid until the next run. */
export function runReplicas(plan: ReplicaPlan, planted: Planted = {}) {
  const findings = new Findings();
  /** The largest lag of any read, by its bound. */
  const lags = new Map<number, number>();
  const onRead = (read: RowRead) => {
    if (plan.visits !== undefined || planted.ignoresReads === true) return;
    const { clock, partition, counts, row, table } = read;
    const [lag, bound] = [clock - Math.min(...counts), findBound(plan, read)];
    lags.set(bound, Math.max(lag, lags.get(bound) ?? 0));
    if (lag <= bound && counts[partition] === clock) return;
    const found = `partition ${partition} reads ${counts.join()} in row ${row} of ${table.name}`;
    findings.add(
      lag > bound ? 'staleness' : 'own writes',
      `${found}: clock ${clock}, bound ${bound}`,
    );
  };
  let maxQueuedBytes = 0;
  const open = (around: HostEnvironment) => {
    const hosts = createHosts(plan, { ...around, ...planted, onRead });
    hosts.forEach((host, rank) => planted.plant?.(host, rank));
    return { hosts, findings, progress: new Progress(Infinity, findings) };
  };
  const { alive, dead, last } = runHosts(
    plan,
    {},
    {
      open,
      sampled(rank, _, place) {
        for (const to of upTo(plan.threads.length).filter((to) => to !== rank))
          maxQueuedBytes = Math.max(maxQueuedBytes, place.bufferedBytes(to).sending);
      },
    },
  );
  for (const { host, rank } of alive) {
    const { fault } = host;
    const wrong = fault && checkLoss(plan, { rank, fault, dead, waited: /clock \d+ of rank \d+/ });
    if (wrong !== undefined) findings.add('faults', wrong);
  }
  const hosts = alive.map(({ host }) => host).filter(({ finished }) => finished);
  const tables = hosts.map((host) => copyTables(host, hosts, plan.tables.length));
  const [clocks = 0, ...otherClocks] = new Set(hosts.flatMap(countClocks));
  // Without replicated tables, asynchronous workers may be passes ahead when the run ends early.
  const isUnbounded = plan.policy.consistency === 'async' && !hosts[0]?.plan.cluster?.replication;
  if (plan.endAt === undefined || !isUnbounded) {
    if (otherClocks.length > 0) findings.add('ends', `after ${clocks} and ${otherClocks.join()}`);
    for (const [i, host] of hosts.entries()) {
      const wrong = plan.visits === undefined ? checkSums(plan, host, clocks) : undefined;
      if (wrong !== undefined) findings.add('final sums', wrong);
      if (!tables[i]!.every((bytes, id) => bytes.equals(tables[0]![id]!)))
        findings.add('equal hosts', 'the hosts end with different tables');
    }
  }
  const faults = alive.flatMap(({ host }) => host.fault ?? []);
  const describe = () => [...findings.lines, ...last({ ...plan, resume: plan.resume?.pass })];
  const result = { hosts, clocks, tables: tables[0] ?? [], lags, faults, maxQueuedBytes };
  return { ...result, findings: findings.lines, describe };
}

/** @throws if the checks find anything */
export function checkReplicas(plan: ReplicaPlan): ReturnType<typeof runReplicas> {
  const result = runReplicas(plan);
  if (result.findings.length > 0) throw new Error(result.describe().join('\n'));
  return result;
}
