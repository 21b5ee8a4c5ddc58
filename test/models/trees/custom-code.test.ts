// Boosting with a user's objective or metric, and models that are cut at a round.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  convert,
  crossValScore,
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  GridSearchCV,
  load,
  makeScorer,
  meanAbsoluteError,
  SystemError,
  toBytes,
  train,
  type GradientBoostingOptions,
  type ObjectiveBatch,
} from '../../../src/index.ts';
import { built, lastEvent, packageFolder, perpetuum, withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { logLoss, squaredError } from '../../helpers/objectives.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

test.after(close);

function drawRows(length: number, seed: number) {
  const { uniform } = createPrng(seed);
  return Array.from({ length }, () => {
    const [a, b] = [uniform(), uniform()];
    return { a, b, y: 2 + Math.sin(6 * a) + b + uniform() };
  });
}

const [rows, later] = [drawRows(400, 1), drawRows(150, 2)];
const toMatrix = (all: typeof rows) => all.map(({ a, b }) => [a, b]);
const [X, y, laterX, laterY] = [
  toMatrix(rows),
  rows.map((row) => row.y),
  toMatrix(later),
  later.map((row) => row.y),
];
const toClass = (value: number) => (value < 2.5 ? 'low' : value < 3.5 ? 'middle' : 'high');
const small = { nEstimators: 12, maxDepth: 3, threads: 1 };
const regressor = (options: GradientBoostingOptions) =>
  new GradientBoostingRegressor({ ...small, ...options });
const classifier = (options: GradientBoostingOptions) =>
  new GradientBoostingClassifier({ ...small, ...options });

/** Errors below the label cost `factor` times as much. */
const asymmetric =
  (factor: number) =>
  ({ labels, scores, weights, gradients, hessians }: ObjectiveBatch) =>
    labels.forEach((label, i) => {
      hessians[i] = weights[i]! * (scores[i]! < label ? factor : 1);
      gradients[i] = hessians[i] * (scores[i]! - label);
    });

const poisson = ({ labels, scores, weights, gradients, hessians }: ObjectiveBatch) =>
  labels.forEach((label, i) => {
    hessians[i] = weights[i]! * Math.exp(scores[i]!);
    gradients[i] = hessians[i] - weights[i]! * label;
  });

function assertClose(actual: readonly number[], expected: readonly number[], tolerance: number) {
  assert.is(actual.length, expected.length);
  const error = Math.max(...actual.map((x, i) => Math.abs(x - expected[i]!)));
  assert.ok(error <= tolerance, `differs by ${error}`);
}

async function assertRejects(call: Promise<unknown>, code: string, text: RegExp) {
  const error = await call.then(
    () => undefined,
    (thrown: unknown) => thrown as SystemError,
  );
  assert.match(`${error?.code} ${error?.message}`, new RegExp(`^${code} [^]*${text.source}`));
  return error!;
}

test('custom objective: the built-in losses give the built-in models, with weights', async () => {
  const sampleWeight = y.map((_, i) => 1 + (i % 3));
  for (const [loss, objective] of [
    ['squared_error', squaredError],
    ['poisson', { derivatives: poisson, link: 'log' }],
  ] as const) {
    const fit = (options: GradientBoostingOptions) =>
      regressor({ regLambda: 1, minChildWeight: 1, ...options }).fit(X, y, { sampleWeight });
    const saved = await load(await toBytes(await fit({ objective })));
    assertClose(
      X.map((row) => saved.predictOne(row) as number),
      await (await fit({ loss })).predict(X),
      1e-3,
    );
  }
  for (const labels of [y.map(toClass), y.map((value) => value > 3)]) {
    const predict = async (options: GradientBoostingOptions) =>
      (
        await (
          await classifier({ subsample: 0.7, ...options }).fit(X, labels as string[], {
            sampleWeight,
          })
        ).predictProba(X)
      ).flat();
    assertClose(await predict({ objective: logLoss }), await predict({}), 1e-3);
  }
});

test('custom objective: starts at its best constant, or at initialScore', async () => {
  const predictConstant = async (objective: NonNullable<GradientBoostingOptions['objective']>) =>
    (await regressor({ objective, nEstimators: 1, learningRate: 1e-9 }).fit(X, y)).predictOne(
      X[0]!,
    );
  const constant = await predictConstant(asymmetric(9));
  const gradient = sumBy(y, (label) => (constant < label ? 9 : 1) * (constant - label));
  assert.ok(Math.abs(gradient) < 0.01 * y.length, `the gradient is ${gradient}`);
  assertClose([await predictConstant({ derivatives: squaredError, initialScore: 7 })], [7], 1e-6);
});

/** A loss of the residual, by its gradient and its Hessian. */
const ofResidual =
  (derive: (r: number) => readonly [gradient: number, hessian: number]) =>
  ({ labels, scores, weights, gradients, hessians }: ObjectiveBatch) =>
    labels.forEach((label, i) => {
      [gradients[i], hessians[i]] = derive(scores[i]! - label).map((x) => x * weights[i]!) as [
        0,
        0,
      ];
    });

const pinball = (quantile: number) => ofResidual((r) => [Number(r > 0) - quantile, 1]);

const robustObjectives: Record<string, NonNullable<GradientBoostingOptions['objective']>> = {
  absolute: ofResidual((r) => [Math.sign(r), 1]),
  'pseudo-Huber': ofResidual((r) => [r / Math.hypot(1, r), Math.hypot(1, r) ** -3]),
  'log-cosh': ofResidual((r) => [Math.tanh(r), 1 - Math.tanh(r) ** 2]),
  Fair: ofResidual((r) => [r / (1 + Math.abs(r)), (1 + Math.abs(r)) ** -2]),
  'a tiny multiple of the square': ofResidual((r) => [1e-9 * r, 1e-9]),
  'squared log': ({ labels, scores, weights, gradients, hessians }) =>
    labels.forEach((label, i) => {
      const [r, s] = [Math.log1p(scores[i]!) - Math.log1p(label), 1 + scores[i]!];
      [gradients[i], hessians[i]] = [(weights[i]! * r) / s, (weights[i]! * (1 - r)) / s ** 2];
    }),
  Poisson: { link: 'log', derivatives: poisson },
  'absolute, of a log link': {
    link: 'log',
    derivatives({ labels, scores, weights, gradients, hessians }) {
      hessians.set(weights);
      const means = scores.map(Math.exp);
      means.forEach(
        (mean, i) => (gradients[i] = weights[i]! * mean * Math.sign(mean - labels[i]!)),
      );
    },
  },
};

test('custom objective: is as good as the built-in loss at any scale of the target', async () => {
  const sampleWeight = y.map((_, i) => 1 + (i % 3));
  const measure = async (scale: number, options: GradientBoostingOptions) => {
    const scaled = y.map((label) => scale * label);
    const fit = (more: GradientBoostingOptions) =>
      regressor({ nEstimators: 10, learningRate: 0.3, ...options, ...more }).fit(X, scaled, {
        sampleWeight,
      });
    const predicted = await (await fit({ warmStart: await fit({}) })).predict(laterX);
    return meanAbsoluteError(
      laterY,
      predicted.map((value) => value / scale),
    );
  };
  const builtIn = await measure(1, { loss: 'absolute_error' });
  for (const [name, objective] of Object.entries(robustObjectives))
    for (const scale of [1e-7, 1, 3e4]) {
      const error = await measure(scale, { objective });
      assert.ok(error < 1.1 * builtIn, `${name} at ${scale}: ${error} against ${builtIn}`);
    }
});

test('custom objective: a Hessian that vanishes in some rows throws none far beyond its label', async () => {
  const prices = y.map((label) => 10 * Math.exp(2 * label));
  const model = await regressor({ objective: robustObjectives['squared log']! }).fit(X, prices);
  assert.ok(Math.min(...(await model.predict(X))) > Math.min(...prices));
});

test('custom objective: starts at the quantile of skewed amounts, with few zeros or many', async () => {
  for (const [scale, zeroBelow, quantile] of [
    [1e4, 0, 0.9],
    [1e-6, 0, 0.1],
    [1e9, 3.3, 0.8],
  ] as const) {
    const amounts = y.map((label) => (label < zeroBelow ? 0 : scale * Math.exp(2 * label)));
    const options = { objective: pinball(quantile), nEstimators: 1, learningRate: 1e-9 };
    const start = (await regressor(options).fit(X, amounts)).predictOne(X[0]!);
    assertClose([amounts.filter((one) => one <= start).length / y.length], [quantile], 0.02);
  }
});

test('custom objective: is compared with a constant, whatever it aims at', async () => {
  const warns = async (estimator: { fit(X: never, y: never): Promise<object> }, labels: unknown) =>
    /worse than a constant.*check the sign/.test(
      String(await captureWarnings(() => estimator.fit(X as never, labels as never))),
    );
  const scaleGradients =
    (factor: (label: number) => number, objective: typeof logLoss) => (batch: ObjectiveBatch) => {
      objective(batch);
      batch.labels.forEach((label, i) => {
        batch.gradients[i]! *= factor(label);
        batch.hessians[i]! *= Math.abs(factor(label));
      });
    };
  const [noise, rare] = [y.toReversed(), y.toReversed().map((label) => label > 4)];
  assert.ok(await warns(regressor({ objective: scaleGradients(() => -1, squaredError) }), y));
  assert.ok(await warns(regressor({ objective: { link: 'log', derivatives: squaredError } }), y));
  assert.ok(
    await warns(
      classifier({ objective: scaleGradients(() => -1, logLoss) }),
      y.map((one) => one > 3),
    ),
  );
  assert.not.ok(await warns(regressor({ objective: pinball(0.95) }), noise));
  assert.not.ok(await warns(regressor({ objective: asymmetric(20) }), noise));
  assert.not.ok(
    await warns(classifier({ objective: scaleGradients((k) => 1 + 50 * k, logLoss) }), rare),
  );
});

test('custom objective: a regressor with a logit link returns from ONNX', () =>
  withFolder(async (folder) => {
    const objective = { link: 'logit', derivatives: logLoss } as const;
    const model = await regressor({ objective }).fit(
      X,
      y.map((label) => label / 5),
    );
    const [saved, file, imported] = ['model', 'model.onnx', 'back'].map((name) =>
      join(folder, name),
    );
    await model.save(saved!);
    await convert(saved!, file!);
    await convert(file!, imported!);
    assertClose(
      (await (await load(imported!)).predict(X)) as number[],
      await model.predict(X),
      1e-5,
    );
  }));

test('custom objective: early stopping follows the change of its own loss', async () => {
  const options = {
    objective: asymmetric(9),
    nEstimators: 200,
    earlyStoppingRounds: 5,
    learningRate: 0.3,
  };
  const model = await regressor(options).fit(X, y, { evalSet: [[laterX, laterY]] });
  const losses = [...(await model.stagedPredict(laterX))].map(
    (stage) =>
      sumBy(stage.map((s, i) => ((s < laterY[i]! ? 9 : 1) * (s - laterY[i]!) ** 2) / 2)) /
      stage.length,
  );
  const curve = model.evalsResult()['validation_0']!['loss']!.slice(0, losses.length);
  const toChanges = (values: readonly number[]) => values.map((value) => value - values[0]!);
  assertClose(toChanges(curve), toChanges(losses), 0.03 * losses[0]!);
  assert.ok(model.nEstimators < 100);
});

test('custom objective: a result that is not finite names the row of the caller', async () => {
  const objective = (batch: ObjectiveBatch) => {
    squaredError(batch);
    const at = batch.labels.indexOf(99);
    if (at >= 0 && batch.round === 2) batch.hessians[at] = Infinity;
  };
  const [labels, sampleWeight] = [y.with(3, NaN).with(20, 99), y.map((_, i) => Number(i !== 5))];
  const table = rows.map((row, i) => ({ ...row, y: labels[i]! }));
  const text = /the Hessian Infinity for row 21 in round 3 \(label 99,/;
  const estimator = regressor({ objective });
  await assertRejects(estimator.fit(X, labels, { sampleWeight }), 'ERR_NOT_FINITE', text);
  await assertRejects(estimator.fit(table, 'y'), 'ERR_NOT_FINITE', text);
  const evalSet = [[laterX, laterY.with(6, 99)]] as const;
  await assertRejects(
    estimator.fit(X, y, { evalSet }),
    'ERR_NOT_FINITE',
    /row 7 of the validation set/,
  );
});

test('custom objective: mistakes are errors with a remedy', async () => {
  const cause = new RangeError('my mistake');
  const throwing = () => {
    throw cause;
  };
  const fit = (options: object, call = {}) => regressor(options).fit(X, y, call);
  assert.is(
    (await assertRejects(fit({ objective: throwing }), 'ERR_PROGRAM', /my mistake/)).cause,
    cause,
  );
  await assertRejects(fit({ objective: () => [[0], [1]] }), 'ERR_PROGRAM', /fill the arrays/);
  await assertRejects(fit({ objective: () => Promise.resolve() }), 'ERR_PROGRAM', /synchronous/);
  const unweighted = ({ hessians }: ObjectiveBatch) => hessians.fill(1);
  await assertRejects(
    fit({ objective: unweighted }, { sampleWeight: y }),
    'ERR_CONFIG',
    /does not read them/,
  );
  await assertRejects(
    fit({ objective: { derivatives: squaredError, link: 'softmax' } }),
    'ERR_CONFIG',
    /identity or log or logit/,
  );
  await assertRejects(
    fit({ evalMetric: makeScorer((actual, predicted) => meanAbsoluteError(actual, predicted)) }),
    'ERR_CONFIG',
    /needs a direction/,
  );
  await assertRejects(fit({ evalMetric: meanAbsoluteError }), 'ERR_CONFIG', /makeScorer/);
  const saved = await load(await toBytes(await fit({ objective: squaredError })));
  await assertRejects(saved.clone().fit(X, y), 'ERR_CONFIG', /pass it again as objective/);
  const logarithmic = { derivatives: squaredError, link: 'log' };
  await assertRejects(
    fit({ objective: logarithmic, warmStart: saved }),
    'ERR_CONFIG',
    /another link/,
  );
});

test('custom objective: works in warm starts, folds and searches', async () => {
  const estimator = regressor({ objective: asymmetric(4) });
  const half = await estimator.clone({ nEstimators: 6 }).fit(X, y);
  const continued = await half.clone({ warmStart: half }).fit(X, y);
  assertClose(await continued.predict(X), await (await estimator.fit(X, y)).predict(X), 1e-3);
  assert.ok((await crossValScore(estimator, X, y, { cv: 2 })).every((r2) => r2 > 0.3));
  const objective = [asymmetric(30), squaredError];
  const search = await new GridSearchCV(estimator, { objective }, { cv: 2 }).fit(X, y);
  assert.is(search.bestParams['objective'], squaredError);
});

test('custom objective: resumes a checkpoint to the same model, unless it has changed', () =>
  withFolder(async (folder) => {
    const directory = join(folder, 'state');
    const options = { validationFraction: 0.3, checkpoint: { directory, intervalSeconds: 0 } };
    let [lastRound, firstRound, factor] = [7, Infinity, 4];
    const objective = (batch: ObjectiveBatch) => {
      firstRound = Math.min(firstRound, batch.round);
      if (batch.round > lastRound) throw new Error('interrupted');
      asymmetric(factor)(batch);
    };
    const fit = () => regressor({ ...options, objective }).fit(X, y);
    await assertRejects(fit(), 'ERR_PROGRAM', /interrupted/);
    [lastRound, factor] = [Infinity, 5];
    await assertRejects(fit(), 'ERR_CONFIG', /other gradients/);
    [firstRound, factor] = [Infinity, 4];
    const resumed = await fit();
    assert.ok(firstRound > 0, 'it resumed');
    const whole = await regressor({ validationFraction: 0.3, objective }).fit(X, y);
    assert.equal(await resumed.predict(X), await whole.predict(X));
    assert.is(resumed.summary.objective, whole.summary.objective);
  }));

test('custom metric: gets what a scorer gets, and its direction picks the round', async () => {
  const [labels, laterLabels] = [y, laterY].map((all) => all.map((value) => value > 3));
  const margin = (actual: boolean[], shares: number[]) =>
    sumBy(actual.map((label, i) => Math.abs(Number(label === true) - shares[i]!)));
  for (const greaterIsBetter of [false, true]) {
    const evalMetric = makeScorer(margin, { greaterIsBetter, responseMethod: 'predictProba' });
    const estimator = classifier({ evalMetric, earlyStoppingRounds: 3 });
    const model = await estimator.fit(X, labels!, { evalSet: [[laterX, laterLabels!]] });
    assert.is(model.nEstimators, greaterIsBetter ? 1 : 12);
    const expected = Math.abs(await evalMetric(model, laterX, laterLabels!, {}));
    assertClose(
      [model.bestScore, model.evalsResult()['validation_0']![margin.name]![model.bestIteration]!],
      [expected, expected],
      1e-3,
    );
  }
});

test('custom code: objectives and metrics see the base margins', async () => {
  const [baseMargin, laterMargin] = [y, laterY].map((all) => all.map((_, i) => (i % 5) / 2)) as [
    number[],
    number[],
  ];
  const flags = y.map((value) => value > 3);
  const [custom, builtIn] = [
    await classifier({ objective: logLoss }).fit(X, flags, { baseMargin }),
    await classifier({}).fit(X, flags, { baseMargin }),
  ];
  assertClose(
    await custom.decisionFunction<number>(X, { baseMargin }),
    await builtIn.decisionFunction<number>(X, { baseMargin }),
    0.01,
  );
  const relative = (actual: number[], predicted: number[]) =>
    sumBy(actual.map((label, i) => Math.abs(predicted[i]! / label - 1))) / actual.length;
  const options = {
    evalMetric: makeScorer(relative, { greaterIsBetter: false }),
    regLambda: 1,
    minChildWeight: 1,
  };
  const evalSet = { X: laterX, y: laterY, baseMargin: laterMargin };
  for (const [loss, objective] of [
    ['squared_error', squaredError],
    ['poisson', { derivatives: poisson, link: 'log' }],
  ] as const) {
    const all: number[][] = [];
    for (const own of [{ loss }, { objective }]) {
      const model = await regressor({ ...options, ...own }).fit(X, y, { baseMargin, evalSet });
      const predicted = await model.predict(laterX, { baseMargin: laterMargin });
      assertClose([model.bestScore], [relative(laterY, predicted)], 1e-5);
      assertClose(
        [model.predictOne(laterX[3]!, { baseMargin: laterMargin[3] })],
        [predicted[3]!],
        1e-4,
      );
      all.push(predicted);
    }
    assertClose(all[0]!, all[1]!, 0.01);
  }
  const withInterval = regressor({ objective: squaredError, interval: 90 }).fit(X, y, {
    baseMargin,
  });
  await assertRejects(withInterval, 'ERR_CONFIG', /mutually exclusive/);
});

test('truncate: gives the model of fewer rounds, with its parameters', async () => {
  const labels = y.map(toClass);
  const [whole, short] = [
    await classifier({}).fit(X, labels),
    await classifier({ nEstimators: 5 }).fit(X, labels),
  ];
  const cut = await load(await toBytes(whole.truncate(5)));
  const expected = await short.predictProba(X);
  assert.equal(await cut.predictProba(X), expected);
  assert.equal(
    [cut.nEstimators, cut.nIter, cut.params['nEstimators'], whole.nEstimators],
    [5, 5, 5, 12],
  );
  assert.equal(whole.truncate(5).history, short.history);
  const replayed = await new GradientBoostingClassifier({ settings: cut }).fit(X, labels);
  assert.equal(await replayed.predictProba(X), expected);
  for (const rounds of [0, 13, 1.5]) assert.throws(() => whole.truncate(rounds), /from 1 to 12/);
});

const moduleText = `import { makeScorer, meanAbsoluteError } from '${pathToFileURL(built('index.js')).href}';
export const objective = (${asymmetric.toString()})(4);
export const metric = makeScorer(meanAbsoluteError, { greaterIsBetter: false });`;

function writeFiles(folder: string, count: number) {
  const lines = drawRows(count, 3).map((row) => Object.values(row).join());
  const [data, module] = [join(folder, 'rows.csv'), join(folder, 'loss.mjs')];
  writeFileSync(data, ['a,b,y', ...lines, ''].join('\n'));
  writeFileSync(module, moduleText);
  return { data, module };
}

longTest('custom code: a module on hosts gives the model of inline functions on threads', () =>
  withFolder(async (folder) => {
    const { data, module } = writeFiles(folder, 600);
    const evalMetric = makeScorer(meanAbsoluteError, { greaterIsBetter: false });
    const options = {
      objective: asymmetric(4),
      evalMetric,
      nEstimators: 30,
      validationFraction: 0.2,
      earlyStoppingRounds: 2,
    };
    const job = { model: 'boosting', data, label: 'y', options, partitions: 4 } as const;
    const inline = await train({ ...job, threads: 2 });
    const flags = `--label y --n-estimators 30 --validation-fraction 0.2 --early-stopping-rounds 2 --partitions 4 --threads 1 --json`;
    const command = [
      'train',
      'boosting',
      data,
      '--objective',
      module,
      '--eval-metric',
      module,
      ...flags.split(' '),
    ];
    const result = await perpetuum(['launch', '--local', '2', '--', ...command]);
    assert.is(lastEvent(result)['modelHash'], inline.modelHash, result.out + result.err);
    await assertRejects(train({ ...job, hosts: 2 }), 'ERR_CONFIG', /export it from a module/);
  }),
);

test('custom objective: a module leaves the task to the labels', () =>
  withFolder(async (folder) => {
    const [data, objective] = [join(folder, 'rows.csv'), join(folder, 'loss.mjs')];
    writeFileSync(objective, `export const objective = ${logLoss.toString()}`);
    writeFileSync(data, ['a,y', ...rows.map((row) => `${row.a},${toClass(row.y)}`), ''].join('\n'));
    const out = join(folder, 'model');
    await train({
      model: 'boosting',
      data,
      label: 'y',
      out,
      threads: 1,
      options: { objective, nEstimators: 2 },
    });
    assert.equal((await load(out)).classes.toSorted(), ['high', 'low', 'middle']);
  }));

longTest('custom objective: a module calls its kernels, and its errors name lines and rows', () =>
  withFolder(async (folder) => {
    const { data } = writeFiles(folder, 3000);
    writeFileSync(
      join(folder, 'loss.kernel.ts'),
      `export function residuals(count: i32, labels: usize, scores: usize, gradients: usize): void {
        for (let at: usize = 0; at < <usize>count << 2; at += 4)
          store<f32>(gradients + at, load<f32>(scores + at) - load<f32>(labels + at));
      }`,
    );
    const compiler = 'node_modules/assemblyscript';
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(join(packageFolder, compiler), join(folder, compiler), 'junction');
    assert.is((await perpetuum(['kernel', 'build', join(folder, 'loss.kernel.ts')])).code, 0);
    const run = (text: string, launch: readonly string[] = []) => {
      writeFileSync(join(folder, 'own.mjs'), text);
      const flags = '--label y --objective own.mjs --n-estimators 5 --partitions 6 --json';
      return perpetuum([...launch, 'train', 'boosting', data, ...flags.split(' ')], folder);
    };
    const hosts = ['launch', '--local', '3', '--'];
    const withKernel = await run(
      `export const kernels = './loss.kernel.wasm';
      export function objective({ labels, scores, weights, gradients, hessians, kernels }) {
        kernels.residuals(labels.length, labels.byteOffset, scores.byteOffset, gradients.byteOffset);
        hessians.set(weights);
      }`,
      hosts,
    );
    const plain = await run(`export const objective = ${squaredError.toString()}`);
    assert.is(plain.code, 0, plain.out);
    assert.is(lastEvent(withKernel)['modelHash'], lastEvent(plain)['modelHash']);
    const thrown = await run('export function objective() {\n  missing();\n}');
    assert.match(thrown.out, /ERR_PROGRAM.*missing is not defined.*own.mjs:2/);
    const label = Math.fround(drawRows(3000, 3)[2500]!.y);
    const faulty = `export const objective = ({ labels, gradients }) => labels.forEach((y, i) => y === ${label} && (gradients[i] = NaN));`;
    for (const launch of [[], hosts])
      assert.match((await run(faulty, launch)).out, /ERR_NOT_FINITE.*NaN for row 2501 in/);
  }),
);

test.run();
