// Carries options over to a model that is trained in place of the requested one.
import { listDefaults, type ModelOptions, type OptionSpec } from './options.ts';

type Change = Readonly<Record<'model' | 'variant', { readonly options: readonly OptionSpec[] }>> & {
  /** The command-line names of the user's options. */
  readonly given: readonly string[];
};

/** The defaults of `model` give way to those of `variant`. */
export function toVariantOptions(
  options: ModelOptions,
  { model, variant, given }: Change,
): ModelOptions {
  const defaults = listDefaults(model.options);
  const own = Object.entries(options).filter(
    ([name, value]) =>
      (given.includes(name) || value !== defaults[name]) &&
      variant.options.some((spec) => spec.name === name),
  );
  return { ...listDefaults(variant.options), ...Object.fromEntries(own) };
}
