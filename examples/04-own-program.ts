// A custom algorithm with a custom kernel (svm.kernel.ts): a linear SVM on the parameter
// server.
//
//   min_w λ/2 ‖w‖² + (1/n) Σ max(0, 1 − y_i w·x_i)   step 1/(λ(t + t0)), Shalev-Shwartz et al. 2007
//
// A module for the command line; prints the last pass's hinge loss, an objective of about 0.36:
//
//     perpetuum train build/examples/04-own-program.js examples/data/a9a.gz --lambda 1e-3
import { defineSamples } from 'perpetuum';

// The package has this kernel compiled. For your own, give a relative path such as './svm.kernel.wasm'.
const root = import.meta.resolve('perpetuum/package.json');
export const kernels = new URL('build/wasm/svm.kernel.wasm', root).href;

export const program = defineSamples({
  name: 'svm',
  options: { lambda: { default: 1e-3, help: 'weight of the penalty' } },
  maxIter: 4,
  batch: 200,
  shuffle: true,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  start({ data }) {
    if (data.storage !== 'csr') throw new Error('the kernel is for sparse data');
  },
  push(ctx, { clock }) {
    const { lambda } = ctx.options;
    const weights = ctx.table('w');
    const delta = weights.incRange(0, 1);
    const { count, blocks } = ctx.rows();
    let loss = 0;
    // g += y·x for rows that violate the margin
    for (const { rows, rowStart, index, value, target } of blocks) {
      loss += ctx.userKernels['hinge']!(rows, rowStart, index, value, target, weights.at, delta);
    }
    // w ← w + η ( g / batch − λ w ) / partitions
    const eta = 1 / (lambda * (clock + 1000)) / ctx.partitions;
    ctx.kernels.f32_scale(weights.columns, eta / Math.max(1, count), delta);
    ctx.kernels.f32_axpy(weights.columns, -eta * lambda, weights.at, delta);
    ctx.sum({ loss, rows: count });
  },
  predict: ({ w = [] }, row) => (row.dot(w[0]!) > 0 ? 1 : 0),
});
