// The replay job: repeats a run that `train --record` has recorded, on this machine, in one thread. It succeeds if
// the model has the recorded hash.
import { setMaxListeners } from 'node:events';
import { createInlineLoader } from './inline-host.ts';
import { SystemError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { createMemory } from '../engine/memory/arena.ts';
import { chooseVariant, compileKernels, type KernelVariant } from '../engine/memory/kernels.ts';
import { diverged } from '../engine/runtime/record/bytes.ts';
import { loadRecords, sizesOf, type HostRecord } from './recording-files.ts';
import type { RunRecord } from '../engine/runtime/record/run-record.ts';
import { allDone, openHosts, runAloneOn, type HostRun } from '../engine/simulator/job-hosts.ts';
import { replayRun } from '../engine/simulator/replayed-runs.ts';
import type { RunResult } from '../engine/supervisor/host.ts';
import { plainSending } from '../engine/runtime/plan.ts';
import type { JobHooks, ReplayDone, ReplayJob, TrainDone, TrainJob } from './job.ts';
import { trainJob } from './train.ts';

declare const PERPETUUM_VERSION: string;

type Records = readonly HostRecord<TrainJob>[];

/** The recorded variant of the kernels. @throws ERR_CONFIG if this machine does not support it */
function variantOf({ variant }: HostRecord<TrainJob>): KernelVariant {
  const known = (['release', 'relaxed', 'debug'] as const).find((name) => name === variant);
  const relaxed = known === 'relaxed' && chooseVariant({ reproducible: false }) !== 'relaxed';
  if (known !== undefined && !relaxed) return known;
  const rule = `the record was made with ${variant} kernels, which this machine does not have`;
  throw new SystemError('ERR_CONFIG', `${rule}: replay it where it was recorded`);
}

async function checkFiles({ files }: HostRecord<TrainJob>): Promise<void> {
  const paths = files.map(({ path }) => path);
  const sizes = await sizesOf(paths).catch((cause: unknown) => {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new SystemError('ERR_DATA', `the recorded data cannot be read: ${why}`, { cause });
  });
  for (const [i, { path, bytes }] of files.entries()) {
    const now = sizes[i]?.bytes;
    if (now === bytes) continue;
    const rule = `${path} must have ${bytes} bytes, as when it was recorded, got ${now}`;
    throw new SystemError('ERR_DATA', `${rule}\nreplay needs the same data`);
  }
}

function recordsInOrder(records: Records) {
  const next = records.map(() => 0);
  return {
    take(rank: number): RunRecord {
      const number = next[rank] ?? 0;
      next[rank] = number + 1;
      const record = records[rank]?.runs[number];
      if (record !== undefined) return record;
      throw diverged(`rank ${rank}`, `it makes more runs than the ${number} recorded ones`);
    },
    end(): void {
      const rank = records.findIndex(({ runs }, r) => runs.length !== next[r]);
      if (rank < 0) return;
      throw diverged(`rank ${rank}`, `it makes ${next[rank]} runs, not as many as recorded`);
    },
  };
}

/** Replays all recorded hosts in this process. */
async function replayHosts(records: Records, hooks: JobHooks): Promise<TrainDone> {
  const [first] = records;
  if (first === undefined) throw new SystemError('ERR_INTERNAL', 'a record has hosts');
  const module = compileKernels(variantOf(first));
  const { threads, job } = first;
  setMaxListeners(0, hooks.signal); // each host listens
  const order = recordsInOrder(records);
  let number = 0;
  const common = {
    module,
    threads,
    signal: hooks.signal,
    sending: job.sending ?? plainSending,
  };
  const hosts = openHosts({
    createTaskRunner: createInlineLoader,
    threads,
    module,
    memories: threads.map(() => createMemory(limits.memoryBytes)),
    runAll(runs) {
      number += 1;
      const own = runs.map(({ rank }) => order.take(rank));
      return replayRun({ ...common, run: number }, runs, own);
    },
    async runOne(run: HostRun): Promise<RunResult> {
      const record = order.take(run.rank);
      if (record.kind === 'plain') return runAloneOn(run, module, threads[run.rank] ?? 1);
      const [result] = await replayRun({ ...common, run: 0 }, [run], [record]);
      if (result === undefined) throw diverged(`rank ${run.rank}`, 'its run has no result');
      return result;
    },
  });
  const jobs = hosts.map((host, rank) => {
    const own = records[rank]?.job ?? job;
    const again = { ...own, threads: threads[rank] ?? 1, out: undefined, record: undefined };
    return trainJob(again, { ...hooks, makeHost: () => host });
  });
  const [done] = await allDone(jobs);
  order.end();
  if (done === undefined) throw new SystemError('ERR_INTERNAL', 'rank 0 has a result');
  return done;
}

/** Reruns a scheduled program on one host. Its result does not depend on the order of events. */
async function runAgain({ job }: HostRecord<TrainJob>, hooks: JobHooks): Promise<TrainDone> {
  const text = 'a scheduled program has no order to replay: it is run again';
  hooks.onEvent({ kind: 'facts', text });
  return trainJob({ ...job, out: undefined, record: undefined }, hooks);
}

/**
 * Replays a recorded run.
 * @throws ERR_DATA if the record or its data have changed; ERR_PROGRAM saying where the replay diverged from the record
 */
export async function replayJob(job: ReplayJob, hooks: JobHooks): Promise<ReplayDone> {
  const records = await loadRecords<TrainJob>(job.directory);
  const [first] = records;
  if (first === undefined) throw new SystemError('ERR_INTERNAL', 'a record has hosts');
  if (first.version !== PERPETUUM_VERSION) {
    const text = `recorded by version ${first.version}, replayed by ${PERPETUUM_VERSION}`;
    hooks.onEvent({ kind: 'warning', text });
  }
  await checkFiles(first);
  const runs = records.flatMap((record) => record.runs);
  const scheduled = runs.some((run) => run.kind === 'plain' && run.scheduled);
  const alone = scheduled && records.length === 1;
  const done = await (alone ? runAgain(first, hooks) : replayHosts(records, hooks));
  if (done.modelHash !== first.modelHash) {
    const hashes = `model hash ${done.modelHash}, recorded ${first.modelHash}`;
    throw diverged('its end, every clock before was as recorded', hashes);
  }
  const replayed = runs.filter(({ kind }) => kind === 'timed').length;
  return {
    model: done.model,
    hosts: records.length,
    objective: done.objective,
    modelHash: done.modelHash,
    runs: { replayed, plain: runs.length - replayed },
  };
}
