// Prints how the times of kernels have changed: as a table for people, and as a line of JSON for programs.
import { formatColumns, formatSignificant, formatDataSize } from '../format.ts';
import { loadWarning } from '../load.ts';
import { comparisonRuns } from './against.ts';
import type { FileComparison, KernelChange, SizeChange, MedianInterval } from './against.ts';
import {
  formatUncapturedAccess,
  formatUncapturedKernels,
  getCountHead,
  kernelTitle,
} from './report.ts';

/** Formats a change as `+7.1 %` or `−7.1 %`. */
const percent = (share: number): string =>
  `${share < 0 ? '−' : '+'}${Math.abs(100 * share).toFixed(1)}%`;

/** `60.5 ± 0.4`: the median, and its distance to the farther end of its confidence interval. */
function formatInterval({ median, low, high }: MedianInterval, size: number): string {
  const off = Math.max(high - median, median - low) / size;
  return `${formatSignificant(median / size)} ± ${Number(Math.max(off, 0.01).toPrecision(1))}`;
}

function sizeCells({
  bytes,
  size = 1,
  call,
  beforeNs,
  afterNs,
  by,
  verdict,
}: SizeChange): string[] {
  return [
    formatDataSize(bytes),
    String(call ?? size),
    formatInterval(beforeNs, size),
    formatInterval(afterNs, size),
    percent(by.median),
    `${percent(by.low)} … ${percent(by.high)}`,
    verdict,
  ];
}

function changeTable({ kernel, sizes }: KernelChange): string {
  const [count, time] = getCountHead(kernel);
  const head = ['data', count, 'ns before', time, 'change', 'between', ''];
  return formatColumns([head, ...sizes.map(sizeCells)], 1);
}

function resultText({ comparison }: KernelChange, against: string): string {
  if (comparison.same) return `Same results as ${against}.\n`;
  const { location, actual, expected } = comparison;
  return `DIFFERENT RESULTS: ${location} is ${actual}, but ${expected} in ${against}.\n`;
}

export function formatComparison(
  { kernels, fresh, uncaptured = [], others }: FileComparison,
  against: string,
): string {
  const warning = loadWarning(
    others,
    'times are processor time and remain valid, unless the data exceeds the caches',
  );
  return [
    ...kernels.map((change) => {
      const title = `\n${kernelTitle(change.kernel)}, against ${against}: medians of ${comparisonRuns} runs\n`;
      return (
        title +
        changeTable(change) +
        formatUncapturedAccess(change.uncapturedLine) +
        resultText(change, against)
      );
    }),
    fresh.length > 0 ? `\nNot in ${against}, or with other arguments: ${fresh.join(', ')}.\n` : '',
    formatUncapturedKernels(uncaptured),
    warning === undefined ? '' : `\n${warning}\n`,
  ].join('');
}

export function toComparisonEvents(
  { kernels, others }: FileComparison,
  against: string,
): readonly object[] {
  return kernels.map(({ kernel: { name }, sizes, comparison, uncapturedLine }) => {
    const changes = sizes.map(({ by, ...rest }) => ({ ...rest, change: by }));
    return {
      event: 'comparison',
      name,
      against,
      runs: comparisonRuns,
      sizes: changes,
      comparison,
      ...(uncapturedLine !== undefined && { uncapturedLine }),
      busyCores: others,
    };
  });
}

/** Lists the kernels whose results differ, or that slowed down by more than the share `maxSlowdown`; undefined if there are none. */
export function formatRegressions(
  { kernels }: FileComparison,
  maxSlowdown: number,
): string | undefined {
  const slower = kernels.flatMap(({ kernel, sizes }) =>
    sizes
      .filter(({ verdict, by }) => verdict === 'slower' && by.median > maxSlowdown)
      .map(
        ({ bytes, by }) => `${kernel.name} by ${percent(by.median)} with ${formatDataSize(bytes)}`,
      ),
  );
  const different = kernels.flatMap(({ kernel, comparison }) =>
    comparison.same ? [] : [kernel.name],
  );
  const line = (title: string, list: readonly string[]) =>
    list.length > 0 ? `${title}: ${list.join(', ')}.\n` : '';
  const limit = Number((100 * maxSlowdown).toPrecision(6));
  return (
    line('Different results', different) + line(`Slower by more than ${limit}%`, slower) ||
    undefined
  );
}
