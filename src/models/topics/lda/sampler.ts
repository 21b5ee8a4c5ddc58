// The two samplers of a token's topic, and their data in scratch. Both draw from the same posterior, and use the same
// parts, blocks, rows and totals.
//
//   exact   assembly/lda/sample.ts      draws from the exact conditional; the time grows with the document's topics
//   mh      assembly/lda/proposals.ts   Metropolis-Hastings; the time is the same for all documents
import { align } from '../../../engine/memory/address.ts';
import type { Kernels } from '../../../engine/memory/signatures.ts';
import type { Range } from '../../../base/ranges.ts';
import { type FieldValues, type StructView, viewStruct } from '../../../engine/memory/struct.ts';
import {
  SamplerPlan,
  MAX_VISIT_TOKENS,
  sumsBytes,
  topsBytes,
  guideBytes,
} from '../../../engine/memory/bindings/lda/plan.ts';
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

/** For mh: the number of proposals of each kind per token. */
const mhSteps = 2;

type PlanFields = FieldValues<typeof SamplerPlan>;
/** Allocates cleared memory in a thread's scratch. */
type Allocate = (bytes: number) => number;

export type Sampler = {
  readonly documentBytes: Kernels['lda_document_bytes'];
  /** Name of the kernel that lays out the documents. */
  readonly layoutKernel: 'lda_place' | 'lda_mh_place';
  readonly begin: Kernels['lda_begin'];
  readonly sample: Kernels['lda_sample'];
  /** Bytes of a token's topic in a part's `topics`. */
  readonly topicBytes: number;
  /** Allocates the sampler's arrays, and returns their fields of the plan. */
  readonly plan: (shape: LdaShape, allocate: Allocate) => PlanFields;
};

/** The exact sampler's arrays. `maxWordTopics`: maximum topics per word. */
const planSums = (
  { nComponents, padded, tokensMax }: LdaShape,
  allocate: Allocate,
  maxWordTopics = nComponents,
): PlanFields => ({
  q: allocate(padded * 4),
  counts: allocate(nComponents * 4),
  marks: allocate(nComponents),
  listed: allocate(maxWordTopics * 4),
  sums: allocate(sumsBytes(nComponents)),
  tops: allocate(topsBytes(nComponents)),
  running: allocate(Math.min(nComponents, tokensMax) * 4),
});

/** The tables of the proposals, and the exact sampler's sums, which the first pass needs. */
function planMh(shape: LdaShape, allocate: Allocate): PlanFields {
  const { nComponents } = shape;
  return {
    ...planSums(shape, allocate, Math.max(nComponents, MAX_VISIT_TOKENS)),
    steps: mhSteps,
    tokenTopics: allocate(MAX_VISIT_TOKENS * 4),
    ends: allocate(nComponents * 4),
    tableTopics: allocate(nComponents * 4),
    guide: allocate(guideBytes(nComponents)),
    alphaEnds: allocate(nComponents * 8),
    alphaGuide: allocate(nComponents * 4),
  };
}

const samplers: Readonly<Record<SamplerName, (kernels: Kernels) => Sampler>> = {
  exact: (kernels) => ({
    documentBytes: kernels.lda_document_bytes,
    layoutKernel: 'lda_place',
    begin: kernels.lda_begin,
    sample: kernels.lda_sample,
    topicBytes: 4,
    plan: planSums,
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

/** Lays out a sampler's plan at `at`, followed by its arrays. Returns their fields, and the end of the last. */
function layOutPlan(shape: LdaShape, plan: Sampler['plan'], at: number) {
  let end = at + align(SamplerPlan.bytes, 16);
  const fields = plan(shape, (bytes) => {
    const start = end;
    end += align(bytes + 64, 16);
    return start;
  });
  return { fields, end };
}

/** Scratch of a thread, for either sampler. */
export const samplerBytes = (shape: LdaShape): number => layOutPlan(shape, planMh, 0).end;

/** Writes the sampler's plan to this thread's scratch. Its arrays are zeroed once; kernels clear them for reuse. */
export function writePlan(ctx: LdaBaseContext, shape: LdaShape): StructView<typeof SamplerPlan> {
  const { arena, buffers } = ctx;
  const { at } = ctx.scratch;
  const { fields, end } = layOutPlan(shape, getSampler(ctx).plan, at);
  arena.wipe(at, end - at);
  const plan = viewStruct(arena, SamplerPlan, at);
  plan.set({
    k: shape.nComponents,
    bits: shape.bits,
    alpha: buffers.alpha32.byteOffset,
    ...fields,
  });
  return plan;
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
  const { plan, shape } = ctx.state;
  const descriptor = currentWindow(ctx, part);
  const fitted = ctx.buffers.results[resultFields.beta]!;
  const beta = isFirstPass ? Math.max(firstPassBeta, fitted) : fitted;
  plan.set({
    places: descriptor[windowFields.places]!,
    topics: descriptor[windowFields.topics]!,
    starts: descriptor[windowFields.starts]!,
    documents: descriptor[windowFields.documents]!,
    ...table,
    totals,
    beta,
    vBeta: beta * shape.words,
  });
  return plan.at;
}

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
  const { plan } = ctx.state;
  const blockTable = getWordTable(ctx, block);
  // Rows are numbered from the first of their block; each call of `sample` gets several rows.
  const lentRows = ctx.buffers.lentRows.byteOffset;
  const lentLengths = ctx.buffers.lentLengths.byteOffset;
  const lentEntries = ctx.buffers.lentEntries.byteOffset + entriesBefore(ctx, block) * 8;
  // These kernels need a zeroed i32 per topic. The plan's own marks are bytes.
  const marks = plan.get('counts');
  const table = { first, last, starts, topics, counts, ...blockTable, marks };
  callKernel(ctx, 'lda_lend', {
    ...table,
    outRows: lentRows,
    outLengths: lentLengths,
    outEntries: lentEntries,
  });
  plan.set({ rows: lentRows, lengths: lentLengths, entries: lentEntries });
  const changed = sample();
  callKernel(ctx, 'lda_take_back', { ...table, lentRows, lentLengths, lentEntries });
  plan.set(blockTable);
  return changed;
}
