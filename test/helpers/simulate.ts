// Simulations for tests, and their jobs over a part of the shipped data.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { createInlineLoader } from '../../src/jobs/host/inline-host.ts';
import { test } from 'uvu';
import { limits } from '../../src/base/limits.ts';
import { defaultSendOptions } from '../../src/engine/runtime/plan.ts';
import type { JobEvent, SimulateDone, SimulateJob } from '../../src/jobs/job.ts';
import type { TrainDone, TrainJob } from '../../src/jobs/job.ts';
import { simulateJob } from '../../src/jobs/simulation/simulate.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { withDefaults } from '../../src/apps/api/estimators/estimator.ts';
import { specsFor } from './registry.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';
import type { AnyProgram } from '../../src/engine/program/program.ts';
import { createPolicy, type Policy } from '../../src/engine/parameter-server/freshness.ts';
import { awaitAllHosts, createJobHosts } from '../../src/engine/simulator/job-hosts.ts';
import { simulateRun, type VirtualRun } from '../../src/engine/simulator/simulated-runs.ts';
import type { FaultPlan } from '../../src/engine/simulator/faults.ts';
import { getKernels } from './pooled-hosts.ts';
import { exampleData } from './models.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-simulate-'));
test.after(() => rmSync(folder, { recursive: true }));

/** The first 8192 rows of a9a: every host of a simulation reads them for each policy. */
export const fewRows = join(folder, 'a9a');
const a9a = gunzipSync(readFileSync(exampleData('a9a.gz'))).toString();
writeFileSync(fewRows, a9a.split('\n').slice(0, 8192).join('\n'));

/** 64 clocks a pass over them. */
export const shortSgd = { solver: 'sgd', 'batch-size': 128 } as const;

export function a9aJob(job: Partial<TrainJob> = {}): TrainJob {
  const { model = 'mlr', options = shortSgd } = job;
  return {
    command: 'train',
    model,
    data: [fewRows],
    test: [],
    out: undefined,
    threads: 1,
    ...createPolicy(),
    partitions: undefined,
    maxIter: 2,
    tol: undefined,
    randomState: 1,
    audit: false,
    pushTimeoutMs: 20_000,
    input: { format: undefined, label: 'last', delimiter: undefined, header: undefined },
    ...job,
    options: withDefaults(specsFor(model), options),
  };
}

/** `bsp essp:4 ssp:1`. */
export function policies(text: string): Policy[] {
  return text.split(' ').map((word) => {
    const [name = '', s] = word.split(':');
    return createPolicy(name as Policy['consistency'], s === undefined ? undefined : Number(s));
  });
}

export function simulate(
  job: Partial<SimulateJob> = {},
  onEvent: (event: JobEvent) => void = () => undefined,
): Promise<SimulateDone> {
  return simulateJob(
    {
      command: 'simulate',
      train: a9aJob(),
      hosts: 4,
      threads: 1,
      network: {},
      push: '5ms',
      seed: 1,
      policies: policies('bsp essp:4'),
      objective: undefined,
      ...job,
    },
    { onEvent, signal: new AbortController().signal },
  );
}

/**
 * Trains on simulated hosts while faults happen; returns the result of rank 0, and the virtual runs. `change`
 * replaces parts of a host's program.
 */
export async function trainSimulated(
  train: TrainJob,
  threads: readonly number[],
  faults: FaultPlan,
  change: (program: AnyProgram, rank: number) => AnyProgram = (program) => program,
  onEvent: (event: JobEvent) => void = () => undefined,
): Promise<{ readonly done: TrainDone; readonly runs: readonly VirtualRun[] }> {
  const module = getKernels('release');
  const { signal } = new AbortController();
  const runs: VirtualRun[] = [];
  const cluster = { threads, faults, transient: undefined, pushMs: 1, seed: 1, module, signal };
  const hosts = createJobHosts({
    createTaskRunner: createInlineLoader,
    threads,
    module,
    memories: threads.map((_, rank) => getHostMemory(rank)),
    async runAll(asked) {
      const run = { run: runs.length + 1, onEvent: () => undefined };
      const options = { ...cluster, sending: defaultSendOptions, ...run };
      const own = asked.map((run) => ({ ...run, program: change(run.program, run.rank) }));
      const { results, virtual } = await simulateRun(options, own);
      runs.push(virtual);
      return results;
    },
  });
  const jobs = hosts.map((host, rank) =>
    trainJob({ ...train, threads: threads[rank] ?? 1 }, { onEvent, signal, makeHost: () => host }),
  );
  const [done] = await awaitAllHosts(jobs);
  if (done === undefined) throw new Error('rank 0 has a result');
  return { done, runs };
}

/** Memories of hosts, used one after the other. */
const memories: WebAssembly.Memory[] = [];
function getHostMemory(rank: number): WebAssembly.Memory {
  memories[rank] ??= createMemory(limits.memoryBytes);
  return memories[rank];
}
