// The workers of a host give the report of its main thread, to the last bit.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { evaluateFolds } from '../../../src/jobs/evaluate/fold-predictions.ts';
import { evaluateOnThreads } from '../../../src/models/core/evaluate/evaluate-threads.ts';
import { evaluateModel } from '../../../src/models/core/evaluate/evaluate.ts';
import { createEvaluator } from '../../../src/models/core/evaluate/evaluator.ts';
import type { Predictions } from '../../../src/models/core/predict/predictions.ts';
import { noData, withHost } from '../../helpers/hosts.ts';
import { createTestSession } from '../../helpers/models.ts';

/** `classes`: 0 for numbers. Scores have ties, and some labels are missing or unknown. */
function draw(seed: number, rows: number, classes: number) {
  const prng = createPrng(seed);
  const score = () => (prng.below(3) === 0 ? 0.25 : prng.uniform());
  const values = Float32Array.from({ length: rows * (classes || 1) }, score);
  const best = Int32Array.from({ length: rows }, () => prng.below(classes || 1));
  const ends = [0, 1].map((side) => Float64Array.from(best, () => side - score() / 2));
  const names = upTo(classes).map(String);
  const predict = (first: number, last: number): Predictions => {
    if (classes > 0) {
      const probabilities = values.subarray(first * classes, last * classes);
      return { kind: 'classes', classes: names, best: best.subarray(first, last), probabilities };
    }
    const [low, high] = ends.map((side) => side.subarray(first, last));
    return {
      kind: 'numbers',
      values: values.subarray(first, last),
      loss: { kind: 'quantile', quantile: 0.9 },
      ends: { percent: 80, low: low!, high: high! },
    };
  };
  const labelled = {
    truth:
      classes > 0
        ? best.map(() => prng.below(classes + 2) - 2)
        : Float64Array.from(best, (_, row) => (row % 50 === 1 ? NaN : score())),
    weights: seed % 2 ? Float64Array.from(best, () => prng.below(4) * prng.uniform()) : undefined,
    groups: seed % 3 ? undefined : Float64Array.from(best, () => prng.below(40)),
  };
  const evaluate = () => {
    const { add, end } = createEvaluator(labelled.truth, labelled);
    add(predict(0, rows), 0);
    return runToCompletion(end())!.report;
  };
  return { predict, labelled, evaluate };
}

const withRuns = (threads: number, body) =>
  withHost(threads, async (host) => {
    const [workers, mark] = [[] as number[], host.arena.mark()];
    const session = { ...createTestSession(host), onRun: (count: number) => workers.push(count) };
    await body(session, workers);
    return host.arena.mark() - mark;
  });

test('classes and numbers in batches, with weights and groups, give the same report', async () => {
  const keptBytes = await withRuns(3, async (session, workers) => {
    for (const seed of upTo(18)) {
      const rows = [2, 700, 5000][Math.floor(seed / 6)]! + seed;
      const { predict, labelled, evaluate } = draw(seed, rows, [0, 2, 0, 5, 3][seed % 5]!);
      const batches = [predict(0, rows >> 2), predict(rows >> 2, rows)];
      const result = await evaluateOnThreads(session, noData, batches, labelled);
      assert.equal(result?.report, evaluate(), `seed ${seed}`);
    }
    assert.equal(new Set(workers), new Set([3]));
  });
  assert.is(keptBytes, 0);
});

const rows = 400_000;

test('a large holdout is evaluated by the workers, unless memory is scarce', () =>
  withRuns(2, async (session, workers) => {
    const { predict, labelled, evaluate } = draw(2, rows, 2);
    const folds = [{ ...labelled, predictions: [predict(0, rows)] }];
    for (const countFreeBytes of [undefined, () => 2 ** 24]) {
      const result = await evaluateFolds({ ...session, countFreeBytes }, folds, noData);
      assert.equal([result?.report, workers], [evaluate(), [2]]);
    }
  }));

/** A classifier of three classes that predicts the rows in turn, and its data. */
function mockModel({ host: { arena } }, predict, truth) {
  const [{ length }, classes] = [truth, ['0', '1', '2']];
  const [x, target] = [arena.allocate(16 * length), arena.allocate(4 * length)];
  arena.i32.set(truth, target / 4);
  const blocks = [{ rows: length, nonzeros: 0, x, target, rowStart: 0, index: 0, value: 0 }];
  let end = 0;
  return {
    model: { predict: (_, __, part) => predict(end, (end += part.rows)) },
    trained: { facts: { classes }, tensors: [] },
    data: { ...noData, rows: length, columns: 4, stride: 4, blocks, classes, labels: 'class' },
  };
}

test('so are the predictions of a model, part by part', () =>
  withRuns(2, async (session, workers) => {
    const { predict, labelled, evaluate } = draw(4, rows, 3);
    const { model, trained, data } = mockModel(session, predict, labelled.truth);
    const { report } = await evaluateModel(session, model, trained, data);
    assert.equal([report, workers], [evaluate(), [2]]);
  }));

test('a brief evaluation ranks no probabilities that a model returns unasked', () =>
  withRuns(1, async (session) => {
    const { predict, labelled, evaluate } = draw(4, 100, 3);
    const { model, trained, data } = mockModel(session, predict, labelled.truth);
    const { metrics } = await evaluateModel(session, model, trained, data, { isBrief: true });
    assert.equal(Object.keys(metrics), ['accuracy', 'balancedAccuracy', 'macroF1']);
    assert.is(metrics['accuracy'], evaluate()['accuracy']);
  }));

test.run();
