// A cross-validation is what its parts are by hand: a fit to the training rows of each fold, and a metric of its test rows.
import * as assert from 'uvu/assert';
import { assertSame, show } from './compare.ts';
import { createEstimator, fit, respond, toArguments, toFeatures, toLabels } from './job.ts';
import { toWeights, type Duck, type Law } from './job.ts';

const foldModels: Law = {
  name: 'a cross-validation returns the model of each fold, and its custom score',
  applies: ({ role, model }) => ['classifier', 'regressor'].includes(role) && model !== 'auto',
  favours: ['weights', 'pipeline'],
  // A fold with one class has no model of the estimator.
  excludes: ['rare class', 'default sizes'],
  async check(job) {
    const { library, random, subject, table } = job;
    const metric =
      subject.role === 'classifier' ? library.accuracyScore : library.meanAbsoluteError;
    const greaterIsBetter = random.chance(0.5);
    const [X, y, weights] = toArguments(job, table.train) as [never, never, object?];
    const { estimator, indices, testScore } = await library.crossValidate(
      createEstimator(job) as never,
      X,
      y,
      {
        ...weights,
        cv: 2,
        scoring: library.makeScorer(metric, { greaterIsBetter }),
        returnEstimator: true,
        returnIndices: true,
      },
    );
    const fold = random.below(2);
    const [train, test] = [indices!.train, indices!.test].map((folds) =>
      folds[fold]!.map((row) => table.train[row]!),
    );
    const model = estimator![fold] as Duck;
    assertSame(await respond(job, model), await respond(job, await fit(job, train!)), 'the model');
    const value = metric(
      toLabels(job, test!) as never,
      await model.predict(toFeatures(job, test!)),
      toWeights(test!),
    );
    const expected = greaterIsBetter ? value : -value;
    assert.ok(
      Math.abs(testScore[fold]! - expected) <= 1e-9 * Math.abs(expected),
      `the score is ${show(testScore[fold]!)} for ${show(expected)}`,
    );
  },
};

export const foldLaws = [foldModels];
