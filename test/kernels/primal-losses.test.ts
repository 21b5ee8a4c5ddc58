// assembly/primal/losses.ts: values against their definitions, and derivatives against finite differences.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { align } from '../../src/engine/memory/address.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { allClose, close, noise, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import { gamma, sum, U32, U64 } from '../oracle/rounding.ts';

const [sigma, slack, epsilon, delta, step] = [0.7, 0.01, 0.3, 0.8, 2 ** -14];
/** A weighted loss, its terms and its first four derivatives stay below this. A value takes at most 32 roundings. */
const size = 64;
const valueError = size * gamma(32, U64);
/** Truncation and rounding of a central difference, and for curvatures their rounding to f32. */
const slopeError = size * step ** 2 + valueError / step;
const curvatureError = slopeError + size * U32;

type Loss = {
  readonly code: number;
  readonly parameter: number;
  readonly value: (y: number, z: number) => number;
  readonly isSmoothed?: boolean;
};

const hinge = (y: number, z: number) => Math.max(0, 1 - y * z);
const tube = (y: number, z: number) => Math.max(0, Math.abs(y - z) - epsilon);
const squaredHinge: Loss = { code: 1, parameter: 2, value: (y, z) => hinge(y, z) ** 2 };
const squaredTube: Loss = { code: 3, parameter: epsilon, value: (y, z) => tube(y, z) ** 2 };
const losses: Readonly<Record<string, Loss>> = {
  logistic: { code: 0, parameter: 1, value: (y, z) => Math.log1p(Math.exp(-y * z)) },
  'squared hinge': squaredHinge,
  'squared tube': squaredTube,
  'smoothed squared hinge': { ...squaredHinge, isSmoothed: true },
  'smoothed squared tube': { ...squaredTube, isSmoothed: true },
  hinge: { code: 2, parameter: 0, value: hinge, isSmoothed: true },
  tube: { code: 4, parameter: epsilon, value: tube, isSmoothed: true },
  huber: {
    code: 5,
    parameter: delta,
    value: (y, z) => ((y - z) ** 2 - Math.max(0, Math.abs(y - z) - delta) ** 2) / 2,
  },
  squared: { code: 5, parameter: Number.MAX_VALUE, value: (y, z) => (y - z) ** 2 / 2 },
  poisson: {
    code: 6,
    parameter: 1,
    value: (y, z) => Math.exp(z) - y * z + (y && y * Math.log(y) - y),
  },
  tweedie: {
    code: 6,
    parameter: 1.4,
    value: (y, z) => Math.exp(0.6 * z) / 0.6 + (y * Math.exp(-0.4 * z)) / 0.4 - y ** 0.6 / 0.24,
  },
  gamma: { code: 6, parameter: 2, value: (y, z) => y * Math.exp(-z) + z - Math.log(y) - 1 },
};

const placeLabels = (lab: Lab, labels: Int32Array | Float32Array) =>
  lab.input(Int32Array.from([...new Int32Array(labels.buffer)].flatMap((bits) => [0, 0, 0, bits])));

/** Maximizes u z − φ*(u) + slack |u| − (u − u₀)²/2σ by comparing the best u of each allowed sign. */
function smooth({ code, value, isSmoothed }: Loss, [y = 0, z = 0, u0 = 0]: readonly number[]) {
  if (!isSmoothed) return { value: value(y, z), gap: 0 };
  const [width, q, limit] = [code > 2 ? epsilon : 0, code % 2 ? 0.25 : 0, code % 2 ? Infinity : 1];
  const candidates = (code > 2 ? [1, -1] : [-y]).map((sign) => {
    const stationary = (z - y + sign * (slack - width) + u0 / sigma) / (2 * q + 1 / sigma);
    const u = sign * Math.min(limit, Math.max(0, sign * stationary));
    const dual = u * (z - y) - width * Math.abs(u) - q * u ** 2;
    return {
      value: dual + slack * Math.abs(u) - (u - u0) ** 2 / (2 * sigma),
      gap: value(y, z) - dual,
    };
  });
  return candidates.sort((a, b) => b.value - a.value)[0]!;
}

/** Outputs of a loss kernel, and a function that reads them. */
function placeOutputs(lab: Lab, cells: number) {
  const [U, H, sums] = [
    lab.output(8 * align(cells, 2)),
    lab.output(4 * cells),
    lab.output(new Float64Array(8)),
  ];
  const read = () => ({
    u: [...lab.f64(U, cells)],
    h: [...lab.f32(H, cells)],
    sums: [...lab.f64(sums, 8)],
  });
  return [{ U, H, sums }, read] as const;
}

/** With weights, the first row and every fourth has the weight 0. */
const listCosts = (count: number, isWeighted: boolean) =>
  Float64Array.from(upTo(count), (i) => (isWeighted ? (i % 4) / 2 : 1));
const shapes = [0, 1, 2, 45].flatMap((count) =>
  [false, true].map((isWeighted) => ({ count, isWeighted })),
);

function placeProblem(
  lab: Lab,
  { code, parameter, isSmoothed }: Loss,
  { count, isWeighted }: (typeof shapes)[number],
) {
  const hasClasses = code <= 2;
  const labels = upTo(count).map((i) => (i % 3) + (code === 6 && parameter === 2 ? 0.5 : 0));
  const y = labels.map((label) => (hasClasses ? (label === parameter ? 1 : -1) : label));
  const u0 = noise(count, 2).map((u, i) => (hasClasses ? -y[i]! * Math.abs(u) : u));
  const [c, offsets] = [
    listCosts(count, isWeighted),
    noise(count, 3, isWeighted && !hasClasses ? 1 : 0),
  ];
  const inputs = {
    directory: placeLabels(lab, hasClasses ? Int32Array.from(labels) : Float32Array.from(labels)),
    weights: isWeighted ? lab.input(c) : 0,
    offsets: offsets.some(Boolean) ? lab.input(offsets) : 0,
    duals: isSmoothed ? lab.input(u0.map((u, i) => c[i]! * u)) : 0,
  };
  function evaluate(z: Float64Array) {
    const [outputs, read] = placeOutputs(lab, count);
    const [Z, work] = [
      lab.input(z.map((score, i) => score - offsets[i]!)),
      lab.output(32 * (count + 1)),
    ];
    callKernel(lab, 'loss_evaluate', {
      loss: code,
      parameter,
      sigma,
      slack,
      count,
      ...inputs,
      ...outputs,
      Z,
      work,
    });
    return read();
  }
  return { y, c, u0, evaluate };
}

function checkCurvatureSums(sums: readonly number[], h: readonly number[], label: string): void {
  const want = [sum(h), sum(h.map((value) => value ** 2)), h.filter(Boolean).length];
  allClose(sums.slice(5), want, gamma(8) * Math.max(...want), `${label}: sums of curvatures`);
}

for (const [name, loss] of Object.entries(losses)) {
  onEveryBuild(
    `loss_evaluate computes value, duality gap, gradient and curvature (${name})`,
    (lab) => {
      for (const shape of shapes) {
        const { y, c, u0, evaluate } = placeProblem(lab, loss, shape);
        const [z, label] = [noise(shape.count, 1, 2.5), JSON.stringify(shape)];
        const { u, h, sums } = evaluate(z);
        const [above, below] = [step, -step].map((by) => evaluate(z.map((score) => score + by)).u);
        const row = (i: number, by = 0) => smooth(loss, [y[i]!, z[i]! + by, u0[i]!]);
        const weigh = (of: (i: number) => number) => c.map((cost, i) => cost * of(i));
        const totals = [
          weigh((i) => row(i).value),
          weigh((i) => loss.value(y[i]!, z[i]!)),
          weigh((i) => row(i).gap),
          u.map(Math.abs),
        ];
        allClose([...sums.slice(0, 3), sums[4]!], totals.map(sum), shape.count * valueError, label);
        const slopes = weigh((i) => (row(i, step).value - row(i, -step).value) / (2 * step));
        allClose(u, slopes, slopeError, `${label}: gradient`);
        const curvatures = c.map((cost, i) => {
          const error = Math.abs(y[i]! - z[i]!);
          if (name === 'huber' && error > delta) return (cost * sigma * delta) / error;
          const against = name === 'logistic' ? -y[i]! * z[i]! : 0;
          const least = against > 0 ? (sigma * Math.abs(u[i]!)) / (2 + 2 * against) : 0;
          return Math.max(least, (above![i]! - below![i]!) / (2 * step));
        });
        allClose(h, curvatures, curvatureError, `${label}: curvature`);
        checkCurvatureSums(sums, h, label);
        if (loss.code <= 2) assert.is(sums[3], y.filter((sign, i) => sign * z[i]! < 0).length);
        lab.check(label);
      }
    },
  );

  onEveryBuild(
    `loss_evaluate: rows of weight 0 add nothing, whatever their scores (${name})`,
    (lab) => {
      const { c, evaluate } = placeProblem(lab, loss, { count: 9, isWeighted: true });
      const [want, ...others] = [0, -1e4, 1e4].map((far) => {
        const { u, h, sums } = evaluate(c.map((cost) => cost || far));
        return [...u, ...h, ...sums.with(3, 0)];
      });
      for (const got of others) same(got, want!, name);
    },
  );
}

onEveryBuild('loss_evaluate: the logistic loss stays accurate at large scores', (lab) => {
  const { evaluate } = placeProblem(lab, losses['logistic']!, { count: 1, isWeighted: false });
  for (const z of [-59, -20, 0, 20, 1e4]) {
    const { u, h, sums } = evaluate(Float64Array.of(z));
    const value = Math.max(0, z) + Math.log1p(Math.exp(-Math.abs(z)));
    allClose([sums[0]! / value, u[0]! * (1 + Math.exp(-z))], [1, 1], gamma(32, U64), `z=${z}`);
    assert.ok(h[0]! > 0);
  }
});

function evaluateSoftmax(y: number, z: readonly number[]) {
  const value = Math.log(sum(z.map(Math.exp))) - z[y]!;
  return { value, exact: value, gap: 0 };
}

/** Projects onto the simplex by sorting. `p0`: u₀ + e_y. */
function evaluateCrammerSinger(y: number, z: readonly number[], p0: readonly number[]) {
  const margins = z.map((score, k) => (k === y ? 0 : 1 + score - z[y]!));
  const free = margins.map((margin, k) => p0[k]! + (k === y ? 0 : sigma * (margin + slack)));
  const sorted = free.toSorted((a, b) => b - a);
  const threshold = Math.max(...sorted.map((_, k) => (sum(sorted.slice(0, k + 1)) - 1) / (k + 1)));
  const p = free.map((value) => Math.max(0, value - threshold));
  const [exact, dual] = [Math.max(...margins), sum(p.map((share, k) => share * margins[k]!))];
  const distance = sum(p.map((share, k) => (share - p0[k]!) ** 2));
  return { value: dual + slack * (1 - p[y]!) - distance / (2 * sigma), exact, gap: exact - dual };
}

function checkClasses(
  lab: Lab,
  { loss, classes }: Record<'loss' | 'classes', number>,
  { count, isWeighted }: (typeof shapes)[number],
): void {
  const [width, c, label] = [
    align(classes, 2),
    listCosts(count, isWeighted),
    `${count} × ${classes}`,
  ];
  const y = upTo(count).map((i) => i % classes);
  const p0 = y.map((_, i) =>
    [...noise(classes, 100 + i).map(Math.abs)].map((p, __, all) => p / sum(all)),
  );
  const scores = (i: number, k = 0, by = 0) =>
    Array.from(noise(classes, i, 2.5), (z, l) => (l === k ? z + by : z));
  const tabulate = (cell: (i: number, k: number) => number) =>
    Float64Array.from(y.flatMap((_, i) => upTo(width).map((k) => (k < classes ? cell(i, k) : 0))));
  const inputs = {
    directory: placeLabels(lab, Int32Array.from(y)),
    weights: isWeighted ? lab.input(c) : 0,
    duals:
      loss === 7 ? 0 : lab.input(tabulate((i, k) => c[i]! * (p0[i]![k]! - Number(k === y[i])))),
  };
  function evaluate(by: number, offset = 0) {
    const [outputs, read] = placeOutputs(lab, count * width);
    const Z = lab.input(tabulate((i, k) => scores(i, 1, by)[k]! + offset));
    callKernel(lab, 'loss_evaluate_classes', {
      loss,
      classes,
      sigma,
      slack,
      count,
      ...inputs,
      ...outputs,
      Z,
    });
    return read();
  }
  const oracle = loss === 7 ? evaluateSoftmax : evaluateCrammerSinger;
  const row = (i: number, k = 0, by = 0) => oracle(y[i]!, scores(i, k, by), p0[i]!);
  const [{ u, h, sums }, above, below] = [evaluate(0), evaluate(step).u, evaluate(-step).u];
  const totals = (['value', 'exact', 'gap'] as const).map((key) =>
    sum(c.map((cost, i) => cost * row(i)[key])),
  );
  const wrong = y.filter((k, i) => c[i]! > 0 && scores(i)[k]! < Math.max(...scores(i))).length;
  allClose(sums.slice(0, 4), [...totals, wrong], count * valueError, label);
  const slopes = tabulate(
    (i, k) => (c[i]! * (row(i, k, step).value - row(i, k, -step).value)) / (2 * step),
  );
  allClose(u, slopes, slopeError, `${label}: gradient`);
  allClose(evaluate(0, -2000).u, slopes, slopeError, `${label}: scores far below the padding`);
  const hessians = y.map((_, i) =>
    h
      .slice(i * width, (i + 1) * width)
      .map((a, k, all) => all.map((b, l) => a && a * (Number(k === l) - b / sum(all)))),
  );
  const differences = above.map((value, at) => (value - below[at]!) / (2 * step));
  allClose(
    hessians.flatMap((rows) => rows[1]!),
    differences,
    curvatureError,
    `${label}: curvature`,
  );
  const traces = hessians.map((rows) => sum(rows.map((values, k) => values[k]!)));
  checkCurvatureSums(
    sums,
    loss === 7 ? traces : traces.map((trace, i) => trace && c[i]! * sigma),
    label,
  );
  if (loss === 8) close(sums[4]!, sum(u.map(Math.abs)) / 2, count * valueError, `${label}: mass`);
  lab.check(label);
}

for (const [name, loss] of Object.entries({ softmax: 7, 'Crammer–Singer': 8 })) {
  onEveryBuild(
    `loss_evaluate_classes computes value, gap, gradient and curvature (${name})`,
    (lab) => {
      for (const classes of [2, 3, 6])
        for (const shape of shapes) checkClasses(lab, { loss, classes }, shape);
    },
  );
}

onEveryBuild('labels_sum totals the class weights, or the exposures and targets', (lab) => {
  const [classes, numbers] = [Int32Array.of(1, 0, 1), Float32Array.of(0.5, 7, 2)];
  const [c, logs] = [lab.input(Float64Array.of(2, 0, 3)), lab.input(Float64Array.of(1, 5, 0))];
  for (const [labels, weights, offsets, want] of [
    [classes, 0, 0, [2, 3]],
    [classes, c, 0, [1, 6]],
    [numbers, 0, 0, [4, 10.5]],
    [numbers, c, logs, [4 + 2 * Math.E, 8]],
  ] as const) {
    const sums = lab.output(Float64Array.of(1, 1));
    lab.kernels.labels_sum(
      3,
      placeLabels(lab, labels),
      Number(labels === classes),
      weights,
      offsets,
      sums,
    );
    allClose(lab.f64(sums, 2), want, valueError, 'sums');
    lab.check('labels');
  }
});

test.run();
