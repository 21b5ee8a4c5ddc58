// Topic models for single texts: a text is read like the first document of a file.
import { configError, SystemError } from '../../base/errors.ts';
import { tensorsOf } from '../store/tensors.ts';
import { setText } from '../topics/medlda/said.ts';
import { openClasses, openTopics } from '../topics/one-row.ts';
import { isNumbers } from './cells.ts';
import { withoutClasses, type Given, type RowModel, type SavedModel } from './row-model.ts';
import { splitterFor } from './words.ts';

type Facts = {
  readonly topics: number;
  readonly words: number;
  readonly alpha: readonly number[];
  readonly beta: number;
  readonly classes: readonly string[];
  readonly vocabulary: readonly string[];
  /** Multi-label: documents and predictions have sets of labels, written as "1,2". */
  readonly sets?: boolean;
  readonly cut?: boolean;
  /** Number of passes whose counts medlda has added up. */
  readonly samples?: number;
};

/** Maximum tokens in a document. More would take too long, since each token is sampled many times. */
const TOKENS_MAX = 1e6;

/** Expands word counts into one word index per token. */
function tokensOf(counts: ArrayLike<number>, words: number): number[] {
  const all = Array.from(counts);
  const isCount = (count: number) => Number.isInteger(count) && count >= 0;
  const tokens = all.reduce((sum, count) => sum + count, 0);
  if (all.length === words && all.every(isCount) && tokens <= TOKENS_MAX) {
    return all.flatMap((count, word) => new Array<number>(count).fill(word));
  }
  throw configError(`a document must have ${words} counts, ${TOKENS_MAX} in all at most`, counts);
}

/** Turns a document into the indices of its known words, in ascending order. */
function reader({ vocabulary, cut, words }: Facts): (document: Given) => number[] {
  const places = new Map(vocabulary.map((word, i) => [word, i]));
  const wordsOf = splitterFor(vocabulary, cut);
  return (given) => {
    if (typeof given === 'object' && given !== null && isNumbers(given)) {
      return tokensOf(given, words);
    }
    if (typeof given === 'string' && places.size > 0) {
      const known = wordsOf(given).flatMap((word) => places.get(word) ?? []);
      return known.sort((a, b) => a - b);
    }
    const what = places.size > 0 ? 'a text, or ' : '';
    throw configError(`a document must be ${what}a list with the count of each word`, given);
  };
}

/** Counts of words by topic, from tensors whose names begin with `name`. */
function topicsOf(saved: SavedModel, name: 'word' | 'mean') {
  const { topics, words, alpha, beta, samples = 1 } = saved.facts as unknown as Facts;
  const { integers } = tensorsOf(saved.tensors);
  return {
    topics,
    words,
    alpha,
    beta: name === 'mean' ? beta * samples : beta,
    starts: integers(`${name}_starts`, words + 1),
    topic: integers(`${name}_topics`),
    count: integers(`${name}_counts`),
    totals: integers(name === 'mean' ? 'mean_totals' : 'topic_totals', topics),
  };
}

export function lda(saved: SavedModel): RowModel {
  const read = reader(saved.facts as unknown as Facts);
  const mix = openTopics(topicsOf(saved, 'word'));
  return { classes: [], predict: (text) => mix(read(text)), probabilities: withoutClasses };
}

export function medlda(saved: SavedModel): RowModel {
  const facts = saved.facts as unknown as Facts;
  const { classes } = facts;
  const read = reader(facts);
  const score = openClasses(
    topicsOf(saved, 'mean'),
    tensorsOf(saved.tensors).floats('class_weights', facts.topics),
  );
  return {
    classes,
    predict(text) {
      const scores = score(read(text));
      if (facts.sets) return setText(classes, scores);
      return classes[scores.indexOf(Math.max(...scores))]!;
    },
    probabilities() {
      const rule = 'medlda has class scores, not probabilities';
      throw new SystemError('ERR_CONFIG', `${rule}: use predict`);
    },
  };
}
