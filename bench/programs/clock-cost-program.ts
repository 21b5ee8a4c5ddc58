// A scheduled program whose clocks do nothing, or one all-reduce. It runs a series of clocks for each case, and reports
// what a clock costs the process of rank 0.
import { defineProgram } from '../../src/engine/program/program.ts';

export type ClockCase = {
  readonly clocks: number;
  /** Elements (f64) of the all-reduce; absent: an empty clock. */
  readonly length?: number;
  /** Workers that get work; default: all. */
  readonly active?: number;
};

/** `cases`: a list of ClockCase, as base64 of JSON. */
type Options = { readonly cases: string };
type Series = Generator<readonly number[], Record<string, number>>;

const parseCases = ({ cases }: Options) => JSON.parse(atob(cases)) as readonly ClockCase[];
const countBytes = (options: Options) =>
  8 * Math.max(...parseCases(options).map(({ length = 2 }) => length));

function readUsage() {
  const { userCPUTime, systemCPUTime, voluntaryContextSwitches } = process.resourceUsage();
  const wall = 1000 * performance.now();
  return { wall, cpu: userCPUTime + systemCPUTime, sleeps: voluntaryContextSwitches };
}

function* runCases(options: Options, workers: number): Series {
  const costs: Record<string, number> = {};
  for (const [index, { clocks, length = 0, active = workers }] of parseCases(options).entries()) {
    const works = new Array<number>(active).fill(length);
    // The first clock waits for threads to start. Compilation counts, as it does in a real run of this length.
    yield works;
    const before = readUsage();
    for (let clock = 0; clock < clocks; clock++) yield works;
    const after = readUsage();
    for (const name of ['wall', 'cpu', 'sleeps'] as const)
      costs[`${name}${index}`] = (after[name] - before[name]) / clocks;
  }
  return costs;
}

export const program = defineProgram<Options, number, number, Series, void>({
  name: 'barriers',
  tables: () => [],
  buffers: ({ options }) => [{ name: 'sum', bytes: countBytes(options) }],
  start: ({ arena, options }) => arena.allocate(countBytes(options)),
  startSchedule: ({ options, workers }) => runCases(options, workers),
  schedule(ctx) {
    const { done, value } = ctx.state.next();
    if (done !== true) return value;
    ctx.report({ objective: 0, ...value });
    return undefined;
  },
  push(ctx, length) {
    if (length === 0) return;
    const terms = [{ first: ctx.worker, last: ctx.worker + 1, at: ctx.state }];
    ctx.allReduce({ type: 'f64', length, terms, leaves: ctx.workers, into: ctx.buffer('sum') });
  },
});
