// Detects rows that depend on each other, such as a time series, or several rows of one patient. A model that is
// tested on rows drawn at random from such a table seems better than it is. Pure.
import { isInt32Array } from '../../base/built-ins.ts';
import { countOccurrences } from '../../base/lists.ts';
import type { Report } from './report.ts';

/** Rows count as a time series only if they have at least this many distinct times. */
const timesMin = 10;

/** The number of distinct times, in any order of the rows; 0 if they are too few for a time series. */
export function countTimeSteps(times: Float32Array): number {
  const distinct = new Set(times);
  distinct.delete(NaN);
  return distinct.size >= timesMin ? distinct.size : 0;
}

/** Rows count as dependent only if at least this many groups have several rows. */
const groupsMin = 10;
/**
 * Rows count as dependent if predicting a label from the rest of its group leaves at most this fraction of the
 * baseline's error. The limit is strict for categories such as cities: they often correlate with the label, and new
 * rows rarely have an unseen one. It is loose for ids such as patients: new rows often have an unseen id.
 */
const errorRatioMax = { category: 0.25, identifier: 0.9 };

type Labels = Int32Array | Float32Array | Float64Array;

/** The total error of predicting some labels, each from the other rows of a group: 0 or 1 for classes, squared for numbers. */
function sumLeaveOneOutErrors(group: Labels, labels = group): number {
  let total = 0;
  if (!isInt32Array(group)) {
    let sum = 0;
    for (const label of group) sum += label;
    for (const label of labels) total += ((sum - label) / (group.length - 1) - label) ** 2;
    return total;
  }
  // Of equally frequent classes, the one that occurs first is the majority.
  const classes = Array.from(countOccurrences(group), ([label, count], at) => ({
    label,
    count,
    at,
  }));
  const [top, next] = classes.sort((a, b) => b.count - a.count);
  const lead = top!.count - (next?.count ?? 0);
  if (lead === 0 || (lead === 1 && next !== undefined && next.at < top!.at)) return labels.length;
  for (const label of labels) if (label !== top!.label) total += 1;
  return total;
}

/** Orders the labels by their rows' groups, those without one first. `ends`: where the labels of each group end. */
function sortByGroup(groups: Int32Array, labels: Labels) {
  const slots = groups.map((group) => Math.max(0, group + 1));
  const ends = new Int32Array(slots.reduce((a, b) => Math.max(a, b), 0) + 2);
  for (const slot of slots) ends[slot + 1]! += 1;
  for (let slot = 1; slot < ends.length; slot++) ends[slot]! += ends[slot - 1]!;
  const sorted = labels.slice();
  for (let row = 0; row < slots.length; row++) sorted[ends[slots[row]!]!++] = labels[row]!;
  return { sorted, ends };
}

/**
 * True if rows of a group tend to share their label, as a patient's rows do. A model may then memorise the groups.
 * `groups`: the category of each row, or a negative number for a row without one.
 */
export function hasGroupLeakage(
  groups: Int32Array,
  labels: Labels,
  kind: keyof typeof errorRatioMax = 'category',
): boolean {
  const { sorted, ends } = sortByGroup(groups, labels);
  const alone = sorted.slice();
  let [several, aloneCount, groupError] = [0, ends[0]!, 0];
  for (let slot = 1; slot < ends.length; slot++) {
    const [first, last] = [ends[slot - 1]!, ends[slot]!];
    if (last - first === 1) alone[aloneCount++] = sorted[first]!;
    if (last - first < 2) continue;
    several += 1;
    groupError += sumLeaveOneOutErrors(sorted.subarray(first, last));
  }
  if (several < groupsMin) return false;
  groupError += sumLeaveOneOutErrors(labels, alone.subarray(0, aloneCount));
  return groupError <= errorRatioMax[kind] * sumLeaveOneOutErrors(labels);
}

/** Thresholds of `isWorseThanRandomSplit`: the ratio of mean absolute errors for numbers, and the drop in accuracy for classes. */
const errorRatioMin = 1.5;
const accuracyDropMin = 0.05;

/** True if a model is clearly worse on the `other` split than on the random split `random`. */
export function isWorseThanRandomSplit(other: Report, random: Report): boolean {
  if (other.kind === 'numbers' && random.kind === 'numbers') {
    const isComparable = other.loss === undefined;
    return isComparable && other.meanAbsoluteError > errorRatioMin * random.meanAbsoluteError;
  }
  if (other.kind === 'numbers' || random.kind === 'numbers') return false;
  const { accuracy, margin = 0 } = other;
  return random.accuracy - accuracy > Math.max(accuracyDropMin, margin);
}
