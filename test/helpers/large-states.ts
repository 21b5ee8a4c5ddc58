// Trainings on real hosts whose states count as large, and copies of their folder as it is when the hosts are killed.
import { cpSync, existsSync, promises, readdirSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join } from 'node:path';
import { limits } from '../../src/base/limits.ts';
import { lockName } from '../../src/jobs/checkpoint/storage.ts';
import type { JobEvent, TrainDone } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { withCluster } from './joined-hosts.ts';
import { parseTrainJob } from './resumed.ts';

/** Runs `body` where every state has files of its own, which are small. */
export async function withLargeStates<T>(body: () => Promise<T>): Promise<T> {
  const { shardedCheckpointBytes, partBytes } = limits;
  Object.assign(limits, { shardedCheckpointBytes: 0, partBytes: 2 ** 12 });
  try {
    return await body();
  } finally {
    Object.assign(limits, { shardedCheckpointBytes, partBytes });
  }
}

/** Trains on hosts that write checkpoints to a folder; `listener` gets the events of rank 0. */
export const trainWithCheckpoints = (
  directory: string,
  line: string,
  threads: readonly number[],
  listener: (event: JobEvent) => void = () => undefined,
): Promise<TrainDone> =>
  withCluster(threads, async (hosts) => {
    const checkpoint = { directory, everyMs: 0, fresh: false };
    const { signal } = new AbortController();
    const done = await Promise.all(
      hosts.map((host, rank) => {
        // The hosts of this file stay for its next training.
        const makeHost = () => Object.assign(host, { close: () => Promise.resolve() });
        const onEvent = rank === 0 ? listener : () => undefined;
        const job = { ...parseTrainJob(line), checkpoint, threads: threads[rank]! };
        return trainJob(job, { onEvent, signal, makeHost }).finally(() => {
          Reflect.deleteProperty(host, 'close');
        });
      }),
    );
    return done[0]!;
  });

const hasState = (folder: string) =>
  existsSync(folder) && readdirSync(folder).some((name) => name.endsWith('.state'));

/**
 * Trains to the end, and copies the folder up to three times: when a state has just been committed, and when the next is
 * written but not yet committed. Polling would miss the states of a short training.
 */
export async function trainCopying(folder: string, line: string, threads: readonly number[]) {
  const state = join(folder, 'state');
  const copies: string[] = [];
  const copy = () => {
    if (!hasState(state) || copies.length === 3) return;
    const to = join(folder, `killed-${copies.length}`);
    cpSync(state, to, { recursive: true, filter: (path) => basename(path) !== lockName });
    copies.push(to);
  };
  const { rename } = promises;
  promises.rename = async (from, to) => {
    if (!String(to).endsWith('.state')) return rename(from, to);
    copy();
    await rename(from, to);
    copy();
  };
  syncBuiltinESMExports();
  try {
    const done = await trainWithCheckpoints(state, line, threads);
    return { done, copies, isLeft: existsSync(state) };
  } finally {
    promises.rename = rename;
    syncBuiltinESMExports();
  }
}
