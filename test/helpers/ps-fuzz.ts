// A seed of the parameter server's fuzz: real tables, kernels, workers and server nodes of some hosts over the
// simulated network, while faults happen; and the checkers of their properties.
import type { StateMachines } from '../../src/engine/mailbox/machines.ts';
import { usesRounds } from '../../src/engine/mailbox/round-plan.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import { findOwnedRows } from '../../src/engine/runtime/plan.ts';
import { BoundedMemory } from '../engine/checkers/bounded-memory.ts';
import { FinalSums } from '../engine/checkers/final-sums.ts';
import { Findings } from '../engine/checkers/findings.ts';
import type { Cell } from '../engine/checkers/increments.ts';
import { OwnWrites } from '../engine/checkers/own-writes.ts';
import { Progress } from '../engine/checkers/progress.ts';
import { StalenessBound } from '../engine/checkers/staleness-bound.ts';
import { SimulatedHost } from '../../src/engine/simulator/simulated-host.ts';
import type { VirtualHost } from '../../src/engine/simulator/virtual-host.ts';
import { locateSparseRow } from '../../src/engine/parameter-server/sparse-rows.ts';
import { checkDeadline, checkLoss, getHostMemory, runHosts } from './fuzz-hosts.ts';
import type { FaultInjection, HostEnvironment } from './fuzz-hosts.ts';
import { noData } from './hosts.ts';
import { deadlineMs, drawPlan, type FuzzPlan } from './ps-plan.ts';
import { failureWords, fuzzProgram, isBarrier, type Report } from './ps-program.ts';

export type FuzzOptions = FaultInjection & {
  readonly machines?: StateMachines;
  /** See NodeTuning. */
  readonly sliceMs?: number;
};

type FuzzReport = {
  readonly findings: readonly string[];
  readonly hash: string;
  /** The end of the trace, hosts in words, and the plan. */
  readonly last: () => readonly string[];
  readonly reads: number;
  readonly events: number;
  readonly hasRounds: boolean;
  readonly finished: number;
  readonly faults: number;
  /** For a plan with fractions: bytes of every table of every host that finished. */
  readonly tables: readonly (readonly Uint8Array[])[];
};

const module = compileKernels('release');

/** The value of a cell on host `host`. */
function readCell({ arena, plan }: SimulatedHost, { table, row, column }: Cell): number {
  const spec = plan.tables[table];
  if (spec === undefined) return NaN;
  const words = spec.type === 'i32' ? arena.i32 : arena.f32;
  if (spec.layout === 'dense') return words[(spec.at + row * spec.rowBytes) / 4 + column] ?? NaN;
  const { count, columns, values } = locateSparseRow(arena, spec, row);
  const at = arena.i32.subarray(columns / 4, columns / 4 + count).indexOf(column);
  return at < 0 ? 0 : (words[values / 4 + at] ?? NaN);
}

/** True if a host has the row at the end: with a bounded cache, only its own rows. */
function isResident({ plan }: SimulatedHost, { table, row }: Cell): boolean {
  const spec = plan.tables[table];
  if (spec?.cache === undefined) return true;
  const { first, last } = findOwnedRows(plan.cluster, spec.rows);
  return row >= first && row < last;
}

/** The values of a table, row by row, and nothing that depends on where it is. */
function readTableBytes(host: SimulatedHost, table: number): Uint8Array {
  const { arena, plan } = host;
  const spec = plan.tables[table];
  if (spec === undefined) return new Uint8Array(0);
  if (spec.layout === 'dense') return arena.u8.slice(spec.at, spec.at + spec.rows * spec.rowBytes);
  const rows = Array.from({ length: spec.rows }, (_, row) => {
    const { count, columns, values } = locateSparseRow(arena, spec, row);
    const bytes = (at: number) => [...arena.u8.subarray(at, at + 4 * count)];
    return [count, ...bytes(columns), ...bytes(values)];
  });
  return Uint8Array.from(rows.flat());
}

class Checkers implements Report {
  readonly findings = new Findings();
  readonly progress = new Progress(Infinity, this.findings);
  readonly memory: BoundedMemory;
  readonly staleness: StalenessBound;
  readonly #own = new OwnWrites(this.findings);
  readonly #sums = new FinalSums(this.findings);
  readonly #added = new Map<number, number>();
  readonly #findHost: readonly number[];
  #clock = 0;
  reads = 0;

  constructor(plan: FuzzPlan, memoryBytes: number, lockStep: boolean, bounds: readonly number[]) {
    this.memory = new BoundedMemory(memoryBytes, this.findings);
    const createdBound = plan.consistency === 'async' ? Infinity : plan.staleness;
    const getStaleness = (table: number) =>
      isBarrier(plan, this.#clock) ? 0 : (bounds[table] ?? createdBound);
    this.staleness = new StalenessBound(
      { stalenessOf: getStaleness, exact: lockStep },
      this.findings,
    );
    this.#findHost = plan.threads.flatMap((threads, rank) => new Array<number>(threads).fill(rank));
  }

  read(read: Parameters<Report['read']>[0]): void {
    const whole = { ...read, host: this.#findHost[read.worker] ?? -1 };
    this.#clock = read.clock;
    this.reads += 1;
    this.staleness.read(whole);
    this.#own.read(whole);
  }

  inc(inc: Parameters<Report['inc']>[0]): void {
    const whole = { ...inc, host: this.#findHost[inc.worker] ?? -1 };
    this.staleness.incremented(whole);
    this.#own.incremented(whole);
    this.#sums.incremented(whole);
    this.#added.set(inc.table, (this.#added.get(inc.table) ?? 0) + inc.amount);
  }

  /** The tables of a host that has finished: each cell, and nothing elsewhere. */
  finished(rank: number, host: SimulatedHost): void {
    this.#sums.finished(rank, (cell) =>
      isResident(host, cell) ? readCell(host, cell) : this.#sums.sum(cell),
    );
    host.plan.tables.forEach(({ name, rows, columns, cache }, table) => {
      if (name.startsWith('#') || cache !== undefined) return;
      let sum = 0;
      for (let row = 0; row < rows; row++) {
        for (let column = 0; column < columns; column++) {
          sum += readCell(host, { table, row, column });
        }
      }
      const added = this.#added.get(table) ?? 0;
      if (sum === added) return;
      this.findings.add('whole tables', `host ${rank} has ${sum} in table ${table}, not ${added}`);
    });
  }
}

/** Bytes that a host may have under way to another: full packets, a cut, a push, and small ones. */
function linkBytes(plan: FuzzPlan): number {
  const tables = plan.tables.reduce((sum, { rows, columns }) => sum + rows * (columns * 8 + 16), 0);
  return (plan.settings.softBytes ?? 0) + 4 * tables + 20_000;
}

function createHosts(
  plan: FuzzPlan,
  options: FuzzOptions,
  around: Around,
): readonly SimulatedHost[] {
  const { seed, threads, partitions, consistency, staleness, audit, sending } = plan;
  const { epochsSpare, earlyBytes, burstBytes, faults } = plan;
  const { machines, sliceMs } = options;
  const request = {
    program: { builtIn: 'fuzz' },
    userKernels: undefined,
    options: {},
    data: noData,
    partitions,
    seed,
    audit,
    policy: { consistency, staleness },
    canary: undefined,
  };
  const tuning = {
    epochsSpare,
    earlyBytes,
    // Small limits leave batches and values in several parts.
    joinBytes: [0, 200, 65_536][seed % 3]!,
    burstBytes,
    ...(machines && { machines }),
    ...(sliceMs !== undefined && { sliceMs }),
  };
  return threads.map((_, rank) => {
    const slowdowns = faults.slowdowns.filter((slowdown) => slowdown.rank === rank);
    return new SimulatedHost({
      program: fuzzProgram(plan, plan.exact ? around.report : undefined),
      module,
      time: around.time,
      slowdowns,
      memory: getHostMemory(rank),
      tuning,
      request,
      place: { rank, size: threads.length, run: 1, threads, sending },
      pushMs: (worker, clock, partition) => {
        const varied = (worker * 7 + clock * 13 + partition * 5) % 16;
        return (plan.pushMs[rank] ?? 1) * (0.2 + varied / 10);
      },
      changed: () => around.changed(rank),
    });
  });
}

type Around = Pick<HostEnvironment, 'time' | 'changed'> & { readonly report: Report };

/** Caches of fewer rows may be too small for the rows that the workers of a host use. */
const smallCache = 50;

/** A fault is right when its world gave a reason. */
function checkFault(plan: FuzzPlan, rank: number, host: SimulatedHost, dead: ReadonlySet<number>) {
  const { fault } = host;
  if (fault === undefined) return undefined;
  if (plan.failure !== undefined && fault.message.includes(failureWords)) return undefined;
  const smallest = Math.min(...plan.tables.map(({ cacheRows = Infinity }) => cacheRows));
  const isCacheFull = fault.code === 'ERR_LIMIT' && fault.message.includes('raise cacheRows');
  if (isCacheFull && smallest < smallCache) return undefined;
  return checkLoss(plan, { rank, fault, dead, waited: /clock \d+ of rank \d+/ });
}

export function fuzzCluster(seed: number, options: FuzzOptions = {}): FuzzReport {
  return runPlan(drawPlan(seed), options);
}

/** Runs a plan and checks all of it. */
export function runPlan(plan: FuzzPlan, options: FuzzOptions = {}): FuzzReport {
  const size = plan.threads.length;
  const world: { checkers?: Checkers } = {};
  const report: Report = {
    read: (read) => world.checkers?.read(read),
    inc: (inc) => world.checkers?.inc(inc),
  };
  const sampled = (rank: number, host: SimulatedHost, place: VirtualHost) => {
    const { batches, heldParts } = host.buffered;
    const partsMax = 2 * size * (plan.tables.length + 2) * plan.partitions;
    const batchesMax = plan.staleness + plan.epochsSpare;
    if (batches > batchesMax || heldParts > partsMax) {
      const kept = `${batches} batches of ${batchesMax}, ${heldParts} parts of ${partsMax}`;
      world.checkers?.findings.add('bounded memory', `host ${rank} keeps ${kept}`);
    }
    for (let to = 0; to < size; to++) {
      if (to !== rank) world.checkers?.memory.sampled(rank, to, place.bufferedBytes(to).sending);
    }
  };
  const open = (around: HostEnvironment) => {
    const hosts = createHosts(plan, options, { ...around, report });
    const [first] = hosts;
    const bounds = (first?.plan.tables ?? []).map(({ policy }) =>
      policy.consistency === 'async' ? Infinity : policy.staleness,
    );
    const checkers = new Checkers(plan, linkBytes(plan), first?.plan.lockStep ?? false, bounds);
    world.checkers = checkers;
    return { hosts, ...checkers };
  };
  const ran = runHosts(plan, options, { open, sampled });
  const { checkers } = world;
  const { findings, alive, events, trace } = ran;
  for (const { host, rank } of alive) {
    const wrong = checkFault(plan, rank, host, ran.dead);
    if (wrong !== undefined) findings.add('faults', wrong);
    if (host.finished && plan.exact) checkers?.finished(rank, host);
  }
  checkDeadline(ran, deadlineMs(plan, ran.mostSent));
  const ended = alive.filter(({ host }) => host.finished);
  return {
    findings: findings.lines,
    hash: trace.hash,
    events,
    hasRounds: alive.some(({ host }) => usesRounds(host.plan)),
    reads: checkers?.reads ?? 0,
    finished: ended.length,
    faults: alive.length - ended.length,
    tables: plan.exact
      ? []
      : ended.map(({ host }) => plan.tables.map((_, table) => readTableBytes(host, table))),
    last: () => ran.last(plan),
  };
}
