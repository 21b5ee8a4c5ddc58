// perpetuum launch, from its request to its exit code: finds the hosts, makes a plan, and runs the launcher.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SystemError, type Fault } from '../../../base/errors.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { limits } from '../../../base/limits.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { isAddress } from '../../../base/files/address.ts';
import { listJobPaths } from '../../../jobs/job-files.ts';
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
import type { Launch, LaunchRequest, TrainingRequest } from '../arguments/request.ts';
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
  { hosts, ...options }: Pick<Launch, 'port' | 'spares'> & { readonly hosts: LaunchedHosts },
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
function usesLocalFiles({ job, watch }: TrainingRequest, line: readonly string[]): boolean {
  const { out, outElse, checkpoint, spill, record, warmStart } = job;
  const folders = [out, outElse, checkpoint?.directory, spill, record, warmStart, watch?.log];
  // Custom algorithms and some options of models name files, too.
  const files = line.map((word) => word.replace(/^--[\w-]+=/, '')).filter(looksLikePath);
  return [...listJobPaths(job), ...folders, ...files].some((path) => path && !isAddress(path));
}

async function printManifests(
  { hosts, secret, line }: Omit<Launch, 'hosts'> & { readonly hosts: KubernetesHosts },
  request: TrainingRequest,
  environment: Environment,
): Promise<number> {
  const { backoffMaxMs, createManifests, formatYaml } =
    await import('../../../jobs/launcher/kubernetes.ts');
  const { job, threads, join, view } = request;
  const claim = hosts.claim ?? (usesLocalFiles(request, line) ? 'data' : undefined);
  const name = isProgramPath(job.model) ? 'perpetuum' : `perpetuum-${job.model}`;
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

export async function runLaunch(
  { launch: options, train }: LaunchRequest,
  environment: Environment,
  command: readonly string[],
  onOutOfMemory?: (fault: Fault) => void,
): Promise<number> {
  const { deadlineMs, view, threads } = train;
  const { hostEntry, startHost, streams } = environment;
  const { hosts: hostSource } = options;
  if (hostSource.kind === 'kubernetes') {
    return printManifests({ ...options, hosts: hostSource }, train, environment);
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
  if (secretFile?.warning !== undefined)
    renderer.show({ kind: 'warning', text: secretFile.warning });
  const hosts = plan.ranks.map(({ rank, host }) => ({ rank, host }));
  const [first] = plan.ranks;
  const threadsPerHost = first ? countRankThreads(first, defaultThreads()) : train.job.threads;
  const run = {
    job: { ...train.job, threads: threadsPerHost },
    hosts,
    rank: 0,
    logs: 1,
    command,
    launch: resolvePaths(options),
    renderer,
    showsProgressBlock: renderer.isLive,
    isListed: true,
  };
  const { job, watcher } = await attachWatchers(train.watch, run);
  return launch({
    plan,
    job: { ...job, launch: { id: randomUUID(), isKubernetesJob: false } },
    isCustomProgram: isProgramPath(job.model),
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
    joinTimeoutMs: train.join?.joinTimeoutMs ?? limits.joinTimeoutMs,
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
  const [reason] = message.split('\n');
  renderer.show({ kind: 'facts', text: `${reason}; training with ${size} processes` });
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
    { kind: 'launch', launch, train },
    environment,
    command,
    onOutOfMemory,
  );
  return memoryFault
    ? relaunchSharded(original, { command, fault: memoryFault, renderer }, environment)
    : code;
}
