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
import { withFeatureStats } from '../../core/prepare/feature-stats.ts';
import { labellingForTask } from '../../core/prepare/labels.ts';
import type { Session, ColumnFacts } from '../../core/model.ts';
import { addSeenWeight } from '../../core/warm-start/evidence.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { evaluateTrees, predictTrees } from '../predict.ts';
import { remapTrees } from '../remap.ts';
import { validateStoredTrees, type TreesMetadata } from '../stored.ts';
import { treeWeights } from '../table.ts';
import { trainIntervalBounds } from './interval-bounds.ts';
import { resolveLossName } from './loss.ts';
import { estimateBoostingBytes } from './memory.ts';
import { options } from './options.ts';
import { prepareBoosting } from './prepare.ts';
import { chooseShape } from './shape.ts';
import { createTrainer } from './trainer.ts';
import { resolveEarlyStopping, tunesRounds } from './trials.ts';
import { tuneTrees } from './tune.ts';
import { limitAddedRounds } from './warm-start.ts';
import { estimateRoundCost } from './worker-group.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { msg } from '../../../base/message.ts';

export const boosting = defineModel<'samples', typeof options, ColumnFacts & TreesMetadata>({
  name: 'boosting',
  summary: 'gradient-boosted trees',
  traits: { stepUnit: 'round' },
  otherNames: ['xgboost', 'lightgbm', 'catboost'],
  classPrefix: 'GradientBoosting',
  rebalancing: 'exact',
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
    const isNumber = task === 'auto' && resolveLossName(userOptions) !== 'squared_error';
    return isNumber ? 'number' : labellingForTask(String(task));
  },
  groupBy: ({ task, group = 'qid' }) => (task === 'ranking' ? String(group) : undefined),
  options,
  defaultPasses: 'same as --n-estimators',
  unused: (userOptions, data) => {
    const { task, validationFraction, validation, loss, interval } = userOptions;
    const hasHoldout = validationFraction > 0 || validation !== undefined;
    const notRanking = task !== 'ranking' && msg`without --task ranking`;
    const hasClasses = task === 'auto' || task === 'classification';
    const notClasses = !hasClasses && msg`with --task ${task}`;
    return {
      ...lockStepUnusedOptions,
      tol: msg`because it stops after its rounds, or by --validation-fraction`,
      top: notRanking,
      classWeight: notClasses,
      scalePosWeight: notClasses,
      earlyStoppingRounds:
        userOptions.earlyStoppingRounds !== 0 &&
        !hasHoldout &&
        interval === undefined &&
        !tunesRounds(userOptions, data) &&
        msg`without --validation-fraction`,

      evalMetric:
        resolveEarlyStopping(userOptions) === false && !hasHoldout && 'without a validation set',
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
  choosePartitions: (data, given, hosts) =>
    preferSingleHost(
      data,
      hosts,
      estimateRoundCost(data, countCells(data), chooseShape(data, given)),
    ),
  needs: estimateBoostingBytes,
  state: validateStoredTrees,
  // The trees of the classes alternate, so their number is fixed.
  axes: () => ({ remap: remapTrees, fixedClasses: true, sharedParameters: 'added trees' }),
  sampleWeights: treeWeights,
  train: withFeatureStats(async (session, request) => {
    const { seed } = request;
    const { given, data, facts, encoder, own, trials } = await prepareBoosting(session, request);
    const trainerFor = (trialSession: Session) =>
      createTrainer(trialSession, { ...request, data }, encoder);
    const grow = trainerFor(session);
    const best = trials && (await tuneTrees(session, trainerFor, { usual: own, ...trials }));
    const chosen = best ? limitAddedRounds(session, request, best) : own;
    const { run, passes: rounds, ...fitted } = await grow(chosen, best && 'trainLoss');
    const objective = best?.objective ?? fitted.objective;
    const trained = { ...facts, ...fitted.facts, ...addSeenWeight(request) };
    const summary = { run, objective, passes: rounds };
    const { interval: percent } = given;
    if (percent === undefined) return { ...summary, facts: trained, tensors: fitted.tensors };
    const { interval, tensors } = await trainIntervalBounds(session, {
      data,
      options: own,
      percent,
      seed,
      grow,
      toModel: (end) => ({
        model: 'boosting',
        facts: { ...trained, ...end.facts, link: 'sum' },
        tensors: end.tensors,
      }),
    });
    return {
      ...summary,
      facts: { ...trained, interval },
      tensors: [...fitted.tensors, ...tensors],
    };
  }),
  predict: predictTrees,
  async explain(...args) {
    return (await import('../explain/explain.ts')).explainTrees(...args);
  },
  evaluate: (session, trained, data) => evaluateTrees(session, trained, { data }),
});
