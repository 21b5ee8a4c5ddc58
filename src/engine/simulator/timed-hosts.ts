// Simulated hosts on which every push, and every phase between runs, takes the time that it really took. Their network
// has only a delay; its traffic is counted instead.
import { SystemError } from '../../base/errors.ts';
import { openControl } from '../parameter-server/control.ts';
import { countClocks } from '../program/module.ts';
import type { AnyProgram } from '../program/program.ts';
import { createSetup } from '../runtime/context.ts';
import type { SendOptions } from '../runtime/plan.ts';
import { EarlyEndTracker } from '../supervisor/early-end.ts';
import type { JobHost, RunResult } from '../supervisor/host.ts';
import { noFaults } from './faults.ts';
import { createJobHosts, type HostRun, type HostsOptions } from './job-hosts.ts';
import { PhaseTimer } from './phase-timer.ts';
import { findProtocol, type Protocol, type ProtocolCounts } from './protocol-costs.ts';
import { simulateRun } from './simulated-runs.ts';

export type TimedHostsOptions = Pick<HostsOptions, 'createTaskRunner' | 'module' | 'memories'> & {
  readonly roundTripMs: number;
  /** Worker threads of each host. */
  readonly threads: number;
  readonly sending: SendOptions;
  readonly signal: AbortSignal;
};

/** Passes that were made, and those that are planned, if the model says. */
export type PassCount = { readonly passes: number; readonly planned: number | undefined };

/** What a job has cost so far. */
export class TimeAccount {
  readonly timer: PhaseTimer;
  readonly sums = { runMs: 0, bytes: 0 };
  readonly counts: Partial<Record<Protocol, ProtocolCounts>> = {};
  /** Bytes that each host has sent and received outside runs. */
  readonly gatheredBytes: Readonly<Record<'sent' | 'received', Float64Array>>;
  /** Known when the first run starts. */
  loadMs: number | undefined;
  /** The job's last report. */
  progress: PassCount | undefined;
  /** Set if the training was ended early. That run is scaled up to the planned passes. */
  cut: PassCount | undefined;
  trainsAlone = false;

  constructor(hosts: number) {
    this.timer = new PhaseTimer(hosts, () => performance.now());
    this.gatheredBytes = { sent: new Float64Array(hosts), received: new Float64Array(hosts) };
  }

  count(protocol: Protocol, { packets, clocks, waitedMs }: ProtocolCounts): void {
    const before = this.counts[protocol] ?? { packets: 0, clocks: 0 };
    this.counts[protocol] = {
      packets: before.packets + packets,
      clocks: before.clocks + clocks,
      ...(waitedMs !== undefined && { waitedMs: (before.waitedMs ?? 0) + waitedMs }),
    };
  }
}

/** The passes of a data-parallel run, by its clocks: its reports may lag behind. */
function countPasses(program: AnyProgram, { plan, clocks }: RunResult): PassCount | undefined {
  const setup = createSetup(plan);
  const passClocks = plan.scheduled ? undefined : program.passClocks?.(setup);
  if (passClocks === undefined) return undefined;
  const toPasses = (count: number) => Math.max(1, Math.floor(count / passClocks));
  return { passes: toPasses(clocks), planned: toPasses(countClocks(program, setup)) };
}

/** Simulates a run of these hosts, and adds it to the account. Returns its time, scaled to all planned passes. */
async function measureRun(
  { threads, module, sending, signal, roundTripMs }: TimedHostsOptions,
  runs: readonly HostRun[],
  { account, trackers }: { account: TimeAccount; trackers: readonly EarlyEndTracker[] },
): Promise<{ readonly results: readonly RunResult[]; readonly ms: number }> {
  const workers = runs.length === 1 ? (runs[0]!.request.workers ?? threads) : threads;
  const faults = { ...noFaults, link: { ...noFaults.link, latencyMs: roundTripMs / 2 } };
  const cluster = { threads: runs.map(() => workers), faults, transient: undefined };
  const options = {
    ...cluster,
    sending,
    pushMs: 0,
    measures: true,
    seed: 1,
    module,
    run: 1,
    signal,
  };
  const tracked = runs.map(({ rank }) => trackers[rank]!);
  runs.forEach(({ program, request }, i) => tracked[i]!.begin(program, request));
  const wasCut = tracked[0]!.reason !== undefined;
  const { results, virtual } = await simulateRun(
    { ...options, onEvent: () => undefined },
    runs.map((run, rank) => ({ ...run, rank })),
  );
  for (const tracker of tracked) tracker.end(true);
  const isCut = !wasCut && tracked[0]!.reason !== undefined;
  if (isCut) account.cut = countPasses(runs[0]!.program, results[0]!) ?? account.progress;
  const { passes = 1, planned = passes } = (isCut && account.cut) || {};
  const scale = planned / passes;
  if (runs.length > 1) {
    account.sums.bytes += scale * virtual.busiest.bytes;
    const protocol = findProtocol(results[0]!.plan);
    account.count(protocol, {
      packets: scale * virtual.busiest.packets,
      clocks: scale * virtual.clocks,
      waitedMs: scale * 1000 * virtual.seconds * virtual.waitFraction,
    });
  }
  return { results, ms: scale * (1000 * virtual.seconds + virtual.schedulerMs) };
}

/** A host that takes turns with the others, and can end its training early. */
function instrumentHost(host: JobHost, account: TimeAccount, tracker: EarlyEndTracker): JobHost {
  const { rank, size } = host.world;
  const { timer } = account;
  return {
    ...host,
    world: {
      ...host.world,
      allGather(name, bytes, options) {
        return timer.synchronize(rank, () => host.world.allGather(name, bytes, options));
      },
    },
    run(program, request, hooks) {
      const start = () => host.run(program, request, hooks);
      return request.local === true || size === 1 ? start() : timer.synchronize(rank, start);
    },
    endEarly: (by) => tracker.request(by),
    arrived: () => tracker.markTrained(),
    get endedBy() {
      return tracker.reason;
    },
    workAlone() {
      account.trainsAlone = true;
      return Promise.reject(new SystemError('ERR_ABORTED', 'the rest is the run of one host'));
    },
  };
}

export function createTimedHosts(
  options: TimedHostsOptions,
  account: TimeAccount,
): readonly JobHost[] {
  const { threads, module, memories, createTaskRunner, roundTripMs } = options;
  const measure = (runs: readonly HostRun[]) => {
    if (runs[0]!.request.local !== true) account.loadMs ??= account.timer.elapsedMs;
    return measureRun(options, runs, { account, trackers });
  };
  const hosts = createJobHosts({
    createTaskRunner,
    threads: memories.map(() => threads),
    roundTripMs,
    module,
    memories,
    onMessage(from, to, bytes) {
      account.gatheredBytes.sent[from]! += bytes;
      account.gatheredBytes.received[to]! += bytes;
      if (from === 0) account.count('gathers', { packets: 1, clocks: 0 });
    },
    async runAll(runs) {
      const { results, ms } = await measure(runs);
      account.sums.runMs += ms;
      return results;
    },
    async runOne(run) {
      let result: RunResult | undefined;
      await account.timer.substitute(run.rank, async () => {
        const { results, ms } = await measure([run]);
        [result] = results;
        return ms;
      });
      return result!;
    },
  });
  const trackers = hosts.map(({ arena }) => new EarlyEndTracker(openControl(arena, threads)));
  return hosts.map((host, rank) => instrumentHost(host, account, trackers[rank]!));
}
