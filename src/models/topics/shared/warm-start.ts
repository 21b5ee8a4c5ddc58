// Warm start of topic models. The batch's vocabulary begins with that of the saved model. The first pass draws the
// tokens' initial topics from the saved word counts (assembly/lda/warm-start.ts); new words get theirs from the rest of the
// document.
//
// Usually the batch has new documents. The saved counts then stay a prior in all passes, and the result is their sum
// with the batch's counts: absent words keep theirs. But if the batch has each word at least as often as the model, it
// is assumed to include the earlier documents, as when an interrupted training resumes. Its counts replace the saved ones.
import { allReduceSums, collective } from '../../../base/collective.ts';
import { msg } from '../../../base/message.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import {
  checkShape,
  throwWarmStartError,
  tensorAddress,
} from '../../core/warm-start/warm-start-checks.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { loadBlock, stagingBytes } from '../lda/windows.ts';
import type { WarmStartTopics } from './trained-topics.ts';

function viewIntegers({ i32 }: Arena, model: Pick<TrainedModel, 'tensors'>, name: string) {
  const { at, shape } = findTensor(model, name)!;
  return i32.subarray(at / 4, at / 4 + shape[0]!);
}

/** The number of tokens of each word, over all hosts. */
async function countTokens({ host: { arena }, world }: Session, data: Corpus) {
  const { i32 } = arena;
  const tokens = new Float64Array(data.words);
  const mark = arena.mark();
  const staging = arena.allocate(stagingBytes(data));
  for (const block of data.blocks) {
    const { documents, rowStart, index, count } = loadBlock({ arena, data, staging }, block);
    for (let at = i32[rowStart / 4]!; at < i32[rowStart / 4 + documents]!; at++) {
      tokens[i32[index / 4 + at]!]! += i32[count / 4 + at]!;
    }
  }
  arena.release(mark);
  await collective(world, 'tokens', (comm) => allReduceSums(world, comm, tokens));
  return tokens;
}

/** @throws ERR_CONFIG if the model has a different number of topics, or none of the batch's words */
export async function loadWarmStartTopics(
  session: Session,
  from: TrainedModel,
  { data, nComponents: requested }: { readonly data: Corpus; readonly nComponents: number },
): Promise<WarmStartTopics> {
  checkShape(from, 'nComponents', requested);
  const { arena } = session.host;
  const saved = viewIntegers(arena, from, 'word_starts');
  const counts = viewIntegers(arena, from, 'word_counts');
  const [words, entries] = [saved.length - 1, counts.length];
  const tokens = (await countTokens(session, data)).subarray(0, words);
  if (tokens.every((count) => count === 0)) {
    const rule = `the data shares no words with the model's vocabulary of ${words}`;
    throwWarmStartError(rule);
  }
  const countSaved = (word: number) =>
    counts.subarray(saved[word], saved[word + 1]).reduce((sum, count) => sum + count, 0);
  const starts = new Int32Array(data.words + 1).fill(entries);
  starts.set(saved);
  return {
    starts: allocateIntegers(arena, starts),
    topics: tensorAddress(from, 'word_topics'),
    counts: tensorAddress(from, 'word_counts'),
    totals: tensorAddress(from, 'topic_totals'),
    entries,
    isPrior: tokens.some((count, word) => count < countSaved(word)),
  };
}

/** Names of the tensors of counts by word: their prefix, and the tensor with their sums. */
const totalsNames = { word: 'topic_totals', mean: 'mean_totals' } as const;

/** Adds the saved counts, times `factor`, to the trained ones. This host must have the counts of all words. */
export function addSavedCounts(
  arena: Arena,
  { from, tensors }: { readonly from: TrainedModel; readonly tensors: readonly Tensor[] },
  name: keyof typeof totalsNames,
  factor = 1,
): readonly Tensor[] {
  const [trained, saved] = [{ tensors }, from].map((model, i) => {
    const view = (part: string) => viewIntegers(arena, model, `${name}_${part}`);
    const lists = { starts: view('starts'), topics: view('topics'), counts: view('counts') };
    return { ...lists, factor: i === 0 ? 1 : factor };
  });
  const starts = new Int32Array(trained!.starts.length);
  const topics = new Int32Array(trained!.topics.length + saved!.topics.length);
  const counts = new Int32Array(topics.length);
  const totals = new Int32Array(findTensor(from, totalsNames[name])!.shape[0]!);
  let end = 0;
  for (let word = 0; word + 1 < starts.length; word++) {
    const sums = new Map<number, number>();
    for (const lists of [trained!, saved!]) {
      for (let at = lists.starts[word] ?? 0; at < (lists.starts[word + 1] ?? 0); at++) {
        const count = Math.max(1, Math.round(lists.factor * lists.counts[at]!));
        sums.set(lists.topics[at]!, (sums.get(lists.topics[at]!) ?? 0) + count);
      }
    }
    for (const [topic, count] of [...sums].sort(([a], [b]) => a - b)) {
      if (totals[topic]! + count >= 2 ** 31) {
        const rule = `a topic must have fewer than ${2 ** 31} tokens, and topic ${topic} would exceed that`;
        throwWarmStartError(rule, msg`remove --warm-start`);
      }
      topics[end] = topic;
      counts[end++] = count;
      totals[topic]! += count;
    }
    starts[word + 1] = end;
  }
  const merged = new Map([
    [`${name}_starts`, starts],
    [`${name}_topics`, topics.subarray(0, end)],
    [`${name}_counts`, counts.subarray(0, end)],
    [totalsNames[name], totals],
  ]);
  return tensors.map((tensor) => {
    const values = merged.get(tensor.name);
    if (values === undefined) return tensor;
    return { ...tensor, shape: [values.length], at: allocateIntegers(arena, values) };
  });
}
