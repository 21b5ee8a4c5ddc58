// Runs a command line, from its arguments to its exit code. main.ts passes the real environment; tests pass other
// models and another host.
import { hostname } from 'node:os';
import { exitCodeOf, toFault, type Fault } from '../../base/errors.ts';
import { boundText, shareOf } from '../../jobs/launcher/rank-cores.ts';
import { startedBy } from '../../jobs/launcher/environment.ts';
import { joinRun, type Joined, type Told } from '../../jobs/launcher/join.ts';
import type { Job } from '../../jobs/job.ts';
import type { Request } from './arguments/command.ts';
import { parse } from './arguments/parse.ts';
import type { JobRequest } from './arguments/request.ts';
import { guard } from '../../jobs/launcher/guardian.ts';
import { modelsFor } from './program-options.ts';
import { isSmallJob, leastThreads, startSmallHost } from './small-job.ts';
import { screenOf, type Environment } from './environment.ts';
import { failureJson, failureText, lineWidth, Renderer } from './render.ts';
import { watch } from './watching.ts';

declare const PERPETUUM_VERSION: string;

/** The request for one host of a run that an external launcher, such as Slurm or mpirun, has started. */
function asRank(request: JobRequest, { told, launcher }: Joined): JobRequest {
  const { job, threads } = request;
  if (job.command !== 'train') return request;
  // Rank 0 prints for all hosts.
  const view = told.rank === 0 ? {} : { quiet: true, json: false };
  const own = { ...job, threads: threads ?? shareOf(told, launcher?.binds === true) };
  return { ...request, job: own, view: { ...request.view, ...view } };
}

/** A warning if an external launcher has bound this training to too few cores; else undefined. */
function coresText(job: Job, told: Told | undefined, { variables }: Environment) {
  const by = startedBy(variables);
  // Other ranks are bound to cores like rank 0, so its message is enough.
  if (job.command !== 'train' || by === undefined || (told?.rank ?? 0) > 0) return undefined;
  const inJob = variables['SLURM_JOB_ID'] !== undefined;
  const isAsked = variables['SLURM_CPUS_PER_TASK'] !== undefined;
  return boundText(by, { threads: job.threads, ranks: told?.localSize ?? 1, inJob, isAsked });
}

/** Number of predicted rows shown on a terminal, unless the command asks for a file, a format or probabilities. */
const glanced = 10;

function forReader(request: JobRequest, { streams }: Environment): JobRequest {
  const { job, view } = request;
  if (job.command !== 'predict' || view.json || !streams.out.isTTY) return request;
  const hasForm = job.probabilities || (job.out ?? job.as) !== undefined;
  return hasForm ? request : { ...request, job: { ...job, glance: glanced } };
}

async function runJob(
  typed: JobRequest,
  environment: Environment,
  command: readonly string[],
): Promise<number> {
  const given = forReader(typed, environment);
  const party = given.join && joinRun(given.join, environment.variables, hostname());
  const small = party === undefined && isSmallJob(given);
  const alone = small && leastThreads(given) === 1;
  const asked = alone ? { ...given, job: { ...given.job, threads: 1 } as Job } : given;
  const request = party ? asRank(asked, party) : asked;
  const { deadlineMs, view } = request;
  const { streams } = environment;
  const startHost = small ? () => startSmallHost(asked) : environment.startHost;
  const renderer = new Renderer(screenOf(environment, view.noColor), view);
  const { warnings = [] } = request;
  for (const text of [
    party?.warning,
    coresText(request.job, party?.told, environment),
    ...warnings,
  ])
    if (text !== undefined) renderer.show({ kind: 'warning', text });
  const rank = party?.told.rank ?? 0;
  const hosts = [{ rank, host: party?.host ?? hostname() }];
  const run = { hosts, rank, command, renderer };
  const { job, watcher = undefined } =
    request.job.command === 'train'
      ? await watch(request.watch, {
          ...run,
          block: renderer.isLive && !small,
          isListed: !small,
          job: request.job,
        })
      : { job: request.job };
  let cramped: Fault | undefined;
  const spread = party === undefined ? (fault: Fault) => void (cramped = fault) : undefined;
  const code = await guard({
    job,
    deadlineMs,
    renderer,
    watcher,
    startHost,
    streams,
    party,
    spread,
  });
  if (cramped === undefined || given.job.command !== 'train') return code;
  const { runSpread } = await import('./commands/launch.ts');
  const train = { ...given, job: given.job };
  return runSpread(train, { command, fault: cramped, renderer }, environment);
}

/** Carries out a request; returns its exit code. `line`: all arguments, as they were typed. */
export async function carryOut(
  request: Request,
  environment: Environment,
  line: readonly string[],
): Promise<number> {
  const { out } = environment.streams;
  switch (request.kind) {
    case 'help': {
      const { helpText } = await import('./arguments/help.ts');
      out.write(helpText(request.topic, screenOf(environment, true).columns()));
      return 0;
    }
    case 'version':
      out.write(`perpetuum ${PERPETUUM_VERSION}\n`);
      return 0;
    case 'own':
      return request.run(environment);
    case 'job':
      return runJob(request, environment, line);
    case 'launch': {
      const { runLaunch } = await import('./commands/launch.ts');
      return runLaunch(request, environment, line);
    }
  }
}

/** Runs one command line, and returns its exit code. Never throws: errors are printed here. */
export async function runCommandLine(
  argv: readonly string[],
  environment: Environment,
): Promise<number> {
  try {
    const models = await modelsFor(argv, environment.models);
    return await carryOut(parse(argv, models), environment, argv);
  } catch (thrown) {
    const fault = toFault(thrown);
    const exitCode = exitCodeOf(fault.code);
    const verbose = argv.includes('--verbose');
    const screen = screenOf(environment, argv.includes('--no-color'));
    const look = { verbose, color: screen.color, ...lineWidth(screen) };
    environment.streams.err.write(failureText(fault, look));
    if (argv.includes('--json')) environment.streams.out.write(failureJson(fault, exitCode));
    return exitCode;
  }
}
