// Topic models for single texts: a text is read like the first document of a file.
import { maxBy } from '../../base/lists.ts';
import { configError, SystemError } from '../../base/errors.ts';
import { createTensorLookup } from '../store/tensors.ts';
import { formatLabelSet } from '../topics/medlda/predict-labels.ts';
import { createClassScorer, createTopicPredictor } from '../topics/one-row.ts';
import { isNumberArray } from './cells.ts';
import { throwNoClasses, type RowInput, type RowModel, type SavedModel } from './row-model.ts';
import { createTokenizer } from './words.ts';

type Metadata = {
  readonly nComponents: number;
  readonly words: number;
  readonly alpha: readonly number[];
  readonly beta: number;
  readonly classes: readonly string[];
  readonly vocabulary: readonly string[];
  /** Multi-label: documents and predictions have sets of labels, written as "1,2". */
  readonly sets?: boolean;
  readonly cut?: boolean;
  readonly textRules?: { readonly dropsElisions?: true };
  /** Number of passes whose counts medlda has added up. */
  readonly samples?: number;
};

/** Maximum tokens in a document. More would take too long, since each token is sampled many times. */
const TOKENS_MAX = 1e6;

/** Expands word counts into one word index per token. */
function expandCounts(counts: ArrayLike<number>, words: number): number[] {
  const all = Array.from(counts);
  const isCount = (count: number) => Number.isInteger(count) && count >= 0;
  const tokens = all.reduce((sum, count) => sum + count, 0);
  if (all.length === words && all.every(isCount) && tokens <= TOKENS_MAX) {
    return all.flatMap((count, word) => new Array<number>(count).fill(word));
  }
  throw configError(`a document must have ${words} counts, ${TOKENS_MAX} in all at most`, counts);
}

/** Turns a document into the indices of its known words, in ascending order. */
function createDocumentReader({
  vocabulary,
  cut,
  textRules,
  words,
}: Metadata): (document: RowInput) => number[] {
  const indexByWord = new Map(vocabulary.map((word, i) => [word, i]));
  const tokenize = createTokenizer(vocabulary, cut, textRules?.dropsElisions);
  return (document) => {
    if (typeof document === 'object' && document !== null && isNumberArray(document)) {
      return expandCounts(document, words);
    }
    if (typeof document === 'string' && indexByWord.size > 0) {
      const known = tokenize(document).flatMap((word) => indexByWord.get(word) ?? []);
      return known.sort((a, b) => a - b);
    }
    const what = indexByWord.size > 0 ? 'a text, or ' : '';
    throw configError(`a document must be ${what}a list with the count of each word`, document);
  };
}

/** Counts of words by topic, from tensors whose names begin with `name`. */
function readTopicCounts(saved: SavedModel, name: 'word' | 'mean') {
  const { nComponents, words, alpha, beta, samples = 1 } = saved.facts as Metadata;
  const { integers } = createTensorLookup(saved.tensors);
  return {
    nComponents,
    words,
    alpha,
    beta: name === 'mean' ? beta * samples : beta,
    starts: integers(`${name}_starts`, words + 1),
    topic: integers(`${name}_topics`),
    count: integers(`${name}_counts`),
    totals: integers(name === 'mean' ? 'mean_totals' : 'topic_totals', nComponents),
  };
}

export function openLdaModel(saved: SavedModel): RowModel {
  const read = createDocumentReader(saved.facts as Metadata);
  const mix = createTopicPredictor(readTopicCounts(saved, 'word'));
  return { classes: [], predict: (text) => mix(read(text)), predictProba: throwNoClasses };
}

export function openMedldaModel(saved: SavedModel): RowModel {
  const facts = saved.facts as Metadata;
  const { classes } = facts;
  const read = createDocumentReader(facts);
  const score = createClassScorer(
    readTopicCounts(saved, 'mean'),
    createTensorLookup(saved.tensors).floats('class_weights', facts.nComponents),
  );
  return {
    classes,
    predict(text) {
      const scores = score(read(text));
      if (facts.sets) return formatLabelSet(classes, scores);
      return classes[scores.indexOf(maxBy(scores))]!;
    },
    predictProba() {
      const rule = 'medlda has class scores, not probabilities';
      throw new SystemError('ERR_CONFIG', `${rule}: use predict`);
    },
  };
}
