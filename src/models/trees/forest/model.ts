// Random forests (Breiman 2001), extra trees (Geurts, Ernst and Wehenkel 2006) and decision trees (Breiman et al. 1984).
//
//   ŷ(x) = the mean over the trees of the leaf that x reaches: shares of classes, or a number
//
//                   trees   rows of a tree          columns at a split   threshold
//   random-forest   many    drawn by their weights  some                 the best bin
//   extra-trees     many    all                     some                 a random bin
//   decision-tree   one     all                     all                  the best bin, then the best value beside it
//
// With a bootstrap, the objective is the out-of-bag error: every row is predicted by the trees that were grown without
// it. Otherwise it is the training error. For classes it is the share of wrong rows, for numbers the mean squared error.
// A warm start keeps the model's trees and adds others until there are --n-estimators; on other rows, its out-of-bag error
// is that of the added trees. By default, a small batch goes to the saved leaves instead (update-leaves.ts). With several targets, each tree grows for all of them (multi-target.ts), and the objective is
// the sum of their errors.
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { defineModel } from '../../core/define.ts';
import type { Model, Session, TrainRequest } from '../../core/model.ts';
import { labellingForTask } from '../../core/prepare/labels.ts';
import { resolveThenTrain } from '../../core/settings/resolver.ts';
import type { SizeEstimate } from '../../core/train/size-estimate.ts';
import { binnedBytes } from '../bins.ts';
import { predictTrees } from '../predict.ts';
import { remapTrees } from '../remap.ts';
import { bagBytes } from '../score.ts';
import { validateStoredTrees } from '../stored.ts';
import { treeWeights } from '../table.ts';
import { countSampleBytes } from './draws.ts';
import { countExactColumns } from './exact-values.ts';
import { sparseCopyBytes, usesSparseRows } from './memory.ts';
import {
  countDraws,
  decisionTreeOptions,
  extraTreesOptions,
  hasExactThresholds,
  listUnusedForestOptions,
  randomForestOptions,
  type ForestOptions,
} from './options.ts';
import { chooseForestUpdate, updateLeaves } from './update-leaves.ts';
import { resolveForest } from './resolve.ts';
import { trainForest, type ForestFacts } from './train.ts';

export { extractTree } from './single-tree.ts';

/** Trains with the model's own options, completed by `complete`. */
const createTraining =
  <Values>(complete: (options: Values) => ForestOptions) =>
  (session: Session, request: TrainRequest<Samples, Values, ForestFacts>) =>
    resolveThenTrain(resolveForest, trainForest)(session, {
      ...request,
      options: complete(request.options),
    });

const explain: NonNullable<Model<Samples, ForestFacts>['explain']> = async (...args) =>
  (await import('../explain/explain.ts')).explainTrees(...args);

/** It includes only one thread's row lists: more threads grow trees only if memory is left. */
function estimateForestBytes(estimate: SizeEstimate, options: Partial<ForestOptions>): number {
  const { data, hosts = 1 } = estimate;
  const binned = binnedBytes(estimate, { width: 1, sparse: usesSparseRows(data) }, options);
  const all = { ...data, rows: hosts * data.rows, nonzeros: hosts * data.nonzeros };
  const sampleBytes = countSampleBytes(all, options, hosts);
  // Out-of-bag scores take about as much for a row as a thread's lists.
  if (sampleBytes !== undefined)
    return (
      binned +
      sampleBytes +
      options.nEstimators! * bagBytes(data.rows) +
      33 * (data.rows + countDraws(options, all.rows))
    );
  const exact = hasExactThresholds(options) ? 4 * data.rows * countExactColumns(all) : 0;
  const copy = data.spill && usesSparseRows(data) ? sparseCopyBytes(data) : 0;
  // Every host bins its own rows, and then gathers those of all hosts.
  return (hosts > 1 ? binned + exact : 0) + hosts * (binned + exact + copy + data.rows * 33);
}

const samplingEffect = 'each of several hosts holds only the rows that its trees draw';

const common = {
  averagesLabels: true,
  savesFeatureStats: true as const,
  ...({ purpose: 'column', input: 'samples', coded: true, multiTarget: true } as const),
  labelsBy: ({ task = 'auto' }: Readonly<Record<string, unknown>>) =>
    labellingForTask(String(task)),
  defaultMaxIter: 'same as --n-estimators',
  unused: listUnusedForestOptions,
  refuseWarmStart: ({ interval }: Partial<ForestOptions>) =>
    interval === undefined ? undefined : msg`--interval does not support warm start`,
  mustNotSpill({ interval }: Partial<ForestOptions>) {
    return interval === undefined ? undefined : msg`--interval keeps rows`;
  },
  needs: estimateForestBytes,
  state: validateStoredTrees,
  updateDefaults: chooseForestUpdate,
  axes: () => ({ remap: remapTrees, adapt: updateLeaves }),
  sampleWeights: treeWeights,
  predict: predictTrees,
  explain,
};

const withBootstrap = <Options extends Pick<ForestOptions, 'bootstrap'>>(options: Options) => ({
  ...options,
  bootstrap: options.bootstrap ?? true,
});

export const randomForest = defineModel<'samples', typeof randomForestOptions, ForestFacts>({
  ...common,
  name: 'random-forest',
  summary: 'random forest',
  traits: { family: 'forest', stepUnit: 'tree' },
  classPrefix: 'RandomForest',
  everyday: ['nEstimators', 'task', 'interval', 'classWeight', 'sampleWeight'],
  options: randomForestOptions,
  needs: (estimate, options) => estimateForestBytes(estimate, withBootstrap(options)),
  memoryAdvice: msg`with a small --max-samples, ${samplingEffect}`,
  unused: (options, data) => listUnusedForestOptions(withBootstrap(options), data),
  train: createTraining((options) => ({
    ...withBootstrap(options),
    model: 'random-forest',
    splitter: 'best',
  })),
});

export const extraTrees = defineModel<'samples', typeof extraTreesOptions, ForestFacts>({
  ...common,
  name: 'extra-trees',
  summary: 'extremely randomized trees',
  traits: { family: 'forest', stepUnit: 'tree' },
  classPrefix: 'ExtraTrees',
  everyday: ['nEstimators', 'task', 'minSamplesLeaf', 'classWeight', 'sampleWeight'],
  options: extraTreesOptions,
  memoryAdvice: msg`with --bootstrap and a small --max-samples, ${samplingEffect}`,
  train: createTraining((options) => ({
    ...options,
    model: 'extra-trees',
    splitter: 'random',
  })),
});

export const decisionTree = defineModel<'samples', typeof decisionTreeOptions, ForestFacts>({
  ...common,
  name: 'decision-tree',
  summary: 'a single decision tree, which can be printed as rules',
  traits: { family: 'tree', stepUnit: 'tree', duration: 'short' },
  classPrefix: 'DecisionTree',
  otherNames: ['cart'],
  everyday: ['maxDepth', 'maxLeafNodes', 'task', 'classWeight', 'sampleWeight'],
  options: decisionTreeOptions,
  defaultMaxIter: 1,
  needs: (estimate, options) =>
    estimateForestBytes(estimate, { ...options, model: 'decision-tree' }),
  unused: (options, data) => ({
    ...listUnusedForestOptions(options, data),
    maxIter: 'because it grows one tree',
  }),
  refuseWarmStart: () => 'a decision tree cannot be extended',
  train: createTraining((options) => ({
    ...options,
    model: 'decision-tree',
    nEstimators: 1,
    bootstrap: false,
    maxSamples: undefined,
    interval: undefined,
    maxFeatures: options.maxFeatures ?? 'all',
  })),
});
