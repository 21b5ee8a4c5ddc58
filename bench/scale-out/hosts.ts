// Runs a whole training on hosts of one thread, each pinned to a core, and returns its times.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { TrainDone } from '../../src/jobs/job.ts';
import type { NetHost } from '../../test/helpers/namespaces.ts';
import { built } from '../large/hosts.ts';
import type { Usage } from '../programs/usage.ts';

export type HostsRun = {
  readonly wall: number;
  /** Processor seconds by rank. */
  readonly cpu: readonly number[];
  /** Peak memory by rank. */
  readonly bytes: readonly number[];
  readonly done: TrainDone;
};

export async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Reads the files among `words`, so that every run finds them in the page cache. */
export function warmFiles(words: readonly string[]): void {
  const buffer = Buffer.allocUnsafe(2 ** 22);
  for (const path of words) {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) continue;
    const descriptor = openSync(path, 'r');
    while (readSync(descriptor, buffer) > 0);
    closeSync(descriptor);
  }
}

/** Runs a command on one core, and returns its standard output. @throws if it fails */
export async function runPinned(
  core: number,
  command: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const words = ['-c', String(core % availableParallelism()), ...command];
  const child = spawn('taskset', words, { env: { ...process.env, ...env } });
  let [out, err] = ['', ''];
  child.stdout.on('data', (chunk) => (out += chunk));
  child.stderr.on('data', (chunk) => (err += chunk));
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0) throw new Error(`${command.join(' ')}: ${out.slice(-1000)}${err.slice(-2000)}`);
  return out;
}

export function parseDone<Done>(output: string): Done {
  return JSON.parse(output.split('\n').find((line) => line.includes('"event":"done"'))!) as Done;
}

const sumUsage = (folder: string, name: keyof Usage) =>
  readdirSync(folder)
    .map((file) => JSON.parse(readFileSync(join(folder, file), 'utf8')) as Usage)
    .reduce((sum, usage) => sum + usage[name], 0);

/** `network`: the namespaces of the hosts; by default they use the loopback interface. */
export async function trainPinned(
  hosts: number,
  args: readonly string[],
  { network, firstCore = 0 }: { network?: readonly NetHost[]; firstCore?: number } = {},
): Promise<HostsRun> {
  process.stderr.write(`${args.join(' ')} on ${hosts}${network ? ', over the link' : ''} …\n`);
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-scale-out-'));
  const usage = Array.from({ length: hosts }, () => mkdtempSync(join(folder, 'usage-')));
  const secret = join(folder, 'secret');
  writeFileSync(secret, randomBytes(32), { mode: 0o600 });
  const master = `${network?.[0]!.address ?? '127.0.0.1'}:${await findFreePort()}`;
  const node = [
    process.execPath,
    '--import',
    pathToFileURL(built('usage.js')).href,
    built('cli.js'),
  ];
  const train = [
    'train',
    ...args,
    '--threads',
    '1',
    '--out',
    join(folder, 'model'),
    '--json',
    '--quiet',
  ];
  warmFiles(args);
  const startMs = performance.now();
  try {
    const outputs = await Promise.all(
      usage.map((PERPETUUM_BENCH_USAGE, rank) => {
        const place = ['--host-rank', `${rank}`, '--world-size', `${hosts}`, '--master', master];
        const options = [...(hosts > 1 ? place : []), ...(network ? ['--secret', secret] : [])];
        const command = [...(network?.[rank]!.within ?? []), ...node, ...train, ...options];
        return runPinned(firstCore + rank, command, { PERPETUUM_BENCH_USAGE });
      }),
    );
    const wall = (performance.now() - startMs) / 1000;
    process.stderr.write(`  ${wall.toFixed(1)} s\n`);
    const sum = (name: keyof Usage) => usage.map((path) => sumUsage(path, name));
    return { wall, cpu: sum('seconds'), bytes: sum('bytes'), done: parseDone(outputs[0]!) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
