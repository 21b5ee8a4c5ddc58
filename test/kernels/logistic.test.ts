// The kernels of binary logistic regression against float64 sums over plain arrays.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, noise, onEveryBuild, type Lab } from '../helpers/lab.ts';
import {
  listRowPairs,
  placeRows,
  randomRows,
  storages,
  type SampleRows,
} from '../helpers/samples.ts';
import { gramWorkBytes } from '../../src/models/core/work-sizes.ts';
import { sigmoid } from '../oracle/logistic.ts';

const weights = { c0: 0.5, c1: 2 } as const;
const workBytes = (d: number) => 2 * (d + 17) * 4 + 8 * (d + 2) + 256;

/** Number of rows, and share of nonzero pixels. */
type Size = { readonly count: number; readonly ink: number };

/** Rows with their values of a pass. */
function problem(seed: number, columns: number, { count, ink }: Size) {
  // A power of two: f32 rows are multiplied with it in f64, all others in f32.
  const rows = { ...randomRows({ count, columns, classes: 2, seed, ink }), scale: 2 ** -8 };
  const n = rows.pixels.length;
  const pairs = rows.pixels.map((_, i) => listRowPairs(rows, i));
  const [z, v] = [noise(n, seed + 1, 6), noise(columns + 1, seed + 3, 2)];
  return { rows, n, d: columns, pairs, z, v, y: Array.from(rows.targets, (k) => 2 * k - 1) };
}
type Problem = ReturnType<typeof problem>;

const shapes = [1, 4, 7, 33] as const;

type Body = (p: Problem, place: () => RowArguments, label: string) => void;

/** Runs `body` for every storage and some widths, and with so many rows. */
function everySize(lab: Lab, sizes: readonly Size[], body: Body): void {
  const problems = shapes.flatMap((width) => sizes.map((size) => problem(width, width, size)));
  for (const p of problems) {
    for (const storage of storages) {
      const place = () => {
        lab.reset();
        return placeHead(lab, p.rows, storage);
      };
      body(p, place, `${storage} d=${p.d} n=${p.n}`);
    }
  }
}
const everyway = (lab: Lab, body: Body) => everySize(lab, [{ count: 23, ink: 0.5 }], body);

function placeHead(lab: Lab, rows: SampleRows, storage: (typeof storages)[number]) {
  const { code, directory, scale } = placeRows(lab, rows, storage);
  return [code, rows.pixels.length, directory, rows.columns, scale] as const;
}
type RowArguments = ReturnType<typeof placeHead>;

const dot = (pairs: Problem['pairs'][number], v: Float64Array) =>
  pairs.reduce((sum, [j, x]) => sum + x * v[j]!, v[v.length - 1]!);

/** Σ_i a_i x_i with a last element Σ a_i. */
function combine({ pairs, d }: Problem, a: readonly number[]): Float64Array {
  const out = new Float64Array(d + 1);
  pairs.forEach((row, i) => {
    for (const [j, x] of row) out[j]! += a[i]! * x;
    out[d]! += a[i]!;
  });
  return out;
}

const entropy = (a: number) => (a <= 0 || a >= 1 ? 0 : -a * Math.log(a) - (1 - a) * Math.log1p(-a));

function curvature(m: number, moved: number): number {
  const own = sigmoid(m) * sigmoid(-m);
  if (m >= 0) return own;
  const bound = m < -1e-3 ? Math.tanh(-m / 2) / (-2 * m) : 0.25;
  return own + Math.min(1, Math.abs(moved)) * Math.max(0, bound - own);
}

onEveryBuild('logistic_evaluate: scores, loss, gradients and curvature of every row', (lab) => {
  // Rows go in groups of 32, and in pairs.
  const sizes = [1, 23, 70].map((count) => ({ count, ink: 0.5 }));
  everySize(lab, sizes, (p, place, label) => {
    for (const isSplit of [true, false]) {
      const head = place();
      const { n, d } = p;
      const [start, h] = [noise(2 * (d + 1), 9), noise(n, 8)];
      const [zAt, hAt] = [lab.output(p.z), lab.output(h)];
      const [g, sums] = [lab.output(start), lab.output(new Float64Array(4))];
      const apart = isSplit ? 8 * (d + 1) : 0;
      lab.kernels.logistic_evaluate(
        ...head,
        weights.c0,
        weights.c1,
        lab.input(p.v),
        zAt,
        hAt,
        g,
        apart,
        sums,
        lab.output(workBytes(d)),
      );
      lab.check(label);
      const z = Float64Array.from(p.pairs, (row) => dot(row, p.v));
      allClose(lab.f64(zAt, n), z, 1e-11, `${label} z`);
      const c = p.y.map((y) => (y > 0 ? weights.c1 : weights.c0));
      const m = p.y.map((y, i) => y * z[i]!);
      const a = m.map((margin) => sigmoid(-margin));
      const own = m.map((margin, i) => c[i]! * curvature(margin, z[i]! - p.z[i]!));
      allClose(lab.f64(hAt, n), own, 1e-11, `${label} h`);
      const slopes = a.map((dual, i) => -c[i]! * p.y[i]! * dual);
      const of = (wanted: (y: number) => boolean) =>
        combine(
          p,
          slopes.map((slope, i) => (wanted(p.y[i]!) ? slope : 0)),
        );
      const parts = isSplit
        ? [...of((y) => y < 0), ...of((y) => y > 0)]
        : [...of(() => true), ...new Float64Array(d + 1)];
      const gradients = parts.map((value, j) => value + start[j]!);
      allClose(lab.f64(g, 2 * (d + 1)), gradients, 1e-10, `${label} g`);
      const sum = (term: (i: number) => number) => p.y.reduce((all, _, i) => all + term(i), 0);
      const want = [
        sum((i) => c[i]! * (Math.max(-m[i]!, 0) + Math.log1p(Math.exp(-Math.abs(m[i]!))))),
        sum((i) => c[i]! * entropy(a[i]!)),
        sum((i) => (m[i]! < 0 ? 1 : 0)),
        sum((i) => own[i]!),
      ];
      allClose(lab.f64(sums, 4), want, 1e-10, `${label} sums`);
    }
  });
});

onEveryBuild(
  'logistic_evaluate: losses of rows that are all but certain keep their digits',
  (lab) => {
    everyway(lab, (p, place, label) => {
      for (const offset of [7, 40, 600]) {
        const head = place();
        const v = new Float64Array(p.d + 1).fill(offset, p.d);
        const [z, h, g] = [p.n, p.n, p.d + 1].map((n) => lab.output(new Float64Array(n)));
        const sums = lab.output(new Float64Array(4));
        lab.kernels.logistic_evaluate(
          ...head,
          0,
          1,
          lab.input(v),
          z!,
          h!,
          g!,
          0,
          sums,
          lab.output(workBytes(p.d)),
        );
        const want = p.y.filter((y) => y > 0).length * Math.log1p(Math.exp(-offset));
        const [loss = NaN] = lab.f64(sums, 1);
        assert.ok(Math.abs(loss - want) <= 1e-11 * want, `${label} ${offset}: ${loss}, is ${want}`);
      }
    });
  },
);

onEveryBuild(
  'logistic_product, logistic_diagonal, logistic_moments: Σ h x xᵀ times a vector, its diagonal, and Σ h x',
  (lab) => {
    everyway(lab, (p, place, label) => {
      const { n, d } = p;
      const h = noise(n, 5).map(Math.abs);
      let head = place();
      const [hAt, vAt] = [lab.input(h), lab.input(p.v)];
      const start = noise(d + 1, 6);
      let out = lab.output(start);
      lab.kernels.logistic_product(...head, hAt, vAt, out, lab.output(workBytes(d)));
      lab.check(label);
      const product = combine(
        p,
        p.pairs.map((row, i) => h[i]! * dot(row, p.v)),
      );
      const wanted = product.map((value, j) => value + start[j]!);
      allClose(lab.f64(out, d + 1), wanted, 1e-10, `${label} product`);

      head = place();
      const again = lab.input(h);
      out = lab.output(new Float64Array(d + 1));
      lab.kernels.logistic_diagonal(...head, again, out, lab.output(workBytes(d)));
      lab.check(label);
      const squares = new Float64Array(d + 1);
      p.pairs.forEach((row, i) => {
        for (const [j, x] of row) squares[j]! += h[i]! * x * x;
        squares[d]! += h[i]!;
      });
      allClose(lab.f64(out, d + 1), squares, 1e-11, `${label} diagonal`);

      head = place();
      const [weights, both] = [lab.input(h), lab.output(new Float64Array(2 * (d + 1)))];
      lab.kernels.logistic_moments(...head, weights, both, 8 * (d + 1), lab.output(workBytes(d)));
      lab.check(label);
      const moments = Float64Array.of(...squares, ...combine(p, [...h]));
      allClose(lab.f64(both, 2 * (d + 1)), moments, 1e-11, `${label} moments`);
    });
  },
);

/** Weights of rows if each stands for all whose curvatures add up to `spacing`. */
function sampled(h: Float64Array, spacing: number): number[] {
  let left = spacing / 2;
  return Array.from(h, (own) => {
    if (own >= spacing) return own;
    left += own;
    if (left < spacing) return 0;
    left -= spacing;
    return spacing;
  });
}

onEveryBuild('logistic_gram, gram_square: chosen features, all rows or a sample', (lab) => {
  // Dense rows are multiplied 256 at a time; pixels are dense if few are 0.
  const sizes = [
    { count: 23, ink: 0.5 },
    { count: 300, ink: 0.95 },
  ];
  everySize(lab, sizes, (p, place, label) => {
    const { n, d } = p;
    const h = noise(n, 5).map(Math.abs);
    const all = Array.from({ length: d + 1 }, (_, j) => j);
    for (const [list, spacing] of [
      [all, 0],
      [all.filter((j) => j % 2 === 0), 0.7],
      [all.slice(0, d), 0],
    ] as const) {
      const counted = sampled(h, spacing);
      const k = list.length;
      const head = place();
      const map = new Int32Array(d + 1).fill(-1);
      list.forEach((j, slot) => (map[j] = slot));
      const cells = (k * (k + 1)) / 2;
      const bytes = (4 * cells + 15) & ~15;
      const G = lab.output(new Uint8Array(2 * bytes));
      const work = lab.output(Math.max(workBytes(d), gramWorkBytes(k)));
      const [hAt, mapAt] = [lab.input(h), lab.input(map)];
      // The same twice: two partitions.
      for (const part of [0, 1]) {
        lab.kernels.logistic_gram(...head, spacing, hAt, mapAt, k, G + part * bytes, work);
      }
      const stride = (k + 3) & ~3;
      const out = lab.output(k * stride * 4);
      lab.kernels.gram_square(k, 2, bytes, G, stride, out);
      lab.check(label);
      const want = new Float64Array(k * stride);
      p.pairs.forEach((row, i) => {
        const own = [
          ...row.filter(([j]) => map[j]! >= 0),
          ...(map[d]! >= 0 ? [[d, 1] as const] : []),
        ];
        for (const [a, x] of own) {
          for (const [b, y] of own) want[map[a]! * stride + map[b]!]! += 2 * counted[i]! * x * y;
        }
      });
      // No term is below 0, so each of the roundings of a sum costs 2⁻²⁴ of it at most.
      const bound = want.map((value) => (n + 8) * 2 ** -24 * value);
      allClose(lab.f32(out, k * stride), want, bound, `${label} k=${k} spacing=${spacing}`);
    }
  });
});

onEveryBuild('logistic_violations and what is made of them', (lab) => {
  for (const d of [1, 2, 9]) {
    const w = noise(d, 1).map((x, j) => (j % 2 === 0 ? 0 : x));
    const g = noise(d, 2, 3);
    const [l1, l2] = [1, 0.5];
    const slope = g.map((value, j) => value + l2 * w[j]!);
    for (const near of [1, 0.6]) {
      lab.reset();
      const [wAt, gAt, out, fresh] = [
        lab.input(w),
        lab.input(g),
        lab.output(d * 8),
        lab.output(d * 8),
      ];
      const count = lab.kernels.logistic_violations(d, l1, l2, near, wAt, gAt, out, fresh);
      const off = slope.map((s, j) =>
        w[j] === 0 ? Math.max(0, Math.abs(s) - near) : Math.abs(s + Math.sign(w[j]!) * l1),
      );
      allClose(lab.f64(out, d), off, 1e-14, `violations d=${d}`);
      const wanted = off.filter((value, j) => w[j] === 0 && value > 0);
      allClose(lab.f64(fresh, count), wanted, 1e-14, `fresh d=${d}`);
      const list = lab.output(d * 4);
      for (const most of [d, 1]) {
        const picked = lab.kernels.logistic_pick(d, 0.5, most, wAt, out, list);
        let others = 0;
        const isPicked = (value: number, j: number) =>
          w[j] !== 0 || (value >= 0.5 && others++ < most);
        const all = Array.from(off, (value, j) => (isPicked(value, j) ? j : -1)).filter(
          (j) => j >= 0,
        );
        assert.equal(Array.from(lab.i32(list, picked)), all, `picked d=${d}`);
      }
      const used = lab.kernels.logistic_priorities(d, 10, 0.5, wAt, out);
      assert.is(used, w.filter((value) => value !== 0).length);
      const ranked = off.map((value, j) => (w[j] !== 0 ? value + 10 : value < 0.5 ? 0 : value));
      allClose(lab.f64(out, d), ranked, 1e-14, `priorities d=${d}`);
    }
    lab.reset();
    const m = noise(d, 3).map((x) => 1 + Math.abs(x));
    const [wAt, gAt, mAt] = [lab.input(w), lab.input(g), lab.input(m)];
    const [free, step] = [lab.output(d * 8), lab.output(noise(d, 4, 2))];
    lab.kernels.logistic_free(d, l1, l2, wAt, gAt, free);
    const rest = slope.map((s, j) => {
      if (w[j] !== 0) return -s - Math.sign(w[j]!) * l1;
      return Math.abs(s) > l1 ? -s + Math.sign(s) * l1 : 0;
    });
    allClose(lab.f64(free, d), rest, 1e-14, `free d=${d}`);
    const given = lab.f64(step, d);
    lab.kernels.f64_mask(d, free, step);
    lab.kernels.logistic_project(d, free, wAt, step);
    const cut = given.map((s, j) => {
      if (rest[j] === 0) return 0;
      const sign = w[j] === 0 ? rest[j]! : w[j]!;
      return (w[j]! + s) * sign < 0 ? -w[j]! : s;
    });
    allClose(lab.f64(step, d), cut, 1e-14, `projected d=${d}`);
    lab.kernels.logistic_shrink(d, l1, l2, wAt, gAt, mAt, step);
    const shrunk = slope.map((s, j) => {
      const aim = m[j]! * w[j]! - s;
      return (Math.sign(aim) * Math.max(0, Math.abs(aim) - l1)) / m[j]! - w[j]!;
    });
    allClose(lab.f64(step, d), shrunk, 1e-13, `shrunk d=${d}`);
    lab.check(`d=${d}`);
  }
});

onEveryBuild('logistic_precondition: columns count from their means', (lab) => {
  lab.reset();
  const [d, l2] = [5, 0.3];
  const rows = Array.from({ length: 12 }, (_, i) =>
    Array.from(noise(d, 20 + i), (x, j) => x + 10 * j),
  );
  const s = noise(rows.length, 40).map((x) => 0.1 + Math.abs(x));
  const sum = (of: (row: readonly number[], i: number) => number) =>
    rows.reduce((total, row, i) => total + s[i]! * of(row, i), 0);
  const all = sum(() => 1);
  const columns = Array.from({ length: d }, (_, j) => j);
  const sums = Float64Array.of(...columns.map((j) => sum((row) => row[j]!)), all);
  const squares = Float64Array.of(...columns.map((j) => sum((row) => row[j]! ** 2) + l2), all);
  const r = noise(d + 1, 60);
  const [means, diagonal, residual] = [lab.output(sums), lab.output(squares), lab.input(r)];
  const out = lab.output((d + 1) * 8);
  lab.kernels.logistic_centre(d, means, diagonal);
  lab.kernels.logistic_precondition(d, means, diagonal, residual, out);
  // M out = r, by its terms: the intercept moves with the columns, which count from their means.
  const found = lab.f64(out, d + 1);
  const mean = columns.map((j) => sums[j]! / all);
  const moved = all * (found[d]! + mean.reduce((total, m, j) => total + m * found[j]!, 0));
  const product = columns.map((j) => {
    const spread = sum((row) => (row[j]! - mean[j]!) ** 2) + l2;
    return spread * found[j]! + mean[j]! * moved;
  });
  allClose([...product, moved], r, 1e-9, 'M out');
  lab.check('preconditioned');
});

onEveryBuild(
  'fields_bound: bounds of columns, values and lengths, from both ends of the rows',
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

test.run();
