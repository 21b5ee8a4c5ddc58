// Turns a training request into the binned rows and the options of the boosting program.
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { countTrialFolds } from '../../core/holdout/trial-folds.ts';
import { stopMetric } from '../../core/holdout/holdout.ts';
import { requireClasses, resolveTask } from '../../core/prepare/labels.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { OptionValues } from '../../core/options/options.ts';
import { checkInterval } from '../../core/options/regression-loss.ts';
import { readExposures } from '../../core/prepare/row-columns.ts';
import { checkShape } from '../../core/warm-start/warm-start-checks.ts';
import { arrangeRows } from '../arrange.ts';
import type { BinnedRows } from '../bins.ts';
import type { TreesMetadata } from '../stored.ts';
import { locateWarmStartTrees, buildBinnedTable } from '../table.ts';
import { createTargetEncoder } from '../target-encoding/encoder.ts';
import { resolveInteractions, resolveMonotone } from './constraints.ts';
import { computeInitialScores, computeMeanExposure } from './initial-scores.ts';
import { convertLeafRows, planLeafRows } from './leaf-rows.ts';
import { checkLoss, inferLink, lossMetadata, chooseLoss, addLossUnit, type Loss } from './loss.ts';
import { chooseGroupWidth, usesSparseBins } from './memory.ts';
import type { options, Options } from './options.ts';
import { planHistograms } from './quantization.ts';
import { chooseGrowth, chooseLeafLimits, chooseShape, selectRamp } from './shape.ts';
import { choosePatience, countMaxRounds, planTrials, tunesRounds } from './trials.ts';
import { countOutputs, type BoostOptions } from './worker-group.ts';

/** The loss to minimize. @throws ERR_CONFIG if `from`, the model of a warm start, has a different loss */
async function resolveLoss(
  session: Session,
  data: Samples,
  args: { readonly given: Options; readonly binned: BinnedRows; readonly from?: TreesMetadata },
): Promise<Loss> {
  const { given, binned, from } = args;
  // A loss that the user named for the earlier model is not inherited: it must be named again.
  const before = from?.loss ? 'sum' : from?.link;
  const baseLoss = await chooseLoss(session, data, { ...given, link: before }, binned);
  const loss = session.checkpointer?.hasRawLabels === true ? baseLoss : addLossUnit(baseLoss, data);
  const link = inferLink(loss);
  if (from === undefined || (link === 'quantile' && from.link === 'quantile')) return loss;
  const lossName = (facts: Pick<TreesMetadata, 'loss' | 'link'>) =>
    facts.loss?.kind ?? (facts.link === 'exp' ? 'tweedie' : 'squared_error');
  checkShape(
    { facts: { loss: lossName(from) } },
    'loss',
    lossName({ ...lossMetadata(loss), link }),
  );
  return loss;
}

/** The model's metadata that is known before its trees are grown. */
function createFacts<Task extends string>(
  data: Samples,
  { task, group = 'qid', top }: Pick<Options, 'group' | 'top'> & { readonly task: Task },
  loss: Loss,
) {
  return {
    task,
    classes: data.classes,
    features: data.columns,
    outputs: countOutputs(data),
    link: inferLink(loss),
    ...lossMetadata(loss),
    ...(task === 'ranking' && { group, top }),
  } as const;
}

/** Returns the options with the task resolved. @throws ERR_CONFIG or ERR_DATA if they do not suit the labels */
function checkOptions({
  data,
  options: requested,
}: TrainRequest<Samples, OptionValues<typeof options>>) {
  const given = convertLeafRows(data, { ...requested, task: resolveTask(data, requested.task) });
  checkLoss(given);
  checkInterval(given);
  if (given.task === 'classification') requireClasses('boosting', data);
  return given;
}

/** Checks the request and bins its rows. Returns the model's metadata, and the options for growing its trees. */
export async function prepareBoosting(
  session: Session,
  request: TrainRequest<Samples, OptionValues<typeof options>, TreesMetadata>,
) {
  const { from, passes = Infinity, partitions = defaultPartitionCount(session.world) } = request;
  const given = checkOptions(request);
  const { task, subsample: sample } = given;
  const { data, holdout, groups, bounds } = await arrangeRows(session, request.data, {
    partitions,
    validation: request.validation,
    heldOut: given.validationFraction,
    top: task === 'ranking' ? given.top : undefined,
  });
  const patience = choosePatience(given, holdout.held);
  const width = chooseGroupWidth(data.columns);
  const isLegacy = session.checkpointer?.hasLegacyTrees === true;
  const shape = chooseShape(request.data, given, selectRamp(isLegacy));
  const stopBy = stopMetric(given.evalMetric, task);
  const isExact = from !== undefined && session.checkpointer?.hasLegacyDefaults === true;
  const tunes = holdout.held === 0 && !isExact && tunesRounds(given, request.data, isLegacy);
  const turns = Math.min(countMaxRounds(given, request.data, tunes), passes);
  const table = await buildBinnedTable(session, data, {
    ...given,
    ...holdout,
    width,
    levels: turns * countOutputs(data) * shape.depth,
    sparse: await usesSparseBins(session, data),
  });
  const { binned, columns } = table;
  const { arena } = session.host;
  const exposures =
    data.offsets === undefined ? undefined : readExposures(arena, data, data.exposureColumn!);
  const before = from && { from: from.facts };
  const loss = await resolveLoss(session, data, { given, binned, ...before });
  const facts = createFacts(data, given, loss);
  const isRobust = loss.kind === 'huber' || loss.kind === 'quantile';
  const encoding = { binned, width, seed: request.seed, from, groups, exposures, isRobust };
  const encoder = createTargetEncoder(session, data, { ...encoding, hasBlocks: true });
  const boostOptions: BoostOptions = {
    ...binned,
    outputs: facts.outputs,
    loss,
    groups,
    bounds,
    width,
    ...shape,
    ...chooseLeafLimits(data, given, { loss, isLegacy }),
    leafRows: planLeafRows(data, given),
    sample,
    patience,
    turns,
    rate: given.learningRate,
    ...holdout,
    stopBy,
    columns: columns.length > 0 ? columns : [0],
    ...chooseGrowth(given, columns.length),
    ...(await planHistograms(session, data, binned)),
    signs: resolveMonotone(data, given),
    together: resolveInteractions(data, given),
    from: await computeInitialScores(session, data, { from, exposures }),
    offset: from?.facts.offset ?? 0,
    exposure: exposures === undefined ? 1 : await computeMeanExposure(session, data, exposures),
    first: locateWarmStartTrees(from),
  };
  const hasTrials = tunes && turns > patience;
  const folds = stopBy === undefined ? countTrialFolds(session, data) : 1;
  const plan = { usual: boostOptions, isLegacy, folds };
  const trials = hasTrials ? planTrials(data, given, plan) : undefined;
  return { given, data, facts, encoder, own: boostOptions, trials };
}
