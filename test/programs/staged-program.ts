// Test program: in each stage a worker checks that all workers of its host have finished the previous one, and that the
// table has not changed since the first. Some workers are slower than others.
import { defineProgram, type PartitionWork } from '../../src/engine/program/program.ts';

const markWords = 16;

type Options = { readonly clocks: number; readonly stages: number };

export const program = defineProgram<Options, PartitionWork, { seen: number }>({
  name: 'staged',
  tables: () => [{ name: 'stages', rows: 1, columns: 1, type: 'i32' }],
  buffers: ({ workers }) => [{ name: 'marks', bytes: workers * markWords * 4 }],
  clocks: ({ options }) => options.clocks,
  stages: (_, { options }) => options.stages,
  start: () => ({ seen: 0 }),
  push(ctx, { clock, stage = 0 }) {
    const { arena, options, state, worker } = ctx;
    const until = performance.now() + worker * 0.2;
    const [marks, position] = [ctx.buffer('marks') / 4, clock * options.stages + stage];
    const { first, last } = ctx.hosts.find((host) => worker < host.last)!;
    for (let other = first; stage > 0 && other < last; other++) {
      const mark = arena.i32[marks + other * markWords]!;
      if (mark < position) throw new Error(`stage ${position} found mark ${mark} of ${other}`);
    }
    const table = ctx.table('stages');
    if (stage === 0) state.seen = table.get(0)[0]!;
    if (table.get(0)[0] !== state.seen) throw new Error(`the table changed at stage ${position}`);
    table.inc(0, [1]);
    while (performance.now() < until);
    arena.i32[marks + worker * markWords] = position + 1;
  },
});
