// Maps the texts of a rating column to numbers: words such as like and dislike, grades, stars, and "not rated" codes.
import { booleanWords } from '../../base/booleans.ts';
import { listCodeSpellings } from '../table/codes.ts';
import { classifyCell, isFilled } from './cells.ts';
import type { RatingText } from './shapes.ts';
import { maxBy, minBy, upTo } from '../../base/lists.ts';
import { msg, type Message } from '../../base/message.ts';

const words = {
  '2':
    'very good|excellent|amazing|awesome|perfect|outstanding|strongly agree|very satisfied|sehr gut|ausgezeichnet|stimme voll zu' +
    '|très bien|très bon|excellente|muy bueno|muy bien|excelente|ottimo|molto buono|muito bom|ótimo|heel goed|uitstekend',
  '1':
    'like|liked|likes|love|loved|up|thumbs up|thumb up|thumbs-up|thumbs_up|upvote|👍|❤|❤️|🙂|😀|good|great|positive|pos' +
    '|satisfied|happy|recommended|agree|mag ich|gefällt|gefällt mir|gut|daumen hoch|positiv|empfohlen|j’aime|bon|bien|positif' +
    '|me gusta|bueno|positivo|mi piace|buono|gosto|curti|bom|vind ik leuk|leuk|goed|positief',
  '0': 'neutral|ok|okay|meh|so-so|indifferent|average|fair|mittel|egal|moyen|neutre|regular|medio|neutro|neutraal|😐',
  '-1':
    'dislike|disliked|dislikes|hate|hated|down|thumbs down|thumb down|thumbs-down|thumbs_down|downvote|👎|💔|🙁|😞|bad|poor' +
    '|negative|neg|unsatisfied|dissatisfied|unhappy|not recommended|disagree|mag ich nicht|gefällt nicht|gefällt mir nicht|schlecht' +
    '|daumen runter|negativ|nicht empfohlen|je n’aime pas|mauvais|négatif|no me gusta|malo|negativo|non mi piace' +
    '|cattivo|não gosto|não curti|ruim|vind ik niet leuk|niet leuk|slecht|negatief',
  '-2':
    'very bad|terrible|awful|horrible|very poor|strongly disagree|very dissatisfied|sehr schlecht|furchtbar|très mauvais' +
    '|muy malo|muy mal|pésimo|pessimo|molto cattivo|muito ruim|péssimo|heel slecht',
};

function listCaseVariants(word: string): readonly string[] {
  const forms = [
    word,
    word.charAt(0).toUpperCase() + word.slice(1),
    word.replace(/(?<![\p{L}’])\p{L}/gu, (letter) => letter.toUpperCase()),
    word.toUpperCase(),
  ];
  return forms.flatMap((form) => [form, form.replaceAll('’', "'")]);
}

let opinions: ReadonlyMap<string, number> | undefined;

/** Built on first use: every thread loads this module. */
const getOpinions = () =>
  (opinions ??= new Map([
    ...[...booleanWords]
      .filter(([text]) => classifyCell(text) !== 'number')
      .map(([text, value]) => [text, 2 * value - 1] as const),
    ...Object.entries(words).flatMap(([value, list]) =>
      list
        .split('|')
        .flatMap((word) => listCaseVariants(word).map((text) => [text, Number(value)] as const)),
    ),
  ]));

/** True if all cells are opinion words, with at least two different values: `like` and `dislike`. */
export function areOpinions(cells: readonly string[]): boolean {
  const values = cells.filter(isFilled).map((cell) => getOpinions().get(cell));
  return !values.includes(undefined) && new Set(values).size > 1;
}

/** American letter grades, with their usual grade points: B+ is 3.3. */
const GRADE = /^[A-DF][+-]?$/;
const grades = ['F', 'D', 'C', 'B', 'A'].flatMap((letter, value): RatingText[] => [
  [letter, value],
  [`${letter}+`, value + 0.3],
  [`${letter}-`, value - 0.3],
]);

const STARS = /^([★⭐]\ufe0f?)*[☆✩]*$/u;
/** A rating with signs or words around the number, or a half: ４ · 4/5 · 4 stars · 4.0 out of 5 stars · 3½ */
const WRITTEN =
  /^([^\d\uff10-\uff19]*?)([\d\uff10-\uff19]{1,3}(?:[.,．][\d\uff10-\uff19]+)?)(½?)((?: ?\/ ?\d+| ?\p{L}[\p{L} ]*(?: \d+)?(?: \p{L}+)?)?)$/u;
const SCALE = upTo(11);

/** All ratings from 0 to 10 in the notation of `cell`, such as 4/5; empty if the cell is not a rating. */
function buildRatingScale(cell: string): readonly RatingText[] {
  if (STARS.test(cell)) {
    const signs = [...cell.replaceAll('\ufe0f', '')];
    const [full = '★'] = cell.match(/[★⭐]\ufe0f?/u) ?? [];
    const empty = signs.find((sign) => sign === '☆' || sign === '✩');
    const maxRating = empty === undefined ? 10 : signs.length;
    return SCALE.slice(0, maxRating + 1).map((rating) => {
      return [full.repeat(rating) + (empty ?? '').repeat(maxRating - rating), rating];
    });
  }
  const [, before = '', number = '', half, suffix = ''] = WRITTEN.exec(cell) ?? [];
  if (number === '' || /\p{L}/u.test(before)) return [];
  const isWide = number.charCodeAt(0) > 0xff00;
  const [sign = '.'] = /[.,．]/.exec(number) ?? [];
  const written = (text: string) =>
    isWide ? text.replace(/\d/g, (c) => String.fromCharCode(c.charCodeAt(0) + 0xfee0)) : text;
  // Accept singular and plural: 1 star, 2 stars.
  const suffixes = [
    suffix,
    suffix.replace(/s$/, ''),
    ...(/\p{L}$/u.test(suffix) ? [`${suffix}s`] : []),
  ];
  return SCALE.flatMap((rating) =>
    [...new Set(suffixes)].flatMap((end): RatingText[] => [
      [`${before}${written(`${rating}`)}${end}`, rating],
      [`${before}${written(`${rating}`)}½${end}`, rating + 0.5],
      [`${before}${written(`${rating}${sign}5`)}${end}`, rating + 0.5],
      [`${before}${written(`${rating}${sign}0`)}${end}`, rating],
      ...(half === '' ? [] : ([[`${before}½${end}`, 0.5]] as const)),
    ]),
  );
}

/** The numbers that texts in a rating column stand for. `codes`: the texts for "not rated". */
export function mapRatingTexts(
  cells: readonly string[],
  codes: readonly string[],
): readonly RatingText[] {
  const unrated = codes.flatMap(listCodeSpellings).map((text) => [text, NaN] as const);
  if (areOpinions(cells)) return [...getOpinions(), ...unrated];
  const written = new Set(cells.filter((cell) => !/^(number|missing)$/.test(classifyCell(cell))));
  if (written.size > 2 && [...written].every((cell) => GRADE.test(cell)))
    return [...grades, ...unrated];
  const scales = new Map([...written].slice(0, SCALE.length).flatMap(buildRatingScale));
  const areAll = [...written].every((cell) => scales.has(cell));
  // All ratings must have the same maximum: 3/5 and 7/10 are on different scales.
  const suffixes = [...written].flatMap((cell) => /\d+/.exec(WRITTEN.exec(cell)?.[4] ?? '') ?? []);
  return [...(areAll && new Set(suffixes).size < 2 ? scales : []), ...unrated];
}

/** If at least this share of ratings is 0 or -1, that value probably means "not rated". */
const MIN_UNRATED_SHARE = 0.1;

/** Warns if 0 or -1 is common although the scale seems to start at 1: 8, 0, 7, 10. */
export function warnOfUnratedCode(cells: readonly string[]): readonly Message[] {
  const ratings = cells.filter((cell) => classifyCell(cell) === 'number').map(Number);
  for (const code of [0, -1]) {
    const others = ratings.filter((rating) => rating !== code);
    const [min, max] = [minBy(others), maxBy(others)];
    const isScale = min >= 1 && max <= 10 && new Set(others).size > 2;
    const share = 1 - others.length / ratings.length;
    if (!isScale || share < MIN_UNRATED_SHARE) continue;
    const what = `${Math.round(100 * share)}% of the first ratings are ${code}, the others ${min} to ${max}`;
    return [msg`${what}: use --missing-values ${code} if these are unrated`];
  }
  return [];
}
