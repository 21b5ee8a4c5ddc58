// Gradient boosted trees. Each round (`turn` in the code) adds a tree that corrects the trees before it. With more than
// two classes, a round adds one tree per class.
//
//   objective   `formula` below
//
// Classification uses the cross-entropy of softmax(s); with two classes, s is the log odds. Regression uses
// ½ (y − s)² or another loss: assembly/trees/gradients.ts has the formulas. The objective is computed on held-out rows
// if there are some, else on all rows. Rankings learn from pairs of rows of a group, and their objective is 1 − NDCG:
// assembly/trees/rank.ts. Trees are grown by second derivatives as in XGBoost (Chen and Guestrin 2016): λ shrinks the
// values of leaves. A warm start adds trees to a model, as many as its batch supports.
import { countCells } from '../../../engine/dataset/dataset.ts';
import { defineModel } from '../../core/define.ts';
import { preferSingleHost } from '../../core/parallel/single-host.ts';
import { labellingForTask } from '../../core/prepare/labels.ts';
import type { ColumnFacts } from '../../core/model.ts';
import { resolveThenTrain } from '../../core/settings/resolver.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { evaluateTrees, predictTrees } from '../predict.ts';
import { declareBoostingAxes } from './warm-start.ts';
import { validateStoredTrees, type TreesMetadata } from '../stored.ts';
import { treeWeights } from '../table.ts';
import { resolveLossName } from './loss.ts';
import { estimateBoostingBytes } from './memory.ts';
import { depths, options } from './options.ts';
import { limitTreeSize } from './prepare.ts';
import { chooseDepth, resolveBoosting, usesEarlyStopping } from './resolve.ts';
import { trainWithInterval } from './interval.ts';
import { estimateRoundCost } from './worker-group.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { msg } from '../../../base/message.ts';
import { isUserCode } from '../../core/options/forms.ts';
import { withQuantiles } from './each-quantile.ts';

export { countRounds, truncateTrees } from './truncate.ts';

export const boosting = defineModel<'samples', typeof options, ColumnFacts & TreesMetadata>({
  name: 'boosting',
  summary: 'gradient-boosted trees',
  traits: { family: 'boosting', stepUnit: 'round' },
  otherNames: ['xgboost', 'lightgbm', 'catboost'],
  classPrefix: 'GradientBoosting',
  rebalancing: 'portable',
  purpose: 'column',
  formula: [
    '(1/W) Σ_i w_i loss(y_i, s(x_i))',
    's(x) = s_0 + η Σ_t f_t(x), f_t: trees; w_i: sample weight, W: their sum',
  ].join('\n'),
  everyday: [
    'nEstimators',
    'learningRate',
    'maxDepth',
    'task',
    'loss',
    'quantile',
    'interval',
    'monotoneConstraints',
    'classWeight',
  ],
  ...({ input: 'samples', coded: true } as const),
  labelsBy: ({ task = 'auto', ...userOptions }) => {
    const isNumber =
      task === 'auto' &&
      !isUserCode(userOptions['loss']) &&
      resolveLossName(userOptions) !== 'squared_error';
    return isNumber ? 'number' : labellingForTask(String(task));
  },
  groupBy: ({ task, group = 'qid' }) => (task === 'ranking' ? String(group) : undefined),
  options,
  linkedSettings: [
    ['nEstimators', 'rounds', 'updateShare', 'earlyStopping', 'earlyStoppingRounds'],
    ['loss', 'hessianUnit', 'quantile', 'power', 'delta'],
    ['maxDepth', 'maxLeaves'],
  ],
  defaultMaxIter: 'same as --n-estimators',
  unused: (userOptions, data) => {
    const { task, validationFraction, validation, loss } = userOptions;
    const hasHoldout = validationFraction > 0 || validation !== undefined;
    const stops = usesEarlyStopping(userOptions, data, hasHoldout);
    const isPatient = userOptions.earlyStoppingRounds !== 0;
    const mostLeaves = 2 ** depths.usual;
    const notRanking = task !== 'ranking' && msg`without --task ranking`;
    const hasClasses = task === 'auto' || task === 'classification';
    const notClasses = !hasClasses && msg`with --task ${task}`;
    return {
      ...lockStepUnusedOptions,
      tol: msg`because it stops after its rounds, or by --validation-fraction`,
      top: notRanking,
      classWeight: notClasses,
      scalePosWeight: notClasses,
      maxLeaves:
        userOptions.maxDepth === undefined &&
        userOptions.maxLeaves > mostLeaves &&
        msg`above ${mostLeaves} without a larger --max-depth`,
      earlyStopping:
        userOptions.earlyStopping === true &&
        !stops &&
        (isPatient ? msg`without --validation-fraction` : msg`with --early-stopping-rounds 0`),
      earlyStoppingRounds: isPatient && !hasHoldout && !stops && msg`without --validation-fraction`,
      evalMetric: !stops && !hasHoldout && 'without a validation set',
      power: loss !== 'tweedie' && msg`without --loss tweedie`,
      delta: loss !== 'huber' && msg`without --loss huber`,
    };
  },
  refuseWarmStart: ({ interval }) =>
    interval === undefined ? undefined : msg`--interval does not support warm start`,
  mustNotSpill({ interval, task }) {
    if (interval !== undefined) return msg`--interval keeps rows`;
    return task === 'ranking' ? msg`--task ranking keeps rows` : undefined;
  },
  countPartitions: countRowPartitions,
  choosePartitions(data, given, hosts) {
    const { maxDepth = chooseDepth(given, data), maxLeaves } = given;
    const shape = limitTreeSize(maxDepth, maxLeaves, data.rows);
    return preferSingleHost(data, hosts, estimateRoundCost(data, countCells(data), shape));
  },
  needs: estimateBoostingBytes,
  state: validateStoredTrees,
  // The trees of the classes alternate, so their number is fixed.
  axes: declareBoostingAxes,
  sampleWeights: treeWeights,
  savesFeatureStats: true,
  train: withQuantiles(resolveThenTrain(resolveBoosting, trainWithInterval)),
  predict: predictTrees,
  async explain(...args) {
    return (await import('../explain/explain.ts')).explainTrees(...args);
  },
  evaluate: (session, trained, data) => evaluateTrees(session, trained, { data }),
});
