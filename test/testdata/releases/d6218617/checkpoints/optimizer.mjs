import { defineSamples } from 'perpetuum';

export const program = defineSamples({
  labels: 'number',
  batch: 20,
  tables: ({ data }) => [
    {
      name: 'w',
      rows: 1,
      columns: data.columns,
      access: 'rows',
      optimizer: { kind: 'adagrad', learningRate: 0.05 },
      initial: { uniform: 0.1 },
    },
  ],
  reads: () => ({ w: [0] }),
  push(ctx) {
    const w = ctx.table('w').get(0);
    const gradient = new Float32Array(w.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const error = row.dot(w) - row.y;
      row.addTo(gradient, error);
      loss += error * error;
    }
    ctx.table('w').inc(0, gradient);
    ctx.sum({ loss, rows: ctx.rows().count });
  },
  predict: ({ w }, row) => row.dot(w[0]),
});
