// Uses the last records of a trace to find the line where a kernel failed, or the loop that it is stuck in.
import { isErrorType } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import type { SiteMap, Site, Step } from '../../../engine/wasm/sites.ts';
import type { Event } from '../../../engine/wasm/trace.ts';
import type { CustomKernel } from './annotations.ts';
import { captureCommand } from './capture-file.ts';

type Trap = WebAssembly.RuntimeError | RangeError;

/** True for a WebAssembly trap or a stack overflow. */
export const isTrap = (thrown: unknown): thrown is Trap =>
  isErrorType(thrown, WebAssembly.RuntimeError) || isErrorType(thrown, RangeError);

type TraceTail = {
  /** The last events of the call, the last one first. */
  readonly lastEvents: readonly Event[];
  readonly siteMap: SiteMap;
};

const eventSite = (event: Event): number =>
  event.kind === 'access' ? event.step.site : event.steps[0]!.site;

/** The innermost loop that contains all of the events. */
function commonLoop({
  lastEvents,
  siteMap: { sites, parentLoops },
}: TraceTail): number | undefined {
  const enclosingLoops = (loop: number | undefined): number[] =>
    loop === undefined ? [] : [loop, ...enclosingLoops(parentLoops.get(loop))];
  const loopSets = [...new Set(lastEvents.map(eventSite))].map(
    (site) => new Set(enclosingLoops(sites[site]!.loop)),
  );
  return enclosingLoops(sites[eventSite(lastEvents[0]!)]!.loop).find((loop) =>
    loopSets.every((all) => all.has(loop)),
  );
}

/** The first line of a loop. */
function findLoopHead({ sites }: SiteMap, loop: number): Site {
  const loopSites = sites.filter((site) => site.loop === loop && site.line > 0);
  return loopSites.reduce((first, site) => (site.line < first.line ? site : first), loopSites[0]!);
}

/** Instructions that can trap, apart from loads and stores. */
const trappingPattern = /^(unreachable|memory\.(copy|fill))$|\.(div|rem)_|\.trunc_f/;

/** The only instructions that occur in an abort function, such as Rust's panic handler. */
const abortPattern = /^(unreachable|end|call|local\.get|\w+\.const)$/;

/** If the kernel trapped in an abort function, the site that called it; otherwise undefined. */
function findAbortCaller({ lastEvents, siteMap: { sites, steps } }: TraceTail): Site | undefined {
  const abortSteps = new Set<Step>();
  for (const body of steps.values()) {
    const names = body.map(({ instruction }) => instruction.opcode.name);
    const onlyStops =
      names.includes('unreachable') && names.every((name) => abortPattern.test(name));
    if (onlyStops) body.forEach((step) => abortSteps.add(step));
  }
  const stretches = lastEvents.flatMap((event) => (event.kind === 'stretch' ? [event.steps] : []));
  const stop = stretches[0]?.[0];
  if (stop === undefined || !abortSteps.has(stop)) return undefined;
  const caller = stretches.find(([first]) => !abortSteps.has(first!));
  const call = caller?.find(({ instruction }) => instruction.opcode.name === 'call');
  return call && sites[call.site];
}

/** The site of the trap: the call's last memory access, or a later instruction that can trap. */
function findTrapSite({ lastEvents, siteMap: { sites } }: TraceTail, isAccess: boolean): Site {
  const access = lastEvents[0]!;
  if (isAccess && access.kind === 'access') return sites[access.step.site]!;
  const stretch = lastEvents.find((event) => event.kind === 'stretch');
  const step = stretch?.steps.find(({ instruction }) =>
    trappingPattern.test(instruction.opcode.name),
  );
  return sites[step?.site ?? eventSite(access)]!;
}

const formatLocation = ({ line, source }: Site) => `line ${line} of ${source}`;

/** Says where the input of a failed call came from: the fault may lie there, and not in the kernel. */
export const describeInput = ({ replay }: CustomKernel): string =>
  replay
    ? `the input was captured in a run; if the kernel now needs other data, capture it again: ${captureCommand}`
    : 'the input was generated from the names of the arguments, and may be invalid for this kernel\n' +
      `capture real input with ${captureCommand}, and run the command that it prints\n` +
      'or describe the arguments with @profile or --set; a list of addresses needs a capture';

/** The error for a call that has ended with `thrown`. */
export function kernelFault(source: CustomKernel, thrown: unknown, tail: TraceTail): unknown {
  if (!isTrap(thrown) || tail.lastEvents.length === 0) return thrown;
  const kernel = source.name;
  const error = (text: string) =>
    new SystemError('ERR_PROGRAM', `${text}\n${describeInput(source)}`, { cause: thrown });
  const { message } = thrown;
  if (isErrorType(thrown, RangeError)) {
    return error(`${kernel} recurses infinitely in ${formatLocation(findTrapSite(tail, false))}`);
  }
  const isAccess = message.includes('out of bounds');
  const caller = findAbortCaller(tail);
  if (caller)
    return error(`${kernel} trapped in ${formatLocation(caller)}: a runtime check failed`);
  const stop = findTrapSite(tail, isAccess);
  if (isAccess) {
    const [last] = tail.lastEvents;
    const does = last!.kind === 'access' && last!.writes ? 'writes' : 'reads';
    return error(`${kernel} ${does} outside linear memory in ${formatLocation(stop)}`);
  }
  const isUnreachable = stop.code.some(({ opcode }) => opcode.name === 'unreachable');
  const loop = commonLoop(tail);
  if (message.includes('unreachable') && !isUnreachable && loop !== undefined) {
    const next = source.replay
      ? ''
      : '\nif the loop is only slow, profile it on less data: --set ARGUMENT=VALUE';
    const where = formatLocation(findLoopHead(tail.siteMap, loop));
    return error(`${kernel} does not terminate: it is stuck in the loop in ${where}${next}`);
  }
  return error(`${kernel} trapped in ${formatLocation(stop)}: ${message}`);
}
