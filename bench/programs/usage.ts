// Loaded by `node --import` into a process and those that it starts: each says at its end what it has used, in a file of
// the folder PERPETUUM_BENCH_USAGE.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

const folder = process.env['PERPETUUM_BENCH_USAGE'];

/** Peak memory, and processor seconds of all threads. */
export type Usage = Readonly<Record<'bytes' | 'seconds', number>>;

function readCpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

if (isMainThread && folder !== undefined) {
  process.on('exit', () => {
    const bytes = process.resourceUsage().maxRSS * 1024;
    const usage: Usage = { bytes, seconds: readCpuSeconds() };
    writeFileSync(join(folder, `${process.pid}.json`), JSON.stringify(usage));
  });
}
