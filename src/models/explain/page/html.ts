// The page that explains a model, as one file without a script: feature importance, the SHAP values of a row,
// and partial dependence.
import { renderHtmlPage } from '../../../base/page/document.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { withNoBreakSpaces } from '../../metrics/format.ts';
import type { Explanation, PageTexts } from '../explanation.ts';
import {
  formatHeading,
  isMultiplicative,
  formatQuality,
  formatDisplayValue,
  describeSubject,
} from '../format.ts';
import { renderColumnCards, computeCardLayout } from './columns.ts';
import { renderImportanceChart } from './importance.ts';
import { renderRowExplanation } from './row.ts';
import { renderClusters, renderFactors } from './vectors.ts';
import { text as style } from './style.css?page';

function renderIntro(explanation: Explanation, hasPictures: boolean): string {
  const { clusters } = explanation;
  if (clusters !== undefined) {
    if (hasPictures) return '<p>Each cluster center is the mean of its images.</p>';
    return `<p>Each cluster center is the mean of its rows. Bars show its distance from the overall mean, in standard
deviations, with the most distinctive features first.</p>`;
  }
  if (explanation.factors !== undefined) {
    const bars = hasPictures ? '' : ' Bars show the loading of each feature.';
    return `<p>Each row is a weighted sum of these components.${bars}</p>`;
  }
  const quality = formatQuality(explanation);
  return quality === undefined ? '' : `<p>${escapeHtml(withNoBreakSpaces(quality))}</p>`;
}

function renderPartialDependence(explanation: Explanation): string {
  const { unit, resolution, columns } = explanation;
  const { scale, mean } = computeCardLayout(explanation);
  const text = (x: number) => withNoBreakSpaces(formatDisplayValue(unit, x, resolution));
  const hasIntervals = columns.some(({ effect }) => effect?.margin !== undefined);
  const notes = [
    `How ${describeSubject(explanation)} depends on each feature, averaged over the others.`,
    `All plots share one scale, from ${text(scale.min)} to ${text(scale.max)}; the thin line is the mean, ${text(mean)}.`,
    ...(hasIntervals && isMultiplicative(unit)
      ? ['Parentheses give 95% confidence intervals.']
      : []),
  ];
  return `<section><h2>Partial dependence</h2>
<p>${escapeHtml(notes.join(' '))}</p>
${renderColumnCards(explanation)}</section>`;
}

/** The cards of the clusters, or of a factor model's vectors. Undefined for other models. */
function renderVectors(
  { clusters, factors, score: vectorName }: Explanation,
  pictures: readonly (string | undefined)[],
): string | undefined {
  if (clusters !== undefined) return renderClusters(clusters, pictures);
  return factors && renderFactors(factors, { vectorName, pictures });
}

/** The text of an HTML file. `pictures`: images of the vectors, for a model of images. */
export function renderExplanationPage(
  explanation: Explanation,
  texts: PageTexts = {},
  pictures: readonly (string | undefined)[] = [],
): string {
  const { row } = explanation;
  const { title = formatHeading(explanation), command } = texts;
  const main =
    renderVectors(explanation, pictures) ??
    `<section><h2>Feature importance</h2>${renderImportanceChart(explanation)}</section>
${row === undefined ? '' : renderRowExplanation(row, explanation)}
${renderPartialDependence(explanation)}`;
  const body = `<header><h1>${escapeHtml(title)}</h1>
${renderIntro(explanation, pictures[0] !== undefined)}</header>
<main>${main}</main>`;
  return renderHtmlPage({ title, style, script: '', body, command });
}
