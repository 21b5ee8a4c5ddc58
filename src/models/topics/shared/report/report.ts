// Reports topics at the end of training: the largest topics as a table, and with --page a page with all topics.
// Words, names and dates come from the training corpus.
import type { PageRequest, TopicRow, TopicsSummary } from '../../../core/predict/listings.ts';
import { dirname, resolve } from 'node:path';
import { getMessage, toFault } from '../../../../base/errors.ts';
import { joinMessages, msg, splitLines } from '../../../../base/message.ts';
import { collective } from '../../../../base/collective.ts';
import { toWriteError } from '#node/base/files/failure';
import { makeFolder, writeFileAtomic } from '#node/base/files/atomic-file';
import { writeUnfinishedFile } from '#node/base/files/unfinished-path';
import { text, type OptionValues } from '../../../core/options/options.ts';
import { perRun } from '../../../core/options/per-run.ts';
import type { Session } from '../../../core/model.ts';
import type { PageData } from '../page/types.ts';
import { buildPageData, type PageContent } from '#node/models/topics/shared/report/page-data';
import { choosePeriods, computeTimeline } from './periods.ts';
import type { KernelMemory } from '../arena-topics.ts';
import { relevanceLambda } from '../relevance.ts';
import {
  rankTopWords,
  rankTopWordsAcrossHosts,
  type RankedLists,
  type WordRanking,
} from '../words.ts';
import {
  sortTopicsBySize,
  listDocumentDates,
  formatDocumentName,
  formatWord,
  type NamedTopics,
} from './named-topics.ts';

/** Maximum width of a sparkline: a wider one would leave no room for words. */
const maxSparklineWidth = 30;

/** Options for the page, which all topic models share. */
export const pageOptions = {
  page: perRun(
    text('write an interactive HTML topic browser', {
      placeholder: 'FILE',
    }),
  ),
  title: perRun(text('page title', { placeholder: 'TEXT', defaultText: 'Topics' })),
};

/** File and title of the page, if the options ask for one. */
export function toPageRequest({
  page: file,
  title = 'Topics',
}: OptionValues<typeof pageOptions>): PageRequest | undefined {
  return file === undefined ? undefined : { file, title };
}

/** The table lists `show` topics with `words` words each, ranked by relevance with λ = `lambda`. */
export type TableSpec = { readonly show: number; readonly words: number; readonly lambda: number };

const defaultTableSpec: TableSpec = { show: 20, words: 12, lambda: relevanceLambda };

const listShownTopics = (trained: NamedTopics, { show }: TableSpec) =>
  sortTopicsBySize(trained).slice(0, show);

const toWordRanking = (trained: NamedTopics, spec: TableSpec): WordRanking => ({
  top: spec.words,
  lambda: spec.lambda,
  chosen: listShownTopics(trained, spec),
});

/** The rows of the table: the largest topics, with words by relevance, and shares over time if documents have dates. */
export async function buildTopicRows(
  memory: KernelMemory,
  trained: NamedTopics,
  spec = defaultTableSpec,
  topWords?: RankedLists,
): Promise<TopicsSummary> {
  const { placed, documents } = trained;
  const { totals } = placed.model;
  const best = topWords ?? (await rankTopWords(memory, placed, toWordRanking(trained, spec)));
  const dates = listDocumentDates(trained);
  const periods = choosePeriods(dates, maxSparklineWidth);
  const meanShare =
    periods && (await computeTimeline(memory, placed, { documents, dates, periods }));
  const rows = listShownTopics(trained, spec).map((topic, index): TopicRow => {
    const overTime = periods?.documents.map((count, p) =>
      count === 0 ? NaN : (meanShare?.(topic, p) ?? NaN),
    );
    return {
      topic,
      share: totals[topic]! / Math.max(1, placed.tokens),
      words: best(index).map(({ item }) => formatWord(trained, item)),
      ...(overTime !== undefined && { overTime }),
    };
  });
  if (periods === undefined) return { rows };
  const { first, years, count } = periods;
  return { rows, years: [first, first + (count - 1) * years] };
}

/** Adds an excerpt to each of the page's documents whose text is available. */
async function addExcerpts(
  session: Session,
  { page, documentIndices }: PageContent,
): Promise<PageData> {
  const excerpts = await session.excerpts?.(documentIndices).catch((error: unknown) => {
    session.warn(msg`the page has no document excerpts: ${toFault(error).message}`);
  });
  if (excerpts === undefined) return page;
  const documents = page.documents.map(([name, year], i) => {
    const excerpt = excerpts.get(documentIndices[i]!) ?? '';
    return excerpt === '' ? ([name, year] as const) : ([name, year, excerpt] as const);
  });
  return { ...page, documents };
}

/** Writes the page. @throws ERR_CONFIG, ERR_LIMIT */
export async function writePage(
  session: Session,
  trained: NamedTopics,
  { file, title }: PageRequest,
): Promise<Pick<TopicsSummary, 'page' | 'quoted'>> {
  const { placed, documents } = trained;
  // The page with its script is loaded only when it is needed.
  const { topicsPage } = await import('#node-lazy/models/topics/shared/page/html');
  const source = {
    title,
    placed,
    documents,
    dates: listDocumentDates(trained),
    vocabulary: Array.from({ length: placed.model.words }, (_, word) => formatWord(trained, word)),
    names: Array.from({ length: documents.documents }, (_, d) => formatDocumentName(trained, d)),
  };
  const what = msg`--page ${file}`;
  try {
    await makeFolder(dirname(resolve(file)));
    const data = await addExcerpts(session, await buildPageData(session.host, source));
    let page = file;
    if (session.host.endedBy === undefined) await writeFileAtomic(file, what, [topicsPage(data)]);
    else page = await writeUnfinishedFile(file, what, topicsPage(data));
    if (page !== file)
      session.warn(msg`${file} is kept; the page of the unfinished model is ${page}`);
    const quoted = data.documents.filter(([, , excerpt]) => excerpt !== undefined).length;
    return { page, ...(quoted > 0 && { quoted }) };
  } catch (cause) {
    throw toWriteError(what, cause);
  }
}

/** Adds the names and dates of documents on other hosts. */
function gatherNamesAndDates(
  { world }: Session,
  data: NamedTopics['data'],
): Promise<NamedTopics['data']> {
  return collective(world, 'named', async (comm) => {
    const dates = [...(data.dates ?? [])];
    const perHost = await comm.allGather({ names: data.names, dates });
    const dated = perHost.flatMap((host) => host.dates);
    return {
      ...data,
      first: 0,
      names: perHost.flatMap(({ names }) => names),
      ...(data.dates !== undefined && { dates: Float64Array.from(dated) }),
    };
  });
}

/** Makes the table, and a page if asked, on rank 0. With words distributed over hosts, only the table is possible. */
export async function reportTopics(
  session: Session,
  trained: NamedTopics,
  page: PageRequest | undefined,
): Promise<TopicsSummary | undefined> {
  const { host, world } = session;
  const { placed } = trained;
  const isSharded = placed.model.first !== undefined;
  const data = isSharded ? trained.data : await gatherNamesAndDates(session, trained.data);
  const ranking = toWordRanking(trained, defaultTableSpec);
  const topWords = isSharded
    ? await collective(world, 'top words', (comm) =>
        rankTopWordsAcrossHosts(host, placed, { ...ranking, world, comm }),
      )
    : undefined;
  if (world.rank > 0) return undefined;
  const whole = { ...trained, data };
  const table = await buildTopicRows(host, whole, defaultTableSpec, topWords);
  if (page === undefined) return table;
  // Only a warning, so that the trained model is not lost.
  const written = await writePage(session, whole, page).catch((thrown: unknown) =>
    session.warn(joinMessages(splitLines(getMessage(thrown)), ': ')),
  );
  return { ...table, ...written };
}
