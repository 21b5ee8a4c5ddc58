// What `makeScorer` knows of the library's own metric functions: which way each is better, and what it compares with the labels.
import type { CustomMetric } from '../../../models/metrics/custom-metric.ts';
import * as classification from '../metrics/classification.ts';
import * as metrics from '../metrics/metrics.ts';
import * as partitions from '../metrics/partitions.ts';
import * as regression from '../metrics/regression.ts';

type Traits = Pick<CustomMetric, 'greaterIsBetter' | 'responseMethod'>;

const describe = (traits: Traits, functions: readonly unknown[]) =>
  functions.map((metric) => [metric, traits] as const);

/** By the function itself, since a user's own may have any name. */
export const ownMetrics: ReadonlyMap<unknown, Traits> = new Map([
  ...describe({ greaterIsBetter: false, responseMethod: 'predict' }, [
    metrics.meanAbsoluteError,
    metrics.meanSquaredError,
    metrics.medianAbsoluteError,
    metrics.rootMeanSquaredError,
    regression.maxError,
    regression.meanAbsolutePercentageError,
    regression.meanPinballLoss,
    regression.meanPoissonDeviance,
    regression.meanSquaredLogError,
    regression.rootMeanSquaredLogError,
  ]),
  ...describe({ greaterIsBetter: false, responseMethod: 'predictProba' }, [
    metrics.brierScore,
    metrics.logLoss,
  ]),
  ...describe({ greaterIsBetter: true, responseMethod: 'predictProba' }, [
    metrics.averagePrecisionScore,
    metrics.rocAucScore,
  ]),
  ...describe({ greaterIsBetter: true, responseMethod: 'predict' }, [
    classification.cohenKappaScore,
    classification.fbetaScore,
    classification.jaccardScore,
    classification.matthewsCorrcoef,
    metrics.accuracyScore,
    metrics.balancedAccuracyScore,
    metrics.f1Score,
    metrics.precisionScore,
    metrics.r2Score,
    metrics.recallScore,
    partitions.adjustedRandScore,
    partitions.completenessScore,
    partitions.homogeneityScore,
    partitions.normalizedMutualInfoScore,
    regression.explainedVarianceScore,
  ]),
]);
