// The options of the functions that draw random data sets.
import { configError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import { sumBy } from '../../../base/lists.ts';
import { createPrng } from '../../../base/prng.ts';
import { rejectUnknownOptions, toKeyTree } from './resolve-options.ts';

/** Most numbers of a data set. They are lists on the JavaScript heap. */
const maxCells = limits.generatedCellsMax;

/** Fills in the defaults. Options named `n…` are counts. @throws ERR_CONFIG */
export function resolveDatasetOptions<
  Defaults extends object,
  Options extends { readonly shuffle?: boolean; readonly randomState?: number },
>(caller: string, options: Options, defaults: Defaults) {
  if (typeof options !== 'object')
    throw configError(`${caller} takes options, as in { nSamples: 100 }`, options);
  const all = { shuffle: true, randomState: 1, ...defaults };
  rejectUnknownOptions(caller, options, toKeyTree(Object.keys(all)));
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === null) continue;
    const min = /^n(Redundant|Repeated|Informative)/.test(name) ? 0 : 1;
    const isValid = (x: unknown) =>
      /^n[A-Z]/.test(name) ? Number.isInteger(x) && Number(x) >= min : Number.isFinite(x);
    const preset: unknown = Reflect.get(all, name);
    if (Array.isArray(preset)) requireType(`${name} of ${caller}`, value, optionTypes.list);
    if (typeof preset === 'boolean')
      requireType(`${name} of ${caller}`, value, optionTypes.boolean);
    else if (![value].flat(2).every(isValid))
      throw configError(
        `${name} of ${caller} must be ${/^n[A-Z]/.test(name) ? `an integer from ${min}` : 'numeric'}`,
        value,
      );
    Object.assign(all, { [name]: value });
  }
  const { nSamples, nFeatures = 2 } = all as { nSamples?: number | number[]; nFeatures?: number };
  const cells = sumBy([nSamples!].flat()) * nFeatures;
  if (cells > maxCells) throw configError(`${caller} makes at most ${maxCells} numbers`, cells);
  return { ...all, prng: createPrng(all.randomState) };
}
