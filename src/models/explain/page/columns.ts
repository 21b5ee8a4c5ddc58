// A card for each column: its importance, and the score as a function of its value. All cards have the same scale,
// and a thin line at the mean.
import { escaped } from '../../../base/page/escaped.ts';
import { unbroken } from '../../metrics/words.ts';
import type { ColumnExplained, Explanation, Unit } from '../explanation.ts';
import { shownAs } from '../units.ts';
import { importanceText, shownText } from '../words.ts';
import { addsPart, bar, placeOn, type Scale } from './shapes.ts';

const [width, height, edge] = [240, 90, 4];
/** Maximum number of categories on a card. The highest and the lowest scores are kept. */
const categoriesShown = 10;

type Drawing = {
  readonly unit: Unit | undefined;
  readonly scale: Scale;
  readonly mean: number;
  readonly resolution: number | undefined;
};

/** The common scale of all curves. */
export function drawingOf({ columns, unit, mean, resolution }: Explanation): Drawing {
  const scores = columns.flatMap(({ curve }) => curve.map(({ score }) => shownAs(unit, score)));
  const own = mean === undefined ? (scores[0] ?? 0) : shownAs(unit, mean);
  const all = [...scores, own];
  const [least, most] = [Math.min(...all), Math.max(...all)];
  return { unit, scale: { least, most }, mean: own, resolution };
}

/** A histogram of the rows: a bar for each point of the curve. */
function rowsPart(places: readonly number[], rows: readonly number[]): string {
  const most = Math.max(...rows, 1e-9);
  const bars = rows.map((share, i) => {
    const size = (12 * share) / most;
    return `<rect x="${(places[i]! - 3).toFixed(1)}" y="${(12 - size).toFixed(1)}" width="6" height="${size.toFixed(1)}"/>`;
  });
  return `<svg class="rows" viewBox="0 0 ${width} 12" role="img" aria-label="where the rows lie">${bars.join('')}</svg>`;
}

function linePart(
  { name, curve, rows }: ColumnExplained,
  { unit, scale, mean, resolution }: Drawing,
): string {
  const first = curve[0]!;
  const last = curve[curve.length - 1]!;
  const across = { least: first.x ?? 0, most: last.x ?? 0 };
  const places = curve.map(({ x = 0 }) => edge + placeOn(across, x) * (width - 2 * edge));
  const y = (shown: number) => edge + (1 - placeOn(scale, shown)) * (height - 2 * edge);
  const shown = curve.map(({ score }) => shownAs(unit, score));
  const line = shown.map((score, i) => `${places[i]!.toFixed(1)},${y(score).toFixed(1)}`).join(' ');
  const start = unbroken(shownText(unit, shown[0]!, resolution));
  const end = unbroken(shownText(unit, shown[shown.length - 1]!, resolution));
  const words = `${name}: ${start} at ${first.at}, ${end} at ${last.at}`;
  const level = y(mean).toFixed(1);
  return `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${escaped(words)}">
<line x1="0" x2="${width}" y1="${level}" y2="${level}"/><polyline points="${line}"/></svg>
${rows === undefined ? '' : rowsPart(places, rows)}
<p class="ends"><span>${escaped(first.at)}<br><b>${start}</b></span>
<span>${escaped(last.at)}<br><b>${end}</b></span></p>`;
}

function categoriesPart(
  { curve, rows }: ColumnExplained,
  { unit, scale, mean, resolution }: Drawing,
): string {
  const half = categoriesShown / 2;
  const all = [...curve.keys()].toReversed();
  const isCut = all.length > categoriesShown;
  const shown = isCut ? [...all.slice(0, half), ...all.slice(-half)] : all;
  const items = shown.map((i) => {
    const { at, score } = curve[i]!;
    const own = shownAs(unit, score);
    const share =
      rows === undefined ? '' : ` <small>${Math.round(100 * rows[i]!)} % of rows</small>`;
    return `<li><p><span>${escaped(at)}${share}</span> <b>${unbroken(shownText(unit, own, resolution))}</b></p>
${bar(scale, mean, own, [mean])}</li>`;
  });
  const rest = `<li class="note">${all.length - shown.length} more between them</li>`;
  if (isCut) items.splice(half, 0, rest);
  return `<ul class="categories">${items.join('\n')}</ul>`;
}

function columnPart(column: ColumnExplained, { unit }: Explanation, drawing: Drawing) {
  const { name, curve, effect } = column;
  const notes = [`Importance ${unbroken(importanceText(column))}`];
  if (effect !== undefined) {
    notes.push(`${effect.change}: ${addsPart(unit, effect.adds, effect.margin)}`);
  }
  const isLine = curve.length > 1 && curve.every(({ x }) => x !== undefined);
  const picture = curve.length === 0 ? '' : (isLine ? linePart : categoriesPart)(column, drawing);
  return `<li class="panel"><h3>${escaped(name)}</h3>
${notes.map((note) => `<p class="note">${escaped(note)}</p>`).join('\n')}
${picture}</li>`;
}

/** A list of cards, one for each column. */
export function columnsPart(explanation: Explanation): string {
  const drawing = drawingOf(explanation);
  const cards = explanation.columns.map((column) => columnPart(column, explanation, drawing));
  return `<ol class="columns">${cards.join('\n')}</ol>`;
}
