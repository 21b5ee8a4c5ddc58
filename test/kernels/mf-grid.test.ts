// assembly/models/mf-grid.ts: ratings into blocks of runs, and the sums over them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, close, floats, integers, onEveryBuild, permutation } from '../helpers/lab.ts';
import { createTestPrng, same, type Lab } from '../helpers/lab.ts';
import { buildBlocks, randomRatings, runOrder } from '../helpers/ratings.ts';
import { gamma, sum, U32, U64 } from '../oracle/rounding.ts';
import { shuffled } from '../oracle/shuffle.ts';

const total = (values: Iterable<number>) => sum(values);

onEveryBuild('mf_count accumulates counts per user and item, Σ r and Σ r²', (lab) => {
  for (const count of [0, 1, 2, 7, 67, 500]) {
    lab.reset();
    const prng = createTestPrng(count);
    const [users, items] = [integers(count, 11, prng), integers(count, 13, prng)];
    const values = floats(count, prng);
    const [n, m] = [new Int32Array(11).fill(2), new Int32Array(13).fill(3)];
    const [nAt, mAt, sums] = [lab.output(n), lab.output(m), lab.output(Float64Array.of(5, 6))];
    const [u, i, v] = [lab.input(users), lab.input(items), lab.input(values)];
    lab.kernels.mf_count(count, u, i, v, nAt, mAt, sums);
    users.forEach((user) => n[user]!++);
    items.forEach((item) => m[item]!++);
    same(lab.i32(nAt, 11), n, 'users');
    same(lab.i32(mAt, 13), m, 'items');
    const squares = total(Array.from(values, (value) => value * value));
    const sizes = [total(values.map(Math.abs)), squares];
    const bound = sizes.map((size, k) => gamma(count + 2, U64) * (size + 5 + k));
    allClose(lab.f64(sums, 2), [5 + total(values), 6 + squares], bound, `count=${count}`);
    lab.check(`count=${count}`);
  }
});

onEveryBuild('mf_order builds a seeded permutation, its inverse and balanced partitions', (lab) => {
  const sizes = [1, 2, 3, 17, 400].flatMap((n) => [1, 4, 16].map((G) => [n, G] as const));
  for (const [n, G] of sizes) {
    lab.reset();
    // Skewed: id 0 has as many as all others together could have.
    const counts = integers(n, 20, createTestPrng(n)).map((count, id) => (id === 0 ? 40 : count));
    const { values } = runOrder(lab, counts, G, 12345);
    lab.check(`n=${n} G=${G}`);
    const { order, rank, sorted, starts } = values;
    assert.equal([...order], shuffled(n, 12345).order, `n=${n}: the order of its seed`);
    same(
      rank,
      Int32Array.from(rank, (_, id) => order.indexOf(id)),
      'rank is its inverse',
    );
    same(
      sorted,
      order.map((id) => counts[id]!),
      'counts in its order',
    );
    assert.is(starts[0], 0);
    assert.is(starts[G], n);
    const all = total(counts);
    const largest = Math.max(...counts);
    for (let g = 0; g < G; g++) {
      const [from, to] = [starts[g]!, starts[g + 1]!];
      assert.ok(from <= to, 'starts ascend');
      const weight = total(Array.from(order.subarray(from, to), (id) => counts[id]!));
      // A part begins at the first rank at or after its share: off by less than one count.
      const label = `n=${n} G=${G} part ${g}: ${weight} of ${all}`;
      assert.ok(Math.abs(weight - all / G) <= largest, label);
    }
  }
});

onEveryBuild('mf_order returns G partitions even without ratings', (lab) => {
  const { values } = runOrder(lab, new Int32Array(9), 3, 1);
  assert.is(values.starts[0], 0);
  assert.is(values.starts[3], 9);
  lab.check('no ratings');
});

for (const G of [1, 2, 3, 8]) {
  onEveryBuild(
    `mf grid: every rating lands in its block once, in input order (G = ${G})`,
    (lab) => {
      for (const sizes of [[0], [1], [40, 0, 7, 300], [500, 500]]) {
        const ratings = randomRatings(37, 23, sizes);
        const [mean, scale] = [3, 0.5];
        const { blocks, users, items, counts, sums } = buildBlocks(lab, ratings, G, [mean, scale]);
        const input = ratings.chunks.flat();
        // The ratings of run (user, b) in the input, in input order.
        const wanted = new Map<string, [number, number][]>();
        for (const { user, item, value } of input) {
          const [u, i] = [users.rank[user]!, items.rank[item]!];
          const b = items.part[i]!;
          const run = `${users.part[u]} ${b} ${u}`;
          const entry: [number, number] = [
            i - items.starts[b]!,
            Math.fround((value - mean) * scale),
          ];
          wanted.set(run, [...(wanted.get(run) ?? []), entry]);
        }
        let seen = 0;
        blocks.forEach((row, a) =>
          row.forEach((runs, b) => {
            const order = runs.map((run) => run.user);
            assert.equal(
              order,
              [...new Set(order)].sort((x, y) => x - y),
              'users ascend, one run each',
            );
            for (const run of runs) {
              const got = run.items.map((item, j) => [item, run.values[j]!]);
              assert.equal(
                got,
                wanted.get(`${a} ${b} ${run.user}`),
                `block ${a} ${b}, ${run.user}`,
              );
              seen += got.length;
            }
          }),
        );
        assert.is(seen, input.length, 'no rating is lost or made up');
        assert.is(total(counts.n), input.length);
        assert.is(total(counts.m), input.length);
        assert.is(sums[0], total(input.map((r) => r.value)), 'small integers: exact');
      }
    },
  );
}

onEveryBuild(
  'mf_partition stably sorts chunks by user partition and records the offsets',
  (lab) => {
    const ratings = randomRatings(37, 23, [64, 0, 1, 200]);
    const { partitioned, users, items } = buildBlocks(lab, ratings, 4, [0, 1]);
    partitioned.forEach((chunk, c) => {
      const input = ratings.chunks[c]!;
      const rows = input.map((r) => [users.rank[r.user]!, items.rank[r.item]!, r.value]);
      const part = (row: number[]) => users.part[row[0]!]!;
      const want = [0, 1, 2, 3].map((g) => rows.filter((row) => part(row) === g));
      const got = Array.from(chunk.user, (u, j) => [u, chunk.item[j]!, chunk.value[j]!]);
      assert.equal(got, want.flat());
      const ends = want.map((_, g) => want.slice(0, g + 1).flat().length);
      assert.equal([...chunk.ends], ends);
    });
  },
);

onEveryBuild('mf_partition: only ratings of a range of users are kept', (lab) => {
  lab.reset();
  const ids = (values: readonly number[]) => lab.output(Int32Array.from(values));
  const [user, item] = [ids([0, 1, 2, 3, 1, 2, 0]), ids([0, 1, 2, 0, 2, 1, 1])];
  const value = lab.output(Float32Array.of(1, 2, 3, 4, 5, 6, 7));
  const ends = lab.output(16);
  const ranks = [ids([3, 2, 1, 0]), ids([10, 11, 12]), ids([0, 1, 2, 3])] as const;
  lab.kernels.mf_partition(7, 4, 1, 3, user, item, value, ...ranks, ends, lab.output(100));
  assert.equal([...lab.i32(ends, 4)], [0, 2, 4, 4]);
  assert.equal([...lab.i32(user, 4)], [1, 1, 2, 2]);
  assert.equal([...lab.i32(item, 4)], [12, 11, 11, 12]);
  assert.equal([...lab.f32(value, 4)], [3, 6, 2, 5]);
});

/** A block of 5 users and 6 items, ix and values in run order. */
function smallBlock(lab: Lab, lengths: readonly number[]) {
  const prng = createTestPrng(lengths.length + 1);
  const runs = lengths.flatMap((length, user) => (length === 0 ? [] : [user, length]));
  const count = lengths.reduce((all, length) => all + length, 0);
  const ix = Uint16Array.from(integers(count, 6, prng));
  const values = floats(count, prng);
  const users = lengths.flatMap((length, user) => Array<number>(length).fill(user));
  const at = {
    runs: lab.input(Int32Array.from(runs)),
    ix: lab.input(ix),
    values: lab.input(values),
  };
  return { ...at, runCount: runs.length / 2, items: ix, reals: values, users };
}

onEveryBuild('mf_item_sums and mf_user_sums accumulate a block in f64', (lab) => {
  for (const lengths of [[], [1], [3, 0, 9, 1, 4]]) {
    lab.reset();
    const block = smallBlock(lab, lengths);
    const rows = floats(6 * 8, createTestPrng(3));
    const before = Float64Array.from({ length: 6 }, (_, i) => i);
    const [itemSums, userSums] = [lab.output(before), lab.output(before)];
    const { runCount, runs, ix, values } = block;
    lab.kernels.mf_item_sums(runCount, runs, ix, values, itemSums, 0);
    const items = lab.input(rows);
    lab.kernels.mf_user_sums(runCount, 32, runs, ix, values, items, userSums, 0);
    const wantItems = [...before];
    const wantUsers = [...before];
    block.reals.forEach((value, j) => {
      wantItems[block.items[j]!]! += value;
      wantUsers[block.users[j]!]! += value - rows[8 * block.items[j]! + 1]!;
    });
    // A difference of two f32 of size at most 2 is rounded once, to f32; the rest is f64.
    const bound = block.reals.length * (2 * U32 + gamma(20, U64) * 10);
    allClose(lab.f64(itemSums, 6), wantItems, gamma(20, U64) * 20, 'items');
    allClose(lab.f64(userSums, 6), wantUsers, bound, 'users');
    lab.check(lengths.join());
  }
});

const startOptions = { lanes: 12, seed: 99, spread: Math.fround(0.1) };

function startRows(lab: Lab, order: Int32Array, bias: boolean) {
  lab.reset();
  const { lanes, seed, spread } = startOptions;
  const n = order.length;
  const perId = integers(n, 50, createTestPrng(4));
  const counts = order.map((id) => perId[id]!);
  const sums = Float64Array.from({ length: n }, (_, i) => i / 7 - 3);
  // Two lanes of padding after the 12: they are 0.
  const rows = lab.output(n * 64);
  const [ids, sumsAt] = [lab.input(Int32Array.of(...order, ...counts)), lab.input(sums)];
  lab.kernels.mf_start_rows(n, 64, lanes, seed, spread, bias ? 1 : -1, ids, sumsAt, rows);
  lab.check('start rows');
  return { values: lab.f32(rows, n * 16), counts, sums };
}

onEveryBuild(
  'mf_start_rows draws factors from N(0, spread²) and shrinks biases toward 0',
  (lab) => {
    const { lanes, spread } = startOptions;
    const order = permutation(300, createTestPrng(5));
    const plain = startRows(lab, order, false);
    const factors = [...plain.values].filter((_, at) => at % 16 < lanes);
    same(
      plain.values.filter((_, at) => at % 16 >= lanes),
      new Float32Array(order.length * (16 - lanes)),
      'padding is 0',
    );
    const n = factors.length;
    const mean = total(factors) / n;
    const variance = total(factors.map((x) => (x - mean) ** 2)) / n;
    // The sum of four uniforms has kurtosis 2.7, so its variance is known to √(1.7 / n); 4 σ.
    close(mean, 0, (4 * spread) / Math.sqrt(n), 'mean');
    close(variance / spread ** 2, 1, 4 * Math.sqrt(1.7 / n), 'variance');
    const products = factors.map((x, at) => (at === 0 ? 0 : x * factors[at - 1]!));
    close(total(products) / n / spread ** 2, 0, 4 / Math.sqrt(n), 'neighbours are unrelated');
    assert.ok(Math.max(...factors) <= spread * 2 * Math.sqrt(3), 'no outliers');
    const biased = startRows(lab, order, true);
    for (let row = 0; row < order.length; row++) {
      assert.is(biased.values[16 * row + 1], 1, 'the constant lane');
      const count = biased.counts[row]!;
      const want = biased.sums[row]! / (count + 5);
      close(biased.values[16 * row]!, want, 1.001 * U32 * Math.abs(want), 'the bias');
      same(
        biased.values.subarray(16 * row + 2, 16 * row + 16),
        plain.values.subarray(16 * row + 2, 16 * row + 16),
        'the factors',
      );
    }
  },
);

onEveryBuild('mf_start_rows: initial values depend on the ID, not its position', (lab) => {
  const orders = [6, 7].map((seed) => permutation(300, createTestPrng(seed)));
  const byId = orders.map((order) => {
    const { values } = startRows(lab, order, false);
    const readRow = (rank: number) => [...values.subarray(16 * rank, 16 * rank + 16)];
    return new Map(Array.from(order, (id, rank) => [id, readRow(rank)]));
  });
  for (const [id, row] of byId[0]!) assert.equal(byId[1]!.get(id), row, `${id}`);
});

onEveryBuild('mf_rates: user and item learning rates and decays match their formulas', (lab) => {
  const [lambda, c, meanCount, slices] = [0.02, 5, 12.5, 32];
  for (const items of [0, 1]) {
    for (const n of [0, 1, 9]) {
      lab.reset();
      const counts = integers(n, 40, createTestPrng(n));
      const [base, decay, prior] = [0, 1, 2].map(() => lab.output(n * 4)) as [
        number,
        number,
        number,
      ];
      const countsAt = lab.input(counts);
      lab.kernels.mf_rates(n, items, lambda, c, meanCount, slices, countsAt, base, decay, prior);
      const want = Array.from(counts, (found) => {
        const count = Math.max(1, found);
        const step = items ? Math.min(1, Math.sqrt(meanCount / count)) : 1;
        const share = items ? slices : count;
        return [step, (step * lambda * count) / share, (step * c) / share];
      });
      [base, decay, prior].forEach((at, k) => {
        const wanted = want.map((row) => row[k]!);
        const bound = wanted.map((value) => 1.001 * U32 * value);
        allClose(lab.f32(at, n), wanted, bound, `n=${n} items=${items} output ${k}`);
      });
      lab.check(`n=${n}`);
    }
  }
});

onEveryBuild('mf_penalty computes Σ count · ‖factors‖², excluding skipped lanes', (lab) => {
  for (const lanes of [4, 8, 36]) {
    for (const skip of [0, 2]) {
      lab.reset();
      const n = 9;
      const rows = floats(n * lanes, createTestPrng(lanes));
      const counts = integers(n, 40, createTestPrng(2));
      const [countsAt, rowsAt] = [lab.input(counts), lab.input(rows)];
      for (const some of [n, 5, 0]) {
        const squares = Array.from(counts.subarray(0, some), (count, i) => {
          const row = [...rows.subarray(i * lanes + skip, (i + 1) * lanes)];
          return count * total(row.map((x) => x * x));
        });
        const wanted = total(squares);
        const found = lab.kernels.mf_penalty(some, lanes * 4, skip, countsAt, rowsAt);
        close(found, wanted, gamma(lanes + n + 2, U64) * wanted, `${some} rows`);
      }
      lab.check(`lanes=${lanes}`);
    }
  }
});

onEveryBuild('mf_lay exports the local rows, scaled and in ID order', (lab) => {
  const [n, lanes, unit] = [11, 12, 1.7];
  const starts = Int32Array.of(0, 4, 4, 9, n);
  for (const here of [[0, 1, 2, 3], [0, 3], []]) {
    lab.reset();
    const rows = floats(n * lanes, createTestPrng(3));
    const ranks = permutation(n, createTestPrng(8));
    const rowsAt = lab.input(rows);
    const places = [...starts.subarray(0, 4)].map((first, part) => {
      return here.includes(part) ? rowsAt + first * lanes * 4 : 0;
    });
    const [ranksAt, startsAt] = [lab.input(ranks), lab.input(starts)];
    const partsAt = lab.input(Int32Array.from(places));
    for (const [first, last, from, count] of [
      [0, n, 2, 7],
      [3, 8, 1, 1],
      [5, 5, 0, 4],
    ] as const) {
      const [list, out] = [lab.output(4 * n), lab.output(4 * n * count)];
      const found = lab.kernels.mf_lay(
        first,
        last,
        4,
        lanes * 4,
        from,
        count,
        unit,
        ranksAt,
        startsAt,
        partsAt,
        list,
        out,
      );
      const findPart = (rank: number) => (rank < 4 ? 0 : rank < 9 ? 2 : 3);
      const ids = Array.from({ length: last - first }, (_, i) => first + i).filter((id) =>
        here.includes(findPart(ranks[id]!)),
      );
      assert.equal([...lab.i32(list, found)], ids);
      const wanted = ids.flatMap((id) =>
        Array.from({ length: count }, (_, k) =>
          Math.fround(unit * rows[ranks[id]! * lanes + from + k]!),
        ),
      );
      assert.equal([...lab.f32(out, found * count)], wanted);
    }
    lab.check(here.join());
  }
});

test.run();
