// Prints clusters as a table: side by side if they fit, else one below the other.
//
//             0      1      2      all          cluster  rows   age  visits  distinctive features
//   rows     60     41     49      150          0          45  24.6   19.8*  visits, age
//   age    45.0   24.6*  65.0*    46.0
import type { CentreCell, Cluster } from '../../../models/core/predict/listings.ts';
import { formatTable, textWidth } from '../../../base/format.ts';
import { printable } from '../../../base/printable.ts';
import { truncate, wrapText } from './text-layout.ts';
import { formatCount } from '../../../models/metrics/format.ts';

const clustersShown = 20;
const columnsShown = 20;
const cellMax = 16;

const truncateCell = (text: string) => truncate(printable(text), cellMax);

/** A centre counts as far if it is at least this many standard deviations from the mean of all rows. */
const farStdDevs = 0.8;
const isFar = ({ zScore }: CentreCell) => Math.abs(zScore) >= farStdDevs;
const formatCell = (cell: CentreCell) => `${truncateCell(cell.value)}${isFar(cell) ? '*' : ' '}`;

/** Column indices, sorted so that the columns in which clusters differ most come first. */
function rankColumns(clusters: readonly Cluster[]): readonly number[] {
  const far = (i: number) =>
    clusters.reduce((max, { center }) => Math.max(max, Math.abs(center[i]!.zScore)), 0);
  const indices = (clusters[0]?.center ?? []).map((_, i) => i);
  return indices.sort((a, b) => far(b) - far(a));
}

const formatRowCount = ({ rows }: Pick<Cluster, 'rows'>) =>
  rows === undefined ? 'unknown' : formatCount(rows);

function sumRows(clusters: readonly Cluster[]): Pick<Cluster, 'rows'> {
  if (clusters.some(({ rows }) => rows === undefined)) return {};
  return { rows: clusters.reduce((sum, { rows = 0 }) => sum + rows, 0) };
}

/** A column for each cluster, and one for all rows if there is room. */
function formatSideBySide(
  clusters: readonly Cluster[],
  columns: readonly number[],
  withAll: boolean,
): string {
  const first = clusters[0]!.center;
  const last = (text: string) => (withAll ? [text] : []);
  return formatTable([
    ['cluster', ...clusters.map(({ cluster }) => `${cluster} `), ...last('all')],
    [
      'rows',
      ...clusters.map((entry) => `${formatRowCount(entry)} `),
      ...last(formatRowCount(sumRows(clusters))),
    ],
    ...columns.map((i) => [
      truncateCell(first[i]!.name),
      ...clusters.map(({ center }) => formatCell(center[i]!)),
      ...last(truncateCell(first[i]!.overall)),
    ]),
  ]);
}

/** The columns that distinguish a cluster most, the clearest first. */
function formatDistinctive({ center }: Cluster): string {
  const far = center.filter(isFar).sort((a, b) => Math.abs(b.zScore) - Math.abs(a.zScore));
  const names = far.slice(0, 2).map(({ name }) => truncateCell(name));
  return names.join(', ');
}

/** A line for each cluster, and one for all rows. */
function formatStacked(clusters: readonly Cluster[], columns: readonly number[]): string {
  const first = clusters[0]!.center;
  const head = columns.map((i) => `${truncateCell(first[i]!.name)} `);
  const rows = clusters.map((entry) => [
    String(entry.cluster),
    formatRowCount(entry),
    ...columns.map((i) => formatCell(entry.center[i]!)),
    formatDistinctive(entry),
  ]);
  const mean = columns.map((i) => `${truncateCell(first[i]!.overall)} `);
  const last = columns.length + 2;
  return formatTable(
    [
      ['cluster', 'rows', ...head, 'distinctive features'],
      ...rows,
      ['all', formatRowCount(sumRows(clusters)), ...mean, ''],
    ],
    new Set([0, last]),
  );
}

type ClusterLayout = {
  readonly width: number;
  /** Shows every cluster and every column, for any width. */
  readonly all: boolean;
  readonly columnsMax?: number | undefined;
};

export function formatClusters(
  clusters: readonly Cluster[],
  { width, all, columnsMax = columnsShown }: ClusterLayout,
): string {
  const shown = all ? clusters : clusters.slice(0, clustersShown);
  const order = rankColumns(shown);
  const fits = (text: string) => text.split('\n').every((line) => textWidth(line) <= width);
  let count = all ? order.length : Math.min(order.length, columnsMax);
  let table = formatSideBySide(shown, order.slice(0, count), true);
  if (!fits(table)) table = formatSideBySide(shown, order.slice(0, count), false);
  if (!fits(table)) {
    while (!all && count > 1 && !fits(formatStacked(shown, order.slice(0, count)))) count -= 1;
    table = formatStacked(shown, order.slice(0, count));
  }
  const [more, hidden] = [clusters.length - shown.length, order.length - count];
  const notes = [
    shown.some(({ center }) => center.some(isFar)) && '* far from the overall mean',
    more > 0 &&
      `${formatCount(more)} more ${more === 1 ? 'cluster' : 'clusters'}: explain --show N`,
    hidden > 0 &&
      `${formatCount(hidden)} more ${hidden === 1 ? 'feature' : 'features'}: explain --show N`,
  ].filter((note) => note !== false);
  return notes.length === 0 ? table : `${table}\n${wrapText(notes.join('; '), width)}\n`;
}
