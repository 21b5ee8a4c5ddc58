// StackingClassifier and StackingRegressor: a final estimator learns from the out-of-fold predictions of the members
// (Wolpert 1992, "Stacked generalization").
import { configError, throwConfigError } from '../../../base/errors.ts';
import { upTo } from '../../../base/lists.ts';
import { camelCase } from '../../../base/name-case.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, mapInSteps } from '../../../base/steps.ts';
import { countOutputColumns } from '../../../models/ensemble/outputs.ts';
import { hasOutput } from '../../../models/ensemble/stored.ts';
import { findLoadSpec } from '../estimators/estimator-class.ts';
import { LogisticRegression } from '../estimators/linear-models.ts';
import { markCaptured } from '../inputs/capture-input.ts';
import { isMatrix } from '../inputs/rows.ts';
import { omitColumns, selectRows } from '../inputs/selection.ts';
import { RidgeCV } from '../selection/linear-cv.ts';
import { defineEnsemble, type Combination, type EnsembleSpec } from './ensemble-class.ts';
import type { StackMembers } from './ensemble-model.ts';
import { collectOutputs, createPredictor, throwNoRows, type HeldOutOutputs } from './held-out.ts';
import { describeMember } from './member-models.ts';
import { listLabels, outputMethods, type MemberOutput } from './member-outputs.ts';
import {
  ensembleKeys,
  foldKeys,
  type DecisionOptions,
  type EnsembleClassifier,
  type EnsembleConstructor,
  type EnsembleFoldOptions,
  type EnsembleMember,
  type EnsembleOptions,
  type EnsembleRegressor,
  type NamedEstimators,
} from './options.ts';
import { appendOutputs } from './passthrough.ts';
import {
  checkTask,
  configurePart,
  fitPart,
  isFrozen,
  iterateFolds,
  readTargets,
  type Part,
  type TrainedMember,
  type Training,
  createWeigher,
} from './training.ts';
import { takeMetadata, omitOffsets } from '../inputs/row-metadata.ts';
import { thresholdOptionKeys } from '../options/threshold.ts';

/** Options of `StackingRegressor`. */
export type StackingRegressorOptions = EnsembleOptions &
  EnsembleFoldOptions & {
    /** The members, each with its name. */
    readonly estimators: NamedEstimators;
    /** Learns from the members' out-of-fold predictions. Default: `LogisticRegression`, or for numbers `RidgeCV` with `standardize`. */
    readonly finalEstimator?: EnsembleMember | null;
    /** The final estimator also gets the columns of the data. Default: false. */
    readonly passthrough?: boolean;
  };

/** Options of `StackingClassifier`. */
export type StackingClassifierOptions = StackingRegressorOptions &
  DecisionOptions & {
    /** What the final estimator gets of each member. `'auto'`: the log odds of its probabilities, or else the first of the others that it has. Default: `'auto'`. */
    readonly stackMethod?:
      | 'auto'
      | 'predictProba'
      | 'decisionFunction'
      | 'predict'
      | 'predict_proba'
      | 'decision_function';
  };

type OutputKind = MemberOutput['output'];

/** The outputs that `stackMethod` allows, the preferred one first. @throws ERR_CONFIG */
function listAllowedOutputs({ stackMethod = 'auto' }: StackingClassifierOptions): OutputKind[] {
  // A logistic regression can reproduce a member from its log odds, but not from its probabilities.
  if (stackMethod === 'auto') return ['log-odds', 'scores', 'prediction'];
  const method = camelCase(String(stackMethod).replaceAll('_', '-'));
  const plain = ['probabilities', 'scores', 'prediction'] as const;
  const allowed = plain.filter((one) => outputMethods[one] === method);
  if (allowed.length > 0) return allowed;
  throw configError(
    'stackMethod must be auto, predictProba, decisionFunction or predict',
    stackMethod,
  );
}

/** @throws ERR_CONFIG if the member has none of the allowed outputs */
function chooseOutput(
  { name, stored }: TrainedMember,
  allowed: readonly OutputKind[],
  rowCount: number,
): MemberOutput {
  const output =
    allowed.find(
      (one) => one === 'prediction' || hasOutput(stored, one === 'scores' ? one : 'probabilities'),
    ) ?? throwConfigError(`${name} has no ${outputMethods[allowed[0]!]}: use stackMethod: 'auto'`);
  // By Laplace's rule of succession, the rows cannot confirm a smaller probability.
  return output === 'log-odds' ? { output, minProbability: 1 / (rowCount + 2) } : { output };
}

/** Names for the outputs in a table. A dot would make a nested column. */
function nameOutputs({ members, classes }: Training, outputs: readonly MemberOutput[]): string[] {
  return outputs.flatMap(({ output }, m) =>
    upTo(countOutputColumns(output, classes.length)).map(
      (j) => `output ${m}_${j} of ${members[m]!.name.replaceAll('.', ' ')}`,
    ),
  );
}

/** The rows of the final estimator. The members' outputs include the offsets. `names`: those of the outputs, with `passthrough`. */
function* createFinalRows(
  { features, y, all, columns: named }: Training,
  { rows, columns }: HeldOutOutputs,
  names: readonly string[] | undefined,
) {
  const metadata = yield* takeMetadata(omitOffsets(all), rows);
  if (names === undefined) return { X: columns, metadata };
  const { X } = yield* selectRows(yield* omitColumns(features, [y, ...named]), undefined, rows);
  return { X: yield* appendOutputs(X, columns, names), metadata };
}

/** The options that the final estimator shares. `names`: those of the outputs, if it reads a table. */
function selectSharedParams({ params }: Training, names: readonly string[] | undefined) {
  const { table, ...others } = params;
  if (names === undefined || table === undefined) return others;
  const columns = table.columns && { columns: [...table.columns, ...names] };
  return { ...others, table: { ...table, ...columns } };
}

async function stackMembers(
  training: Training,
  options: StackingClassifierOptions,
  final: Part,
): Promise<Combination> {
  const { members, classes, labels, task, features } = training;
  const { signal } = training.params;
  checkTask('finalEstimator', findLoadSpec(final.constructor)?.classifies, task);
  const allowed = task === 'regression' ? ['prediction' as const] : listAllowedOutputs(options);
  const targets = await runCooperatively(readTargets(training), signal);
  // The final estimator cannot predict a class that the ensemble lacks.
  const known = task === 'regression' ? targets : targets.map((k) => (k < 0 ? NaN : k));
  const rowCount = known.reduce((count, k) => count + Number(!Number.isNaN(k)), 0);
  const outputs = members.map((member) => chooseOutput(member, allowed, rowCount));
  const plan = { outputs, classes, targets: known, signal };
  const folds = iterateFolds(training, known, { predict: createPredictor(plan) });
  const heldOut = await collectOutputs(folds, plan);
  if (heldOut.rows.length === 0) throwNoRows();
  const names = options.passthrough === true ? nameOutputs(training, outputs) : undefined;
  const { X, metadata } = await runCooperatively(createFinalRows(training, heldOut, names), signal);
  const readLabel = (row: number) => labels[known[row]!] ?? known[row];
  const labelling = mapInSteps(heldOut.rows.length, cellCost, (i) => readLabel(heldOut.rows[i]!));
  const y = await runCooperatively(labelling, signal);
  // Nobody else has these rows, so `fit` need not copy them before it returns.
  markCaptured(X);
  const tableNames = isMatrix(features) ? undefined : names;
  const estimator = configurePart(final, selectSharedParams(training, tableNames));
  // The default penalty must not depend on the unit of the weights.
  const sampleWeight = (await createWeigher(training, !options.finalEstimator))(heldOut);
  const weighted = { ...metadata, ...(sampleWeight && { sampleWeight }) };
  const model = await fitPart(estimator, { X, y, metadata: weighted }, signal);
  checkTask('finalEstimator', listLabels(model).length > 0, task);
  const trained = describeMember(model, 'finalEstimator');
  const own = trained.facts.schema?.features;
  // A baseline reads no column, and a table's reader may leave out a constant one.
  const inputColumns = (trained.facts.features === 0 ? [] : tableNames)?.map(
    (name) => own?.find((feature) => feature.name === name)?.to ?? -1,
  );
  const inputs = outputs.map((output, member) => ({ member, ...output }));
  return {
    combiner: 'final',
    members: [
      ...members.map((one) => ({
        name: one.name,
        weight: 0,
        model: one.model,
        trained: one.stored,
      })),
      { name: 'finalEstimator', inputs, ...(inputColumns && { inputColumns }), model, trained },
    ],
  };
}

/**
 * Each of K classes has a coefficient for all K log probabilities of a member, although its own one suffices. A penalty that
 * grows with the K − 1 others keeps them from fitting noise. With `passthrough`, the final estimator chooses its own.
 */
const choosePenalty = (
  { classes }: Training,
  { stackMethod = 'auto', passthrough }: StackingClassifierOptions,
) =>
  classes.length > 2 && stackMethod === 'auto' && !passthrough
    ? { C: 1 / (classes.length - 1) }
    : {};

const keys = {
  estimators: true,
  finalEstimator: true,
  passthrough: 'boolean',
  ...foldKeys,
  ...ensembleKeys,
} as const;

/** What the two classes share. */
const describeStack = (createDefault: () => Part) =>
  ({
    slot: { name: 'finalEstimator', createDefault },
    check(options) {
      listAllowedOutputs(options);
      if (options.finalEstimator && isFrozen(options.finalEstimator as Part))
        throw configError('finalEstimator must be an estimator', 'a fitted model');
    },
    combine(training, options) {
      const final =
        options.finalEstimator ?? createDefault().clone!(choosePenalty(training, options) as never);
      return stackMembers(training, options, final as Part);
    },
  }) satisfies Partial<EnsembleSpec<StackingClassifierOptions>>;

/** The type of a `StackingClassifier` estimator. */
export interface StackingClassifier extends EnsembleClassifier<
  StackingClassifierOptions,
  StackMembers
> {}

/**
 * Fits several classifiers, and a final one to their out-of-fold predictions. Use it to combine models of unequal
 * quality: it learns their weights, at the cost of a cross-validation.
 *
 * Main options: `estimators`, `finalEstimator`, `cv`, `passthrough`.
 *
 * Manual: Voting and stacking, in `perpetuum/docs/guide/voting-and-stacking.md`.
 * @example const model = await new StackingClassifier([['linear', new LogisticRegression()], ['forest', new RandomForestClassifier()]]).fit(customers, 'churned');
 */
export const StackingClassifier: EnsembleConstructor<
  StackingClassifierOptions,
  StackingClassifier
> = defineEnsemble({
  name: 'StackingClassifier',
  task: 'classification',
  keys: { ...keys, stackMethod: true, ...thresholdOptionKeys },
  ...describeStack(() => new LogisticRegression()),
});

/** The type of a `StackingRegressor` estimator. */
export interface StackingRegressor extends EnsembleRegressor<
  StackingRegressorOptions,
  StackMembers
> {}

/**
 * Fits several regressors, and a final one to their out-of-fold predictions. Use it to combine models of unequal quality:
 * it learns their weights, at the cost of a cross-validation.
 *
 * Main options: `estimators`, `finalEstimator`, `cv`, `passthrough`.
 *
 * Manual: Voting and stacking, in `perpetuum/docs/guide/voting-and-stacking.md`.
 * @example const model = await new StackingRegressor([['linear', new Ridge()], ['trees', new GradientBoostingRegressor()]]).fit(houses, 'price');
 */
export const StackingRegressor: EnsembleConstructor<StackingRegressorOptions, StackingRegressor> =
  defineEnsemble({
    name: 'StackingRegressor',
    task: 'regression',
    keys,
    ...describeStack(() => new RidgeCV({ standardize: true })),
  });
