// assembly/linear/orthant.ts and active-rows.ts against float64: the steps of OWL-QN, and its passes over the rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  allClose,
  close,
  createTestPrng,
  floats,
  lengths,
  noise,
  onEveryBuild,
  same,
  type Lab,
} from '../helpers/lab.ts';
import { gamma, sum, U64 } from '../oracle/rounding.ts';

/** A third of the variables is 0, and a fifth has no L1 penalty. */
function createVariables(n: number) {
  return {
    g: noise(n, 1),
    u: noise(n, 2).map((value, j) => (j % 3 === 0 ? 0 : value)),
    l1: noise(n, 3).map((value, j) => (j % 5 === 4 ? 0 : Math.abs(value))),
    l2: noise(n, 4).map(Math.abs),
    units: noise(n, 5).map((value) => 2 + value),
  };
}

function computePseudoGradient({ g, u, l1 }: ReturnType<typeof createVariables>): Float64Array {
  return g.map((slope, j) =>
    u[j] === 0
      ? Math.sign(slope) * Math.max(0, Math.abs(slope) - l1[j]!)
      : slope + Math.sign(u[j]!) * l1[j]!,
  );
}

onEveryBuild(
  'orthant_gradient computes the pseudo-gradient, free variables and violation',
  (lab) => {
    for (const n of lengths) {
      lab.reset();
      const variables = createVariables(n);
      const { g, u, l1, l2, units } = variables;
      const point = [lab.input(g), lab.input(u), lab.input(l1), lab.input(l2)] as const;
      const outs = [lab.output(n * 8), lab.output(n * 8), lab.output(n * 8)] as const;
      const violation = lab.kernels.orthant_gradient(n, 0, ...point, lab.input(units), ...outs);
      lab.check(`n=${n}`);
      const pseudo = computePseudoGradient(variables);
      const mask = pseudo.map((p, j) => (p !== 0 || u[j] !== 0 ? 1 : 0));
      const preconditioner = mask.map((isFree, j) => isFree / (1 + l2[j]!));
      [pseudo, mask, preconditioner].forEach((want, k) => same(lab.f64(outs[k]!, n), want, `${k}`));
      assert.is(violation, Math.max(0, ...pseudo.map((p, j) => Math.abs(p) / units[j]!)));
    }
  },
);

onEveryBuild('orthant_project: penalized variables stop at 0', (lab) => {
  for (const n of lengths) {
    lab.reset();
    const variables = createVariables(n);
    const { u, l1 } = variables;
    const [pseudo, direction] = [computePseudoGradient(variables), noise(n, 6, 4)];
    const inputs = [lab.input(direction), lab.input(u), lab.input(l1), lab.input(pseudo)] as const;
    const [next, step] = [lab.output(n * 8), lab.output(n * 8)];
    const slope = lab.kernels.orthant_project(n, 0.5, ...inputs, next, step);
    lab.check(`n=${n}`);
    const want = u.map((value, j) => {
      const moved = value + 0.5 * direction[j]!;
      return l1[j] === 0 || Math.sign(moved) === Math.sign(value || -pseudo[j]!) ? moved : 0;
    });
    const steps = want.map((value, j) => value - u[j]!);
    same(lab.f64(next, n), want, 'next');
    same(lab.f64(step, n), steps, 'step');
    close(slope, sum(steps.map((s, j) => s * pseudo[j]!)), gamma(n + 1, U64) * 4 * n, 'slope');
  }
});

onEveryBuild('f64_weighted_dot and f64_weighted_axpy match their formulas', (lab) => {
  for (const n of lengths) {
    lab.reset();
    const [w, x, y] = [noise(n, 1), noise(n, 2), noise(n, 3)];
    const [weights, from, to] = [lab.input(w), lab.input(x), lab.output(y)];
    const dot = lab.kernels.f64_weighted_dot(n, weights, from, to);
    close(dot, sum(w.map((weight, j) => weight * x[j]! * y[j]!)), gamma(n + 2, U64) * n, 'dot');
    lab.kernels.f64_weighted_axpy(n, 3, weights, from, to);
    lab.check(`n=${n}`);
    const want = y.map((value, j) => value + 3 * w[j]! * x[j]!);
    same(lab.f64(to, n), want, 'axpy');
  }
});

onEveryBuild('lasso_active selects nonzero coefficients and KKT violators', (lab) => {
  const c = Float64Array.of(0.5, -2, 0.1, 3, 0, -1);
  const u = Float64Array.of(0, 0, 1, 0, -1, 0);
  const omega = Float64Array.of(1, 1, 1, 0, 1, 1);
  const out = lab.output(6 * 4);
  const vectors = [lab.input(c), lab.input(u), lab.input(omega), out] as const;
  assert.is(lab.kernels.lasso_active(6, 0, 0, 1, ...vectors), 3);
  same(lab.i32(out, 3), [1, 2, 4], 'all');
  const list = lab.input(Int32Array.of(5, 4, 1));
  assert.is(lab.kernels.lasso_active(3, list, 0, 0.9, ...vectors), 3);
  same(lab.i32(out, 3), [5, 4, 1], 'listed');
});

onEveryBuild('lasso_changes writes one value per variable when given no index output', (lab) => {
  const [list, next] = [lab.input(Int32Array.of(2, 0)), lab.input(Float64Array.of(3, 5))];
  const u = lab.output(Float64Array.of(1, 2, 3));
  const columns = [
    lab.input(Float64Array.of(2, 0, 7)),
    lab.input(Float64Array.of(3, 1, 1)),
  ] as const;
  const [values, sums] = [lab.output(16), lab.output(8)];
  assert.is(lab.kernels.lasso_changes(2, list, next, u, ...columns, 0, values, sums), 2);
  lab.check('changes');
  same([...lab.f64(values, 2), ...lab.f64(sums, 1)], [0, -12, 24], 'values and shift');
});

const columns = 20;
const active = Int32Array.of(0, 1, 2, 4, 5, 7, 8, 9, 12, 13, 15, 18);
/** Row i has the first i columns. */
const rows = Array.from({ length: columns + 1 }, (_, i) => floats(i, createTestPrng(i)));

/** Selects the active entries into memory for `capacity` entries. */
function selectRows(lab: Lab, capacity: number) {
  const indices = lab.input(Int32Array.from({ length: columns }, (_, j) => j));
  const directory = Int32Array.from(rows.flatMap((x) => [indices, lab.input(x), x.length, 0]));
  const offsets = lab.output(new Int32Array(columns));
  const [entries, ends] = [lab.output(8 * capacity), lab.output(4 * rows.length)];
  lab.kernels.active_number(active.length, lab.input(active), offsets);
  const target = [entries, entries + 8 * capacity, ends] as const;
  const fits = lab.kernels.active_select(rows.length, lab.input(directory), offsets, ...target);
  lab.check(`capacity ${capacity}`);
  return { fits, entries, ends };
}

onEveryBuild('active_select: rows that do not fit are refused', (lab) => {
  assert.is(selectRows(lab, 100).fits, 0);
});

onEveryBuild(
  'active_gradient updates residuals and their products with the active columns',
  (lab) => {
    for (const isWeighted of [false, true]) {
      lab.reset();
      const { fits, entries, ends } = selectRows(lab, sum(rows.map((x) => x.length)));
      assert.is(fits, 1);
      const [a, before, w] = [
        noise(active.length, 1),
        noise(rows.length, 2),
        noise(rows.length, 3),
      ];
      const [v, out] = [lab.output(before), lab.output(new Float64Array(active.length))];
      const weights = isWeighted ? lab.input(w) : 0;
      lab.kernels.active_gradient(rows.length, entries, ends, lab.input(a), 0.25, weights, v, out);
      lab.check(`weighted: ${isWeighted}`);
      const cell = (i: number, k: number) => rows[i]![active[k]!] ?? 0;
      const residuals = before.map((r, i) => r + 0.25 + sum(a.map((f, k) => f * cell(i, k))));
      const bound = gamma(active.length + 3, U64) * (active.length + 2);
      allClose(lab.f64(v, rows.length), residuals, bound, 'residuals');
      const dots = a.map((_, k) =>
        sum(residuals.map((r, i) => (isWeighted ? w[i]! : 1) * r * cell(i, k))),
      );
      allClose(lab.f64(out, active.length), dots, 3 * rows.length * bound, 'products');
    }
  },
);

test.run();
