// A warning goes to the innermost `onWarning` of its call, and only without one to the process.
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import * as P from '../../../src/index.ts';

const X = Array.from({ length: 60 }, (_, i) => [i % 7, i % 4]);
const y = X.map(([a = 0], i) => Number(a + (i % 3) > 4));
const hasty = new P.LogisticRegression({ maxIter: 1, threads: 1 });
const printed: string[] = [];

function listen() {
  const codes: string[] = [];
  return { codes, onWarning: ({ code }: P.Warning) => void codes.push(code) };
}

test.before(() => {
  process.removeAllListeners('warning');
  process.on('warning', ({ message }) => printed.push(message));
});
test.after(P.close);

test('every call gets its own warnings, once, and the process none', async () => {
  const [first, second, quiet] = [listen(), listen(), listen()];
  await Promise.all([
    P.crossValScore(hasty, X, y, { cv: 3, onWarning: first.onWarning }),
    new P.GaussianNB().fit(X, y, { onWarning: quiet.onWarning }),
    hasty.fit(X, y, { onWarning: second.onWarning }),
  ]);
  await P.makePipeline(new P.StandardScaler(), hasty).fit(X, y, { onWarning: second.onWarning });
  await setImmediate();
  assert.equal(first.codes, ['NOT_CONVERGED']);
  assert.equal(second.codes, ['NOT_CONVERGED', 'NOT_CONVERGED']);
  assert.equal([quiet.codes, printed], [[], []]);
});

test("a handler reaches the calls of a user's scorer, and the innermost one wins", async () => {
  const [outer, inner] = [listen(), listen()];
  async function scoring() {
    await setImmediate();
    await hasty.fit(X, y);
    return 1;
  }
  await P.crossValScore(new P.GaussianNB(), X, y, { cv: 2, scoring, onWarning: outer.onWarning });
  await P.crossValScore(hasty.clone({ onWarning: inner.onWarning }), X, y, {
    onWarning: outer.onWarning,
  });
  assert.equal([outer.codes, inner.codes], [['NOT_CONVERGED'], ['NOT_CONVERGED']]);
});

test('every kind of estimator takes a handler for its fits, which its model does not keep', async () => {
  const { codes, onWarning } = listen();
  const estimators = [
    hasty.clone({ onWarning }),
    new P.LogisticRegressionCV({ Cs: [1], cv: 2, maxIter: 1, onWarning }),
    new P.VotingClassifier({ estimators: [['a', hasty]], onWarning }),
    new P.GridSearchCV(hasty, { C: [1] }, { cv: 2, onWarning }),
  ];
  for (const estimator of estimators) {
    const model = await estimator.fit(X, y);
    assert.ok(codes.splice(0).includes('NOT_CONVERGED'), estimator.constructor.name);
    assert.not.ok(model.params?.onWarning, estimator.constructor.name);
  }
});

test('synchronous calls have a handler too', () => {
  const { codes, onWarning } = listen();
  const forest = new P.RandomForestClassifier({ maxFeatures: 1, onWarning });
  P.withWarnings(onWarning, () => [
    forest.clone({ onWarning: undefined }),
    forest.clone({ onWarning: undefined }),
  ]);
  assert.equal(codes, Array(3).fill('AMBIGUOUS_OPTION'));
});

test('a call fails with the error of its handler, even in a search', async () => {
  const error = new RangeError('warnings are errors');
  const fail = () => {
    throw error;
  };
  for (const onWarning of [fail, () => Promise.resolve().then(fail)]) {
    const search = P.gridSearch(hasty, { C: [1, 2] }, X, y, { cv: 2, onWarning });
    assert.is(await search.catch((thrown) => thrown), error);
  }
});

test('after all these calls, the process still gets the warning of one without a handler', async () => {
  await hasty.fit(X, y);
  await setImmediate();
  assert.is(printed.length, 1);
});

test.run();
