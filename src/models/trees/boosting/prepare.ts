// Bins the rows of a training request, and turns settings into the options of the boosting program.
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { stopMetric } from '../../core/holdout/holdout.ts';
import { requireClasses, resolveTask } from '../../core/prepare/labels.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { OptionValues } from '../../core/options/options.ts';
import { checkInterval, hasLogLink } from '../../core/options/regression-loss.ts';
import { readExposures } from '../../core/prepare/row-columns.ts';
import { checkShape, throwWarmStartError } from '../../core/warm-start/warm-start-checks.ts';
import { arrangeRows } from '../arrange.ts';
import { toFeatureShare } from '../feature-count.ts';
import type { TreesMetadata } from '../stored.ts';
import { locateWarmStartTrees, buildBinnedTable } from '../table.ts';
import { createTargetEncoder } from '../target-encoding/encoder.ts';
import { resolveInteractions, resolveMonotone } from './constraints.ts';
import {
  computeEquivalentMargins,
  computeInitialScores,
  computeMeanExposure,
} from './initial-scores.ts';
import { planLeafLimits } from './leaf-rows.ts';
import { checkLoss, inferLink, lossMetadata, createLoss, resolveLossName } from './loss.ts';
import type { Loss } from './loss.ts';
import { chooseGroupWidth, usesSparseBins } from './memory.ts';
import type { BoostSettings, options, Options, TreeOptions } from './options.ts';
import { planHistograms } from './quantization.ts';
import { countOutputs, type BoostOptions } from './worker-group.ts';
import { linkCode } from '../../core/predict/link-functions.ts';
import { openUserCode } from './open-code.ts';

export type BoostRequest = TrainRequest<Samples, OptionValues<typeof options>, TreesMetadata>;

/** The loss to minimize. @throws ERR_CONFIG if the model of a warm start has a different loss */
export async function resolveLoss(session: Session, table: BoostTable, given: Options) {
  const loss = table.code?.loss ?? (await createLoss(session, table.data, given, table.binned));
  const from = table.from?.facts;
  const link = inferLink(loss);
  if (from === undefined || (link === 'quantile' && from.link === 'quantile')) return loss;
  if (loss.custom ?? from.customObjective) {
    if (linkCode[link] === linkCode[from.link]) return loss;
    throwWarmStartError(
      'the model has another link function than the loss of this run',
      'use a loss with the same link',
    );
  }
  const lossName = (facts: Pick<TreesMetadata, 'loss' | 'link'>) =>
    facts.loss?.kind ?? (facts.link === 'exp' ? 'tweedie' : 'squared_error');
  checkShape(
    { facts: { loss: lossName(from) } },
    'loss',
    lossName({ ...lossMetadata(loss), link }),
  );
  return loss;
}

/** Returns the options with the task resolved. @throws ERR_CONFIG or ERR_DATA if they do not suit the labels */
export function checkOptions(requested: Options, data: Samples): Options {
  const given = { ...requested, task: resolveTask(data, requested.task) };
  checkLoss(given);
  checkInterval(given);
  if (given.task === 'classification') requireClasses('boosting', data);
  return given;
}

/** Bins the rows. `fixed` has the options of the program that no rule or trial changes. */
export async function prepareBoosting(
  session: Session,
  request: BoostRequest,
  given: Options & Pick<BoostSettings, 'nEstimators' | 'maxDepth' | 'targetBins'>,
) {
  const { from, maxIter = Infinity, partitions = defaultPartitionCount(session.world) } = request;
  const { task } = given;
  const code = await openUserCode(session, request, given);
  const { data, holdout, groups, bounds } = await arrangeRows(session, request.data, {
    partitions,
    validation: request.validation,
    validationFraction: given.validationFraction,
    top: task === 'ranking' ? given.top : undefined,
  });
  const width = chooseGroupWidth(data.columns);
  const evalMetric =
    typeof given.evalMetric === 'object' ? code!.evalMetric : stopMetric(given.evalMetric, task);
  const turns = Math.min(given.nEstimators, maxIter);
  const { binned, columns } = await buildBinnedTable(session, data, {
    ...given,
    ...holdout,
    width,
    levels: turns * countOutputs(data) * given.maxDepth,
    sparse: await usesSparseBins(session, data),
  });
  const { arena } = session.host;
  const exposures = hasLogLink(given.loss) ? readExposures(arena, data).exposures : undefined;
  const isRobust = ['huber', 'quantile'].includes(resolveLossName(given));
  const encoding = {
    binned,
    width,
    randomState: request.randomState,
    from,
    groups,
    exposures,
    isRobust,
  };
  const encoder = createTargetEncoder(session, data, {
    ...encoding,
    style: given.targetBins ?? 'blocks',
  });
  const fixed = {
    ...binned,
    outputs: countOutputs(data),
    groups,
    bounds,
    width,
    subsample: given.subsample,
    turns,
    learningRate: given.learningRate,
    maxDeltaStep: given.maxDeltaStep,
    ...holdout,
    evalMetric,
    waitsOnPlateau: (request.options.earlyStoppingRounds ?? from ?? evalMetric) === undefined,
    columns: columns.length > 0 ? columns : [0],
    nodeSample: toFeatureShare(given.maxFeatures ?? 'all', columns.length),
    isDepthwise: given.growPolicy === 'depthwise',
    ...(await planHistograms(session, data, binned)),
    signs: resolveMonotone(data, given),
    together: resolveInteractions(data, given),
    from: await computeInitialScores(session, data, { from, exposures }),
    margins: from ? [] : await computeEquivalentMargins(session, data, holdout.heldFrom),
    offset: from?.facts.offset ?? 0,
    exposure: exposures === undefined ? 1 : await computeMeanExposure(session, data, exposures),
    first: locateWarmStartTrees(from),
  };
  return { data, task, from, binned, encoder, code, fixed, trainingRows: request.data.rows };
}

export type BoostTable = Awaited<ReturnType<typeof prepareBoosting>>;

/** The limits of a tree's size. */
export const limitTreeSize = (maxDepth: number, maxLeaves: number, rows: number) => ({
  maxDepth,
  leaves: Math.min(maxLeaves || Infinity, 2 ** maxDepth, rows + 1),
});

export function configureTrees(table: BoostTable, loss: Loss, settings: TreeOptions): BoostOptions {
  const [{ data }, { maxDepth, maxLeaves, regAlpha, gamma }] = [table, settings];
  const unit = data.weights?.unit ?? 1;
  return {
    ...table.fixed,
    loss,
    ...limitTreeSize(maxDepth, maxLeaves || (settings.leafLimit ?? 0), table.trainingRows),
    ...planLeafLimits(data, settings),
    colsampleBytree: settings.colsampleBytree,
    earlyStoppingRounds: settings.earlyStoppingRounds,
    lambda: settings.regLambda,
    ...(regAlpha !== undefined && { alpha: regAlpha / unit }),
    ...(gamma !== undefined && { gamma: gamma / unit }),
  };
}
