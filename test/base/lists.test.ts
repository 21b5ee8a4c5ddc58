// The functions that replace spread arguments take lists that no call can.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { computeNorm, concatLists, maxBy, minBy, pushAll, upTo } from '../../src/base/lists.ts';

test('lists: a million items do not overflow the stack', () => {
  const items = upTo(1e6);
  const list = [-1];
  pushAll(list, items);
  assert.equal([list.length, list.at(-1)], [1e6 + 1, 1e6 - 1]);
  assert.equal([minBy(list), maxBy(new Float64Array(list))], [-1, 1e6 - 1]);
  assert.is(concatLists(items.map((item) => [item, 2])).at(-2), 1e6 - 1);
  assert.is(computeNorm(items.fill(2)), 2000);
});

test('lists: extremes are those of Math.min and Math.max', () => {
  assert.equal([minBy([]), maxBy([]), maxBy([-2], Number, 0)], [Infinity, -Infinity, 0]);
  assert.equal([minBy([1, NaN, 0]), maxBy(new Set([1, NaN, 2]))], [NaN, NaN]);
});

test.run();
