// The options of an estimator class: how they are checked, translated for the model, merged and restored.
import { downgradeParams, upgradeParams, upgradeRunParams } from '../../base/compat/options.ts';
import { checkOptions } from '../../models/core/check-option.ts';
import {
  camelCase,
  toModelOptions,
  toOptionSpecs,
  type OptionTable,
} from '../../models/core/options.ts';
import type { OperatingPoint } from '../../models/metrics/positive-class.ts';
import { fitOptionKeys } from './estimator.ts';
import type { Fitted } from './fitted.ts';
import { toOptionValues } from './option-values.ts';
import {
  copyOptions,
  rejectUnknownOptions,
  checkKeys,
  toKeyTree,
  type KeyTree,
} from './resolve-options.ts';
import { findAdvice } from './option-advice.ts';

type Params = Readonly<Record<string, unknown>>;

/** The model that a class trains. */
export type ModelSpec = {
  readonly name: string;
  readonly table: OptionTable;
  /** Valid options that are not in the table. */
  readonly more?: KeyTree;
};

/** What sets a class apart from others of the same model. */
export type ClassSpec<Options = never> = {
  readonly name: string;
  /** Classes from before version 1.0 also take the released option names, and only warn about unknown options. */
  readonly status?: 'released' | 'deprecated';
  /** The task that the class selects. */
  readonly task?: string | undefined;
  /** The class's own options, which are checked like a model's. Their defaults are not filled in. */
  readonly options?: OptionTable;
  /** Further keys, whose values `toModelOptions` gets as they are, `null` included. */
  readonly keys?: readonly string[];
  /** Options of the model that the class does not take. */
  readonly omits?: readonly string[];
  /** Returns all options for the model. Keys that the model lacks are ignored. */
  readonly toModelOptions?: (options: Options) => object;
  /** The inverse, for a loaded model. Keys that the class lacks are dropped. */
  readonly fromModelOptions?: (saved: Params, fitted: Fitted) => object;
  /** Other models that the class trains, and that `load` therefore opens with it. */
  readonly otherModels?: readonly string[];
};

const filterKeys = <T>(object: Readonly<Record<string, T>>, keeps: (name: string) => boolean) =>
  Object.fromEntries(Object.entries(object).filter(([name]) => keeps(name)));

/** The saved options of a model, by their names in the library. */
function readSavedParams({ options, training, facts }: Fitted): Params {
  const named = Object.entries(options).map(([name, value]) => [camelCase(name), value] as const);
  const { seed } = training;
  const point = facts['operatingPoint'] as OperatingPoint | undefined;
  return {
    ...Object.fromEntries(named.filter(([name]) => name !== 'task')),
    ...(seed !== undefined && { randomState: seed }),
    ...(point && { positive: point.label, threshold: point.threshold }),
  };
}

export function createParamRules(model: ModelSpec, spec: ClassSpec) {
  const { options: own = {}, omits = [], keys: raw = [], task } = spec;
  const isStrict = spec.status === undefined;
  const table = {
    ...filterKeys(model.table, (name) => !omits.includes(name) && !(isStrict && name === 'task')),
    ...own,
  };
  const keys = { ...toKeyTree([...Object.keys(table), ...raw]), ...model.more, ...fitOptionKeys };
  const has = (name: string) => Object.hasOwn(keys, name);
  return {
    has,
    /** The options for the model. @throws ERR_CONFIG */
    resolve(params: object): Params {
      const upgraded = isStrict ? upgradeRunParams(params) : upgradeParams(model.name, params);
      const advise = (name: string) => findAdvice(name, Object.keys(keys));
      if (isStrict) rejectUnknownOptions(spec.name, params, keys, advise);
      else checkKeys(model.name, upgraded, keys, advise);
      const values = toOptionValues(
        toOptionSpecs(filterKeys(table, (name) => !raw.includes(name))),
        upgraded,
      );
      checkOptions(toOptionSpecs(own), toModelOptions(own, values));
      return copyOptions(params, {
        ...(spec.toModelOptions?.(values as never) ?? values),
        ...(task && { task }),
      });
    },
    merge: (params: object, changes: object): object => ({ ...params, ...changes }),
    restore(fitted: Fitted): object {
      const saved = readSavedParams(fitted);
      const params = filterKeys({ ...(spec.fromModelOptions?.(saved, fitted) ?? saved) }, has);
      return isStrict ? params : downgradeParams(model.name, params);
    },
  };
}
