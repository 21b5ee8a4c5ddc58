// perpetuum launch, from its request to its exit code: finds the hosts, makes a plan, and runs the launcher.
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isError } from '../../../base/built-ins.ts';
import { SystemError, type Fault } from '../../../base/errors.ts';
import { msg, splitLines, type Message } from '../../../base/message.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { importsUserCode } from '../../../base/program-path.ts';
import { parseHostFile, parseHostList } from '../../../jobs/launcher/hosts.ts';
import { checkElasticJob, launch } from '../../../jobs/launcher/launch.ts';
import {
  planHosts,
  planLocal,
  usesSsh,
  formatPlan,
  countRankThreads,
  type LaunchPlan,
} from '../../../jobs/launcher/plan.ts';
import { sshCommand, splitShellWords } from '../../../jobs/launcher/remote/ssh.ts';
import { readSecret } from '../../../jobs/launcher/secret.ts';
import { listUnusedOptions } from '../../../jobs/launcher/unused-options.ts';
import type { Launch, LaunchRequest, TrainingRequest } from '../arguments/request.ts';
import { createScreen, type Environment } from '../environment.ts';
import { formatCommand } from './demo.ts';
import { redactArgument } from '../../../base/files/address.ts';
import { quoteForShell } from '../../../base/format.ts';
import { decodeSettings } from '../../../base/text-decoder.ts';
import { Renderer } from '../render.ts';
import { attachWatchers, type WatchedRun } from '../watching.ts';

function readHosts(path: string): string {
  try {
    return decodeSettings(readFileSync(path), path);
  } catch (cause) {
    const reason = isError(cause) ? cause.message : String(cause);
    const next = 'expected one host per line: name slots=N';
    throw new SystemError('ERR_CONFIG', `--hosts ${path} cannot be read: ${reason}\n${next}`);
  }
}

type LaunchedHosts = Exclude<Launch['hosts'], { readonly kind: 'kubernetes' }>;

function createPlan(
  {
    hosts,
    ...options
  }: Pick<Launch, 'port' | 'portRange' | 'spares' | 'minHosts'> & { readonly hosts: LaunchedHosts },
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

/** Warnings about the options that have no effect on these hosts. */
function listWarnings(
  { launch: options, wrapped: { job, watch, join, warnings = [] } }: LaunchRequest,
  hosts: Parameters<typeof listUnusedOptions>[1],
): readonly Message[] {
  const { port, portRange, secret, insecure } = options;
  const ssh = options.ssh === 'ssh' ? undefined : options.ssh;
  const given = { port, portRange, secret, insecure, ssh, joinTimeout: join?.joinTimeoutMs };
  const unwatched = `${job.command} has no log, dashboard or profile: these are for train`;
  return [
    ...warnings,
    ...listUnusedOptions(given, hosts),
    ...(job.command === 'train' || watch === undefined ? [] : [unwatched]),
  ];
}

function formatDryRun(plan: LaunchPlan, { line, ssh }: Launch, hostEntry: URL): string {
  const local = [process.execPath, fileURLToPath(hostEntry)];
  return formatPlan(plan, formatCommand(line.map(redactArgument)), (rank) =>
    (rank.ssh === undefined ? local : sshCommand(splitShellWords(ssh), rank.ssh, 'node -e …'))
      .map(quoteForShell)
      .join(' '),
  );
}

/** Opens the log, dashboard and profile of a training. */
async function watchLaunch(
  { launch: options, wrapped: { job, watch } }: LaunchRequest,
  {
    plan,
    command,
    renderer,
  }: Pick<WatchedRun, 'command' | 'renderer'> & { readonly plan: LaunchPlan },
) {
  if (job.command !== 'train') return { job, watcher: undefined };
  const [first] = plan.ranks;
  return attachWatchers(watch, {
    job: { ...job, threads: first ? countRankThreads(first, defaultThreads()) : job.threads },
    hosts: plan.ranks.map(({ rank, host }) => ({ rank, host })),
    rank: 0,
    logs: 1,
    command,
    launch: resolvePaths(options),
    renderer,
    showsProgressBlock: renderer.isLive,
    isListed: true,
  });
}

export async function runLaunch(
  request: LaunchRequest,
  environment: Environment,
  command: readonly string[],
  onOutOfMemory?: (fault: Fault) => void,
): Promise<number> {
  const { launch: options, wrapped } = request;
  const { deadlineMs, view, threads } = wrapped;
  const { hostEntry, startHost, streams } = environment;
  const { hosts: hostSource } = options;
  const secretFile = options.secret === undefined ? undefined : readSecret(options.secret);
  const renderer = new Renderer(createScreen(environment, view.noColor), view);
  const warn = (texts: readonly Message[]) => {
    for (const text of [secretFile?.warning, ...texts])
      if (text !== undefined) renderer.show({ kind: 'warning', text });
  };
  if (hostSource.kind === 'kubernetes') {
    const { formatManifest, listPodWarnings } = await import('./launch-kubernetes.ts');
    const pods = { ...options, hosts: hostSource };
    const { manifest, steps } = formatManifest(pods, wrapped, secretFile?.secret);
    const unused = listWarnings(request, { size: hostSource.size, usesSsh: false });
    warn([...unused, ...listPodWarnings(pods, wrapped)]);
    streams.out.write(manifest);
    streams.err.write(steps);
    return 0;
  }
  const plan = createPlan({ ...options, hosts: hostSource }, threads);
  checkElasticJob(plan, wrapped.job);
  const ssh = splitShellWords(options.ssh);
  warn(listWarnings(request, { size: plan.ranks.length, usesSsh: usesSsh(plan) }));
  if (options.dryRun) {
    streams.out.write(formatDryRun(plan, options, hostEntry));
    return 0;
  }
  const { job, watcher } = await watchLaunch(request, { plan, command, renderer });
  return launch({
    plan,
    job,
    isCustomProgram: job.command === 'train' && importsUserCode(job),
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
    joinTimeoutMs: wrapped.join?.joinTimeoutMs,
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
