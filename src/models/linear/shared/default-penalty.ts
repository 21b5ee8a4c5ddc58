// The default L2 penalty of linear models, and when a trial may tune it.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { PenaltyScaler } from '../../core/model.ts';
import type { ModelOptions } from '../../core/options/options.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';

/** scikit-learn's and liblinear's C = 1. */
export const getDefaultLambda = (data: Samples): number => 1 / weightOf(data);

/** The same as C: 1, unless the weights have a unit, on which the default must not depend. */
export const getDefaultC = (data: Samples): number => 1 / (data.weights?.unit ?? 1);

/** Fitting noise adds about columns / rows to the test loss. With this many rows per column, that is about 3 %. */
export const safeRowsPerColumn = 30;

const setsPenalty = (options: ModelOptions): boolean =>
  ['C', 'lambda', 'alpha', 'lambda-ratio', 'alpha-ratio'].some(
    (name) => options[name] !== undefined,
  ) || ['path', 'cv'].some((name) => Number(options[name]) > 0);

/** `findDefault`: the value that the option `name` has by default; undefined if the model tunes it itself. */
export const createPenaltyScaler =
  (
    name: string,
    findDefault: (data: Samples, options: ModelOptions) => number | undefined,
  ): PenaltyScaler =>
  ({ data, options, isRescaled }, factor) => {
    const isTall = data.rows >= safeRowsPerColumn * data.columns;
    if (setsPenalty(options) || (isTall && !isRescaled)) return undefined;
    const value = findDefault(data, options);
    return value === undefined
      ? undefined
      : { [name]: name === 'C' ? value / factor : value * factor };
  };
