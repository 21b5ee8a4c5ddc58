// assembly/primal against float64: products with rows, operations on features, and Gram matrices.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { align } from '../../src/engine/memory/address.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { PANEL_ROW, PANEL_VALUES } from '../../src/engine/memory/bindings/primal/gram.ts';
import { allClose, close, noise, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import { placeRows, randomRows, storages } from '../helpers/samples.ts';
import { gamma, sum, U32, U64 } from '../oracle/rounding.ts';

type Cell = (i: number, j: number) => number;

const widths = [1, 2, 6];
const sumOver = (n: number, term: (i: number) => number) => sum(upTo(n).map(term));
const tabulate = (rows: number, columns: number, cell: Cell) =>
  Float64Array.from({ length: rows * columns }, (_, at) =>
    cell(Math.floor(at / columns), at % columns),
  );
const positive = (n: number, seed: number) => noise(n, seed).map(Math.abs);

/** Error of a sum of n terms of at most 1, each with up to 8 roundings of its own. */
const boundSum = (n: number, u = U64) => n * gamma(n + 8, u);

/** Rows with values in [0, 1) that are exact in every storage. Column d of `x` is the intercept's. */
function* listRows(
  lab: Lab,
  shapes = [0, 1, 4, 7, 10].flatMap((count) => [0, 1, 4, 6, 19].map((d) => ({ count, d }))),
) {
  for (const { count, d } of shapes) {
    const drawn = { ...randomRows({ count, columns: d, classes: 2, seed: d }), scale: 2 ** -8 };
    const x: Cell = (i, j) => (j < d ? drawn.scale * drawn.pixels[i]![j]! : 1);
    for (const kind of storages) {
      lab.reset();
      const { code: storage, ...placed } = placeRows(lab, drawn, kind);
      const [work, label] = [lab.output(8 * (d + 16)), `${kind} ${count} × ${d}`];
      yield { rows: { storage, count, d, work, ...placed }, kind, count, d, x, label };
      lab.check(label);
    }
  }
}

function* listFeatureShapes(lab: Lab) {
  for (const width of widths) {
    for (const columns of [0, 1, 2, 7, 67]) {
      lab.reset();
      const label = `${columns} × ${width}`;
      yield { columns, width, cells: columns * width, label };
      lab.check(label);
    }
  }
}

/** Element (k, l) of the Hessian of row i. */
function readHessian(H: ArrayLike<number>, width: number, i: number): Cell {
  const h = (k: number) => H[i * width + k]!;
  return (k, l) => (k === l ? h(k) : 0) - (width > 1 ? (h(k) * h(l)) / sumOver(width, h) : 0);
}

onEveryBuild(
  'rows_multiply and rows_multiply_transposed compute X V, Xᵀ U and (X ∘ X)ᵀ U',
  (lab) => {
    for (const { rows, count, d, x, label } of listRows(lab)) {
      for (const width of widths) {
        const [V, U] = [noise((d + 1) * width, 1), noise(count * width, 2)];
        const Z = lab.output((count + 3) * width * 8);
        callKernel(lab, 'rows_multiply', { ...rows, width, V: lab.input(V, 8), Z });
        const scores = tabulate(count, width, (i, k) =>
          sumOver(d + 1, (j) => x(i, j) * V[j * width + k]!),
        );
        allClose(lab.f64(Z, scores.length), scores, boundSum(d + 1), `${label} × ${width}`);
        for (const squared of [0, 1]) {
          const G = lab.output(V, 8);
          callKernel(lab, 'rows_multiply_transposed', {
            ...rows,
            width,
            squared,
            U: lab.input(U),
            G,
          });
          const want = tabulate(
            d + 1,
            width,
            (j, k) =>
              V[j * width + k]! +
              sumOver(count, (i) => x(i, j) ** (1 + squared) * U[i * width + k]!),
          );
          allClose(
            lab.f64(G, V.length),
            want,
            boundSum(count + 1),
            `${label} × ${width}, ${squared}`,
          );
        }
      }
    }
  },
);

onEveryBuild('hessian_multiply_f32 computes Xᵀ H X V and keeps the padding 0', (lab) => {
  for (const { rows, kind, count, d, x, label } of listRows(lab)) {
    for (const width of kind === 'f32' ? [2, 4, 6, 10] : []) {
      const [stride, H] = [align(width, 4), positive(count * width, 1)];
      const V = noise((d + 1) * stride, 2, 0.5 / (d + 1)).map((v, at) =>
        at % stride < width ? v : 0,
      );
      const [narrow, bias] = [
        Float32Array.from(V.slice(0, d * stride)),
        V.slice(d * stride, d * stride + width),
      ];
      const [G, biasSums, work] = [
        lab.output(narrow),
        lab.output(bias),
        lab.output(64 * (width + 1)),
      ];
      const inputs = { H: lab.input(H), V: lab.input(narrow), bias: lab.input(bias) };
      callKernel(lab, 'hessian_multiply_f32', { ...rows, ...inputs, width, G, biasSums, work });
      const Z = tabulate(count, width, (i, k) =>
        sumOver(d + 1, (j) => x(i, j) * V[j * stride + k]!),
      );
      const U = tabulate(count, stride, (i, k) =>
        k < width ? sumOver(width, (l) => readHessian(H, width, i)(k, l) * Z[i * width + l]!) : 0,
      );
      const want = tabulate(
        d + 1,
        stride,
        (j, k) => V[j * stride + k]! + sumOver(count, (i) => x(i, j) * U[i * stride + k]!),
      );
      const got = [...lab.f32(G, d * stride), ...lab.f64(biasSums, width)];
      allClose(got, want.slice(0, got.length), boundSum(count + d + 1, U32), `${label} × ${width}`);
    }
  }
});

onEveryBuild('hessian_multiply_f32 computes Xᵀ H X v for one output', (lab) => {
  for (const { rows, kind, count, d, x, label } of listRows(lab)) {
    if (kind !== 'f32' || d === 0) continue;
    const [h, v] = [positive(count, 1), noise(d + 1, 2, 0.5 / (d + 1))];
    const narrow = Float32Array.from({ length: align(d, 4) }, (_, j) => (j < d ? v[j]! : NaN));
    const [G, biasSums] = [lab.output(narrow), lab.output(v.slice(d))];
    const inputs = { H: lab.input(h), V: lab.input(narrow), bias: lab.input(v.slice(d)) };
    callKernel(lab, 'hessian_multiply_f32', { ...rows, ...inputs, width: 1, G, biasSums });
    const u = h.map((curvature, i) => curvature * sumOver(d + 1, (j) => x(i, j) * v[j]!));
    const want = v.map((before, j) => before + sumOver(count, (i) => x(i, j) * u[i]!));
    allClose(
      [...lab.f32(G, d), ...lab.f64(biasSums, 1)],
      want,
      boundSum(count + d + 1, U32),
      label,
    );
  }
});

onEveryBuild('sums_widen: adds padded f32 rows to f64 ones, and clears them', (lab) => {
  const [sums, G] = [
    lab.output(Float32Array.from(upTo(8))),
    lab.output(new Float64Array(6).fill(0.5)),
  ];
  lab.kernels.sums_widen(2, 3, sums, G);
  same(lab.f64(G, 6), [0.5, 1.5, 2.5, 4.5, 5.5, 6.5], 'sums');
  same(lab.f32(sums, 8), new Float32Array(8), 'cleared');
  lab.check('sums_widen');
});

onEveryBuild('rows_keep_nonzero: drops the rows of 0 and −0, and keeps the order', (lab) => {
  for (const { columns: count, width, label } of listFeatureShapes(lab)) {
    const value: Cell = (i, k) => (i % 3 !== 2 && k === i % width ? i - 3.5 : i % 2 ? -0 : 0);
    const directory = lab.input(Int32Array.from(upTo(4 * count)));
    const [U, kept] = [lab.output(tabulate(count, width, value)), lab.output(16 * count)];
    const want = upTo(count).filter((i) => i % 3 !== 2);
    const n = lab.kernels.rows_keep_nonzero(count, directory, width, U, kept);
    const [entries, values] = [
      tabulate(want.length, 4, (i, k) => 4 * want[i]! + k),
      tabulate(n, width, (i, k) => value(want[i]!, k)),
    ];
    same(lab.i32(kept, 4 * n), entries, label);
    same(lab.f64(U, n * width), values, label);
  }
});

onEveryBuild('curvature_multiply and curvature_diagonal match the per-row Hessians', (lab) => {
  for (const { columns: count, width, cells, label } of listFeatureShapes(lab)) {
    const [h, z] = [positive(cells, 1), noise(align(cells, 2), 2)];
    const [H, Z] = [lab.output(h), lab.output(z)];
    lab.kernels.curvature_multiply(count, width, H, Z);
    const product = tabulate(count, width, (i, k) =>
      sumOver(width, (l) => readHessian(h, width, i)(k, l) * z[i * width + l]!),
    );
    allClose(lab.f64(Z, cells), product, boundSum(2 * width), label);
    lab.kernels.curvature_diagonal(count, width, H);
    const diagonal = tabulate(count, width, (i, k) => readHessian(h, width, i)(k, k));
    allClose(lab.f64(H, cells), diagonal, boundSum(width), label);
  }
});

onEveryBuild(
  'curvature_sample keeps high-curvature rows and samples the rest systematically',
  (lab) => {
    for (const { columns: count, width, cells, label } of listFeatureShapes(lab)) {
      const h = Float32Array.from(positive(cells, 1)).fill(0, width, 2 * width);
      const costs = tabulate(count, 1, (i) => sumOver(width, (k) => h[i * width + k]!));
      const [output, H, U] = [width - 1, lab.input(h), lab.output(8 * count)];
      for (const [spacing, isSoftmax] of [
        [0, 0],
        [0.3, 0],
        [0.3, 1],
      ] as const) {
        let total = spacing / 2;
        const weights = isSoftmax ? lab.input(costs) : 0;
        const carry = callKernel(lab, 'curvature_sample', {
          count,
          width,
          output,
          spacing,
          carry: total,
          isSoftmax,
          weights,
          H,
          U,
        });
        const want = costs.map((cost, i) => {
          const own = cost && readHessian(h, width, i)(output, output);
          if (own >= spacing) return own;
          const drawn = Math.floor(total / spacing);
          total += own;
          return spacing * (Math.floor(total / spacing) - drawn);
        });
        allClose(lab.f64(U, count), want, boundSum(width), label);
        close(carry, spacing && total % spacing, boundSum(cells), label);
      }
    }
  },
);

onEveryBuild(
  'moments_centre computes means and centered squares, 0 for a constant column',
  (lab) => {
    for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
      const [m, spread] = [noise(cells, 1), positive(cells, 2).fill(0, 0, width)];
      const totals = positive(width, 3);
      const means = lab.output(m.map((mean, at) => totals[at % width]! * mean));
      const diagonal = lab.output(
        m.map((mean, at) => totals[at % width]! * mean ** 2 * (1 + 8 * U64) + spread[at]!),
      );
      lab.kernels.moments_centre(
        columns,
        width,
        lab.input(totals.map((t) => 1 / t)),
        means,
        diagonal,
      );
      allClose(lab.f64(means, cells), m, boundSum(1), label);
      const bounds = spread.map((value) => value && boundSum(3));
      allClose(lab.f64(diagonal, cells), spread, bounds, label);
    }
  },
);

onEveryBuild(
  'gradient_precondition centers and scales the gradient, and accumulates its sums',
  (lab) => {
    for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
      const [r, m, b] = [noise(cells, 1, 0.5), noise(cells, 2), noise(width, 3, 0.5)];
      const [h, ridge, floor] = [positive(cells, 4).fill(Infinity, 1, 2), 0.75, 1.125];
      const inputs = {
        columns,
        width,
        ridge,
        floor,
        r: lab.input(r),
        means: lab.input(m),
        bias: lab.input(b),
      };
      const centred = r.map((value, at) => value - m[at]! * b[at % width]!);
      for (const diagonal of [0, lab.input(h)]) {
        const [z, sums] = [lab.output(8 * cells), lab.output(new Float64Array(2 + width).fill(1))];
        callKernel(lab, 'gradient_precondition', { ...inputs, diagonal, z, sums });
        const want = centred.map((y, at) => (diagonal ? y / Math.max(h[at]! + ridge, floor) : y));
        allClose(lab.f64(z, cells), want, boundSum(1), label);
        const totals = [
          sumOver(cells, (at) => centred[at]! ** 2),
          sumOver(cells, (at) => r[at]! * want[at]!),
          ...upTo(width).map((k) =>
            sumOver(columns, (j) => m[j * width + k]! * want[j * width + k]!),
          ),
        ].map((total) => total + 1);
        allClose(lab.f64(sums, 2 + width), totals, boundSum(cells + 1), label);
      }
    }
  },
);

onEveryBuild(
  'outputs_dot, outputs_subtract and classes_centre match the float64 reference',
  (lab) => {
    for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
      const [x, y, s] = [noise(cells, 1), noise(cells, 2), noise(width, 3)];
      const X = lab.output(x);
      for (const Y of [0, lab.input(y)]) {
        const sums = lab.output(s);
        lab.kernels.outputs_dot(columns, width, X, Y, sums);
        const want = s.map(
          (old, k) =>
            old + sumOver(columns, (j) => x[j * width + k]! * (Y ? y[j * width + k]! : 1)),
        );
        allClose(lab.f64(sums, width), want, boundSum(columns + 1), label);
      }
      lab.kernels.outputs_subtract(columns, width, lab.input(s), X);
      const shifted = x.map((value, at) => value - s[at % width]!);
      same(lab.f64(X, cells), shifted, label);
      for (const classes of width > 1 ? [width - 1, width] : []) {
        const cell: Cell = (j, k) => (k < classes ? x[j * width + k]! : 0);
        const at = lab.output(tabulate(columns, width, cell));
        lab.kernels.classes_centre(columns, classes, at);
        const want = tabulate(columns, width, (j, k) =>
          k < classes ? cell(j, k) - sumOver(classes, (l) => cell(j, l)) / classes : 0,
        );
        allClose(lab.f64(at, cells), want, boundSum(width), label);
      }
    }
  },
);

onEveryBuild('weights_transfer round-trips weights through the listed rows of a model', (lab) => {
  for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
    const [x, classes, stride] = [noise(cells, 1), Math.max(1, width - 1), width + 1];
    const cell: Cell = (j, k) => (k < classes ? Math.fround(x[j * width + k]!) : 7);
    for (const ids of [0, lab.input(Int32Array.from(upTo(columns), (j) => 4 + columns - j))]) {
      const model = lab.output(new Float32Array(columns * stride).fill(7));
      const loaded = lab.output(new Float64Array(cells).fill(7));
      const common = { columns, classes, width, ids, base: 5, stride, model };
      callKernel(lab, 'weights_transfer', { ...common, stores: 1, x: lab.input(x) });
      callKernel(lab, 'weights_transfer', { ...common, stores: 0, x: loaded });
      const want = tabulate(columns, stride, (j, k) => cell(ids ? columns - 1 - j : j, k));
      same(lab.f32(model, want.length), want, label);
      same(lab.f64(loaded, cells), tabulate(columns, width, cell), label);
    }
  }
});

onEveryBuild(
  'L1 kernels find the steepest descent direction and clip steps to the orthant',
  (lab) => {
    const { kernels } = lab;
    const place = (...values: number[]) => lab.output(Float64Array.from(values));
    const [w, descent] = [place(2, -2, 2, -2, 0, 0, 0), lab.output(56)];
    kernels.logistic_free(7, 1, 0.5, w, place(1, 1, -5, 0, 3, -4, 0.5), descent);
    same(lab.f64(descent, 7), [-3, 1, 3, 2, -2, 3, 0], 'descent');
    const [step, diagonal] = [place(-5, 1, 1, 3, 1, 2, 0), place(1, 2, 3, 4, 5, 6, 7)];
    assert.is(kernels.l1_change(7, w, step), 11 - 8);
    assert.is(kernels.l1_change(1, place(-1e20), place(1)), -1, 'no cancellation');
    assert.is(kernels.orthant_clip(7, w, descent, step, diagonal), 3);
    same(lab.f64(step, 7), [-2, 1, 1, 2, 0, 2, 0], 'step');
    assert.equal([...lab.f64(diagonal, 7)], [Infinity, 2, 3, Infinity, Infinity, 6, Infinity]);
    assert.is(kernels.f64_sum_capped(7, 4, diagonal), 25);
    kernels.diagonal_axpy(7, 0.5, diagonal, step, w);
    same(lab.f64(w, 7), [2, -1, 3.5, -2, 0, 6, 0], 'damped');
    const [toZero, flat] = [place(0, 0), place(0, 0)];
    kernels.orthant_clip(2, place(3, 0), place(-1, 1), toZero, flat);
    same(lab.f64(toZero, 2), [-3, 0], 'constant features');
    assert.equal([...lab.f64(flat, 2)], [Infinity, Infinity]);
    lab.check('orthant');
  },
);

onEveryBuild(
  'fields_bound finds the ranges of columns, values and lengths from both row ends',
  (lab) => {
    const rows = [
      [1, 4, 6, 9, 12],
      [2, 10, 11],
    ];
    const entries = rows.flatMap((row) => {
      const [columns, bits] = [row, row.map((j) => -j)].map((list) =>
        lab.input(Int32Array.from(list)),
      );
      return [columns!, bits!, row.length, 0];
    });
    const directory = lab.input(Int32Array.from(entries));
    const bounds = lab.output(new Int32Array(42).fill(99, 0, 21).fill(-99, 21));
    assert.is(lab.kernels.fields_bound(2, 5, directory, bounds), 1);
    const fromStart = { low: [1, 4, 6, 9, 12], high: [2, 10, 11, 9, 12] };
    const fromEnd = { low: [1, 4, 2, 9, 11], high: [1, 4, 6, 10, 12] };
    const negate = (list: readonly number[]) => list.map((j) => -j);
    const minima = [fromStart, fromEnd].flatMap(({ low, high }) => [...low, ...negate(high)]);
    const maxima = [fromStart, fromEnd].flatMap(({ low, high }) => [...high, ...negate(low)]);
    assert.equal([...lab.i32(bounds, 42)], [...minima, 3, ...maxima, 5]);
    assert.is(lab.kernels.fields_bound(2, 4, directory, bounds), 0, 'a row is too long');
    lab.check('bounds');
  },
);

onEveryBuild('panel_append, panel_square, gram_add_sparse: accumulate bands of Σ u x xᵀ', (lab) => {
  const shapes = [
    { count: 0, d: 3 },
    { count: 1, d: 1 },
    { count: 7, d: 87 },
  ];
  for (const size of [4, 8])
    for (const { rows, kind, count, d, x, label } of listRows(lab, [
      ...shapes,
      { count: PANEL_VALUES / size, d: 6 },
    ])) {
      const listed = upTo(d).filter((j) => j % 5 !== 1);
      const [u, m] = [positive(count, 1), kind === 'csr' ? new Float64Array(d) : positive(d, 2)];
      const [U, centre, features] = [
        lab.input(u),
        lab.input(m),
        lab.input(Int32Array.from(listed)),
      ];
      const slots = lab.input(Int32Array.from(upTo(d), (j) => listed.indexOf(j)));
      const centred: Cell = (i, a) => (a < listed.length ? x(i, listed[a]!) - m[a]! : 0);
      const middle = (listed.length >> 3) << 2;
      for (const [first, last] of [
        [0, middle],
        [middle, listed.length],
      ] as const) {
        const stride = align(last, 4);
        const before = noise((stride - first) * stride, 3);
        const [G, panel] = [lab.output(before), lab.output(stride * PANEL_ROW)];
        if (kind === 'csr')
          callKernel(lab, 'gram_add_sparse', { ...rows, U, slots, first, last, stride, G });
        else {
          for (let filled = 0; filled < count; filled += 3) {
            const part = {
              count: Math.min(3, count - filled),
              directory: rows.directory + 16 * filled,
              U: U + 8 * filled,
            };
            callKernel(lab, 'panel_append', {
              ...rows,
              ...part,
              order: last,
              features,
              centre,
              filled,
              size,
              panel,
            });
          }
          lab.kernels.panel_square(first, last, count, size, panel, stride, G);
        }
        lab.f64(G, before.length).forEach((got, at) => {
          const [a, b] = [first + Math.floor(at / stride), at % stride];
          const want = before[at]! + sumOver(count, (i) => u[i]! * centred(i, a) * centred(i, b));
          if (b <= a)
            close(
              got,
              want,
              size === 4 ? boundSum(count + 3, U32) : boundSum(count + 1),
              `${label} [${a}, ${b}]`,
            );
        });
      }
    }
});

onEveryBuild('rows_centre computes √u (x − means), padded with zeros', (lab) => {
  for (const { rows, count, d, x, label } of listRows(lab)) {
    const [u, m, stride] = [positive(count, 1), positive(d, 2), align(d, 4)];
    const out = lab.output(4 * count * stride);
    callKernel(lab, 'rows_centre', { ...rows, U: lab.input(u), means: lab.input(m), stride, out });
    const want = tabulate(count, stride, (i, j) =>
      j < d ? Math.sqrt(u[i]!) * (x(i, j) - m[j]!) : 0,
    );
    same(lab.f32(out, want.length), want.map(Math.fround), label);
  }
});

onEveryBuild('gram_scale: mirrors the scaled lower triangle', (lab) => {
  for (const n of [0, 4, 12]) {
    const [s, out] = [noise(n, 1), lab.output(4 * n * n)];
    const G = tabulate(n, n, (a, b) => (b <= a ? Math.sin(a * n + b) : NaN));
    lab.kernels.gram_scale(n, lab.input(s), lab.input(G), out);
    const want = tabulate(n, n, (a, b) => G[Math.max(a, b) * n + Math.min(a, b)]! * s[a]! * s[b]!);
    allClose(lab.f32(out, n * n), want, U32, `n=${n}`);
    lab.check(`n=${n}`);
  }
});

// Small integers and pivots that are powers of 2 make every operation exact.
onEveryBuild(
  'factor_block, factor_substitute: recover a factor of any rank, in blocks of any size',
  (lab) => {
    for (const n of [0, 1, 4, 7, 22]) {
      for (const [size, dependent] of [
        [64, []],
        [4, [0, 5, 6, 21]],
        [8, [2, 3, 8]],
      ] as [number, number[]][]) {
        lab.reset();
        const [stride, label] = [align(n, 4), `n=${n}, blocks of ${size}`];
        const root: Cell = (i, j) => {
          if (j > i || i >= n || dependent.includes(j)) return 0;
          return i === j ? 2 ** (i % 3) : Math.round(3 * Math.sin(i * n + j));
        };
        const A: Cell = (i, j) => sumOver(n, (k) => root(i, k) * root(j, k));
        // The pivot of a dependent row is exactly its floor.
        const floors = tabulate(stride, 1, (i) => (dependent.includes(i) ? (i + 1) / 1024 : 0));
        const L = lab.output(
          tabulate(stride, stride, (i, j) => (j > i ? NaN : A(i, j) + (i === j ? floors[i]! : 0))),
        );
        for (let left = 0; left < stride; left += size) {
          for (let first = left; first < stride; first += size) {
            const last = Math.min(stride, first + size);
            lab.kernels.factor_block(first, last, left, left + size, lab.input(floors), stride, L);
          }
        }
        for (const i of upTo(stride)) {
          const want = [...upTo(i).map((j) => root(i, j)), root(i, i) && 1 / root(i, i)];
          same(lab.f64(L + 8 * i * stride, i + 1), want, `${label}, row ${i}`);
        }
        const solution = upTo(n).map((j) => (dependent.includes(j) ? 0 : j - 2));
        const x = lab.output(tabulate(n, 1, (i) => sumOver(n, (j) => A(i, j) * solution[j]!)));
        for (const transposed of [0, 1]) lab.kernels.factor_substitute(n, transposed, stride, L, x);
        same(lab.f64(x, n), solution, label);
        lab.check(label);
      }
    }
  },
);

onEveryBuild(
  'sweep_append, sweep_update: sweeps end at the optimum of the centred quadratic model',
  (lab) => {
    const [l1, l2] = [0.2, 0.5];
    for (const { rows: source, count: n, d, x, label } of listRows(lab, [
      { count: 7, d: 6 },
      { count: 10, d: 19 },
    ])) {
      const [h, w, g] = [Float32Array.from(positive(n, 1)), noise(d, 2), noise(d, 3)];
      const total = sumOver(n, (i) => h[i]!);
      const means = tabulate(d, 1, (j) => sumOver(n, (i) => h[i]! * x(i, j)) / total);
      const hessian: Cell = (j, k) =>
        sumOver(n, (i) => h[i]! * (x(i, j) - means[j]!) * (x(i, k) - means[k]!));
      const [rows, values, counts] = [
        lab.output(4 * n * d),
        lab.output(4 * n * d),
        lab.output(new Int32Array(d)),
      ];
      const appended = { ...source, row: 0, rows };
      callKernel(lab, 'sweep_append', { ...appended, cursors: counts, values: 0 });
      const starts = Int32Array.from(upTo(d + 1), (k) => sumOver(k, (j) => lab.i32(counts, d)[j]!));
      callKernel(lab, 'sweep_append', { ...appended, cursors: lab.output(starts), values });
      const step = lab.output(new Float64Array(d));
      const operands = {
        // Feature 0 is not in the working set.
        count: d - 1,
        order: lab.input(Int32Array.from(upTo(d).slice(1))),
        H: lab.input(h),
        starts: lab.input(starts),
        rows,
        values,
        n,
        l1,
        l2,
        total,
        step,
        w: lab.input(w),
        g: lab.input(g),
        means: lab.input(means),
        diagonal: lab.input(tabulate(d, 1, (j) => hessian(j, j))),
        scores: lab.output(new Float32Array(n)),
        shift: lab.output(new Float64Array(1)),
        violations: lab.output(new Float64Array(d)),
      };
      const first = callKernel(lab, 'sweep_update', operands);
      close(
        sumOver(d, (j) => lab.f64(operands.violations, d)[j]!),
        first,
        boundSum(d),
        label,
      );
      const later = upTo(200).map(() => callKernel(lab, 'sweep_update', operands));
      assert.ok(first > 0.1 && later[199]! < boundSum(n * d, U32), label);
      const p = lab.f64(step, d);
      assert.is(p[0], 0);
      for (const j of upTo(d).slice(1)) {
        const [slope, sign] = [
          g[j]! + l2 * p[j]! + sumOver(d, (k) => hessian(j, k) * p[k]!),
          Math.sign(w[j]! + p[j]!),
        ];
        close(slope, -l1 * sign, sign === 0 ? l1 : boundSum(n * d, U32), label);
      }
    }
  },
);

onEveryBuild(
  'sweep_extrapolate: continues the last change of the listed steps and of all scores',
  (lab) => {
    const [step, last] = [lab.output(Float64Array.of(3, 5)), lab.output(Float64Array.of(1, 1))];
    const scores = lab.output(Float32Array.of(2, 4, 0, 6));
    lab.kernels.sweep_extrapolate(1, lab.input(Int32Array.of(1)), 2, 0.5, step, last, scores);
    same([...lab.f64(step, 2), ...lab.f64(last, 2)], [3, 7, 1, 5], 'steps');
    same(lab.f32(scores, 4), [3, 3, 2, 4], 'scores');
    lab.check('sweep_extrapolate');
  },
);

test.run();
