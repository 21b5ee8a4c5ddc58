// Linear models reach the minimum of their documented objective, which a generic convex solver finds independently.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { svm } from '../../../src/models/linear/svm/model.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { createTestSession, createTrainRequest, placeSamples } from '../../helpers/models.ts';
import { withThreadlessHost } from '../../helpers/threadless.ts';
import { minimize } from '../../oracle/convex.ts';
import {
  crammerSinger,
  hinge,
  huber,
  insensitive,
  logistic,
  softmax,
  squared,
  tweedie,
  type Loss,
} from '../../oracle/losses.ts';
import { defineFamily } from './families.ts';
import { average, drawRows, fit, measureColumns, toClasses, type Row } from './fit.ts';

const oracleTest = defineFamily('linear');

const columns = 2;
const numbers = drawRows(30, columns);
const [two, three] = [toClasses(numbers, 2), toClasses(numbers, 3)];
const unweighted = (rows: readonly Row[]) => rows.map((row) => ({ ...row, w: 1 }));
const lambda = 0.04;
const C = 1 / (lambda * sumBy(numbers, ({ w }) => w));

const weighClasses =
  (loss: Loss, weights: readonly number[]): Loss =>
  (z, y) =>
    weights[y]! * loss(z, y);
const balanced = upTo(2).map((k) => 0.5 / average(two, ({ y }) => Number(y === k)));
const oneVsRest: Loss = (z, y) =>
  z.reduce((total, score, k) => total + hinge(2)([score], Number(y === k)), 0);

type Case = readonly [command: string, rows: readonly Row[], loss: Loss];

/** The cases of each solver. Without --C, the strength is `lambda`. */
const cases: Readonly<Record<string, readonly Case[]>> = {
  'newton-cg': [
    [`logistic --C ${C}`, two, logistic],
    ['logistic --l1-ratio 1 --positive-weight 3', two, weighClasses(logistic, [1, 3])],
    ['logistic --l1-ratio 0.3 --standardize', two, logistic],
    ['logistic --no-fit-intercept --class-weight balanced', two, weighClasses(logistic, balanced)],
    [`mlr --C ${C}`, three, softmax],
    ['mlr --l1-ratio 0.3 --no-fit-intercept', three, softmax],
    ['mlr', two, softmax],
    [`svm --C ${C}`, two, hinge(2)],
    ['svm --loss hinge --positive-weight 3', two, weighClasses(hinge(1), [1, 3])],
    ['svm --multi-class one-vs-rest', three, oneVsRest],
    ['svm --multi-class crammer-singer --no-fit-intercept', three, crammerSinger],
    [`svr --C ${C} --epsilon 0.2 --loss squared_epsilon_insensitive`, numbers, insensitive(0.2, 2)],
    ['svr --epsilon 0.2 --loss epsilon_insensitive', numbers, insensitive(0.2, 1)],
    ['elastic-net --l1-ratio 0', numbers, squared],
    ['elastic-net --l1-ratio 0.3 --loss huber --delta 0.3', numbers, huber(0.3)],
    ['elastic-net --l1-ratio 0.3 --loss poisson', numbers, tweedie(1)],
    ['elastic-net --l1-ratio 0.3 --loss gamma', numbers, tweedie(2)],
    ['elastic-net --l1-ratio 0.3 --loss tweedie --power 1.3', numbers, tweedie(1.3)],
  ],
  'dual-ascent': [
    ['logistic --no-fit-intercept', two, logistic],
    ['mlr --method ascent', three, softmax],
    ['svm', two, hinge(2)],
    ['svm --loss hinge', two, hinge(1)],
    ['svr --epsilon 0.2 --loss epsilon_insensitive', numbers, insensitive(0.2, 1)],
  ],
  'lasso-solve': [
    ['lasso', numbers, squared],
    ['lasso --no-fit-intercept', numbers, squared],
    ['elastic-net --l1-ratio 0.3 --standardize', numbers, squared],
  ],
  'linear-phases': [
    ['elastic-net --l1-ratio 0.3 --updates independent', unweighted(numbers), squared],
    ['logistic --l1-ratio 0.7 --updates independent', unweighted(two), logistic],
  ],
  'mlr-sgd': [['mlr --solver sgd --max-iter 600 --learning-rate 1 --partitions 1', three, softmax]],
};

/** The parameters are the weights, columns × outputs, and then the intercepts. */
function defineProblem([command, rows, loss]: Case) {
  const outputs = rows === three ? 3 : loss === softmax ? 2 : 1;
  const ratio = command.startsWith('lasso')
    ? 1
    : Number(/--l1-ratio (\S+)/.exec(command)?.[1] ?? 0);
  const scales = measureColumns(rows).map(({ deviation }) =>
    command.includes('--standardize') ? deviation : 1,
  );
  const [classes, cells] = [upTo(outputs), upTo(columns * outputs)];
  const score = (p: readonly number[], x: readonly number[]) =>
    classes.map((k) => x[0]! * p[k]! + x[1]! * p[outputs + k]! + (p[cells.length + k] ?? 0));
  const penalize = (w: number) => lambda * (ratio * Math.abs(w) + ((1 - ratio) / 2) * w * w);
  const objective = (p: readonly number[]) =>
    average(rows, ({ x, y }) => loss(score(p, x), y)) +
    sumBy(cells, (at) => penalize(p[at]! * scales[Math.floor(at / outputs)]!));
  // A softmax ignores a common shift, so its last intercept can be 0.
  const intercepts = command.includes('--no-fit-intercept')
    ? 0
    : outputs - Number(loss === softmax);
  return { cells, score, objective, minimum: minimize(objective, cells.length + intercepts) };
}

function toPrediction([command, , loss]: Case, z: readonly number[]): readonly number[] {
  if (command.startsWith('logistic')) return [0, 1].map((y) => Math.exp(-logistic(z, y)));
  if (loss === softmax) return z.map((_, y) => Math.exp(-softmax(z, y)));
  if (command.startsWith('svm'))
    return [z.length === 1 ? Number(z[0]! > 0) : z.indexOf(Math.max(...z))];
  return /poisson|gamma|tweedie/.test(command) ? z.map(Math.exp) : z;
}

for (const [solver, list] of Object.entries(cases)) {
  for (const problem of list) {
    const [command, rows] = problem;
    oracleTest(
      `${command}: ${solver} reaches the minimum, and predicts by its weights`,
      async () => {
        // Only large, wide data selects the dual ascent. Under an L2 penalty, k² copies of x / k are equivalent to x.
        const [k, repeats] = solver === 'dual-ascent' ? [24, 7] : [1, 1];
        const wide = rows.map((row) => ({
          ...row,
          x: upTo(k * k).flatMap(() => row.x.map((x) => Math.round((1e8 * x) / k) / 1e8)),
        }));
        const strength = command.includes('--C')
          ? ''
          : `--${/^(lasso|elastic)/.test(command) ? 'alpha' : 'lambda'} ${lambda}`;
        const model = await fit(
          `${command} ${strength} --tol 1e-6`,
          upTo(repeats).flatMap(() => wide),
        );
        assert.is(
          model.programs.findLast((name) => name in cases),
          solver,
          model.programs.join(),
        );
        const { cells, score, objective, minimum } = defineProblem(problem);
        const [weights, intercept] = [model.tensor('weights'), model.facts['intercept']];
        const parameters = [
          ...cells.map(
            (at) => sumBy(upTo(k * k), (copy) => weights[copy * cells.length + at]!) / k,
          ),
          ...(typeof intercept === 'number' ? [intercept] : model.tensor('intercept')),
        ];
        // The gap is relative to at most the objective of zero weights, which is below 10.
        close(objective(parameters), minimum, 1e-5, 'objective of the saved weights');
        close(model.objective, minimum, 1e-5, 'reported objective');
        const expected = rows.flatMap(({ x }) => toPrediction(problem, score(parameters, x)));
        allClose((await model.predict(wide)).flat(), expected, 2e-5, 'predictions');
      },
    );
  }
}

// With all rows as landmarks, the kernel is exact. The optimum is from scikit-learn 1.2.1.
oracleTest('svm --kernel rbf: reaches the optimum of SVC(C=1.25, gamma=4)', async () => {
  const rows = 80;
  const X = Array.from({ length: rows }, (_, i) =>
    Array.from({ length: 3 }, (_, j) => Math.fround(((i * (17 + 8 * j) + 7 * j) % 97) / 97)),
  );
  const isFar = ([a = 0, b = 0]: readonly number[]) => (a - 0.5) ** 2 + (b - 0.5) ** 2 > 0.15;
  const targets = X.map((row, i) => Number(isFar(row) !== (i % 11 === 0)));
  for (const storage of ['f32', 'csr'] as const) {
    await withThreadlessHost(async (host) => {
      const given = { storage, values: X, targets, columns: 3, classes: 2, scale: 1 };
      const data = placeSamples(host.arena, given);
      const options = { kernel: 'rbf', gamma: 4, lambda: 0.01, landmarks: rows };
      const request = createTrainRequest('svm', data, options, { tol: 1e-5 });
      const { objective, trained } = await svm.train(createTestSession(host), request);
      const off = objective / 0.5430722461209682 - 1;
      // A ten-thousandth is added to the kernel of each row with itself.
      assert.ok(Math.abs(off) <= 1e-3, `${storage}: ${objective}`);
      assert.is(trained.facts['landmarks'], rows);
    });
  }
});

test.run();
