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
      const taken = lab.output(new Int32Array(partitions));
      // In two calls, as for long bitmaps.
      const half = words >> 1;
      lab.kernels.owners_count(0, half, words, partitions, own, at, taken);
      lab.kernels.owners_count(half, words, words, partitions, own, at, taken);
      const counts = Int32Array.from(all, (p) => owned(own, p).length);
      same(lab.i32(taken, partitions), counts, what);

      const owners = [own, ...all.filter((p) => p !== own)];
      const placed = owners.flatMap((p) => owned(own, p));
      const findStart = (p: number) =>
        owners.slice(0, owners.indexOf(p)).reduce((sum, before) => sum + counts[before]!, 0);
      const next = lab.output(Int32Array.from(all, findStart));
      const ids = owned(own, own);
      const [places, out] = [lab.output(placed.length * 4), lab.output(ids.length * 4)];
      const later = places + used[own]!.filter((j) => j < half * 32).length * 4;
      lab.kernels.owners_place(0, half, words, partitions, own, at, next, places, out);
      lab.kernels.owners_place(half, words, words, partitions, own, at, next, later, out);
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
  const [marks, taken] = [lab.input(new Int32Array(4 * 8).fill(-1)), lab.output(new Int32Array(4))];
  lab.kernels.owners_count(0, 8, 8, 4, 2, marks, taken);
  assert.equal([...lab.i32(taken, 4)], [64, 64, 64, 64]);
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
