// The memory layout of LDA. Documents are cut into G parts (the run's partitions), and words into G blocks with about
// the same number of tokens. A part stays where it was read; the blocks rotate:
//
//             words   block 0   block 1   block 2         stratum t: part a has block (a + t) mod G
//   documents part 0 │   t 0   │   t 1   │   t 2   │
//             part 1 │   t 2   │   t 0   │   t 1   │      no two parts have the same words at once,
//             part 2 │   t 1   │   t 2   │   t 0   │       so n_kw is always right; n_k is a copy
//
// A part is sampled in windows of its documents: windows.ts.
//
//   buffer `lines`     G × 32 bytes: a descriptor for the current window of each part on this host. It has the addresses
//                      of four arrays: each token's document (or its cell there), each token's topic (exact
//                      sampling), the starts by word, and the documents. Then come the document count, the token
//                      count, the bytes of topics and documents, and the bytes of all four arrays
//   buffer `windows`   G × W × 32 bytes: the descriptors of all windows
//   buffer `blocks`    the boundaries of the word blocks: assembly/lda/build.ts
//   the word-topic table is sharded over the hosts: words.ts
//   buffers `lentRows`, `lentLengths`, `lentEntries`    the table plus a warm-start model's counts: sampler.ts
//   n_k and its copies: ../shared/topic-totals.ts
import type { Setup } from '../../../engine/program/program.ts';
import type { StructView } from '../../../engine/memory/struct.ts';
import { SamplerPlan, padTopics } from '../../../engine/memory/bindings/lda/plan.ts';
import { f32, f64, i32, u32, viewRecord } from '../../core/solver/buffers.ts';
import type {
  WithBuffers,
  TypedContext,
  TypedPushContext,
} from '../../core/solver/typed-program.ts';
import type { WarmStartTopics } from '../shared/trained-topics.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { SystemError } from '../../../base/errors.ts';
import { topicTotalBuffers } from '../shared/topic-totals.ts';
import { wordFrequencyBuffers } from '../shared/word-counts.ts';

export type LdaOptions = {
  readonly nComponents: number;
  /** α of every topic at the start of training. */
  readonly alpha: number;
  readonly beta: number;
  readonly maxIter: number;
  /** Number of passes between two measurements of the log-likelihood. */
  readonly evaluateInterval: number;
  /** Number of passes between two updates of α and β; 0: they are constant. */
  readonly optimizeInterval: number;
  /** W, the number of windows. A pass samples them one after the other. */
  readonly windows: number;
  readonly sampler: SamplerName;
  /** Counts of a warm-start model, which guide the topics that the first pass draws. */
  readonly from?: WarmStartTopics;
};

/** Samplers of a token's topic: sampler.ts. */
export type SamplerName = 'exact' | 'mh';

export type LdaShape = {
  /** K, and K padded to whole blocks of the sampler's sums. */
  readonly nComponents: number;
  readonly padded: number;
  /** V, the number of words in the vocabulary. */
  readonly words: number;
  /** A document's entry packs a topic index into this many bits, and the topic's count into the others. */
  readonly bits: number;
  /** Upper bound of the tokens of a document. */
  readonly tokensMax: number;
};

/** The data as a corpus: programs of lda get no other data. */
export const asCorpus = (data: unknown): Corpus => data as Corpus;

/** Number of documents on this host, and of their tokens. */
export function countLocalSizes({ blocks }: Corpus) {
  const total = (name: 'documents' | 'tokens') =>
    blocks.reduce((sumFields, block) => sumFields + block[name], 0);
  return { documents: total('documents'), tokens: total('tokens') };
}

export function ldaShape({
  data,
  options,
}: Pick<Setup<LdaOptions>, 'options'> & { data: unknown }) {
  const { nComponents } = options;
  const bits = 32 - Math.clz32(nComponents);
  const shape: LdaShape = {
    nComponents,
    padded: padTopics(nComponents),
    words: asCorpus(data).words,
    bits,
    tokensMax: 2 ** (32 - bits),
  };
  return shape;
}

/** Indices of the i32 fields in a window descriptor. */
export const windowFields = {
  places: 0,
  topics: 1,
  starts: 2,
  documents: 3,
  count: 4,
  tokens: 5,
  mutableBytes: 6,
  bytes: 7,
} as const;
export const descriptorWords = 8;

/** Indices of a part's f64 sums: over its documents, and over the word block with the same index. */
export const sumFields = { documents: 0, documentEntries: 1, words: 2, wordEntries: 3 } as const;
export const sumCells = 4;

/** f64 results that outlive the run. */
export const resultFields = { likelihood: 0, beta: 1, alphaSum: 2, drift: 3, sampled: 4 } as const;

export type LdaState = {
  readonly shape: LdaShape;
  /** The sampler's plan in this thread's scratch. */
  readonly plan: StructView<typeof SamplerPlan>;
  /** This worker's V × i32 buffer: word frequencies, later reused as write cursors while it builds a part. */
  readonly perWord: number;
  readonly perTopic: Int32Array;
  /** Memory for a block of documents that is read from a file. */
  readonly staging: number;
  /** File offsets of the windows' images; empty until the first image is moved. */
  readonly images: number[];
};

export function ldaBuffers(setup: Setup<LdaOptions>) {
  const { partitions: grid } = setup;
  const { words, tokens } = asCorpus(setup.data);
  const { nComponents, padded } = ldaShape(setup);
  const { windows, from } = setup.options;
  const local = countLocalSizes(asCorpus(setup.data));
  return {
    ...wordFrequencyBuffers(setup),
    // Descriptors are unsigned, since addresses may be above 2 GiB.
    lines: u32(grid * descriptorWords),
    windows: u32(grid * windows * descriptorWords),
    blockTokens: i32(grid * grid),
    blocks: i32(2 * (grid + 1)),
    lentRows: i32(from ? words : 0),
    lentLengths: i32(from ? words : 0),
    // An upper bound, as a word has no more topics than tokens. The exact total is known only after counting.
    lentEntries: i32(from ? 2 * (Math.min(tokens, words * nComponents) + from.entries) : 0),
    ...topicTotalBuffers(grid, nComponents),
    alpha: f64(padded),
    alpha32: f32(padded),
    sums: f64(grid * sumCells),
    slopes: f64(grid * (nComponents + 2)),
    results: f64(8),
    docStarts: i32(local.documents + 1),
    docTopics: i32(local.tokens),
    docCounts: i32(local.tokens),
  };
}

export type LdaBuffers = ReturnType<typeof ldaBuffers>;
export type LdaContext = TypedPushContext<LdaOptions, LdaState, LdaBuffers>;
/** What workers and the scheduler both have. */
export type LdaBaseContext = TypedContext<LdaOptions, LdaBuffers>;
/** One of the buffers, some of which medlda has too. */
type With<Name extends keyof LdaBuffers> = WithBuffers<Pick<LdaBuffers, Name>>;

/** The descriptor of a part's current window. */
export const currentWindow = ({ buffers }: With<'lines'>, part: number): Uint32Array =>
  viewRecord(buffers.lines, part, descriptorWords);

export const windowDescriptors =
  ({ buffers, options }: LdaBaseContext, part: number) =>
  (window: number) =>
    viewRecord(buffers.windows, part * options.windows + window, descriptorWords);

export const viewPartSums = ({ buffers }: With<'sums'>, part: number) =>
  viewRecord(buffers.sums, part, sumCells);

/** Adds up entry `cell` of `sums` over parts 0 … `part` − 1, in that order. */
export function sumOverParts({ buffers }: With<'sums'>, part: number, cell: number): number {
  let total = 0;
  for (let p = 0; p < part; p++) total += buffers.sums[p * sumCells + cell]!;
  return total;
}

/** First word of block `block`; for block G, the number of words. */
export const blockStart = ({ buffers }: With<'blocks'>, block: number): number =>
  buffers.blocks[block]!;

/** Number of entries reserved for the words of all blocks before `block`. */
export const entriesBefore = (ctx: LdaBaseContext, block: number): number =>
  blockStart(ctx, ctx.partitions + 1 + block);

/** The ERR_LIMIT error for a document so long that a topic's count could overflow its bit field. */
export function documentTooLongError({ nComponents, tokensMax }: LdaShape): SystemError {
  const rule = `with ${nComponents} topics, a document must have fewer than ${tokensMax} tokens`;
  return new SystemError('ERR_LIMIT', `${rule}: split longer documents, or use fewer topics`);
}
