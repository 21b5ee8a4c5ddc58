// Scores rows with the trained tables of a user's program, by calling its `predict`. One clock, data-parallel;
// every host scores its own rows.
//
//   { tables, options } ─▶ scores: rows × f64      probabilities: rows × classes × f32      sums: errors, labels, squares, right, known
import { formatExcerpt, SystemError } from '../../base/errors.ts';
import { countRecords, type Dataset } from '../../engine/dataset/dataset.ts';
import type {
  AnyProgram,
  LocalRows,
  PartitionWork,
  Program,
} from '../../engine/program/program.ts';
import type { Tensor } from '../core/model.ts';
import { sumsBytes } from './run-buffers.ts';
import type { TableRow } from '../../engine/program/table-rows.ts';
import { toTrainedTables, type TrainedTables } from './row-list.ts';
import { createTopItemsProgram } from './top-items.ts';

export type Scoring<Options, Row, Values = TableRow> = {
  /**
   * Predicts a row with the trained tables: returns a number; for classes a class index, or a score for each
   * class (the largest wins). With this function the model can predict and be evaluated, also after it was
   * saved.
   */
  predict?(tables: TrainedTables<Values>, row: Row, options: Options): number | ArrayLike<number>;
  /**
   * True if `predict` returns a probability for each class. The model then predicts probabilities, and its evaluation
   * includes the log loss and ROC AUC.
   */
  readonly probabilities?: boolean;
};

export type ScorerOptions = {
  readonly tensors: readonly Tensor[];
  readonly options: unknown;
  /** Number of classes of the model. */
  readonly classes: number;
};
type Score = (tables: TrainedTables, row: unknown, options: unknown) => number | ArrayLike<number>;

/** Yields each row with its label, for any kind of data. */
function* rowsWithLabels(
  data: Dataset,
  ctx: LocalRows,
): Generator<readonly [row: { number: number }, y: number]> {
  if (data.kind === 'ratings') for (const row of ctx.ratings()) yield [row, row.rating];
  else if (data.kind === 'corpus') for (const row of ctx.documents()) yield [row, row.y];
  else for (const row of ctx.rows()) yield [row, row.y];
}

/** Index of the largest score; the first if several are equal, NaN if a score is NaN. */
function argmax(scores: ArrayLike<number>): number {
  let best = 0;
  for (let i = 0; i < scores.length; i++) {
    if (Number.isNaN(scores[i])) return NaN;
    if (scores[i]! > scores[best]!) best = i;
  }
  return best;
}

function invalidPredictionError(row: number, actual: unknown): SystemError {
  const rule = 'predict must return a finite number, or a score for each class';
  return new SystemError(
    'ERR_PROGRAM',
    `${rule}, got ${typeof actual === 'string' ? actual : formatExcerpt(actual)} for row ${row}`,
  );
}

/** Tolerance for the sum of a row's probabilities, which may have been computed in float32. */
const sumTolerance = 1e-3;

/** @throws ERR_PROGRAM unless `predicted` is a probability distribution over the classes */
function requireProbabilities(
  predicted: ReturnType<Score>,
  classes: number,
  row: number,
): ArrayLike<number> {
  const isList = typeof predicted === 'object';
  if (isList && predicted.length === classes) {
    let sum = 0;
    for (let k = 0; k < classes; k++) sum += predicted[k]! >= 0 ? predicted[k]! : NaN;
    if (Math.abs(sum - 1) <= sumTolerance) return predicted;
  }
  const rule = `predict must return ${classes} probabilities that sum to 1, one per class`;
  const actual = formatExcerpt(isList ? Array.from(predicted).join(', ') : predicted);
  const remedy = 'for other scores, remove probabilities: true';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${actual} for row ${row}\n${remedy}`);
}

/** True if the program's `predict` returns class probabilities. */
export const hasProbabilities = ({ scorer }: AnyProgram): boolean =>
  scorer !== undefined && 'probabilities' in scorer && scorer.probabilities === true;

/** Index of each sum within a partition's part of `sums`. */
export const scoreSum = { errors: 0, labels: 1, squares: 2, right: 3, known: 4 } as const;

/** The parts of a program that has a `predict`. */
export const createScoringParts = (predict: unknown, probabilities?: boolean) => ({
  scorer: createScorerProgram(predict as Score, probabilities),
  recommender: createTopItemsProgram(predict as Score),
});

function createScorerProgram(
  score: Score,
  probabilities = false,
): Program<ScorerOptions, PartitionWork, TrainedTables> & { readonly probabilities: boolean } {
  return {
    probabilities,
    name: 'predictions',
    sharded: true,
    tables: () => [],
    clocks: () => 1,
    buffers: ({ data, partitions, options }) => [
      { name: 'scores', bytes: Math.max(1, countRecords(data)) * 8 },
      {
        name: 'probabilities',
        bytes: Math.max(1, probabilities ? countRecords(data) * options.classes : 0) * 4,
      },
      { name: 'sums', bytes: partitions * sumsBytes },
    ],
    start: ({ arena, options }) => toTrainedTables(arena, options.tensors),
    push(ctx, { partition }) {
      const { arena, data, options, state } = ctx;
      const scores = ctx.buffer('scores') / 8;
      const distributions = ctx.buffer('probabilities') / 4;
      const sums = [0, 0, 0, 0, 0];
      for (const [row, y] of rowsWithLabels(data, ctx)) {
        const predicted = score(state, row, options.options);
        const value = typeof predicted === 'object' ? argmax(predicted) : predicted;
        if (!Number.isFinite(value)) throw invalidPredictionError(row.number, value);
        arena.f64[scores + row.number] = value;
        if (probabilities) {
          const distribution = requireProbabilities(predicted, options.classes, row.number);
          arena.f32.set(distribution, distributions + row.number * options.classes);
        }
        if (!Number.isFinite(y)) continue;
        sums[scoreSum.errors]! += (y - value) ** 2;
        sums[scoreSum.labels]! += y;
        sums[scoreSum.squares]! += y * y;
        sums[scoreSum.right]! += y === value ? 1 : 0;
        sums[scoreSum.known]! += 1;
      }
      arena.f64.set(sums, (ctx.buffer('sums') + partition * sumsBytes) / 8);
    },
  };
}
