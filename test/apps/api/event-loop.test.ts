// Asynchronous calls leave the event loop free, and take a signal. test/helpers/async-calls.ts finds them all.
// CALLS='regex' selects calls by name, and ROWS=N sets the size of the long cases.
import { getEventListeners } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import * as P from '../../../src/index.ts';
import { listAsyncCalls, type AsyncCall } from '../../helpers/async-calls.ts';
import { createInputs } from '../../helpers/async-inputs.ts';
import { measureLongestTurn } from '../../helpers/event-loop.ts';
import { all, longTest, some } from '../../helpers/long.ts';

const turnMaxMs = 50;
/** A call may still resolve this soon after its signal has fired. */
const lastStepMaxMs = 500;
const rows = Number(process.env['ROWS'] ?? 300_000);
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-loop-'));
const createFolder = () => mkdtempSync(join(folder, 'test-'));
const reason = new RangeError('the client has left');
const select = ({ calls }: { calls: readonly AsyncCall[] }, names = '') =>
  calls.filter(({ name }) => name.match(process.env['CALLS'] ?? '') && name.match(names));

test.before(() => void process.removeAllListeners('warning'));
test.after(async () => {
  await P.close();
  rmSync(folder, { recursive: true });
});

/** What is wrong with the outcome of an aborted call; undefined if nothing is. */
async function findAbortFault(call: Promise<unknown>, signal: AbortSignal) {
  const error = await call.then(
    () => 'it has resolved',
    (thrown: unknown) => thrown,
  );
  if (!(error instanceof P.SystemError) || error.code !== 'ERR_ABORTED') return String(error);
  if (error.cause !== reason) return 'the cause is not the reason';
  return getEventListeners(signal, 'abort').length > 0 ? 'a listener is left' : undefined;
}

/** Runs `check` on each call. It returns what is wrong, if anything is. */
async function checkEach(
  calls: readonly AsyncCall[],
  check: (call: AsyncCall) => Promise<string | undefined>,
) {
  const faults = [];
  for (const call of calls) {
    const fault = await check(call).catch(String);
    if (fault !== undefined) faults.push(`${call.name}: ${fault}`);
  }
  assert.is(faults.join('\n'), '');
}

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

/** A collection of garbage that another call has left can lengthen a turn, so a call has three attempts. */
async function findLongTurn({ prepare }: AsyncCall, size = rows) {
  const turns: number[] = [];
  for (let attempt = 0; attempt < 3; attempt++) {
    const [start, { signal }] = [await prepare(size), new AbortController()];
    turns.push(Math.round(await measureLongestTurn(() => start({ signal }))));
    if (getEventListeners(signal, 'abort').length > 0) return 'a listener is left';
    if (turns[attempt] < turnMaxMs) return undefined;
  }
  return `turns of ${turns.join(', ')} ms`;
}

test(`calls on the calling thread yield within ${turnMaxMs} ms`, async () => {
  const names = String.raw`^(StandardScaler.fitTransform|DummyClassifier model.score)\(`;
  await checkEach(select(await listCalls(), names), (call) => findLongTurn(call, 50_000));
});

longTest(`no call keeps the event loop for ${turnMaxMs} ms, on ${rows} rows`, async () => {
  await checkEach(select(await listCalls()), findLongTurn);
});

longTest('every call that is still running stops when its signal fires', async () => {
  await checkEach(select(await listCalls()), async ({ prepare }) => {
    for (const delayMs of [0, 150]) {
      const [start, stop] = [await prepare(rows), new AbortController()];
      const call = start({ signal: stop.signal });
      const settled = call.then(
        () => true,
        () => true,
      );
      if (await Promise.race([settled, setTimeout(delayMs, false)])) return void (await call);
      stop.abort(reason);
      const abortedMs = performance.now();
      const fault = await findAbortFault(call, stop.signal);

      const isFinishing = performance.now() - abortedMs < lastStepMaxMs;
      if (fault !== undefined && !(fault === 'it has resolved' && isFinishing)) return fault;
    }
    return undefined;
  });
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
  const inputs = createInputs(4 * limits.inlineRowsMax, folder);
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
