// assembly/primal against float64: Gram matrices, their factorization, and coordinate sweeps.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { align } from '../../src/engine/memory/address.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { gramPanelsBytes, PANEL_DEPTH } from '../../src/engine/memory/bindings/primal/gram.ts';
import { allClose, close, noise, onEveryTile, same, type Lab } from '../helpers/lab.ts';
import { sumOver, tabulate, positive, boundSum, listRows, type Cell } from '../helpers/primal.ts';
import { U32 } from '../oracle/rounding.ts';

onEveryTile('panel_append, panel_square, gram_add_sparse: accumulate bands of Σ u x xᵀ', (lab) => {
  const shapes = [
    { count: 0, d: 3 },
    { count: 1, d: 1 },
    { count: 7, d: 87 },
  ];
  for (const size of [4, 8])
    for (const { rows, kind, count, d, x, label } of listRows(lab, [
      ...shapes,
      { count: PANEL_DEPTH, d: 6 },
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
      const norm = (a: number) => Math.sqrt(sumOver(count, (i) => u[i]! * centred(i, a) ** 2));
      const middle = (listed.length >> 3) << 2;
      for (const [first, last] of [
        [0, middle],
        [middle, listed.length],
      ] as const) {
        const stride = align(last, 4);
        const before = noise((stride - first) * stride, 3);
        const [G, panels] = [lab.output(before), lab.output(gramPanelsBytes(last))];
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
              panels,
            });
          }
          if (size === 4) lab.kernels.panel_quantize(last, count, panels);
          lab.kernels.panel_square(first, last, count, size, panels, stride, G);
        }
        lab.f64(G, before.length).forEach((got, at) => {
          const [a, b] = [first + Math.floor(at / stride), at % stride];
          const want = before[at]! + sumOver(count, (i) => u[i]! * centred(i, a) * centred(i, b));
          // A value is off by at most 2⁻¹⁵ of its element's norm.
          const quantization = 2.1 * 2 ** -15 * Math.sqrt(count) * norm(a) * norm(b);
          const bound = boundSum(count + 1) * Math.max(1, Math.abs(want));
          if (b <= a)
            assert.ok(
              Math.abs(got - want) <= bound + (size === 4 ? quantization : 0),
              `${label} [${a}, ${b}]: ${got} for ${want}`,
            );
        });
      }
    }
});

/** Index entries for the rows of a matrix at X. */
const indexRows = (lab: Lab, X: number, rows: number, columns: number) =>
  lab.input(Int32Array.from(tabulate(rows, 4, (i, k) => (k === 0 ? X + 4 * i * columns : 0))));

onEveryTile('panel_columns, panel_square: the products of all pairs of rows', (lab) => {
  for (const [order, depth] of [
    [1, 1],
    [6, PANEL_DEPTH],
    [21, 5],
  ] as const) {
    const [stride, columns] = [align(order, 4), depth + 3];
    const X = Float32Array.from(noise(order * columns, order));
    const [G, panels] = [
      lab.output(new Float64Array(stride * stride)),
      lab.output(gramPanelsBytes(order)),
    ];
    lab.kernels.panel_columns(
      order,
      0,
      depth,
      indexRows(lab, lab.input(X), order, columns),
      8,
      panels,
    );
    lab.kernels.panel_square(0, order, depth, 8, panels, stride, G);
    lab.f64(G, stride * stride).forEach((got, at) => {
      const [a, b] = [Math.floor(at / stride), at % stride];
      if (b > a) return;
      const want = a < order ? sumOver(depth, (j) => X[a * columns + j]! * X[b * columns + j]!) : 0;
      close(got, want, boundSum(depth), `${order} [${a}, ${b}]`);
    });
    lab.check(`order ${order}`);
  }
});

onEveryTile(
  'rows_quantize changes rows little, and makes their quantized products exact',
  (lab) => {
    for (const [order, d] of [
      [1, 4],
      [21, PANEL_DEPTH + 12],
    ] as const) {
      const stride = align(order, 4);
      // Rows of any magnitude, of zeros, of a single value, and of equal values, whose products are the largest.
      const values = noise(order * d, order);
      const special = [() => 0, (j: number) => Number(j === 3), () => -2047.9];
      const rows = tabulate(order, d, (i, j) =>
        i > 0 && i < 4 ? special[i - 1]!(j) : values[i * d + j]! * 10 ** (3 * i - 30),
      );
      const X = lab.output(Float32Array.from(rows));
      const G = lab.output(new Float64Array(stride * stride));
      const panels = lab.output(gramPanelsBytes(order));
      lab.kernels.rows_quantize(order, d, X);
      const rounded = lab.f32(X, order * d);
      const dot: Cell = (a, b) => sumOver(d, (j) => rounded[a * d + j]! * rounded[b * d + j]!);
      rows.forEach((value, at) => {
        const i = Math.floor(at / d);
        assert.ok(Math.abs(rounded[at]! - value) <= 2 ** -14 * Math.sqrt(dot(i, i)), `value ${at}`);
      });
      for (let left = 0; left < d; left += PANEL_DEPTH) {
        const depth = Math.min(PANEL_DEPTH, d - left);
        lab.kernels.panel_columns(order, left, depth, indexRows(lab, X, order, d), 4, panels);
        lab.kernels.panel_quantize(order, depth, panels);
        lab.kernels.panel_square(0, order, depth, 4, panels, stride, G);
      }
      lab.f64(G, order * stride).forEach((got, at) => {
        const [a, b] = [Math.floor(at / stride), at % stride];
        if (b > a) return;
        const bound = boundSum(d) * Math.sqrt(dot(a, a) * dot(b, b));
        assert.ok(Math.abs(got - dot(a, b)) <= bound, `${order} [${a}, ${b}]`);
      });
      lab.check(`order ${order}`);
    }
  },
);

onEveryTile('rows_centre computes √u (x − means), padded with zeros', (lab) => {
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

onEveryTile('gram_scale: mirrors the scaled lower triangle', (lab) => {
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
onEveryTile(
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

onEveryTile(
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

onEveryTile(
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
