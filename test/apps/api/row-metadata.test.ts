// What rows and predictions mean is the same in every wrapper: the metadata of the rows, and the decision of a classifier.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { assertClose } from '../../helpers/close-lists.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

test.after(P.close);

const one = { threads: 1 };
const prng = createPrng(142);
const sigmoid = (z: number) => 1 / (1 + Math.exp(-z));
const copyModel = async (model) => P.load(await P.toBytes(model));

const policies = upTo(200).map(() => {
  const [power, years] = [drawNormal(prng), 0.25 + 4 * prng.uniform()];
  return { power, years, claims: Math.round(years * Math.exp(power / 2) * 2 * prng.uniform()) };
});
/** `bad` is the first class, and the rarer one. `score` is its log odds, apart from `debt`. */
const loans = upTo(300).map(() => {
  const [debt, score] = [drawNormal(prng), 2 * drawNormal(prng)];
  return { debt, score, status: prng.uniform() < sigmoid(score + debt - 1) ? 'bad' : 'good' };
});

/** An estimator that records its calls. `use` says what it reads of their last argument. */
function createSpy(use = (metadata: P.RowMetadata) => ({ ...metadata })) {
  const calls: [ids: number[], metadata: object][] = [];
  const record = (X: { id: number }[], _: unknown, metadata: P.RowMetadata) =>
    calls.push([X.map(({ id }) => id), use(metadata)]);
  const score = (...args: Parameters<typeof record>) => (record(...args), { r2: 0 });
  const fit = (...args: Parameters<typeof record>) => (record(...args), Promise.resolve({ score }));
  const spy = { params: {}, clone: () => spy, fit, calls };
  return spy;
}

test("a user's fit and score get the metadata of their rows, from lists and from columns", async () => {
  const rows = upTo(24).map((id) => ({ id, w: id + 1, shop: `s${id % 6}`, day: id >> 1, y: id }));
  const columns = { sampleWeight: 'w', groups: 'shop', time: 'day' } as const;
  const list = (name: string, ids = upTo(24)) => ids.map((id) => rows[id]![name]);
  const copy = {
    fit: () => Promise.resolve({ transform: (X) => Promise.resolve(X.map(({ id }) => ({ id }))) }),
  };
  for (const [role, name] of [...Object.entries(columns), ['baseMargin'], ['exposure']])
    for (const source of [list(name ?? 'w'), ...(name ? [name] : [])])
      for (const wrap of [
        (spy) => spy,
        (spy) => P.makePipeline(copy, spy),
        (spy) => new P.GridSearchCV(spy, { any: [1] }, { cv: 2, scoring: 'r2' }),
      ]) {
        const spy = createSpy();
        await P.crossValidate(wrap(spy), rows, list('y'), { cv: 2, [role!]: source });
        assert.ok(spy.calls.length >= 4);
        for (const [ids, metadata] of spy.calls) {
          assert.equal(Object.keys(metadata), [role]);
          assert.equal(Array.from(metadata[role!]), list(name ?? 'w', ids));
        }
      }
});

test("a user's fit that ignores its metadata gets a warning for weights, and is refused for offsets", async () => {
  const [X, y] = [upTo(8).map((id) => ({ id })), upTo(8).map((id) => id + 1)];
  const validate = (call: object) =>
    P.crossValidate(createSpy(() => ({})) as never, X, y, { cv: 2, ...call });
  const warnings: string[] = [];
  process.once('warning', ({ message }) => warnings.push(message));
  await validate({ sampleWeight: y });
  await new Promise(setImmediate);
  assert.match(warnings.join(), 'your own fit ignores the sample weights');
  assert.match(await captureRefusal(() => validate({ exposure: y })), 'ignores exposure');
});

test('a list of exposures gives the model of their column', async () => {
  const [bare, exposure] = [
    policies.map(({ years: _, ...row }) => row),
    policies.map((r) => r.years),
  ];
  const estimator = new P.PoissonRegressor({ ...one, alpha: 0 });
  const expected = await (
    await estimator.fit(policies, 'claims', { exposure: 'years' })
  ).predict(policies);
  const model = await copyModel(await estimator.fit(bare, 'claims', { exposure }));
  assertClose(await model.predict(bare, { exposure }), expected);
  assertClose([model.predictOne(bare[0]!, { exposure: exposure[0] })], [expected[0]!]);
  assertClose([exposure[0]! * model.predictOne(bare[0]!)], [expected[0]!]);
  const squared = () => new P.GradientBoostingRegressor(one).fit(bare, 'claims', { exposure });
  assert.match(await captureRefusal(squared), 'exposure needs');
});

test('exposures and margins pass through pipelines and ensembles, in every way to predict', async () => {
  const rows = policies.map((row) => ({ ...row, logYears: Math.log(row.years) }));
  const scale = (last) => P.makePipeline(new P.StandardScaler(), last);
  const vote = (member) => new P.VotingRegressor([['only', member]], one);
  for (const [role, name] of [
    ['exposure', 'years'],
    ['baseMargin', 'logYears'],
  ] as const) {
    const X = rows.map((row) => ({ power: row.power, [name]: row[name], claims: row.claims }));
    const bare = new P.PoissonRegressor({ ...one, alpha: 0 });
    const named = bare.clone({ [role]: name });
    const expected = await (await named.fit(X, 'claims')).predict(X);
    for (const wrap of [vote, (e) => vote(scale(e)), (e) => scale(vote(e))])
      for (const fitted of [
        await wrap(named).fit(X, 'claims'),
        await wrap(bare).fit(X, 'claims', { [role]: name }),
      ]) {
        const model = await copyModel(fitted);
        assertClose(await model.predict(X), expected);
        assertClose([model.predictOne(X[0])], [expected[0]!]);
      }
    const [matrix, y] = [rows.map(({ power }) => [power]), rows.map(({ claims }) => claims)];
    const list = rows.map((row) => row[name]);
    const stack = new P.StackingRegressor([['only', bare]], { ...one, cv: 2 });
    const model = await stack.fit(matrix, y, { [role]: list });
    const stacked = await model.finalEstimator.predict(expected.map((value) => [value]));
    assertClose(await model.predict(matrix, { [role]: list }), stacked as number[]);
    assertClose([model.predictOne(matrix[0]!, { [role]: list[0] })], [stacked[0] as number]);
  }
});

test('an exposure of 0 predicts 0, a negative one is refused, and a missing one is a rate that is not scored', async () => {
  const scale = (last) => P.makePipeline(new P.StandardScaler(), last);
  const vote = (member) => new P.VotingRegressor([['only', member]], one);
  const options = { ...one, exposure: 'years' };
  const linear = new P.PoissonRegressor(options);
  for (const estimator of [
    linear,
    new P.TweedieRegressor({ ...options, power: 1.5 }),
    new P.GradientBoostingRegressor({ ...options, loss: 'poisson', nEstimators: 3 }),
    vote(linear),
    scale(linear),
    vote(scale(linear)),
  ]) {
    const model = await copyModel(await estimator.fit(policies, 'claims'));
    const rate = model.predictOne({ power: 1, years: 1 });
    const rows = [0, null, 2].map((years) => ({ power: 1, years, claims: years ?? 1 }));
    const expected = [0, rate, 2 * rate];
    assertClose(await model.predict(rows), expected);
    assertClose((await model.predict([...rows, ...policies])).slice(0, 3), expected);
    assertClose(
      rows.map((row) => model.predictOne(row)),
      expected,
    );
    const negative = { power: 1, years: -1 };
    for (const predict of [() => model.predict([negative]), () => model.predictOne(negative)])
      assert.match(await captureRefusal(predict), /ERR_DATA.*must not be negative/);
    assert.ok(Number.isFinite((await model.score([rows[0], ...policies], 'claims')).deviance));
    const lacking = policies.map(({ power, claims }) => ({ power, claims }));
    for (const X of [lacking, [...policies, rows[1]]])
      assert.match(await captureRefusal(() => model.score(X, 'claims')), /ERR_DATA.*is a rate/);
  }
  const [X, y] = [
    [[0], [1], [2]],
    [1, 2, 4],
  ];
  const fit = (exposure: number[]) => new P.PoissonRegressor(one).fit(X, y, { exposure });
  const model = await fit([1, 2, 1]);
  assert.is((await model.predict(X, { exposure: [0, 1, 1] }))[0], 0);
  assert.is(model.predictOne([1], { exposure: 0 }), 0);
  assert.match(await captureRefusal(() => model.score(X, y)), /ERR_DATA.*is a rate/);
  assert.match(await captureRefusal(() => fit([1, 0, 1])), /ERR_DATA.*positive exposure/);
});

test('table.columns need not list the columns of the metadata', async () => {
  for (const role of ['sampleWeight', 'exposure', 'baseMargin']) {
    const fit = (table: object) =>
      new P.PoissonRegressor({ ...one, table, [role]: 'years' }).fit(policies, 'claims');
    assert.equal((await fit({ columns: ['power'] })).coef, (await fit({})).coef);
  }
});

test('the folds around a search keep the groups that it names', async () => {
  const rows = upTo(24).map((id) => ({ id, shop: id % 4, y: id }));
  const search = new P.GridSearchCV(
    createSpy() as never,
    { any: [1] },
    { cv: 2, groups: 'shop', scoring: 'r2' },
  );
  const { indices } = await P.crossValidate(search, rows, 'y', { returnIndices: true });
  assert.equal(
    indices!.test.map((ids) => new Set(ids.map((id) => id % 4)).size),
    [1, 1, 1, 1],
  );
});

test('a margin is the log odds of the second class, whatever the rows and the positive class are', async () => {
  for (const estimator of [
    new P.LogisticRegression({ ...one, baseMargin: 'score' }),
    new P.GradientBoostingClassifier({ ...one, baseMargin: 'score', nEstimators: 3 }),
  ])
    for (const positive of ['bad', 'good'])
      for (const factor of [-1, 0, 1]) {
        const rows = loans.map((row) => ({ ...row, score: factor * row.score }));
        const model = await estimator.clone({ positive }).fit(rows, 'status');
        const pair = [0, 1].map((score) => ({ debt: 0, score }));
        const [low, high] = await model.decisionFunction(pair);
        assertClose([high - low], [1]);
        assertClose([model.predictProbaOne(pair[1])[1]], [sigmoid(high)]);
        const isWarned = model.summary.notes.some((text) => text.includes('rises with "bad"'));
        assert.is(isWarned, positive === 'bad' && factor === 1);
      }
});

test('a monotone constraint is about the positive class, also if an ensemble names it', async () => {
  const options = { ...one, monotoneConstraints: { debt: 1 }, nEstimators: 20 } as const;
  const boosting = new P.GradientBoostingClassifier(options);
  const vote = new P.VotingClassifier([['only', boosting]], { voting: 'soft', positive: 'good' });
  const computeRise = async (estimator) => {
    const model = await estimator.fit(loans, 'status');
    const [low, high] = [-2, 2].map((debt) => model.predictProbaOne({ debt, score: 0 })[0]);
    return high - low;
  };
  assert.ok((await computeRise(boosting.clone({ positive: 'bad' }))) > 0.1);
  assert.ok((await computeRise(vote)) <= 0);
});

test('an ensemble decides by the threshold or the costs of its member', async () => {
  const costs = { falseNegative: 4, falsePositive: 1 };
  for (const positive of ['bad', 'good'])
    for (const decision of [{ threshold: 0.2 }, { costs }]) {
      const member = new P.LogisticRegression({ ...one, C: 1, positive, ...decision });
      const vote = await new P.VotingClassifier([['only', member]], { voting: 'soft' }).fit(
        loans,
        'status',
      );
      assert.equal(await vote.predict(loans), await vote.estimators[0].predict(loans));
      for (const ensemble of [
        new P.CalibratedClassifierCV(member, { cv: 2 }),
        new P.CalibratedClassifierCV(new P.GaussianNB(one), { cv: 2, positive, ...decision }),
        new P.StackingClassifier([['only', member]], { ...one, cv: 2 }),
      ]) {
        const model = await ensemble.fit(loans, 'status');
        const k = model.classes.indexOf(positive);
        assert.equal(
          (await model.predict(loans)).map((label) => label === positive),
          (await model.predictProba(loans)).map((row) => row[k]! >= 0.2),
        );
      }
    }
});

test('a calibration refuses folds that hold out the classes which they lack', async () => {
  const y = upTo(30).map((i) => Math.floor(i / 10));
  const calibration = new P.CalibratedClassifierCV(new P.GaussianNB(one), { cv: new P.KFold(3) });
  const fit = () =>
    calibration.fit(
      y.map((k) => [k + prng.uniform()]),
      y,
    );
  assert.match(await captureRefusal(fit), 'hold out classes');
});

test('the counts of an aggregated table are divided among the folds', async () => {
  const rows = upTo(40).flatMap((city) => {
    const cases = 10 + prng.below(80);
    return [
      { city: `c${city}`, cases, bought: 'yes' },
      { city: `c${city}`, cases: 100 - cases, bought: 'no' },
    ];
  });
  const entropy = sumBy(rows, ({ cases }) => -cases * Math.log(cases / 100)) / 4000;
  const table = { categorical: ['city'] };
  const linear = new P.LogisticRegression({ ...one, C: 10, table, sampleWeight: 'cases' });
  // A fold tests 2,000 cases, so its loss has a standard error of about 0.01.
  for (const { logLoss } of await P.crossValidate(linear, rows, 'bought', { cv: 2 }))
    assert.ok(Math.abs(logLoss - entropy) < 0.04, `${logLoss}, not ${entropy}`);
  const calibrated = await new P.CalibratedClassifierCV(linear, { cv: 2 }).fit(rows, 'bought');
  const { logLoss } = await calibrated.score(rows, undefined, { sampleWeight: 'cases' });
  assert.ok(logLoss < entropy + 0.04, `${logLoss}, not ${entropy}`);
});

test.run();
