// `train({ hosts })`: runs a job on several hosts with the launcher of `perpetuum launch`. The process's signals and
// terminal stay with the caller.
import { hostname } from 'node:os';
import { serialize } from 'node:v8';
import { attempt } from '../../../base/attempt.ts';
import { configError, fromFault, SystemError, type Fault } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { requirePackageFile } from '../../../base/package-files.ts';
import { parsePortRange } from '../../../base/ports.ts';
import { hasInlineCode, importsUserCode, isProgramPath } from '../../../base/program-path.ts';
import type { JobDone, JobHooks, TrainDone, TrainJob } from '../../../jobs/job.ts';
import { listRevectorizerFlags } from '../../../base/revectorizer.ts';
import { forkHost } from '../../../jobs/launcher/fork-host.ts';
import { parseHostList } from '../../../jobs/launcher/hosts.ts';
import { checkElasticJob, launch, type LaunchOptions } from '../../../jobs/launcher/launch.ts';
import { planHosts, planLocal, usesSsh, type LaunchPlan } from '../../../jobs/launcher/plan.ts';
import { splitShellWords } from '../../../jobs/launcher/remote/ssh.ts';
import { readSecret } from '../../../jobs/launcher/secret.ts';
import { listUnusedOptions } from '../../../jobs/launcher/unused-options.ts';
import type { Watcher } from '../../../jobs/launcher/watcher.ts';
import type { TrainCallOptions } from './train-options.ts';

/** @throws ERR_CONFIG for invalid hosts */
export function planLaunch(options: TrainCallOptions): LaunchPlan {
  const { hosts, threads, port, spares, minHosts } = options;
  const shared = { threads, port, portRange: parsePortRange(options.portRange), minHosts };
  if (Array.isArray(hosts) && hosts.length > 0) {
    return planHosts(parseHostList(hosts.join()), hostname(), { ...shared, spares });
  }
  if (
    typeof hosts !== 'number' ||
    !Number.isInteger(hosts) ||
    hosts < 1 ||
    hosts > limits.workersMax
  ) {
    throw configError(
      `hosts must be a list of names, or an integer from 1 to ${limits.workersMax}`,
      hosts,
    );
  }
  if (spares !== undefined) throw configError('spares needs hosts with names', hosts);
  return planLocal(hosts, shared);
}

/** Feeds the launcher its ticks, and an interrupt when `signal` fires. */
const listenToSignal =
  (signal: AbortSignal): NonNullable<LaunchOptions['listen']> =>
  (feed) => {
    const interrupt = () => feed({ kind: 'signal', name: 'SIGINT' });
    signal.addEventListener('abort', interrupt);
    const ticks = setInterval(() => feed({ kind: 'tick' }), limits.aliveMs);
    return () => {
      signal.removeEventListener('abort', interrupt);
      clearInterval(ticks);
    };
  };

/** The job is sent from an event handler, where a failure would end the process. @throws ERR_CONFIG */
function checkSendable(job: TrainJob): void {
  for (const [name, value] of Object.entries(job))
    if (attempt(() => serialize(value)) === undefined)
      throw configError(`${name} must be plain data, which can be sent to other hosts`, value);
}

type Launch = {
  readonly plan: LaunchPlan;
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  readonly watcher: Watcher | undefined;
};

/** Resolves when all host processes have ended. @throws the fault that ended the run */
export async function trainOnHosts(
  options: TrainCallOptions,
  { plan, job, hooks: { signal, onEvent }, watcher }: Launch,
): Promise<TrainDone> {
  const { ssh = 'ssh', secret, insecure = false, maxRestarts, joinTimeout } = options;
  const aborted = new SystemError('ERR_ABORTED', 'the run was stopped before it finished');
  if (signal.aborted) throw aborted;
  if (!isProgramPath(job.model) && hasInlineCode(job.options)) {
    const remedy = 'export it from a module, and pass the path of that module';
    throw new SystemError('ERR_CONFIG', `a function cannot be sent to other hosts: ${remedy}`);
  }
  checkSendable(job);
  checkElasticJob(plan, job);
  const hostEntry = requirePackageFile('./host-actor.cjs');
  const secretFile = secret === undefined ? undefined : readSecret(secret);
  if (secretFile?.warning !== undefined) onEvent({ kind: 'warning', text: secretFile.warning });
  const hosts = { size: plan.ranks.length, usesSsh: usesSsh(plan) };
  for (const text of listUnusedOptions(options, hosts)) onEvent({ kind: 'warning', text });
  const end: { done?: JobDone; fault?: Fault } = {};
  await launch({
    plan,
    job,
    isCustomProgram: importsUserCode(job),
    deadlineMs: undefined,
    renderer: {
      show: (event) => onEvent(event),
      passThrough: (text) => void process.stderr.write(text),
      tick: () => undefined,
      result: (done) => void (end.done = done),
      remark: (fault) => void (end.fault ??= fault),
      failure: (fault) => void (end.fault = fault),
    },
    listen: listenToSignal(signal),
    hostEntry,
    startHost: () => forkHost(hostEntry, listRevectorizerFlags()),
    watcher,
    streams: { out: process.stdout, err: process.stderr },
    ssh: splitShellWords(ssh),
    secret: secretFile?.secret,
    insecure,
    restartsMax: maxRestarts,
    joinTimeoutMs: joinTimeout && joinTimeout * 1000,
  });
  if (end.done?.command === 'train') return end.done.result;
  throw signal.aborted || end.fault === undefined ? aborted : fromFault(end.fault);
}
