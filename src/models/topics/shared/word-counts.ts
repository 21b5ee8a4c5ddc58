// N_w, the number of tokens of each word in the documents of all hosts. Each worker counts in its own V × i32, and an
// all-reduce leaves the sums in the buffer `wordFrequencies` of every host.
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Context } from '../../../engine/program/program.ts';
import { i32 } from '../../core/solver/buffers.ts';
import type { TypedPushContext } from '../../core/solver/typed-program.ts';
import { allocateZeros } from './arena-topics.ts';

type WithData = Pick<Context<unknown>, 'data'>;

const countWords = ({ data }: WithData) => (data as Corpus).words;

export const wordFrequencyBuffers = (setup: WithData) => ({
  wordFrequencies: i32(countWords(setup)),
});

/** Allocates a worker's counts, all 0. */
export const allocateWorkerCounts = (ctx: Context<unknown>): number =>
  allocateZeros(ctx, countWords(ctx) * 4);

/** Sums the counts of all workers, which it overwrites. Every worker must call it. */
export function sumWordCounts(
  ctx: TypedPushContext<
    unknown,
    { readonly perWord: number },
    ReturnType<typeof wordFrequencyBuffers>
  >,
): void {
  const { length, byteOffset: into } = ctx.buffers.wordFrequencies;
  ctx.allReduce({ type: 'i32', length, terms: ctx.state.perWord, into, sparse: true });
}
