// Converts the options that the estimator classes share with train jobs: the decision threshold, and checkpoints.
import { configError, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { WrittenOptions } from '../../models/core/options/written-options.ts';
import type { ThresholdSpec } from '../../models/metrics/operating-point.ts';
import type { TrainJob } from '../job.ts';
import type { checkpointOptions, thresholdOptions } from './train-options.ts';

export type CheckpointValues = string | WrittenOptions<typeof checkpointOptions>;

/** Only the fields that were given. @throws ERR_CONFIG */
export function toThresholdSpec({
  positive,
  threshold,
  costs,
}: WrittenOptions<typeof thresholdOptions>): ThresholdSpec {
  const label = positive !== undefined && { label: String(positive) };
  if (threshold !== undefined) {
    if (costs !== undefined)
      throw new SystemError(
        'ERR_CONFIG',
        msg`--cost chooses the threshold\nuse either --threshold or --cost`,
      );
    if (typeof threshold === 'number' && threshold >= 0 && threshold <= 1)
      return { ...label, threshold };
    throw configError('threshold must be a number from 0 to 1', threshold);
  }
  if (costs === undefined || costs === null) return { ...label };
  const { falseNegative: missed, falsePositive: falseAlarm } = costs;
  const isCost = (cost: number) => Number.isFinite(cost) && cost >= 0;
  if (isCost(missed) && isCost(falseAlarm) && missed + falseAlarm > 0) {
    return { ...label, costs: { missed, falseAlarm } };
  }
  throw configError(
    'costs must have falseNegative and falsePositive: numbers >= 0, not both 0',
    costs,
  );
}

/** @throws ERR_CONFIG */
export function resolveCheckpoint(
  checkpoint: CheckpointValues | undefined,
): Pick<TrainJob, 'checkpoint'> {
  if (checkpoint === undefined) return {};
  const options: Exclude<CheckpointValues, string> =
    typeof checkpoint === 'string' ? { directory: checkpoint } : checkpoint;
  if (typeof options?.directory !== 'string' || options.directory === '')
    throw configError('checkpoint must be a directory, or { directory }', checkpoint);
  const { directory, intervalSeconds = 300, fresh = false } = options;
  if (intervalSeconds >= 0)
    return { checkpoint: { directory, everyMs: intervalSeconds * 1000, fresh } };
  throw configError('intervalSeconds must be a number >= 0', intervalSeconds);
}
