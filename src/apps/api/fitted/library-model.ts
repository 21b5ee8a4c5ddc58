// Pipelines, scorers and searches also call models of the user's, whose methods may have other parameters.
import { hasEstimator } from './fitted-params.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import { readPositiveClass } from '../../../models/metrics/positive-class.ts';
import type { ClassLabel } from '../inputs/labels.ts';
import { findFitted, type Fitted } from './fitted.ts';
import type { MarginOptions } from '../inputs/row-values.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';

export const isLibraryModel = (model: object): boolean =>
  hasEstimator(model) || findFitted(model) !== undefined;

/** The columns from which a model has had its base margins or exposures. */
export const listOffsetColumns = ({ facts, options }: Fitted): MarginOptions =>
  omitUndefined({
    baseMargin: facts.baseMargin?.name,
    exposure: facts.exposure === undefined ? undefined : (options['exposure'] as string),
  });

/** The same for any model or pipeline. */
export function findOffsetColumns(model: object): MarginOptions {
  const { step, model: final, columns } = model as Readonly<Record<string, object | undefined>>;
  const fitted = findFitted(model);
  if (fitted) return listOffsetColumns(fitted);
  const { target: _, ...own } = { ...columns } as { readonly target?: string };
  return step && final ? { ...findOffsetColumns(final), ...own } : {};
}

/** The positive class of a model of two classes, or of the final model of a pipeline. Undefined if it stores none. */
export function findPositiveLabel(model: object): ClassLabel | undefined {
  const final: unknown =
    ('step' in model && Reflect.get(model, 'model')) || Reflect.get(model, 'bestEstimator');
  if (final) return findPositiveLabel(final);
  const facts = findFitted(model)?.facts;
  if (facts?.classes?.length !== 2) return undefined;
  return (model as { readonly classes?: readonly ClassLabel[] }).classes?.[
    readPositiveClass(facts)
  ];
}

/** The last argument for a method of `model`; none for a user's model, which is not called once the signal has fired. @throws ERR_ABORTED */
export function passSignal(model: object, signal: AbortSignal | undefined): [] | [AbortOptions] {
  if (signal && isLibraryModel(model)) return [{ signal }];
  throwIfAborted(signal);
  return [];
}
