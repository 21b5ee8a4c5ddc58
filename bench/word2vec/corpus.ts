// The text and the settings of word2vec.bench.ts, and the held-out loss by which it compares word vectors.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { sumBy } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { smoke } from '../bench.ts';

/** By the names of the example's options. These are gensim's defaults. */
export const settings = {
  size: 100,
  window: 5,
  negative: 5,
  'min-count': 5,
  sample: 1e-3,
  'max-iter': smoke ? 1 : Number(process.env['PERPETUUM_BENCH_EPOCHS'] ?? 5),
} as const;

type Texts = readonly (readonly string[])[];
export type Corpus = Readonly<Record<'train' | 'heldOut', Texts>>;

/** Each word's vector as an input, and as a context. Numbers after the first `settings.size` are ignored. */
export type Vectors = ReadonlyMap<string, Readonly<Record<'word' | 'context', ArrayLike<number>>>>;

/**
 * The State of the Union addresses in lower case, so that both programs find the same words. Every tenth text is held out.
 * The others are shuffled, because gensim trains in the order of the file.
 */
export function readCorpus(): Corpus {
  const file = readFileSync(new URL('../../examples/data/sotu.tsv.gz', import.meta.url));
  const lines = gunzipSync(file).toString().toLowerCase().trimEnd().split('\n');
  const texts = lines
    .slice(1, smoke ? 200 : undefined)
    .map((line) => line.split('\t')[3]!.match(/[a-z]+/g) ?? []);
  const prng = createPrng(2);
  const keys = new Map(texts.map((text) => [text, prng.uniform()]));
  return {
    train: texts.filter((_, i) => i % 10 > 0).sort((a, b) => keys.get(a)! - keys.get(b)!),
    heldOut: texts.filter((_, i) => i % 10 === 0),
  };
}

/** Held-out examples: a word, its context and the negatives. They are drawn as in training, with a fixed seed. */
export function drawExamples({ train, heldOut }: Corpus): Texts {
  const prng = createPrng(1);
  const counts = new Map<string, number>();
  for (const word of train.flat()) counts.set(word, (counts.get(word) ?? 0) + 1);
  for (const [word, count] of counts) if (count < settings['min-count']) counts.delete(word);
  const noise = [...counts].flatMap(([word, n]) =>
    Array<string>(Math.round(4 * n ** 0.75)).fill(word),
  );
  const drawNegatives = () =>
    Array.from({ length: settings.negative }, () => noise[prng.below(noise.length)]!);
  const threshold = settings.sample * sumBy([...counts.values()], Number);
  const isKept = (word: string) => {
    const ratio = threshold / (counts.get(word) ?? Infinity);
    return prng.uniform() < Math.sqrt(ratio) + ratio;
  };
  return heldOut.flatMap((all) => {
    const text = all.filter(isKept);
    return text.flatMap((context, i) => {
      const width = 1 + prng.below(settings.window);
      const near = [...text.slice(Math.max(0, i - width), i), ...text.slice(i + 1, i + 1 + width)];
      return near.map((word) => [word, context, ...drawNegatives()]);
    });
  });
}

/** The mean of −log σ(v·u) − Σ log σ(−v·u_k). */
export function computeHeldOutLoss(examples: Texts, vectors: Vectors): number {
  let loss = 0;
  for (const [word, ...contexts] of examples) {
    const v = vectors.get(word!)!.word;
    contexts.forEach((context, k) => {
      const u = vectors.get(context)!.context;
      let score = 0;
      for (let d = 0; d < settings.size; d++) score += v[d]! * u[d]!;
      loss += Math.log1p(Math.exp(k === 0 ? -score : score));
    });
  }
  return loss / examples.length;
}
