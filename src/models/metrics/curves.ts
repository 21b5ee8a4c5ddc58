// Curves for the evaluation page, from predictions and true labels, thinned to the points that a screen can show.
//
//   ROC                false positive rate (x), true positive rate (y)
//   precision–recall   recall (x), precision (y)
//   calibration        predicted probability (x), observed share of the class (y)
import type { Point } from '../../base/chart/frame.ts';
import { sidesOf, type Scored } from './classes.ts';
import { descend, type Step } from './ranking.ts';
import type { ClassReport, NumberReport } from './report.ts';

/** A calibration bin: the rows whose predicted probability falls into one tenth of [0, 1]. */
export type Bin = {
  readonly from: number;
  readonly to: number;
  readonly rows: number;
  /** Mean probability, and the share of rows that belong to the class. */
  readonly predicted: number;
  readonly found: number;
};

/** A class against all others. */
export type ClassCurves = {
  readonly label: string;
  readonly roc: readonly Point[];
  readonly precision: readonly Point[];
  /** Absent if scores are not probabilities. */
  readonly calibration?: readonly Bin[];
};

/** Prediction errors within one decile. `low`, `middle` and `high` are their 10th, 50th and 90th percentiles. */
export type Errors = {
  readonly from: number;
  readonly to: number;
  readonly low: number;
  readonly middle: number;
  readonly high: number;
};

export type NumberCurves = {
  /** True and predicted values of a sample of rows, evenly spaced in the order of the true values. */
  readonly points: readonly Point[];
  readonly errors: readonly Errors[];
};

/** Only this many of the largest classes get curves. */
const classesMax = 20;
const pointsMax = 200;
const bins = 10;

/** Keeps only points that are far enough apart to be seen. Straight lines replace the others. */
function rocOf(steps: readonly Step[]): readonly Point[] {
  const { positives, negatives } = steps.at(-1)!;
  const gap = 4 / pointsMax;
  const points: Point[] = [[0, 0]];
  let [kept, before]: Point[] = [points[0]!, points[0]!];
  for (const step of steps) {
    const point: Point = [step.negatives / negatives, step.positives / positives];
    if (point[0] + point[1] - kept![0] - kept![1] > gap && before !== kept) {
      points.push(before!);
      kept = before;
    }
    before = point;
  }
  return [...points, before!];
}

/**
 * The thinned precision–recall curve. Each point has the mean precision since the previous point, so the area under
 * the curve stays the average precision.
 */
function precisionOf(steps: readonly Step[]): readonly Point[] {
  const { positives } = steps.at(-1)!;
  const points: Point[] = [];
  let [taken, from, sum] = [0, 0, 0];
  for (const step of steps) {
    const found = step.positives - taken;
    if (found === 0) continue;
    sum += (found * step.positives) / (step.positives + step.negatives);
    taken = step.positives;
    if (taken - from < positives / (pointsMax / 2) && taken < positives) continue;
    points.push([taken / positives, sum / (taken - from)]);
    [from, sum] = [taken, 0];
  }
  return points;
}

function calibrationOf({ classes, truth }: Scored, shares: Float32Array, one: number): Bin[] {
  const sums = Array.from({ length: bins }, () => ({ rows: 0, predicted: 0, found: 0 }));
  truth.forEach((label, row) => {
    const share = shares[row * classes.length + one]!;
    const bin = sums[Math.min(bins - 1, Math.floor(share * bins))];
    if (label === -1 || bin === undefined) return;
    bin.rows += 1;
    bin.predicted += share;
    if (label === one) bin.found += 1;
  });
  return sums.flatMap(({ rows, predicted, found }, i): Bin[] => {
    if (rows === 0) return [];
    return [
      {
        from: i / bins,
        to: (i + 1) / bins,
        rows,
        predicted: predicted / rows,
        found: found / rows,
      },
    ];
  });
}

/** One-vs-rest curves of the largest classes. None if the model has no scores, or if one side has no rows. */
export function classCurves(judged: Scored, { classes }: ClassReport): readonly ClassCurves[] {
  const largest = [...judged.classes.keys()].sort((a, b) => classes[b]!.rows - classes[a]!.rows);
  const { probabilities } = judged;
  return largest.slice(0, classesMax).flatMap((one): ClassCurves[] => {
    // A class without an AUC has no curve either.
    const { label, auc } = classes[one]!;
    const sides = auc === null ? undefined : sidesOf(judged, one);
    if (sides === undefined) return [];
    const steps = [...descend(...sides)];
    return [
      {
        label,
        roc: rocOf(steps),
        precision: precisionOf(steps),
        ...(probabilities && { calibration: calibrationOf(judged, probabilities, one) }),
      },
    ];
  });
}

/** Rows without a true value are skipped, as in the report. */
export function numberCurves(
  numbers: ArrayLike<number>,
  predicted: ArrayLike<number>,
  { deciles }: NumberReport,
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
  const errors = deciles.map(({ from, to, rows }): Errors => {
    const own = Float64Array.from(order.subarray(first, first + rows), (row) => {
      return predicted[row]! - numbers[row]!;
    }).sort();
    first += rows;
    const at = (share: number) => own[Math.round(share * (rows - 1))]!;
    return { from, to, low: at(0.1), middle: at(0.5), high: at(0.9) };
  });
  return { points, errors };
}
