// Pipelines, scorers and searches also call models of the user's, whose methods may have other parameters.
import { hasEstimator } from './fitted-params.ts';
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

/** The best model of a search, or the model itself. */
export const unwrapSearch = <Model extends object>(model: Model): Model =>
  (model as { readonly bestEstimator?: Model }).bestEstimator ?? model;

type Wrapping = { readonly model?: object; readonly columns?: MarginOptions };

/** The model, and those that it has inside as a pipeline or a search. */
function listLayers(given: object): Wrapping[] {
  const model: Wrapping = unwrapSearch(given);
  return [model, ...('step' in model && model.model ? listLayers(model.model) : [])];
}

export const findFinalModel = (model: object): object => listLayers(model).at(-1)!;

/** `listOffsetColumns` of any model or pipeline. */
export function findOffsetColumns(model: object): MarginOptions {
  const layers = listLayers(model).toReversed();
  const fitted = findFitted(layers.shift()!);
  const all = [fitted && listOffsetColumns(fitted), ...layers.map(({ columns }) => columns)];
  const { baseMargin, exposure } = Object.assign({}, ...all) as MarginOptions;
  return omitUndefined({ baseMargin, exposure });
}
