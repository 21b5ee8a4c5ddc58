// Test program: a linear classifier whose worker 1 is slow.
import { defineSamples } from '../../src/models/custom/define.ts';

const asleep = new Int32Array(new SharedArrayBuffer(4));

export const program = defineSamples({
  name: 'straggling',
  options: { sleep: { default: 20, help: 'ms that worker 1 sleeps in every push' } },
  maxIter: 40,
  batch: 60,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  push(ctx) {
    if (ctx.worker === 1) Atomics.wait(asleep, 0, 0, ctx.options.sleep);
    const weights = ctx.table('w').get(0);
    const change = new Float32Array(weights.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const y = row.y === 1 ? 1 : -1;
      const slack = Math.max(0, 1 - y * row.dot(weights));
      if (slack > 0) row.addTo(change, (0.02 * y) / ctx.data.rows);
      loss += slack / ctx.data.rows;
    }
    ctx.table('w').inc(0, change);
    ctx.sum({ loss });
  },
});
