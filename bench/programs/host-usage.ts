// Loaded by `node --import` into a launcher and its hosts. Each host writes what it has downloaded and used to the
// folder PERPETUUM_BENCH_USAGE. With PERPETUUM_BENCH_CORES, a list by rank, it pins itself to its core.
import { execFileSync } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

export type HostUsage = Readonly<Record<'readBytes' | 'peakBytes' | 'seconds', number>>;

const { PERPETUUM_BENCH_USAGE: folder, PERPETUUM_BENCH_CORES: cores } = process.env;

function measureHost(rank: number): void {
  if (cores) execFileSync('taskset', ['-acp', cores.split(',')[rank]!, String(process.pid)]);
  const sockets = new Set<Socket>();
  subscribe('http.client.response.finish', (message) => {
    sockets.add((message as { response: { socket: Socket } }).response.socket);
  });
  process.on('exit', () => {
    const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage();
    const usage: HostUsage = {
      readBytes: [...sockets].reduce((sum, socket) => sum + socket.bytesRead, 0),
      peakBytes: maxRSS * 1024,
      seconds: (userCPUTime + systemCPUTime) / 1e6,
    };
    writeFileSync(join(folder!, `${rank}.json`), JSON.stringify(usage));
  });
}

if (isMainThread && folder !== undefined && process.send !== undefined) {
  process.on('message', ({ job }: { job?: { cluster?: { rank: number } } }) => {
    if (job !== undefined) measureHost(job.cluster?.rank ?? 0);
  });
}
