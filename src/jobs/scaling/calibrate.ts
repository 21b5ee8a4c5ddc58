// Times a training on simulated hosts: the job's real code on its real data.
import { maxBy } from '../../base/lists.ts';
import { defaultSendOptions } from '../../engine/runtime/plan.ts';
import { awaitAllHosts } from '../../engine/simulator/job-hosts.ts';
import {
  createTimedHosts,
  TimeAccount,
  type PassCount,
} from '../../engine/simulator/timed-hosts.ts';
import { createInlineLoader } from '../host/inline-host.ts';
import type { JobEvent, JobHooks, TrainJob } from '../job.ts';
import { trainJob } from '../train/train.ts';
import type { Measurement } from './extrapolate.ts';
import { readIteration, readMaxIter } from '../../engine/program/progress.ts';
import type { KernelModule } from '../../engine/memory/kernels.ts';

export type Calibration = {
  readonly train: TrainJob;
  readonly threads: number;
  readonly roundTripMs: number;
  readonly module: KernelModule;
  /** One for each simulated host. */
  readonly memories: readonly WebAssembly.Memory[];
  readonly signal: AbortSignal;
  /** Asked after each pass: whether to end the training there. */
  isLongEnough(progress: PassCount): boolean;
};

export type CalibrationResult = Measurement & {
  /** Set if the training was cut short. */
  readonly cut: PassCount | undefined;
};

export async function calibrate(calibration: Calibration): Promise<CalibrationResult> {
  const { threads, memories, signal } = calibration;
  const account = new TimeAccount(memories.length);
  const { timer } = account;
  const { sending = defaultSendOptions } = calibration.train;
  const hosts = createTimedHosts(
    { ...calibration, sending, createTaskRunner: createInlineLoader },
    account,
  );
  const onEvent = (event: JobEvent) => {
    const values = event.kind === 'progress' ? event.values : {};
    const [pass, planned] = [readIteration(values), readMaxIter(values)];
    if (pass === undefined || pass === 0) return;
    account.progress = { passes: pass, planned };
    if (calibration.isLongEnough(account.progress)) hosts[0]!.endEarly?.('deadline');
  };
  const { checkpoint: _, ...requested } = calibration.train;
  const train = { ...requested, threads, out: undefined, record: undefined };
  const jobs = hosts.map(async (host, rank) => {
    const hooks: JobHooks = {
      signal,
      makeHost: () => host,
      onEvent: rank === 0 ? onEvent : () => undefined,
    };
    await timer.acquire(rank);
    return trainJob(train, hooks).finally(() => timer.release(rank));
  });
  await awaitAllHosts(jobs).catch((error: unknown) => {
    if (!account.trainsAlone) throw error;
  });
  const { runMs, bytes } = account.sums;
  const { loadMs = account.trainsAlone ? timer.elapsedMs : 0, trainsAlone, cut } = account;
  return {
    hosts: hosts.length,
    trainsAlone,
    // A simulated host parses on one thread, a real one on all.
    loadMs: loadMs / threads,
    computeMs: timer.elapsedMs - loadMs + runMs,
    bytes:
      bytes + Math.max(maxBy(account.gatheredBytes.sent), maxBy(account.gatheredBytes.received)),
    counts: account.counts,
    cut,
  };
}
