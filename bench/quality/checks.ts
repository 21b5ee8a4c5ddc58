// The checks of a job's quality. A difference counts only if it exceeds three standard errors.
import { sumBy } from '../../src/base/lists.ts';
import { digits } from '../bench.ts';
import { findExcess, standardErrors } from './family.ts';
import { createEstimator, fit, readsFiles, trainOnFile } from './library.ts';
import type { Fitted, Trial } from './library.ts';
import { losses, mean, standardError, type Loss, type Prediction } from './losses.ts';
import { predict } from './outputs.ts';
import { labelColumn, listNumeric, mapNumbers, weightColumn, type Row } from './table.ts';

/** A fitted job. `predictions` are those of its test rows, and `peer` is absent if the peer is. */
export type Result = Trial & {
  readonly model: Fitted;
  readonly predictions: readonly Prediction[];
  readonly peer: readonly Prediction[] | undefined;
};

/** Returns what is wrong, false if nothing is, and undefined if the check does not apply. */
export type Check = (
  result: Result,
) => Promise<string | false | undefined> | string | false | undefined;

const getLoss = ({ spec }: Trial): Loss => losses[spec.loss];

const score = (trial: Trial, predictions: readonly Prediction[]) =>
  getLoss(trial).ofRows(trial, predictions);

/** The mean test losses of a classifier or regressor, and of its peer. */
export function compareLosses(result: Result) {
  if (result.peer === undefined || result.spec.target === 'none') return undefined;
  return { ours: mean(score(result, result.predictions)), peer: mean(score(result, result.peer)) };
}

/** Says so if the mean of `own` is above `factor` times that of `reference`, on the same rows. */
const exceedsFactor = (
  trial: Trial,
  [own, reference]: readonly [number[], number[]],
  factor: number,
) =>
  findExcess(own, reference, (loss) =>
    getLoss(trial).isLogarithmic ? loss + Math.log(factor) : loss * factor,
  );

const checkConstant: Check = (result) => {
  const { hasDefaults, peer, predictions } = result;
  const constant = score(result, getLoss(result).predictBaseline(result));
  if (!hasDefaults && (!peer || mean(score(result, peer)) > mean(constant))) return undefined;
  return exceedsFactor(result, [score(result, predictions), constant], 1.03);
};

const checkPeer: Check = (result) =>
  result.peer &&
  exceedsFactor(result, [score(result, result.predictions), score(result, result.peer)], 1.15);

const checkUnit: Check = async (result) => {
  const names = listNumeric(result.table);
  if (!result.hasDefaults || result.spec.takesCounts || names.length === 0) return undefined;
  const table = mapNumbers(result.table, names, (x) => 100 * x);
  const scaled = score(
    { ...result, table },
    await predict(result, await fit(result, table.train), table.test),
  );
  const plain = score(result, result.predictions);
  return (
    exceedsFactor(result, [scaled, plain], 1.03) || exceedsFactor(result, [plain, scaled], 1.03)
  );
};

/** The trees of a forest that has been grown further. */
const grownForest = { nEstimators: 110 };

const checkWarmStart: Check = async (result) => {
  const { spec, table, options } = result;
  if (spec.updatesOn === undefined || 'interval' in options) return undefined;
  const rows = spec.updatesOn === 'all' ? [...table.train, ...table.more] : table.more;
  const known = new Set(table.train.map((row) => row[labelColumn]));
  // Binary models and boosting refuse a new class.
  if (spec.target === 'classes' && rows.some((row) => !known.has(row[labelColumn])))
    return undefined;
  // A given number of rounds is exact: it would be the number to add, however small the batch.
  const { nEstimators: _, ...others } = options;
  const more = spec.isForest ? grownForest : {};
  const updated = await fit({ ...result, options: others }, rows, result.model, more);
  const after = score(result, await predict(result, updated, table.test));
  return exceedsFactor(result, [after, score(result, result.predictions)], 1.05);
};

/** The number of unweighted rows whose mean would be as precise as that of these. */
function countEffectiveRows(rows: readonly Row[]): number {
  const weights = rows.map((row) => Number(row[weightColumn] ?? 1));
  return sumBy(weights) ** 2 / sumBy(weights, (weight) => weight ** 2);
}

/** A model that saw fewer rows than the final one may be worse by this factor. */
const pessimism = 1.25;

/** Compares a reported mean loss with that of the test set. `share`: of the training rows that it was measured on. */
function compareReported(result: Result, reported: number, loss: Loss, share = 1) {
  const fresh = loss.ofRows(result, result.predictions);
  const rows = share * countEffectiveRows(result.table.train);
  // An error rate of 0 has no spread, but says little.
  const floor = loss === losses.error ? 1 / rows : 0;
  const error = Math.hypot(standardError(fresh), standardError(fresh, rows), floor);
  const margin = standardErrors * error;
  const agrees = reported >= mean(fresh) - margin && reported <= pessimism * mean(fresh) + margin;
  return !agrees && `reported ${digits(reported)}, test set ${digits(mean(fresh))}`;
}

type Metrics = Readonly<Record<string, number | undefined>>;

const compareMetrics = (result: Result, metrics: readonly Metrics[], share = 1) =>
  result.spec.target === 'classes'
    ? compareReported(result, 1 - mean(metrics.map((m) => m['accuracy']!)), losses.error, share)
    : compareReported(
        result,
        mean(metrics.map((m) => m['meanAbsoluteError']!)),
        losses.absolute,
        share,
      );

const checkHoldout: Check = async (result) => {
  if (!readsFiles(result)) return undefined;
  const { test } = await trainOnFile(result, result.table.train, { testSize: 0.2 });
  return compareMetrics(result, [test!.metrics], 0.2);
};

const checkCrossValidation: Check = async (result) => {
  const { library, spec, table, options } = result;
  if (readsFiles(result) || spec.target === 'none' || 'budget' in options) return undefined;
  const estimator = createEstimator(result) as never;
  const folds = await library.crossValidate(estimator, table.train, labelColumn, { cv: 5 });
  return compareMetrics(result, folds);
};

function compareOutOfBag(result: Result, { oobScore }: Fitted) {
  if (result.spec.target === 'classes') return compareReported(result, 1 - oobScore, losses.error);
  const labels = result.table.train.map((row) => Number(row[labelColumn]));
  return compareReported(result, (1 - oobScore) * standardError(labels, 1) ** 2, losses.squared);
}

const checkOutOfBag: Check = async (result) => {
  if (result.spec.isForest !== true) return undefined;
  const wrong = compareOutOfBag(result, result.model);
  if (wrong || 'interval' in result.options) return wrong;
  const grown = compareOutOfBag(
    result,
    await fit(result, result.table.train, result.model, grownForest),
  );
  return grown && `with more trees: ${grown}`;
};

const checkInterval: Check = async ({ options, model, table: { train, test } }) => {
  if (!('interval' in options)) return undefined;
  const level = Number(options['interval']) / 100;
  const intervals = await model.predictIntervals(test);
  const covered = intervals.map(({ low, high }, i) => {
    const label = Number(test[i]![labelColumn]);
    return Number(low <= label && label <= high);
  });
  // The bounds may have been calibrated on a fifth of the rows.
  const variance = level * (1 - level) * (1 / test.length + 5 / countEffectiveRows(train));
  const agrees = Math.abs(mean(covered) - level) <= standardErrors * Math.sqrt(variance);
  return !agrees && `coverage ${digits(mean(covered))} for ${level}`;
};

export const qualityChecks: Readonly<Record<string, Check>> = {
  constant: checkConstant,
  peer: checkPeer,
  unit: checkUnit,
  'warm start': checkWarmStart,
  holdout: checkHoldout,
  'cross-validation': checkCrossValidation,
  'out of bag': checkOutOfBag,
  interval: checkInterval,
};
