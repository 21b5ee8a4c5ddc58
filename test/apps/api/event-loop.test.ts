// Asynchronous calls leave the event loop free, and take a signal. test/helpers/async-calls.ts finds them all.
// The cases on large input are in event-loop-large-*.test.ts.
import { getEventListeners } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import * as P from '../../../src/index.ts';
import { listAsyncCalls } from '../../helpers/async-calls.ts';
import { createInputs } from '../../helpers/async-inputs.ts';
import {
  checkEach,
  findAbortFault,
  findLongTurn,
  reason,
  select,
  turnMaxMs,
} from '../../helpers/async-checks.ts';
import { all, longTest, some } from '../../helpers/long.ts';
import { collective } from '../../../src/base/collective.ts';
import { singleHostWorld } from '../../../src/base/world.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-loop-'));
const createFolder = () => mkdtempSync(join(folder, 'test-'));

test.before(() => void process.removeAllListeners('warning'));
test.after(async () => {
  await P.close();
  rmSync(folder, { recursive: true });
});

let listing: ReturnType<typeof listAsyncCalls> | undefined;
const listCalls = () => (listing ??= listAsyncCalls(folder));

test('every asynchronous export and method has a case, or a reason for having none', async () => {
  assert.equal((await listCalls()).uncovered, []);
});

test('every call rejects a signal that has fired, with its reason as the cause', async () => {
  const signal = AbortSignal.abort(reason);
  const calls = some(
    select(await listCalls()).filter(({ isVariant }) => all || !isVariant),
    20,
  );
  await checkEach(calls, async ({ prepare }) =>
    findAbortFault((await prepare(200))({ signal }), signal),
  );
});

test(`calls on the calling thread yield within ${turnMaxMs} ms`, async () => {
  const names = String.raw`^(StandardScaler.fitTransform|DummyClassifier model.score)\(`;
  await checkEach(select(await listCalls(), names), (call) => findLongTurn(call, 50_000));
});

test('a chain of collectives on one host lets timers run', async () => {
  let [hasFired, rounds] = [false, 0];
  setTimeout(() => (hasFired = true));
  const spin = () => {
    for (const endMs = performance.now() + 1; performance.now() < endMs;);
    return Promise.resolve();
  };
  while (!hasFired && rounds++ < turnMaxMs) await collective(singleHostWorld(1), 'spin', spin);
  assert.ok(hasFired);
});

test('a program recommends the best items of all its time slices', async () => {
  const data = Array.from({ length: 3000 }, (_, item) => ({ user: item % 2, item, rating: 1 }));
  const score = (item: number) => (item * 1237) % 3000;
  const program = P.defineRatings({
    tables: () => [],
    push() {},
    predict: (_, { item }) => score(item),
  });
  const best = data.map(({ item }) => item).sort((a, b) => score(b) - score(a));
  const list = await (
    await P.run(program, { data })
  ).recommend(0, { top: 20, exclude: [best[0]!] });
  assert.equal(
    list.map(({ item }) => item),
    best.slice(1, 21),
  );
});

test('an aborted save leaves the earlier model, or nothing, at whichever turn it stops', async () => {
  const [X, y] = [
    [[0], [1], [2], [3]],
    [0, 0, 1, 1],
  ];
  const estimators = [
    new P.GaussianNB({ threads: 1 }),
    P.makePipeline(new P.StandardScaler(), new P.GaussianNB({ threads: 1 })),
  ];
  for (const estimator of estimators) {
    const [old, changed] = [await estimator.fit(X, y), await estimator.fit(X, y.toReversed())];
    const [directory, empty] = [createFolder(), createFolder()];
    await old.save(directory);
    const names = readdirSync(directory);
    for (let turns = 0, isSaved = false; !isSaved; turns = 2 * turns + 1) {
      const stop = new AbortController();
      const saves = [directory, empty].map((path) => changed.save(path, { signal: stop.signal }));
      const settled = Promise.allSettled(saves);
      for (let turn = 0; turn < turns; turn++) await setImmediate();
      stop.abort(reason);
      await settled;
      const [fault, first] = await Promise.all(
        saves.map((save) => findAbortFault(save, stop.signal)),
      );
      isSaved = fault !== undefined || first !== undefined;
      for (const text of [fault, first]) assert.is(text ?? 'it has resolved', 'it has resolved');
      assert.equal(await (await P.load(directory)).predict(X), fault ? y.toReversed() : y);
      assert.equal([readdirSync(directory), readdirSync(empty)], [names, first ? names : []]);
    }
  }
});

test('many calls share one listener of a signal, and an estimator obeys its own signal and that of a call', async () => {
  const [X, y] = createInputs(200, folder).forms.classes() as [P.FlatMatrix, number[]];
  const model = await new P.GaussianNB({ threads: 1 }).fit(X, y);
  const { signal } = new AbortController();
  const predictions = Array.from({ length: 20 }, () => model.predict(X, { signal }));
  assert.is(getEventListeners(signal, 'abort').length, 1);
  await Promise.all(predictions);
  assert.is(getEventListeners(signal, 'abort').length, 0);
  for (const fired of [0, 1]) {
    const stops = [new AbortController(), new AbortController()] as const;
    const fit = new P.GaussianNB({ signal: stops[0].signal }).fit(X, y, {
      signal: stops[1].signal,
    });
    stops[fired]!.abort(reason);
    assert.is(await findAbortFault(fit, stops[fired]!.signal), undefined);
  }
});

test('small predictions do not wait behind a fit on all cores, whether they run on threads or not', async () => {
  const inputs = createInputs(2 * limits.inlineRowsMax, folder);
  const [X, y] = inputs.forms.nested() as [number[][], number[]];
  const model = await new P.GaussianNB().fit(X, y);
  const stop = new AbortController();
  let onProgress = () => {};
  const isTraining = new Promise<void>((resolve) => (onProgress = resolve));
  const endless = {
    maxIter: 100_000,
    nIterNoChange: 0,
    validationFraction: 0,
    hiddenLayerSizes: [2],
  };
  const estimator = new P.MLPClassifier({ ...endless, onProgress: () => onProgress() });
  const fits = [0, 1].map(() => estimator.fit(X, y, { signal: stop.signal }));
  const settled = Promise.allSettled(fits);
  await Promise.race([isTraining, ...fits]);
  for (const part of [X.slice(0, 1), X]) assert.is((await model.predict(part)).length, part.length);
  stop.abort(reason);
  await settled;
  for (const fit of fits) assert.is(await findAbortFault(fit, stop.signal), undefined);
});

longTest('calls that read long arrays in slices see them as they were at the call', async () => {
  const inputs = createInputs(limits.capturedCells / 4, folder);
  const bayes = new P.GaussianNB({ threads: 1 });
  const calls: ((X: number[][], y: number[], groups: string[]) => Promise<unknown>)[] = [
    (X) => new P.StandardScaler().fitTransform(X),
    (X, y) => new P.DummyClassifier().fit(X, y).then(({ classPrior }) => classPrior),
    (X, y, groups) => bayes.fit(X, y, { groups }).then(({ theta }) => theta),
    (X, y, groups) => P.crossValScore(bayes, X, y, { cv: 2, groups }),
  ];
  for (const call of calls) {
    const [[X, y], groups] = [inputs.forms.nested() as [number[][], number[]], inputs.groups()];
    const expected = await call(X, y, groups);
    const result = call(X, y, groups);
    for (const list of [...X, X, y, groups] as unknown[][]) list.fill(null);
    assert.equal(await result, expected);
  }
});

test.run();
