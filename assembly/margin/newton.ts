// Newton's method for margin models with a squared loss. For data with few columns, its steps need only the Gram
// matrix, and do not depend on the scale of the columns. ascent.ts defines the loss.
//
//   gradient   l2 w − Σ βx      β = 2c (|y − z| − ε) with the sign of y − z, over the rows with a positive loss
//   Hessian    l2 I + Σ 2c xxᵀ  over the same rows; one step reaches the optimum if this set does not change.
//              With many columns, only Hessian-vector products are computed: logistic/rows.ts
//
// `z` holds two f64 per row, with a stride of 24 bytes: the score z, and q, its change by a full step.
import { addOuter } from '../linalg/gram';
import { openRow, rowColumns, rowValues } from '../data';
import { computeExcess, loadLabel } from './ascent';
import { addTo, unpackPairs, computeScore } from './interior';

/** q ← x·w + w_d. If `first` is set, also z ← 0, so that the starting point counts as a step from 0. */
export function newton_score(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, first: i32, w: usize, z: usize, work: usize,
): void {
  for (let i = 0; i < count; i++, directory += 16, z += 24) {
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    store<f64>(z, computeScore(n, columns, values, d, w), 8);
    if (first) store<f64>(z, 0);
  }
}

/**
 * Applies the step with length `step`, then accumulates the next system: G += Σ 2c xxᵀ and r += Σ βx, where x has a 1
 * appended. Adds the loss to `sums`, and writes β to `beta`. G: lower triangle of (d + 1)² f64. If G is 0 (many
 * columns), each row's 2c goes to `h` instead, for Hessian-vector products. mask: as in margin_measure.
 */
export function newton_system(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, epsilon: f64, costs: usize,
  mask: usize, step: f64, z: usize, beta: usize, sums: usize, G: usize, h: usize, r: usize, work: usize,
): void {
  const values = work + (<usize>(d + 16) << 2);
  let loss: f64 = 0;
  for (let i = 0; i < count; i++, directory += 16, z += 24, beta += 8) {
    const score = load<f64>(z) + step * load<f64>(z, 8), curvature = h + (<usize>i << 3);
    store<f64>(z, score);
    store<f64>(beta, 0);
    if (G == 0) store<f64>(curvature, 0);
    if (mask && load<f64>(mask + (<usize>i << 3)) == 0) continue;
    const y = loadLabel(directory, wanted), c = load<f64>(costs + (<usize>i << 3));
    const excess = computeExcess(y - score, y, wanted, epsilon);
    if (excess == 0) continue;
    loss += c * excess * excess;
    const rowBeta = y > score ? 2 * c * excess : -2 * c * excess;
    store<f64>(beta, rowBeta);
    const n = unpackPairs(storage, directory, d, scale, work);
    if (G == 0) store<f64>(curvature, 2 * c);
    else addOuter(n, work, values, 2 * c, d + 1, G);
    addTo(n, work, values, rowBeta, r);
  }
  store<f64>(sums, load<f64>(sums) + loss);
}

/** For the line search: adds the loss's slope and curvature at step length `step` to the two f64 at `sums`. */
export function newton_line(
  count: i32, directory: usize, wanted: i32, epsilon: f64, costs: usize, mask: usize, step: f64, z: usize, sums: usize,
): void {
  let slope: f64 = 0, curvature: f64 = 0;
  for (let i = 0; i < count; i++, directory += 16, z += 24) {
    if (mask && load<f64>(mask + (<usize>i << 3)) == 0) continue;
    const q = load<f64>(z, 8), score = load<f64>(z) + step * q, y = loadLabel(directory, wanted);
    const excess = computeExcess(y - score, y, wanted, epsilon);
    if (excess == 0) continue;
    const both = 2 * load<f64>(costs + (<usize>i << 3)) * q;
    slope += y > score ? -both * excess : both * excess;
    curvature += both * q;
  }
  store<f64>(sums, load<f64>(sums) + slope);
  store<f64>(sums, load<f64>(sums, 8) + curvature, 8);
}
