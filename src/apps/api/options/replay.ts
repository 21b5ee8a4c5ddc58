// The option `settings` of an estimator: takes the settings of a fitted model in place of its defaults.
import { throwConfigError } from '../../../base/errors.ts';
import { inputSettings } from '../../../jobs/resolve/collect-settings.ts';
import {
  checkReplayedModel,
  checkReplayIsSingle,
  createReplaySource,
  incompleteReplayWarning,
  listSettingValues,
  selectDecision,
  selectReplayed,
} from '../../../jobs/resolve/replay.ts';
import type { TrainJob } from '../../../jobs/job.ts';
import type { LooseModel } from '../../../models/core/model.ts';
import type { ModelOptions } from '../../../models/core/options/options.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import { findFitted } from '../fitted/fitted.ts';
import { formatForLibrary } from './option-names.ts';
import type { Labelling } from '../../../engine/dataset/dataset.ts';
import { addSources, type OptionSources } from '../../../models/core/settings/sources.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { warn } from '../calls/warnings.ts';

/** The options of a fit, with what its class has added. */
export type ResolvedParams = FitOptions &
  Pick<TrainJob, 'replay'> & {
    readonly sources?: OptionSources;
    /** The options that a warm start has taken from its model. */
    readonly inherited?: ModelOptions;
  };

type Replaying = Pick<LooseModel, 'name' | 'options' | 'linkedSettings'>;

/**
 * The options with the replayed values, and the one of `models` that they are for.
 * @throws ERR_CONFIG if `settings` is no model, or one of another kind or task
 */
export function applyReplay<Params extends ResolvedParams, Model extends Replaying>(
  params: Params,
  models: readonly Model[],
  {
    labels,
    y,
    roles,
  }: {
    readonly labels?: Labelling;
    readonly y?: unknown;
    readonly roles?: object | undefined;
  } = {},
): { readonly params: Params; readonly model?: Model } {
  const { settings: from, table, sources = {} } = params;
  if (from === undefined) return { params };
  const fitted =
    findFitted(from) ??
    throwConfigError('settings must be a model returned by fit or load, or a step of a pipeline');
  const { settings } = fitted.summary;
  const model = models.find(({ name }) => name === fitted.model) ?? models[0]!;
  // Classes of one model, such as Ridge and LinearRegression, differ in options that they do not take.
  const { className } = params as { readonly className?: string };
  const { estimator = className } = fitted.training as { readonly estimator?: string };
  const source = createReplaySource(fitted, settings);
  checkReplayIsSingle(params);
  if (className && ![className, estimator].some((name) => /^Auto[CR]/.test(name!)))
    checkReplayedModel(className, estimator!);
  checkReplayedModel(model.name, source.model);
  if (settings === undefined)
    warn(formatForLibrary(incompleteReplayWarning), 'INCOMPLETE_SETTINGS');
  const stored = source.settings.input?.['label']?.value;
  const isOtherLabel = typeof y === 'string' && y !== (stored ?? y);
  const replayed = selectReplayed(model, source, {
    sources: isOtherLabel ? addSources(sources, ['label'], 'implied') : sources,
    values: { ...params, ...omitUndefined({ ...roles }), label: y },
    isUpdate: Boolean(params.warmStart),
  });
  const task = source.settings.options['task']?.value;
  const { task: ownTask = labels === 'class' ? 'classification' : task } = params as {
    readonly task?: string;
  };
  if (task !== undefined && task !== 'auto' && ownTask !== task)
    throwConfigError(
      `settings must be those of a model for ${String(ownTask)}, got ${String(task)}`,
    );
  const replayedParams = {
    ...params,
    ...listSettingValues(replayed.input, [...inputSettings.corpus, 'positive']),
    ...selectDecision(replayed),
    ...listSettingValues(replayed.options),
    table: { ...listSettingValues(replayed.input, inputSettings.table), ...table },
    sources: addSources(sources, Object.keys(replayed.options), 'replay'),
    replay: { settings: replayed, template: source.template },
  };
  return { params: replayedParams, model };
}
