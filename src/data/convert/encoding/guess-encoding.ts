// Detects the code page of a text: the one in which its words look most like some language. Words are scored with a
// letter bigram model, so a few words are enough.
import { maxBy, sumBy } from '../../../base/lists.ts';
import { ASIAN_ENCODINGS, scoreAsianEncoding } from './asian.ts';
import { loadBigramModel, type BigramModel } from './languages.ts';
import { createDecoder } from './decoders.ts';

type CodePage = {
  readonly name: string;
  readonly languages: readonly string[];
  /** Prior penalty: −log of the page's frequency relative to the most common page. */
  readonly priorPenalty: number;
};

const western = ['en', 'fr', 'de', 'es', 'pt', 'it', 'nl', 'sv', 'da', 'nb', 'fi', 'is', 'ca'];
const central = ['pl', 'cs', 'sk', 'hu', 'ro', 'hr', 'sl', 'sq'];
const cyrillic = ['ru', 'uk', 'bg', 'sr', 'mk', 'be'];

const CODE_PAGES: readonly CodePage[] = [
  { name: 'windows-1252', languages: western, priorPenalty: 0 },
  { name: 'windows-1250', languages: central, priorPenalty: 1.5 },
  { name: 'windows-1251', languages: cyrillic, priorPenalty: 1 },
  { name: 'windows-1253', languages: ['el'], priorPenalty: 1.5 },
  { name: 'windows-1254', languages: ['tr'], priorPenalty: 1.5 },
  { name: 'windows-1255', languages: ['he'], priorPenalty: 2 },
  { name: 'windows-1256', languages: ['ar', 'fa'], priorPenalty: 2 },
  { name: 'windows-1257', languages: ['lt', 'lv', 'et'], priorPenalty: 2 },
  { name: 'koi8-r', languages: ['ru', 'bg'], priorPenalty: 3 },
  { name: 'ibm866', languages: ['ru', 'bg'], priorPenalty: 3 },
  { name: 'iso-8859-2', languages: central, priorPenalty: 2.5 },
  { name: 'macintosh', languages: western, priorPenalty: 3 },
  { name: 'cp850', languages: western, priorPenalty: 3 },
  { name: 'cp852', languages: central, priorPenalty: 4 },
];

/** Punctuation and symbols that are common between words, but unlikely inside one. */
const SIGNS = '’‘“”„«»–—…•€£§°©®™¿¡·¼½¾²³µ±×÷‰¥¢№\u00a0';
const cost = {
  sign: 5,
  apostrophe: 3,
  signInWord: 10,
  other: 16,
  capital: 5,
  capitals: 2,
  foreign: 3,
};

/** Units and other notations, which belong to no language: °C, µg, m²K, n°, ±SD, k€. */
const NOTATION =
  /(?<![^\0-\x7f])(?:[°º][CFKNSEW]|^µ(?:[gmlLsSAVWFM]|mol|Sv|Pa|IU)[²³]?|^(?:[mcdk]?m|ft|in|s|[rR])[²³][Khs]?|^[nN][°º]|^[ºª]|^±S[DE]|^[kKMT]€|^[£€][km])(?![a-zA-Z]|[^\0-\x7f])/;
/** Signs that may precede a letter, follow one, or stand between two: ¿qué, Acme®, kg·m. */
const signsBy = { opening: '‘“„«¿¡©°\u00a0', closing: '’”“»…®™\u00a0', joining: '’–—·×\u00a0' };

const isLetter = (character: string) => /[^\P{L}µªº]|\p{M}/u.test(character);
const isSymbol = (character: string) => character > '\x7f' && !isLetter(character);

function symbolPenalty(word: string, at: number): number {
  const [before = ' ', sign = '', after = ' '] = [word[at - 1], word[at], word[at + 1]];
  if (!SIGNS.includes(sign)) return cost.other;
  if (sign === '’' && isLetter(before)) return cost.apostrophe;
  // Two signs in a row are more likely one two-byte character.
  if (isSymbol(before) && before !== sign && ![before, sign].includes('\u00a0'))
    return cost.signInWord;
  const { opening, closing, joining } = signsBy;
  const [inside, atStart] = isLetter(after) ? [joining, opening] : [closing, SIGNS];
  return (isLetter(before) ? inside : atStart).includes(sign) ? cost.sign : cost.signInWord;
}

/** Log-likelihood of a word in a language. */
function scoreWord(word: string, language: BigramModel): number {
  if (NOTATION.test(word)) return scoreWord(word.replace(NOTATION, ' '), language) - cost.sign;
  const lower = word.toLowerCase();
  let sum = 0;
  let before = ' ';
  for (let i = 0; i < word.length; i++) {
    const [raw = '', letter = ''] = [word[i], lower[i]];
    if (!isLetter(letter)) {
      if (letter > '\x7f') {
        sum -= symbolPenalty(word, i);
      } else if (before !== ' ') sum += language(before, ' ');
      before = ' ';
      continue;
    }
    sum += language(before, letter);
    if (raw !== letter && before !== ' ' && word[i - 1] === before) sum -= cost.capital;
    before = letter;
  }
  if (word.length > 1 && word !== lower && word === word.toUpperCase()) sum -= cost.capitals;
  return before === ' ' ? sum : sum + language(before, ' ');
}

/** A candidate encoding, and the words decoded with it. */
export type Decoding = { readonly encoding: string; readonly words: readonly string[] };

type ScoredDecoding = Decoding & { readonly logLikelihood: number };

function scoreCodePage(
  { name, languages, priorPenalty }: CodePage,
  words: readonly Uint8Array[],
): ScoredDecoding {
  const decoded = words.map((word) => {
    const decoder = createDecoder(name, false);
    return decoder.decode(word) + decoder.end();
  });
  const byLanguage = languages
    .map(loadBigramModel)
    .map((model) => decoded.map((word) => scoreWord(word, model)));
  // Names come from many languages: Zoë, Müller, Søren.
  const asForeign = decoded.map((_, i) => maxBy(byLanguage, (scores) => scores[i]!) - cost.foreign);
  const best = maxBy(byLanguage, (scores) =>
    sumBy(scores.map((score, i) => Math.max(score, asForeign[i]!))),
  );
  return { encoding: name, words: decoded, logLikelihood: best - priorPenalty };
}

/** Minimum log-likelihood margin of the best encoding over the runner-up: odds of 4 or 5 to 1. */
const MIN_MARGIN = 1.5;
/** An encoding that is this far behind is ruled out, whatever the other parts of the table have. */
const CERTAIN_MARGIN = 12;

/** True for a word in Latin script: accented letters are among plain ones, and signs are in their usual places. */
function isLatinWord(text: string): boolean {
  const word = text.replace(NOTATION, ' ');
  const characters = word.split('');
  if (characters.some((sign, at) => isSymbol(sign) && symbolPenalty(word, at) > cost.sign))
    return false;
  return (
    !characters.some(isLetter) ||
    (/[a-z]/i.test(word) && !/[^\P{L}\p{sc=Latin}]|[^\0-\x7f]{3}/u.test(word))
  );
}

export type EncodingGuess = {
  /** The likeliest different readings, best first. Several mean that the encoding is ambiguous. */
  readonly plausible: readonly [Decoding, ...Decoding[]];
  /** All readings that more evidence could confirm. */
  readonly possible: readonly Decoding[];
};

export const isSameReading = (a: Decoding, b: Decoding): boolean =>
  a.words.every((word, i) => word === b.words[i]);

export function guessEncoding(words: readonly string[]): EncodingGuess {
  const raw = words.map((word) => Buffer.from(word, 'latin1'));
  const pages = CODE_PAGES.map((page) => scoreCodePage(page, raw));
  const scored = [...pages, ...ASIAN_ENCODINGS.map((page) => scoreAsianEncoding(page, raw))].sort(
    (a, b) => b.logLikelihood - a.logLikelihood,
  );
  const best = scored[0]!;
  const listWithin = (margin: number) =>
    scored.filter(({ logLikelihood }) => best.logLikelihood - logLikelihood < margin);
  const [close, possible] = [listWithin(MIN_MARGIN), listWithin(CERTAIN_MARGIN)];
  const distinct = close.filter((one) => close.find((other) => isSameReading(one, other)) === one);
  // Windows-1252 is by far the most common encoding. It wins a tie, unless a likelier reading is Latin text too.
  const latin = distinct.find((one) => one.words.every(isLatinWord));
  const isWestern = latin !== undefined && isSameReading(latin, pages[0]!);
  return { plausible: isWestern ? [pages[0]!] : [best, ...distinct.slice(1)], possible };
}
