// Converts the labels of a matrix to targets, in steps. The rules of labels.ts see only the distinct labels.
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { configError } from '../../../base/errors.ts';
import { toCell, toNumber } from '../../../data/cells/values.ts';
import type { SamplesOptions } from '../../../data/load/sample-options.ts';
import {
  appendLabels,
  checkLabel,
  encodeLabels,
  indexLabels,
  isMissing,
  restoreClassTypes,
  type ClassLabel,
  type Labels,
} from './labels.ts';
import { isNumberArray } from './caller-arrays.ts';
import { openList } from '../tables/sources.ts';

/** `values`: for each row its number, or the index of its label in `distinct`; NaN if it is missing. */
type ScannedLabels = {
  readonly values: Float64Array;
  readonly distinct: readonly ClassLabel[];
  readonly hasMissing: boolean;
};

/** Converting a label takes as long as copying this many numbers. */
export const labelCost = 16;

function areFiniteFloats(values: Float64Array): boolean {
  for (let i = 0; i < values.length; i++)
    if (!Number.isFinite(Math.fround(values[i]!))) return false;
  return true;
}

/** @throws ERR_CONFIG for an invalid label */
export function* scanLabels(y: Labels, kind: 'class' | 'number'): Steps<ScannedLabels> {
  const { read } = openList(y);
  const numbers = isNumberArray(y) ? y : undefined;
  const values = new Float64Array(y.length);
  const codes = new Map<unknown, number>();
  const distinct: ClassLabel[] = [];
  let hasMissing = false;
  const convert = (label: unknown, row: number) => {
    if (isMissing(label)) {
      hasMissing = true;
      return NaN;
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
      const label = numbers ? numbers[row] : toCell(read(row));
      const known = kind === 'class' ? codes.get(label) : undefined;
      values[row] = known ?? convert(label, row);
      if (kind === 'class' && known === undefined) codes.set(label, values[row]!);
    }
  });
  return { values, distinct, hasMissing };
}

/** The rows that have all their labels; undefined if all do. @throws ERR_CONFIG if none does */
export function* findLabelledRows(lists: readonly ScannedLabels[], count: number) {
  if (!lists.some(({ hasMissing }) => hasMissing)) return { kept: undefined, notes: [] };
  const rows = new Int32Array(count);
  let kept = 0;
  yield* forEachRange(count, 4 * lists.length, (first, last) => {
    for (let row = first; row < last; row++) {
      let isLabelled = true;
      for (const { values } of lists) isLabelled &&= !Number.isNaN(values[row]);
      if (isLabelled) rows[kept++] = row;
    }
  });
  const dropped = count - kept;
  if (kept === 0) throw configError('y must have labels', `only missing values (${count})`);
  const note =
    dropped === 1 ? 'dropped 1 row with no label' : `dropped ${dropped} rows with no label`;
  return { kept: rows.subarray(0, kept), notes: [note] };
}

type ModelOptions = Pick<SamplesOptions, 'like' | 'extend'>;

/** The classes, and the target of each of the distinct labels. */
function encodeClasses(distinct: readonly ClassLabel[], { like, extend }: ModelOptions) {
  if (like === undefined) return indexLabels(distinct);
  if (extend !== true) return { ...encodeLabels(distinct, like.classes), classes: like.classes };
  const names = appendLabels(like.classes, distinct);
  return { ...encodeLabels(distinct, names), classes: restoreClassTypes(names, distinct) };
}

export type Targets = {
  /** Class indices, or the numbers to predict. */
  readonly targets: Int32Array | Float64Array;
  readonly classes: readonly ClassLabel[];
  readonly unknownClasses?: readonly string[];
};

/** The targets of the rows that are kept. */
export function* selectTargets(
  { values, distinct }: ScannedLabels,
  kept: Int32Array | undefined,
  options: ModelOptions,
): Steps<Targets> {
  const count = kept?.length ?? values.length;
  const isClass = distinct.length > 0;
  const selected = kept === undefined ? values : new Float64Array(count);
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
  const indices = new Int32Array(count);
  yield* forEachRange(count, 4, (first, last) => {
    for (let i = first; i < last; i++) indices[i] = targetByCode[selected[i]!]!;
  });
  return { ...classes, targets: indices };
}
