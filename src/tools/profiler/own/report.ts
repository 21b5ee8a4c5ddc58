// Prints the profile of a user's kernel as text or JSON: its times, each source line with its share of the time and
// its WebAssembly, and hints.
import { columnsText, digits, limitText, ratesText, sizeText } from '../figures.ts';
import { loadWarning } from '../load.ts';
import { inSecondCache } from '../sizes.ts';
import type { Outside } from '../../../engine/wasm/facts.ts';
import { isSlow } from '../../../engine/wasm/opcodes.ts';
import { hintsFor, type Hint, type HotLoop } from './hints.ts';
import { numbersOf } from './inputs.ts';
import type { OwnProfile, OwnSize, SiteFacts } from './measure.ts';
import type { OwnKernel } from './notes.ts';
import { lineKey, sourceLines, sourceTable } from './source-table.ts';
import type { Shown } from './shown.ts';

/** Innermost loops with their measurements. */
function hotLoops({ sites, accesses, chains, rounds }: OwnProfile): HotLoop[] {
  const loops = [...chains].filter(([loop]) => rounds.has(loop));
  return loops.map(([loop, { carried }]): HotLoop => {
    const own = sites.filter((site) => site.loop === loop);
    const numbers = new Set(sites.flatMap((site, i) => (site.loop === loop ? [i] : [])));
    const lines = own.toSorted((a, b) => b.share - a.share);
    const slow = own.flatMap(({ line, share, names }) => {
      const name = names.find((each) => isSlow(each));
      return name === undefined ? [] : [{ line, share, name }];
    });
    return {
      line: lines[0]?.line ?? 0,
      carried,
      slow,
      share: own.reduce((sum, { share }) => sum + share, 0),
      names: own.flatMap(({ names }) => names),
      accesses: accesses.filter(({ site }) => numbers.has(site)),
    };
  });
}

/** Hints for a kernel, from the measurements of its loops. Hints on the hottest lines come first. */
function hintsOf({ profile }: Shown): readonly Hint[] {
  const { limit } = inSecondCache(profile.sizes);
  const hints = hintsFor({ loops: hotLoops(profile), limit });
  const lines = [...sourceLines(profile.sites).values()];
  const shareOf = (hint: Hint) => lines.find(({ line }) => line === hint.line)?.share ?? 0;
  return hints.toSorted((a, b) => shareOf(b) - shareOf(a));
}

function sizeRow({ bytes, size, ns, referenceNs, work, limit, cause }: OwnSize): readonly string[] {
  return [
    sizeText(bytes),
    size === undefined ? '1' : String(size),
    digits(ns / (size ?? 1)),
    referenceNs === undefined ? '' : `× ${(referenceNs / ns).toFixed(1)}`,
    ...ratesText(work, ns),
    limitText(limit),
    limitText(cause),
  ];
}

function timesTable({ kernel, profile, reference }: Shown): string {
  const size = kernel.args.find(({ kind }) => kind === 'size')?.name ?? 'calls';
  const head = [
    'data',
    size,
    'ns each',
    reference ?? '',
    'GB/s',
    'GFLOP/s',
    'of the limit',
    'in the core',
  ];
  const rows = [head, ...profile.sizes.map(sizeRow)];
  const shown = head.flatMap((_, i) => (rows.slice(1).some((row) => row[i] !== '') ? [i] : []));
  return columnsText(
    rows.map((row) => shown.map((i) => row[i]!)),
    2,
  );
}

function comparisonText({ profile: { comparison }, kernel, reference }: Shown): string {
  if (comparison === undefined) return '';
  if (comparison.same) return `Same results as ${reference}.\n`;
  const { what, got, want } = comparison;
  return `WRONG: ${what} is ${got} in ${kernel.name}; expected ${want} (${reference}).\n`;
}

function outsideText(outside: Outside | undefined, sites: readonly SiteFacts[]): string {
  if (outside === undefined) return '';
  const { region, by, writes, site, isBefore } = outside;
  const does = writes ? 'writes' : 'reads';
  const size = `which has ${region.bytes} bytes`;
  const where = `${by} bytes ${isBefore ? 'before' : 'behind'} ${region.name}, ${size}`;
  const next = `  if that is too few, say how long it is: --set ${region.name}=f32[…]`;
  return `WRONG: line ${sites[site]!.line} ${does} ${where}.\n${next}\n`;
}

const estimatesText =
  'Shares of lines are ranges where the processor works on several lines of a loop at once.\n';

const noLinesText = '\nThe module has no line information: compile it with -g.\n';
const noMachineText = 'This Node.js does not print machine code.\n';

const hintText = ({ line, text }: Hint) => `  ${line > 0 ? `line ${line}: ` : ''}${text}\n`;

/** `hinge, columns 64`: the kernel's name and its scalar arguments. */
export function kernelTitle({ name, args }: OwnKernel): string {
  const numbers = numbersOf(args, 0);
  const given = args.flatMap((arg) =>
    arg.kind === 'number' ? [`${arg.name} ${numbers.get(arg.name)}`] : [],
  );
  return [name, ...given].join(', ');
}

/** The full text report for one kernel. */
export function ownText(shown: Shown): string {
  const { kernel, profile } = shown;
  const hints = hintsOf(shown);
  const warning = loadWarning(profile.others, 'measure again when the machine is idle');
  return [
    `\n${kernelTitle(kernel)}\n`,
    timesTable(shown),
    ...[...shown.sources].map(([source, text]) => sourceTable({ source, text }, shown)),
    shown.sources.size === 0 ? noLinesText : '',
    '\n',
    profile.sites.some(({ isEstimate }) => isEstimate) ? estimatesText : '',
    shown.machine === undefined ? noMachineText : '',
    outsideText(profile.outside, profile.sites),
    comparisonText(shown),
    hints.length > 0
      ? `What would make it faster:\n${hints.map(hintText).join('')}`
      : 'No hints.\n',
    warning === undefined ? '' : `${warning}\n`,
  ].join('');
}

/** The object that `--json` prints. Times are in nanoseconds per call; shares are between 0 and 1. */
export function ownEvent(shown: Shown): object {
  const { kernel, profile, reference } = shown;
  const { sizes, sites, outside, comparison, others } = profile;
  const lines = [...sourceLines(sites).values()]
    .filter(({ share, isEstimate }) => share > 0 || isEstimate)
    .map(({ source, line, share, between, isEstimate }) => {
      const machine = shown.machine?.get(lineKey({ source, line }));
      return { source, line, share, between, isEstimate, ...(machine && { machine }) };
    });
  const beside = outside && {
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
    hints: hintsOf(shown),
    ...(reference !== undefined && { reference, comparison }),
    ...(beside && { outside: beside }),
    others,
  };
}
