// A tree over very many weights: samples an index, or finds the largest weight, in logarithmic time. Each node holds
// the sum or the maximum of 16 nodes of the level below:
//
//   level 2   ┌ 31 ┐                              a draw goes down from the top,
//   level 1   ├ 12 ┬ 19 ┐                         a change goes up again: both cost
//   level 0   w0 … w15  w16 … w31                 16 · log16(count)
//
// A level is always recomputed from the one below, so rounding errors do not add up: a weight of 0 is never drawn.
import { assert } from '../../base/assert.ts';

const fanOut = 16;

export type WeightTree = {
  /** Sum of all weights, or the largest one. */
  readonly rootValue: number;
  get(index: number): number;
  set(index: number, weight: number): void;
  /** Sets all weights: weight i is `getWeight(i)`. */
  fill(getWeight: (index: number) => number): void;
  /**
   * In a tree of sums: the index where the running sum first exceeds `point`, a number in [0, rootValue). In a tree of
   * maxima: the first with the largest weight; `point` is ignored.
   */
  find(point: number): number;
};

type Combine = (values: Float64Array, first: number, last: number) => number;

const combine: Readonly<Record<'sum' | 'max', Combine>> = {
  sum(values, first, last) {
    let sum = 0;
    for (let i = first; i < last; i++) sum += values[i]!;
    return sum;
  },
  max(values, first, last) {
    let max = 0;
    for (let i = first; i < last; i++) if (values[i]! > max) max = values[i]!;
    return max;
  },
};

/** The child in [first, last) that the draw falls into; `rest` is the remaining part of the point. */
function descend(values: Float64Array, range: { first: number; last: number }, point: number) {
  let rest = point;
  let child = range.first;
  for (let i = range.first; i < range.last; i++) {
    const value = values[i]!;
    if (value === 0) continue;
    // If rounding puts the point past the last child, the last child with a nonzero weight is returned.
    child = i;
    if (rest < value) break;
    rest -= value;
  }
  return { child, rest };
}

function firstLargest(values: Float64Array, range: { first: number; last: number }): number {
  let child = range.first;
  for (let i = range.first + 1; i < range.last; i++) if (values[i]! > values[child]!) child = i;
  return child;
}

/** All weights are 0 at first. They are never negative, and their sum must be finite. */
export function createWeightTree(count: number, kind: 'sum' | 'max'): WeightTree {
  const join = combine[kind];
  const leaves = new Float64Array(count);
  const levels = [leaves];
  for (let size = count; size > 1;) {
    size = Math.ceil(size / fanOut);
    levels.push(new Float64Array(size));
  }
  const recompute = (level: number, index: number) => {
    const below = levels[level - 1]!;
    const last = Math.min(below.length, (index + 1) * fanOut);
    levels[level]![index] = join(below, index * fanOut, last);
  };
  return {
    get rootValue() {
      return levels.at(-1)?.[0] ?? 0;
    },
    get: (index) => leaves[index] ?? 0,
    set(index, weight) {
      assert(index >= 0 && index < count && weight >= 0, 'a weight of one of them');
      leaves[index] = weight;
      for (let level = 1, at = index; level < levels.length; level++) {
        at = Math.floor(at / fanOut);
        recompute(level, at);
      }
    },
    fill(getWeight) {
      for (let i = 0; i < count; i++) leaves[i] = getWeight(i);
      for (let level = 1; level < levels.length; level++) {
        for (let at = 0; at < levels[level]!.length; at++) recompute(level, at);
      }
    },
    find(point) {
      let at = 0;
      let rest = point;
      for (let level = levels.length - 2; level >= 0; level--) {
        const values = levels[level]!;
        const range = { first: at * fanOut, last: Math.min(values.length, (at + 1) * fanOut) };
        if (kind === 'max') at = firstLargest(values, range);
        else ({ child: at, rest } = descend(values, range, rest));
      }
      return at;
    },
  };
}
