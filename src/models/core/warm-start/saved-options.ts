// The options that the model of a warm start was trained with. An update inherits them, unless they are declared `perRun`.
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { camelCase } from '../../../base/name-case.ts';
import { toOptionText } from '../../../base/option-text.ts';
import { isUserCode } from '../options/forms.ts';
import type { ModelOptions, OptionSpec } from '../options/options.ts';
import { isPerRun } from '../options/per-run.ts';
import type { Settings } from '../settings/settings.ts';
import { isFixed, type OptionSources } from '../settings/sources.ts';

/** `options`: as they were given, by their command-line names. Models of earlier releases have no `settings`. */
export type SavedOptions = {
  readonly options?: Readonly<Record<string, unknown>>;
  readonly settings?: Settings | undefined;
};

export const findSavedOption = ({ options, settings }: SavedOptions, name: string): unknown =>
  settings?.options[camelCase(name)]?.value ?? options?.[name];

type Inheriting = {
  readonly options: readonly OptionSpec[];
  readonly linkedSettings?: readonly (readonly string[])[];
};

/** Options that exclude each other in every model that has them. */
const classWeightNames = ['classWeight', 'positiveWeight', 'scalePosWeight'];

/** True for a name of the regularization strength, whose default follows the rows of each training. */
const isStrength = (name: string) => /^(C|(lambda|alpha)(-ratio)?)$/.test(name);

/** The choices of a search count as the user's. */
const searches: readonly unknown[] = ['search', 'auto'];

/** Undefined if a rule or trial has chosen the value from the earlier rows. */
function readLastingValue({ options, settings }: SavedOptions, { name }: OptionSpec) {
  const [value, setting] = [options?.[name], settings?.options[camelCase(name)]];
  if (setting === undefined) return value;
  // A number of clusters or topics that was chosen is the shape of the model.
  if (value === 'auto' && setting.source === 'trial') return setting.value;
  if ([setting.source, setting.by].includes('default')) return isStrength(name) ? undefined : value;
  const isChosen = setting.by !== undefined && setting.by !== 'warm-start';
  return isChosen && !searches.includes(setting.by) ? undefined : value;
}

/** A description of layers may stand in a file. */
const namesFile = ({ form }: OptionSpec, value: unknown) =>
  (form === 'sizes' || form === 'layers') && String(value).endsWith('.txt');

/**
 * The saved options that replace those of an update's call. `options`: of the call, with defaults.
 * A saved model never names a file or code for the update to open.
 * @throws ERR_CONFIG if the call lacks the saved model's custom objective
 */
export function listInheritedOptions(
  model: Inheriting,
  saved: SavedOptions,
  { options, sources }: { readonly options: ModelOptions; readonly sources: OptionSources },
): ModelOptions {
  const differs = ({ name }: OptionSpec) => toOptionText(options[name]) !== saved.options?.[name];
  const changed = model.options
    .filter((spec) => isFixed(sources, spec.name) && differs(spec))
    .map(({ name }) => camelCase(name));
  // A new loss replaces the parameters of the saved one, but a new parameter does not replace the loss.
  const replaced = [...(model.linkedSettings ?? []), classWeightNames]
    .filter((group) => group.some((name) => changed.includes(name)))
    .flatMap((group) => group.filter((name) => name !== 'loss'));
  const inherited = model.options.flatMap((spec) => {
    const { name, form } = spec;
    if (isPerRun(spec) || isFixed(sources, name) || replaced.includes(camelCase(name))) return [];
    const value = readLastingValue(saved, spec) as ModelOptions[string] | undefined;
    if (value === undefined || value === options[name] || namesFile(spec, value)) return [];
    if (form === 'code' && typeof value === 'string' && isUserCode(value))
      throwConfigError(
        msg`warm start: the model has a custom objective\npass it again as --objective`,
      );
    return [[name, value] as const];
  });
  return Object.fromEntries(inherited);
}

/** The name of an option by which the call asks for another model than the saved one. A new penalty is not such a change. */
export const findChangedOption = (
  { options: specs }: Inheriting,
  saved: SavedOptions,
  options: ModelOptions,
): string | undefined =>
  specs.find((spec) => {
    const { name, default: usual } = spec;
    const value = toOptionText(options[name]);
    if (isPerRun(spec) || isStrength(name) || value === undefined) return false;
    return ![saved.options?.[name] ?? usual, findSavedOption(saved, name)].includes(value);
  })?.name;
