// The programs that the benchmark compares. Each reads the training set, trains, and scores the test set; none saves a model.
import { fileURLToPath } from 'node:url';
import { sumBy } from '../../src/base/lists.ts';
import { compileNative } from '../bench.ts';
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
import { trainWithStalls } from './stalls.ts';

export type Files = { readonly train: string; readonly test: string };

export type Run = {
  readonly options: string;
  /** Seconds of training, with initialization. */
  readonly train: number;
  /** Seconds of the whole command. */
  readonly wall: number;
  /** Test log loss. */
  readonly loss: number;
  /** In both directions. */
  readonly bytesSent: number;
};

export type Program = {
  readonly name: string;
  /** Name of the program that this one's speed-up is relative to. */
  readonly baseline?: string;
  /** True for programs that stay far from the target loss, so that one run is enough. */
  readonly once?: boolean;
  readonly run: (files: Files) => Promise<Run>;
};

const override = process.env['PERPETUUM_BENCH_FM'];
const fmOptions = override ?? '--rank 16 --passes 1 --lambda 0.2';
/** The same batches under both consistency models, small enough for `bsp` to reach the target loss in one pass. */
const consistencyOptions = override ?? `${fmOptions} --partitions 2 --batch-size 4096`;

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
    const { wall, done } = await trainer(args, { save: false });
    return {
      options: options && `\`${options}\``,
      train: done.seconds.train,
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

export function listSpeedPrograms(): readonly Program[] {
  const fm = (setup: string, trainer: Trainer) => ({
    name: `fm, ${setup}`,
    run: runModel('fm', fmOptions, trainer),
  });
  const oneThread = fm('1 thread', onHosts(1));
  const others = [
    fm('2 threads', onHosts(1, { threads: 2 })),
    fm('2 hosts', onHosts(2)),
    ...(canShapeLink() ? [fm('1 Gbit/s between hosts', trainOverLink)] : []),
    ...listCLoop('C loop, 128-bit vectors'),
    ...listCLoop('C loop, native vectors', ['-march=native']),
    ...listVowpalWabbit(),
    { name: 'logistic', once: true, run: runModel('logistic', '', onHosts(1, { threads: 2 })) },
  ];
  return [oneThread, ...others.map((program) => ({ ...program, baseline: oneThread.name }))];
}

export function listConsistencyPrograms(): readonly Program[] {
  const trainers = { '2 ms of delay': onHosts(2, { delayMs: 2 }), stalls: trainWithStalls };
  return Object.entries(trainers).flatMap(([fault, trainer]) => {
    const [bsp, essp] = Object.entries({ bsp: 0, essp: 6 }).map(([consistency, staleness]) => ({
      name: `${fault}, ${consistency}`,
      run: runModel(
        'fm',
        `${consistencyOptions} --consistency ${consistency} --staleness ${staleness}`,
        trainer,
      ),
    }));
    const defaults = { name: `${fault}, default essp`, run: runModel('fm', fmOptions, trainer) };
    return [bsp!, ...[essp!, defaults].map((program) => ({ ...program, baseline: bsp!.name }))];
  });
}
