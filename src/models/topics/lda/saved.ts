// Opens saved topics of lda and medlda, whose tensors are counts.
import { SystemError } from '../../../base/errors.ts';
import type { ListingRequest, TopicsListing } from '../../core/listings.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { unhurried } from '../../../base/unhurried.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { tensorAt } from '../../core/begin.ts';
import { coherence } from '../shared/coherence.ts';
import { openCounts } from '../shared/filed-counts.ts';
import type { DocTopics, TopicCounts, WordTopics, FiledCounts } from '../shared/trained-topics.ts';
import { listTopics } from '../shared/report/listing.ts';
import { placeTopics, type PlacedTopics } from '../shared/placed.ts';
import type { Reading } from '../shared/run.ts';
import { seed } from '../shared/unseen.ts';

/** Facts of a trained model besides its counts. */
export type TopicFacts = Pick<
  Corpus,
  'words' | 'documents' | 'tokens' | 'base' | 'classes' | 'vocabulary'
> & {
  readonly topics: number;
  /** α of each topic. */
  readonly alpha: readonly number[];
  readonly beta: number;
};

/** The facts that a topic model takes from its corpus. */
export const dataFacts = (data: Corpus) => ({
  words: data.words,
  documents: data.documents,
  tokens: data.tokens,
  base: data.base,
  classes: data.classes,
  vocabulary: data.vocabulary,
  ...(data.cut && { cut: data.cut }),
  ...(data.phrases && { phrases: data.phrases }),
  ...(data.labelColumn && { labelColumn: data.labelColumn }),
});

/** True if counts of words or documents stay in the files of a large model. */
const areFiled = ({ tensors }: TrainedModel, name: 'word' | 'doc'): boolean =>
  tensors.some((tensor) => tensor.files !== undefined && tensor.name.startsWith(`${name}_`));

/** Topic counts of the words or documents on this host. */
function countsHere({ host }: Session, trained: TrainedModel, name: 'word' | 'doc'): TopicCounts {
  const { i32 } = host.arena;
  if (areFiled(trained, name)) {
    const none = new Int32Array();
    const filed = openCounts(trained, name);
    return { starts: new Int32Array(1), topic: none, count: none, filed };
  }
  const { tensors } = trained;
  const find = (of: string) => tensors.find((tensor) => tensor.name === `${name}_${of}`)!;
  const { at, shape, own } = find('starts');
  const lists = shape[0]! - 1;
  const first = own?.first ?? 0;
  const all = i32.subarray(at / 4, at / 4 + Math.min(lists, own?.last ?? lists) - first + 1);
  const [before = 0, end = 0] = [all[0], all.at(-1)];
  const entries = (of: string) => {
    const place = find(of).at / 4;
    return i32.subarray(place, place + end - before);
  };
  return {
    ...(own && { first }),
    starts: before === 0 ? all : all.map((start) => start - before),
    topic: entries('topics'),
    count: entries('counts'),
  };
}

/** Maximum number of words whose counts are read in one step. */
const wordsAtOnce = 4096;

/**
 * For large models, whose tensors stay in their files: loads the topic counts of only the words that occur in the
 * documents.
 */
function* withWordsOf(
  arena: Arena,
  trained: TrainedModel,
  { blocks, filed }: Pick<Corpus, 'blocks'> & { readonly filed: FiledCounts },
): Generator<void, TrainedModel> {
  const { words } = trained.facts as TopicFacts;
  const isMet = new Uint8Array(words);
  for (const { nonzeros, index } of blocks) {
    // Unknown words have indices past the end of `isMet`; a typed array ignores such writes.
    for (const word of arena.i32.subarray(index / 4, index / 4 + nonzeros)) isMet[word] = 1;
    yield;
  }
  const all = filed.starts({ first: 0, last: words });
  const starts = arena.allocate((words + 1) * 4) / 4;
  let entries = 0;
  for (let word = 0; word <= words; word++) {
    arena.i32[starts + word] = entries;
    if (isMet[word] === 1) entries += all[word + 1]! - all[word]!;
  }
  const [topics, counts] = [arena.allocate(entries * 4), arena.allocate(entries * 4)];
  for (let first = isMet.indexOf(1); first >= 0;) {
    const end = isMet.indexOf(0, first);
    const last = Math.min(end < 0 ? words : end, first + wordsAtOnce);
    const { topic, count } = filed.entries({ first: all[first]!, last: all[last]! });
    const to = arena.i32[starts + first]!;
    arena.i32.set(topic, topics / 4 + to);
    arena.i32.set(count, counts / 4 + to);
    first = isMet.indexOf(1, last);
    yield;
  }
  const found: readonly Tensor[] = [
    { name: 'word_starts', shape: [words + 1], at: starts * 4, type: 'I32' },
    { name: 'word_topics', shape: [entries], at: topics, type: 'I32' },
    { name: 'word_counts', shape: [entries], at: counts, type: 'I32' },
  ];
  const others = trained.tensors.filter(({ name }) => found.every((own) => own.name !== name));
  return { ...trained, tensors: [...others, ...found] };
}

export function documentsOf(session: Session, trained: TrainedModel): DocTopics {
  const counts = countsHere(session, trained, 'doc');
  return { documents: counts.filed?.lists ?? counts.starts.length - 1, ...counts };
}

/** The saved counts as plain arrays, without a copy. */
function topicsOf(session: Session, trained: TrainedModel): WordTopics {
  const { topics, words, alpha, beta } = trained.facts as TopicFacts;
  const at = tensorAt(trained, 'topic_totals') / 4;
  const totals = session.host.arena.i32.subarray(at, at + topics);
  return { words, topics, ...countsHere(session, trained, 'word'), totals, alpha, beta };
}

/** Copies trained topics to where kernels can read them. */
export const placedTopics = (session: Session, trained: TrainedModel): PlacedTopics =>
  placeTopics(session.host, topicsOf(session, trained));

/** Adds the coherence of each topic in the documents. */
async function withCoherence(
  listing: TopicsListing,
  { data, ...known }: Pick<Reading, 'session' | 'placed'> & Pick<ListingRequest, 'data'>,
): Promise<TopicsListing> {
  if (data === undefined) {
    const rule = '--coherence needs DATA, the documents that the model was trained on';
    throw new SystemError('ERR_CONFIG', rule);
  }
  const { npmi, meanNpmi } = await coherence({ ...known, data, seed });
  const add = <T extends { readonly topic: number }>(one: T) => {
    const own = npmi[one.topic] ?? NaN;
    return Number.isNaN(own) ? one : { ...one, coherence: own };
  };
  const { rows, details } = listing;
  return { ...listing, rows: rows.map(add), details: details.map(add), coherence: meanNpmi };
}

/** Lists the topics of a saved model for `perpetuum topics`. */
export async function savedTopics(
  session: Session,
  trained: TrainedModel,
  request: ListingRequest,
): Promise<TopicsListing> {
  const { base, vocabulary } = trained.facts as TopicFacts;
  const documents = documentsOf(session, trained);
  const data = { first: 0, base, vocabulary, names: [] };
  const placed = placedTopics(session, trained);
  const listing = await listTopics(session, { placed, documents, data }, request);
  const isAsked = request.ask.coherence === true;
  return isAsked ? withCoherence(listing, { session, placed, data: request.data }) : listing;
}

/** Prepares a model for inference on documents. A large model loads only the counts of their words. */
export async function readingOf(
  session: Session,
  trained: TrainedModel,
  data: Corpus,
): Promise<Reading> {
  const placed = placedTopics(session, trained);
  const { filed } = placed.model;
  if (filed === undefined) return { session, placed, data, seed };
  const steps = withWordsOf(session.host.arena, trained, { blocks: data.blocks, filed });
  const own = placedTopics(session, await unhurried(steps, session.signal));
  return { session, placed: { ...own, model: { ...own.model, filed } }, data, seed };
}
