// Frequencies of letter pairs in a language, learnt from the names that Node's own ICU has for countries, languages
// and currencies: about a thousand words of each, in a millisecond.
import { countUp } from '../../lists.ts';

/** Probability of a letter behind another one, as a logarithm; a blank stands before and behind a word. */
export type Language = (before: string, letter: string) => number;

/** Smoothing of rare pairs: the frequency of a letter counts as much as this number of pairs. */
const TRUST = 30;
/** Count for a letter that the names lack. */
const UNSEEN = 0.1;
const LETTERS = 200;

type Kind = 'region' | 'language' | 'currency';

/** Codes of two letters that have a name. */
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
