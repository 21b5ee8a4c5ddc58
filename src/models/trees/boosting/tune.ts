// The trial of boosting: chooses the number and shape of the trees by early stopping on part of the rows. Large tables gain
// little from it and pay most, so they take fewer and larger steps.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  countTrialFolds,
  findBestStep,
  readLoss,
  trialShare,
  type ValidationCurve,
} from '../../core/holdout/trial-folds.ts';
import type { Session } from '../../core/model.ts';
import { countEffectiveRows } from '../../core/prepare/sample-weights.ts';
import { runTrial } from '../../core/settings/trial.ts';
import { chooseUpdateShare, type Validation } from '../../core/warm-start/evidence.ts';
import { countDefaultLeafRows, limitsHessians } from './leaf-rows.ts';
import type { Loss } from './loss.ts';
import { coarseRowsPerLeaf, depths, maxTrialCells, smallRows } from './options.ts';
import type { BoostSettings, Options, TreeOptions } from './options.ts';
import { configureTrees, type BoostRequest, type BoostTable } from './prepare.ts';
import { createTrainer } from './trainer.ts';

/** The learning rate up to which the trials of a large table are sped up, and the largest speedup. */
const [maxTrialRate, maxSpeedup] = [0.3, 3];
/** A trial overfits if its best round is within this share of the maximum. */
const overfitShare = 0.95;

type Shape = Partial<Pick<TreeOptions, 'maxDepth' | 'colsampleBytree' | 'minChildWeight'>>;

/** The best number of rounds, and their validation loss. */
type Outcome = {
  readonly nIter: number;
  readonly loss: number;
  readonly validations: readonly Validation[];
};
type FoldOutcome = Outcome & { readonly curve: ValidationCurve };

/** `options`: those that are open are undefined. `usual`: with the values of the rules. */
type Tuning = {
  readonly table: BoostTable;
  readonly loss: Loss;
  readonly options: Options;
  readonly usual: TreeOptions;
};

/** An `--eval-metric` asks for thorough trials at any size. */
export const isTunedThoroughly = ({ evalMetric }: Options, data: Samples): boolean =>
  evalMetric !== 'loss' || countEffectiveRows(data) <= smallRows;

/** All columns, if the usual trees sample them. Then deeper trees if the best so far underfit, or else coarse ones for a noisy target. */
function* proposeChanges({ table: { data }, options, usual }: Tuning, overfits: () => boolean) {
  const cells = data.rows * data.columns * Math.max(1, data.classes.length);
  const isCheap = isTunedThoroughly(options, data) && cells <= maxTrialCells;
  if (isCheap && options.colsampleBytree === undefined && usual.colsampleBytree < 1)
    yield { colsampleBytree: 1 };
  if (options.maxDepth !== undefined || options.maxLeaves > 0) return;
  const isLeafOpen = options.minChildWeight === undefined && !limitsHessians(data, options);
  if (!overfits()) {
    if (isCheap) yield { maxDepth: depths.deep };
  } else if (options.task === 'regression' && isLeafOpen) {
    const rowWeight = usual.minChildWeight / countDefaultLeafRows(options);
    yield { maxDepth: depths.coarse, minChildWeight: coarseRowsPerLeaf * rowWeight };
  }
}

function averageCurves(folds: readonly FoldOutcome[]): Outcome {
  const { steps, loss } = findBestStep(folds.map(({ curve }) => curve));
  const validations = folds.map(({ curve }) => {
    return { before: readLoss(curve, 0), after: readLoss(curve, steps), rows: curve.rows };
  });
  return { nIter: steps, loss, validations };
}

/** Returns the settings that win, and their validation loss. */
export async function tuneTrees(session: Session, request: BoostRequest, tuning: Tuning) {
  const { table, loss, options, usual } = tuning;
  const { turns, earlyStoppingRounds, learningRate, evalMetric } = configureTrees(
    table,
    loss,
    usual,
  );
  const folds =
    evalMetric === undefined ? await countTrialFolds(session, { ...request, data: table.data }) : 1;
  // A round of the trial stands for this many rounds, and has that multiple of the learning rate.
  const speedup = isTunedThoroughly(options, table.data)
    ? 1
    : Math.max(1, Math.min(maxSpeedup, maxTrialRate / learningRate));
  const limits = {
    turns: Math.ceil(turns / speedup),
    earlyStoppingRounds: Math.ceil(earlyStoppingRounds / Math.sqrt(speedup)),
    learningRate: learningRate * speedup,
    held: trialShare,
  };
  const countRounds = ({ nIter }: Outcome) => Math.round(Math.min(turns, nIter * speedup));
  const { best } = await runTrial<Shape, FoldOutcome, Outcome>(session, {
    name: 'boosting-trees',
    *candidates(standings) {
      yield {};
      const overfits = () => countRounds(standings.best!.score) < overfitShare * turns;
      for (const change of proposeChanges(tuning, overfits))
        yield { ...standings.best!.candidate, ...change };
    },
    // An encoder and a user's code belong to the session's own host.
    forkedData: (table.encoder ?? table.code) ? undefined : table.data,
    folds,
    async score(own, shape, fold) {
      const trees = { ...configureTrees(table, loss, { ...usual, ...shape }), ...limits };
      const grow = createTrainer(own, { ...request, data: table.data }, table);
      const fitted = await grow({ ...trees, fold: folds > 1 ? fold : undefined }, 'validationLoss');
      const { nIter, objective, validation, curve } = fitted;
      return { nIter, loss: objective, validations: [validation], curve };
    },
    combine: averageCurves,
    checkpointKey: (index, fold) => ({
      name: `trees ${index} fold ${fold}`,
      isInSeries: index === 0 && fold === 0,
    }),
  });
  const { candidate, score } = best!;
  const rounds = countRounds(score);
  const isLimited = request.from !== undefined && options.nEstimators === undefined;
  const evidence = { folds: score.validations, option: 'n-estimators' } as const;
  const share = isLimited && { updateShare: chooseUpdateShare(session, request, evidence) };
  const winner: Partial<BoostSettings> = { ...candidate, rounds, ...share };
  return { winner, objective: score.loss };
}
