// Columns that describe the rows but are not features, such as a row's weight or exposure. Models do not
// learn from them, and later files may lack them.
import { SystemError } from '../../../base/errors.ts';
import { type Samples, listedExposure } from '../../../engine/dataset/dataset.ts';
import type { SamplesOptions } from '../../../data/load/sample-options.ts';
import { readColumn } from '../../../engine/dataset/rows/columns.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { TrainRequest } from '../model.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { isAbsentExposure, toExposure } from '../predict/exposure.ts';
import type { NumberPredictions } from '../predict/predictions.ts';

/** Options that name such a column. */
const options = { weights: 'sample-weight', exposure: 'exposure', 'base-margin': 'base-margin' };

/** The reading options for the columns that a model's options name; none if the model takes no sample weights. */
export function selectRowColumns(
  { weightRules }: Pick<SamplesOptions, 'weightRules'>,
  settings: Readonly<Record<string, unknown>>,
): Pick<SamplesOptions, 'rowColumns' | 'weightRules'> {
  const named = Object.entries(options).flatMap(([role, option]) => {
    const name = settings[option];
    return typeof name === 'string' ? [[role, name] as const] : [];
  });
  if (weightRules === undefined || named.length === 0) return {};
  return { rowColumns: Object.fromEntries(named), weightRules };
}

/** The offsets of this host's rows, without a copy; undefined if they have none. */
export function viewOffsets({ f64 }: Arena, data: Samples): Float64Array | undefined {
  const { offsets, offsetWidth = 1 } = data;
  return offsets === undefined
    ? undefined
    : f64.subarray(offsets / 8, offsets / 8 + countLocalRows(data) * offsetWidth);
}

/**
 * The factors of the predictions of a model with a log link: from the rows' offsets, or else from its exposure `column`.
 * @throws ERR_DATA for a negative exposure
 */
export function readExposures(
  arena: Arena,
  data: Samples,
  column?: number,
): Pick<NumberPredictions, 'exposures' | 'hasRates'> {
  const offsets = viewOffsets(arena, data);
  if (offsets)
    return { exposures: new Float32Array(offsets.length).map((_, row) => Math.exp(offsets[row]!)) };
  if (column === undefined) return {};
  if (column === listedExposure) return { hasRates: true };
  const cells = readColumn(arena, data, column);
  return {
    exposures: cells.map(toExposure),
    ...(cells.some(isAbsentExposure) && { hasRates: true }),
  };
}

/** A list of exposures may have 0 for a prediction, but no model can learn from such a row. @throws ERR_DATA */
export function checkPositiveExposures(arena: Arena, { data, validation }: TrainRequest<Samples>) {
  if (data.exposureColumn !== listedExposure) return;
  for (const rows of [data, validation]) {
    if (rows && viewOffsets(arena, rows)?.includes(-Infinity)) {
      const kind = rows === data ? 'training' : 'validation';
      const rule = `each ${kind} row needs a positive exposure, got 0: remove such rows`;
      throw new SystemError('ERR_DATA', rule);
    }
  }
}

/** Copies per-row values into the host's memory, and returns their address. */
export function storeFloats(arena: Arena, values: Float32Array): number {
  const at = arena.allocate(values.byteLength + 16);
  arena.f32.set(values, at / 4);
  return at;
}

/** Class weights inversely proportional to the row counts, so that all classes have the same total weight. */
export function balancedWeights(counts: ArrayLike<number>): Float32Array {
  const all = Array.from(counts);
  const rows = all.reduce((sum, count) => sum + count, 0);
  return Float32Array.from(all, (count) => rows / all.length / (count || 1));
}
