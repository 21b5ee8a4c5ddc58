import { defineSamples } from 'perpetuum';

export const program = defineSamples({
  labels: 'number',
  options: { rate: { default: 0.2, help: 'length of a step' } },
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  push(ctx) {
    const w = ctx.table('w').get(0);
    const step = new Float32Array(w.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const error = row.y - row.dot(w);
      row.addTo(step, (ctx.options.rate * error) / ctx.data.rows);
      loss += error * error;
    }
    ctx.table('w').inc(0, step);
    ctx.sum({ loss, rows: ctx.rows().count });
  },
  predict: ({ w }, row) => row.dot(w[0]),
});
