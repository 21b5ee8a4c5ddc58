// Labels that differ only in capitals and blanks, or that shorten another label to its first letter: "yes", "Yes",
// "YES " and "Y" are probably one class.
import { truthPairs } from '../../base/truths.ts';
import { groupsOf } from '../lists.ts';

/** Words that are often shortened to their first letter. */
const shortened = new Set([...truthPairs.flat(), 'male', 'female']);

/** The common form of labels that differ only in spelling. */
export function foldedLabel(text: string): string {
  return text.normalize('NFKC').trim().replace(/\s+/g, ' ').toLowerCase();
}

/**
 * The whole word for a folded label of one letter, if a single other label begins with this letter; else the label
 * itself.
 */
export function wholeWord(folded: string, others: Iterable<string>): string {
  if (folded.length !== 1) return folded;
  const words = [...others].filter((word) => word[1] !== undefined && word.startsWith(folded));
  const [word = folded] = words;
  return words.length === 1 && shortened.has(word) ? word : folded;
}

/** Groups of labels that are probably one class, each in the order of its texts. Most groups have a single label. */
export function groupAlike(labels: readonly string[]): readonly (readonly string[])[] {
  const words = new Set(labels.map(foldedLabel));
  const groups = groupsOf(new Set(labels), (text) => wholeWord(foldedLabel(text), words));
  return [...groups.values()].map((group) => group.sort());
}

/** Describes labels that differ only in spelling, and the option that joins them; undefined if there are none. */
export function alikeText(labels: readonly string[]): string | undefined {
  const groups = groupAlike(labels);
  const alike = groups.filter((group) => group.length > 1);
  if (alike.length === 0) return undefined;
  const some = alike.slice(0, 3).map((group) => group.map((text) => `"${text}"`).join(', '));
  const which = some.join(' and ') + (alike.length > 3 ? ', …' : '');
  const isShort = alike.some(([first = '', ...others]) => {
    return first.trim().length === 1 && others.some((text) => text.trim().length > 1);
  });
  const how = isShort ? 'capitals and short forms' : 'capitals';
  const rule = `labels differ by ${how} alone (${which}) and are ${labels.length} classes`;
  return `${rule}; --join-case makes them ${groups.length}`;
}
