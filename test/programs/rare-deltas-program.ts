// Test program: each worker adds 1 to a table in every seventh clock only.
import { defineProgram } from '../../src/engine/program/program.ts';

export const program = defineProgram<{ readonly clocks: number }, boolean, null>({
  name: 'rare-deltas',
  tables: () => [{ name: 'count', rows: 1, columns: 1, type: 'i32' }],
  start: () => null,
  schedule(ctx) {
    if (ctx.clock < ctx.options.clocks) return Array(ctx.workers).fill(ctx.clock % 7 === 0);
    ctx.report({ count: ctx.table('count').get(0)[0]! });
    return undefined;
  },
  push(ctx, adds) {
    if (adds) ctx.table('count').inc(0, [1]);
  },
});
