// The option `checkpoint` of the estimator classes, and checkpoints of boosting's trials.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as library from '../../../src/index.ts';
import { createCheckpointer } from '../../../src/jobs/checkpoint/checkpointer.ts';
import { withFolder } from '../../helpers/command.ts';

const X = upTo(300).map((i) => [i % 23, (i * 7) % 11, Math.sin(i)]);
const y = X.map(([a, b], i) => a * b + 40 * Math.cos(i * i));
const ratings = upTo(400).map((i) => ({ user: i % 37, item: (i * i) % 29, rating: 1 + (i % 5) }));
const words = ['river', 'bridge', 'water', 'engine', 'wheel', 'petrol', 'violin', 'piano'];
const texts = upTo(60).map((i) =>
  upTo(9)
    .map((j) => words[((i % 3) * 3 + j * j) % 8])
    .join(' '),
);

/** Fits until `isDue` accepts a progress report, and fails there. The states so far stay in the folder. */
async function interrupt(fit, checkpoint, isDue) {
  const stop = new Error('interrupted');
  const onProgress = (values) => {
    if (isDue(values)) throw stop;
  };
  assert.is(await fit({ checkpoint, onProgress }).catch((error) => error), stop);
}

async function resume(fit, checkpoint) {
  const [messages, passes] = [[], []];
  const result = await fit({
    checkpoint,
    onMessage: (text) => messages.push(text),
    onProgress: (values) => passes.push(values),
  });
  assert.not.ok(existsSync(checkpoint.directory), 'a finished fit removes its checkpoint');
  return { result, passes, messages: messages.join('\n') };
}

const common = { threads: 1, consistency: 'bsp' };
const fits = {
  rows: async (more, labels = y) => {
    const estimator = new library.XGBRegressor({ ...common, nEstimators: 60, ...more });
    return (await estimator.fit(X, labels)).predict(X);
  },
  ratings: async (more) =>
    (
      await new library.MatrixFactorization({ ...common, maxIter: 60, solver: 'sgd', ...more }).fit(
        ratings,
      )
    ).summary.objective,
  texts: async (more) => {
    const options = { ...common, nComponents: 3, maxIter: 60, maxDf: 1.0e9, ...more };
    return (await new library.LatentDirichletAllocation(options).fit(texts)).components;
  },
};

const withCheckpoint = (body) =>
  withFolder((folder) => body({ directory: join(folder, 'state'), intervalSeconds: 0 }));

for (const [name, fit] of Object.entries(fits)) {
  test(`a fit on ${name} resumes from its checkpoint, to the same model`, () =>
    withCheckpoint(async (checkpoint) => {
      await interrupt(fit, checkpoint, ({ iteration }) => iteration >= 5);
      const { result, messages } = await resume(fit, checkpoint);
      assert.match(messages, /resuming after pass/);
      assert.equal(result, await fit({}));
    }));
}

test('a checkpoint of other data or options is refused, unless it is to be replaced', () =>
  withCheckpoint(async (checkpoint) => {
    await interrupt(fits.rows, checkpoint, ({ iteration }) => iteration >= 5);
    const before = readdirSync(checkpoint.directory).filter((name) => name.endsWith('.state'));
    const fail = (fit) => fit.then(assert.unreachable, ({ message }) => message);
    assert.match(await fail(fits.rows({ checkpoint }, y.with(299, 0))), /the data has changed/);
    assert.match(
      await fail(fits.rows({ checkpoint, eta: 0.5 })),
      /learningRate was 0.1 and is now 0.5/,
    );
    assert.ok(before.every((name) => existsSync(join(checkpoint.directory, name))));
    await fits.rows({ checkpoint: { ...checkpoint, fresh: true }, eta: 0.5 });
  }));

test("a resumed fit skips boosting's finished trials, and continues the one under way", () =>
  withCheckpoint(async (checkpoint) => {
    const fit = (more) => fits.rows({ nEstimators: undefined, ...more });
    const countRuns = (reports) =>
      reports.filter(({ iteration }, i) => i === 0 || iteration < reports[i - 1].iteration).length;
    const whole = await resume(fit, checkpoint);
    const seen = [];
    await interrupt(fit, checkpoint, (values) => {
      seen.push(values);
      return countRuns(seen) >= 2 && values.iteration >= 5;
    });
    const resumed = await resume(fit, checkpoint);
    assert.ok(countRuns(resumed.passes) < countRuns(whole.passes));
    assert.equal(resumed.result, whole.result);
  }));

test('the checkpoint interval runs on over short runs, and nothing is saved after a trial was cut short', async () => {
  let [nowMs, isEnded] = [0, false];
  const saved = [];
  const checkpointer = createCheckpointer([], {
    everyMs: 100,
    nowMs: () => nowMs,
    hasEndedEarly: () => isEnded,
    openFiles: () => undefined,
    saveSnapshot: (_, { trial, trials }) => saved.push([trial, Object.keys(trials).length]),
  });
  const runTrial = (index) =>
    checkpointer.runTrial({ name: `fold ${index}` }, (own) => {
      const { keptAgoMs, keep } = own.begin('grow');
      nowMs += 60;
      if (keptAgoMs + 60 >= own.everyMs || isEnded) keep({});
      return index;
    });
  for (const index of [0, 1, 2]) await runTrial(index);
  isEnded = true;
  for (const index of [3, 4]) await runTrial(index);
  assert.equal(saved, [
    ['/0 fold 1', 1],
    ['/0 fold 3', 3],
  ]);
});

test.after(library.close);
test.run();
