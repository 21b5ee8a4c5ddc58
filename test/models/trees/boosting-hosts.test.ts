// Boosting on several hosts: large steps are shared out, small ones are left to one worker. The trees are the same.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { exampleData } from '../../helpers/models.ts';
import { a9aJob, fewRows, trainSimulated } from '../../helpers/simulate.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';

const boosting = { model: 'boosting', options: { trees: 2, depth: 6 }, partitions: 8, passes: 2 };

for (const [data, isShared] of [
  [exampleData('digits.csv.gz'), true],
  [fewRows, false],
] as const) {
  const who = isShared ? 'all workers grow trees of ten classes' : 'one worker grows small trees';
  test(`boosting on two hosts: ${who}, as on one`, async () => {
    const job = a9aJob({ ...boosting, data: [data], consistency: 'bsp', staleness: 0 });
    const one = await trainSimulated(job, [1], noFaults);
    const two = await trainSimulated(job, [2, 1], noFaults);
    assert.is(two.done.modelHash, one.done.modelHash);
    // A phase for each level, or one for all trees of a turn.
    assert.is(two.done.clocks > one.done.clocks, isShared);
  });
}

test.run();
