// Trainings that are stopped after a pass and resumed elsewhere: their states go through bytes, as files have them.
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { limits } from '../../src/base/limits.ts';
import { decodeSnapshot, encodeSnapshot } from '../../src/jobs/checkpoint/snapshot-codec.ts';
import { defaultSendOptions } from '../../src/engine/runtime/plan.ts';
import type { JobHooks, TrainDone, TrainJob } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';
import { chooseVariant } from '../../src/engine/memory/kernels.ts';
import type { Checkpointer } from '../../src/models/core/model.ts';
import type { Snapshot } from '../../src/engine/program/passes.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { awaitAllHosts, createJobHosts } from '../../src/engine/simulator/job-hosts.ts';
import { simulateRun } from '../../src/engine/simulator/simulated-runs.ts';
import { createInlineHost, createInlineLoader } from '../../src/jobs/host/inline-host.ts';
import { getKernels } from './pooled-hosts.ts';
import { trainable } from './registry.ts';

type Makes = Parameters<typeof trainJob>[1]['makeHost'];

/** Where a training runs: a host with that many threads, or several simulated ones. */
export type TrainingSite = {
  readonly threads: readonly number[];
  readonly shares?: readonly number[];
  readonly makeHost?: Makes;
};

/** A state, and of which run of its job it is. */
export type TakenCheckpoint = {
  readonly run: number;
  readonly program: string;
  readonly bytes: Uint8Array;
};

const memories: WebAssembly.Memory[] = [];

/** Simulated hosts without faults; their memories are used by one training after the other. */
function createHosts(threads: readonly number[]) {
  threads.forEach((_, rank) => (memories[rank] ??= createMemory(limits.memoryBytes)));
  const module = getKernels(chooseVariant({ reproducible: true }));
  let run = 0;
  const cluster = {
    threads,
    module,
    faults: noFaults,
    transient: undefined,
    pushMs: 1,
    seed: 1,
    sending: defaultSendOptions,
  };
  const { signal } = new AbortController();
  return createJobHosts({
    createTaskRunner: createInlineLoader,
    threads,
    module,
    memories,
    async runAll(runs) {
      const options = { ...cluster, run: ++run, signal, onEvent: () => undefined };
      return (await simulateRun(options, runs)).results;
    },
  });
}

/** The job of a command line. Unless it `holdsOut`, it has only the runs that make the model. */
export function parseTrainJob(line: string, { holdsOut = false } = {}): TrainJob {
  const words = line.match(/"[^"]*"|\S+/g) ?? [];
  const request = parseCommandLine(
    ['train', ...words.map((word) => word.replaceAll('"', ''))],
    trainable,
  );
  if (request.kind !== 'job' || request.job.command !== 'train') throw new Error('no training');
  const { holdout: _, ...job } = request.job;
  return holdsOut ? request.job : job;
}

/** Trains on a host, or on several simulated ones. */
export async function trainOnSite(
  job: TrainJob,
  { threads, shares, makeHost = createInlineHost }: TrainingSite,
  hooksOf: (rank: number) => Partial<JobHooks>,
): Promise<TrainDone> {
  const { signal } = new AbortController();
  const [first = 1] = threads;
  const hosts = threads.length === 1 ? [undefined] : createHosts(threads);
  const jobs = hosts.map((host, rank) =>
    trainJob(
      { ...job, threads: threads[rank] ?? first },
      {
        onEvent: () => undefined,
        signal,
        makeHost: host === undefined ? makeHost : () => host,
        ...hooksOf(rank),
      },
      host && shares && { ...host.world, shares },
    ),
  );
  const [done] = await awaitAllHosts(jobs);
  return done!;
}

const train = (line: string, place: TrainingSite, keepingOf: (rank: number) => Checkpointer) =>
  trainOnSite(parseTrainJob(line), place, (rank) => ({ checkpointer: keepingOf(rank) }));

/** Trains to the end, anew or from a state; returns the states on the way, if there is one every 0 ms. */
async function trainFrom(
  line: string,
  place: TrainingSite,
  everyMs: number,
  from?: TakenCheckpoint,
) {
  const states: TakenCheckpoint[] = [];
  const done = await train(line, place, (rank) => {
    let runs = 0;
    const kept = from && decodeSnapshot(from.bytes);
    return {
      everyMs,
      hosts: kept?.hosts,
      get next() {
        if (runs !== from?.run) return undefined;
        const state = rank === 0 ? kept!.state : null;
        return { ...from, kept: { ...kept!, state }, parts: Object.keys(kept!.parts) };
      },
      begin(program, takesOver) {
        const run = takesOver ? runs - 1 : runs++;
        const take = (own: Snapshot) =>
          void states.push({ run, program, bytes: encodeSnapshot(own) });
        return {
          resume: run === from?.run && program === from.program ? kept : undefined,
          keep: rank === 0 ? take : () => undefined,
        };
      },
    };
  });
  return { done, states };
}

/** Trains to the end; all its states. */
export const takeAllCheckpoints = (line: string, place: TrainingSite, from?: TakenCheckpoint) =>
  trainFrom(line, place, 0, from);

export const resumeTraining = async (
  line: string,
  place: TrainingSite,
  from: TakenCheckpoint,
): Promise<TrainDone> => (await trainFrom(line, place, Infinity, from)).done;
