// The lasso by scheduled coordinate descent (Xing et al. 2015). Perpetuum picks the variables, keeps correlated ones
// apart, and maintains the residuals r = y − Xw − b.
//
//   min_w,b 1/(2n) ‖r‖² + α‖w‖₁        w_j ← S(x_j·r + ‖x_j‖² w_j, α n) / ‖x_j‖²
//
// A module for the command line; prints an objective of about 1486000:
//
//     perpetuum train build/examples/13-lasso.js examples/data/diamonds.csv
import { defineCoordinates } from 'perpetuum';

export const program = defineCoordinates({
  labels: 'number',
  intercept: true,
  options: { alpha: { default: 50, minimum: 0, help: 'L1 penalty' } },
  push: ({ x, residuals }) => x.dot(residuals),
  update({ total, value, squaredNorm, isIntercept, options, data }) {
    const z = total + squaredNorm * value;
    const threshold = isIntercept ? 0 : options.alpha * data.rows;
    return (Math.sign(z) * Math.max(0, Math.abs(z) - threshold)) / squaredNorm;
  },
  loss: ({ score, y }) => (y - score) ** 2 / 2,
  penalty: ({ value, options }) => options.alpha * Math.abs(value),
  predict: ({ weights, intercept }, row) => row.dot(weights[0]) + intercept[0][0],
});
