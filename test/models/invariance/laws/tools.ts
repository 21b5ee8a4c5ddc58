// The tools of model selection, each as a call on a job. A call returns numbers, of which some must be finite.
import * as assert from 'uvu/assert';
import { createEstimator, toArguments, type FittedJob } from './job.ts';

type Call = {
  readonly estimator: never;
  readonly X: never;
  readonly y: never;
  /** The folds and the weights. */
  readonly options: never;
  readonly grid: never;
};

type Tool = (job: FittedJob, call: Call) => Promise<readonly unknown[]> | readonly unknown[];

const searchWith =
  (name: 'gridSearch' | 'randomSearch' | 'halvingSearch'): Tool =>
  async ({ library }, { estimator, grid, X, y, options }) => [
    (await library[name](estimator, grid, X, y, options)).bestScore,
  ];

const searchBy =
  (name: 'GridSearchCV' | 'RandomizedSearchCV'): Tool =>
  async ({ library }, { estimator, grid, X, y, options }) => [
    (await new library[name](estimator, grid, options).fit(X, y)).bestScore,
  ];

export const tools: Readonly<Record<string, Tool>> = {
  crossValScore: ({ library }, { estimator, X, y, options }) =>
    library.crossValScore(estimator, X, y, options),
  async crossValidate({ library }, { estimator, X, y, options }) {
    const kept = { ...(options as object), returnEstimator: true, returnIndices: true };
    const {
      testScore,
      estimator: models,
      indices,
    } = await library.crossValidate(estimator, X, y, kept);
    assert.is(models!.length, testScore.length);
    for (const [fold, rows] of indices!.test.entries())
      assert.not.ok(rows.some((row) => indices!.train[fold]!.includes(row)));
    return testScore;
  },
  crossValPredict: async ({ library }, { estimator, X, y, options }) => [
    (await library.crossValPredict(estimator, X, y, options)).length,
  ],
  gridSearch: searchWith('gridSearch'),
  randomSearch: searchWith('randomSearch'),
  halvingSearch: searchWith('halvingSearch'),
  GridSearchCV: searchBy('GridSearchCV'),
  RandomizedSearchCV: searchBy('RandomizedSearchCV'),
  learningCurve: async ({ library }, { estimator, X, y, options }) =>
    (
      await library.learningCurve(estimator, X, y, { ...(options as object), trainSizes: [0.1, 1] })
    ).testScores.flat(),
  async validationCurve({ library }, { estimator, X, y, options, grid }) {
    const [paramName, paramRange] = Object.entries<unknown[]>(grid)[0]!;
    return (
      await library.validationCurve(estimator, X, y, {
        ...(options as object),
        paramName,
        paramRange,
      })
    ).testScores.flat();
  },
  permutationImportance: async ({ library, model }, { X, y }) =>
    (await library.permutationImportance(model, X, y, { nRepeats: 1 })).importancesMean,
  async partialDependence({ library, model, subject }, { X }) {
    const responseMethod = subject.model === 'svm' ? 'decisionFunction' : undefined;
    const feature = Array.isArray(X[0]) ? 0 : 'x0';
    const options = { gridResolution: 3, ...(responseMethod && { responseMethod }) } as const;
    return (await library.partialDependence(model, X, [feature], options)).average.flat();
  },
  async trainTestSplit(job) {
    const { library, table, subject } = job;
    const stratify = subject.role === 'classifier' && { stratify: 'outcome' as const };
    const { train, test } = library.trainTestSplit(table.train, { ...stratify });
    const model = await createEstimator(job).fit(...toArguments(job, train));
    return Object.values(
      await Reflect.get(model, 'score').call(model, ...toArguments(job, test).slice(0, 2)),
    );
  },
};
