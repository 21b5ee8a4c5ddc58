// Curves for the evaluation page, from predictions and true labels, thinned to the points that a screen can show.
//
//   ROC                false positive rate (x), true positive rate (y)
//   precision–recall   recall (x), precision (y)
//   calibration        predicted probability (x), observed share of the class (y)
import type { Point } from '../../base/chart/frame.ts';
import { splitScoresByClass, type ScoredRows } from './classes.ts';
import { sweepThresholds, type ThresholdStep } from './ranking.ts';
import type { ClassificationReport, RegressionReport } from './report.ts';

/** A calibration bin: the rows whose predicted probability falls into one tenth of [0, 1]. */
export type CalibrationBin = {
  readonly from: number;
  readonly to: number;
  readonly rows: number;
  /** Mean probability, and the share of rows that belong to the class. */
  readonly predicted: number;
  readonly observed: number;
};

/** A class against all others. */
export type ClassCurves = {
  readonly label: string;
  readonly roc: readonly Point[];
  readonly precision: readonly Point[];
  /** Absent if scores are not probabilities. */
  readonly calibration?: readonly CalibrationBin[];
};

/** Prediction errors within one decile. `low`, `median` and `high` are their 10th, 50th and 90th percentiles. */
export type DecileErrors = {
  readonly from: number;
  readonly to: number;
  readonly low: number;
  readonly median: number;
  readonly high: number;
};

export type NumberCurves = {
  /** True and predicted values of a sample of rows, evenly spaced in the order of the true values. */
  readonly points: readonly Point[];
  readonly errors: readonly DecileErrors[];
};

/** Only this many of the largest classes get curves. */
const classesMax = 20;
const pointsMax = 200;
const bins = 10;

/** Keeps only points that are far enough apart to be seen. Straight lines replace the others. */
function computeRocCurve(steps: readonly ThresholdStep[]): readonly Point[] {
  const { positives, negatives } = steps.at(-1)!;
  const gap = 4 / pointsMax;
  const points: Point[] = [[0, 0]];
  let [lastKept, before]: Point[] = [points[0]!, points[0]!];
  for (const step of steps) {
    const point: Point = [step.negatives / negatives, step.positives / positives];
    if (point[0] + point[1] - lastKept![0] - lastKept![1] > gap && before !== lastKept) {
      points.push(before!);
      lastKept = before;
    }
    before = point;
  }
  return [...points, before!];
}

/**
 * The thinned precision–recall curve. Each point has the mean precision since the previous point, so the area under
 * the curve stays the average precision.
 */
function computePrecisionRecallCurve(steps: readonly ThresholdStep[]): readonly Point[] {
  const { positives } = steps.at(-1)!;
  const points: Point[] = [];
  let [truePositives, from, sum] = [0, 0, 0];
  for (const step of steps) {
    const added = step.positives - truePositives;
    if (added === 0) continue;
    sum += (added * step.positives) / (step.positives + step.negatives);
    truePositives = step.positives;
    if (truePositives - from < positives / (pointsMax / 2) && truePositives < positives) continue;
    points.push([truePositives / positives, sum / (truePositives - from)]);
    [from, sum] = [truePositives, 0];
  }
  return points;
}

function computeCalibration(
  { classes, truth, weights }: ScoredRows,
  probabilities: ArrayLike<number>,
  classIndex: number,
): CalibrationBin[] {
  const sums = Array.from({ length: bins }, () => ({ rows: 0, predicted: 0, found: 0 }));
  truth.forEach((label, row) => {
    const p = probabilities[row * classes.length + classIndex]!;
    const bin = sums[Math.min(bins - 1, Math.floor(p * bins))];
    if (label === -1 || bin === undefined) return;
    const weight = weights?.[row] ?? 1;
    bin.rows += weight;
    bin.predicted += weight * p;
    if (label === classIndex) bin.found += weight;
  });
  return sums.flatMap(({ rows, predicted, found }, i): CalibrationBin[] => {
    if (rows === 0) return [];
    return [
      {
        from: i / bins,
        to: (i + 1) / bins,
        rows,
        predicted: predicted / rows,
        observed: found / rows,
      },
    ];
  });
}

/** One-vs-rest curves of the largest classes. None if the model has no scores, or if one side has no rows. */
export function computeClassCurves(
  scored: ScoredRows,
  { classes }: ClassificationReport,
): readonly ClassCurves[] {
  const largest = [...scored.classes.keys()].sort(
    (a, b) => classes[b]!.support - classes[a]!.support,
  );
  const { probabilities } = scored;
  return largest.slice(0, classesMax).flatMap((classIndex): ClassCurves[] => {
    // A class without an AUC has no curve either.
    const { label, auc } = classes[classIndex]!;
    const sides = auc === null ? undefined : splitScoresByClass(scored, classIndex);
    if (sides === undefined) return [];
    const steps = [...sweepThresholds(...sides)];
    return [
      {
        label,
        roc: computeRocCurve(steps),
        precision: computePrecisionRecallCurve(steps),
        ...(probabilities && {
          calibration: computeCalibration(scored, probabilities, classIndex),
        }),
      },
    ];
  });
}

/** Rows without a true value are skipped, as in the report. */
export function computeNumberCurves(
  numbers: ArrayLike<number>,
  predicted: ArrayLike<number>,
  { deciles }: RegressionReport,
): NumberCurves {
  const order = Uint32Array.from({ length: numbers.length }, (_, row) => row)
    .filter((row) => !Number.isNaN(numbers[row]!))
    .sort((a, b) => numbers[a]! - numbers[b]! || a - b);
  const count = Math.min(order.length, pointsMax);
  const points = Array.from({ length: count }, (_, i): Point => {
    const row = order[Math.floor(((i + 0.5) * order.length) / count)]!;
    return [numbers[row]!, predicted[row]!];
  });
  let first = 0;
  const errors = deciles.map(({ from, to, rows }): DecileErrors => {
    const errorsSorted = Float64Array.from(order.subarray(first, first + rows), (row) => {
      return predicted[row]! - numbers[row]!;
    }).sort();
    first += rows;
    const at = (level: number) => errorsSorted[Math.round(level * (rows - 1))]!;
    return { from, to, low: at(0.1), median: at(0.5), high: at(0.9) };
  });
  return { points, errors };
}
