// perpetuum/tab: the library in a browser. It reads rows and writes no files: `filesOf` returns the files of a saved
// model. All work is done on the thread that imports it, which should be a worker.
import { findFitted, serializeFitted } from '../api/fitted/fitted.ts';
import { SystemError } from '../../base/errors.ts';
import type { ModelFiles } from '../../models/store/weights.ts';
import { readAbortOptions, type AbortOptions } from '../api/options/abort-options.ts';
import { runCall } from '../api/calls/life-cycle.ts';

export * from '../api/estimators.ts';
export { SystemError, type ErrorCode } from '../../base/errors.ts';
export type { ModelFiles };

/**
 * The files that `save` writes in Node, by name: `model.json` and `weights.safetensors`. `load`, `perpetuum predict`
 * and `perpetuum/anywhere` open them.
 * @throws ERR_CONFIG if `model` is not a fitted model
 */
export function filesOf(model: object, options: AbortOptions = {}): Promise<ModelFiles> {
  return runCall(options, (own) => {
    const fitted = findFitted(model);
    if (fitted !== undefined)
      return serializeFitted(fitted, readAbortOptions('filesOf', [own]).signal);
    throw new SystemError('ERR_CONFIG', 'filesOf takes a model that fit has returned');
  });
}
