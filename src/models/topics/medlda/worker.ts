// The workers' side of medlda: draws topics of a block and λ of a part's documents. η is in weights.ts.
import { assert } from '../../../base/assert.ts';
import type { Range } from '../../../base/ranges.ts';
import { viewStruct } from '../../../engine/memory/struct.ts';
import { MedldaPlan, tableWidth } from '../../../engine/memory/bindings/medlda/plan.ts';
import { firstWorkerOfPart } from '../../core/parallel/phases.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { asCorpus, viewPartSums } from '../lda/layout.ts';
import { partDocumentRange } from '../lda/windows.ts';
import { addToSums, measureDrift, submitCopy, viewCopy } from '../shared/topic-totals.ts';
import { sumWordCounts } from '../shared/word-counts.ts';
import {
  countDocumentEntries,
  countLocalWords,
  exportDocuments,
  exportWords,
  gatherWords,
  writeLocalTokens,
} from './counts.ts';
import {
  blockWords,
  splitIntoCalls,
  tableRowBytes,
  createRandomStream,
  sumFields,
  tokenStart,
  type MedldaContext,
  viewRows,
} from './layout.ts';
import { drawWeights, sumSystems } from './weights.ts';

/** A phase's result. `count` returns the number of tokens, `sample` and `drift` a term of the drift, `lambda` the lost counts,
 * and `exportDocuments` a term of the likelihood. */
export type PhaseResult = number | void;

type SampleArgs = {
  readonly isFirstPass: boolean;
  /** Number of the round, which selects the random numbers. */
  readonly round: number;
};

/** Adds or subtracts the counts of a warm start's model: those of the words [low, high), and the totals in `copy`. */
function addPrior(
  ctx: MedldaContext,
  { low, high, copy }: { readonly low: number; readonly high: number; readonly copy: Int32Array },
  sign: 1 | -1,
): void {
  const { from, nComponents } = ctx.options;
  if (from?.isPrior !== true) return;
  const { i32 } = ctx.arena;
  const [table, width] = [ctx.buffers.wordRows, tableWidth(nComponents)];
  for (let word = low; word < high; word++) {
    for (let at = i32[from.starts / 4 + word]!; at < i32[from.starts / 4 + word + 1]!; at++) {
      table[word * width + i32[from.topics / 4 + at]!]! += sign * i32[from.counts / 4 + at]!;
    }
  }
  for (let k = 0; k < nComponents; k++) copy[k]! += sign * i32[from.totals / 4 + k]!;
}

/** Returns the part's term of the drift after the previous stratum, or 0 in the first of a pass. */
function sampleBlock(
  ctx: MedldaContext,
  block: number,
  { isFirstPass, round }: SampleArgs,
): PhaseResult {
  const { partitions: grid, kernels, arena, buffers, options, state } = ctx;
  const [row, column] = [Math.floor(block / grid), block % grid];
  const { from } = options;
  const drift = row === column ? 0 : measureDrift(ctx, row);
  const copy = viewCopy(ctx, row);
  arena.copy(copy.byteOffset, buffers.totals.byteOffset, copy.byteLength);
  viewStruct(arena, MedldaPlan, state.plan).set({ totals: copy.byteOffset });
  const prng = createRandomStream(ctx, round, row);
  const words = blockWords(ctx, column);
  const { first: low, last: high } = words;
  if (!isFirstPass) addPrior(ctx, { low, high, copy }, 1);
  for (const { first, last } of splitIntoCalls(ctx, partDocumentRange(ctx, row))) {
    const [stateLow, stateHigh] = [prng.uint32(), prng.uint32()];
    const args = [first, last, low, high, stateLow, stateHigh, state.plan] as const;
    if (!isFirstPass) {
      const moved = kernels.medlda_sample(...args);
      assert(moved >= 0, 'medlda: no count is below 0');
    } else if (from === undefined) kernels.medlda_open(...args);
    else {
      const { starts, topics, counts, totals: known } = from;
      callKernel(ctx, 'medlda_begin', {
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
  submitCopy(ctx, row);
  const to = firstWorkerOfPart(ctx, grid, (row + grid - 1) % grid);
  ctx.shareArray(viewRows(ctx, buffers.wordRows, words), to);
  return drift;
}

/** Sums table rows by topic, for `checkTotals`; returns the number of rows whose token count is wrong. */
function countInconsistentRows(ctx: MedldaContext, rows: Range & { of: 'document' | 'word' }) {
  const { kernels, buffers, options } = ctx;
  const { first, last, of } = rows;
  const starts = (of === 'document' ? buffers.tokenStarts : buffers.wordTokens).subarray(first);
  const table = viewRows(ctx, buffers[`${of}Rows`], rows);
  const sizes = [last - first, options.nComponents, tableRowBytes(options)] as const;
  return addToSums(ctx, `${of}s`, (totals) =>
    kernels.medlda_lost(...sizes, starts.byteOffset, table.byteOffset, totals),
  );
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
  const sums = viewPartSums(ctx, part).fill(0);
  ctx.shareArray(sums);
  const prng = createRandomStream(ctx, round, part);
  arena.i32.set([prng.uint32(), prng.uint32()], state.random / 4);
  const range = partDocumentRange(ctx, part);
  for (const { first, last } of splitIntoCalls(ctx, range)) {
    const correct = kernels.medlda_lambda(first, last, state.plan, sums.byteOffset, state.random);
    sums[sumFields.correct]! += correct;
  }
  const words = blockWords(ctx, part);
  if (addsToMean) addToWordMeans(ctx, words);
  const documents = countInconsistentRows(ctx, { ...range, of: 'document' });
  return documents + countInconsistentRows(ctx, { ...words, of: 'word' });
}

/** Adds a word block's rows to `meanRows`. After a full pass, the rotation has brought the block back to this host. */
function addToWordMeans(ctx: MedldaContext, words: Range): void {
  const rows = viewRows(ctx, ctx.buffers.wordRows, words);
  const means = viewRows(ctx, ctx.buffers.meanRows, words);
  ctx.kernels.i32_add(rows.length, rows.byteOffset, means.byteOffset);
}

/** Sends rank 0 the state that the next pass needs: the part's documents, and the block of words with the same number. */
export function gather(ctx: MedldaContext, part: number): void {
  const { documentRows, wordRows, meanRows, tokenTopics, lambda } = ctx.buffers;
  const { first, last } = partDocumentRange(ctx, part);
  ctx.shareArray(viewRows(ctx, documentRows, { first, last }), 0);
  for (const table of [wordRows, meanRows])
    ctx.shareArray(viewRows(ctx, table, blockWords(ctx, part)), 0);
  ctx.shareArray(tokenTopics.subarray(tokenStart(ctx, first), tokenStart(ctx, last)), 0);
  const classes = asCorpus(ctx.data).classes.length;
  ctx.shareArray(lambda.subarray(first * classes, last * classes), 0);
}

export const phases = {
  count: countLocalWords,
  sumWordCounts,
  place: writeLocalTokens,
  sample: sampleBlock,
  drift: measureDrift,
  lambda: drawLambda,
  sumSystems,
  weights: drawWeights,
  countEntries: countDocumentEntries,
  exportDocuments,
  gatherWords,
  exportWords,
  gather,
};
