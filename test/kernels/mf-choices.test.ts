// assembly/models/mf-choices.ts against its formulas in float64.
import { test } from 'uvu';
import { allClose, floats, onEveryBuild, createTestPrng } from '../helpers/lab.ts';

const gladly = (v: number) => 0.5 + v / (1 + 2 * Math.abs(v));

/** The weight of a rating in a lane of a user's row. */
function weigh(v: number, slope: number, lane: number): number {
  const weight = Math.min(gladly(v), Math.max(-0.05, 1 + slope * v));
  return lane === 0 ? Math.abs(weight) : weight;
}

/** User u has rated u + 1 items. */
const createLists = (users: number, items: number) =>
  Array.from({ length: users }, (_, u) =>
    Array.from({ length: u + 1 }, (__, j) => ({
      item: (u + 3 * j + (j > 3 ? 1 : 0)) % items,
      k: (u * j) % 5,
    })),
  );

onEveryBuild('mf_choice_users and mf_choice_items sum over rating lists of every length', (lab) => {
  const prng = createTestPrng(8);
  const [users, items, sampled] = [9, 12, 7];
  const own = createLists(users, items);
  const all = own.flat();
  const [scale, base] = [0.5, -1];
  const computeX = ({ k }: { readonly k: number }) => gladly(scale * k + base);
  for (const [lanes, slope] of [
    [4, 0],
    [12, 0],
    [4, 1.1],
    [12, 3],
  ] as const) {
    for (const isCoded of [false, true]) {
      lab.reset();
      const values = isCoded
        ? Uint8Array.from([...all.map(({ k }) => k), 0, 0, 0, 0])
        : Float32Array.from([...all.map(({ k }) => scale * k + base), 0, 0, 0, 0]);
      const [p, q] = [floats(users * lanes, prng), floats(items * lanes, prng)];
      const sizes = [users, sampled, lanes * 4] as const;
      const places = [
        lab.input(Int32Array.from(own.flatMap((list, u) => [u, list.length]))),
        lab.input(Uint16Array.from([...all.map(({ item }) => item), 0, 0, 0, 0])),
        lab.input(values),
      ] as const;
      const code = isCoded ? lab.input(Float32Array.of(scale, base)) : 0;
      const [ofUsers, ofItems] = [Float64Array.from(p), Float64Array.from(q)];
      own.slice(0, sampled).forEach((list, u) =>
        list.forEach((one) => {
          for (let l = 0; l < lanes; l++) {
            ofUsers[u * lanes + l]! +=
              weigh(scale * one.k + base, slope, l) * q[one.item * lanes + l]!;
            ofItems[one.item * lanes + l]! += computeX(one) * p[u * lanes + l]!;
          }
        }),
      );
      const [userRows, itemRows] = [lab.output(p), lab.output(q)];
      const before = lab.input(q);
      lab.kernels.mf_choice_users(...sizes, ...places, userRows, before, code, slope);
      allClose(lab.f32(userRows, users * lanes), [...ofUsers], 1e-5, `users, ${lanes} lanes`);
      lab.kernels.mf_choice_items(...sizes, ...places, lab.input(p), itemRows, code);
      allClose(lab.f32(itemRows, items * lanes), [...ofItems], 1e-5, `items, ${lanes} lanes`);
      lab.check(`${lanes} lanes`);
    }
  }
});

onEveryBuild('mf_choice_rows and mf_choice_scores match their float64 formulas', (lab) => {
  const prng = createTestPrng(3);
  const [users, items, lanes] = [6, 8, 8];
  const own = createLists(users, items);
  const all = own.flat();
  // Factors are shorter than 1.
  const q = floats(items * lanes, prng).map((value) => 0.3 * Math.tanh(value));
  const [middle, unit, slope] = [2.25, 1.5, 1.2];
  const wanted = own.flatMap((list) =>
    Array.from({ length: lanes }, (_, l) =>
      list.reduce((sum, { item, k }) => {
        return sum + weigh((k - middle) / unit, slope, l) * q[item * lanes + l]!;
      }, 0),
    ),
  );
  let end = 0;
  const starts = lab.input(Int32Array.from([0, ...own.map((list) => (end += list.length))]));
  const ids = lab.input(Int32Array.from(all, ({ item }) => item));
  const values = lab.input(Float32Array.from(all, ({ k }) => k));
  const line = lab.input(Int32Array.of(0, starts, starts + 4, ids, values));
  const rows = lab.output(q);
  for (const areScores of [0, 1]) {
    if (areScores) lab.kernels.mf_choice_scores(items, lanes * 4, rows);
    const out = lab.output(users * lanes * 4);
    lab.kernels.mf_choice_rows(users, lanes * 4, middle, unit, areScores, line, out, rows, slope);
    allClose(lab.f32(out, users * lanes), wanted, 1e-5, `scores: ${areScores}`);
  }
  const scores = Array.from(q, (value, at) => {
    const row = q.subarray(at - (at % lanes), at - (at % lanes) + lanes);
    return value / (1 - row.reduce((sum, one) => sum + one * one, 0));
  });
  allClose(lab.f32(rows, items * lanes), scores, 1e-5, 'scores');
  lab.check('rows');
});

onEveryBuild('mf_choice_turn multiplies rows by a matrix', (lab) => {
  const prng = createTestPrng(4);
  const [n, lanes] = [5, 12];
  const [rows, turn] = [floats(n * lanes, prng), floats(lanes * lanes, prng)];
  const at = lab.output(rows);
  lab.kernels.mf_choice_turn(n, lanes * 4, at, lab.input(turn), lab.output(lanes * 4));
  const wanted = Array.from(rows, (_, cell) => {
    const [row, t] = [Math.floor(cell / lanes), cell % lanes];
    return turn.reduce((sum, one, place) => {
      return place % lanes === t ? sum + one * rows[row * lanes + (place - t) / lanes]! : sum;
    }, 0);
  });
  allClose(lab.f32(at, n * lanes), wanted, 1e-4, 'turned');
  lab.check('turn');
});

test.run();
