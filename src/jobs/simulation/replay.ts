// The replay job: repeats a run that `train --record` has recorded, on this machine, in one thread. It succeeds if
// the model has the recorded hash.
import { setMaxListeners } from 'node:events';
import { isError } from '../../base/built-ins.ts';
import { createInlineLoader } from '../host/inline-host.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { createMemory } from '../../engine/memory/arena.ts';
import { chooseVariant, compileKernels, type KernelVariant } from '../../engine/memory/kernels.ts';
import { divergedError } from '../../engine/runtime/record/bytes.ts';
import { loadRecordings, readFileSizes, type HostRecording } from './recording-files.ts';
import type { RunRecording } from '../../engine/runtime/record/run-recording.ts';
import {
  awaitAllHosts,
  createJobHosts,
  runSingleHost,
  type HostRun,
} from '../../engine/simulator/job-hosts.ts';
import { replayRun } from '../../engine/simulator/replayed-runs.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import { defaultSendOptions } from '../../engine/runtime/plan.ts';
import type { JobHooks, ReplayDone, ReplayJob, TrainDone, TrainJob } from '../job.ts';
import { nameStoredCode } from '../read/job-files.ts';
import { trainJob } from '../train/train.ts';

type Recordings = readonly HostRecording<TrainJob>[];

/** The recorded variant of the kernels. @throws ERR_CONFIG if this machine does not support it */
function resolveVariant({ variant }: HostRecording<TrainJob>): KernelVariant {
  const known = (['release', 'relaxed', 'debug'] as const).find((name) => name === variant);
  const relaxed = known === 'relaxed' && chooseVariant({ reproducible: false }) !== 'relaxed';
  if (known !== undefined && !relaxed) return known;
  const rule = `the recording was made with ${variant} kernels, which this machine does not support`;
  throw new SystemError('ERR_CONFIG', `${rule}: replay it where it was recorded`);
}

async function checkFiles({ files }: HostRecording<TrainJob>): Promise<void> {
  const paths = files.map(({ path }) => path);
  const sizes = await readFileSizes(paths).catch((cause: unknown) => {
    const reason = isError(cause) ? cause.message : String(cause);
    throw new SystemError('ERR_DATA', `the recorded data cannot be read: ${reason}`, { cause });
  });
  for (const [i, { path, bytes }] of files.entries()) {
    const now = sizes[i]?.bytes;
    if (now === bytes) continue;
    const rule = `${path} must have ${bytes} bytes, as when it was recorded, got ${now}`;
    throw new SystemError('ERR_DATA', `${rule}\nreplay needs the same data`);
  }
}

function createRunCursor(records: Recordings) {
  const next = records.map(() => 0);
  return {
    take(rank: number): RunRecording {
      const number = next[rank] ?? 0;
      next[rank] = number + 1;
      const record = records[rank]?.runs[number];
      if (record !== undefined) return record;
      throw divergedError(`rank ${rank}`, `it makes more runs than the ${number} recorded ones`);
    },
    end(): void {
      const rank = records.findIndex(({ runs }, r) => runs.length !== next[r]);
      if (rank < 0) return;
      throw divergedError(`rank ${rank}`, `it makes ${next[rank]} runs, not as many as recorded`);
    },
  };
}

/** Replays all recorded hosts in this process. */
async function replayHosts(records: Recordings, hooks: JobHooks): Promise<TrainDone> {
  const [first] = records;
  if (first === undefined) throw new SystemError('ERR_INTERNAL', 'a record has hosts');
  const module = compileKernels(resolveVariant(first));
  const { threads, job } = first;
  setMaxListeners(0, hooks.signal); // each host listens
  const order = createRunCursor(records);
  let number = 0;
  const common = {
    module,
    threads,
    signal: hooks.signal,
    sending: job.sending ?? defaultSendOptions,
  };
  const hosts = createJobHosts({
    createTaskRunner: createInlineLoader,
    threads,
    module,
    memories: threads.map(() => createMemory(limits.memoryBytes)),
    runAll(runs) {
      number += 1;
      const runRecords = runs.map(({ rank }) => order.take(rank));
      return replayRun({ ...common, run: number }, runs, runRecords);
    },
    async runOne(run: HostRun): Promise<RunResult> {
      const record = order.take(run.rank);
      if (record.kind === 'plain') return runSingleHost(run, module, threads[run.rank] ?? 1);
      const [result] = await replayRun({ ...common, run: 0 }, [run], [record]);
      if (result === undefined) throw divergedError(`rank ${run.rank}`, 'its run has no result');
      return result;
    },
  });
  const jobs = hosts.map((host, rank) => {
    const rankJob = records[rank]?.job ?? job;
    const replayed = { ...rankJob, threads: threads[rank] ?? 1, out: undefined, record: undefined };
    return trainJob(replayed, { ...hooks, makeHost: () => host });
  });
  const [done] = await awaitAllHosts(jobs);
  order.end();
  if (done === undefined) throw new SystemError('ERR_INTERNAL', 'rank 0 has a result');
  return done;
}

/** Reruns a scheduled program on one host. Its result does not depend on the order of events. */
async function rerunScheduled(
  { job }: HostRecording<TrainJob>,
  hooks: JobHooks,
): Promise<TrainDone> {
  const text = 'a scheduled program is deterministic, so it is simply run again';
  hooks.onEvent({ kind: 'facts', text });
  return trainJob({ ...job, out: undefined, record: undefined }, hooks);
}

/**
 * Replays a recorded run.
 * @throws ERR_DATA if the record or its data have changed; ERR_PROGRAM saying where the replay diverged from the record
 */
export async function replayJob(job: ReplayJob, hooks: JobHooks): Promise<ReplayDone> {
  const { directory, programs = [] } = job;
  const records = (await loadRecordings<TrainJob>(directory)).map((record) => ({
    ...record,
    job: nameStoredCode(record.job, programs, directory),
  }));
  const [first] = records;
  if (first === undefined) throw new SystemError('ERR_INTERNAL', 'a record has hosts');
  await checkFiles(first);
  const runs = records.flatMap((record) => record.runs);
  const scheduled = runs.some((run) => run.kind === 'plain' && run.scheduled);
  const replayed = runs.filter(({ kind }) => kind === 'timed').length;
  const isSingleHost = scheduled && replayed === 0 && records.length === 1;
  const done = await (isSingleHost ? rerunScheduled(first, hooks) : replayHosts(records, hooks));
  if (done.modelHash !== first.modelHash) {
    const hashes = `model hash ${done.modelHash}, recorded ${first.modelHash}`;
    throw divergedError('its end, every clock before was as recorded', hashes);
  }

  return {
    model: done.model,
    hosts: records.length,
    objective: done.objective,
    modelHash: done.modelHash,
    runs: { replayed, deterministic: runs.length - replayed },
  };
}
