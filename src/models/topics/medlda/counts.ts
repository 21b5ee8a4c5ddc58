// Counts of medlda before and after the passes: builds tokens from bags of words, writes the counts for saving, and
// computes their likelihood. A host keeps the counts of its own documents, and gets those of all words.
import type { Range } from '../../../base/ranges.ts';
import type { Context } from '../../../engine/program/program.ts';
import { hostOfWorker, hostParts, listHostBounds, rangeItems } from '../../core/parallel/phases.ts';
import { callKernel, viewRecord } from '../../core/solver/buffers.ts';
import type { ArraySharing } from '../../core/solver/typed-program.ts';
import {
  asCorpus,
  blockStart,
  countLocalSizes,
  sumOverParts,
  viewPartSums,
} from '../lda/layout.ts';
import { partDocumentRange } from '../lda/windows.ts';
import {
  sumFields,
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
  kernels.lda_blocks(words, ctx.options.nComponents, grid, counts, blocks.byteOffset);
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
    const weights = options.from.weights + t * options.nComponents * 4;
    arena.copy(eta.byteOffset + t * tableRowBytes(options), weights, options.nComponents * 4);
  }
  // The scheduler balances the parts by their tokens.
  for (const part of rangeItems(hostParts(ctx, ctx.partitions, host))) {
    const { first, last } = partDocumentRange(ctx, part);
    if (first === last) continue;
    for (const document of [first, last]) ctx.shareArray(viewRecord(tokenStarts, document, 1));
  }
}

/** Counts the entries that `exportDocuments` will write for a part. */
export function countDocumentEntries(ctx: MedldaContext, part: number): void {
  const rows = viewRows(ctx, ctx.buffers.documentRows, partDocumentRange(ctx, part));
  const sums = viewPartSums(ctx, part);
  sums[sumFields.entries] = ctx.kernels.i32_nonzeros(rows.length, rows.byteOffset);
  ctx.shareArray(sums);
}

/** Writes a part's counts in the sparse form that is saved, after this host's earlier parts. Returns their log p(z). */
export function exportDocuments(ctx: MedldaContext, part: number): number {
  const { kernels, buffers, options } = ctx;
  const { nComponents, alpha } = options;
  const { first, last } = partDocumentRange(ctx, part);
  const localParts = hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));
  const before = sumOverParts(ctx, localParts.first, sumFields.entries);
  const place = sumOverParts(ctx, part, sumFields.entries);
  const end = callKernel(ctx, 'medlda_export', {
    count: last - first,
    k: nComponents,
    rowBytes: tableRowBytes(options),
    place,
    rows: viewRows(ctx, buffers.documentRows, { first, last }),
    starts: buffers.docStarts.subarray(first - asCorpus(ctx.data).first),
    topics: buffers.docTopics.byteOffset - before * 4,
    counts: buffers.docCounts.byteOffset - before * 4,
  });
  return (
    kernels.lda_rises(end - place, alpha, buffers.docCounts.byteOffset + (place - before) * 4) -
    kernels.lda_length_rises(
      last - first,
      nComponents * alpha,
      buffers.tokenStarts.byteOffset + first * 4,
    )
  );
}

/** Gives every host the rows of all words. Every worker must call it, when the blocks are on their home hosts. */
export function gatherWords(ctx: MedldaContext): void {
  const rowBytes = tableRowBytes(ctx.options);
  const shards = listHostBounds(ctx, ctx.partitions).map(
    (block) => blockStart(ctx, block) * rowBytes,
  );
  for (const { byteOffset: at } of [ctx.buffers.wordRows, ctx.buffers.meanRows])
    ctx.allGather({ at, shards });
}

/** Writes the counts of all words in the sparse form that is saved. */
export function exportWords(ctx: MedldaContext): void {
  const { buffers, options } = ctx;
  for (const name of ['word', 'mean'] as const) {
    callKernel(ctx, 'medlda_export', {
      count: asCorpus(ctx.data).words,
      k: options.nComponents,
      rowBytes: tableRowBytes(options),
      place: 0,
      rows: buffers[`${name}Rows`],
      starts: buffers[`${name}Starts`],
      topics: buffers[`${name}Topics`],
      counts: buffers[`${name}Counts`],
    });
  }
}

/** log p(w | z), of the counts that `exportWords` wrote. */
export function computeWordLikelihood(ctx: MedldaBaseContext): number {
  const { kernels, buffers } = ctx;
  const { nComponents, beta } = ctx.options;
  const { counts } = viewCountLists(ctx, 'word');
  return (
    kernels.lda_rises(counts.length, beta, counts.byteOffset) +
    kernels.lda_totals(nComponents, asCorpus(ctx.data).words * beta, buffers.totals.byteOffset)
  );
}
