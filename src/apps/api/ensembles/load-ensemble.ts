// Opens a saved ensemble for `load`: its members, and the estimator that fitted it.
import { SystemError } from '../../../base/errors.ts';
import { findLoadSpec } from '../estimators/estimator-class.ts';
import { AutoClassifier, AutoRegressor } from '../estimators/predicting.ts';
import { registerEstimator } from '../fitted/fitted-params.ts';
import type { Fitted } from '../fitted/fitted.ts';
import type { ModelSource } from '../fitted/model-source.ts';
import { readGivenParams, type GivenParams } from '../options/saved-params.ts';
import { CalibratedClassifierCV } from './calibration.ts';
import { restoreEnsembleEstimator } from './ensemble-class.ts';
import { openEnsembleModel } from './ensemble-model.ts';
import { listMemberSources } from './member-models.ts';
import { StackingClassifier, StackingRegressor } from './stacking.ts';
import { VotingClassifier, VotingRegressor } from './voting.ts';

const classes = [
  CalibratedClassifierCV,
  StackingClassifier,
  StackingRegressor,
  VotingClassifier,
  VotingRegressor,
];

type LoadRequest = {
  /** For messages. */
  readonly name: string;
  /** The class that the caller expects, if any. */
  readonly type?: unknown;
  readonly loadMember: (source: ModelSource) => Promise<object>;
};

/** An ensemble that none of `classes` has fitted is the result of `auto`. @throws ERR_CONFIG if `type` is another class */
export async function loadEnsemble(
  fitted: Fitted,
  { name, type, loadMember }: LoadRequest,
): Promise<object> {
  const given = fitted.training['given'] as GivenParams | undefined;
  const Own = classes.find((one) => one.name === fitted.training['estimator']);
  const Auto = fitted.facts.task === 'regression' ? AutoRegressor : AutoClassifier;
  const Type = Own ?? Auto;
  if ((type ?? Type) !== Type)
    throw new SystemError('ERR_CONFIG', `${name} contains an ensemble: use load(…, ${Type.name})`);
  const models: object[] = [];
  for (const source of listMemberSources(name, fitted)) models.push(await loadMember(source));
  const model = openEnsembleModel(fitted, models, {});
  if (Own === undefined) {
    const params = readGivenParams(fitted, Auto.name, model) ?? { ensemble: true };
    return registerEstimator(model, findLoadSpec(Auto)!.restore(params));
  }
  return given
    ? registerEstimator(model, restoreEnsembleEstimator(Own, given.params, models))
    : model;
}
