// Compares predictions with labels, batch by batch. All classifiers and regressors share this report.
import { singleHostPeers, type Peers } from '../../splits/peers.ts';
import { isInt32Array } from '../../../base/built-ins.ts';
import { runToCompletion, forEachRange, type Steps, cellCost } from '../../../base/steps.ts';
import { createClassEvaluator, type ClassEvaluator } from '../../metrics/classes.ts';
import {
  computeClassCurves,
  computeNumberCurves,
  type ClassCurves,
  type NumberCurves,
} from '../../metrics/curves.ts';
import { createNumberEvaluator, type NumberEvaluator } from '../../metrics/numbers.ts';
import type { RowGroups } from '../../metrics/group-margins.ts';
import type { ClassificationReport, RegressionReport, Report } from '../../metrics/report.ts';
import type { Predictions } from '../predict/predictions.ts';
import type { TrueLabels } from '../prepare/read-labels.ts';
import { summarizeWeights, type RowWeights, reduceWeights } from '../../metrics/weights.ts';

export type ReportWithCurves =
  | { readonly report: ClassificationReport; readonly curves: readonly ClassCurves[] }
  | { readonly report: RegressionReport; readonly curves: NumberCurves };

type Evaluator = {
  /** Adds the predictions for a batch that starts at row `first`. The caller may reuse the arrays afterwards. */
  add(predictions: Predictions, first: number): void;
  /** Undefined if the predictions are neither classes nor numbers, or if no row has a label. */
  end(
    peers?: Peers,
  ): Steps<
    | { readonly report: Report; readonly isUnranked: boolean; withCurves(): ReportWithCurves }
    | undefined
  >;
};

/** What predictions are compared with. */
export type EvaluatedRows = {
  readonly truth: TrueLabels;
  readonly weights?: RowWeights;
  readonly groups?: RowGroups;
  readonly unknownClasses?: readonly string[] | undefined;
  /** The report gets nothing that needs probabilities, or an order of the rows. */
  readonly isBrief?: boolean | undefined;
};

type EvaluatorOptions = Omit<EvaluatedRows, 'truth'> & {
  /** If the rows are one host's share: the number and the total weight of all rows. */
  readonly whole?: Readonly<Record<'rows' | 'total', number>>;
  readonly maxBytes?: number | undefined;
};

/**
 * Evaluates predictions batch by batch. `truth`: the labels of all rows, as classes or as numbers. `maxBytes`: memory limit
 * in bytes for ranking the rows (AUC, average precision). `unknownClasses`: see `Samples`.
 */
export function createEvaluator(
  truth: TrueLabels,
  { maxBytes, unknownClasses, weights: given, groups, whole, isBrief }: EvaluatorOptions = {},
): Evaluator {
  const rows = whole?.rows ?? truth.length;
  const meanWeight = (whole ?? summarizeWeights(given, rows)).total / rows;
  // With a mean weight of 1, the weighted counts of a report add up to its number of rows.
  const weights = given?.map((weight) => weight / meanWeight);
  let classes: ClassEvaluator | undefined;
  let numbers: NumberEvaluator | undefined;
  return {
    add(predictions, first) {
      if (!isInt32Array(truth)) {
        if (predictions.kind !== 'numbers') return;
        numbers ??= createNumberEvaluator({ ...predictions, isBrief }, truth, weights, groups);
        numbers.add(predictions, first);
      } else if (predictions.kind === 'classes' && rows > 0 && predictions.classes.length > 0) {
        classes ??= createClassEvaluator({ ...predictions, unknownClasses, weights }, truth, {
          maxBytes,
          rows,
          groups,
        });
        // A model may return probabilities or scores unasked.
        classes.add(isBrief ? { best: predictions.best } : predictions, first);
      }
    },
    *end(peers) {
      if (classes !== undefined) {
        const { report, scored } = yield* classes.end(peers);
        const withCurves = () => ({ report, curves: computeClassCurves(scored, report) });
        return { report, isUnranked: classes.isUnranked, withCurves };
      }
      const report = numbers && (yield* numbers.end(peers));
      if (numbers === undefined || report === undefined) return undefined;
      const { values } = numbers;
      const withCurves = () => ({ report, curves: computeNumberCurves(truth, values, report) });
      return { report, isUnranked: false, withCurves };
    },
  };
}

/** `createEvaluator` for all rows, whose weights it adds up in steps. */
export function* openEvaluator(truth: TrueLabels, options: EvaluatorOptions): Steps<Evaluator> {
  const { total } = yield* reduceWeights(singleHostPeers, options.weights, truth.length);
  return createEvaluator(truth, { ...options, whole: { rows: truth.length, total } });
}

/** Sums over classes are exact, so the batches do not affect them. Numbers are only copied. */
export function* addInSteps(add: Evaluator['add'], predictions: Predictions, first: number): Steps {
  if (predictions.kind !== 'classes' || predictions.best.length === 0)
    return add(predictions, first);
  const { best, probabilities, scores, classes } = predictions;
  yield* forEachRange(best.length, cellCost + classes.length, (from, to) => {
    const cells = [from * classes.length, to * classes.length] as const;
    const batch = {
      best: best.subarray(from, to),
      ...(probabilities && { probabilities: probabilities.subarray(...cells) }),
      ...(scores && { scores: scores.subarray(...cells) }),
    };
    add({ ...predictions, ...batch }, first + from);
  });
}

/** Compares predictions with labels. Undefined if there are no rows, or the predictions are not classes or numbers. */
export function* evaluateInSteps(
  predictions: Predictions,
  truth: TrueLabels,
  weights?: RowWeights,
): Steps<Report | undefined> {
  const { add, end } = yield* openEvaluator(truth, { weights });
  yield* addInSteps(add, predictions, 0);
  return (yield* end())?.report;
}

export const evaluatePredictions = (
  ...args: Parameters<typeof evaluateInSteps>
): Report | undefined => runToCompletion(evaluateInSteps(...args));
