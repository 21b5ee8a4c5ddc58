// Turns label texts into class numbers. Each block numbers its labels in order of appearance. Classes have a fixed
// order, so each block's numbers are remapped.
import { SystemError } from '../../base/errors.ts';
import { lacksLabel } from '../missing.ts';
import { unknownClassTarget } from '../../base/unknown-classes.ts';
import { isNumber } from '../probe/cells.ts';
import { labelTexts, type Step } from '../tasks.ts';
import { breather, distinctLabels, type Parsed, type PlacedPiece } from './files.ts';
import type { SamplesOptions } from './sample-options.ts';
import { someOf, groupsOf } from '../../base/lists.ts';
import { placeIntegers } from '../../engine/memory/integer-arrays.ts';
import type { Session } from './session.ts';
import { truthPairs } from '../../base/truths.ts';

/** Derives the classes from the labels, or uses the `known` ones. `numberOf` maps a label to its target. */
export function classesIn(
  texts: ReadonlySet<string>,
  known: readonly string[] | undefined,
  joinCase = false,
) {
  const numeric = areNumbers([...(known ?? texts)]);
  const own = known?.map((text) => keyOf(text, numeric)) ?? sorted(texts, numeric);
  const { classes, numbers } = numberClasses(own, joinCase && known === undefined);
  const unknown: string[] = [];
  const found = new Map<string | undefined, number>();
  for (const text of texts) {
    const key = keyOf(text, numeric);
    const number = numbers.get(key) ?? (known === undefined ? -1 : similar(text, known));
    if (number < 0) unknown.push(text);
    else numbers.set(key, number);
    found.set(text, number);
  }
  const labels = unknown.filter((text) => !lacksLabel(text));
  const unknownClasses = classNames(new Set(labels));
  const indices = new Map(unknownClasses.map((name, index) => [name, index]));
  const areNumeric = areNumbers(labels);
  for (const text of labels) {
    found.set(text, unknownClassTarget(indices.get(keyOf(text, areNumeric))!));
  }
  const numberOf = (text: string | undefined) => found.get(text) ?? -1;
  const warnings =
    unknown.length === 0 ? [] : [`labels that the training data does not have: ${someOf(unknown)}`];
  return { classes: known ?? classes, numberOf, unknown, unknownClasses, warnings };
}

/** The known classes, followed by the labels that are none of them. */
export function extendClasses(known: readonly string[], texts: Iterable<string>): string[] {
  return [...known, ...classesIn(new Set(texts), known).unknownClasses];
}

/** The field `unknownClasses` of a data set; absent if there are none. */
export const pickUnknownClasses = ({
  unknownClasses = [],
}: {
  readonly classes: readonly string[];
  readonly unknownClasses?: readonly string[];
}) => (unknownClasses.length === 0 ? {} : { unknownClasses });

/** Finds the classes of samples. Warns of unknown labels, and of labels that differ only in spelling. */
export function classesOfSamples(texts: ReadonlySet<string>, options: SamplesOptions) {
  const { like, table, extend } = options;
  const known = like && extend === true ? extendClasses(like.classes, texts) : like?.classes;
  const found = classesIn(texts, known, table?.joinCase);
  const alike = like === undefined ? alikeText(found.classes) : undefined;
  return alike === undefined ? found : { ...found, warnings: [alike] };
}

/** Rewrites the targets of this host's blocks from block-local label numbers to class numbers. */
export async function renumber(
  session: Session,
  pieces: readonly PlacedPiece[],
  numberOf: (text: string) => number,
) {
  const { arena } = session;
  const mark = arena.mark();
  const steps: Step[] = [];
  const breathe = breather();
  for (const { labels, here, rows: n, target } of pieces) {
    const numbers = here ? labelTexts(labels).map(numberOf) : [];
    await breathe(numbers.length);
    if (numbers.every((to, from) => to === from)) continue;
    // Unlabelled rows have target −1, so the map gets an extra entry at index −1.
    const at = placeIntegers(arena, [-1, ...numbers]);
    steps.push({ op: 'i32_remap', n, map: at + 4, from: target, to: target });
  }
  await session.steps(steps);
  arena.release(mark);
}

/** Finds the classes, and rewrites the blocks' targets to class numbers. @throws ERR_DATA for too many classes */
export async function classesOf(
  session: Session,
  pieces: readonly PlacedPiece[],
  options: SamplesOptions,
) {
  if ((options.labels ?? 'class') !== 'class') return { classes: [], warnings: [], unknown: [] };
  const found = classesOfSamples(await distinctLabels(pieces), options);
  await renumber(session, pieces, found.numberOf);
  return found;
}

/** Words that are often shortened to their first letter. */
const shortened = new Set([...truthPairs.flat(), 'male', 'female']);

/** Normalizes a label for comparison: full-width characters, whitespace, case and trailing full stops. */
export function foldedLabel(text: string): string {
  const plain = text.normalize('NFKC').trim().replace(/\s+/g, ' ').toLowerCase();
  return plain.replace(/(?<=[^.]) ?\.+$/, '');
}

/**
 * Expands a one-letter label to a word of `shortened` ("y" to "yes"), if that is the only other label with this
 * initial. Otherwise returns the label unchanged.
 */
function wholeWord(folded: string, others: Iterable<string>): string {
  if (folded.length !== 1) return folded;
  const words = [...others].filter((word) => word[1] !== undefined && word.startsWith(folded));
  const [word = folded] = words;
  return words.length === 1 && shortened.has(word) ? word : folded;
}

/**
 * Groups labels that are probably one class, such as "yes", "Yes", "YES " and "Y". Each group is sorted; most have a
 * single label.
 */
function groupAlike(labels: readonly string[]): readonly (readonly string[])[] {
  const words = new Set(labels.map(foldedLabel));
  const groups = groupsOf(new Set(labels), (text) => wholeWord(foldedLabel(text), words));
  return [...groups.values()].map((group) => group.sort());
}

/** A warning about labels that differ only in spelling, with the option that merges them; undefined if none do. */
export function alikeText(
  labels: readonly string[],
  remedy = '--join-case makes',
): string | undefined {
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
  return `${rule}; ${remedy} them ${groups.length}`;
}

/** True if all labels are numbers. Codes such as 01 are not, and neither are versions such as 1.1 beside 1.10. */
function areNumbers(labels: readonly string[]): boolean {
  const values = new Map<number, string>();
  return labels.every((text) => {
    if (!isNumber(text) || /^[+-]?0\d/.test(text)) return false;
    const value = Number(text);
    const other = values.get(value) ?? text;
    values.set(value, text);
    return Number.isInteger(value) || other.length === text.length;
  });
}

/** "+1", "1" and "1.0" are one class when all labels are numbers. */
function keyOf(text: string, numeric: boolean): string {
  return numeric ? String(Number(text)) : text;
}

function sorted(texts: ReadonlySet<string>, numeric: boolean): string[] {
  const keys = [...new Set([...texts].map((text) => keyOf(text, numeric)))];
  if (numeric) return keys.sort((a, b) => Number(a) - Number(b));
  return keys.sort();
}

/** The sorted class names for the distinct texts of a column. */
export const classNames = (texts: ReadonlySet<string>): readonly string[] =>
  sorted(texts, areNumbers([...texts]));

/**
 * Index of the class that a label probably means, ignoring case, a trailing full stop, and "Y" versus "yes". Returns −1
 * unless exactly one class matches.
 */
function similar(text: string, classes: readonly string[]): number {
  const own = foldedLabel(text);
  const names = classes.map(foldedLabel);
  const isSame = names.includes(own);
  const word = isSame ? own : wholeWord(own, names);
  const like = names.flatMap((name, i) => {
    return word === (isSame ? name : wholeWord(name, [own])) ? [i] : [];
  });
  return like.length === 1 ? (like[0] ?? -1) : -1;
}

/** Numbers the training labels. With `joinCase`, variants share a class, named by the last (lower-case) one. */
function numberClasses(labels: readonly string[], joinCase: boolean) {
  const groups = joinCase ? groupAlike(labels) : labels.map((text) => [text]);
  const named = groups.map((group) => ({ text: group.at(-1) ?? '', group }));
  if (joinCase) named.sort((a, b) => (a.text < b.text ? -1 : 1));
  return {
    classes: named.map(({ text }) => text),
    numbers: new Map(named.flatMap(({ group }, i) => group.map((text) => [text, i] as const))),
  };
}

/**
 * Returns each row's ranking group, numbered in order of appearance.
 * @throws ERR_DATA with the text `lacks` if a row has no group
 */
export async function numberGroups(
  { pieces, rows }: Pick<Parsed, 'pieces' | 'rows'>,
  lacks: string,
): Promise<Int32Array> {
  const numbers = new Map<string, number>();
  const groups = new Int32Array(rows);
  const breathe = breather();
  let row = 0;
  for (const { groups: names, rows: count } of pieces) {
    if (count === 0) continue;
    for (const name of names.split('\n')) {
      const number = numbers.get(name) ?? numbers.size;
      if (name === '')
        throw new SystemError('ERR_DATA', `${lacks} in row ${row + 1}: each needs its group`);
      if (number === numbers.size) numbers.set(name, number);
      groups[row++] = number;
    }
    await breathe(count);
  }
  return groups;
}
