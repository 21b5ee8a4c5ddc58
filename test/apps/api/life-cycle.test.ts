// Every asynchronous call has the same life cycle. test/helpers/async-calls.ts finds them all, and fails for one without a case.
import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findFitted } from '../../../src/apps/api/fitted/fitted.ts';
import { sharedHostPool } from '../../../src/apps/api/hosts/shared-hosts.ts';
import { usableCores } from '../../../src/base/cores.ts';
import * as P from '../../../src/index.ts';
import { listAsyncCalls, type AsyncCall, type Caller } from '../../helpers/async-calls.ts';
import { checkEach, findAbortFault, reason, select } from '../../helpers/async-checks.ts';
import { createInputs } from '../../helpers/async-inputs.ts';
import { packageFolder } from '../../helpers/command.ts';
import { useHost } from '../../helpers/host-pool.ts';
import { all, some } from '../../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-life-'));
const rows = 200;
const inputs = createInputs(rows, folder);
const [X, y] = inputs.forms.nested() as [number[][], number[]];
const [[records], [ratings]] = [inputs.forms.records(), inputs.forms.ratings()] as P.Row[][][];
const bayes = new P.GaussianNB();

test.before(() => void process.removeAllListeners('warning'));
test.after(async () => {
  await P.close();
  rmSync(folder, { recursive: true });
});

const createCall = (
  name: string,
  call: (...args: never[]) => unknown,
  ...args: unknown[]
): AsyncCall => ({
  name,
  prepare: () =>
    Promise.resolve(
      async (options, caller = (own, given) => own(...given)) =>
        await caller(call, args.with(-1, { ...(args.at(-1) as object), ...options })),
    ),
});

const fitWith = (Type: new (params: never) => { fit(...args: never[]): unknown }, params: object) =>
  createCall(
    `${Type.name} with ${Object.keys(params).join()}`,
    (own, ...args) => new Type(own).fit(...args),
    params,
    X,
    y,
    {},
  );

/** Lists in arguments that the general cases do not have. */
async function listCallsWithLists(): Promise<AsyncCall[]> {
  const model = await bayes.fit(X, y);
  const factors = await new P.MatrixFactorization({ maxIter: 1, nComponents: 2 }).fit(ratings);
  const estimators = [
    ['a', bayes],
    ['b', new P.DecisionTreeClassifier({ maxDepth: 1 })],
  ];
  const [first, second] = [y.keys().take(100).toArray(), y.keys().drop(100).toArray()];
  const trees = { nEstimators: 2, maxDepth: 2 };
  const boosting = new P.GradientBoostingClassifier(trees);
  return [
    fitWith(P.RidgeCV, { alphas: [30, 100], cv: 2 }),
    fitWith(P.VotingClassifier, { estimators, voting: 'soft', weights: [1, 9] }),
    fitWith(P.GradientBoostingRegressor, { ...trees, monotoneConstraints: X[0].map(() => -1) }),
    fitWith(P.LogisticRegression, { classWeight: { 0: 1, 1: 5 } }),
    fitWith(P.GridSearchCV, { estimator: bayes, paramGrid: { varSmoothing: [2, 3] }, cv: 2 }),
    createCall('classes', (...args) => bayes.clone().partialFit(...args), X, y, {
      classes: [0, 1, 2],
    }),
    createCall('names of targets', boosting.fitTargets, records, ['y', 'g'], {}),
    createCall('weights', bayes.fit, X, y, { sampleWeight: inputs.weights() }),
    createCall('evalSet', boosting.fit, X, y, { evalSet: [[X.slice(100), y.slice(100)]] }),
    createCall('pairs of folds', P.crossValScore, bayes, X, y, { cv: [[first, second]] }),
    createCall('scorers', P.crossValidate, bayes, X, y, { cv: 2, scoring: ['f1', 'roc_auc'] }),
    createCall('features', P.partialDependence, model, X, [0, 1], {
      customValues: { 0: [0.2], 1: [0.3] },
    }),
    createCall('columns', P.readTable, [inputs.file()], { columns: ['a', 'g'] }),
    createCall('exclude', factors.recommend.bind(factors), 'u1', {
      top: 20,
      exclude: ['i1', 'i2'],
    }),
    createCall('users', (options) => Array.fromAsync(factors.recommendAll(options)), {
      users: ['u1', 'u2'],
    }),
    createCall('excluded pairs', (options) => Array.fromAsync(factors.recommendAll(options)), {
      users: ['u1'],
      top: 20,
      exclude: { users: ['u1'], items: ['i1'] },
    }),
    createCall('hyperparameters', P.train, {
      model: 'boosting',
      data: [inputs.file()],
      label: 'y',
      options: trees,
    }),
  ];
}

let listing: ReturnType<typeof listAsyncCalls> | undefined;
let sampling: Promise<AsyncCall[]> | undefined;

async function listCalls(): Promise<AsyncCall[]> {
  const { calls, uncovered } = await (listing ??= listAsyncCalls(folder));
  assert.equal(uncovered, []);
  // A budget of time makes results differ, and is waited for.
  return select({ calls }).filter(
    ({ name, isVariant }) => (all || !isVariant) && !name.startsWith('Auto'),
  );
}

/** The calls that run to their end: all of them only in `npm run test:all`. */
const sampleCalls = () =>
  (sampling ??= listCalls().then(async (calls) => [
    ...some(calls, 8),
    ...select({ calls: await listCallsWithLists() }),
  ]));

/** Runs `body` while jobs that never end by themselves have all cores, and `more` others wait for them or overtake them. */
async function withLongJobs(more: number, body: () => Promise<void>): Promise<void> {
  const [stop, { promise, resolve }] = [new AbortController(), Promise.withResolvers<void>()];
  const jobs = (['fit', 'predict'] as const).flatMap((job) =>
    Array.from({ length: 1 + more }, () => {
      const request = { job, threads: usableCores(), reproducible: false, dataBytes: 0 };
      return useHost(sharedHostPool, request, stop.signal, () => promise);
    }),
  );
  try {
    await body();
  } finally {
    stop.abort();
    resolve();
    await Promise.allSettled(jobs);
  }
}

/** The outcomes of calls that run at once. A call is given up when none has settled for a long time. */
async function settleAll(calls: readonly Promise<string | undefined>[]) {
  const outcomes: (string | undefined)[] = calls.map(() => 'it still waits');
  let [left, lastMs] = [calls.length, performance.now()];
  for (const [index, call] of calls.entries())
    void call.catch(String).then((outcome) => {
      outcomes[index] = outcome;
      left -= 1;
      lastMs = performance.now();
    });
  while (left > 0 && performance.now() - lastMs < 30_000) await setTimeout(20);
  return [...outcomes];
}

/** Starts all calls at once, under `withLongJobs`. `check` returns what is wrong, if anything is. */
async function checkBesideLongJobs(
  calls: readonly AsyncCall[],
  more: number,
  check: (
    start: Awaited<ReturnType<AsyncCall['prepare']>>,
    index: number,
  ) => Promise<string | undefined>,
) {
  const starts = await Array.fromAsync(calls, ({ prepare }) => prepare(rows));
  await withLongJobs(more, async () => {
    const faults = await settleAll(starts.map(check));
    await checkEach(calls, (call) => Promise.resolve(faults[calls.indexOf(call)]));
  });
}

/** A result as a text, without what differs between equal calls. */
const describe = (result: unknown): string | undefined =>
  JSON.stringify(result, (key, value) => {
    if (/seconds|Ms$|Time$|^(out|path|memory|timings|threads)$/i.test(key)) return undefined;
    if (typeof value !== 'object' || value === null) return value;
    const fitted = findFitted(value);
    if (fitted) return [fitted.facts, fitted.tensors, fitted.summary.metrics, fitted.history];
    if ('modelHash' in value) return value.modelHash;
    if ('cvResults' in value) return [value.bestParams, value.bestScore];
    return Symbol.iterator in value ? [...value] : value;
  });

const isRecord = (value: unknown): value is Record<string, unknown> =>
  Object.getPrototypeOf(value ?? 0) === Object.prototype &&
  Object.values(value as object).every((field) => typeof field !== 'function');

/** Copies lists and records, and adds to `writes` what destroys each copy. Row objects belong to the call until it has settled. */
function copyArgument(value: unknown, writes: (() => unknown)[]): unknown {
  if (ArrayBuffer.isView(value)) {
    const copy = (value as Uint8Array).slice();
    writes.push(() => copy.fill(1));
    return copy;
  }
  if (Array.isArray(value) && !isRecord(value[0])) {
    const copy = value.map((item) => copyArgument(item, writes));
    writes.push(() => copy.fill(1));
    return copy;
  }
  if (!isRecord(value)) return value;
  const fields = Object.entries(value).map(([name, field]) => [name, copyArgument(field, writes)]);
  const copy = Object.fromEntries(fields);
  writes.push(() => Object.keys(copy).map((name) => (copy[name] = 1)));
  return copy;
}

const overwriteArguments: Caller = (call, args) => {
  const writes: (() => unknown)[] = [];
  const result = call(...args.map((argument) => copyArgument(argument, writes)));
  for (const write of writes) write();
  return result;
};

let describing: Promise<(string | undefined)[]> | undefined;

/** The result of each call when it runs alone. */
const describeAlone = (calls: readonly AsyncCall[]) =>
  (describing ??= Array.fromAsync(calls, async ({ prepare }) =>
    describe(await (await prepare(rows))({})),
  ));

test('every call takes onWarning, and rejects another value than a function', async () => {
  await checkEach(await listCalls(), async ({ prepare }) => {
    const call = (await prepare(rows))({ onWarning: 'log' as never });
    const outcome = await call.then(() => 'accepted', String);
    return outcome.includes('onWarning must be a function') ? undefined : outcome;
  });
});

test('every call reads its arguments as they were when it returned', async () => {
  const calls = await sampleCalls();
  const alone = await describeAlone(calls);
  await checkEach(calls, async (call) => {
    const result = describe(await (await call.prepare(rows))({}, overwriteArguments));
    return result === alone[calls.indexOf(call)] ? undefined : 'another result';
  });
});

test('every call ends beside a long fit and a long prediction, with its usual result', async () => {
  const calls = await sampleCalls();
  const alone = await describeAlone(calls);
  await checkBesideLongJobs(calls, 0, async (start, index) =>
    describe(await start({})) === alone[index] ? undefined : 'another result',
  );
});

test('every call that waits stops when its signal fires', async () => {
  // Further long jobs fill the lane on which small ones overtake.
  await checkBesideLongJobs(await sampleCalls(), 4, async (start) => {
    const stop = new AbortController();
    const call = start({ signal: stop.signal });
    await Promise.race([call, setTimeout(50)]);
    stop.abort(reason);
    const fault = await findAbortFault(call, stop.signal);
    return fault === 'it has resolved' ? undefined : fault;
  });
});

test('a batch or a change of an index that waits for an earlier one stops when its signal fires', async () => {
  const [estimator, index] = [bayes.clone(), new P.VectorIndex<number>()];
  const stop = new AbortController();
  const { signal } = stop;
  const large = { data: new Float32Array(2 ** 21), shape: [2 ** 18, 8] as const };
  let earlier: Promise<unknown>[] = [];
  const ending = new AbortController();
  await withLongJobs(0, async () => {
    const labels = new Int32Array(large.shape[0]).map((_, row) => row % 2);
    const busy = { signal: ending.signal };
    earlier = [
      estimator.partialFit(large, labels, busy),
      index.upsert([...labels.keys()], large, busy),
    ];
    const waiting = [estimator.partialFit(X, y, { signal }), index.delete(1, { signal })];
    await setImmediate();
    stop.abort(reason);
    const faults = await settleAll(waiting.map((call) => findAbortFault(call, signal)));
    ending.abort();
    await Promise.allSettled(earlier);
    assert.equal(faults, [undefined, undefined]);
  });
  assert.is(
    describe(await estimator.partialFit(X, y)),
    describe(await bayes.clone().partialFit(X, y)),
  );
});

test('close waits for every call', async () => {
  const calls = (await sampleCalls()).filter(
    ({ name }) => !name.includes('recommendAll') && !/^(users|excluded)/.test(name),
  );
  await checkEach(some(calls, 4), async ({ prepare }) => {
    let isSettled = false;
    const call = (await prepare(rows))({}).finally(() => (isSettled = true));
    await P.close();
    await setImmediate();
    const fault = isSettled ? undefined : 'it still runs';
    await call;
    return fault;
  });
});

/** For each option that takes a function: calls in which `note` is called by it. */
const callbackCases: Readonly<Record<string, (note: () => unknown) => Promise<unknown>>> = {
  onProgress: (note) => new P.LogisticRegression({ onProgress: note }).fit(X, y),
  onMessage: (note) => new P.AutoClassifier({ onMessage: note, budget: '0.1s' }).fit(X, y),
  onWarning: (note) =>
    P.crossValScore(new P.LogisticRegression({ maxIter: 1 }), X, y, { cv: 2, onWarning: note }),
  onEvent: (note) => P.train({ model: 'logistic', data: inputs.file(), label: 'y', onEvent: note }),
  onResult: (note) => P.gridSearch(bayes, { varSmoothing: [1] }, X, y, { cv: 2, onResult: note }),
  objective(note) {
    const objective = ({ hessians }: P.ObjectiveBatch) => void (note(), hessians.fill(1));
    return new P.GradientBoostingRegressor({
      objective,
      nEstimators: 2,
      maxDepth: 2,
      threads: 2,
    }).fit(X, y);
  },
  evalMetric(note) {
    const evalMetric = P.makeScorer(() => (note(), 1), { greaterIsBetter: true });
    const params = { evalMetric, nEstimators: 2, maxDepth: 2, validationFraction: 0.2, threads: 2 };
    return new P.GradientBoostingRegressor(params).fit(X, y);
  },
  scoring: (note) =>
    P.crossValScore(bayes, X, y, { cv: 2, scoring: async () => (await note(), 1) }),
  async filter(note) {
    const index = new P.VectorIndex<number>();
    await index.upsert([0, 1], X.slice(0, 2));
    const filter = () => (note(), true);
    await index.search(X[0], { filter });
    const factors = await new P.MatrixFactorization({ maxIter: 1, nComponents: 2 }).fit(ratings);
    await factors.recommend('u1', { filter });
    await factors.recommendAll({ filter }).next();
  },
  async stream(note) {
    async function* read() {
      for (const row of records.slice(0, 20)) yield (await note(), row);
    }
    return bayes.fit(read(), 'y');
  },
};

test('every option for a listener has a case', () => {
  const reference = readFileSync(join(packageFolder, 'docs/reference/api.md'), 'utf8');
  const names = reference.match(/(?<=^- `)on[A-Z]\w+(?=\?)/gm)!;
  assert.equal([...new Set(names).difference(new Set(Object.keys(callbackCases)))], []);
});

test('every callback runs in the context of its caller', async () => {
  const requests = new AsyncLocalStorage<string>();
  const faults: string[] = [];
  for (const [name, start] of Object.entries(callbackCases))
    for (const request of ['first', 'second']) {
      const seen = new Set<unknown>();
      await requests
        .run(request, start, () => seen.add(requests.getStore()))
        .catch((error) => seen.add(error));
      if ([...seen].join() !== request)
        faults.push(`${name} of the ${request} request: ${[...seen].join()}`);
    }
  assert.equal(faults, []);
});

test('close in a callback ends, also if two calls await it', async () => {
  const calls = ['scoring', 'scoring', 'stream'].map((name) => callbackCases[name](P.close));
  assert.equal(
    await settleAll(calls.map((call) => call.then(() => undefined))),
    calls.map(() => undefined),
  );
});

test('close in a callback that is not awaited waits for its call', async () => {
  let closing: Promise<boolean> | undefined;
  let isSettled = false;
  const onProgress = () => void (closing ??= P.close().then(() => isSettled));
  await P.crossValScore(new P.LogisticRegression({ onProgress }), X, y).then(
    () => (isSettled = true),
  );
  assert.is(await closing, true);
});

test('a request that cannot be sent to other hosts is rejected', async () => {
  const request = { model: 'boosting', data: inputs.file(), label: 'y', hosts: 2 };
  for (const change of [{ model: bayes }, { options: { maxDepth: bayes } }]) {
    const code = await P.train({ ...request, ...change } as never).catch((error) => error.code);
    assert.is(code, 'ERR_CONFIG', Object.keys(change)[0]);
  }
});

test.run();
