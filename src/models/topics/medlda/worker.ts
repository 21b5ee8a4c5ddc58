// The workers' side of medlda: draws topics of a block and λ of a part's documents. η is in weights.ts.
import { assert } from '../../../base/assert.ts';
import type { Range } from '../../../base/ranges.ts';
import { writeAddress } from '../../../engine/memory/address.ts';
import { firstWorkerOfPart } from '../../core/parallel/phases.ts';
import { blockStart, asCorpus, sumCells, partSumsAddress } from '../lda/layout.ts';
import { partDocumentRange } from '../lda/windows.ts';
import { sumWordCounts } from '../shared/word-counts.ts';
import { countLocalWords, writeLocalTokens } from './counts.ts';
import {
  splitIntoCalls,
  planTotals,
  tableRowBytes,
  createRandomStream,
  sumFields,
  tokenStart,
  type MedldaContext,
} from './layout.ts';
import { drawWeights, sumSystems } from './weights.ts';
import { call } from '../../core/parallel/call.ts';

/** A phase's result. `count` returns the number of tokens, `sample` the changed tokens, `lambda` the lost counts. */
export type PhaseResult = number | void;

type SampleArgs = {
  readonly isFirstPass: boolean;
  /** Number of the round, which selects the random numbers. */
  readonly round: number;
};

/** Adds or subtracts the counts of a warm start's model: those of the words [low, high), and the totals at `copy`. */
function addPrior(
  ctx: MedldaContext,
  { low, high, copy }: Readonly<Record<'low' | 'high' | 'copy', number>>,
  sign: 1 | -1,
): void {
  const { from, topics } = ctx.options;
  if (from?.isPrior !== true) return;
  const { i32 } = ctx.arena;
  const [table, width] = [ctx.buffer('wordRows') / 4, tableRowBytes(ctx.options) / 4];
  for (let word = low; word < high; word++) {
    for (let at = i32[from.starts / 4 + word]!; at < i32[from.starts / 4 + word + 1]!; at++) {
      i32[table + word * width + i32[from.topics / 4 + at]!]! += sign * i32[from.counts / 4 + at]!;
    }
  }
  for (let k = 0; k < topics; k++) i32[copy / 4 + k]! += sign * i32[from.totals / 4 + k]!;
}

function sampleBlock(
  ctx: MedldaContext,
  block: number,
  { isFirstPass, round }: SampleArgs,
): PhaseResult {
  const { partitions: grid, kernels, arena, options, state } = ctx;
  const [row, column] = [Math.floor(block / grid), block % grid];
  const { from } = options;
  const copy = ctx.buffer('copies') + row * options.topics * 4;
  const totals = ctx.buffer('totals');
  arena.copy(copy, totals, options.topics * 4);
  writeAddress(arena, state.plan + 4 * planTotals, copy);
  const prng = createRandomStream(ctx, round, row);
  const [low, high] = [blockStart(ctx, column), blockStart(ctx, column + 1)];
  let changed = 0;
  if (!isFirstPass) addPrior(ctx, { low, high, copy }, 1);
  for (const { first, last } of splitIntoCalls(ctx, partDocumentRange(ctx, row))) {
    const [stateLow, stateHigh] = [prng.uint32(), prng.uint32()];
    const args = [first, last, low, high, stateLow, stateHigh, state.plan] as const;
    if (!isFirstPass) {
      const moved = kernels.medlda_sample(...args);
      assert(moved >= 0, 'medlda: no count is below 0');
      changed += moved;
    } else if (from === undefined) changed += kernels.medlda_open(...args);
    else {
      const { starts, topics, counts, totals: known } = from;
      changed += call(ctx, 'medlda_begin', {
        first,
        last,
        low,
        high,
        stateLow,
        stateHigh,
        plan: state.plan,
        starts,
        topics,
        counts,
        known,
      });
    }
  }
  if (!isFirstPass) addPrior(ctx, { low, high, copy }, -1);
  ctx.share('copies', row * options.topics * 4, options.topics * 4);
  const to = firstWorkerOfPart(ctx, grid, (row + grid - 1) % grid);
  shareWords(ctx, column, { name: 'wordRows', to });
  return changed;
}

/** Sends the rows of a block of words to the host of a worker, or to the scheduler's host. */
function shareWords(
  ctx: MedldaContext,
  block: number,
  { name, to }: { readonly name: 'wordRows' | 'meanRows'; readonly to?: number },
): void {
  const row = tableRowBytes(ctx.options);
  const [first, last] = [blockStart(ctx, block), blockStart(ctx, block + 1)];
  ctx.share(name, first * row, (last - first) * row, to);
}

/** Sums table rows into the part's per-topic totals; returns the number of rows whose token count is wrong. */
function countInconsistentRows(
  ctx: MedldaContext,
  rows: Range & { of: 'document' | 'word'; part: number },
) {
  const { kernels, arena, options } = ctx;
  const { first, last, of, part } = rows;
  const skip = part * options.topics * 4;
  const totals = ctx.buffer(`${of}Totals`) + skip;
  arena.i32.fill(0, totals / 4, totals / 4 + options.topics);
  ctx.share(`${of}Totals`, skip, options.topics * 4);
  const row = tableRowBytes(options);
  const starts = ctx.buffer(of === 'document' ? 'tokenStarts' : 'wordTokens') + first * 4;
  const table = ctx.buffer(`${of}Rows`) + first * row;
  return kernels.medlda_lost(last - first, options.topics, row, starts, table, totals);
}

/** `addsToMean`: the counts of words are added to the mean. */
type LambdaArgs = { readonly round: number; readonly addsToMean: boolean };

/**
 * Draws λ for a part's documents. Returns the number of document rows and word rows whose counts do not add up,
 * which is 0 unless there is a bug.
 */
function drawLambda(
  ctx: MedldaContext,
  part: number,
  { round, addsToMean }: LambdaArgs,
): PhaseResult {
  const { kernels, arena, state } = ctx;
  const sums = partSumsAddress(ctx, part);
  arena.f64.fill(0, sums / 8, sums / 8 + sumCells);
  ctx.share('sums', sums - ctx.buffer('sums'), sumCells * 8);
  const prng = createRandomStream(ctx, round, part);
  arena.i32.set([prng.uint32(), prng.uint32()], state.random / 4);
  const range = partDocumentRange(ctx, part);
  for (const { first, last } of splitIntoCalls(ctx, range)) {
    const correct = kernels.medlda_lambda(first, last, state.plan, sums, state.random);
    arena.f64[sums / 8 + sumFields.correct]! += correct;
  }
  if (addsToMean) addToWordMeans(ctx, part);
  const words = { first: blockStart(ctx, part), last: blockStart(ctx, part + 1) };
  const documents = countInconsistentRows(ctx, { ...range, of: 'document', part });
  return documents + countInconsistentRows(ctx, { ...words, of: 'word', part });
}

/** Adds a word block's rows to `meanRows`. After a full pass, the rotation has brought the block back to this host. */
function addToWordMeans(ctx: MedldaContext, block: number): void {
  const row = tableRowBytes(ctx.options);
  const [first, last] = [blockStart(ctx, block), blockStart(ctx, block + 1)];
  const [rows, means] = [ctx.buffer('wordRows'), ctx.buffer('meanRows')];
  ctx.kernels.i32_add(((last - first) * row) / 4, rows + first * row, means + first * row);
}

/** Sends the rows of a part's documents, and of the word block with the same index, to rank 0 for saving. */
function collect(ctx: MedldaContext, part: number): void {
  const row = tableRowBytes(ctx.options);
  const { first, last } = partDocumentRange(ctx, part);
  ctx.share('documentRows', first * row, (last - first) * row);
  for (const name of ['wordRows', 'meanRows'] as const) shareWords(ctx, part, { name });
}

/** Shares the state that the next pass needs: the part's documents, and the block of words with the same number. */
export function gather(ctx: MedldaContext, part: number): void {
  collect(ctx, part);
  const { first, last } = partDocumentRange(ctx, part);
  const tokens = [tokenStart(ctx, first), tokenStart(ctx, last)] as const;
  ctx.share('tokenTopics', tokens[0] * 4, (tokens[1] - tokens[0]) * 4);
  const lambdas = asCorpus(ctx.data).classes.length * 4;
  ctx.share('lambda', first * lambdas, (last - first) * lambdas);
}

export const phases = {
  count: countLocalWords,
  sumWordCounts,
  place: writeLocalTokens,
  sample: sampleBlock,
  lambda: drawLambda,
  sumSystems,
  weights: drawWeights,
  collect,
  gather,
};
