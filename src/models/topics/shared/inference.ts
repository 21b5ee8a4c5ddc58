// Inference on a corpus with trained topics: held-out scores, the documents' topic mixtures, and word co-occurrence
// counts. The program runs for one clock, data-parallel over the corpus' blocks, and has no tables. Random draws
// depend only on the seed and the document's number, and sums are taken document by document and partition by
// partition, so results do not depend on the number of threads.
import { assert } from '../../../base/assert.ts';
import { createPrng } from '../../../base/prng.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Corpus, CorpusBlock } from '../../../engine/dataset/dataset.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import { i32, callKernel, partitionSums, viewSums } from '../../core/solver/buffers.ts';
import { type TypedPushContext, defineTypedProgram } from '../../core/solver/typed-program.ts';
import { createDocumentSampler, type DocumentSampler } from './sampler.ts';
import type { Sweeps } from './inference-settings.ts';
import { sumBy } from '../../../base/lists.ts';

type DocumentTask = {
  /** Byte offset of the model's plan: see ArenaTopics. */
  readonly plan: number;
  readonly nComponents: number;
  readonly words: number;
  /** Length of this host's longest document, in tokens. */
  readonly longest: number;
  readonly sweeps: Sweeps;
};

/** Byte offsets of the arrays that topics_cooccur describes. */
type PairIndex = {
  readonly nComponents: number;
  readonly words: number;
  readonly top: number;
  readonly starts: number;
  readonly places: number;
  readonly counts: number;
};

export type InferenceTask =
  /** Writes the sums {Σ ln p, tokens} of each partition to `sums`. */
  | ({ readonly kind: 'completion' } & DocumentTask)
  | ({ readonly kind: 'left-to-right'; readonly particles: number } & DocumentTask)
  /** Writes up to `slotsPerDocument` (topic, share) pairs per document to `mixtures`, and their number to `found`. */
  | ({
      readonly kind: 'mixtures';
      readonly threshold: number;
      readonly slotsPerDocument: number;
    } & DocumentTask)
  | ({ readonly kind: 'cooccurrence' } & PairIndex);

const getCorpus = (data: { readonly kind: string }): Corpus => {
  assert(data.kind === 'corpus', 'topics read documents');
  return data as Corpus;
};

type State = {
  readonly sampler: DocumentSampler | undefined;
  /** Byte offsets of masks and of the list of touched topics. */
  readonly masks: number;
  readonly touched: number;
};

function inferenceBuffers({ data, options, partitions }: Setup<InferenceTask>) {
  const sums = partitionSums(partitions);
  if (options.kind !== 'mixtures') return { sums, mixtures: i32(0), found: i32(0) };
  const documents = sumBy(getCorpus(data).blocks, (block) => block.documents);
  const mixtures = i32(documents * options.slotsPerDocument * 2 + 4);
  return { sums, mixtures, found: i32(documents + 4) };
}

type InferenceContext = TypedPushContext<InferenceTask, State, ReturnType<typeof inferenceBuffers>>;

/** Yields each document's index in the block, and its bag of words. */
function* iterateDocuments(ctx: InferenceContext, block: CorpusBlock) {
  const rowStarts = ctx.arena.i32.subarray(block.rowStart / 4);
  for (let d = 0; d < block.documents; d++) {
    ctx.poll();
    const [first, last] = [rowStarts[d]!, rowStarts[d + 1]!];
    const at = (array: number) => array + first * 4;
    yield { d, bag: { nonzeros: last - first, index: at(block.index), count: at(block.count) } };
  }
}

function countPairs(
  ctx: InferenceContext,
  block: CorpusBlock,
  task: InferenceTask & { kind: 'cooccurrence' },
): void {
  const { masks, touched } = ctx.state;
  const { documents, rowStart, index } = block;
  callKernel(ctx, 'topics_cooccur', { documents, rowStart, index, masks, touched }, task);
}

/** Scores the documents of a block, or computes their mixtures. `firstDocument`: host-local index of its first document. */
function processBlock(
  ctx: InferenceContext,
  block: CorpusBlock,
  at: { firstDocument: number; partition: number },
): void {
  const { buffers, options: task, state } = ctx;
  const { sampler } = state;
  if (task.kind === 'cooccurrence') return countPairs(ctx, block, task);
  assert(sampler !== undefined, 'documents are read by a sampler');
  const first = getCorpus(ctx.data).first + at.firstDocument;
  const sums = viewSums(buffers.sums, at.partition);
  for (const { d, bag } of iterateDocuments(ctx, block)) {
    const n = sampler.open(bag, task.words, createPrng(ctx.seed, first + d));
    if (task.kind === 'mixtures') {
      const out = buffers.mixtures.byteOffset + (at.firstDocument + d) * task.slotsPerDocument * 8;
      const topicCount = sampler.mixture(task.sweeps, task.threshold, out);
      buffers.found[at.firstDocument + d] = topicCount;
    } else if (n > 0) {
      const completed = task.kind === 'completion';
      const score = completed ? sampler.completion(task.sweeps) : sampler.leftToRight();
      sums[0]! += score.logLikelihood;
      sums[1]! += score.tokens;
    }
  }
}

export const inferenceProgram = defineTypedProgram({
  name: 'topics-read',
  tables: () => [],
  clocks: () => 1,
  buffers: inferenceBuffers,
  start({ arena, kernels, options }): State {
    const allocateZeros = () => {
      const at = arena.allocate(options.nComponents * 4 + 16);
      arena.wipe(at, options.nComponents * 4);
      return at;
    };
    if (options.kind === 'cooccurrence') {
      return { sampler: undefined, masks: allocateZeros(), touched: allocateZeros() };
    }
    const { plan, nComponents, longest: tokens } = options;
    const particles = options.kind === 'left-to-right' ? options.particles : 0;
    const sampler = createDocumentSampler({ arena, kernels }, plan, {
      nComponents,
      tokens,
      particles,
    });
    return { sampler, masks: 0, touched: 0 };
  },
  push(ctx, { partition }: PartitionWork) {
    const { blocks } = getCorpus(ctx.data);
    const range = splitRange(blocks.length, ctx.partitions, partition);
    viewSums(ctx.buffers.sums, partition).fill(0);
    let firstDocument = blocks
      .slice(0, range.first)
      .reduce((sum, { documents }) => sum + documents, 0);
    for (const block of blocks.slice(range.first, range.last)) {
      ctx.poll();
      processBlock(ctx, block, { firstDocument, partition });
      firstDocument += block.documents;
    }
  },
});
