// Decision thresholds separate rows correctly, even with probabilities very close to 1.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runToCompletion } from '../../../src/base/steps.ts';
import { chooseThreshold } from '../../../src/models/metrics/operating-point.ts';
import { applyThreshold } from '../../../src/models/metrics/positive-class.ts';

test('a cost-based threshold separates probabilities very close to 1', () => {
  const shares = [0.99999, 0.99995, 0.6, 0.1];
  const judged = {
    classes: ['no', 'yes'],
    probabilities: Float32Array.from(shares.flatMap((share) => [1 - share, share])),
    truth: Int32Array.of(1, 0, 0, 0),
    best: Int32Array.of(1, 1, 1, 0),
  };
  const costs = { missed: 1, falseAlarm: 10 };
  const point = runToCompletion(chooseThreshold(judged, { label: 'yes', costs }));
  assert.ok(point.threshold < 1, String(point.threshold));
  assert.equal([...applyThreshold(judged.classes, judged.probabilities, point)], [1, 0, 0, 0]);
});

test.run();
