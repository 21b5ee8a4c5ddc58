// `defineCoordinates`: its optima against the conditions of optimality, its bits on any hosts, and its errors.
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { defineCoordinates, run } from '../../src/index.ts';
import { assertSameEverywhere, catchError, withProgramFiles } from '../helpers/model-parallel.ts';

const [rows, columns, alpha] = [90, 12, 0.05];
const dot = (a, b) => a.reduce((sum, value, i) => sum + value * b[i], 0);

/** Columns in correlated triples; the last is all zeros. */
function drawRows(count, width, density) {
  const { uniform } = createPrng(3);
  const x = Array.from({ length: count }, () => {
    const common = Array.from({ length: width }, () => uniform() - 0.5);
    const draw = (j) => Math.round(64 * (common[j - (j % 3)] + uniform() - 0.5)) / 32;
    return common.map((_, j) => (uniform() < density && j < width - 1 ? draw(j) : 0));
  });
  return { x, y: x.map((row) => Math.fround(1 + 2 * row[0] - row[1] + row[7] + uniform() / 4)) };
}

const toSparse = (x) => ({
  columns: x[0].length,
  rowStart: Int32Array.from(
    { length: x.length + 1 },
    (_, i) => x.slice(0, i).flat().filter(Boolean).length,
  ),
  index: Int32Array.from(x.flatMap((row) => row.flatMap((value, j) => (value ? [j] : [])))),
  value: Float32Array.from(x.flat().filter(Boolean)),
});

// Each is a function without free variables, since its text also becomes a module.
const lasso = () => ({
  labels: 'number',
  intercept: true,
  push: ({ x, residuals }) => x.dot(residuals),
  update({ total, value, squaredNorm, isIntercept, data }) {
    const z = total + squaredNorm * value;
    return (
      (Math.sign(z) * Math.max(0, Math.abs(z) - (isIntercept ? 0 : 0.05 * data.rows))) / squaredNorm
    );
  },
  loss: ({ score, y }) => (y - score) ** 2 / 2,
  penalty: ({ value }) => 0.05 * Math.abs(value),
  predict: ({ weights, intercept }, row) => row.dot(weights[0]) + intercept[0][0],
});

const groupLasso = () => ({
  labels: 'number',
  intercept: true,
  group: (column) => `g${column % 4}`,
  push: ({ columns: xs, y, scores }) => {
    const residuals = y.map((label, i) => label - scores[i]);
    return [...xs.map((x) => x.dot(residuals)), xs.reduce((sum, x) => sum + x.dot(x), 0)];
  },
  update({ total, values, isIntercept, data }) {
    const z = values.map((value, k) => value + total[k] / total.at(-1));
    const shrink = isIntercept ? 0 : (0.05 * data.rows) / total.at(-1) / Math.hypot(...z);
    return z.map((value) => value * Math.max(0, 1 - shrink));
  },
  loss: ({ score, y }) => (y - score) ** 2 / 2,
  penalty: ({ values }) => 0.05 * Math.hypot(...values),
});

/** The dual of the SVM with the squared hinge loss and C = 1/2. A value is y·α. */
const svm = () => ({
  variables: 'rows',
  intercept: true,
  push: ({ x, weights }) => x.dot(weights),
  update({ total, value, squaredNorm, y }) {
    const [sign, dual] = [2 * y - 1, Math.abs(value)];
    return sign * Math.max(0, dual - (sign * total - 1 + dual) / (squaredNorm + 1));
  },
  loss: ({ score, y }) => Math.max(0, 1 - (2 * y - 1) * score) ** 2 / 2,
  penalty: ({ value, data }) => value ** 2 / 2 / data.rows,
});

const fit = (fields, data, target, more = {}) =>
  run(defineCoordinates(fields), { data, target, tol: 1e-6, ...more });

/** The weights have float32's 7 digits, and training ends within 1e-6 of the largest one. */
const assertNear = (actual, expected, what) =>
  assert.ok(Math.abs(actual - expected) < 1e-4, `${what}: ${actual}, expected ${expected}`);

for (const [storage, convert] of [
  ['dense', (x) => x],
  ['sparse', toSparse],
] as const) {
  for (const [name, define, size, options] of [
    ['lasso', lasso, columns, { pipeline: 1, phaseSize: 2 }],
    ['group lasso', groupLasso, 4, {}],
  ] as const) {
    test(`a ${name} on ${storage} data meets the conditions of optimality`, async () => {
      const { x, y } = drawRows(rows, columns, 0.6);
      const model = await fit(define(), convert(x), y, { options });
      const [w, b] = [model.tables.weights[0], model.tables.intercept[0][0]];
      const residuals = x.map((row, i) => y[i] - b - dot(row, w));
      assertNear(residuals.reduce((sum, r) => sum + r) / rows, 0, 'mean residual');
      let [penalty, zeros] = [0, 0];
      for (let group = 0; group < size; group++) {
        const members = [...w.keys()].filter((j) => j % size === group);
        const slopes = members.map(
          (j) =>
            dot(
              residuals,
              x.map((row) => row[j]),
            ) / rows,
        );
        const norm = Math.hypot(...members.map((j) => w[j]));
        [penalty, zeros] = [penalty + alpha * norm, zeros + Number(norm === 0)];
        if (norm === 0) assert.ok(Math.hypot(...slopes) <= alpha + 1e-4, `group ${group}`);
        else members.forEach((j, k) => assertNear(slopes[k], (alpha * w[j]) / norm, `column ${j}`));
      }
      assert.ok(zeros > 0 && zeros < size, `${zeros} groups are 0`);
      assertNear(
        model.summary.objective,
        dot(residuals, residuals) / 2 / rows + penalty,
        'objective',
      );
      assert.is(model.summary.converged, true);
    });
  }

  test(`an SVM whose variables are ${storage} rows has no primal gradient`, async () => {
    const { x, y } = drawRows(24, 330, 0.6);
    const labels = y.map((value) => Number(value > 1));
    const model = await fit(svm(), convert(x), labels);
    const w = [...model.tables.weights[0], model.tables.intercept[0][0]];
    const signed = x.map((row, i) => [...row, 1].map((value) => value * (2 * labels[i] - 1)));
    const slacks = signed.map((row) => Math.max(0, 1 - dot(row, w)));
    w.forEach((weight, j) =>
      assertNear(
        weight,
        dot(
          slacks,
          signed.map((row) => row[j]),
        ),
        `w${j}`,
      ),
    );
    assertNear(24 * model.summary.objective, (dot(slacks, slacks) + dot(w, w)) / 2, 'objective');
  });
}

test('the default threshold keeps many weakly correlated columns from diverging', async () => {
  // Every pair has the cosine 0.09, so 32 simultaneous steps go 3.8 times too far.
  const x = Array.from({ length: 33 }, (_, i) =>
    Array.from({ length: 32 }, (_, j) => (i === 32 ? 0.32 : Number(i === j))),
  );
  const fields = {
    ...lasso(),
    intercept: false,
    phaseSize: 32,
    update: (v) => v.value + v.total / v.squaredNorm,
  };
  const train = (more) =>
    fit(
      { ...fields, ...more },
      x,
      x.map((_, i) => i),
      { tol: 0.01 },
    );
  assert.is((await train({})).summary.converged, true);
  assert.is((await catchError(() => train({ dependencyThreshold: 0.1 }))).code, 'ERR_NOT_FINITE');
});

test('columns far from 0 converge with an intercept', async () => {
  const { x, y } = drawRows(rows, columns, 1);
  const shifted = x.map((row) => row.map((value) => value + 1000));
  const [near] = (await fit(lasso(), x, y)).tables.weights;
  for (const data of [shifted, toSparse(shifted)]) {
    const [far] = (await fit(lasso(), data, y)).tables.weights;
    far.forEach((weight, j) => assertNear(weight, near[j], `w${j}`));
  }
});

test('a rule of dependence replaces the cosines', async () => {
  const { x, y } = drawRows(rows, columns, 1);
  const countPhases = async (dependence) => {
    const fields = { ...lasso(), intercept: false, schedule: 'cyclic', phaseSize: 4, dependence };
    return (await fit(fields, x, y, { maxIter: 1, tol: 0 })).sums.phases;
  };
  assert.equal([await countPhases(() => 0), await countPhases(() => 1)], [3, 12]);
});

test('a variable that the schedule neglects prevents convergence', async () => {
  // The last column must move only once the first has settled, and has no priority by then.
  const x = Array.from({ length: 200 }, (_, i) =>
    Array.from({ length: 200 }, (_, j) => Number(i === j)),
  );
  const update = ({ variable, value, epoch }) =>
    variable < 199 ? 1 + (variable === 0 && epoch < 3 ? epoch : 0) * 1e-9 : epoch > 0 ? 5 : value;
  const model = await fit({ ...lasso(), intercept: false, update }, x, x[0]);
  assert.is(model.tables.weights[0][199], 5);
});

test('a warm start continues from the weights, and the model predicts', async () => {
  const { x, y } = drawRows(rows, columns, 1);
  const first = await fit(lasso(), x, y);
  const second = await fit(lasso(), x, y, { warmStart: first, tol: 1e-4 });
  assert.is(second.summary.nIter, 1);
  assertNear(
    (await second.predict([x[0]]))[0],
    first.tables.intercept[0][0] + dot(x[0], first.tables.weights[0]),
    'prediction',
  );
  const labels = y.map((value) => Number(value > 1));
  const warmStart = await fit(svm(), x, labels, { maxIter: 1, tol: 0 });
  assert.match(
    (await catchError(() => fit(svm(), x, labels, { warmStart }))).message,
    'variables of this program are rows',
  );
});

test('messages name the program, a likely cause once, and the place of tol', async () => {
  const { x, y } = drawRows(20, 8, 1);
  const { summary } = await fit(lasso(), x, y, { maxIter: 1 });
  assert.match(summary.notes.join(), 'the program did not converge');
  const fail = (options) =>
    catchError(() => fit({ ...lasso(), update: () => NaN }, x, y, { options }));
  assert.is((await fail({ pipeline: 2 })).message.match(/the cause may be/g).length, 1);
  assert.match((await fail({ tol: 0 })).message, 'tol is an option of the training');
});

for (const [name, define, width, flags] of [
  ['a pipelined lasso', lasso, columns, '--set pipeline=2 --set phaseSize=2'],
  ['a group lasso', groupLasso, columns, '--set schedule=random'],
  ['an SVM', svm, 330, ''],
] as const) {
  test(`${name} is bit-identical on any hosts, and after a resume`, () =>
    withProgramFiles(`defineCoordinates((${String(define)})())`, ({ program, data }) => {
      const { x, y } = drawRows(40, width, 0.6);
      const lines = x.map((row, i) => {
        const cells = row.flatMap((value, j) => (value ? [`${j + 1}:${value}`] : []));
        return `${define === svm ? Number(y[i] > 1) : y[i]} ${cells.join(' ')}\n`;
      });
      writeFileSync(data, lines.join(''));
      return assertSameEverywhere(`"${program}" "${data}" --max-iter 3 --tol 0 ${flags}`);
    }));
}

test('mistakes in a program are errors that say what to do', async () => {
  const { x, y } = drawRows(20, 8, 1);
  const group = () => 0;
  for (const [fields, code, text] of [
    [{ push: undefined }, 'ERR_CONFIG', 'needs the function push'],
    [{ update: async () => await Promise.resolve(0) }, 'ERR_CONFIG', 'update must be synchronous'],
    [{ groups: group }, 'ERR_CONFIG', 'did you mean group?'],
    [{ variables: 'row' }, 'ERR_CONFIG', "must be 'columns' or 'rows'"],
    [{ variables: 'rows', group }, 'ERR_CONFIG', 'group joins columns'],
    [{ loss: undefined }, 'ERR_CONFIG', 'also needs loss'],
    [{ phaseSize: 0 }, 'ERR_CONFIG', 'from 1 to 4096'],
    [{ options: { pipeline: { default: 1, help: '' } } }, 'ERR_CONFIG', 'has the option pipeline'],
    [{ group: () => undefined }, 'ERR_PROGRAM', 'got undefined for column 0'],
    [{ group, penalty: undefined }, 'ERR_PROGRAM', 'use ctx.columns'],
    [{ group, push: () => 0, penalty: undefined }, 'ERR_PROGRAM', 'use ctx.values'],
    [
      { group, push: () => 0, penalty: undefined, update: () => [1] },
      'ERR_PROGRAM',
      'which has 8, got 1',
    ],
    [{ push: () => undefined }, 'ERR_PROGRAM', 'push must return a number'],
    [{ push: () => [[1]] }, 'ERR_PROGRAM', 'a flat list'],
    [{ push: ({ y: labels }) => labels }, 'ERR_PROGRAM', 'equally many numbers'],
    [{ push: (ctx) => ctx.x.dot(ctx.weights) }, 'ERR_PROGRAM', "needs variables: 'rows'"],
    [{ push: (ctx) => ctx.x.dot([1]) }, 'ERR_PROGRAM', 'dot takes a column'],
    [{ variables: 'rows' }, 'ERR_PROGRAM', "ctx.residuals needs variables: 'columns'"],
    [{ update: () => undefined }, 'ERR_PROGRAM', 'update must return a number'],
    [{ update: () => NaN }, 'ERR_NOT_FINITE', 'update returned NaN for variable 0'],
    [{ dependence: () => undefined }, 'ERR_PROGRAM', 'dependence must return a number'],
    [{ loss: () => undefined }, 'ERR_PROGRAM', 'loss must return a number'],
    [{ loss: () => Infinity }, 'ERR_NOT_FINITE', 'the mean loss is Infinity'],
  ] as const) {
    const error = await catchError(() => fit({ ...lasso(), ...fields }, x, y));
    assert.match(error.message, text);
    assert.is(error.code, code, text);
  }
});

test.run();
