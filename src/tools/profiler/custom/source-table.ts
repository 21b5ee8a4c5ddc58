// Sums a kernel's measurements by source line, and prints them as a table: each line with its share of the time, its
// WebAssembly and its machine code.
import { basename } from 'node:path';
import { maxBy, minBy } from '../../../base/lists.ts';
import type { Share } from './lines.ts';
import type { MachineCode } from './machine-code.ts';
import type { SiteStats } from './measure.ts';
import type { KernelReport } from './kernel-report.ts';

export type SourceLine = Pick<SiteStats, 'source' | 'line' | 'names'> & Share;

export const lineKey = ({ source, line }: Pick<SourceLine, 'source' | 'line'>): string =>
  `${source}:${line}`;

/** The lines with code, by `lineKey`. */
export function sourceLines(sites: readonly SiteStats[]): ReadonlyMap<string, SourceLine> {
  const lines = new Map<string, SourceLine>();
  for (const site of sites) {
    const { source, line, share, between, isEstimate, names } = site;
    const previous = lines.get(lineKey(site));
    const [lower, upper] = previous?.between ?? [0, 0];
    lines.set(lineKey(site), {
      source,
      line,
      share: share + (previous?.share ?? 0),
      between: [lower + between[0], Math.min(1, upper + between[1])],
      isEstimate: isEstimate || previous?.isEstimate === true,
      names: [...(previous?.names ?? []), ...names],
    });
  }
  return lines;
}

const isMove = /^(local\.|i32\.const|end$|block$|loop$|br$|if$|else$|f..\.const)/;
/** Maximum number of machine instructions listed per line; `--json` has all. */
const maxListed = 32;

/** Lists WebAssembly instructions by name, leaving out locals, constants and block structure. */
const wasmText = (names: readonly string[]): string =>
  names.filter((name) => !isMove.test(name)).join(' ');

const pluralize = (count: number, one: string) => `${count} ${one}${count === 1 ? '' : 's'}`;

/** `9 instructions, 2 spills: vmovss xmm4,[rdi+rsi]; …` */
export function machineText({ instructions, spills, checks }: MachineCode): string {
  const counts = [
    pluralize(instructions.length, 'instruction'),
    ...(spills > 0 ? [pluralize(spills, 'spill')] : []),
    ...(checks > 0 ? [pluralize(checks, 'check')] : []),
  ];
  const more = instructions.length - maxListed;
  const listed = [...instructions.slice(0, maxListed), ...(more > 0 ? [`${more} more`] : [])];
  return `${counts.join(', ')}: ${listed.join('; ')}`;
}

/** Wraps a text into indented lines of at most `width` characters, each preceded by a line feed. */
function wrapIndented(text: string, indent: number, width: number): string {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    const isFull = last === undefined || indent + last.length + 1 + word.length > width;
    if (isFull) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines.map((line) => `\n${' '.repeat(indent)}${line}`).join('');
}

/** Minimum share of the time for a line to be listed, to show its WebAssembly, and to show its machine code. */
const [shownShare, codeShare, machineShare] = [0.01, 0.05, 0.2];
/** WebAssembly up to this length is printed beside its source line, longer code below it. */
const codeWidth = 44;

type Row = {
  readonly line: number;
  readonly text: string;
  /** Measurements of the line; undefined for lines without code. */
  readonly stats: SourceLine | undefined;
};

/** `31 %`, or for an estimate the range that it lies in: `20–45 %`. */
function shareText({ share, between, isEstimate }: SourceLine): string {
  if (share < shownShare) return '';
  const ends = (isEstimate ? between : [share]).map((end) => (100 * end).toFixed(0));
  return `${[...new Set(ends)].join('–')}%`;
}

/** Formats a row of the table, `width` letters wide. */
function rowText(
  { line, text, stats }: Row,
  width: number,
  { machineCode: machine, columns }: KernelReport,
): string {
  const start = `  ${(stats ? shareText(stats) : '').padStart(7)} ${String(line).padStart(5)}  `;
  if (stats === undefined || stats.share < codeShare) return (start + text).trimEnd();
  const code = wasmText(stats.names);
  const machineCode = stats.share < machineShare ? undefined : machine?.get(lineKey(stats));
  const indent = start.length + text.search(/\S|$/) + 2;
  const below = machineCode ? wrapIndented(machineText(machineCode), indent, columns) : '';
  const isBeside = code.length <= codeWidth && start.length + width + codeWidth + 2 <= columns;
  if (isBeside) return `${start}${text.padEnd(width)}  ${code}`.trimEnd() + below;
  return start + text + wrapIndented(code, indent, columns) + below;
}

/** Number of context lines around each hot line. */
const context = 3;

/** A table of a file's hot lines, with context if the source text is available. */
export function sourceTable(
  { source, text }: { readonly source: string; readonly text: readonly string[] },
  report: KernelReport,
): string {
  const lines = sourceLines(report.profile.sites);
  const hot = [...lines.values()]
    .filter((each) => each.source === source && each.share >= shownShare)
    .map(({ line }) => line)
    .toSorted((a, b) => a - b);
  const [first, last] = [hot[0], hot.at(-1)];
  if (first === undefined || last === undefined) return '';
  const isNear = (line: number) => hot.some((each) => Math.abs(each - line) <= context);
  const between = Array.from({ length: last - first + 1 }, (_, i) => first + i).filter(isNear);
  const rows = (text.some((row) => row !== '') ? between : hot).map((line): Row => {
    return { line, text: text[line - 1] ?? '', stats: lines.get(lineKey({ source, line })) };
  });
  const indents = rows.flatMap((row) => (row.text.trim() === '' ? [] : [row.text.search(/\S/)]));
  const shortened = rows.map((row) => ({ ...row, text: row.text.slice(minBy(indents)) }));
  const width = maxBy(shortened, (row) => row.text.length);
  const body = shortened.map((row, i) => {
    const isFar = i > 0 && row.line > shortened[i - 1]!.line + 1;
    return (isFar ? '      …\n' : '') + rowText(row, width, report);
  });
  return `\n${basename(source)}\n${body.join('\n')}\n`;
}
