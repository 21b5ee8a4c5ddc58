// Uses the last records of a trace to find the line where a kernel failed, or the loop that it is stuck in.
import { SystemError } from '../../../base/errors.ts';
import type { Placed, Site, Step } from '../../../engine/wasm/sites.ts';
import type { Event } from '../../../engine/wasm/trace.ts';

type Trap = WebAssembly.RuntimeError | RangeError;

/** True for a WebAssembly trap or a stack overflow. */
export const isTrap = (thrown: unknown): thrown is Trap =>
  thrown instanceof WebAssembly.RuntimeError || thrown instanceof RangeError;

type Seen = {
  /** The last events of the call, the last one first. */
  readonly last: readonly Event[];
  readonly placed: Placed;
};

const siteOf = (event: Event): number =>
  event.kind === 'access' ? event.step.site : event.steps[0]!.site;

/** The innermost loop that contains all of the events. */
function commonLoop({ last, placed: { sites, around } }: Seen): number | undefined {
  const loopsOf = (loop: number | undefined): number[] =>
    loop === undefined ? [] : [loop, ...loopsOf(around.get(loop))];
  const seen = [...new Set(last.map(siteOf))].map((site) => new Set(loopsOf(sites[site]!.loop)));
  return loopsOf(sites[siteOf(last[0]!)]!.loop).find((loop) => seen.every((all) => all.has(loop)));
}

/** The first line of a loop. */
function headOf({ sites }: Placed, loop: number): Site {
  const own = sites.filter((site) => site.loop === loop && site.line > 0);
  return own.reduce((first, site) => (site.line < first.line ? site : first), own[0]!);
}

/** Instructions that can trap, apart from loads and stores. */
const failing = /^(unreachable|memory\.(copy|fill))$|\.(div|rem)_|\.trunc_f/;

/** The only instructions that occur in an abort function, such as Rust's panic handler. */
const stopping = /^(unreachable|end|call|local\.get|\w+\.const)$/;

/** If the kernel trapped in an abort function, the site that called it; otherwise undefined. */
function callerOf({ last, placed: { sites, steps } }: Seen): Site | undefined {
  const own = new Set<Step>();
  for (const body of steps.values()) {
    const names = body.map(({ instruction }) => instruction.opcode.name);
    const onlyStops = names.includes('unreachable') && names.every((name) => stopping.test(name));
    if (onlyStops) body.forEach((step) => own.add(step));
  }
  const stretches = last.flatMap((event) => (event.kind === 'stretch' ? [event.steps] : []));
  const stop = stretches[0]?.[0];
  if (stop === undefined || !own.has(stop)) return undefined;
  const caller = stretches.find(([first]) => !own.has(first!));
  const call = caller?.find(({ instruction }) => instruction.opcode.name === 'call');
  return call && sites[call.site];
}

/** The site of the trap: the call's last memory access, or a later instruction that can trap. */
function stopOf({ last, placed: { sites } }: Seen, isAccess: boolean): Site {
  const access = last[0]!;
  if (isAccess && access.kind === 'access') return sites[access.step.site]!;
  const stretch = last.find((event) => event.kind === 'stretch');
  const step = stretch?.steps.find(({ instruction }) => failing.test(instruction.opcode.name));
  return sites[step?.site ?? siteOf(access)]!;
}

const placeOf = ({ line, source }: Site) => `line ${line} of ${source}`;

/** The error for a call that has ended with `thrown`. */
export function kernelFault(kernel: string, thrown: unknown, seen: Seen): unknown {
  if (!isTrap(thrown) || seen.last.length === 0) return thrown;
  const error = (text: string) => new SystemError('ERR_PROGRAM', text, { cause: thrown });
  const { message } = thrown;
  if (thrown instanceof RangeError) {
    return error(`${kernel} calls itself without end in ${placeOf(stopOf(seen, false))}`);
  }
  const isAccess = message.includes('out of bounds');
  const caller = callerOf(seen);
  if (caller) return error(`${kernel} stops in ${placeOf(caller)}: a check there has failed`);
  const stop = stopOf(seen, isAccess);
  if (isAccess) {
    const [last] = seen.last;
    const does = last!.kind === 'access' && last!.writes ? 'writes' : 'reads';
    return error(`${kernel} ${does} outside of the memory in ${placeOf(stop)}`);
  }
  const isUnreachable = stop.code.some(({ opcode }) => opcode.name === 'unreachable');
  const loop = commonLoop(seen);
  if (message.includes('unreachable') && !isUnreachable && loop !== undefined) {
    const next = 'if the loop is only slow, profile it on less data: --set ARGUMENT=VALUE';
    const where = placeOf(headOf(seen.placed, loop));
    return error(`${kernel} does not come to an end: it stays in the loop in ${where}\n${next}`);
  }
  return error(`${kernel} stops in ${placeOf(stop)}: ${message}`);
}
