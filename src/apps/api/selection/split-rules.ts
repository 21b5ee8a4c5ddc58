// The options that `trainTestSplit`, cross-validation and searches share.
import { warnOnce, type CallKeys } from '../options/resolve-options.ts';
import type { DependenceOptions, RowValues } from '../inputs/row-values.ts';

/** Rules for dividing rows into training and test sets. */
export type SplitRules = DependenceOptions & {
  /** With `time`: the number of rows before each test period that are not trained on. Default: 0. */
  readonly gap?: number;
  /** `false` cuts the rows in their order: a test set is the last rows, and a fold is consecutive rows of each class. Ignored with `groups` or `time`. Default: true. */
  readonly shuffle?: boolean;
  /** Random seed. Default: 1. */
  readonly randomState?: number;
  /** @deprecated Use `randomState`. */
  readonly seed?: number;
};

export const splitKeys: CallKeys<SplitRules> = {
  groups: true,
  time: true,
  gap: true,
  shuffle: true,
  randomState: true,
};

/** The options of the splitter. */
export function toSplitterOptions({ gap, shuffle, randomState }: SplitRules, { times }: RowValues) {
  if (gap && times === undefined) warnOnce('gap is ignored without the option time');
  return { gap, shuffle, seed: randomState ?? 1 };
}
