// Plays scheduler, kubelet and DNS for the default namespace of a control plane. Each pod is a container of the package's
// image, on a network host of its own. All claims are one folder.
import type { ChildProcess } from 'node:child_process';
import { chmodSync, chownSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { listChildProcesses } from '../../src/tools/report/run-command.ts';
import { startContainer, type Image } from './container.ts';
import type { ControlPlane } from './control-plane.ts';
import type { NetHost } from './namespaces.ts';

type Texts = Readonly<Record<string, string>>;

type Pod = {
  readonly metadata: {
    readonly name: string;
    readonly labels: Texts;
    readonly annotations: Texts;
    readonly deletionTimestamp?: string;
  };
  readonly spec: {
    readonly hostname: string;
    readonly subdomain: string;
    readonly securityContext: Readonly<Record<'runAsUser' | 'runAsGroup' | 'fsGroup', number>>;
    readonly volumes: readonly {
      readonly name: string;
      readonly secret?: { readonly secretName: string; readonly defaultMode: number };
      readonly persistentVolumeClaim?: object;
    }[];
    readonly containers: readonly [
      {
        readonly name: string;
        readonly args: readonly string[];
        readonly workingDir: string;
        readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
        readonly env: readonly {
          readonly name: string;
          readonly value?: string;
          readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
        }[];
      },
    ];
  };
};

export type StartedPod = {
  readonly name: string;
  /** JOB-INDEX */
  readonly hostname: string;
  readonly host: NetHost;
  /** Killing it kills the container. */
  readonly child: ChildProcess;
  log: string;
  /** Undefined while it runs. */
  code?: number;
  isStopping?: boolean;
};

type KubeletOptions = {
  readonly plane: ControlPlane;
  readonly image: Image;
  readonly hosts: readonly NetHost[];
  /** For the kubelet's own files. */
  readonly folder: string;
  readonly volume: string;
};

const api = '/api/v1/namespaces/default';

export class Kubelet {
  /** In the order of their start. */
  readonly pods: StartedPod[] = [];
  /** Host names of pods that stay pending. */
  readonly held = new Set<string>();
  readonly #options: KubeletOptions;
  readonly #addresses = new Map([['localhost', '127.0.0.1']]);
  readonly #reported = new Set<StartedPod>();

  constructor(options: KubeletOptions) {
    this.#options = options;
  }

  /** Runs pods until `work` has ended. */
  async runDuring(work: Promise<void>): Promise<void> {
    const over = work.then(() => true);
    try {
      do {
        const { items } = await this.#options.plane.call<{ items: Pod[] }>('GET', `${api}/pods`);
        for (const pod of items) await this.#reconcile(pod);
      } while (!(await Promise.race([over, sleep(400, false)])));
    } finally {
      for (const { child } of this.pods) child.kill('SIGKILL');
    }
  }

  async #reconcile(pod: Pod): Promise<void> {
    const { name, deletionTimestamp } = pod.metadata;
    const started = this.pods.find((one) => one.name === name);
    if (started === undefined) {
      if (!deletionTimestamp && !this.held.has(pod.spec.hostname)) await this.#start(pod);
    } else if (started.code === undefined) {
      if (!deletionTimestamp || started.isStopping) return;
      started.isStopping = true;
      for (const pid of listChildProcesses(started.child.pid!)) process.kill(pid, 'SIGTERM');
    } else if (!this.#reported.has(started)) {
      this.#reported.add(started);
      const terminated = { exitCode: started.code, finishedAt: new Date().toISOString() };
      await this.#report(pod, started.code === 0 ? 'Succeeded' : 'Failed', { terminated });
    } else if (deletionTimestamp) {
      await this.#options.plane.call('DELETE', `${api}/pods/${name}?gracePeriodSeconds=0`);
    }
  }

  #report({ metadata, spec }: Pod, phase: string, state: object): Promise<unknown> {
    const status = { phase, containerStatuses: [{ name: spec.containers[0].name, state }] };
    return this.#options.plane.call('PATCH', `${api}/pods/${metadata.name}/status`, { status });
  }

  /** Gives the pod a name if a headless Service selects it. Returns the file of all names. */
  async #publishName({ metadata, spec }: Pod, { address }: NetHost): Promise<string> {
    const { plane, folder } = this.#options;
    type Service = { readonly spec?: { readonly clusterIP: string; readonly selector: Texts } };
    const service = (await plane.call<Service>('GET', `${api}/services/${spec.subdomain}`)).spec;
    const matches = ([key, value]: [string, string]) => metadata.labels[key] === value;
    if (service?.clusterIP === 'None' && Object.entries(service.selector).every(matches))
      this.#addresses.set(`${spec.hostname}.${spec.subdomain}`, address);
    const path = join(folder, 'hosts');
    writeFileSync(path, [...this.#addresses].map(([name, ip]) => `${ip} ${name}\n`).join(''));
    return path;
  }

  /** The folder of a volume, which belongs to root and the pod's `fsGroup`. */
  async #prepareVolume({ spec }: Pod, name: string): Promise<string> {
    const { plane, folder, volume } = this.#options;
    const { secret, persistentVolumeClaim } = spec.volumes.find((one) => one.name === name)!;
    const grant = (path: string, mode: number) => {
      chownSync(path, 0, spec.securityContext.fsGroup);
      chmodSync(path, mode);
    };
    const path = persistentVolumeClaim ? volume : mkdtempSync(join(folder, 'volume-'));
    grant(path, persistentVolumeClaim ? 0o2775 : 0o755);
    if (secret === undefined) return path;
    const { data } = await plane.call<{ data: Texts }>(
      'GET',
      `${api}/secrets/${secret.secretName}`,
    );
    for (const [key, value] of Object.entries(data)) {
      writeFileSync(join(path, key), value, 'base64');
      grant(join(path, key), secret.defaultMode | 0o440);
    }
    return path;
  }

  async #start(pod: Pod): Promise<void> {
    const { plane, image, hosts } = this.#options;
    const { metadata, spec } = pod;
    const { name } = metadata;
    const [{ args, env, workingDir, volumeMounts }] = spec.containers;
    const isFree = (host: NetHost) =>
      this.pods.every((one) => one.host !== host || one.code !== undefined);
    // Takes the hosts in turn, so that a replacement has a new address.
    const turn = this.pods.length % hosts.length;
    const host = [...hosts.slice(turn), ...hosts].find(isFree);
    if (host === undefined) return;
    const binding = { metadata: { name }, target: { name: 'node' } };
    await plane.call('POST', `${api}/pods/${name}/binding`, binding);
    const mounts: Record<string, string> = { '/etc/hosts': await this.#publishName(pod, host) };
    for (const mount of volumeMounts)
      mounts[mount.mountPath] = await this.#prepareVolume(pod, mount.name);
    const readField = (path: string) => {
      const [, field, key] = /^metadata\.(\w+)\['(.+)'\]$/.exec(path)!;
      return metadata[field as 'labels' | 'annotations'][key!]!;
    };
    const variables = Object.fromEntries(
      env.map((one) => [one.name, one.value ?? readField(one.valueFrom!.fieldRef.fieldPath)]),
    );
    const { hostname, securityContext } = spec;
    const user = `${securityContext.runAsUser}:${securityContext.runAsGroup}`;
    const command = [...image.entrypoint, ...args];
    const container = { command, workingDir, user, hostname, variables, mounts };
    const child = startContainer(image, container, host.within);
    const started: StartedPod = { name, hostname, host, child, log: '' };
    this.pods.push(started);
    for (const stream of [child.stdout!, child.stderr!])
      stream.on('data', (text: Buffer) => (started.log += text.toString()));
    child.on('close', (code) => (started.code = code ?? 137));
    await this.#report(pod, 'Running', { running: {} });
  }
}
