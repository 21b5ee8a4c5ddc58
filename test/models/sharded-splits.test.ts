// Rows that are sharded over hosts are split, and thresholds chosen, as on one host.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { concatArrays } from '../../src/base/concat.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, skipDraws } from '../../src/base/prng.ts';
import { runToCompletion, type Steps } from '../../src/base/steps.ts';
import { reduceOverHosts } from '../../src/models/core/evaluate/evaluate-hosts.ts';
import { runOnHosts } from '../../src/models/core/parallel/host-peers.ts';
import { chooseThreshold } from '../../src/models/metrics/operating-point.ts';
import { findShard, type RowAttributes, type Split } from '../../src/models/splits/attributes.ts';
import { findPositions } from '../../src/models/splits/row-order.ts';
import {
  assignFolds,
  createCrossValidationSplits,
  createFeasibleSplits,
  createHoldoutSplit,
  markHoldout,
} from '../../src/models/splits/splitter.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

test('skipDraws: continues where drawing would have', () => {
  const prng = createPrng(5);
  const draws = upTo(70_001).map(() => prng.uint32());
  for (const count of [0, 1, 2, 127, 128, 70_000])
    assert.is(skipDraws(createPrng(5), count).uint32(), draws[count]);
});

/** Uneven ranges of rows, some of them empty. */
function drawRanges(rows: number, hosts: number, seed: number) {
  const { below } = createPrng(seed, 1);
  const ends = [0, ...upTo(hosts - 1).map(() => (below(4) ? below(rows + 1) : 0)), rows].sort(
    (a, b) => a - b,
  );
  return upTo(hosts).map((rank) => ({ first: ends[rank]!, last: ends[rank + 1]! }));
}

const labellings: Readonly<
  Record<
    string,
    (rows: number, below: (n: number) => number) => Int32Array | Float32Array | undefined
  >
> = {
  'no labels': () => undefined,
  // As texts, 10 precedes 2.
  'twelve classes': (rows, below) => Int32Array.from(upTo(rows), () => below(12)),
  'sorted classes': (rows) => Int32Array.from(upTo(rows), (row) => Number(row > 2)),
  'repeated numbers': (rows, below) =>
    Float32Array.from(upTo(rows), () => [-0, 0, NaN, 1, 1.5, -1, 1e-7, 15][below(8)]!),
  'half distinct numbers': (rows) => Float32Array.from(upTo(rows), (row) => row % (rows / 2)),
  'one more distinct number': (rows) =>
    Float32Array.from(upTo(rows), (row) => row % (rows / 2 + 1)),
};

type Table = { readonly rows: number } & Partial<{
  labels: Int32Array | Float32Array | undefined;
  groups: Int32Array | undefined;
  times: Float32Array | undefined;
}>;

/** Asserts that hosts get the values for their rows that one host gets, or its error. */
async function checkRowValues(
  { rows, labels, groups, times }: Table,
  hosts: number,
  compute: (attributes: RowAttributes) => Steps<Int32Array>,
) {
  const ranges = drawRanges(rows, hosts, rows);
  const describe = (error: Error) => error.message;
  const found = await Promise.all(
    fakeWorlds(hosts).map((world) => {
      const own = ranges[world.rank]!;
      const range = [own.first, own.last] as const;
      const lists = {
        labels: labels?.slice(...range),
        groups: groups?.slice(...range),
        times: times?.slice(...range),
      };
      return runOnHosts(world, (peers) => compute({ rows, ...lists, shard: { peers, own } }));
    }),
  ).then((parts) => concatArrays(parts, Int32Array), describe);
  const expected = await Promise.resolve({ rows, labels, groups, times })
    .then((all) => runToCompletion(compute(all)))
    .catch(describe);
  assert.equal(found, expected, `${rows} rows on ${hosts} hosts`);
}

const sizes = [
  [2, 3],
  [12, 4],
  [40, 2],
  [600, 7],
] as const;

/** For each of this host's rows: two bits for each split, which say whether it trains on the row or holds it out. */
const markSplits = (create: (attributes: RowAttributes) => Steps<readonly Split[] | Split>) =>
  function* (attributes: RowAttributes) {
    const { first, last } = findShard(attributes).own;
    const marks = new Int32Array(last - first);
    for (const [i, { train, holdout }] of [yield* create(attributes)].flat().entries()) {
      for (const row of train) marks[row]! += 4 ** i;
      for (const row of holdout) marks[row]! += 2 * 4 ** i;
    }
    return marks;
  };

const splitters: readonly ((attributes: RowAttributes) => Steps<Int32Array>)[] = [
  (rows) => assignFolds(rows, { folds: 3, randomState: 1 }),
  (rows) => markHoldout(rows, { share: 0.3, randomState: 2 }),
  // No group is small enough.
  (rows) => markHoldout(rows, { share: 1e-4, randomState: 3 }),
  markSplits((rows) => createHoldoutSplit(rows, { share: 0.2, randomState: 4, gap: 9 })),
  markSplits((rows) => createCrossValidationSplits(rows, { folds: 3, randomState: 5 })),
  markSplits((rows) => createFeasibleSplits(rows, { folds: 5, randomState: 6 })),
];

for (const [name, drawLabels] of Object.entries(labellings)) {
  test(`sharded rows have the positions of one host (${name})`, async () => {
    for (const [rows, hosts] of sizes) {
      const labels = drawLabels(rows, createPrng(rows).below);
      await checkRowValues({ rows, labels }, hosts, (table) => findPositions(table, rows));
    }
  });

  test(`sharded groups and times are split as on one host, or refused alike (${name})`, async () => {
    for (const [rows, hosts] of sizes) {
      const { below } = createPrng(rows, name.length);
      const labels = drawLabels(rows, below);
      const groups = Int32Array.from(upTo(rows), (row) => below(1 + below(rows >> 1)) || -1 - row);
      const times = Float32Array.from(
        upTo(rows),
        () => [NaN, 0, -0][below(20)] ?? below(rows >> 2),
      );
      for (const dependence of [{ groups }, { times }, { groups, times }])
        for (const split of splitters)
          await checkRowValues({ rows, labels, ...dependence }, hosts, split);
    }
  });
}

test('sharded predictions give the threshold of one host, with ties and weights', async () => {
  for (const seed of upTo(30)) {
    const { below, uniform } = createPrng(seed);
    const [rows, hosts, levels] = [1 + below(80), 2 + below(4), 2 + below(30)];
    const shares = upTo(rows).map(() => (0.5 + below(levels)) / levels);
    const truth = Int32Array.from(shares, (share) => Number(uniform() < share));
    const weights = seed % 2 ? Float64Array.from(shares, () => 0.1 + uniform()) : undefined;
    const select = ({ first, last }: Record<'first' | 'last', number>) => ({
      classes: ['no', 'yes'],
      best: truth.slice(first, last),
      truth: truth.slice(first, last),
      weights: weights?.slice(first, last),
      probabilities: Float32Array.from(
        shares.slice(first, last).flatMap((share) => [1 - share, share]),
      ),
    });
    const spec = { label: 'yes', costs: { missed: 1 + below(4), falseAlarm: 1 + below(4) } };
    const expected = runToCompletion(chooseThreshold(select({ first: 0, last: rows }), spec));
    const ranges = drawRanges(rows, hosts, seed);
    const found = await Promise.all(
      fakeWorlds(hosts).map((world) =>
        reduceOverHosts(world, (reducer) =>
          chooseThreshold(select(ranges[world.rank]!), spec, reducer),
        ),
      ),
    );
    assert.equal(
      found,
      upTo(hosts).map(() => expected),
      `seed ${seed}`,
    );
  }
});

test.run();
