// assembly/models/codes.ts and divergence.ts against float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, close, noise, onEveryBuild } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows } from '../helpers/samples.ts';
import { descentWorkBytes } from '../../src/engine/memory/bindings/models/codes-lanes.ts';
import { scaleWorkBytes } from '../../src/engine/memory/bindings/models/codes.ts';

// Rows for a full group of lanes, and for a partial one.
const [count, k, width] = [27, 5, 8];
const cells = (values: (i: number, t: number) => number, rows = count) =>
  Float32Array.from({ length: rows * width }, (_, at) => {
    return at % width < k ? values(Math.floor(at / width), at % width) : 0;
  });
const V = noise(k * 12, 3);
/** G = V Vᵀ, the last vector of zeros. */
const gram = (s: number, t: number) =>
  s === k - 1 || t === k - 1
    ? 0
    : Array.from({ length: 12 }, (_, j) => V[s * 12 + j]! * V[t * 12 + j]!).reduce((a, b) => a + b);
const A = noise(count * k, 4, 2);
const [G, products] = [cells(gram, width), cells((i, t) => (t === k - 1 ? 0 : A[i * k + t]!))];

type CodeOptions = { readonly positive: boolean; readonly l1: number; readonly l2: number };

const computeObjective = (w: ArrayLike<number>, i: number, { l1, l2 }: CodeOptions) => {
  let sum = 0;
  for (let t = 0; t < k; t++) {
    sum += l1 * Math.abs(w[t]!) + (l2 / 2) * w[t]! ** 2 - products[i * width + t]! * w[t]!;
    for (let s = 0; s < k; s++) sum += 0.5 * w[t]! * G[s * width + t]! * w[s]!;
  }
  return sum;
};

for (const ask of [
  { positive: true, l1: 0, l2: 0 },
  { positive: true, l1: 0.2, l2: 0.1 },
  { positive: false, l1: 0.3, l2: 0 },
]) {
  onEveryBuild(`codes_descend minimizes the objective, ${JSON.stringify(ask)}`, (lab) => {
    const W = lab.output(cells(() => 0));
    const limits = [ask.positive ? 1 : 0, ask.l1, ask.l2, 3000, 1e-12] as const;
    const [g, a, work] = [lab.input(G), lab.input(products), lab.output(descentWorkBytes(width))];
    const total = lab.kernels.codes_descend(count, k, width, g, ...limits, 0, a, W, work);
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const w = lab.f32(W + i * width * 4, width);
      const least = computeObjective(w, i, ask);
      sum += least;
      assert.is(w[k - 1], 0, 'nothing is made of a vector of zeros');
      for (let t = 0; t < k - 1; t++) {
        for (const step of [-0.01, 0.01]) {
          const other = Array.from(w, (x, s) => (s === t ? x + step : x));
          if (ask.positive && other[t]! < 0) continue;
          assert.ok(computeObjective(other, i, ask) > least - 1e-6, `row ${i}, code ${t}`);
        }
      }
      assert.ok(!ask.positive || w.every((x) => x >= 0));
    }
    close(total, sum, 1e-5, 'what is minimized');
    lab.check('codes');
  });
}

onEveryBuild('codes_descend gives the same codes for a batch as for single rows', (lab) => {
  for (const positive of [0, 1]) {
    lab.reset();
    const start = cells((i, t) => ((i + t) % 3) / 4);
    const [g, a, work] = [lab.input(G), lab.input(products), lab.output(descentWorkBytes(width))];
    const [together, alone] = [lab.output(start), lab.output(start)];
    const ask = [k, width, g, positive, 0.1, 0.05, 4, 0.01, 0] as const;
    const total = lab.kernels.codes_descend(count, ...ask, a, together, work);
    let sum = 0;
    for (let at = 0; at < count * width * 4; at += width * 4) {
      sum += lab.kernels.codes_descend(1, ...ask, a + at, alone + at, work);
    }
    assert.equal([...lab.f32(together, count * width)], [...lab.f32(alone, count * width)]);
    assert.is(total, sum);
    lab.check('together');
  }
});

for (const most of [0, 6]) {
  for (const positive of [0, 1]) {
    const name = `${most} nonzero codes together, ${positive ? 'positive' : 'any sign'}`;
    onEveryBuild(`codes_settle converges with nearly collinear atoms, ${name}`, (lab) => {
      // Vectors of length 1 with a product of .99: sweeps alone need hundreds. The last two are equal.
      const near = cells((s, t) => (s === t || Math.min(s, t) === k - 2 ? 1 : 0.99), width);
      const a = cells((i, t) => 2 + 0.1 * products[i * width + Math.min(t, k - 2)]!);
      const [l1, l2] = [0.01, 0];
      const W = lab.output(cells((i, t) => (t === i % k ? 0.5 : 0)));
      const work = lab.output(8 * most ** 2 + 12 * most + 4 * width);
      const ask = [count, k, width, lab.input(near), positive, l1, l2] as const;
      const sweeps = most > 0 ? 12 : 5000;
      const places = [0, most, lab.input(a), W, work] as const;
      const total = lab.kernels.codes_settle(...ask, sweeps, 1e-10, ...places);
      let sum = 0;
      for (let i = 0; i < count; i++) {
        const w = lab.f32(W + i * width * 4, width);
        for (let t = 0; t < k; t++) {
          let slope = -a[i * width + t]!;
          for (let s = 0; s < k; s++) slope += near[t * width + s]! * w[s]!;
          sum += w[t]! * (slope - a[i * width + t]!) * 0.5 + l1 * Math.abs(w[t]!);
          // Where a code is 0, moving it gains nothing; else the slope is that of the penalty.
          const above = positive === 1 ? -slope - l1 : Math.abs(slope) - l1;
          const off = w[t] !== 0 ? Math.abs(slope + l1 * Math.sign(w[t]!)) : above;
          // The last sweep has moved each of k codes by at most 1e-5 of them all.
          assert.ok(off < k * 1e-5 * Math.hypot(...w), `row ${i}, code ${t}: ${off}`);
          assert.ok(positive === 0 || w[t]! >= 0);
        }
      }
      close(total, sum, 2e-6 * count, 'what is minimized');
      lab.check('settled');
    });
  }
}

onEveryBuild('codes_scale lowers the objective, and codes_gram computes S + WᵀW', (lab) => {
  const positive = (values: Float32Array) => lab.input(values.map(Math.abs));
  const start = cells(() => 0.5);
  const W = lab.output(start);
  const [g, a, work] = [positive(G), positive(products), lab.output(scaleWorkBytes(width))];
  const step = () => lab.kernels.codes_scale(count, k, width, g, 0.1, 0.1, 0, a, W, work);
  const values = Array.from({ length: 50 }, step);
  values.forEach((value, i) => assert.ok(i === 0 || value <= values[i - 1]! + 1e-5, `step ${i}`));
  assert.ok(values[49]! < values[0]! - 0.1);
  const before = noise(width * width, 9);
  const S = lab.output(before);
  lab.kernels.codes_gram(count, k, width, 0, W, S);
  const w = lab.f32(W, count * width);
  const want = before.map((old, at) => {
    let sum = old;
    for (let i = 0; i < count; i++) {
      sum += w[i * width + Math.floor(at / width)]! * w[i * width + (at % width)]!;
    }
    return sum;
  });
  allClose(lab.f64(S, width * width), want, 1e-12, 'S');
  const rounded = lab.output(before);
  lab.kernels.codes_moments(count, k, width, 0, W, W, rounded, work);
  allClose(lab.f64(rounded, width * width), want, count * 2 ** -24 * Math.max(...want), 'S in f32');
  lab.check('scale');
});

onEveryBuild(
  'codes_pursue selects the most correlated atoms and fits least-squares codes',
  (lab) => {
    for (const positive of [0, 1]) {
      lab.reset();
      const W = lab.output(count * width * 4);
      const most = 2;
      const work = lab.output(8 * (most + 2) * most + 4 * (width + most));
      const places = [lab.input(G), positive, most, lab.input(products), W, work] as const;
      lab.kernels.codes_pursue(count, k, width, ...places);
      for (let i = 0; i < count; i++) {
        const w = lab.f32(W + i * width * 4, width);
        const chosen = [...w.keys()].filter((t) => w[t] !== 0);
        assert.ok(chosen.length <= most);
        if (positive) assert.ok(w.every((x) => x >= 0));
        else {
          // The residual is orthogonal to the chosen atoms.
          for (const t of chosen) {
            let left = products[i * width + t]!;
            for (let s = 0; s < k; s++) left -= G[s * width + t]! * w[s]!;
            close(left, 0, 1e-5, `row ${i}, atom ${t}`);
          }
          const size = (t: number) => Math.abs(products[i * width + t]!);
          const first = [...w.keys()].reduce((best, t) => (size(t) > size(best) ? t : best), 0);
          assert.ok(chosen.includes(first), `row ${i}: ${first}`);
        }
      }
      lab.check('pursuit');
    }
  },
);

onEveryBuild(
  'codes_threshold soft-thresholds, and codes_penalty sums the L1 and L2 terms',
  (lab) => {
    const a = lab.input(Float32Array.of(3, -3, 0.5, 0));
    const W = lab.output(16);
    lab.kernels.codes_threshold(4, 0, 1, a, W);
    allClose(lab.f32(W, 4), [2, -2, 0, 0], 0, 'any sign');
    close(lab.kernels.codes_penalty(1, 4, 2, 1, 0, W), 2 * 4 + 4, 1e-12, 'penalty');
    lab.kernels.codes_threshold(4, 1, 1, a, W);
    allClose(lab.f32(W, 4), [2, 0, 0, 0], 0, 'not negative');
    lab.check('threshold');
  },
);

onEveryBuild('atoms_descend lowers the objective and keeps atom norms at most 1', (lab) => {
  const d = 9;
  const start = cells((j, t) => ((j + 2 * t) % 5) / 4, d);
  const square = cells((s, t) => (s === t ? 3 : 0.5), width);
  const wanted = cells((j, t) => noise(d * width, 6, 2)[j * width + t]!, d);
  const evaluateObjective = (v: ArrayLike<number>) => {
    let sum = 0;
    for (let j = 0; j < d; j++) {
      for (let t = 0; t < k; t++) {
        sum -= v[j * width + t]! * wanted[j * width + t]!;
        for (let s = 0; s < k; s++) {
          sum += 0.5 * v[j * width + t]! * square[t * width + s]! * v[j * width + s]!;
        }
      }
    }
    return sum;
  };
  for (const positive of [0, 1]) {
    lab.reset();
    const V = lab.output(start);
    let last = Infinity;
    for (let sweep = 0; sweep < 5; sweep++) {
      const places = [lab.input(square), positive, 1, lab.input(wanted), V] as const;
      lab.kernels.atoms_descend(d, k, width, ...places);
      const v = lab.f32(V, d * width);
      const value = evaluateObjective(v);
      assert.ok(value <= last + 1e-5, `sweep ${sweep}: ${value}, before ${last}`);
      last = value;
      for (let t = 0; t < k; t++) {
        const atom = Array.from({ length: d }, (_, j) => v[j * width + t]!);
        assert.ok(Math.hypot(...atom) < 1 + 1e-6);
        assert.ok(positive === 0 || atom.every((x) => x >= 0));
      }
    }
    lab.check('atoms');
  }
});

onEveryBuild('pairs_nearest pairs each row with its nearest candidate', (lab) => {
  const z = lab.input(Float32Array.from({ length: 5 * 4 }, (_, at) => (at >> 2) ** 2));
  const lists = lab.input(Int32Array.of(0, 3, 2, 4, 3, 0, 4, 2));
  const pairs = lab.output(16);
  lab.kernels.pairs_nearest(2, 3, 4, lists, z, pairs);
  assert.equal([...lab.i32(pairs, 4)], [0, 2, 3, 2]);
  lab.check('nearest');
});

onEveryBuild('pairs_pull computes the pairwise loss and its gradient', (lab) => {
  const z = cells((i, t) => noise(count * k, 8)[i * k + t]!);
  const pairs = [0, 1, 2, 3, 0, 5];
  for (const margin of [0, 0.9]) {
    lab.reset();
    const cost = (at: ArrayLike<number>) => {
      let sum = 0;
      for (let p = 0; p < pairs.length; p += 2) {
        let apart = 0;
        for (let t = 0; t < k; t++) {
          apart += (at[pairs[p]! * width + t]! - at[pairs[p + 1]! * width + t]!) ** 2;
        }
        sum += 0.5 * (margin > 0 ? Math.max(0, margin - apart) : apart);
      }
      return sum;
    };
    const [U, places] = [lab.output(new Float32Array(count * width)), lab.input(z)];
    const losses = lab.output(new Float64Array(count));
    const list = lab.input(Int32Array.from(pairs));
    const pull = (first: number, last: number) =>
      lab.kernels.pairs_pull(3, width, list, 0.5, margin, first, last, places, U, losses);
    // The first range splits two pairs.
    const head = pull(0, 3);
    assert.ok(lab.f32(U + 12 * width, (count - 3) * width).every((x) => x === 0));
    close(head + pull(3, count), cost(z), 1e-5, 'cost');
    close(lab.f64(losses, count)[0]! + lab.f64(losses, count)[2]!, cost(z), 1e-5, 'losses');
    const slope = Array.from(z, (_, at) => {
      const moved = (by: number) => Array.from(z, (x, i) => (i === at ? x + by : x));
      return (cost(moved(1e-5)) - cost(moved(-1e-5))) / 2e-5;
    });
    allClose(lab.f32(U, count * width), slope, 1e-4, `gradient, margin ${margin}`);
    lab.check('pairs');
  }
});

onEveryBuild('codes: a row of weight 2 counts as two rows in every sum', (lab) => {
  const twice = (values: Float32Array) =>
    lab.output(Float32Array.of(...values, ...values.subarray(0, width)));
  const weights = lab.input(Float64Array.from({ length: count }, (_, i) => (i === 0 ? 2 : 1)));
  const start = cells((i, t) => ((3 * i + t) % 4) / 4);
  const [g, a, more] = [lab.input(G), lab.input(products), twice(products)];
  const work = lab.output(scaleWorkBytes(width));
  const computeSums = (rows: number, own: number, A: number, W: number) => {
    const S = lab.output(new Float64Array(width * width));
    const ask = [rows, k, width, g] as const;
    const scaled = lab.kernels.codes_scale(...ask, 0.1, 0.2, own, A, W, work);
    const descended = lab.kernels.codes_descend(...ask, 1, 0.1, 0.2, 3, 0, own, A, W, work);
    lab.kernels.codes_gram(rows, k, width, own, W, S);
    const penalty = lab.kernels.codes_penalty(rows, width, 0.1, 0.2, own, W);
    return [scaled, descended, penalty, ...lab.f64(S, width * width)];
  };
  const found = computeSums(count, weights, a, lab.output(start));
  allClose(found, computeSums(count + 1, 0, more, twice(start)), 1e-12, 'sums');
  lab.check('weights');
});

const columns = 21;
const rows = randomRows({ count, columns, classes: 2, seed: 4 });
onEveryBuild('divergence_sparse computes the KL divergence, and each update lowers it', (lab) => {
  const { directory } = placeRows(lab, rows, 'csr');
  const values = cells((j, t) => 0.1 + ((j * 7 + t * 3) % 10) / 10, columns);
  const H = lab.output(values);
  const W = lab.output(cells(() => 0.3));
  const work = lab.output(4 * (columns + 4) * (width + 1));
  let last = Infinity;
  for (let pass = 0; pass < 4; pass++) {
    const h = lab.f32(H, columns * width);
    const sums = new Float32Array(width);
    h.forEach((x, at) => (sums[at % width]! += x));
    const [N, weights] = [new Float64Array(columns * width), new Float64Array(width)].map((x) =>
      lab.output(x),
    ) as [number, number];
    const total = lab.kernels.divergence_sparse(
      count,
      directory,
      k,
      width,
      H,
      lab.input(sums),
      0,
      0,
      2,
      0,
      W,
      N,
      weights,
      work,
    );
    const w = lab.f32(W, count * width);
    let want = 0;
    for (let i = 0; i < count; i++) {
      const x = new Map(listRowPairs(rows, i));
      for (let j = 0; j < columns; j++) {
        let y = 0;
        for (let t = 0; t < k; t++) y += w[i * width + t]! * h[j * width + t]!;
        const own = x.get(j) ?? 0;
        want += own > 0 ? own * Math.log(own / y) - own + y : y;
      }
    }
    close(total, want, 1e-4, `pass ${pass}`);
    assert.ok(total < last, `pass ${pass}: ${total}, before ${last}`);
    last = total;
    lab.kernels.divergence_columns(columns, width, 0, 0, N, weights, H);
  }
  lab.check('sparse divergence');
});

onEveryBuild('codes_extrapolate extends the last step, clipped at 0 or a positive floor', (lab) => {
  const [now, before] = [
    Float32Array.of(8, 6, 1.5, 0.5, 0, 0, 0, 0),
    Float32Array.of(4, 20, 1, 2, 1, 0, 0, 0),
  ];
  const [x, y, p, q] = [lab.output(now), lab.output(now), lab.output(before), lab.output(before)];
  lab.kernels.codes_extrapolate(8, 0.5, x, p);
  lab.kernels.codes_extrapolate_positive(1, 8, 0.5, 1 / 8, 1 / 32, y, q);
  assert.equal([...lab.f32(x, 5)], [10, 0, 1.75, 0, 0]);
  assert.equal([...lab.f32(y, 5)], [10, 3, 2, 0.5, 0]);
  for (const saved of [p, q]) assert.equal([...lab.f32(saved, 8)], [...now]);
  lab.check('extrapolated');
});

onEveryBuild('dense divergence kernels handle zeros and missing values', (lab) => {
  const X = lab.input(Float32Array.of(6, 0, NaN, 0, 1, 2, 0, 0));
  const Y = lab.output(Float32Array.of(2, 3, 5, 0, 4, 2, 0, 0));
  const want = 6 * Math.log(3) - 4 + 3 + 2 * (Math.log(1 / 4) + 3);
  close(
    lab.kernels.divergence_dense(2, 16, lab.input(Float64Array.of(1, 2)), X, Y),
    want,
    2 ** -21 * want,
    'divergence',
  );
  const ratios = lab.output(Float32Array.of(2, 3, 5, 0, 4, 2, 0, 0));
  lab.kernels.divergence_ratios(8, X, ratios);
  for (const at of [Y, ratios]) assert.equal([...lab.f32(at, 8)], [3, 0, 1, 0, 0.25, 1, 0, 0]);
  const W = lab.output(Float32Array.of(2, 2, 1, 0));
  lab.kernels.divergence_codes(1, 4, lab.input(Float32Array.of(3, 1, 1, 0)), 1, 2, Y, W);
  assert.equal([...lab.f32(W, 4)], [0.75, 0, 0.25, 0]);
  lab.check('dense divergence');
});

test.run();
