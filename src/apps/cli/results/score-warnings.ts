// Warnings about a score: no better than chance, a column that leaks the label, or a split that flatters the model.
import { quoteForShell } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import { isNoBetterThanBaseline } from '../../../models/metrics/margins.ts';
import type { ClassReport, NumberReport, Report } from '../../../models/metrics/report.ts';
import { formatCount, formatHeadline, formatRowCount } from '../../../models/metrics/format.ts';
import type { HoldoutEvaluation } from '../../../jobs/holdout-types.ts';

export type ScoreWarning = {
  /** Whole sentences. */
  readonly text: string;
  /** Advice that names command-line options. Shown only on the command line. */
  readonly remedy?: string;
  /** True if a column may leak the label: users should leave such a column out. */
  readonly suspectsLeakage?: true;
};

/** Warns if a score is no better than chance, or so good that a column may leak the label. */
function findScoreWarning(
  { report, others, learntFrom, folds }: HoldoutEvaluation,
  label: string,
): ScoreWarning | undefined {
  if (report === undefined) return undefined;
  if (learntFrom !== undefined) {
    const known = `${formatCount(learntFrom)} of these rows are among those that it learnt from`;
    const remedy = '--test 20% holds rows back.';
    return { text: `${known}: that says little of new ones.`, remedy };
  }
  const what = label === '' ? 'the label' : `"${label}"`;
  const imbalance =
    report.kind === 'classes' ? findRareClassWarning(report, folds) : findSkewWarning(report, what);
  if (imbalance !== undefined) return imbalance;
  if (isAtBaseline(report)) {
    const text = `That is no better than the plain guess: the columns seem to say nothing about ${what}.`;
    return { text, remedy: '--label NAME predicts another column.' };
  }
  if (others !== undefined || !isAlmostPerfect(report)) return undefined;
  return {
    text: `That is almost perfect. Does a column follow from ${what}, so that new rows will lack it?`,
    remedy: 'perpetuum explain shows what decides, --drop COLUMN leaves it out.',
    suspectsLeakage: true,
  };
}

/** Minimum rows of a class for its recall to be meaningful. */
const rareRowsMin = 10;
/** Minimum area under the ROC curve at which a model ranks rows usefully. */
const usefulAucMin = 0.7;

/** Advice for a model that hardly ever predicts the rarer class of two: few rows reach a probability of one half. */
function findRareClassWarning(report: ClassReport, folds = 1): ScoreWarning | undefined {
  const [rarer, other] = [...report.classes].sort((a, b) => a.rows - b.rows);
  if (other === undefined || report.classes.length > 2 || !isNoBetterThanBaseline(report))
    return undefined;
  const { label, rows, right, auc } = rarer!;
  const name = `"${printable(label)}"`;
  if (rows < rareRowsMin && rows < report.rows / 10) {
    const few = `Only ${formatRowCount(rows)} of these ${rows === 1 ? 'is' : 'are'} ${name}`;
    const text = `${few}: too few to say how well it finds them.`;
    return folds > 1 ? { text } : { text, remedy: '--cross-validate 5 tries it on all rows.' };
  }
  if (auc === null || auc < usefulAucMin || 2 * right > rows) return undefined;
  const finding = `It ranks rows usefully (area under the ROC curve ${auc.toFixed(2)}), but gives few a chance of ${name} above 50 %`;
  const remedy = `--cost fn=10,fp=1 --positive ${quoteForShell(printable(label))}`;
  const effect = 'says that missing one is worse than a false alarm, and finds more.';
  return { text: `${finding}.`, remedy: `${remedy} ${effect}` };
}

/** The top decile of the target dominates the loss if it is at least this many times the median. */
const timesMedian = 30;

/** Advice where the squared errors of a few large numbers outweigh all others. */
function findSkewWarning({ deciles, loss }: NumberReport, what: string): ScoreWarning | undefined {
  const [min, median, large] = [deciles[0]?.from, deciles[4]?.to, deciles[9]?.from];
  if (loss !== undefined || min === undefined || median === undefined || large === undefined) {
    return undefined;
  }
  if (min < 0 || median === 0 || large < timesMedian * median) return undefined;
  const times = formatCount(Number((large / median).toPrecision(1)));
  const finding = `In a tenth of the rows ${what} is ${times} times its median or more, and these decide what is learnt`;
  const remedy =
    'perpetuum train boosting --loss tweedie counts errors less, the larger the number is.';
  return { text: `${finding}.`, remedy };
}

/** Three parts of a warning: why a stricter split scores worse, which rows it tests, and when to rely on it. */
function explainStricterSplit(others: NonNullable<HoldoutEvaluation['others']>) {
  if (others.by === 'copies') {
    return [
      `${formatCount(others.copies)} of ${formatRowCount(others.rows)} are copies of others`,
      'that have no copy among those it learnt from',
      'If new rows are no copies, count on this, and leave copies out of the file.',
    ];
  }
  const column = printable(others.column);
  return others.by === 'time'
    ? [
        `Later rows, by "${column}", are harder to predict`,
        'that are the last, by a model of those before them',
        'If new rows are later ones, count on this.',
      ]
    : [
        `Rows of the same "${column}" tell each other's answer`,
        `whose "${column}" it had not seen`,
        'If new rows bring new ones, count on this.',
      ];
}

/** Warns if a model does worse on a split by time, by group or without duplicates than on a random split. */
function findSplitWarning({ others }: HoldoutEvaluation): ScoreWarning | undefined {
  if (others === undefined) return undefined;
  const [reason, which, advice] = explainStricterSplit(others);
  const [modelScore, baseline] = formatHeadline(others.report, which);
  const text = `${reason}. ${modelScore}; ${baseline}. ${advice}`;
  if (others.by === 'copies') return { text };
  return {
    text,
    remedy: `--${others.by} ${quoteForShell(printable(others.column))} tries models so.`,
  };
}

/** All warnings about the evaluation of a model. `label`: name of the predicted column. */
export const listScoreWarnings = (
  evaluation: HoldoutEvaluation,
  label = '',
): readonly ScoreWarning[] =>
  [findScoreWarning(evaluation, label), findSplitWarning(evaluation)].filter(
    (warning) => warning !== undefined,
  );

/** True if the model makes almost no errors, although the baseline makes many. */
function isAlmostPerfect(report: Report): boolean {
  if (report.kind === 'numbers') {
    const { loss, meanAbsoluteError, guess } = report;
    return loss === undefined && meanAbsoluteError < 0.005 * guess.meanAbsoluteError;
  }
  return report.accuracy >= 0.995 && report.guess.accuracy < 0.95;
}

/** True if a model is not better than the baseline. */
export function isAtBaseline(report: Report): boolean {
  if (report.kind === 'numbers') {
    return report.loss ? report.loss.value >= report.loss.guess : (report.r2 ?? 0) <= 0;
  }
  // Accuracy alone is not enough: a model may rank a rare class well, yet never give it a probability above one half.
  return isNoBetterThanBaseline(report) && (report.auc ?? 0.5) < 0.6;
}
