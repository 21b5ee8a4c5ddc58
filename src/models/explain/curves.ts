// Partial dependence: the mean score of a sample of rows when one column is set to a fixed value and the others are
// left unchanged (Friedman 2001, section 8.2).
import { pushAll } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { predictRows } from '../core/evaluate/evaluate.ts';
import type { Model, Session, TrainedModel, SampleFacts } from '../core/model.ts';
import type { CurvePoint, ScoreUnit } from './explanation.ts';
import { formatValue, wordTexts, type Field } from './fields.ts';
import { readDenseColumn, allocateDenseRows, writeDenseColumn, sampleByScore } from './sample.ts';
import { fromDisplayValue } from './units.ts';

export type ExplainTarget = {
  readonly session: Session;
  readonly model: Model<Samples>;
  readonly trained: TrainedModel<SampleFacts>;
};
/** `classIndex`: index of the class whose score is explained, 0 for regression. */
export type ExplainContext = ExplainTarget & { readonly classIndex: number };

/** Maximum points in the curve of a numeric column, and of a categorical one (most frequent categories first). */
const numbersShown = 10;
const categoriesShown = 20;
/** Number of rows whose scores are averaged for a point of a curve. */
const curveRows = 300;

export const computeMean = (values: ArrayLike<number>) => {
  let sum = 0;
  for (let i = 0; i < values.length; i++) sum += values[i]!;
  return sum / Math.max(1, values.length);
};

/**
 * Score of each row: the predicted number, or the probability of class `classIndex`. For classifiers without probabilities
 * it is the margin of that class over the others.
 */
export async function predictScores(
  { session, model, trained, classIndex }: ExplainContext,
  data: Samples,
): Promise<{ readonly unit: ScoreUnit; readonly values: Float64Array }> {
  const { arena } = session.host;
  const mark = arena.mark();
  const predictions = await predictRows(session, model, trained, data, { probabilities: true });
  const read = () => {
    if (predictions.kind === 'numbers') {
      return { unit: 'number', values: Float64Array.from(predictions.values) } as const;
    }
    assert(predictions.kind === 'classes', 'other predictions are not explained');
    const { best, classes, probabilities, scores } = predictions;
    const cells = probabilities ?? scores;
    const values = Float64Array.from(best, (predicted, row) =>
      cells === undefined
        ? Number(predicted === classIndex)
        : cells[row * classes.length + classIndex]!,
    );
    if (probabilities !== undefined || scores === undefined) {
      return { unit: 'share', values } as const;
    }
    return {
      unit: 'distance',
      values: values.map((x) => fromDisplayValue('log odds', x)),
    } as const;
  };
  const all = read();
  arena.release(mark);
  return all;
}

/** A value to which a field is set in all rows. `cells`: its encoding, one number per column of the field. */
type GridValue = { readonly value: string; readonly x?: number; readonly cells: readonly number[] };

/** Values for the curve of a field. `cells`: the field's columns in the sample. */
function chooseGrid(
  { feature, columns }: Field,
  modelCurve: readonly CurvePoint[],
  cells: readonly Float32Array[],
): readonly GridValue[] {
  const flags = (on: number) => columns.map((_, i) => Number(i === on));
  if (feature?.kind === 'words') {
    if (columns.length > 1) return [];
    const nonzero = cells[0]!.filter((x) => x !== 0);
    return [
      { value: wordTexts[0], cells: [0] },
      { value: wordTexts[1], cells: [nonzero.length > 0 ? computeMean(nonzero) : 1] },
    ];
  }
  const plain = (x: number) => columns.map((_, i) => (i === 0 ? x : 0));
  if (feature?.kind === 'truth')
    return [0, 1].map((x) => ({ value: formatValue(feature, x), cells: plain(x) }));
  if (feature?.kind === 'category' || feature?.kind === 'code') {
    const isCoded = feature.kind === 'code';
    const counts = feature.categories.map((_, i) => (isCoded ? 0 : computeMean(cells[i]!)));
    if (isCoded) for (const code of cells[0]!) if (code < counts.length) counts[code]! += 1;
    const order = [...counts.keys()].filter((i) => counts[i]! > 0);
    order.sort((a, b) => counts[b]! - counts[a]!);
    return order
      .slice(0, categoriesShown)
      .map((i) => ({ value: feature.categories[i]!, cells: isCoded ? plain(i) : flags(i) }));
  }
  const numbers = modelCurve.flatMap(({ value, x }) =>
    x === undefined ? [] : [{ value, x, cells: plain(x) }],
  );
  if (numbers.length > 0) return numbers;
  const known = cells[0]!.filter((x, row) => !Number.isNaN(x) && !((cells[1]?.[row] ?? 0) > 0.5));
  const sorted = known.sort();
  const values = new Set(
    Array.from({ length: numbersShown }, (_, i) => {
      // Quantiles from 2 % to 98 %: the outermost values may be far from all others.
      const level = 0.02 + (0.96 * i) / (numbersShown - 1);
      return sorted[Math.round(level * (sorted.length - 1))] ?? 0;
    }),
  );
  return [...values].map((x) => ({ value: formatValue(feature, x), cells: plain(x), x }));
}

export type Curves = Awaited<ReturnType<typeof createPartialDependence>>;

/** `unit`: unit of the scores; `sample`: dense rows. */
export async function createPartialDependence(
  context: ExplainContext,
  sample: Samples,
  unit: ScoreUnit,
) {
  const { session } = context;
  const { host } = session;
  const { arena } = host;
  const all = await predictScores(context, sample);
  // Curves are read against the mean: an error in their level would look like an effect of every value.
  const rows = sampleByScore(session, sample, all.values, curveRows);
  const cells = rows.blocks[0]!.x;
  const rowsBytes = rows.rows * rows.stride * 4;
  /** Maximum number of curve points in one batch of predictions. */
  const batchSize = Math.max(1, Math.floor((4 * limits.explainedCellsMax) / rowsBytes));
  const computeMeans = async ({ columns }: Pick<Field, 'columns'>, grid: readonly GridValue[]) => {
    const mark = arena.mark();
    const data = allocateDenseRows(host, rows, rows.rows * grid.length, (row) => row % rows.rows);
    const to = data.blocks[0]!.x;
    grid.forEach((_, i) => arena.copy(to + i * rowsBytes, cells, rowsBytes));
    columns.forEach((column, c) =>
      writeDenseColumn(arena, data, column, (row) => grid[Math.floor(row / rows.rows)]!.cells[c]!),
    );
    const { values } = await predictScores(context, data);
    arena.release(mark);
    return grid.map((_, i) => {
      return fromDisplayValue(
        unit,
        computeMean(values.subarray(i * rows.rows, (i + 1) * rows.rows)),
      );
    });
  };
  return {
    /** The mean score of the rows. */
    mean: fromDisplayValue(unit, computeMean(all.values)),
    /** The partial dependence curve of a field. It reuses the x values of the model's own curve `modelCurve`, if any. */
    async compute(field: Field, modelCurve: readonly CurvePoint[]): Promise<readonly CurvePoint[]> {
      const { columns, feature } = field;
      const grid = chooseGrid(
        field,
        modelCurve,
        columns.map((column) => readDenseColumn(arena, sample, column)),
      );
      const points: CurvePoint[] = [];
      for (let i = 0; i < grid.length; i += batchSize) {
        const batch = grid.slice(i, i + batchSize);
        const scores = await computeMeans(field, batch);
        pushAll(
          points,
          batch.map(({ cells: _, ...point }, j) => ({ ...point, score: scores[j]! })),
        );
      }
      const isOrdered = feature?.kind !== 'category' && feature?.kind !== 'code';
      return isOrdered ? points : points.sort((a, b) => a.score - b.score);
    },
  };
}
