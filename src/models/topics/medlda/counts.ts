// Counts of medlda before and after the passes: builds tokens from bags of words, writes the counts for saving, and
// computes their likelihood. On each host one worker does this for the host's documents.
import type { Range } from '../../../base/ranges.ts';
import type { Context } from '../../../engine/program/program.ts';
import type { Scheduler as Scheduling } from '../../core/parallel/phases.ts';
import { asCorpus, countLocalSizes } from '../lda/layout.ts';
import { viewResults, tableRowBytes, type MedldaContext, type MedldaOptions } from './layout.ts';
import { call } from '../../core/parallel/call.ts';

type Scheduler = Scheduling<MedldaOptions, number | void>;

function clearBuffer(
  { arena, buffer }: Pick<Context<unknown>, 'arena' | 'buffer'>,
  name: string,
  bytes: number,
) {
  arena.wipe(buffer(name), bytes);
}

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
export function partitionWords(ctx: Scheduler): void {
  const { kernels, partitions: grid } = ctx;
  const { words } = asCorpus(ctx.data);
  const { topics } = ctx.options;
  const at = ctx.buffer.bind(ctx);
  const counts = at('wordFrequencies');
  kernels.lda_blocks(words, topics, grid, counts, at('blocks'));
  kernels.lda_starts(words, counts, at('wordTokens'));
  clearBuffer(ctx, 'totals', topics * 4);
  clearBuffer(ctx, 'meanTotals', topics * 4);
  viewResults(ctx).fill(0);
  ctx.share('blocks', 0, (grid + 1) * 4);
  ctx.share('wordTokens', 0, (words + 1) * 4);
  ctx.share('totals', 0, topics * 4);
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
  const { kernels, arena, options } = ctx;
  const { words, classes, blocks } = asCorpus(ctx.data);
  const row = tableRowBytes(options);
  const at = ctx.buffer.bind(ctx);
  const local = localDocumentRange(ctx);
  let [document, end] = [local.first, firstToken];
  for (const { documents, rowStart, index, count, target } of blocks) {
    ctx.poll();
    const starts = at('tokenStarts') + document * 4;
    end = kernels.medlda_tokens(documents, end, rowStart, index, count, starts, at('tokenWords'));
    const targets = at('targets') + document * 4;
    arena.copy(targets, target, documents * 4);
    document += documents;
  }
  const rows = at('documentRows');
  arena.u8.fill(0, rows + local.first * row, rows + local.last * row);
  clearBuffer(ctx, 'wordRows', words * row);
  clearBuffer(ctx, 'meanRows', words * row);
  clearBuffer(ctx, 'eta', classes.length * row);
  for (let t = 0; options.from !== undefined && t < classes.length; t++) {
    const weights = options.from.weights + t * options.topics * 4;
    arena.copy(at('eta') + t * row, weights, options.topics * 4);
  }
  clearBuffer(ctx, 'etaSums', classes.length * options.topics * 8);
  ctx.share('tokenStarts', local.first * 4, (local.last + 1 - local.first) * 4);
}

/** Converts the dense count tables to the sparse form that is saved. */
export function exportCounts(ctx: Scheduler): void {
  const { options } = ctx;
  const { documents, words } = asCorpus(ctx.data);
  const row = tableRowBytes(options);
  const at = ctx.buffer.bind(ctx);
  const tables = [
    [words, 'wordRows', 'word'],
    [words, 'meanRows', 'mean'],
    [documents, 'documentRows', 'doc'],
  ] as const;
  for (const [count, rows, name] of tables) {
    call(ctx, 'medlda_export', {
      count,
      k: options.topics,
      rowBytes: row,
      place: 0,
      rows: at(rows),
      starts: at(`${name}Starts`),
      topics: at(`${name}Topics`),
      counts: at(`${name}Counts`),
    });
  }
}

/** log p(w, z) of the counts that `exportCounts` wrote: the first two lines of the objective. */
export function computeTopicLikelihood(ctx: Scheduler): number {
  const { kernels, arena, options } = ctx;
  const { topics, alpha, beta } = options;
  const { documents, words } = asCorpus(ctx.data);
  const at = ctx.buffer.bind(ctx);
  const wordEntries = arena.i32[at('wordStarts') / 4 + words] ?? 0;
  const documentEntries = arena.i32[at('docStarts') / 4 + documents] ?? 0;
  return (
    kernels.lda_rises(wordEntries, beta, at('wordCounts')) +
    kernels.lda_totals(topics, words * beta, at('totals')) +
    kernels.lda_rises(documentEntries, alpha, at('docCounts')) -
    kernels.lda_length_rises(documents, topics * alpha, at('tokenStarts'))
  );
}
