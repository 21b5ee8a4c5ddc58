// n_k, the number of tokens of each topic. Each part of the documents samples with its own copy s̃_p. The changes of the
// copies are integers, so they are summed exactly in any order: on each host, and then with the reports (`summedBuffer`).
//
//   buffer `totals`      n_k, as of the last merge; `copies`: G copies of it
//   buffer `topicSums`   3 × K: the changes since that merge │ Σ_d n_dk │ Σ_w n_kw; the last two only for a check
//
// The drift Δ_t = (1/(G·M)) Σ_p ‖s̃_p − s‖₁ compares the copies with the merged s. So a part measures its term afterwards,
// before it renews its copy.
import { assert } from '../../../base/assert.ts';
import { i32, viewRecord } from '../../core/solver/buffers.ts';
import type { ArraySharing, TypedContext } from '../../core/solver/typed-program.ts';
import { checkTopicTotals } from './stored.ts';

export const topicTotalBuffers = (grid: number, nComponents: number) => ({
  totals: i32(nComponents),
  copies: i32(grid * nComponents),
  topicSums: i32(3 * nComponents),
});

type TotalsContext = TypedContext<unknown, ReturnType<typeof topicTotalBuffers>>;

/** `perTopic`: the worker's own K counts. */
type WorkerContext = TotalsContext & { readonly state: { readonly perTopic: Int32Array } };

const sumRecords = { changes: 0, documents: 1, words: 2 } as const;
type SumName = keyof typeof sumRecords;

const viewSums = ({ buffers }: TotalsContext, name: SumName) =>
  viewRecord(buffers.topicSums, sumRecords[name], buffers.totals.length);

export const viewCopy = ({ buffers }: TotalsContext, part: number): Int32Array =>
  viewRecord(buffers.copies, part, buffers.totals.length);

/** Adds K counts to the sums of all workers. `count` adds them to the zeros at an address; its result is returned. */
export function addToSums<T>(ctx: WorkerContext, name: SumName, count: (at: number) => T): T {
  const { length, byteOffset: at } = ctx.state.perTopic.fill(0);
  const result = count(at);
  ctx.kernels.i32_add_atomic(length, at, viewSums(ctx, name).byteOffset);
  return result;
}

/** Hands in the changes of a part's copy, for the next merge. */
export function submitCopy(ctx: WorkerContext, part: number): void {
  const { length, byteOffset: totals } = ctx.buffers.totals;
  const copy = viewCopy(ctx, part).byteOffset;
  addToSums(ctx, 'changes', (at) => ctx.kernels.lda_gain(length, totals, copy, at));
}

/** ‖s̃_p − s‖₁, after a merge. */
export function measureDrift(ctx: TotalsContext, part: number): number {
  const { length, byteOffset: totals } = ctx.buffers.totals;
  return ctx.kernels.i32_distance(length, viewCopy(ctx, part).byteOffset, totals);
}

/** Adds the submitted changes to n_k, and sends it to all hosts. `tokens`: how many have a topic, if that is known. */
export function mergeCopies(ctx: TotalsContext & ArraySharing, tokens: number | undefined): void {
  const [{ totals }, changes] = [ctx.buffers, viewSums(ctx, 'changes')];
  ctx.kernels.i32_add(totals.length, changes.byteOffset, totals.byteOffset);
  changes.fill(0);
  ctx.shareArray(totals);
  if (tokens === undefined || ctx.kernels.i32_total(totals.length, totals.byteOffset) === tokens)
    return;
  checkTopicTotals(totals);
  assert(false, 'Σ_k n_k is the tokens that have a topic');
}

/** Asserts that the counts of all documents, and those of all words, have added up to n_k. Clears these sums. */
export function checkTotals(ctx: TotalsContext): void {
  const { length, byteOffset: totals } = ctx.buffers.totals;
  for (const name of ['documents', 'words'] as const) {
    const sums = viewSums(ctx, name);
    const distance = ctx.kernels.i32_distance(length, sums.byteOffset, totals);
    assert(distance === 0, `the topic counts of all ${name} add up to n_k`);
    sums.fill(0);
  }
}
