// Letter bigram models of languages. Each is trained in a millisecond on about a thousand words: the names of
// countries, languages and currencies in Node's ICU data.
import { countUp } from '../../../base/lists.ts';

/** Log-probability of `letter` after `before`. A space marks the start and the end of a word. */
export type Language = (before: string, letter: string) => number;

/** Smoothing: the unigram distribution gets the weight of this many observed pairs. */
const TRUST = 30;
/** Pseudo-count added to every letter, so that unseen letters are possible. */
const UNSEEN = 0.1;
const LETTERS = 200;

type Kind = 'region' | 'language' | 'currency';

/** All two-letter codes that ICU has a name for. */
function codesOf(kind: 'region' | 'language', alphabet: string): readonly string[] {
  const names = new Intl.DisplayNames(['en'], { type: kind, fallback: 'none' });
  const codes = [...alphabet].flatMap((first) => [...alphabet].map((second) => first + second));
  return codes.filter((code) => names.of(code) !== undefined);
}

let codes: Readonly<Record<Kind, readonly string[]>> | undefined;

function namesIn(language: string): string[] {
  codes ??= {
    region: codesOf('region', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'),
    language: codesOf('language', 'abcdefghijklmnopqrstuvwxyz'),
    currency: Intl.supportedValuesOf('currency'),
  };
  return (['region', 'language', 'currency'] as const).flatMap((kind) => {
    const names = new Intl.DisplayNames([language], { type: kind, fallback: 'none' });
    return (codes?.[kind] ?? []).map((code) => names.of(code) ?? '');
  });
}

function learn(name: string): Language {
  const pairs = new Map<string, number>();
  const firsts = new Map<string, number>();
  const letters = new Map<string, number>();
  let total = 0;
  const text = ` ${namesIn(name).join(' ').toLowerCase()} `.replace(/[^\p{L}\p{M}]+/gu, ' ');
  for (let i = 1; i < text.length; i++) {
    const [before = '', letter = ''] = [text[i - 1], text[i]];
    countUp(pairs, before + letter);
    countUp(firsts, before);
    countUp(letters, letter);
    total += 1;
  }
  return (before, letter) => {
    const alone = ((letters.get(letter) ?? 0) + UNSEEN) / (total + UNSEEN * LETTERS);
    const pair = (pairs.get(before + letter) ?? 0) + TRUST * alone;
    return Math.log(pair / ((firsts.get(before) ?? 0) + TRUST));
  };
}

const languages = new Map<string, Language>();

export function languageOf(name: string): Language {
  const known = languages.get(name) ?? learn(name);
  languages.set(name, known);
  return known;
}
