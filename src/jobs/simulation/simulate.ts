// The simulate job: runs one training under several policies, each on the same simulated hosts. The job's real code
// runs; only the time of pushes and of the network is virtual. It may also predict real times: scaling/predict.ts.
import { createHash } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { pushAll } from '../../base/lists.ts';
import { createInlineLoader } from '../host/inline-host.ts';
import { SystemError } from '../../base/errors.ts';
import { createMemory } from '../../engine/memory/arena.ts';
import { limits } from '../../base/limits.ts';
import { compileKernels, type KernelModule } from '../../engine/memory/kernels.ts';
import type { Policy } from '../../engine/parameter-server/freshness.ts';
import { awaitAllHosts, createJobHosts, sumLags } from '../../engine/simulator/job-hosts.ts';
import {
  simulateRun,
  type Cluster,
  type VirtualRun,
} from '../../engine/simulator/simulated-runs.ts';
import { evaluateObservations, type ObjectivePoint } from '../../engine/simulator/objective.ts';
import {
  parseNetworkFaults,
  parsePushMs,
  parseTransientStraggler,
} from '../../engine/simulator/options.ts';
import { defaultSendOptions } from '../../engine/runtime/plan.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { JobHooks, SimulatedPolicy, SimulateDone, SimulateJob, TrainDone } from '../job.ts';
import { predictScaling } from '../scaling/predict.ts';
import { trainJob } from '../train/train.ts';
import { readIteration } from '../../engine/program/progress.ts';

/** The default target objective, as a multiple of the final objective of bsp. */
const targetShare = 1.001;

/** Reports of one pass, which is complete when all partitions have reported. */
type Pass = { seconds: number; loss: number; rows: number };

type JoinedRuns = Omit<VirtualRun, 'busiest' | 'schedulerMs'>;

type Simulated = {
  readonly done: TrainDone;
  readonly run: JoinedRuns;
  readonly passes: Pass[];
  readonly objectives: readonly ObjectivePoint[];
  /** True if the programs have a schedule. The result is then the same under every policy. */
  readonly scheduled: boolean;
};

type Simulation = {
  readonly job: SimulateJob;
  readonly hooks: JobHooks;
  readonly cluster: Cluster;
  readonly module: KernelModule;
  readonly memories: readonly WebAssembly.Memory[];
};

/** Formats a policy as on the command line: `essp:4`. */
function formatPolicy({ consistency, staleness }: Policy): string {
  return consistency === 'bsp' || consistency === 'async'
    ? consistency
    : `${consistency}:${staleness}`;
}

export function createCluster({
  hosts,
  threads,
  network,
  push,
  seed,
  train,
}: SimulateJob): Cluster {
  return {
    threads: Array.from({ length: hosts }, () => threads),
    faults: parseNetworkFaults(network, hosts),
    transient: parseTransientStraggler(network.straggler),
    pushMs: parsePushMs(push),
    seed,
    sending: train.sending ?? defaultSendOptions,
  };
}

/** Adds a partition's report to the sums of its pass. */
function addReport(passes: Pass[], values: Readonly<Record<string, number>>, nowMs: number): void {
  const [pass, { loss, rows }] = [readIteration(values), values];
  if (pass === undefined || loss === undefined || rows === undefined) return;
  const sum = (passes[pass - 1] ??= { seconds: 0, loss: 0, rows: 0 });
  sum.seconds = Math.max(sum.seconds, nowMs / 1000);
  sum.loss += loss;
  sum.rows += rows;
}

const sumValues = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0);

function combineHashes(traceHashes: readonly string[]): string {
  const hash = createHash('sha256');
  for (const traceHash of traceHashes) hash.update(traceHash);
  return hash.digest('hex').slice(0, 16);
}

/** Combines consecutive runs. */
function joinRuns(runs: readonly VirtualRun[]): JoinedRuns {
  const [first] = runs;
  if (first !== undefined && runs.length === 1) return first;
  const seconds = sumValues(runs.map((run) => run.seconds));
  const waited = sumValues(runs.map((run) => run.waitFraction * run.seconds));
  return {
    seconds,
    waitFraction: seconds > 0 ? waited / seconds : 0,
    clocks: sumValues(runs.map(({ clocks }) => clocks)),
    lags: sumLags(runs.map(({ lags }) => lags)),
    bytesSent: sumValues(runs.map(({ bytesSent }) => bytesSent)),
    traceHash: combineHashes(runs.map(({ traceHash }) => traceHash)),
    pushesMs: runs.flatMap(({ pushesMs }) => pushesMs),
  };
}

/** Trains under one policy. `printsNotes`: whether the hosts print notes about the data. */
async function simulatePolicy(
  { job, hooks, cluster, module, memories }: Simulation,
  policy: Policy,
  printsNotes: boolean,
): Promise<Simulated> {
  const passes: Pass[] = [];
  const objectives: ObjectivePoint[] = [];
  const runs: VirtualRun[] = [];
  let scheduled = true;
  const { signal } = hooks;
  const onEvent = (clock: number, nowMs: number) =>
    hooks.onEvent({
      kind: 'progress',
      clock,
      values: { staleness: policy.staleness, virtualSeconds: Math.round(nowMs / 100) / 10 },
    });
  const hosts = createJobHosts({
    createTaskRunner: createInlineLoader,
    threads: cluster.threads,
    module,
    memories,
    check: true,
    async runAll(hostRuns) {
      const earlierMs = runs.reduce((sum, { seconds }) => sum + 1000 * seconds, 0);
      const observes = hostRuns.every(({ hooks: { objective } }) => objective !== undefined);
      const options = { ...cluster, module, run: runs.length + 1, signal, observes };
      const { results, virtual, observations } = await simulateRun(
        {
          ...options,
          onEvent(event, nowMs) {
            if (event.kind !== 'progress') return;
            addReport(passes, event.values, earlierMs + nowMs);
            onEvent(event.clock, earlierMs + nowMs);
          },
        },
        hostRuns,
      );
      runs.push(virtual);
      for (const point of await evaluateObservations(hostRuns, results, { observations, signal })) {
        objectives.push({ ...point, seconds: earlierMs / 1000 + point.seconds });
      }
      scheduled &&= hostRuns.every(({ program }) => program.schedule !== undefined);
      return results;
    },
  });
  const overrides = { threads: job.threads, byWork: undefined, byHosts: false, out: undefined };
  const train = {
    ...job.train,
    ...policy,
    ...overrides,
    stalenessCap: policy.consistency === 'async' ? undefined : policy.staleness,
  };
  const createHooks = (host: JobHost, rank: number): JobHooks => ({
    signal,
    makeHost: () => host,
    onEvent(event) {
      const isNote = event.kind === 'load' || event.kind === 'facts' || event.kind === 'warning';
      if (rank === 0 && printsNotes && isNote) hooks.onEvent(event);
    },
  });
  const jobs = hosts.map((host, rank) => trainJob(train, createHooks(host, rank)));
  const [done] = await awaitAllHosts(jobs);
  if (done === undefined || runs.length === 0) {
    const rule = `simulate needs a model that trains on all hosts, and ${train.model} does not`;
    throw new SystemError('ERR_CONFIG', `${rule}\ntrain mlr or mf`);
  }
  return { done, run: joinRuns(runs), passes, objectives, scheduled };
}

const computeMeanLag = (histogram: readonly number[]) => {
  const count = sumValues(histogram);
  const sum = histogram.reduce((total, n, lag) => total + n * lag, 0);
  return count === 0 ? 0 : sum / count;
};

function createPolicyRow(
  policy: Policy,
  { done, run, passes, objectives }: Simulated,
): SimulatedPolicy {
  const { seconds, clocks, waitFraction, lags, bytesSent, traceHash } = run;
  return {
    ...policy,
    secondsToObjective: null,
    seconds,
    objective: done.objective,
    clocks,
    meanStaleness: computeMeanLag(lags),
    stalenessHistogram: lags,
    objectives,
    waitFraction,
    bytesSentPerHost: bytesSent,
    epochs: passes.map((pass) => ({ seconds: pass.seconds, loss: pass.loss / pass.rows })),
    modelHash: done.modelHash,
    traceHash,
  };
}

/** The time at which a sampled curve first reached the target, by linear interpolation. */
function findCrossingTime(curve: readonly ObjectivePoint[], target: number): number | null {
  const at = curve.findIndex(({ objective }) => objective <= target);
  const [before, now] = [curve[at - 1], curve[at]];
  if (now === undefined || before === undefined) return now?.seconds ?? null;
  const share = (before.objective - target) / (before.objective - now.objective);
  return before.seconds + share * (now.seconds - before.seconds);
}

/**
 * Sets the time at which the global model reached the target. If a program reports losses but no objective, that is the
 * end of the first pass whose mean loss is at or below the target.
 */
function addTimeToTarget(row: SimulatedPolicy, target: number | null): SimulatedPolicy {
  if (target === null) return row;
  if (row.objectives.length > 0) {
    return { ...row, secondsToObjective: findCrossingTime(row.objectives, target) };
  }
  const pass = row.epochs.find(({ loss }) => loss <= target);
  const end = row.objective <= target ? row.seconds : null;
  return { ...row, secondsToObjective: pass?.seconds ?? end };
}

/** Slightly above the objective that bsp reaches. */
function computeDefaultTarget(rows: readonly SimulatedPolicy[]): number | null {
  const bsp = rows.find(({ consistency }) => consistency === 'bsp');
  const last = bsp?.objectives.at(-1)?.objective ?? bsp?.epochs.at(-1)?.loss;
  return last === undefined || Number.isNaN(last) ? null : targetShare * last;
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? 0;
}

/** bsp comes first, because the others are compared with it. */
function orderPolicies({ policies, objective }: SimulateJob): readonly Policy[] {
  if (policies.length === 0) return [];
  const bsp: Policy = { consistency: 'bsp', staleness: 0 };
  const others = policies.filter(({ consistency }) => consistency !== 'bsp');
  const includesBsp = others.length < policies.length || objective === undefined;
  return includesBsp ? [bsp, ...others] : others;
}

/**
 * Trains on simulated hosts under each policy in turn, with the same data, partitions and order, and the same
 * stragglers at the same virtual times.
 * @throws ERR_CONFIG for a model whose program does not run on all hosts; errors of the job
 */
export async function simulateJob(job: SimulateJob, hooks: JobHooks): Promise<SimulateDone> {
  const startMs = performance.now();
  const cluster = createCluster(job);
  setMaxListeners(0, hooks.signal); // each host listens
  // No fused multiply-add: it differs between machines, so traces would not be comparable.
  const module = compileKernels('release');
  const memories = cluster.threads.map(() => createMemory(limits.memoryBytes));
  const simulation = { job, hooks, cluster, module, memories };
  const rows: SimulatedPolicy[] = [];
  const pushesMs: number[] = [];
  for (const policy of orderPolicies(job)) {
    const fromMs = performance.now();
    const simulated = await simulatePolicy(simulation, policy, rows.length === 0);
    const row = createPolicyRow(policy, simulated);
    rows.push(row);
    pushAll(pushesMs, simulated.run.pushesMs);
    const [virtual, real] = [row.seconds, (performance.now() - fromMs) / 1000];
    const text = `${virtual.toFixed(2)} virtual seconds (${real.toFixed(1)} real)`;
    hooks.onEvent({ kind: 'facts', text: `${formatPolicy(policy)}: ${text}` });
    if (!simulated.scheduled) continue;
    const reason = 'its algorithm is scheduled, so policies have no effect: simulating it once';
    hooks.onEvent({ kind: 'facts', text: `${job.train.model}: ${reason}` });
    break;
  }
  const target = job.objective ?? computeDefaultTarget(rows);
  const prediction =
    job.predicts === true && (await predictScaling(job, hooks, { startMs, memories }));
  return {
    ...(prediction && { prediction }),
    model: job.train.model,
    hosts: job.hosts,
    threads: job.threads,
    randomState: job.seed,
    target,
    pushMs: cluster.pushMs,
    measuredPushMs: median(pushesMs),
    policies: rows.map((row) => addTimeToTarget(row, target)),
    traceHash: combineHashes(rows.map(({ traceHash }) => traceHash)),
  };
}
