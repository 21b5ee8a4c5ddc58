// Coherence of topics: whether a topic's top words occur together (NPMI, Bouma 2009; as a measure of topics Lau, Newman and
// Baldwin 2014). D(i) and D(i, j) are the numbers of documents that contain the words, of D documents, and p = D(·) / D:
//
//   mean over pairs i < j of the top words by weight   ln (p_ij / (p_i p_j)) / −ln p_ij    in [−1, 1], 0: independent
//
// A pair scores −1 if its words never co-occur, and 1 if both are in every document. Pairs with a word that occurs in
// no document are skipped. A topic without pairs scores NaN, and is left out of the mean over topics.
import { together } from '../../../base/together.ts';
import { zeros, type Memory } from './placed.ts';
import { readHere, type Reading } from './run.ts';
import { topWords } from './words.ts';

/** Number of top words per topic that coherence is computed on. */
const coherenceWords = 10;

type Coherence = { readonly npmi: Float64Array; readonly meanNpmi: number };

/** Number of documents that contain both top words i and j of a topic (i ≤ j); for i = j, those containing word i. */
type PairCounts = (topic: number, i: number, j: number) => number;

export function npmiOf(both: number, one: number, other: number, documents: number): number {
  if (both === 0) return -1;
  if (both === documents) return 1;
  return Math.log((both * documents) / (one * other)) / -Math.log(both / documents);
}

const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

/** Coherence from counts; topic k has `found[k]` words. */
export function coherenceOf(found: Int32Array, documents: number, counts: PairCounts): Coherence {
  const npmi = Float64Array.from(found, (words, k) => {
    const pairs: number[] = [];
    for (let j = 1; j < words; j++) {
      for (let i = 0; i < j; i++) {
        const [one, other] = [counts(k, i, i), counts(k, j, j)];
        if (one > 0 && other > 0) pairs.push(npmiOf(counts(k, i, j), one, other, documents));
      }
    }
    return meanOf(pairs);
  });
  return { npmi, meanNpmi: meanOf([...npmi].filter((value) => !isNaN(value))) };
}

/** Writes an index from each word to its (topic, rank) pairs, as topics_cooccur reads it; returns byte offsets. */
function placePairs(
  memory: Memory,
  words: number,
  lists: readonly (readonly number[])[],
  top: number,
) {
  const topics = lists.length;
  const starts = zeros(memory, (words + 1) * 4);
  const places = zeros(memory, topics * top * 4);
  const { i32 } = memory.arena;
  const own = lists.flatMap((list, k) =>
    list.map((word, rank) => ({ word, place: 32 * k + rank })),
  );
  own.sort((a, b) => a.word - b.word || a.place - b.place);
  own.forEach(({ place }, i) => (i32[places / 4 + i] = place));
  for (const { word } of own) i32[starts / 4 + word + 1]! += 1;
  for (let w = 0; w < words; w++) i32[starts / 4 + w + 1]! += i32[starts / 4 + w]!;
  return { starts, places, counts: zeros(memory, topics * top * top * 4), top, topics, words };
}

/** Coherence of all topics in a corpus, which may be the training corpus or another. */
export async function coherence(reading: Reading, top = coherenceWords): Promise<Coherence> {
  const { session, placed, data } = reading;
  return together(session.world, 'coherence', async (talk) => {
    const { host } = session;
    const { words, topics } = placed.model;
    const best = await topWords(host, placed, { top });
    const lists = Array.from({ length: topics }, (_, k) => best(k).map(({ item }) => item));
    const pairs = placePairs(host, words, lists, top);
    await readHere(reading, { kind: 'cooccurrence', ...pairs });
    const cells = topics * top * top;
    const own = host.arena.u8.slice(pairs.counts, pairs.counts + cells * 4);
    const shares = (await talk.gather(own)).map((bytes) => new Int32Array(bytes.slice().buffer));
    const at = (k: number, i: number, j: number) => (k * top + i) * top + j;
    const found = Int32Array.from(lists, ({ length }) => length);
    return coherenceOf(found, data.documents, (k, i, j) =>
      shares.reduce((sum, share) => sum + share[at(k, i, j)]!, 0),
    );
  });
}
