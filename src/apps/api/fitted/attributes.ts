// The fitted attributes that several model classes share, with scikit-learn's meanings and shapes. The classes expose
// them as getters of their prototypes, so one that throws does not affect console.log or spreading.
import { memoize } from '../../../base/memoize.ts';
import { SystemError } from '../../../base/errors.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import type { SampleRow } from '../../../engine/dataset/rows/samples.ts';
import { sourceColumnName } from '../../../engine/dataset/schema.ts';
import { listFields } from '../../../models/explain/fields.ts';
import { createLeafIndexer } from '../../../models/explain/raw-scores.ts';
import { sumSplits, type SplitMeasure } from '../../../models/explain/split-gains.ts';
import type { FmFacts } from '../../../models/factors/fm/model.ts';
import { readDenseLayers } from '../../../models/nets/dnn.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import { readFloatTensor, type Fitted } from './fitted.ts';
import type { ColumnFacts, AnyFacts } from '../../../models/core/model/facts.ts';
import { isInFamily } from '../../../models/traits/families.ts';

/** @throws ERR_CONFIG always */
export function throwMissingMember({ model }: Fitted, member: string, remedy: string): never {
  throw new SystemError('ERR_CONFIG', `this ${model} model has no ${member}: ${remedy}`);
}

/** Computes an attribute once per model, so that a loop may index the getter. */
export const cachePerModel = <T, Facts extends AnyFacts = ColumnFacts & AnyFacts>(
  compute: (fitted: Fitted<Facts>) => T,
): ((fitted: Fitted<Facts>) => T) => memoize(compute);

/** Nearest neighbours and kernel SVMs also have a tensor named `weights`, but with a weight per training row. */
export const isLinear = ({ facts }: Fitted): boolean =>
  'intercept' in facts && facts.kernel === undefined;

const hasTrees = ({ tensors }: Fitted) => tensors.some(({ name }) => name === 'nodes');

/** The input columns by name, each with the data columns that encode it. */
function groupColumnsByInput({
  facts,
}: Fitted<ColumnFacts>): ReadonlyMap<string, readonly number[]> {
  const isNamed = facts.schema?.named ?? facts.columnNames.length > 0;
  const inputs = new Map<string, readonly number[]>();
  for (const { name, columns, feature } of listFields(facts, false)) {
    const input = isNamed
      ? sourceColumnName({ ...feature, name })
      : `x${feature?.at ?? columns[0]}`;
    inputs.set(input, [...(inputs.get(input) ?? []), ...columns]);
  }
  return inputs;
}

export const listFeatureNames = cachePerModel((fitted): readonly string[] => [
  ...groupColumnsByInput(fitted).keys(),
]);

/** XGBoost's names: what is summed, and what that is divided by. */
const importanceTypes = {
  total_gain: ['gain'],
  gain: ['gain', 'count'],
  total_cover: ['cover'],
  cover: ['cover', 'count'],
  weight: ['count'],
} as const;

export const computeFeatureImportances = cachePerModel((fitted): readonly number[] => {
  const alternative = 'explain(X) for permutation importance';
  if (!hasTrees(fitted)) {
    const remedy = `use ${isLinear(fitted) ? 'coef, or ' : ''}${alternative}`;
    throwMissingMember(fitted, 'featureImportances', remedy);
  }
  const tensors = createTensorLookup(fitted.tensors);
  const sumByInput = (measure: SplitMeasure) => {
    const byColumn = sumSplits(fitted.facts as never, tensors, measure);
    return Array.from(groupColumnsByInput(fitted).values(), (columns) =>
      sumBy(columns, (column) => byColumn[column]!),
    );
  };
  const { 'importance-type': type = 'total_gain' } = fitted.options;
  const [measure, divisor] = importanceTypes[type as keyof typeof importanceTypes];
  const counts = divisor && sumByInput(divisor);
  const sums = sumByInput(measure).map((sum, i) => sum / (counts?.[i] || 1));
  const total = sumBy(sums);
  // ONNX files have splits, but not their gains.
  if (total === 0 && tensors.integers('nodes').length > 4 * (fitted.facts['trees'] as number))
    throwMissingMember(fitted, 'split gains for featureImportances', `use ${alternative}`);
  return sums.map((sum) => sum / (total || 1));
});

/** Outputs × columns. */
export const readCoefficients = cachePerModel((fitted): number[][] => {
  if (!isLinear(fitted)) {
    const alternative = hasTrees(fitted) ? 'featureImportances' : 'explain(X)';
    throwMissingMember(fitted, 'coef', `it is not linear; use ${alternative}`);
  }
  const [weights, length] = [readFloatTensor(fitted, 'weights')!, fitted.facts.features];
  const outputs = weights.length / length;
  return upTo(outputs).map((k) => Array.from({ length }, (_, j) => weights[j * outputs + k]!));
});

export const readLayers = cachePerModel((fitted) => {
  if (!isInFamily(fitted, 'network') || fitted.facts['layers'] !== undefined) {
    const remedy = isLinear(fitted) ? 'use coef and intercept' : 'they are for hiddenLayerSizes';
    throwMissingMember(fitted, 'coefs or intercepts', remedy);
  }
  return readDenseLayers(fitted.facts as never, createTensorLookup(fitted.tensors));
});

/** Columns × (outputs · rank), in the units of the input and of the label. */
export const readFactors = cachePerModel((fitted): Float32Array[] | undefined => {
  if (!isInFamily(fitted, 'factorization')) return undefined;
  const { features, nComponents, scale, deviation } = fitted.facts as FmFacts;
  const [embeddings, scales] = ['embeddings', 'scales'].map((name) =>
    readFloatTensor(fitted, name),
  );
  const width = (embeddings!.length / features / (nComponents + 1)) * nComponents;
  const factors = new Float32Array(features * width).map((_, i) => {
    const unit = scale * (scales?.[Math.floor(i / width)] ?? 1) * Math.sqrt(deviation);
    return unit * embeddings![i + Math.floor(i / nComponents)]!;
  });
  return upTo(features).map((j) => factors.subarray(j * width, (j + 1) * width));
});

export const countIterations = ({ summary }: Fitted): number => summary.nIter;

/** Early stopping drops the trees after the best round, so that is the last one. */
export function findBestIteration(fitted: Fitted): number {
  if (!isInFamily(fitted, 'boosting'))
    throwMissingMember(
      fitted,
      'bestIteration',
      'it is for gradient boosting; use nIter or history',
    );
  const { trees, outputs } = fitted.facts as Readonly<Record<'trees' | 'outputs', number>>;
  return trees / outputs - 1;
}

/** The trees of a forest, or the rounds of boosting. */
export function countEstimators(fitted: Fitted): number {
  if (!hasTrees(fitted)) throwMissingMember(fitted, 'nEstimators', 'it is for tree models');
  return isInFamily(fitted, 'boosting')
    ? findBestIteration(fitted) + 1
    : (fitted.facts['trees'] as number);
}

/** Returns a function for a row's leaf in each tree, or its one leaf in a decision tree. */
export function createLeafFinder(fitted: Fitted): (row: SampleRow) => number | number[] {
  if (!hasTrees(fitted)) throwMissingMember(fitted, 'leaves for apply', 'it is for tree models');
  const find = createLeafIndexer(fitted as never);
  return isInFamily(fitted, 'tree') ? (row) => find(row)[0]! : find;
}

/** The gap of other losses is relative to the objective. */
export function readDualGap(fitted: Fitted): number {
  const { model, facts, summary } = fitted;
  const isSquared = ['lasso', 'elastic-net'].includes(model) && facts['loss'] === undefined;
  if (isSquared && typeof summary.gap === 'number') return summary.gap;
  return throwMissingMember(fitted, 'dualGap', 'it is for least squares; use summary.gap');
}

export function readOobScore(fitted: Fitted): number {
  const { outOfBagAccuracy, outOfBagR2 } = fitted.summary.metrics ?? {};
  const remedy = 'it needs a random forest with out-of-bag rows; use crossValidate';
  return outOfBagAccuracy ?? outOfBagR2 ?? throwMissingMember(fitted, 'oobScore', remedy);
}

/** A setting of a linear model's penalty, whether the caller or a cross-validation has chosen it. */
export function readSetting(fitted: Fitted, name: 'alpha' | 'C' | 'l1Ratio'): number {
  const { options, facts, model } = fitted;
  const value = {
    alpha: options['ridge-alpha'] ?? facts['lambda'],
    C: options['C'] ?? facts['C'],
    l1Ratio: model === 'lasso' ? 1 : options['l1-ratio'],
  }[name];
  if (typeof value === 'number' && isLinear(fitted)) return value;
  return throwMissingMember(fitted, name, 'getParams() has its hyperparameters');
}
