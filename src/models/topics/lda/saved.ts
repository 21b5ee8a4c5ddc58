// Loads saved topics of lda and medlda, whose tensors are counts.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { ListingRequest, TopicsListing } from '../../core/predict/listings.ts';
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { computeCoherence } from '../shared/coherence.ts';
import { openDiskCounts } from '../shared/disk-counts.ts';
import type { DocTopics, TopicCounts, WordTopics, DiskCounts } from '../shared/trained-topics.ts';
import { listTopics } from '../shared/report/listing.ts';
import { loadTopics, type ArenaTopics } from '../shared/arena-topics.ts';
import type { InferenceInput } from '../shared/run-inference.ts';
import { inferenceSeed } from '../shared/inference-settings.ts';

/** Facts of a trained model besides its counts. */
export type TopicFacts = Pick<
  Corpus,
  'words' | 'documents' | 'tokens' | 'base' | 'classes' | 'vocabulary'
> & {
  readonly nComponents: number;
  /** α of each topic. */
  readonly alpha: readonly number[];
  readonly beta: number;
};

export type LdaFacts = TopicFacts & {
  /** Number of particles for left-to-right scores of held-out documents; 0: document completion. */
  readonly particles: number;
};

/** The facts that a topic model takes from its corpus. */
export const corpusFacts = (data: Corpus) => ({
  words: data.words,
  documents: data.documents,
  tokens: data.tokens,
  base: data.base,
  classes: data.classes,
  vocabulary: data.vocabulary,
  ...(data.cut && { cut: data.cut }),
  ...(data.legacyTypes && { legacyTypes: true }),
  ...(data.phrases && { phrases: data.phrases }),
  ...(data.textRules && { textRules: data.textRules }),
  ...(data.labelColumn && { labelColumn: data.labelColumn }),
});

/** True if counts of words or documents stay in the files of a large model. */
const areOnDisk = ({ tensors }: TrainedModel<TopicFacts>, name: 'word' | 'doc'): boolean =>
  tensors.some((tensor) => tensor.files !== undefined && tensor.name.startsWith(`${name}_`));

/** Topic counts of the words or documents on this host. */
function readLocalCounts(
  { host }: Session,
  trained: TrainedModel<TopicFacts>,
  name: 'word' | 'doc',
): TopicCounts {
  const { i32 } = host.arena;
  if (areOnDisk(trained, name)) {
    const empty = new Int32Array();
    const filed = openDiskCounts(trained, name);
    return { starts: new Int32Array(1), topic: empty, count: empty, filed };
  }
  const { tensors } = trained;
  const find = (suffix: string) => tensors.find((tensor) => tensor.name === `${name}_${suffix}`)!;
  const { at, shape, own } = find('starts');
  const lists = shape[0]! - 1;
  const first = own?.first ?? 0;
  const offsets = i32.subarray(at / 4, at / 4 + Math.min(lists, own?.last ?? lists) - first + 1);
  const [before = 0, end = 0] = [offsets[0], offsets.at(-1)];
  const entries = (suffix: string) => {
    const index = find(suffix).at / 4;
    return i32.subarray(index, index + end - before);
  };
  return {
    ...(own && { first }),
    starts: before === 0 ? offsets : offsets.map((start) => start - before),
    topic: entries('topics'),
    count: entries('counts'),
  };
}

/** Maximum number of words whose counts are read in one step. */
const wordsPerStep = 4096;

/**
 * For large models, whose tensors stay in their files: loads the topic counts of only the words that occur in the
 * documents.
 */
function* loadUsedWords(
  arena: Arena,
  trained: TrainedModel<TopicFacts>,
  { blocks, filed }: Pick<Corpus, 'blocks'> & { readonly filed: DiskCounts },
): Generator<void, TrainedModel<TopicFacts>> {
  const { words } = trained.facts;
  const isUsed = new Uint8Array(words);
  for (const { nonzeros, index } of blocks) {
    // Unknown words have indices past the end of `isUsed`; a typed array ignores such writes.
    for (const word of arena.i32.subarray(index / 4, index / 4 + nonzeros)) isUsed[word] = 1;
    yield;
  }
  const offsets = filed.starts({ first: 0, last: words });
  const starts = arena.allocate((words + 1) * 4) / 4;
  let entries = 0;
  for (let word = 0; word <= words; word++) {
    arena.i32[starts + word] = entries;
    if (isUsed[word] === 1) entries += offsets[word + 1]! - offsets[word]!;
  }
  const [topics, counts] = [arena.allocate(entries * 4), arena.allocate(entries * 4)];
  for (let first = isUsed.indexOf(1); first >= 0;) {
    const end = isUsed.indexOf(0, first);
    const last = Math.min(end < 0 ? words : end, first + wordsPerStep);
    const { topic, count } = filed.entries({ first: offsets[first]!, last: offsets[last]! });
    const to = arena.i32[starts + first]!;
    arena.i32.set(topic, topics / 4 + to);
    arena.i32.set(count, counts / 4 + to);
    first = isUsed.indexOf(1, last);
    yield;
  }
  const loaded: readonly Tensor[] = [
    { name: 'word_starts', shape: [words + 1], at: starts * 4, type: 'I32' },
    { name: 'word_topics', shape: [entries], at: topics, type: 'I32' },
    { name: 'word_counts', shape: [entries], at: counts, type: 'I32' },
  ];
  const others = trained.tensors.filter(({ name }) =>
    loaded.every((tensor) => tensor.name !== name),
  );
  return { ...trained, tensors: [...others, ...loaded] };
}

export function getDocumentTopics(session: Session, trained: TrainedModel<TopicFacts>): DocTopics {
  const counts = readLocalCounts(session, trained, 'doc');
  return { documents: counts.filed?.lists ?? counts.starts.length - 1, ...counts };
}

/** The saved counts as plain arrays, without a copy. */
function getWordTopics(session: Session, trained: TrainedModel<TopicFacts>): WordTopics {
  const { nComponents, words, alpha, beta } = trained.facts;
  const at = tensorAddress(trained, 'topic_totals') / 4;
  const totals = session.host.arena.i32.subarray(at, at + nComponents);
  return { words, nComponents, ...readLocalCounts(session, trained, 'word'), totals, alpha, beta };
}

/** Copies trained topics to where kernels can read them. */
export const loadModelTopics = (session: Session, trained: TrainedModel<TopicFacts>): ArenaTopics =>
  loadTopics(session.host, getWordTopics(session, trained));

/** Adds the coherence of each topic in the documents. */
async function addCoherence(
  listing: TopicsListing,
  { data, ...context }: Pick<InferenceInput, 'session' | 'placed'> & Pick<ListingRequest, 'data'>,
): Promise<TopicsListing> {
  if (data === undefined) {
    const rule = msg`--coherence needs DATA, the documents that the model was trained on`;
    throw new SystemError('ERR_CONFIG', rule);
  }
  const { npmi, meanNpmi } = await computeCoherence({ ...context, data, seed: inferenceSeed });
  const add = <T extends { readonly topic: number }>(entry: T) => {
    const score = npmi[entry.topic] ?? NaN;
    return Number.isNaN(score) ? entry : { ...entry, coherence: score };
  };
  const { rows, details } = listing;
  return { ...listing, rows: rows.map(add), details: details.map(add), coherence: meanNpmi };
}

/** Lists the topics of a saved model for `perpetuum topics`. */
export async function listSavedTopics(
  session: Session,
  trained: TrainedModel<TopicFacts>,
  request: ListingRequest,
): Promise<TopicsListing> {
  const { base, vocabulary } = trained.facts;
  const documents = getDocumentTopics(session, trained);
  const data = { first: 0, base, vocabulary, names: [] };
  const placed = loadModelTopics(session, trained);
  const listing = await listTopics(session, { placed, documents, data }, request);
  const needsCoherence = request.ask.coherence === true;
  return needsCoherence ? addCoherence(listing, { session, placed, data: request.data }) : listing;
}

/** Prepares a model for inference on documents. A large model loads only the counts of their words. */
export async function prepareInference(
  session: Session,
  trained: TrainedModel<TopicFacts>,
  data: Corpus,
): Promise<InferenceInput> {
  const placed = loadModelTopics(session, trained);
  const { filed } = placed.model;
  if (filed === undefined) return { session, placed, data, seed: inferenceSeed };
  const steps = loadUsedWords(session.host.arena, trained, { blocks: data.blocks, filed });
  const loadedTopics = loadModelTopics(session, await runCooperatively(steps, session.signal));
  return {
    session,
    placed: { ...loadedTopics, model: { ...loadedTopics.model, filed } },
    data,
    seed: inferenceSeed,
  };
}
