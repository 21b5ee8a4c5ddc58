// The page that explains a model, as one file without a script: the most important columns, and the reasons for the
// prediction of a row.
import { renderHtmlPage } from '../../../base/page/document.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { withNoBreakSpaces } from '../../metrics/format.ts';
import type { Explanation, PageTexts } from '../explanation.ts';
import {
  formatHeading,
  importanceNote,
  isMultiplicative,
  formatQuality,
  formatDisplayValue,
  describeSubject,
} from '../format.ts';
import { renderColumnCards, computeCardLayout } from './columns.ts';
import { renderRowExplanation } from './row.ts';
import { renderClusters, renderFactors } from './vectors.ts';
import { text as style } from './style.css?page';

function renderIntro(explanation: Explanation, hasPictures: boolean): string {
  const { clusters, unit } = explanation;
  if (clusters !== undefined) {
    if (hasPictures) return '<p>A centre is the mean of its images.</p>';
    return `<p>A centre is the mean of its rows. Bars show how far it is from the mean of all, in standard
deviations: columns in which a cluster is special come first.</p>`;
  }
  if (explanation.factors !== undefined) {
    const bars = hasPictures ? '' : ' Bars show the weight of each column in a pattern.';
    return `<p>Each row is a weighted sum of these patterns.${bars}</p>`;
  }
  const { scale, mean } = computeCardLayout(explanation);
  const text = (x: number) =>
    withNoBreakSpaces(formatDisplayValue(unit, x, explanation.resolution));
  const quality = formatQuality(explanation);
  const hasIntervals = explanation.columns.some(({ effect }) => effect?.margin !== undefined);
  const notes = [
    'Most important column first.',
    ...(quality === undefined ? [] : [importanceNote, withNoBreakSpaces(quality)]),
    ...(hasIntervals && isMultiplicative(unit) ? ['Brackets hold 95% intervals.'] : []),
  ];
  const parts = [
    `How ${describeSubject(explanation)} changes with each column alone. All pictures have one scale, from ${text(scale.min)}
to ${text(scale.max)}; the thin line is the mean, ${text(mean)}.`,
    notes.join(' '),
  ];
  return parts.map((part) => `<p>${escapeHtml(part)}</p>`).join('\n');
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
    `<section><h2>Columns</h2>${renderColumnCards(explanation)}</section>`;
  const body = `<header><h1>${escapeHtml(title)}</h1>
${renderIntro(explanation, pictures[0] !== undefined)}</header>
<main>${row === undefined ? '' : renderRowExplanation(row, explanation)}
${main}</main>`;
  return renderHtmlPage({ title, style, script: '', body, command });
}
