// Random forest: trees that each see a part of the rows and, at every split, of the columns (Breiman 2001). Rows are
// drawn by their weights.
//
//   ŷ(x) = the mean over the trees of the leaf that x reaches: shares of classes, or a number
//
// The objective is the out-of-bag error: every row is predicted by the trees that were grown without it. For classes
// it is the share of wrong rows, for numbers the mean squared error. A warm start keeps the model's trees and adds
// others until there are --n-estimators; on other rows, its objective is the error of the added trees. With several
// targets, each tree grows for all of them (multi-target.ts), and the objective is the sum of their errors.
import { toOptionText } from '../../../base/option-text.ts';
import { classWeightOption } from '../../core/prepare/class-weights.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import { labellingForTask, requireClasses, resolveTask } from '../../core/prepare/labels.ts';
import { classMetadata, defineModel } from '../../core/define.ts';
import { withFeatureStats } from '../../core/prepare/feature-stats.ts';
import type {
  Session,
  TrainedModel,
  TrainRequest,
  ColumnFacts,
  TargetsFacts,
} from '../../core/model.ts';
import {
  orShare,
  withWords,
  choice,
  integer,
  number,
  type OptionValues,
} from '../../core/options/options.ts';
import { hasEndedEarly, run } from '../../core/train/run.ts';
import { predictTrees } from '../predict.ts';
import { checkInterval, intervalOption } from '../../core/options/regression-loss.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import {
  countWeights,
  sumGivenWeights,
  weightsInMemory,
  weightsOption,
} from '../../core/prepare/sample-weights.ts';
import { binnedBytes } from '../bins.ts';
import { remapTrees } from '../remap.ts';
import { validateStoredTrees, treeTensors, type TreesMetadata } from '../stored.ts';
import { locateWarmStartTrees, buildBinnedTable, treeWeights } from '../table.ts';
import { createTargetEncoder, type EncodedColumns } from '../target-encoding/encoder.ts';
import { forestGrow, largestForest, type GrowOptions } from './program.ts';
import { hashSampling, planBootstrap } from './draws.ts';
import { evaluateAllOutOfBag, type OutOfBag, type TargetForest } from './out-of-bag.ts';
import { losesToBaseline, tuneShape, tuningMinTrees } from './tuning.ts';
import { agreeOnBudget, sparseCopyBytes, usesSparseRows } from './memory.ts';
import { replicateBins } from '#node/models/trees/forest/replicate';
import { addIntervals } from './samples.ts';
import { writeTargets, separateTrees, inferCommonTask } from './multi-target.ts';
import { mergeTargets } from '../../core/save/targets.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { planGroupBags } from './group-bags.ts';
import type { FitResult } from '../../core/train/fit-result.ts';

const options = {
  nEstimators: integer('number of trees: more are slower, but do not overfit', {
    default: 100,
    min: 1,
    max: 10_000,
  }),
  task: choice('task type; auto: inferred from the labels', [
    'auto',
    'classification',
    'regression',
  ]),
  maxDepth: withWords(
    integer('maximum tree depth; 0: no limit', { default: 0, min: 0, max: 1000 }),
    { none: 0 },
  ),
  minSamplesLeaf: number('minimum number of rows in a leaf, or sum of their weights', {
    above: 0,
    max: 1e9,
    defaultText:
      '1; for regression 5 or 2, whichever validates better; more if the forest would lose to a constant',
  }),
  minSamplesSplit: integer('minimum number of distinct rows in a node that is split', {
    min: 2,
    max: 1e9,
  }),
  maxFeatures: withWords(
    orShare(
      integer('features tried at each split: a count, a fraction, sqrt, log2 or all', {
        min: 1,
        max: 1_000_000,
        defaultText:
          'the square root of the number of features; for regression a third or all, whichever ' +
          'validates better',
      }),
    ),
    { sqrt: 'sqrt', log2: 'log2', all: 'all', none: 'all', '1.0': 'all', '100%': 'all' },
  ),
  ...classWeightOption,
  ...intervalOption,
  ...weightsOption,
};

type ForestOptions = OptionValues<typeof options>;

/** Resolves --max-features for this number of non-constant columns. */
function countSplitFeatures(
  { maxFeatures }: ForestOptions,
  columns: number,
  isNumber: boolean,
): number {
  if (maxFeatures === undefined && isNumber) return Math.round(columns / 3);
  if (typeof maxFeatures === 'number')
    return maxFeatures < 1 ? Math.floor(maxFeatures * columns) : maxFeatures;
  return maxFeatures === 'all' ? columns : Math.floor(Math[maxFeatures ?? 'sqrt'](columns));
}

type ForestFacts = ColumnFacts &
  TreesMetadata & {
    readonly outOfBag?: OutOfBag;
    /** See `hashSampling`. Absent if the trees were grown on different rows. */
    readonly samplingHash?: number;
  };

type Request = TrainRequest<Samples, ForestOptions, ForestFacts>;

/** Metadata of the trees that predict the label of `data`. */
const targetMetadata = (data: Samples) => ({
  ...classMetadata(data),
  outputs: Math.max(data.classes.length, 1),
});

/** Returns a function that grows a forest with the given options. */
const createTrainer =
  <Facts extends Omit<TreesMetadata, 'classes' | 'outputs' | 'trees'>>(
    session: Session,
    {
      data,
      seed,
      partitions = defaultPartitionCount(session.world),
    }: Pick<TrainRequest<Samples>, 'data' | 'seed' | 'partitions'>,
    { facts, encoded }: { readonly facts: Facts; readonly encoded: EncodedColumns | undefined },
  ) =>
  async (options: GrowOptions) => {
    const treeNs = 10 * options.tries * data.rows * Math.log2(data.rows + 1);
    const stepNs = (treeNs * options.trees) / partitions;
    const result = await run(session, forestGrow, { data, seed, partitions, options, stepNs });
    const [trees = 0, nodes = 0, words = 0] = result.buffers.results;
    const tensors = treeTensors({ trees, nodes, words }, (name) => result.buffers[name].byteOffset);
    const encodings = encoded?.redirectSplits(tensors) ?? [];
    const { several } = options;
    const tensorsByTarget = several
      ? separateTrees(session.host.arena, tensors, several)
      : [tensors];
    const grown = tensorsByTarget.map((trained, t): TargetForest => {
      const target = data.targets?.[t];
      const rows = target === undefined ? data : withTarget(data, target);
      const metadata = { ...facts, ...targetMetadata(rows), trees };
      const model = {
        model: 'random-forest',
        facts: metadata,
        tensors: [...trained, ...encodings],
      };
      return { data: rows, trained: model, trainingBins: encoded?.trainingBins };
    });
    return { run: result, grown, trees, nodes, bags: result.buffers.bags.byteOffset };
  };

/** The number of trees after the training. `--n-estimators` includes those of a warm start's model, `before`. */
function countTrees(
  session: Session,
  { before, trees, passes }: Readonly<Record<'before' | 'trees' | 'passes', number>>,
): number {
  if (before < trees) return Math.min(trees, before + passes);
  const what = `the model already has ${before} trees, so none are added for these rows`;
  session.warn(msg`${what}: use --n-estimators ${2 * before} to add as many`);
  return before;
}

/** The minimum size of a leaf, in draws. With weights above 1, the option is a sum of weights as they were given. */
function chooseMinLeaf(data: Samples, minLeaf: number | undefined, isNumber: boolean): number {
  if (minLeaf === undefined) return isNumber ? 5 : 1;
  return minLeaf / Math.max(1, sumGivenWeights(data) / data.rows);
}

/** Bins this host's rows, and gathers those of all hosts. `draws`: how rows with weights or groups are drawn. */
async function buildForestTable(
  session: Session,
  { data, options: { classWeight }, seed, from }: Request,
) {
  const { arena } = session.host;
  const counts = countWeights(arena, data);
  const weights = counts && (await concatHosts(session.world, Float32Array.from(counts)));
  const bootstrap = weights && planBootstrap(arena, weights);
  const draws = { bootstrap, groupBags: await planGroupBags(session, data, { weights, seed }) };
  const { binned, columns } = await buildBinnedTable(session, data, {
    classWeight,
    width: 1,
    sparse: usesSparseRows(data),
    weigh: (local) => local.map((weight) => Number(weight > 0)),
  });
  const encoder = await createTargetEncoder(session, data, { binned, width: 1, seed, from });
  const encoded = await encoder?.encode({ held: 0, heldFrom: undefined });
  return { binned: await replicateBins(session, data, binned), columns, draws, encoded };
}

/** Checks the request and bins its rows. Returns the options for growing the trees, and a function that grows them. */
async function prepareForest(session: Session, request: Request) {
  const { data, options: userOptions, seed, from, passes = Infinity } = request;
  const { targets } = data;
  const several = targets && (await writeTargets(session, data, targets));
  const task = targets ? inferCommonTask(targets) : resolveTask(data, userOptions.task);
  for (const target of targets ?? [undefined]) {
    const targetData = target === undefined ? data : withTarget(data, target);
    if (task === 'classification') requireClasses('random-forest', targetData);
  }
  if (targets) checkSingleTarget(userOptions);
  checkInterval({ ...userOptions, task });
  const isNumber = task === 'regression';
  const { binned, columns, draws, encoded } = await buildForestTable(session, request);
  const first = locateWarmStartTrees(from);
  const before = first?.trees ?? 0;
  const samplingHash = hashSampling(session.host.arena, data, { ...binned, ...draws, seed });
  const hasSameRows = from === undefined || from.facts.samplingHash === samplingHash;
  const facts = {
    task,
    features: data.columns,
    link: 'votes',
    offset: 0,
    ...encoded?.facts,
    ...(hasSameRows && { samplingHash }),
  } as const;
  const unsized: Omit<GrowOptions, 'room'> = {
    ...binned,
    columns,
    depth: userOptions.maxDepth,
    ...draws,
    first,
    hasSameRows,
    hasSets: data.schema?.features.some(({ kind }) => kind === 'code') === true,
    ...(session.checkpointer?.hasLegacyTrees === true && { ranksByTopClass: true }),
    minLeaf: chooseMinLeaf(data, userOptions.minSamplesLeaf, isNumber),
    ...(userOptions.minSamplesSplit !== undefined && { minSplit: userOptions.minSamplesSplit }),
    several,
    trees: countTrees(session, { before, trees: userOptions.nEstimators, passes }),
    tries: Math.max(1, countSplitFeatures(userOptions, columns.length, isNumber)),
  };
  const room = await agreeOnBudget(session, data, largestForest({ data, options: unsized }));
  const trainerFor = (trialSession: Session) =>
    createTrainer(trialSession, request, { facts, encoded });
  return { options: { ...unsized, room }, trainerFor, isNumber };
}

/** The factor by which the leaves grow while a forest loses to the baseline. */
const leafGrowth = 4;

/** Grows the forest, with the defaults that its out-of-bag error decides. `outOfBag`: absent if that was not needed. */
async function growForest(session: Session, request: Request) {
  const { data, options: requested, from } = request;
  const { options: usual, trainerFor, isNumber } = await prepareForest(session, request);
  const isTuned = usual.trees > tuningMinTrees && from === undefined;
  const isOpen = {
    minLeaf: requested.minSamplesLeaf === undefined,
    tries: requested.maxFeatures === undefined,
  };
  const tuning = { isOpen, options: usual, rows: data.rows };
  const shape = isTuned && isNumber ? await tuneShape(session, trainerFor, tuning) : {};
  const options = { ...usual, ...shape };
  const canGrowLeaves =
    isTuned && isOpen.minLeaf && requested.classWeight === 'none' && data.targets === undefined;
  const mark = session.host.arena.mark();
  for (let { minLeaf } = options; ; minLeaf *= leafGrowth) {
    const forest = { ...(await trainerFor(session)({ ...options, minLeaf })), options };
    const isLast = !canGrowLeaves || 2 * leafGrowth * minLeaf > data.rows;
    if (isLast || (await hasEndedEarly(session))) return { ...forest, outOfBag: undefined };
    const outOfBag = await evaluateAllOutOfBag(session, forest.grown, forest.bags);
    if (!(await losesToBaseline(session, data, outOfBag))) return { ...forest, outOfBag };
    session.host.arena.release(mark);
  }
}

async function trainForest(
  session: Session,
  request: Request,
): Promise<FitResult<TreesMetadata | TargetsFacts>> {
  const {
    data: { targets },
    options: { interval: percent },
    seed,
    from,
  } = request;
  const { run, grown, trees, nodes, bags, options, ...known } = await growForest(session, request);
  const models: TrainedModel<TreesMetadata>[] = [];
  for (const { trained, ...rows } of grown) {
    const forest = { ...rows, nodes, bags, seed, options };
    models.push(
      percent === undefined
        ? trained
        : await addIntervals(session, trained, { ...forest, percent }),
    );
  }
  const passes = trees - (options.first?.trees ?? 0);
  const combined =
    targets && mergeTargets(models.map((trained, t) => ({ ...targets[t]!, trained })));
  if (!options.hasSameRows && passes > 0)
    session.say?.(
      `warm start: the rows or the seed differ, so out-of-bag scores cover only the ${passes} added trees`,
    );
  const measure = async () => known.outOfBag ?? evaluateAllOutOfBag(session, grown, bags);
  return {
    run,
    ...(combined ?? models[0]!),
    passes,
    async evaluate() {
      const outOfBag = (passes === 0 && from?.facts.outOfBag) || (await measure());
      return { facts: { outOfBag }, objective: outOfBag.error, metrics: outOfBag.metrics };
    },
  };
}

export const randomForest = defineModel<'samples', typeof options, ForestFacts>({
  name: 'random-forest',
  summary: 'random forest',
  traits: { stepUnit: 'tree' },
  classPrefix: 'RandomForest',
  purpose: 'column',
  everyday: ['nEstimators', 'task', 'interval', 'classWeight', 'sampleWeight'],
  ...({ input: 'samples', coded: true, multiTarget: true } as const),
  labelsBy: ({ task = 'auto' }) => labellingForTask(String(task)),
  options,
  defaultPasses: 'same as --n-estimators',
  unused({ task, minSamplesLeaf = 1, classWeight }, { rows, weights }) {
    const countsRows = weights === undefined && classWeight === 'none';
    const notClasses = task === 'regression' && msg`with --task regression`;
    return {
      ...lockStepUnusedOptions,
      tol: 'because it grows a fixed number of trees',
      classWeight: notClasses,
      minSamplesLeaf:
        countsRows &&
        minSamplesLeaf < 1 &&
        `below 1, because it is a number of rows: for that fraction, pass ${Math.ceil(minSamplesLeaf * rows)}`,
    };
  },
  refuseWarmStart: ({ interval }) =>
    interval === undefined ? undefined : msg`--interval does not support warm start`,
  mustNotSpill({ sampleWeight, interval }) {
    if (sampleWeight !== undefined) return weightsInMemory;
    return interval === undefined ? undefined : msg`--interval keeps rows`;
  },
  // The estimate includes only one thread's row lists: more threads grow trees only if memory is left.
  needs(estimate) {
    const { data, hosts = 1 } = estimate;
    const binned = binnedBytes(estimate, { width: 1, sparse: usesSparseRows(data) });
    const copy = data.spill && usesSparseRows(data) ? sparseCopyBytes(data) : 0;
    // Every host bins its own rows, and then gathers those of all hosts.
    return (hosts > 1 ? binned : 0) + hosts * (binned + copy + data.rows * 33);
  },
  state: validateStoredTrees,
  axes: () => ({ remap: remapTrees }),
  sampleWeights: treeWeights,
  train: withFeatureStats(trainForest),
  predict: predictTrees,
  async explain(...args) {
    return (await import('../explain/explain.ts')).explainTrees(...args);
  },
});

/** @throws ERR_CONFIG for options that need a single target */
function checkSingleTarget({ classWeight }: Pick<ForestOptions, 'classWeight'>): void {
  if (classWeight === 'none') return;
  const rule = msg`--class-weight ${toOptionText(classWeight)} supports only one target`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: remove it, or choose one with --label`);
}
