// Cards for cluster centres and for the vectors of factor models. A card shows a bar for each column. A vector of
// pixels is shown as an enlarged image instead, because the names of pixels would say nothing.
import type { Cluster, Factor } from '../../core/predict/listings.ts';
import { escapeHtml } from '../../../base/page/escape-html.ts';
import { formatCount } from '../../metrics/format.ts';
import { renderBar, percent, type Scale } from './shapes.ts';

const columnsShown = 12;

type Card = {
  readonly number: number;
  readonly name: string;
  readonly note: string | undefined;
  readonly columns: readonly { readonly name: string; value: string | number; size: number }[];
};

/** `pictures`: the images of all vectors, if they are images. */
function renderCards(
  cards: readonly Card[],
  scale: Scale,
  pictures: readonly (string | undefined)[],
): string {
  const parts = cards.map(({ number, name, note, columns }) => {
    const items = columns.map(({ name: column, value, size }) => {
      return `<li><p><span>${column}</span> <b>${value}</b></p>
${renderBar(scale, 0, size, [0])}</li>`;
    });
    const picture = pictures[number];
    const content =
      picture === undefined
        ? `<ul class="categories">${items.join('\n')}</ul>`
        : `<img class="pixels" alt="${escapeHtml(name)}" src="${picture}">`;
    const notes = note === undefined ? '' : `<p class="note">${note}</p>`;
    return `<li class="panel"><h3>${escapeHtml(name)}</h3>${notes}${content}</li>`;
  });
  return `<section><ol class="columns">${parts.join('\n')}</ol></section>`;
}

const maxAbs = (sizes: readonly number[]) =>
  sizes.reduce((max, size) => Math.max(max, Math.abs(size)), 1e-9);

/** The columns in which a centre differs most from the mean come first. */
export function renderClusters(
  clusters: readonly Cluster[],
  pictures: readonly (string | undefined)[],
): string {
  const maxDistance = maxAbs(clusters.flatMap(({ center }) => center.map(({ zScore }) => zScore)));
  const total = clusters.reduce((sum, { rows = 0 }) => sum + rows, 0) || 1;
  const cards = clusters.map(({ cluster, rows, center }): Card => {
    const order = center.toSorted((a, b) => Math.abs(b.zScore) - Math.abs(a.zScore));
    return {
      number: cluster,
      name: `Cluster ${cluster}`,
      note: rows === undefined ? undefined : `${formatCount(rows)} rows, ${percent(rows / total)}`,
      columns: order.slice(0, columnsShown).map(({ name, value, overall, zScore }) => ({
        name: `${escapeHtml(name)} <small>overall: ${escapeHtml(overall)}</small>`,
        value: escapeHtml(value),
        size: zScore,
      })),
    };
  });
  return renderCards(cards, { min: -maxDistance, max: maxDistance }, pictures);
}

/** `vectorName`: name of the vectors. */
export function renderFactors(
  factors: readonly Factor[],
  {
    vectorName,
    pictures,
  }: { readonly vectorName: string; readonly pictures: readonly (string | undefined)[] },
): string {
  const weights = factors.flatMap(({ columns }) => columns.map(({ weight }) => weight));
  const maxWeight = maxAbs(weights);
  const cards = factors.map(({ factor, share, columns }): Card => ({
    number: factor,
    name: `${vectorName[0]!.toUpperCase()}${vectorName.slice(1)} ${factor}`,
    note: share === undefined ? undefined : `${percent(share)} of the data`,
    columns: columns.map(({ name, weight }) => {
      return { name: escapeHtml(name), value: Number(weight.toPrecision(3)), size: weight };
    }),
  }));
  const isSigned = weights.some((weight) => weight < 0);
  return renderCards(cards, { min: isSigned ? -maxWeight : 0, max: maxWeight }, pictures);
}
