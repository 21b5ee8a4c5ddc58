// The options of an estimator class: how they are checked, translated for the model, merged and restored.
import { assert } from '../../../base/assert.ts';
import { listRenamedOptions } from '../../../base/stored-names/options.ts';
import { listAliases } from '../../../models/core/options/aliases.ts';
import { checkOptions } from '../../../models/core/options/check-option.ts';
import {
  camelCase,
  toModelOptions,
  toOptionSpecs,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import type { Settings } from '../../../models/core/settings/settings.ts';
import { fitOptionKeys } from '../estimators/estimator.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { resolveSynonyms, synonyms, toOptionValues } from './option-values.ts';
import {
  copyOptions,
  rejectConflicts,
  rejectUnknownOptions,
  requireOptionsObject,
  toKeyTree,
  type KeyTree,
} from './resolve-options.ts';
import { copySavedMark, findChanges, markAsSaved } from './saved-params.ts';
import { findAdvice } from './option-advice.ts';
import { configError } from '../../../base/errors.ts';
import { runTable } from '../../../models/core/options/run-options.ts';
import { describeFix, describeRule, isAccepted, listFixedOptions } from './fixed-options.ts';
import { addSources } from '../../../models/core/settings/sources.ts';
import { warn } from '../calls/warnings.ts';

type Params = Readonly<Record<string, unknown>>;

/** The model that a class trains. */
export type ModelSpec = {
  readonly name: string;
  readonly table: OptionTable;
  readonly linkedSettings?: readonly (readonly string[])[];
  /** True if the class predicts classes. */
  readonly classifies?: boolean;
  /** Valid options that are not in the table. */
  readonly more?: KeyTree;
};

/** What sets a class apart from others of the same model. */
export type ClassSpec<Options = never> = {
  readonly name: string;
  /** The task that the class selects. */
  readonly task?: string | undefined;
  /** The class's own options, which are checked like a model's. Their defaults are not filled in. */
  readonly options?: OptionTable;
  /** For its own options that are another way to set one of the model: the name of that one. */
  readonly counterparts?: Readonly<Record<string, string>>;
  /** Further keys, whose values `toModelOptions` gets as they are, `null` included. */
  readonly keys?: readonly string[];
  /** Options of the model that the class does not take. */
  readonly omits?: readonly string[];
  /** Returns all options for the model. Keys that the model lacks are ignored. */
  readonly toModelOptions?: (options: Options) => object;
  /** The inverse, for a loaded model. Keys that the class lacks are dropped. */
  readonly fromModelOptions?: (saved: Params, fitted: Fitted) => object;
  /** Set if the class has `partialFit`: the options for its batch of this number, from 0. */
  readonly batchOptions?: (options: Options, batch: number) => object;
  /** For one of several classes of a model: true if it is the one for a saved model. */
  readonly variant?: (fitted: Fitted) => boolean;
  /** Other models that the class trains, and that `load` therefore opens with it. */
  readonly otherModels?: readonly string[];
};

const filterKeys = <T>(object: Readonly<Record<string, T>>, keeps: (name: string) => boolean) =>
  Object.fromEntries(Object.entries(object).filter(([name]) => keeps(name)));

const toParams = ({ task: _, ...options }: Params): Params =>
  Object.fromEntries(Object.entries(options).map(([name, value]) => [camelCase(name), value]));

/** The saved options of a model, by their names in the library. */
function readSavedParams(
  { options, training, facts }: Fitted,
  { counterparts }: ClassSpec,
): Params {
  const { randomState } = training;
  const point = facts.operatingPoint;
  const settings = (training['settings'] as Settings | undefined)?.options ?? {};
  // Only the settings have the options of the run.
  const limits = ['maxIter', 'tol'].filter(
    (name) => settings[name]?.source === 'user' && counterparts?.[name] === undefined,
  );
  return {
    ...toParams(options),
    ...Object.fromEntries(limits.map((name) => [name, settings[name]!.value])),
    ...(randomState !== undefined && { randomState }),
    ...(point && { positive: point.label, threshold: point.threshold }),
  };
}

/** Drops the accepted values of `listFixedOptions`. @throws ERR_CONFIG for the others */
function dropFixedOptions(
  model: ModelSpec,
  spec: ClassSpec,
  params: Params,
  keys: KeyTree,
): Params {
  const rules = listFixedOptions(model.name);
  return filterKeys(params, (name) => {
    const rule = rules.get(name);
    if (rule && isAccepted(rule, params[name])) return false;
    if (!rule || name in keys) return true;
    throw configError(`${name} of ${spec.name} ${describeRule(rule)}`, params[name]);
  });
}

/** The options that give the strength of a linear model's penalty, and those that ask for a search over it. */
const penaltyValues = ['C', 'lambda', 'lambdaRatio', 'alpha', 'alphaRatio'];
const penaltySearches = ['path', 'cv'];

/** A change replaces an option under all of its names. A new penalty replaces a search for one, and the reverse. */
function mergeParams(
  params: object,
  changes: Params,
  toStandardName: (name: string) => string,
  { linkedSettings = [] }: ModelSpec,
) {
  const replaced = Object.entries(changes).flatMap(([key, value]) => {
    const name = toStandardName(key);
    if (!linkedSettings.flat().includes(name)) return name;
    if (penaltyValues.includes(name))
      return [...penaltyValues, ...(value === undefined ? [] : penaltySearches)];
    return penaltySearches.includes(name) && value ? [name, ...penaltyValues] : name;
  });
  const keeps = (name: string) => name in changes || !replaced.includes(toStandardName(name));
  return { ...copySavedMark(params), ...filterKeys(params as Params, keeps), ...changes };
}

/** The options for the model, with their sources. `written`: those of `values` that are not a loaded model's own. */
function translateParams(
  { toModelOptions: translate }: ClassSpec,
  values: Params,
  written: readonly string[],
): Params {
  const [options = values, defaults] = [values, {}].map(
    (own) => translate?.(own as never) as Params,
  );
  const isChanged = (name: string) =>
    values[name] !== undefined || options[name] !== defaults?.[name];
  const implied = Object.keys({ ...values, ...options }).filter(isChanged);
  const own = addSources({}, written.filter(isChanged), 'user');
  const tableNames = Object.keys(values['table'] ?? {});
  return { ...options, sources: addSources(own, [...implied, ...tableNames], 'implied') };
}

/** What to use in place of an unknown option. */
function adviseOnKey(model: ModelSpec, keys: KeyTree, name: string) {
  const fixed = listFixedOptions(model.name);
  if (fixed.has(name)) return describeFix(fixed.get(name)!);
  const camel = camelCase(name.replaceAll('_', '-'));
  const standard = [camel, listRenamedOptions(model.name)[camel] ?? ''].find(
    (key) => Object.hasOwn(keys, key) || fixed.has(key),
  );
  return standard ? `did you mean ${standard}?` : findAdvice(name, Object.keys(keys));
}

/** JavaScript cannot tell the count 1 from the fraction 1.0. */
function warnOfOneFeature(table: OptionTable, { maxFeatures }: Params): void {
  if (maxFeatures !== 1 || table['maxFeatures']?.words?.['1']) return;
  warn("maxFeatures: 1 is one feature; for scikit-learn's 1.0, write 'all'", 'AMBIGUOUS_OPTION');
}

export function createParamRules(model: ModelSpec, spec: ClassSpec) {
  const { options: own = {}, omits = [], keys: raw = [], task } = spec;
  const table = {
    ...filterKeys(model.table, (name) => !omits.includes(name) && name !== 'task'),
    ...own,
  };
  const specs = toOptionSpecs(filterKeys({ ...runTable, ...table }, (name) => !raw.includes(name)));
  const aliases = new Map(listAliases(specs).map(({ name, target }) => [name, target]));
  const names = [...Object.keys(table), ...aliases.keys(), ...raw];
  const fixed = listFixedOptions(model.name);
  const twice = names.filter((name) => fixed.has(name));
  assert(twice.length === 0, `fixed-options.ts lists no option of ${spec.name}: ${twice.join()}`);
  const keys = { ...toKeyTree(names), ...model.more, ...fitOptionKeys };
  const has = (name: string) => Object.hasOwn(keys, name);
  const route = { caller: spec.name, task: model.classifies ? 'classification' : task };
  const otherNames = { ...synonyms, ...spec.counterparts };
  const standardNames = new Map([...aliases, ...Object.entries(otherNames)]);
  const toStandardName = (name: string) => standardNames.get(name) ?? name;
  return {
    has,
    listKeys: () => [...Object.keys(keys), ...fixed.keys()],
    toStandardName,
    /** The options for the model. @throws ERR_CONFIG */
    resolve(params: object): Params {
      if (params === null)
        throw configError(`${spec.name} takes its options by name, in one object`, params);
      requireOptionsObject(spec.name, params, toKeyTree(Object.keys(table)));
      const open = dropFixedOptions(model, spec, params as Params, keys);
      rejectUnknownOptions(spec.name, open, keys, (name) => adviseOnKey(model, keys, name));
      rejectConflicts(spec.name, params, otherNames);
      warnOfOneFeature(table, open);
      const values = toOptionValues(specs, resolveSynonyms(open), route);
      checkOptions(toOptionSpecs(own), toModelOptions(own, values));
      const changed = Object.keys(findChanges(params as Params) ?? values).map(toStandardName);
      const written = Object.keys(values).filter((name) => changed.includes(toStandardName(name)));
      return copyOptions(params, {
        ...translateParams(spec, values, written),
        ...(task && { task }),
        givenParams: { estimator: spec.name, params },
        className: spec.name,
      });
    },
    merge: (params: object, changes: object) =>
      mergeParams(params, changes as Params, toStandardName, model),
    /** Drops the saved options of a loaded model that the caller has since set under another name. */
    dropReplaced(params: object): object {
      const changes = findChanges(params as Params);
      return changes ? mergeParams(params, changes, toStandardName, model) : params;
    },
    restore(fitted: Fitted): object {
      const saved = readSavedParams(fitted, spec);
      return markAsSaved(filterKeys({ ...(spec.fromModelOptions?.(saved, fitted) ?? saved) }, has));
    },
  };
}
