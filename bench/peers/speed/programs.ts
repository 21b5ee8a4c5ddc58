// Runs Perpetuum and its peers as whole processes on two threads, in the folder of the data.
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TrainDone } from '../../../src/jobs/job.ts';
import { work } from '../data.ts';
import { python } from '../python.ts';

export const folder = join(work, 'speed');
mkdirSync(folder, { recursive: true });

const fromRoot = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
export const findScript = (name: string) => fromRoot(`bench/peers/speed/${name}`);

export type Run = {
  /** Seconds of the whole process. */
  readonly wall: number;
  /** Seconds without start and loading. */
  readonly work: number;
  readonly quality?: number | undefined;
  readonly stallMs?: number;
  readonly version?: string;
};

export type Program = { readonly name: string; run(): Run };

const threadVariables = [
  'OMP_NUM_THREADS',
  'OPENBLAS_NUM_THREADS',
  'MKL_NUM_THREADS',
  'POLARS_MAX_THREADS',
];
// An inherited OPENBLAS_CORETYPE would force a slow kernel on the peers.
const { OPENBLAS_CORETYPE: _, OPENBLAS_L2_SIZE: __, ...inherited } = process.env;
const env = { ...inherited, ...Object.fromEntries(threadVariables.map((name) => [name, '2'])) };

/** Returns the seconds of a command, and the last line of its output. */
export function runCommand([command, ...args]: readonly string[]) {
  const startMs = performance.now();
  const done = spawnSync(command!, args, {
    cwd: folder,
    env,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  });
  const wall = (performance.now() - startMs) / 1000;
  if (done.status !== 0)
    throw new Error(`${args.join(' ')}: ${done.error?.message ?? done.stderr}`);
  return { wall, lastLine: done.stdout.trimEnd().split('\n').at(-1) ?? '' };
}

/** Runs the rest of a command line twice at the same time. */
const twice = ['sh', '-c', '"$@" & "$@" && wait $!', 'sh'];

export const perpetuum = (args: readonly string[], prefix: readonly string[] = []) =>
  runCommand([...prefix, process.execPath, fromRoot('build/perpetuum.mjs'), ...args]);

const script = (name: string, command: readonly string[]): Program => ({
  name,
  run() {
    const { wall, lastLine } = runCommand(command);
    return { ...(JSON.parse(lastLine) as Run), wall };
  },
});

export const peer = (name: string, args: readonly string[], interpreter = python): Program =>
  script(name, [interpreter, findScript('peers.py'), ...args]);

export const library = (args: readonly string[], name = 'Perpetuum'): Program =>
  script(name, [process.execPath, findScript('library.mjs'), ...args]);

type TrainOptions = {
  /** A metric, or `objective`. */
  readonly quality?: string;
  /** The work is scoring the test set, as for nearest neighbours. */
  readonly countsTest?: boolean;
  readonly cores?: Cores;
};

/** Two independent runs show what the machine's second core is worth. The slower one counts. */
export const coreUses = ['2 threads', '1 thread', '1 thread, two runs at once'] as const;
export type Cores = (typeof coreUses)[number];

export const train = (
  args: readonly string[],
  { quality = '', countsTest = false, cores = '2 threads' }: TrainOptions = {},
): Program => ({
  name: cores === '2 threads' ? 'Perpetuum' : `Perpetuum, ${cores}`,
  run() {
    const line = [
      'train',
      ...args,
      '--threads',
      cores === '2 threads' ? '2' : '1',
      '--json',
      '--quiet',
    ];
    const { wall, lastLine } = perpetuum(line, cores === '1 thread, two runs at once' ? twice : []);
    const { seconds, metrics, objective } = JSON.parse(lastLine) as TrainDone;
    return {
      wall,
      work: countsTest ? seconds.total - seconds.load : seconds.train,
      quality: quality === 'objective' ? objective : metrics[quality],
    };
  },
});

/** Another command. All of its time counts as work. */
export const command = (args: readonly string[]): Program => ({
  name: 'Perpetuum',
  run() {
    const { wall } = perpetuum([...args, '--threads', '2', '--quiet']);
    return { wall, work: wall };
  },
});
