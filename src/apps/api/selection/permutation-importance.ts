// Permutation importance by any score, for any fitted model or pipeline: the shuffles of `explain`, scored like a fold.
import { isFloat32Array } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import { upTo } from '../../../base/lists.ts';
import { toRecord } from '../../../data/cells/records.ts';
import { drawShuffles } from '../../../models/explain/sample.ts';
import { signedScore } from '../../../models/metrics/compare.ts';
import { markCaptured, captureRowOptions } from '../inputs/capture-input.ts';
import {
  listColumnNames,
  listRecords,
  openDenseRows,
  readDenseRows,
} from '../inputs/dense-rows.ts';
import { isFlatMatrix } from '../inputs/matrix.ts';
import { findFitted } from '../fitted/fitted.ts';
import { checkCount } from '../fitted/explain-request.ts';
import type { Evaluated } from './folds.ts';
import type { LabelList } from '../inputs/labels.ts';
import { rejectUnknownOptions, type OptionKeys } from '../options/resolve-options.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import type { MarginOptions, WeightOptions } from '../inputs/row-values.ts';
import { marginKeys } from '../inputs/roles.ts';
import type { AnyData } from '../inputs/rows.ts';
import { summarizeScores } from './scoring-columns.ts';
import {
  chooseScore,
  describeNaNScore,
  listScores,
  resolveScoring,
  scorePart,
  type Scorer,
  type Scoring,
} from './scoring.ts';
import {
  countRows,
  hasColumn,
  omitColumns,
  readValues,
  measureRowCost,
  type Data,
} from '../inputs/selection.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import {
  cellCost,
  forEachInSteps,
  forEachRange,
  mapInSteps,
  type Steps,
} from '../../../base/steps.ts';
import { isLibraryModel, findOffsetColumns } from '../fitted/library-model.ts';
import {
  isOffset,
  listMetadataColumns,
  pickMetadata,
  readMetadata,
} from '../inputs/row-metadata.ts';
import { runCall } from '../calls/life-cycle.ts';
import type { CheckedScoring } from './scoring-names.ts';

/** Options of `permutationImportance`. */
export type PermutationImportanceOptions<
  Fitted = never,
  Name extends string = string,
> = WeightOptions &
  MarginOptions & {
    /** A metric's name, or a function. Default: accuracy for classifiers, R² for regressors. */
    readonly scoring?: CheckedScoring<Name, Fitted> | Scorer<Fitted, never>;
    /** Number of shuffles of each feature. Default: 5. */
    readonly nRepeats?: number;
    /** Random seed. Default: 1. */
    readonly randomState?: number;
    /** Accepted and ignored: predictions use the model's threads. */
    readonly nJobs?: number;
  };

/** How much worse the score is when a feature is shuffled. */
export type PermutationImportances = {
  /** The features, in the order of the other lists: all columns of a matrix, or the model's `featureNamesIn` of a table. */
  readonly featureNames: readonly string[];
  /** Features × repeats. */
  readonly importances: number[][];
  /** The mean of each feature. */
  readonly importancesMean: number[];
  /** The standard deviation of each feature. */
  readonly importancesStd: number[];
};

const keys: OptionKeys<PermutationImportanceOptions> = {
  scoring: true,
  nRepeats: true,
  randomState: 'number',
  nJobs: 'number',
  sampleWeight: true,
  ...marginKeys,
  signal: true,
};

type Feature = { readonly name: string; reorder(order: ArrayLike<number>): Steps<Data> };

/** The columns of a matrix. Only one is shuffled at a time, in a single copy, which is valid until the next `reorder`. */
function* listMatrixFeatures(X: Data, isPrivate: boolean): Steps<Feature[]> {
  const { rows, width, copyRow } = yield* openDenseRows('permutationImportance', X);
  const data = new (isFlatMatrix(X) && isFloat32Array(X.data) ? Float32Array : Float64Array)(
    rows * width,
  );
  yield* forEachInSteps(rows, cellCost * width, (row) => copyRow(row, data, row * width));
  const [matrix, cells] = [{ data, shape: [rows, width] } as const, new Float64Array(rows)];
  let shuffled = -1;
  const writeColumn = (j: number, order?: ArrayLike<number>) =>
    forEachRange(rows, cellCost, (first, last) => {
      for (let i = first; i < last; i++) data[i * width + j] = cells[order ? order[i]! : i]!;
    });
  return upTo(width).map((j) => ({
    name: `x${j}`,
    *reorder(order) {
      if (shuffled !== j) {
        if (shuffled >= 0) yield* writeColumn(shuffled);
        yield* forEachInSteps(rows, cellCost, (i) => (cells[i] = data[i * width + j]!));
        shuffled = j;
      }
      yield* writeColumn(j, order);
      // A user's code gets a list of rows, which it may keep.
      return isPrivate ? matrix : yield* readDenseRows('permutationImportance', matrix);
    },
  }));
}

type FeatureChoice = { readonly excluded: readonly unknown[]; readonly isPrivate: boolean };

/** `isPrivate`: only the library reads the shuffled rows. */
function* listFeatures(
  model: object,
  X: Data,
  { excluded, isPrivate }: FeatureChoice,
): Steps<Feature[]> {
  const columns = yield* listColumnNames(X);
  if (columns === undefined) return yield* listMatrixFeatures(X, isPrivate);
  const { featureNamesIn: used } = model as { readonly featureNamesIn?: readonly string[] };
  const names = used?.every((name) => hasColumn(X, name))
    ? used
    : columns.filter((name) => !excluded.includes(name));
  const rows = yield* listRecords(X);
  return names.map((name) => ({
    name,
    *reorder(order) {
      const [cells, others] = [
        yield* readValues(rows, name, name),
        yield* omitColumns(rows, [name]),
      ];
      return yield* mapInSteps(rows.length, measureRowCost(rows), (i) => ({
        ...toRecord(others[i]!),
        [name]: cells[order[i]!],
      }));
    },
  }));
}

/**
 * Shuffles each feature in turn, and measures how much worse a fitted model scores. It uses all rows; `model.explain` takes a sample.
 * @example const { importancesMean } = await permutationImportance(model, XTest, yTest, { nRepeats: 10 });
 * @throws ERR_CONFIG for an unknown option or metric, or a sparse matrix; ERR_NOT_FINITE if a function returns NaN
 */
export function permutationImportance<Fitted extends Evaluated, const Name extends string = string>(
  model: Fitted,
  X: AnyData,
  y?: string | LabelList,
  options: PermutationImportanceOptions<NoInfer<Fitted>, Name> = {},
): Promise<PermutationImportances> {
  return runCall(options, async (options) => {
    rejectUnknownOptions('permutationImportance', options, keys);
    const { nRepeats: repeats = 5, randomState = 1, signal, ...given } = captureRowOptions(options);
    checkCount('nRepeats', repeats);
    resolveScoring(options.scoring);
    const scoring = options.scoring as Scoring;
    return withCapturedRows({}, { X, y: y ?? undefined, signal }, async (rows, target) => {
      const weighing = readMetadata(rows, { sampleWeight: given.sampleWeight });
      const metadata = {
        ...pickMetadata<MarginOptions>(given, isOffset),
        ...(await runCooperatively(weighing, signal)),
      };
      const score = async (part: Data) => {
        const metrics = await scorePart(
          model,
          { X: part, y: target, metadata },
          { scoring, isAlone: true, signal },
        );
        const fault = describeNaNScore(metrics, listScores(scoring)[0]);
        if (fault !== undefined) throw new SystemError('ERR_NOT_FINITE', fault);
        return metrics;
      };
      const baseline = await score(rows);
      const { key } = chooseScore([baseline], scoring);
      const named = [given, findOffsetColumns(model)].flatMap((own) =>
        listMetadataColumns(rows, own),
      );
      const isPrivate = findFitted(model) !== undefined && typeof scoring !== 'function';
      const choice = { excluded: [target, ...named], isPrivate };
      const features = await runCooperatively(listFeatures(model, rows, choice), signal);
      const importances = features.map((): number[] => []);
      for (const [column, feature] of features.entries()) {
        for (const order of drawShuffles(countRows(rows), { seed: randomState, column, repeats })) {
          const shuffled = await runCooperatively(feature.reorder(order), signal);
          if (isLibraryModel(model) && typeof scoring !== 'function') markCaptured(shuffled);
          importances[column]!.push(
            signedScore(baseline, key) - signedScore(await score(shuffled), key),
          );
        }
      }
      const summaries = importances.map(summarizeScores);
      return {
        featureNames: features.map(({ name }) => name),
        importances,
        importancesMean: summaries.map(({ mean }) => mean),
        importancesStd: summaries.map(({ std }) => std),
      };
    });
  });
}
