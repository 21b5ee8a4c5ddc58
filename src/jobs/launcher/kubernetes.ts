// Manifests that train in Kubernetes: a JobSet, or an Indexed Job with a Service of its own where the cluster has no
// JobSets. Pure: `perpetuum launch --kubernetes` prints them.
//
//   pod 0 … N − 1    one host each; RANK, WORLD_SIZE, MASTER_ADDR and MASTER_PORT say which, as for torchrun
//   Service          headless: gives pods names, by which they find rank 0
//   Secret           the shared secret that authenticates the hosts. URLs with credentials are in a second one, which the user creates
//   volume           data, models and checkpoints, at /data in every pod; none if all of them are in buckets
//
// If a host is lost, the others exit within seconds. All pods then restart, and resume from the checkpoint.
//
// The Job controller never restarts an index that has succeeded, and replaces ignored failures without limit. So that
// the Job always ends: it succeeds with rank 0; a pod whose Job has saved the model exits at once (finished-job.ts); and a
// join timeout is a counted failure (src/jobs/host/cluster.ts). A broken program is not retried (monitor-machine.ts).
import { exitCodeOf } from '../../base/errors.ts';
import { redactAddress, splitArgument } from '../../base/files/address.ts';
import { limits } from '../../base/limits.ts';
import { podsPort } from '../../base/ports.ts';
import { earlyEndCodes } from '../../base/signals.ts';
import { jobUidVariable } from './environment.ts';

type Json = string | number | boolean | readonly Json[] | { readonly [name: string]: Json };
export type Manifest = { readonly [name: string]: Json };

export type KubernetesOptions = {
  readonly hosts: number;
  /** The name of all objects in the manifest. */
  readonly name: string;
  /** Labels of all objects, and of the pods. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly image: string;
  /** PersistentVolumeClaim with the data, if the job needs one. */
  readonly claim: string | undefined;
  /** An existing Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID. */
  readonly envSecret?: string | undefined;
  readonly serviceAccount?: string | undefined;
  /** The unchanged arguments of the training. */
  readonly line: readonly string[];
  /** Options of `launch` that the pods carry out, each as `--name` or `--name=VALUE`. */
  readonly podOptions?: readonly string[];
  readonly secret: Uint8Array;
  /** Port of rank 0. */
  readonly port?: number | undefined;
  /** Counted failures of one rank that the Job survives. */
  readonly restartsMax?: number | undefined;
  /** The training's --threads and --memory. Default: one thread, and the most memory that a host can use. */
  readonly threads: number | undefined;
  readonly memory: number | undefined;
  /** --join-timeout, from `launch` or the training. Default: `podsJoinMs`. */
  readonly joinTimeoutMs: number | undefined;
  /** A plain Job, for clusters without JobSets. */
  readonly isPlainJob: boolean;
};

/** Time for the last pass, the scores, and a few seconds to exit. */
const graceSeconds = (limits.lastPassMs + limits.lastScoresMs) / 1000 + 5;
/** The longest delay before the Job controller replaces a pod. The delay doubles with each failure, ignored or not. */
export const backoffMaxMs = 600_000;
/** A pod waits for the back-off of the others, and then for their machines. */
const podsJoinMs = backoffMaxMs + 1_200_000;
/** Exit codes for which a retry does not help. 1 is not among them: it is also the code of a killed host process. */
const finalCodes = [2, 3, 5, 6, 7, 124];
/**
 * Exit codes of a host that lost a peer, or that stopped because a peer was evicted. Kubernetes requires them in
 * ascending order.
 */
const lostCodes = [exitCodeOf('ERR_PEER_LOST'), earlyEndCodes.SIGTERM];
/** Memory of a host: 4 GiB of shared memory, plus room for Node itself. */
const hostBytes = 5 * 2 ** 30;
/** The user and group `node` of Node's images. */
const nodeId = 1000;
const secretMount = '/etc/perpetuum';

const rankField = "metadata.annotations['batch.kubernetes.io/job-completion-index']";
const jobUidField = "metadata.labels['batch.kubernetes.io/controller-uid']";

function createResources({ threads = 1, memory = hostBytes }: KubernetesOptions): Manifest {
  const bytes = `${Math.ceil(memory / 2 ** 20)}Mi`;
  return { requests: { cpu: `${threads}`, memory: bytes }, limits: { memory: bytes } };
}

export const nameAddressSecret = (name: string): string => `${name}-urls`;

/** The keys of that Secret for the URLs of these arguments, by URL: those with a password or a query. */
export function listSecretAddresses(line: readonly string[]): ReadonlyMap<string, string> {
  const keys = new Map<string, string>();
  for (const word of line) {
    const [, address] = splitArgument(word);
    if (redactAddress(address) !== address && !keys.has(address))
      keys.set(address, `URL_${keys.size + 1}`);
  }
  return keys;
}

/** Kubernetes expands $(NAME), which here stands for a secret URL. Any other $ is escaped. */
function escapeArgument(word: string, keys: ReadonlyMap<string, string>): string {
  const [prefix, address] = splitArgument(word);
  const key = keys.get(address);
  const escape = (text: string) => text.replaceAll('$', () => '$$');
  return key === undefined ? escape(word) : `${escape(prefix)}$(${key})`;
}

/** The training's arguments, with the options that the pods need and the user has not given. */
function createArguments(options: KubernetesOptions): readonly string[] {
  const { hosts, line, podOptions = [], threads = 1, joinTimeoutMs = podsJoinMs } = options;
  const toName = (word: string) => word.split('=')[0];
  const joining = [
    ['--secret', `${secretMount}/secret`],
    ['--join-timeout', `${joinTimeoutMs / 1000}`],
  ];
  const added = [
    ['--threads', `${threads}`],
    ...(hosts === 1 ? [] : joining),
    ...podOptions.map((word) => [word]),
  ].filter(([option]) => !line.some((word) => toName(word) === toName(option!)));
  // Words after `--` are not options.
  const end = line.includes('--') ? line.indexOf('--') : line.length;
  const keys = listSecretAddresses(line);
  const words = [...line.slice(0, end), ...added.flat(), ...line.slice(end)];
  return words.map((word) => escapeArgument(word, keys));
}

const createLabels = ({ labels = {} }: KubernetesOptions) =>
  Object.keys(labels).length === 0 ? undefined : { labels };

const createMetadata = (options: KubernetesOptions): Manifest => ({
  name: options.name,
  ...createLabels(options),
});

function createPodSpec(options: KubernetesOptions, master: string): Manifest {
  const { name, hosts, image, claim, envSecret, serviceAccount, port = podsPort } = options;
  return {
    ...(serviceAccount && { serviceAccountName: serviceAccount }),
    subdomain: name,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: graceSeconds,
    // With the container's context, this meets the Pod Security level "restricted".
    securityContext: {
      runAsNonRoot: true,
      runAsUser: nodeId,
      runAsGroup: nodeId,
      seccompProfile: { type: 'RuntimeDefault' },
      // Lets the user read the secret, and write to the volume. By default every start of a pod would change the group
      // and mode of all files in the volume.
      fsGroup: nodeId,
      fsGroupChangePolicy: 'OnRootMismatch',
    },
    containers: [
      {
        name: 'train',
        image,
        args: createArguments(options),
        workingDir: claim ? '/data' : '/tmp',
        resources: createResources(options),
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        env: [
          { name: 'RANK', valueFrom: { fieldRef: { fieldPath: rankField } } },
          { name: 'WORLD_SIZE', value: `${hosts}` },
          { name: 'MASTER_ADDR', value: master },
          { name: 'MASTER_PORT', value: `${port}` },
          { name: jobUidVariable, valueFrom: { fieldRef: { fieldPath: jobUidField } } },
          ...[...listSecretAddresses(options.line).values()].map((key) => ({
            name: key,
            valueFrom: { secretKeyRef: { name: nameAddressSecret(name), key } },
          })),
        ],
        ...(envSecret && { envFrom: [{ secretRef: { name: envSecret } }] }),
        volumeMounts: [
          ...(claim ? [{ name: 'data', mountPath: '/data' }] : []),
          { name: 'secret', mountPath: secretMount, readOnly: true },
        ],
      },
    ],
    volumes: [
      ...(claim ? [{ name: 'data', persistentVolumeClaim: { claimName: claim } }] : []),
      { name: 'secret', secret: { secretName: name, defaultMode: 0o400 } },
    ],
  };
}

/** Only a pod that failed on its own counts as a failure: not an evicted pod, nor a pod that lost a peer. */
function createJobSpec(options: KubernetesOptions, master: string): Manifest {
  const { hosts, restartsMax = limits.podRestartsDefault } = options;
  const metadata = createLabels(options);
  const exits = (values: readonly number[]): Json => ({
    containerName: 'train',
    operator: 'In',
    values,
  });
  return {
    completionMode: 'Indexed',
    completions: hosts,
    parallelism: hosts,
    // With a limit per index the back-off is per index, too: a lost host doubles it once, not once for every pod.
    backoffLimitPerIndex: restartsMax,
    maxFailedIndexes: 0,
    backoffLimit: restartsMax * hosts,
    successPolicy: { rules: [{ succeededIndexes: '0' }] },
    podFailurePolicy: {
      rules: [
        { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
        { action: 'Ignore', onExitCodes: exits(lostCodes) },
        { action: 'FailJob', onExitCodes: exits(finalCodes) },
      ],
    },
    template: { ...(metadata && { metadata }), spec: createPodSpec(options, master) },
  };
}

function createJobSet(options: KubernetesOptions): readonly Manifest[] {
  const { name } = options;
  const job = createJobSpec(options, `${name}-hosts-0-0.${name}`);
  const replicated = { name: 'hosts', replicas: 1, template: { spec: job } };
  return [
    {
      apiVersion: 'jobset.x-k8s.io/v1alpha2',
      kind: 'JobSet',
      metadata: createMetadata(options),
      spec: {
        // The JobSet makes the headless Service of this name.
        network: { enableDNSHostnames: true, subdomain: name, publishNotReadyAddresses: true },
        replicatedJobs: [replicated],
      },
    },
  ];
}

function createPlainJob(options: KubernetesOptions): readonly Manifest[] {
  const { name, port = podsPort } = options;
  return [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: createMetadata(options),
      spec: {
        clusterIP: 'None',
        publishNotReadyAddresses: true,
        selector: { 'batch.kubernetes.io/job-name': name },
        ports: [{ name: 'hosts', port }],
      },
    },
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: createMetadata(options),
      spec: createJobSpec(options, `${name}-0.${name}`),
    },
  ];
}

export function createManifests(options: KubernetesOptions): readonly Manifest[] {
  const { secret, isPlainJob } = options;
  const secretManifest: Manifest = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: createMetadata(options),
    // A second manifest of the same name must not change the secret under a running Job.
    immutable: true,
    data: { secret: Buffer.from(secret).toString('base64') },
  };
  return [secretManifest, ...(isPlainJob ? createPlainJob(options) : createJobSet(options))];
}

const isScalar = (value: Json): value is string | number | boolean => typeof value !== 'object';

/** Characters that JSON leaves unescaped, but that YAML forbids or reads as line breaks. */
const unsafeCharacters = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** Keys that need no quotes: words that YAML does not read as a boolean or null. */
const plainKeyPattern = /^(?!(?:y|n|yes|no|on|off|true|false|null)$)[a-z][\w-]*$/i;

/** Strings are always quoted, so that none is parsed as a number. */
const formatScalar = (value: Json): string =>
  JSON.stringify(value).replace(
    unsafeCharacters,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

function yamlLines(value: Json): readonly string[] {
  if (isScalar(value)) return [formatScalar(value)];
  if (Array.isArray(value)) {
    const items = value as readonly Json[];
    if (items.every(isScalar)) return [`[${items.map(formatScalar).join(', ')}]`];
    return items.flatMap((item) =>
      yamlLines(item).map((line, i) => `${i === 0 ? '- ' : '  '}${line}`),
    );
  }
  return Object.entries(value).flatMap(([name, child]) => {
    const lines = yamlLines(child);
    const key = plainKeyPattern.test(name) ? name : formatScalar(name);
    const isInline = isScalar(child) || (Array.isArray(child) && child.every(isScalar));
    return isInline ? [`${key}: ${lines[0]}`] : [`${key}:`, ...lines.map((line) => `  ${line}`)];
  });
}

/** Documents of YAML, for `kubectl apply -f -`. */
export const formatYaml = (manifests: readonly Manifest[]): string =>
  manifests.map((manifest) => `${yamlLines(manifest).join('\n')}\n`).join('---\n');
