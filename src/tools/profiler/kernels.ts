// perpetuum profile kernels: selects and times kernels, and prints the results.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { didYouMean } from '../../base/suggest.ts';
import { kernelArguments } from '../../engine/memory/kernel-arguments.ts';
import type { KernelName } from '../../engine/memory/signatures.ts';
import { cases } from './cases.ts';
import {
  formatColumns,
  formatSignificant,
  formatLimit,
  formatRates,
  formatDataSize,
} from './format.ts';
import type { KernelTimes, SizeTimes } from './measure-kernels.ts';
import { listRevectorizerFlags } from '../../base/revectorizer.ts';
import { hasWideVectors } from '../../engine/memory/wide-tiles.ts';
import { runInProfiler } from './process.ts';
import { dataSizes } from './sizes.ts';

/** Time budget per data size, for measuring a kernel and the machine's limits. */
const budgetMs = 10;

const allKernels = Object.keys(kernelArguments) as readonly KernelName[];
const timed = allKernels.filter((name) => name in cases);

/** Selects kernels by name or substring; all by default. @throws ERR_CONFIG */
export function chooseKernels(words: readonly string[]): readonly KernelName[] {
  if (words.length === 0) return timed;
  const chosen = words.flatMap((word) => {
    const named = allKernels.filter((name) => name === word);
    const matching = named.length > 0 ? named : allKernels.filter((name) => name.includes(word));
    const withCase = matching.filter((name) => name in cases);
    if (withCase.length > 0) return withCase;
    const next = 'perpetuum profile kernels --list names all kernels';
    const rule =
      matching.length > 0
        ? `there is no benchmark case for ${matching.join(', ')}`
        : `unknown kernel "${word}"${didYouMean(word, allKernels)}`;
    throw new SystemError('ERR_CONFIG', `${rule}\n${next}`);
  });
  return [...new Set(chosen)];
}

/** Times kernels, and reports each when it is done. */
export async function timeKernels(
  names: readonly KernelName[],
  onResult: (times: KernelTimes) => void,
): Promise<void> {
  await runInProfiler({ kind: 'kernels', names, budgetMs }, limits.kernelTimesMs, onResult);
}

const formatSizeLimit = (size: SizeTimes | undefined) =>
  size?.limit ? formatLimit(size.limit) : '';

const vectorsText = ({ ns, scalarNs }: SizeTimes): string =>
  scalarNs === undefined ? '' : `× ${(scalarNs / ns).toFixed(1)}`;

const columns = [24, 11, ...dataSizes.map(() => 9)] as const;
const line = (cells: readonly string[]): string =>
  `${cells
    .map((cell, i) => (i < 2 ? cell.padEnd(columns[i]!) : cell.padStart(columns[i] ?? 0)))
    .join('')
    .trimEnd()}\n`;

/** The heading above the lines of `kernelLine`. */
export function kernelsHead(): string {
  const head = line([
    '',
    '',
    ...dataSizes.map(formatDataSize),
    '   vectors',
    '   % of roofline, in cache and in memory',
  ]);
  const isWide = listRevectorizerFlags(true).length > 0 && hasWideVectors();
  const ceiling = isWide ? '; the roofline is that of 256-bit vectors' : '';
  return `Nanoseconds per step on one thread, by data size${ceiling}\n\n${head}`;
}

export function kernelLine({ name, per, sizes }: KernelTimes): string {
  const times = dataSizes.map((_, i) => (sizes[i] ? formatSignificant(sizes[i].ns) : ''));
  const shares = [sizes[0], sizes[dataSizes.length - 1]].map((size) =>
    formatSizeLimit(size).padEnd(20),
  );
  return line([name, per, ...times, vectorsText(sizes[0]!).padStart(10), `   ${shares.join('')}`]);
}

export function kernelText({ name, per, sizes }: KernelTimes): string {
  const head = ['data', 'ns/step', 'vectors', 'GB/s', 'GFLOP/s', '% of roofline'];
  const rows = sizes.map((size) => {
    const { bytes, ns, work } = size;
    return [
      formatDataSize(bytes),
      formatSignificant(ns),
      vectorsText(size),
      ...formatRates(work, ns),
      formatSizeLimit(size),
    ];
  });
  const step = `${/^[aeiou]/.test(per) ? 'an' : 'a'} ${per}`;
  return `\n${name} (one step: ${step})\n${formatColumns([head, ...rows], 1)}`;
}

/** Lists all kernels, with or without a case. */
export function kernelList(): string {
  const without = allKernels.filter((name) => !(name in cases));
  return [
    `Timed by perpetuum profile kernels, ${timed.length}:\n  ${timed.join('\n  ')}\n`,
    `\nNo benchmark case, ${without.length}:\n  ${without.join('\n  ')}\n`,
  ].join('');
}

const furthestShown = 3;

/** The closing line of the results: names the kernels that are furthest from their limits. */
export function furthestText(results: readonly KernelTimes[]): string {
  const shares = results.flatMap(({ name, sizes }) => {
    const share = sizes.at(-1)?.limit?.share;
    return share === undefined ? [] : [{ name, share }];
  });
  if (shares.length <= furthestShown) return '';
  const furthest = shares.toSorted((a, b) => a.share - b.share).slice(0, furthestShown);
  const names = furthest.map(({ name, share }) => `${name} (${(100 * share).toFixed(0)}%)`);
  return `\nFurthest below the roofline in memory: ${names.join(', ')}.\n`;
}
