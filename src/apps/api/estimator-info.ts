// What a search knows about the library's own estimators and pipelines. A user's estimator has no such record.
import type { OptionSpec } from '../../models/core/options.ts';

export type EstimatorInfo = {
  /** The prefix of the options of each part: '' for a single estimator, `step.` and `model.` in a pipeline. */
  readonly prefixes: readonly string[];
  findOption(name: string): Pick<OptionSpec, 'type'> | undefined;
};

export const estimatorInfos = new WeakMap<object, EstimatorInfo>();
