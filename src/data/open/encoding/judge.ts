// Detects the code page of a text: the one in which its words look most like some language. Words are scored with a
// letter bigram model, so a few words are enough.
import { ASIAN, rateAsian } from './asian.ts';
import { languageOf, type Language } from './languages.ts';
import { decoderOf } from './pages.ts';

type Page = {
  readonly name: string;
  readonly languages: readonly string[];
  /** Prior penalty: −log of the page's frequency relative to the most common page. */
  readonly rare: number;
};

const western = ['en', 'fr', 'de', 'es', 'pt', 'it', 'nl', 'sv', 'da', 'nb', 'fi', 'is', 'ca'];
const central = ['pl', 'cs', 'sk', 'hu', 'ro', 'hr', 'sl', 'sq'];
const cyrillic = ['ru', 'uk', 'bg', 'sr', 'mk', 'be'];

const PAGES: readonly Page[] = [
  { name: 'windows-1252', languages: western, rare: 0 },
  { name: 'windows-1250', languages: central, rare: 1.5 },
  { name: 'windows-1251', languages: cyrillic, rare: 1 },
  { name: 'windows-1253', languages: ['el'], rare: 1.5 },
  { name: 'windows-1254', languages: ['tr'], rare: 1.5 },
  { name: 'windows-1255', languages: ['he'], rare: 2 },
  { name: 'windows-1256', languages: ['ar', 'fa'], rare: 2 },
  { name: 'windows-1257', languages: ['lt', 'lv', 'et'], rare: 2 },
  { name: 'koi8-r', languages: ['ru', 'bg'], rare: 3 },
  { name: 'ibm866', languages: ['ru', 'bg'], rare: 3 },
  { name: 'iso-8859-2', languages: central, rare: 2.5 },
  { name: 'macintosh', languages: western, rare: 3 },
  { name: 'cp850', languages: western, rare: 3 },
  { name: 'cp852', languages: central, rare: 4 },
];

/** Punctuation and symbols that are common between words, but unlikely inside one. */
const SIGNS = '’‘“”„«»–—…•€£§°©®™¿¡·½²³µ±×№\u00a0';
const cost = { sign: 5, apostrophe: 3, signInWord: 10, other: 16, capital: 5, capitals: 2 };

function costOf(sign: string, alone: boolean): number {
  if (!SIGNS.includes(sign)) return cost.other;
  return alone ? cost.sign : sign === '’' ? cost.apostrophe : cost.signInWord;
}

const isLetter = (character: string) => /[^\P{L}µªº]|\p{M}/u.test(character);

/** Log-likelihood of a word in a language. */
function chanceOf(word: string, language: Language): number {
  const lower = word.toLowerCase();
  let sum = 0;
  let before = ' ';
  for (let i = 0; i < word.length; i++) {
    const [raw = '', letter = ''] = [word[i], lower[i]];
    if (!isLetter(letter)) {
      if (letter > '\x7f') {
        sum -= costOf(raw, before === ' ' && !isLetter(word[i + 1] ?? ' '));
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
export type Reading = { readonly encoding: string; readonly words: readonly string[] };

export type Judgement = Reading & {
  /** The runner-up: the likeliest encoding that yields different text. `behind`: the gap in log-likelihood. */
  readonly other?: Reading & { readonly behind: number };
};

type Rated = Reading & { readonly chance: number };

function rate({ name, languages, rare }: Page, words: readonly Uint8Array[]): Rated {
  const decoded = words.map((word) => {
    const decoder = decoderOf(name, false);
    return decoder.decode(word) + decoder.end();
  });
  const chances = languages.map((language) => {
    const known = languageOf(language);
    return decoded.reduce((sum, word) => sum + chanceOf(word, known), -rare);
  });
  return { encoding: name, words: decoded, chance: Math.max(...chances) };
}

export function judge(words: readonly string[]): Judgement {
  const raw = words.map((word) => Buffer.from(word, 'latin1'));
  const rated = [
    ...PAGES.map((page) => rate(page, raw)),
    ...ASIAN.map((page) => rateAsian(page, raw)),
  ].sort((a, b) => b.chance - a.chance);
  const [first, ...others] = rated as [Rated, ...Rated[]];
  const text = first.words.join(' ');
  const other = others.find((reading) => reading.words.join(' ') !== text);
  if (other === undefined) return first;
  return { ...first, other: { ...other, behind: first.chance - other.chance } };
}
