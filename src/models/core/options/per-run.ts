// An update inherits the options of its saved model (../warm-start/saved-options.ts), except for those that are marked here.
import { isProgramPath } from '../../../base/program-path.ts';
import type { OptionSpec } from './options.ts';

/** Marks an option that belongs to one training run: its length, validation rows, initialization, searches and files. */
export const perRun = <Declared extends object>(option: Declared): Declared => ({
  ...option,
  perRun: true,
});

export const isPerRun = (spec: OptionSpec): boolean => 'perRun' in spec;

/** True if the options name files of row positions, as the pairs of metric learning are. A user's program has its own options. */
export const namesRows = (model: string, options: Readonly<Record<string, unknown>>): boolean =>
  !isProgramPath(model) && options['similar'] !== undefined;
