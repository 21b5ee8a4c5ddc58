// Prints how the times of kernels have changed: as a table for people, and as a line of JSON for programs.
import { columnsText, digits, sizeText } from '../figures.ts';
import { loadWarning } from '../load.ts';
import { runsWanted } from './against.ts';
import type { Compared, KernelChange, SizeChange, Spread } from './against.ts';
import { kernelTitle } from './report.ts';

/** Formats a change as `+7.1 %` or `−7.1 %`. */
const percent = (share: number): string =>
  `${share < 0 ? '−' : '+'}${Math.abs(100 * share).toFixed(1)} %`;

/** `60.5 ± 0.4`: the median, and its distance to the farther end of its confidence interval. */
function spreadText({ median, low, high }: Spread, size: number): string {
  const off = Math.max(high - median, median - low) / size;
  return `${digits(median / size)} ± ${Number(Math.max(off, 0.01).toPrecision(1))}`;
}

function sizeCells({ bytes, size = 1, beforeNs, afterNs, by, verdict }: SizeChange): string[] {
  return [
    sizeText(bytes),
    String(size),
    spreadText(beforeNs, size),
    spreadText(afterNs, size),
    percent(by.median),
    `${percent(by.low)} … ${percent(by.high)}`,
    verdict,
  ];
}

function changeTable({ kernel, sizes }: KernelChange): string {
  const unit = kernel.args.find(({ kind }) => kind === 'size')?.name ?? 'calls';
  const head = ['data', unit, 'ns before', 'ns each', 'change', 'between', ''];
  return columnsText([head, ...sizes.map(sizeCells)], 1);
}

function resultText({ comparison }: KernelChange, against: string): string {
  if (comparison.same) return `Same results as ${against}.\n`;
  const { what, got, want } = comparison;
  return `DIFFERENT RESULTS: ${what} is ${got}, but ${want} in ${against}.\n`;
}

export function comparedText({ kernels, fresh, others }: Compared, against: string): string {
  const warning = loadWarning(
    others,
    'times are processor time and remain valid, unless the data exceeds the caches',
  );
  return [
    ...kernels.map((change) => {
      const title = `\n${kernelTitle(change.kernel)}, against ${against}: medians of ${runsWanted} runs\n`;
      return title + changeTable(change) + resultText(change, against);
    }),
    fresh.length > 0 ? `\nNot in ${against}, or with other arguments: ${fresh.join(', ')}.\n` : '',
    warning === undefined ? '' : `\n${warning}\n`,
  ].join('');
}

export function comparedJson({ kernels, others }: Compared, against: string): string {
  const lines = kernels.map(({ kernel: { name }, sizes, comparison }) => {
    const changes = sizes.map(({ by, ...rest }) => ({ ...rest, change: by }));
    return {
      event: 'comparison',
      name,
      against,
      runs: runsWanted,
      sizes: changes,
      comparison,
      others,
    };
  });
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('');
}

/** A sentence that lists the kernels that slowed down by more than the share `most`; undefined if there are none. */
export function slowerText({ kernels }: Compared, most: number): string | undefined {
  const slower = kernels.flatMap(({ kernel, sizes }) =>
    sizes
      .filter(({ verdict, by }) => verdict === 'slower' && by.median > most)
      .map(({ bytes, by }) => `${kernel.name} by ${percent(by.median)} with ${sizeText(bytes)}`),
  );
  if (slower.length === 0) return undefined;
  return `Slower by more than ${Number((100 * most).toPrecision(6))} %: ${slower.join(', ')}.\n`;
}
