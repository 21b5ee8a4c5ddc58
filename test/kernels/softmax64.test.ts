// assembly/models/softmax64.ts, softmax-coordinates.ts and the classes' part of logistic/centre.ts against plain float64: K = 2…67, every tail.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, close, lengths, noise, onEveryBuild, type Lab } from '../helpers/lab.ts';
import { createMlrProblem } from '../helpers/mlr.ts';
import {
  listRowPairs,
  placeRows,
  randomRows,
  storages,
  type SampleRows,
} from '../helpers/samples.ts';
import * as oracle from '../oracle/softmax.ts';
import { gamma, sum, U64 } from '../oracle/rounding.ts';

const classCounts = lengths.slice(2);
const widths = [1, 5, 16, 19, 33];
/** f64 of a row: K padded to 2. */
const padClassCount = (classes: number) => (classes + 1) & ~1;

function pad(values: ArrayLike<number>, classes: number, padding = 0): Float64Array {
  const lanes = padClassCount(classes);
  const out = new Float64Array((values.length / classes) * lanes).fill(padding);
  for (let at = 0; at < values.length; at++) {
    out[Math.floor(at / classes) * lanes + (at % classes)] = values[at]!;
  }
  return out;
}

function unpad(values: Float64Array, classes: number): number[] {
  const lanes = padClassCount(classes);
  const padding = values.filter((_, at) => at % lanes >= classes);
  assert.ok(
    padding.every((value) => value === 0),
    'the padding stays 0',
  );
  return [...values].filter((_, at) => at % lanes < classes);
}

const drawRows = (classes: number): SampleRows =>
  randomRows({
    count: 6,
    columns: widths[classes % widths.length]!,
    classes,
    seed: classes * 100,
  });

onEveryBuild('softmax_gradient: loss and gradient within f64 bounds, all storages', (lab) => {
  for (const K of classCounts) {
    const rows = drawRows(K);
    const intercept = K % 3 > 0;
    const problem = createMlrProblem(rows, K, intercept, K);
    const want = oracle.gradient(problem, oracle.double);
    const wrong = problem.rows.filter((row, i) => {
      const { z } = oracle.scores(problem, row);
      return z.indexOf(Math.max(...z)) !== rows.targets[i];
    }).length;
    const before = noise(want.value.length, 5);
    for (const storage of storages) {
      lab.reset();
      const { code, directory, scale } = placeRows(lab, rows, storage);
      const bytes = padClassCount(K) * 8;
      const [w, g] = [lab.input(pad(problem.weights, K)), lab.output(pad(before, K))];
      const sums = lab.output(Float64Array.of(1, 0, 50));
      const work = lab.output(bytes + 2 * (rows.columns + 16) * 4);
      lab.kernels.softmax_gradient(
        code,
        rows.pixels.length,
        directory,
        rows.columns,
        scale,
        K,
        bytes,
        intercept ? 1 : 0,
        0,
        w,
        0,
        g,
        sums,
        work,
      );
      const label = `${storage} K=${K} intercept=${intercept}`;
      lab.check(label);
      const got = lab.f64(sums, 3);
      close(got[0]! - 1, want.loss, want.lossBound + 4 * U64 * (1 + want.loss), `${label}: loss`);
      assert.is(got[2], 50 + wrong, label);
      const total = want.value.map((value, at) => value + before[at]!);
      const rounding = gamma(rows.pixels.length + 1, 2 * U64);
      const bound = want.bound.map(
        (b, at) => b + rounding * (Math.abs(before[at]!) + want.size[at]!),
      );
      allClose(
        unpad(lab.f64(g, before.length === 0 ? 0 : pad(before, K).length), K),
        total,
        bound,
        label,
      );
    }
  }
});

onEveryBuild('softmax_gradient: a row far on its side has the loss e^−t, not 0', (lab) => {
  for (const t of [5, 40, 300, 690]) {
    lab.reset();
    const rows = { pixels: [Uint8Array.of(1)], targets: Int32Array.of(0), columns: 1, scale: 1 };
    const { code, directory } = placeRows(lab, rows, 'f32');
    const w = lab.input(Float64Array.of(t, 0));
    const [g, sums, work] = [
      lab.output(new Float64Array(2)),
      lab.output(new Float64Array(3)),
      lab.output(200),
    ];
    lab.kernels.softmax_gradient(code, 1, directory, 1, 1, 2, 16, 0, 0, w, 0, g, sums, work);
    const want = Math.exp(-t);
    const bound = 1e-13 * want;
    close(lab.f64(sums, 1)[0]!, Math.log1p(want), bound, `loss at ${t}`);
    allClose(lab.f64(g, 2), [-want / (1 + want), want / (1 + want)], bound, `gradient at ${t}`);
  }
});

/** Σ weight x x̂ᵀ over rows of pairs, lower triangle of n × n, with 0 above. */
function outer(rows: readonly oracle.Pairs[], weights: readonly number[], n: number): number[] {
  const G = Array<number>(n * n).fill(0);
  rows.forEach((row, i) => {
    for (const [a, x] of row) {
      for (const [b, y] of row) if (b <= a) G[a * n + b]! += weights[i]! * x * y;
    }
  });
  return G;
}

onEveryBuild(
  'softmax_curvature: moments under p (1 − p), and Gram matrices of every step',
  (lab) => {
    for (const K of [2, 3, 4, 7, 20]) {
      const rows = drawRows(K);
      const d = rows.columns;
      const intercept = K % 2;
      const problem = createMlrProblem(rows, K, intercept === 1, K);
      const curved = problem.rows.map((row) =>
        oracle.softmax(oracle.scores(problem, row).z).p.map((p) => p * (1 - p)),
      );
      const each = (of: (x: number) => number) =>
        Array.from({ length: d * K }, (_, at) => {
          const terms = rows.pixels.map((_, i) => {
            const found = listRowPairs(rows, i).find(([j]) => j === Math.floor(at / K));
            return found === undefined ? 0 : curved[i]![at % K]! * of(found[1]);
          });
          return sum(terms);
        });
      const mass = Array.from({ length: K }, (_, k) => sum(curved.map((h) => h[k]!)));
      const step = 2;
      const chosen = problem.rows.filter((_, i) => i % step === 0);
      const extended = chosen.map((row): oracle.Pairs => [...row, [d, 1]]);
      const listWeights = (of: (h: readonly number[]) => number) =>
        curved.filter((_, i) => i % step === 0).map(of);
      const mean = outer(
        extended,
        listWeights((h) => sum(h) / K),
        d + 1,
      );
      const own = mass.flatMap((_, k) =>
        outer(
          extended,
          listWeights((h) => h[k]!),
          d + 1,
        ),
      );
      for (const storage of storages) {
        for (const grams of [0, 1, K]) {
          lab.reset();
          const { code, directory, scale } = placeRows(lab, rows, storage);
          const lanes = padClassCount(K);
          const w = lab.input(pad(problem.weights, K));
          const first = lab.output(new Float64Array((d + 1) * lanes));
          const second = lab.output(new Float64Array(d * lanes));
          const G = lab.output(new Float64Array(grams * (d + 1) ** 2));
          const work = lab.output(lanes * 8 + 2 * (d + 17) * 4);
          lab.kernels.softmax_curvature(
            code,
            rows.pixels.length,
            directory,
            d,
            scale,
            K,
            lanes * 8,
            intercept,
            0,
            w,
            first,
            second,
            grams,
            step,
            G,
            work,
          );
          const label = `${storage} K=${K} grams=${grams}`;
          lab.check(label);
          // Sums of at most 6 positive terms of size 1; scores of up to 34 terms.
          const bound = 1e-13;
          const sums = unpad(lab.f64(first, (d + 1) * lanes), K);
          allClose(sums, [...each((x) => x), ...mass], bound, `${label}: Σ h x`);
          const squares = unpad(lab.f64(second, d * lanes), K);
          allClose(
            squares,
            each((x) => x * x),
            bound,
            `${label}: Σ h x²`,
          );
          const want = [[], mean, own][Math.min(grams, 2)]!;
          allClose(lab.f64(G, want.length), want, bound, `${label}: Gram`);
        }
      }
    }
  },
);

onEveryBuild('softmax_product, softmax_moments: the curvature at kept probabilities', (lab) => {
  for (const K of [2, 3, 4, 7, 20]) {
    const rows = drawRows(K);
    const [d, count, lanes] = [rows.columns, rows.pixels.length, padClassCount(K)];
    const problem = createMlrProblem(rows, K, true, K);
    const scores = problem.rows.map((row) => oracle.scores(problem, row).z);
    const p = scores.map((z) => oracle.softmax(z).p);
    const costs = noise(count, 9).map((x) => 1.5 + x);
    const v = noise((d + 1) * K, 11);
    const extended = problem.rows.map((row): oracle.Pairs => [...row, [d, 1]]);
    const add = (of: (i: number, x: number, k: number) => number) => {
      const out = Array<number>((d + 1) * K).fill(0);
      extended.forEach((row, i) => {
        for (const [j, x] of row) {
          for (let k = 0; k < K; k++) out[j * K + k]! += costs[i]! * of(i, x, k);
        }
      });
      return out;
    };
    const turned = extended.map((row, i) => {
      const z = Array.from({ length: K }, (_, k) => sum(row.map(([j, x]) => x * v[j * K + k]!)));
      const mean = sum(z.map((value, k) => value * p[i]![k]!));
      return z.map((value, k) => p[i]![k]! * (value - mean));
    });
    const hessian = (i: number, k: number) => p[i]![k]! * (1 - p[i]![k]!);
    for (const storage of storages) {
      lab.reset();
      const { code, directory, scale } = placeRows(lab, rows, storage);
      const label = `${storage} K=${K}`;
      const [bytes, size] = [lanes * 8, (d + 1) * lanes];
      const [w, weights] = [lab.input(pad(problem.weights, K)), lab.input(costs)];
      const chances = lab.output(new Float32Array(count * lanes));
      const [g, sums] = [lab.output(new Float64Array(size)), lab.output(new Float64Array(3))];
      const work = lab.output(bytes + 2 * (d + 16) * 4);
      const head = [code, count, directory, d, scale] as const;
      lab.kernels.softmax_gradient(...head, K, bytes, 1, weights, w, chances, g, sums, work);
      const kept = Array.from(lab.f32(chances, count * lanes));
      const known = kept.filter((_, at) => at % lanes < K);
      allClose(known, p.flat(), 1e-7, `${label}: probabilities`);
      assert.ok(kept.every((value, at) => at % lanes < K || value === 0));
      const ranges = scores.map((z) => Math.max(...z) - Math.min(...z));
      close(lab.f64(sums, 3)[1]!, Math.max(...ranges), 1e-12, `${label}: range`);
      const [product, means, squares] = [0, 1, 2].map(() => lab.output(new Float64Array(size)));
      const at = [weights, chances] as const;
      lab.kernels.softmax_product(...head, bytes, ...at, lab.input(pad(v, K)), product!, work);
      lab.kernels.softmax_moments(...head, bytes, 1, ...at, means!, work);
      lab.kernels.softmax_moments(...head, bytes, 2, ...at, squares!, work);
      lab.check(label);
      // Probabilities and squares are f32; up to 6 rows of scores below 40.
      const same = (found: number, want: readonly number[], what: string) =>
        allClose(unpad(lab.f64(found, size), K), want, 1e-5, `${label}: ${what}`);
      same(
        product!,
        add((i, x, k) => x * turned[i]![k]!),
        'product',
      );
      same(
        means!,
        add((i, x, k) => x * hessian(i, k)),
        'Σ h x',
      );
      same(
        squares!,
        add((i, x, k) => x * x * hessian(i, k)),
        'Σ h x²',
      );
    }
  }
});

onEveryBuild('softmax_precondition: each class as logistic_precondition has one', (lab) => {
  const [d, width] = [5, 4];
  const size = (d + 1) * width;
  lab.reset();
  const means = noise(size, 1).map((x, at) => (at < d * width ? x : 2 + x));
  const diagonal = noise(size, 2).map((x) => 3 + x);
  const r = noise(size, 3);
  const readLane = (values: ArrayLike<number>, k: number) =>
    Float64Array.from({ length: d + 1 }, (_, j) => values[j * width + k]!);
  const want = new Float64Array(size);
  for (let k = 0; k < width; k++) {
    const [m, D] = [lab.output(readLane(means, k)), lab.output(readLane(diagonal, k))];
    const out = lab.output(new Float64Array(d + 1));
    lab.kernels.logistic_centre(d, m, D);
    lab.kernels.logistic_precondition(d, m, D, lab.input(readLane(r, k)), out);
    lab.f64(out, d + 1).forEach((value, j) => (want[j * width + k] = value));
  }
  const [m, D, out] = [means, diagonal, r].map((values) => lab.output(Float64Array.from(values)));
  const rest = lab.input(Float64Array.from(r));
  lab.kernels.softmax_centre(d * width, width, m!, D!);
  lab.kernels.softmax_precondition(d * width, width, m!, D!, rest, out!);
  allClose(lab.f64(out!, size), want, 1e-14, 'all classes');
  lab.check('preconditioned');
});

type Coordinates = { d: number; K: number; means: Float64Array; scales: Float64Array };

/** Coordinates from moments of random columns, and their correct values. */
function createCoordinates(lab: Lab, d: number, K: number, centred: boolean): Coordinates {
  const lanes = padClassCount(K);
  const [ridge, slack] = [0.3, 1e-3];
  const mass = noise(K, 1).map((value) => 1.5 + value);
  const centres = noise(d * K, 2, 3);
  const spreads = noise(d * K, 3).map((value) => 1.2 + value);
  const first = Float64Array.of(...centres.map((m, at) => m * mass[at % K]!), ...mass);
  const second = spreads.map((v, at) => v + mass[at % K]! * centres[at]! ** 2);
  const [means, scales] = [lab.output(pad(first, K)), lab.output(pad(second, K))];
  lab.kernels.softmax_coordinates(d, K, lanes * 8, centred ? 1 : 0, ridge, slack, means, scales);
  lab.check(`coordinates d=${d} K=${K}`);
  const got = { means: lab.f64(means, (d + 1) * lanes), scales: lab.f64(scales, d * lanes) };
  const wantMeans = [...centres.map((m) => (centred ? m : 0)), ...mass.map((m) => 1 / m)];
  allClose(unpad(got.means, K), wantMeans, 1e-14, 'means, and 1 / Σ h');
  const variances = centred ? spreads : second;
  const wantScales = variances.map((v) => 1 / Math.sqrt(v * (1 + slack) + ridge));
  allClose(unpad(got.scales, K), wantScales, 1e-12, 'scales');
  return { d, K, ...got };
}

onEveryBuild(
  'softmax_enter, softmax_leave: transposes of each other; leave takes the mean',
  (lab) => {
    for (const K of [2, 3, 8, 11]) {
      for (const d of [1, 2, 17]) {
        for (const intercept of [0, 1] as const) {
          lab.reset();
          const { means, scales } = createCoordinates(lab, d, K, intercept === 1);
          const lanes = padClassCount(K);
          const rows = d + intercept;
          const label = `K=${K} d=${d} intercept=${intercept}`;
          const [m, u] = [lab.input(means), lab.input(scales)];
          const [x, y] = [noise(rows * K, 7), noise(rows * K, 8)];
          const entered = lab.output(pad(x, K));
          lab.kernels.softmax_enter(d, lanes * 8, intercept, m, u, entered);
          const into = unpad(lab.f64(entered, rows * lanes), K);
          const enter = (at: number) => {
            const j = Math.floor(at / K);
            if (j === d) return x[at]!;
            const place = j * lanes + (at % K);
            const moved = intercept ? means[place]! * x[d * K + (at % K)]! : 0;
            return scales[place]! * (x[at]! - moved);
          };
          allClose(
            into,
            x.map((_, at) => enter(at)),
            1e-14,
            `${label}: enter`,
          );
          // ⟨enter x, D y⟩ = ⟨x, leave y⟩ for an x without a mean over the classes, where leave divides the
          // intercept's row by Σ h.
          const flat = Array.from(x, (value, at) => {
            const row = x.subarray(Math.floor(at / K) * K, (Math.floor(at / K) + 1) * K);
            return value - sum(row) / K;
          });
          const left = lab.output(pad(y, K));
          lab.kernels.softmax_leave(d, K, lanes * 8, intercept, -2, m, u, left);
          lab.check(label);
          const back = unpad(lab.f64(left, rows * lanes), K);
          for (let j = 0; j < rows; j++) {
            close(sum(back.slice(j * K, (j + 1) * K)), 0, 1e-13 * K * (d + 1), `${label}: no mean`);
          }
          const again = lab.output(pad(flat, K));
          lab.kernels.softmax_enter(d, lanes * 8, intercept, m, u, again);
          const inner = unpad(lab.f64(again, rows * lanes), K).map((value, at) => {
            const share = Math.floor(at / K) === d ? means[d * lanes + (at % K)]! : 1;
            return value * share * y[at]!;
          });
          const product = back.map((value, at) => value * flat[at]!);
          close(sum(product), -2 * sum(inner), 1e-11 * rows * K, `${label}: transposes`);
        }
      }
    }
  },
);

onEveryBuild(
  'softmax_distance: the gradient of centred columns, and scores of the means',
  (lab) => {
    for (const K of [2, 3, 9]) {
      for (const intercept of [0, 1] as const) {
        lab.reset();
        const [d, lanes] = [7, padClassCount(K)];
        const means = intercept ? noise(d * K, 1, 4) : new Float64Array(d * K);
        const [w, g] = [noise((d + intercept) * K, 2), noise((d + intercept) * K, 3)];
        const centre = lab.output(lanes * 8);
        const got = lab.kernels.softmax_distance(
          d,
          lanes * 8,
          intercept,
          lab.input(pad(means, K)),
          lab.input(pad(w, K)),
          lab.input(pad(g, K)),
          centre,
        );
        lab.check(`K=${K}`);
        const last = (values: Float64Array, at: number) =>
          intercept ? values[d * K + (at % K)]! : 0;
        const squares = Array.from(means, (m, at) => (g[at]! - m * last(g, at)) ** 2);
        close(got, sum(squares), 1e-14 * d * K * sum(squares), `K=${K} intercept=${intercept}`);
        const want = Array.from({ length: K }, (_, k) =>
          sum([
            last(w, k),
            ...Array.from({ length: d }, (_, j) => means[j * K + k]! * w[j * K + k]!),
          ]),
        );
        allClose(unpad(lab.f64(centre, lanes), K), want, 1e-13, `K=${K}: centre`);
      }
    }
  },
);

onEveryBuild('softmax_round: f32 weights, scores of the means as before', (lab) => {
  for (const K of [2, 3, 5, 8]) {
    for (const intercept of [0, 1] as const) {
      lab.reset();
      const [d, lanes, outLanes] = [9, padClassCount(K), (K + 3) & ~3];
      const means = noise(d * K, 1, 1e6);
      const before = noise((d + intercept) * K, 2);
      const w = lab.output(pad(before, K));
      const out = lab.output((d + intercept) * outLanes * 4);
      lab.kernels.softmax_round(
        d,
        K,
        lanes * 8,
        outLanes * 4,
        intercept,
        lab.input(pad(means, K)),
        w,
        out,
      );
      const label = `K=${K} intercept=${intercept}`;
      lab.check(label);
      const kept = unpad(lab.f64(w, (d + intercept) * lanes), K);
      const rounded = lab.f32(out, (d + intercept) * outLanes);
      rounded.forEach((value, at) => {
        const k = at % outLanes;
        assert.is(value, k < K ? kept[Math.floor(at / outLanes) * K + k] : 0, `${label} [${at}]`);
      });
      kept.slice(0, d * K).forEach((value, at) => assert.is(value, Math.fround(before[at]!)));
      if (!intercept) continue;
      for (let k = 0; k < K; k++) {
        const computeScore = (values: ArrayLike<number>) =>
          sum([
            values[d * K + k]!,
            ...Array.from({ length: d }, (_, j) => means[j * K + k]! * values[j * K + k]!),
          ]);
        // Only the intercept's own rounding is left.
        const bound = 2 ** -24 * Math.abs(kept[d * K + k]!) + 1e-9;
        close(computeScore(kept), computeScore(before), bound, `${label}: score of the means`);
      }
    }
  }
});

test.run();
