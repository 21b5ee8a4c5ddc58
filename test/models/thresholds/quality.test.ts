// Trains just below and just above each threshold of table.ts, and compares the losses.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { longTest, some } from '../../helpers/long.ts';
import { thresholds } from './table.ts';
import type { Threshold } from './threshold.ts';

/** PERPETUUM_THRESHOLD=WORD runs only the rows with this word in their name, and prints their losses. */
const word = process.env['PERPETUUM_THRESHOLD'];

async function averageLoss(threshold: Threshold, size: number): Promise<number> {
  const { seeds = 1 } = threshold;
  let sum = 0;
  for (let seed = 1; seed <= seeds; seed++) sum += await threshold.measure(size, seed);
  return sum / seeds;
}

const sampled = some(thresholds, Math.ceil(thresholds.length / 2));

for (const threshold of thresholds.filter(({ name }) => name.includes(word ?? ''))) {
  const { name, limit, step = 1, tolerance = 0.03, isLong, knownJump } = threshold;
  const register = (isLong || !sampled.includes(threshold)) && word === undefined ? longTest : test;
  register(`threshold: ${name}`, async () => {
    const below = await averageLoss(threshold, limit - step);
    const above = await averageLoss(threshold, limit + step);
    const found = `${below.toPrecision(4)} at ${limit - step}, ${above.toPrecision(4)} at ${limit + step}`;
    if (word !== undefined) process.stdout.write(`${name}: ${found}\n`);
    const ratio = Math.max(below / above, above / below);
    if (knownJump === undefined) assert.ok(ratio <= 1 + tolerance, `the loss jumps: ${found}`);
    else assert.ok(ratio > 1 + tolerance, `delete knownJump: ${found}`);
  });
}

test.run();
