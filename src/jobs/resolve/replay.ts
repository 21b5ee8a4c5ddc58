// Replays the settings of a trained model in a new training. They count as given, unless the user has set another value.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { SamplesOptions } from '../../data/load/sample-options.ts';
import type { LooseModel, SharedFacts } from '../../models/core/model.ts';
import { camelCase } from '../../models/core/options/options.ts';
import type { SettingMap, Settings } from '../../models/core/settings/settings.ts';

/** What a replay takes of a trained model. */
export type ReplaySource = {
  readonly model: string;
  readonly settings: Settings;
  readonly template: NonNullable<SamplesOptions['template']>;
  readonly threshold: number | undefined;
};

type TrainedWith = {
  readonly model: string;
  readonly facts: SharedFacts;
  readonly options: Readonly<Record<string, unknown>>;
};

export const incompleteReplayWarning = msg`--settings: the model is from a version that stored only options and column types; the other settings are chosen again`;

/** `settings`: undefined for a model of an earlier version, whose options stand in for them. */
export function createReplaySource(
  { model, facts, options }: TrainedWith,
  settings: Settings | undefined,
): ReplaySource {
  const { schema, classes = [], task = options['task'], operatingPoint } = facts;
  const listed = Object.entries({ ...options, ...(task !== undefined && { task }) }).map(
    ([name, value]) => [camelCase(name), { value, source: 'replay' }] as const,
  );
  return {
    model,
    settings: settings ?? { options: Object.fromEntries(listed) as SettingMap },
    template: { classes, ...(schema && { schema }) },
    threshold: operatingPoint?.threshold,
  };
}

/** @throws ERR_CONFIG unless the settings are for the model `name` */
export function checkReplayedModel(name: string, { model }: ReplaySource): void {
  if (name === model) return;
  const rule = msg`--settings must be those of a ${name} model, got those of ${model}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\ntrain ${model}, or remove --settings`);
}

/** The page is an output of one training. */
const unreplayedOptions = ['page'];

/** The stored settings without those that the user has replaced. `userNames`: as in programs. */
export function selectReplayed(
  { linkedSettings = [] }: Pick<LooseModel, 'linkedSettings'>,
  { options, input = {}, targets }: Settings,
  userNames: readonly string[],
): Settings {
  const linked = linkedSettings.filter((group) => group.some((name) => userNames.includes(name)));
  const replaced = new Set([...unreplayedOptions, ...userNames, ...linked.flat()]);
  const select = (settings: SettingMap): SettingMap =>
    Object.fromEntries(
      Object.entries(settings)
        .filter(([name]) => !replaced.has(name))
        .map(([name, { value }]) => [name, { value, source: 'replay' }]),
    );
  const byTarget = Object.entries(targets ?? {}).map(([name, own]) => [name, select(own)] as const);
  return {
    options: select(options),
    input: select(input),
    ...(targets && { targets: Object.fromEntries(byTarget) }),
  };
}

/** The values of those settings that have one of these names, if any are given. */
export const listSettingValues = (settings: SettingMap = {}, names?: readonly string[]) =>
  Object.fromEntries(
    Object.entries(settings).flatMap(([name, { value }]) =>
      (names?.includes(name) ?? true) ? [[name, value] as const] : [],
    ),
  );
