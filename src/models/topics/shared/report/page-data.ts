// Data of the page: the largest topics with their words at every λ, their documents, similar topics, their place on
// the map and their shares over time.
import { borrowed, entriesOf, type Memory, type PlacedTopics } from '../placed.ts';
import { periodsOf, timelineOf } from './periods.ts';
import { hellinger, planeOf, type Distances } from '../similarity.ts';
import { topWords, typicalDocuments, type Ranked } from '../words.ts';
import type { DocTopics } from '../trained-topics.ts';
import { circlesOf } from '../page/map.ts';
import type { PageData, PageTopic } from '../page/types.ts';
import { bySize } from './trained.ts';

export type PageSource = {
  readonly title: string;
  readonly placed: PlacedTopics;
  /** Texts of all words. */
  readonly vocabulary: readonly string[];
  readonly documents: DocTopics;
  /** Names of all documents. */
  readonly names: readonly string[];
  /** Years; NaN if a document has no date. */
  readonly dates?: ArrayLike<number> | undefined;
};

const topicsMax = 200;
const wordsTop = 15;
const documentsTop = 8;
const nearTop = 4;
const nameChars = 90;
/** The page embeds the top words for these values of λ. Values in between give nearly the same lists. */
const lambdas = [0, 0.25, 0.5, 0.75, 1];
/** A search shows up to `spreadTop` topics per word, each with at least `spreadLeast` of the word's occurrences. */
const spreadTop = 3;
const spreadLeast = 0.1;

/** Assigns consecutive indices to keys, in order of first use. */
function places() {
  const known = new Map<number, number>();
  const place = (key: number): number => {
    const found = known.get(key) ?? known.size;
    known.set(key, found);
    return found;
  };
  return { place, keys: () => [...known.keys()] };
}

/** Topics by size, the largest first; empty ones are left out. */
function largest(placed: PlacedTopics): readonly number[] {
  const { totals } = placed.model;
  return bySize({ placed })
    .filter((k) => totals[k]! > 0)
    .slice(0, topicsMax);
}

async function wordsOf(memory: Memory, placed: PlacedTopics, order: readonly number[]) {
  const rankings: Ranked[] = [];
  for (const lambda of lambdas) {
    const ranking = { top: wordsTop, lambda, chosen: order };
    rankings.push(await topWords(memory, placed, ranking));
  }
  const { place, keys } = places();
  const lists = order.map((k, list) => {
    const own = [...new Set(rankings.flatMap((best) => best(list).map(({ item }) => item)))];
    return own.flatMap((w) => {
      const here = entriesOf(placed, w).find(({ topic }) => topic === k)?.count ?? 0;
      return [place(w), here];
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
  const own = entriesOf(placed, word);
  const total = own.reduce((sum, { count }) => sum + count, 0);
  const spread = own
    .filter(({ topic, count }) => shown.has(topic) && count >= spreadLeast * total)
    .sort((a, b) => b.count - a.count || a.topic - b.topic)
    .slice(0, spreadTop)
    .flatMap(({ topic, count }) => [shown.get(topic)!, Math.round((100 * count) / total)]);
  return [vocabulary[word]!, total, ...spread];
}

async function documentsOf(memory: Memory, source: PageSource, order: readonly number[]) {
  const { placed, documents, names, dates } = source;
  const typical = await typicalDocuments(memory, placed, { documents, top: documentsTop });
  const { place, keys } = places();
  const lists = order.map((k) =>
    typical(k).flatMap(({ item, score }) => [place(item), Math.round(1000 * score)]),
  );
  const entries = keys().map((d): [string, number] => {
    const name = [...names[d]!];
    const short = name.length > nameChars ? `${name.slice(0, nameChars - 1).join('')}…` : names[d]!;
    const year = dates?.[d] ?? NaN;
    return [short, Number.isFinite(year) ? Math.floor(year) : 0];
  });
  return { lists, entries, documents: keys() };
}

function nearestTo({ n, values }: Distances, place: number): readonly number[] {
  const distance = (other: number) => values[place * n + other]!;
  const others = Array.from({ length: n }, (_, j) => j).filter((j) => j !== place);
  return others.sort((a, b) => distance(a) - distance(b) || a - b).slice(0, nearTop);
}

async function timesOf(memory: Memory, source: PageSource, order: readonly number[]) {
  const { placed, documents, dates = [] } = source;
  const periods = periodsOf(dates);
  if (periods === undefined) return { periods: { first: 0, years: 1, documents: [] }, lists: [] };
  const shareOf = await timelineOf(memory, placed, { documents, dates, periods });
  const lists = order.map((k) => periods.documents.map((_, p) => Math.round(1e5 * shareOf(k, p))));
  return { periods, lists };
}

export type PageContent = {
  readonly page: PageData;
  /** Corpus indices of the page's documents, in page order. */
  readonly shown: readonly number[];
};

/** The data of the page. It is deterministic, and its size depends only on the number of topics on the page. */
export function pageData(memory: Memory, source: PageSource): Promise<PageContent> {
  const { placed, title, documents } = source;
  const { model, tokens } = placed;
  return borrowed(memory, async () => {
    const order = largest(placed);
    const shown = new Map(order.map((k, place) => [k, place]));
    const words = await wordsOf(memory, placed, order);
    const typical = await documentsOf(memory, source, order);
    const { periods, lists: times } = await timesOf(memory, source, order);
    const distances = await hellinger(memory, placed, order);
    const shares = order.map((k) => model.totals[k]! / tokens);
    const circles = circlesOf(planeOf(distances), shares);
    const topics = order.map((k, place): PageTopic => {
      const { x, y, radius } = circles[place]!;
      return {
        id: k,
        total: model.totals[k]!,
        words: words.lists[place]!,
        documents: typical.lists[place]!,
        near: nearestTo(distances, place),
        at: [Math.round(x), Math.round(y), Math.round(radius)],
        time: times[place] ?? [],
      };
    });
    const page: PageData = {
      title,
      documentCount: documents.documents,
      tokens,
      vocabulary: model.words,
      topicCount: model.topics,
      beta: model.beta,
      documents: typical.entries,
      topics,
      words: words.words.map((word) => wordEntry(source, word, shown)),
      periods: { first: periods.first, years: periods.years, documents: periods.documents },
    };
    return { page, shown: typical.documents };
  });
}
