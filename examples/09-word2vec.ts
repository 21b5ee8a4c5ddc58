// Word vectors by skip-gram with negative sampling (Mikolov et al. 2013): words that occur in similar contexts get
// similar vectors. A kernel (word2vec.kernel.ts) updates replicated tables in place, with AdaGrad.
//
//   min Σ_{word v, context word u} −log σ(v·u) − Σ_{k random words} log σ(−v·u_k)
//
// Reads one document per line. Prints the last pass's loss per pair, an objective of about 1.96:
//
//     perpetuum train build/examples/09-word2vec.js examples/data/sotu.tsv.gz
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { defineRows, SystemError, type ProgramModel } from 'perpetuum';

// The package has this kernel compiled. For your own, give a relative path such as './word2vec.kernel.wasm'.
const root = import.meta.resolve('perpetuum/package.json');
export const kernels = new URL('build/wasm/word2vec.kernel.wasm', root).href;

/** Longer lines are split into several rows. A kernel call takes the pairs of `blockWords` words. */
const [rowWords, blockWords] = [1000, 32];

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

/** Sorts by a hash of the position, so that SGD does not favour the end of the file. All hosts get the same order. */
const shuffle = <T>(rows: readonly T[]): T[] =>
  [...rows.keys()]
    .sort((i, j) => Math.imul(i, 0x9e3779b1) - Math.imul(j, 0x9e3779b1))
    .map((i) => rows[i]!);

/** Replaces words by their indices in the vocabulary, which is sorted by count and has no rare words. */
function encode(lines: readonly string[], minCount: number) {
  const entries = new Map<string, { word: string; count: number; index: number }>();
  const countWord = (word: string) => {
    const entry = entries.get(word) ?? { word, count: 0, index: -1 };
    if (entry.count++ === 0) entries.set(word, entry);
    return entry;
  };
  const texts = lines.map((line) => (line.toLowerCase().match(/\p{L}+/gu) ?? []).map(countWord));
  const frequent = [...entries.values()].filter(({ count }) => count >= minCount);
  if (frequent.length === 0)
    throw new SystemError('ERR_DATA', `no word occurs ${minCount} times: lower --min-count`);
  frequent.sort((a, b) => b.count - a.count).forEach((entry, index) => (entry.index = index));
  const rows: Int32Array[] = [];
  for (const text of texts) {
    const known = text.map(({ index }) => index).filter((index) => index >= 0);
    for (let i = 0; i < known.length; i += rowWords)
      rows.push(new Int32Array(known.slice(i, i + rowWords)));
  }
  const [words, counts] = [frequent.map(({ word }) => word), frequent.map(({ count }) => count)];
  return { rows: shuffle(rows), metadata: { words, counts } };
}

export const program = defineRows({
  name: 'word2vec',
  maxIter: 5,
  options: {
    size: { default: 64, type: 'integer', minimum: 4, help: 'vector length, a multiple of 4' },
    window: { default: 5, type: 'integer', minimum: 1, help: 'largest distance of a context word' },
    negative: { default: 3, type: 'integer', minimum: 1, maximum: 64, help: 'negatives per pair' },
    minCount: { default: 5, type: 'integer', minimum: 1, help: 'rarer words are dropped' },
    sample: { default: 1e-3, minimum: 0, help: 'more frequent words are subsampled; 0 keeps all' },
    rate: { default: 0.3, minimum: 0, help: 'learning rate' },
  },
  load(path) {
    const bytes = readFileSync(path);
    return (bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).toString().split('\n');
  },
  prepare: (lines, options) => encode(lines, options.minCount),
  // 32 clocks in a pass. Hosts exchange rows after each.
  batch: ({ data, partitions }) => Math.ceil(data.rows / partitions / 32),
  tables({ data, options: { size } }) {
    if (size % 4 !== 0)
      throw new SystemError('ERR_CONFIG', `--size must be a multiple of 4, got ${size}`);
    const { counts } = data.metadata;
    const shape = { rows: counts.length, columns: size + 1, accumulators: 1 };
    const table = { ...shape, access: 'replicated', uses: counts } as const;
    const uniform = [...Array<number>(size).fill(1 / size), 0];
    return [
      { name: 'words', ...table, initial: { uniform } },
      { name: 'contexts', ...table },
    ];
  },
  start(ctx) {
    const { counts } = ctx.data.metadata;
    // Negatives are drawn in proportion to count^0.75: a word has that share of the noise table.
    const weights = counts.map((count) => count ** 0.75);
    const noise = ctx.array('i32', 32 * counts.length);
    const scale = noise.length / sum(weights);
    let end = 0;
    weights.forEach((weight, word) =>
      noise.fill(word, Math.round(end), Math.round((end += scale * weight))),
    );
    const threshold = ctx.options.sample * sum(counts) || Infinity;
    return { noise, keep: counts.map((count) => Math.sqrt(threshold / count) + threshold / count) };
  },
  push(ctx) {
    const { size, window, negative, rate } = ctx.options;
    const { noise, keep } = ctx.state;
    const [drawPairs, trainPairs] = [ctx.userKernels['drawPairs']!, ctx.userKernels['trainPairs']!];
    const [text, gradient] = [ctx.array('i32', rowWords), ctx.array('f32', size).byteOffset];
    const words = ctx.array('u32', blockWords * 2 * window).byteOffset;
    const contexts = ctx.array('u32', blockWords * 2 * window * (1 + negative)).byteOffset;
    const lists = [text.byteOffset, noise.byteOffset, words, contexts];
    let [loss, rows] = [0, 0];
    for (const row of ctx.rows()) {
      let length = 0;
      for (const word of row) if (ctx.prng.uniform() < keep[word]!) text[length++] = word;
      for (let first = 0; first < length; first += blockWords) {
        const [last, seed] = [Math.min(length, first + blockWords), ctx.prng.uint32()];
        const pairs = drawPairs(
          length,
          first,
          last,
          window,
          negative,
          noise.length,
          seed,
          ...lists,
        );
        ctx.table('words').locate(words, pairs, words);
        ctx.table('contexts').locate(contexts, pairs * (1 + negative), contexts);
        loss += trainPairs(pairs, size, negative, rate, words, contexts, gradient);
        rows += pairs;
      }
      ctx.poll();
    }
    ctx.sum({ loss, rows });
  },
});

/** The vector of each word of a trained model. */
export function getVectors({ metadata, tables }: ProgramModel): Map<string, number[]> {
  const { words } = metadata as { words: string[] };
  return new Map(words.map((word, i) => [word, [...tables['words']![i]!].slice(0, -1)]));
}

/** The `count` words with the highest cosine similarity to `word`. */
export function findNeighbours(vectors: Map<string, number[]>, word: string, count = 5): string[] {
  const own = vectors.get(word);
  if (own === undefined) throw new SystemError('ERR_CONFIG', `"${word}" is not in the vocabulary`);
  const score = (other: number[]) => sum(other.map((x, d) => x * own[d]!)) / Math.hypot(...other);
  return [...vectors]
    .flatMap(([other, vector]) => (other === word ? [] : [{ other, score: score(vector) }]))
    .sort((a, b) => b.score - a.score)
    .slice(0, count)
    .map(({ other }) => other);
}
