// What the compiler accepts and refuses in a user's program: loading into a typed place, and the rows of `predictOne`.
// The type check of `npm test` compiles this file, and fails on an expected error that does not occur.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as P from '../../../src/index.ts';

interface Customer {
  readonly id: number;
  readonly name: string;
  readonly age: number;
  readonly plan: 'free' | 'pro';
  readonly city: string;
  readonly income: number | null;
  readonly churned: boolean;
}

const customers: Customer[] = Array.from({ length: 60 }, (_, i) => ({
  id: i + 1,
  name: `customer ${i}`,
  age: 20 + ((7 * i) % 40),
  plan: i % 3 === 0 ? 'pro' : 'free',
  city: ['Oslo', 'Paris'][i % 2]!,
  income: i % 5 === 0 ? null : 100 * ((11 * i) % 23),
  churned: (7 * i) % 40 > 20,
}));
const row = { age: 30, plan: 'pro', city: 'Oslo', income: 900 };
const options = { threads: 1, nEstimators: 3 };
const train = () => new P.GradientBoostingClassifier(options).fit(customers, 'churned');
const X = customers.map(({ age, id }) => [age, id % 7]);
const y = customers.map(({ age }) => Number(age > 40));

test('load: takes the types of a variable, a field and a return type', async () => {
  let model = await train();
  const bytes = await P.toBytes(model);
  model = await P.load(bytes, P.GradientBoostingClassifier);
  model = await P.load(bytes);
  const label: boolean = model.predictOne(row);
  const service: { model?: Awaited<ReturnType<typeof train>> | null } = {};
  service.model = await P.load(bytes, P.GradientBoostingClassifier);
  service.model ??= await P.load(bytes, P.GradientBoostingClassifier);
  const reload = (): Promise<P.ClassificationModel<boolean>> =>
    P.load(bytes, P.GradientBoostingClassifier);
  assert.is((await reload()).predictOne(row), label);
  const plain: P.ClassificationModel = await P.load(bytes, P.GradientBoostingClassifier);
  const general: Awaited<ReturnType<P.GradientBoostingClassifier['fit']>> = model;
  const { classes } = await P.load(bytes, P.GradientBoostingClassifier);
  assert.equal([plain.classes, general.classes], [classes, classes]);
});

/** Only compiled. */
export function scoreByColumnName(): unknown[] {
  const [model, scoring] = [new P.LogisticRegression(), P.makeScorer(P.fbetaScore, { beta: 2 })];
  return [
    P.crossValScore(model, customers, 'churned', { scoring }),
    P.crossValidate(model, customers, 'churned', { scoring }),
    P.gridSearch(model, { C: [1, 2] }, customers, 'churned', { scoring }),
    P.crossValScore(model, customers, 'churned', { scoring: (_, rows) => rows[0]!.age }),
    // @ts-expect-error -- no such column
    P.crossValScore(model, customers, 'churn', { scoring }),
  ];
}

/** Only compiled. */
export async function misspellNames(scoring: string): Promise<unknown[]> {
  const estimator = new P.GradientBoostingClassifier(options);
  const model = await train();
  const own = {
    params: {},
    clone: () => own,
    fit: () => Promise.resolve({ score: () => Promise.resolve({ profit: 1 }) }),
  };
  const named = new P.Ridge({ table: { drop: ['id', 'Name', '3'], categorical: ['plan'] } });
  return [
    P.crossValScore(estimator, X, y, { scoring }),
    P.crossValScore(own, X, y, { scoring: 'profit' }),
    P.crossValidate(estimator, X, y, { scoring: ['roc_auc', 'negLogLoss', 'f1_macro'] }),
    P.crossValidate(estimator, X, y, {
      scoring: { a: 'log-loss', b: (fitted) => fitted.classes.length },
    }),
    // @ts-expect-error -- no metric
    P.crossValScore(estimator, X, y, { scoring: 'rocauc' }),
    // @ts-expect-error -- no metric
    P.gridSearch(estimator, { maxDepth: [2] }, X, y, { scoring: ['auc', 'acuracy'] }),
    // @ts-expect-error -- no metric
    new P.GridSearchCV(estimator, { maxDepth: [2] }, { scoring: 'rocauc' }),
    named.fit(customers, 'age'),
    named.fit(customers as object[], String('age')),
    new P.Ridge({ table: { drop: [scoring] } }).fit(customers, 'age'),
    // @ts-expect-error -- no column
    new P.Ridge({ table: { drop: ['id', 'nmae'] } }).fit(customers, 'age'),
    // @ts-expect-error -- no column
    new P.KMeans({ table: { columns: ['aeg'] } }).fit(customers),
    model.predict([row]),
    model.predict(customers.values()),
    // @ts-expect-error -- a misspelt field
    model.predict([{ age: 30, plan: 'pro', cty: 'Oslo', income: 900 }]),
    // @ts-expect-error -- a misspelt field
    model.predictProba([{ age: 30, plan: 'pro', city: 'Oslo', incom: 900 }]),
  ];
}

export async function loadOtherClasses(bytes: Uint8Array): Promise<unknown[]> {
  let tree = await new P.DecisionTreeClassifier().fit(X, y);
  tree = await P.load(bytes, P.DecisionTreeClassifier);
  // @ts-expect-error -- a forest has no `tree`
  tree = await P.load(bytes, P.RandomForestClassifier);
  // @ts-expect-error -- a regressor
  tree = await P.load(bytes, P.Ridge);
  let ridge = await new P.Ridge().fit(customers, 'age');
  ridge = await P.load(bytes, P.Ridge);
  ridge = await P.load(bytes);
  // @ts-expect-error -- a classifier
  ridge = await P.load(bytes, P.LogisticRegression);
  let bayes = await new P.GaussianNB().fit(customers, 'plan');
  bayes = await P.load(bytes, P.GaussianNB);
  let searched = await new P.LogisticRegressionCV().fit(customers, 'plan');
  searched = await P.load(bytes, P.LogisticRegressionCV);
  let clusters = await new P.KMeans().fit(customers);
  clusters = await P.load(bytes, P.KMeans);
  // @ts-expect-error -- another model
  clusters = await P.load(bytes, P.PCA);
  let scaler = await new P.StandardScaler().fit(X);
  scaler = await P.load(bytes, P.StandardScaler);
  let ratings = await new P.MatrixFactorization().fit([{ user: 1, item: 'a', rating: 1 }]);
  ratings = await P.load(bytes, P.MatrixFactorization);
  let targets = await new P.Ridge().fitTargets(customers, ['age', 'income']);
  targets = await P.load(bytes, P.TargetsModel);
  let outputs = await new P.RandomForestClassifier().fit(X, [['a', 'b']]);
  outputs = await P.load(bytes, P.MultiOutputModel);
  let pair = await P.pipeline(new P.PCA(), new P.LogisticRegression()).fit(X, y);
  pair = await P.load(bytes, P.PipelineModel);
  let steps = await P.makePipeline(new P.StandardScaler(), new P.Ridge()).fit(X, y);
  steps = await P.load(bytes, P.Pipeline);
  let named = await new P.Pipeline([
    ['scale', new P.StandardScaler()],
    ['clf', new P.SVC()],
  ]).fit(X, y);
  named = await P.load(bytes, P.PipelineModel);
  // @ts-expect-error -- no pipeline
  named = await P.load(bytes, P.SVC);
  const explicit = await P.load<P.KMeansModel>(bytes, P.KMeans);
  const models = [tree, ridge, bayes, searched, clusters, scaler, ratings, explicit];
  return [...models, targets, outputs, pair, steps, named];
}

test('predictOne: the compiler refuses a misspelt column, and any other fault if the row type is named', async () => {
  const model = await train();
  // @ts-expect-error -- misspelt
  assert.throws(() => model.predictOne({ agee: 30, plan: 'pro', city: 'Oslo', income: 900 }));
  // @ts-expect-error -- a misspelt string column
  assert.throws(() => model.predictOne({ age: 30, plan: 'pro', ctiy: 'Oslo', income: 900 }));
  // @ts-expect-error -- missing
  assert.throws(() => model.predictOne<typeof row>({ age: 30, plan: 'pro', city: 'Oslo' }));
  // @ts-expect-error -- a string for a number
  assert.throws(() => model.predictOne<typeof row>({ ...row, age: 'thirty' }, { strict: true }));
});

test('predictOne: takes a number as a string, and a row without a column that training dropped', async () => {
  const rows = customers.map((customer) => ({ ...customer, customerNumber: 1000 + customer.id }));
  const model = await new P.GradientBoostingClassifier(options).fit(rows, 'churned');
  assert.is(model.predictOne({ ...row, age: String(row.age) }), model.predictOne(row));
});

/** Only compiled. */
export async function refuseRowsOfOtherModels(): Promise<void> {
  const wrong = { agee: 30, plan: 'pro', city: 'Oslo', income: 900 };
  const ridge = await new P.Ridge().fit(customers, 'income');
  // @ts-expect-error -- a regressor
  ridge.predictOne(wrong);
  // @ts-expect-error -- likewise
  ridge.predictOne(wrong, { interval: true });
  // @ts-expect-error -- labels as a list
  (await new P.SVC().fit([row], [1])).predictOne(wrong);
  // @ts-expect-error -- several targets
  (await new P.Ridge().fitTargets(customers, ['income', 'churned'])).predictOne(wrong);
  // @ts-expect-error -- no target
  (await new P.KMeans({ nClusters: 2 }).fit([row])).predictOne(wrong);
  // @ts-expect-error -- likewise
  (await new P.IsolationForest().fit([row])).scoreSampleOne(wrong);
  // @ts-expect-error -- likewise
  (await new P.PCA().fit([row])).transformOne(wrong);
  // @ts-expect-error -- likewise
  (await new P.NearestNeighbors().fit([row])).kneighborsOne(wrong);
  // @ts-expect-error -- the constructor still refuses unknown options
  void new P.Ridge({ alpha: 1, alhpa: 1 });
  // @ts-expect-error -- and so does fit
  await new P.Ridge().fit(customers, 'age', { sampleWeights: 'id' });
}

test('predictOne: takes missing values, further fields, and rows of unknown columns', async () => {
  const model = await train();
  const parsed: unknown = JSON.parse(JSON.stringify(row));
  const partial: Partial<Customer> = customers[1]!;
  const predictAny = <R extends Omit<Customer, 'churned'>>(given: R) => model.predictOne(given);
  const labels: boolean[] = [
    model.predictOne(row),
    model.predictOne(customers[0]!),
    model.predictOne({ age: null, plan: undefined, city: null, income: null }),
    model.predictOne({ ...row, requestId: 'a1', churned: 'unknown' }),
    model.predictOne({ ...row, plan: 'team', income: 900n }),
    model.predictOne({ Age: 30, plan: 'pro', city: 'Oslo', income: 900 }),
    model.predictOne({ ...row, age: 30 as unknown, income: 900 as string | number }),
    model.predictOne(parsed as P.Row),
    model.predictOne(parsed as Record<string, unknown>),
    model.predictOne(parsed as object),
    model.predictOne(partial),
    model.predictOne<Customer>(customers[0]!),
    predictAny(customers[0]!),
    ...[row].map((each) => model.predictOne(each)),
  ];
  assert.ok(labels.every((label) => typeof label === 'boolean'));
});

test('predictOne: needs no column that an option takes out of the features', async () => {
  const short = { plan: 'pro', city: 'Oslo', income: 900 };
  const [table, sampleWeight] = [{ drop: ['age'] }, 'age'];
  const Forest = P.RandomForestClassifier;
  (await new Forest({ ...options, table }).fit(customers, 'churned')).predictOne(short);
  (await new Forest({ ...options, sampleWeight }).fit(customers, 'churned')).predictOne(short);
  (await new Forest(options).fit(customers, 'churned', { sampleWeight })).predictOne(short);
  const model = await new Forest(options).fit(customers, 'churned', { sampleWeight: 'age' });
  model.predictOne(short);
  // @ts-expect-error -- the others are still checked
  assert.throws(() => model.predictOne({ plan: 'pro', city: 'Oslo', incme: 900 }));
});

/** Only compiled: what programs did before models knew their rows. */
export async function mixModels<R extends object, Model extends P.ClassificationModel>(
  rows: R[],
  given: Model,
): Promise<unknown[]> {
  let model = await new P.Ridge().fit(customers, 'age');
  model = await new P.Ridge().fit([{ size: 1, price: 2 }], 'price');
  model = await new P.Ridge({ table: {} }).fit(X, y);
  const plain: P.RegressionModel = model;
  model = plain;
  let estimator = new P.Ridge({ table: {} });
  estimator = new P.Ridge();
  const both = await Promise.all([estimator.fit(customers, 'age'), new P.Ridge().fit(X, y)]);
  const service: { predictOne(row: object): number } = model;
  const generic = await new P.Ridge().fit(rows, y);
  class Subclass extends P.Ridge {}
  const search = await new P.GridSearchCV(new P.Ridge(), { alpha: [1] }).fit(customers, 'age');
  const { predictOne } = search;
  return [
    both.map((each) => each.predictOne([1, 2])),
    [model, plain].map((each) => each.predictOne(customers[0]!)),
    [service, generic.predictOne(rows[0]!), given.predictOne(row), plain.predictOne(rows[0]!)],
    [new Subclass({ alpha: 1, table: {} }), predictOne(row)],
  ];
}

/** Only compiled. */
export async function receiveLabelsAndItems(): Promise<unknown[]> {
  const bayes = new P.GaussianNB();
  const named = await bayes.partialFit<boolean>(customers, 'churned');
  const received: P.ClassificationModel<boolean> = await bayes.partialFit(customers, 'churned');
  let open = await bayes.partialFit(customers, 'churned');
  open = await bayes.partialFit(X, y);
  const ratings = [{ user: 'ann', item: 1, rating: 5 }];
  const books: P.MatrixFactorizationModel<number> = await new P.MatrixFactorization().fit(ratings);
  // @ts-expect-error -- the items are no BigInts
  const wrong: P.MatrixFactorizationModel<bigint> = await new P.MatrixFactorization().fit(ratings);
  return [named.predictOne(row) satisfies boolean, received, open, books, wrong];
}

/** Only compiled, with `exactOptionalPropertyTypes`. */
export const passWhatMayBeAbsent = (model?: P.RegressionModel, signal?: AbortSignal) => [
  new P.Ridge({ settings: model, warmStart: model, signal }),
  P.readTable('a.csv', { signal }),
  P.train({ model: 'lasso', data: 'a.csv', signal }),
];

/** Only compiled. */
export function readTableRows(): unknown[] {
  const shape = { rows: 1, columns: 1 };
  const floats = P.defineRatings({
    tables: () => [{ name: 'w', ...shape }],
    push: (ctx) => void (ctx.table('w').get(0) satisfies Float32Array),
    predict: ({ w }) => (w![0]! satisfies Float32Array).reduce((sum, x) => sum + x, 0),
  });
  const counts = P.defineRatings({
    tables: () => [{ name: 'n', ...shape, type: 'i32' }],
    push(ctx) {
      const counted = ctx.table('n').get(0);
      // @ts-expect-error -- the table has integers
      void (counted satisfies Float32Array);
      ctx.sum({ all: counted.reduce((sum, x) => sum + x, 0), first: (counted as Int32Array)[0]! });
    },
  });
  return [floats, counts];
}

test.after(P.close);
test.run();
