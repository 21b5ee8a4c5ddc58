// The options of a job on files that has --warm-start: those of the saved model replace the defaults.
import { isProgramPath } from '../../base/program-path.ts';
import type { LooseModel } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import {
  listInheritedOptions,
  type SavedOptions,
} from '../../models/core/warm-start/saved-options.ts';
import type { TrainJob } from '../job.ts';
import { listJobSources } from './replay-job.ts';

/** A custom algorithm does not declare which of its options belong to one run, and so inherits none. @throws ERR_CONFIG */
export function inheritOptions(
  job: TrainJob,
  model: LooseModel,
  from: SavedOptions | undefined,
): { readonly job: TrainJob; readonly inherited: ModelOptions } {
  if (job.warmStart === undefined || isProgramPath(job.model)) return { job, inherited: {} };
  const inherited = from
    ? listInheritedOptions(model, from, { options: job.options, sources: listJobSources(job) })
    : {};
  // An empty text turns an option off.
  const options = Object.entries({ ...job.options, ...inherited }).filter(
    ([, value]) => value !== '',
  );
  return { job: { ...job, options: Object.fromEntries(options) }, inherited };
}
