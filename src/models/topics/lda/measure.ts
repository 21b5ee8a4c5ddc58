// Measurements of lda: the joint log-likelihood, a check that no count was lost, and updates of α and β; also writes
// the topics of documents for saving.
import { assert } from '../../../base/assert.ts';
import type { Context } from '../../../engine/program/program.ts';
import { hostOfWorker, hostParts } from '../../core/parallel/parts.ts';
import {
  corpusOf,
  ldaShape,
  line,
  lineOf,
  result,
  resultsOf,
  sum,
  sumBefore,
  sumCells,
  sumsAt,
  windowLine,
  type LdaContext,
  type LdaOptions,
} from './layout.ts';
import { documentsOf } from './windows.ts';
import { openBlock } from './words.ts';
import { call } from '../../core/parallel/call.ts';

/** Minimum α of a topic, so that a topic without tokens can gain some again. */
const alphaMin = 1e-6;

type Measuring = Pick<
  Context<LdaOptions>,
  'arena' | 'kernels' | 'buffer' | 'data' | 'options' | 'partitions'
>;

type Totals = 'documentTotals' | 'wordTotals';

/** Address of a part's per-topic totals, over its documents or over its words. */
function ownTotals(ctx: LdaContext, name: Totals, part: number): number {
  const { topics } = ctx.state.shape;
  const skip = part * topics * 4;
  ctx.share(name, skip, topics * 4);
  return ctx.buffer(name) + skip;
}

function clearTotals(ctx: LdaContext, name: Totals, part: number): number {
  const at = ownTotals(ctx, name, part);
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
  const own = lineOf(ctx, part);
  const sums = sumsAt(ctx, part);
  if (window === 0) {
    arena.f64.fill(0, sums / 8, sums / 8 + sumCells);
    clearTotals(ctx, 'documentTotals', part);
  }
  ctx.share('sums', sums - ctx.buffer('sums'), sumCells * 8);
  const lost = call(ctx, 'lda_documents', {
    count: own[line.count]!,
    k: topics,
    bits,
    alphaSum: resultsOf(ctx)[result.alphaSum]!,
    documents: own[line.documents]!,
    alpha: ctx.buffer('alpha'),
    totals: ownTotals(ctx, 'documentTotals', part),
    sums,
  });
  return lost === 0;
}

/** Measures the words of block `part`, after all documents; returns false if a count was lost. */
export function measureBlock(ctx: LdaContext, part: number): boolean {
  const { count, rows, lengths, entries } = openBlock(ctx, part);
  const sums = sumsAt(ctx, part);
  ctx.share('sums', sums - ctx.buffer('sums'), sumCells * 8);
  const lost = call(ctx, 'lda_words', {
    first: 0,
    last: count,
    beta: resultsOf(ctx)[result.beta]!,
    counts: ctx.pieces('tokens').at(part),
    rows,
    lengths,
    entries,
    totals: clearTotals(ctx, 'wordTotals', part),
    sums: sums + sum.words * 8,
  });
  return lost === 0;
}

/** The log-likelihood per token, from the sums of the parts. Checks that their counts add up to n_k exactly. */
export function likelihood(ctx: Measuring): number {
  const { kernels, partitions: grid } = ctx;
  const { topics, words } = ldaShape(ctx);
  const totals = ctx.buffer('totals');
  for (const name of ['documentTotals', 'wordTotals']) {
    const lost = kernels.lda_lost(topics, grid, totals, ctx.buffer(name));
    assert(lost === 0, `lda: ${name} of ${lost} topics add up to n_k`);
  }
  const results = resultsOf(ctx);
  const ofTopics = kernels.lda_totals(topics, words * results[result.beta]!, totals);
  const all = sumBefore(ctx, grid, sum.documents) + sumBefore(ctx, grid, sum.words) + ofTopics;
  results[result.likelihood] = all / corpusOf(ctx.data).tokens;
  return results[result.likelihood]!;
}

const slopeCells = (ctx: LdaContext) => ctx.state.shape.topics + 2;

/** Address of a part's gradient sums: K for α, one for Σα, one for β. */
function slopesAt(ctx: LdaContext, part: number): number {
  const bytes = slopeCells(ctx) * 8;
  ctx.share('slopes', part * bytes, bytes);
  return ctx.buffer('slopes') + part * bytes;
}

/** Adds a part's current window of documents to the gradient sums for α. The first window clears the sums. */
export function documentSlopes(ctx: LdaContext, part: number, window: number): void {
  const { kernels, arena } = ctx;
  const { topics, bits } = ctx.state.shape;
  const [own, results] = [lineOf(ctx, part), resultsOf(ctx)];
  const slopes = slopesAt(ctx, part);
  if (window === 0) arena.f64.fill(0, slopes / 8, slopes / 8 + slopeCells(ctx));
  kernels.lda_document_slopes(
    own[line.count]!,
    topics,
    bits,
    results[result.alphaSum]!,
    own[line.documents]!,
    ctx.buffer('alpha'),
    slopes,
  );
}

/** Computes the gradient sum for β from the words of block `part`. */
export function wordSlopes(ctx: LdaContext, part: number): void {
  const { count, rows, lengths, entries } = openBlock(ctx, part);
  const beta = resultsOf(ctx)[result.beta]!;
  const cell = slopesAt(ctx, part) / 8 + slopeCells(ctx) - 1;
  ctx.arena.f64[cell] = ctx.kernels.lda_word_slopes(0, count, beta, rows, lengths, entries);
}

/** One step of Minka's fixed-point iteration for α and β, from the parts' sums. */
export function stepPriors(ctx: Measuring): void {
  const { kernels, arena, partitions: grid } = ctx;
  const { topics, words } = ldaShape(ctx);
  const cells = topics + 2;
  const slopes = ctx.buffer('slopes');
  const results = resultsOf(ctx);
  for (let part = 1; part < grid; part++) {
    kernels.f64_axpy(cells, 1, slopes + part * cells * 8, slopes);
  }
  const [alpha, alpha32] = [ctx.buffer('alpha'), ctx.buffer('alpha32')];
  results[result.alphaSum] = kernels.lda_alpha(topics, alphaMin, slopes, alpha, alpha32);
  const beta = results[result.beta]!;
  const ofTopics = kernels.lda_total_slopes(topics, words * beta, ctx.buffer('totals'));
  const ofWords = arena.f64[slopes / 8 + cells - 1] ?? 0;
  results[result.beta] = Math.max(alphaMin, (beta * ofWords) / (words * ofTopics));
}

/**
 * Writes the topics of a part's documents, in all windows, in the format of a saved model. The output goes after
 * this host's earlier parts. All parts must have been measured.
 */
export function exportDocuments(ctx: LdaContext, part: number): void {
  const { arena, partitions: grid, state } = ctx;
  const { topics, bits } = state.shape;
  const here = hostParts(ctx, grid, hostOfWorker(ctx, ctx.worker));
  const before = sumBefore(ctx, here.first, sum.documentEntries);
  const { first, last } = documentsOf(ctx, part);
  const starts = ctx.buffer('docStarts') - corpusOf(ctx.data).first * 4;
  const lines = windowLine(ctx, part);
  let [document, end] = [first, sumBefore(ctx, part, sum.documentEntries)];
  for (let window = 0; window < ctx.options.windows; window++) {
    const own = lines(window);
    end = call(ctx, 'lda_export_documents', {
      count: own[line.count]!,
      k: topics,
      bits,
      place: end,
      documents: own[line.documents]!,
      starts: starts + document * 4,
      topics: ctx.buffer('docTopics') - before * 4,
      counts: ctx.buffer('docCounts') - before * 4,
    });
    document += own[line.count]!;
  }
  arena.i32[starts / 4 + last] = end;
}
