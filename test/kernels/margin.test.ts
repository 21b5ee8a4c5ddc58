// The kernels of models with a margin: a pass of the ascent against the best β of each row by search, the measures
// against the formulas, and the systems of Newton's method and of the interior against their own.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { allClose, close, noise, onEveryBuild, type Lab } from '../helpers/lab.ts';
import {
  listRowPairs,
  placeRows,
  randomRows,
  storages,
  type SampleRows,
} from '../helpers/samples.ts';

const count = 23;
const columns = 19;
const costs = [0.5, 2, 1] as const;
const line = {
  cells: 16,
  size: 0,
  kept: 1,
  worst: 2,
  limit: 3,
  met: 4,
  sum: 5,
  random: 6,
} as const;

/** The largest value of a concave function. */
function best(low: number, high: number, gain: (t: number) => number): number {
  let [from, to] = [low, high];
  for (let step = 0; step < 200; step++) {
    const [a, b] = [from + (to - from) / 3, to - (to - from) / 3];
    if (gain(a) < gain(b)) from = a;
    else to = b;
  }
  return (from + to) / 2;
}

type Loss = { readonly wanted: number; readonly squared: boolean; readonly epsilon: number };
const losses: readonly Loss[] = [
  { wanted: 1, squared: false, epsilon: 0 },
  { wanted: 2, squared: true, epsilon: 0 },
  { wanted: -1, squared: false, epsilon: 0.1 },
  { wanted: -1, squared: true, epsilon: 0.1 },
];

/** Labels, costs and bounds of β of the rows; labels that are numbers are their targets' bits. */
function describeRows(rows: SampleRows, { wanted, squared }: Loss) {
  const numbers = new Float32Array(rows.targets.buffer);
  return Array.from(rows.targets, (target, i) => {
    const y = wanted < 0 ? numbers[i]! : target === wanted ? 1 : -1;
    const c = wanted < 0 ? costs[0] : costs[target]!;
    const cap = squared ? 1e3 : c;
    return {
      y,
      c,
      D: squared ? 0.5 / c : 0,
      x: listRowPairs(rows, i),
      high: wanted < 0 || y > 0 ? cap : 0,
      low: wanted < 0 || y < 0 ? -cap : 0,
    };
  });
}

function makeRows(numbers: boolean): SampleRows {
  const rows = randomRows({ count, columns, classes: 3, seed: 5 });
  const labels = Float32Array.from(noise(count, 8));
  return numbers ? { ...rows, targets: new Int32Array(labels.buffer) } : rows;
}

/** A pass in groups of five: its steps, how many they are and how they follow on each other. */
const steps = { groups: 5, group: 5, hop: 2, start: 1 } as const;
const ordered = [0, 5, steps.groups, steps.group, steps.hop, steps.start] as const;

const next = (state: number) => {
  let s = state ^ (state << 13);
  s ^= s >>> 17;
  return (s ^ (s << 5)) >>> 0;
};

const computeScore = (x: readonly (readonly [number, number])[], w: ArrayLike<number>) =>
  x.reduce((sum, [j, value]) => sum + value * w[j]!, w[columns]!);

/** The rows of a pass over a list of all, and the state that it leaves. */
function computeOrder(mixed: boolean): readonly number[] {
  const list = Array.from({ length: count }, (_, i) => i);
  let random = 77;
  return Array.from({ length: steps.groups }, (_, j) => {
    const from = ((steps.hop * j + steps.start) % steps.groups) * steps.group;
    const end = Math.min(from + steps.group, count);
    return Array.from({ length: end - from }, (_, k) => {
      random = next(random);
      const other = from + k + (mixed ? Math.floor((random * (end - from - k)) / 2 ** 32) : 0);
      const row = list[other]!;
      list[other] = list[from + k]!;
      return row;
    });
  }).flat();
}

function ascend(lab: Lab, loss: Loss, storage: (typeof storages)[number], mixed: boolean): void {
  lab.reset();
  const rows = makeRows(loss.wanted < 0);
  const placed = placeRows(lab, rows, storage);
  const known = describeRows(rows, loss);
  const norms = known.map(({ x }) => x.reduce((sum, [, value]) => sum + value * value, 0));
  const [inverse, boost, lanes] = [0.7, 0.3, 1.5];
  const [start, w] = [noise(columns + 1, 3), noise(columns + 1, 3)];
  const cells = new Float64Array(line.cells);
  Object.assign(cells, { [line.size]: count, [line.limit]: Infinity, [line.random]: 77 });
  const list = lab.output(Int32Array.from({ length: count }, (_, i) => i));
  const [beta, wAt, lineAt] = [
    lab.output(new Float64Array(count)),
    lab.output(start),
    lab.output(cells),
  ];
  lab.kernels.margin_ascent(
    ...ordered,
    mixed ? 1 : 0,
    placed.code,
    placed.directory,
    columns,
    placed.scale,
    loss.wanted,
    loss.squared ? 1 : 0,
    loss.epsilon,
    lab.input(Float64Array.from(known, ({ c }) => c)),
    inverse,
    boost,
    lanes,
    list,
    beta,
    lab.input(Float64Array.from(norms)),
    wAt,
    lineAt,
    lab.output(8 * (columns + 17)),
  );
  lab.check(JSON.stringify(loss));
  const found = lab.f64(beta, count);
  let sum = 0;
  for (const row of computeOrder(mixed)) {
    const { x, y, D, low, high } = known[row]!;
    const h = lanes * inverse * (norms[row]! + boost);
    const z = computeScore(x, w);
    const gain = (t: number) => t * (y - z) - loss.epsilon * Math.abs(t) - ((D + h) / 2) * t * t;
    const want = best(low, high, gain);
    close(found[row]!, want, 1e-6, `${JSON.stringify(loss)}: β of row ${row}`);
    const step = lanes * inverse * found[row]!;
    for (const [j, value] of x) w[j]! += step * value;
    w[columns]! += boost * step;
    sum += found[row]!;
  }
  allClose(lab.f64(wAt, columns + 1), w, 1e-6, 'w');
  close(lab.f64(lineAt, line.cells)[line.sum]!, sum, 1e-9, 'Σ β');
}

onEveryBuild('margin_ascent: each row gets its best β', (lab) => {
  for (const loss of losses) {
    for (const storage of storages) ascend(lab, loss, storage, storage === storages[0]);
  }
});

onEveryBuild('margin_open, margin_measure: norms, the primal and both sides of the dual', (lab) => {
  for (const loss of losses) {
    for (const storage of storages) {
      lab.reset();
      const rows = makeRows(loss.wanted < 0);
      const { code, directory, scale } = placeRows(lab, rows, storage);
      const known = describeRows(rows, loss);
      const work = lab.output(8 * (columns + 17));
      const [norms, sums] = [lab.output(count * 8), lab.output(new Float64Array(2))];
      const opened = [code, count, directory, columns, scale, loss.wanted] as const;
      lab.kernels.margin_open(...opened, norms, sums, work);
      const squares = known.map(({ x }) => x.reduce((sum, [, value]) => sum + value * value, 0));
      allClose(lab.f64(norms, count), squares, 1e-6, 'norms');

      const w = noise(columns + 1, 4);
      const duals = known.map(({ low, high }, i) => (i % 3 ? Math.min(1, i % 2 ? high : -low) : 0));
      const signed = duals.map((b, i) =>
        known[i]!.high > 0 && i % 2 ? b : known[i]!.low < 0 ? -b : b,
      );
      const mask = Float64Array.from(duals, (_, i) => (i % 5 ? 1 : 0));
      const cells = new Float64Array(line.cells);
      cells[line.limit] = 0.2;
      const [list, lineAt] = [lab.output(count * 4), lab.output(cells)];
      const [e, scores] = [
        lab.output(new Float64Array(columns)),
        lab.output(new Float32Array(4 * count)),
      ];
      const listed = lab.kernels.margin_measure(
        code,
        0,
        count,
        directory,
        columns,
        scale,
        loss.wanted,
        loss.squared ? 1 : 0,
        loss.epsilon,
        lab.input(Float64Array.from(known, ({ c }) => c)),
        lab.input(mask),
        lab.input(Float64Array.from(signed)),
        lab.input(w),
        lineAt,
        0,
        list,
        1,
        e,
        16,
        scores,
        work,
      );
      lab.check(JSON.stringify(loss));
      let [value, up, down] = [0, 0, 0];
      const sum = new Float64Array(columns);
      known.forEach(({ x, y, c, high, low }, i) => {
        const z = computeScore(x, w);
        if (mask[i] === 0) {
          close(lab.f32(scores, 4 * count)[4 * i]!, z, 1e-5, `score of row ${i}`);
          return;
        }
        const over = Math.max(0, Math.abs(y - z) - loss.epsilon);
        const counts = y - z > 0 ? high > 0 : low < 0;
        value += counts ? c * (loss.squared ? over ** 2 : over) : 0;
        if (signed[i]! > 0) up += signed[i]!;
        else down += signed[i]!;
        for (const [j, own] of x) if (signed[i]! > 0) sum[j]! += signed[i]! * own;
      });
      const found = lab.f64(lineAt, line.cells);
      allClose([found[8]!, found[12]!, found[15]!], [value, up, down], 1e-6, 'sums');
      allClose(lab.f64(e, columns), sum, 1e-6, 'Σ βx');
      assert.ok(listed > 0 && listed <= 18, `${listed} on the list`);
    }
  }
});

onEveryBuild('classes_ascent, classes_measure: α stays in its simplex, W belongs to it', (lab) => {
  // With many classes, most are left out after a pass, and few others change in a row.
  const cases = storages.flatMap((storage) => [3, 9, 24].map((K) => [storage, K] as const));
  for (const [storage, K] of cases) {
    lab.reset();
    const [inverse, padded] = [0.8, (K + 1) & ~1];
    const rowBytes = padded * 8;
    const every = Array.from({ length: K }, (_, k) => k);
    const costs = every.map((k) => 0.5 + (k % 3));
    const rows = randomRows({ count, columns, classes: K, seed: 6 });
    const { code, directory, scale } = placeRows(lab, rows, storage);
    const costsAt = lab.input(Float64Array.from(rows.targets, (target) => costs[target]!));
    const counts = lab.output(new Float64Array(K));
    lab.kernels.directory_weigh(count, directory, 0, counts);
    const often = every.map((k) => rows.targets.filter((target) => target === k).length);
    assert.equal([...lab.f64(counts, K)], often);
    const alpha = lab.output(count * rowBytes);
    lab.kernels.classes_begin(count, directory, K, rowBytes, costsAt, alpha);
    const pairs = rows.pixels.map((_, i) => listRowPairs(rows, i));
    const norms = pairs.map((x) => x.reduce((sum, [, value]) => sum + value * value, 0));
    const w = lab.output(new Float64Array((columns + 1) * padded));
    const list = lab.output(Int32Array.from({ length: count }, (_, i) => i));
    const work = lab.output(3 * (rowBytes + 32) + 8 * (columns + 17));
    const normsAt = lab.input(Float64Array.from(norms));
    let [size, lineAt] = [count, 0];
    for (const limit of [Infinity, ...Array.from({ length: 9 }, () => 0.01)]) {
      const cells = new Float64Array(line.cells);
      Object.assign(cells, { [line.size]: size, [line.limit]: limit, [line.random]: 5 });
      lineAt = lab.output(cells);
      const groups = Math.ceil(size / steps.group);
      lab.kernels.classes_ascent(
        0,
        groups,
        groups,
        steps.group,
        1,
        0,
        1,
        code,
        directory,
        columns,
        scale,
        K,
        rowBytes,
        costsAt,
        inverse,
        0,
        1,
        list,
        alpha,
        normsAt,
        w,
        lineAt,
        work,
      );
      size = lab.kernels.list_close(size, list);
    }
    const isOut = (a: number) => a === -1;
    const found = lab.f64(alpha, count * padded);
    const left = Array.from({ length: count }, (_, i) =>
      found.subarray(i * padded, i * padded + K).reduce((sum, a) => sum + (isOut(a) ? 1 : 0), 0),
    );
    if (K === 24)
      assert.ok(Math.max(...left) >= 18, `rows are about few classes: ${left.join(' ')}`);
    const duals = found.map((a) => (isOut(a) ? 0 : a));
    const want = new Float64Array((columns + 1) * padded);
    let value = 0;
    pairs.forEach((x, i) => {
      const y = rows.targets[i]!;
      const own = duals.subarray(padded * i, padded * i + K);
      close(
        own.reduce((sum, a) => sum + a, 0),
        costs[y]!,
        1e-6,
        `Σ α of row ${i}`,
      );
      assert.ok(
        own.every((a) => a >= 0),
        `α of row ${i} is not negative`,
      );
      value += costs[y]! - own[y]!;
      own.forEach((a, k) => {
        const beta = (k === y ? costs[y]! : 0) - a;
        for (const [j, own] of x) want[j * padded + k]! += inverse * beta * own;
      });
    });
    allClose(lab.f64(w, want.length), want, 1e-9, 'W');
    const squares = want.reduce((sum, cell) => sum + cell * cell, 0);
    assert.ok(value - squares / inverse / 2 > 0.1, 'the dual has risen from 0');

    const off = lab.output(new Float64Array(padded));
    lab.kernels.classes_measure(
      code,
      0,
      count,
      directory,
      columns,
      scale,
      K,
      rowBytes,
      costsAt,
      0,
      alpha,
      w,
      lineAt,
      0,
      list,
      off,
      16,
      0,
      work,
    );
    lab.check(storage);
    const loss = pairs.reduce((sum, x, i) => {
      const y = rows.targets[i]!;
      const z = every.map((k) => x.reduce((all, [j, own]) => all + own * want[j * padded + k]!, 0));
      return sum + costs[y]! * (Math.max(...z.map((own, k) => own + (k === y ? 0 : 1))) - z[y]!);
    }, 0);
    allClose([lab.f64(lineAt, 16)[8]!, lab.f64(lineAt, 16)[10]!], [loss, value], 1e-8, 'sums');
  }
});

onEveryBuild('interior_*: a system of what is left, and its duals', (lab) => {
  for (const loss of losses.filter(({ squared }) => !squared)) {
    for (const storage of storages) {
      lab.reset();
      const rows = makeRows(loss.wanted < 0);
      const { code, directory, scale } = placeRows(lab, rows, storage);
      const known = describeRows(rows, loss);
      const sideCells = loss.wanted < 0 ? 6 : 3;
      const w = noise(columns + 1, 4);
      const work = lab.output(8 * (columns + 17));
      const [sides, z] = [lab.output(count * sideCells * 8), lab.output(count * 24)];
      const costsAt = lab.input(Float64Array.from(known, ({ c }) => c));
      const head = [code, count, directory, columns, scale, loss.wanted] as const;
      const own = [...head, loss.epsilon, costsAt] as const;
      lab.kernels.interior_begin(...own, lab.input(w), 0.7, sides, z, work);
      const length = columns + 1;
      const [G, r] = [
        lab.output(new Float64Array(length ** 2)),
        lab.output(new Float64Array(length)),
      ];
      lab.kernels.interior_system(...own, 0, 0, 0, sides, z, G, r, work);
      const wantG = new Float64Array(length ** 2);
      const wantR = new Float64Array(length);
      const wantBeta = new Float64Array(count);
      const state = lab.f64(sides, count * sideCells);
      known.forEach(({ x, y, c }, i) => {
        const score = computeScore(x, w);
        const signs = loss.wanted < 0 ? [1, -1] : [y];
        let [weight, slope] = [0, 0];
        signs.forEach((sign, k) => {
          const [alpha = 0, s = 0, xi = 0] = state.subarray(i * sideCells + 3 * k);
          const t = sign * (y - score) - loss.epsilon;
          close(xi - s, t, 1e-9, 'slack and excess belong to the error');
          assert.ok(alpha > 0 && s > 0 && alpha < c && xi > 0, 'inside');
          const theta = 1 / (s / alpha + xi / (c - alpha));
          weight += theta;
          slope += sign * (alpha + theta * t);
          wantBeta[i]! += sign * alpha;
        });
        const wide = [...x, [columns, 1] as const];
        for (const [a, xa] of wide) {
          wantR[a]! += slope * xa;
          for (const [b, xb] of wide) if (b <= a) wantG[a * length + b]! += weight * xa * xb;
        }
      });
      allClose(lab.f64(G, length ** 2), wantG, 1e-8, 'G');
      allClose(lab.f64(r, length), wantR, 1e-8, 'r');

      const step = noise(length, 9, 0.1);
      const [sums, besides] = [
        lab.output(new Float64Array(6)),
        lab.output(new Float64Array(2 * length)),
      ];
      lab.kernels.interior_foretell(...own, 0, lab.input(step), sides, z, sums, besides, work);
      const pairs = count * (loss.wanted < 0 ? 2 : 1) * 2;
      assert.is(lab.f64(sums, 5)[4], pairs);
      const second = lab.output(new Float64Array(6));
      lab.kernels.interior_step(...own, 0, 0.1, lab.input(step), sides, z, second, work);
      assert.ok(lab.f64(second, 5)[0]! > 0, 'some value falls');

      const [beta, sum] = [lab.output(count * 8), lab.output(new Float64Array(length))];
      lab.kernels.interior_end(...own, 0, 0, 0, sides, z, beta, sum, work);
      lab.check(JSON.stringify(loss));
      allClose(lab.f64(beta, count), wantBeta, 1e-12, 'β');
      const total = wantBeta.reduce((all, b) => all + b, 0);
      close(lab.f64(sum, length)[columns]!, total, 1e-9, 'Σ β');
    }
  }
});

onEveryBuild('together_*: a whole step leads to weights that belong to their duals', (lab) => {
  const cases = storages.flatMap((storage) => [3, 4].map((K) => [storage, K] as const));
  for (const [storage, K] of cases) {
    lab.reset();
    const [cells, l2, mu] = [(K + 1) & ~1, 0.7, 0.02];
    const [length, rowBytes, inner] = [(columns + 1) * cells, cells * 8, columns * cells];
    const rows = randomRows({ count, columns, classes: K, seed: 6 });
    const { code, directory, scale } = placeRows(lab, rows, storage);
    const classCost = (target: number) => 0.5 + target;
    const costsAt = lab.input(Float64Array.from(rows.targets, classCost));
    const own = [code, count, directory, columns, scale, K, rowBytes, costsAt, 0] as const;
    const allocate = (size: number) => lab.output(new Float64Array(size));
    const state = [allocate(count * cells), allocate(count), allocate(3 * count * cells)] as const;
    const work = lab.output(3 * (rowBytes + 32) + 8 * (columns + 17));
    // Padding has no weights.
    const w = noise(length, 4).map((value, i) => (i % cells < K ? value : 0));
    lab.kernels.together_begin(...own, lab.input(w), 0.7, ...state, work);
    const alpha = lab.f64(state[0], count * cells).slice();
    const computeSlack = (i: number, k: number) => {
      const z = computeScore(
        listRowPairs(rows, i),
        w.filter((_, at) => at % cells === k),
      );
      return lab.f64(state[1], count)[i]! - z - (k === rows.targets[i] ? 0 : 1);
    };
    const classes = Array.from({ length: K }, (_, k) => k);
    let products = 0;
    rows.targets.forEach((target, i) => {
      const all = classes.map((k) => alpha[i * cells + k]! * computeSlack(i, k));
      products += all.reduce((sum, value) => sum + value, 0);
      allClose(all, new Array<number>(K).fill(all[0]!), 1e-9, `α s of row ${i}`);
      const sum = classes.reduce((all, k) => all + alpha[i * cells + k]!, 0);
      close(sum, classCost(target), 1e-9, `Σ α of row ${i}`);
    });

    const [G, r] = [allocate(((K * (K + 1)) / 2) * (columns + 1) ** 2), allocate(length)];
    lab.kernels.together_system(...own, 0, 0, ...state, G, r, work);
    const [A, sums, besides] = [allocate(length ** 2), allocate(6), allocate(2 * length)];
    lab.kernels.together_matrix(K, rowBytes, columns, 1, l2, 0, G, A);
    assert.is(lab.kernels.cholesky(length, A), 0);
    lab.kernels.f64_axpy(inner, -l2, lab.input(w), r);
    const solve = () => {
      const step = allocate(length);
      // The intercept of the last class stays.
      lab.kernels.f64_axpy(inner + K - 1, 1, r, step);
      lab.kernels.cholesky_solve_vector(length, A, step);
      return step;
    };
    lab.kernels.together_foretell(...own, solve(), ...state, sums, besides, work);
    allClose([lab.f64(sums, 6)[1]!, lab.f64(sums, 6)[4]!], [products, count * K], 1e-9, 'Σ α s');
    lab.kernels.f64_axpy(length, 1, besides, r);
    lab.kernels.f64_axpy(length, mu, besides + length * 8, r);
    const step = solve();
    lab.kernels.together_step(...own, mu, step, ...state, sums, work);
    const end = allocate(length);
    lab.kernels.together_end(...own, 1, mu, ...state, end, work);
    lab.check(`${storage}, ${K} classes`);
    const there = w.map((value, i) => (i < inner ? l2 * (value + lab.f64(step, length)[i]!) : 0));
    allClose(lab.f64(end, length), there, 1e-7, 'Σ x (c e_y − α)');
  }
});

onEveryBuild('newton_*: scores, second moments and slopes of a squared loss', (lab) => {
  for (const loss of losses.filter(({ squared }) => squared)) {
    for (const storage of storages) {
      lab.reset();
      const rows = makeRows(loss.wanted < 0);
      const { code, directory, scale } = placeRows(lab, rows, storage);
      const known = describeRows(rows, loss);
      const w = noise(columns + 1, 4);
      const length = columns + 1;
      const [work, z] = [lab.output(8 * (columns + 17)), lab.output(count * 24)];
      const head = [code, count, directory, columns, scale] as const;
      const own = [
        loss.wanted,
        loss.epsilon,
        lab.input(Float64Array.from(known, ({ c }) => c)),
        0,
      ] as const;
      lab.kernels.newton_score(...head, 1, lab.input(w), z, work);
      const line = lab.output(new Float64Array(2));
      lab.kernels.newton_line(count, directory, ...own, 0.5, z, line);
      const [beta, sums] = [lab.output(count * 8), lab.output(new Float64Array(1))];
      const G = lab.output(new Float64Array(length ** 2));
      const r = lab.output(new Float64Array(length));
      lab.kernels.newton_system(...head, ...own, 0.5, z, beta, sums, G, 0, r, work);
      const again = [lab.output(count * 8), lab.output(new Float64Array(1))] as const;
      const [h, right] = [lab.output(count * 8), lab.output(new Float64Array(length))];
      lab.kernels.newton_score(...head, 1, lab.input(w), z, work);
      lab.kernels.newton_system(...head, ...own, 0.5, z, ...again, 0, h, right, work);
      lab.check(JSON.stringify(loss));
      const wantG = new Float64Array(length ** 2);
      const wantR = new Float64Array(length);
      let [value, slope, curvature] = [0, 0, 0];
      const duals = known.map(({ x, y, c, high, low }) => {
        const q = computeScore(x, w);
        const error = y - q / 2;
        const over = Math.max(0, Math.abs(error) - loss.epsilon);
        if (over === 0 || (error > 0 ? high === 0 : low === 0)) return 0;
        const own = 2 * c * over * Math.sign(error);
        value += c * over ** 2;
        slope -= own * q;
        curvature += 2 * c * q ** 2;
        const wide = [...x, [columns, 1] as const];
        for (const [a, xa] of wide) {
          wantR[a]! += own * xa;
          for (const [b, xb] of wide) if (b <= a) wantG[a * length + b]! += 2 * c * xa * xb;
        }
        return own;
      });
      allClose(lab.f64(beta, count), duals, 1e-6, 'β');
      allClose(lab.f64(sums, 1), [value], 1e-6, 'loss');
      allClose(lab.f64(line, 2), [slope, curvature], 1e-6, 'slope and curvature');
      allClose(lab.f64(G, length ** 2), wantG, 1e-6, 'G');
      const curvatures = known.map(({ c }, i) => (duals[i] === 0 ? 0 : 2 * c));
      allClose(lab.f64(h, count), curvatures, 1e-12, 'curvatures of the rows, instead of G');
      allClose(lab.f64(right, length), wantR, 1e-6, 'Σ βx without G');
      allClose(lab.f64(r, length), wantR, 1e-6, 'r');
    }
  }
});

onEveryBuild('weights_round, weights_narrow, weights_map', (lab) => {
  const x = noise(12, 2);
  const out = lab.output(12 * 8);
  lab.kernels.weights_round(12, lab.input(x), out);
  assert.equal([...lab.f64(out, 12)], [...x].map(Math.fround));
  const narrow = lab.output(new Float32Array(12));
  lab.kernels.weights_narrow(4, 2, 24, lab.input(x), 12, narrow);
  const want = new Float32Array(12);
  for (const i of [0, 1, 2, 3]) for (const k of [0, 1]) want[3 * i + k] = x[3 * i + k]!;
  assert.equal([...lab.f32(narrow, 12)], [...want]);
  const [w, b, map] = [
    [1, 2, 3, 4],
    [5, 6],
    [1, 0, 2, 1, 7, 8],
  ].map((row) => Float32Array.from(row));
  const mapped = lab.output(new Float32Array(6));
  lab.kernels.weights_map(2, 2, lab.input(w!), lab.input(b!), lab.input(map!), mapped);
  lab.check('weights');
  assert.equal([...lab.f32(mapped, 6)], [5, 2, 11, 4, 5 + 12 + 7, 6 + 8]);
});

onEveryBuild('margin_costs: the cost of a class times the weight of the row', (lab) => {
  const classes = Int32Array.from({ length: count }, (_, i) => i % 3);
  const directory = new Int32Array(4 * count);
  classes.forEach((own, i) => (directory[4 * i + 3] = own));
  const weights = Float64Array.from(classes, (_, i) => 0.25 * i);
  for (const wanted of [1, -1]) {
    for (const isWeighed of [false, true]) {
      lab.reset();
      const [rows, own] = [lab.input(directory), lab.input(Float64Array.from(costs))];
      const to = lab.output(8 * count);
      lab.kernels.margin_costs(count, rows, wanted, own, isWeighed ? lab.input(weights) : 0, to);
      lab.check(`wanted=${wanted}`);
      const expected = Array.from(classes, (one, i) => {
        return (wanted < 0 ? costs[0] : costs[one]!) * (isWeighed ? weights[i]! : 1);
      });
      assert.equal(Array.from(lab.f64(to, count)), expected);
    }
  }
});

test.run();
