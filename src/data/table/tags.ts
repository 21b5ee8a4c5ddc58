// Infers the type of a column whose cells were lists of strings (cells/lists.ts) or of IDs: a column of 1 or 0 for each
// tag, or the words of the tags if there are too many.
import { isIdListText, TagDetector } from '../cells/integer-tags.ts';
import { TAG_SEPARATOR } from '../cells/lists.ts';
import { splitChoices } from '../cells/multi-value.ts';
import type { ColumnStats } from './column-stats.ts';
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

/** Undefined for a column without lists of tags. `keepsPositions`: see `LoadOptions`. */
export function inferTags(column: ColumnStats, keepsPositions = false): TypeInference | undefined {
  const texts = [...column.texts.keys()];
  const areIds = !keepsPositions && hasIntegerTags(column);
  if (!areIds && !texts.some((text) => text.includes(TAG_SEPARATOR))) return undefined;
  const tags = new Set(texts.flatMap((text) => splitChoices(text, areIds ? ',' : TAG_SEPARATOR)));
  const all = [...tags].join('');
  if (all.length > MEAN_LENGTH_MAX * tags.size) return undefined;
  // A list with a single number is counted as a number, and is not among the texts.
  const areListed = !column.many && column.numbers === 0;
  if (!areListed || tags.size > TAGS_MAX || tags.size * texts.length > ENTRIES_MAX) {
    const note = `${formatColumnName(column)} has lists of many different tags, whose words become features`;
    const areDigits = !keepsPositions && /^\d+$/.test(all);
    return { type: { kind: 'words', areIds: areDigits }, doubts: [], notes: [note] };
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
