// Lists the topics of a saved model for `perpetuum topics`: the table, details of topics, and the page.
import { SystemError } from '../../../../base/errors.ts';
import type { Corpus } from '../../../../engine/dataset/dataset.ts';
import type {
  ListingRequest,
  TopicDetail,
  TopicsAsk,
  TopicsListing,
} from '../../../core/listings.ts';
import type { Session } from '../../../core/model.ts';
import { entriesOf, type Memory } from '../placed.ts';
import { hellinger } from '../similarity.ts';
import { relevanceLambda } from '../relevance.ts';
import { topWords, typicalDocuments } from '../words.ts';
import { topicRows, writePage } from './report.ts';
import { bySize, documentText, wordText, type Trained } from './trained.ts';

const nearTop = 5;
const documentsTop = 5;
/** Maximum number of topics compared for similarity: the cost is quadratic. */
const comparedMax = 2000;

const lambdaOf = ({ by = 'relevance' }: TopicsAsk): number =>
  ({ relevance: relevanceLambda, weight: 1, lift: 0 })[by];

/** Details of every topic in `shown`, in that order. */
async function topicDetails(
  memory: Memory,
  trained: Trained,
  { ask, shown }: { readonly ask: TopicsAsk; readonly shown: readonly number[] },
): Promise<readonly TopicDetail[]> {
  const { placed, documents } = trained;
  const { model, tokens } = placed;
  const { totals, beta } = model;
  const lambda = lambdaOf(ask);
  const best = await topWords(memory, placed, { top: ask.words, lambda, chosen: shown });
  const typical = await typicalDocuments(memory, placed, { documents, top: documentsTop });
  const compared = [...new Set([...shown, ...bySize(trained)])].slice(0, comparedMax);
  const { n, values } = await hellinger(memory, placed, compared);

  const wordsOf = (topic: number, place: number) =>
    best(place).map(({ item: word }) => {
      const own = entriesOf(placed, word);
      const found = own.find((entry) => entry.topic === topic)?.count ?? 0;
      const all = own.reduce((sum, { count }) => sum + count, 0);
      const weight = (found + beta) / (totals[topic]! + model.words * beta);
      const lift = weight / (all / tokens);
      const relevance = relevanceLambda * Math.log(weight) + (1 - relevanceLambda) * Math.log(lift);
      return { word: wordText(trained, word), weight, lift, relevance };
    });
  const nearestTo = (place: number) =>
    compared
      .map((topic, other) => ({ topic, distance: values[place * n + other]! }))
      .filter((_, other) => other !== place)
      .sort((a, b) => a.distance - b.distance || a.topic - b.topic)
      .slice(0, nearTop);
  const documentsOf = (topic: number) =>
    typical(topic).map(({ item, score }) => {
      return { document: documentText(trained, item), share: score };
    });
  return shown.map((topic, place) => ({
    topic,
    share: totals[topic]! / Math.max(1, tokens),
    words: wordsOf(topic, place),
    documents: documentsOf(topic),
    near: place < n ? nearestTo(place) : [],
  }));
}

/** @throws ERR_CONFIG for an unknown topic, or for documents that were not in the training data */
export async function listTopics(
  session: Session,
  trained: Trained,
  { ask, page, data }: ListingRequest,
): Promise<TopicsListing> {
  const { placed, documents } = trained;
  const { topics } = placed.model;
  if (ask.topic !== undefined && ask.topic >= topics) {
    const rule = `--topic is a number from 0 to ${topics - 1}`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${ask.topic}`);
  }
  if (data !== undefined && documents.documents === 0) {
    const rule = 'the model has no documents (it was trained with --spill)';
    throw new SystemError('ERR_CONFIG', `${rule}: leave DATA out`);
  }
  if (data !== undefined && data.documents !== documents.documents) {
    const rule = `DATA must be the ${documents.documents} documents that the model was trained on`;
    const next = 'or leave it out: documents are then shown by number';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${data.documents}; ${next}`);
  }
  const named = { ...trained, data: { ...trained.data, ...(data && namesOf(data)) } };
  const { show, words } = ask;
  const table = await topicRows(session.host, named, { show, words, lambda: lambdaOf(ask) });
  const shown = ask.topic === undefined ? bySize(named).slice(0, show) : [ask.topic];
  const details = await topicDetails(session.host, named, { ask, shown });
  const rows = ask.topic === undefined ? table.rows : [];
  const done = { ...table, rows, details };
  return page === undefined ? done : { ...done, ...(await writePage(session, named, page)) };
}

const namesOf = ({ names, dates }: Corpus) => ({ names, ...(dates && { dates }) });
