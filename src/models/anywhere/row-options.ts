// Checks the options of the methods that `open` returns. The library's own check has hints, which would enlarge every bundle.
import { configError } from '../../base/errors.ts';

/** The options, and those of other calls that cannot change a prediction. */
const ACCEPTED =
  /^(baseMargin|exposure|sampleWeight|groups|time|randomState|threads|nJobs|copy|verbose|signal)$/;

/** A number is the index that `rows.map(model.predict)` passes. @throws ERR_CONFIG */
function checkRowOptions(method: string, options: unknown): void {
  if (options === undefined || options === null || typeof options === 'number') return;
  const isObject = Object.prototype.toString.call(options) === '[object Object]';
  const unknown = isObject
    ? Object.entries(options).find(([name, value]) => !ACCEPTED.test(name) && value !== undefined)
    : [options];
  if (unknown)
    throw configError(`the only options of ${method} are { baseMargin, exposure }`, unknown[0]);
}

/** The model with methods that check their options, as do those of its targets. */
export function addOptionChecks<Model extends object>(model: Model): Model {
  const members = Object.entries(model).map(([name, member]: [string, unknown]) => {
    if (name === 'targets') {
      const targets = Object.entries(member as Record<string, object>);
      return [name, Object.fromEntries(targets.map(([key, one]) => [key, addOptionChecks(one)]))];
    }
    if (typeof member !== 'function') return [name, member];
    const method = (row: unknown, options?: unknown): unknown => {
      checkRowOptions(name, options);
      return member.call(model, row, options);
    };
    return [name, method];
  });
  return Object.fromEntries(members) as Model;
}
