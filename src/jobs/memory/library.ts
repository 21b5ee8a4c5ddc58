// The rules that send rows to disk, for the fits and predictions of the library. These have a session, but no job.
import type { SpillPolicy } from '../../data/load/spill-policy.ts';
import type { LooseModel, Session, TrainedModel } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import type { JobHooks } from '../job.ts';
import { createScoringSpillPolicy } from './scoring.ts';
import { createSpillPolicy } from './training.ts';

export { findDiskFolder } from './disk.ts';
export { removeSpill } from '../read/spill.ts';

/** `memory`: the caller's limit in bytes. */
type Call = { readonly model: LooseModel; readonly memory: number | undefined };

/** `name`: what messages call the rows. */
export function createFitSpillPolicy(
  { host, world, signal, warn }: Session,
  {
    model,
    memory,
    options,
    name,
  }: Call & { readonly options: ModelOptions; readonly name: string },
): SpillPolicy | undefined {
  const job = { data: [name], options, ...(memory !== undefined && { memory }) };
  const hooks: JobHooks = {
    signal,
    onEvent: (event) => void ('text' in event && warn(event.text)),
  };
  return createSpillPolicy({ job, model, world, host, hooks });
}

/** Undefined if the model needs all rows in memory for this command. */
export function createPredictionSpillPolicy(
  { host }: Session,
  {
    model,
    memory,
    trained,
    command,
  }: Call & {
    readonly trained: Pick<TrainedModel, 'facts'>;
    readonly command: 'predict' | 'evaluate';
  },
): SpillPolicy | undefined {
  const create = (job: { readonly memory?: number | undefined }) =>
    createScoringSpillPolicy({ model, trained, host, job: { command, ...job } });
  return create({}) && create({ memory });
}
