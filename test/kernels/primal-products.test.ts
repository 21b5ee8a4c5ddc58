// assembly/primal against float64: products with rows, and with their Hessians.
import { test } from 'uvu';
import { upTo } from '../../src/base/lists.ts';
import { align } from '../../src/engine/memory/address.ts';
import { hessianWorkBytes } from '../../src/engine/memory/bindings/primal/products.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { allClose, close, noise, onEveryTile, same } from '../helpers/lab.ts';
import {
  widths,
  sumOver,
  tabulate,
  positive,
  boundSum,
  listRows,
  listFeatureShapes,
  readHessian,
  type Cell,
} from '../helpers/primal.ts';
import { U32 } from '../oracle/rounding.ts';

onEveryTile(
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

onEveryTile('hessian_multiply_f32 computes Xᵀ H X V and keeps the padding 0', (lab) => {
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
        lab.output(hessianWorkBytes(width)),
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

onEveryTile('hessian_multiply_f32 computes Xᵀ H X v for one output', (lab) => {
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

onEveryTile('sums_widen: adds padded f32 rows to f64 ones, and clears them', (lab) => {
  const [sums, G] = [
    lab.output(Float32Array.from(upTo(8))),
    lab.output(new Float64Array(6).fill(0.5)),
  ];
  lab.kernels.sums_widen(2, 3, sums, G);
  same(lab.f64(G, 6), [0.5, 1.5, 2.5, 4.5, 5.5, 6.5], 'sums');
  same(lab.f32(sums, 8), new Float32Array(8), 'cleared');
  lab.check('sums_widen');
});

onEveryTile('rows_keep_nonzero: drops the rows of 0 and −0, and keeps the order', (lab) => {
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

onEveryTile('curvature_multiply and curvature_diagonal match the per-row Hessians', (lab) => {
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

onEveryTile(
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

onEveryTile(
  'curvature_thin samples the rows that neither the spacing nor the ridge keeps',
  (lab) => {
    for (const { rows, kind, count, d, x, label } of listRows(lab)) {
      for (const width of kind === 'csr' ? [] : widths) {
        const h = Float32Array.from(positive(count * width, 1), (value, at) =>
          Math.floor(at / width) === 1 ? 0 : value * 0.3 ** (Math.floor(at / width) % 4),
        );
        const [spacing, ridge] = [0.3 * width, 0.05 * width * d + 0.1];
        const [H, sums] = [lab.output(h), lab.output(new Float64Array(8))];
        const operands = { ...rows, width, spacing, ridge, carry: 0.5, H, sums };
        const carry = callKernel(lab, 'curvature_thin', operands);
        let [total, dropped] = [0.5, 0];
        const factors = upTo(count).map((i) => {
          if (i === 1) return 1;
          const trace = sumOver(width, (k) => readHessian(h, width, i)(k, k));
          const p = trace * Math.max(1 / spacing, sumOver(d, (j) => x(i, j) ** 2) / ridge);
          if (p >= 1) return 1;
          const drawn = Math.floor(total + p) - Math.floor(total);
          [total, dropped] = [total + p, dropped + 1 - drawn];
          return drawn / p;
        });
        const want = tabulate(count, width, (i, k) => factors[i]! * h[i * width + k]!);
        allClose(lab.f32(H, want.length), want, boundSum(d + 1, U32), `${label} × ${width}`);
        close(carry, total % 1, boundSum(count * (d + 1), U32), label);
        same(lab.f64(sums, 8), [0, 0, 0, 0, 0, 0, 0, 0 - dropped], label);
      }
    }
  },
);

test.run();
