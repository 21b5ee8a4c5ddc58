// Test program: least squares by gradient steps, until a pass gains little.
import { defineSamples } from '../../src/models/custom/define.ts';

export const program = defineSamples({
  name: 'settling',
  labels: 'number',
  batch: 2,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  push(ctx) {
    const weights = ctx.table('w').get(0);
    const change = new Float32Array(weights.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const error = row.y - row.dot(weights);
      row.addTo(change, (0.3 * error) / ctx.data.rows);
      loss += error * error;
    }
    ctx.table('w').inc(0, change);
    ctx.sum({ loss, rows: ctx.rows().count });
  },
  stop: (now, before) => before['loss']! - now['loss']! < 0.02 * before['loss']!,
});
