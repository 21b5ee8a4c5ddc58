// assembly/models/mf-top.ts: a block of users gets the lists that each user gets alone.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { padToPanels, quantizedBytes } from '../../src/engine/memory/bindings/linalg/quantized.ts';
import {
  sortWorkBytes,
  topUsersWorkBytes,
} from '../../src/engine/memory/bindings/models/mf-top.ts';
import { onEveryTile } from '../helpers/lab.ts';

let prng = createPrng(6);
const users = 11;

/** Values of an item's row. Users get the same, and one of them is all 0. */
const cases: Readonly<Record<string, (item: number) => number>> = {
  ties: () => prng.below(3) - 1,
  'unequal norms': (item) => 2 ** -(item % 12) * (prng.uniform() - 0.5),
  'scores closer than the error of the products': () => 1 + 2e-4 * prng.uniform(),
  'negative scores': (item) => (item < 0 ? -1 : 1 + (item % 7)) * prng.uniform(),
  tiny: (item) => (item < 0 ? 1 : 1e-25) * (prng.uniform() - 0.5),
};

for (const [name, draw] of Object.entries(cases)) {
  onEveryTile(`batched top items match mf_top for each user (${name})`, (lab) => {
    prng = createPrng(6);
    for (const [n, width, most] of [
      [1, 4, 1] as const,
      [21, 8, 21] as const,
      [700, 12, 6] as const,
    ]) {
      lab.reset();
      const rowBytes = width * 4;
      const rows = lab.input(
        Float32Array.from({ length: n * width }, (_, i) => draw(Math.floor(i / width))),
      );
      const userRows = lab.input(
        Float32Array.from({ length: users * width }, (_, i) => (i < width ? 0 : draw(-1))),
      );
      const rare = Uint8Array.from({ length: n }, (_, item) => Number(item % 9 === 4));
      const known = Array.from({ length: users }, (_, u) =>
        Array.from({ length: u * u * 3 }, () => prng.below(n)),
      );
      let end = 0;
      const starts = lab.input(Int32Array.from([0, ...known.map((list) => (end += list.length))]));
      const [order, steps] = [lab.output(n * 4), lab.output(padToPanels(n) * 4)];
      const panels = lab.output(padToPanels(n) * quantizedBytes(width));
      const sorting = lab.output(sortWorkBytes(n, rowBytes));
      const sorted = lab.kernels.mf_sort_items(n, rowBytes, lab.input(rare), rows, order, sorting);
      assert.is(sorted, rare.filter((mark) => mark === 0).length);
      for (const [first, last] of [[0, sorted >> 1] as const, [sorted >> 1, sorted] as const]) {
        lab.kernels.mf_quantize_items(
          first,
          last,
          rowBytes,
          rows,
          order,
          steps,
          panels,
          lab.output(2 * rowBytes + 32),
        );
      }
      const [items, scores] = [lab.output(users * most * 4), lab.output(users * most * 4)];
      const input = [
        userRows,
        rows,
        order,
        steps,
        panels,
        starts,
        lab.output(Int32Array.from(known.flat())),
      ] as const;
      const work = lab.output(topUsersWorkBytes(users, rowBytes));
      lab.kernels.mf_top_users(users, sorted, rowBytes, most, ...input, items, scores, work);
      lab.check(name);
      known.forEach((list, u) => {
        const marks = lab.input(rare.map((mark, item) => mark | Number(list.includes(item))));
        const found = lab.output(most * 8);
        const count = lab.kernels.mf_top(
          n,
          rowBytes,
          most,
          marks,
          userRows + u * rowBytes,
          rows,
          found,
        );
        const wanted = [...lab.i32(found, count), ...new Array<number>(most - count).fill(-1)];
        assert.equal([...lab.i32(items + u * most * 4, most)], wanted, `user ${u} of ${n} items`);
        assert.equal(lab.f32(scores + u * most * 4, count), lab.f32(found + most * 4, count));
      });
    }
  });
}

test.run();
