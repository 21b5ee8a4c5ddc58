// Detects rows that depend on each other, such as a time series, or several rows of one patient. A model that is
// tested on rows drawn at random from such a table seems better than it is. Pure.
import type { Report } from './report.ts';

/** Rows count as ordered only if the time differs between at least this many pairs of adjacent rows. */
const stepsMin = 20;
/**
 * Minimum fraction of the time steps between adjacent rows that go in one direction. In shuffled rows it is about
 * half. In several time series that follow each other it is close to 1.
 */
const orderedShare = 0.75;

/** How often the time changes between adjacent rows, if they form one or more time series; else 0. */
export function stepsInOrder(times: Float32Array): number {
  let [later, earlier] = [0, 0];
  for (let row = 1; row < times.length; row++) {
    if (times[row]! > times[row - 1]!) later += 1;
    else if (times[row]! < times[row - 1]!) earlier += 1;
  }
  const steps = later + earlier;
  return steps >= stepsMin && Math.max(later, earlier) >= orderedShare * steps ? steps : 0;
}

/** Rows count as dependent only if at least this many groups have several rows. */
const groupsMin = 10;
/**
 * Rows count as dependent if predicting a label from the rest of its group leaves at most this fraction of the
 * baseline's error. The limit is strict for categories such as cities: they often correlate with the label, and new
 * rows rarely have an unseen one. It is loose for ids such as patients: new rows often have an unseen id.
 */
const leftMax = { category: 0.25, identifier: 0.9 };

type Others = { rows: number; sum: number; readonly counts: Map<number, number> };

/** Error of predicting each row's label from the other rows of its group: 0 or 1 for classes, squared for numbers. */
function errorByOthers(labels: ArrayLike<number>, row: number, group: Others, isClass: boolean) {
  const own = labels[row]!;
  if (!isClass) return ((group.sum - own) / (group.rows - 1) - own) ** 2;
  let [most, found] = [0, own];
  for (const [label, count] of group.counts) {
    const others = label === own ? count - 1 : count;
    if (others > most) [most, found] = [others, label];
  }
  return found === own ? 0 : 1;
}

/** True if rows of a group tend to share their label, as a patient's rows do. A model may then memorise the groups. */
export function tellEachOther(
  groups: Int32Array,
  labels: Int32Array | Float32Array | Float64Array,
  by: keyof typeof leftMax = 'category',
): boolean {
  const isClass = labels instanceof Int32Array;
  const found = new Map<number, Others>();
  const all: Others = { rows: 0, sum: 0, counts: new Map() };
  groups.forEach((group, row) => {
    const own = found.get(group) ?? { rows: 0, sum: 0, counts: new Map<number, number>() };
    found.set(group, own);
    const label = labels[row]!;
    for (const each of [own, all]) {
      each.rows += 1;
      each.sum += label;
      each.counts.set(label, (each.counts.get(label) ?? 0) + 1);
    }
  });
  const several = [...found.values()].filter(({ rows }) => rows > 1).length;
  if (several < groupsMin) return false;
  let [left, guess] = [0, 0];
  groups.forEach((group, row) => {
    const own = found.get(group)!;
    const plain = errorByOthers(labels, row, all, isClass);
    guess += plain;
    left += own.rows > 1 ? errorByOthers(labels, row, own, isClass) : plain;
  });
  return left <= leftMax[by] * guess;
}

/** Thresholds of `isWorse`: the ratio of mean absolute errors for numbers, and the drop in accuracy for classes. */
const errorsApart = 1.5;
const accuracyApart = 0.05;

/** True if a model is clearly worse on the `other` split than on the random split `drawn`. */
export function isWorse(other: Report, drawn: Report): boolean {
  if (other.kind === 'numbers' && drawn.kind === 'numbers') {
    const isAsked = other.loss === undefined;
    return isAsked && other.meanAbsoluteError > errorsApart * drawn.meanAbsoluteError;
  }
  if (other.kind === 'numbers' || drawn.kind === 'numbers') return false;
  const { accuracy, margin = 0 } = other;
  return drawn.accuracy - accuracy > Math.max(accuracyApart, margin);
}
