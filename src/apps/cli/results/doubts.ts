// Warnings about a score: no better than chance, a column that leaks the label, or a split that flatters the model.
import { shellText } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import { isLikeGuess } from '../../../models/metrics/margins.ts';
import type { ClassReport, NumberReport, Report } from '../../../models/metrics/report.ts';
import { countText, headline, rowsText } from '../../../models/metrics/words.ts';
import type { Unseen } from '../../../jobs/unseen-types.ts';

export type Doubt = {
  /** Whole sentences. */
  readonly text: string;
  /** Advice that names command-line options. Shown only on the command line. */
  readonly remedy?: string;
  /** True if a column may leak the label: users should leave such a column out. */
  readonly mayTell?: true;
};

/** Warns if a score is no better than chance, or so good that a column may leak the label. */
function doubtOf({ report, others, learntFrom, folds }: Unseen, label: string): Doubt | undefined {
  if (report === undefined) return undefined;
  if (learntFrom !== undefined) {
    const known = `${countText(learntFrom)} of these rows are among those that it learnt from`;
    const remedy = '--test 20% holds rows back.';
    return { text: `${known}: that says little of new ones.`, remedy };
  }
  const what = label === '' ? 'the label' : `"${label}"`;
  const uneven = report.kind === 'classes' ? rareDoubt(report, folds) : largeDoubt(report, what);
  if (uneven !== undefined) return uneven;
  if (isGuess(report)) {
    const text = `That is no better than the plain guess: the columns seem to say nothing about ${what}.`;
    return { text, remedy: '--label NAME predicts another column.' };
  }
  if (others !== undefined || !isAlmostPerfect(report)) return undefined;
  return {
    text: `That is almost perfect. Does a column follow from ${what}, so that new rows will lack it?`,
    remedy: 'perpetuum explain shows what decides, --drop COLUMN leaves it out.',
    mayTell: true,
  };
}

/** Minimum rows of a class for its recall to be meaningful. */
const leastRare = 10;
/** Minimum area under the ROC curve at which a model ranks rows usefully. */
const leastArea = 0.7;

/** Advice for a model that hardly ever predicts the rarer class of two: few rows reach a probability of one half. */
function rareDoubt(report: ClassReport, folds = 1): Doubt | undefined {
  const [rarer, other] = [...report.classes].sort((a, b) => a.rows - b.rows);
  if (other === undefined || report.classes.length > 2 || !isLikeGuess(report)) return undefined;
  const { label, rows, right, auc } = rarer!;
  const name = `"${printable(label)}"`;
  if (rows < leastRare && rows < report.rows / 10) {
    const few = `Only ${rowsText(rows)} of these ${rows === 1 ? 'is' : 'are'} ${name}`;
    const text = `${few}: too few to say how well it finds them.`;
    return folds > 1 ? { text } : { text, remedy: '--cross-validate 5 tries it on all rows.' };
  }
  if (auc === null || auc < leastArea || 2 * right > rows) return undefined;
  const found = `It ranks rows usefully (area under the ROC curve ${auc.toFixed(2)}), but gives few a chance of ${name} above 50 %`;
  const remedy = `--cost fn=10,fp=1 --positive ${shellText(printable(label))}`;
  const does = 'says that missing one is worse than a false alarm, and finds more.';
  return { text: `${found}.`, remedy: `${remedy} ${does}` };
}

/** The top decile of the target dominates the loss if it is at least this many times the median. */
const timesMedian = 30;

/** Advice where the squared errors of a few large numbers outweigh all others. */
function largeDoubt({ deciles, loss }: NumberReport, what: string): Doubt | undefined {
  const [least, median, large] = [deciles[0]?.from, deciles[4]?.to, deciles[9]?.from];
  if (loss !== undefined || least === undefined || median === undefined || large === undefined) {
    return undefined;
  }
  if (least < 0 || median === 0 || large < timesMedian * median) return undefined;
  const times = countText(Number((large / median).toPrecision(1)));
  const found = `In a tenth of the rows ${what} is ${times} times its median or more, and these decide what is learnt`;
  const remedy =
    'perpetuum train boosting --loss tweedie counts errors less, the larger the number is.';
  return { text: `${found}.`, remedy };
}

/** Three parts of a warning: why a stricter split scores worse, which rows it tests, and when to rely on it. */
function reasonOf(others: NonNullable<Unseen['others']>) {
  if (others.by === 'copies') {
    return [
      `${countText(others.copies)} of ${rowsText(others.rows)} are copies of others`,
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
function othersDoubt({ others }: Unseen): Doubt | undefined {
  if (others === undefined) return undefined;
  const [reason, which, advice] = reasonOf(others);
  const [found, guess] = headline(others.report, which);
  const text = `${reason}. ${found}; ${guess}. ${advice}`;
  if (others.by === 'copies') return { text };
  return { text, remedy: `--${others.by} ${shellText(printable(others.column))} tries models so.` };
}

/** All warnings about the evaluation of a model. `label`: name of the predicted column. */
export const doubtsOf = (unseen: Unseen, label = ''): readonly Doubt[] =>
  [doubtOf(unseen, label), othersDoubt(unseen)].filter((doubt) => doubt !== undefined);

/** True if the model makes almost no errors, although a trivial guess makes many. */
function isAlmostPerfect(report: Report): boolean {
  if (report.kind === 'numbers') {
    const { loss, meanAbsoluteError, guess } = report;
    return loss === undefined && meanAbsoluteError < 0.005 * guess.meanAbsoluteError;
  }
  return report.accuracy >= 0.995 && report.guess.accuracy < 0.95;
}

/** True if a model is not better than a trivial guess. */
export function isGuess(report: Report): boolean {
  if (report.kind === 'numbers') {
    return report.loss ? report.loss.value >= report.loss.guess : (report.r2 ?? 0) <= 0;
  }
  // Accuracy alone is not enough: a model may rank a rare class well, yet never give it a probability above one half.
  return isLikeGuess(report) && (report.auc ?? 0.5) < 0.6;
}
