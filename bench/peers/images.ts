// Images and their labels, for benchmarks: the idx files that PERPETUUM_BENCH_IMAGES and PERPETUUM_BENCH_LABELS name,
// compressed by gzip; in a smoke run images of noise.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { createPrng } from '../../src/base/prng.ts';
import { smoke } from '../bench.ts';
import { work } from './data.ts';

const { PERPETUUM_BENCH_IMAGES: images, PERPETUUM_BENCH_LABELS: labels } = process.env;

function generateImages(): readonly [string, string] {
  const prng = createPrng(1);
  const head = (...sizes: number[]) => {
    const bytes = Buffer.alloc(4 + 4 * sizes.length);
    bytes[2] = 8;
    bytes[3] = sizes.length;
    sizes.forEach((size, i) => bytes.writeUInt32BE(size, 4 + 4 * i));
    return bytes;
  };
  const noise = (count: number) => Buffer.from(Array.from({ length: count }, () => prng.below(9)));
  const files = [join(work, 'images.gz'), join(work, 'labels.gz')] as const;
  writeFileSync(files[0], gzipSync(Buffer.concat([head(60, 5, 5), noise(1500)])));
  writeFileSync(files[1], gzipSync(Buffer.concat([head(60), noise(60)])));
  return files;
}

/** Undefined: none are named. */
export function imageFiles(): readonly [string, string] | undefined {
  if (smoke) return generateImages();
  if (images !== undefined && labels !== undefined) return [images, labels];
  console.log('LEFT OUT: PERPETUUM_BENCH_IMAGES and _LABELS name no images\n');
  return undefined;
}

export const cli = fileURLToPath(new URL('./cli.js', import.meta.url));
export const scripts = fileURLToPath(new URL('../../bench/peers/scripts/', import.meta.url));

/** Output of a program that may use `threads` threads. */
export function run(command: string, args: readonly string[], threads: number): string {
  const env = {
    ...process.env,
    OMP_NUM_THREADS: String(threads),
    OPENBLAS_NUM_THREADS: String(threads),
  };
  const done = spawnSync(command, args, { encoding: 'utf8', env });
  if (done.status !== 0) throw new Error(`${command} ${args.join(' ')}: ${done.stderr}`);
  return done.stdout;
}
