// The rules of boosting (docs/reference/rules.md). They choose the settings that the trial in tune.ts starts from.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { countEffectiveRows } from '../../core/prepare/sample-weights.ts';
import type { Resolver } from '../../core/settings/resolver.ts';
import { hasOneClass, computeBatchShare } from '../../core/warm-start/evidence.ts';
import { computeMoments, resampleLabels } from './labels.ts';
import { countDefaultLeafRows, limitsHessians } from './leaf-rows.ts';
import { getRowCurvature, skewedPower, type Loss } from './loss.ts';
import {
  defaultMinLeaf,
  defaultPatience,
  depths,
  exactRoundsRows,
  largeRows,
  rounds,
  smallRankingRows,
  smallRows,
  smallTableShare,
  type BoostSettings,
  type Options,
} from './options.ts';
import { checkOptions, prepareBoosting, resolveLoss } from './prepare.ts';
import type { BoostRequest, BoostTable } from './prepare.ts';
import { isTunedThoroughly, tuneTrees } from './tune.ts';

type BoostResolver = Resolver<BoostSettings>;

/**
 * An explicit patience asks for early stopping at any size. Without one, an explicit number of rounds is exact, unless rows
 * are held out. `auto` runs a trial, except on large data; with explicit rounds, only on small data.
 */
export function usesEarlyStopping(options: Options, data: Samples, hasHoldout: boolean): boolean {
  const { earlyStopping, nEstimators, earlyStoppingRounds, validationFraction } = options;
  if (earlyStoppingRounds === 0 || (options.task === 'ranking' && !hasHoldout)) return false;
  if (typeof earlyStopping === 'boolean') return earlyStopping;
  if (earlyStopping === undefined) {
    if (earlyStoppingRounds !== undefined) return true;
    if (nEstimators !== undefined && validationFraction === 0) return false;
  }
  const limit = nEstimators === undefined ? largeRows : exactRoundsRows;
  return hasHoldout || options.evalMetric !== 'loss' || countEffectiveRows(data) < limit;
}

/** Returns the settings, and whether a trial chooses the number of rounds. */
function resolveRounds(request: BoostRequest, options: Options, resolver: BoostResolver) {
  const { data, validation, maxIter = Infinity } = request;
  const hasHoldout = options.validationFraction > 0 || validation !== undefined;
  const stops = usesEarlyStopping(options, data, hasHoldout);
  const tunes = stops && !hasHoldout;
  const { earlyStoppingRounds } = resolver.applyRule('boosting-early-stopping', {
    earlyStopping: stops,
    earlyStoppingRounds: stops ? defaultPatience : 0,
  });
  const { nEstimators } = resolver.applyRule('boosting-rounds', {
    nEstimators: tunes && isTunedThoroughly(options, data) ? rounds.found : rounds.usual,
  });
  const canStop = Math.min(nEstimators, maxIter) > earlyStoppingRounds;
  // Validation rows of a single class would favour every round.
  if (hasOneClass(request))
    resolver.applyRule('one-class', { updateShare: computeBatchShare(request) });
  const hasTrial = tunes && canStop && resolver.fixed.rounds === undefined && !hasOneClass(request);
  return { hasTrial, nEstimators, earlyStoppingRounds };
}

export const chooseDepth = ({ task, maxLeaves }: Options, data: Samples): number =>
  task !== 'ranking' && maxLeaves === 0 && countEffectiveRows(data) <= smallRows
    ? depths.small
    : depths.usual;

/** Regression trees use all columns: a sample would often lack the decisive one. Sampling by node replaces sampling by tree. */
function samplesColumns(options: Options, data: Samples): boolean {
  const { task, maxDepth, maxFeatures } = options;
  const isSmall = maxDepth === undefined && chooseDepth(options, data) === depths.small;
  return task === 'classification' && isSmall && maxFeatures === undefined;
}

/** Kurtosis threshold for heavy tails (an exponential distribution has 9). Above it, a few labels dominate the loss. */
const heavyTailKurtosis = 9;

/**
 * The default regression loss: squared error, or Tweedie for heavy-tailed labels that are never negative. With such
 * labels the error usually grows with the mean. The Tweedie loss allows for that, and still predicts the mean.
 */
async function chooseLoss(
  session: Session,
  { data, binned, from }: BoostTable,
  options: Options,
  isReplayed: boolean,
): Promise<Pick<BoostSettings, 'loss' | 'hessianUnit'>> {
  if (options.quantile !== undefined) return { loss: 'quantile' };
  // A log link would apply to the labels minus their offset.
  if (limitsHessians(data, options) || data.labelOffset !== undefined || data.hasResidualLabels)
    return { loss: 'squared_error' };
  const labels = await resampleLabels(session, data, binned);
  const { mean, kurtosis, hasNegative } = await computeMoments(session.world, labels);
  // In a warm start the earlier model decides. A loss that the user named for it must be named again.
  const isHeavy = from
    ? from.facts.link === 'exp' && !from.facts.loss
    : kurtosis > heavyTailKurtosis;
  if (!(isHeavy || isReplayed) || hasNegative) return { loss: 'squared_error' };
  return { loss: 'tweedie', hessianUnit: mean ** (2 - skewedPower) };
}

/** The loss, and the limits of the leaves, which are in the unit of its Hessians. Undefined if the replayed choices do not suit the data. */
async function resolveObjective(
  session: Session,
  table: BoostTable,
  { options, resolver }: { readonly options: Options; readonly resolver: BoostResolver },
) {
  const { classes, weights } = table.data;
  const isOpen = options.task === 'regression' && options.loss === undefined;
  const isReplayed = options.loss === 'tweedie' && resolver.fixed.hessianUnit !== undefined;
  const own = (isOpen || isReplayed) && (await chooseLoss(session, table, options, isReplayed));
  if (own && own.hessianUnit !== undefined) resolver.followUnits({ hessianUnit: own.hessianUnit });
  else if (isReplayed && !resolver.isGiven('loss')) return undefined;
  const chosen = own && resolver.applyRule('boosting-loss', own);
  const loss = await resolveLoss(session, table, { ...options, ...chosen });
  const row = getRowCurvature(loss);
  const { usual, ofMany, classes: many } = defaultMinLeaf;
  const share = Math.min(1, Math.max(0, (2 * classes.length) / many - 1));
  const size =
    options.task === 'ranking' ? Math.min(1, countEffectiveRows(table.data) / smallRankingRows) : 1;
  const rows = ((1 - share) * usual + share * ofMany) * size * countDefaultLeafRows(options);
  const minChildWeight = rows * row * (weights?.unit ?? 1);
  if (resolver.followUnits({ minChildWeight: row * (weights?.unit ?? 1), regLambda: row }))
    return undefined;
  const given = (['minChildWeight', 'regLambda'] as const).filter(resolver.isGiven);
  return {
    loss: loss.custom ? { ...loss, custom: { ...loss.custom, given } } : loss,
    ...resolver.applyRule('boosting-leaf', { minChildWeight, regLambda: row }),
  };
}

/** Returns the binned rows and the loss; after a trial also its validation loss. */
export async function resolveBoosting(
  session: Session,
  request: BoostRequest,
  resolver: BoostResolver,
): Promise<{ readonly table: BoostTable; readonly loss: Loss; readonly objective?: number }> {
  const [{ data }, mark] = [request, session.host.arena.mark()];
  const options = checkOptions(request.options, data);
  const { hasTrial, ...limits } = resolveRounds(request, options, resolver);
  // Trees of a single column cannot learn an interaction.
  const { sampledShare = Math.max(smallTableShare, Math.min(1, 2 / data.columns)) } =
    resolver.fixed;
  const shape = {
    ...resolver.applyRule('boosting-depth', { maxDepth: chooseDepth(options, data) }),
    ...resolver.applyRule('boosting-columns', {
      colsampleBytree: samplesColumns(options, data) ? sampledShare : 1,
    }),
  };
  const table = await prepareBoosting(session, request, { ...options, ...limits, ...shape });
  const objective = await resolveObjective(session, table, { options, resolver });
  if (objective === undefined) {
    session.host.arena.release(mark);
    resolver.reopen();
    return resolveBoosting(session, request, resolver);
  }
  const { loss, ...leaves } = objective;
  const usual = { ...options, ...limits, ...shape, ...leaves };
  const tuned = hasTrial
    ? await tuneTrees(session, request, { table, loss, options, usual })
    : undefined;
  if (tuned) resolver.acceptTrial('boosting-trees', tuned.winner);
  for (let run = 0; run < (resolver.fixed.skippedRuns ?? 0); run++) session.checkpointer?.begin('');
  return { table, loss, ...(tuned && { objective: tuned.objective }) };
}
