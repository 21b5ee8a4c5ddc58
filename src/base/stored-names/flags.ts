// The names that the commands' own flags, and the options of `train`, `table` and texts, had before version 1.0. Logs
// and checkpoints keep them, and messages use them to suggest the standard ones. Hyperparameters are in options.ts.

/** Flags of each command, without dashes: released name → standard name. `*` is any command that has the flag. */
export const renamedFlags = {
  '*': { 'join-case': 'ignore-case' },
  train: { 'out-else': 'fallback-out', every: 'checkpoint-interval', 'search-by': 'scoring' },
  evaluate: { weights: 'sample-weight' },
} as const;

/** The released name of an input flag, for the list of given options in a stored job. */
export const downgradeFlag = (name: string): string =>
  Object.entries(renamedFlags['*']).find(([, standard]) => standard === name)?.[0] ?? name;

/** Released name → standard name, or the name of a nested object → its renamed keys. */
export type Renames = { readonly [name: string]: string | Renames };

const table = { joinCase: 'ignoreCase' } as const;
const renamedTextOptions = { minDocuments: 'minDf', maxShare: 'maxDf' } as const;
const saving = { outElse: 'fallbackOut' } as const;

/** Options of estimators and `run` for reading tables and texts. */
export const renamedInputOptions = { table, ...renamedTextOptions } as const;

/** Fields of a stored train job. */
export const renamedJobFields = {
  passes: 'maxIter',
  tolerance: 'tol',
  seed: 'randomState',
  heldBack: 'holdout',
  ...saving,
  input: { table, corpus: renamedTextOptions },
} as const;

/** `minDocuments` is always a count and `maxShare` a fraction, whereas `minDf` and `maxDf` can be either. */
function upgradeTextValue(name: string, value: unknown): unknown {
  if (typeof value !== 'number') return value;
  if (name === 'maxShare') return Math.min(1, value);
  return name === 'minDocuments' ? Math.ceil(value) : value;
}

/** Gives keys their standard names, in a copy if any changes. If an option has both names, the released one wins. */
export function upgradeKeys<T>(options: T, renames: Renames, convert = upgradeTextValue): T {
  if (typeof options !== 'object' || options === null) return options;
  let upgraded: Record<string, unknown> | undefined;
  for (const [name, standard] of Object.entries(renames)) {
    const value: unknown = Reflect.get(options, name);
    if (value === undefined) continue;
    if (typeof standard === 'string') {
      // `null` selects the default, so it does not replace a value.
      const kept: unknown = value === null ? Reflect.get(upgraded ?? options, standard) : undefined;
      upgraded = { ...(upgraded ?? options), [standard]: kept ?? convert(name, value) };
      delete upgraded[name];
    } else {
      const nested = upgradeKeys(value, standard, convert);
      if (nested !== value) upgraded = { ...(upgraded ?? options), [name]: nested };
    }
  }
  return (upgraded ?? options) as T;
}

const invert = (renames: Renames): Renames =>
  Object.fromEntries(
    Object.entries(renames).map(([name, standard]): [string, string | Renames] =>
      typeof standard === 'string' ? [standard, name] : [name, invert(standard)],
    ),
  );

/** Gives keys their released names. */
export const downgradeKeys = <T>(options: T, renames: Renames): T =>
  upgradeKeys(options, invert(renames));
