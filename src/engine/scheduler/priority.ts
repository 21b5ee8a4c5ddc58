// Dynamic priorities (STRADS): variables are picked with a probability that grows with their last change.
//
//   P(j) = (w_j + η) / Σ_k (w_k + η)        w_j = |Δ_j|, or Δ_j²        Xing et al. 2015; Lee 2014
//   η = floor · Σw / #{w > 0}               a share of the mean, so it shrinks with the changes
//
// η gives variables that have stopped changing a chance to be picked again. It is implemented as a choice between a
// weighted and a uniform draw, so the weights need no lower bound. An initial sweep visits all variables once, in
// order, to find priorities; a program may also set them itself (violations of optimality, say).
//
// With `rootValue`, the variables with the largest weights are taken deterministically, as a working set.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Prng } from '../../base/prng.ts';
import type { Range } from '../../base/ranges.ts';
import { createOrderPicker, type Picker } from './picker.ts';
import { createWeightTree } from './weight-tree.ts';

export type PriorityOptions = {
  readonly select: 'sample' | 'top';
  readonly squared: boolean;
  readonly floor: number;
};

/** Cap on a weight, so that the sum over all variables stays finite. */
const weightMax = 1e290;

/** Uniform in [0, 1) with 53 bits: 32 are too few to reach each of 10^8 variables evenly. */
function fineUniform(prng: Prng): number {
  return (prng.uint32() * 2 ** 21 + (prng.uint32() >>> 11)) / 2 ** 53;
}

function divergedError(variable: number, change: number): SystemError {
  const what = `variable ${variable} changed by ${change}: training diverged`;
  const remedy = msg`use a smaller --phase-size or a smaller --dependency-threshold`;
  return new SystemError('ERR_NOT_FINITE', msg`${what}; ${remedy}`);
}

type Excluded = { has(index: number): boolean; readonly size: number };

/** Draws a variable that is not excluded, with probability proportional to its weight + η. */
function draw(
  prng: Prng,
  tree: ReturnType<typeof createWeightTree>,
  eta: number,
  { size, excluded }: { readonly size: number; readonly excluded: Excluded },
): number | undefined {
  const totalWeight = tree.rootValue + eta * (size - excluded.size);
  if (!(totalWeight > 0)) return undefined;
  const point = fineUniform(prng) * totalWeight;
  if (point < tree.rootValue) return tree.find(point);
  // With η = 0, `point` can reach the total weight only through rounding.
  if (eta === 0) return tree.find(tree.rootValue);
  for (;;) {
    const index = prng.below(size);
    if (!excluded.has(index)) return index;
  }
}

export function createPriorityPicker(range: Range, options: PriorityOptions): Picker {
  const { select, squared, floor } = options;
  const size = range.last - range.first;
  const tree = createWeightTree(size, select === 'top' ? 'max' : 'sum');
  let sweep: ReturnType<typeof createOrderPicker> | undefined = createOrderPicker(range, {
    passes: 1,
  });
  let sweptVariables: ReadonlySet<number> = new Set();
  let positive = 0;

  const toWeight = (change: number, index: number) => {
    if (!Number.isFinite(change)) throw divergedError(range.first + index, change);
    const weight = Math.abs(change);
    return Math.min(weightMax, squared ? weight * weight : weight);
  };
  const set = (index: number, weight: number) => {
    positive += (weight > 0 ? 1 : 0) - (tree.get(index) > 0 ? 1 : 0);
    tree.set(index, weight);
  };

  return {
    take(prng, count, inFlight) {
      if (sweep?.exhausted === true) sweep = undefined;
      const swept = sweep?.take(prng, count, inFlight) ?? new Int32Array(0);
      sweptVariables = new Set(swept);
      /** Weights of variables that are excluded until the end of this function. */
      const excluded = new Map<number, number>();
      const eta = select === 'top' ? 0 : positive === 0 ? 1 : (floor * tree.rootValue) / positive;
      const exclude = (index: number) => {
        excluded.set(index, tree.get(index));
        if (tree.get(index) > 0) tree.set(index, 0);
      };
      for (const variable of inFlight) {
        if (range.first <= variable && variable < range.last) exclude(variable - range.first);
      }
      for (const variable of swept) exclude(variable - range.first);
      const picked: number[] = [];
      while (swept.length + picked.length < count && excluded.size < size) {
        const index = draw(prng, tree, eta, { size, excluded });
        if (index === undefined) break;
        exclude(index);
        picked.push(index);
      }
      for (const [index, weight] of excluded) if (weight > 0) tree.set(index, weight);
      // A stable sort: equal weights stay in the order in which they were drawn.
      picked.sort((a, b) => tree.get(b) - tree.get(a));
      return Int32Array.from([...swept, ...picked.map((index) => range.first + index)]);
    },
    putBack(variables) {
      // Priorities are unchanged; the variables that the sweep proposed will be proposed again.
      sweep?.putBack([...variables].filter((variable) => sweptVariables.has(variable)));
    },
    recordChanges(variables, changes) {
      variables.forEach((variable, i) => {
        const index = variable - range.first;
        set(index, toWeight(changes[i] ?? 0, index));
      });
    },
    setPriorities(values) {
      sweep = undefined;
      positive = 0;
      tree.fill((index) => {
        const weight = toWeight(values[index] ?? 0, index);
        if (weight > 0) positive += 1;
        return weight;
      });
    },
    priority: (variable) => tree.get(variable - range.first),
  };
}
