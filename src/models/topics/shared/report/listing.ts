// Lists the topics of a saved model for `perpetuum topics`: the table, details of topics, and the page.
import { SystemError } from '../../../../base/errors.ts';
import { msg } from '../../../../base/message.ts';
import type { Corpus } from '../../../../engine/dataset/dataset.ts';
import type {
  ListingRequest,
  TopicDetail,
  TopicsQuery,
  TopicsListing,
} from '../../../core/predict/listings.ts';
import type { Session } from '../../../core/model.ts';
import { listWordTopics, type KernelMemory } from '../arena-topics.ts';
import { computeHellingerDistances } from '../similarity.ts';
import { relevanceLambda } from '../relevance.ts';
import { rankTopWords, findTypicalDocuments } from '../words.ts';
import { buildTopicRows, writePage } from './report.ts';
import {
  sortTopicsBySize,
  formatDocumentName,
  formatWord,
  type NamedTopics,
} from './named-topics.ts';

const similarTopicCount = 5;
const typicalDocumentCount = 5;
/** Maximum number of topics compared for similarity: the cost is quadratic. */
const maxComparedTopics = 2000;

const resolveLambda = ({ by = 'relevance' }: TopicsQuery): number =>
  ({ relevance: relevanceLambda, weight: 1, lift: 0 })[by];

/** Details of every topic in `shown`, in that order. */
async function topicDetails(
  memory: KernelMemory,
  trained: NamedTopics,
  { query, shown }: { readonly query: TopicsQuery; readonly shown: readonly number[] },
): Promise<readonly TopicDetail[]> {
  const { placed, documents } = trained;
  const { model, tokens } = placed;
  const { totals, beta } = model;
  const lambda = resolveLambda(query);
  const best = await rankTopWords(memory, placed, { top: query.words, lambda, chosen: shown });
  const typical = await findTypicalDocuments(memory, placed, {
    documents,
    top: typicalDocumentCount,
  });
  const compared = [...new Set([...shown, ...sortTopicsBySize(trained)])].slice(
    0,
    maxComparedTopics,
  );
  const { n, values } = await computeHellingerDistances(memory, placed, compared);

  const describeWords = (topic: number, index: number) =>
    best(index).map(({ item: word }) => {
      const entries = listWordTopics(placed, word);
      const inTopic = entries.find((entry) => entry.topic === topic)?.count ?? 0;
      const total = entries.reduce((sum, { count }) => sum + count, 0);
      const weight = (inTopic + beta) / (totals[topic]! + model.words * beta);
      const lift = weight / (total / tokens);
      const relevance = relevanceLambda * Math.log(weight) + (1 - relevanceLambda) * Math.log(lift);
      return { word: formatWord(trained, word), weight, lift, relevance };
    });
  const findNearest = (index: number) =>
    compared
      .map((topic, other) => ({ topic, distance: values[index * n + other]! }))
      .filter((_, other) => other !== index)
      .sort((a, b) => a.distance - b.distance || a.topic - b.topic)
      .slice(0, similarTopicCount);
  const describeDocuments = (topic: number) =>
    typical(topic).map(({ item, score }) => {
      return { document: formatDocumentName(trained, item), share: score };
    });
  return shown.map((topic, index) => ({
    topic,
    share: totals[topic]! / Math.max(1, tokens),
    words: describeWords(topic, index),
    documents: describeDocuments(topic),
    nearest: index < n ? findNearest(index) : [],
  }));
}

/** @throws ERR_CONFIG for an unknown topic, or for documents that were not in the training data */
export async function listTopics(
  session: Session,
  trained: NamedTopics,
  { ask: query, page, data }: ListingRequest,
): Promise<TopicsListing> {
  const { placed, documents } = trained;
  const { nComponents } = placed.model;
  if (query.topic !== undefined && query.topic >= nComponents) {
    const rule = msg`--topic must be from 0 to ${nComponents - 1}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${query.topic}`);
  }
  if (data !== undefined && documents.documents === 0) {
    const rule = msg`the model has no documents (it was trained with --spill)`;
    throw new SystemError('ERR_CONFIG', msg`${rule}: omit DATA`);
  }
  if (data !== undefined && data.documents !== documents.documents) {
    const rule = `DATA must be the ${documents.documents} documents that the model was trained on`;
    const remedy = 'or omit it: documents are then shown by number';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${data.documents}; ${remedy}`);
  }
  const named = { ...trained, data: { ...trained.data, ...(data && pickNamesAndDates(data)) } };
  const { show, words } = query;
  const table = await buildTopicRows(session.host, named, {
    show,
    words,
    lambda: resolveLambda(query),
  });
  const shown = query.topic === undefined ? sortTopicsBySize(named).slice(0, show) : [query.topic];
  const details = await topicDetails(session.host, named, { query, shown });
  const rows = query.topic === undefined ? table.rows : [];
  const listing = { ...table, rows, details };
  return page === undefined ? listing : { ...listing, ...(await writePage(session, named, page)) };
}

const pickNamesAndDates = ({ names, dates }: Corpus) => ({ names, ...(dates && { dates }) });
