// A linear SVM: minimizes the mean hinge loss, max(0, 1 − y · w·x), by subgradient
// descent.
import { defineSamples } from 'perpetuum';

export const program = defineSamples({
  name: 'my-program',
  options: { rate: { default: 2, help: 'learning rate' } }, // --rate 1
  maxIter: 200, // maximum number of epochs; override with --max-iter 50
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],

  // Runs in every pass for every partition of the data, on all threads and hosts.
  push(ctx) {
    const weights = ctx.table('w').get(0); // a snapshot from the start of the pass
    const change = new Float32Array(weights.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const y = row.y === 1 ? 1 : -1; // row.y is the class index
      const slack = Math.max(0, 1 - y * row.dot(weights));
      if (slack > 0) row.addTo(change, (ctx.options.rate * y) / ctx.data.rows);
      loss += slack;
    }
    ctx.table('w').inc(0, change); // applied when the pass ends
    ctx.sum({ loss, rows: ctx.rows().count });
  },

  stop: (now, before) => before.loss - now.loss < 0.01 * now.loss,
  predict: ({ w }, row) => (row.dot(w[0]) > 0 ? 1 : 0),
});
