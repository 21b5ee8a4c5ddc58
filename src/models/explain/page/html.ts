// The page that explains a model, as one file without a script: the most important columns, and the reasons for the
// prediction of a row.
import { pageFile } from '../../../base/page/document.ts';
import { escaped } from '../../../base/page/escaped.ts';
import { unbroken } from '../../metrics/words.ts';
import type { Explanation, PageWords } from '../explanation.ts';
import {
  headingOf,
  importanceNote,
  isFactor,
  qualityText,
  shownText,
  subjectText,
} from '../words.ts';
import { columnsPart, drawingOf } from './columns.ts';
import { rowPart } from './row.ts';
import { clustersPart, factorsPart } from './vectors.ts';
import { text as style } from './style.css?page';

function introOf(explanation: Explanation, hasPictures: boolean): string {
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
  const { scale, mean } = drawingOf(explanation);
  const text = (x: number) => unbroken(shownText(unit, x, explanation.resolution));
  const quality = qualityText(explanation);
  const isSure = explanation.columns.some(({ effect }) => effect?.margin !== undefined);
  const notes = [
    'Most important column first.',
    ...(quality === undefined ? [] : [importanceNote, unbroken(quality)]),
    ...(isSure && isFactor(unit) ? ['Brackets hold 95 % intervals.'] : []),
  ];
  const parts = [
    `How ${subjectText(explanation)} changes with each column alone. All pictures have one scale, from ${text(scale.least)}
to ${text(scale.most)}; the thin line is the mean, ${text(mean)}.`,
    notes.join(' '),
  ];
  return parts.map((part) => `<p>${escaped(part)}</p>`).join('\n');
}

/** The cards of the clusters, or of a factor model's vectors. Undefined for other models. */
function vectorsPart(
  { clusters, factors, score: what }: Explanation,
  pictures: readonly (string | undefined)[],
): string | undefined {
  if (clusters !== undefined) return clustersPart(clusters, pictures);
  return factors && factorsPart(factors, { what, pictures });
}

/** The text of an HTML file. `pictures`: images of the vectors, for a model of images. */
export function explanationPage(
  explanation: Explanation,
  words: PageWords = {},
  pictures: readonly (string | undefined)[] = [],
): string {
  const { row } = explanation;
  const { title = headingOf(explanation), command } = words;
  const main =
    vectorsPart(explanation, pictures) ??
    `<section><h2>Columns</h2>${columnsPart(explanation)}</section>`;
  const body = `<header><h1>${escaped(title)}</h1>
${introOf(explanation, pictures[0] !== undefined)}</header>
<main>${row === undefined ? '' : rowPart(row, explanation)}
${main}</main>`;
  return pageFile({ title, style, script: '', body, command });
}
