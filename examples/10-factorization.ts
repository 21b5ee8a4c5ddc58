// Matrix factorization by SGD on the parameter server: each row x is approximated by a few factors, x ≈ Σ_k u_k v_k.
// The weights u of a row follow from the factors, so only the factors are trained.
//
//   min_V 1/n Σ_i min_u ‖x_i − Vᵀu‖²
//
//   u   ← (V Vᵀ)⁻¹ V x                              V: one factor per row
//   v_k ← v_k + η Σ u_k (x − Vᵀu) / Σ ‖u‖²          over the rows of a batch
//
// A module for the command line; prints an objective of about 409:
//
//     perpetuum train build/examples/10-factorization.js examples/data/digits.csv.gz --drop 64
import { defineSamples } from 'perpetuum';

function dot(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let sum = 0;
  for (let j = 0; j < a.length; j++) sum += a[j]! * b[j]!;
  return sum;
}

/** y ← y + a x */
function add(y: Float64Array, a: number, x: ArrayLike<number>): void {
  for (let j = 0; j < y.length; j++) y[j]! += a * x[j]!;
}

/** The inverse of a positive definite matrix, by Gauss-Jordan elimination. */
function inverseOf(matrix: readonly (readonly number[])[]): readonly Float64Array[] {
  const n = matrix.length;
  const rows = matrix.map((row, i) =>
    Float64Array.from({ length: 2 * n }, (_, j) => row[j] ?? (j === n + i ? 1 : 0)),
  );
  rows.forEach((row, i) => {
    const pivot = row[i]!;
    row.forEach((value, j) => (row[j] = value / pivot));
    for (const other of rows) if (other !== row) add(other, -other[i]!, row);
  });
  return rows.map((row) => row.subarray(n));
}

export const program = defineSamples({
  name: 'factorization',
  labels: 'none',
  maxIter: 20,
  batch: 64,
  options: {
    nComponents: { default: 8, type: 'integer', minimum: 1, help: 'number of factors' },
    rank: { default: 0, type: 'integer', minimum: 0, help: 'if not 0, replaces --n-components' },
    rate: { default: 0.5, help: 'size of the first steps; later ones are smaller' },
  },
  tables: ({ data: { columns }, options }) => [
    {
      name: 'factors',
      rows: options.rank || options.nComponents,
      columns,
      initial: (_, prng) => Array.from({ length: columns }, () => prng.uniform() - 0.5),
    },
  ],
  push(ctx, { clock }) {
    const { nComponents, rate } = ctx.options;
    const rank = ctx.options.rank || nComponents;
    const table = ctx.table('factors');
    const factors = Array.from({ length: rank }, (_, k) => table.get(k));
    const inverse = inverseOf(factors.map((v) => factors.map((other) => dot(v, other))));
    const steps = factors.map(({ length }) => new Float64Array(length));
    let [loss, size] = [0, 0];
    for (const { x } of ctx.rows()) {
      const products = factors.map((v) => dot(v, x));
      const weights = inverse.map((row) => dot(row, products));
      const rest = Float64Array.from(x);
      factors.forEach((v, k) => add(rest, -weights[k]!, v));
      steps.forEach((step, k) => add(step, weights[k]!, rest));
      loss += dot(rest, rest);
      size += dot(weights, weights) / rank;
    }
    const by = rate / (1 + clock / 20) / size / ctx.partitions;
    steps.forEach((step, k) =>
      table.inc(
        k,
        step.map((value) => by * value),
      ),
    );
    ctx.sum({ loss, rows: ctx.rows().count });
  },
});
