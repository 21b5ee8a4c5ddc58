// The settings of a job on files: takes those of the saved model that --settings names, and says which are the user's.
import { broadcast } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { kebabCase, listDefaults } from '../../models/core/options/options.ts';
import type { Settings } from '../../models/core/settings/settings.ts';
import { readCardOptions } from '../../models/store/card.ts';
import { inputSettings } from '../resolve/collect-settings.ts';
import {
  checkReplayedModel,
  checkReplayIsSingle,
  createReplaySource,
  incompleteReplayWarning,
  listSettingValues,
  selectDecision,
  selectReplayed,
  type ReplaySource,
} from '../resolve/replay.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { editMessage } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { describeEarlyStop } from '../../models/core/save/early-stop.ts';
import { addSources, type OptionSources } from '../../models/core/settings/sources.ts';
import { omitUndefined } from '../../base/optional-fields.ts';
import { toThresholdSpec } from '../options/shared-fields.ts';

/** The options about the input, in one flat record. */
export const flattenInput = ({ input, apart, wish }: TrainJob) => ({
  ...input.table,
  ...input.corpus,
  ...input.columns,
  ...input.imageSize,
  ...apart,
  label: input.label === 'last' ? undefined : input.label,
  positive: wish?.label,
  threshold: wish?.threshold,
  costs: wish?.costs,
});

/** Who has set the options of a job as it was requested. A job without `sources` has no defaults among its options. */
export function listJobSources(job: TrainJob): OptionSources {
  const others = omitUndefined({
    ...(!job.sources && !job.replay && job.options),
    ...flattenInput(job),
  });
  const own = addSources(job.sources ?? {}, Object.keys(others), 'implied');
  return addSources(own, Object.keys(job.replay?.settings.options ?? {}), 'replay');
}

/** Rank 0 reads the card. @throws ERR_CHECKPOINT if `path` is not a model */
export const readReplaySource = (path: string, world: World, hooks: JobHooks) =>
  broadcast(world, async (): Promise<ReplaySource> => {
    const { readCardAt } = await import('#node-lazy/models/store/saved');
    const { card } = await readCardAt(path).catch((thrown: unknown) => {
      throw editMessage(thrown, (text) => msg`--settings: ${text}`);
    });
    const settings = card.training['settings'] as Settings | undefined;
    const model = card.facts.program ?? card.model;
    const source = createReplaySource({ ...card, model, options: readCardOptions(card) }, settings);
    if (settings === undefined) hooks.onEvent({ kind: 'warning', text: incompleteReplayWarning });
    const text = describeEarlyStop(path, card);
    if (text !== undefined) hooks.onEvent({ kind: 'warning', text, code: 'STOPPED_EARLY' });
    return source;
  });

/** The job with the replayed settings. One for `auto` becomes one for `model`. @throws ERR_CONFIG */
export function applyReplay(job: TrainJob, model: LooseModel, source: ReplaySource): TrainJob {
  const sources = listJobSources(job);
  const isAuto = job.model === 'auto';
  if (isAuto) checkReplayIsSingle(job.options);
  else checkReplayedModel(job.model, source.model);
  const replayed = selectReplayed(model, source, {
    sources,
    values: { ...job.options, label: job.input.label },
    isUpdate: job.warmStart !== undefined,
  });
  const { maxIter, tol, randomState, ...values } = listSettingValues(replayed.options);
  const flags = Object.entries(values).map(([name, value]) => [kebabCase(name), value] as const);
  const options = Object.entries({
    ...(isAuto && listDefaults(model.options)),
    ...job.options,
    ...Object.fromEntries(flags),
  }).filter(
    ([name]) =>
      (!isAuto && name in job.options) || model.options.some((option) => option.name === name),
  );
  const merge = <Group extends object>(group: keyof typeof inputSettings, own?: Group) => {
    const merged = { ...listSettingValues(replayed.input, inputSettings[group]), ...own };
    return Object.keys(merged).length > 0 && { [group]: merged as Group };
  };
  const { input } = job;
  const { label = input.label, positive } = listSettingValues(replayed.input);
  const decision = toThresholdSpec(selectDecision(replayed));
  const wish = {
    ...(positive !== undefined && { label: String(positive) }),
    ...decision,
    ...job.wish,
  };
  return {
    ...job,
    model: source.model,
    options: Object.fromEntries(options) as TrainJob['options'],
    maxIter: job.maxIter ?? (maxIter as number | undefined),
    tol: job.tol ?? (tol as number | undefined),
    randomState: (randomState as number | undefined) ?? job.randomState,
    input: {
      ...input,
      label: String(label),
      ...(model.input === 'corpus' ? merge('corpus', input.corpus) : merge('table', input.table)),
      ...merge('columns', input.columns),
      ...merge('imageSize', input.imageSize),
    },
    ...merge('apart', job.apart),
    ...(Object.keys(wish).length > 0 && { wish }),
    ...(decision.costs && { holdout: { ...job.holdout, asked: true } }),
    replay: { settings: replayed, template: source.template },
  };
}
