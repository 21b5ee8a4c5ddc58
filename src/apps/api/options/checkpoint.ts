// The option `checkpoint`, of `train` and of the estimator classes.
import { isUrl } from '../../../base/built-ins.ts';
import type { OptionKeys } from './resolve-options.ts';

/** Where and how often checkpoints are written. */
export type CheckpointOptions = {
  /** Directory for the checkpoints. */
  readonly directory: string;
  /** Seconds between checkpoints. Default: 300. */
  readonly intervalSeconds?: number;
  /** Starts from scratch, even if the directory has a checkpoint. Default: false. */
  readonly fresh?: boolean;
};

const keys: OptionKeys<CheckpointOptions> = {
  directory: true,
  intervalSeconds: true,
  fresh: 'boolean',
};

export const checkpointKeys = [
  'a directory, or an object with one',
  (value: unknown) => typeof value === 'string' || isUrl(value),
  keys,
] as const;
