// Prints the profile of a user's kernel as text or JSON: its times, each source line with its share of the time and
// its WebAssembly, and hints.
import {
  formatColumns,
  formatSignificant,
  formatLimit,
  formatRates,
  formatDataSize,
} from '../format.ts';
import { loadWarning } from '../load.ts';
import type { OutOfBounds } from '../../../engine/wasm/trace-analysis.ts';
import { isBulk } from '../../../engine/wasm/opcodes.ts';
import { captureCommand } from './capture-file.ts';
import { formatCapturedScalars, pickMainCall } from './captured-kernel.ts';
import { suggestHints, type Hint, type HotLoop } from './hints.ts';
import { evaluateScalars } from './inputs.ts';
import type { CustomKernelProfile, SizeMeasurement, SiteStats } from './measure.ts';
import type { CustomKernel } from './annotations.ts';
import { lineKey, sourceLines, sourceTable } from './source-table.ts';
import type { KernelReport } from './kernel-report.ts';
import { formatWidening, listWidenedLines } from './widening.ts';

/** Innermost loops with their measurements. */
function hotLoops({ sites, accesses, chains, iterations }: CustomKernelProfile): HotLoop[] {
  const loops = [...chains].filter(([loop]) => iterations.has(loop));
  return loops.map(([loop, { carried: accumulators, hoistable }]): HotLoop => {
    const loopSites = sites.filter((site) => site.loop === loop);
    const numbers = new Set(sites.flatMap((site, i) => (site.loop === loop ? [i] : [])));
    const lines = loopSites.toSorted((a, b) => b.share - a.share);
    const slowLines = [...numbers].flatMap((number) => {
      const { line, share } = sites[number]!;
      const name = hoistable.find(({ site }) => site === number)?.name;
      return name === undefined ? [] : [{ line, share, name }];
    });
    return {
      line: lines[0]?.line ?? 0,
      accumulators,
      slowLines,
      share: loopSites.reduce((sum, { share }) => sum + share, 0),
      names: loopSites.flatMap(({ names }) => names),
      accesses: accesses.filter(({ site, name }) => numbers.has(site) && !isBulk(name)),
    };
  });
}

/** Hints for a kernel, from the measurements of its loops. Hints on the hottest lines come first. */
function rankHints({ profile }: KernelReport): readonly Hint[] {
  const { limit } = profile.main;
  const hints = suggestHints({ loops: hotLoops(profile), limit });
  const lines = [...sourceLines(profile.sites).values()];
  const lineShare = (hint: Hint) => lines.find(({ line }) => line === hint.line)?.share ?? 0;
  return hints.toSorted((a, b) => lineShare(b) - lineShare(a));
}

function sizeRow({
  bytes,
  size,
  call,
  ns,
  referenceNs,
  work,
  limit,
  cause,
}: SizeMeasurement): readonly string[] {
  return [
    formatDataSize(bytes),
    String(call ?? size ?? 1),
    formatSignificant(ns / (size ?? 1)),
    referenceNs === undefined ? '' : `× ${(referenceNs / ns).toFixed(1)}`,
    ...formatRates(work, ns),
    formatLimit(limit),
    formatLimit(cause),
  ];
}

/** Heads of the columns that tell the inputs apart, and that have their times. */
export const getCountHead = ({ args, replay }: CustomKernel): readonly [string, string] =>
  replay
    ? ['call', 'ns/call']
    : [args.find(({ kind }) => kind === 'size')?.name ?? 'calls', 'ns/element'];

function timesTable({ kernel, profile, reference }: KernelReport): string {
  const head = [
    'data',
    ...getCountHead(kernel),
    reference ?? '',
    'GB/s',
    'GFLOP/s',
    '% of roofline',
    'core bottleneck',
  ];
  const rows = [head, ...profile.sizes.map(sizeRow)];
  const usedColumns = head.flatMap((_, i) =>
    rows.slice(1).some((row) => row[i] !== '') ? [i] : [],
  );
  return formatColumns(
    rows.map((row) => usedColumns.map((i) => row[i]!)),
    2,
  );
}

function comparisonText({ profile: { comparison }, kernel, reference }: KernelReport): string {
  if (comparison === undefined) return '';
  if (comparison.same) return `Same results as ${reference}.\n`;
  const { location, actual, expected: want } = comparison;
  return `WRONG: ${location} is ${actual} in ${kernel.name}; expected ${want} (${reference}).\n`;
}

function formatOutOfBounds(outside: OutOfBounds | undefined, sites: readonly SiteStats[]): string {
  if (outside === undefined) return '';
  const { region, by, writes, site, isBefore } = outside;
  const does = writes ? 'writes' : 'reads';
  const size = `which has ${region.bytes} bytes`;
  const where = `${by} bytes ${isBefore ? 'before' : 'after'} ${region.name}, ${size}`;
  const next = `  if the array should be larger, specify its length: --set ${region.name}=f32[…]`;
  const real = `  the input was generated; to capture real input, run ${captureCommand}`;
  return `WRONG: line ${sites[site]!.line} ${does} ${where}.\n${next}\n${real}\n`;
}

export const formatUncapturedAccess = (line: number | undefined): string =>
  line === undefined
    ? ''
    : `${line > 0 ? `Line ${line}` : 'The kernel'} accesses memory that the captured version did not touch, so the replay lacks its values.\n` +
      `  if that is intended, build the kernel, and capture its calls again: ${captureCommand}\n`;

export const formatUncapturedKernels = (names: readonly string[]): string =>
  names.length === 0 ? '' : `\nNot in the capture: ${names.join(', ')}.\n`;

const estimatesText =
  'Per-line shares are ranges where the CPU overlaps several lines of a loop.\n';

const noLinesText = '\nThe module has no line information: compile it with -g.\n';
const noMachineText = 'This Node.js does not print machine code.\n';

const hintText = ({ line, text }: Hint) => `  ${line > 0 ? `line ${line}: ` : ''}${text}\n`;

/** `hinge, columns 64`: the kernel's name and its scalar arguments. */
export function kernelTitle({ name, args, replay }: CustomKernel): string {
  if (replay) {
    return [
      name,
      `captured call ${pickMainCall(replay).number}`,
      ...formatCapturedScalars(replay),
    ].join(', ');
  }
  const numbers = evaluateScalars(args, 0);
  const scalars = args.flatMap((arg) =>
    arg.kind === 'number' ? [`${arg.name} ${numbers.get(arg.name)}`] : [],
  );
  return [name, ...scalars].join(', ');
}

/** The full text report for one kernel. */
export function formatKernelReport(report: KernelReport): string {
  const { kernel, profile } = report;
  const hints = rankHints(report);
  const warning = loadWarning(profile.others, 'measure again when the machine is idle');
  return [
    `\n${kernelTitle(kernel)}\n`,
    timesTable(report),
    ...[...report.sources].map(([source, text]) => sourceTable({ source, text }, report)),
    report.sources.size === 0 ? noLinesText : '',
    '\n',
    profile.sites.some(({ isEstimate }) => isEstimate) ? estimatesText : '',
    report.machineCode === undefined ? noMachineText : '',
    formatWidening(report),
    formatOutOfBounds(profile.outside, profile.sites),
    formatUncapturedAccess(profile.uncapturedLine),
    comparisonText(report),
    hints.length > 0 ? `Optimization hints:\n${hints.map(hintText).join('')}` : 'No hints.\n',
    warning === undefined ? '' : `${warning}\n`,
  ].join('');
}

/** The object that `--json` prints. Times are in nanoseconds per call; shares are between 0 and 1. */
export function toKernelEvent(report: KernelReport): object {
  const { kernel, profile, reference } = report;
  const { sizes, sites, outside, uncapturedLine, comparison, others } = profile;
  const lines = [...sourceLines(sites).values()]
    .filter(({ share, isEstimate }) => share > 0 || isEstimate)
    .map(({ source, line, share, between, isEstimate }) => {
      const machine = report.machineCode?.get(lineKey({ source, line }));
      return { source, line, share, between, isEstimate, ...(machine && { machine }) };
    });
  const violation = outside && {
    line: sites[outside.site]!.line,
    writes: outside.writes,
    array: outside.region.name,
    bytes: outside.by,
    isBefore: outside.isBefore,
  };
  return {
    event: 'kernel',
    name: kernel.name,
    sizes,
    lines,
    isWidened: listWidenedLines(report).length > 0,
    hints: rankHints(report),
    ...(reference !== undefined && { reference, comparison }),
    ...(violation && { outOfBounds: violation }),
    ...(uncapturedLine !== undefined && { uncapturedLine }),
    busyCores: others,
  };
}
