// Detects the code page of a text: the one in which its words look most like some language. Words are scored with a
// letter bigram model, so a few words are enough.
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
const SIGNS = '’‘“”„«»–—…•€£§°©®™¿¡·½²³µ±×№\u00a0';
const cost = { sign: 5, apostrophe: 3, signInWord: 10, other: 16, capital: 5, capitals: 2 };

function symbolPenalty(sign: string, isStandalone: boolean): number {
  if (!SIGNS.includes(sign)) return cost.other;
  return isStandalone ? cost.sign : sign === '’' ? cost.apostrophe : cost.signInWord;
}

const isLetter = (character: string) => /[^\P{L}µªº]|\p{M}/u.test(character);

/** Log-likelihood of a word in a language. */
function scoreWord(word: string, language: BigramModel): number {
  const lower = word.toLowerCase();
  let sum = 0;
  let before = ' ';
  for (let i = 0; i < word.length; i++) {
    const [raw = '', letter = ''] = [word[i], lower[i]];
    if (!isLetter(letter)) {
      if (letter > '\x7f') {
        sum -= symbolPenalty(raw, before === ' ' && !isLetter(word[i + 1] ?? ' '));
      } else sum += language(before, ' ');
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

export type EncodingGuess = Decoding & {
  /** The likeliest encoding that yields different text. `margin`: the gap in log-likelihood. */
  readonly other?: Decoding & { readonly margin: number };
};

type ScoredDecoding = Decoding & { readonly logLikelihood: number };

function scoreCodePage(
  { name, languages, priorPenalty }: CodePage,
  words: readonly Uint8Array[],
): ScoredDecoding {
  const decoded = words.map((word) => {
    const decoder = createDecoder(name, false);
    return decoder.decode(word) + decoder.end();
  });
  const scores = languages.map((language) => {
    const model = loadBigramModel(language);
    return decoded.reduce((sum, word) => sum + scoreWord(word, model), -priorPenalty);
  });
  return { encoding: name, words: decoded, logLikelihood: Math.max(...scores) };
}

export function guessEncoding(words: readonly string[]): EncodingGuess {
  const raw = words.map((word) => Buffer.from(word, 'latin1'));
  const scored = [
    ...CODE_PAGES.map((page) => scoreCodePage(page, raw)),
    ...ASIAN_ENCODINGS.map((page) => scoreAsianEncoding(page, raw)),
  ].sort((a, b) => b.logLikelihood - a.logLikelihood);
  const [first, ...others] = scored as [ScoredDecoding, ...ScoredDecoding[]];
  const text = first.words.join(' ');
  const other = others.find((decoding) => decoding.words.join(' ') !== text);
  if (other === undefined) return first;
  return { ...first, other: { ...other, margin: first.logLikelihood - other.logLikelihood } };
}
