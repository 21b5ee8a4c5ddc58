// Stalls host processes in turn, with SIGSTOP and SIGCONT. Each of two hosts is stopped for a third of the time. Hosts in lockstep
// then work for a third of the time and independent ones for two thirds, so staleness can at best halve the time.
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { trainPinned, type HostsOptions, type HostsRun } from '../scale-out/hosts.ts';

const [stallMs, gapMs] = [20, 10];

/** Signals a process and its descendants, since the command forks the process that trains. */
function signalTree(pid: number, signal: NodeJS.Signals): void {
  try {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    for (const child of children.match(/\d+/g) ?? []) signalTree(Number(child), signal);
    process.kill(pid, signal);
  } catch (error) {
    // The process may just have exited.
    if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) throw error;
  }
}

const isRunning = (host: ChildProcess) => host.exitCode === null && host.signalCode === null;

async function stallInTurn(hosts: readonly ChildProcess[]): Promise<void> {
  for (let turn = 0; hosts.every(isRunning); turn++) {
    const pid = hosts[turn % hosts.length]!.pid!;
    signalTree(pid, 'SIGSTOP');
    await sleep(stallMs);
    signalTree(pid, 'SIGCONT');
    await sleep(gapMs);
  }
}

export function trainWithStalls(args: readonly string[], options: HostsOptions): Promise<HostsRun> {
  const hosts: ChildProcess[] = [];
  const onSpawn = (host: ChildProcess) => {
    if (hosts.push(host) === 2) void stallInTurn(hosts);
  };
  return trainPinned(2, args, { ...options, onSpawn });
}
