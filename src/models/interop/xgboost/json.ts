// Types for the part of XGBoost's JSON format that trees need (see "Introduction to Model IO" in its documentation).
// XGBoost sends x < condition to the left, while this library sends x ≤ value. So value is the largest f32 below the
// condition.

export type JsonTree = {
  readonly left_children: readonly number[];
  readonly right_children: readonly number[];
  readonly parents: readonly number[];
  readonly split_indices: readonly number[];
  readonly split_conditions: readonly number[];
  /** 1 for splits by category. */
  readonly split_type: readonly number[];
  readonly default_left: readonly (number | boolean)[];
  readonly loss_changes: readonly number[];
  readonly sum_hessian: readonly number[];
  readonly base_weights: readonly number[];
  /** Categories that go right, concatenated over all splits. */
  readonly categories: readonly number[];
  readonly categories_nodes: readonly number[];
  readonly categories_segments: readonly number[];
  readonly categories_sizes: readonly number[];
  readonly id: number;
  readonly tree_param: Readonly<Record<string, string>>;
};

/** Categories of a column: the concatenated UTF-8 bytes of their names, or integers. */
export type JsonCategories = {
  readonly offsets?: readonly number[];
  readonly values: readonly number[];
};

export type JsonTrees = {
  readonly gbtree_model_param: Readonly<Record<string, string>>;
  /** The output to which each tree adds. */
  readonly tree_info: readonly number[];
  readonly trees: readonly JsonTree[];
  /** Index of each round's first tree, then the total. Absent in version 1, where all rounds have the same size. */
  readonly iteration_indptr?: readonly number[];
  /** Categories of each column; only files from version 3.1 on have them. */
  readonly cats?: {
    readonly enc: readonly JsonCategories[];
    /** Where each column's part of `sorted_idx` begins, then the total. */
    readonly feature_segments?: readonly number[];
    /** For each column, the indices of its categories in the order of their bytes. */
    readonly sorted_idx?: readonly number[];
  };
  /** Scale factor of each tree, from DART's dropout. The list may end early; the remaining factors are 1. */
  readonly weight_drop?: readonly number[];
};

/** A booster of any version. Before 3.3, models of DART have their trees under `gbtree`, with the factors beside them. */
type JsonBooster = { readonly name: string; readonly weight_drop?: readonly number[] } & (
  | { readonly model: JsonTrees }
  | { readonly gbtree: { readonly name: string; readonly model: JsonTrees } }
);

/** The trees of a booster of any version, with their factors. */
export function getBoosterTrees(booster: JsonBooster): JsonTrees {
  const { model } = 'gbtree' in booster ? booster.gbtree : booster;
  const { weight_drop: weights = model.weight_drop } = booster;
  return weights === undefined ? model : { ...model, weight_drop: weights };
}

/** XGBoost numbers its classes. An export has their names in this attribute, as a JSON list. */
export const classesAttribute = 'perpetuum_classes';

export type JsonModel = {
  readonly learner: {
    /** `best_iteration`: the best round of a model with early stopping. */
    readonly attributes: Readonly<Record<string, string>>;
    readonly feature_names: readonly string[];
    readonly feature_types: readonly string[];
    readonly gradient_booster: JsonBooster;
    readonly learner_model_param: Readonly<Record<string, string>>;
    readonly objective: { readonly name: string } & Readonly<Record<string, unknown>>;
  };
  readonly version: readonly number[];
};
