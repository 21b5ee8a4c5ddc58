// What a warm start needs to know of boosted trees: see core/warm-start/axes.ts.
import type { Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { TrainedModel } from '../../core/model.ts';
import { findTensor, type Axes } from '../../core/warm-start/axes.ts';
import { toOutputShifts } from '../../core/warm-start/class-rates.ts';
import { asFloats } from '../one-row.ts';
import { remapTrees } from '../remap.ts';
import type { TreesMetadata } from '../stored.ts';

/** Boosting has no intercepts, so the leaves of the last round take the shifts. */
function shiftScores(arena: Arena, model: TrainedModel, shifts: readonly number[]): TrainedModel {
  const { trees, outputs } = model.facts as TreesMetadata;
  const tensor = findTensor(model, 'nodes')!;
  const nodes = arena.i32.slice(tensor.at / 4, tensor.at / 4 + 4 * tensor.shape[0]!);
  const values = asFloats(nodes);
  const lastRound = findTensor(model, 'starts')!.at / 4 + 2 * (trees - outputs);
  toOutputShifts(shifts, outputs).forEach((shift, k) => {
    const [first = 0, , last = 0] = arena.i32.subarray(lastRound + 2 * k);
    for (let node = first; node < last; node++)
      if (nodes[4 * node]! < 0) values[4 * node + 1]! += shift;
  });
  const shifted = { ...tensor, at: allocateIntegers(arena, nodes) };
  return { ...model, tensors: model.tensors.map((own) => (own === tensor ? shifted : own)) };
}

export const declareBoostingAxes = ({ facts }: TrainedModel): Axes => ({
  remap: remapTrees,
  fixedClasses: true,
  sharedParameters: 'added trees',
  // The optimum of a custom objective need not have the rates of the classes.
  shiftScores: facts['customObjective'] ? undefined : shiftScores,
});
