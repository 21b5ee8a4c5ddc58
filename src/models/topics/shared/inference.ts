// Inference on a corpus with trained topics: held-out scores, the documents' topic mixtures, and word co-occurrence
// counts. The program runs for one clock, data-parallel over the corpus' blocks, and has no tables. Random draws
// depend only on the seed and the document's number, and sums are taken document by document and partition by
// partition, so results do not depend on the number of threads.
import { assert } from '../../../base/assert.ts';
import { createPrng } from '../../../base/prng.ts';
import { rangeOf } from '../../../base/ranges.ts';
import type { Corpus, CorpusBlock } from '../../../engine/dataset/dataset.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
} from '../../../engine/program/program.ts';
import { sumsBytes } from '../../core/run.ts';
import { openSampler, type Sampler } from './sampler.ts';
import type { Sweeps } from './unseen.ts';
import { call } from '../../core/parallel/call.ts';

type Documents = {
  /** Byte offset of the model's plan: see PlacedTopics. */
  readonly plan: number;
  readonly topics: number;
  readonly words: number;
  /** Length of this host's longest document, in tokens. */
  readonly longest: number;
  readonly sweeps: Sweeps;
};

/** Byte offsets of the arrays that topics_cooccur describes. */
type Pairs = {
  readonly topics: number;
  readonly words: number;
  readonly top: number;
  readonly starts: number;
  readonly places: number;
  readonly counts: number;
};

export type TopicsWork =
  /** Writes the sums {Σ ln p, tokens} of each partition to `sums`. */
  | ({ readonly kind: 'completion' } & Documents)
  | ({ readonly kind: 'left-to-right'; readonly particles: number } & Documents)
  /** Writes up to `room` (topic, share) pairs per document to `mixtures`, and their number to `found`. */
  | ({ readonly kind: 'mixtures'; readonly threshold: number; readonly room: number } & Documents)
  | ({ readonly kind: 'cooccurrence' } & Pairs);

export const corpusOf = (data: { readonly kind: string }): Corpus => {
  assert(data.kind === 'corpus', 'topics read documents');
  return data as Corpus;
};

type State = {
  readonly sampler: Sampler | undefined;
  /** Byte offsets of masks and of the list of touched topics. */
  readonly masks: number;
  readonly touched: number;
};
type Push = PushContext<TopicsWork, State>;

/** Yields each document's index in the block, and its bag of words. */
function* documentsOf(ctx: Push, block: CorpusBlock) {
  const { i32 } = ctx.arena;
  for (let d = 0; d < block.documents; d++) {
    ctx.poll();
    const [first = 0, last = 0] = i32.subarray(block.rowStart / 4 + d, block.rowStart / 4 + d + 2);
    const at = (array: number) => array + first * 4;
    yield { d, bag: { nonzeros: last - first, index: at(block.index), count: at(block.count) } };
  }
}

function pairs(ctx: Push, block: CorpusBlock, work: TopicsWork & { kind: 'cooccurrence' }): void {
  const { masks, touched } = ctx.state;
  const { words, top, starts, places, counts } = work;
  const { documents, rowStart, index } = block;
  call(ctx, 'topics_cooccur', {
    documents,
    words,
    top,
    rowStart,
    index,
    starts,
    places,
    masks,
    touched,
    counts,
  });
}

/** Scores the documents of a block, or computes their mixtures. `before`: host-local index of its first document. */
function read(ctx: Push, block: CorpusBlock, at: { before: number; partition: number }): void {
  const { arena, options: work, state } = ctx;
  const { sampler } = state;
  if (work.kind === 'cooccurrence') return pairs(ctx, block, work);
  assert(sampler !== undefined, 'documents are read by a sampler');
  const first = corpusOf(ctx.data).first + at.before;
  const sums = ctx.buffer('sums') / 8 + (at.partition * sumsBytes) / 8;
  for (const { d, bag } of documentsOf(ctx, block)) {
    const n = sampler.open(bag, work.words, createPrng(ctx.seed, first + d));
    if (work.kind === 'mixtures') {
      const out = ctx.buffer('mixtures') + (at.before + d) * work.room * 8;
      const found = sampler.mixture(work.sweeps, work.threshold, out);
      arena.i32[ctx.buffer('found') / 4 + at.before + d] = found;
    } else if (n > 0) {
      const completed = work.kind === 'completion';
      const score = completed ? sampler.completion(work.sweeps) : sampler.leftToRight();
      arena.f64[sums]! += score.logLikelihood;
      arena.f64[sums + 1]! += score.tokens;
    }
  }
}

export const topicsRead = defineProgram<TopicsWork, PartitionWork, State>({
  name: 'topics-read',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ data, options, partitions }) => {
    const sums = { name: 'sums', bytes: partitions * sumsBytes };
    if (options.kind !== 'mixtures') return [sums];
    const here = corpusOf(data).blocks.reduce((sum, { documents }) => sum + documents, 0);
    const mixtures = { name: 'mixtures', bytes: here * options.room * 8 + 16 };
    return [sums, mixtures, { name: 'found', bytes: here * 4 + 16 }];
  },
  start({ arena, kernels, options }) {
    const place = () => {
      const at = arena.allocate(options.topics * 4 + 16);
      arena.wipe(at, options.topics * 4);
      return at;
    };
    if (options.kind === 'cooccurrence') {
      return { sampler: undefined, masks: place(), touched: place() };
    }
    const { plan, topics, longest: tokens } = options;
    const particles = options.kind === 'left-to-right' ? options.particles : 0;
    const sampler = openSampler({ arena, kernels }, plan, { topics, tokens, particles });
    return { sampler, masks: 0, touched: 0 };
  },
  push(ctx, { partition }) {
    const { blocks } = corpusOf(ctx.data);
    const own = rangeOf(blocks.length, ctx.partitions, partition);
    const sums = ctx.buffer('sums') + partition * sumsBytes;
    ctx.arena.wipe(sums, sumsBytes);
    let before = blocks.slice(0, own.first).reduce((sum, { documents }) => sum + documents, 0);
    for (const block of blocks.slice(own.first, own.last)) {
      ctx.poll();
      read(ctx, block, { before, partition });
      before += block.documents;
    }
  },
});
