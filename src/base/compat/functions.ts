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
