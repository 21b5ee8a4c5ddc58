// LDA in tests: corpora in memory as a loader would place them, and parts of documents in a lab,
// ready for a sampler.
import type { Corpus, CorpusBlock } from '../../src/engine/dataset/dataset.ts';
import type { Arena } from '../../src/engine/memory/arena.ts';
import {
  guideBytes,
  MAX_VISIT_TOKENS,
  padTopics,
  SamplerPlan,
  sumsBytes,
  topsBytes,
} from '../../src/engine/memory/bindings/lda/plan.ts';
import type { FieldValues } from '../../src/engine/memory/struct.ts';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { splitRange } from '../../src/base/ranges.ts';
import type { Documents, Priors } from '../oracle/lda.ts';
import type { Lab } from './lab.ts';
import { packStruct } from './structs.ts';

/** A bag of words: { starts, words, counts } of documents. */
export function toBags(documents: Documents) {
  const bags = documents.map((tokens) => {
    const counts = new Map<number, number>();
    for (const word of tokens) counts.set(word, (counts.get(word) ?? 0) + 1);
    return [...counts].sort(([a], [b]) => a - b);
  });
  const starts = bags.reduce((all, bag) => [...all, all.at(-1) + bag.length], [0]);
  return {
    starts: Int32Array.from(starts),
    words: Int32Array.from(bags.flat(), ([word]) => word),
    counts: Int32Array.from(bags.flat(), ([, count]) => count),
  };
}

/** Documents as a file of libsvm lines: labels, and words from 1. */
export function formatLibsvm(documents: Documents, labels?: readonly number[]): string {
  const lines = documents.map((tokens, d) => {
    const { words, counts } = toBags([tokens]);
    const entries = [...words].map((word, i) => `${word + 1}:${counts[i]}`);
    return `${[labels?.[d] ?? 0, ...entries].join(' ')}\n`;
  });
  return lines.join('');
}

/** Documents in blocks of `blockDocuments`. */
export function placeCorpus(
  arena: Arena,
  documents: Documents,
  { words, blockDocuments = 50 }: { readonly words: number; readonly blockDocuments?: number },
): Corpus {
  const put = (values: Int32Array) => {
    const at = arena.allocate(values.byteLength + 64);
    arena.i32.set(values, at / 4);
    return at;
  };
  const blocks: CorpusBlock[] = [];
  for (let first = 0; first < documents.length; first += blockDocuments) {
    const own = documents.slice(first, first + blockDocuments);
    const { starts, words: index, counts } = toBags(own);
    blocks.push({
      documents: own.length,
      tokens: own.flat().length,
      nonzeros: index.length,
      rowStart: put(starts),
      index: put(index),
      count: put(counts),
      target: put(new Int32Array(own.length).fill(-1)),
    });
  }
  const nonzeros = blocks.reduce((sum, block) => sum + block.nonzeros, 0);
  const size = { documents: documents.length, tokens: documents.flat().length, nonzeros };
  const named = { vocabulary: [], names: [], classes: [] };
  return { kind: 'corpus', first: 0, base: 0, words, ...size, ...named, blocks };
}

/** Documents of `length` tokens from topics with words of their own, a little mixed. */
export function plantTopics(
  prng: Prng,
  sizes: { readonly topics: number; readonly documents: number; readonly length: number },
): { readonly documents: Documents; readonly words: number; readonly wordsOfTopic: number } {
  const wordsOfTopic = 6;
  const documents = Array.from({ length: sizes.documents }, () => {
    const own = [prng.below(sizes.topics), prng.below(sizes.topics)];
    return Array.from({ length: 1 + prng.below(2 * sizes.length) }, () => {
      const topic = prng.uniform() < 0.05 ? prng.below(sizes.topics) : own[prng.below(2)]!;
      return topic * wordsOfTopic + prng.below(wordsOfTopic);
    });
  });
  return { documents, words: sizes.topics * wordsOfTopic, wordsOfTopic };
}

export const samplers = ['exact', 'mh'] as const;
type SamplerName = (typeof samplers)[number];

/** Everything of parts of documents that a sampler reads and writes. */
export type Chain = ReturnType<typeof createChain>;

/** One part of the documents: its tokens sorted by word. */
function createPart(
  lab: Lab,
  documents: Documents,
  sizes: { readonly words: number; readonly topics: number; readonly sampler: SamplerName },
) {
  const { kernels } = lab;
  const { words, topics, sampler } = sizes;
  const mh = sampler === 'mh';
  const bags = toBags(documents);
  const [rowStart, index, count] = [bags.starts, bags.words, bags.counts].map((values) =>
    lab.input(values),
  ) as [number, number, number];
  const size = documents.flat().length;
  const cursors = lab.output(new Int32Array(words));
  kernels.lda_count(0, documents.length, rowStart, index, count, cursors);
  const starts = lab.output((words + 1) * 8);
  const listed = kernels.lda_list(words, cursors, starts);
  const bytesOf = mh ? kernels.lda_mh_bytes : kernels.lda_document_bytes;
  const bytes = bytesOf(0, documents.length, topics, 2 ** 20, rowStart, count);
  const [at, places, z] = [bytes, size * 4, mh ? 0 : size * 4].map((n) => lab.output(n));
  const range = [0, documents.length, topics, 0, rowStart, index, count, cursors] as const;
  const end = mh
    ? kernels.lda_mh_place(...range, at!, places!)
    : kernels.lda_place(...range, at!, places!, z!);
  return { documents: at!, places: places!, z: z!, starts, listed, bytes, end, size };
}

/** The plan of a sampler. `data`: the addresses of a part's tokens, and of the tables. */
function createPlan(
  lab: Lab,
  sampler: SamplerName,
  { words, beta, alpha: { length: topics } }: Priors,
  data: FieldValues<typeof SamplerPlan>,
): number {
  const zeros = (n: number) => lab.output(new Int32Array(n));
  const fields = {
    ...data,
    k: topics,
    bits: 32 - Math.clz32(topics),
    q: zeros(padTopics(topics)),
    counts: zeros(topics),
    marks: zeros((topics >> 2) + 1),
    listed: zeros(Math.max(topics, sampler === 'mh' ? MAX_VISIT_TOKENS : 0)),
    sums: zeros(sumsBytes(topics) / 4),
    tops: zeros(topsBytes(topics) / 4),
    running: zeros(topics + 4),
    beta,
    vBeta: words * beta,
  };
  // The exact sampler writes nothing there.
  if (sampler === 'exact') return lab.input(packStruct(SamplerPlan, fields));
  const tables = {
    tokenTopics: zeros(MAX_VISIT_TOKENS),
    ends: zeros(topics),
    tableTopics: zeros(topics),
    guide: zeros(guideBytes(topics) / 4),
    alphaEnds: zeros(2 * topics),
    alphaGuide: zeros(topics),
  };
  return lab.output(packStruct(SamplerPlan, { ...fields, ...tables, steps: 2 }));
}

export function createChain(
  lab: Lab,
  documents: Documents,
  priors: Priors,
  { sampler = 'exact', parts = 1 }: { sampler?: SamplerName; parts?: number } = {},
) {
  const { kernels } = lab;
  const { words, alpha } = priors;
  const topics = alpha.length;
  const bits = 32 - Math.clz32(topics);
  const padded = padTopics(topics);
  const zeros = (n: number) => lab.output(new Int32Array(n));
  const counts = zeros(words);
  const bags = toBags(documents);
  const [rowStart, index, count] = [bags.starts, bags.words, bags.counts].map((values) =>
    lab.input(values),
  ) as [number, number, number];
  kernels.lda_count(0, documents.length, rowStart, index, count, counts);
  const [rows, lengths] = [words + 1, words].map((n) => lab.output(n * 4));
  const table = kernels.lda_rows(words, topics, counts, rows!, lengths!);
  const entries = lab.output(table * 8);
  const totals = zeros(topics);
  const alpha32 = lab.input(Float32Array.from({ length: padded }, (_, k) => alpha[k] ?? 0));
  const alpha64 = lab.input(Float64Array.from(alpha));
  const all = Array.from({ length: parts }, (_, part) => {
    const { first, last } = splitRange(documents.length, parts, part);
    const own = documents.slice(first, last);
    const { rowOf, of } = indexTokens(own, words);
    const placed = createPart(lab, own, { words, topics, sampler });
    const tokens = {
      places: placed.places,
      topics: placed.z,
      starts: placed.starts,
      documents: placed.documents,
    };
    const shared = { rows: rows!, lengths: lengths!, entries, alpha: alpha32, totals };
    const plan = createPlan(lab, sampler, priors, { ...tokens, ...shared });
    return { ...placed, plan, own, token: (d: number, i: number) => of(rowOf(d, i)) };
  });
  const mask = (1 << bits) - 1;
  let pass = 0;
  return {
    topics,
    bits,
    rows: rows!,
    lengths: lengths!,
    entries,
    counts,
    totals,
    alpha64,
    table,
    parts: all,
    ...all[0]!,
    size: documents.flat().length,
    /** One pass over all tokens of some parts: how many changed; −1 is a lost count. */
    sample(seed: number, first = 0, last = words, own = all): number {
      const [begin, sample] =
        sampler === 'mh'
          ? [kernels.lda_mh_begin, kernels.lda_mh_sample]
          : [kernels.lda_begin, kernels.lda_sample];
      const changed = own.map(({ plan, starts, listed }) => {
        begin(plan);
        const prng = createPrng(seed, pass++);
        const occurring = lab.i32(starts, 2 * listed).filter((_, i) => i % 2 === 0);
        const [from, to] = [first, last].map((end) => occurring.filter((w) => w < end).length);
        return sample(from!, to!, prng.uint32(), prng.uint32(), plan);
      });
      return Math.min(...changed) < 0 ? -1 : changed.reduce((sum, n) => sum + n, 0);
    },
    /** Topics of the tokens, document by document. */
    topicsNow(): number[][] {
      return all.flatMap(({ own, token, z, places, documents: at, size, bytes }) => {
        const [flat, memory] = [
          lab.i32(sampler === 'mh' ? places : z, size),
          lab.i32(at, bytes / 4),
        ];
        const readTopic = (place: number) => (sampler === 'mh' ? memory[place / 4]! & mask : place);
        return own.map((tokens, d) => tokens.map((_, i) => readTopic(flat[token(d, i)]!)));
      });
    },
  };
}

/** Index of token i of document d among all tokens sorted by word, then document. */
function indexTokens(documents: Documents, words: number) {
  const sorted: (readonly [number, number])[] = [];
  for (let w = 0; w < words; w++) {
    documents.forEach((tokens, d) => {
      tokens.forEach((word, i) => word === w && sorted.push([d, i]));
    });
  }
  const places = new Map(sorted.map(([d, i], place) => [`${d} ${i}`, place]));
  return {
    rowOf: (d: number, i: number) => `${d} ${i}`,
    of: (key: string) => places.get(key) ?? -1,
  };
}
