// What a run's page says of its data, its score and the lag of its hosts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { TrainDone } from '../../../src/jobs/job.ts';
import type { LogLine } from '../../../src/tools/dashboard/log-line.ts';
import { computeLags } from '../../../src/tools/dashboard/reading/lag.ts';
import { resultSentence } from '../../../src/tools/dashboard/reading/result.ts';
import { Run } from '../../../src/tools/dashboard/reading/run.ts';
import { toPlainText } from '../../../src/tools/dashboard/reading/verdict.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';
import {
  createBeginLine,
  createTrainDone,
  createEndLine,
  createLogLines,
  type Plan,
} from '../../helpers/watched.ts';

const plan: Plan = { clockMs: [50, 80], staleness: 1000, clocks: 40 };

test('run page: shows the size of the training set, not of the test set', () => {
  const notes = [
    'data: trains on train, tests on test',
    'train.csv: 2,000 rows × 4 columns\ntrain.csv: predicts "y"',
    'test.csv: 500 rows × 4 columns',
    'selected: boosting',
  ].map((text): LogLine => ({ at: 0, rank: 0, kind: 'facts', text }));
  assert.is(Run.of([createBeginLine(plan), ...notes]).trainingSize, '2,000 rows × 4 columns');
});

function writeHeadline(done: Partial<TrainDone>): string {
  const lines = [createBeginLine(plan)];
  const run = Run.of([
    ...lines,
    createEndLine(lines, { done: { ...createTrainDone(plan), ...done } }),
  ]);
  return toPlainText(resultSentence(run) ?? []).replaceAll('\u00a0', ' ');
}

test('run page: the headline prefers the test score, then validation, then training', () => {
  const headlines = [
    { trainRmse: 0.5, rmse: 0.75 },
    { trainAccuracy: 1, accuracy: 0.75 },
    { trainAccuracy: 1, ndcg: 0.75 },
    { trainAccuracy: 1, validationAccuracy: 0.75 },
    { trainAccuracy: 0.75 },
  ].map((metrics) => writeHeadline({ metrics }));
  for (const headline of headlines) assert.match(headline, /0\.75|75\.0%/);
  const [truth, best] = [Int32Array.of(0, 0, 1, 1), Int32Array.of(0, 0, 1, 0)];
  const report = evaluateAllClasses({ classes: ['a', 'b'], truth, best })!;
  const targets = [{ name: 'plan', metrics: {}, report }];
  const holdout = { source: 'files', metrics: {}, targets } as const;
  assert.match(writeHeadline({ metrics: { trainAccuracy: 1 }, test: holdout }), /^plan: .* 75\.0%/);
});

test('run page: shows lag for a slow host, but not for idle hosts or workers', () => {
  const largestLags = (lines: readonly LogLine[]) =>
    computeLags(Run.of(lines).hosts).map(({ points }) => Math.max(...points.map(([, lag]) => lag)));
  const [fast, slow] = largestLags(createLogLines(plan));
  assert.ok(fast === 0 && slow! > 10, `${fast}, ${slow}`);
  const resting = { clock: 0, activity: 'wait', waitedMs: 0 } as const;
  const schedule = (hasWork: boolean) =>
    createLogLines({ ...plan, clockMs: [50, 50] }).map((line): LogLine => {
      if (line.kind !== 'status') return line;
      if (line.rank === 0) return { ...line, scheduler: resting };
      return { ...line, workers: [...(hasWork ? line.workers : []), resting] };
    });
  assert.equal(largestLags(schedule(false)), [0]);
  assert.equal(largestLags(schedule(true)), [0, 0]);
});

test.run();
