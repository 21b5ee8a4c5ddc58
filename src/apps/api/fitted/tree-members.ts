// What the model of a decision tree has beyond those of other classifiers and regressors.
import { describeTree, measureTree, type Tree } from '../../../models/explain/tree-structure.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { cachePerModel } from './attributes.ts';
import { findFitted } from './fitted.ts';

/** The structure of a fitted decision tree. */
export interface TreeMembers {
  /** The nodes, as parallel arrays. */
  readonly tree: Tree;
  /** The largest number of splits between the root and a leaf. */
  getDepth(): number;
  /** The number of leaves. */
  getNLeaves(): number;
}

const measure = cachePerModel(({ facts, tensors }) =>
  measureTree(facts as never, createTensorLookup(tensors)),
);

const readTree = cachePerModel(({ facts, tensors }) =>
  describeTree(facts as never, createTensorLookup(tensors)),
);

export const treeMembers: TreeMembers = {
  get tree() {
    return readTree(findFitted(this) as never);
  },
  getDepth() {
    return measure(findFitted(this) as never).maxDepth;
  },
  getNLeaves() {
    return measure(findFitted(this) as never).nLeaves;
  },
};
