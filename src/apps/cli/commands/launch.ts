// perpetuum launch, from its request to its exit code: finds the hosts, makes a plan, and runs the launcher.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SystemError, type Fault } from '../../../base/errors.ts';
import { msg, splitLines } from '../../../base/message.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { limits } from '../../../base/limits.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { isAddress } from '../../../base/files/address.ts';
import { listJobPaths } from '../../../jobs/read/job-files.ts';
import { parseHostFile, parseHostList } from '../../../jobs/launcher/hosts.ts';
import { launch } from '../../../jobs/launcher/launch.ts';
import {
  planHosts,
  planLocal,
  formatPlan,
  countRankThreads,
  type LaunchPlan,
} from '../../../jobs/launcher/plan.ts';
import { sshCommand, splitShellWords } from '../../../jobs/launcher/remote/ssh.ts';
import { generateSecret, readSecret } from '../../../jobs/launcher/secret.ts';
import type {
  DistributedRequest,
  Launch,
  LaunchRequest,
  TrainingRequest,
} from '../arguments/request.ts';
import { looksLikePath } from '../arguments/train.ts';
import { createScreen, type Environment } from '../environment.ts';
import { formatCommand } from './demo.ts';
import { quoteForShell } from '../../../base/format.ts';
import { Renderer } from '../render.ts';
import { attachWatchers } from '../watching.ts';

function readHosts(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const next = 'expected one host per line: name slots=N';
    throw new SystemError('ERR_CONFIG', `--hosts ${path} cannot be read: ${reason}\n${next}`);
  }
}

type KubernetesHosts = Extract<Launch['hosts'], { readonly kind: 'kubernetes' }>;
type LaunchedHosts = Exclude<Launch['hosts'], KubernetesHosts>;

function createPlan(
  {
    hosts,
    ...options
  }: Pick<Launch, 'port' | 'portRange' | 'spares'> & { readonly hosts: LaunchedHosts },
  threads: number | undefined,
): LaunchPlan {
  switch (hosts.kind) {
    case 'local':
      return planLocal(hosts.size, { threads, ...options });
    case 'list':
      return planHosts(parseHostList(hosts.text), hostname(), { threads, ...options });
    case 'file': {
      const { path } = hosts;
      return planHosts(parseHostFile(readHosts(path), path), hostname(), { threads, ...options });
    }
  }
}

/** Makes paths absolute, so that the launch can be repeated from any folder. */
function resolvePaths(options: Launch): Launch {
  const { hosts, secret } = options;
  return {
    ...options,
    hosts: hosts.kind === 'file' ? { ...hosts, path: resolve(hosts.path) } : hosts,
    secret: secret && resolve(secret),
  };
}

/** False if everything that the job reads and writes is at a URL. */
function usesLocalFiles({ job, watch }: DistributedRequest, line: readonly string[]): boolean {
  const folders =
    job.command === 'train'
      ? [
          job.out,
          job.fallbackOut,
          job.checkpoint?.directory,
          job.spill,
          job.record,
          job.warmStart,
          watch?.log,
        ]
      : [job.modelDirectory, job.command === 'evaluate' ? job.page?.file : job.out];
  // Custom algorithms and some options of models name files, too.
  const files = line.map((word) => word.replace(/^--[\w-]+=/, '')).filter(looksLikePath);
  return [...listJobPaths(job), ...folders, ...files].some((path) => path && !isAddress(path));
}

async function printManifests(
  { hosts, secret, line }: Omit<Launch, 'hosts'> & { readonly hosts: KubernetesHosts },
  request: DistributedRequest,
  environment: Environment,
): Promise<number> {
  const { backoffMaxMs, createManifests, formatYaml } =
    await import('../../../jobs/launcher/kubernetes.ts');
  const { job, threads, join, view } = request;
  const claim = hosts.claim ?? (usesLocalFiles(request, line) ? 'data' : undefined);
  const subject = job.command === 'train' ? job.model : job.command;
  const name = isProgramPath(subject) ? 'perpetuum' : `perpetuum-${subject}`;
  const sharedSecret = secret === undefined ? generateSecret() : readSecret(secret).secret;
  const { memory } = job;
  const resources = { threads, memory, joinTimeoutMs: join?.joinTimeoutMs };
  const pods = {
    ...hosts,
    ...resources,
    hosts: hosts.size,
    claim,
    name,
    line,
    secret: sharedSecret,
  };
  if (hosts.size > 1 && (join?.joinTimeoutMs ?? Infinity) <= backoffMaxMs) {
    const risk = `Kubernetes waits up to ${backoffMaxMs / 1000} s before it replaces a pod`;
    const text = `${risk}: with this --join-timeout, the other hosts may time out first`;
    new Renderer(createScreen(environment, view.noColor), view).show({ kind: 'warning', text });
  }
  environment.streams.out.write(formatYaml(createManifests(pods)));
  return 0;
}

function listWarnings({ job, watch, warnings = [] }: DistributedRequest): readonly string[] {
  if (job.command === 'train' || watch === undefined) return warnings;
  return [...warnings, `${job.command} has no log, dashboard or profile: these are for train`];
}

export async function runLaunch(
  { launch: options, wrapped }: LaunchRequest,
  environment: Environment,
  command: readonly string[],
  onOutOfMemory?: (fault: Fault) => void,
): Promise<number> {
  const { deadlineMs, view, threads } = wrapped;
  const { hostEntry, startHost, streams } = environment;
  const { hosts: hostSource } = options;
  if (hostSource.kind === 'kubernetes') {
    return printManifests({ ...options, hosts: hostSource }, wrapped, environment);
  }
  const plan = createPlan({ ...options, hosts: hostSource }, threads);
  const ssh = splitShellWords(options.ssh);
  const secretFile = options.secret === undefined ? undefined : readSecret(options.secret);
  if (options.dryRun) {
    const local = [process.execPath, fileURLToPath(hostEntry)];
    const text = formatPlan(plan, formatCommand(options.line), (rank) =>
      (rank.ssh === undefined ? local : sshCommand(ssh, rank.ssh, 'node -e …'))
        .map(quoteForShell)
        .join(' '),
    );
    streams.out.write(text);
    return 0;
  }
  const renderer = new Renderer(createScreen(environment, view.noColor), view);
  for (const text of [secretFile?.warning, ...listWarnings(wrapped)])
    if (text !== undefined) renderer.show({ kind: 'warning', text });
  const hosts = plan.ranks.map(({ rank, host }) => ({ rank, host }));
  const [first] = plan.ranks;
  const threadsPerHost = first ? countRankThreads(first, defaultThreads()) : wrapped.job.threads;
  const run = {
    hosts,
    rank: 0,
    logs: 1,
    command,
    launch: resolvePaths(options),
    renderer,
    showsProgressBlock: renderer.isLive,
    isListed: true,
  };
  const { job, watcher } =
    wrapped.job.command === 'train'
      ? await attachWatchers(wrapped.watch, {
          ...run,
          job: { ...wrapped.job, threads: threadsPerHost },
        })
      : { job: wrapped.job, watcher: undefined };
  return launch({
    plan,
    job: { ...job, launch: { id: randomUUID(), isKubernetesJob: false } },
    isCustomProgram: job.command === 'train' && isProgramPath(job.model),
    deadlineMs,
    renderer,
    hostEntry,
    startHost,
    watcher,
    streams,
    spread: onOutOfMemory,
    ssh,
    secret: secretFile?.secret,
    insecure: options.insecure,
    restartsMax: options.maxRestarts,
    joinTimeoutMs: wrapped.join?.joinTimeoutMs ?? limits.joinTimeoutMs,
  });
}

type RelaunchContext = {
  readonly command: readonly string[];
  /** The out-of-memory fault. Its `hosts` is the number of processes that the training would fit into. */
  readonly fault: Fault;
  readonly renderer: Renderer;
};

/**
 * Relaunches a training in several local processes, because it does not fit into one. Retries if it then needs even
 * more. --threads and --memory are divided among the processes, and the deadline keeps running.
 */
export async function relaunchSharded(
  original: TrainingRequest,
  { command, fault, renderer }: RelaunchContext,
  environment: Environment,
): Promise<number> {
  const { job, threads, deadlineMs, ...request } = original;
  const { hosts: size = 1, message } = fault;
  const [reason] = splitLines(message);
  renderer.show({ kind: 'facts', text: msg`${reason}; training with ${size} processes` });
  const divide = (total: number | undefined) => total && Math.max(1, Math.floor(total / size));
  const train = {
    ...request,
    job: { ...job, memory: job.memory && Math.floor(job.memory / size) },
    threads: divide(threads),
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
  let memoryFault: Fault | undefined;
  const onOutOfMemory = (more: Fault) => void (memoryFault = more);
  const code = await runLaunch(
    { kind: 'launch', launch, wrapped: train },
    environment,
    command,
    onOutOfMemory,
  );
  return memoryFault
    ? relaunchSharded(original, { command, fault: memoryFault, renderer }, environment)
    : code;
}
