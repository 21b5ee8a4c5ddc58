// assembly/parse/repeated.ts: several ratings of a user and an item become one.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { onEveryBuild, createTestPrng, type Lab } from '../helpers/lab.ts';

type Entry = {
  readonly user: number;
  readonly item: number;
  readonly value: number;
  readonly time: number;
};

const ways = ['sum', 'mean', 'latest'] as const;

function mergeRatings(own: readonly Entry[], way: (typeof ways)[number]): number {
  const sum = own.reduce((all, { value }) => all + value, 0);
  if (way === 'sum') return Math.fround(sum);
  if (way === 'mean') return Math.fround(sum / own.length);
  const when = ({ time }: Entry) => (Number.isNaN(time) ? -Infinity : time);
  return own.reduce((last, entry) => (when(entry) >= when(last) ? entry : last)).value;
}

/** Pairs in the order in which they come first. */
function expectedPairs(entries: readonly Entry[], way: (typeof ways)[number]) {
  const pairs = new Map<string, Entry[]>();
  for (const entry of entries) {
    const key = `${entry.user} ${entry.item}`;
    pairs.set(key, [...(pairs.get(key) ?? []), entry]);
  }
  return [...pairs.values()].map((own) => [own[0]!.user, own[0]!.item, mergeRatings(own, way)]);
}

type MergeOptions = { readonly users: number; readonly items: number; readonly how: number };

function merge(
  lab: Lab,
  blocks: readonly (readonly Entry[])[],
  { users, items, how }: MergeOptions,
) {
  const n = blocks.flat().length;
  const places = blocks.map((block) => [
    block.length,
    lab.output(Int32Array.from(block, ({ user }) => user)),
    lab.output(Int32Array.from(block, ({ item }) => item)),
    lab.output(Float32Array.from(block, ({ value }) => value)),
    lab.output(Float64Array.from(block, ({ time }) => time)),
  ]);
  const table = lab.output(Int32Array.from(places.flat()));
  const [cursors, marks, first] = [users + 1, items, n].map((size) =>
    lab.output(new Int32Array(size)),
  );
  const { kernels } = lab;
  const lines = places.map((_, i) => table + 20 * i);
  for (const line of lines) kernels.pairs_count(line, cursors!);
  kernels.pairs_starts(users, cursors!);
  // Users in two runs, the entries of each from the beginning of `first` on.
  const half = users >> 1;
  const starts = lab.i32(cursors!, users + 1);
  const runs: readonly (readonly [from: number, to: number, base: number])[] = [
    [0, half, 0],
    [half, users, starts[half]!],
  ];
  let repeated = 0;
  for (const run of runs) {
    const [sums, others] = [n * 8, n * 8].map((bytes) => lab.output(bytes));
    const own = [cursors!, first!, sums!, others!] as const;
    for (const line of lines) kernels.pairs_place(line, ...run, cursors!, first!);
    // Some users after others.
    const middle = (run[0] + run[1]) >> 1;
    repeated += kernels.pairs_mark(run[0], middle, run[2], cursors!, marks!, first!);
    repeated += kernels.pairs_mark(middle, run[1], run[2], cursors!, marks!, first!);
    kernels.pairs_turn(...run, cursors!);
    for (const line of lines) kernels.pairs_add(line, ...run, how, ...own);
    kernels.pairs_turn(...run, cursors!);
    for (const line of lines) kernels.pairs_keep(line, ...run, how, ...own, -Infinity);
  }
  const counts = places.map((_, i) => lab.i32(table + 20 * i, 1)[0] ?? 0);
  const found = places.flatMap(([, user = 0, item = 0, value = 0], i) => {
    const [u, x, r] = [
      lab.i32(user, counts[i]!),
      lab.i32(item, counts[i]!),
      lab.f32(value, counts[i]!),
    ];
    return Array.from(u, (id, k) => [id, x[k], r[k]] as const);
  });
  const facts = lab.output(new Float64Array(2));
  for (const line of lines) kernels.pairs_facts(line, facts);
  const [sum = 0] = new Float64Array(lab.i32(facts, 2).slice().buffer);
  return { repeated, found, sum };
}

onEveryBuild('duplicate ratings merge into their first occurrence, for any block size', (lab) => {
  const prng = createTestPrng(3);
  const [users, items] = [9, 7];
  const entries = Array.from({ length: 120 }, (_, k) => ({
    user: prng.below(users),
    item: prng.below(items),
    value: 1 + prng.below(9) / 2,
    time: k % 11 === 0 ? NaN : prng.below(40),
  }));
  for (const size of [1, 17, 120]) {
    const cuts = Array.from({ length: Math.ceil(120 / size) }, (_, i) => i * size);
    const blocks = cuts.map((from) => entries.slice(from, from + size));
    for (const [how, way] of ways.entries()) {
      lab.reset();
      const { repeated, found, sum } = merge(lab, blocks, { users, items, how });
      const right = expectedPairs(entries, way);
      assert.is(repeated, 120 - right.length);
      assert.equal(found, right, `${way}, blocks of ${size}`);
      assert.is(
        sum,
        right.reduce((all, [, , value]) => all + value!, 0),
      );
      lab.check(way);
    }
  }
});

test.run();
