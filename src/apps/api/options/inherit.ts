// The option `warmStart` of an estimator: takes the saved model's options in place of its defaults.
import type { LooseModel } from '../../../models/core/model.ts';
import {
  camelCase,
  listDefaults,
  toModelOptions,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import { listInheritedOptions } from '../../../models/core/warm-start/saved-options.ts';
import { findWarmStart } from '../fitted/fitted.ts';
import type { ResolvedParams } from './replay.ts';
import type { GivenParams } from './saved-params.ts';
import { addSources } from '../../../models/core/settings/sources.ts';

/** What a class adds to its options for a warm start. */
type ClassInheritance = {
  readonly givenParams?: GivenParams;
  /** The options of the model that the class decides. */
  readonly fixedNames?: readonly string[];
  /** Converts the saved options to the units of the class. */
  readonly convertSaved?: (saved: Readonly<Record<string, unknown>>) => typeof saved;
};

type Inheriting = Pick<LooseModel, 'name' | 'options' | 'linkedSettings'> & {
  readonly table: OptionTable;
};

/** The options with the inherited ones. `callNames`: the options that the call of `fit` sets. @throws ERR_CONFIG */
export function inheritOptions<Params extends ResolvedParams>(
  params: Params & ClassInheritance,
  model: Inheriting,
  callNames: readonly string[] = [],
): Params {
  const saved = findWarmStart(params, model.name);
  if (saved === undefined) return params;
  const { fixedNames = [], givenParams, convertSaved } = params;
  // `null` turns an option off, and so leaves no value.
  const written = Object.entries(model.table).filter(([name, { aliases = {} }]) =>
    [name, ...Object.keys(aliases)].some((key) => givenParams?.params[key] !== undefined),
  );
  const decided = ['task', ...fixedNames, ...callNames, ...written.map(([name]) => name)];
  const sources = addSources(params.sources ?? {}, decided, 'class');
  const stored = { ...saved.options, ...(saved.objective && { loss: saved.objective }) };
  const from = { options: convertSaved?.(stored) ?? stored, settings: saved.summary.settings };
  const options = { ...listDefaults(model.options), ...toModelOptions(model.table, params) };
  const inherited = listInheritedOptions(model, from, { options, sources });
  const values = Object.entries(inherited).map(
    ([name, value]) => [camelCase(name), value] as const,
  );
  return { ...params, ...Object.fromEntries(values), inherited };
}
