// Statistics and Markdown that the sections of the benchmarks page share.
import { median } from '../svg.mjs';

export const formatRatio = (ratio) => (ratio === Infinity ? 'failed' : ratio.toFixed(2));

export const formatDigits = (value, digits = 3) =>
  Number(value).toLocaleString('en-US', { maximumSignificantDigits: digits });

export const formatMedian = (values, digits) =>
  values.length > 0 ? formatDigits(median(values), digits) : '–';

/** The median, with the range in parentheses. */
export function formatRatios(ratios) {
  if (ratios.length === 0) return '–';
  const range = [Math.min(...ratios), Math.max(...ratios)].map(formatRatio).join(' to ');
  return `${formatRatio(median(ratios))} (${ratios.length > 1 ? range : 'one run'})`;
}

/** By nearest rank. */
export const formatNinetieth = (ratios) =>
  formatRatio(ratios.toSorted((a, b) => a - b)[Math.ceil((9 * ratios.length) / 10) - 1]);

/** Empty without rows. */
export const formatTable = (header, rows) =>
  rows.length === 0
    ? ''
    : [header, header.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');

export const formatOrigin = ({ commit, machine, node }) =>
  `commit ${commit}; ${machine}; Node.js ${node}`;

export const code = (text) => `\`${text}\``;

/** Pairs of a model and its jobs. */
export const groupByModel = (jobs) =>
  [...new Set(jobs.map(({ model }) => model))].map((name) => [
    name,
    jobs.filter(({ model }) => model === name),
  ]);

export const cite = (name, report) =>
  `[Full results](../bench/results/${name}.md): ${formatOrigin(report)}.`;

/** "a, b and c" */
export const formatList = (items) => new Intl.ListFormat('en-GB').format(items);
