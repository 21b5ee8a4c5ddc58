// Distributed metrics are bit-identical to those of one host, and their traffic is balanced.
import { createHostPeers } from '../../../src/models/core/parallel/host-peers.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { collective } from '../../../src/base/collective.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { splitRange } from '../../../src/base/ranges.ts';
import {
  createEvaluator,
  evaluatePredictions,
} from '../../../src/models/core/evaluate/evaluator.ts';
import type { Predictions } from '../../../src/models/core/predict/predictions.ts';
import { addExactly, mergeSums, roundSum } from '../../../src/base/exact-sum.ts';
import { summarizeWeights } from '../../../src/models/metrics/weights.ts';
import { fakeWorlds } from '../../helpers/worlds.ts';

test('exact sums match a rounded BigInt sum for any grouping of the terms', () => {
  const prng = createPrng(1);
  // Terms with few bits, 53 bits apart, make ties and cancellations.
  const draw = () => (prng.below(7) - 3) * 2 ** (53 * prng.below(5) + prng.below(3));
  for (let trial = 0; trial < 5000; trial++) {
    const terms = upTo(1 + prng.below(12)).map(draw);
    const groups = [[], [], []];
    for (const term of terms) addExactly(groups[prng.below(3)]!, term);
    assert.is(
      roundSum(mergeSums(groups)),
      Number(terms.reduce((sum, term) => sum + BigInt(term), 0n)),
    );
  }
  assert.is(roundSum(mergeSums([[1, 1e-30, 1e-60], [Infinity]])), Infinity);
});

type Case = {
  kind: 'classes' | 'numbers';
  rows: number;
  hosts: number;
  weighted?: boolean;
  hasNaN?: boolean;
};

/** Checks every host's report, and returns the bytes that each has sent and received. */
async function compareWithOneHost({ kind, rows, hosts, weighted, hasNaN }: Case) {
  const prng = createPrng(rows);
  // Most scores are tied.
  const draw = () => (prng.below(3) > 0 ? 0.25 : prng.uniform());
  const values = Float32Array.from({ length: 3 * rows }, draw);
  if (hasNaN) values[3] = NaN;
  const best = Int32Array.from({ length: rows }, () => prng.below(3));
  const truth =
    kind === 'classes'
      ? best.map(() => prng.below(5) - 2)
      : Float64Array.from(best, (_, row) => (row % 50 === 1 ? NaN : draw()));
  const weights = weighted
    ? Float64Array.from(best, () => prng.below(4) * prng.uniform() ** 8)
    : undefined;
  const predict = (first: number, last: number): Predictions =>
    kind === 'classes'
      ? {
          kind,
          classes: ['a', 'b', 'c'],
          best: best.subarray(first, last),
          probabilities: values.subarray(3 * first, 3 * last),
        }
      : { kind, values: values.subarray(first, last), loss: { kind: 'quantile', quantile: 0.9 } };
  const expected = evaluatePredictions(predict(0, rows), truth, weights);
  assert.ok(expected);
  const bytes = upTo(hosts).fill(0);
  const worlds = fakeWorlds(hosts, {
    onMessage: (from, to, length) => [from, to].forEach((rank) => (bytes[rank]! += length)),
  });
  const whole = { rows, ...summarizeWeights(weights, rows) };
  const results = worlds.map((world) =>
    collective(world, 'metrics', (comm) => {
      const { first, last } = splitRange(rows, hosts, world.rank);
      const { add, end } = createEvaluator(truth.subarray(first, last), {
        weights: weights?.subarray(first, last),
        whole,
      });
      add(predict(first, last), 0);
      const { peers, run } = createHostPeers(world, comm);
      return run(end(peers));
    }),
  );
  for (const result of await Promise.all(results)) assert.equal(result?.report, expected);
  return bytes;
}

for (const kind of ['classes', 'numbers'] as const) {
  test(`reduced ${kind}: matches one host, with weights, ties, NaN and empty hosts`, async () => {
    for (const weighted of [false, true]) {
      await compareWithOneHost({ kind, weighted, rows: 2000, hosts: 2 });
      await compareWithOneHost({ kind, weighted, rows: 999, hosts: 7 });
      await compareWithOneHost({ kind, weighted, rows: 300, hosts: 3, hasNaN: true });
      await compareWithOneHost({ kind, weighted, rows: 5, hosts: 8 });
    }
  });

  test(`reduced ${kind}: no host has more than twice the mean traffic`, async () => {
    const bytes = await compareWithOneHost({ kind, rows: 40_000, hosts: 16 });
    assert.ok(Math.max(...bytes) <= (2 * sumBy(bytes)) / bytes.length, bytes.join());
  });
}

test.run();
