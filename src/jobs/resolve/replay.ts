// Replays the settings of a model's last full training. They count as given, unless the user has set another value. What rules
// and trials chose is converted to the units of the data (../../models/core/settings/resolver.ts), or chosen again if the
// problem has changed.
import { editMessage, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { SamplesOptions } from '../../data/load/sample-options.ts';
import type { LooseModel, SharedFacts } from '../../models/core/model.ts';
import { camelCase } from '../../models/core/options/options.ts';
import { isPerRun } from '../../models/core/options/per-run.ts';
import { toOptionText } from '../../base/option-text.ts';
import {
  isChoice,
  isConverted,
  penaltyNames,
  toReplayed,
  type Setting,
  type SettingMap,
  type Settings,
} from '../../models/core/settings/settings.ts';
import { isEnsemble } from '../../models/ensemble/stored.ts';
import { omitUndefined } from '../../base/optional-fields.ts';
import { nameTargets, runLengths, selectFullTraining } from './collect-settings.ts';
import { isSetByUser, type OptionSources } from '../../models/core/settings/sources.ts';

/** What a replay takes of a trained model. */
export type ReplaySource = {
  readonly model: string;
  readonly settings: Settings;
  readonly hasMargins: boolean;
  readonly template: NonNullable<SamplesOptions['template']>;
};

type TrainedWith = {
  readonly model: string;
  readonly facts: SharedFacts;
  readonly options: Readonly<Record<string, unknown>>;
};

export const incompleteReplayWarning = msg`the model of --settings is from a version that stored only options and column types; the other settings are chosen again`;

/** The settings that a model of an earlier version shows in its options and facts. */
function inferSettings({ facts, options }: TrainedWith): Settings {
  const { schema, task = options['task'], positiveClass: positive } = facts;
  const tfIdf = schema?.features.some((feature) => 'rarity' in feature) === true || undefined;
  const input = {
    label: nameTargets(schema),
    positive,
    tfIdf,
    missingValues: schema?.missingValues,
  };
  const describe = (values: Readonly<Record<string, unknown>>) =>
    Object.fromEntries(
      Object.entries(omitUndefined(values)).map(([name, value]) => [
        camelCase(name),
        { value, source: 'replay' },
      ]),
    ) as SettingMap;
  return { options: describe({ ...options, task }), input: describe(input) };
}

/** `stored`: undefined for a model of an earlier version. @throws ERR_CONFIG for an ensemble */
export function createReplaySource(
  trained: TrainedWith,
  stored: Settings | undefined,
): ReplaySource {
  if (isEnsemble(trained)) {
    const rule = msg`--settings must come from a single model, but comes from an ensemble`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nremove --settings, and train it again`);
  }
  const { schema, classes = [], features, operatingPoint } = trained.facts;
  const settings = stored
    ? { input: stored.input ?? {}, ...selectFullTraining(stored) }
    : inferSettings(trained);
  const threshold = operatingPoint && {
    value: operatingPoint.threshold,
    source: 'replay' as const,
  };
  return {
    model: trained.model,
    hasMargins: trained.facts.baseMargin !== undefined,
    settings: { ...settings, input: { ...settings.input, ...(threshold && { threshold }) } },
    template: { classes, ...(schema ? { schema } : features !== undefined && { features }) },
  };
}

/** Warns where the new model will not take the same rows, or give the same classes, as the one whose settings it has. */
export function listReplayWarnings(template: ReplaySource['template'], data: Dataset): Message[] {
  if (data.kind !== 'samples') return [];
  const { classes, schema, features = data.columns } = template;
  const warnings: Message[] = [];
  const model = msg`the model of --settings`;
  // A sparse batch may just have no value in the last columns.
  if (data.columns > features || (data.columns < features && data.storage !== 'csr'))
    warnings.push(msg`the data has ${data.columns} columns, but ${model} has ${features}`);
  const isSameTarget = nameTargets(schema) === nameTargets(data.schema);
  if (!isSameTarget || classes.length === 0 || data.classes.length === 0) return warnings;
  const describe = (what: string, names: readonly string[], others: ReadonlySet<string>) => {
    const quoted = names.filter((name) => !others.has(name)).map((name) => `"${name}"`);
    return quoted.length === 0 ? [] : [`${what}: ${formatTruncatedList(quoted)}`];
  };
  const changes = [
    ...describe('new', data.classes, new Set(classes)),
    ...describe('absent', classes, new Set(data.classes)),
  ];
  if (changes.length > 0)
    warnings.push(msg`the classes differ from those of ${model}; ${changes.join('; ')}`);
  return warnings;
}

/** @throws ERR_CONFIG unless the settings are from a model or class of this `name` */
export function checkReplayedModel(name: string, stored: string): void {
  if (name === stored) return;
  const rule = msg`--settings must come from ${name}, but comes from ${stored}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nuse ${stored}, or remove --settings`);
}

/** `options`: those of the training that has --settings. @throws ERR_CONFIG if they ask `auto` for an ensemble */
export function checkReplayIsSingle(options: object): void {
  if (Reflect.get(options, 'ensemble') !== true) return;
  const rule = msg`--ensemble cannot be combined with --settings, which trains one model again`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nremove one of them`);
}

/** Says where an option came from that a replaying training refuses. */
export function explainReplayFailure(thrown: unknown): unknown {
  if (!(thrown instanceof SystemError) || !/^ERR_(CONFIG|DATA)$/.test(thrown.code)) return thrown;
  const hint = msg`options that you have not set come from --settings; set one to replace it`;
  return editMessage(thrown, (text) => msg`${text}\n${hint}`);
}

/** The call that replays. `values`: its options, its label, and any lists of margins and weights. */
type Call = {
  readonly sources: OptionSources;
  readonly values: Readonly<Record<string, unknown>>;
  readonly isUpdate: boolean;
};

/** The stored settings that hold for a call. */
export function selectReplayed(
  { linkedSettings = [], options: specs }: Pick<LooseModel, 'linkedSettings' | 'options'>,
  { settings: { options, input = {}, targets }, hasMargins }: ReplaySource,
  { sources, values, isUpdate }: Call,
): Settings & { readonly isOpen?: true } {
  const stored = listSettingValues({ ...options, ...input });
  const read = (name: string) => values[name] ?? values[camelCase(name)];
  const isChanged = (name: string) =>
    isSetByUser(sources, name) &&
    read(name) !== 'auto' &&
    String((toOptionText(read(name)) as Setting['value'] | undefined) ?? '') !==
      String(stored[camelCase(name)] ?? '');
  const hasOtherTarget = ['task', 'label'].some(isChanged);
  const isOpen =
    hasOtherTarget ||
    hasMargins !== Boolean(read('base-margin') ?? stored['baseMargin']) ||
    specs.some((spec) => !isPerRun(spec) && isChanged(spec.name));
  const groups = [...linkedSettings, ['threshold', 'costs']];
  const linked = groups.filter((group) => group.some((name) => isSetByUser(sources, name)));
  if (hasOtherTarget || isSetByUser(sources, 'positive'))
    linked.push(['positive', 'threshold', 'costs']);
  // A threshold suits the probabilities that it was tuned on. The user's own penalty does not follow the weights' unit.
  const mayRescale =
    Boolean(read('sample-weight') ?? stored['sampleWeight']) &&
    penaltyNames.some((name) => options[name] && !isConverted(options[name]));
  if (input['costs'] && !isUpdate && (isOpen || mayRescale)) linked.push(['threshold']);
  // An update finds its own length, which guards against forgetting.
  if (isUpdate)
    linked.push(
      runLengths,
      specs.filter(isPerRun).map(({ name }) => camelCase(name)),
    );
  // The page is an output of one training.
  const replaced = new Set(['page', ...Object.keys(sources), ...linked.flat()]);
  const keep = (name: string, setting: Setting, mayOpen: boolean): Setting | undefined => {
    const { value, unit } = setting;
    // A value that the user repeats keeps its unit, for the choices that depend on it.
    const isRepeated = isSetByUser(sources, name) && read(name) !== 'auto' && !isChanged(name);
    if (isRepeated && unit !== undefined) return { value, source: 'user', unit };
    return replaced.has(name) || (mayOpen && isChoice(name, setting)) ? undefined : setting;
  };
  const select = (settings: SettingMap, mayOpen = isOpen): SettingMap =>
    Object.fromEntries(
      Object.entries(toReplayed(settings)).flatMap(([name, setting]) => {
        const kept = keep(name, setting, mayOpen);
        return kept ? [[name, kept]] : [];
      }),
    );
  const byTarget = Object.entries(targets ?? {}).map(([name, own]) => [name, select(own)] as const);
  return {
    options: select(options),
    input: select(input, false),
    ...(targets && { targets: Object.fromEntries(byTarget) }),
    ...(isOpen && { isOpen }),
  };
}

/** The replayed threshold, or else the costs that choose it again. */
export function selectDecision({ input }: Settings) {
  const { threshold, costs } = listSettingValues(input);
  if (threshold !== undefined) return { threshold: Number(threshold) };
  const [falseNegative = 0, falsePositive = 0] = (costs ?? []) as readonly number[];
  return costs ? { costs: { falseNegative, falsePositive } } : {};
}

/** The values of those settings that have one of these names, if any are given. */
export const listSettingValues = (settings: SettingMap = {}, names?: readonly string[]) =>
  Object.fromEntries(
    Object.entries(settings).flatMap(([name, { value }]) =>
      (names?.includes(name) ?? true) ? [[name, value] as const] : [],
    ),
  );
