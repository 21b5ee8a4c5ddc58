// Defines what a word is. Used for single rows, for phrases, and for the kernels' letter table
// (assembly/parse/words.ts).

/** Matches a word: don't, well-known, 404, c++, c#, 👍. Arrows and symbols such as © and ™ are not words. */
export const WORD_PATTERN =
  /[\p{L}\p{M}\p{N}]+(?:['’\-‐][\p{L}\p{M}\p{N}]+)*(?:(?<!\d)(?:\+\+|#(?![\p{L}\p{M}\p{N}])))?|(?![\0-\u25ff])\p{Extended_Pictographic}/gu;

/**
 * Removes invisible characters (soft hyphen, word joiner, variation selector, BOM), and expands the ligatures that PDF
 * files have.
 */
export const stripInvisibles = (text: string): string =>
  text
    .replace(/\u00ad|\u2060|\ufe0f|\ufeff/g, '')
    .replace(/[\ufb00-\ufb06]/g, (sign) => sign.normalize('NFKC'));

/** Lower-cases letter by letter, as a lookup table would. So Σ becomes σ even at the end of a word. */
const lowerCase = (word: string) =>
  Array.from(word, (letter) => String.fromCodePoint(letter.toLowerCase().codePointAt(0)!)).join('');

/** The spelling of a word in a vocabulary. */
export const foldWord = (word: string): string =>
  lowerCase(word).replaceAll('’', "'").replaceAll('‐', '-');

const ELISION =
  /(?<![\p{L}\p{M}\p{N}])(?:[cdjlmnst]|(?:jus|lors|puis|quoi)?qu|(?:a|da|de|ne|que|su)ll|quest|un)['’](?=\p{L})/giu;

/** Removes the elided articles, pronouns and prepositions of French and Italian: l'eau, qu'il, dell'acqua. */
export const dropElisions = (text: string): string => text.replace(ELISION, '');

/** True for words that only occur in HTML markup. If a vocabulary has one, its texts were read with their tags. */
export const isHtmlWord = (word: string): boolean => /^(nbsp|href|br|div)$/.test(word);
/** Removes HTML tags and entities. */
export const stripHtml = (text: string): string =>
  text.replace(/<[a-z/!][^<>]*>|&[#a-z\d]{1,9};/gi, ' ');

/** Default: a word has two letters or more. */
export const MIN_WORD_LENGTH = 2;
/** True for a pictograph, and for a word of at least two characters. */
export const isLongEnough = (word: string): boolean => /..|[^\p{L}\p{M}\p{N}]/u.test(word);
/** True for a bigram, which word tables store with a space in between. */
export const isBigram = (word: string): boolean => word.includes(' ');
