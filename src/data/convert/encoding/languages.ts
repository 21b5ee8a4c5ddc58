// Letter bigram models of languages. Each is trained in a millisecond on about a thousand words: the names of
// countries, languages and currencies in Node's ICU data.
import { incrementCount } from '../../../base/lists.ts';

/** Log-probability of `letter` after `before`. A space marks the start and the end of a word. */
export type BigramModel = (before: string, letter: string) => number;

/** Smoothing: the unigram distribution gets the weight of this many observed pairs. */
const SMOOTHING_WEIGHT = 30;
/** Pseudo-count added to every letter, so that unseen letters are possible. */
const PSEUDO_COUNT = 0.1;
const ALPHABET_SIZE = 200;

type Kind = 'region' | 'language' | 'currency';

/** All two-letter codes that ICU has a name for. */
function listCodes(kind: 'region' | 'language', alphabet: string): readonly string[] {
  const names = new Intl.DisplayNames(['en'], { type: kind, fallback: 'none' });
  const codes = [...alphabet].flatMap((first) => [...alphabet].map((second) => first + second));
  return codes.filter((code) => names.of(code) !== undefined);
}

let codes: Readonly<Record<Kind, readonly string[]>> | undefined;

function listDisplayNames(language: string): string[] {
  codes ??= {
    region: listCodes('region', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'),
    language: listCodes('language', 'abcdefghijklmnopqrstuvwxyz'),
    currency: Intl.supportedValuesOf('currency'),
  };
  return (['region', 'language', 'currency'] as const).flatMap((kind) => {
    const names = new Intl.DisplayNames([language], { type: kind, fallback: 'none' });
    return (codes?.[kind] ?? []).map((code) => names.of(code) ?? '');
  });
}

function trainBigramModel(name: string): BigramModel {
  const pairs = new Map<string, number>();
  const firsts = new Map<string, number>();
  const letters = new Map<string, number>();
  let total = 0;
  const text = ` ${listDisplayNames(name).join(' ').toLowerCase()} `.replace(
    /[^\p{L}\p{M}]+/gu,
    ' ',
  );
  for (let i = 1; i < text.length; i++) {
    const [before = '', letter = ''] = [text[i - 1], text[i]];
    incrementCount(pairs, before + letter);
    incrementCount(firsts, before);
    incrementCount(letters, letter);
    total += 1;
  }
  return (before, letter) => {
    const unigram =
      ((letters.get(letter) ?? 0) + PSEUDO_COUNT) / (total + PSEUDO_COUNT * ALPHABET_SIZE);
    const pair = (pairs.get(before + letter) ?? 0) + SMOOTHING_WEIGHT * unigram;
    return Math.log(pair / ((firsts.get(before) ?? 0) + SMOOTHING_WEIGHT));
  };
}

const models = new Map<string, BigramModel>();

export function loadBigramModel(name: string): BigramModel {
  const model = models.get(name) ?? trainBigramModel(name);
  models.set(name, model);
  return model;
}
