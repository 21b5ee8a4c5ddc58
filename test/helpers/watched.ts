// Lines of a made-up watched run: hosts with given times per clock, under bounded staleness, computed clock by
// clock.
import type { RunStartLine, RunEndLine, LogLine } from '../../src/tools/dashboard/log-line.ts';
import type { TrainDone } from '../../src/jobs/job.ts';
import type { HostStatus, WorkerStatus } from '../../src/engine/program/events.ts';

export type Plan = {
  /** Time of a clock on each host, in ms. */
  readonly clockMs: readonly number[];
  readonly staleness: number;
  readonly clocks: number;
  /** The loss after a pass; a pass has ten clocks. */
  readonly loss?: (pass: number) => number;
};

/** No multiple of the duration of a clock: samples see all of it. */
const statusMs = 237;
const passClocks = 10;

type Clock = { readonly beganMs: number; readonly endedMs: number; readonly waitsFor: number };

/** When every clock of every host began and ended, and whom it waited for before. */
function computeClockTimes({ clockMs, staleness, clocks }: Plan): readonly (readonly Clock[])[] {
  const times: Clock[][] = clockMs.map(() => []);
  for (let c = 0; c < clocks; c++) {
    const needed = c - staleness - 1;
    const last = times.map((own) => own[needed]?.endedMs ?? 0);
    const slowest = last.indexOf(Math.max(...last));
    times.forEach((own, rank) => {
      const beganMs = Math.max(own[c - 1]?.endedMs ?? 0, last[slowest]!);
      own.push({ beganMs, endedMs: beganMs + clockMs[rank]!, waitsFor: slowest });
    });
  }
  return times;
}

function createWorkerStatus(times: readonly Clock[], atMs: number): WorkerStatus {
  const clock = times.filter(({ endedMs }) => endedMs <= atMs).length;
  const waited = times.reduce((sum, { beganMs }, c) => {
    const from = times[c - 1]?.endedMs ?? 0;
    return sum + Math.max(0, Math.min(atMs, beganMs) - from);
  }, 0);
  const next = times[clock];
  const waits = next !== undefined && next.beganMs > atMs;
  if (waits)
    return { clock, activity: 'wait', waitsFor: { rank: next.waitsFor }, waitedMs: waited };
  return { clock, activity: next ? 'push' : 'idle', waitedMs: waited };
}

function createStatus(
  plan: Plan,
  times: readonly (readonly Clock[])[],
  rank: number,
  atMs: number,
) {
  const workers = [createWorkerStatus(times[rank]!, atMs)];
  const { clock } = workers[0]!;
  const hostClocks = times.map((own) => createWorkerStatus(own, atMs).clock);
  const others = times.map((_, other) => other).filter((other) => other !== rank);
  const links = others.map((other) => {
    return { rank: other, bytesSent: 20_000 * clock, bytesReceived: 20_000 * hostClocks[other]! };
  });
  const hot = [7, 3, 11].map((row, i) => ({ row, updates: clock * (9 - 3 * i) }));
  const status: HostStatus = {
    kind: 'status',
    rank,
    atMs,
    workers,
    hostClocks,
    links,
    program: 'mlr-sgd',
    memoryBytes: 110e6 + 1e5 * clock,
    staleness: [clock * 3, ...Array.from({ length: plan.staleness }, () => clock)],
    stalenessBound: plan.staleness,
    tables: [{ name: 'weights', rows: 64, bytesSent: 20_000 * clock * others.length, hot }],
  };
  return status;
}

export function createBeginLine({ clockMs, staleness, clocks }: Plan): RunStartLine {
  return {
    at: 0,
    kind: 'begin',
    version: '0.1.0',
    model: 'mlr',
    data: ['data/a9a.gz'],
    randomState: 1,
    options: { solver: 'sgd' },
    maxIter: clocks / passClocks,
    tol: null,
    threads: 1,
    hosts: clockMs.map((_, rank) => ({ rank, host: 'localhost' })),
    consistency: 'essp',
    staleness,
    startedAt: '2026-01-02T03:04:05.000Z',
    command: ['launch', '--local', String(clockMs.length), '--', 'train', 'mlr', 'data/a9a.gz'],
  };
}

/** All lines but the last. */
export function createLogLines(plan: Plan): readonly LogLine[] {
  const { clocks, loss = (pass) => 0.3 + 0.4 / pass } = plan;
  const times = computeClockTimes(plan);
  const lastMs = Math.max(...times.map((own) => own.at(-1)!.endedMs));
  const events: LogLine[] = [];
  for (let ms = statusMs; ms <= lastMs; ms += statusMs) {
    times.forEach((_, rank) => {
      events.push({ at: ms / 1000, ...createStatus(plan, times, rank, ms) });
    });
  }
  for (let pass = 1; pass <= clocks / passClocks; pass++) {
    const clock = pass * passClocks - 1;
    const values = { iteration: pass, maxIter: clocks / passClocks, loss: loss(pass) };
    const at = times[0]![clock]!.endedMs / 1000;
    events.push({ at, rank: 0, kind: 'progress', clock, values });
  }
  return [createBeginLine(plan), ...events.sort((a, b) => a.at - b.at)];
}

export function createEndLine(
  lines: readonly LogLine[],
  more: Partial<RunEndLine> = {},
): RunEndLine {
  return { at: lines.at(-1)!.at, kind: 'end', exitCode: 0, ...more };
}

/** The result of a run that took all of its time for training. */
export function createTrainDone({ clockMs, staleness, clocks }: Plan): TrainDone {
  const total = (Math.max(...clockMs) * clocks) / 1000;
  return {
    model: 'mlr',
    objective: 0.32,
    metrics: {},
    converged: null,
    gap: null,
    tol: null,
    clocks,
    nIter: clocks / passClocks,
    threads: 1,
    hosts: clockMs.length,
    randomState: 1,
    consistency: 'essp',
    staleness,
    seconds: { load: 0, train: total, total },
    links: [],
    memoryBytesMax: 1,
    bytesSent: 1,
    stalenessHistogram: [],
    modelHash: '',
    out: null,
    eventLoopLagP99Ms: 0,
  };
}
