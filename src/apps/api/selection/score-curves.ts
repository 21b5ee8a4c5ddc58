// Cross-validated scores as a function of the number of training rows, or of one hyperparameter.
import { configError, SystemError } from '../../../base/errors.ts';
import { listIndices, minBy } from '../../../base/lists.ts';
import { createPrng, resumePrng, shuffle, type Prng, type PrngState } from '../../../base/prng.ts';
import { snapshotEstimator } from '../estimators/estimator-info.ts';
import { captureRowOptions } from '../inputs/capture-input.ts';
import type { LabelList } from '../inputs/labels.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import type { AnyData } from '../inputs/rows.ts';
import { toNamedTuple } from '../named-tuple.ts';
import { rejectUnknownOptions } from '../options/resolve-options.ts';
import { scoreFolds, type CrossValScoreOptions } from './cross-validation.ts';
import { areRowsPrivate } from './private-rows.ts';
import { createFolds, foldKeys, type AnyEstimator, type FittedBy } from './folds.ts';
import { drawFolds } from './draw-folds.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { toSteps, type Steps } from '../../../base/steps.ts';
import { rankClasses, type RowOrder, type Split } from '../../../models/splits/attributes.ts';
import { toFoldSource } from './split-lists.ts';
import { warn } from '../calls/warnings.ts';
import { runCall } from '../calls/life-cycle.ts';

/** Options of `learningCurve`. */
export type LearningCurveOptions<
  Fitted = never,
  Name extends string = string,
> = CrossValScoreOptions<Fitted, never, Name> & {
  /** Numbers of training rows, or fractions of them if none is above 1. Default: five from 0.1 to 1. */
  readonly trainSizes?: readonly number[];
};

/** Options of `validationCurve`. */
export type ValidationCurveOptions<
  Fitted = never,
  Name extends string = string,
> = CrossValScoreOptions<Fitted, never, Name> & {
  /** The hyperparameter that varies. */
  readonly paramName: string;
  /** Its values. */
  readonly paramRange: readonly unknown[];
};

/** Points of a curve × folds. */
export type CurveScores = { trainScores: number[][]; testScores: number[][] };

/** `subset`: the number of rows, if the point trains on a part of its folds' rows. */
type Point = {
  readonly changes?: object;
  readonly splits: readonly Split[];
  readonly subset?: number | undefined;
};

type Plan = (
  splits: readonly Split[],
  classLabels: ArrayLike<unknown> | undefined,
) => Steps<readonly Point[]>;

/** The scores of a point that has too few rows for the estimator. */
function skipPoint({ splits, subset }: Point, error: unknown) {
  const isRefusal = error instanceof SystemError && ['ERR_DATA', 'ERR_CONFIG'].includes(error.code);
  if (subset === undefined || !isRefusal) throw error;
  const text = `learningCurve has no scores for ${subset} rows: ${error.message}`;
  warn(text, 'TOO_FEW_ROWS');
  return { trainScore: splits.map(() => NaN), testScore: splits.map(() => NaN) };
}

/** Cross-validates each of the points that `plan` derives from the folds. */
function scorePoints(
  { model: given, X, y }: { model: AnyEstimator; X: AnyData; y: string | LabelList | undefined },
  options: CrossValScoreOptions,
  plan: Plan,
): Promise<CurveScores> {
  const model = snapshotEstimator(given);
  const [rules, { signal }] = [captureRowOptions(options), options];
  const { gap: _gap, shuffle: _shuffle, ...others } = rules;
  const isPrivate = areRowsPrivate(model, options);
  return withCapturedRows(model, { X, y, signal, isPrivate }, async (rows, labels) => {
    const { splits, classLabels } = await drawFolds([model, rows], options, (order) =>
      createFolds(model, { X: rows, y: labels, keepsRows: true, order }, rules),
    );
    const scores: CurveScores = { trainScores: [], testScores: [] };
    const points = await runCooperatively(plan(splits, classLabels), signal);
    for (const point of points) {
      const { changes } = point;
      const estimator = changes ? (model.clone(changes as never) as AnyEstimator) : model;
      const folds = await scoreFolds(
        { model: estimator, X: rows, y: labels, isQuiet: point !== points.at(-1) },
        {
          ...others,
          cv: toFoldSource(point.splits),
          returnTrainScore: true,
        },
      ).catch((error: unknown) => skipPoint(point, error));
      scores.trainScores.push(folds.trainScore);
      scores.testScores.push(folds.testScore);
    }
    return scores;
  });
}

/** @throws ERR_CONFIG unless each size is within the smallest training set, of `rows` rows */
function resolveSizes(sizes: readonly number[], rows: number): number[] {
  const areShares = Array.isArray(sizes) && sizes.every((size) => size > 0 && size <= 1);
  const counts = areShares
    ? sizes.map((share) => Math.max(1, Math.floor(share * rows)))
    : [sizes].flat();
  if (
    counts.length > 0 &&
    counts.every((count) => Number.isInteger(count) && count >= 1 && count <= rows)
  )
    return [...new Set(counts)].sort((a, b) => a - b);
  throw configError(`trainSizes must be fractions, or numbers of rows up to ${rows}`, sizes);
}

type Classes = Pick<RowOrder, 'strata' | 'strataCount'>;

/** `size` of the rows at random, but one of each class before any second one. A larger size only adds rows. */
function drawRows(rows: Int32Array, size: number, prng: Prng, { strata, strataCount }: Classes) {
  const order = shuffle(prng, listIndices(rows.length));
  const [isDrawn, hasClass] = [new Uint8Array(rows.length), new Uint8Array(strataCount)];
  let count = 0;
  for (let i = 0; i < order.length && count < Math.min(size, strataCount); i++) {
    const stratum = strata?.[rows[order[i]!]!] ?? 0;
    if (hasClass[stratum]) continue;
    hasClass[stratum] = isDrawn[order[i]!] = 1;
    count += 1;
  }
  for (let i = 0; count < size; i++) {
    count += 1 - isDrawn[order[i]!]!;
    isDrawn[order[i]!] = 1;
  }
  const drawn = new Int32Array(size);
  for (let i = 0, next = 0; next < size; i++) if (isDrawn[i]) drawn[next++] = rows[i]!;
  return drawn;
}

/**
 * Scores an estimator on growing random subsets of each fold's training rows. If the test scores still rise, more rows would help.
 * @example const { trainSizes, testScores } = await learningCurve(new Ridge(), houses, 'price', { trainSizes: [0.5, 1] });
 */
export function learningCurve<Model, const Name extends string = string>(
  model: Model & AnyEstimator,
  X: AnyData,
  y?: string | LabelList,
  options: LearningCurveOptions<FittedBy<Model>, Name> = {},
): Promise<CurveScores & { trainSizes: number[] } & readonly [number[], number[][], number[][]]> {
  return runCall(options, async (options) => {
    rejectUnknownOptions('learningCurve', options, {
      ...foldKeys,
      scoring: true,
      trainSizes: true,
    });
    const { trainSizes: sizes = [0.1, 0.325, 0.55, 0.775, 1], ...others } = options;
    let trainSizes: number[] = [];
    const scores = await scorePoints({ model, X, y }, others, function* (folds, classLabels) {
      const prng = createPrng(options.randomState ?? 1);
      const [states, lengths]: [PrngState[], number[]] = [[], []];
      for (const { train } of folds) {
        states.push(prng.state());
        lengths.push(shuffle(prng, train.slice()).length);
        yield;
      }
      const classes = yield* rankClasses(classLabels, Infinity);
      trainSizes = resolveSizes(sizes, minBy(lengths, Number));
      return trainSizes.map((size) => ({
        subset: size < trainSizes.at(-1)! ? size : undefined,
        splits: folds.map((fold, i) => ({
          get train() {
            return drawRows(fold.train, size, resumePrng(states[i]!), classes);
          },
          holdout: fold.holdout,
        })),
      }));
    });
    return toNamedTuple({ trainSizes, ...scores });
  });
}

/**
 * Scores an estimator for each value of one hyperparameter, on the same folds.
 * @example const { testScores } = await validationCurve(new Ridge(), X, y, { paramName: 'alpha', paramRange: [0.1, 10] });
 */
export function validationCurve<Model, const Name extends string = string>(
  model: Model & AnyEstimator,
  X: AnyData,
  y: string | LabelList | undefined,
  options: ValidationCurveOptions<FittedBy<Model>, Name>,
): Promise<CurveScores & readonly [number[][], number[][]]> {
  return runCall(options, async (options) => {
    rejectUnknownOptions('validationCurve', options, {
      ...foldKeys,
      scoring: true,
      paramName: true,
      paramRange: true,
    });
    const { paramName, paramRange, ...others } = { ...options };
    if (typeof paramName !== 'string' || !(paramRange?.length > 0))
      throw configError(
        "validationCurve needs options such as { paramName: 'alpha', paramRange: [0.1, 1] }",
        options,
      );
    const plan: Plan = (splits) =>
      toSteps(Array.from(paramRange, (value) => ({ changes: { [paramName]: value }, splits })));
    return toNamedTuple(await scorePoints({ model, X, y }, others as never, plan));
  });
}
