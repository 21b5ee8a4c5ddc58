// The option `checkpoint`, of `train` and of the estimator classes.
import { configError } from '../../../base/errors.ts';
import type { TrainJob } from '../../../jobs/job.ts';
import type { OptionKeys } from './resolve-options.ts';

/** Where and how often checkpoints are written. */
export type CheckpointOptions = {
  /** Directory for the checkpoints. */
  readonly directory: string;
  /** Seconds between checkpoints. Default: 300. */
  readonly intervalSeconds?: number;
  /** Starts from scratch, even if the directory has a checkpoint. */
  readonly fresh?: boolean;
  /** @deprecated Use `intervalSeconds`. */
  readonly everySeconds?: number;
};

export const checkpointKeys: OptionKeys<CheckpointOptions, 'everySeconds'> = {
  directory: true,
  intervalSeconds: true,
  fresh: true,
};

/** @throws ERR_CONFIG */
export function resolveCheckpoint(
  checkpoint: string | CheckpointOptions | undefined,
): Pick<TrainJob, 'checkpoint'> {
  if (checkpoint === undefined) return {};
  const options = typeof checkpoint === 'string' ? { directory: checkpoint } : checkpoint;
  if (typeof options?.directory !== 'string' || options.directory === '')
    throw configError('checkpoint must be a directory, or { directory }', checkpoint);
  const { directory, intervalSeconds = 300, fresh = false } = options;
  if (intervalSeconds >= 0)
    return { checkpoint: { directory, everyMs: intervalSeconds * 1000, fresh } };
  throw configError('intervalSeconds must be a number >= 0', intervalSeconds);
}
