// The slices of a pass visit every row once, also while they grow in a warm-up.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { findRowRange, selectSlice } from '../../../src/engine/program/row-slices.ts';

const listRanges = (rows, parts, pass, hasReplicatedTables) =>
  upTo(3).flatMap((partition) =>
    upTo(parts).map((part) => {
      const push = { partition, clock: pass * parts + part };
      return findRowRange(rows, 3, selectSlice(push, parts, hasReplicatedTables));
    }),
  );

test('row slices: a warm-up covers the rows without gaps or overlaps', () => {
  for (const rows of [0, 1, 7, 1000, 2 ** 31 + 5]) {
    for (const parts of [1, 2, 13, 400]) {
      const ranges = listRanges(rows, parts, 0, true);
      ranges.forEach(({ first, last }, i) =>
        assert.ok(first <= last && first === (ranges[i - 1]?.last ?? 0)),
      );
      assert.is(ranges.at(-1).last, rows);
    }
  }
});

test('row slices: only the first pass over replicated tables warms up', () => {
  const listSizes = (...how) =>
    listRanges(2400, 4, ...how)
      .slice(0, 4)
      .map(({ first, last }) => last - first);
  assert.equal(listSizes(0, true), [100, 183, 237, 280]);
  assert.equal(listSizes(1, true), [200, 200, 200, 200]);
  assert.equal(listSizes(0, false), [200, 200, 200, 200]);
});

test.run();
