// `simulate --check`: trains a user's program in several ways that must be bit-identical. Each way differs from its
// baseline in one respect, so a difference points to its cause.
//
//   one thread ──▶ several threads ──▶ several hosts ──▶ killed and resumed
//       └──▶ with a random, a cyclic and a dynamic schedule
import { getMessage, toFault } from '../../../base/errors.ts';
import { formatMessage } from '../../../base/message.ts';
import { compileKernels } from '../../../engine/memory/kernels.ts';
import { findDifference } from '../../../engine/simulator/table-copies.ts';
import type { JobHooks, SimulateJob } from '../../job.ts';
import { createCluster } from '../simulate.ts';
import type { CheckDone, ProgramCheck } from './result.ts';
import { killAndResume } from './resume.ts';
import { trainChecked, type Bench, type Scenario, type Training } from './run.ts';
import { compareSchedules, createTrace } from './schedules.ts';
import {
  causes,
  compareTrainings,
  explainHosts,
  explainWorkers,
  judgeWrites,
  type Verdict,
} from './verdicts.ts';

const announce = ({ hooks }: Bench, what: string) =>
  hooks.onEvent({ kind: 'facts', text: `training ${what}` });

/** An error of a training is a finding, unless the check itself was stopped. */
function toVerdict({ hooks }: Bench, error: unknown): Verdict {
  if (hooks.signal.aborted) throw error;
  return {
    outcome: 'failed',
    message: `${toFault(error).code}: ${formatMessage(getMessage(error))}`,
  };
}

/** Trains on one thread, with enough partitions for all `workers`. Returns the bench that has these partitions. */
async function trainReference(given: Bench, workers: number) {
  const withPartitions = (partitions: number) => ({
    ...given,
    train: { ...given.train, partitions },
  });
  let trace = createTrace();
  let reference = await trainChecked(given, { ...trace.scenario, printsNotes: true });
  const partitions = given.train.partitions ?? Math.max(reference.plan.partitions, workers);
  if (partitions !== reference.plan.partitions) {
    trace = createTrace();
    reference = await trainChecked(withPartitions(partitions), trace.scenario);
  }
  return { bench: withPartitions(partitions), reference, trace };
}

async function runChecks(bench: Bench, reference: Training): Promise<readonly ProgramCheck[]> {
  const { threads: hosts } = bench.cluster;
  const workers = hosts.length * hosts[0]!;
  const checks: ProgramCheck[] = [];
  const trainings: Training[] = [];
  let repeated: Training | undefined;
  const unlessUnseeded = (cause: string) => async () => {
    repeated ??= await trainChecked(bench, { threads: [1] });
    return findDifference(reference.tables, repeated.tables) ? causes.unseeded : cause;
  };
  const check = async (name: ProgramCheck['name'], judge: () => Promise<Verdict>) =>
    void checks.push({
      name,
      ...(await judge().catch((error: unknown) => toVerdict(bench, error))),
    });
  // The resume is tried on the most hosts on which the program runs at all.
  let last = { threads: [1] as Scenario['threads'], training: reference };
  const compareOn = (threads: readonly number[], explain: typeof explainHosts) => async () => {
    const training = await trainChecked(bench, { threads });
    trainings.push(training);
    last = { threads, training };
    return compareTrainings(reference, training, {
      baseline: 'on one thread',
      explain: unlessUnseeded(explain(training)),
    });
  };
  announce(bench, `on ${workers} threads`);
  await check('threads', compareOn([workers], explainWorkers));
  announce(bench, `on ${hosts.length} hosts`);
  await check('hosts', compareOn(hosts, checks[0]!.difference ? explainWorkers : explainHosts));
  announce(bench, 'with a kill and a resume');
  await check('resume', async () => {
    const resumed = await killAndResume(bench, last.threads, last.training);
    if ('skipped' in resumed) return { outcome: 'skipped', message: resumed.skipped };
    const baseline = `without the kill at clock ${resumed.clock}`;
    return compareTrainings(last.training, resumed.training, {
      baseline,
      explain: unlessUnseeded(causes.unsaved),
    });
  });
  return [...checks, { name: 'writes', ...judgeWrites(trainings.map(({ writes }) => writes)) }];
}

/** @throws the errors of the training on one thread */
export async function checkProgram(job: SimulateJob, hooks: JobHooks): Promise<CheckDone> {
  const simulation = { hooks, cluster: createCluster(job), module: compileKernels('release') };
  const { hosts, threads } = job;
  const synchronous = { consistency: 'bsp', staleness: 0, stalenessCap: 0 } as const;
  const train = {
    ...job.train,
    ...synchronous,
    byWork: undefined,
    byHosts: false,
    holdout: undefined,
  };
  const { bench, reference, trace } = await trainReference(
    { ...simulation, train },
    hosts * threads,
  );
  const checks = await runChecks(bench, reference);
  const compared =
    reference.plan.scheduled &&
    (await compareSchedules(trace, (kind, scenario) => {
      announce(bench, `with a ${kind} schedule`);
      return trainChecked(bench, scenario).then(
        () => undefined,
        (error: unknown) => toVerdict(bench, error).message,
      );
    }));
  const passed = checks.every(({ outcome }) => outcome !== 'failed');
  return {
    model: reference.model,
    hosts,
    threads,
    partitions: reference.plan.partitions,
    checks,
    passed,
    ...compared,
  };
}
