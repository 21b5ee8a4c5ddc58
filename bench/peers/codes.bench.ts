// Principal components, non-negative factors and dictionaries against scikit-learn, interleaved: images, and patches
// of 8 × 8 pixels. Each result stands beside its time; dictionaries are compared with codes by the exact lasso.
//
// PERPETUUM_BENCH_IMAGES and PERPETUUM_BENCH_LABELS name idx files, compressed by gzip;
// PERPETUUM_BENCH_ROWS has words of those that are measured.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { digits, parameter, smoke, table } from '../bench.ts';
import { createPrng } from '../../src/base/prng.ts';
import { work } from './data.ts';
import { cli, imageFiles, run, scripts } from './images.ts';
import { isInstalled } from './programs.ts';
import { python, pythonHint } from './python.ts';

const [rank, atoms, patches] = [
  parameter('rank', 3, 32),
  parameter('atoms', 5, 100),
  parameter('patches', 100, 50_000),
];
const side = parameter('side', 4, 8);

/** Patches out of the images, a .npy file of f32: none of them is empty. */
function cutPatches(images: string): string {
  const bytes = gunzipSync(readFileSync(images));
  const [count, height, width] = [4, 8, 12].map((at) => bytes.readUInt32BE(at)) as [
    number,
    number,
    number,
  ];
  const prng = createPrng(1);
  const values = new Float32Array(patches * side * side);
  for (let patch = 0; patch < patches;) {
    const [top, left] = [prng.below(height - side + 1), prng.below(width - side + 1)];
    const from = 16 + (prng.below(count) * height + top) * width + left;
    let sum = 0;
    for (let i = 0; i < side * side; i++) {
      const pixel = bytes[from + Math.floor(i / side) * width + (i % side)]!;
      values[patch * side * side + i] = pixel / 255;
      sum += pixel;
    }
    if (sum > 0) patch += 1;
  }
  const shape = `(${patches}, ${side * side})`;
  const head = `{'descr': '<f4', 'fortran_order': False, 'shape': ${shape}, }`;
  const text = `${head.padEnd(117)}\n`;
  const start = Buffer.from([0x93, ...Buffer.from('NUMPY'), 1, 0, text.length, 0]);
  const file = join(work, 'patches.npy');
  writeFileSync(file, Buffer.concat([start, Buffer.from(text), Buffer.from(values.buffer)]));
  return file;
}

type Done = {
  readonly seconds: { readonly train: number };
  readonly objective: number;
  readonly metrics: Readonly<Record<string, number>>;
};

/** The result of a training by Perpetuum. */
function trained(args: readonly (string | number)[], threads: number): Done {
  const how = ['--threads', threads, '--json', '--quiet'];
  const output = run(process.execPath, [cli, 'train', ...args, ...how].map(String), threads);
  return JSON.parse(output.split('\n').find((text) => text.includes('"event":"done"'))!) as Done;
}

type Result = { readonly train: number; readonly reached: number };
const rows: string[][] = [];

const only = process.env['PERPETUUM_BENCH_ROWS']?.split(',');

function compare(name: string, what: string, ours: (threads: number) => Result, job: object): void {
  if (only?.some((word) => name.includes(word)) === false) return;
  for (const threads of smoke ? [2] : [1, 2]) {
    const own = ours(threads);
    const args = [`${scripts}codes.py`, JSON.stringify(job)];
    const asked = isInstalled('scikit-learn', [python, '-c', 'import sklearn'], pythonHint);
    const peer = asked ? (JSON.parse(run(python, args, threads)) as Result) : undefined;
    for (const [program, result] of [
      ['perpetuum', own],
      ['scikit-learn', peer],
    ] as const) {
      if (result === undefined) continue;
      const { train, reached } = result;
      rows.push([name, program, String(threads), digits(train), `${what} ${reached.toFixed(5)}`]);
    }
  }
}

const files = imageFiles();
if (files !== undefined) {
  const [images] = files;
  const pca = (threads: number) => {
    const done = trained(['pca', ...files, '--components', rank], threads);
    return { train: done.seconds.train, reached: done.metrics['explained']! };
  };
  compare(`pca, ${rank} components`, 'explained', pca, { kind: 'pca', images, rank });
  const nmf = (threads: number) => {
    const how = ['--rank', rank, '--passes', parameter('passes', 3, 30), '--tolerance', 0];
    const done = trained(['nmf', ...files, ...how], threads);
    return { train: done.seconds.train, reached: done.metrics['error']! };
  };
  compare(`nmf, rank ${rank}`, 'error', nmf, { kind: 'nmf', images, rank, passes: 30 });
  const data = cutPatches(images);
  const coding = (threads: number) => {
    const how = ['--atoms', atoms, '--lambda', 0.1, '--batch-size', parameter('batch', 50, 1000)];
    const passes = ['--passes', parameter('epochs', 2, 10), '--tolerance', 0];
    const done = trained(['sparse-coding', data, ...how, ...passes], threads);
    return { train: done.seconds.train, reached: done.objective / patches };
  };
  const job = { kind: 'sparse-coding', data, atoms, lambda: 0.1, passes: 10 };
  compare(`sparse coding, ${atoms} atoms`, 'objective', coding, job);
  table('Rows as a few numbers', ['', '', 'threads', 'training, s', 'reached'], rows);
}
