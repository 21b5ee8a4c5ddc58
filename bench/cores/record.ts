// Runs a command on one core that poses as many, and traces its threads; or times it on real cores.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { detectPlacement } from '../../src/base/core-sharing.ts';
import { sumBy } from '../../src/base/lists.ts';
import { sliceUs } from './replay.ts';
import { cutTrace, readTrace } from './trace.ts';

export type Command = { readonly words: readonly string[]; readonly variables?: NodeJS.ProcessEnv };

export const samplePeriodUs = 1000;
const timeoutMs = 900_000;
const preload = fileURLToPath(new URL('../../bench/cores/preload.cjs', import.meta.url));

/** SCHED_BATCH, so that a woken thread does not preempt its waker, with a short slice. */
const setPolicy = `my $a = pack('LLQlLQQQ', 48, 3, 0, getpriority(0, 0), 0, ${sliceUs * 1000}, 0, 0);
  syscall(${process.arch === 'x64' ? 314 : 274}, 0, $a, 0) == 0 or die "sched_setattr: $!"; exec @ARGV or die "$ARGV[0]: $!"`;

export const tracingHint = 'tracing needs Linux 6.12, perf, perl and root';

export function canTrace(): boolean {
  const words = ['stat', '-e', 'sched:sched_waking', 'perl', '-e', setPolicy, 'true'];
  return process.platform === 'linux' && spawnSync('perf', words).status === 0;
}

function notePeaks(pid: string, peaks: Map<string, number>): void {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    if (!/^Name:\s*perf/.test(status)) peaks.set(pid, Number(/VmHWM:\s*(\d+)/.exec(status)![1]));
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    for (const child of children.match(/\d+/g) ?? []) notePeaks(child, peaks);
  } catch {
    // The process has ended.
  }
}

const readNumbers = (file: string): number[] =>
  existsSync(file) ? Array.from(readFileSync(file, 'utf8').match(/\d+/g) ?? [], Number) : [];

/** `from`, `to`: the times of the command's two `process.emit('span')`, if it has them. @throws if it fails */
async function runMarked(folder: string, { words, variables }: Command, nodeFlags = '') {
  const marks = join(folder, 'marks');
  const NODE_OPTIONS = `--require ${JSON.stringify(preload)} ${nodeFlags}`;
  const own = { NODE_OPTIONS, NODE_EXTRA_CA_CERTS: undefined, PERPETUUM_BENCH_MARKS: marks };
  const env = { ...process.env, ...variables, ...own };
  const child = spawn(words[0]!, words.slice(1), { env, cwd: folder, timeout: timeoutMs });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text) => (output = `${output}${text}`.slice(-4000)));
  const peaks = new Map<string, number>();
  const timer = setInterval(() => notePeaks(`${child.pid}`, peaks), 100);
  const [code] = (await once(child, 'close').finally(() => clearInterval(timer))) as [number];
  if (code !== 0) throw new Error(`exit code ${code}: ${output}`);
  const [from = 0, to = Infinity] = readNumbers(marks);
  const background = new Set(readNumbers(`${marks}.background`));
  return { from, to, background, peakMiB: sumBy([...peaks.values()]) / 1024 };
}

function withFolder<T>(body: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-cores-'));
  return body(folder).finally(() => rmSync(folder, { recursive: true }));
}

const pinTo = (cores: number) => ['taskset', '-c', detectPlacement(1).cores.slice(-cores).join()];

/** Wall seconds on real cores. */
export const timeCommand = (command: Command, cores: number): Promise<number> =>
  withFolder(async (folder) => {
    const startMs = performance.now();
    const words = [...pinTo(cores), ...command.words];
    const { from, to } = await runMarked(folder, { ...command, words });
    return to < Infinity ? (to - from) / 1e6 : (performance.now() - startMs) / 1000;
  });

function listPerfOptions(hasSamples: boolean): string[] {
  const events = ['sched:sched_waking', 'sched:sched_wakeup_new'];
  if (hasSamples) events.push(`cpu-clock/period=${samplePeriodUs * 1000},call-graph=fp/`);
  return [
    ...'record -q -k CLOCK_MONOTONIC -m 32M -B -N --no-bpf-event --synth=no'.split(' '),
    ...'-o perf.data --switch-events --sample-identifier'.split(' '),
    events.flatMap((name) => ['-e', name]),
    // Waits for a mutex of glibc, and for a lock of the kernel or the disk.
    ['-e', 'syscalls:sys_enter_futex', '--filter', 'op == 128 && val == 2'],
    ['-e', 'sched:sched_switch', '--filter', 'prev_state & 2'],
  ].flat();
}

/** Traces only the command's own threads. `hasSamples` adds their stacks. */
export const traceCommand = (command: Command, cores: number, hasSamples = false) =>
  withFolder(async (folder) => {
    // The kernel notices the end of a slice only at its tick of 4 ms, or when a thread of higher priority wakes.
    const tick = `select(undef, undef, undef, ${sliceUs / 2e6}) while getppid() == ${process.pid}`;
    const ticker = spawn('nice', ['-n', '-20', ...pinTo(1), 'perl', '-e', tick]);
    const prefix = ['perf', ...listPerfOptions(hasSamples), '--', ...pinTo(1), 'perl', '-e'];
    const traced = {
      words: [...prefix, setPolicy, ...command.words],
      variables: { ...command.variables, PERPETUUM_BENCH_CORES: `${cores}` },
    };
    const flags = '--perf-basic-prof-only-functions --interpreted-frames-native-stack';
    const running = runMarked(folder, traced, hasSamples ? flags : '');
    const { from, to, ...rest } = await running.finally(() => ticker.kill());
    const events = readTrace(readFileSync(join(folder, 'perf.data')));
    return { events: cutTrace(events, from, to), ...rest };
  });
