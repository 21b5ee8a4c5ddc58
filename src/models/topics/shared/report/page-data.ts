// Data of the page: the largest topics with their words at every λ, their documents, similar topics, their place on
// the map and their shares over time.
import {
  withArenaScope,
  listWordTopics,
  type KernelMemory,
  type ArenaTopics,
} from '../arena-topics.ts';
import { choosePeriods, computeTimeline } from './periods.ts';
import { computeHellingerDistances, embedInPlane, type Distances } from '../similarity.ts';
import { rankTopWords, findTypicalDocuments, type RankedLists } from '../words.ts';
import type { DocTopics } from '../trained-topics.ts';
import { layOutCircles } from '../page/map.ts';
import type { PageData, PageTopic } from '../page/types.ts';
import { sortTopicsBySize } from './named-topics.ts';

export type PageSource = {
  readonly title: string;
  readonly placed: ArenaTopics;
  /** Texts of all words. */
  readonly vocabulary: readonly string[];
  readonly documents: DocTopics;
  /** Names of all documents. */
  readonly names: readonly string[];
  /** Years; NaN if a document has no date. */
  readonly dates?: ArrayLike<number> | undefined;
};

const maxTopics = 200;
const wordsPerRanking = 15;
const typicalDocumentCount = 8;
const similarTopicCount = 4;
const maxNameLength = 90;
/** The page embeds the top words for these values of λ. Values in between give nearly the same lists. */
const lambdas = [0, 0.25, 0.5, 0.75, 1];
/** A search shows up to `maxTopicsPerWord` topics per word, each with at least `minWordShare` of the word's occurrences. */
const maxTopicsPerWord = 3;
const minWordShare = 0.1;

/** Assigns consecutive indices to keys, in order of first use. */
function createIndexer() {
  const indexByKey = new Map<number, number>();
  const place = (key: number): number => {
    const index = indexByKey.get(key) ?? indexByKey.size;
    indexByKey.set(key, index);
    return index;
  };
  return { place, keys: () => [...indexByKey.keys()] };
}

/** Topics by size, the largest first; empty ones are left out. */
function listLargestTopics(placed: ArenaTopics): readonly number[] {
  const { totals } = placed.model;
  return sortTopicsBySize({ placed })
    .filter((k) => totals[k]! > 0)
    .slice(0, maxTopics);
}

async function collectWords(memory: KernelMemory, placed: ArenaTopics, order: readonly number[]) {
  const rankings: RankedLists[] = [];
  for (const lambda of lambdas) {
    const ranking = { top: wordsPerRanking, lambda, chosen: order };
    rankings.push(await rankTopWords(memory, placed, ranking));
  }
  const { place, keys } = createIndexer();
  const lists = order.map((k, list) => {
    const wordIds = [...new Set(rankings.flatMap((best) => best(list).map(({ item }) => item)))];
    return wordIds.flatMap((w) => {
      const inTopic = listWordTopics(placed, w).find(({ topic }) => topic === k)?.count ?? 0;
      return [place(w), inTopic];
    });
  });
  return { lists, words: keys() };
}

/** A word with n_w and its main topics. */
function wordEntry(
  { placed, vocabulary }: PageSource,
  word: number,
  shown: ReadonlyMap<number, number>,
): [string, number, ...number[]] {
  const entries = listWordTopics(placed, word);
  const total = entries.reduce((sum, { count }) => sum + count, 0);
  const topicShares = entries
    .filter(({ topic, count }) => shown.has(topic) && count >= minWordShare * total)
    .sort((a, b) => b.count - a.count || a.topic - b.topic)
    .slice(0, maxTopicsPerWord)
    .flatMap(({ topic, count }) => [shown.get(topic)!, Math.round((100 * count) / total)]);
  return [vocabulary[word]!, total, ...topicShares];
}

async function collectDocuments(
  memory: KernelMemory,
  source: PageSource,
  order: readonly number[],
) {
  const { placed, documents, names, dates } = source;
  const typical = await findTypicalDocuments(memory, placed, {
    documents,
    top: typicalDocumentCount,
  });
  const { place, keys } = createIndexer();
  const lists = order.map((k) =>
    typical(k).flatMap(({ item, score }) => [place(item), Math.round(1000 * score)]),
  );
  const entries = keys().map((d): [string, number] => {
    const name = [...names[d]!];
    const short =
      name.length > maxNameLength ? `${name.slice(0, maxNameLength - 1).join('')}…` : names[d]!;
    const year = dates?.[d] ?? NaN;
    return [short, Number.isFinite(year) ? Math.floor(year) : 0];
  });
  return { lists, entries, documents: keys() };
}

function findNearest({ n, values }: Distances, index: number): readonly number[] {
  const distance = (other: number) => values[index * n + other]!;
  const others = Array.from({ length: n }, (_, j) => j).filter((j) => j !== index);
  return others.sort((a, b) => distance(a) - distance(b) || a - b).slice(0, similarTopicCount);
}

async function collectTimelines(
  memory: KernelMemory,
  source: PageSource,
  order: readonly number[],
) {
  const { placed, documents, dates = [] } = source;
  const periods = choosePeriods(dates);
  if (periods === undefined) return { periods: { first: 0, years: 1, documents: [] }, lists: [] };
  const meanShare = await computeTimeline(memory, placed, { documents, dates, periods });
  const lists = order.map((k) =>
    periods.documents.map((_, p) => Math.round(1e5 * meanShare(k, p))),
  );
  return { periods, lists };
}

export type PageContent = {
  readonly page: PageData;
  /** Corpus indices of the page's documents, in page order. */
  readonly documentIndices: readonly number[];
};

/** The data of the page. It is deterministic, and its size depends only on the number of topics on the page. */
export function buildPageData(memory: KernelMemory, source: PageSource): Promise<PageContent> {
  const { placed, title, documents } = source;
  const { model, tokens } = placed;
  return withArenaScope(memory, async () => {
    const order = listLargestTopics(placed);
    const shown = new Map(order.map((k, index) => [k, index]));
    const words = await collectWords(memory, placed, order);
    const typical = await collectDocuments(memory, source, order);
    const { periods, lists: times } = await collectTimelines(memory, source, order);
    const distances = await computeHellingerDistances(memory, placed, order);
    const shares = order.map((k) => model.totals[k]! / tokens);
    const circles = layOutCircles(embedInPlane(distances), shares);
    const topics = order.map((k, index): PageTopic => {
      const { x, y, radius } = circles[index]!;
      return {
        id: k,
        total: model.totals[k]!,
        words: words.lists[index]!,
        documents: typical.lists[index]!,
        near: findNearest(distances, index),
        at: [Math.round(x), Math.round(y), Math.round(radius)],
        time: times[index] ?? [],
      };
    });
    const page: PageData = {
      title,
      documentCount: documents.documents,
      tokens,
      vocabulary: model.words,
      topicCount: model.nComponents,
      beta: model.beta,
      documents: typical.entries,
      topics,
      words: words.words.map((word) => wordEntry(source, word, shown)),
      periods: { first: periods.first, years: periods.years, documents: periods.documents },
    };
    return { page, documentIndices: typical.documents };
  });
}
