// assembly/wire/owners.ts: every used column has one owner among its users, and each partition knows it.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { integers, onEveryBuild, createTestPrng, same } from '../helpers/lab.ts';

/** Random columns for each partition, ascending, and what follows from them. */
function drawn(columns: number, partitions: number) {
  const all = Array.from({ length: partitions }, (_, p) => p);
  const used = all.map((p) => {
    const some = integers(Math.ceil(columns / (p + 1)), columns, createTestPrng(columns + p));
    return [...new Set(some)].sort((a, b) => a - b);
  });
  const words = Math.ceil(columns / 32);
  const marks = new Int32Array(partitions * words);
  used.forEach((own, p) => own.forEach((j) => (marks[p * words + (j >> 5)]! |= 1 << (j & 31))));
  const findOwner = (j: number) =>
    all.map((step) => ((j >> 5) + step) % partitions).find((p) => used[p]!.includes(j));
  /** The columns of partition `of` that `owner` owns. */
  const owned = (of: number, owner: number) => used[of]!.filter((j) => findOwner(j) === owner);
  return { all, used, words, marks, owned };
}

/** Claims and counts the columns of all partitions, in two calls each, as for long bitmaps. */
function claimAll(lab, { at, words, partitions }) {
  const [used, before] = [lab.output(new Int32Array(words)), lab.output(words * 4)];
  const bitmaps = Array.from({ length: partitions }, (_, p) => at + p * words * 4);
  for (const bitmap of bitmaps) lab.kernels.words_or(words, bitmap, used);
  const count = lab.kernels.occurring_count(words, used, before);
  const [table, other] = [0, 1].map(() => lab.output(new Int32Array(count)));
  const halves = [
    [0, words >> 1],
    [words >> 1, words],
  ];
  for (const half of halves)
    bitmaps.forEach((bitmap, p) =>
      lab.kernels.owners_claim(...half, partitions, p, bitmap, used, before, p % 2 ? other : table),
    );
  lab.kernels.i32_max(count, other, table);
  const taken = lab.output(new Int32Array(partitions));
  for (const half of halves)
    lab.kernels.owners_count(...half, partitions, used, before, table, taken);
  return { elements: [used, before, table], count, halves, counts: lab.i32(taken, partitions) };
}

onEveryBuild('columns are counted and grouped by their owning partition', (lab) => {
  for (const [columns, partitions] of [
    [1, 1],
    [33, 2],
    [64, 3],
    [400, 5],
  ] as const) {
    const { all, used, words, marks, owned } = drawn(columns, partitions);
    for (const own of all) {
      lab.reset();
      const what = `${columns} columns, partition ${own} of ${partitions}`;
      const at = lab.input(marks);
      const { elements, count, halves, counts } = claimAll(lab, { at, words, partitions });
      same(
        counts,
        Int32Array.from(all, (p) => owned(p, p).length),
        what,
      );

      lab.kernels.owners_sort(
        count,
        elements[2],
        lab.output(Int32Array.from(all, (p) => 32 * words * p)),
      );
      const [sorted, sortedBefore] = [0, 1].map(() => lab.output(new Int32Array(marks.length)));
      const inputs = [at + own * words * 4, ...elements, sorted];
      for (const half of halves) lab.kernels.owners_permute(...half, ...inputs);
      lab.kernels.occurring_count(marks.length, sorted, sortedBefore);
      const placed = [own, ...all.filter((p) => p !== own)].flatMap((p) => owned(own, p));
      const [ids, firstOwned] = [
        owned(own, own),
        all.slice(0, own).flatMap((p) => owned(own, p)).length,
      ];
      const [places, out] = [lab.output(placed.length * 4), lab.output(ids.length * 4)];
      for (const half of halves) {
        const to = places + used[own]!.filter((j) => j < half[0] * 32).length * 4;
        lab.kernels.owners_place(...half, firstOwned, ids.length, ...inputs, sortedBefore, to, out);
      }
      const wanted = Int32Array.from(used[own]!, (j) => placed.indexOf(j));
      same(lab.i32(places, placed.length), wanted, `${what}: places`);
      same(lab.i32(out, ids.length), Int32Array.from(ids), `${what}: ids`);

      const indices = lab.output(Int32Array.from(used[own]!).reverse());
      const [bitmap, before] = [lab.output(new Int32Array(words)), lab.output(words * 4)];
      assert.is(lab.kernels.owners_mark(placed.length, columns, indices, bitmap), -1);
      same(
        lab.i32(bitmap, words),
        marks.subarray(own * words, (own + 1) * words),
        `${what}: marks`,
      );
      assert.is(lab.kernels.owners_mark(placed.length, used[own]!.at(-1) ?? 0, indices, bitmap), 0);
      lab.kernels.occurring_count(words, bitmap, before);
      lab.kernels.owners_renumber(placed.length, indices, bitmap, before, places);
      same(lab.i32(indices, placed.length), wanted.reverse(), `${what}: renumbered`);

      const mask = new Int32Array(words);
      for (const j of ids) mask[j >> 5]! |= 1 << (j & 31);
      lab.kernels.owners_mask(0, words, words, partitions, own, at, bitmap);
      same(lab.i32(bitmap, words), mask, `${what}: mask`);
      lab.check(what);
    }
  }
});

onEveryBuild('columns used by all partitions are assigned to owners evenly', (lab) => {
  const at = lab.input(new Int32Array(4 * 8).fill(-1));
  assert.equal([...claimAll(lab, { at, words: 8, partitions: 4 }).counts], [64, 64, 64, 64]);
});

onEveryBuild(
  'directory_gather copies column indices of scattered rows to one contiguous array',
  (lab) => {
    const rows = [[3, 1, 4, 1, 5], [], [9], [2, 6, 5, 3, 5, 8, 9, 7]];
    const entries = rows.map((row, i) => [lab.input(Int32Array.from(row)), 7, row.length, i]);
    const directory = lab.output(Int32Array.from(entries.flat()));
    assert.is(lab.kernels.directory_entries(rows.length, directory), 14);
    const out = lab.output(14 * 4);
    lab.kernels.directory_gather(rows.length, directory, out);
    same(lab.i32(out, 14), Int32Array.from(rows.flat()), 'columns');
    const moved = [0, 5, 5, 6].flatMap((start, i) => [out + start * 4, 7, rows[i]!.length, i]);
    same(lab.i32(directory, 16), Int32Array.from(moved), 'directory');
    lab.check('gathered');
  },
);

test.run();
