// The two samplers of a token's topic, and their data in scratch. Both draw from the same posterior, and use the same
// parts, blocks, rows and totals.
//
//   exact   assembly/lda/sample.ts      draws from the exact conditional; the time grows with the document's topics
//   mh      assembly/lda/proposals.ts   Metropolis-Hastings; the time is the same for all documents
import { assert } from '../../../base/assert.ts';
import { align, readAddress, writeAddress } from '../../../engine/memory/address.ts';
import type { Kernels } from '../../../engine/memory/signatures.ts';
import type { Range } from '../../../base/ranges.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import type { WarmStartTopics } from '../shared/trained-topics.ts';
import {
  entriesBefore,
  windowFields,
  currentWindow,
  resultFields,
  type LdaContext,
  type LdaShape,
  type SamplerName,
  type LdaBaseContext,
} from './layout.ts';
import { getWordTable, type WordTable } from './words.ts';

/** Bytes reserved for the plan in scratch. The arrays that it points to follow it. */
const planBytes = 128;
/** For mh: the maximum tokens of a word per visit (VISIT), and the number of proposals of each kind per token. */
const visitTokens = 16_384;
const mhSteps = 2;

/** A plan in a thread's scratch, and a function that allocates cleared memory there. */
type Scratch = {
  readonly shape: LdaShape;
  readonly at: number;
  readonly room: (bytes: number) => number;
};

export type Sampler = {
  readonly documentBytes: Kernels['lda_document_bytes'];
  /** Name of the kernel that lays out the documents. */
  readonly layoutKernel: 'lda_place' | 'lda_mh_place';
  readonly begin: Kernels['lda_begin'];
  readonly sample: Kernels['lda_sample'];
  /** Bytes of a token's topic in a part's `topics`. */
  readonly topicBytes: number;
  /** Writes the fields of the plan that only this sampler uses. */
  readonly plan: (ctx: LdaBaseContext, to: Scratch) => void;
};

/** Allocates the exact sampler's per-topic arrays (assembly/lda/sample.ts). `maxWordTopics`: maximum topics per word. */
function planSums(
  { arena }: LdaBaseContext,
  { shape, at, room }: Scratch,
  maxWordTopics = shape.topics,
) {
  const { topics, padded } = shape;
  const [q, counts, marks, list] = [padded * 4, topics * 4, topics, maxWordTopics * 4].map(room);
  const [sums, tops] = [(padded / 32) * 8, Math.ceil(padded / 1024) * 8].map(room);
  const running = room(Math.min(topics, shape.tokensMax) * 4);
  arena.i32.set([q, counts, marks, list, sums, tops, running] as number[], at / 4 + 10);
}

/** Allocates the tables of assembly/lda/proposals.ts, and the exact sampler's sums, which the first pass needs. */
function planMh(ctx: LdaBaseContext, to: Scratch): void {
  const { room, at } = to;
  const { topics } = to.shape;
  planSums(ctx, to, Math.max(topics, visitTokens));
  const [tokenTable, ends, kinds, guide] = [visitTokens, topics, topics, 2 * topics + 2].map(
    (count) => room(count * 4),
  );
  const alpha = [topics * 8, topics * 4].map(room);
  ctx.arena.i32.set([mhSteps, tokenTable, ends, kinds, guide, ...alpha] as number[], at / 4 + 25);
}

const samplers: Readonly<Record<SamplerName, (kernels: Kernels) => Sampler>> = {
  exact: (kernels) => ({
    documentBytes: kernels.lda_document_bytes,
    layoutKernel: 'lda_place',
    begin: kernels.lda_begin,
    sample: kernels.lda_sample,
    topicBytes: 4,
    plan: (ctx, to) => planSums(ctx, to),
  }),
  mh: (kernels) => ({
    documentBytes: kernels.lda_mh_bytes,
    layoutKernel: 'lda_mh_place',
    begin: kernels.lda_mh_begin,
    sample: kernels.lda_mh_sample,
    topicBytes: 0,
    plan: planMh,
  }),
};

export const getSampler = ({
  kernels,
  options,
}: Pick<LdaBaseContext, 'kernels' | 'options'>): Sampler => samplers[options.sampler](kernels);

/** Scratch of a sampler: 46 bytes for each topic, 8 for each token of a visit, and padding. */
export function samplerBytes({ padded }: Pick<LdaShape, 'padded'>): number {
  return 4096 + 64 * padded + 8 * visitTokens;
}

/** Writes the sampler's plan to this thread's scratch. Its arrays are zeroed once; kernels clear them for reuse. */
export function writePlan(ctx: LdaBaseContext, shape: LdaShape): number {
  const { arena, scratch } = ctx;
  let top = scratch.at + planBytes;
  const allocate = (bytes: number) => {
    const at = top;
    top += align(bytes + 64, 16);
    assert(top - scratch.at <= scratch.bytes, 'what a sampler keeps by topic fits scratch');
    arena.u8.fill(0, at, top);
    return at;
  };
  arena.u8.fill(0, scratch.at, top);
  arena.i32.set([shape.topics, shape.bits], scratch.at / 4);
  writeAddress(arena, scratch.at + 32, ctx.buffers.alpha32.byteOffset);
  getSampler(ctx).plan(ctx, { shape, at: scratch.at, room: allocate });
  return scratch.at;
}

/**
 * Minimum β in the first pass. That pass visits tokens word by word, and draws topics from the earlier tokens' counts.
 * With a small β, all tokens of a word would get the topic of its first token, and keep it for many passes.
 */
const firstPassBeta = 1;

type PlanTarget = {
  /** The part's copy of n_k. */
  readonly totals: number;
  /** The block of words. */
  readonly table: WordTable;
  readonly isFirstPass: boolean;
};

/** Points the sampler's plan at a part's tokens and a block of words. */
export function bindPlan(
  ctx: LdaContext,
  part: number,
  { totals, table, isFirstPass }: PlanTarget,
): number {
  const { state, arena } = ctx;
  const { plan, shape } = state;
  const descriptor = currentWindow(ctx, part);
  const words = plan / 4;
  arena.i32.set(
    [
      descriptor[windowFields.places]!,
      descriptor[windowFields.topics]!,
      descriptor[windowFields.starts]!,
      ...table,
    ],
    words + 2,
  );
  writeAddress(arena, plan + 36, totals);
  writeAddress(arena, plan + 68, descriptor[windowFields.documents]!);
  const fitted = ctx.buffers.results[resultFields.beta]!;
  const beta = isFirstPass ? Math.max(firstPassBeta, fitted) : fitted;
  arena.f64.set([beta, beta * shape.words], plan / 8 + 9);
  return plan;
}

/** i32 indices of fields in a sampler's plan (assembly/lda/sample.ts). `lengths` and `entries` follow `rows`. */
const planFields = { rows: 5, marks: 11 } as const;

/**
 * Runs `sample` on a range of a block's words, with the warm-start model's counts temporarily added to their counts.
 * Used in a warm start (assembly/lda/warm-start.ts).
 */
export function withPriorCounts(
  ctx: LdaContext,
  {
    starts,
    topics,
    counts,
    first,
    last,
    block,
  }: WarmStartTopics & Range & { readonly block: number },
  sample: () => number,
): number {
  const { arena, state } = ctx;
  const at = state.plan / 4;
  const blockTable = getWordTable(ctx, block);
  // Rows are numbered from the first of their block; each call of `sample` gets several rows.
  const lentRows = ctx.buffers.lentRows.byteOffset;
  const lentLengths = ctx.buffers.lentLengths.byteOffset;
  const lentEntries = ctx.buffers.lentEntries.byteOffset + entriesBefore(ctx, block) * 8;
  const [rows, lengths, entries] = blockTable;
  const marks = readAddress(arena, state.plan + 4 * planFields.marks);
  const table = { first, last, starts, topics, counts, rows, lengths, entries, marks };
  callKernel(ctx, 'lda_lend', {
    ...table,
    outRows: lentRows,
    outLengths: lentLengths,
    outEntries: lentEntries,
  });
  arena.i32.set([lentRows, lentLengths, lentEntries], at + planFields.rows);
  const changed = sample();
  callKernel(ctx, 'lda_take_back', { ...table, lentRows, lentLengths, lentEntries });
  arena.i32.set(blockTable, at + planFields.rows);
  return changed;
}
