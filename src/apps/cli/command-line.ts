// Runs a command line, from its arguments to its exit code. main.ts passes the real environment; tests pass other
// models and another host.
import { hostname } from 'node:os';
import { expandJobWildcards } from '../../jobs/read/job-wildcards.ts';
import { exitCodeOf, fromFault, toFault, type Fault } from '../../base/errors.ts';
import { formatBindingWarning, computeCoreShare } from '../../jobs/launcher/rank-cores.ts';
import { findCoreAssigner, readSchedulerJob } from '../../jobs/launcher/environment.ts';
import { joinRun, type JoinedRun, type RankInfo } from '../../jobs/launcher/join.ts';
import { makeOutageRetryable } from '../../jobs/launcher/verdicts.ts';
import type { DistributedJob, Job } from '../../jobs/job.ts';
import type { Request } from './arguments/command.ts';
import { parseCommandLine } from './arguments/parse.ts';
import type { JobRequest, Launch } from './arguments/request.ts';
import { monitorJob } from '../../jobs/launcher/monitor.ts';
import { guardMonitoredJob } from '../../jobs/guard/output-guard.ts';
import { listAvailableModels } from './program-options.ts';
import { isSmallJob, countMinThreads, startSmallHost } from './small-job.ts';
import { createScreen, type Environment } from './environment.ts';
import { formatFailureJson, formatFailure, lineWidth, Renderer } from './render.ts';
import { attachWatchers } from './watching.ts';

declare const PERPETUUM_VERSION: string;

/** The request for one host of a run that an external launcher, such as Slurm or mpirun, has started. */
function createRankRequest(request: JobRequest, { rankInfo, launcher }: JoinedRun): JobRequest {
  const { job, threads } = request;
  // Rank 0 prints for all hosts.
  const view = rankInfo.rank === 0 ? {} : { quiet: true, json: false };
  const rankJob = {
    ...job,
    threads: threads ?? computeCoreShare(rankInfo, launcher?.pinsCores === true),
  };
  return { ...request, job: rankJob, view: { ...request.view, ...view } };
}

/** A warning if an external launcher has bound this training to too few cores; else undefined. */
function checkCoreBinding(job: Job, placement: RankInfo | undefined, { variables }: Environment) {
  const launcher = findCoreAssigner(variables);
  // Other ranks are bound to cores like rank 0, so its message is enough.
  if (job.command !== 'train' || launcher === undefined || (placement?.rank ?? 0) > 0)
    return undefined;
  const inJob = variables['SLURM_JOB_ID'] !== undefined;
  const hasExplicitCores = variables['SLURM_CPUS_PER_TASK'] !== undefined;
  return formatBindingWarning(launcher, {
    threads: job.threads,
    ranks: placement?.localSize ?? 1,
    inJob,
    hasExplicitCores,
  });
}

/** Number of predicted rows shown on a terminal, unless the command asks for a file, a format or probabilities. */
const previewRows = 10;

function addPreview(request: JobRequest, { streams }: Environment): JobRequest {
  const { job, view } = request;
  if (job.command !== 'predict' || view.json || !streams.out.isTTY) return request;
  const hasOutputFormat = job.probabilities || (job.out ?? job.as) !== undefined;
  return hasOutputFormat ? request : { ...request, job: { ...job, previewRows } };
}

/** Ties a job that a scheduler may restart to its earlier attempts. Undefined if one of them has saved the model. */
async function joinLaunch(
  request: JobRequest,
  { variables }: Environment,
  context: {
    readonly rank: number;
    readonly command: readonly string[];
    readonly renderer: Renderer;
  },
): Promise<JobRequest | undefined> {
  const scheduler = request.join && readSchedulerJob(variables);
  if (scheduler === undefined) return request;
  const { prepareScheduledJob } = await import('../../jobs/launcher/scheduled-job.ts');
  const preparing = prepareScheduledJob(request.job as DistributedJob, scheduler, context);
  const { job, result } = await preparing.catch((thrown: unknown) => {
    throw fromFault(makeOutageRetryable(toFault(thrown), scheduler.by === 'kubernetes'));
  });
  if (result === undefined) return { ...request, job };
  const { rank, renderer } = context;
  renderer.show({ kind: 'facts', text: `this job has already saved its model in ${result.out}` });
  if (rank === 0) renderer.result({ command: 'train', result }, job);
  return undefined;
}

async function runJob(
  original: JobRequest,
  environment: Environment,
  command: readonly string[],
): Promise<number> {
  const withPreview = addPreview(original, environment);
  const membership =
    withPreview.join && joinRun(withPreview.join, environment.variables, hostname());
  const small = membership === undefined && isSmallJob(withPreview);
  const isSingleThread = small && countMinThreads(withPreview) === 1;
  const adjusted = isSingleThread
    ? { ...withPreview, job: { ...withPreview.job, threads: 1 } as Job }
    : withPreview;
  const request = membership ? createRankRequest(adjusted, membership) : adjusted;
  const { deadlineMs, view } = request;
  const { streams } = environment;
  const startHost = small ? () => startSmallHost(adjusted) : environment.startHost;
  const renderer = new Renderer(createScreen(environment, view.noColor), view);
  if (request.job.command === 'map') renderer.setTraining({ model: 'umap' });
  const { warnings = [] } = request;
  for (const text of [
    membership?.warning,
    checkCoreBinding(request.job, membership?.rankInfo, environment),
    ...warnings,
  ])
    if (text !== undefined) renderer.show({ kind: 'warning', text });
  const rank = membership?.rankInfo.rank ?? 0;
  const attempt = await joinLaunch(request, environment, { rank, command, renderer });
  if (attempt === undefined) return 0;
  const hosts = [{ rank, host: membership?.host ?? hostname() }];
  const run = { hosts, rank, logs: membership?.rankInfo.size ?? 1, command, renderer };
  const { job, watcher = undefined } =
    attempt.job.command === 'train'
      ? await attachWatchers(request.watch, {
          ...run,
          showsProgressBlock: renderer.isLive && !small,
          isListed: !small,
          job: attempt.job,
        })
      : { job: attempt.job };
  let memoryFault: Fault | undefined;
  const onOutOfMemory =
    membership === undefined ? (fault: Fault) => void (memoryFault = fault) : undefined;
  const code = await monitorJob({
    job,
    deadlineMs,
    renderer,
    watcher,
    startHost,
    streams,
    membership,
    spread: onOutOfMemory,
  });
  if (memoryFault === undefined || withPreview.job.command !== 'train') return code;
  const { relaunchSharded } = await import('./commands/launch.ts');
  const train = { ...withPreview, job: withPreview.job };
  return relaunchSharded(train, { command, fault: memoryFault, renderer }, environment);
}

/** Expands the wildcards of a request. @throws ERR_CONFIG if an output would replace an input */
async function prepareRequest<R extends JobRequest>(request: R, launch?: Launch): Promise<R> {
  const { watch, join } = request;
  const job = await expandJobWildcards(request.job);
  const hostFile = launch?.hosts.kind === 'file' ? launch.hosts.path : undefined;
  await guardMonitoredJob(job, {
    inputs: [hostFile, launch?.secret, join?.secret, watch?.tokenFile].map((path) => ({ path })),
    outputs: [
      { option: '--log', path: watch?.log, folder: 'log' },
      { option: '--profile', path: watch?.profile, folder: 'profile' },
      { option: '--capture', path: watch?.capture, folder: 'profile' },
    ],
  });
  return { ...request, job };
}

/** Executes a request; returns its exit code. `line`: all arguments, as they were typed. */
export async function executeRequest(
  request: Request,
  environment: Environment,
  line: readonly string[],
): Promise<number> {
  const { out } = environment.streams;
  switch (request.kind) {
    case 'help': {
      const { formatHelp } = await import('./arguments/help.ts');
      out.write(formatHelp(request.topic, createScreen(environment, true).columns()));
      return 0;
    }
    case 'version':
      out.write(`perpetuum ${PERPETUUM_VERSION}\n`);
      return 0;
    case 'own':
      return request.run(environment);
    case 'job':
      return runJob(await prepareRequest(request), environment, line);
    case 'launch': {
      // Pods run the command line themselves, on their own files.
      const wrapped =
        request.launch.hosts.kind === 'kubernetes'
          ? request.wrapped
          : await prepareRequest(request.wrapped, request.launch);
      const { runLaunch } = await import('./commands/launch.ts');
      return runLaunch({ ...request, wrapped }, environment, line);
    }
  }
}

/** Runs one command line, and returns its exit code. Never throws: errors are printed here. */
export async function runCommandLine(
  argv: readonly string[],
  environment: Environment,
): Promise<number> {
  try {
    const models = await listAvailableModels(argv, environment.models);
    return await executeRequest(parseCommandLine(argv, models), environment, argv);
  } catch (thrown) {
    const fault = toFault(thrown);
    const exitCode = exitCodeOf(fault.code);
    const verbose = argv.includes('--verbose');
    const screen = createScreen(environment, argv.includes('--no-color'));
    const style = { verbose, color: screen.color, ...lineWidth(screen) };
    environment.streams.err.write(formatFailure(fault, style));
    if (argv.some((argument) => /^--json($|-version($|=))/.test(argument)))
      environment.streams.out.write(formatFailureJson(fault, exitCode));
    return exitCode;
  }
}
