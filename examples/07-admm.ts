// The lasso by ADMM (Boyd et al. 2011, section 8.2): each partition of the rows has local weights x and dual
// variables u, and all converge to the consensus z.
//
//   min_w 1/(2n) ‖y − Xw‖² + λ‖w‖₁
//
//   x_p ← argmin_x ½ ‖y_p − X_p x‖² + ρ n_p/2 ‖x − z + u_p‖²     by sweeps over the coordinates
//   z   ← S( Σ_p n_p/n (x_p + u_p), λ/ρ )                        S: soft threshold
//   u_p ← u_p + x_p − z
//
// A module for the command line; prints an objective of about 0.262:
//
//     perpetuum train build/examples/07-admm.js examples/data/a9a.gz
import { defineSamples } from 'perpetuum';

const soft = (x: number, by: number) => Math.sign(x) * Math.max(0, Math.abs(x) - by);

function dot(a: Float64Array, b: Float64Array): number {
  let sum = 0;
  for (let j = 0; j < a.length; j++) sum += a[j]! * b[j]!;
  return sum;
}

export const program = defineSamples({
  name: 'admm',
  labels: 'number',
  maxIter: 60,
  options: {
    lambda: { default: 0.01, help: 'weight of the absolute weights' },
    rho: { default: 0.3, help: 'how much partitions hold on to each other' },
  },
  tables: ({ data }) => [{ name: 'mean', rows: 1, columns: data.columns, reducer: 'replace' }],
  local: ({ data: { columns } }) => ({
    gram: new Float64Array(columns ** 2), // XᵀX, Xᵀy and yᵀy of its rows
    xy: new Float64Array(columns),
    yy: new Float64Array(1),
    x: new Float64Array(columns),
    u: new Float64Array(columns),
  }),
  push(ctx, { clock }) {
    const { gram, xy, yy, x, u } = ctx.local;
    const { lambda, rho } = ctx.options;
    const gramOf = (j: number) => gram.subarray(j * x.length, (j + 1) * x.length);
    const { count } = ctx.rows();
    if (clock === 0) {
      for (const row of ctx.rows()) {
        row.x.forEach((value, j) => value !== 0 && row.addTo(gramOf(j), value));
        row.addTo(xy, row.y);
        yy[0]! += row.y ** 2;
      }
    }
    const z = Float64Array.from(ctx.table('mean').get(0), (mean) => soft(mean, lambda / rho));
    if (clock > 0) u.forEach((_, j) => (u[j]! += x[j]! - z[j]!));
    for (let sweep = 0; sweep < 10; sweep++) {
      for (let j = 0; j < x.length; j++) {
        const slope = xy[j]! - dot(gramOf(j), x) + rho * count * (z[j]! - u[j]! - x[j]!);
        x[j]! += slope / (gramOf(j)[j]! + rho * count);
      }
    }
    const part = x.map((value, j) => ((value + u[j]!) * count) / ctx.data.rows);
    ctx.table('mean').inc(0, part);
    const errors = yy[0]! + z.reduce((sum, w, j) => sum + w * (dot(gramOf(j), z) - 2 * xy[j]!), 0);
    const norm = z.reduce((sum, w) => sum + Math.abs(w), 0);
    ctx.sum({ loss: errors / 2 + lambda * norm * count, rows: count });
  },
  predict: ({ mean }, row, { lambda, rho }) =>
    row.dot(mean![0]!.map((value) => soft(value, lambda / rho))),
});
