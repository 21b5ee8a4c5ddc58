// Label texts of all blocks into classes. Each block numbers its own labels in order of appearance;
// the classes are in a fixed order, so every block gets its numbers replaced by those of the classes.
import { SystemError } from '../../base/errors.ts';
import { isNumber } from '../probe/cells.ts';
import { labelTexts, type Step } from '../tasks.ts';
import { alikeText, groupAlike, foldedLabel, wholeWord } from './alike-labels.ts';
import { breather, distinctLabels, type Parsed, type PlacedPiece } from './files.ts';
import type { SamplesOptions } from './sample-options.ts';
import { someOf, placeIntegers } from '../lists.ts';
import type { Session } from './session.ts';

/** Finds the classes of labels, or takes those of the training data. `numberOf`: the class of a label; −1 for none. */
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
  const numberOf = (text: string | undefined) => found.get(text) ?? -1;
  const warnings =
    unknown.length === 0 ? [] : [`labels that the training data does not have: ${someOf(unknown)}`];
  return { classes: known ?? classes, numberOf, unknown, warnings };
}

/** The classes of samples, and warnings of labels that are new, or differ by their spelling alone. */
export function classesOfSamples(texts: ReadonlySet<string>, { like, table }: SamplesOptions) {
  const found = classesIn(texts, like?.classes, table?.joinCase);
  const alike = like === undefined ? alikeText(found.classes) : undefined;
  return alike === undefined ? found : { ...found, warnings: [alike] };
}

/** Replaces the numbers that this host's blocks have for their labels by the numbers of classes. */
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
    // The cell before the map is for rows without a label, −1.
    const at = placeIntegers(arena, [-1, ...numbers]);
    steps.push({ op: 'i32_remap', n, map: at + 4, from: target, to: target });
  }
  await session.steps(steps);
  arena.release(mark);
}

/** The classes of blocks of samples, whose targets become their numbers. @throws ERR_DATA for too many */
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

/** True if all labels are numbers. 01 is a code, and where 1.1 and 1.10 both occur, they are versions. */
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

/** Classes of a column's texts, in their order. */
export const classNames = (texts: ReadonlySet<string>): readonly string[] =>
  sorted(texts, areNumbers([...texts]));

/**
 * Number of the class that a label probably means: it may have a full stop behind it, other capitals, or be Y for yes
 * or yes for Y. −1: no class fits, or more than one.
 */
function similar(text: string, classes: readonly string[]): number {
  const bare = (label: string) => foldedLabel(label.replace(/\.$/, ''));
  const own = bare(text);
  const names = classes.map(bare);
  const isSame = names.includes(own);
  const word = isSame ? own : wholeWord(own, names);
  const like = names.flatMap((name, i) => {
    return word === (isSame ? name : wholeWord(name, [own])) ? [i] : [];
  });
  return like.length === 1 ? (like[0] ?? -1) : -1;
}

/** Number of each label of a training set. Alike labels share a class, named by the last one, in small letters. */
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
 * The group in which each row is ranked, by the names of the groups: numbers in the order of appearance. @throws
 * ERR_DATA with the text `lacks` if a row has no group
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
