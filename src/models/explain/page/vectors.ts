// Cards for cluster centres and for the vectors of factor models. A card shows a bar for each column. A vector of
// pixels is shown as an enlarged image instead, because the names of pixels would say nothing.
import type { Cluster, Factor } from '../../core/listings.ts';
import { escaped } from '../../../base/page/escaped.ts';
import { countText } from '../../metrics/words.ts';
import { bar, percent, type Scale } from './shapes.ts';

const columnsShown = 12;

type Card = {
  readonly number: number;
  readonly name: string;
  readonly note: string | undefined;
  readonly columns: readonly { readonly name: string; value: string | number; size: number }[];
};

/** `pictures`: the images of all vectors, if they are images. */
function cardsPart(
  cards: readonly Card[],
  scale: Scale,
  pictures: readonly (string | undefined)[],
): string {
  const parts = cards.map(({ number, name, note, columns }) => {
    const items = columns.map(({ name: column, value, size }) => {
      return `<li><p><span>${column}</span> <b>${value}</b></p>
${bar(scale, 0, size, [0])}</li>`;
    });
    const picture = pictures[number];
    const content =
      picture === undefined
        ? `<ul class="categories">${items.join('\n')}</ul>`
        : `<img class="pixels" alt="${escaped(name)}" src="${picture}">`;
    const notes = note === undefined ? '' : `<p class="note">${note}</p>`;
    return `<li class="panel"><h3>${escaped(name)}</h3>${notes}${content}</li>`;
  });
  return `<section><ol class="columns">${parts.join('\n')}</ol></section>`;
}

const largest = (sizes: readonly number[]) =>
  sizes.reduce((most, size) => Math.max(most, Math.abs(size)), 1e-9);

/** The columns in which a centre differs most from the mean come first. */
export function clustersPart(
  clusters: readonly Cluster[],
  pictures: readonly (string | undefined)[],
): string {
  const far = largest(clusters.flatMap(({ centre }) => centre.map(({ apart }) => apart)));
  const total = clusters.reduce((sum, { rows = 0 }) => sum + rows, 0) || 1;
  const cards = clusters.map(({ cluster, rows, centre }): Card => {
    const order = centre.toSorted((a, b) => Math.abs(b.apart) - Math.abs(a.apart));
    return {
      number: cluster,
      name: `Cluster ${cluster}`,
      note: rows === undefined ? undefined : `${countText(rows)} rows, ${percent(rows / total)}`,
      columns: order.slice(0, columnsShown).map(({ name, value, overall, apart }) => ({
        name: `${escaped(name)} <small>all: ${escaped(overall)}</small>`,
        value: escaped(value),
        size: apart,
      })),
    };
  });
  return cardsPart(cards, { least: -far, most: far }, pictures);
}

/** `what`: name of the vectors. */
export function factorsPart(
  factors: readonly Factor[],
  { what, pictures }: { readonly what: string; readonly pictures: readonly (string | undefined)[] },
): string {
  const weights = factors.flatMap(({ columns }) => columns.map(({ weight }) => weight));
  const most = largest(weights);
  const cards = factors.map(({ factor, share, columns }): Card => ({
    number: factor,
    name: `${what[0]!.toUpperCase()}${what.slice(1)} ${factor}`,
    note: share === undefined ? undefined : `${percent(share)} of the data`,
    columns: columns.map(({ name, weight }) => {
      return { name: escaped(name), value: Number(weight.toPrecision(3)), size: weight };
    }),
  }));
  const isSigned = weights.some((weight) => weight < 0);
  return cardsPart(cards, { least: isSigned ? -most : 0, most }, pictures);
}
