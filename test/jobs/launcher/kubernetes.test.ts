// Kubernetes manifests use only valid API fields, and processes
// with the pods' environment train together.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  createManifests,
  formatYaml,
  type Manifest,
} from '../../../src/jobs/launcher/kubernetes.ts';
import { checkName, deriveName, parseLabels } from '../../../src/jobs/launcher/kubernetes-names.ts';
import { MonitorMachine } from '../../../src/jobs/launcher/monitor-machine.ts';
import type { JobEvent } from '../../../src/jobs/job.ts';
import type { ErrorCode } from '../../../src/base/errors.ts';
import { loadModels } from '../../../src/models/registry.ts';
import {
  built,
  freePort,
  lastEvent,
  perpetuum,
  startScript,
  withFolder,
} from '../../helpers/command.ts';
import { exampleData } from '../../helpers/models.ts';

const signed = 'https://lake/a b.csv?signature=$1';

const options = {
  hosts: 2,
  name: 'run',
  labels: { team: 'ml' },
  image: 'perpetuum',
  claim: 'data',
  envSecret: 'lake',
  serviceAccount: 'trainer',
  line: ['train', 'mlr', 'data.csv', '--json'],
  secret: new Uint8Array(32).fill(7),
  threads: undefined,
  memory: undefined,
  joinTimeoutMs: undefined,
};

/** Fields of the API that manifests may have, by type: a name in brackets is a list of that type. */
const types: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Secret: { apiVersion: 'text', kind: 'text', metadata: 'Meta', immutable: 'flag', data: 'Texts' },
  Service: { apiVersion: 'text', kind: 'text', metadata: 'Meta', spec: 'ServiceSpec' },
  Job: { apiVersion: 'text', kind: 'text', metadata: 'Meta', spec: 'JobSpec' },
  JobSet: { apiVersion: 'text', kind: 'text', metadata: 'Meta', spec: 'JobSetSpec' },
  Meta: { name: 'text', labels: 'Texts' },
  ServiceSpec: {
    clusterIP: 'text',
    publishNotReadyAddresses: 'flag',
    selector: 'Texts',
    ports: '[Port]',
  },
  Port: { name: 'text', port: 'number' },
  JobSetSpec: { network: 'Network', replicatedJobs: '[Replicated]' },
  Network: { enableDNSHostnames: 'flag', subdomain: 'text', publishNotReadyAddresses: 'flag' },
  Replicated: { name: 'text', replicas: 'number', template: 'JobTemplate' },
  JobTemplate: { spec: 'JobSpec' },
  JobSpec: {
    completionMode: 'text',
    completions: 'number',
    parallelism: 'number',
    backoffLimit: 'number',
    backoffLimitPerIndex: 'number',
    maxFailedIndexes: 'number',
    successPolicy: 'SuccessPolicy',
    podFailurePolicy: 'PodPolicy',
    template: 'PodTemplate',
  },
  SuccessPolicy: { rules: '[SuccessRule]' },
  SuccessRule: { succeededIndexes: 'text' },
  PodPolicy: { rules: '[PodRule]' },
  PodRule: { action: 'text', onExitCodes: 'Codes', onPodConditions: '[Condition]' },
  Condition: { type: 'text', status: 'text' },
  Codes: { containerName: 'text', operator: 'text', values: '[number]' },
  PodTemplate: { metadata: 'Meta', spec: 'Pod' },
  Pod: {
    serviceAccountName: 'text',
    subdomain: 'text',
    restartPolicy: 'text',
    terminationGracePeriodSeconds: 'number',
    securityContext: 'PodSecurity',
    containers: '[Container]',
    volumes: '[Volume]',
  },
  PodSecurity: {
    runAsNonRoot: 'flag',
    runAsUser: 'number',
    runAsGroup: 'number',
    seccompProfile: 'Seccomp',
    fsGroup: 'number',
    fsGroupChangePolicy: 'text',
  },
  Seccomp: { type: 'text' },
  ContainerSecurity: { allowPrivilegeEscalation: 'flag', capabilities: 'Capabilities' },
  Capabilities: { drop: '[text]' },
  Resources: { requests: 'Texts', limits: 'Texts' },
  Container: {
    name: 'text',
    image: 'text',
    args: '[text]',
    workingDir: 'text',
    resources: 'Resources',
    securityContext: 'ContainerSecurity',
    env: '[Variable]',
    envFrom: '[EnvSource]',
    volumeMounts: '[Mount]',
  },
  EnvSource: { secretRef: 'Meta' },
  Variable: { name: 'text', value: 'text', valueFrom: 'Source' },
  Source: { fieldRef: 'Field', secretKeyRef: 'Key' },
  Key: { name: 'text', key: 'text' },
  Field: { fieldPath: 'text' },
  Mount: { name: 'text', mountPath: 'text', readOnly: 'flag' },
  Volume: { name: 'text', persistentVolumeClaim: 'Claim', secret: 'SecretVolume' },
  Claim: { claimName: 'text' },
  SecretVolume: { secretName: 'text', defaultMode: 'number' },
};

const plain: Readonly<Record<string, string>> = {
  text: 'string',
  number: 'number',
  flag: 'boolean',
};

/** The first thing that the API would refuse. */
function findProblem(value: unknown, type: string, path: string): string | undefined {
  const found = plain[type];
  if (found !== undefined) return typeof value === found ? undefined : `${path} is no ${type}`;
  if (type.startsWith('[')) {
    if (!Array.isArray(value)) return `${path} is no list`;
    const items = value.map((item, i) => findProblem(item, type.slice(1, -1), `${path}[${i}]`));
    return items.find((problem) => problem !== undefined);
  }
  const fields = Object.entries(value as object);
  const problems = fields.map(([name, its]) => {
    const own = type === 'Texts' ? 'text' : types[type]?.[name];
    return own === undefined ? `${path} has no ${name}` : findProblem(its, own, `${path}.${name}`);
  });
  return problems.find((problem) => problem !== undefined);
}

type PodPart = { readonly spec: Pod };
type Pod = {
  readonly containers: readonly {
    readonly args: readonly string[];
    readonly env: readonly { readonly name: string; readonly value?: string }[];
  }[];
};

type Pods = Parameters<typeof createManifests>[0];

function findContainer(pods: Pods): Pod['containers'][number] {
  const job = createManifests(pods).at(-1) as Manifest;
  const { template } = job['spec'] as unknown as { readonly template: PodPart };
  return template.spec.containers[0]!;
}

for (const isPlainJob of [false, true]) {
  const manifests = createManifests({ ...options, line: ['train', 'mlr', signed], isPlainJob });
  const kinds = manifests.map(({ kind }) => kind as string);

  test(`kubernetes: ${kinds.join(', ')} use only valid API fields`, () => {
    assert.equal(kinds, isPlainJob ? ['Secret', 'Service', 'Job'] : ['Secret', 'JobSet']);
    for (const manifest of manifests) {
      assert.is(findProblem(manifest, manifest['kind'] as string, ''), undefined);
    }
    const text = formatYaml(manifests);
    assert.is(text.split('---\n').length, manifests.length);
    assert.match(text, /\n *- name: "RANK"\n *valueFrom:\n *fieldRef:\n/);
  });
}

test('kubernetes: a volume is mounted only for local paths or a named claim', async () => {
  const print = async (launch: string, train: string) => {
    const line = `launch --kubernetes 2 ${launch} -- train mlr s3://lake/events/ ${train}`;
    return (await perpetuum(line.split(/ +/))).out;
  };
  const remote = await print('--env-secret lake --service-account ml', '--out=s3://lake/model');
  assert.not.match(remote, /Claim|"\/data"/);
  assert.match(remote, /envFrom:\n *- secretRef:\n *name: "lake"/);
  assert.match(remote, 'serviceAccountName: "ml"');
  for (const local of ['--out model', '--checkpoint state', '--log runs', '--test rows'])
    assert.match(await print('', local), 'claimName: "data"', local);
  assert.match(await print('--claim big', '--out s3://lake/model'), 'claimName: "big"');
});

test('kubernetes: a pod gets all of --memory', async () => {
  for (const command of [
    'train mlr a.csv --threads 16',
    'train mlr a.csv',
    'predict m a.csv --out p/',
  ]) {
    const { out } = await perpetuum(`launch --kubernetes 2 -- ${command} --memory 1G`.split(' '));
    assert.equal(out.match(/(?<=memory: ")\w+/g), ['1024Mi', '1024Mi'], command);
  }
});

test('kubernetes: command arguments are escaped to reach the pods verbatim', () => {
  const line = ['train', './own.mjs', '--set', 'a=$(B) "c" $$5'];
  const text = formatYaml(createManifests({ ...options, line, isPlainJob: true }));
  assert.ok(text.includes(String.raw`"a=$$(B) \"c\" $$$$5"`), text);
});

test('kubernetes: URLs with secrets reach the pods through a Secret of their own', () => {
  const line = ['train', 'mlr', signed, 's3://lake/$a', '--test=https://u:p@lake/b.csv', signed];
  const { args, env } = findContainer({ ...options, line, isPlainJob: true });
  assert.equal(args.slice(2, 6), ['$(URL_1)', 's3://lake/$$a', '--test=$(URL_2)', '$(URL_1)']);
  assert.equal(
    env.slice(-2),
    ['URL_1', 'URL_2'].map((key) => ({
      name: key,
      valueFrom: { secretKeyRef: { name: 'run-urls', key } },
    })),
  );
});

test('kubernetes: pods get the requested thread count and join timeout', () => {
  const added = (line: readonly string[], asked: Partial<Pods> = {}) => {
    const pods = { ...options, ...asked, line, isPlainJob: true };
    return findContainer(pods).args.slice(line.length).join(' ');
  };
  const line = ['train', 'mlr', 'data.csv'];
  const secret = '--secret /etc/perpetuum/secret';
  assert.is(added(line), `--threads 1 ${secret} --join-timeout 1800`);
  assert.is(added(line, { joinTimeoutMs: 1500 }), `--threads 1 ${secret} --join-timeout 1.5`);
  assert.is(added(line, { hosts: 1 }), '--threads 1');
  const own = [...line, '--threads=8', '--join-timeout', '20'];
  assert.is(added(own, { threads: 8, joinTimeoutMs: 20_000 }), secret);
  const podOptions = ['--quiet', '--profile=a'];
  assert.is(added([...line, '--profile'], { hosts: 1, podOptions }), '--threads 1 --quiet');
  const dashes = findContainer({
    ...options,
    hosts: 1,
    line: ['train', '--', 'a'],
    isPlainJob: true,
  });
  assert.equal(dashes.args, ['train', '--threads', '1', '--', 'a']);
});

test('kubernetes: evictions and lost peers do not count against the backoff limit', () => {
  for (const isPlainJob of [false, true]) {
    const text = formatYaml(createManifests({ ...options, isPlainJob, threads: 8, memory: 3e9 }));
    const rules = text.split('"Ignore"\n').slice(1);
    assert.is(rules.length, 2);
    assert.match(rules[0]!, /^ *onPodConditions:\n *- type: "DisruptionTarget"/);
    assert.match(rules[1]!, /^ *onExitCodes:\n[^-]*values: \[4, 143\]\n[^]*"FailJob"/);
    assert.match(text, /requests:\n *cpu: "8"\n *memory: "2862Mi"/);
  }
});

test('kubernetes: characters that YAML forbids or reads as line breaks are escaped', () => {
  const line = ['train', 'a\u0001\u007f\u0085\u009f\u2028\u2029\ufeff\uffffé'];
  const text = formatYaml(createManifests({ ...options, line, isPlainJob: true }));
  assert.ok(
    text.includes(String.raw`"a\u0001\u007f\u0085\u009f\u2028\u2029\ufeff\uffff` + 'é"'),
    text,
  );
});

test('kubernetes: the Job succeeds with rank 0, backs off per index, and leaves the volume as it is', () => {
  for (const isPlainJob of [false, true]) {
    const text = formatYaml(createManifests({ ...options, isPlainJob }));
    assert.match(text, /successPolicy:\n *rules:\n *- succeededIndexes: "0"\n/);
    assert.match(text, /backoffLimitPerIndex: 20\n *maxFailedIndexes: 0\n/);
    assert.match(text, 'fsGroupChangePolicy: "OnRootMismatch"');
  }
});

test('kubernetes: pods meet the restricted level, and all objects have the labels', () => {
  for (const isPlainJob of [false, true]) {
    const manifests = createManifests({ ...options, isPlainJob, labels: { on: '1', 7: '' } });
    const text = formatYaml(manifests);
    assert.match(text, /runAsNonRoot: true\n *runAsUser: 1000\n/);
    assert.match(text, /seccompProfile:\n *type: "RuntimeDefault"/);
    assert.match(text, /allowPrivilegeEscalation: false\n *capabilities:\n *drop: \["ALL"\]/);
    assert.match(text, 'immutable: true');
    assert.is(text.match(/labels:\n *"7": ""\n *"on": "1"\n/g)?.length, manifests.length + 1);
  }
});

test('kubernetes: names and labels that the API would refuse are errors', async () => {
  for (const { name } of await loadModels()) checkName(deriveName(name, {}));
  for (const name of ['1a', 'A', 'a-', 'a.b', 'a_b', 'a'.repeat(46)])
    assert.throws(() => checkName(name), `got "${name}"`);
  const valid = ['kueue.x-k8s.io/queue-name=gpu', 'A_b.c=', `a=${'x'.repeat(63)}`];
  assert.is(Object.keys(parseLabels(valid)).length, 3);
  const invalid = ['a', '=b', 'a=b c', 'a=b=c', '/a=b', 'A/a=b', 'a/b/c=d', 'a-=b', 'job-name=a'];
  for (const label of [...invalid, `a=${'x'.repeat(64)}`, 'team=other'])
    assert.throws(() => parseLabels(['team=ml', label]), `got "${label}"`);
});

test('kubernetes: a pod fails its Job for a broken program, but not for a passing fault', () => {
  const exit = (
    last: ErrorCode | 'SIGKILL' | 'SIGABRT',
    { hasJoined = true, isPod = true } = {},
  ) => {
    const config = { deadlineMs: undefined, silentTicksMax: 9, activity: 'training', isPod };
    const machine = new MonitorMachine({ ...config, hasCheckpoints: false, isCustomProgram: true });
    const event = { kind: 'load', bytesDone: 1, bytesTotal: 1 } as JobEvent;
    if (hasJoined) machine.step({ kind: 'message', message: { kind: 'event', event } });
    const isSignal = last === 'SIGKILL' || last === 'SIGABRT';
    if (!isSignal)
      machine.step({
        kind: 'message',
        message: { kind: 'fault', fault: { code: last, message: '' } },
      });
    const signal = isSignal ? last : null;
    const end = machine.step({ kind: 'hostExit', code: null, signal, outputTail: [] }).at(-1);
    return end?.kind === 'exit' && end.code;
  };
  assert.equal([exit('ERR_PROGRAM'), exit('ERR_TIMEOUT'), exit('SIGABRT')], [2, 2, 2]);
  assert.equal([exit('SIGKILL'), exit('ERR_TIMEOUT', { hasJoined: false })], [1, 1]);
  assert.equal([exit('ERR_PEER_LOST'), exit('ERR_PROGRAM', { isPod: false })], [4, 1]);
});

test('kubernetes: a join timeout exits with a code that counts as a failure', async () => {
  const pod = [
    'RANK=0',
    'WORLD_SIZE=2',
    'MASTER_ADDR=127.0.0.1',
    `MASTER_PORT=${await freePort()}`,
  ];
  const line = [
    'train',
    'mlr',
    exampleData('digits.csv.gz'),
    '--threads',
    '1',
    '--join-timeout',
    '0.2',
  ];
  const { code, err } = await startScript(built('cli.js'), line, undefined, [
    'env',
    ...pod,
    'PERPETUUM_JOB_UID=a',
  ]).ended;
  assert.is(code, 1, err);
  assert.match(err, /ERR_TIMEOUT.*rank 1 of 2 hosts did not join/);
});

test('kubernetes: processes with the environment of the pods train together', () =>
  withFolder(async (folder) => {
    if (process.platform === 'win32') return;
    const line = ['train', 'mlr', exampleData('digits.csv.gz'), '--max-iter', '5', '--json'];
    const container = findContainer({ ...options, line, isPlainJob: true });
    const secret = join(folder, 'secret');
    writeFileSync(secret, options.secret, { mode: 0o600 });
    const port = 15_000 + (process.pid % 15_000);
    // Here are neither names of pods nor mounts.
    const here: Readonly<Record<string, string>> = {
      MASTER_ADDR: '127.0.0.1',
      MASTER_PORT: `${port}`,
    };
    const args = container.args.map((word) => (word.endsWith('/secret') ? secret : word));
    const ends = await Promise.all(
      ['0', '1'].map((rank) => {
        const env = container.env.map(({ name, value = rank }) => `${name}=${here[name] ?? value}`);
        return startScript(built('cli.js'), args, undefined, ['env', ...env]).ended;
      }),
    );
    assert.equal(
      ends.map(({ code }) => code),
      [0, 0],
      ends.map(({ err }) => err).join(''),
    );
    const alone = lastEvent(await perpetuum(line));
    const together = lastEvent(ends[0]!);
    assert.is(together['hosts'], 2);
    assert.is(together['modelHash'], alone['modelHash']);
  }));

test.run();
