// assembly/models/kmeans-dense.ts: the filters change no assignment, and the bounds hold, in double precision.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { allClose, close, onEveryTile, same, type Lab } from '../helpers/lab.ts';
import {
  assignWorkBytes,
  packedCentreBytes,
} from '../../src/engine/memory/bindings/models/kmeans-dense.ts';

const count = 150;

type Case = {
  readonly name: string;
  readonly d: number;
  readonly K: number;
  readonly groups: number;
  readonly isBytes?: boolean;
  /** Distance between the groups of rows; the rows of a group are about 1 apart. */
  readonly apart?: number;
};

const cases: readonly Case[] = [
  { name: 'one centre', d: 1, K: 1, groups: 1 },
  { name: 'groups of one panel', d: 21, K: 45, groups: 6 },
  { name: 'groups of several spans', d: 3, K: 290, groups: 2 },
  { name: 'direct distances', d: 13, K: 8, groups: 1 },
  { name: 'direct distances of bytes', d: 19, K: 5, groups: 1, isBytes: true },
  { name: 'bytes', d: 37, K: 19, groups: 3, isBytes: true },
  { name: 'small blocks', d: 260, K: 9, groups: 2 },
  { name: 'distances below the error of the products', d: 10, K: 30, groups: 4, apart: 3000 },
];

function open(lab: Lab, { d, K, groups, isBytes = false, apart = 4 }: Case) {
  lab.reset();
  const prng = createPrng(d + K);
  const scale = isBytes ? 0.25 : 1;
  const draw = (i: number, j: number) =>
    isBytes ? 4 * prng.below(64) : apart * ((i * (j + 2)) % 5) + prng.below(8) / 4;
  const stored = isBytes ? new Uint8Array(count * d) : new Float32Array(count * d);
  for (let i = 0; i < stored.length; i++) stored[i] = draw(Math.floor(i / d), i % d);
  const rows = Array.from({ length: count }, (_, i) =>
    Array.from(stored.subarray(i * d, (i + 1) * d), (x) => scale * x),
  );
  // Scales and means are short binary fractions, so that rounding adds no ties and breaks none.
  const scales = Float32Array.from({ length: d }, (_, j) => 2 ** ((j % 3) - 1));
  const [s, m] = [lab.input(scales), lab.input(new Float32Array(d).fill(2 * apart))];
  const at = lab.input(stored);
  const rowBytes = d * stored.BYTES_PER_ELEMENT;
  const directory = lab.input(
    Int32Array.from({ length: 4 * count }, (_, i) => at + (i >> 2) * rowBytes),
  );
  const square = (x: readonly number[], c: readonly number[]) =>
    x.reduce((sum, value, j) => sum + (scales[j]! * (value - c[j]!)) ** 2, 0);
  const mean = new Array<number>(d).fill(2 * apart);
  const norms = lab.input(Float64Array.from(rows, (x) => square(x, mean)));
  const weights = Float64Array.from(rows, () => 1 + prng.below(3));
  const [near, lower, nearest] = [
    lab.output(count * 4),
    lab.output(count * groups * 4),
    lab.output(count * 4),
  ];
  const [packed, work] = [lab.output(packedCentreBytes(K, d)), lab.output(assignWorkBytes(d))];
  const assign = (centres: readonly (readonly number[])[], first: number, hasBounds: number) => {
    const [many, sets] = [centres.length, first < 0 ? groups : 1];
    const sums = lab.output(new Float64Array(1 + K * (d + 1)));
    const from = lab.input(Float32Array.from(centres.flat()));
    lab.kernels.kmeans_pack(many, d, sets, hasBounds, s, m, from, packed, work);
    const data = [isBytes ? 0 : 1, count, directory, d, scale] as const;
    const input = [many, sets, packed, norms, lab.input(weights), first, hasBounds] as const;
    lab.kernels.kmeans_assign_dense(...data, ...input, near, lower, nearest, sums, work);
    lab.check('assign');
    return lab.f64(sums, 1 + K * (d + 1));
  };
  /** Checks the last assignment, and returns the squared distances of each row to all centres. */
  const check = (centres: readonly (readonly number[])[], label: string) => {
    const all = rows.map((x) => centres.map((c) => square(x, c)));
    const least = all.map((distances) => Math.min(...distances));
    same(
      lab.i32(nearest, count),
      all.map((distances, i) => distances.indexOf(least[i]!)),
      label,
    );
    allClose(
      lab.f32(near, count),
      least,
      least.map((x) => d * 2 ** -23 * x),
      label,
    );
    return all;
  };
  const centres = Array.from({ length: K }, () => rows[prng.below(count)]!);
  // A squared bound is off by at most four times the error of a product.
  const slack = (4 * Math.sqrt(d + 8) * Math.max(...rows.map((x) => square(x, mean)))) / 25_000;
  return { slack, prng, rows, weights, centres, near, lower, nearest, assign, check };
}

onEveryTile(
  'dense kmeans: assigns rows to the nearest center as centers move, first on ties',
  (lab) => {
    for (const each of cases) {
      const { name, d, K, groups } = each;
      const { prng, rows, weights, lower, nearest, assign, check, ...start } = open(lab, each);
      const groupSize = 8 * Math.ceil(Math.ceil(K / 8) / groups);
      let { centres } = start;
      for (const [pass, reach] of [0, 1, 1 / 8, 0, 4].entries()) {
        centres = centres.map((c) => c.map((x) => x + reach * (prng.below(3) - 1)));
        const sums = assign(centres, -1, Number(pass > 0));
        const all = check(centres, `${name}, pass ${pass}`);
        const own = lab.i32(nearest, count);
        lab.f32(lower, count * groups).forEach((bound, cell) => {
          const [i, group] = [Math.floor(cell / groups), cell % groups];
          const others = all[i]!.filter(
            (_, k) => Math.floor(k / groupSize) === group && k !== own[i],
          );
          const distance = Math.sqrt(Math.min(...others));
          assert.ok(bound <= distance, `${name}: bound ${bound}, distance ${distance}`);
          const isUseful =
            pass > 0 || others.length === 0 || bound ** 2 >= distance ** 2 - start.slack;
          assert.ok(isUseful, `${name}: bound ${bound} is far below ${distance}`);
        });
        const wanted = new Float64Array(K * (d + 1));
        rows.forEach((x, i) =>
          [...x, 1].forEach((value, j) => (wanted[own[i]! * (d + 1) + j]! += weights[i]! * value)),
        );
        same(sums.subarray(1), wanted, `${name}: sums`);
      }
    }
  },
);

onEveryTile('dense kmeans: a group is not searched while its bound holds', (lab) => {
  const { centres, lower, nearest, assign } = open(lab, cases[1]!);
  assign(centres, -1, 0);
  for (let cell = 0; cell < count * 6; cell++) lab.write(lower + cell * 4, 0x7e000000);
  for (let i = 0; i < count; i++) lab.write(nearest + i * 4, 7);
  assign(centres, -1, 1);
  same(lab.i32(nearest, count), new Array<number>(count).fill(7), 'rows keep a wrong centre');
});

onEveryTile('dense kmeans: assignments update incrementally as centers are added', (lab) => {
  for (const each of cases.slice(1)) {
    const { centres, weights, near, assign, check } = open(lab, each);
    for (const [first, last] of [[0, 2] as const, [2, 3] as const, [3, each.K] as const]) {
      const [total = NaN] = assign(centres.slice(first, last), first, 0);
      check(centres.slice(0, last), `${each.name}, ${last} centres`);
      const wanted = lab.f32(near, count).reduce((sum, x, i) => sum + weights[i]! * x, 0);
      close(total, wanted, 1e-12 * wanted, 'weighted sum');
    }
  }
});

onEveryTile('dense kmeans: ignores memory past the end of a row, at every length', (lab) => {
  for (let d = 1; d <= 17; d++) {
    lab.reset();
    const x = Array.from({ length: d }, (_, j) => j + 1);
    const directory = lab.input(
      Int32Array.of(lab.input(Float32Array.of(...x, NaN, NaN, NaN)), 0, 0, 0),
    );
    const padding = new Array<number>(-d & 7).fill(0);
    // Two centres, then the scales.
    const vectors = [x.map((value) => value + 3), x.map((value) => value - 1), x.map(() => 2)];
    const centres = lab.input(
      Float32Array.from(vectors.flatMap((vector) => [...vector, ...padding])),
    );
    const [near, lower, nearest, list] = [
      lab.output(4),
      lab.output(4),
      lab.output(Int32Array.of(0)),
      lab.input(Int32Array.of(0)),
    ];
    lab.kernels.kmeans_measure(
      1,
      1,
      directory,
      d,
      1,
      centres + 8 * (d + padding.length),
      centres,
      nearest,
      near,
      0,
    );
    same(lab.f32(near, 1), [36 * d], 'distance from the first centre');
    lab.kernels.kmeans_compare(
      1,
      list,
      list + 4,
      directory,
      d,
      1,
      2,
      centres,
      -1,
      1,
      near,
      lower,
      nearest,
      0,
    );
    same(
      [...lab.f32(near, 1), ...lab.f32(lower, 1)],
      [4 * d, Math.fround(6 * Math.sqrt(d))],
      'the two nearest',
    );
    const sums = lab.output(new Float64Array(2 * (d + 1)));
    lab.kernels.kmeans_sum_dense(1, 1, directory, d, 1, 0, nearest, sums);
    same(lab.f64(sums + 8 * (d + 1), d + 1), [...x, 1], 'sums');
    lab.check(`${d} columns`);
  }
});

test.run();
