// Prints a profile as text: where the time went, and the kernels compared with the limits of the machine. Pure.
import { maxBy } from '../../base/lists.ts';
import { formatBytes, formatSeconds, formatTable } from '../../base/format.ts';
import { formatCount } from '../../models/metrics/format.ts';
import type { KernelRow } from './kernel-rows.ts';
import { roleNames } from './tracks.ts';
import type { Limit } from './roofline.ts';
import type { TimeColumn } from './times.ts';

export type Profile = {
  /** Time since the first thread began. */
  readonly seconds: number;
  readonly hosts: number;
  readonly times: readonly TimeColumn[];
  readonly kernels: readonly KernelRow[];
  /** The captured calls of custom kernels, and the command that replays them. */
  readonly capture?: { readonly file: string; readonly command: string };
};

/** Kernels and causes with a smaller share of the time are left out or combined. */
const minShare = 0.005;
/** Number of kernels that are always listed, even with a small share. */
const minKernels = 3;
const none = '–';

/** Below this share of its nearest limit, a kernel is bound by something else, such as dependency chains. */
const nearShare = 0.01;

const percent = (share: number) => `${(100 * share).toFixed(1)}%`;
const rate = (value: number) => (value === 0 ? none : value.toFixed(value < 10 ? 2 : 1));

function columnName({ role, threads }: TimeColumn): string {
  return threads === 1 ? roleNames[role][0] : `${threads} ${roleNames[role][1]}`;
}

/** Row names of the table, sorted by the time that workers spend on each, descending. */
function timeNames(columns: readonly TimeColumn[]): readonly string[] {
  const all = new Set(columns.flatMap(({ rows }) => rows.map(({ name }) => name)));
  const sizes = (name: string) => columns.map((column) => timeShare(column, name));
  const bySize = (a: string, b: string) => {
    const [first, second] = [sizes(a), sizes(b)];
    return second[0]! - first[0]! || maxBy(second) - maxBy(first);
  };
  return [...all].filter((name) => maxBy(sizes(name)) >= minShare).sort(bySize);
}

function timeShare({ ms, rows }: TimeColumn, name: string): number {
  return (rows.find((row) => row.name === name)?.ms ?? 0) / ms;
}

export const timeHeads = ({ times }: Profile) => ['time per thread', ...times.map(columnName)];

export function timeCells({ times }: Profile): readonly (readonly string[])[] {
  return timeNames(times).map((name) => [
    name,
    ...times.map((column) => {
      const share = timeShare(column, name);
      return share < 0.0005 ? '' : percent(share);
    }),
  ]);
}

/** A kernel is reported as above a limit only beyond this share. The margin allows for measurement noise. */
const aboveShare = 1.2;

/**
 * Formats a kernel's share of its limit. The share may exceed 100 %, because the cost estimate assumes that all bytes
 * come from main memory, and that matrix products skip no zeros.
 */
function limitText({ share, by }: Limit): string {
  if (share < nearShare) return 'under 1%';
  if (share <= aboveShare) return `${Math.round(100 * share)}% ${by}`;
  return by === 'arithmetic' ? 'over 100%: skips zeros' : 'over 100%: in caches';
}

const cells = ({ name, isCustom, calls, seconds, share, cost }: KernelRow): readonly string[] => [
  isCustom ? `${name} (custom)` : name,
  formatCount(calls),
  seconds.toFixed(2),
  percent(share),
  ...(cost === undefined
    ? [none, none, none, none, none]
    : [
        formatBytes(cost.bytes),
        formatCount(Math.round(cost.operations / 1e6)),
        rate(cost.gigabytesPerSecond),
        rate(cost.gigaoperationsPerSecond),
        limitText(cost.limit),
      ]),
];

export const kernelHeads: readonly string[] = [
  'kernel',
  'calls',
  'seconds',
  'share',
  'moved',
  'Mflop',
  'GB/s',
  'Gflop/s',
  '% of roofline',
];

export function kernelCells({ kernels }: Profile): readonly (readonly string[])[] {
  // A program's own kernels are always listed, since their author looks for them.
  const isShown = ({ share, isCustom }: KernelRow, i: number) =>
    i < minKernels || share >= minShare || isCustom;
  const shown = kernels.filter(isShown);
  const others = kernels.filter((row, i) => !isShown(row, i));
  const seconds = others.reduce((sum, row) => sum + row.seconds, 0);
  const share = others.reduce((sum, row) => sum + row.share, 0);
  const rest = [`${others.length} others`, '', seconds.toFixed(2), percent(share)];
  return [...shown.map(cells), ...(others.length > 0 ? [rest] : [])];
}

export function profileText(profile: Profile): string {
  const { seconds, hosts } = profile;
  const where = hosts > 1 ? ` on ${hosts} hosts` : '';
  const head = `profile of ${formatSeconds(seconds)}${where}\n\n`;
  const times = formatTable([timeHeads(profile), ...timeCells(profile)]);
  return `${head}${times}\n${formatTable([kernelHeads, ...kernelCells(profile)])}`;
}
