// What the model of a decision tree has beyond those of other classifiers and regressors.
import { measureTree } from '../../../models/explain/rules.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { findFitted } from './fitted.ts';

/** The size of a fitted decision tree. */
export interface TreeMembers {
  /** The largest number of splits between the root and a leaf. */
  getDepth(): number;
  /** The number of leaves. */
  getNLeaves(): number;
}

function measure(model: object) {
  const { facts, tensors } = findFitted(model)!;
  return measureTree(facts as never, createTensorLookup(tensors));
}

export const treeMembers: TreeMembers = {
  getDepth() {
    return measure(this).depth;
  },
  getNLeaves() {
    return measure(this).leaves;
  },
};
