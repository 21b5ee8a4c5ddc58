// The manifests of `launch --kubernetes` on a real control plane, in a namespace that enforces the Pod Security level
// "restricted". Pods run the package's Dockerfile, behind firewalls that open only the documented ports.
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { attempt } from '../../../src/base/attempt.ts';
import { packageFolder, perpetuum, withFolder } from '../../helpers/command.ts';
import { buildImage, readDockerfile } from '../../helpers/container.ts';
import { findKubernetes, waitFor, withControlPlane } from '../../helpers/control-plane.ts';
import type { ControlPlane } from '../../helpers/control-plane.ts';
import { Kubelet } from '../../helpers/kubelet.ts';
import { longTest } from '../../helpers/long.ts';
import { exampleData } from '../../helpers/models.ts';
import { whyNoNamespaces, withNet } from '../../helpers/namespaces.ts';

const readPackageFile = (path: string) => readFileSync(join(packageFolder, path), 'utf8');

test('image: the manual shows the Dockerfile, which copies only files of the package', () => {
  const dockerfile = readPackageFile('examples/Dockerfile');
  const body = dockerfile.slice(dockerfile.indexOf('FROM'));
  assert.match(readPackageFile('docs/distributed/launching.md'), `\`\`\`dockerfile\n${body}\`\`\``);
  const { files } = JSON.parse(readPackageFile('package.json')) as { files: string[] };
  const copies = readDockerfile().filter(([keyword]) => keyword === 'COPY');
  for (const source of copies.flatMap(([, rest]) => rest.split(' ').slice(0, -1)))
    assert.ok(
      [...files, 'package.json'].some((file) => file.startsWith(source)),
      source,
    );
});

type Cluster = { readonly plane: ControlPlane; readonly kubelet: Kubelet; readonly volume: string };

type JobStatus = {
  readonly failed?: number;
  readonly conditions?: readonly { readonly type: string; readonly reason: string }[];
};

const quick = 'train naive-bayes customers.csv --label churned --partitions 2';

async function apply({ plane }: Cluster, line: string) {
  const { out, err, code } = await perpetuum(
    `launch --kubernetes 2 --plain-job ${line}`.split(' '),
  );
  assert.is(code, 0, err);
  return plane.kubectl('apply --validate=strict -f -', out);
}

/** Applies a manifest, and returns the name of its Job. */
async function submit(cluster: Cluster, line: string): Promise<string> {
  const { code, out, err } = await apply(cluster, line);
  assert.equal([code, err], [0, ''], 'no warning of Pod Security');
  return /job\.batch\/(\S+) created/.exec(out)![1]!;
}

const listPods = ({ kubelet }: Cluster, job: string) =>
  kubelet.pods.filter(({ hostname }) => hostname.replace(/-\d+$/, '') === job);

/** Waits for the end of a Job, and checks its reason. */
async function awaitEnd(cluster: Cluster, job: string, expected: string) {
  const path = `/apis/batch/v1/namespaces/default/jobs/${job}`;
  const { reason, failed } = await waitFor(`the end of ${job}`, async () => {
    const { status } = await cluster.plane.call<{ status: JobStatus }>('GET', path);
    const end = status.conditions?.find(({ type }) => type === 'Complete' || type === 'Failed');
    return end && { reason: end.reason, failed: status.failed ?? 0 };
  });
  const pods = listPods(cluster, job);
  const log = pods.map(({ name, code, log: text }) => `${name} (${code}): ${text}`).join('\n');
  assert.is(reason, expected, log);
  return { failed, pods: pods.length, log };
}

/** Starts a long training, and returns the pod of `rank` once there is a checkpoint. */
async function startLongJob(cluster: Cluster, name: string, rank: number) {
  const saving = `--out ${name} --checkpoint ${name}-state --checkpoint-interval 0.1s`;
  await submit(cluster, `--name ${name} -- train fm a9a.gz --max-iter 100 ${saving}`);
  const listStates = () => attempt(() => readdirSync(join(cluster.volume, `${name}-state`))) ?? [];
  await waitFor('a checkpoint', () => listStates().some((file) => file.endsWith('.state')));
  return listPods(cluster, name).find(({ hostname }) => hostname === `${name}-${rank}`)!;
}

const scenarios: Readonly<Record<string, (cluster: Cluster) => Promise<void>>> = {
  async 'a labelled Job saves its model as a user other than root'(cluster) {
    const label = 'kueue.x-k8s.io/queue-name=training';
    const job = await submit(cluster, `--label ${label} --label on=1 -- ${quick} --out model`);
    const { log } = await awaitEnd(cluster, job, 'SuccessPolicy');
    assert.not.match(log, 'warning');
    assert.is(statSync(join(cluster.volume, 'model/model.json')).uid, 1000);
    const { out } = cluster.plane.kubectl(`get secrets,services,jobs -o name -l ${label},on=1`);
    assert.is(out, `secret/${job}\nservice/${job}\njob.batch/${job}\n`);
  },
  async 'missing data and a broken program fail at once'(cluster) {
    const program = `import { defineSamples } from 'perpetuum';
      const tables = () => [{ name: 'w', rows: 1, columns: 1 }];
      export const program = defineSamples({ tables, push: (ctx) => ctx.tabel('w') });`;
    writeFileSync(join(cluster.volume, 'typo.mjs'), program);
    for (const [line, text] of [
      ['mlr absent.csv', 'absent.csv'],
      ['./typo.mjs customers.csv --label churned', 'tabel is not a function'],
    ] as const) {
      const job = await submit(cluster, `-- train ${line}`);
      const { pods, log } = await awaitEnd(cluster, job, 'PodFailurePolicy');
      assert.is(pods, 2, log);
      assert.match(log, text);
    }
  },
  async 'a second job leaves the first alone, even with the same name'(cluster) {
    cluster.kubelet.held.add('first-1');
    await submit(cluster, `--name first -- ${quick} --out first`);
    await waitFor('rank 0', () => listPods(cluster, 'first').length > 0);
    assert.is((await apply(cluster, `--name first -- ${quick} --out clash`)).code, 1);
    const second = await submit(cluster, `-- ${quick} --out second`);
    cluster.kubelet.held.clear();
    for (const job of ['first', second]) await awaitEnd(cluster, job, 'SuccessPolicy');
    const saved = ['first', 'second', 'clash'].map((out) => existsSync(join(cluster.volume, out)));
    assert.equal(saved, [true, true, false]);
  },
  async 'an eviction is no failure'(cluster) {
    const { name } = await startLongJob(cluster, 'evicted', 1);
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
    await cluster.plane.call('POST', `/api/v1/namespaces/default/pods/${name}/eviction`, eviction);
    const { failed, log } = await awaitEnd(cluster, 'evicted', 'SuccessPolicy');
    assert.is(failed, 0, log);
    assert.match(log, 'resuming', log);
  },
  async 'a killed rank 0 is one failure'(cluster) {
    (await startLongJob(cluster, 'killed', 0)).child.kill('SIGKILL');
    const { failed, log } = await awaitEnd(cluster, 'killed', 'SuccessPolicy');
    assert.is(failed, 1, log);
    assert.match(log, 'resuming', log);
  },
  async 'a closed port is named, and ends the Job after --max-restarts'(cluster) {
    const options = '--port 4000 --max-restarts 0 --join-timeout 8';
    const job = await submit(cluster, `${options} -- ${quick}`);
    const { log } = await awaitEnd(cluster, job, 'BackoffLimitExceeded');
    assert.match(log, 'opens TCP port 4000');
  },
};

async function runScenarios(cluster: Cluster): Promise<void> {
  const level = 'pod-security.kubernetes.io/enforce=restricted';
  assert.is(cluster.plane.kubectl(`label namespace default ${level}`).code, 0);
  for (const [title, run] of Object.entries(scenarios)) {
    process.stdout.write(`${title}\n`);
    await run(cluster);
  }
}

longTest('kubernetes: Jobs end as documented on a real control plane', () =>
  withFolder(async (folder) => {
    const skip = (why: string) => void process.stdout.write(`SKIPPED Kubernetes: ${why}\n`);
    const reason = whyNoNamespaces();
    if (reason !== undefined) return skip(reason);
    const bin = findKubernetes(folder);
    if (bin === undefined) return skip('set KUBERNETES_BIN, or put micromamba on PATH');
    const image = buildImage(join(folder, 'image'));
    const volume = join(folder, 'volume');
    mkdirSync(volume);
    for (const name of ['customers.csv', 'a9a.gz'])
      copyFileSync(exampleData(name), join(volume, name));
    await withNet(6, ([host, ...hosts]) => {
      for (const one of hosts) one.openOnly([29_511, 14_700]);
      return withControlPlane({ bin, host: host!, folder }, (plane) => {
        const kubelet = new Kubelet({ plane, image, hosts, folder, volume });
        return kubelet.runDuring(runScenarios({ plane, kubelet, volume }));
      });
    });
  }),
);

test.run();
