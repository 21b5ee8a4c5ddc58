// Prints the evaluation of a model in a terminal of 60 columns or more.
//
//   Test set: 800 held-out rows. Baseline: always predict "no".
//
//                 predicted no  predicted yes
//     actual no            483             58
//     actual yes           157            102
//
//   Precision 63.7%, recall 39.4% for "yes"
//   Accuracy 73.1% ± 3.2 (baseline 67.6%)
import { formatTable } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import type {
  ClassificationReport,
  RegressionReport,
  Report,
} from '../../../models/metrics/report.ts';
import {
  formatCount,
  formatDecileRows,
  describePrecisionRecall,
  describeBaseline,
  formatPrimaryMetric,
  formatScoreLine,
  describeCoverage,
  formatClassLabel,
  formatShare,
  formatRowCount,
  formatClassScores,
  formatSignificant,
  describeRmse,
  describeUnknownClasses,
} from '../../../models/metrics/format.ts';
import type { TargetEvaluation } from '../../../models/core/evaluate/evaluate.ts';
import { wrapText } from './text-layout.ts';

/** Confusion matrix: actual classes by predicted ones, with shorter headers if needed. Undefined if it is too wide. */
function formatConfusion(
  { classes, confusionMatrix }: ClassificationReport,
  width: number,
): string | undefined {
  if (confusionMatrix === undefined || classes.length > 10) return undefined;
  const names = classes.map(formatClassLabel);
  const counts = confusionMatrix.map((row) => row.map(formatCount));
  const full = [
    ['', ...names.map((name) => `predicted ${name}`)],
    ...counts.map((row, i) => [`actual ${names[i]}`, ...row]),
  ];
  const compact = [
    ['actual \\ predicted', ...names],
    ...counts.map((row, i) => [names[i]!, ...row]),
  ];
  return [full, compact]
    .map((rows) => formatTable(rows))
    .find((text) => text.indexOf('\n') <= width);
}

/** Number of classes in the table of per-class metrics. */
const classesShown = { brief: 5, detailed: 20 };

function formatClasses({ classes }: ClassificationReport, details: boolean): string {
  const present = classes.filter(({ support, predicted }) => support + predicted > 0);
  const max = details ? classesShown.detailed : classesShown.brief;
  const shown = [...present].sort((a, b) => b.support - a.support).slice(0, max);
  const rows = shown.map((entry) => [
    formatClassLabel(entry),
    formatCount(entry.support),
    formatShare(entry.precision),
    formatShare(entry.recall),
    entry.f1 === null ? '-' : entry.f1.toFixed(3),
  ]);
  const more =
    present.length > shown.length
      ? `  and ${formatCount(present.length - shown.length)} smaller classes\n`
      : '';
  return formatTable([['class', 'support', 'precision', 'recall', 'F1'], ...rows]) + more;
}

type ReportStyle = {
  readonly width: number;
  readonly details: boolean;
  /** Describes the evaluated rows, given their number. */
  readonly describeRows?: (rows: number) => string;
  /** More lines of metrics, printed above the primary one. */
  readonly extraLines?: readonly (string | undefined)[];
};

type ReportBody = {
  readonly tables: readonly (string | undefined)[];
  readonly lines: readonly (string | undefined)[];
};

function formatRegression(report: RegressionReport, { details }: ReportStyle): ReportBody {
  const deciles = formatDecileRows(report);
  const median = `median absolute error ${formatSignificant(report.medianAbsoluteError)}`;
  const head = ['actual value', 'rows', 'MAE', 'bias'];
  return {
    tables: details && deciles.length > 1 ? [formatTable([head, ...deciles])] : [],
    lines: [describeCoverage(report), `${describeRmse(report)}, ${median}`],
  };
}

function formatClassification(
  report: ClassificationReport,
  { width, details }: ReportStyle,
): ReportBody {
  const matrix = formatConfusion(report, width);
  return {
    tables: [matrix, details || matrix === undefined ? formatClasses(report, details) : undefined],
    lines: [
      describeUnknownClasses(report),
      details ? formatClassScores(report) : undefined,
      describePrecisionRecall(report),
    ],
  };
}

const formatWeighted = (report?: Report) => (report?.weighted ? ', weighted' : '');

const describeTestSet = (rows: number) => `Test set: ${formatRowCount(rows)}`;

/** The whole evaluation, with the primary metric last; without `details` a few lines. */
export function formatReport(report: Report, style: ReportStyle): string {
  const { width, describeRows = describeTestSet, extraLines = [] } = style;
  const { tables, lines } =
    report.kind === 'numbers'
      ? formatRegression(report, style)
      : formatClassification(report, style);
  const heading = `${describeRows(report.rows)}${formatWeighted(report)}. Baseline: ${describeBaseline(report)}.\n`;
  const metrics = [...lines, ...extraLines, formatScoreLine(report)].filter(Boolean);
  const shown = tables.filter((table) => table !== undefined);
  const blocks = [wrapText(heading, width), ...shown, wrapText(`${metrics.join('\n')}\n`, width)];
  return blocks.join(shown.length === 0 ? '' : '\n');
}

/**
 * The scores of several targets, each beside its baseline:
 *
 *     target     score                 baseline
 *     price      MAE 3.2 ± 0.4         10.1
 *     furnished  Accuracy 81.2% ± 2.7  67.6%
 */
export function formatTargets(targets: readonly TargetEvaluation[], style: ReportStyle): string {
  const { width, details, describeRows = describeTestSet } = style;
  const evaluated = targets.flatMap(({ name, report }) => (report ? [{ name, report }] : []));
  const rows = evaluated.map(({ name, report }) => [
    printable(name),
    ...formatPrimaryMetric(report),
  ]);
  const heading = `${describeRows(evaluated[0]?.report.rows ?? 0)}${formatWeighted(evaluated[0]?.report)}\n\n`;
  const table = formatTable([['target', 'score', 'baseline'], ...rows], new Set([0, 1, 2]));
  const sections = (details ? evaluated : []).map(
    ({ name, report }) =>
      `Target: ${printable(name)}\n${formatReport(report, { width, details, describeRows })}\n`,
  );
  return sections.join('') + heading + table;
}
