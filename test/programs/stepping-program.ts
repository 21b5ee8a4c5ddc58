// Test program: workers of a host mark finished clocks in a buffer, some more slowly than others, and find the
// marks of all others from the clock before.
import { defineProgram, type PartitionWork } from '../../src/engine/program/program.ts';

const markWords = 16;

export const program = defineProgram<{ readonly clocks: number }, PartitionWork, null>({
  name: 'stepping',
  tables: () => [{ name: 'pushes', rows: 1, columns: 1, type: 'i32' }],
  buffers: ({ partitions }) => [{ name: 'marks', bytes: partitions * markWords * 4 }],
  clocks: ({ options }) => options.clocks,
  hostLockstep: () => true,
  start({ arena, buffer, worker }) {
    arena.i32[buffer('marks') / 4 + worker * markWords] = 0;
    return null;
  },
  push(ctx, { partition, clock }) {
    const until = performance.now() + partition * 0.3;
    const marks = ctx.buffer('marks') / 4;
    for (let other = 0; clock > 0 && other < ctx.partitions; other++) {
      const mark = ctx.arena.i32[marks + other * markWords] ?? 0;
      if (mark < clock) throw new Error(`clock ${clock} found mark ${mark} of worker ${other}`);
    }
    ctx.table('pushes').inc(0, [1]);
    while (performance.now() < until);
    ctx.arena.i32[marks + partition * markWords] = clock + 1;
  },
});
