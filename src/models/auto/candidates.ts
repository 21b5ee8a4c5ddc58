// The models that auto compares on a table: first one of each kind, then variants. And those that it combines.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Defined } from '../core/define.ts';
import type { TrainRequest } from '../core/model.ts';
import {
  formatOptionFlags,
  type ScalarOptions,
  type OptionTable,
} from '../core/options/options.ts';
import { weightOf } from '../core/prepare/sample-weights.ts';
import { elasticNet } from '../linear/lasso/model.ts';
import { logistic } from '../linear/logistic/model.ts';
import { mlr } from '../linear/mlr/model.ts';
import { svm } from '../linear/svm/model.ts';
import { svr } from '../linear/svm/svr.ts';
import { hasUniformScale } from '../core/parallel/moments.ts';
import { dnn } from '../nets/dnn.ts';
import { neighbours } from '../neighbours/model.ts';
import { boosting } from '../trees/boosting/model.ts';
import { extraTrees, randomForest } from '../trees/forest/model.ts';
import { formatMessage } from '../../base/message.ts';

export type Candidate = {
  readonly model: Defined<Samples, OptionTable>;
  readonly options: ScalarOptions;
  /** Replaces the model's default of --max-iter. */
  readonly maxIter?: number;
  /** An ensemble trains it with so many seeds, which share its weight. Default 1. */
  readonly seeds?: number;
};

/**
 * True for rows of word counts, and for other rows of many numbers that are mostly 0: linear models suit them better
 * than trees, and train faster. One-hot categories are sparse too, but do not count as text.
 */
function isTextData({ storage, columns, schema }: Samples): boolean {
  if (storage !== 'csr' || columns <= 2000) return false;
  const wordCounts = (schema?.features ?? []).map((feature) =>
    feature.kind === 'words' ? feature.words.length : 0,
  );
  return wordCounts.length === 0 || 2 * wordCounts.reduce((a, b) => a + b) > columns;
}

/** Nearest neighbours are tried only if rows² · columns is at most this, which takes a few seconds. */
const comparisonsMax = 5e10;

const withStandardize = (data: Samples, options: ScalarOptions = {}): ScalarOptions => ({
  standardize: !hasUniformScale(data),
  ...options,
});

function listLinearCandidates(data: Samples): Candidate[] {
  const { columns, classes } = data;
  const rows = weightOf(data);
  if (data.labels === 'number') {
    return [
      { model: elasticNet, options: withStandardize(data, { cv: 5 }) },
      { model: svr, options: withStandardize(data, { loss: 'epsilon_insensitive' }) },
    ];
  }
  const model = classes.length === 2 ? logistic : mlr;
  const isWide = model === logistic && columns > rows / 10;
  return [
    { model, options: withStandardize(data, { lambda: 1 / rows }) },
    // Tables with many columns for each row need a model that selects columns.
    ...(isWide
      ? [{ model, options: withStandardize(data, { 'l1-ratio': 1, 'lambda-ratio': 0.3 }) }]
      : []),
    { model, options: withStandardize(data, { lambda: 10 / rows }) },
    { model: svm, options: withStandardize(data, { 'calibration-folds': 5 }) },
  ];
}

/** `taskOptions`: options passed to the candidates that support both classification and regression. */
export function listCandidates(
  data: Samples,
  taskOptions: ScalarOptions = {},
): readonly Candidate[] {
  const trees = [randomForest, boosting].map((model): Candidate => ({
    model,
    options: taskOptions,
  }));
  const allowsNeighbours = data.rows ** 2 * data.columns <= comparisonsMax;
  const [first, ...linear] = listLinearCandidates(data);
  return [
    ...(first === undefined ? [] : [first]),
    ...(isTextData(data) ? [] : trees),
    ...(allowsNeighbours ? [{ model: neighbours, options: taskOptions }] : []),
    ...linear,
    { model: dnn, options: taskOptions },
  ];
}

/**
 * Five models that err in different ways, the quickest first. The network and the extra trees may overfit: on their own
 * they often lose, but they add the most to the others.
 */
export function listMembers(data: Samples, taskOptions: ScalarOptions): readonly Candidate[] {
  const [linear] = listLinearCandidates(data) as [Candidate];
  const penalty = data.labels === 'number' ? { cv: 3, path: 12 } : { lambda: 3 / weightOf(data) };
  const add = (model: Candidate['model'], options: ScalarOptions): Candidate => ({
    model,
    options: { ...taskOptions, ...options },
  });
  const sampling = { subsample: 0.8, 'max-features': 0.5 };
  const shallow = { 'max-depth': 3, 'min-samples-leaf': 5, 'reg-lambda': 5, ...sampling };
  const network = { 'hidden-layer-sizes': '64,64', activation: 'gelu', 'weight-decay': 0.001 };
  const deepTrees = [
    add(extraTrees, { 'n-estimators': 50, 'min-samples-leaf': 2, 'max-features': 0.6 }),
    add(boosting, {}),
  ];
  return [
    { ...linear, options: { ...linear.options, ...penalty } },
    add(boosting, shallow),
    { ...add(dnn, { ...network, 'validation-fraction': 0 }), maxIter: 30, seeds: 2 },
    ...(isTextData(data) ? [] : deepTrees),
  ];
}

/** The candidate's options with every fold count capped at `rows`. */
export const capFolds = ({ options }: Pick<Candidate, 'options'>, rows: number): ScalarOptions =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]) => {
      const maxFolds = rows > 1 ? rows : 0;
      return [
        name,
        ['cv', 'calibration-folds'].includes(name) ? Math.min(Number(value), maxFolds) : value,
      ];
    }),
  );

/** The request that trains the candidate on so many rows. */
export const applyCandidate = (
  candidate: Candidate,
  request: TrainRequest<Samples>,
  rows: number,
): TrainRequest<Samples> => ({
  ...request,
  options: capFolds(candidate, rows),
  maxIter: request.maxIter ?? candidate.maxIter,
});

/** The candidate as a command line, such as `logistic --lambda 0.01 --standardize`. */
export function formatCandidate({ model, options }: Candidate): string {
  const rounded = Object.entries(options).map(([name, value]) => {
    return [name, typeof value === 'number' ? Number(value.toPrecision(3)) : value] as const;
  });
  return `${model.name} ${formatMessage(formatOptionFlags(Object.fromEntries(rounded)))}`.trimEnd();
}
