// The memory layout of medlda. Documents are cut into G parts and words into G blocks, as for lda (lda/layout.ts
// draws the rotation); but a part's tokens are sorted by document, then by word:
//
//   tokens      document 0  │ block 0 │ block 1 │ … │  document 1  │ block 0 │ …
//
//   so a document's tokens in one word block are contiguous, and the document's class scores are
//   computed once for all of them. Tables are dense; a row has K topics, padded to a multiple of 8:
//
//   buffer `documentRows`  D rows of i32, n_dk        `tokenStarts`  D + 1, where tokens begin
//   buffer `wordRows`      V rows of i32, n_kw        `wordTokens`   V + 1, running sums of N_w
//   buffer `meanRows`      V rows of i32, Σ n_kw of the last passes, and `meanTotals`
//   n_k and its copies: ../shared/topic-totals.ts
//   buffer `eta`           T rows of f32, the classes' weights     `lambda`  D × T f32
//
// With several hosts, each host holds the documents of its workers' parts, at the same offsets as a single host would.
// It holds the rows of a word block while one of its parts samples that block.
//
// assembly/medlda/plan.ts has the plan through which kernels find these arrays.
import { createPrng } from '../../../base/prng.ts';
import type { Parts } from '../../../engine/program/pass-state.ts';
import type { Range } from '../../../base/ranges.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { viewStruct } from '../../../engine/memory/struct.ts';
import {
  MedldaPlan,
  tableWidth,
  weightsWorkBytes,
} from '../../../engine/memory/bindings/medlda/plan.ts';
import { allocateArray, type TypedArray, f32, f64, i32 } from '../../core/solver/buffers.ts';
import {
  type WithBuffers,
  type TypedContext,
  type TypedPushContext,
  toParts,
} from '../../core/solver/typed-program.ts';
import type { WarmStartTopics } from '../shared/trained-topics.ts';
import { topicTotalBuffers } from '../shared/topic-totals.ts';
import { allocateWorkerCounts, wordFrequencyBuffers } from '../shared/word-counts.ts';
import { asCorpus, blockStart, countLocalSizes, sumCells } from '../lda/layout.ts';
import { align } from '../../../engine/memory/address.ts';

export type MedldaOptions = {
  readonly nComponents: number;
  /** α of every topic. */
  readonly alpha: number;
  readonly beta: number;
  /** The cost parameter c: the hinge loss is weighted by 2c. */
  readonly cost: number;
  /** The margin ℓ. */
  readonly margin: number;
  readonly maxIter: number;
  /** Number of passes at the end whose weights and word counts are averaged. */
  readonly samples: number;
  /** Address of the label sets (assembly/medlda/plan.ts), or 0 if each document has a single label. */
  readonly sets: number;
  /** Warm start: a trained model's word counts, which set the initial topics, and its class weights, T × K f32. */
  readonly from?: WarmStartTopics & { readonly weights: number };
};

/** Indices of the f64 results that outlive the run; saved states rely on them. `summed`: number of averaged passes. */
export const resultFields = { objective: 0, drift: 2, summed: 3 } as const;

/** Indices of a part's f64 sums (lda/layout.ts): hinge loss, labelled documents, correctly classified documents;
 * at the end also the nonzero counts of its documents. */
export const sumFields = { hinge: 0, labelled: 1, correct: 2, entries: 3 } as const;

export type MedldaState = {
  /** Address of this worker's word counts. */
  readonly perWord: number;
  readonly perTopic: Int32Array;
  /** The kernels' plan, in this thread's scratch. */
  readonly plan: number;
  /** Address of the random generator's state, a u64. */
  readonly random: number;
  /** Address of the kernels' work memory. */
  readonly work: number;
};
export type MedldaBuffers = ReturnType<typeof medldaBuffers>;
export type MedldaContext = TypedPushContext<MedldaOptions, MedldaState, MedldaBuffers>;
/** What workers and the scheduler both have. */
export type MedldaBaseContext = TypedContext<MedldaOptions, MedldaBuffers>;

export const tableRowBytes = (options: MedldaOptions): number =>
  tableWidth(options.nComponents) * 4;

/** Some rows of a table. */
export const viewRows = <T extends TypedArray>(
  { options }: MedldaBaseContext,
  table: T,
  { first, last }: Range,
) =>
  table.subarray(
    first * tableWidth(options.nComponents),
    last * tableWidth(options.nComponents),
  ) as T;

export const blockWords = (ctx: MedldaBaseContext, block: number): Range => ({
  first: blockStart(ctx, block),
  last: blockStart(ctx, block + 1),
});

export const tokenStart = ({ buffers }: MedldaBaseContext, document: number): number =>
  buffers.tokenStarts[document]!;

/** Bytes of a K × K system of f64, followed by its right-hand side. */
export const systemBytes = ({ nComponents }: MedldaOptions): number =>
  nComponents * (nComponents + 1) * 8;

/** Maximum bytes of the systems that are summed together. */
const groupBytes = 8 * 2 ** 20;

/** Number of classes whose systems are summed together. It does not affect the result. */
export const classesPerGroup = ({ options, data }: Setup<MedldaOptions>): number =>
  Math.min(asCorpus(data).classes.length, Math.ceil(groupBytes / systemBytes(options)));

export function medldaBuffers(setup: Setup<MedldaOptions>) {
  const { partitions: grid, options } = setup;
  const { words, tokens, documents, classes } = asCorpus(setup.data);
  const { nComponents } = options;
  const width = tableWidth(options.nComponents);
  const wordEntries = Math.min(tokens, words * nComponents);
  const local = countLocalSizes(asCorpus(setup.data));
  const documentEntries = Math.min(local.tokens, local.documents * nComponents);
  const meanEntries = Math.min(tokens * options.samples, words * nComponents);
  const hostSystems = Math.ceil(classesPerGroup(setup) / setup.hosts.length);
  return {
    ...wordFrequencyBuffers(setup),
    tokenStarts: i32(documents + 1),
    tokenWords: i32(tokens),
    tokenTopics: i32(tokens),
    documentRows: i32(documents * width),
    targets: i32(documents),
    lambda: f32(documents * classes.length),
    wordTokens: i32(words + 1),
    blocks: i32(2 * (grid + 1)),
    wordRows: i32(words * width),
    meanRows: i32(words * width),
    ...topicTotalBuffers(grid, nComponents),
    eta: f32(classes.length * width),
    etaSums: f64(classes.length * nComponents),
    weights: f32(classes.length * nComponents),
    systems: f64((hostSystems * systemBytes(options)) / 8),
    sums: f64(grid * sumCells),
    results: f64(4),
    wordStarts: i32(words + 1),
    wordTopics: i32(wordEntries),
    wordCounts: i32(wordEntries),
    meanStarts: i32(words + 1),
    meanTopics: i32(meanEntries),
    meanCounts: i32(meanEntries),
    meanTotals: i32(nComponents),
    docStarts: i32(local.documents + 1),
    docTopics: i32(documentEntries),
    docCounts: i32(documentEntries),
  };
}

/** The sparse counts that `exportWords` writes: of the last pass, or summed over the last passes. */
export const viewCountLists = ({ buffers }: WithBuffers<MedldaBuffers>, name: 'word' | 'mean') => ({
  starts: buffers[`${name}Starts`],
  topics: buffers[`${name}Topics`].subarray(0, buffers[`${name}Starts`].at(-1)),
  counts: buffers[`${name}Counts`].subarray(0, buffers[`${name}Starts`].at(-1)),
});

/** Buffers that the next pass needs. */
export function checkpointBuffers({ buffers }: MedldaBaseContext): Parts {
  const { tokenTopics, documentRows, wordRows, totals, lambda, eta } = buffers;
  const { meanRows, meanTotals, etaSums, results } = buffers;
  return toParts({
    tokenTopics,
    documentRows,
    wordRows,
    totals,
    lambda,
    eta,
    ...(results[resultFields.summed]! > 0 && { meanRows, meanTotals, etaSums, results }),
  });
}

/** Lays out a thread's plan at `at`, followed by its private arrays. */
function layOutScratch({ options, data }: Setup<MedldaOptions>, at: number) {
  const { nComponents } = options;
  const row = tableRowBytes(options);
  const classes = asCorpus(data).classes.length;
  let end = at + align(MedldaPlan.bytes, 16);
  const allocate = (bytes: number) => {
    const start = end;
    end += align(bytes + 16, 16);
    return start;
  };
  const arrays = {
    inverse: allocate(row),
    running: allocate(row),
    factors: allocate(nComponents * row),
    stamps: allocate(nComponents * 4),
    residuals: allocate(classes * 4),
    gains: allocate(classes * 4),
    without: allocate(classes * 4),
    stayWeights: allocate(nComponents * 4),
  };
  const [random, work] = [allocate(16), allocate(weightsWorkBytes(nComponents))];
  return { arrays, random, work, end };
}

export const stateBytes = (setup: Setup<MedldaOptions>): number => layOutScratch(setup, 0).end;

/** Writes a thread's plan to its scratch, and allocates its private arrays. */
export function writePlan(ctx: MedldaBaseContext): Omit<MedldaState, 'perWord' | 'perTopic'> {
  const { arena, buffers, scratch, options } = ctx;
  const { nComponents, alpha, beta, cost, margin, sets } = options;
  const { words, classes } = asCorpus(ctx.data);
  const { arrays, random, work } = layOutScratch(ctx, scratch.at);
  viewStruct(arena, MedldaPlan, scratch.at).set({
    k: nComponents,
    rowBytes: tableRowBytes(options),
    classes: classes.length,
    starts: buffers.tokenStarts.byteOffset,
    words: buffers.tokenWords.byteOffset,
    topics: buffers.tokenTopics.byteOffset,
    counts: buffers.documentRows.byteOffset,
    table: buffers.wordRows.byteOffset,
    totals: buffers.totals.byteOffset,
    targets: buffers.targets.byteOffset,
    lambda: buffers.lambda.byteOffset,
    eta: buffers.eta.byteOffset,
    ...arrays,
    alpha,
    beta,
    vBeta: beta * words,
    cost,
    margin,
    sets,
  });
  return { plan: scratch.at, random, work };
}

export const createState = (ctx: MedldaBaseContext): MedldaState => ({
  ...writePlan(ctx),
  perWord: allocateWorkerCounts(ctx),
  perTopic: allocateArray(ctx, i32(ctx.options.nComponents)),
});

/** Approximate work per kernel call, in topics × classes × tokens. It takes a few milliseconds. */
const cellsPerCall = 1 << 24;

/** Splits documents [first, last) into kernel calls of a few milliseconds. */
export function* splitIntoCalls(ctx: MedldaContext, { first, last }: Range): Generator<Range> {
  const tokens = tokenStart(ctx, last) - tokenStart(ctx, first);
  const cells =
    (tokens + last - first) * ctx.options.nComponents * asCorpus(ctx.data).classes.length;
  for (const call of ranges(last - first, Math.max(1, Math.ceil(cells / cellsPerCall)))) {
    ctx.poll();
    yield { first: first + call.first, last: first + call.last };
  }
}

/** A separate random stream for each round and each part or class (`piece`). */
export function createRandomStream(
  { seed, partitions, data }: Pick<MedldaContext, 'seed' | 'partitions' | 'data'>,
  round: number,
  piece: number,
) {
  const pieces = Math.max(partitions, asCorpus(data).classes.length);
  return createPrng(seed, round * pieces + piece);
}
