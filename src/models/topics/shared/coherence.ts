// Coherence of topics: whether a topic's top words occur together (NPMI, Bouma 2009; as a measure of topics Lau, Newman and
// Baldwin 2014). D(i) and D(i, j) are the numbers of documents that contain the words, of D documents, and p = D(·) / D:
//
//   mean over pairs i < j of the top words by weight   ln (p_ij / (p_i p_j)) / −ln p_ij    in [−1, 1], 0: independent
//
// A pair scores −1 if its words never co-occur, and 1 if both are in every document. Pairs with a word that occurs in
// no document are skipped. A topic without pairs scores NaN, and is left out of the mean over topics.
import { allReduceSums, collective } from '../../../base/collective.ts';
import { allocateZeros, type KernelMemory } from './arena-topics.ts';
import { runInference, type InferenceInput } from './run-inference.ts';
import { rankTopWordsAcrossHosts } from './words.ts';

/** Number of top words per topic that coherence is computed on. */
const coherenceWords = 10;

type Coherence = { readonly npmi: Float64Array; readonly meanNpmi: number };

/** Number of documents that contain both top words i and j of a topic (i ≤ j); for i = j, those containing word i. */
type PairCounts = (topic: number, i: number, j: number) => number;

export function computeNpmi(
  both: number,
  first: number,
  second: number,
  documents: number,
): number {
  if (both === 0) return -1;
  if (both === documents) return 1;
  return Math.log((both * documents) / (first * second)) / -Math.log(both / documents);
}

const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

/** Coherence from counts; topic k has `wordCounts[k]` words. */
export function coherenceFromCounts(
  wordCounts: Int32Array,
  documents: number,
  counts: PairCounts,
): Coherence {
  const npmi = Float64Array.from(wordCounts, (words, k) => {
    const pairs: number[] = [];
    for (let j = 1; j < words; j++) {
      for (let i = 0; i < j; i++) {
        const [first, second] = [counts(k, i, i), counts(k, j, j)];
        if (first > 0 && second > 0)
          pairs.push(computeNpmi(counts(k, i, j), first, second, documents));
      }
    }
    return mean(pairs);
  });
  return { npmi, meanNpmi: mean([...npmi].filter((value) => !isNaN(value))) };
}

/** Writes an index from each word to its (topic, rank) pairs, as topics_cooccur reads it; returns byte offsets. */
function buildPairIndex(
  memory: KernelMemory,
  words: number,
  lists: readonly (readonly number[])[],
  top: number,
) {
  const nComponents = lists.length;
  const starts = allocateZeros(memory, (words + 1) * 4);
  const places = allocateZeros(memory, nComponents * top * 4);
  const { i32 } = memory.arena;
  const entries = lists.flatMap((list, k) =>
    list.map((word, rank) => ({ word, place: 32 * k + rank })),
  );
  entries.sort((a, b) => a.word - b.word || a.place - b.place);
  entries.forEach(({ place }, i) => (i32[places / 4 + i] = place));
  for (const { word } of entries) i32[starts / 4 + word + 1]! += 1;
  for (let w = 0; w < words; w++) i32[starts / 4 + w + 1]! += i32[starts / 4 + w]!;
  return {
    starts,
    places,
    counts: allocateZeros(memory, nComponents * top * top * 4),
    top,
    nComponents,
    words,
  };
}

/** Coherence of all topics in a corpus, which may be the training corpus or another. */
export async function computeCoherence(
  inference: InferenceInput,
  top = coherenceWords,
): Promise<Coherence> {
  const { session, placed, data } = inference;
  return collective(session.world, 'coherence', async (comm) => {
    const { host, world } = session;
    const { words, nComponents } = placed.model;
    const best = await rankTopWordsAcrossHosts(host, placed, { top, world, comm });
    const lists = Array.from({ length: nComponents }, (_, k) => best(k).map(({ item }) => item));
    const pairs = buildPairIndex(host, words, lists, top);
    await runInference(inference, { kind: 'cooccurrence', ...pairs });
    const cells = nComponents * top * top;
    const counts = host.arena.i32.subarray(pairs.counts / 4, pairs.counts / 4 + cells);
    await allReduceSums(world, comm, counts);
    const at = (k: number, i: number, j: number) => (k * top + i) * top + j;
    const wordCounts = Int32Array.from(lists, ({ length }) => length);
    return coherenceFromCounts(wordCounts, data.documents, (k, i, j) => counts[at(k, i, j)]!);
  });
}
