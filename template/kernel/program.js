// A linear SVM: minimizes the mean hinge loss, max(0, 1 − y · w·x), by subgradient
// descent. The loops over rows are in program.kernel.ts.
import { defineSamples } from 'perpetuum';

export const kernels = './program.kernel.wasm';

export const program = defineSamples({
  name: 'my-program',
  options: { rate: { default: 2, help: 'learning rate' } }, // --rate 1
  maxIter: 200, // maximum number of epochs; override with --max-iter 50
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  start({ data }) {
    if (data.storage !== 'f32') throw new Error(`the kernel reads f32 rows, not ${data.storage}`);
  },

  // Runs in every pass for every partition of the data, on all threads and hosts.
  push(ctx) {
    const { columns, stride } = ctx.data;
    const weights = ctx.table('w'); // row r is at byte offset weights.at + r * weights.rowBytes
    const change = weights.incRange(0, 1); // a zeroed buffer for the update of row 0
    const { blocks, count } = ctx.rows();
    let loss = 0;
    for (const { rows, x, target } of blocks) {
      loss += ctx.userKernels.hinge(rows, columns, stride, x, target, weights.at, change);
    }
    ctx.kernels.f32_scale(columns, ctx.options.rate / ctx.data.rows, change);
    ctx.sum({ loss, rows: count });
  },

  stop: (now, before) => before.loss - now.loss < 0.01 * now.loss,
  predict: ({ w }, row) => (row.dot(w[0]) > 0 ? 1 : 0),
});
