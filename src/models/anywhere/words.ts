// Bag-of-words features of a text cell: split like assembly/parse/words.ts, weighted like table_weigh (parse/table.ts).
import type { WordsColumn } from '../../engine/dataset/schema.ts';
import { cutText } from '../../data/parse/cut-words.ts';
import { isLong, isPair, isTag, plainText, withoutTags, WORD } from '../../data/parse/word.ts';

/** Lower-cases letter by letter, as a lookup table would. So Σ becomes σ even at the end of a word. */
const small = (word: string) =>
  Array.from(word, (sign) => String.fromCodePoint(sign.toLowerCase().codePointAt(0)!)).join('');

/** Splits texts into words by the rules of the model's vocabulary. `cut`: also segments scripts such as Chinese. */
export function splitterFor(known: readonly string[], cut: boolean | undefined) {
  const hasTags = known.some(isTag);
  return (text: string): readonly string[] => {
    const apart = cut ? cutText(text) : text;
    const found = plainText(hasTags ? apart : withoutTags(apart)).match(WORD) ?? [];
    return found.map((word) => small(word).replaceAll('’', "'").replaceAll('‐', '-'));
  };
}

/** The words, plus their bigrams, such as `not good`. */
function withPairs(found: readonly string[]): readonly string[] {
  const words = found.filter(isLong);
  return [...words, ...words.slice(1).map((word, i) => `${words[i]} ${word}`)];
}

/** Returns a function that writes a text's word weights (counts, or tf-idf) into the feature vector. */
export function openWords({ words, rarity, cut, to }: WordsColumn) {
  const places = new Map(words.map((word, i) => [word, i]));
  const hasPairs = words.some(isPair);
  const wordsOf = splitterFor(words, cut);
  return (text: string, x: Float32Array): void => {
    const counts = new Map<number, number>();
    const found = wordsOf(text);
    for (const word of hasPairs ? withPairs(found) : found) {
      const place = places.get(word);
      if (place !== undefined) counts.set(place, (counts.get(place) ?? 0) + 1);
    }
    let squares = 0;
    for (const [place, count] of counts) {
      const weight = rarity === undefined ? count : (1 + Math.log(count)) * rarity[place]!;
      squares += weight ** 2;
      x[to + place] = weight;
    }
    const length = rarity === undefined ? 1 : Math.sqrt(squares);
    for (const place of counts.keys()) x[to + place]! /= length;
  };
}
