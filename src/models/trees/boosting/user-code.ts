// Finds and calls a user's objective and metric. Every thread imports a module for itself. A function that was passed
// inline exists only on the main thread, so workers send their calls there.
import { configError, getMessage, SystemError, toFault } from '../../../base/errors.ts';
import { isPromise } from '../../../base/built-ins.ts';
import { msg } from '../../../base/message.ts';
import { formatErrorLocation } from '../../../engine/program/error-location.ts';
import { getUserModule } from '../../../engine/program/user-modules.ts';
import type { CustomObjective } from '../../core/options/custom-objective.ts';
import { findCustomMetric, type CustomMetric } from '../../metrics/custom-metric.ts';

/** `url`: the module that exports the code; undefined if it is inline. */
export type CodeSource = { readonly url: string | undefined };

export type Objective = Exclude<CustomObjective, (...args: never[]) => void>;

/** @throws ERR_CONFIG */
export function toObjective(code: unknown): Objective {
  const objective = (typeof code === 'function' ? { derivatives: code } : code) as
    | Objective
    | undefined;
  if (typeof objective?.derivatives === 'function') return objective;
  const rule = 'a custom objective must be a function, or an object with the function derivatives';
  throw configError(`${rule}; a module exports it as objective`, code);
}

/** @throws ERR_CONFIG */
export function toMetric(code: unknown): CustomMetric {
  const metric = findCustomMetric(code);
  if (metric !== undefined) return metric;
  const rule = 'a custom metric must be made by makeScorer(metric, { greaterIsBetter })';
  throw configError(`${rule}; a module exports it as metric`, code);
}

export const getModuleObjective = (url: string) => toObjective(getUserModule(url)['objective']);
export const getModuleMetric = (url: string) => toMetric(getUserModule(url)['metric']);

/** @throws ERR_PROGRAM if `call` throws or is asynchronous */
export function callUserCode<T>(what: string, { url }: CodeSource, call: () => T): T {
  let result: T;
  try {
    result = call();
  } catch (cause) {
    const location = url === undefined ? '' : formatErrorLocation(toFault(cause).stack ?? '', url);
    const text = msg`the custom ${what} failed: ${getMessage(cause)}${location}`;
    throw new SystemError('ERR_PROGRAM', text, { cause });
  }
  if (!isPromise(result)) return result;
  result.catch(() => undefined);
  throw new SystemError(
    'ERR_PROGRAM',
    `the custom ${what} must be synchronous, but it returned a promise`,
  );
}
