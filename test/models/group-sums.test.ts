// Sums over the rows of all hosts are bit-identical in any order and on any number of hosts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { World } from '../../src/base/world.ts';
import { concatHosts } from '../../src/models/core/parallel/host-scan.ts';
import {
  addTerms,
  chooseGrids,
  measureTerms,
  reduceGroups,
  type TermVisitor,
} from '../../src/models/core/parallel/group-sums.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

async function sumOwnedGroups(
  world: World,
  { groups, columns }: Record<'groups' | 'columns', number>,
  visit: TermVisitor,
) {
  const sizes = new Float64Array(2 * columns);
  const parts = [new Float64Array(groups * columns), new Float64Array(groups * columns)] as const;
  measureTerms(sizes, visit);
  addTerms(parts, await chooseGrids(world, sizes), visit);
  return reduceGroups(world, groups, parts);
}

const sumGroups: typeof sumOwnedGroups = async (world, ...rest) =>
  concatHosts(world, await sumOwnedGroups(world, ...rest));

/** Deals the terms to the hosts. The second column gets them at a far smaller scale. */
const sumOnHosts = (hosts: number, terms: readonly number[]) =>
  Promise.all(
    fakeWorlds(hosts).map(async (world) => [
      ...(await sumGroups(world, { groups: 2, columns: 2 }, (add) => {
        for (let i = world.rank; i < terms.length; i += hosts) {
          add(1, 0, terms[i]!);
          add(1, 1, terms[i]! * 2 ** -200);
        }
      })),
    ]),
  );

const prng = createPrng(1);
const cases = {
  'no terms': [],
  integers: [1, 2, -7, 9],
  'integers that a running sum would lose': [2 ** 53, 1, 1, 1, 1],
  'fractions that cancel': [1e6, 0.1, 0.2, -1e6, -0.3],
  'many fractions': upTo(5000).map(() => (prng.below(2000) - 500) / 7),
};

for (const [name, terms] of Object.entries(cases)) {
  test(`group sums: ${name} give the exact sum, rounded once, on 1 to 5 hosts`, async () => {
    const exact = Number(terms.reduce((sum, x) => sum + BigInt(x * 2 ** 80), 0n)) / 2 ** 80;
    for (const hosts of [1, 2, 5])
      for (const sums of await sumOnHosts(hosts, terms))
        assert.equal(sums, [0, 0, exact, exact * 2 ** -200]);
  });
}

test('group sums: terms of all magnitudes give bit-identical sums in any order', async () => {
  const terms = upTo(5000).map(() => (prng.below(200) - 100) * 3 ** -prng.below(80));
  const [expected] = await sumOnHosts(1, terms);
  for (const sums of await sumOnHosts(3, terms.toReversed())) assert.equal(sums, expected);
});

test('group sums: a host sends only the groups that it has rows of, each to one owner', async () => {
  const [groups, sent] = [16_000, upTo(8).fill(0)];
  const shards = await Promise.all(
    fakeWorlds(8, { onMessage: (from, _, bytes) => (sent[from]! += bytes) }).map((world) =>
      sumOwnedGroups(world, { groups, columns: 1 }, (add) => {
        for (let group = world.rank; group < groups; group += 8) add(group, 0, group + 0.5);
      }),
    ),
  );
  assert.equal(
    shards.flatMap((shard) => [...shard]),
    upTo(groups).map((group) => group + 0.5),
  );
  // A float32 for each group, and a bit for each group and host.
  assert.ok(sumBy(sent) <= 5 * groups, sent.join());
});

test.run();
