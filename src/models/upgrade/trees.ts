// Old checkpoints of boosting and forests. Their trees stay as they are, and the next ones are grown on today's bins, as in
// a warm start. Only the target encodings must be those that the old trees split on.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { countEffectiveRows } from '../core/prepare/sample-weights.ts';
import type { Session } from '../core/model.ts';
import { hasLogLink } from '../core/options/regression-loss.ts';
import { defaultMinLeaf, rounds, smallRows, type Options } from '../trees/boosting/options.ts';
import { usesEarlyStopping } from '../trees/boosting/resolve.ts';
import type { ForestOptions } from '../trees/forest/options.ts';
import {
  chooseSampledShare,
  chooseUsualShape,
  readTrialWinner,
  type Request,
} from './boosting-shape.ts';
import { keepHuberDelta } from './shared.ts';
import type { OldCheckpoint, Upgrader } from './upgrade.ts';

const keepEncodings = (old: OldCheckpoint) =>
  old.predates('gradualTrees') ? { targetBins: 'compact' } : {};

export const upgradeForest: Upgrader<Samples, ForestOptions> = (_, { data, options }, old) => ({
  ...keepEncodings(old),
  ...(old.predates('labelScaling') && data.targets && { scaleTargets: false }),
  ...(old.predates('countedLeaves') && options.classWeight !== 'none' && { weighsLeaves: true }),
  ...(old.predates('nodeRanks') && {
    ...(data.schema?.features.some(({ kind }) => kind === 'code') && { ranksOnce: true }),
    ...(options.minSamplesLeaf !== undefined &&
      (data.weights || options.classWeight !== 'none') && { scaleLeaves: false }),
  }),
});

/**
 * If its trial chose another shape than the usual one, a training skipped a run number. Today's trial may choose otherwise. A
 * state of 1.0.0 has no results of trials: where further targets or an interval follow, all but the first trial start over.
 */
function countSkippedRuns(request: Request, old: OldCheckpoint): number | undefined {
  const { data, options, targetCount } = request;
  if (!old.predates('storedSettings') || !usesEarlyStopping(options, data, false)) return undefined;
  const hasResults = old.trials.some(({ name }) => name.startsWith('shape '));
  if (hasResults && request.from === undefined) return undefined;
  const runsPerTarget = 5;
  if (targetCount > 1 || options.interval !== undefined) return runsPerTarget * targetCount;
  return old.peek(2) && 1;
}

/** The trees of a training whose trial has finished, or that had none. */
async function keepShape(session: Session, request: Request, old: OldCheckpoint) {
  const { data, options, validation, from } = request;
  if (old.predates('gradualTrees') || !old.predates('storedSettings') || data.targets) return {};
  const hasHoldout = options.validationFraction > 0 || validation !== undefined;
  if (hasHoldout || !usesEarlyStopping(options, data, false)) return chooseUsualShape(request);
  return from === undefined ? readTrialWinner(session, request, old) : {};
}

export const upgradeBoosting: Upgrader<Samples, Options> = async (session, request, old) => {
  const { data, options, from } = request;
  const isEarly = old.predates('gradualTrees');
  const wasThorough = options.evalMetric !== 'loss' || options.earlyStopping === true;
  const hadNoTrial =
    (from !== undefined && old.predates('validatedDefaults')) ||
    (isEarly && !wasThorough && countEffectiveRows(data) > smallRows);
  const hadNoBound = data.classes.length > 0 || options.task === 'ranking';
  const hasRawLabels = old.predates('labelScaling');
  // A fixed minimum also keeps the trial from coarse trees, which came later.
  const hasUsualLeaves =
    isEarly &&
    data.classes.length < defaultMinLeaf.classes &&
    (hasRawLabels || !hasLogLink(options.loss));
  const isOldRanking = options.task === 'ranking' && old.predates('storedSettings');
  return {
    ...keepEncodings(old),
    skippedRuns: countSkippedRuns(request, old),
    ...(old.predates('storedSettings') && { sampledShare: chooseSampledShare(data) }),
    ...(await keepShape(session, request, old)),
    ...(old.predates('validatedDefaults') && { crossValidates: false }),
    ...(hadNoTrial && { rounds: options.nEstimators ?? rounds.usual }),
    ...((hasUsualLeaves || isOldRanking) && { minChildWeight: data.weights?.unit ?? 1 }),
    ...(hasRawLabels && { regLambda: 1 }),
    ...(await keepHuberDelta(session, request, old)),
    ...(old.predates('boundedSteps') && hadNoBound && { maxDeltaStep: 0 }),
  };
};
