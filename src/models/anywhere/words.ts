// Bag-of-words features of a text cell: split like assembly/parse/words.ts, weighted like table_weigh (parse/table.ts).
import type { WordsColumn } from '../../engine/dataset/schema.ts';
import { splitTags } from '../../data/cells/multi-value.ts';
import { segmentText } from '../../data/parse/segment-words.ts';
import {
  dropElisions,
  foldWord,
  isLongEnough,
  isBigram,
  isHtmlWord,
  stripInvisibles,
  stripHtml,
  WORD_PATTERN,
} from '../../data/parse/word.ts';

/** Splits texts into words by the rules of the model's vocabulary. `cut`: also segments scripts such as Chinese. */
export function createTokenizer(
  vocabulary: readonly string[],
  cut: boolean | undefined,
  dropsElisions = false,
) {
  const hasTags = vocabulary.some(isHtmlWord);
  return (text: string): readonly string[] => {
    const plain = dropsElisions ? dropElisions(text) : text;
    const segmented = cut ? segmentText(plain) : plain;
    const tokens =
      stripInvisibles(hasTags ? segmented : stripHtml(segmented)).match(WORD_PATTERN) ?? [];
    return tokens.map(foldWord);
  };
}

function addBigrams(tokens: readonly string[]): readonly string[] {
  const words = tokens.filter(isLongEnough);
  return [...words, ...words.slice(1).map((word, i) => `${words[i]} ${word}`)];
}

/** Returns a function that writes a text's word weights (counts, or tf-idf) into the feature vector. */
export function createWordEncoder({ words, rarity, cut, separator, to }: WordsColumn) {
  const indexByWord = new Map(words.map((word, i) => [word, i]));
  const hasPairs = separator === undefined && words.some(isBigram);
  const tokenize = separator
    ? (text: string) => splitTags(text, separator)
    : createTokenizer(words, cut);
  return (text: string, x: Float32Array | Float64Array, written: number[]): void => {
    const counts = new Map<number, number>();
    const tokens = tokenize(text);
    for (const word of hasPairs ? addBigrams(tokens) : tokens) {
      const index = indexByWord.get(word);
      if (index !== undefined) counts.set(index, (counts.get(index) ?? 0) + 1);
    }
    let squares = 0;
    for (const [index, count] of counts) {
      const weight =
        rarity === undefined ? count : (1 + Math.log(count)) * Math.fround(rarity[index]!);
      squares += weight ** 2;
      x[to + index] = weight;
      written.push(to + index);
    }
    const inverse = rarity === undefined ? 1 : 1 / Math.sqrt(squares);
    for (const index of counts.keys()) x[to + index]! *= inverse;
  };
}
