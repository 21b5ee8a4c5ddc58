// The word2vec example against gensim, at equal settings, and on two hosts; Linux only. Every thread is pinned to a core.
// Each program has its own optimizer, with its default learning rate. Quality is the negative-sampling loss of the saved
// vectors on the same held-out pairs and negatives.
//
// The machine's speed drifts, so every turn begins with one thread of the example, and ratios are taken within turns.
//
//   PERPETUUM_BENCH_REPEATS   turns, default 5
//   PERPETUUM_BENCH_EPOCHS    epochs, default 5
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sumBy } from '../src/base/lists.ts';
import { digits, smoke, table } from './bench.ts';
import { computeHeldOutLoss, drawExamples, readCorpus, settings } from './word2vec/corpus.ts';
import type { Corpus } from './word2vec/corpus.ts';
import { listPrograms, type Program, type Run } from './word2vec/programs.ts';

const turnCount = smoke ? 1 : Number(process.env['PERPETUUM_BENCH_REPEATS'] ?? 5);

type Result = Omit<Run, 'vectors'> & { readonly loss: number };

/** The results of each program, by turn. */
async function measure(programs: readonly Program[], corpus: Corpus): Promise<Result[][]> {
  const examples = drawExamples(corpus);
  const results = programs.map((): Result[] => []);
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-word2vec-'));
  try {
    const text = join(folder, 'text.txt');
    writeFileSync(text, corpus.train.map((words) => `${words.join(' ')}\n`).join(''));
    for (let turn = 0; turn < turnCount; turn++) {
      for (const [i, { name, run }] of programs.entries()) {
        const { vectors, ...times } = await run(text, mkdtempSync(join(folder, 'run-')));
        const result = { ...times, loss: computeHeldOutLoss(examples, vectors) };
        results[i]!.push(result);
        process.stderr.write(`=> ${name}: ${JSON.stringify(result)}\n`);
      }
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return results;
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

function formatFigures(turns: readonly Result[], baseline: readonly Result[]): string[] {
  const medianOf = (figure: keyof Result) => median(turns.map((result) => result[figure]));
  const formatSpeedUp = (figure: keyof Result) => {
    const ratios = turns.map((result, turn) => baseline[turn]![figure] / result[figure]);
    const [least, most] = [Math.min(...ratios), Math.max(...ratios)];
    return digits(median(ratios)) + (least < most ? ` [${digits(least)}, ${digits(most)}]` : '');
  };
  return [
    ...(['train', 'cpu', 'wall'] as const).map((figure) => digits(medianOf(figure))),
    medianOf('loss').toFixed(4),
    digits(medianOf('bytesSent') / 1e6),
    formatSpeedUp('train'),
    formatSpeedUp('wall'),
  ];
}

if (process.platform === 'linux') {
  const [programs, corpus] = [listPrograms(), readCorpus()];
  const results = await measure(programs, corpus);
  const options = Object.entries(settings).map(([name, value]) => `--${name} ${value}`);
  console.log(
    `Settings: \`${options.join(' ')}\`. Training is reading the text, building the vocabulary, and all epochs.\n` +
      'The command also starts its runtime, and saves the vectors.\n' +
      `Figures are medians of ${turnCount} turns. A speed-up is the first row's time over the row's in the same turn, with its range in brackets.\n` +
      `Vectors of zeros have a loss of ${((1 + settings.negative) * Math.LN2).toFixed(4)}.\n`,
  );
  const times = ['training, s', "busiest host's CPU, s", 'command, s'];
  const speedUps = ['training speed-up', 'command speed-up'];
  table(
    `Skip-gram on ${digits(sumBy(corpus.train, ({ length }) => length))} tokens`,
    ['program', ...times, 'held-out loss', 'MB to and from rank 0', ...speedUps],
    programs.map(({ name }, i) => [name, ...formatFigures(results[i]!, results[0]!)]),
  );
} else {
  table('word2vec', ['LEFT OUT'], [['pinning hosts to cores needs Linux']]);
}
