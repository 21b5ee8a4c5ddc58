// Decides what `train neighbours --weights distance` means. Before version 1.0, --weights named the column of sample
// weights, and it still does if the data has that column. Otherwise it selects the weighting of neighbours.
import { isWeighting } from '../../base/stored-names/options.ts';
import { SystemError } from '../../base/errors.ts';
import type { World } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { LooseModel } from '../../models/core/model.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { canReadAgain } from '../read/read-again.ts';
import { readTrainingData } from '../read/training-data.ts';

function listColumnNames({ schema, columnNames }: Samples): readonly string[] {
  const columns = schema ? [...schema.features, ...schema.leftOut, schema.label] : [];
  return [...columnNames, ...columns.flatMap((column) => column?.name ?? [])];
}

/** Reads the data once more, but only for a job that is ambiguous. All hosts must call this. */
export async function resolveNeighbourWeights(
  host: JobHost,
  model: LooseModel,
  {
    job,
    hooks,
    world,
  }: { readonly job: TrainJob; readonly hooks: JobHooks; readonly world: World },
): Promise<TrainJob> {
  const { 'sample-weight': name = '', ...others } = job.options;
  if (typeof name !== 'string' || !isWeighting(job.model, name) || job.typed?.includes('weights'))
    return job;
  if (!(await canReadAgain(job.data, { remote: hooks.remote, allowsFolders: true }, world)))
    return job;
  const standard = { ...job, options: { ...others, weights: name } };
  const mark = host.arena.mark();
  try {
    const quiet = { ...hooks, onEvent: () => undefined };
    const { data } = await readTrainingData(host, model, {
      job: { ...standard, test: [] },
      hooks: quiet,
      world,
    });
    if (listColumnNames(data as Samples).some((column) => column.toLowerCase() === name))
      return job;
  } catch (error) {
    // The training reads the data next, and reports what is still wrong with it.
    if (error instanceof SystemError) return job;
    throw error;
  } finally {
    host.arena.release(mark);
  }
  hooks.onEvent({ kind: 'facts', text: `neighbour weighting: ${name}; no sample weights` });
  return standard;
}
