// Converts the labels of a matrix to targets, in steps. The rules of labels.ts see only the distinct labels.
import { withCode } from '../../../base/message.ts';
import { isInt32Array } from '../../../base/built-ins.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { configError } from '../../../base/errors.ts';
import { toCell, toNumber } from '../../../data/cells/values.ts';
import type { SamplesOptions } from '../../../data/load/sample-options.ts';
import { addClassNames } from '../../../data/cells/class-order.ts';
import {
  createMissingTest,
  checkLabel,
  encodeLabels,
  indexLabels,
  indexLabelTexts,
  isMissing,
  restoreClassTypes,
  type ClassLabel,
  type Labels,
} from './labels.ts';
import { isNumberArray } from './caller-arrays.ts';
import { openList } from '../tables/sources.ts';
import { borrowClass } from '../../../base/constant-target.ts';

/** `values`: for each row its number, NaN if it is missing; or the index of its label in `distinct`, −1 if it is missing. */
type ScannedLabels = {
  readonly values: Float64Array | Int32Array;
  readonly distinct: readonly ClassLabel[];
  readonly hasMissing: boolean;
};

/** Converting a label takes as long as copying this many numbers. */
export const labelCost = 16;

function areFiniteFloats(values: ArrayLike<number>): boolean {
  for (let i = 0; i < values.length; i++)
    if (!Number.isFinite(Math.fround(values[i]!))) return false;
  return true;
}

const isByte = (x: number) => (x & 255) === x;

/** Writes the codes of the rows from `row` on. Returns the first row that has none in `byteCodes`, or `last`. */
function copyKnownCodes(
  {
    numbers,
    byteCodes,
    values,
  }: Record<'numbers' | 'byteCodes' | 'values', ScannedLabels['values']>,
  row: number,
  last: number,
): number {
  for (; row < last; row++) {
    const code = byteCodes[numbers[row]! & 255]!;
    if (code < 0 || !isByte(numbers[row]!)) break;
    values[row] = code;
  }
  return row;
}

/** `known`: the classes of the model that the labels are for. @throws ERR_CONFIG for an invalid label */
export function* scanLabels(
  y: Labels,
  kind: 'class' | 'number',
  known?: readonly string[],
): Steps<ScannedLabels> {
  const { read } = openList(y);
  const numbers = isNumberArray(y) ? y : undefined;
  const values = new (kind === 'class' ? Int32Array : Float64Array)(y.length);
  // Most classes are small integers, which an array looks up much faster than a map.
  const byteCodes = new Int32Array(256).fill(-1);
  const codes = new Map<unknown, number>();
  const distinct: ClassLabel[] = [];
  const isMissingLabel = kind === 'class' ? createMissingTest(y, known) : isMissing;
  let hasMissing = false;
  const convert = (label: unknown, row: number) => {
    if (isMissingLabel(label) && !known?.includes(label as string)) {
      hasMissing = true;
      return kind === 'class' ? -1 : NaN;
    }
    checkLabel(label, row, kind);
    return kind === 'number' ? toNumber(label) : distinct.push(label as ClassLabel) - 1;
  };
  yield* forEachRange(y.length, labelCost, (first, last) => {
    if (numbers && kind === 'number') {
      values.set(numbers.subarray(first, last), first);
      if (areFiniteFloats(values.subarray(first, last))) return;
    }
    for (let row = first; row < last; row++) {
      if (numbers && kind === 'class')
        row = copyKnownCodes({ numbers, byteCodes, values }, row, last - 1);
      const label = numbers ? numbers[row] : toCell(read(row));
      const code = kind === 'class' ? codes.get(label) : undefined;
      values[row] = code ?? convert(label, row);
      if (kind === 'number' || code !== undefined) continue;
      codes.set(label, values[row]!);
      if (numbers && isByte(numbers[row]!)) byteCodes[numbers[row]!] = values[row]!;
    }
  });
  return { values, distinct, hasMissing };
}

/** The rows that have all their labels; undefined if all do. @throws ERR_CONFIG if none does */
export function* findLabelledRows(lists: readonly ScannedLabels[], count: number) {
  if (!lists.some(({ hasMissing }) => hasMissing)) return { kept: undefined, warnings: [] };
  const rows = new Int32Array(count);
  let kept = 0;
  yield* forEachRange(count, 4 * lists.length, (first, last) => {
    for (let row = first; row < last; row++) {
      let isLabelled = true;
      for (const { values } of lists)
        isLabelled &&= isInt32Array(values) ? values[row]! >= 0 : !Number.isNaN(values[row]);
      if (isLabelled) rows[kept++] = row;
    }
  });
  const dropped = count - kept;
  if (kept === 0) throw configError('y must have labels', `only missing values (${count})`);
  const warning =
    dropped === 1 ? 'dropped 1 row with no label' : `dropped ${dropped} rows with no label`;
  return { kept: rows.subarray(0, kept), warnings: [withCode('SKIPPED_ROWS', warning)] };
}

type ModelOptions = Pick<SamplesOptions, 'like' | 'extend' | 'keepsLabelTexts' | 'appendsClasses'>;

/** The classes, and the target of each of the distinct labels. */
function encodeClasses(
  distinct: readonly ClassLabel[],
  { like, extend, keepsLabelTexts, appendsClasses }: ModelOptions,
) {
  if (like === undefined) return (keepsLabelTexts ? indexLabelTexts : indexLabels)(distinct);
  if (extend !== true) return { ...encodeLabels(distinct, like.classes), classes: like.classes };
  const names = addClassNames(
    like.classes,
    encodeLabels(distinct, like.classes).unknownClasses,
    appendsClasses,
  );
  return { ...encodeLabels(distinct, names), classes: restoreClassTypes(names, distinct) };
}

export type Targets = {
  /** Class indices, or the numbers to predict. */
  readonly targets: Int32Array | Float64Array;
  readonly classes: readonly ClassLabel[];
  readonly unknownClasses?: readonly string[];
};

/** The targets of the rows that are kept. It may overwrite `values`. */
export function* selectTargets(
  { values, distinct }: ScannedLabels,
  kept: Int32Array | undefined,
  options: ModelOptions,
): Steps<Targets> {
  const count = kept?.length ?? values.length;
  const isClass = distinct.length > 0;
  const selected = kept === undefined ? values : values.slice(0, count);
  // A class may occur only in rows that lack another target.
  const isUsed = new Uint8Array(distinct.length).fill(kept === undefined ? 1 : 0);
  yield* forEachRange(kept?.length ?? 0, 4, (first, last) => {
    for (let i = first; i < last; i++) {
      selected[i] = values[kept![i]!]!;
      if (isClass) isUsed[selected[i]!] = 1;
    }
  });
  if (!isClass) return { targets: selected, classes: options.like?.classes ?? [] };
  const used = [...distinct.keys()].filter((code) => isUsed[code] === 1);
  const { targets, ...classes } = encodeClasses(
    used.map((code) => distinct[code]!),
    options,
  );
  const targetByCode = new Int32Array(distinct.length);
  used.forEach((code, i) => (targetByCode[code] = targets[i]!));
  yield* forEachRange(count, 4, (first, last) => {
    for (let i = first; i < last; i++) selected[i] = targetByCode[selected[i]!]!;
  });
  return { ...classes, targets: selected };
}

/** Gives each constant one of several targets a second class. */
export function completeClasses(all: readonly Targets[]): readonly Targets[] {
  const lists = all.map(({ classes }) => classes);
  return all.map((target) => {
    const borrowed = borrowClass(target.classes, lists);
    if (borrowed === undefined) return target;
    const { classes, targets } = indexLabels([target.classes[0]!, borrowed]);
    return { classes, targets: target.targets.fill(targets[0]!) };
  });
}
