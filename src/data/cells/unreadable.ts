// What a model does with a cell that its column's parser cannot read. Training counts such a cell as missing, and the
// schema records its text as a stray. A prediction accepts strays and the usual markers, and refuses any other text.
// Strays are stored as hashes, since such a cell may hold anything.
import { foldName } from '../../base/column-names.ts';
import type { FeatureColumn, NumberColumn, Schema } from '../../engine/dataset/schema.ts';
import { isMissing, isMissingMark } from '../missing.ts';

/** A column whose training data had more distinct strays accepts any text. */
export const MAX_STRAYS = 1000;
/** Texts are told apart by their start. */
export const STRAY_LENGTH = 64;

/** FNV-1a, of the text in any case. All spellings of an infinite number are one. */
export function hashStray(text: string): number {
  const start = foldName(text)
    .replace(/^\W?inf(inity)?$/, 'inf')
    .slice(0, STRAY_LENGTH);
  let hash = 0x811c9dc5;
  for (let i = 0; i < start.length; i++) hash = Math.imul(hash ^ start.charCodeAt(i), 0x01000193);
  return hash >>> 0;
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

/** True if an unreadable text is known to stand for a missing value. */
export function isKnownMissing({ form, strays }: NumberColumn, text: string): boolean {
  if (isMissing(text) || isMissingMark(text)) return true;
  const hash = hashStray(text);
  if (form?.missing?.some((word) => hashStray(word) === hash)) return true;
  return typeof strays === 'object' && strays.includes(hash);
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
