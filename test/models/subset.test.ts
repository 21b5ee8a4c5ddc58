// A subset has the chosen rows, whichever threads copy them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { readColumn } from '../../src/engine/dataset/rows/columns.ts';
import { takeSubsetOnThreads } from '../../src/models/core/holdout/subset.ts';
import { readLabels } from '../../src/models/core/prepare/read-labels.ts';
import { withHost } from '../helpers/hosts.ts';
import { createTestSession, placeRatings, placeSamples } from '../helpers/models.ts';

const [prng, rows, columns] = [createPrng(5), 200, 6];
const below = (limit: number) => prng.uint32() % limit;

/** Stretches of consecutive rows, which cross the blocks, repeat and go back. */
function drawIndices(count: number) {
  let row = 0;
  return Int32Array.from(
    { length: count },
    () => (row = below(4) ? (row + 1) % rows : below(rows)),
  );
}

/** A session that counts its runs: only many rows are worth one. */
function watchRuns(host) {
  const watched = { runs: 0 };
  const counting = new Proxy(host, {
    get(target, name) {
      if (name === 'run') watched.runs += 1;
      const member = Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  return { watched, session: createTestSession(counting) };
}

for (const [count, runs] of [
  [0, 0],
  [70, 0],
  [400_000, 1],
]) {
  for (const storage of ['f32', 'u8', 'csr'] as const) {
    test(`${count} rows of ${storage}`, () =>
      withHost(3, async (host) => {
        const values = upTo(rows).map(() => upTo(columns).map(() => below(2) * below(200)));
        const targets = upTo(rows).map(() => below(3));
        const plain = { storage, values, targets, columns, classes: 3, scale: 1 };
        const [{ watched, session }, { arena }, indices] = [
          watchRuns(host),
          host,
          drawIndices(count),
        ];
        const taken = await takeSubsetOnThreads(session, placeSamples(arena, plain), indices);
        assert.equal([taken.rows, watched.runs], [count, runs]);
        const labels = readLabels(arena, taken);
        assert.ok(indices.every((row, i) => labels[i] === targets[row]));
        for (const column of upTo(columns)) {
          const found = readColumn(arena, taken, column);
          assert.ok(indices.every((row, i) => found[i] === values[row][column]));
        }
      }));
  }

  test(`${count} ratings`, () =>
    withHost(3, async (host) => {
      const triples = upTo(rows).map(() => [below(50), below(30), 1 + below(5)] as const);
      const [{ watched, session }, { arena }, indices] = [
        watchRuns(host),
        host,
        drawIndices(count),
      ];
      const taken = await takeSubsetOnThreads(session, placeRatings(arena, triples), indices);
      assert.equal([taken.count, watched.runs], [count, runs]);
      const { user, item, value } = taken.blocks[0];
      const read = (i: number) => [
        arena.i32[user / 4 + i],
        arena.i32[item / 4 + i],
        arena.f32[value / 4 + i],
      ];
      assert.ok(indices.every((row, i) => read(i).every((x, j) => x === triples[row][j])));
      const sum = indices.reduce((total, row) => total + triples[row][2], 0);
      assert.ok(Object.is(taken.mean, sum / count));
    }));
}

test.run();
