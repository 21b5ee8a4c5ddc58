// Prints the evaluation of a model in a terminal of 60 columns or more.
//
//   Right for 73.1 % (± 3.2 %) of 800 rows held back; always saying "no": 67.6 %
//
//                said no  said yes
//   really no        483        58
//   really yes       157       102
import { formatTable } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import type { ClassReport, NumberReport, Report } from '../../../models/metrics/report.ts';
import {
  formatCount,
  formatDecileRows,
  describePrecisionRecall,
  formatHeadline,
  describeCoverage,
  formatClassLabel,
  formatShare,
  formatRowCount,
  formatClassScores,
  formatSignificant,
  describeRmse,
  describeUnknownClasses,
} from '../../../models/metrics/format.ts';
import type { TargetEvaluation } from '../../../models/core/evaluate.ts';
import { wrapText } from './text-layout.ts';

/** Confusion matrix: true classes by predicted ones; undefined if it is too wide. */
function formatConfusion({ classes, confusion }: ClassReport, width: number): string | undefined {
  if (confusion === undefined || classes.length > 10) return undefined;
  const names = classes.map(formatClassLabel);
  const rows = [
    ['', ...names.map((name) => `said ${name}`)],
    ...confusion.map((counts, i) => [`really ${names[i]}`, ...counts.map(formatCount)]),
  ];
  const text = formatTable(rows);
  return text.indexOf('\n') <= width ? text : undefined;
}

const classesShown = 20;

function formatClasses({ classes }: ClassReport): string {
  const present = classes.filter(({ rows, said }) => rows + said > 0);
  const shown = [...present].sort((a, b) => b.rows - a.rows).slice(0, classesShown);
  const rows = shown.map((entry) => [
    formatClassLabel(entry),
    formatCount(entry.rows),
    formatShare(entry.precision),
    formatShare(entry.recall),
    entry.f1 === null ? '-' : entry.f1.toFixed(3),
  ]);
  const more =
    present.length > shown.length
      ? `  and ${formatCount(present.length - shown.length)} smaller classes\n`
      : '';
  return formatTable([['class', 'rows', 'precision', 'recall', 'F1'], ...rows]) + more;
}

function formatRegression(report: NumberReport, details: boolean): string {
  const half = `Half of them are off by less than ${formatSignificant(report.medianAbsoluteError)}.`;
  const ranges = describeCoverage(report);
  const head = `${half} ${describeRmse(report)}\n${ranges ? `${ranges}\n` : ''}`;
  const rows = formatDecileRows(report);
  if (!details || rows.length < 2) return head;
  return `${head}\n${formatTable([['true value', 'rows', 'off by', 'too high or low'], ...rows])}`;
}

/** `rowsPhrase`: a phrase that says which rows were evaluated. */
type ReportStyle = { readonly width: number; readonly details: boolean; readonly which?: string };

/** The whole evaluation; without `details` a few lines. */
export function formatReport(report: Report, { width, which, details }: ReportStyle): string {
  const head = `${wrapText(formatHeadline(report, which).join('; '), width)}\n\n`;
  if (report.kind === 'numbers') return head + wrapText(formatRegression(report, details), width);
  const matrix = formatConfusion(report, width);
  const positiveSummary = describePrecisionRecall(report);
  const parts = [
    matrix,
    positiveSummary && `${wrapText(positiveSummary, width)}\n`,
    details || matrix === undefined ? formatClasses(report) : undefined,
    details ? `${wrapText(formatClassScores(report), width)}\n` : undefined,
  ].filter((part) => part !== undefined && part !== '\n');
  const unknown = describeUnknownClasses(report);
  return head + parts.join('\n') + (unknown === undefined ? '' : `\n${unknown}\n`);
}

/** The model's main metric, and the same metric for the baseline. */
function formatScores(report: Report): readonly [found: string, guess: string] {
  if (report.kind === 'classes') {
    return [`right ${formatShare(report.accuracy)}`, `right ${formatShare(report.guess.accuracy)}`];
  }
  const { loss, meanAbsoluteError, guess } = report;
  if (loss !== undefined)
    return [`loss ${formatSignificant(loss.value)}`, `loss ${formatSignificant(loss.guess)}`];
  return [
    `off by ${formatSignificant(meanAbsoluteError)}`,
    `off by ${formatSignificant(guess.meanAbsoluteError)}`,
  ];
}

/**
 * How well several columns are predicted, each beside its baseline:
 *
 *     column      it is         a plain guess
 *     price       off by 3.2    off by 10.1
 *     furnished   right 81.2 %  right 67.6 %
 */
export function formatTargets(targets: readonly TargetEvaluation[], style: ReportStyle): string {
  const evaluated = targets.flatMap(({ name, report }) => (report ? [{ name, report }] : []));
  const rows = evaluated.map(({ name, report }) => [printable(name), ...formatScores(report)]);
  const left = new Set([0, 1, 2]);
  const which = style.which === undefined ? '' : ` ${style.which}`;
  const head = `On ${formatRowCount(evaluated[0]?.report.rows ?? 0)}${which}:\n\n`;
  const table = formatTable([['column', 'it is', 'a plain guess'], ...rows], left);
  if (!style.details) return head + table;
  const { width } = style;
  const sections = evaluated.map(
    ({ name, report }) =>
      `\n${printable(name)}\n\n${formatReport(report, { width, details: true })}`,
  );
  return head + table + sections.join('');
}
