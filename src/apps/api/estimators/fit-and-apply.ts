// `fitTransform` and `fitPredict`: a fit, followed by a method of the model on the same rows.
import { captureData } from '../inputs/capture-input.ts';
import type { FitOptions } from './estimator.ts';
import { withRowList } from '../inputs/row-list.ts';
import { splitSignal } from '../options/abort-options.ts';
import { callWithMetadata } from '../inputs/row-metadata.ts';

/** What `predict` would return for the training rows, of the models that know it. */
export const trainingLabels = new WeakMap<object, number[]>();

/** The same for `transform`. */
export const trainingCodes = new WeakMap<object, (signal?: AbortSignal) => Promise<object>>();

/** The rows are read twice, so a stream is collected first. */
export const fitAndApply =
  (
    fit: (...data: never[]) => Promise<object>,
    method: 'transform' | 'predict',
    options: FitOptions,
  ) =>
  async (X: unknown, y: never, call: never): Promise<object> => {
    const [, signal] = splitSignal([X, call ?? y], options.signal);
    return withRowList(captureData(X, options), signal, async (rows) => {
      const model = await fit(rows as never, y, call);
      if (method === 'predict' && trainingLabels.has(model)) return trainingLabels.get(model)!;
      if (trainingCodes.has(model)) return trainingCodes.get(model)!(signal);
      return callWithMetadata<object>([model, method], [rows], { signal });
    });
  };
