// One training of a checked program: a whole job on new simulated hosts, with what the checks need to know of it.
import { setMaxListeners } from 'node:events';
import { numberWorkers } from '../../../base/assignment.ts';
import { limits } from '../../../base/limits.ts';
import { sumBy } from '../../../base/lists.ts';
import { createMemory } from '../../../engine/memory/arena.ts';
import type { AnyProgram } from '../../../engine/program/program.ts';
import type { RunPlan } from '../../../engine/runtime/plan.ts';
import { noFaults } from '../../../engine/simulator/faults.ts';
import {
  awaitAllHosts,
  createJobHosts,
  runSingleHost,
  type HostRun,
} from '../../../engine/simulator/job-hosts.ts';
import {
  simulateRun,
  type Cluster,
  type SimulatedRunOptions,
} from '../../../engine/simulator/simulated-runs.ts';
import { copyTables, type TableCopy } from '../../../engine/simulator/table-copies.ts';
import { createWriteWatch, type WriteFindings } from '../../../engine/simulator/write-watch.ts';
import type { Checkpointer } from '../../../models/core/model.ts';
import { createInlineLoader } from '../../host/inline-host.ts';
import type { JobHooks, TrainJob } from '../../job.ts';
import { trainJob } from '../../train/train.ts';
import { withModuleCopies } from './module-copies.ts';
import type { KernelModule } from '../../../engine/memory/kernels.ts';

export type Bench = {
  readonly train: TrainJob;
  readonly cluster: Cluster;
  readonly module: KernelModule;
  readonly hooks: JobHooks;
};

export type Scenario = {
  /** By rank. */
  readonly threads: readonly number[];
  readonly printsNotes?: boolean;
  /** Ends the job, like a kill. */
  readonly kill?: AbortSignal;
  readonly createCheckpointer?: (rank: number) => Checkpointer;
  readonly wrap?: (program: AnyProgram) => AnyProgram;
  readonly onEvent?: SimulatedRunOptions['onEvent'];
};

export type Training = {
  readonly model: string;
  readonly clocks: number;
  readonly plan: Pick<RunPlan, 'partitions' | 'scheduled' | 'pipeline' | 'tables'>;
  readonly tables: readonly TableCopy[];
  readonly writes: WriteFindings;
};

/** The URL of the program, if this is its training, and not its reader, its scorer or a built-in program. */
function findTrainedModule({ request: { program, local } }: HostRun): string | undefined {
  return 'url' in program && program.part === undefined && local !== true ? program.url : undefined;
}

/** Carries out the runs of a job, and keeps what the program's last one has ended with. */
function createRunner({ cluster, module, hooks }: Bench, scenario: Scenario, signal: AbortSignal) {
  const { threads, wrap = (program) => program } = scenario;
  const network =
    threads.length > 1 ? cluster : { ...cluster, faults: noFaults, transient: undefined };
  const instances: AnyProgram[] = [];
  let [count, last] = [0, undefined as Omit<Training, 'model' | 'clocks'> | undefined];
  const onEvent: SimulatedRunOptions['onEvent'] = (event, nowMs) => {
    if (event.kind === 'progress')
      hooks.onEvent({ kind: 'progress', clock: event.clock, values: event.values });
    scenario.onEvent?.(event, nowMs);
  };
  const simulate = async (runs: readonly HostRun[]) =>
    (await simulateRun({ ...network, threads, module, run: ++count, signal, onEvent }, runs))
      .results;
  return {
    getLast: () => last!,
    async runAll(runs: readonly HostRun[]) {
      const url = findTrainedModule(runs[0]!);
      if (url === undefined) return simulate(runs);
      const { watch, end } = createWriteWatch(sumBy(threads));
      for (const { rank, program } of runs)
        instances[rank] ??= await withModuleCopies(program, url, numberWorkers(threads)[rank]!);
      const results = await simulate(
        runs.map((run) => ({ ...run, program: watch(wrap(instances[run.rank]!), run.rank) })),
      );
      const tables = copyTables(
        results.map(({ plan }, rank) => ({ plan, arena: runs[rank]!.arena })),
      );
      last = { plan: results[0]!.plan, tables, writes: end() };
      return results;
    },
  };
}

export async function trainChecked(bench: Bench, scenario: Scenario): Promise<Training> {
  const { train, module, hooks } = bench;
  const { threads, kill, printsNotes, createCheckpointer } = scenario;
  const signal = AbortSignal.any([hooks.signal, ...(kill ? [kill] : [])]);
  setMaxListeners(0, signal); // each host listens
  const { runAll, getLast } = createRunner(bench, scenario, signal);
  const hosts = createJobHosts({
    createTaskRunner: createInlineLoader,
    threads,
    module,
    // In used memories, a buffer that a checkpoint lacks could still have its values.
    memories: threads.map(() => createMemory(limits.memoryBytes)),
    check: true,
    runAll,
    runOne: async (run) =>
      findTrainedModule(run) === undefined
        ? runSingleHost(run, module, threads[run.rank]!)
        : (await runAll([run]))[0]!,
  });
  const jobs = hosts.map((host, rank) =>
    trainJob(
      { ...train, threads: threads[rank]! },
      {
        signal,
        makeHost: () => host,
        checkpointer: createCheckpointer?.(rank),
        onEvent(event) {
          if (printsNotes === true && ['load', 'facts', 'warning'].includes(event.kind))
            hooks.onEvent(event);
        },
      },
    ),
  );
  const [done] = await awaitAllHosts(jobs);
  return { ...getLast(), model: done!.model, clocks: done!.clocks };
}
