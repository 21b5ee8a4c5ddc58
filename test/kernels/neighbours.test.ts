// assembly/models/neighbours.ts: the nearest of all points against a sort of all distances, and their votes.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { close, onEveryBuild, onEveryTile, type Lab } from '../helpers/lab.ts';
import { candidateBytes } from '../../src/engine/memory/bindings/models/near-candidates.ts';
import { nearWorkBytes } from '../../src/engine/memory/bindings/models/neighbours.ts';
import {
  basisWorkBytes,
  SHORT_VALUES,
  shortBasisBytes,
} from '../../src/engine/memory/bindings/models/near-short.ts';
import { sparseSearchWorkBytes } from '../../src/engine/memory/bindings/models/near-sparse.ts';
import { treeWorkBytes } from '../../src/engine/memory/bindings/models/near-tree.ts';

type Search = Readonly<
  Record<'count' | 'd' | 'n' | 'k' | 'rows' | 'points' | 'own' | 'lists', number>
>;

/** The basis of the points, and the short vectors of the rows and of the points. */
function shorten(lab: Lab, { count, d, n, rows, points }: Omit<Search, 'k' | 'own' | 'lists'>) {
  const [basis, work] = [lab.output(shortBasisBytes(d)), lab.output(basisWorkBytes(d))];
  lab.kernels.near_basis(n >> 1, d, points, 8 * d, basis, work);
  const write = (length: number, from: number) => {
    const out = lab.output(4 * length * SHORT_VALUES);
    lab.kernels.near_shorten(length, d, from, 4 * d, basis, out, work);
    return out;
  };
  return [basis, write(count, rows), write(n, points)] as const;
}

/** Searches by products, by short vectors and by the tree, which must agree; in two parts, as the program does. */
function search(lab: Lab, { count, d, n, k, rows, points, own, lists }: Search): void {
  const unordered = lab.output(Int32Array.from(lab.i32(lists, 2 * count * k)));
  const shortened = lab.output(Int32Array.from(lab.i32(lists, 2 * count * k)));
  const others = lab.output(Int32Array.from(lab.i32(lists, 2 * count * k)));
  const [candidates, work] = [
    lab.output(count * candidateBytes(k)),
    lab.output(nearWorkBytes(count, Math.max(d, SHORT_VALUES))),
  ];
  const long = [0, 0, 0] as const;
  for (const [first, last] of [[0, n >> 1] as const, [n >> 1, n] as const]) {
    const tree = lab.output(treeWorkBytes(count, d, last - first));
    lab.kernels.near_search(
      count,
      d,
      rows,
      first,
      last,
      n,
      points,
      own,
      k,
      lists,
      candidates,
      work,
      0,
      0,
      ...long,
    );
    lab.kernels.near_search_tree(count, d, 0, rows, first, last, points, own, k, others, tree);
  }
  assert.equal([...lab.i32(others, 2 * count * k)], [...lab.i32(lists, 2 * count * k)]);
  const short = n >= 2 * SHORT_VALUES ? shorten(lab, { count, d, n, rows, points }) : long;
  const all = [count, d, rows, 0, n, n, points, own, k] as const;
  lab.kernels.near_search(...all, shortened, candidates, work, 0, 0, ...short);
  assert.equal([...lab.i32(shortened, 2 * count * k)], [...lab.i32(lists, 2 * count * k)]);
  // If only the nearest point is ranked, the same points vote.
  const scratch = [unordered, candidates, work] as const;
  lab.kernels.near_search(...all, ...scratch, 1, k - 1, ...(count % 2 === 0 ? long : short));
  const summarize = (list: number) => [
    ...lab.i32(list, 2),
    ...lab
      .i32(list, 2 * k - 2)
      .filter((_, cell) => cell % 2 === 1)
      .sort(),
  ];
  for (let at = 0; at < 8 * count * k; at += 8 * k)
    assert.equal(summarize(unordered + at), summarize(lists + at));
}

onEveryBuild('neighbours: finds the k nearest points and breaks ties by index', (lab) => {
  const prng = createPrng(3);
  for (const [n, d, k, zeros] of [
    [1, 1, 1, 0] as const,
    [15, 3, 4, 0] as const,
    [16, 2, 20, 0] as const,
    [67, 5, 7, 0] as const,
    // Trees of several levels, and more ties than the candidates have room for.
    [3000, 1, 5, 0] as const,
    [2000, 3, 40, 0] as const,
    [2, 12, 3, 0] as const,
    [203, 13, 5, 0] as const,
    [67, 32, 7, 0] as const,
    [301, 45, 3, 0] as const,
    // Products of the few numbers that are not 0; in the second case some points have many.
    [301, 45, 3, 19] as const,
    [301, 75, 5, 8] as const,
  ]) {
    lab.reset();
    const count = 9;
    // Whole numbers: distances are exact, and some are equal.
    const draw = (rows: number) =>
      Array.from({ length: rows * d }, (_, i) =>
        zeros > 0 && (i < 128 * d || i > 256 * d) && prng.below(zeros + 1) > 0 ? 0 : prng.below(6),
      );
    const [rows, points] = [draw(count), draw(n)];
    const own = Array.from({ length: count }, (_, i) => (i % 2 === 0 ? -1 : prng.below(n)));
    const empty = new Int32Array(2 * count * k).fill(-1);
    new Float32Array(empty.buffer).forEach((_, i, all) => i % 2 === 0 && (all[i] = Infinity));
    const lists = lab.output(empty);
    const places = {
      rows: lab.input(Float32Array.from(rows)),
      points: lab.input(Float32Array.from(points)),
      own: lab.input(Int32Array.from(own)),
    };
    search(lab, { count, d, n, k, lists, ...places });
    lab.check(`${n} points`);
    const targets = Array.from({ length: n }, () => prng.below(3));
    const votes = lab.output(count * 16);
    const most = Math.min(k, 3);
    const at = lab.input(Int32Array.from(targets));
    lab.kernels.near_votes(count, k, most, lists, at, 0, 3, votes);
    for (let i = 0; i < count; i++) {
      const near = Array.from({ length: n }, (_, point) => {
        const gaps = Array.from({ length: d }, (_, j) => rows[i * d + j]! - points[point * d + j]!);
        return { point, distance: gaps.reduce((sum, gap) => sum + gap ** 2, 0) };
      })
        .filter(({ point }) => point !== own[i])
        .sort((a, b) => a.distance - b.distance || a.point - b.point)
        .slice(0, k);
      const found = lab.i32(lists + i * k * 8, 2 * k).filter((_, cell) => cell % 2 === 1);
      const wanted = near.map(({ point }) => point);
      assert.equal([...found], [...wanted, ...new Array<number>(k - wanted.length).fill(-1)]);
      const voters = wanted.slice(0, most);
      const shares = [0, 1, 2].map((c) => voters.filter((point) => targets[point] === c).length);
      assert.equal([...lab.f32(votes + i * 16, 4)], [...shares, voters.length]);
    }
  }
});

onEveryTile(
  'neighbours: short vectors lose no neighbour, and rule out most points of few factors',
  (lab) => {
    const prng = createPrng(7);
    const [count, n, d, k] = [5, 256, 261, 6];
    const draw = (length: number) => Array.from({ length }, () => prng.uniform() - 0.5);
    const factors = Array.from({ length: 5 }, () => draw(d));
    // With little noise, the copies of a vector differ by less than the rounding of their short vectors.
    for (const [noise, offset, most] of [
      [0.1, 1000, 20],
      [1e-5, 0, 20],
      [100, 0, n],
    ] as const) {
      lab.reset();
      const mixes = Array.from({ length: 25 }, () => draw(5));
      const create = (length: number) =>
        Float32Array.from({ length: length * d }, (_, i) =>
          factors.reduce(
            (sum, factor, f) => sum + factor[i % d]! * mixes[Math.floor(i / d) % 25]![f]!,
            offset + noise * prng.uniform(),
          ),
        );
      const sizes = { count, d, n, rows: lab.input(create(count)), points: lab.input(create(n)) };
      const empty = Int32Array.from({ length: 2 * count * k }, (_, i) => (i % 2 ? -1 : 0x7f800000));
      search(lab, { ...sizes, k, own: 0, lists: lab.output(empty) });
      const [basis, shortRow, shortPoints] = shorten(lab, sizes);
      const vectors = [sizes.rows, shortRow, sizes.points, 4 * d, shortPoints, basis] as const;
      const doubtful = lab.kernels.near_count_doubtful(
        n,
        d,
        k,
        n,
        ...vectors,
        lab.output(4 * n + 8 * k),
      );
      lab.check(`noise ${noise}`);
      assert.ok(doubtful >= most / 3 && doubtful <= most, `noise ${noise}: ${doubtful}`);
    }
  },
);

onEveryTile('neighbours: quantized search is exact for any feature offset and scale', (lab) => {
  const prng = createPrng(5);
  const [count, n, d, k] = [70, 600, 20, 4];
  const cases: Readonly<Record<string, (vector: number, j: number) => number>> = {
    // Bytes round all of these the same way, and a large value leaves them few levels.
    biased: (vector, j) => (j === vector % 2 ? 127 : prng.below(3) + 0.49),
    uniform: () => prng.uniform(),
    offset: () => 1e6 + prng.below(9),
    // The distances within a group are far below the error of the products.
    groups: (vector, j) => 5000 * ((vector * (j + 1)) % 3) + prng.below(4),
    outliers: (vector) => (vector % 50 === 0 ? 2 ** 70 : 1) * (1 + prng.below(5)),
    tiny: () => 2 ** -50 * (1 + prng.below(9)),
    zeros: () => Number(prng.below(30) === 0),
  };
  for (const [turn, [name, draw]] of [
    ...Object.entries(cases),
    ...Object.entries(cases),
  ].entries()) {
    lab.reset();
    lab.useByteProducts(turn % 2 === 0);
    // The last case has more rows than a block of the sparse search.
    const columns = name === 'zeros' ? 2 * d : d;
    const create = (length: number) =>
      Float32Array.from({ length: length * columns }, (_, i) =>
        draw(Math.floor(i / columns), i % columns),
      );
    const [rows, points] = [create(count), create(n)];
    const empty = new Int32Array(2 * count * k).fill(-1);
    new Float32Array(empty.buffer).forEach((_, i, all) => i % 2 === 0 && (all[i] = Infinity));
    const lists = lab.output(empty);
    search(lab, {
      count,
      d: columns,
      n,
      k,
      lists,
      own: 0,
      rows: lab.input(rows),
      points: lab.input(points),
    });
    lab.check(name);
    for (let i = 0; i < count; i++) {
      const measure = (point: number) => {
        let sum = 0;
        for (let j = 0; j < columns; j++) {
          const gap = Math.fround(rows[i * columns + j]! - points[point * columns + j]!);
          sum = Math.fround(sum + Math.fround(gap * gap));
        }
        return { point, distance: sum };
      };
      const all = Array.from({ length: n }, (_, point) => measure(point));
      const wanted = all
        .filter(({ distance }) => distance < Infinity)
        .sort((a, b) => a.distance - b.distance);
      const found = lab
        .i32(lists + i * k * 8, 2 * k)
        .filter((point, cell) => cell % 2 === 1 && point >= 0);
      assert.equal(
        [...found],
        wanted.slice(0, k).map(({ point }) => point),
        `${name}, row ${i}`,
      );
    }
  }
});

onEveryBuild('neighbours: sparse search matches dense search', (lab) => {
  const prng = createPrng(4);
  // The index has dense and sparse columns. One point has no entries.
  for (const [count, n, d, k] of [
    [5, 60, 40, 7],
    [21, 90, 33, 4],
  ] as const) {
    lab.reset();
    const draw = (rows: number) =>
      Float32Array.from({ length: rows * d }, () => (prng.below(6) > 0 ? 0 : prng.uniform() - 0.5));
    const [rows, points] = [draw(count), draw(n)];
    points.fill(0, 3 * d, 4 * d);
    const ones = lab.input(new Float32Array(d).fill(1));
    const placeEntries = (all: Float32Array) => {
      const at = lab.input(all);
      const length = all.length / d;
      const directory = Int32Array.from({ length: 4 * length }, (_, i) =>
        i % 4 === 0 ? at + i * d : 0,
      );
      const entries = all.filter((x) => x !== 0).length;
      const places = [
        lab.output(Int32Array.from({ length: length + 1 }, () => 0)),
        lab.output(entries * 4),
        lab.output(entries * 4),
      ] as const;
      const work = lab.output(8 * (d + 16));
      // f32, and in two calls.
      const [first, rest] = [length >> 1, length - (length >> 1)];
      const own = lab.input(directory);
      lab.kernels.near_entries(1, first, own, d, 1, ones, 0, ...places, work);
      const [starts, ...lists] = places;
      const behind = [own + first * 16, d, 1, ones, 0, starts + first * 4] as const;
      lab.kernels.near_entries(1, rest, ...behind, ...lists, work);
      assert.is(lab.i32(starts, length + 1)[length], entries);
      return { at, places, entries, directory: own };
    };
    const [asked, known] = [placeEntries(rows), placeEntries(points)];
    const own = lab.input(Int32Array.from({ length: count }, (_, i) => (i % 2 === 0 ? -1 : i)));
    const empty = new Int32Array(2 * count * k).fill(-1);
    new Float32Array(empty.buffer).forEach((_, i, all) => i % 2 === 0 && (all[i] = Infinity));
    const [lists, wanted] = [lab.output(empty), lab.output(empty)];
    for (const [first, last] of [[0, 11] as const, [11, n] as const]) {
      const scratch = [
        lab.output(candidateBytes(k)),
        lab.output(sparseSearchWorkBytes(d, last - first, known.entries)),
      ] as const;
      const source = [1, count, asked.directory, d, 1, ones, 0] as const;
      lab.kernels.near_search_sparse(
        ...source,
        first,
        last,
        ...known.places,
        own,
        k,
        lists,
        ...scratch,
      );
    }
    search(lab, { count, d, n, k, own, lists: wanted, rows: asked.at, points: known.at });
    lab.check(`${n} points`);
    assert.equal([...lab.i32(lists, 2 * count * k)], [...lab.i32(wanted, 2 * count * k)]);
  }
});

onEveryBuild(
  'neighbours: votes are weighted by distance, relative to the next nearest point',
  (lab) => {
    // {squared distance, point} of two rows: the second has no next point, so that its votes are equal.
    const list = [1, 0, 4, 1, 16, 2, 0, 1, 9, 0, Infinity, -1];
    const cells = new Int32Array(list);
    new Float32Array(cells.buffer).forEach((_, i, all) => i % 2 === 0 && (all[i] = list[i]!));
    const lists = lab.input(cells);
    const scores = lab.output(2 * 4 * 4);
    const classes = lab.input(Int32Array.of(2, 0, 1));
    lab.kernels.near_shares(2, 3, 2, lists, classes, 0, 3, 0.3, scores);
    lab.check('classes');
    // Distances 1 and 2 of 4: weights 3/4 and 1/2, which are 1.2 and 0.8 of two votes.
    const shares = [0.8, 0, 1.2, 1, 0, 1].map((share) => Math.log((share + 0.1) / 2.3));
    const found = lab.f32(scores, 8);
    [0, 1, 2, 4, 5, 6].forEach((cell, i) => close(found[cell]!, shares[i]!, 1e-6, `share ${i}`));
    const numbers = lab.input(Float32Array.of(10, 20, 0));
    lab.kernels.near_shares(2, 3, 2, lists, numbers, 0, 0, 0, scores);
    lab.check('numbers');
    [14, 1, 15, 1].forEach((wanted, i) => {
      close(lab.f32(scores, 4)[i]!, wanted, 1e-6, `cell ${i}`);
    });
    // With 2 votes of point 0 its weight is 3/2 beside 1/2.
    const weights = lab.input(Float32Array.of(2, 1, 1));
    lab.kernels.near_shares(2, 3, 2, lists, numbers, weights, 0, 0, scores);
    close(lab.f32(scores, 1)[0]!, 12.5, 1e-6, 'weighed mean');
    lab.kernels.near_shares(2, 3, 2, lists, classes, weights, 3, 0, scores);
    close(lab.f32(scores, 1)[0]!, Math.log(0.25), 1e-6, 'weighed share');
    lab.kernels.near_votes(2, 3, 2, lists, numbers, weights, 0, scores);
    [40, 3, 40, 3].forEach((wanted, i) => {
      close(lab.f32(scores, 4)[i]!, wanted, 1e-6, `votes ${i}`);
    });
  },
);

onEveryBuild('neighbours: near_scale centers and scales rows', (lab) => {
  const rows = lab.output(Float32Array.of(5, 2, 7, -2));
  const [centres, scales] = [Float32Array.of(3, -2), Float32Array.of(0.5, 4)].map((x) =>
    lab.input(x),
  );
  lab.kernels.near_scale(2, 2, centres!, scales!, rows);
  lab.check('scale');
  [1, 16, 2, 0].forEach((wanted, i) => close(lab.f32(rows, 4)[i]!, wanted, 0, `cell ${i}`));
});

test.run();
