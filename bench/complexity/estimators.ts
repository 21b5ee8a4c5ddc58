// Every model of rows on every axis of a table: its fit, and each method that it has. Iterations are few and fixed, since
// their number depends on the data.
import { join } from 'node:path';
import type { Library } from '../quality/library.ts';
import type { Context, Job } from './job.ts';
import { axes, createRows, findTableOptions } from './tables.ts';
import type { AxisName, Row, Target } from './tables.ts';

type Subject = {
  readonly target?: Target;
  readonly options?: object | ((P: Library) => object);
  /** Multiplies the usual sizes, so that fixed costs hide less. */
  readonly scale?: number;
};

const threads = 1;
const classifier = (options: Subject['options'] = {}, scale = 1): Subject => ({
  target: 'label',
  options,
  scale,
});
const regressor = (options: object, scale = 1): Subject => ({ target: 'amount', options, scale });
const few = { nComponents: 2, maxIter: 3 };
const trees = { nEstimators: 3, maxDepth: 4 };
const listMembers = (P: Library) => ({
  estimators: [
    ['linear', new P.LogisticRegression({ C: 1, maxIter: 3, threads })],
    ['tree', new P.DecisionTreeClassifier({ maxDepth: 4, threads })],
  ],
});

const subjects: Partial<Record<keyof Library, Subject>> = {
  Ridge: regressor({ alpha: 1, maxIter: 5 }, 3),
  Lasso: regressor({ alpha: 0.01, maxIter: 5 }),
  PoissonRegressor: regressor({ alpha: 1, maxIter: 3 }),
  GradientBoostingRegressor: regressor({ ...trees, earlyStoppingRounds: 0 }, 2),
  LogisticRegression: classifier({ C: 1, maxIter: 3 }),
  LinearSVC: classifier({ C: 1, maxIter: 3 }),
  SVC: classifier({ C: 1, gamma: 1, maxIter: 3 }, 0.2),
  GaussianNB: classifier(),
  MultinomialNB: classifier(),
  GradientBoostingClassifier: classifier({ ...trees, earlyStoppingRounds: 0 }),
  RandomForestClassifier: classifier({ ...trees, minSamplesLeaf: 1 }),
  DecisionTreeClassifier: classifier({ maxDepth: 4 }),
  KNeighborsClassifier: classifier({ nNeighbors: 3, standardize: true }),
  FMClassifier: classifier(few),
  MLPClassifier: classifier({ hiddenLayerSizes: [4], maxIter: 1 }),
  DummyClassifier: classifier(),
  VotingClassifier: classifier((P) => ({ ...listMembers(P), voting: 'soft' })),
  StackingClassifier: classifier((P) => ({ ...listMembers(P), cv: 2 }), 0.5),
  CalibratedClassifierCV: classifier((P) => ({ estimator: new P.GaussianNB({ threads }), cv: 2 })),
  MetricLearning: classifier(few, 0.5),
  KMeans: { options: { nClusters: 3, nInit: 1, maxIter: 3 } },
  GaussianMixture: { options: { ...few, covarianceType: 'diag' } },
  DBSCAN: { options: { eps: 0.01 }, scale: 4 },
  HDBSCAN: { scale: 0.5 },
  UMAP: { options: { nEpochs: 5, nNeighbors: 5 }, scale: 0.5 },
  NearestNeighbors: { scale: 0.5 },
  IsolationForest: { options: { nEstimators: 10 } },
  PCA: { options: { nComponents: 2 } },
  TruncatedSVD: { options: { nComponents: 2 } },
  NMF: { options: few },
  DictionaryLearning: { options: few },
  Autoencoder: { options: { hiddenLayerSizes: [2], maxIter: 1 } },
  StandardScaler: {},
  RobustScaler: {},
};

type Model = Readonly<Record<string, ((...args: unknown[]) => unknown) | undefined>>;
type Estimator = { fit(rows: Row[], target?: string): Promise<Model> };

const batchMethods = [
  ...['predict', 'predictProba', 'decisionFunction', 'transform', 'scoreSamples', 'kneighbors'],
  ...['apply', 'score', 'report'],
];
const rowMethods = [
  'predictOne',
  'predictProbaOne',
  'transformOne',
  'scoreSampleOne',
  'kneighborsOne',
];

async function timeMethods({ P, folder, time, timeRow }: Context, model: Model, rows: Row[]) {
  const listPresent = (names: string[]) => names.filter((name) => model[name]);
  const row = rows.at(-1)!;
  for (const name of listPresent(batchMethods)) await time(name, () => model[name]!(rows));
  for (const name of listPresent(rowMethods)) await timeRow(name, () => model[name]!(row));
  if (model.shapValues) await time('shapValues', () => model.shapValues!(rows.slice(0, 2)));
  if (model.explain) await time('explain', () => model.explain!());
  const path = join(folder, 'model');
  if (await time('save', async () => (await model.save!(path), true)))
    await time('load', () => P.load(path, model.constructor as never));
}

function createJob(name: string, { target, options, scale = 1 }: Subject, axis: AxisName): Job {
  return {
    subject: name,
    axis,
    size: scale * axes[axis].size,
    async run(context) {
      const { P, size, time } = context;
      const rows = createRows(axis, size, target);
      const Class = P[name as keyof Library] as unknown as new (options: object) => Estimator;
      const own: unknown = typeof options === 'function' ? options(P) : options;
      const isPlain = /Dummy|Scaler/.test(name);
      const common = isPlain ? {} : { threads, ...findTableOptions(axis) };
      const model = await time('fit', () =>
        new Class({ ...common, ...(own as object) }).fit(rows, target),
      );
      if (model) await timeMethods(context, model, rows);
      for (const call of ['predict', 'shapValues'].filter((method) => model?.[method]))
        await context.timeRow(`${call} of one row`, () => model![call]!(rows.slice(-1)));
      // These read only the schema, which is alike for all models.
      if (name !== 'Ridge') return;
      await context.timeRow('outOfRangeFeatures', () => P.outOfRangeFeatures(model!, rows.at(-1)!));
      await context.timeRow('strict predictOne', () =>
        model!.predictOne!(rows.at(-1), { strict: true }),
      );
      await time('jsonSchemaOf', () => P.jsonSchemaOf(model!));
    },
  };
}

/** Their calls may grow with the training rows, so only the axis `vocabulary` tells whether they grow with the words. */
const storesRows = /Neighbors|DBSCAN|UMAP|^SVC/;

export const estimatorJobs = Object.entries(subjects).flatMap(([name, subject]) =>
  (Object.keys(axes) as AxisName[])
    .filter((axis) => axis !== 'classes' || subject.target === 'label')
    .filter((axis) => axis !== 'vocabulary' || storesRows.test(name))
    .filter((axis) => !name.endsWith('Scaler') || axis === 'columns' || axis === 'duplicates')
    .map((axis) => createJob(name, subject, axis)),
);
