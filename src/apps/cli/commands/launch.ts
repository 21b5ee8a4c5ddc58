// perpetuum launch, from its request to its exit code: finds the hosts, makes a plan, and runs the launcher.
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SystemError, type Fault } from '../../../base/errors.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { limits } from '../../../base/limits.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { parseHostFile, parseHostList } from '../../../jobs/launcher/hosts.ts';
import { launch } from '../../../jobs/launcher/launch.ts';
import {
  planHosts,
  planLocal,
  planText,
  threadsOf,
  type LaunchPlan,
} from '../../../jobs/launcher/plan.ts';
import { sshCommand, wordsOf } from '../../../jobs/launcher/remote/ssh.ts';
import { freshSecret, readSecret } from '../../../jobs/launcher/secret.ts';
import type { Launch, LaunchRequest, TrainingRequest } from '../arguments/request.ts';
import { screenOf, type Environment } from '../environment.ts';
import { commandText } from './demo.ts';
import { shellText } from '../../../base/format.ts';
import { Renderer } from '../render.ts';
import { watch } from '../watching.ts';

function readHosts(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    const next = 'it should have one host a line: name slots=N';
    throw new SystemError('ERR_CONFIG', `--hosts ${path} cannot be read: ${why}\n${next}`);
  }
}

type Printed = Extract<Launch['hosts'], { readonly kind: 'kubernetes' }>;
type Started = Exclude<Launch['hosts'], Printed>;

function planOf(
  { hosts, ...own }: Pick<Launch, 'port' | 'spares'> & { readonly hosts: Started },
  threads: number | undefined,
): LaunchPlan {
  switch (hosts.kind) {
    case 'local':
      return planLocal(hosts.size, { threads, ...own });
    case 'list':
      return planHosts(parseHostList(hosts.text), hostname(), { threads, ...own });
    case 'file': {
      const { path } = hosts;
      return planHosts(parseHostFile(readHosts(path), path), hostname(), { threads, ...own });
    }
  }
}

/** Makes paths absolute, so that the launch can be repeated from any folder. */
function absolute(asked: Launch): Launch {
  const { hosts, secret } = asked;
  return {
    ...asked,
    hosts: hosts.kind === 'file' ? { ...hosts, path: resolve(hosts.path) } : hosts,
    secret: secret && resolve(secret),
  };
}

async function printManifests(
  { hosts, secret, line }: Omit<Launch, 'hosts'> & { readonly hosts: Printed },
  { job, threads, join }: TrainingRequest,
  { streams }: Environment,
): Promise<number> {
  const { manifestsOf, yamlOf } = await import('../../../jobs/launcher/kubernetes.ts');
  const name = isProgramPath(job.model) ? 'perpetuum' : `perpetuum-${job.model}`;
  const own = secret === undefined ? freshSecret() : readSecret(secret).secret;
  const { memory } = job;
  const asked = { threads, memory, joinTimeoutMs: join?.joinTimeoutMs };
  const pods = { ...hosts, ...asked, hosts: hosts.size, name, line, secret: own };
  streams.out.write(yamlOf(manifestsOf(pods)));
  return 0;
}

export async function runLaunch(
  { launch: asked, train }: LaunchRequest,
  environment: Environment,
  command: readonly string[],
  spread?: (fault: Fault) => void,
): Promise<number> {
  const { deadlineMs, view, threads } = train;
  const { hostEntry, startHost, streams } = environment;
  const { hosts: wanted } = asked;
  if (wanted.kind === 'kubernetes') {
    return printManifests({ ...asked, hosts: wanted }, train, environment);
  }
  const plan = planOf({ ...asked, hosts: wanted }, threads);
  const ssh = wordsOf(asked.ssh);
  const read = asked.secret === undefined ? undefined : readSecret(asked.secret);
  if (asked.dryRun) {
    const local = [process.execPath, fileURLToPath(hostEntry)];
    const text = planText(plan, commandText(asked.line), (rank) =>
      (rank.ssh === undefined ? local : sshCommand(ssh, rank.ssh, 'node -e …'))
        .map(shellText)
        .join(' '),
    );
    streams.out.write(text);
    return 0;
  }
  const renderer = new Renderer(screenOf(environment, view.noColor), view);
  if (read?.warning !== undefined) renderer.show({ kind: 'warning', text: read.warning });
  const hosts = plan.ranks.map(({ rank, host }) => ({ rank, host }));
  const [first] = plan.ranks;
  const each = first ? threadsOf(first, defaultThreads()) : train.job.threads;
  const run = {
    job: { ...train.job, threads: each },
    hosts,
    rank: 0,
    command,
    launch: absolute(asked),
    renderer,
    block: renderer.isLive,
    isListed: true,
  };
  const { job, watcher } = await watch(train.watch, run);
  return launch({
    plan,
    job,
    ownProgram: isProgramPath(job.model),
    deadlineMs,
    renderer,
    hostEntry,
    startHost,
    watcher,
    streams,
    spread,
    ssh,
    secret: read?.secret,
    insecure: asked.insecure,
    restartsMax: asked.maxRestarts ?? (job.checkpoint || asked.spares ? limits.restartsDefault : 0),
    joinTimeoutMs: train.join?.joinTimeoutMs ?? limits.joinTimeoutMs,
  });
}

type Cramped = {
  readonly command: readonly string[];
  /** The out-of-memory fault. Its `hosts` is the number of processes that the training would fit into. */
  readonly fault: Fault;
  readonly renderer: Renderer;
};

/**
 * Relaunches a training in several local processes, because it does not fit into one. Retries if it then needs even
 * more. --threads and --memory are divided among the processes, and the deadline keeps running.
 */
export async function runSpread(
  asked: TrainingRequest,
  { command, fault, renderer }: Cramped,
  environment: Environment,
): Promise<number> {
  const { job, threads, deadlineMs, ...request } = asked;
  const { hosts: size = 1, message } = fault;
  const [why] = message.split('\n');
  renderer.show({ kind: 'facts', text: `${why}; ${size} processes train it` });
  const shareOf = (all: number | undefined) => all && Math.max(1, Math.floor(all / size));
  const train = {
    ...request,
    job: { ...job, memory: job.memory && Math.floor(job.memory / size) },
    threads: shareOf(threads),
    deadlineMs: deadlineMs && Math.max(1, deadlineMs - performance.now()),
  };
  const launch = {
    hosts: { kind: 'local', size },
    port: undefined,
    secret: undefined,
    insecure: false,
    ssh: 'ssh',
    dryRun: false,
    line: command,
  } as const;
  let cramped: Fault | undefined;
  const spread = (more: Fault) => void (cramped = more);
  const code = await runLaunch({ kind: 'launch', launch, train }, environment, command, spread);
  return cramped ? runSpread(asked, { command, fault: cramped, renderer }, environment) : code;
}
