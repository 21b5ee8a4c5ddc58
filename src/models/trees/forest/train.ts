// Trains a forest (model.ts): bins the rows, and grows the trees. resolve.ts chooses their shape.
import { toOptionText } from '../../../base/option-text.ts';
import { collective } from '../../../base/collective.ts';
import { SystemError, throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import { requireClasses, resolveTask } from '../../core/prepare/labels.ts';
import { countClassRows } from '../../core/prepare/label-values.ts';
import { classMetadata } from '../../core/define.ts';
import type { Session, TrainRequest, ColumnFacts, TargetsFacts } from '../../core/model.ts';
import { run } from '../../core/train/run.ts';
import { countSplitFeatures } from '../feature-count.ts';
import { checkInterval, checkTargets } from '../../core/options/regression-loss.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { treeTensors, type TreesMetadata } from '../stored.ts';
import { locateWarmStartTrees, buildBinnedTable } from '../table.ts';
import { createTargetEncoder, type EncodedColumns } from '../target-encoding/encoder.ts';
import { forestGrow, largestForest, type GrowOptions } from './program.ts';
import {
  countSampleBytes,
  hashSampling,
  hashShardedSampling,
  isSubsampled,
  planBootstrap,
  type Sampling,
} from './draws.ts';
import {
  evaluateAllOutOfBag,
  evaluateAllInBag,
  type OutOfBag,
  type TargetForest,
} from './out-of-bag.ts';
import { agreeOnBudget, usesSparseRows } from './memory.ts';
import { replicateBins } from '#node/models/trees/forest/replicate';
import { gatherSamples } from '#node/models/trees/forest/gather-samples';
import { addIntervals } from './interval.ts';
import { writeTargets, separateTrees, inferCommonTask } from './multi-target.ts';
import { mergeTargets } from '../../core/save/targets.ts';
import { keepExactValues } from './exact-values.ts';
import { planLeafLimits, weighRows } from './leaf-size.ts';
import {
  countDraws,
  hasExactThresholds,
  isBootstrapped,
  type ForestOptions,
  type TreeShape,
} from './options.ts';
import { planGroupBags } from './group-bags.ts';
import type { FitResult } from '../../core/train/fit-result.ts';

export type ForestFacts = ColumnFacts &
  TreesMetadata & {
    readonly outOfBag?: OutOfBag;
    /** See `hashSampling`. Absent if the trees were grown on different rows. */
    readonly samplingHash?: number;
    /** With class weights: the sample weight of each class in all rows so far. */
    readonly classTotals?: readonly number[];
    /** Only on the model that an update starts from: its leaves have taken the batch. */
    readonly hasUpdatedLeaves?: boolean;
  };

export type ForestRequest = TrainRequest<Samples, ForestOptions, ForestFacts>;

/** The fact `classTotals`, after a training on `data`. All hosts must call this. */
export async function sumClassTotals(
  { host: { arena }, world }: Session,
  {
    data,
    from,
    classWeight,
  }: Pick<ForestRequest, 'data' | 'from'> & Pick<ForestOptions, 'classWeight'>,
): Promise<Pick<ForestFacts, 'classTotals'>> {
  if (classWeight === 'none' || data.classes.length === 0) return {};
  const totals = await countClassRows(data, { arena, world }, countWeights(arena, data));
  const earlier = from?.facts.classTotals ?? [];
  return { classTotals: totals.map((total, k) => Math.fround(total + (earlier[k] ?? 0))) };
}

/** Metadata of the trees that predict the label of `data`. */
const targetMetadata = (data: Samples) => ({
  ...classMetadata(data),
  outputs: Math.max(data.classes.length, 1),
});

/** What all forests of a training share besides their options. */
type ForestTable = {
  readonly facts: Omit<TreesMetadata, 'classes' | 'outputs' | 'trees'>;
  readonly isSharded: boolean;
  readonly encoded: EncodedColumns | undefined;
};

async function growForest(
  session: Session,
  request: ForestRequest & ForestTable,
  options: GrowOptions,
) {
  const { data, randomState, facts, encoded, isSharded } = request;
  const { partitions = defaultPartitionCount(session.world) } = request;
  const treeNs = 10 * options.maxFeatures * data.rows * Math.log2(data.rows + 1);
  const stepNs = (treeNs * options.trees) / partitions;
  const gathered = isSharded
    ? await gatherSamples(session, data, { options, randomState })
    : undefined;
  const own = { ...options, gathered };
  const result = await run(session, forestGrow, {
    data,
    randomState,
    partitions,
    options: own,
    stepNs,
    steps: partitions,
  });
  const [trees = 0, nodes = 0, words = 0] = result.buffers.results;
  const tensors = treeTensors({ trees, nodes, words }, (name) => result.buffers[name].byteOffset);
  const encodings = encoded?.redirectSplits(tensors) ?? [];
  const { several } = options;
  const tensorsByTarget = several ? separateTrees(session.host.arena, tensors, several) : [tensors];
  const grown = tensorsByTarget.map((trained, t): TargetForest => {
    const target = data.targets?.[t];
    const rows = target === undefined ? data : withTarget(data, target);
    const metadata = { ...facts, ...targetMetadata(rows), trees };
    const model = {
      model: request.options.model,
      facts: metadata,
      tensors: [...trained, ...encodings],
    };
    const { trainingBins } = encoded ?? {};
    return { data: rows, trained: model, trainingBins, hasLocalBags: isSharded };
  });
  const bags = gathered?.bags ?? result.buffers.bags.byteOffset;
  return { run: result, options, grown, trees, nodes, words, bags };
}

/** The number of trees after the training. `--n-estimators` includes those of a warm start's model. */
function countTrees(session: Session, { from, options, maxIter = Infinity }: ForestRequest) {
  const before = from?.facts.trees ?? 0;
  if (before < options.nEstimators) return Math.min(options.nEstimators, before + maxIter);
  if (from?.facts.hasUpdatedLeaves) return before;
  const what = `the model already has ${before} trees, so none are added for these rows`;
  session.warn(msg`${what}: use --n-estimators ${2 * before} to add as many`);
  return before;
}

/** A node ranks categories only if it has this many rows for each. With fewer, the ranking would fit noise. */
const minCategoryRows = 8;
/** Rounds in which a single tree improves the scores of the classes. In a forest they stay random, which varies its trees. */
const scoringRounds = 3;

/** A forest without a size limit keeps the root's ranking: further splits reach any subset, and overfit less. */
function describeRanking(data: Samples, options: ForestOptions) {
  const { model, maxDepth, maxLeafNodes, ranksOnce = false } = options;
  const isSingle = model === 'decision-tree';
  const ranksInNodes = !ranksOnce && (isSingle || maxDepth > 0 || maxLeafNodes !== undefined);
  return {
    minCategoryWeight: ranksInNodes ? weighRows(data, options, minCategoryRows) : 0,
    scoringRounds: isSingle ? scoringRounds : 0,
  };
}

function describeSplits(options: ForestOptions, rows: number, isNumber: boolean) {
  const { minSamplesSplit: minSplit } = options;
  return {
    maxDepth: options.maxDepth,
    minWeightFraction: options.minWeightFractionLeaf,
    minSplit: minSplit !== undefined && minSplit < 1 ? Math.ceil(minSplit * rows) : minSplit,
    maxLeaves: options.maxLeafNodes,
    minDecrease: options.minImpurityDecrease,
    ccpAlpha: options.ccpAlpha,
    isEntropy: options.criterion === (isNumber ? 'poisson' : 'entropy'),
    isRandom: options.splitter === 'random',
  };
}

/** Bins this host's rows. `draws`: how rows with weights or groups are drawn. */
async function buildForestTable(
  session: Session,
  { data, options, randomState, from }: ForestRequest,
) {
  const { arena } = session.host;
  const isDrawn = isBootstrapped(options);
  const counts = isDrawn ? countWeights(arena, data) : undefined;
  const weights = counts && (await concatHosts(session.world, Float32Array.from(counts)));
  const bootstrap = weights && planBootstrap(arena, weights);
  const draws = {
    bootstrap,
    draws: countDraws(options, bootstrap?.count ?? data.rows),
    groupBags: isDrawn ? await planGroupBags(session, data, { weights, randomState }) : undefined,
  };
  const { binned, columns, classWeights } = await buildBinnedTable(session, data, {
    classWeight: options.classWeight,
    width: 1,
    sparse: usesSparseRows(data),
    countsDistinct: hasExactThresholds(options),
    // Rows that are drawn by their weights must not count by them as well.
    ...(isDrawn && { weigh: (local) => local.map((weight) => Number(weight > 0)) }),
  });
  const style = options.targetBins ?? 'alone';
  const encoder = createTargetEncoder(session, data, {
    binned,
    width: 1,
    randomState,
    from,
    style,
  });
  const encoded = await encoder?.encode({ held: 0, heldFrom: undefined });
  return { local: { ...binned, ...draws }, columns, encoded, classWeights };
}

/** Gathers the rows of all hosts, unless they stay sharded, and compares them with those of a warm start's model. */
async function shareRows(
  session: Session,
  { data, options, randomState, from }: ForestRequest,
  { local, isSharded }: { readonly local: Sampling; readonly isSharded: boolean },
) {
  const rows = isSharded ? local : { ...local, ...(await replicateBins(session, data, local)) };
  // An earlier model may have either hash.
  const hashes = [
    ...(isSubsampled(data, options) && local.groupBags === undefined
      ? [await hashShardedSampling(session, data, { ...local, randomState })]
      : []),
    ...(isSharded ? [] : [hashSampling(session.host.arena, data, { ...rows, randomState })]),
  ];
  const hasSameRows = from === undefined || hashes.includes(from.facts.samplingHash ?? -1);
  return { binned: rows, samplingHash: hashes[0]!, hasSameRows };
}

/** Checks the request and bins its rows. Returns the options that all shapes share, and a function that grows a forest. */
export async function prepareForest(session: Session, request: ForestRequest) {
  const { data, options: userOptions, from } = request;
  const { targets } = data;
  const several = targets && (await writeTargets(session, data, userOptions.scaleTargets));
  const task = targets ? inferCommonTask(targets) : resolveTask(data, userOptions.task);
  for (const target of targets ?? [undefined]) {
    const targetData = target === undefined ? data : withTarget(data, target);
    if (task === 'classification') requireClasses(userOptions.model, targetData);
  }
  const isNumber = task === 'regression';
  if (targets) checkSingleTarget(userOptions, isNumber);
  checkInterval({ ...userOptions, task });
  if (isNumber && userOptions.criterion === 'poisson') await checkCounts(session, request);
  const { local, columns, encoded, classWeights } = await buildForestTable(session, request);
  const sampleBytes = local.groupBags
    ? undefined
    : countSampleBytes(data, userOptions, session.world.size);
  const isSharded = sampleBytes !== undefined;
  const { binned, samplingHash, hasSameRows } = await shareRows(session, request, {
    local,
    isSharded,
  });
  const first = locateWarmStartTrees(from);
  const facts = {
    task,
    features: data.columns,
    link: 'votes',
    offset: 0,
    ...encoded?.facts,
    ...(await sumClassTotals(session, { ...request, ...userOptions })),
    ...(hasSameRows && { samplingHash }),
  } as const;
  const unsized: Omit<GrowOptions, 'room' | 'maxFeatures' | 'minWeight'> = {
    ...binned,
    columns,
    ...describeSplits(userOptions, data.rows, isNumber),
    ranking: describeRanking(data, userOptions),
    values: hasExactThresholds(userOptions) ? await keepExactValues(session, data, local) : 0,
    first,
    hasSameRows,
    hasSets: data.schema?.features.some(({ kind }) => kind === 'code') === true,
    several,
    trees: countTrees(session, request),
  };
  const rows = isSharded ? Math.max(countLocalRows(data), local.draws) : data.rows;
  const limit = { ...largestForest({ data, options: unsized }), reservedBytes: sampleBytes ?? 0 };
  const room = await agreeOnBudget(session, { ...data, rows }, limit);
  const table = { ...request, facts, encoded, isSharded };
  const grow = (own: Session, shape: TreeShape, limits?: Partial<GrowOptions>) =>
    growForest(own, table, {
      ...unsized,
      room,
      maxFeatures: countSplitFeatures(shape.maxFeatures, columns.length),
      ...planLeafLimits(session.host.arena, data, {
        ...userOptions,
        ...shape,
        weights: binned.weights,
        classWeights,
      }),
      ...limits,
    });
  return { data, options: unsized, grow, isNumber };
}

export type ForestGrower = Awaited<ReturnType<typeof prepareForest>>;

/** `forest` and its `outOfBag` scores: present if a rule has already grown it with these settings. */
type SharedWork = {
  readonly grower: ForestGrower;
  readonly forest?: Awaited<ReturnType<typeof growForest>>;
  readonly outOfBag?: OutOfBag | undefined;
};

export async function trainForest(
  session: Session,
  request: ForestRequest & { readonly options: TreeShape },
  known: SharedWork,
): Promise<FitResult<TreesMetadata | TargetsFacts>> {
  const {
    data,
    data: { targets },
    options: { interval: percent, classWeight },
    from,
  } = request;
  const { run, grown, trees, words, bags, options } =
    known.forest ?? (await known.grower.grow(session, request.options));
  const growFold = (own: Session, limits: Partial<GrowOptions>) =>
    known.grower.grow(own, request.options, limits);
  const models =
    percent === undefined
      ? grown.map(({ trained }) => trained)
      : await addIntervals(session, { ...request, percent }, { grown, options, grow: growFold });
  const nIter = trees - (options.first?.trees ?? 0);
  const combined =
    targets && mergeTargets(models.map((trained, t) => ({ ...targets[t]!, trained })));
  if (!options.hasSameRows && nIter > 0 && options.draws > 0)
    session.say?.(
      `warm start: the rows or the seed differ, so out-of-bag scores cover only the ${nIter} added trees`,
    );
  const measure = async () => known.outOfBag ?? evaluateAllOutOfBag(session, grown, bags);
  return {
    run,
    ...(combined ?? models[0]!),
    nIter,
    async evaluate() {
      if (options.draws === 0) {
        // A leaf with several classes has words. If there is none, each tree predicts the rows that it has seen.
        const isPure = data.classes.length > 0 && !targets && trees > 0 && words === 0;
        // Rounding can hide a class with a tiny weight from a tree, but its rows count fully in the error.
        const hasSeenAll = from === undefined && classWeight === 'none';
        if (isPure && hasSeenAll) return { objective: 0, metrics: { trainAccuracy: 1 } };
        return evaluateAllInBag(session, grown);
      }
      const outOfBag = (nIter === 0 && from?.facts.outOfBag) || (await measure());
      return { facts: { outOfBag }, objective: outOfBag.error, metrics: outOfBag.metrics };
    },
  };
}

/** @throws ERR_CONFIG for options that need a single target */
function checkSingleTarget({ classWeight, criterion }: ForestOptions, isNumber: boolean): void {
  const isPoisson = isNumber && criterion === 'poisson';
  if (classWeight === 'none' && !isPoisson) return;
  const option = isPoisson
    ? msg`--criterion poisson`
    : msg`--class-weight ${toOptionText(classWeight)}`;
  const rule = msg`${option} supports only one target`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: remove it, or choose one with --label`);
}

/** All hosts must call this. @throws ERR_DATA for a negative target, ERR_CONFIG if a warm start's model has shifted them */
async function checkCounts({ host, world }: Session, { data }: ForestRequest): Promise<void> {
  if (data.labelOffset !== undefined)
    throwConfigError(
      msg`--criterion poisson cannot continue this model, whose targets are far from 0: remove it`,
    );
  const check = () => checkTargets(host.arena, data, { loss: 'poisson', option: 'criterion' });
  await collective(world, 'targets', () => Promise.resolve(check()));
}
