// Dynamic priorities (STRADS): variables are picked with a probability that grows with their last change.
//
//   P(j) = (w_j + η) / Σ_k (w_k + η)        w_j = |Δ_j|, or Δ_j²        Xing et al. 2015; Lee 2014
//   η = floor · Σw / #{w > 0}               a share of the mean, so it shrinks with the changes
//
// η gives variables that have stopped changing a chance to be picked again. It is implemented as a choice between a
// weighted and a uniform draw, so the weights need no lower bound. An initial sweep visits all variables once, in
// order, to find priorities; a program may also set them itself (violations of optimality, say).
//
// A filter would distort these probabilities: variables at 0 are the last candidates, so they would lose every conflict,
// although they may have to enter the model. With a filter, no draw is therefore lost: a candidate that is left out
// waits in a queue, which precedes all new draws. And η goes through the variables in turn, so that none waits long.
//
// With `top`, the variables with the largest weights are taken deterministically, as a working set.
import { SystemError } from '../../base/errors.ts';
import type { Prng } from '../../base/prng.ts';
import type { Range } from '../../base/ranges.ts';
import { createOrderPicker, type Picker, type PickerState } from './picker.ts';
import { createWeightTree } from './weight-tree.ts';

export type PriorityOptions = {
  readonly select: 'sample' | 'top';
  readonly squared: boolean;
  readonly floor: number;
  /** True if a filter may reject candidates. */
  readonly isFiltered: boolean;
};

/** Cap on a weight, so that the sum over all variables stays finite. */
const weightMax = 1e290;

/** Uniform in [0, 1) with 53 bits: 32 are too few to reach each of 10^8 variables evenly. */
function fineUniform(prng: Prng): number {
  return (prng.uint32() * 2 ** 21 + (prng.uint32() >>> 11)) / 2 ** 53;
}

function divergedError(variable: number, change: number): SystemError {
  const what = `variable ${variable} changed by ${change}: training diverged`;
  const remedy = 'give the schedule a smaller phaseSize, or its correlations a smaller threshold';
  return new SystemError('ERR_NOT_FINITE', `${what}; ${remedy}`);
}

type Excluded = { has(index: number): boolean; readonly size: number };

/** Draws a variable that is not excluded, with probability proportional to its weight + η. */
function draw(
  prng: Prng,
  tree: ReturnType<typeof createWeightTree>,
  eta: number,
  {
    size,
    excluded,
    drawAny,
  }: { readonly size: number; readonly excluded: Excluded; drawAny(prng: Prng): number },
): number | undefined {
  const totalWeight = tree.rootValue + eta * (size - excluded.size);
  if (!(totalWeight > 0)) return undefined;
  const point = fineUniform(prng) * totalWeight;
  if (point < tree.rootValue) return tree.find(point);
  // With η = 0, `point` can reach the total weight only through rounding.
  if (eta === 0) return tree.find(tree.rootValue);
  for (;;) {
    const index = drawAny(prng);
    if (!excluded.has(index)) return index;
  }
}

/** The weights of a range's variables, which are numbered from 0 here. */
function createWeights(range: Range, { select, squared, floor, isFiltered }: PriorityOptions) {
  const size = range.last - range.first;
  const tree = createWeightTree(size, select === 'top' ? 'max' : 'sum');
  let positive = 0;
  let cursor = -1;
  const drawAny = (prng: Prng) => (isFiltered ? (cursor = (cursor + 1) % size) : prng.below(size));
  const fill = (weights: Float64Array) => {
    positive = weights.reduce((count, weight) => count + Number(weight > 0), 0);
    tree.fill((index) => weights[index]!);
  };
  return {
    get: tree.get,
    fromChange(change: number, index: number): number {
      if (!Number.isFinite(change)) throw divergedError(range.first + index, change);
      const weight = Math.abs(change);
      return Math.min(weightMax, squared ? weight * weight : weight);
    },
    set(index: number, weight: number): void {
      positive += Number(weight > 0) - Number(tree.get(index) > 0);
      tree.set(index, weight);
    },
    fill,
    save: () => ({ weights: new Float64Array(size).map((_, index) => tree.get(index)), cursor }),
    restore(state: PickerState): void {
      fill(state.weights!);
      cursor = state.cursor!;
    },
    /** Draws up to `count` distinct indices that are not `taken`, and sorts them by weight. */
    drawMany(prng: Prng, count: number, taken: readonly number[]): number[] {
      /** Weights of variables that are excluded until the end of this function. */
      const excluded = new Map<number, number>();
      const eta = select === 'top' ? 0 : positive === 0 ? 1 : (floor * tree.rootValue) / positive;
      const exclude = (index: number) => {
        excluded.set(index, tree.get(index));
        if (tree.get(index) > 0) tree.set(index, 0);
      };
      taken.forEach(exclude);
      const picked: number[] = [];
      while (picked.length < count && excluded.size < size) {
        const index = draw(prng, tree, eta, { size, excluded, drawAny });
        if (index === undefined) break;
        exclude(index);
        picked.push(index);
      }
      for (const [index, weight] of excluded) if (weight > 0) tree.set(index, weight);
      // A stable sort: equal weights stay in the order in which they were drawn.
      return picked.sort((a, b) => tree.get(b) - tree.get(a));
    },
  };
}

export function createPriorityPicker(range: Range, options: PriorityOptions): Picker {
  const { first, last } = range;
  const weights = createWeights(range, options);
  const createSweep = () => createOrderPicker(range, { passes: 1 });
  let sweep: ReturnType<typeof createSweep> | undefined = createSweep();
  let sweptVariables: ReadonlySet<number> = new Set();
  const hasQueue = options.isFiltered && options.select === 'sample';
  /** Drawn candidates that were left out, the oldest first. */
  let queue: number[] = [];

  return {
    take(prng, count, inFlight) {
      if (sweep?.exhausted === true) sweep = undefined;
      const swept = sweep?.take(prng, count, inFlight) ?? new Int32Array(0);
      sweptVariables = new Set(swept);
      const isFree = (variable: number) => !inFlight.has(variable) && !sweptVariables.has(variable);
      const due = [...swept, ...queue.splice(0, count - swept.length).filter(isFree)];
      const busy = [...inFlight].filter((variable) => first <= variable && variable < last);
      const taken = [...busy, ...due].map((variable) => variable - first);
      const drawn = weights.drawMany(prng, count - due.length, taken);
      return Int32Array.from([...due, ...drawn.map((index) => first + index)]);
    },
    putBack(variables) {
      const left = [...variables];
      sweep?.putBack(left.filter((variable) => sweptVariables.has(variable)));
      if (!hasQueue) return;
      // A shard may hear of a candidate after it has drawn it again.
      queue = [...new Set([...left.filter((variable) => !sweptVariables.has(variable)), ...queue])];
    },
    recordChanges(variables, changes) {
      variables.forEach((variable, i) => {
        const index = variable - first;
        weights.set(index, weights.fromChange(changes[i] ?? 0, index));
      });
    },
    setPriorities(values) {
      [sweep, queue] = [undefined, []];
      weights.fill(
        new Float64Array(last - first).map((_, i) => weights.fromChange(values[i] ?? 0, i)),
      );
    },
    priority: (variable) => weights.get(variable - first),
    save: () => ({
      ...weights.save(),
      sweep: sweep?.save(),
      swept: Int32Array.from(sweptVariables),
      returned: Int32Array.from(queue),
    }),
    restore(state) {
      weights.restore(state);
      queue = Array.from(state.returned!);
      sweep = state.sweep && createSweep();
      sweep?.restore(state.sweep!);
      sweptVariables = new Set(state.swept);
    },
  };
}
