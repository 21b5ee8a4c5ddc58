// Test program: in each clock, some workers add to a prefix of the summed buffer, and `pull` checks the sums.
import { defineProgram, type Context } from '../../src/engine/program/program.ts';

export type SummedOptions = {
  readonly length: number;
  readonly clocks: number;
  /** Length of each worker's partial result. */
  readonly partialLength?: number;
  readonly pipeline?: number;
};

const viewSums = ({ arena, buffer, options }: Context<SummedOptions>) =>
  arena.i32.subarray(buffer('sums') / 4, buffer('sums') / 4 + options.length);

/** Terms have both signs, overflow, and end early. In every third clock all are 0. */
const computeTerm = (worker: number, clock: number, i: number, length: number) =>
  clock % 3 === 2 || i > length / (1 + (worker % 3)) ? 0 : Math.imul(worker - clock, 2 ** 29 + i);

const formatPartial = (worker: number, { partialLength = 1 }: SummedOptions) =>
  `${worker}`.padEnd(partialLength);

export const program = defineProgram<SummedOptions, null, null, Int32Array, string>({
  name: 'summed',
  tables: () => [],
  buffers: ({ options }) => [{ name: 'sums', bytes: 4 * options.length }],
  summedBuffer: 'sums',
  pipeline: ({ options }) => options.pipeline ?? 0,
  start: () => null,
  startSchedule: ({ options }) => new Int32Array(options.length),
  schedule({ clock, workers, options }) {
    const active = clock % 2 === 0 ? workers : Math.ceil(workers / 2);
    return clock < options.clocks ? Array.from({ length: active }, () => null) : undefined;
  },
  push(ctx) {
    const sums = viewSums(ctx);
    for (const i of sums.keys())
      Atomics.add(sums, i, computeTerm(ctx.worker, ctx.clock, i, sums.length));
    return formatPartial(ctx.worker, ctx.options);
  },
  pull(ctx, partials) {
    const [sums, expected] = [viewSums(ctx), ctx.state];
    for (const [worker, partial] of partials.entries()) {
      if (partial !== formatPartial(worker, ctx.options)) throw new Error(`partial ${worker}`);
      for (const i of sums.keys()) expected[i]! += computeTerm(worker, ctx.clock, i, sums.length);
    }
    const wrong = sums.findIndex((sum, i) => sum !== expected[i]);
    if (wrong >= 0) throw new Error(`sum ${wrong} at clock ${ctx.clock}`);
    if (ctx.clock % 4 === 0) for (const array of [sums, expected]) array.fill(0);
  },
});
