// Decides how the texts of a corpus become words. A model saves the result, and an update follows it.
import { omitUndefined } from '../../base/optional-fields.ts';
import type { Corpus } from '../../engine/dataset/dataset.ts';
import type { Session } from '../load/session.ts';
import { segmentText } from '../parse/segment-words.ts';
import { dropElisions, WORD_PATTERN } from '../parse/word.ts';
import type { Probes } from '../probe/shapes.ts';
import { detectFileLanguage } from './lexicon.ts';
import type { CorpusOptions } from './options.ts';
import { isLanguage, isStopWordFile, listStopWords } from './stop-words.ts';
import { normalizeWord, readWordLines } from './vocabulary.ts';

type SavedRules = NonNullable<Corpus['textRules']>;
type StopWords = SavedRules['stopWords'];

/** Comments as in the lists of Snowball and Solr. */
const COMMENT = /^#(\s.*|$)|(^|\s)\|.*/;

/** A language or `none` as it is, or else the normalized entries of a list or a file. */
export async function readStopWords(session: Session, requested: StopWords): Promise<StopWords> {
  if (typeof requested !== 'string') return requested.map(normalizeWord);
  if (!isStopWordFile(requested)) return requested;
  const lines = await readWordLines(session, requested);
  return lines.map((line) => normalizeWord(line.replace(COMMENT, ''))).filter(Boolean);
}

export const expandStopWords = (stopWords: StopWords): readonly string[] =>
  typeof stopWords !== 'string' ? stopWords : isLanguage(stopWords) ? listStopWords(stopWords) : [];

/** The words that the entries of a list are in a text: "Acme Ltd." has two. */
const splitEntries = (entries: readonly string[], dropsElisions: boolean) => [
  ...new Set(
    segmentText((dropsElisions ? entries.map(dropElisions) : entries).join('\n')).match(
      WORD_PATTERN,
    ),
  ),
];

/** `known`: the words of a vocabulary file. */
export async function resolveTextRules(
  session: Session,
  probes: Probes,
  options: CorpusOptions & { readonly known: readonly string[] },
): Promise<SavedRules> {
  const { like, stopWords: requested, known, keepsRawWords = false } = options;
  if (like?.textRules) return like.textRules;
  const isNamed = typeof requested === 'string' && isLanguage(requested);
  const language = isNamed ? requested : await detectFileLanguage(session, probes);
  const hasElisions = language === 'french' || language === 'italian';
  const {
    dropsElisions = hasElisions &&
      !like &&
      !keepsRawWords &&
      known.every((word) => dropElisions(word) === word),
    minDf,
    maxDf,
    minLength,
  } = options;
  const listed =
    keepsRawWords && isStopWordFile(requested)
      ? await readWordLines(session, requested)
      : await readStopWords(session, requested ?? language);
  return {
    stopWords:
      typeof listed === 'string' || keepsRawWords ? listed : splitEntries(listed, dropsElisions),
    ...(dropsElisions && { dropsElisions }),
    ...omitUndefined({ minDf, maxDf, minLength }),
  };
}
