// The parts of a tree ensemble, for classifiers and regressors alike: the trees of a forest, and the stages of boosting.
import { upTo } from '../../../base/lists.ts';
import {
  createQuantileStager,
  createRowStager,
  iterateQuantileStages,
  iterateStages,
} from '../../../models/anywhere/stages.ts';
import { decisionTree, extractTree } from '../../../models/trees/forest/model.ts';
import type { AnyData } from '../inputs/rows.ts';
import { withoutNulls } from '../options/handle-invalid.ts';
import type { PredictOptions } from '../options/predict-options.ts';
import { throwMissingMember } from './attributes.ts';
import { addMembers } from './fitted-model.ts';
import type { Fitted } from './fitted.ts';
import { trivialSummary } from './plain-models.ts';
import { dropDateLabel, type Predictor } from './predictor.ts';
import { treeMembers, type TreeMembers } from './tree-members.ts';
import { isInFamily } from '../../../models/traits/families.ts';

const treesByForest = new WeakMap<Fitted, readonly object[]>();

const isTreeOption = ([name]: readonly [string, unknown]) =>
  decisionTree.options.some((option) => option.name === name);

/** Each tree of a forest as a model of its own, which `open` makes once. @throws ERR_CONFIG for another model */
export function listForestTrees<Model extends object>(
  forest: Fitted,
  open: (tree: Fitted) => Model,
): readonly (Model & TreeMembers)[] {
  if (!isInFamily(forest, 'forest'))
    throwMissingMember(forest, 'estimators', 'it is for forests; exportText prints any tree');
  const openTree = (index: number) =>
    open({
      ...(extractTree(forest as never, index) as Pick<Fitted, 'facts' | 'tensors'>),
      model: decisionTree.name,
      code: decisionTree,
      options: Object.fromEntries(Object.entries(forest.options).filter(isTreeOption)),
      summary: trivialSummary,
      training: {},
    });
  if (!treesByForest.has(forest)) {
    const trees = upTo(forest.facts['trees'] as number).map(openTree);
    treesByForest.set(forest, Object.freeze(trees.map((tree) => addMembers(tree, treeMembers))));
  }
  return treesByForest.get(forest) as readonly (Model & TreeMembers)[];
}

/** The results of `method` after each round of boosting. @throws ERR_CONFIG for another model */
export async function predictStages<Result>(
  predictor: Predictor<unknown>,
  method: 'predict' | 'predictProba',
  { X, checks }: { readonly X: AnyData; readonly checks: PredictOptions },
): Promise<IterableIterator<Result[]>> {
  const fitted = dropDateLabel(predictor.fitted);
  if (!isInFamily(fitted, 'boosting'))
    throwMissingMember(fitted, 'staged predictions', 'they are for gradient boosting');
  const rows = await withoutNulls('staged predictions', checks, () =>
    predictor.mapRowsWithMargins(X, checks, createRowStager(fitted)),
  );
  return iterateStages(fitted, rows, method) as IterableIterator<Result[]>;
}

/** The levels of a model of several quantiles. @throws ERR_CONFIG for another model */
export function listQuantileLevels(fitted: Fitted): number[] {
  const quantiles = fitted.facts['quantiles'] as readonly { readonly level: number }[] | undefined;
  const remedy = 'fit gradient boosting with a list, such as quantile: [0.1, 0.5, 0.9]';
  return quantiles?.map(({ level }) => level) ?? throwMissingMember(fitted, 'quantiles', remedy);
}

/** The quantiles after each round of boosting. */
export async function predictQuantileStages(
  predictor: Predictor<unknown>,
  X: AnyData,
  checks: PredictOptions,
): Promise<IterableIterator<number[][]>> {
  const fitted = dropDateLabel(predictor.fitted);
  listQuantileLevels(fitted);
  const rows = await withoutNulls('staged predictions', checks, () =>
    predictor.mapRowsWithMargins(X, checks, createQuantileStager(fitted)),
  );
  return iterateQuantileStages(fitted, rows);
}
