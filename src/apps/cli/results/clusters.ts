// Prints clusters as a table: side by side if they fit, else one below the other.
//
//             0      1      2      all          cluster  rows   age  visits  differs most in
//   rows     60     41     49      150          0          45  24.6   19.8*  visits, age
//   age    45.0   24.6*  65.0*    46.0
import type { CentreCell, Cluster } from '../../../models/core/listings.ts';
import { tableText, widthOf } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import { cut, wrapped } from './aligned.ts';
import { countText } from '../../../models/metrics/words.ts';

const clustersShown = 20;
const columnsShown = 20;
const cellMax = 16;

const textOf = (text: string) => cut(printable(text), cellMax);

/** A centre counts as far if it is at least this many standard deviations from the mean of all rows. */
const farApart = 0.8;
const isFar = ({ apart }: CentreCell) => Math.abs(apart) >= farApart;
const cellText = (cell: CentreCell) => `${textOf(cell.value)}${isFar(cell) ? '*' : ' '}`;

/** Column indices, sorted so that the columns in which clusters differ most come first. */
function orderOf(clusters: readonly Cluster[]): readonly number[] {
  const far = (i: number) =>
    clusters.reduce((most, { centre }) => Math.max(most, Math.abs(centre[i]!.apart)), 0);
  const places = (clusters[0]?.centre ?? []).map((_, i) => i);
  return places.sort((a, b) => far(b) - far(a));
}

const rowsText = ({ rows }: Pick<Cluster, 'rows'>) =>
  rows === undefined ? 'not known' : countText(rows);

function sumOf(clusters: readonly Cluster[]): Pick<Cluster, 'rows'> {
  if (clusters.some(({ rows }) => rows === undefined)) return {};
  return { rows: clusters.reduce((sum, { rows = 0 }) => sum + rows, 0) };
}

/** A column for each cluster, and one for all rows if there is room. */
function besideText(
  clusters: readonly Cluster[],
  columns: readonly number[],
  withAll: boolean,
): string {
  const first = clusters[0]!.centre;
  const last = (text: string) => (withAll ? [text] : []);
  return tableText([
    ['cluster', ...clusters.map(({ cluster }) => `${cluster} `), ...last('all')],
    ['rows', ...clusters.map((one) => `${rowsText(one)} `), ...last(rowsText(sumOf(clusters)))],
    ...columns.map((i) => [
      textOf(first[i]!.name),
      ...clusters.map(({ centre }) => cellText(centre[i]!)),
      ...last(textOf(first[i]!.overall)),
    ]),
  ]);
}

/** The columns that distinguish a cluster most, the clearest first. */
function strikingText({ centre }: Cluster): string {
  const far = centre.filter(isFar).sort((a, b) => Math.abs(b.apart) - Math.abs(a.apart));
  const names = far.slice(0, 2).map(({ name }) => textOf(name));
  return names.join(', ');
}

/** A line for each cluster, and one for all rows. */
function belowText(clusters: readonly Cluster[], columns: readonly number[]): string {
  const first = clusters[0]!.centre;
  const head = columns.map((i) => `${textOf(first[i]!.name)} `);
  const rows = clusters.map((one) => [
    String(one.cluster),
    rowsText(one),
    ...columns.map((i) => cellText(one.centre[i]!)),
    strikingText(one),
  ]);
  const mean = columns.map((i) => `${textOf(first[i]!.overall)} `);
  const last = columns.length + 2;
  return tableText(
    [
      ['cluster', 'rows', ...head, 'differs most in'],
      ...rows,
      ['all', rowsText(sumOf(clusters)), ...mean, ''],
    ],
    new Set([0, last]),
  );
}

/** `all`: shows every cluster and every column, for any width. */
export function clustersText(
  clusters: readonly Cluster[],
  { width, all }: { readonly width: number; readonly all: boolean },
): string {
  const shown = all ? clusters : clusters.slice(0, clustersShown);
  const order = orderOf(shown);
  const fits = (text: string) => text.split('\n').every((line) => widthOf(line) <= width);
  let count = all ? order.length : Math.min(order.length, columnsShown);
  let table = besideText(shown, order.slice(0, count), true);
  if (!fits(table)) table = besideText(shown, order.slice(0, count), false);
  if (!fits(table)) {
    while (!all && count > 1 && !fits(belowText(shown, order.slice(0, count)))) count -= 1;
    table = belowText(shown, order.slice(0, count));
  }
  const [more, hidden] = [clusters.length - shown.length, order.length - count];
  const notes = [
    shown.some(({ centre }) => centre.some(isFar)) && '* far from the mean of all rows',
    more > 0 && `${countText(more)} more ${more === 1 ? 'cluster' : 'clusters'}: --show N`,
    hidden > 0 && `${countText(hidden)} more ${hidden === 1 ? 'column' : 'columns'}: --show N`,
  ].filter((note) => note !== false);
  return notes.length === 0 ? table : `${table}\n${wrapped(notes.join('\n'), width)}\n`;
}
