// N_w, the number of tokens of each word in the documents of all hosts. Each worker counts in its own V × i32, and an
// all-reduce leaves the sums in the buffer `wordFrequencies` of every host.
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { BufferSpec, Context, PushContext } from '../../../engine/program/program.ts';
import { allocateZeros } from './arena-topics.ts';

type WithData = Pick<Context<unknown>, 'data'>;

const countWords = ({ data }: WithData) => (data as Corpus).words;

export const wordFrequencyBuffer = (setup: WithData): BufferSpec => ({
  name: 'wordFrequencies',
  bytes: countWords(setup) * 4,
});

/** Allocates a worker's counts, all 0. */
export const allocateWorkerCounts = (ctx: Context<unknown>): number =>
  allocateZeros(ctx, countWords(ctx) * 4);

/** Sums the counts of all workers, which it overwrites. Every worker must call it. */
export function sumWordCounts(ctx: PushContext<unknown, { readonly perWord: number }>): void {
  const into = ctx.buffer('wordFrequencies');
  ctx.allReduce({
    type: 'i32',
    length: countWords(ctx),
    terms: ctx.state.perWord,
    into,
    sparse: true,
  });
}
