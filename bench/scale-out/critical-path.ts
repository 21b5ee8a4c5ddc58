// Bounds the time of a command on more cores than this machine has. All its threads share one core, where they advance at
// equal rates, and their processor times are sampled. The critical path is the sum, over windows of 0.1 s, of the busiest
// worker, the scheduler and, outside programs, the main thread.
//
// It ignores memory bandwidth, wake-up latency and lock contention. Against that, the threads share one core's caches.
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sumBy } from '../../src/base/lists.ts';

const sampleMs = 40;
/** A window must span many time slices of the operating system. */
const windowSeconds = 0.1;
const preload = fileURLToPath(new URL('../../bench/scale-out/thread-probe.cjs', import.meta.url));

type Role = 'main' | 'scheduler' | 'worker' | 'v8' | 'pool';
/** Processor seconds so far, by thread id. `inProgram` is set when a program starts or ends. */
type Sample = {
  readonly at: number;
  readonly seconds: Record<string, number>;
  readonly inProgram?: boolean;
};

/** What the measured command must be started with. */
export type Probe = {
  readonly nodeOptions: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly onSpawn?: (child: ChildProcess) => void;
};

function sampleProcessTree(pid: string, seconds: Sample['seconds'] = {}): Sample['seconds'] {
  const read = (path: string) => readFileSync(`/proc/${pid}/task/${path}`, 'utf8');
  try {
    for (const child of read(`${pid}/children`).match(/\d+/g) ?? [])
      sampleProcessTree(child, seconds);
    for (const id of readdirSync(`/proc/${pid}/task`))
      seconds[id] = parseInt(read(`${id}/schedstat`)) / 1e9;
  } catch {
    // The process or a thread has ended.
  }
  return seconds;
}

function sumWindows(samples: readonly Sample[], findRole: (id: string) => Role): number {
  const latest = new Map<string, number>();
  let start = new Map(latest);
  let [path, inProgram] = [0, false];
  const listTimes = (role: Role) =>
    [...latest].flatMap(([id, time]) =>
      findRole(id) === role ? [time - (start.get(id) ?? 0)] : [],
    );
  for (const sample of samples) {
    for (const [id, time] of Object.entries(sample.seconds))
      if (time > (latest.get(id) ?? 0)) latest.set(id, time);
    const serial = sumBy(listTimes('scheduler')) + (inProgram ? 0 : sumBy(listTimes('main')));
    // libuv's pool counts as one concurrent thread, since a zlib stream moves between its threads.
    const window = Math.max(serial + Math.max(0, ...listTimes('worker')), sumBy(listTimes('pool')));
    if (window < windowSeconds && sample.inProgram === undefined && sample !== samples.at(-1))
      continue;
    path += window;
    start = new Map(latest);
    inProgram = sample.inProgram ?? inProgram;
  }
  return path;
}

/** `run` must pin the command to one core. */
export async function measurePath<Run>(
  cores: number,
  run: (probe: Probe) => Promise<Run>,
): Promise<Run & { readonly path: number }> {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-path-'));
  const log = join(folder, 'log');
  writeFileSync(log, '');
  const samples: Sample[] = [];
  const onSpawn = (child: ChildProcess) => {
    const sample = () =>
      samples.push({
        seconds: sampleProcessTree(`${child.pid}`),
        at: Number(process.hrtime.bigint()),
      });
    const timer = setInterval(sample, sampleMs);
    child.on('close', () => clearInterval(timer));
  };
  try {
    const env = { PERPETUUM_BENCH_PROBE: JSON.stringify({ cores, log }) };
    const result = await run({ nodeOptions: ['--require', preload], env, onSpawn });
    const roles = new Map<string, Role>();
    for (const line of readFileSync(log, 'utf8').split('\n').filter(Boolean)) {
      const entry = JSON.parse(line) as Sample | { readonly id: string; readonly role: Role };
      if ('role' in entry) roles.set(entry.id, entry.role);
      else samples.push(entry);
    }
    samples.sort((a, b) => a.at - b.at);
    return {
      ...result,
      path: sumWindows(samples, (id) => roles.get(id) ?? 'pool'),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
