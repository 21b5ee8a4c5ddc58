// The option `checkpoint`, of `train` and of the estimator classes.
import type { OptionKeys } from './resolve-options.ts';

/** Where and how often checkpoints are written. */
export type CheckpointOptions = {
  /** Directory for the checkpoints. */
  readonly directory: string;
  /** Seconds between checkpoints. Default: 300. */
  readonly intervalSeconds?: number;
  /** Starts from scratch, even if the directory has a checkpoint. Default: false. */
  readonly fresh?: boolean;
  /** @deprecated Use `intervalSeconds`. */
  readonly everySeconds?: number;
};

export const checkpointKeys: OptionKeys<CheckpointOptions, 'everySeconds'> = {
  directory: true,
  intervalSeconds: true,
  fresh: true,
};
