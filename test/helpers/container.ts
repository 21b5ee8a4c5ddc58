// Builds and runs the package's Dockerfile without a container engine. The system folders and the Node.js of this machine
// stand in for the base image. A container is a process with its own root folder, mounts, process ids and host name.
// Needs root, `unshare`, `chroot` and `setpriv`.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join, posix } from 'node:path';
import * as assert from 'uvu/assert';
import { quoteForShell } from '../../src/base/format.ts';
import { packageFolder } from './command.ts';
import { isolatedAwsVariables } from './aws-variables.ts';

export type Image = {
  readonly root: string;
  readonly user: string;
  readonly workingDir: string;
  readonly entrypoint: readonly string[];
};

export type Container = {
  readonly command: readonly string[];
  readonly workingDir: string;
  /** UID:GID */
  readonly user: string;
  readonly hostname: string;
  readonly variables: Readonly<Record<string, string>>;
  /** By path in the container: a file or folder of this machine. */
  readonly mounts: Readonly<Record<string, string>>;
};

const systemFolders = ['/bin', '/sbin', '/lib', '/lib64', '/usr'].filter(existsSync);
const path = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

function createCommand(root: string, container: Container): readonly [string, ...string[]] {
  const { command, workingDir, user, hostname, variables, mounts } = container;
  const [uid = '', gid = ''] = user.split(':');
  // A change of user clears the signal by which `--kill-child` works.
  const privileges = [
    '--pdeathsig=KILL',
    ...(uid === '0' ? [] : ['--no-new-privs', '--bounding-set=-all']),
  ];
  const bind = (from: string, to: string, mode = 'rw') => [
    'mount',
    '-o',
    `bind,${mode}`,
    from,
    root + to,
  ];
  const steps = [
    ...systemFolders.map((folder) => bind(folder, folder, 'ro')),
    bind(join(root, 'local-bin'), '/usr/local/bin'),
    bind(process.execPath, '/usr/local/bin/node', 'ro'),
    ...['/dev/null', '/dev/urandom'].map((device) => bind(device, device)),
    ['mount', '-t', 'proc', 'proc', `${root}/proc`],
    ['mount', '-t', 'tmpfs', 'tmpfs', `${root}/tmp`],
    ...Object.entries(mounts).flatMap(([to, from]) => [
      ...(statSync(from).isDirectory() ? [['mkdir', '-p', root + to]] : []),
      bind(from, to),
    ]),
    ['hostname', hostname],
    ['exec', 'chroot', root, 'setpriv', '--reuid', uid, '--regid', gid, '--clear-groups']
      .concat(privileges, 'env', '-i', '-C', workingDir, path)
      .concat(
        Object.entries({ ...isolatedAwsVariables, ...variables }).map((pair) => pair.join('=')),
        command,
      ),
  ];
  const script = steps.map((words) => words.map(quoteForShell).join(' ')).join(' && ');
  return ['unshare', '--mount', '--uts', '--pid', '--fork', '--kill-child', 'sh', '-c', script];
}

/** The instructions of the Dockerfile, each as its keyword and the rest. */
export const readDockerfile = (): readonly (readonly [string, string])[] =>
  readFileSync(join(packageFolder, 'examples/Dockerfile'), 'utf8')
    .replaceAll('\\\n', '')
    .split('\n')
    .filter((line) => /^[A-Z]/.test(line))
    .map((line) => [line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1)]);

function createBaseImage(root: string): void {
  for (const folder of [...systemFolders, 'local-bin', 'dev', 'etc', 'proc', 'tmp'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const file of ['local-bin/node', 'dev/null', 'dev/urandom', 'etc/hosts'])
    writeFileSync(join(root, file), '');
  writeFileSync(join(root, 'etc/nsswitch.conf'), 'hosts: files\n');
  writeFileSync(join(root, 'etc/passwd'), 'node:x:1000:1000::/nonexistent:/bin/sh\n');
}

/** Carries out the Dockerfile in the folder `root`. The build context is the package's folder. */
export function buildImage(root: string): Image {
  const image = { root, user: '0:0', workingDir: '/', entrypoint: [] as string[] };
  for (const [keyword, rest] of readDockerfile()) {
    if (keyword === 'FROM') createBaseImage(root);
    else if (keyword === 'USER') image.user = rest;
    else if (keyword === 'ENTRYPOINT') image.entrypoint = JSON.parse(rest) as string[];
    else if (keyword === 'WORKDIR') {
      image.workingDir = posix.resolve(image.workingDir, rest);
      mkdirSync(join(root, image.workingDir), { recursive: true });
    } else if (keyword === 'COPY') {
      const sources = rest.split(' ');
      const target = join(root, posix.resolve(image.workingDir, sources.pop()!));
      for (const from of sources.map((source) => join(packageFolder, source))) {
        const to = statSync(from).isDirectory() ? target : join(target, basename(from));
        cpSync(from, to, { recursive: true });
      }
    } else {
      assert.is(keyword, 'RUN');
      const step = { ...image, command: ['sh', '-c', rest], hostname: 'build' };
      const [program, ...words] = createCommand(root, { ...step, variables: {}, mounts: {} });
      const { status, stderr } = spawnSync(program, words, { encoding: 'utf8' });
      assert.is(status, 0, `RUN ${rest}: ${stderr}`);
    }
  }
  return image;
}

/** Returns the parent of the container's first process. `within`: a prefix of the command, which enters a network. */
export function startContainer(
  { root }: Image,
  container: Container,
  within: readonly string[],
): ChildProcess {
  const [program, ...words] = [...within, ...createCommand(root, container)];
  return spawn(program, words, { stdio: ['ignore', 'pipe', 'pipe'] });
}
