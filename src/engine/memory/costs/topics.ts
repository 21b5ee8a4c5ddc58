// Costs of the topic model kernels: see ../costs.ts. The real cost of a token depends on the topics of its document and
// its word. The minimum is one random access to its document.
import { SamplerPlan } from '../bindings/lda/plan.ts';
import { MedldaPlan } from '../bindings/medlda/plan.ts';
import type { Costs, MemoryReader } from '../cost.ts';

type Words = { readonly first: number; readonly last: number; readonly plan: number };

/** Token counts: `tokens` for the listed words [first, last), and `all` for every word up to `last`. */
function countTokens(data: MemoryReader, { first, last, plan }: Words) {
  const starts = data.address(plan + SamplerPlan.fields.starts.offset);
  const end = data.i32(starts + 8 * last + 4);
  return { tokens: end - data.i32(starts + 8 * first + 4), all: end };
}

const maxSamples = 64;

/** Tokens of documents [first, last) whose words are in [low, high), estimated from some documents. */
function estimateTokens(
  data: MemoryReader,
  { first, last, low, high, plan }: Words & { readonly low: number; readonly high: number },
): number {
  const starts = data.address(plan + MedldaPlan.fields.starts.offset);
  const words = data.address(plan + MedldaPlan.fields.words.offset);
  const samples = Math.min(last - first, maxSamples);
  let total = 0;
  for (let i = 0; i < samples; i++) {
    const document = starts + 4 * (first + Math.floor((i * (last - first)) / samples));
    for (let token = data.i32(document); token < data.i32(document + 4); token++) {
      const word = data.i32(words + 4 * token);
      total += Number(word >= low && word < high);
    }
  }
  return samples === 0 ? 0 : (total * (last - first)) / samples;
}

export const topicCosts: Costs = {
  lda_sample(args, data) {
    const { tokens, all } = countTokens(data, args);
    return { bytes: 12 * tokens, operations: 0, loads: tokens, among: 8 * all };
  },
  /** Two random reads per token: its own document, and the document of another token of the same word. */
  lda_mh_sample(args, data) {
    const { tokens, all } = countTokens(data, args);
    return { bytes: 4 * tokens, operations: 0, loads: 2 * tokens, among: 8 * all };
  },
  medlda_sample(args, data) {
    const { first, last, plan } = args;
    const tokens = estimateTokens(data, args);
    const rowBytes = data.i32(plan + MedldaPlan.fields.rowBytes.offset);
    // Five operations per token and topic: four factors of the topic's weight, and a running sum.
    const operations = (5 * tokens * rowBytes) / 4;
    return { bytes: tokens * (8 + rowBytes) + (last - first) * rowBytes, operations };
  },
  medlda_system({ first, last, plan }, data) {
    const k = data.i32(plan + MedldaPlan.fields.k.offset);
    const rowBytes = data.i32(plan + MedldaPlan.fields.rowBytes.offset);
    return { bytes: (last - first) * rowBytes + 8 * k * k, operations: (last - first) * k * k };
  },
};
