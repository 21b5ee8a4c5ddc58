// Infers the type of a column whose cells were lists of strings (cells/lists.ts): a column of 1 or 0 for each tag, or
// the words of the tags if there are too many.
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

/** Undefined for a column without lists of tags. */
export function inferTags(column: ColumnStats): TypeInference | undefined {
  const texts = [...column.texts.keys()];
  if (!texts.some((text) => text.includes(TAG_SEPARATOR))) return undefined;
  const tags = new Set(texts.flatMap((text) => splitChoices(text, TAG_SEPARATOR)));
  const all = [...tags].join('');
  if (all.length > MEAN_LENGTH_MAX * tags.size) return undefined;
  // A list with a single number is counted as a number, and is not among the texts.
  const areListed = !column.many && column.numbers === 0;
  if (!areListed || tags.size > TAGS_MAX || tags.size * texts.length > ENTRIES_MAX) {
    const note = `${formatColumnName(column)} has lists of many different tags, whose words become features`;
    return { type: { kind: 'words' }, doubts: [], notes: [note] };
  }
  // A later CSV file has the lists as text: {a,b} or ["a", "b"].
  const separator = all.includes(',') ? TAG_SEPARATOR : ',';
  return {
    type: { kind: 'choices', choices: [...tags].sort(), separator, list: true },
    doubts: [],
  };
}
