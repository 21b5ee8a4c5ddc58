// The report on predictions that are all there at once.
import { runToCompletion } from '../../src/base/steps.ts';
import { createClassEvaluator, type PredictedRows } from '../../src/models/metrics/classes.ts';
import type { ClassificationReport } from '../../src/models/metrics/report.ts';

/** Undefined when there are no rows. */
export function evaluateAllClasses(judged: PredictedRows): ClassificationReport | undefined {
  const { truth, classes } = judged;
  if (truth.length === 0 || classes.length === 0) return undefined;
  const judge = createClassEvaluator(judged, truth);
  judge.add(judged, 0);
  return runToCompletion(judge.end()).report;
}
