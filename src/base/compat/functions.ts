// Options of the library's functions before version 1.0: of splits, cross-validations, searches, `fit` and `run`.
import { renamedRunOptions } from './options.ts';

/** Released name → standard name. A function takes the released name of each option that it has. */
export const renamedCallOptions = {
  ...renamedRunOptions,
  by: 'scoring',
  folds: 'cv',
  from: 'warmStart',
  group: 'groups',
  trials: 'nIter',
} as const;

export type ReleasedCallOption = keyof typeof renamedCallOptions;

/** Renames the options whose standard name is in `known`. If both are given, the released one wins, as it did. */
export function upgradeCallOptions(options: object, known: object): object {
  const upgraded: Record<string, unknown> = { ...options };
  for (const [released, standard] of Object.entries(renamedCallOptions)) {
    if (!(standard in known && released in options)) continue;
    upgraded[standard] = Reflect.get(options, released) ?? upgraded[standard];
    delete upgraded[released];
  }
  return upgraded;
}
