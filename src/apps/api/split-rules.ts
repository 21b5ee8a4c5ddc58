// The options that `trainTestSplit`, cross-validation and searches share.
import { warnOnce, type OptionKeys } from './resolve-options.ts';
import type { DependenceOptions, RowValues } from './row-values.ts';

/** Rules for dividing rows into training and test sets. */
export type SplitRules = DependenceOptions & {
  /** With `time`: the number of rows before each test period that are not trained on. Default: 0. */
  readonly gap?: number;
  /** `false` cuts the rows in their order: a test set is the last rows, and a fold is consecutive rows of each class. Ignored with `group` or `time`. Default: true. */
  readonly shuffle?: boolean;
  /** Random seed. Default: 1. */
  readonly seed?: number;
  /** Alias of `seed`. */
  readonly randomState?: number;
};

export const splitAliases = { groups: 'group', randomState: 'seed' } as const;

export const splitKeys: OptionKeys<SplitRules, keyof typeof splitAliases> = {
  group: true,
  time: true,
  gap: true,
  shuffle: true,
  seed: true,
};

/** The options of the splitter. */
export function toSplitterOptions({ gap, shuffle, seed = 1 }: SplitRules, { times }: RowValues) {
  if (gap && times === undefined) warnOnce('gap is ignored without the option time');
  return { gap, shuffle, seed };
}
