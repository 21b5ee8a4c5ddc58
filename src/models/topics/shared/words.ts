// Ranks a topic's words by
//
//   relevance   r = λ ln φ_kw + (1 − λ) ln (φ_kw / p_w),  p_w = n_w / Σ n   (Sievert, Shirley 2014)
//   weight      λ = 1: the most frequent words of the topic
//   lift        λ = 0: the words that are most specific to the topic. Rare words would rank first, so they are
//               skipped whenever λ < 1
//
// and its documents, by θ_dk.
import { allReduceList, type Communicator } from '../../../base/collective.ts';
import type { World } from '../../../base/world.ts';
import {
  RankedItem,
  RANKED_BYTES,
  rankedListBytes,
} from '../../../engine/memory/bindings/topics/documents.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import type { DocTopics } from './trained-topics.ts';
import {
  withArenaScope,
  forEachDocumentPart,
  forEachWordPart,
  writeTopicSlots,
  allocateZeros,
  type KernelMemory,
  type ArenaTopics,
} from './arena-topics.ts';
import { upTo } from '../../../base/lists.ts';

/** Minimum count that a word needs for its lift to be meaningful. */
const minWordCount = (tokens: number): number =>
  Math.max(1, Math.min(10, Math.round(tokens / 20_000)));

/** Returns a ranked list, the best items first. */
export type RankedLists = (
  list: number,
) => readonly { readonly item: number; readonly score: number }[];

/**
 * Builds `count` ranked lists of at most `top` items with a kernel: assembly/topics/documents.ts. For each part of the
 * items, `rank` must call the kernel, and then `toGlobalIndices` with the index of the part's first item.
 */
function buildRankedLists(
  memory: KernelMemory,
  { count, top }: Readonly<Record<'count' | 'top', number>>,
  rank: (lists: number, toGlobalIndices: (first?: number) => void) => Promise<void>,
): Promise<RankedLists> {
  return withArenaScope(memory, async () => {
    const { item, score } = RankedItem.fields;
    const bytes = count * rankedListBytes(top);
    const lists = allocateZeros(memory, bytes);
    const cells = memory.arena.i32.subarray(lists / 4, (lists + bytes) / 4);
    const listItemOffsets = (words: Int32Array, list: number) => {
      const at = list * rankedListBytes(top);
      return upTo(words[at / 4]!).map((i) => at + (i + 1) * RANKED_BYTES);
    };
    // Convert the kernel's part-local indices to global ones. Index n is stored as ~n, so it is not converted twice.
    await rank(lists, (first = 0) => {
      for (let list = 0; list < count; list++) {
        for (const at of listItemOffsets(cells, list)) {
          const cell = (at + item.offset) / 4;
          if (cells[cell]! >= 0) cells[cell] = ~(first + cells[cell]!);
        }
      }
    });
    const { buffer } = memory.arena.u8.slice(lists, lists + bytes);
    const [i32, f64] = [new Int32Array(buffer), new Float64Array(buffer)];
    return (list) =>
      listItemOffsets(i32, list).map((at) => {
        return { item: ~i32[(at + item.offset) / 4]!, score: f64[(at + score.offset) / 8]! };
      });
  });
}

export type WordRanking = {
  readonly top: number;
  /** Topics that get a list. Default: all. */
  readonly chosen?: readonly number[];
  /** 1 ranks by weight, 0 by lift. Default 1. */
  readonly lambda?: number;
};

/** The top words of topics. With distributed words, each host ranks its own. */
export function rankTopWords(
  memory: KernelMemory,
  placed: ArenaTopics,
  ranking: WordRanking,
): Promise<RankedLists> {
  const { model, tokens } = placed;
  const { top, lambda = 1 } = ranking;
  const minCount = lambda === 1 ? 1 : minWordCount(tokens);
  const { chosen = Array.from({ length: model.nComponents }, (_, topic) => topic) } = ranking;
  return buildRankedLists(memory, { count: chosen.length, top }, (lists, toGlobalIndices) => {
    const slot = writeTopicSlots(memory, model.nComponents, chosen);
    return forEachWordPart(memory, placed, ({ plan, totals, model: { first, starts } }) => {
      const words = starts.length - 1;
      callKernel(memory, 'topics_top', {
        plan,
        words,
        top,
        least: minCount,
        lambda,
        tokens,
        slot,
        totals,
        lists,
      });
      toGlobalIndices(first);
    });
  });
}

/** The top words of topics, on all hosts. If the words are distributed, the hosts merge their lists. */
export async function rankTopWordsAcrossHosts(
  memory: KernelMemory,
  placed: ArenaTopics,
  { world, comm, ...ranking }: WordRanking & { readonly world: World; readonly comm: Communicator },
): Promise<RankedLists> {
  const local = await rankTopWords(memory, placed, ranking);
  if (placed.model.first === undefined) return local;
  const length = ranking.chosen?.length ?? placed.model.nComponents;
  const lists = await allReduceList(world, comm, {
    items: Array.from({ length }, (_, list) => local(list)),
    merge: (byHost) =>
      byHost
        .flat()
        .sort((a, b) => b.score - a.score || a.item - b.item)
        .slice(0, ranking.top),
  });
  return (list) => lists[list]!;
}

/**
 * The documents with the largest θ for every topic, among documents with at least `least` tokens. Default: half of the
 * mean length, since a few tokens say little about topics.
 */
export function findTypicalDocuments(
  memory: KernelMemory,
  { model, plan, tokens }: ArenaTopics,
  {
    documents,
    top,
    least = tokens / Math.max(1, documents.documents) / 2,
  }: { readonly documents: DocTopics; readonly top: number; readonly least?: number },
): Promise<RankedLists> {
  return buildRankedLists(memory, { count: model.nComponents, top }, (lists, toGlobalIndices) =>
    forEachDocumentPart(memory, documents, ({ first, documents: n, starts, topic, count }) => {
      callKernel(memory, 'topics_typical', {
        plan,
        documents: n,
        top,
        least,
        starts,
        topic,
        count,
        lists,
      });
      toGlobalIndices(first);
    }),
  );
}
