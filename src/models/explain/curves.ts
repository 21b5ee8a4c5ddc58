// Partial dependence: the mean score of a sample of rows when one column is set to a fixed value and the others are
// left unchanged (Friedman 2001, section 8.2).
import type { Samples } from '../../engine/dataset/dataset.ts';
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { predictRows } from '../core/evaluate.ts';
import type { Model, Session, TrainedModel } from '../core/model.ts';
import type { Point, Unit } from './explanation.ts';
import { valueText, wordTexts, type Field } from './fields.ts';
import { cellsAt, denseRows, putCells, sampleRows } from './sample.ts';
import { scoreOf } from './units.ts';

export type Explained = {
  readonly session: Session;
  readonly model: Model<Samples>;
  readonly trained: TrainedModel;
};
/** `one`: index of the class whose score is explained, 0 for regression. `isLate`: true once the time is up. */
export type Asked = Explained & { readonly one: number; isLate(): boolean };

/** Maximum points in the curve of a numeric column, and of a categorical one (most frequent categories first). */
const numbersShown = 10;
const categoriesShown = 20;
/** Number of rows whose scores are averaged for a point of a curve. */
const curveRows = 300;

export const meanOf = (values: ArrayLike<number>) => {
  let sum = 0;
  for (let i = 0; i < values.length; i++) sum += values[i]!;
  return sum / Math.max(1, values.length);
};

/**
 * Score of each row: the predicted number, or the probability of class `one`. For classifiers without probabilities
 * it is the margin of that class over the others.
 */
export async function scoresOf(
  { session, model, trained, one }: Omit<Asked, 'isLate'>,
  data: Samples,
): Promise<{ readonly unit: Unit; readonly values: Float64Array }> {
  const { arena } = session.host;
  const mark = arena.mark();
  const found = await predictRows(session, model, trained, data, { probabilities: true });
  const read = () => {
    if (found.kind === 'numbers') {
      return { unit: 'number', values: Float64Array.from(found.values) } as const;
    }
    assert(found.kind === 'classes', 'other predictions are not explained');
    const { best, classes, probabilities, scores } = found;
    const cells = probabilities ?? scores;
    const shares = Float64Array.from(best, (own, row) =>
      cells === undefined ? Number(own === one) : cells[row * classes.length + one]!,
    );
    if (probabilities !== undefined || scores === undefined) {
      return { unit: 'share', values: shares } as const;
    }
    return { unit: 'distance', values: shares.map((x) => scoreOf('log odds', x)) } as const;
  };
  const all = read();
  arena.release(mark);
  return all;
}

/** A value to which a field is set in all rows. `cells`: its encoding, one number per column of the field. */
type Given = { readonly at: string; readonly x?: number; readonly cells: readonly number[] };

/** Values for the curve of a field. `cells`: the field's columns in the sample. */
function valuesOf(
  { feature, columns }: Field,
  own: readonly Point[],
  cells: readonly Float32Array[],
): readonly Given[] {
  const flags = (on: number) => columns.map((_, i) => Number(i === on));
  if (feature?.kind === 'words') {
    if (columns.length > 1) return [];
    const some = cells[0]!.filter((x) => x !== 0);
    return [
      { at: wordTexts[0], cells: [0] },
      { at: wordTexts[1], cells: [some.length > 0 ? meanOf(some) : 1] },
    ];
  }
  if (feature?.kind === 'category') {
    const counts = feature.categories.map((_, i) => meanOf(cells[i]!));
    const order = [...counts.keys()].filter((i) => counts[i]! > 0);
    order.sort((a, b) => counts[b]! - counts[a]!);
    return order
      .slice(0, categoriesShown)
      .map((i) => ({ at: feature.categories[i]!, cells: flags(i) }));
  }
  const plain = (x: number) => columns.map((_, i) => (i === 0 ? x : 0));
  const numbers = own.flatMap(({ at, x }) => (x === undefined ? [] : [{ at, x, cells: plain(x) }]));
  if (numbers.length > 0) return numbers;
  const known = cells[0]!.filter((x, row) => !Number.isNaN(x) && !((cells[1]?.[row] ?? 0) > 0.5));
  const sorted = known.sort();
  const values = new Set(
    Array.from({ length: numbersShown }, (_, i) => {
      // Quantiles from 2 % to 98 %: the outermost values may be far from all others.
      const share = 0.02 + (0.96 * i) / (numbersShown - 1);
      return sorted[Math.round(share * (sorted.length - 1))] ?? 0;
    }),
  );
  const isPlain = feature?.kind !== 'truth' && feature?.kind !== 'code';
  return [...values].map((x) => ({
    at: valueText(feature, x),
    cells: plain(x),
    ...(isPlain && { x }),
  }));
}

export type Curves = Awaited<ReturnType<typeof openCurves>>;

/** `unit`: unit of the scores; `sample`: dense rows. */
export async function openCurves(asked: Asked, sample: Samples, unit: Unit) {
  const { session } = asked;
  const { host } = session;
  const { arena } = host;
  const rows = sampleRows(session, sample, curveRows);
  const cells = rows.blocks[0]!.x;
  const rowsBytes = rows.rows * rows.stride * 4;
  /** Maximum number of curve points in one batch of predictions. */
  const most = Math.max(1, Math.floor((4 * limits.explainedCellsMax) / rowsBytes));
  const meansWith = async ({ columns }: Pick<Field, 'columns'>, given: readonly Given[]) => {
    const mark = arena.mark();
    const data = denseRows(host, rows, rows.rows * given.length);
    const to = data.blocks[0]!.x;
    given.forEach((_, i) => arena.copy(to + i * rowsBytes, cells, rowsBytes));
    columns.forEach((column, c) =>
      putCells(arena, data, column, (row) => given[Math.floor(row / rows.rows)]!.cells[c]!),
    );
    const { values } = await scoresOf(asked, data);
    arena.release(mark);
    return given.map((_, i) => {
      return scoreOf(unit, meanOf(values.subarray(i * rows.rows, (i + 1) * rows.rows)));
    });
  };
  const all = await scoresOf(asked, sample);
  return {
    /** The mean score of the rows. */
    mean: scoreOf(unit, meanOf(all.values)),
    /** The partial dependence curve of a field. It reuses the x values of the model's own curve `own`, if any. */
    async of(field: Field, own: readonly Point[]): Promise<readonly Point[]> {
      const { columns, feature } = field;
      const given = valuesOf(
        field,
        own,
        columns.map((column) => cellsAt(arena, sample, column)),
      );
      const points: Point[] = [];
      for (let i = 0; i < given.length; i += most) {
        const some = given.slice(i, i + most);
        const scores = await meansWith(field, some);
        points.push(...some.map(({ cells: _, ...value }, j) => ({ ...value, score: scores[j]! })));
      }
      const isOrdered = feature?.kind !== 'category' && feature?.kind !== 'code';
      return isOrdered ? points : points.sort((a, b) => a.score - b.score);
    },
  };
}
