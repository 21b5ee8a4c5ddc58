// A model's `history` in the forms of scikit-learn and XGBoost.
import { camelCase } from '../../../base/name-case.ts';
import { throwMissingMember } from './attributes.ts';
import type { Fitted } from './fitted.ts';
import { emptyHistory } from '../estimators/history.ts';
import { isInFamily } from '../../../models/traits/families.ts';

type Curves = Record<string, number[]>;

/** Boosting also reports round 0, before its first tree. */
const dropStart = ({ history }: Fitted, curve: readonly number[]) =>
  curve.slice(Number(history?.rounds[0] === 0));

export function readLossCurve(fitted: Fitted): number[] {
  const { training } = fitted.history ?? emptyHistory;
  if (training.length > 0) return dropStart(fitted, training);
  return throwMissingMember(
    fitted,
    'lossCurve',
    'none was recorded or saved; use summary.objective',
  );
}

/** A loss curve as the metric that XGBoost has for it. */
function convertLosses(fitted: Fitted, curve: readonly number[]): Curves {
  const { link, loss } = fitted.facts;
  const values = dropStart(fitted, curve);
  if ('customObjective' in fitted.facts) return { loss: values };
  if (link === 'logistic') return { logloss: values };
  if (link === 'softmax') return { mlogloss: values };
  if (fitted.facts.task === 'ranking') return { ndcg: values.map((value) => 1 - value) };
  return link === 'sum' && !loss
    ? { rmse: values.map((value) => Math.sqrt(2 * value)) }
    : { loss: values };
}

const xgboostNames: Readonly<Record<string, string>> = {
  'average-precision': 'aucpr',
  'mean-absolute-error': 'mae',
};

/** The last curve is the one that early stopping follows. */
function readValidationCurves(fitted: Fitted, member: string): Curves {
  const { validation, validationScores } = fitted.history ?? emptyHistory;
  if (!isInFamily(fitted, 'boosting') || validation.length === 0)
    throwMissingMember(
      fitted,
      member,
      'it needs gradient boosting with evalSet or validationFraction; use history',
    );
  const losses = convertLosses(fitted, validation);
  const metric = (fitted.options['eval-metric'] ?? 'loss') as string;
  if (metric === 'loss' || (metric === 'log-loss' && !('loss' in losses))) return losses;
  const scores =
    validationScores ??
    throwMissingMember(fitted, member, 'it was saved without its evalMetric curve; use history');
  const name = (fitted.facts['customMetric'] as string | undefined) ?? xgboostNames[metric];
  return { ...losses, [name ?? camelCase(metric)]: [...scores] };
}

export function readEvalsResult(fitted: Fitted): Record<string, Curves> {
  const last = readValidationCurves(fitted, 'evalsResult');
  const { count = 1, training = -1 } = fitted.evalSets ?? {};
  return {
    ...(training >= 0 && {
      [`validation_${training}`]: convertLosses(fitted, fitted.history!.training),
    }),
    [`validation_${count - 1}`]: last,
  };
}

export const readBestScore = (fitted: Fitted): number =>
  Object.values(readValidationCurves(fitted, 'bestScore')).at(-1)![fitted.summary.nIter - 1]!;
