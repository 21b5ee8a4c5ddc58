// Runs a whole training on hosts that are pinned to cores, and returns its times.
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { TrainDone } from '../../src/jobs/job.ts';
import {
  whyNoNamespaces,
  whyNoRates,
  withNet,
  type NetHost,
} from '../../test/helpers/namespaces.ts';
import { built } from '../large/hosts.ts';
import { skipsPeers } from '../peers/programs.ts';
import type { Usage } from '../programs/usage.ts';

export type HostsRun = {
  readonly wall: number;
  /** Processor seconds by rank. */
  readonly cpu: readonly number[];
  readonly done: TrainDone;
};

/** Instruments each host. */
type Probe = {
  readonly nodeOptions: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly onSpawn?: ((child: ChildProcess) => void) | undefined;
};

type HostsOptions = {
  /** The namespaces of the hosts; by default they use the loopback interface. */
  readonly network?: readonly Pick<NetHost, 'address' | 'within'>[];
  /** Threads, and cores, of each host; default 1. */
  readonly threads?: number;
  readonly probe?: Probe;
  readonly timeoutMs?: number;
};

export async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Reads the files among `words`, so that every run finds them in the page cache. */
export async function warmFiles(words: readonly string[]): Promise<void> {
  const buffer = Buffer.allocUnsafe(2 ** 22);
  for (const path of words) {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) continue;
    const file = await open(path);
    while ((await file.read(buffer)).bytesRead > 0);
    await file.close();
  }
}

/** Several times the longest run: a command that hangs must not hold up the others. */
const defaultTimeoutMs = 180_000;

/** Like `Promise.all`, but a failure waits for the other processes, which would disturb the next run. */
export const awaitAll = (runs: readonly Promise<string>[]) =>
  Promise.allSettled(runs).then(() => Promise.all(runs));

/** Runs a command on `cores` cores from `firstCore` on, and returns its standard output. @throws if it fails */
export async function runPinned(
  firstCore: number,
  command: readonly string[],
  env: NodeJS.ProcessEnv = {},
  {
    cores = 1,
    timeoutMs = defaultTimeoutMs,
    onSpawn,
  }: { cores?: number; timeoutMs?: number; onSpawn?: Probe['onSpawn'] } = {},
): Promise<string> {
  const list = Array.from({ length: cores }, (_, i) => (firstCore + i) % availableParallelism());
  const words = ['-c', list.join(), ...command];
  const child = spawn('taskset', words, { env: { ...process.env, ...env }, timeout: timeoutMs });
  onSpawn?.(child);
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

const sumSeconds = (folder: string) =>
  readdirSync(folder)
    .map((file) => JSON.parse(readFileSync(join(folder, file), 'utf8')) as Usage)
    .reduce((sum, usage) => sum + usage.seconds, 0);

export async function trainPinned(
  hosts: number,
  args: readonly string[],
  { network, threads = 1, probe, timeoutMs = defaultTimeoutMs }: HostsOptions = {},
): Promise<HostsRun> {
  process.stderr.write(
    `${args.join(' ')} on ${hosts} × ${threads}${network ? ', over the link' : ''} …\n`,
  );
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-scale-out-'));
  const usage = Array.from({ length: hosts }, () => mkdtempSync(join(folder, 'usage-')));
  const secret = join(folder, 'secret');
  writeFileSync(secret, randomBytes(32), { mode: 0o600 });
  const [address, port] = [network?.[0]!.address ?? '127.0.0.1', await findFreePort()];
  const node = [
    process.execPath,
    ...(probe?.nodeOptions ?? []),
    '--import',
    pathToFileURL(built('usage.js')).href,
    built('cli.js'),
  ];
  const out = ['--out', join(folder, 'model')];
  const train = ['train', ...args, '--threads', `${threads}`, ...out, '--json', '--quiet'];
  await warmFiles(args);
  const startMs = performance.now();
  try {
    const outputs = await awaitAll(
      usage.map((PERPETUUM_BENCH_USAGE, rank) => {
        const master = `${address}:${port}`;
        const place = ['--host-rank', `${rank}`, '--world-size', `${hosts}`, '--master', master];
        const options = [...(hosts > 1 ? place : []), ...(network ? ['--secret', secret] : [])];
        const command = [...(network?.[rank]!.within ?? []), ...node, ...train, ...options];
        return runPinned(
          rank * threads,
          command,
          { ...probe?.env, PERPETUUM_BENCH_USAGE },
          { cores: threads, timeoutMs, onSpawn: probe?.onSpawn },
        );
      }),
    );
    const wall = (performance.now() - startMs) / 1000;
    process.stderr.write(`  ${args[0]}: ${wall.toFixed(1)} s\n`);
    return {
      wall,
      cpu: usage.map(sumSeconds),
      done: parseDone(outputs[0]!),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Whether `trainOverLink` can run. Prints the reason if not. */
export function canShapeLink(): boolean {
  const reason = skipsPeers ? 'a smoke run' : (whyNoNamespaces() ?? whyNoRates());
  if (reason !== undefined) console.log(`LEFT OUT: the 1 Gbit/s link (${reason})\n`);
  return reason === undefined;
}

/** Trains on two hosts, over a 1 Gbit/s link with TLS between network namespaces. */
export const trainOverLink = (args: readonly string[]) =>
  withNet(2, (network) => {
    for (const host of network) host.rate(1000);
    return trainPinned(2, args, { network });
  });
