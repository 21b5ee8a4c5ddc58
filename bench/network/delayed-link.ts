// Trains on two hosts whose packets wire.c delays, with TLS, and can stall one of them.
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../src/base/attempt.ts';
import { once } from '../../src/base/once.ts';
import { work } from '../peers/data.ts';
import { trainPinned, type HostsRun } from '../scale-out/hosts.ts';

export type DelayedLink = {
  readonly roundTripMs: number;
  /** Rank 1 is stopped for `stall.ms` in every `stall.periodMs`. */
  readonly stall?: Readonly<Record<'ms' | 'periodMs', number>>;
};

const source = fileURLToPath(new URL('../../bench/network/wire.c', import.meta.url));

/** Undefined if links can be delayed. */
export function whyNoDelay(): string | undefined {
  if (process.getuid?.() !== 0 || !existsSync('/dev/net/tun')) return 'it needs Linux, as root';
  const missing = ['cc', 'ip', 'nsenter'].find((name) => spawnSync(name, ['-V']).error);
  return missing && `there is no command ${missing}`;
}

const compileWire = once(() => {
  execFileSync('cc', ['-O2', '-o', join(work, 'wire'), source]);
  return join(work, 'wire');
});

function signalTree(pid: number, signal: NodeJS.Signals): void {
  const children = attempt(() => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
  for (const child of children?.match(/\d+/g) ?? []) signalTree(Number(child), signal);
  attempt(() => process.kill(pid, signal));
}

function stallPeriodically(child: ChildProcess, stall: NonNullable<DelayedLink['stall']>): void {
  const signal = (name: NodeJS.Signals) => child.exitCode === null && signalTree(child.pid!, name);
  const timer = setInterval(() => {
    signal('SIGSTOP');
    setTimeout(() => signal('SIGCONT'), stall.ms);
  }, stall.periodMs);
  child.on('exit', () => clearInterval(timer));
}

/** Each run gets a new network, so that TCP remembers nothing of an earlier one. */
export async function trainDelayed(args: readonly string[], link: DelayedLink): Promise<HostsRun> {
  const wire = spawn(compileWire(), ['2'], { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(wire.stdout)[Symbol.asyncIterator]();
  try {
    const namespaces = String((await lines.next()).value).trim();
    wire.stdin.write(`link ${link.roundTripMs} 0 0 10000\n`);
    await lines.next();
    const network = namespaces.split(' ').map((path, rank) => ({
      address: `10.88.0.${rank + 1}`,
      within: ['nsenter', `--net=${path}`],
    }));
    let rank = 0;
    const onSpawn = (child: ChildProcess) => {
      if (rank++ === 1 && link.stall) stallPeriodically(child, link.stall);
    };
    return await trainPinned(2, args, {
      network,
      probe: { nodeOptions: [], env: { ...process.env }, onSpawn },
      // With bsp, dnn waits for the link after every mini-batch.
      timeoutMs: 900_000,
    });
  } finally {
    wire.stdin.end();
  }
}
