// Copies options with their lists, so that the caller may reuse them as soon as a call has returned.
import { isPlain } from '../../../data/cells/records.ts';
import { limits } from '../../../base/limits.ts';
import { copyArray } from '../inputs/caller-arrays.ts';
import { roles } from '../inputs/roles.ts';
import { copyOptions, optionsObject } from '../options/resolve-options.ts';

/** Options with rows, or a value for each row. Their readers capture them. */
const dataOptions: ReadonlySet<string> = new Set([
  ...roles,
  'data',
  'evalSet',
  'exclude',
  'group',
  'validation',
  'y',
]);

/** An object with methods, such as an estimator or a splitter, has an identity and may have a state. */
const isRecord = (value: object): boolean =>
  isPlain(value) && Object.values(value).every((field) => typeof field !== 'function');

/** Copies lists and records at any depth, and leaves other objects as they are. */
function captureValue<T>(value: T, depth: number = limits.optionDepthMax): T {
  if (typeof value !== 'object' || value === null || depth === 0) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => captureValue(item, depth - 1)) as T;
  if (ArrayBuffer.isView(value) && 'length' in value) return copyArray(value as T & number[]) as T;
  if (!isRecord(value)) return value;
  const copy: Record<string, unknown> = { ...(value as object) };
  for (const name of Object.keys(copy)) copy[name] = captureValue(copy[name], depth - 1);
  return copy as T;
}

/** The options as they are now. Another value than an object of options is left to the checks of the call. */
export function captureOptions<Options>(options: Options): Options {
  const [, isOptions] = optionsObject;
  if (typeof options !== 'object' || options === null || !isOptions(options)) return options;
  const copy: Record<string, unknown> = { ...(options as object) };
  for (const name of Object.keys(copy))
    if (!dataOptions.has(name)) copy[name] = captureValue(copy[name]);
  return (isPlain(options) ? copy : copyOptions(options, copy)) as Options;
}
