// Decides whether the workers of a host compute a report, or its main thread.
import { isWorthWaiting } from '../../../base/threads.ts';
import type { Session } from '../model.ts';
import type { EvaluatedRows } from './evaluator.ts';

/** The time of a row's sums, and of sorting one of its values. */
const [sumsNs, sortNs] = [80, 120];

/** On one thread. Scores are sorted once for each class; without `classes`, errors and true values are. */
export const estimateEvaluationNs = ({ truth, isBrief }: EvaluatedRows, classes: number): number =>
  truth.length * (sumsNs + (isBrief ? 0 : sortNs * (classes || 2)));

/** True if the workers are faster, and there is room for all predictions and for the workers' messages. */
export function isEvaluatedOnThreads(
  { host: { arena, threads, countOpenJobs }, countFreeBytes }: Session,
  labelled: EvaluatedRows,
  { classes, maxBytes = Infinity }: { classes: number; maxBytes?: number | undefined },
): boolean {
  const bytes = labelled.truth.length * (256 + 40 * classes);
  // Jobs that run side by side, such as folds, would take turns at the main thread.
  const jobs = countOpenJobs?.() ?? 1;
  return (
    isWorthWaiting(jobs * estimateEvaluationNs(labelled, classes), 1, jobs * threads) &&
    bytes < Math.min(maxBytes, (countFreeBytes?.() ?? arena.layout.bytes - arena.mark()) / 2)
  );
}
