// Detects rows that depend on each other, such as a time series, or several rows of one patient. A model that is
// tested on rows drawn at random from such a table seems better than it is. Pure.
import { isInt32Array } from '../../base/built-ins.ts';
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

type GroupStats = { rows: number; sum: number; readonly counts: Map<number, number> };

/** Error of predicting each row's label from the other rows of its group: 0 or 1 for classes, squared for numbers. */
function leaveOneOutError(
  labels: ArrayLike<number>,
  row: number,
  group: GroupStats,
  isClass: boolean,
) {
  const truth = labels[row]!;
  if (!isClass) return ((group.sum - truth) / (group.rows - 1) - truth) ** 2;
  let [maxCount, majority] = [0, truth];
  for (const [label, count] of group.counts) {
    const others = label === truth ? count - 1 : count;
    if (others > maxCount) [maxCount, majority] = [others, label];
  }
  return majority === truth ? 0 : 1;
}

/** True if rows of a group tend to share their label, as a patient's rows do. A model may then memorise the groups. */
export function hasGroupLeakage(
  groups: Int32Array,
  labels: Int32Array | Float32Array | Float64Array,
  kind: keyof typeof errorRatioMax = 'category',
): boolean {
  const isClass = isInt32Array(labels);
  const byGroup = new Map<number, GroupStats>();
  const all: GroupStats = { rows: 0, sum: 0, counts: new Map() };
  groups.forEach((group, row) => {
    const stats = byGroup.get(group) ?? { rows: 0, sum: 0, counts: new Map<number, number>() };
    byGroup.set(group, stats);
    const label = labels[row]!;
    for (const each of [stats, all]) {
      each.rows += 1;
      each.sum += label;
      each.counts.set(label, (each.counts.get(label) ?? 0) + 1);
    }
  });
  const several = [...byGroup.values()].filter(({ rows }) => rows > 1).length;
  if (several < groupsMin) return false;
  let [groupError, baselineError] = [0, 0];
  groups.forEach((group, row) => {
    const stats = byGroup.get(group)!;
    const plain = leaveOneOutError(labels, row, all, isClass);
    baselineError += plain;
    groupError += stats.rows > 1 ? leaveOneOutError(labels, row, stats, isClass) : plain;
  });
  return groupError <= errorRatioMax[kind] * baselineError;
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
