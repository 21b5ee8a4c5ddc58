// What a model does with a cell that its column's parser cannot read. Training counts such a cell as missing, and the
// schema records its pattern as a stray. A prediction accepts texts of these patterns and the usual markers, and refuses
// any other text. Strays are stored as hashes, since such a cell may hold anything.
//
//   text      7.25 kg   €12   0.43/0.45   4o8   pending
//   pattern   #kg       €#    #/#         #?#   pending
import { foldName } from '../../base/column-names.ts';
import type { FeatureColumn, NumberColumn, Schema } from '../../engine/dataset/schema.ts';
import { isMissing, isMissingMark } from '../missing.ts';

/** A column whose training data had more distinct strays accepts any text. */
export const MAX_STRAYS = 1000;
/** Texts are told apart by their start. */
export const STRAY_LENGTH = 64;

/** The start of a text in lower case. All spellings of an infinite number are one. */
const foldText = (text: string) =>
  foldName(text)
    .replace(/^\W?inf(inity)?$/, 'inf')
    .slice(0, STRAY_LENGTH);

const hasDigits = (text: string) => /\p{Nd}/u.test(text);

/** A text with # for each number, and ? for a letter between two numbers, which is a typo. */
function findPattern(text: string): string {
  const folded = foldText(text);
  if (!hasDigits(folded)) return folded;
  return folded
    .replace(/(?:(?<!\p{Nd})[-+−])?\.?\p{Nd}(?:[.,' ]?\p{Nd})*/gu, '#')
    .replace(/#[.,]?\p{L}[.,]?(?=#)/gu, '#?')
    .replaceAll(' ', '');
}

/** FNV-1a. */
function hashText(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

/** The stray that stands for all texts without digits. No pattern has capitals. */
const ANY_REMARK = 'REMARK';

/** The strays for the unreadable texts of a column. Several remarks show that people write there what they like. */
export function hashStrays(texts: readonly string[]): number[] {
  const remarks = new Set(texts.filter((text) => !hasDigits(text)).map(foldText));
  return [...texts.map(findPattern), ...(remarks.size > 1 ? [ANY_REMARK] : [])].map(hashText);
}

type CountedText = { readonly text: string; readonly cells: number };

/**
 * Collects the distinct unreadable texts of a column, in order, and counts their cells. Beyond `MAX_STRAYS` texts, the
 * first one of each pattern stands for the others. So the list is short, but has more patterns than a schema, if there are.
 */
export function collectUnreadable<T extends CountedText>() {
  const [texts, patterns] = [new Map<string, T>(), new Map<string, string>()];
  return {
    add(more: T): void {
      let { text } = more;
      if (!texts.has(text)) {
        if (patterns.size > MAX_STRAYS) return;
        const pattern = findPattern(text);
        if (!patterns.has(pattern)) patterns.set(pattern, text);
        else if (texts.size > MAX_STRAYS) text = patterns.get(pattern)!;
      }
      const known = texts.get(text);
      texts.set(text, known ? { ...known, cells: known.cells + more.cells } : more);
    },
    list: (): T[] => [...texts.values()],
  };
}

/** True for the features that parse their cells. The parts of a date follow the feature of the date itself. */
export const parsesCells = (feature: FeatureColumn): feature is NumberColumn =>
  ['number', 'date', 'truth'].includes(feature.kind) && (feature.part?.of ?? 'number') === 'number';

export function mergeStrays(lists: readonly NumberColumn['strays'][]): NumberColumn['strays'] {
  if (lists.includes('any')) return 'any';
  const hashes = [...new Set(lists.flatMap((list) => (list ?? []) as readonly number[]))];
  if (hashes.length > MAX_STRAYS) return 'any';
  return hashes.length === 0 ? undefined : hashes.sort((a, b) => a - b);
}

/** True for the usual markers of missing values, and for those of the column. */
export function isMissingWord({ form }: NumberColumn, text: string): boolean {
  if (isMissing(text) || isMissingMark(text)) return true;
  return form?.missing?.some((word) => foldText(word) === foldText(text)) === true;
}

/** True if an unreadable text is known to stand for a missing value. */
export function isKnownMissing(feature: NumberColumn, text: string): boolean {
  const { strays } = feature;
  if (isMissingWord(feature, text)) return true;
  if (typeof strays !== 'object') return false;
  // The strays of models from 2.0.0 are whole texts.
  const keys = [foldText(text), hasDigits(text) ? findPattern(text) : ANY_REMARK];
  return keys.some((key) => strays.includes(hashText(key)));
}

/** False if the model cannot tell the strays of its training data from other texts. */
export const knowsStrays = ({ recordsStrays }: Schema, { strays }: NumberColumn): boolean =>
  recordsStrays === true && strays !== 'any';

/** What the cells of a column must be. */
export function describeReadable({ kind, part, form = {} }: NumberColumn): string {
  if (kind === 'truth') return 'true or false';
  if (kind === 'date') return 'a date, such as 2021-03-04';
  if (part !== undefined) return 'several numbers, such as 120/80';
  if (form.times !== undefined) return 'a time, such as 14:30';
  const unit = form.unit ?? form.sign;
  return unit ? `a number in ${unit}` : 'a number';
}
