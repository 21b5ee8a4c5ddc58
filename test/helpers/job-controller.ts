// Runs the manifest of a Kubernetes Job on this machine, by the rules of the Job controller: a failed pod is replaced
// after a back-off, as its podFailurePolicy says, and a succeeded one never is. Each pod has a PID and a user namespace
// of its own, so all have process id 1, and a user without a name.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createManifests } from '../../src/jobs/launcher/kubernetes.ts';
import { built, freePort } from './command.ts';
import { isolatedAwsVariables } from './aws-variables.ts';

type Rule = {
  readonly action: 'Ignore' | 'FailJob';
  readonly onExitCodes?: { readonly values: readonly number[] };
  readonly onPodConditions?: unknown;
};

type Variable = {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
};

type JobSpec = {
  readonly backoffLimitPerIndex: number;
  readonly successPolicy?: { readonly rules: readonly { readonly succeededIndexes: string }[] };
  readonly podFailurePolicy: { readonly rules: readonly Rule[] };
  readonly template: {
    readonly spec: {
      readonly containers: readonly [{ readonly args: string[]; readonly env: Variable[] }];
    };
  };
};

export type Pod = {
  /** The parent of the container's first process. Killing it kills the container. */
  readonly child: ChildProcess;
  /** The pod has the condition DisruptionTarget. */
  isEvicted: boolean;
  /** Undefined while it runs. */
  code: number | undefined;
};

export type RunningJob = {
  /** The latest pod of each index. */
  readonly pods: readonly Pod[];
  readonly ended: Promise<'Complete' | 'Failed' | 'Endless'>;
  /** The standard error and exit codes of all pods. */
  readLog(): string;
};

const isolation =
  '--user --map-user=54321 --map-group=54321 --pid --fork --kill-child --mount-proc'.split(' ');

export const canRunPods = (): boolean => spawnSync('unshare', [...isolation, 'true']).status === 0;

/** The controller's first back-off is 10 s. */
const backoffMs = 100;
const endlessMs = 900_000;

export type JobRequest = {
  readonly line: readonly string[];
  readonly hosts: number;
  /** The volume. */
  readonly folder: string;
  readonly variables?: Readonly<Record<string, string>>;
};

export async function startJob({
  line,
  hosts,
  folder,
  variables,
}: JobRequest): Promise<RunningJob> {
  const secret = new Uint8Array(32).fill(7);
  const unset = { threads: undefined, memory: undefined, joinTimeoutMs: undefined };
  const names = { name: 'run', image: 'perpetuum', claim: 'data' };
  const manifests = createManifests({ ...names, ...unset, hosts, line, secret, isPlainJob: true });
  const spec = manifests.at(-1)!['spec'] as unknown as JobSpec;
  const [{ args, env }] = spec.template.spec.containers;
  writeFileSync(join(folder, 'secret'), secret, { mode: 0o600 });
  const words = args.map((word) => (word.endsWith('/secret') ? 'secret' : word));
  const address = { MASTER_ADDR: '127.0.0.1', MASTER_PORT: `${await freePort()}` };
  const uid = randomUUID();
  const pods: Pod[] = [];
  let log = '';
  let outcome: Awaited<RunningJob['ended']> | undefined;
  const finish = (result: typeof outcome) => {
    outcome ??= result;
    for (const { child } of pods) child.kill('SIGKILL');
  };
  const runPod = (index: number) => {
    const readField = ({ valueFrom }: Variable) =>
      valueFrom!.fieldRef.fieldPath.includes('controller-uid') ? uid : `${index}`;
    const declared = Object.fromEntries(env.map((one) => [one.name, one.value ?? readField(one)]));
    const system = { PATH: process.env['PATH'], TMPDIR: mkdtempSync(join(folder, 'tmp-')) };
    const child = spawn(
      'unshare',
      [...isolation, process.execPath, built('pod-cli.js'), ...words],
      {
        cwd: folder,
        env: { ...isolatedAwsVariables, ...system, ...variables, ...declared, ...address },
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    const pod: Pod = { child, isEvicted: false, code: undefined };
    pods[index] = pod;
    child.stderr.on('data', (text: Buffer) => (log += text.toString()));
    return new Promise<number>((resolve) =>
      child.on('close', (code) => resolve((pod.code = code ?? 137))),
    );
  };
  const runIndex = async (index: number) => {
    for (let failures = 0, counted = 0; outcome === undefined; failures++) {
      const code = await runPod(index);
      log += `pod ${index} exits with ${code}\n`;
      if (code === 0) {
        const rules = spec.successPolicy?.rules ?? [];
        if (rules.some(({ succeededIndexes }) => succeededIndexes === `${index}`))
          finish('Complete');
        return;
      }
      const { action } =
        spec.podFailurePolicy.rules.find(({ onExitCodes }) =>
          onExitCodes ? onExitCodes.values.includes(code) : pods[index]!.isEvicted,
        ) ?? {};
      if (action === undefined) counted += 1;
      if (action === 'FailJob' || counted > spec.backoffLimitPerIndex) return finish('Failed');
      await sleep(backoffMs * Math.min(60, 2 ** failures));
    }
  };
  const timer = setTimeout(() => finish('Endless'), endlessMs);
  const ended = Promise.all(Array.from({ length: hosts }, (_, index) => runIndex(index)))
    .then(() => outcome ?? 'Complete')
    .finally(() => clearTimeout(timer));
  return { pods, ended, readLog: () => log };
}
