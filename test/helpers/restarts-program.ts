// A training for the simulation of restarts. Its cells lie with the hosts of the partitions, and its sum, which every
// pass draws from all of them, with the scheduler: a pass that is missing, or counted twice, changes the result.
import { walkPasses } from '../../src/engine/program/passes.ts';
import {
  defineProgram,
  type AnyProgram,
  type PushContext,
} from '../../src/engine/program/program.ts';
import { stepwise } from '../../src/engine/program/steps.ts';
import { onEveryPartition, type PartitionTask } from '../../src/models/core/parallel/phases.ts';

export const partitions = 6;

type Work = PartitionTask<{ readonly kind: 'pass' | 'gather'; readonly sum: number }>;
type State = { pass: number; sum: number };

const mix = (a: number, b: number): number => (Math.imul(a ^ b, 0x9e3779b1) >>> 0) % 1_000_003;

/** The result of the training on a host without faults. */
export function sumAfter(passes: number): number {
  const cells = new Array<number>(partitions).fill(1);
  let sum = 1;
  for (let pass = 0; pass < passes; pass++) {
    cells.forEach((cell, p) => (cells[p] = mix(cell + p, sum)));
    sum = cells.reduce(mix, sum);
  }
  return sum;
}

function push(ctx: PushContext<unknown, undefined>, { kind, sum, first, last }: Work): number[] {
  const cells = ctx.buffer('cells') / 4;
  const { i32 } = ctx.arena;
  if (kind === 'gather') {
    ctx.share('cells', first * 4, (last - first) * 4);
    return [];
  }
  return Array.from({ length: last - first }, (_, i) => {
    const p = first + i;
    return (i32[cells + p] = mix(i32[cells + p]! + p, sum));
  });
}

/** `gathers` false: a planted bug, states without the parts on other hosts. */
export function restartsProgram(passes: number, gathers = true): AnyProgram {
  return defineProgram<unknown, Work, undefined, unknown, number[]>({
    name: 'restarts',
    tables: () => [],
    buffers: () => [
      { name: 'cells', bytes: partitions * 4 },
      { name: 'result', bytes: 4 },
    ],
    deltaBytes: () => 0,
    scratchBytes: () => 0,
    start(ctx) {
      const cells = ctx.buffer('cells') / 4;
      ctx.arena.i32.fill(1, cells, cells + partitions);
      return undefined;
    },
    push,
    ...stepwise<unknown, Work, number[]>(function* (ctx) {
      const runOnPartitions = (kind: Work['kind'], sum: number) =>
        onEveryPartition<Pick<Work, 'kind' | 'sum'>, number[]>(ctx, { kind, sum });
      const { sum } = yield* walkPasses<unknown, Work, number[], State>(ctx, {
        // oxlint-disable-next-line require-yield -- no worker has to do with it
        *begin() {
          return { pass: 0, sum: 1 };
        },
        *pass(state) {
          const cells = yield* runOnPartitions('pass', state.sum);
          state.sum = cells.flat().reduce(mix, state.sum);
          state.pass += 1;
          ctx.report({ pass: state.pass });
          return state.pass === passes;
        },
        checkpoint: () => ({ cells: partitions * 4 }),
        ...(gathers && { gather: () => runOnPartitions('gather', 0) }),
      });
      ctx.arena.i32[ctx.buffer('result') / 4] = sum;
    }),
  });
}
