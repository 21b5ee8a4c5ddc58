// The options that `trainTestSplit`, cross-validation and searches share.
import { configError, throwConfigError } from '../../../base/errors.ts';
import type { OptionKeys } from '../options/resolve-options.ts';
import type { DependenceOptions, RowValues } from '../inputs/row-values.ts';

/** Rules for dividing rows into training and test sets. */
export type SplitRules = DependenceOptions & {
  /** With `time`: the number of rows before each test period that are not trained on. Default: 0. */
  readonly gap?: number;
  /** `false` cuts the rows in their order: a test set is the last rows, and a fold is consecutive rows of each class. Ignored with `groups` or `time`. Default: true. */
  readonly shuffle?: boolean;
  /** Random seed. Default: 1. */
  readonly randomState?: number;
};

export const splitKeys: OptionKeys<SplitRules> = {
  groups: true,
  time: true,
  gap: 'number',
  shuffle: 'boolean',
  randomState: 'number',
};

/** True if the rows are split at random, so that the splitter looks for their copies. */
export const findsCopies = ({ shuffle }: SplitRules, { groups, times }: RowValues): boolean =>
  shuffle !== false && (groups ?? times) === undefined;

/** The options of the splitter. */
export function toSplitterOptions({ gap, shuffle, randomState }: SplitRules, { times }: RowValues) {
  if (gap && times === undefined) throwConfigError('gap needs the option time');
  return { gap, shuffle, randomState: randomState ?? 1 };
}

/** @throws ERR_CONFIG unless it is a fraction or a number of rows */
export function resolveTestShare(
  options: { readonly testSize?: number; readonly trainSize?: number },
  rows: number,
): number {
  const [testSize, trainSize] = [options.testSize, options.trainSize].map((size) =>
    Number.isInteger(size) && size! > 1 && size! < rows ? size! / rows : size,
  );
  const isFraction = (size = NaN) => size > 0 && size < 1;
  // 1 − 0.7 must give the split of 0.3.
  const rest = isFraction(trainSize) ? Number((1 - trainSize!).toPrecision(14)) : undefined;
  const share = testSize ?? rest ?? 0.2;
  if (trainSize !== undefined && !(Math.abs(share - (rest ?? NaN)) < 1e-12))
    throw configError(
      'trainSize must be a fraction or a number of rows, and complement testSize',
      options.trainSize,
    );
  if (isFraction(share)) return share;
  throw configError(
    `testSize must be between 0 and 1, or a number of rows from 2 to ${rows - 1}`,
    share,
  );
}
