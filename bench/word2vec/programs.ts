// The programs of word2vec.bench.ts. Each reads a text file, trains, and saves both matrices in a folder.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { load } from '../../src/apps/api/fitted/load.ts';
import { sumBy } from '../../src/base/lists.ts';
import { isInstalled } from '../peers/programs.ts';
import { gensimPython } from '../peers/python.ts';
import { parseDone, runPinned, trainPinned } from '../scale-out/hosts.ts';
import { settings, type Vectors } from './corpus.ts';

export type Run = {
  /** Seconds from opening the text to the end of the last epoch, with tokenizing and counting. */
  readonly train: number;
  /** Processor seconds of the busiest host in that time, over all its threads. */
  readonly cpu: number;
  /** Seconds of the whole command: also the start, and saving. */
  readonly wall: number;
  readonly bytesSent: number;
  readonly vectors: Vectors;
};

export type Program = {
  readonly name: string;
  readonly run: (text: string, folder: string) => Promise<Run>;
};

const findFile = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

const runExample =
  (hosts: number): Program['run'] =>
  async (text, folder) => {
    const [example, out] = [findFile('build/examples/09-word2vec.js'), join(folder, 'model')];
    const options = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, `${value}`]);
    const args = [example, text, ...options, '--out', out];
    const { wall, trainingCpu, done } = await trainPinned(hosts, args, { save: false });
    const { metadata, tables } = await load(out, example);
    const rows = (metadata as { words: string[] }).words.map(
      (word, i) =>
        [word, { word: tables['words']![i]!, context: tables['contexts']![i]! }] as const,
    );
    return {
      train: done.seconds.train,
      cpu: Math.max(...trainingCpu),
      wall,
      bytesSent: sumBy(done.links, (link) => link.bytesSent + link.bytesReceived),
      vectors: new Map(rows),
    };
  };

function readGensimVectors(folder: string): Vectors {
  const openMatrix = (name: string) => {
    const values = new Float32Array(new Uint8Array(readFileSync(join(folder, name))).buffer);
    return (row: number) => values.subarray(row * settings.size, (row + 1) * settings.size);
  };
  const [getWord, getContext] = [openMatrix('words.f32'), openMatrix('contexts.f32')];
  const words = JSON.parse(readFileSync(join(folder, 'words.json'), 'utf8')) as string[];
  return new Map(words.map((word, i) => [word, { word: getWord(i), context: getContext(i) }]));
}

const runGensim: Program['run'] = async (text, folder) => {
  const script = findFile('bench/word2vec/train_gensim.py');
  const startMs = performance.now();
  const output = await runPinned(0, [gensimPython, script, text, folder, JSON.stringify(settings)]);
  const wall = (performance.now() - startMs) / 1000;
  const { train, cpu } = parseDone<Pick<Run, 'train' | 'cpu'>>(output);
  return { train, cpu, wall, bytesSent: 0, vectors: readGensimVectors(folder) };
};

/** The first is the baseline. */
export function listPrograms(): readonly Program[] {
  const hint =
    'PERPETUUM_BENCH_GENSIM_PYTHON names a Python with bench/peers/environment-gensim.yml';
  const hasGensim = isInstalled('gensim', [gensimPython, '-c', 'import gensim'], hint);
  return [
    { name: 'example, 1 thread', run: runExample(1) },
    { name: 'example, 2 hosts', run: runExample(2) },
    ...(hasGensim ? [{ name: 'gensim, 1 thread', run: runGensim }] : []),
  ];
}
