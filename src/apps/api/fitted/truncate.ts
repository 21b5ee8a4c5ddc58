// `truncate` of a fitted model: cuts its trees, and what it says about its training.
import { configError } from '../../../base/errors.ts';
import type { SettingMap, Settings } from '../../../models/core/settings/settings.ts';
import { countRounds, truncateTrees } from '../../../models/trees/boosting/model.ts';
import type { TrainingHistory } from '../estimators/history.ts';
import { toStoredParams, type GivenParams } from '../options/saved-params.ts';
import { throwMissingMember } from './attributes.ts';
import { getEstimator, hasEstimator, registerEstimator } from './fitted-params.ts';
import { findFitted, type Fitted } from './fitted.ts';
import { isInFamily } from '../../../models/traits/families.ts';

type TreeModel = Parameters<typeof truncateTrees>[0];

function truncateHistory(
  { rounds, training, validation, validationScores }: TrainingHistory,
  nIter: number,
): TrainingHistory {
  const length = rounds.filter((round) => round <= nIter).length;
  return {
    rounds: rounds.slice(0, length),
    training: training.slice(0, length),
    validation: validation.slice(0, length),
    ...(validationScores && { validationScores: validationScores.slice(0, nIter) }),
  };
}

/** A replay of these settings trains the truncated model. */
function truncateSettings({ options, targets, ...others }: Settings, nIter: number): Settings {
  const setting = { value: nIter, source: 'user' } as const;
  const limit = (own: SettingMap): SettingMap => ({
    ...own,
    nEstimators: setting,
    ...(Number(own['rounds']?.value) > nIter && { rounds: setting }),
  });
  const byLevel = Object.entries(targets ?? {}).map(([name, own]) => [name, limit(own)] as const);
  return {
    ...others,
    options: limit(options),
    ...(targets && { targets: Object.fromEntries(byLevel) }),
  };
}

/** `open` makes a model of the same class. @throws ERR_CONFIG unless this is boosting with that many rounds */
export function truncateModel<Model extends object>(
  model: Model,
  rounds: number,
  open: (fitted: Fitted) => Model,
): Model {
  const fitted = findFitted(model)!;
  if (!isInFamily(fitted, 'boosting'))
    throwMissingMember(fitted, 'truncate', 'it is for gradient boosting');
  const trees = fitted as unknown as TreeModel;
  const all = countRounds(trees.facts);
  if (!Number.isInteger(rounds) || rounds < 1 || rounds > all)
    throw configError(`truncate takes a number of rounds from 1 to ${all}`, rounds);
  const cut = truncateTrees(trees, rounds);
  const { summary } = fitted;
  // After a warm start, the summary and the history describe only the added rounds.
  const nIter = Math.max(
    0,
    summary.nIter - (trees.facts.trees - cut.facts.trees) / cut.facts.outputs,
  );
  const history = fitted.history && truncateHistory(fitted.history, nIter);
  const objective = history?.validation.at(-1) ?? history?.training.at(-1) ?? NaN;
  const settings = summary.settings && { settings: truncateSettings(summary.settings, rounds) };
  const changes = { nIter, objective, metrics: {}, ...settings };
  const estimator = hasEstimator(model)
    ? getEstimator(model).clone({ nEstimators: rounds })
    : undefined;
  const { given, ...training } = fitted.training as { readonly given?: GivenParams };
  const params = given && estimator && toStoredParams({ ...given, params: estimator.params });
  const truncated = open({
    ...fitted,
    ...(cut as unknown as Pick<Fitted, 'facts' | 'tensors'>),
    options: { ...fitted.options, 'n-estimators': rounds },
    summary: { ...summary, ...changes },
    ...(history && { history }),
    training: {
      ...training,
      ...changes,
      ...(params && { given: params }),
      ...('history' in training && { history }),
    },
  });
  return estimator ? registerEstimator(truncated, estimator) : truncated;
}
