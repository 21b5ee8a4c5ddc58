// Measurements of lda: the joint log-likelihood, a check that no count was lost, and updates of α and β; also writes
// the topics of documents for saving.
import { hostOfWorker, hostParts } from '../../core/parallel/phases.ts';
import { viewRecord, callKernel } from '../../core/solver/buffers.ts';
import { addToSums, checkTotals } from '../shared/topic-totals.ts';
import {
  asCorpus,
  ldaShape,
  windowFields,
  currentWindow,
  resultFields,
  sumFields,
  sumOverParts,
  windowDescriptors,
  type LdaContext,
  type LdaBaseContext,
  viewPartSums,
} from './layout.ts';
import { partDocumentRange } from './windows.ts';
import { getWordBlock, wordCountsAddress } from './words.ts';

/** Minimum α of a topic, so that a topic without tokens can gain some again. */
const minAlpha = 1e-6;

/**
 * Measures the documents of a part's current window; returns false if a count was lost. The first window clears the
 * sums.
 */
export function measureDocuments(ctx: LdaContext, part: number, window: number): boolean {
  const { buffers } = ctx;
  const { nComponents, bits } = ctx.state.shape;
  const descriptor = currentWindow(ctx, part);
  const sums = viewPartSums(ctx, part);
  if (window === 0) sums.fill(0);
  ctx.shareArray(sums);
  const lost = addToSums(ctx, 'documents', (totals) =>
    callKernel(ctx, 'lda_documents', {
      count: descriptor[windowFields.count]!,
      k: nComponents,
      bits,
      alphaSum: ctx.buffers.results[resultFields.alphaSum]!,
      documents: descriptor[windowFields.documents]!,
      alpha: buffers.alpha,
      totals,
      sums,
    }),
  );
  return lost === 0;
}

/** Measures the words of block `part`, after all documents; returns false if a count was lost. */
export function measureBlock(ctx: LdaContext, part: number): boolean {
  const { count, rows, lengths, entries } = getWordBlock(ctx, part);
  const sums = viewPartSums(ctx, part);
  ctx.shareArray(sums);
  const lost = addToSums(ctx, 'words', (totals) =>
    callKernel(ctx, 'lda_words', {
      first: 0,
      last: count,
      beta: ctx.buffers.results[resultFields.beta]!,
      counts: wordCountsAddress(ctx, part),
      rows,
      lengths,
      entries,
      totals,
      sums: sums.subarray(sumFields.words),
    }),
  );
  return lost === 0;
}

/** The log-likelihood per token, from the sums of the parts. Checks that their counts add up to n_k exactly. */
export function computeLikelihood(ctx: LdaBaseContext): number {
  const { kernels, partitions: grid } = ctx;
  const { nComponents, words } = ldaShape(ctx);
  checkTotals(ctx);
  const { results } = ctx.buffers;
  const totals = ctx.buffers.totals.byteOffset;
  const topicTerm = kernels.lda_totals(nComponents, words * results[resultFields.beta]!, totals);
  const total =
    sumOverParts(ctx, grid, sumFields.documents) +
    sumOverParts(ctx, grid, sumFields.words) +
    topicTerm;
  results[resultFields.likelihood] = total / asCorpus(ctx.data).tokens;
  return results[resultFields.likelihood]!;
}

/** A part's gradient sums: K for α, one for Σα, one for β. */
function sharePartGradients(ctx: LdaContext, part: number): Float64Array {
  const gradients = viewRecord(ctx.buffers.slopes, part, ctx.state.shape.nComponents + 2);
  ctx.shareArray(gradients);
  return gradients;
}

/** Adds a part's current window of documents to the gradient sums for α. The first window clears the sums. */
export function addDocumentGradients(ctx: LdaContext, part: number, window: number): void {
  const { kernels, buffers } = ctx;
  const { nComponents, bits } = ctx.state.shape;
  const descriptor = currentWindow(ctx, part);
  const gradients = sharePartGradients(ctx, part);
  if (window === 0) gradients.fill(0);
  kernels.lda_document_slopes(
    descriptor[windowFields.count]!,
    nComponents,
    bits,
    buffers.results[resultFields.alphaSum]!,
    descriptor[windowFields.documents]!,
    buffers.alpha.byteOffset,
    gradients.byteOffset,
  );
}

/** Computes the gradient sum for β from the words of block `part`. */
export function computeWordGradient(ctx: LdaContext, part: number): void {
  const { count, rows, lengths, entries } = getWordBlock(ctx, part);
  const beta = ctx.buffers.results[resultFields.beta]!;
  const gradients = sharePartGradients(ctx, part);
  gradients[gradients.length - 1] = ctx.kernels.lda_word_slopes(
    0,
    count,
    beta,
    rows,
    lengths,
    entries,
  );
}

/** One step of Minka's fixed-point iteration for α and β, from the parts' sums. */
export function updatePriors(ctx: LdaBaseContext): void {
  const { kernels, buffers, partitions: grid } = ctx;
  const { nComponents, words } = ldaShape(ctx);
  const cells = nComponents + 2;
  const { slopes, results } = buffers;
  const gradients = slopes.byteOffset;
  for (let part = 1; part < grid; part++) {
    kernels.f64_axpy(cells, 1, gradients + part * cells * 8, gradients);
  }
  const [alpha, alpha32] = [buffers.alpha.byteOffset, buffers.alpha32.byteOffset];
  results[resultFields.alphaSum] = kernels.lda_alpha(
    nComponents,
    minAlpha,
    gradients,
    alpha,
    alpha32,
  );
  const beta = results[resultFields.beta]!;
  const topicTerm = kernels.lda_total_slopes(nComponents, words * beta, buffers.totals.byteOffset);
  const wordTerm = slopes[cells - 1]!;
  results[resultFields.beta] = Math.max(minAlpha, (beta * wordTerm) / (words * topicTerm));
}

/**
 * Writes the topics of a part's documents, in all windows, in the format of a saved model. The output goes after
 * this host's earlier parts. All parts must have been measured.
 */
export function exportDocuments(ctx: LdaContext, part: number): void {
  const { buffers, partitions: grid, state } = ctx;
  const { nComponents, bits } = state.shape;
  const localParts = hostParts(ctx, grid, hostOfWorker(ctx, ctx.worker));
  const before = sumOverParts(ctx, localParts.first, sumFields.documentEntries);
  const { first, last } = partDocumentRange(ctx, part);
  const firstOnHost = asCorpus(ctx.data).first;
  const descriptors = windowDescriptors(ctx, part);
  let [document, end] = [first, sumOverParts(ctx, part, sumFields.documentEntries)];
  for (let window = 0; window < ctx.options.windows; window++) {
    const descriptor = descriptors(window);
    end = callKernel(ctx, 'lda_export_documents', {
      count: descriptor[windowFields.count]!,
      k: nComponents,
      bits,
      place: end,
      documents: descriptor[windowFields.documents]!,
      starts: buffers.docStarts.subarray(document - firstOnHost),
      topics: buffers.docTopics.byteOffset - before * 4,
      counts: buffers.docCounts.byteOffset - before * 4,
    });
    document += descriptor[windowFields.count]!;
  }
  buffers.docStarts[last - firstOnHost] = end;
}
