// Test program: means of groups of rows, in a table of which a host has its share and a few rows of others.
import { defineSamples } from '../../src/models/custom/define.ts';

const groups = 500;
const findGroup = (y: number) => Math.floor(1000 * Math.abs(y)) % groups;

export const program = defineSamples({
  name: 'far-rows',
  labels: 'number',
  maxIter: 6,
  tables: () => [{ name: 'means', rows: groups, columns: 2, access: 'rows', cacheRows: 64 }],
  reads: (ctx) => ({ means: Array.from(ctx.rows(), ({ y }) => findGroup(y)) }),
  push(ctx) {
    const means = ctx.table('means');
    let loss = 0;
    for (const { y } of ctx.rows()) {
      const error = y - means.get(findGroup(y))[0]!;
      means.inc(findGroup(y), [0.3 * error, 1]);
      loss += error * error;
    }
    ctx.sum({ loss, rows: ctx.rows().count });
  },
});
