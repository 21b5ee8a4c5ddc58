// Labels that the caller passes as a list: drops rows with a missing label, and finds the classes.
import { configError } from '../../base/errors.ts';
import { unknownClassTarget } from '../../base/unknown-classes.ts';
import { isMissingLabel } from '../../data/missing.ts';
import { checkNumbers, countMatrixRows, takeRows, type Numbers } from './matrix.ts';

export type Label = string | number;
/** Types of class labels. Predictions have the same types. */
export type AnyLabel = Label | boolean;

/** Labels of rows. Missing ones are null, undefined, NaN, or a text such as NA. */
export type Labels = ArrayLike<AnyLabel | null | undefined>;

/** Labels as an argument of a call. `object &` excludes strings, since a string argument names a column. */
export type LabelList = object & Labels;
export type NumberList = object & ArrayLike<number | null | undefined>;

export function isMissing(label: unknown): boolean {
  if (typeof label === 'string') return isMissingLabel(label.trim());
  return label === null || label === undefined || Number.isNaN(label);
}

type LabelledRows = {
  readonly X: Numbers;
  readonly y: Labels;
  /** Notes about rows that were left out. */
  readonly notes: readonly string[];
};

/** @throws ERR_CONFIG if label `i` is not a valid class or, for regression, not a finite number */
export function checkLabel(label: unknown, i: number, labels: 'class' | 'number'): void {
  if (labels === 'number') {
    if (Number.isFinite(Math.fround(Number(label)))) return;
    throw configError(`y[${i}] must be a finite number`, label);
  }
  if (typeof label === 'string' || typeof label === 'boolean' || Number.isFinite(label)) return;
  throw configError(`y[${i}] must be a text, a number, true or false`, label);
}

/** Selects the rows that have a label. @throws ERR_CONFIG if labels and rows differ in number, or all labels are missing */
export function selectLabelledRows(
  X: Numbers,
  y: Labels,
  labels: 'class' | 'number',
): LabelledRows {
  const count = countMatrixRows(X);
  if (y.length !== count) throw configError(`y must have ${count} labels`, y.length);
  const rows: number[] = [];
  for (let i = 0; i < count; i++) {
    if (isMissing(y[i])) continue;
    checkLabel(y[i], i, labels);
    rows.push(i);
  }
  if (rows.length === count) return { X, y, notes: [] };
  if (rows.length === 0) throw configError('y must have labels', `only missing values (${count})`);
  // Checked before rows are left out, so that messages have the caller's row numbers.
  checkNumbers(X);
  const dropped = count - rows.length;
  const note =
    dropped === 1
      ? '1 row has no label and is left out'
      : `${dropped} rows have no label and are left out`;
  return { X: takeRows(X, rows), y: rows.map((row) => y[row]), notes: [note] };
}

/** Class order as in files: by value if all labels are numbers, else by text. */
function listClasses(y: Labels): AnyLabel[] {
  const distinct = [...new Set(Array.from(y))] as AnyLabel[];
  const numeric = distinct.every((label) => typeof label === 'number');
  if (numeric) return distinct.sort((a, b) => a - b);
  return distinct.sort((a, b) => (String(a) < String(b) ? -1 : 1));
}

/** The known classes, followed by the labels that are none of them. */
export const appendLabels = (known: readonly string[], y: Labels): string[] => [
  ...new Set([...known, ...listClasses(y).map(String)]),
];

/** Converts class names back to the types of the caller's labels. Files and tables store classes as strings. */
export function restoreClassTypes(
  classes: readonly string[],
  labels: Iterable<unknown>,
): readonly AnyLabel[] {
  const labelByText = new Map(Array.from(labels, (label) => [String(label).trim(), label]));
  return classes.map((text) => {
    const label = labelByText.get(text);
    return typeof label === 'number' || typeof label === 'boolean' ? label : text;
  });
}

/** The entry in a model's `facts` that preserves the types of its labels. Empty if all labels are strings. */
export const createLabelMetadata = (labels: readonly AnyLabel[]) =>
  labels.every((label) => typeof label === 'string') ? {} : { labels };

/** The classes of labels, and the class index of each label. */
export function indexLabels(y: Labels) {
  const classes = listClasses(y);
  const indexByLabel = new Map<unknown, number>(classes.map((label, index) => [label, index]));
  return { classes, targets: Int32Array.from(y, (label) => indexByLabel.get(label) ?? -1) };
}

/** The target of each label for a model with these classes, and the classes that the model lacks. */
export function encodeLabels(y: Labels, classes: readonly string[]) {
  const targets = new Map(classes.map((name, index) => [name, index]));
  const unknownClasses = [...new Set(listClasses(y).map(String))].filter(
    (name) => !targets.has(name),
  );
  unknownClasses.forEach((name, index) => targets.set(name, unknownClassTarget(index)));
  return { unknownClasses, targets: Int32Array.from(y, (label) => targets.get(String(label))!) };
}
