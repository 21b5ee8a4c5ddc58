// Label texts of all blocks into classes. Each block numbers its own labels in order of appearance;
// the classes are in a fixed order, so every block gets a map from its numbers to classes.
import { SystemError } from '../../base/errors.ts';
import { isNumber } from '../probe/cells.ts';
import { labelTexts } from '../tasks.ts';
import { alikeText, groupAlike, foldedLabel, wholeWord } from './alike-labels.ts';
import { breather, distinctLabels, type Labelled, type Parsed } from './files.ts';
import type { SamplesOptions } from './sample-options.ts';
import { someOf } from '../lists.ts';

export type Classes = {
  readonly classes: readonly string[];
  /** Per block: class of each label's number, or null if every label has the number of its class. */
  readonly maps: readonly (Int32Array | null)[];
  /** Labels that the training data does not have. */
  readonly unknown: readonly string[];
};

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

function isIdentity(map: Int32Array): boolean {
  return map.every((to, from) => to === from);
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

export function unknownLabels(unknown: readonly string[]): string[] {
  if (unknown.length === 0) return [];
  const some = someOf(unknown);
  return [`labels that the training data does not have: ${some}`];
}

/** Finds the classes, or takes the classes of the training data. @throws ERR_DATA for too many */
export async function mergeClasses(
  pieces: readonly Labelled[],
  known: readonly string[] | undefined,
  joinCase = false,
): Promise<Classes> {
  const texts = await distinctLabels(pieces);
  const numeric = areNumbers([...(known ?? texts)]);
  const own = known?.map((text) => keyOf(text, numeric)) ?? sorted(texts, numeric);
  const { classes, numbers } = numberClasses(own, joinCase && known === undefined);
  const unknown = new Set<string>();
  const maps: (Int32Array | null)[] = [];
  const breathe = breather();
  for (const piece of pieces) {
    const labels = labelTexts(piece.labels);
    await breathe(labels.length);
    const map = Int32Array.from(labels, (text) => {
      const key = keyOf(text, numeric);
      const number = numbers.get(key) ?? (known === undefined ? -1 : similar(text, known));
      if (number < 0) unknown.add(text);
      else numbers.set(key, number);
      return number;
    });
    maps.push(isIdentity(map) ? null : map);
  }
  return { classes: known ?? classes, maps, unknown: [...unknown] };
}

/** The classes of samples, and warnings of labels that are new, or differ by their spelling alone. */
export async function classesOfSamples(
  pieces: readonly Labelled[],
  { like, table = {} }: SamplesOptions,
) {
  const merged = await mergeClasses(pieces, like?.classes, table.joinCase);
  const alike = like === undefined ? alikeText(merged.classes) : undefined;
  return { ...merged, warnings: alike === undefined ? unknownLabels(merged.unknown) : [alike] };
}

/** Classes of labels that are not in the text, like names of folders. `numberOf`: the class of a label; −1 for none. */
export async function classesOfNames(
  names: Iterable<string | undefined>,
  path: string,
  options: SamplesOptions,
) {
  const texts = [...new Set(names)].filter((name) => name !== undefined);
  const labels = { texts: texts.join('\n'), places: new Int32Array(2 * texts.length) };
  const pieces = [{ labels, path, firstLine: 1 }];
  const { classes, maps, warnings } = await classesOfSamples(pieces, options);
  const numbers = new Map(texts.map((text, i) => [text, maps[0]?.[i] ?? i]));
  const numberOf = (name: string | undefined) => numbers.get(name ?? '') ?? -1;
  return { classes, numberOf, warnings };
}

/**
 * The group in which each row is ranked, by the names of the rows: numbers in the order of appearance. @throws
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
  for (const { names, rows: count } of pieces) {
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
