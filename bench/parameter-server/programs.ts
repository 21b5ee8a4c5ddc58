// The programs that the benchmark compares. Each reads the training set, trains, and scores the test set; none saves a model.
import { fileURLToPath } from 'node:url';
import { sumBy } from '../../src/base/lists.ts';
import { compileNative, smoke } from '../bench.ts';
import { isInstalled } from '../peers/programs.ts';
import { vwPython } from '../peers/python.ts';
import {
  canShapeLink,
  parseDone,
  runPinned,
  trainOverLink,
  trainPinned,
  warmFiles,
  type HostsOptions,
  type HostsRun,
} from '../scale-out/hosts.ts';

export type Files = { readonly train: string; readonly test: string };

export type Run = {
  readonly options: string;
  /** Seconds of training, with initialization. */
  readonly train: number;
  /** Processor seconds of the busiest host in training, over all its threads. Absent for peers. */
  readonly cpu?: number;
  /** Seconds of the whole command. */
  readonly wall: number;
  /** Test log loss. */
  readonly loss: number;
  /** Between rank 0 and the other hosts, in both directions. */
  readonly bytesSent: number;
};

export type Program = {
  readonly name: string;
  /** True if the hosts share cores, so that only their processor time can bound the speed-up. */
  readonly isBound?: boolean;
  /** True for programs that stay far from the target loss, so that one run is enough. */
  readonly once?: boolean;
  readonly run: (files: Files) => Promise<Run>;
};

// Without --partitions, rank 0 would train the small data of a smoke run alone.
const tunedOptions = `--rank 16 --passes 1 --lambda 0.2${smoke ? ' --partitions 8' : ''}`;
const fmOptions = process.env['PERPETUUM_BENCH_FM'] ?? tunedOptions;

const runPeer =
  (command: readonly string[], passes: number): Program['run'] =>
  async ({ train, test }) => {
    await warmFiles([train, test]);
    const startMs = performance.now();
    const output = await runPinned(0, [...command, train, test, `${passes}`]);
    const wall = (performance.now() - startMs) / 1000;
    const reported = parseDone<{ train: number; loss: number; wall?: number }>(output);
    return { options: `passes: ${passes}`, wall, bytesSent: 0, ...reported };
  };

type Trainer = (args: readonly string[], options: HostsOptions) => Promise<HostsRun>;

const onHosts =
  (hosts: number, setup: HostsOptions = {}): Trainer =>
  (args, options) =>
    trainPinned(hosts, args, { ...options, ...setup });

const runModel =
  (model: string, options: string, trainer: Trainer): Program['run'] =>
  async ({ train, test }) => {
    const args = [model, train, ...options.split(' ').filter(Boolean), '--test', test];
    const { wall, trainingCpu, done } = await trainer(args, { save: false });
    if (trainingCpu.includes(0)) throw new Error(`a host did not train: ${trainingCpu.join()} s`);
    return {
      options: options && `\`${options}\``,
      train: done.seconds.train,
      cpu: Math.max(...trainingCpu),
      wall,
      loss: done.metrics['logLoss']!,
      bytesSent: sumBy(done.links, (link) => link.bytesSent + link.bytesReceived),
    };
  };

function listCLoop(name: string, targetFlags?: readonly string[]): readonly Program[] {
  const { output, missing } = compileNative('fm', targetFlags);
  if (missing === undefined) return [{ name, run: runPeer([output], 1) }];
  console.log(`LEFT OUT: ${name} (${missing})\n`);
  return [];
}

function listVowpalWabbit(): readonly Program[] {
  const name = 'Vowpal Wabbit';
  const hint = 'PERPETUUM_BENCH_VW_PYTHON names a Python with bench/peers/environment-vw.yml';
  if (!isInstalled(name, [vwPython, '-c', 'import vowpalwabbit'], hint)) return [];
  const script = fileURLToPath(new URL('../../bench/parameter-server/vw.py', import.meta.url));
  return [{ name, once: true, run: runPeer([vwPython, script], 2) }];
}

const fm = (setup: string, trainer: Trainer): Program => ({
  name: `fm, ${setup}`,
  run: runModel('fm', fmOptions, trainer),
});

export const baseline = fm('1 thread', onHosts(1));

/** The programs that are compared with `baseline`. */
export const listPrograms = (): readonly Program[] => [
  ...listCLoop('C loop, 128-bit vectors'),
  fm('2 threads', onHosts(1, { threads: 2 })),
  fm('2 hosts', onHosts(2)),
  ...(canShapeLink() ? [fm('1 Gbit/s with TLS between hosts', trainOverLink)] : []),
  { ...fm('8 hosts, bound', onHosts(8)), isBound: true },
  ...listCLoop('C loop, native vectors', ['-march=native']),
  ...listVowpalWabbit(),
  { name: 'logistic', once: true, run: runModel('logistic', '', onHosts(1, { threads: 2 })) },
];
