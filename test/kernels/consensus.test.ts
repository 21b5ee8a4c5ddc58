// assembly/linear/consensus.ts and assembly/margin/replica.ts against their formulas in float64.
import { test } from 'uvu';
import { align } from '../../src/engine/memory/address.ts';
import { allClose, close, noise, onEveryBuild, type Lab } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows, type SampleRows } from '../helpers/samples.ts';
import { gamma, sum, U32 } from '../oracle/rounding.ts';

const [count, d] = [11, 9];
/** Values stay below 10, and each depends on fewer than `count · d` roundings. */
const bound = 10 * gamma(count * d, U32);
const draw = (n: number, seed: number) => Float32Array.from(noise(n, seed));
const costs = Float64Array.from({ length: count }, (_, i) => (i === 4 ? 0 : 0.5 + (i % 3) / 2));

onEveryBuild('consensus_stiffness: Σ c x² by column', (lab) => {
  const rows = randomRows({ count, columns: d, classes: 2, seed: 1 });
  const { directory } = placeRows(lab, rows, 'csr');
  const out = lab.output(new Float32Array(d));
  const want = new Float64Array(d);
  costs.forEach((c, i) => listRowPairs(rows, i).forEach(([j, x]) => (want[j]! += c * x * x)));
  const total = lab.kernels.consensus_stiffness(count, directory, lab.input(costs), out);
  allClose(lab.f32(out, d), want, bound, 'columns');
  close(total, sum(want), d * bound, 'total');
  lab.check('stiffness');
});

const sizes = { inverse: 0.5, N: 4, minStep: 0.25, intercept: 0.125, k0: 2, k: 3, momentum: 0.5 };
const stepScale = 0.75;

/** The merge of one cell; `a` is undefined for an intercept. */
function mergeCell(
  a: number | undefined,
  [change = 0, implied = 0, old = 0, velocity = 0]: number[],
) {
  const { inverse, N, minStep, intercept, k0, k, momentum } = sizes;
  const s =
    stepScale * (a === undefined ? intercept : Math.max(minStep, Math.min(1, N / (1 + k0 * a))));
  const theta = Math.max(s / N, a === undefined ? 0 : stepScale / (1 + k * a));
  const u = implied + inverse * change;
  const prox = (x: number) => x + theta * (a === undefined ? u : u - x);
  const w = prox(old + velocity);
  const root = Math.sqrt(theta);
  const m = a === undefined ? 0 : ((momentum * (1 - root)) / (1 + root)) * (w - old);
  return { u, w, m, s, start: prox(w + m) };
}

onEveryBuild('consensus_merge: weights, momentum and steps, in two calls', (lab) => {
  for (const width of [1, 4, 12]) {
    lab.reset();
    const cells = align((d + 1) * width, 4);
    const stiffness = Float32Array.from({ length: align(d + 1, 4) }, (_, j) => (j * j) / 4);
    const vectors = [1, 2, 3, 4].map((seed) => draw(cells, seed));
    const [change, u, w, m] = vectors.map((vector) => lab.output(vector));
    const [start, steps] = [lab.output(cells * (width === 1 ? 8 : 4)), lab.output((d + 1) * 4)];
    const [a, sums] = [lab.input(stiffness), lab.output(new Float64Array(2))];
    const { inverse, N, minStep, intercept, k0, k, momentum } = sizes;
    const terms = [d, width, inverse, N, minStep, intercept, k0, k, momentum, stepScale] as const;
    const addresses = [a, change!, u!, w!, m!, start, steps, sums] as const;
    lab.kernels.consensus_merge(0, 8, ...terms, ...addresses);
    lab.kernels.consensus_merge(8, cells, ...terms, ...addresses);
    const want = Array.from({ length: cells }, (_, i) =>
      mergeCell(
        i < d * width ? stiffness[Math.floor(i / width)] : undefined,
        vectors.map((v) => v[i]!),
      ),
    );
    const compare = (at: number, values: number[], name: string) =>
      allClose(lab.f32(at, values.length), values, bound, `${name}, width ${width}`);
    for (const [name, at] of [
      ['u', u],
      ['w', w],
      ['m', m],
    ] as const) {
      compare(
        at!,
        want.map((cell) => cell[name]),
        name,
      );
    }
    compare(
      start,
      want.flatMap((cell) => (width === 1 ? [cell.start, cell.s] : cell.start)),
      'start',
    );
    if (width > 1)
      compare(
        steps,
        want.filter((_, i) => i % width === 0).map(({ s }) => s),
        'steps',
      );
    const columns = want.slice(0, d * width);
    const squares = [columns.map((c) => c.w ** 2), columns.map((c) => (c.w - c.u) ** 2)].map(sum);
    allClose(lab.f64(sums, 2), squares, cells * bound, 'sums');
    lab.check('merge');
  }
});

type Loss = Readonly<Record<'outputs' | 'width' | 'wanted' | 'epsilon', number>>;
const losses: readonly Loss[] = [
  { outputs: 1, width: 1, wanted: 1, epsilon: 0 },
  { outputs: 1, width: 1, wanted: -1, epsilon: 0.25 },
  { outputs: 5, width: 8, wanted: 0, epsilon: 0 },
];

/** Rows, labels and feasible duals. A row's pairs end with the intercept's. */
function createProblem(lab: Lab, { outputs, wanted, epsilon }: Loss) {
  const drawn = randomRows({ count, columns: d, classes: Math.max(2, outputs), seed: 2 });
  const numbers = draw(count, 8);
  const rows: SampleRows =
    wanted < 0 ? { ...drawn, targets: new Int32Array(numbers.buffer) } : drawn;
  const label = (i: number, k: number) =>
    wanted < 0 ? numbers[i]! : rows.targets[i] === wanted + k ? 1 : -1;
  const duals = draw(count * outputs, 9).map((beta, i) =>
    wanted < 0 ? beta : Math.abs(beta) * label(Math.floor(i / outputs), i % outputs),
  );
  /** Gap, loss and error of an output with the score z. */
  const measure = (i: number, k: number, z: number) => {
    const [y, beta, c] = [label(i, k), duals[i * outputs + k]!, costs[i]!];
    const loss = c * Math.max(0, wanted < 0 ? Math.abs(y - z) - epsilon : 1 - y * z) ** 2;
    const dual = beta * (y - z) - epsilon * Math.abs(beta) - beta ** 2 / (4 * c);
    return [loss - dual, loss, Number(y > 0 !== z > 0)];
  };
  const listPairs = (i: number) => [...listRowPairs(rows, i), [d, 1] as const];
  return { label, duals, measure, listPairs, directory: placeRows(lab, rows, 'csr').directory };
}

onEveryBuild('replica_measure: gap, loss and errors, without rows of cost 0', (lab) => {
  for (const loss of losses) {
    lab.reset();
    const { outputs, width, wanted, epsilon } = loss;
    const { duals, measure, listPairs, directory } = createProblem(lab, loss);
    const [w, want] = [draw((d + 1) * width, 5), [0, 0, 0]];
    for (let i = 0; i < count; i++) {
      for (let k = 0; costs[i]! > 0 && k < outputs; k++) {
        const z = sum(listPairs(i).map(([j, x]) => x * w[j * width + k]!));
        measure(i, k, z).forEach((term, cell) => (want[cell]! += term));
      }
    }
    const sums = lab.output(new Float64Array(3));
    const addresses = [
      lab.input(costs),
      lab.input(duals),
      lab.input(w),
      sums,
      lab.output(64),
    ] as const;
    lab.kernels.replica_measure(count, directory, d, outputs, width, wanted, epsilon, ...addresses);
    allClose(lab.f64(sums, 3), want, 1e-10, `wanted ${wanted}`);
    lab.check('measure');
  }
});

/** Maximizes β (y − z) − ε |β| − β²/4c − q (β − old)²/2 by comparing the stationary points of both signs with 0. */
function solveRow({ y, z, c, q, old }: Record<'y' | 'z' | 'c' | 'q' | 'old', number>, loss: Loss) {
  const signs = loss.wanted < 0 ? [1, -1] : [y];
  const points = signs.map((sign) => (y - z - sign * loss.epsilon + q * old) / (q + 0.5 / c));
  return points.find((beta, i) => beta * signs[i]! > 0) ?? 0;
}

onEveryBuild(
  'replica_ascent: each row takes its best dual, under the steps of its columns',
  (lab) => {
    for (const loss of losses) {
      lab.reset();
      const { outputs, width, wanted, epsilon } = loss;
      const { label, duals, measure, listPairs, directory } = createProblem(lab, loss);
      const [inverse, cells] = [0.5, (d + 1) * width];
      const [start, steps] = [draw(cells, 5), draw(d + 1, 6).map(Math.abs)];
      const pairs = Float32Array.from([...steps].flatMap((s, j) => [start[j]!, s]));
      const [beta, change] = [lab.output(duals), lab.output(new Float32Array(cells))];
      const sums = lab.output(new Float64Array(2));
      const vectors = [lab.input(width === 1 ? pairs : start), lab.input(steps), change] as const;
      const shape = [count, directory, d, outputs, width, wanted, epsilon, inverse] as const;
      const addresses = [
        lab.input(costs),
        beta,
        ...vectors,
        sums,
        lab.output(8 * width + 4 * d),
      ] as const;
      // Three groups of four rows, in the order 1, 0, 2.
      lab.kernels.replica_ascent(0, 3, 3, 4, 2, 1, ...shape, ...addresses);
      const [moved, want] = [new Float64Array(cells), [0, 0]];
      for (const i of [5, 6, 7, 0, 1, 2, 3, 8, 9, 10]) {
        const row = listPairs(i);
        const q = inverse * sum(row.map(([j, x]) => steps[j]! * x * x));
        for (let k = 0; k < outputs; k++) {
          const weigh = (j: number) =>
            start[j * width + k]! + inverse * steps[j]! * moved[j * width + k]!;
          const [z, old] = [sum(row.map(([j, x]) => x * weigh(j))), duals[i * outputs + k]!];
          want.forEach((_, cell) => (want[cell]! += measure(i, k, z)[cell]!));
          const best = solveRow({ y: label(i, k), z, c: costs[i]!, q, old }, loss);
          duals[i * outputs + k] = best;
          for (const [j, x] of row) moved[j * width + k]! += (best - old) * x;
        }
      }
      allClose(lab.f32(beta, duals.length), duals, bound, `duals, wanted ${wanted}`);
      allClose(lab.f32(change, cells), moved, bound, 'change');
      allClose(lab.f64(sums, 2), want, duals.length * bound, 'sums');
      lab.check('ascent');
    }
  },
);

test.run();
