// Adds the metadata of a call (row-values.ts) to its loaded rows.
import { lowerBound } from '../../../base/lists.ts';
import {
  addWeights,
  attachOffsets,
  describeWeights,
  prepareLocalRows,
} from '../../../data/load/row-columns.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { InputData, InputOptions, LoadedInput } from './input-types.ts';
import { takeRowValues, type RowValues } from './row-values.ts';
import { clearWeightColumn } from '../../../engine/dataset/rows/columns.ts';
import type { Session } from '../../../models/core/model.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { sortInSteps } from '../../../base/sort-in-steps.ts';
import { listedExposure } from '../../../engine/dataset/dataset.ts';

/** Splits need only the order of the times. Their ranks keep it in single precision. */
function* rankTimes(times: Float64Array): Steps<Float32Array> {
  const [sorted, ranks] = [yield* sortInSteps(times.slice()), new Float32Array(times.length)];
  yield* forEachInSteps(
    times.length,
    cellCost,
    (row) => (ranks[row] = lowerBound(sorted, times[row]!)),
  );
  return ranks;
}

/** `values`: those of the rows that were loaded. Groups that the loader has read, as for a ranking, take precedence. */
export async function applyRowValues(
  arena: Arena,
  loaded: LoadedInput,
  { weights, offsets, exposures, groups, times, like }: RowValues & Pick<InputOptions, 'like'>,
): Promise<LoadedInput> {
  let rows = loaded.data;
  if (exposures) {
    // A column has the digits of f32, and gives the same model.
    const values = exposures.map((exposure) => Math.log(Math.fround(exposure)));
    rows = { ...attachOffsets(arena, rows, { values, width: 1 }), exposureColumn: listedExposure };
  }
  const all = {
    ...(groups && { groups }),
    ...(offsets ? attachOffsets(arena, rows, offsets) : rows),
    ...(times && { times: await runCooperatively(rankTimes(times), undefined) }),
  };
  if (weights === undefined) return { ...loaded, data: all };
  const data = await addWeights(arena, all, { weights, fixedClasses: like !== undefined });
  // A table has lost its rows of weight 0 already.
  const dropped = data.rowCounts?.skipped.zeroWeight ?? all.rows - data.rows;
  const notes = [...(loaded.read.notes ?? []), ...describeWeights(data, dropped)];
  const remaining = new Set(data.classes);
  const classes = loaded.classes.filter((_, k) => remaining.has(all.classes[k]!));
  return { ...loaded, data, classes, read: { ...loaded.read, notes } };
}

/** Treats the weight column of a matrix as the readers of files do. */
async function takeRowColumns(
  { host: { arena } }: Session,
  loaded: LoadedInput,
  inputOptions: InputOptions,
): Promise<LoadedInput> {
  if (inputOptions.rowColumns === undefined) {
    return { ...loaded, data: await clearWeightColumn(arena, loaded.data, inputOptions.like) };
  }
  const { data, notes, warnings } = await prepareLocalRows(arena, loaded.data, inputOptions);
  const remainingClasses = new Set(data.classes);
  return {
    ...loaded,
    data,
    read: {
      notes: [...(loaded.read.notes ?? []), ...notes],
      warnings: [...loaded.read.warnings, ...warnings],
    },
    classes: loaded.classes.filter((label) => remainingClasses.has(String(label))),
  };
}

/** Gives a loaded matrix its weights, groups and times. */
export async function finishMatrix(
  session: Session,
  matrix: LoadedInput,
  {
    values = {},
    base = matrix.data.base,
    ...options
  }: InputOptions & Pick<InputData, 'values' | 'base'>,
): Promise<LoadedInput> {
  const loaded = await takeRowColumns(
    session,
    { ...matrix, data: { ...matrix.data, base } },
    options,
  );
  const selections = [matrix.labelledRows, loaded.data.rowNumbers].filter(
    (rows) => rows !== undefined,
  );
  return applyRowValues(session.host.arena, loaded, {
    ...selections.reduce(takeRowValues, values),
    like: options.like,
  });
}
