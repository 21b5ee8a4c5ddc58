// Reports topics at the end of training: the largest topics as a table, and with --page a page with all topics.
// Words, names and dates come from the training corpus.
import type { PageRequest, TopicRow, TopicsDone } from '../../../core/listings.ts';
import { dirname, resolve } from 'node:path';
import { toFault } from '../../../../base/errors.ts';
import { together } from '../../../../base/together.ts';
import { writeFailure } from '../../../../base/files/failure.ts';
import { makeFolder, writeWhole } from '../../../../base/files/file.ts';
import { text, type ValuesOf } from '../../../core/options.ts';
import type { Session } from '../../../core/model.ts';
import type { PageData } from '../page/types.ts';
import { pageData, type PageContent } from './page-data.ts';
import { periodsOf, timelineOf } from './periods.ts';
import type { Memory } from '../placed.ts';
import { relevanceLambda } from '../relevance.ts';
import { topWords, type Ranked } from '../words.ts';
import { bySize, datesOf, documentText, wordText, type Trained } from './trained.ts';

/** Maximum width of a sparkline: a wider one would leave no room for words. */
const sparklineMax = 30;

/** Options for the page, which all topic models share. */
export const pageOptions = {
  page: text('write a page that shows the topics in a browser', {
    placeholder: 'FILE',
  }),
  title: text('heading of the page', { placeholder: 'TEXT', defaultText: 'Topics' }),
};

/** File and title of the page, if the options ask for one. */
export function pageOf({
  page: file,
  title = 'Topics',
}: ValuesOf<typeof pageOptions>): PageRequest | undefined {
  return file === undefined ? undefined : { file, title };
}

/** The table lists `show` topics with `words` words each, ranked by relevance with λ = `lambda`. */
export type Rows = { readonly show: number; readonly words: number; readonly lambda: number };

const usualRows: Rows = { show: 20, words: 12, lambda: relevanceLambda };

/** Returns the best words of a topic, given its row in the table. */
type WordsOf = (place: number) => readonly number[];

const shownOf = (trained: Trained, { show }: Rows) => bySize(trained).slice(0, show);

function rankWords(memory: Memory, trained: Trained, ask: Rows): Promise<Ranked> {
  const { placed } = trained;
  const { words: top, lambda } = ask;
  return topWords(memory, placed, { top, lambda, chosen: shownOf(trained, ask) });
}

/** Ranks words on several hosts: each host ranks its own words, and the lists are merged. */
async function rankTogether({ host, world }: Session, trained: Trained): Promise<WordsOf> {
  const ranked = await rankWords(host, trained, usualRows);
  const own = shownOf(trained, usualRows).map((_, place) =>
    ranked(place).map(({ item: word, score }) => ({ word, score })),
  );
  const all = await together(world, 'top words', (talk) => talk.exchange(own));
  return (place) => {
    const best = all
      .flatMap((lists) => lists[place]!)
      .sort((a, b) => b.score - a.score || a.word - b.word);
    return best.slice(0, usualRows.words).map(({ word }) => word);
  };
}

/** The rows of the table: the largest topics, with words by relevance, and shares over time if documents have dates. */
export async function topicRows(
  memory: Memory,
  trained: Trained,
  ask = usualRows,
  wordsOf?: WordsOf,
): Promise<TopicsDone> {
  const { placed, documents } = trained;
  const { totals } = placed.model;
  const ranked = wordsOf ? undefined : await rankWords(memory, trained, ask);
  const best = wordsOf ?? ((place) => ranked!(place).map(({ item }) => item));
  const dates = datesOf(trained);
  const periods = periodsOf(dates, sparklineMax);
  const shareOf = periods && (await timelineOf(memory, placed, { documents, dates, periods }));
  const rows = shownOf(trained, ask).map((topic, place): TopicRow => {
    const overTime = periods?.documents.map((count, p) =>
      count === 0 ? NaN : (shareOf?.(topic, p) ?? NaN),
    );
    return {
      topic,
      share: totals[topic]! / Math.max(1, placed.tokens),
      words: best(place).map((word) => wordText(trained, word)),
      ...(overTime !== undefined && { overTime }),
    };
  });
  if (periods === undefined) return { rows };
  const { first, years, count } = periods;
  return { rows, years: [first, first + (count - 1) * years] };
}

/** Adds an excerpt to each of the page's documents whose text is available. */
async function quote(session: Session, { page, shown }: PageContent): Promise<PageData> {
  const excerpts = await session.excerpts?.(shown).catch((error: unknown) => {
    session.warn(`the page has no texts of documents: ${toFault(error).message}`);
  });
  if (excerpts === undefined) return page;
  const documents = page.documents.map(([name, year], i) => {
    const excerpt = excerpts.get(shown[i]!) ?? '';
    return excerpt === '' ? ([name, year] as const) : ([name, year, excerpt] as const);
  });
  return { ...page, documents };
}

/** Writes the page. A file that cannot be written is only a warning, so that the trained model is not lost. */
export async function writePage(
  session: Session,
  trained: Trained,
  { file, title }: PageRequest,
): Promise<Pick<TopicsDone, 'page' | 'quoted'>> {
  const { placed, documents } = trained;
  // The page with its script is loaded only when it is needed.
  const { topicsPage } = await import('../page/html.ts');
  const source = {
    title,
    placed,
    documents,
    dates: datesOf(trained),
    vocabulary: Array.from({ length: placed.model.words }, (_, word) => wordText(trained, word)),
    names: Array.from({ length: documents.documents }, (_, d) => documentText(trained, d)),
  };
  const what = `--page ${file}`;
  try {
    await makeFolder(dirname(resolve(file)));
    const data = await quote(session, await pageData(session.host, source));
    await writeWhole(file, what, [topicsPage(data)]);
    const quoted = data.documents.filter(([, , excerpt]) => excerpt !== undefined).length;
    return { page: file, ...(quoted > 0 && { quoted }) };
  } catch (cause) {
    session.warn(writeFailure(what, cause).message.replace('\n', ': '));
    return {};
  }
}

/** Adds the names and dates of documents on other hosts. */
function withAllNamed({ world }: Session, data: Trained['data']): Promise<Trained['data']> {
  return together(world, 'named', async (talk) => {
    // JSON has no NaN: null stands for a missing date.
    const dates: readonly (number | null)[] = [...(data.dates ?? [])];
    const all = await talk.exchange({ names: data.names, dates });
    const dated = all.flatMap((host) => host.dates.map((date) => date ?? NaN));
    return {
      ...data,
      first: 0,
      names: all.flatMap(({ names }) => names),
      ...(data.dates !== undefined && { dates: Float64Array.from(dated) }),
    };
  });
}

/** Makes the table, and a page if asked, on rank 0. With words distributed over hosts, only the table is possible. */
export async function reportTopics(
  session: Session,
  trained: Trained,
  page: PageRequest | undefined,
): Promise<TopicsDone | undefined> {
  const data = await withAllNamed(session, trained.data);
  const isSpread = trained.placed.model.first !== undefined;
  const wordsOf = isSpread ? await rankTogether(session, trained) : undefined;
  if (session.world.rank > 0) return undefined;
  const whole = { ...trained, data };
  const done = await topicRows(session.host, whole, usualRows, wordsOf);
  return page === undefined ? done : { ...done, ...(await writePage(session, whole, page)) };
}
