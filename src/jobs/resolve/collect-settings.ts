// Gathers the settings of a finished training, with their sources: the user's options, a replay, and what the rules and
// trials of this stage and of the model have chosen.
import { redactStrings } from '../../base/files/address.ts';
import { attempt } from '../../base/attempt.ts';
import { groupBy } from '../../base/lists.ts';
import { toOptionText } from '../../base/option-text.ts';
import { findColumns } from '../../data/load-samples.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import {
  sourceColumnName,
  uniqueBySourceColumn,
  type FeatureColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import type { TrainOutcome, TrainRequest } from '../../models/core/model.ts';
import { camelCase, type ScalarOptions } from '../../models/core/options/options.ts';
import {
  isChoice,
  type Setting,
  type SettingMap,
  type Settings,
} from '../../models/core/settings/settings.ts';
import { isSetByUser, type OptionSources } from '../../models/core/settings/sources.ts';
import type { Costs } from '../../models/metrics/operating-point.ts';

/** The options about the input that are settings. Lists of columns are not: the columns have their own settings. */
export const inputSettings = {
  table: [
    'tfIdf',
    'phrases',
    'missing',
    'missingValues',
    'decimal',
    'dayFirst',
    'timeZone',
    'ignoreCase',
  ],
  corpus: [
    'stopWords',
    'minDf',
    'maxDf',
    'minLength',
    'phrases',
    'vocabulary',
    'documents',
    'textColumn',
    'dateColumn',
    'nameColumn',
  ],
  columns: ['user', 'item', 'rating'],
  imageSize: ['width', 'height'],
  apart: ['group', 'time'],
} as const;

const columnLists = ['columns', 'drop', 'text', 'tags', 'categorical', 'numeric'] as const;

/** Where the values of a training came from. Names are those of programs. */
export type SettingSources = {
  /** Who has set the options of the model and of the input. */
  readonly options: OptionSources;
  /** The options about the input, the user's and the replayed ones, in one flat record. */
  readonly input: Readonly<Record<string, unknown>>;
  /** What this stage has chosen. */
  readonly resolved: SettingMap;
};

/** The options that the search `by` has chosen, as settings. */
export const describeWinner = (by: string, options: ScalarOptions): SettingMap =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]) => [
      camelCase(name),
      { value, source: 'trial', by },
    ]),
  );

function nameColumnType(feature: FeatureColumn): string {
  if (feature.part !== undefined) return feature.part.of === 'choice' ? 'choices' : 'numbers';
  if (feature.kind === 'words') return feature.separator === undefined ? 'text' : 'tags';
  const names = { number: 'numeric', date: 'date', truth: 'boolean' };
  return feature.kind === 'category' || feature.kind === 'code'
    ? 'categorical'
    : names[feature.kind];
}

function describeColumns(
  { features, leftOut }: Schema,
  { input, resolved }: SettingSources,
  otherwise: Omit<Setting, 'value'>,
): NonNullable<Settings['columns']> {
  const columns = [
    ...uniqueBySourceColumn(features).map((feature) => {
      const name = sourceColumnName(feature);
      const { heading = name, at } = feature;
      return { name, heading, at, value: nameColumnType(feature) };
    }),
    ...leftOut.map(({ name, heading = name, at }) => ({ name, heading, at, value: 'unused' })),
  ];
  const sources = new Map<number, Omit<Setting, 'value'>>();
  const mark = (names: unknown, source: Omit<Setting, 'value'>) => {
    // A list may also name the label, or a column that was never read.
    for (const name of Array.isArray(names) ? (names as string[]) : [])
      attempt(() => findColumns(columns, [name], ''))?.forEach((at) => sources.set(at, source));
  };
  for (const list of columnLists) {
    const { value, ...source } = resolved[list] ?? { source: 'rule' };
    mark(value, source);
  }
  for (const list of columnLists.slice(1)) mark(input[list], { source: 'user' });
  if (input['columns'] !== undefined)
    for (const { at, why } of leftOut) if (why === 'asked') sources.set(at, { source: 'user' });
  const getSource = (at: number) => sources.get(at) ?? otherwise;
  const keys = new Map(
    [otherwise, ...sources.values()].map((each) => [each, JSON.stringify(each)]),
  );
  const groups = groupBy(columns, ({ at, value }) => value + keys.get(getSource(at))!);
  return [...groups.values()].map((same) => ({
    value: same[0]!.value,
    ...getSource(same[0]!.at),
    columnNames: same.map(({ name, at }) => name || String(at)),
  }));
}

/** Settings for the values that are defined. `otherwise`: the source of those that the user has not set. */
function describeValues(
  values: object,
  { options }: SettingSources,
  otherwise: (name: string) => Omit<Setting, 'value'>,
): SettingMap {
  const described = Object.entries(values).flatMap(([key, value]: [string, unknown]) => {
    const name = camelCase(key);
    const source = isSetByUser(options, name) ? { source: 'user' } : otherwise(name);
    return value === undefined ? [] : [[name, { value: toOptionText(value), ...source }] as const];
  });
  return Object.fromEntries(described) as SettingMap;
}

/** The value of `label` that selects the targets of a table. */
export function nameTargets(schema: Schema | undefined): string | undefined {
  const { label, targets = label ? [label] : [] } = schema ?? {};
  return targets.map(({ name, at }) => name || at).join() || undefined;
}

function describeInput(data: Dataset, sources: SettingSources, replayed: SettingMap = {}) {
  const { input, resolved } = sources;
  const names: readonly string[] = Object.values(inputSettings).flat();
  const costs = input['costs'] as Costs | undefined;
  const values = {
    label: nameTargets('schema' in data ? data.schema : undefined) ?? input['label'],
    threshold: input['threshold'],
    costs: costs && [costs.missed, costs.falseAlarm],
    positive: 'wanted' in data ? data.wanted : undefined,
    ...Object.fromEntries(names.map((name) => [name, input[name]])),
  };
  const described = describeValues(values, sources, (name) => {
    if (name === 'label') return { source: 'rule', by: 'label' };
    return name === 'positive' ? { source: 'rule', by: 'positive-class' } : { source: 'user' };
  });
  return { ...described, ...replayed, ...(resolved['tfIdf'] && { tfIdf: resolved['tfIdf'] }) };
}

/** The settings that say how long a run is. */
export const runLengths = ['maxIter', 'tol', 'epochs', 'keepsBestEpoch', 'rounds', 'updateShare'];

/** The settings that a replay repeats. An update by an earlier release has lost them, and keeps only what its user has set. */
export function selectFullTraining({ options, targets, full }: Settings): Settings {
  if (full) return full;
  if (!('updateShare' in options || options['rounds']?.value === 0))
    return { options, ...(targets && { targets }) };
  const isKept = ([name, setting]: [string, Setting]) =>
    !runLengths.includes(name) && !isChoice(name, setting);
  return { options: Object.fromEntries(Object.entries(options).filter(isKept)) };
}

/** The model's settings. Where it has only the unit of a value, the value is in `given`. */
const addUnits = (given: SettingMap, chosen: SettingMap = {}): SettingMap =>
  Object.fromEntries(
    Object.entries(chosen).flatMap(([name, own]) => {
      const setting = given[name === 'ridgeAlpha' ? 'alpha' : name];
      if (own.source !== 'user') return [[name, own]];
      return setting && name in given ? [[name, { ...setting, unit: own.unit! }]] : [];
    }),
  );

export function collectSettings(
  { options, maxIter, tol, randomState, replayed, data, from }: TrainRequest<Dataset>,
  { settings: chosen, trained: { facts } }: TrainOutcome,
  sources: SettingSources,
): Settings {
  // Ridge's alpha keeps the unit of its class.
  const alpha = options['ridge-alpha'] ?? options['alpha'];
  const values = { ...options, alpha, maxIter, tol, randomState };
  // A custom algorithm's options may be URLs that it opens itself.
  const given = describeValues(values, sources, () => ({ source: 'default' }));
  const isOption = (name: string) => name !== 'tfIdf' && !columnLists.includes(name as never);
  const { task } = facts;
  const schema = facts.schema ?? ('schema' in data ? data.schema : undefined);
  const typeSource = replayed?.input
    ? ({ source: 'replay' } as const)
    : ({ source: 'rule', by: 'column-type' } as const);
  const shared: SettingMap = {
    ...('program' in facts ? redactStrings(given) : given),
    ...replayed?.options,
    ...(options['task'] === 'auto' &&
      task !== undefined && { task: { value: task, source: 'rule', by: 'task' } }),
    ...Object.fromEntries(Object.entries(sources.resolved).filter(([name]) => isOption(name))),
  };
  const own = addUnits(shared, chosen?.options);
  const byTarget = Object.entries(chosen?.targets ?? {}).map(([name, settings]) => {
    const earlier = replayed?.targets?.[name];
    return [name, { ...earlier, ...addUnits({ ...shared, ...earlier }, settings) }] as const;
  });
  return {
    options: { ...shared, ...own, ...(own['ridgeAlpha'] && { alpha: own['ridgeAlpha'] }) },
    input: describeInput(data, sources, replayed?.input),
    ...(schema && { columns: describeColumns(schema, sources, typeSource) }),
    ...(chosen?.targets && { targets: Object.fromEntries(byTarget) }),
    ...(from?.settings && { full: selectFullTraining(from.settings) }),
  };
}
