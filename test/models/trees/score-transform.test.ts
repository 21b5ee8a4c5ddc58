// The slopes that convert SHAP values of tree sums to those of the explained score.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createScoreTransform } from '../../../src/models/trees/explain/score-transform.ts';

const tasks = [
  { links: ['sum', 'exp', 'chance', 'softplus', 'square'], classes: [], from: [0.2], to: [1.5] },
  { links: ['logistic'], classes: ['a', 'b'], from: [0.2], to: [1.5] },
  {
    links: ['softmax', 'apart'],
    classes: ['a', 'b', 'c'],
    from: [0.2, 0.4, 2],
    to: [1.5, 0.1, 0.7],
  },
] as const;

for (const { links, classes, from, to } of tasks) {
  for (const link of links) {
    test(`score transform: the slopes account for the whole change of the score (${link})`, () => {
      const { apply, factors } = createScoreTransform({ link, classes, classIndex: 1 });
      const sum = factors(from, to).reduce(
        (total, slope, k) => total + slope * (to[k]! - from[k]!),
        0,
      );
      const change = apply(to) - apply(from);
      assert.ok(Math.abs(sum - change) < 1e-9, `${sum}, not ${change}`);
    });
  }
}

test.run();
