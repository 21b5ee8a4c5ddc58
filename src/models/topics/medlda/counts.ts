// Counts of medlda before and after the passes: builds tokens from bags of words, writes the counts for saving, and
// computes their likelihood. On each host one worker does this for the host's documents.
import type { Range } from '../../../base/ranges.ts';
import type { Context } from '../../../engine/program/program.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import type { ArraySharing } from '../../core/solver/typed-program.ts';
import { asCorpus, countLocalSizes } from '../lda/layout.ts';
import {
  tableRowBytes,
  type MedldaContext,
  type MedldaBaseContext,
  viewRows,
  viewCountLists,
} from './layout.ts';

/** Range of the documents on this host; empty if it has no part. */
function localDocumentRange({ data }: Pick<Context<unknown>, 'data'>): Range {
  const { first } = asCorpus(data);
  return { first, last: first + countLocalSizes(asCorpus(data)).documents };
}

/** Counts the words of this host's documents; returns the number of tokens. */
export function countLocalWords(ctx: MedldaContext): number {
  let total = 0;
  for (const { documents, rowStart, index, count, tokens } of asCorpus(ctx.data).blocks) {
    ctx.poll();
    ctx.kernels.lda_count(0, documents, rowStart, index, count, ctx.state.perWord);
    total += tokens;
  }
  return total;
}

/** Splits the vocabulary into blocks, using the word counts summed over all hosts. */
export function partitionWords(ctx: MedldaBaseContext & ArraySharing): void {
  const { kernels, partitions: grid } = ctx;
  const { wordFrequencies, blocks, wordTokens, totals, meanTotals, results } = ctx.buffers;
  const { length: words, byteOffset: counts } = wordFrequencies;
  kernels.lda_blocks(words, ctx.options.topics, grid, counts, blocks.byteOffset);
  kernels.lda_starts(words, counts, wordTokens.byteOffset);
  for (const array of [totals, meanTotals, results]) array.fill(0);
  ctx.shareArray(blocks.subarray(0, grid + 1));
  ctx.shareArray(wordTokens);
  ctx.shareArray(totals);
}

/**
 * Writes this host's tokens in document order, starting at token index `tokenOffsets[host]`. Tokens have no topics yet.
 * Class weights start at 0, or at the trained model's weights in a warm start.
 */
export function writeLocalTokens(
  ctx: MedldaContext,
  host: number,
  { tokenOffsets }: { readonly tokenOffsets: readonly number[] },
): void {
  const firstToken = tokenOffsets[host]!;
  const { kernels, arena, buffers, options } = ctx;
  const { classes, blocks } = asCorpus(ctx.data);
  const { tokenStarts, wordRows, meanRows, eta, etaSums } = buffers;
  const tokenWords = buffers.tokenWords.byteOffset;
  const local = localDocumentRange(ctx);
  let [document, end] = [local.first, firstToken];
  for (const { documents, rowStart, index, count, target } of blocks) {
    ctx.poll();
    const starts = tokenStarts.byteOffset + document * 4;
    end = kernels.medlda_tokens(documents, end, rowStart, index, count, starts, tokenWords);
    arena.copy(buffers.targets.byteOffset + document * 4, target, documents * 4);
    document += documents;
  }
  const documentRows = viewRows(ctx, buffers.documentRows, local);
  for (const array of [documentRows, wordRows, meanRows, eta, etaSums])
    arena.wipe(array.byteOffset, array.byteLength);
  for (let t = 0; options.from !== undefined && t < classes.length; t++) {
    const weights = options.from.weights + t * options.topics * 4;
    arena.copy(eta.byteOffset + t * tableRowBytes(options), weights, options.topics * 4);
  }
  ctx.shareArray(tokenStarts.subarray(local.first, local.last + 1));
}

/** Converts the dense count tables to the sparse form that is saved. */
export function exportCounts(ctx: MedldaBaseContext): void {
  const { buffers, options } = ctx;
  const { documents, words } = asCorpus(ctx.data);
  const tables = [
    [words, buffers.wordRows, 'word'],
    [words, buffers.meanRows, 'mean'],
    [documents, buffers.documentRows, 'doc'],
  ] as const;
  for (const [count, rows, name] of tables) {
    callKernel(ctx, 'medlda_export', {
      count,
      k: options.topics,
      rowBytes: tableRowBytes(options),
      place: 0,
      rows,
      starts: buffers[`${name}Starts`],
      topics: buffers[`${name}Topics`],
      counts: buffers[`${name}Counts`],
    });
  }
}

/** log p(w, z) of the counts that `exportCounts` wrote: the first two lines of the objective. */
export function computeTopicLikelihood(ctx: MedldaBaseContext): number {
  const { kernels, buffers, options } = ctx;
  const { topics, alpha, beta } = options;
  const { documents, words } = asCorpus(ctx.data);
  const wordCounts = viewCountLists(ctx, 'word').counts;
  const documentCounts = viewCountLists(ctx, 'doc').counts;
  return (
    kernels.lda_rises(wordCounts.length, beta, wordCounts.byteOffset) +
    kernels.lda_totals(topics, words * beta, buffers.totals.byteOffset) +
    kernels.lda_rises(documentCounts.length, alpha, documentCounts.byteOffset) -
    kernels.lda_length_rises(documents, topics * alpha, buffers.tokenStarts.byteOffset)
  );
}
