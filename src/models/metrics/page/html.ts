// The evaluation of a model as a page: the summary of the terminal, the confusion matrix, and curves.
import { renderHtmlPage, renderHtmlTable, type Cell } from '../../../base/page/document.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { printable } from '../../../base/printable.ts';
import type { CalibrationBin, ClassCurves, NumberCurves } from '../curves.ts';
import type { ClassificationReport, RegressionReport, ClassMetrics } from '../report.ts';
import {
  formatCount,
  formatDecileRows,
  describePrecisionRecall,
  formatHeadline,
  formatClassLabel,
  formatShare,
  formatClassScores,
  formatSignificant,
  describeCoverage,
  describeRmse,
  withNoBreakSpaces,
  describeUnknownClasses,
} from '../format.ts';
import { calibrationChart, errorsChart, numbersChart, precisionChart, rocChart } from './charts.ts';
import { text as script } from './client.ts?page';
import { text as style } from './style.css?page';

type EvaluationPage = {
  /** Text that names the model and the files. */
  readonly description: string;
  readonly command?: string | undefined;
} & (
  | { readonly report: ClassificationReport; readonly curves: readonly ClassCurves[] }
  | { readonly report: RegressionReport; readonly curves: NumberCurves }
);

/** Maximum number of classes for a confusion matrix. With more, the most frequent mistakes are listed. */
const matrixMax = 20;
const classesMax = 100;

const toHtml = (text: string) => escapeHtml(withNoBreakSpaces(text));

/** Confusion matrix: rows are true classes, columns predicted ones. Darker cells hold a larger share of their row. */
function renderConfusion({
  classes,
  confusionMatrix,
  misclassifications: mistakes,
}: ClassificationReport): string {
  const names = classes.map(formatClassLabel);
  if (confusionMatrix === undefined || classes.length > matrixMax) {
    if (mistakes.length === 0) return '';
    const rows = mistakes.map(({ actual: from, predicted: to, rows: count }) => [
      names[from]!,
      names[to]!,
      formatCount(count),
    ]);
    const headers = ['actual', 'predicted', 'rows'];
    return `<section><h2>Most frequent misclassifications</h2>${renderHtmlTable('Misclassifications', headers, rows)}</section>`;
  }
  const rows = confusionMatrix.map((counts, from): readonly Cell[] => {
    const all = counts.reduce((sum, count) => sum + count, 0);
    const cells = counts.map((count, to): Cell => {
      const fifth = Math.ceil((5 * count) / Math.max(1, all));
      return {
        text: formatCount(count),
        className: `${from === to ? 'right' : 'wrong'} of${fifth}`,
      };
    });
    return [`actual ${names[from]}`, ...cells];
  });
  const headers = ['', ...names.map((name) => `predicted ${name}`)];
  return `<section><h2>Confusion matrix</h2>${renderHtmlTable('Confusion matrix', headers, rows)}
<p class="note">Rows are actual classes and columns are predicted classes. Shading shows each cell's share of its row.</p></section>`;
}

function renderClasses(report: ClassificationReport): string {
  const present = report.classes.filter(({ support, predicted }) => support + predicted > 0);
  const largest = [...present].sort((a, b) => b.support - a.support).slice(0, classesMax);
  const rows = largest.map((entry) => [
    formatClassLabel(entry),
    formatCount(entry.support),
    formatShare(entry.precision),
    formatShare(entry.recall),
    entry.f1 === null ? '-' : entry.f1.toFixed(3),
  ]);
  const scores = formatClassScores(report);
  const sentence = scores === '' ? '' : `${scores[0]!.toUpperCase()}${scores.slice(1)}.`;
  const rest = present.length - largest.length;
  const more = rest > 0 ? ` ${formatCount(rest)} smaller classes are not shown.` : '';
  const headers = ['class', 'support', 'precision', 'recall', 'F1'];
  return `<section><h2>Per-class metrics</h2>${renderHtmlTable('Per-class metrics', headers, rows)}
<p class="note">${escapeHtml(sentence)}${more}</p></section>`;
}

function renderBinsTable(bins: readonly CalibrationBin[]): string {
  const rows = bins.map((bin) => [
    `${Math.round(100 * bin.from)} to ${Math.round(100 * bin.to)}%`,
    formatCount(bin.rows),
    formatShare(bin.predicted),
    formatShare(bin.observed),
  ]);
  const headers = ['probability', 'rows', 'mean predicted', 'observed'];
  return `<details><summary>Calibration table</summary>${renderHtmlTable('Calibration', headers, rows)}</details>`;
}

function renderCurves(report: ClassificationReport, curves: readonly ClassCurves[]): string {
  if (curves.length === 0) return '';
  const { classes, rows: all, unknownClassRows } = report;
  const { positiveClass = curves[0]!.label } = report;
  const options = curves.map(({ label }, i) => {
    const selected = label === positiveClass ? ' selected' : '';
    return `<option value="${i}"${selected}>${escapeHtml(printable(label))}</option>`;
  });
  const parts = curves.map((curve, i) => {
    const entry = classes.find(({ label }) => label === curve.label) as ClassMetrics;
    const { calibration = [] } = curve;
    const charts = [
      rocChart(curve, entry, all - unknownClassRows),
      precisionChart(curve, entry, all - unknownClassRows),
    ];
    if (calibration.length > 0) charts.push(calibrationChart(calibration));
    return `<div class="curves" id="class-${i}"${curve.label === positiveClass ? '' : ' hidden'}>
<div class="charts">${charts.join('\n')}</div>${calibration.length > 0 ? renderBinsTable(calibration) : ''}</div>`;
  });
  const rest = classes.length - curves.length;
  const note = rest > 0 ? ` Curves are shown for the ${curves.length} largest classes.` : '';
  return `<section><h2><label for="class">Curves for class</label>
<select id="class" autocomplete="off">${options.join('')}</select> vs. rest</h2>
${parts.join('\n')}
<p class="note">The large dot marks the decision threshold. Dashed lines show a random classifier, or perfect
calibration. AP is average precision.${note}</p></section>`;
}

function renderRegression(report: RegressionReport, curves: NumberCurves): string {
  const half = `Median absolute error ${formatSignificant(report.medianAbsoluteError)}.`;
  const headers = ['actual value', 'rows', 'MAE', 'bias'];
  return `<section><h2>Prediction errors</h2>
<div class="charts">${numbersChart(curves)}${errorsChart(curves.errors)}</div>
<p class="note">For each decile, the dot is the median error and the line spans the 10th to 90th percentile.</p></section>
<section><h2>MAE and bias by decile</h2>${renderHtmlTable('Errors', headers, formatDecileRows(report))}
<p class="note">${half} ${describeRmse(report)}. ${describeCoverage(report) ?? ''}</p></section>`;
}

/** @returns text of an HTML file */
export function renderEvaluationPage({
  description,
  command,
  ...evaluation
}: EvaluationPage): string {
  const { report } = evaluation;
  const [result, baseline] = formatHeadline(report);
  const recallText = report.kind === 'classes' ? describePrecisionRecall(report) : undefined;
  const unknown = report.kind === 'classes' ? describeUnknownClasses(report) : undefined;
  const parts =
    evaluation.report.kind === 'classes'
      ? `<div class="tables">${renderConfusion(evaluation.report)}${renderClasses(evaluation.report)}</div>
${renderCurves(evaluation.report, evaluation.curves as readonly ClassCurves[])}`
      : renderRegression(evaluation.report, evaluation.curves as NumberCurves);
  const body = `<header><p class="about">${escapeHtml(description)}</p>
<h1>${toHtml(result)}</h1>
<p class="guess">Compared with ${toHtml(baseline)}.</p>
${recallText === undefined ? '' : `<p class="finds">${toHtml(recallText)}</p>`}${unknown === undefined ? '' : `<p>${unknown}</p>`}</header>
<main>
${parts}
</main>`;
  return renderHtmlPage({ title: result, style, script, body, command });
}
