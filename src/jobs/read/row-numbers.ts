// The positions of the training rows in their files, for options that name rows by them.
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { numberRows } from '../../engine/dataset/rows/row-values.ts';
import { createRowCells } from '../../models/core/holdout/row-cells.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps } from '../../base/steps.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { namesRows } from '../../models/core/options/per-run.ts';
import type { TrainJob } from '../job.ts';
import { readSamples, type ReadContext } from './input.ts';

/** The reader does not record which rows it skips. So all rows are read as for a prediction, and the used ones are found among them. */
async function findUsedRows(context: ReadContext, data: Samples, paths: readonly string[]) {
  const { host, hooks, input } = context;
  const mark = host.arena.mark();
  const { missing: _, ...table } = input.table ?? {};
  const silent = {
    ...context,
    hooks: { ...hooks, onEvent: () => undefined },
    input: { ...input, table },
  };
  const all = await readSamples({ ...silent, labels: 'none' }, paths, data);
  const [usedCells, allCells] = [createRowCells(host.arena, data), createRowCells(host.arena, all)];
  const positions: number[] = [];
  const visit = (row: number) => {
    if (positions.length < data.rows && allCells.hash(row) === usedCells.hash(positions.length))
      positions.push(row);
  };
  await runCooperatively(forEachInSteps(all.rows, 2 * allCells.cost, visit), hooks.signal);
  host.arena.release(mark);
  if (positions.length === data.rows) return Int32Array.from(positions);
  const rule = msg`--similar and --dissimilar count the rows of the file, but some are skipped`;
  throw new SystemError(
    'ERR_DATA',
    msg`${paths[0]}: ${rule}; remove these rows, and number the others`,
  );
}

/** Gives the rows their positions, if `--similar` names rows by them. */
export async function numberPairRows(
  context: ReadContext,
  data: Dataset,
  job: TrainJob,
): Promise<Dataset> {
  if (data.kind !== 'samples' || !namesRows(job.model, job.options)) return data;
  if (data.rowCounts?.read === data.rowCounts?.used) return numberRows(data);
  return { ...data, rowNumbers: await findUsedRows(context, data, job.data) };
}
