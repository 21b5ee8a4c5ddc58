// Replays recorded runs. Runs with staleness follow the recorded order; other runs are deterministic and simply rerun.
import { maxBy } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import type { SendOptions } from '../runtime/plan.ts';
import { divergedError } from '../runtime/record/bytes.ts';
import type { RunRecording } from '../runtime/record/run-recording.ts';
import { noFaults } from './faults.ts';
import { ReplayedHost } from './replayed-host.ts';
import type { RunResult } from '../supervisor/host.ts';
import { sumLags, type HostRun } from './job-hosts.ts';
import { simulateRun } from './simulated-runs.ts';
import { nextTurn } from '../../base/next-turn.ts';
import type { KernelModule } from '../memory/kernels.ts';

export type ReplayedRunOptions = {
  readonly module: KernelModule;
  readonly threads: readonly number[];
  readonly sending: SendOptions;
  readonly signal: AbortSignal;
  /** Sequence number of the run, the same on all hosts. */
  readonly run: number;
};

type TimedRecording = Extract<RunRecording, { kind: 'timed' }>;

function toRunResult(host: ReplayedHost): RunResult {
  const stalenessHistogram = sumLags(host.summaries.map(({ lags }) => lags));
  const clocks = maxBy(host.summaries, (summary) => summary.clocks);
  return { plan: host.plan, clocks, stalenessHistogram, tableBytes: [] };
}

function createHost(
  { module, threads, sending, run: number }: ReplayedRunOptions,
  run: HostRun,
  recording: TimedRecording,
  hosts: readonly ReplayedHost[],
): ReplayedHost {
  const { rank, arena, program, request, userModule, hooks } = run;
  const size = threads.length;
  const isSingleHost = request.local === true || size === 1;
  return new ReplayedHost({
    program,
    request,
    module,
    arena,
    rank,
    record: recording,
    threads: threads[rank] ?? 1,
    ...(userModule && { userModule }),
    place: isSingleHost ? undefined : { rank, size, run: number, threads, sending },
    send: (to, packet) => hosts[to]?.packet(rank, packet),
    onEvent: (event, thread) => hooks.onEvent?.(event, thread),
  });
}

async function runToEnd(hosts: readonly ReplayedHost[], signal: AbortSignal): Promise<void> {
  while (!hosts.every(({ done }) => done)) {
    const moved = hosts.map((host) => !host.done && host.advance());
    if (!moved.includes(true)) {
      const waiting = hosts.find(({ done }) => !done);
      throw divergedError(
        waiting?.describe() ?? 'the end',
        'it waits for an event that never arrives',
      );
    }
    await nextTurn();
    if (signal.aborted) throw new SystemError('ERR_ABORTED', 'the replay was stopped');
  }
  for (const host of hosts) host.end();
}

/** Carries out a run of all hosts, or of one. */
export async function replayRun(
  options: ReplayedRunOptions,
  runs: readonly HostRun[],
  recordings: readonly RunRecording[],
): Promise<readonly RunResult[]> {
  const timed = recordings.filter((recording) => recording.kind === 'timed');
  if (timed.length === 0) {
    const { module, threads, sending, signal, run } = options;
    const perfect = { faults: noFaults, transient: undefined, pushMs: 1, seed: 1 };
    const cluster = { ...perfect, module, threads, sending, signal, run };
    const { results } = await simulateRun({ ...cluster, onEvent: () => undefined }, runs);
    return results;
  }
  if (timed.length < runs.length) {
    throw divergedError(`run ${options.run}`, 'not all hosts recorded the order of it');
  }
  const hosts: ReplayedHost[] = [];
  for (const [i, run] of runs.entries()) {
    const recording = timed[i];
    if (recording !== undefined) hosts.push(createHost(options, run, recording, hosts));
  }
  await runToEnd(hosts, options.signal);
  return hosts.map(toRunResult);
}
