// Prints the clusters of a map, each with its size and a typical row.
import { printable } from '../../../base/printable.ts';
import type { MapDone, MapJob } from '../../../jobs/job.ts';
import { formatCount, formatRowCount, formatShare } from '../../../models/metrics/format.ts';
import { formatFittedTable, wrapText, type OutputStyle } from './text-layout.ts';

const formatTypical = ({ index, id, text }: MapDone['clusters'][number]['typical']) =>
  printable(text || id || `row ${formatCount(index + 1)}`);

export function formatMap(
  { rows, clusters, noiseRows, settings }: MapDone,
  { show }: MapJob,
  { width }: OutputStyle,
): string {
  const { length } = clusters;
  const size = formatRowCount(Number(settings['minClusterSize']!.value));
  const found = `${formatCount(length)} ${length === 1 ? 'cluster' : 'clusters'} of at least ${size}`;
  const noise = `${formatRowCount(noiseRows)} (${formatShare(noiseRows / rows)}) in no cluster`;
  const headline = `${wrapText(`${found}; ${noise}`, width)}\n`;
  if (length === 0) return headline;
  const lines = clusters
    .slice(0, show)
    .map((each) => [String(each.cluster), formatCount(each.rows), formatTypical(each.typical)]);
  const table = formatFittedTable([['cluster', 'rows', 'typical row'], ...lines], {
    width,
    leftAligned: new Set([2]),
  });
  const more = length > show ? `  and ${formatCount(length - show)} more: --show ${length}\n` : '';
  return `${headline}\n${table}${more}`;
}
