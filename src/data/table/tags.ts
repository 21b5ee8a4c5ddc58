// Infers the type of a column whose cells were lists of strings (cells/lists.ts) or of IDs: a column of 1 or 0 for each
// tag, or a sparse vocabulary of tags if there are many.
import { isIdListText, TagDetector } from '../cells/integer-tags.ts';
import { TAG_SEPARATOR } from '../cells/lists.ts';
import { splitChoices, splitTags } from '../cells/multi-value.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { listExamples, type ColumnStats } from './column-stats.ts';
import type { TypeInference } from './column-type.ts';
import { formatColumnName } from './names.ts';

const TAGS_MAX = 100;
/** The kernel looks up each distinct list once for each tag, so their product is limited. */
const ENTRIES_MAX = 1_000_000;
/** Longer items are sentences, not tags. */
const MEAN_LENGTH_MAX = 40;

/** True if all cells are lists of tag IDs. */
function hasIntegerTags({ texts, numbers, many }: ColumnStats): boolean {
  if (numbers > 0 || texts.size === 0 || ![...texts.keys()].every(isIdListText)) return false;
  // Of very many distinct lists only examples are known. The column would otherwise be dropped.
  if (many) return true;
  const detector = new TagDetector();
  for (const [text, rows] of texts) detector.add(splitChoices(text, ',').map(Number), rows);
  return detector.hasTags;
}

/** The separator that most cells of a column of tags have. Cells that were lists need none, but a later CSV file has commas. */
export function chooseTagSeparator(column: ColumnStats): string {
  const texts = listExamples(column);
  const count = (separator: string) => texts.filter((text) => text.includes(separator)).length;
  if (count(TAG_SEPARATOR) > 0) return count(',') > 0 ? TAG_SEPARATOR : ',';
  return [',', ';', '|'].reduce((best, other) => (count(other) > count(best) ? other : best));
}

/** True if the cells of a column have several parts, which recur, and on average have fewer than `words` words. */
export function mayHaveTags(column: ColumnStats, words: number): boolean {
  const separator = chooseTagSeparator(column);
  const texts = listExamples(column);
  const tags = texts.flatMap((text) => splitTags(text, separator));
  const areShort = tags.join(' ').split(' ').length < words * tags.length;
  return areShort && tags.length > 1.5 * texts.length && new Set(tags).size < tags.length;
}

/** Undefined for a column without lists of tags. */
export function inferTags(
  column: ColumnStats,
  {
    keepsPositions = false,
    splitsTagsIntoWords = false,
  }: Pick<SamplesOptions, 'keepsPositions' | 'splitsTagsIntoWords'>,
): TypeInference | undefined {
  const texts = [...column.texts.keys()];
  const areIds = !keepsPositions && hasIntegerTags(column);
  if (!areIds && !texts.some((text) => text.includes(TAG_SEPARATOR))) return undefined;
  const tags = new Set(texts.flatMap((text) => splitChoices(text, areIds ? ',' : TAG_SEPARATOR)));
  const all = [...tags].join('');
  if (all.length > MEAN_LENGTH_MAX * tags.size) return undefined;
  // A list with a single number is counted as a number, and is not among the texts.
  const areListed = !column.many && column.numbers === 0;
  if (!areListed || tags.size > TAGS_MAX || tags.size * texts.length > ENTRIES_MAX) {
    const note = `${formatColumnName(column)} has lists of many different tags; those that recur become features`;
    const areDigits = !keepsPositions && /^\d+$/.test(all);
    const tokens =
      areDigits || splitsTagsIntoWords
        ? { areIds: areDigits }
        : { separator: chooseTagSeparator(column) };
    return { type: { kind: 'words', ...tokens }, doubts: [], notes: [note] };
  }
  // A later CSV file has the lists as text: {a,b} or ["a", "b"].
  const separator = all.includes(',') ? TAG_SEPARATOR : ',';
  return {
    type: { kind: 'choices', choices: [...tags].sort(), separator, list: true },
    doubts: [],
    ...(areIds && {
      notes: [
        `${formatColumnName(column)} has integer lists of varying length, which are read as tags`,
      ],
    }),
  };
}

/** True if a vocabulary holds integer tags. In texts, a single digit is too short to be a word. */
export const hasDigitWord = (words: readonly string[]): boolean =>
  words.some((word) => /^\d$/.test(word));
