// Measurements of lda: the joint log-likelihood, a check that no count was lost, and updates of α and β; also writes
// the topics of documents for saving.
import { assert } from '../../../base/assert.ts';
import type { Context } from '../../../engine/program/program.ts';
import { hostOfWorker, hostParts } from '../../core/parallel/phases.ts';
import {
  asCorpus,
  ldaShape,
  windowFields,
  currentWindow,
  resultFields,
  viewResults,
  sumFields,
  sumOverParts,
  sumCells,
  partSumsAddress,
  windowDescriptors,
  type LdaContext,
  type LdaOptions,
} from './layout.ts';
import { partDocumentRange } from './windows.ts';
import { getWordBlock, wordCountsAddress } from './words.ts';
import { call } from '../../core/parallel/call.ts';

/** Minimum α of a topic, so that a topic without tokens can gain some again. */
const minAlpha = 1e-6;

type MeasureContext = Pick<
  Context<LdaOptions>,
  'arena' | 'kernels' | 'buffer' | 'data' | 'options' | 'partitions'
>;

type TotalsName = 'documentTotals' | 'wordTotals';

/** Address of a part's per-topic totals, over its documents or over its words. */
function sharePartTotals(ctx: LdaContext, name: TotalsName, part: number): number {
  const { topics } = ctx.state.shape;
  const offset = part * topics * 4;
  ctx.share(name, offset, topics * 4);
  return ctx.buffer(name) + offset;
}

function clearTotals(ctx: LdaContext, name: TotalsName, part: number): number {
  const at = sharePartTotals(ctx, name, part);
  ctx.arena.i32.fill(0, at / 4, at / 4 + ctx.state.shape.topics);
  return at;
}

/**
 * Measures the documents of a part's current window; returns false if a count was lost. The first window clears the
 * sums.
 */
export function measureDocuments(ctx: LdaContext, part: number, window: number): boolean {
  const { arena } = ctx;
  const { topics, bits } = ctx.state.shape;
  const descriptor = currentWindow(ctx, part);
  const sums = partSumsAddress(ctx, part);
  if (window === 0) {
    arena.f64.fill(0, sums / 8, sums / 8 + sumCells);
    clearTotals(ctx, 'documentTotals', part);
  }
  ctx.share('sums', sums - ctx.buffer('sums'), sumCells * 8);
  const lost = call(ctx, 'lda_documents', {
    count: descriptor[windowFields.count]!,
    k: topics,
    bits,
    alphaSum: viewResults(ctx)[resultFields.alphaSum]!,
    documents: descriptor[windowFields.documents]!,
    alpha: ctx.buffer('alpha'),
    totals: sharePartTotals(ctx, 'documentTotals', part),
    sums,
  });
  return lost === 0;
}

/** Measures the words of block `part`, after all documents; returns false if a count was lost. */
export function measureBlock(ctx: LdaContext, part: number): boolean {
  const { count, rows, lengths, entries } = getWordBlock(ctx, part);
  const sums = partSumsAddress(ctx, part);
  ctx.share('sums', sums - ctx.buffer('sums'), sumCells * 8);
  const lost = call(ctx, 'lda_words', {
    first: 0,
    last: count,
    beta: viewResults(ctx)[resultFields.beta]!,
    counts: wordCountsAddress(ctx, part),
    rows,
    lengths,
    entries,
    totals: clearTotals(ctx, 'wordTotals', part),
    sums: sums + sumFields.words * 8,
  });
  return lost === 0;
}

/** The log-likelihood per token, from the sums of the parts. Checks that their counts add up to n_k exactly. */
export function computeLikelihood(ctx: MeasureContext): number {
  const { kernels, partitions: grid } = ctx;
  const { topics, words } = ldaShape(ctx);
  const totals = ctx.buffer('totals');
  for (const name of ['documentTotals', 'wordTotals']) {
    const lost = kernels.lda_lost(topics, grid, totals, ctx.buffer(name));
    assert(lost === 0, `lda: ${name} of ${lost} topics add up to n_k`);
  }
  const results = viewResults(ctx);
  const topicTerm = kernels.lda_totals(topics, words * results[resultFields.beta]!, totals);
  const total =
    sumOverParts(ctx, grid, sumFields.documents) +
    sumOverParts(ctx, grid, sumFields.words) +
    topicTerm;
  results[resultFields.likelihood] = total / asCorpus(ctx.data).tokens;
  return results[resultFields.likelihood]!;
}

const gradientCells = (ctx: LdaContext) => ctx.state.shape.topics + 2;

/** Address of a part's gradient sums: K for α, one for Σα, one for β. */
function sharePartGradients(ctx: LdaContext, part: number): number {
  const bytes = gradientCells(ctx) * 8;
  ctx.share('slopes', part * bytes, bytes);
  return ctx.buffer('slopes') + part * bytes;
}

/** Adds a part's current window of documents to the gradient sums for α. The first window clears the sums. */
export function addDocumentGradients(ctx: LdaContext, part: number, window: number): void {
  const { kernels, arena } = ctx;
  const { topics, bits } = ctx.state.shape;
  const [descriptor, results] = [currentWindow(ctx, part), viewResults(ctx)];
  const gradients = sharePartGradients(ctx, part);
  if (window === 0) arena.f64.fill(0, gradients / 8, gradients / 8 + gradientCells(ctx));
  kernels.lda_document_slopes(
    descriptor[windowFields.count]!,
    topics,
    bits,
    results[resultFields.alphaSum]!,
    descriptor[windowFields.documents]!,
    ctx.buffer('alpha'),
    gradients,
  );
}

/** Computes the gradient sum for β from the words of block `part`. */
export function computeWordGradient(ctx: LdaContext, part: number): void {
  const { count, rows, lengths, entries } = getWordBlock(ctx, part);
  const beta = viewResults(ctx)[resultFields.beta]!;
  const cell = sharePartGradients(ctx, part) / 8 + gradientCells(ctx) - 1;
  ctx.arena.f64[cell] = ctx.kernels.lda_word_slopes(0, count, beta, rows, lengths, entries);
}

/** One step of Minka's fixed-point iteration for α and β, from the parts' sums. */
export function updatePriors(ctx: MeasureContext): void {
  const { kernels, arena, partitions: grid } = ctx;
  const { topics, words } = ldaShape(ctx);
  const cells = topics + 2;
  const gradients = ctx.buffer('slopes');
  const results = viewResults(ctx);
  for (let part = 1; part < grid; part++) {
    kernels.f64_axpy(cells, 1, gradients + part * cells * 8, gradients);
  }
  const [alpha, alpha32] = [ctx.buffer('alpha'), ctx.buffer('alpha32')];
  results[resultFields.alphaSum] = kernels.lda_alpha(topics, minAlpha, gradients, alpha, alpha32);
  const beta = results[resultFields.beta]!;
  const topicTerm = kernels.lda_total_slopes(topics, words * beta, ctx.buffer('totals'));
  const wordTerm = arena.f64[gradients / 8 + cells - 1] ?? 0;
  results[resultFields.beta] = Math.max(minAlpha, (beta * wordTerm) / (words * topicTerm));
}

/**
 * Writes the topics of a part's documents, in all windows, in the format of a saved model. The output goes after
 * this host's earlier parts. All parts must have been measured.
 */
export function exportDocuments(ctx: LdaContext, part: number): void {
  const { arena, partitions: grid, state } = ctx;
  const { topics, bits } = state.shape;
  const localParts = hostParts(ctx, grid, hostOfWorker(ctx, ctx.worker));
  const before = sumOverParts(ctx, localParts.first, sumFields.documentEntries);
  const { first, last } = partDocumentRange(ctx, part);
  const starts = ctx.buffer('docStarts') - asCorpus(ctx.data).first * 4;
  const descriptors = windowDescriptors(ctx, part);
  let [document, end] = [first, sumOverParts(ctx, part, sumFields.documentEntries)];
  for (let window = 0; window < ctx.options.windows; window++) {
    const descriptor = descriptors(window);
    end = call(ctx, 'lda_export_documents', {
      count: descriptor[windowFields.count]!,
      k: topics,
      bits,
      place: end,
      documents: descriptor[windowFields.documents]!,
      starts: starts + document * 4,
      topics: ctx.buffer('docTopics') - before * 4,
      counts: ctx.buffer('docCounts') - before * 4,
    });
    document += descriptor[windowFields.count]!;
  }
  arena.i32[starts / 4 + last] = end;
}
