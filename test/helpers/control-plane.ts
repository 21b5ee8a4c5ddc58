// A real Kubernetes control plane on the loopback address of a network namespace: etcd, the API server and the Job
// controller. KUBERNETES_BIN names the folder of their programs and kubectl. Otherwise micromamba, if it is on PATH,
// installs them from conda-forge into a temporary folder.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, openSync, writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessResult } from './command.ts';
import { installFromCondaForge } from './conda-forge.ts';
import type { NetHost } from './namespaces.ts';
import { isolatedAwsVariables } from './aws-variables.ts';

export type ControlPlane = {
  kubectl(line: string, input?: string): ProcessResult;
  /** Calls the API. A PATCH is a strategic merge. */
  call<T>(method: string, path: string, body?: object): Promise<T>;
};

/** The folder of the programs, or undefined if there is none. `folder`: where they may be installed. */
export function findKubernetes(folder: string): string | undefined {
  const prefix = join(folder, 'kubernetes-environment');
  const packages = ['etcd', 'kubernetes-server', 'kubernetes-client'];
  return (
    process.env['KUBERNETES_BIN'] ??
    (installFromCondaForge(packages, prefix) ? join(prefix, 'bin') : undefined)
  );
}

const waitMs = 400_000;

/** Polls until `find` returns a truthy value. @throws after a long time */
export async function waitFor<T>(what: string, find: () => T | Promise<T>) {
  for (const endMs = performance.now() + waitMs; performance.now() < endMs; await sleep(250)) {
    const found = await find();
    if (found) return found;
  }
  throw new Error(`waited ${waitMs / 1000} s for ${what}`);
}

function writeCredentials(folder: string): void {
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const cluster = { server: 'https://127.0.0.1:6443', 'certificate-authority': 'apiserver.crt' };
  const config = {
    'current-context': 'test',
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  };
  writeFileSync(join(folder, 'accounts.pem'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  writeFileSync(join(folder, 'tokens.csv'), `${token},test,1,system:masters\n`);
  writeFileSync(join(folder, 'kubeconfig'), JSON.stringify(config));
}

const apiServerOptions = [
  '--etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --endpoint-reconciler-type=none',
  '--cert-dir=. --token-auth-file=tokens.csv --authorization-mode=RBAC',
  '--service-cluster-ip-range=10.78.0.0/24 --service-account-issuer=https://localhost',
  '--service-account-key-file=accounts.pem --service-account-signing-key-file=accounts.pem',
].join(' ');

const controllerOptions =
  '--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false --controllers=job,serviceaccount,garbagecollector';

/** Runs `body` with a control plane on `host`, which is gone afterwards. `bin`: the result of `findKubernetes`. */
export async function withControlPlane(
  { bin, host, folder }: { readonly bin: string; readonly host: NetHost; readonly folder: string },
  body: (plane: ControlPlane) => Promise<void>,
): Promise<void> {
  const [enter = '', ...within] = host.within;
  const toWords = (name: string, line: string) => [...within, join(bin, name), ...line.split(' ')];
  const env = {
    ...isolatedAwsVariables,
    PATH: process.env['PATH'],
    HOME: folder,
    KUBECONFIG: join(folder, 'kubeconfig'),
  };
  const servers: ChildProcess[] = [];
  const serve = (name: string, line: string) => {
    const log = openSync(join(folder, `${name}.log`), 'w');
    servers.push(
      spawn(enter, toWords(name, line), { cwd: folder, env, stdio: ['ignore', log, log] }),
    );
  };
  const socketPath = join(folder, 'api.sock');
  const plane: ControlPlane = {
    kubectl(line, input = '') {
      const end = spawnSync(enter, toWords('kubectl', line), { env, input, encoding: 'utf8' });
      return { code: end.status, out: end.stdout, err: end.stderr };
    },
    async call<T>(method: string, path: string, content?: object) {
      const type = method === 'PATCH' ? 'strategic-merge-patch+json' : 'json';
      const text = JSON.stringify(content) ?? '';
      const headers = {
        'content-type': `application/${type}`,
        'content-length': Buffer.byteLength(text),
      };
      const call = request({ socketPath, method, path, headers, agent: false }).end(text);
      const [response] = (await once(call, 'response')) as [IncomingMessage];
      return (await json(response)) as T;
    },
  };
  const exists = (path: string) =>
    plane.call<{ kind: string }>('GET', path).then(
      ({ kind }) => kind !== 'Status',
      () => false,
    );
  try {
    writeCredentials(folder);
    serve('etcd', '--data-dir=etcd --unsafe-no-fsync');
    serve('kube-apiserver', `${apiServerOptions} --advertise-address=${host.address}`);
    await waitFor('the certificate', () => existsSync(join(folder, 'apiserver.key')));
    serve('kubectl', `proxy --unix-socket=${socketPath}`);
    await waitFor('the API server', () => exists('/api/v1/namespaces/default'));
    // The controllers wait only 10 s for this.
    await waitFor('a healthy API server', () => plane.kubectl('get --raw /healthz').code === 0);
    serve('kube-controller-manager', controllerOptions);
    await waitFor('the controllers', () =>
      exists('/api/v1/namespaces/default/serviceaccounts/default'),
    );
    await body(plane);
  } finally {
    const running = servers.filter((server) => server.kill('SIGKILL'));
    await Promise.all(running.map((server) => once(server, 'exit')));
  }
}
