// With a changed --n-init, a warm start of clusters is the first run, and the others start afresh.
import { msg } from '../../../base/message.ts';
import type { ModelOptions } from '../options/options.ts';
import { findSavedOption, type SavedOptions } from './saved-options.ts';

/** A fresh run must lower the objective by this share, so that the saved clusters in another order do not win. */
export const minRestartGain = 1e-3;

/**
 * `values`: the options of the initialization, by their command-line names. The saved model's own values say how it began.
 * They ask for no new clusters, so a series of updates with the same options keeps its cluster numbers.
 */
export const changesInitialization = (from: SavedOptions, values: ModelOptions): boolean =>
  Object.entries(values).some(([name, value]) => value !== findSavedOption(from, name));

/** For `keptOptions`: why an option of the initialization has no effect. */
export const explainUnusedInit = ({ 'n-init': runs }: ModelOptions) =>
  !(Number(runs) > 1) &&
  msg`because it begins with the saved clusters; --n-init 2 or more also tries new ones`;

export const replacedClustersWarning = msg`warm start: a new initialization fits the batch better than the saved clusters, so their numbers have changed; --n-init 1 keeps them`;
