// Real vectors without Python: the images of MNIST, and LSA vectors of the descriptions of Debian's packages.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, shuffle } from '../../src/base/prng.ts';
import { work } from '../peers/data.ts';
import type { Library } from '../quality/library.ts';
import { toRows } from './data.ts';

const lsaColumns = 384;

function readImages(folder: string): Float32Array[] {
  return ['train', 't10k'].flatMap((part) => {
    const bytes = gunzipSync(readFileSync(join(folder, `${part}-images-idx3-ubyte.gz`))).subarray(
      16,
    );
    const data = new Float32Array(bytes).map((value) => value / 255);
    return toRows({ data, shape: [data.length / 784, 784] });
  });
}

async function computeLsa(library: Library, folder: string): Promise<Float32Array> {
  const [rowStart, index, value] = [[0], [] as number[], [] as number[]];
  for (const part of ['train', 'test']) {
    const text = gunzipSync(readFileSync(join(folder, `sections.${part}.svm.gz`))).toString();
    for (const line of text.trim().split('\n')) {
      for (const [, column, number] of line.matchAll(/(\d+):(\S+)/g)) {
        index.push(Number(column));
        value.push(Number(number));
      }
      rowStart.push(index.length);
    }
  }
  const X = { rowStart, index, value, columns: index.reduce((a, b) => Math.max(a, b)) + 1 };
  const model = await new library.TruncatedSVD({ nComponents: lsaColumns, maxIter: 3 }).fit(X);
  const data = new Float32Array((rowStart.length - 1) * lsaColumns);
  (await model.transform(X)).forEach((row, i) => data.set(row, i * lsaColumns));
  return data;
}

async function readTexts(library: Library, folder: string): Promise<Float32Array[]> {
  const path = join(work, 'debian-lsa.f32');
  if (!existsSync(path)) writeFileSync(path, await computeLsa(library, folder));
  const data = new Float32Array(readFileSync(path).buffer);
  return toRows({ data, shape: [data.length / lsaColumns, lsaColumns] });
}

/** In random order. Undefined if the folder `name` is not among the benchmarks' data. */
export async function loadEmbeddings(library: Library, name: string) {
  const folder = join(process.env['PERPETUUM_BENCH_DATA'] ?? '', name);
  if (!existsSync(folder))
    return void console.log(`LEFT OUT: ${name} is not in PERPETUUM_BENCH_DATA\n`);
  const rows = name === 'debian' ? await readTexts(library, folder) : readImages(folder);
  const metric: 'cosine' | 'euclidean' = name === 'debian' ? 'cosine' : 'euclidean';
  return { name, metric, rows: shuffle(createPrng(1), upTo(rows.length)).map((i) => rows[i]!) };
}
