// assembly/models/kmeans-dense.ts: the products change no assignment, and updates keep the sums right.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { allClose, close, onEveryTile, same, type Lab } from '../helpers/lab.ts';
import {
  assignWorkBytes,
  cachedRowBytes,
} from '../../src/engine/memory/bindings/models/kmeans-dense.ts';
import { packedCentreBytes } from '../../src/engine/memory/bindings/models/kmeans-centres.ts';

const count = 150;

type Case = {
  readonly name: string;
  readonly d: number;
  readonly K: number;
  readonly isCached?: boolean;
  readonly isBytes?: boolean;
  /** Distance between the groups of rows; the rows of a group are about 1 apart. */
  readonly apart?: number;
};

const cases: readonly Case[] = [
  { name: 'one centre', d: 1, K: 1 },
  { name: 'one span', d: 21, K: 45, isCached: true },
  { name: 'several spans', d: 3, K: 290 },
  { name: 'direct distances', d: 13, K: 8 },
  { name: 'direct distances of bytes', d: 19, K: 5, isBytes: true },
  { name: 'bytes', d: 37, K: 19, isBytes: true },
  { name: 'small blocks', d: 260, K: 9, isCached: true },
  { name: 'distances below the error of the products', d: 10, K: 30, apart: 3000 },
];

function open(lab: Lab, { d, K, isCached, isBytes = false, apart = 4 }: Case) {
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
  const [near, lead, nearest] = [
    lab.output(count * 4),
    lab.output(count * 4),
    lab.output(count * 4),
  ];
  const [packed, work] = [lab.output(packedCentreBytes(K, d)), lab.output(assignWorkBytes(d))];
  const cache = isCached ? lab.output(new Uint8Array(count * cachedRowBytes(d))) : 0;
  type Call = { first?: number; sample?: number; decay?: number; allowsBytes?: boolean };
  const assign = (centres: readonly (readonly number[])[], call: Call = {}) => {
    const { first = -1, sample = 1, decay, allowsBytes = false } = call;
    const sums = lab.output(new Float64Array(2 + K * (d + 1)));
    const from = lab.input(Float32Array.from(centres.flat()));
    lab.useByteProducts(true);
    lab.kernels.kmeans_pack(centres.length, d, Number(allowsBytes), s, m, from, packed, work);
    const data = [isBytes ? 0 : 1, count, directory, d, scale] as const;
    const input = [...data, centres.length, packed, norms, cache, lab.input(weights)] as const;
    const output = [near, lead, nearest, sums, work] as const;
    if (decay === undefined) lab.kernels.kmeans_assign_dense(...input, 0, sample, first, ...output);
    else lab.kernels.kmeans_reassign_dense(...input, decay, ...output);
    lab.check('assign');
    return lab.f64(sums, 2 + K * (d + 1));
  };
  /** The sums of the clusters, over the rows that have a finite lead. */
  const sumClusters = () => {
    const [own, leads, sums] = [
      lab.i32(nearest, count),
      lab.f32(lead, count),
      new Float64Array(K * (d + 1)),
    ];
    rows.forEach((x, i) => {
      if (leads[i]! < Infinity)
        [...x, 1].forEach((value, j) => (sums[own[i]! * (d + 1) + j]! += weights[i]! * value));
    });
    return sums;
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
  const move = (from: typeof centres, reach: number) =>
    from.map((c) => c.map((x) => x + reach * (prng.below(3) - 1)));
  return { rows, weights, centres, near, lead, nearest, square, move, assign, check, sumClusters };
}

onEveryTile('dense kmeans: assigns rows to the nearest center, first on ties', (lab) => {
  for (const each of cases) {
    const { move, assign, check, sumClusters, ...start } = open(lab, each);
    let { centres } = start;
    // The cache follows the centres from 16 bits to bytes and back.
    for (const [pass, reach] of [0, 1, 1 / 8, 0, 4].entries()) {
      centres = move(centres, reach);
      const sums = assign(centres, { allowsBytes: pass === 1 || pass === 2 });
      check(centres, `${each.name}, pass ${pass}`);
      same(sums.subarray(1, -1), sumClusters(), `${each.name}: sums`);
    }
  }
});

onEveryTile('dense kmeans: an update moves rows only nearer, and sums what changes', (lab) => {
  for (const [turn, each] of [...cases, ...cases].slice(1).entries()) {
    const { rows, weights, nearest, square, move, assign, sumClusters, ...start } = open(lab, each);
    const call = { allowsBytes: turn >= cases.length, sample: turn % 2 === 0 ? 1 : 0.5 };
    const total = assign(start.centres, call).subarray(1, -1);
    const weight = total.reduce((sum, x, at) => sum + (at % (each.d + 1) === each.d ? x : 0), 0);
    close(weight / weights.reduce((sum, w) => sum + w), call.sample, 0.06, 'the share of the rows');
    const [before, centres] = [lab.i32(nearest, count), move(start.centres, 1)];
    const sums = assign(centres, { ...call, decay: 2 ** 127 });
    const [after, leads] = [lab.i32(nearest, count), lab.f32(start.lead, count)];
    let [change, moved, missed] = [0, 0, 0];
    rows.forEach((x, i) => {
      if (leads[i] === Infinity) return assert.is(after[i], before[i]);
      const distances = centres.map((c) => square(x, c));
      const gain = distances[before[i]!]! - distances[after[i]!]!;
      assert.ok(gain >= 0, each.name);
      [change, moved] = [
        change - weights[i]! * gain,
        moved + weights[i]! * Number(after[i] !== before[i]),
      ];
      missed += Number(distances[after[i]!]! > 1.05 * Math.min(...distances));
    });
    close(sums[0]!, change, 1e-4 * Math.abs(change), `${each.name}: inertia`);
    assert.is(sums.at(-1), moved);
    same(
      total.map((x, at) => x + sums[at + 1]!),
      sumClusters(),
      `${each.name}: sums`,
    );
    if (each.apart === undefined && !call.allowsBytes) assert.is(missed, 0, each.name);
  }
});

onEveryTile('dense kmeans: an update skips a row until its lead is used up', (lab) => {
  const { centres, lead, nearest, assign, check } = open(lab, cases[1]!);
  assign(centres);
  for (let i = 0; i < count; i++) {
    lab.write(nearest + i * 4, 7);
    lab.write(lead + i * 4, 0x40400000); // 3.0
  }
  assign(centres, { decay: 2 });
  same(lab.i32(nearest, count), new Array<number>(count).fill(7), 'rows keep a wrong centre');
  assert.ok(assign(centres, { decay: 2 }).at(-1) > count);
  assign(centres);
  check(centres, 'a full pass');
});

onEveryTile('dense kmeans: assignments update incrementally as centers are added', (lab) => {
  for (const each of cases.slice(1)) {
    const { centres, weights, near, assign, check } = open(lab, each);
    for (const [first, last] of [[0, 2] as const, [2, 3] as const, [3, each.K] as const]) {
      const [total = NaN] = assign(centres.slice(first, last), { first });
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
    const [near, lead, nearest] = [lab.output(4), lab.output(4), lab.output(4)];
    const list = lab.input(Int32Array.of(0));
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
      near,
      lead,
      nearest,
      0,
    );
    same([...lab.f32(near, 1), ...lab.f32(lead, 1)], [4 * d, 32 * d], 'the two nearest');
    lab.check(`${d} columns`);
  }
});

onEveryTile('kmeans_measure: the distances of consecutive rows from a point', (lab) => {
  for (const [rows, d] of [
    [0, 3],
    [1, 1],
    [6, 13],
    [9, 16],
  ] as const) {
    const prng = createPrng(d);
    const draw = (length: number) => Float32Array.from({ length }, () => prng.below(9) / 4);
    const [X, scales, point] = [draw(rows * d), draw(d), draw(d)];
    const [out, work] = [lab.output(8 * (rows + 3)), lab.output(8 * (d + 7))];
    lab.kernels.kmeans_measure(
      rows,
      d,
      lab.input(scales),
      lab.input(X),
      lab.input(point),
      out,
      work,
    );
    lab.check(`${rows} × ${d}`);
    const want = Array.from({ length: rows }, (_, i) =>
      point.reduce((sum, x, j) => sum + (scales[j]! * (X[i * d + j]! - x)) ** 2, 0),
    );
    allClose(lab.f64(out, rows), want, 0, `${rows} × ${d}`);
  }
});

test.run();
