// A card for each column: its importance, and the score as a function of its value. All cards have the same scale,
// and a thin line at the mean.
import { maxBy, minBy } from '../../../base/lists.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { withNoBreakSpaces } from '../../metrics/format.ts';
import type { ColumnExplanation, Explanation, ScoreUnit } from '../explanation.ts';
import { toDisplayValue } from '../units.ts';
import { formatImportance, formatDisplayValue } from '../format.ts';
import { formatContributionHtml, renderBar, toScaleFraction, type Scale } from './shapes.ts';

const [width, height, edge] = [240, 90, 4];
/** Maximum number of categories on a card. The highest and the lowest scores are kept. */
const categoriesShown = 10;

type CardLayout = {
  readonly unit: ScoreUnit | undefined;
  readonly scale: Scale;
  readonly mean: number;
  readonly resolution: number | undefined;
};

/** The common scale of all curves. */
export function computeCardLayout({
  columns,
  unit,
  baseValue,
  resolution,
}: Explanation): CardLayout {
  const scores = columns.flatMap(({ partialDependence }) =>
    partialDependence.map(({ score }) => toDisplayValue(unit, score)),
  );
  const shownMean = baseValue === undefined ? (scores[0] ?? 0) : toDisplayValue(unit, baseValue);
  const all = [...scores, shownMean];
  const [min, max] = [minBy(all), maxBy(all)];
  return { unit, scale: { min, max }, mean: shownMean, resolution };
}

/** A histogram of the rows: a bar for each point of the curve. */
function renderHistogram(positions: readonly number[], rows: readonly number[]): string {
  const max = Math.max(maxBy(rows), 1e-9);
  const bars = rows.map((share, i) => {
    const size = (12 * share) / max;
    return `<rect x="${(positions[i]! - 3).toFixed(1)}" y="${(12 - size).toFixed(1)}" width="6" height="${size.toFixed(1)}"/>`;
  });
  return `<svg class="rows" viewBox="0 0 ${width} 12" role="img" aria-label="distribution of the feature">${bars.join('')}</svg>`;
}

function renderCurve(
  { name, partialDependence, rows }: ColumnExplanation,
  { unit, scale, mean, resolution }: CardLayout,
): string {
  const first = partialDependence[0]!;
  const last = partialDependence[partialDependence.length - 1]!;
  const xScale = { min: first.x ?? 0, max: last.x ?? 0 };
  const positions = partialDependence.map(
    ({ x = 0 }) => edge + toScaleFraction(xScale, x) * (width - 2 * edge),
  );
  const y = (shown: number) => edge + (1 - toScaleFraction(scale, shown)) * (height - 2 * edge);
  const shown = partialDependence.map(({ score }) => toDisplayValue(unit, score));
  const line = shown
    .map((score, i) => `${positions[i]!.toFixed(1)},${y(score).toFixed(1)}`)
    .join(' ');
  const start = withNoBreakSpaces(formatDisplayValue(unit, shown[0]!, resolution));
  const end = withNoBreakSpaces(formatDisplayValue(unit, shown[shown.length - 1]!, resolution));
  const description = `${name}: ${start} at ${first.value}, ${end} at ${last.value}`;
  const level = y(mean).toFixed(1);
  return `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${escapeHtml(description)}">
<line x1="0" x2="${width}" y1="${level}" y2="${level}"/><polyline points="${line}"/></svg>
${rows === undefined ? '' : renderHistogram(positions, rows)}
<p class="ends"><span>${escapeHtml(first.value)}<br><b>${start}</b></span>
<span>${escapeHtml(last.value)}<br><b>${end}</b></span></p>`;
}

function renderCategories(
  { partialDependence, rows }: ColumnExplanation,
  { unit, scale, mean, resolution }: CardLayout,
): string {
  const half = categoriesShown / 2;
  const all = [...partialDependence.keys()].toReversed();
  const isTruncated = all.length > categoriesShown;
  const shown = isTruncated ? [...all.slice(0, half), ...all.slice(-half)] : all;
  const items = shown.map((i) => {
    const { value: at, score } = partialDependence[i]!;
    const value = toDisplayValue(unit, score);
    const share =
      rows === undefined ? '' : ` <small>${Math.round(100 * rows[i]!)}% of rows</small>`;
    return `<li><p><span>${escapeHtml(at)}${share}</span> <b>${withNoBreakSpaces(formatDisplayValue(unit, value, resolution))}</b></p>
${renderBar(scale, mean, value, [mean])}</li>`;
  });
  const rest = `<li class="note">${all.length - shown.length} more not shown</li>`;
  if (isTruncated) items.splice(half, 0, rest);
  return `<ul class="categories">${items.join('\n')}</ul>`;
}

function renderColumnCard(column: ColumnExplanation, { unit }: Explanation, layout: CardLayout) {
  const { name, partialDependence, effect } = column;
  const notes = [`Importance ${withNoBreakSpaces(formatImportance(column))}`];
  if (effect !== undefined) {
    notes.push(
      `${effect.change}: ${formatContributionHtml(unit, effect.scoreChange, effect.margin)}`,
    );
  }
  const isLine =
    partialDependence.length > 1 && partialDependence.every(({ x }) => x !== undefined);
  const picture =
    partialDependence.length === 0 ? '' : (isLine ? renderCurve : renderCategories)(column, layout);
  return `<li class="panel"><h3>${escapeHtml(name)}</h3>
${notes.map((note) => `<p class="note">${escapeHtml(note)}</p>`).join('\n')}
${picture}</li>`;
}

/** A list of cards, one for each column. */
export function renderColumnCards(explanation: Explanation): string {
  const layout = computeCardLayout(explanation);
  const cards = explanation.columns.map((column) => renderColumnCard(column, explanation, layout));
  return `<ol class="columns">${cards.join('\n')}</ol>`;
}
