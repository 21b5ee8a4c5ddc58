// Labels as the caller passes them: which are missing or invalid, and which classes they make.
import { isFloat32Array, isFloat64Array } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';
import { unknownClassTarget } from '../../../base/unknown-classes.ts';
import { findCategory, indexCategories, mergeSpellings } from '../../../data/cells/categories.ts';
import { toCell, toNumber, type DriverValue } from '../../../data/cells/values.ts';
import { classNames } from '../../../data/load/classes.ts';
import { isMissingLabel, isNa } from '../../../data/missing.ts';
import { allowsNaClass, createClassFinder, mergeAnswers } from '../../../data/cells/answers.ts';

/** A class label that is a string or a number. */
export type Label = string | number;
/** Types of class labels. Predictions have the same types. */
export type AnyLabel = Label | boolean;
/** Labels may also be BigInts, as drivers return BIGINT columns. */
export type ClassLabel = AnyLabel | bigint;

/** Labels of rows. Missing ones are null, undefined, NaN, or a string such as N/A. */
export type Labels = ArrayLike<ClassLabel | DriverValue | null | undefined>;

/** Labels or numeric targets as an argument of a call. `object &` excludes strings, since a string argument names a column. */
export type LabelList = object & Labels;

export type LabelMatrix = readonly ArrayLike<unknown>[];

/** A Buffer is a driver's value, and no list. */
export const isLabelRow = (value: unknown): value is ArrayLike<unknown> =>
  Array.isArray(value) || isFloat32Array(value) || isFloat64Array(value);

export const isLabelMatrix = (y: unknown): y is LabelMatrix => Array.isArray(y) && isLabelRow(y[0]);

export function isMissing(value: unknown): boolean {
  if (typeof value === 'number') return Number.isNaN(value);
  const label = toCell(value);
  if (typeof label === 'string') return isMissingLabel(label.trim());
  return label === null || label === undefined || Number.isNaN(label);
}

/** Returns `isMissing` for the labels of `y`, in which NA may be a class. `known`: the classes of a model that learns them. */
export function createMissingTest(y: ArrayLike<unknown>, known: readonly string[] = []) {
  let isClass: boolean | undefined;
  return (label: unknown): boolean => {
    if (typeof label !== 'string' || !isNa(label)) return isMissing(label);
    isClass ??= allowsNaClass([
      ...known,
      ...factorize(y, toCell).distinct.flatMap((other) => (isMissing(other) ? [] : String(other))),
    ]);
    return !isClass;
  };
}

const isLabel = (cell: unknown): cell is ClassLabel =>
  typeof cell === 'string' ||
  typeof cell === 'boolean' ||
  typeof cell === 'bigint' ||
  Number.isFinite(cell);

/** @throws ERR_CONFIG if label `i` is not a valid class or, for regression, not a finite number */
export function checkLabel(label: unknown, i: number, labels: 'class' | 'number'): void {
  if (labels === 'number') {
    if (Number.isFinite(Math.fround(toNumber(label)))) return;
    throw configError(`y[${i}] must be a finite number`, label);
  }
  if (isLabel(toCell(label))) return;
  throw configError(`y[${i}] must be a string, number or boolean`, label);
}

/** The distinct values of a list in order of appearance, and the index of each item among them. */
export function factorize<T>(list: ArrayLike<T>, convert?: (item: T) => unknown) {
  const indices = new Map<unknown, number>();
  const codes = new Int32Array(list.length);
  for (let row = 0; row < codes.length; row++) {
    const value = convert ? convert(list[row]!) : list[row];
    codes[row] = indices.get(value) ?? indices.set(value, indices.size).size - 1;
  }
  return { distinct: [...indices.keys()], codes };
}

/** Replaces each code by its entry of `table`, in place. */
export function recode(codes: Int32Array, table: ArrayLike<number>): Int32Array {
  for (let row = 0; row < codes.length; row++) codes[row] = table[codes[row]!]!;
  return codes;
}

const listDistinct = (y: Labels) => factorize(y, toCell).distinct as ClassLabel[];

/** One label for each class: 1, '1', '1.0' and true are one, and so are yes and YES. They are in the order of a file's classes. */
export function listClasses(y: Labels): ClassLabel[] {
  const distinct = listDistinct(y);
  const labelByText = new Map(distinct.toReversed().map((label) => [String(label), label]));
  const texts = mergeAnswers(mergeSpellings(distinct.map(String)));
  const toCellText = (text: string) => text.normalize('NFC').trim();
  const ranks = indexCategories(classNames(new Set(texts.map(toCellText))));
  const ranked = texts.map((text) => ({
    text,
    rank: findCategory(ranks, toCellText(text)) ?? ranks.get(String(Number(text)))!,
  }));
  ranked.sort((a, b) => a.rank - b.rank || (a.text < b.text ? -1 : 1));
  return ranked.map(({ text }) => labelByText.get(text)!);
}

/** The names of the classes among the labels that are none of the `known` ones. */
function listNewClasses(known: readonly string[], y: Labels): string[] {
  const findClass = createClassFinder(known);
  const isNew = (label: ClassLabel) => findClass(String(label)) === undefined;
  const distinct = listDistinct(y);
  return distinct.some(isNew) ? listClasses(distinct).filter(isNew).map(String) : [];
}

/** The known classes, followed by the labels that are none of them. */
export const appendLabels = (known: readonly string[], y: Labels): string[] => [
  ...known,
  ...listNewClasses(known, y),
];

/** Converts class names back to the caller's labels. Files and tables store classes as strings, and 1.0 as 1. */
export function restoreClassTypes(
  classes: readonly string[],
  labels: Iterable<unknown>,
): readonly ClassLabel[] {
  const indices = indexCategories(classes);
  const restored: (ClassLabel | undefined)[] = [];
  for (const label of Array.from(labels, toCell).filter(isLabel)) {
    const text = String(label).normalize('NFC').trim();
    const index = findCategory(indices, text) ?? indices.get(String(toNumber(label)));
    if (index === undefined || (isMissing(label) && !indices.has(text))) continue;
    // Of several spellings, the one that names the class is preferred, and else the first.
    const [name, kept] = [classes[index], restored[index]];
    if (kept === undefined || (String(kept) !== name && String(label) === name))
      restored[index] = label;
  }
  return classes.map((name, index) => restored[index] ?? name);
}

/** The index of each label among `names`, mapped by `toTarget`. */
export function mapLabels(
  y: Labels,
  names: readonly string[],
  toTarget = (index: number) => index,
) {
  const findClass = createClassFinder(names);
  const { distinct, codes } = factorize(y, toCell);
  return recode(
    codes,
    distinct.map((label) => toTarget(findClass(String(label))!)),
  );
}

/** Like `indexLabels`, but each spelling of yes and no is a class, and all strings are in the order of their text. */
export function indexLabelTexts(y: Labels) {
  const distinct = listDistinct(y);
  const labelByText = new Map(distinct.toReversed().map((label) => [String(label), label]));
  const areNumbers = distinct.every((label) => ['number', 'bigint'].includes(typeof label));
  const classes = mergeSpellings(distinct.map(String))
    .map((text) => labelByText.get(text)!)
    .sort((a, b) => ((areNumbers ? a < b : String(a) < String(b)) ? -1 : 1));
  return { classes, targets: mapLabels(y, classes.map(String)) };
}

/** The classes of labels, and the class index of each label. */
export function indexLabels(y: Labels) {
  const classes = listClasses(y);
  return { classes, targets: mapLabels(y, classes.map(String)) };
}

/** The target of each label for a model with these classes, and the classes that the model lacks. */
export function encodeLabels(y: Labels, classes: readonly string[]) {
  const unknownClasses = listNewClasses(classes, y);
  const toTarget = (index: number) =>
    index < classes.length ? index : unknownClassTarget(index - classes.length);
  return { unknownClasses, targets: mapLabels(y, [...classes, ...unknownClasses], toTarget) };
}
