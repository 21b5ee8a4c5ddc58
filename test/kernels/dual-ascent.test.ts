// assembly/dual against the primal and dual objectives in float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { allClose, close, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows } from '../helpers/samples.ts';
import { gamma, U32 } from '../oracle/rounding.ts';

const [count, d, passes, epsilon] = [21, 11, 200, 0.25];
const costs = Float64Array.from({ length: count }, (_, i) => (i === 4 ? 0 : 0.5 + (i % 3) / 2));
/** A weight is rounded once in each step. */
const bound = gamma(count * passes, U32);
const entropy = (p: readonly number[]) => sumBy(p, (x) => (x > 0 ? -x * Math.log(x) : 0));

/** A row's loss and its term of the dual, for cost 1. */
type Terms = (
  y: number,
  z: readonly number[],
  beta: readonly number[],
) => readonly [number, number];
const hinge = (y: number, z = 0) => Math.max(0, 1 - (2 * y - 1) * z);
const tube = (y: number, z = 0) => Math.max(0, Math.abs(y - z) - epsilon);
const losses: Record<string, readonly [code: number, classes: number, Terms]> = {
  hinge: [0, 2, (y, [z], [b = 0]) => [hinge(y, z), Math.abs(b)]],
  'squared hinge': [1, 2, (y, [z], [b = 0]) => [hinge(y, z) ** 2, Math.abs(b) - b ** 2 / 4]],
  tube: [0, 0, (y, [z], [b = 0]) => [tube(y, z), b * y - epsilon * Math.abs(b)]],
  'squared tube': [
    1,
    0,
    (y, [z], [b = 0]) => [tube(y, z) ** 2, b * y - epsilon * Math.abs(b) - b ** 2 / 4],
  ],
  logistic: [
    2,
    2,
    (y, [z = 0], [b = 0]) => [
      Math.log1p(Math.exp((1 - 2 * y) * z)),
      entropy([Math.abs(b), 1 - Math.abs(b)]),
    ],
  ],
  softmax: [
    3,
    5,
    (y, z, beta) => [
      Math.log(sumBy(z, Math.exp)) - z[y]!,
      entropy(beta.map((b, k) => Number(k === y) - b)),
    ],
  ],
  crammer: [
    4,
    18,
    (y, z, beta) => [Math.max(...z.map((x, k) => x + Number(k !== y))) - z[y]!, beta[y]!],
  ],
};

function prepare(lab: Lab, storage: 'csr' | 'f32' | 'u8', classes: number) {
  const rows = randomRows({ count, columns: d, classes: classes || 3, seed: 1 });
  const targets = classes ? rows.targets : new Int32Array(Float32Array.from(rows.targets).buffer);
  const { code, directory, scale } = placeRows(lab, { ...rows, targets }, storage);
  const [K, width] = classes > 2 ? [classes, 4 * Math.ceil(classes / 4)] : [1, 1];
  const zeros = (length: number) => lab.output(new Float32Array(length));
  const sizes = { storage: code, count, directory, d, scale, K, width, costs: lab.input(costs) };
  const state = { w: zeros((d + 1) * width), duals: zeros(count * width), skips: zeros(count) };
  const scratch = {
    batch: zeros(4 * count),
    sums: zeros(6),
    work: zeros(4 * width + 3 * (d + 16)),
  };
  const labels = classes ? { positive: 1, epsilon: 0 } : { positive: -1, epsilon };
  return { rows, zeros, operands: { ...sizes, ...state, ...scratch, ...labels } };
}

const allGroups = { first: 0, last: 5, group: 5, hop: 2, offset: 3 };

for (const [name, [loss, classes, computeTerms]] of Object.entries(losses)) {
  onEveryBuild(`dual ascent: ${name} maintains w = Σ β x and closes the duality gap`, (lab) => {
    for (const storage of ['csr', 'f32', 'u8'] as const) {
      const { rows, zeros, operands } = prepare(lab, storage, classes);
      const { K, width, w, duals, batch } = operands;

      const step = {
        loss,
        limit: name === 'softmax' ? 0 : 0.5,
        inset: 0,
        inverse: 1,
        rate: 1,
        boost: 1,
        stepSizes: 0,
        out: w,
      };
      const measure = () => {
        const [weights, implied] = [lab.f32(w, (d + 1) * width), new Float64Array((d + 1) * width)];
        let [primal, gap] = [0, 0];
        costs.forEach((c, i) => {
          if (c === 0) return;
          const [y, x] = [rows.targets[i]!, [...listRowPairs(rows, i), [d, 1] as const]];
          const stored = [...lab.f32(duals + 4 * i * width, K)];
          const beta = stored.map((a) => (K === 1 ? a / c : -Math.max(0, a)));
          if (K > 1) beta[y] = -sumBy(beta);
          const z = upTo(K).map((k) => sumBy(x, ([j, value]) => value * weights[j * width + k]!));
          for (const [j, value] of x)
            beta.forEach((b, k) => (implied[j * width + k]! += c * b * value));
          const [value, dual] = computeTerms(y, z, beta);
          primal += c * value;
          gap += c * (value - dual + sumBy(upTo(K), (k) => beta[k]! * z[k]!));
        });
        const sums = zeros(2 * (9 + K));
        if (K > 1) callKernel(lab, 'dual_multiclass_measure', { ...step, sums }, operands);
        else callKernel(lab, 'dual_scalar_measure', { ...step, sums }, operands);
        allClose(weights, implied, bound, 'weights');
        allClose(lab.f64(sums, 2), [gap, primal], count * gamma(d, U32), 'gap and loss');
        allClose(lab.f64(sums + 72, K), implied.subarray(d * width, d * width + K), U32, 'Σ β');
        return gap / primal;
      };
      for (let pass = 0; pass < passes; pass++) {
        const selected = callKernel(lab, 'dual_select', allGroups, operands);
        lab.kernels.dual_shuffle(operands.storage, selected, pass, batch);
        const visit = { ...step, count: selected };
        if (name === 'softmax') callKernel(lab, 'dual_softmax_ascend', visit, operands);
        else if (name === 'crammer') callKernel(lab, 'dual_crammer_ascend', visit, operands);
        else callKernel(lab, 'dual_scalar_ascend', visit, operands);
        if (pass % 20 === 0) measure();
      }
      close(measure(), 0, bound, `final gap of ${storage}`);
      lab.check(name);
    }
  });
}

onEveryBuild('dual_select omits zero-cost, shrunk and temporarily skipped rows', (lab) => {
  const { operands } = prepare(lab, 'csr', 2);
  const skips = lab.output(Uint8Array.from({ length: count + 16 }, (_, i) => [255, 1][i] ?? 0));
  for (const absent of [
    [0, 1, 4],
    [0, 4],
  ]) {
    const selected = callKernel(lab, 'dual_select', { ...allGroups, skips }, operands);
    lab.kernels.dual_shuffle(2, selected, 1, operands.batch);
    const found = upTo(selected).map(
      (i) => (lab.i32(operands.batch + 16 * i + 8, 1)[0]! >>> 0) - skips,
    );
    assert.equal(
      found.toSorted((a, b) => a - b),
      upTo(count).filter((i) => !absent.includes(i)),
    );
  }
});

onEveryBuild('dual_moments computes weighted sums of norms, costs, labels and columns', (lab) => {
  for (const storage of ['csr', 'f32', 'u8'] as const) {
    const { rows, zeros, operands } = prepare(lab, storage, 0);
    const columns = upTo(d).map(() => 0);
    costs.forEach((c, i) => listRowPairs(rows, i).forEach(([j, x]) => (columns[j]! += c * x * x)));
    const labels = sumBy(upTo(count), (i) => costs[i]! * rows.targets[i]!);
    for (const stiffness of [0, zeros(d)]) {
      const sums = zeros(8);
      callKernel(lab, 'dual_moments', { isRegression: true, stiffness, sums }, operands);
      allClose(
        lab.f64(sums, 4),
        [sumBy(columns), sumBy([...costs]), labels, sumBy([...costs], (c) => c * c)],
        bound,
        'sums',
      );
      if (stiffness) allClose(lab.f32(stiffness, d), columns, bound, 'columns');
    }
  }
});

onEveryBuild('dual_change, dual_copy: rows are divided by their steps, and packed', (lab) => {
  const [copy, packed] = [lab.output(Float32Array.from(upTo(8))), lab.output(24)];
  const start = lab.input(new Float32Array(8).fill(1));
  lab.kernels.dual_change(2, 4, 0.5, lab.input(Float32Array.of(0, 0.5)), start, copy);
  lab.kernels.dual_copy(2, 3, 4, copy, 3, packed);
  same(lab.f32(packed, 6), [0, 0, 0, 12, 16, 20], 'change');
  lab.check('change');
});

test.run();
