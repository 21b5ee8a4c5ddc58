// CalibratedClassifierCV: maps a classifier's scores to probabilities, by curves that are fitted to held-out rows.
import { pushAll } from '../../../base/lists.ts';
import { configError, throwConfigError } from '../../../base/errors.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import {
  calibrationMethods,
  chooseCalibratedOutput,
  fitCurves,
} from '../../../models/ensemble/fit-calibration.ts';
import { LinearSVC } from '../estimators/linear-models.ts';
import { getEstimator, hasEstimator, registerEstimator } from '../fitted/fitted-params.ts';
import { defineEnsemble, type Combination } from './ensemble-class.ts';
import { collectOutputs, throwNoRows } from './held-out.ts';
import { describeMember } from './member-models.ts';
import { nameClasses } from './member-outputs.ts';
import {
  ensembleKeys,
  foldKeys,
  type DecisionOptions,
  type EnsembleClassifier,
  type EnsembleFoldOptions,
  type EnsembleMember,
  type EnsembleOptions,
} from './options.ts';
import {
  isFrozen,
  iterateFolds,
  findTwoClasses,
  readTargets,
  type HeldOutFold,
  type TrainedMember,
  type Training,
  createWeigher,
} from './training.ts';
import { thresholdOptionKeys } from '../options/threshold.ts';

/** Options of `CalibratedClassifierCV`. */
export type CalibratedClassifierCVOptions = EnsembleOptions &
  EnsembleFoldOptions &
  DecisionOptions & {
    /** The classifier. A fitted model is only calibrated, on all rows of `fit`. Default: `LinearSVC`. */
    readonly estimator?: EnsembleMember | null;
    /** `'sigmoid'` has two parameters for each class. `'isotonic'` is any rising curve, and needs a thousand rows. Default: `'sigmoid'`. */
    readonly method?: (typeof calibrationMethods)[number];
    /** `true` averages the calibrated model of each fold. `false` calibrates one model of all rows, on out-of-fold scores. Default: `'auto'`, which is `true` unless the classifier is fitted, or a fold holds out a single class. */
    readonly ensemble?: boolean | 'auto';
  };

/** @throws ERR_CONFIG */
function checkOptions({ method = 'sigmoid', ensemble = 'auto' }: CalibratedClassifierCVOptions) {
  if (!calibrationMethods.includes(method))
    throw configError('method must be sigmoid or isotonic', method);
  if (![true, false, 'auto'].includes(ensemble))
    throw configError('ensemble must be true, false or auto', ensemble);
}

/** The stored form of a fold's model. It has the options that the caller gave, and not those of its replay. */
function describeFoldModel(model: object, { name, model: full, stored }: TrainedMember) {
  if (model === full) return stored;
  const own = describeMember(model, name);
  if (!own.training['given'] || !stored.training['given'] || !hasEstimator(full)) return own;
  registerEstimator(model, getEstimator(full));
  return { ...own, training: { ...own.training, given: stored.training['given'] } };
}

/**
 * The folds, and whether they share their curves. The rows of a single class give a flat curve, whatever their scores.
 * @throws ERR_CONFIG if all curves would be flat
 */
async function planCurves(
  training: Training,
  targets: Float64Array,
  ensemble: CalibratedClassifierCVOptions['ensemble'],
) {
  const isFitted = isFrozen(training.members[0]!.estimator);
  if (ensemble === false && !isFitted)
    return { folds: iterateFolds(training, targets), isPooled: true };
  const folds: HeldOutFold[] = [];
  for await (const fold of iterateFolds(training, targets, { storesModels: true }))
    folds.push(fold);
  const counts = folds.map(({ rows }) => findTwoClasses(targets, rows).size);
  if (!counts.includes(1)) return { folds, isPooled: false };
  if (isFitted) throw configError('the rows that calibrate a model need two classes', 'one');
  if (ensemble === true && counts.every((count) => count < 2))
    throwConfigError(
      'with ensemble: true, a fold must hold out two classes, but none does\nuse ensemble: false, or fewer folds',
    );
  return { folds, isPooled: ensemble !== true };
}

async function calibrate(
  training: Training,
  { method = 'sigmoid', ensemble }: CalibratedClassifierCVOptions,
): Promise<Combination> {
  const { members, classes } = training;
  const [member, { signal }] = [members[0]!, training.params];
  const output =
    chooseCalibratedOutput(member.stored) ??
    throwConfigError('estimator must have predictProba or decisionFunction to be calibrated');
  const targets = await runCooperatively(readTargets(training), signal);
  const weigh = await createWeigher(training, true);
  /** Calibrates `model` on the outputs of the folds' models. Nothing if they hold out no row that counts. */
  const calibrateOn = async (model: object, folds: Parameters<typeof collectOutputs>[0]) => {
    const own = nameClasses(model, classes);
    const plan = { outputs: [{ output }], classes: own, targets, signal };
    const { rows, columns, counts } = await collectOutputs(folds, plan);
    if (rows.length === 0) return [];
    const indices = classes.map((name) => own.indexOf(name));
    const fitting = fitCurves(method, {
      columns,
      targets: rows.map((row) => indices[targets[row]!] ?? -1),
      weights: weigh({ rows, counts }) ?? new Float64Array(rows.length).fill(1),
    });
    const calibration = { output, curves: await runCooperatively(fitting, signal) };
    return [{ name: member.name, calibration, model, trained: describeFoldModel(model, member) }];
  };
  const { folds, isPooled } = await planCurves(training, targets, ensemble);
  const calibrated = isPooled ? await calibrateOn(member.model, folds) : [];
  if (!isPooled)
    for await (const fold of folds) pushAll(calibrated, await calibrateOn(fold.models[0]!, [fold]));
  if (calibrated.length === 0) throwNoRows();
  return { combiner: 'mean', members: calibrated };
}

/** The type of a `CalibratedClassifierCV` estimator. */
export interface CalibratedClassifierCV extends EnsembleClassifier<CalibratedClassifierCVOptions> {}

/**
 * Calibrates the probabilities of any classifier, also one that has only a decision function. Use it when a predicted 0.8
 * must come true 80% of the time, as for risk estimates.
 *
 * Main options: `method`, `cv`, `ensemble`.
 *
 * Manual: Calibration, in `perpetuum/docs/guide/calibration.md`.
 * @example const model = await new CalibratedClassifierCV(new RandomForestClassifier(), { method: 'isotonic' }).fit(customers, 'churned');
 */
export const CalibratedClassifierCV: {
  new (
    estimator: EnsembleMember,
    options?: Omit<CalibratedClassifierCVOptions, 'estimator'>,
  ): CalibratedClassifierCV;
  new (options?: CalibratedClassifierCVOptions): CalibratedClassifierCV;
} = defineEnsemble({
  name: 'CalibratedClassifierCV',
  task: 'classification',
  keys: {
    estimator: true,
    method: true,
    ensemble: true,
    ...foldKeys,
    ...thresholdOptionKeys,
    ...ensembleKeys,
  },
  slot: { name: 'estimator', createDefault: () => new LinearSVC() },
  check: checkOptions,
  combine: calibrate,
});
