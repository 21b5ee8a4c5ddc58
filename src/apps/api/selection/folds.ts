// The folds of cross-validations and searches. Each fold has its part of the rows' metadata (row-metadata.ts).
import { mapInSteps, cellCost, type Steps } from '../../../base/steps.ts';
import { configError, SystemError, throwConfigError } from '../../../base/errors.ts';
import { lookUpColumn } from '../../../data/cells/records.ts';
import type { Row } from '../../../models/anywhere/cells.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import type { RowAttributes, Split } from '../../../models/splits/attributes.ts';
import { countUnits, createCrossValidationSplits } from '../../../models/splits/splitter.ts';
import { DummyClassifier } from '../estimators/dummy-classifier.ts';
import { estimatorInfos, findNamedPositive } from '../estimators/estimator-info.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import { createMissingTest } from '../inputs/labels.ts';
import { type OptionKeys } from '../options/resolve-options.ts';
import type { RowValues, MetadataOptions } from '../inputs/row-values.ts';
import { metadataKeys } from '../inputs/roles.ts';
import { isRows } from '../inputs/rows.ts';
import {
  countRows,
  readRowValues,
  readValues,
  selectMatrixPart,
  selectRows,
  type Data,
  type Target,
  type RowSubset,
} from '../inputs/selection.ts';
import { TimeSeriesSplit } from './splitters.ts';
import {
  applyInTimeOrder,
  isFoldSource,
  readSplits,
  requireGroupSplitter,
  type FoldSource,
} from './split-lists.ts';
import { openCallerCells } from './caller-cells.ts';
import { findsCopies, splitKeys, toSplitterOptions, type SplitRules } from './split-rules.ts';
import { isNumberArray } from '../inputs/caller-arrays.ts';
import { markCaptured } from '../inputs/capture-input.ts';
import { findCommonPositive } from './common-positive.ts';
import { createPartRegistry } from '../tables/converted-rows.ts';
import { isDataTable } from '../tables/data-table.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import {
  callWithMetadata,
  routeMetadata,
  takeMetadata,
  type RowMetadata,
  omitOffsets,
} from '../inputs/row-metadata.ts';
import { dealCases } from '../../../models/core/holdout/divide-counts.ts';
import { createPrng } from '../../../base/prng.ts';
import { findIndices } from '../../../base/lists.ts';
import { groupAggregates } from '../../../models/splits/copies.ts';
import { runOnFoldSide } from '../calls/fold-messages.ts';
import { warn } from '../calls/warnings.ts';

/** An estimator that can be cross-validated and tuned: a class of the library except `MatrixFactorization`, a pipeline, or your own object. */
export type Estimator<Params, Fitted extends Evaluated> = {
  /** The estimator's options. */
  readonly params: Params;
  /** Returns a new estimator with the same options, except for `changes`. */
  clone(changes?: Params): Estimator<Params, Fitted>;
  /** Fits a model, which must have a `score` method. The third argument is the `RowMetadata`, if the rows have any. */
  fit(X: never, y: never, metadata: never): Promise<Fitted>;
};

/** An estimator with any options. The members of a list of different estimators have this type in common. */
export type AnyEstimator = {
  readonly params: unknown;
  clone(changes?: never): unknown;
  fit(X: never, y: never, metadata: never): Promise<Evaluated>;
};

/** The model that an estimator fits. */
export type FittedBy<Model> = Model extends {
  fit(...data: never): Promise<infer Fitted extends Evaluated>;
}
  ? Fitted
  : never;

/** A fitted model that can be evaluated. */
export type Evaluated = { score(X: never, y: never, metadata: never): Promise<Metrics> };

/** Options of a cross-validation. By default, weights and groups are those that the estimator's options name. */
export type FoldOptions = SplitRules &
  MetadataOptions & {
    /** Number of folds, a splitter such as `KFold`, or a `[train, test]` pair of row indices for each fold. Default: 5, or the number of groups if that is less. */
    readonly cv?: number | FoldSource;
    /** Prints a line to standard error after each fit. Default: false. */
    readonly verbose?: boolean | number;
    /** Number of threads that the folds share; -1: one per core. Default: the estimator's. */
    readonly nJobs?: number;
  };

export const foldKeys: OptionKeys<FoldOptions> = {
  ...splitKeys,
  ...metadataKeys,
  cv: true,
  verbose: true,
  nJobs: true,
  signal: true,
};

type LabelValues = readonly unknown[] | Float64Array;

/** The labels that stratify the folds. */
function* readLabels(X: Data, y: Target | undefined): Steps<LabelValues | undefined> {
  if (typeof y === 'string' && isDataTable(X)) return yield* readValues(X, y, 'y');
  if (typeof y === 'string' && isRows(X))
    return yield* mapInSteps(X.length, cellCost, (row) => lookUpColumn(X[row] as Row, y));
  if (typeof y !== 'object') return undefined;
  return isNumberArray(y) && y.length === countRows(X) ? y : yield* readValues(X, y, 'y');
}

/**
 * The model of a fold that leaves one class to train on, though the labels have more; undefined for other folds. An estimator
 * refuses such data, or first an option that needs two classes.
 */
function fitSingleClass(X: Data, y: Target, labels: LabelValues, { train }: Split) {
  const isMissing = createMissingTest(labels);
  const listClasses = (cells: readonly unknown[]) =>
    new Set(cells.filter((label) => !isMissing(label)).map(String));
  const [only, ...others] = listClasses(Array.from(train, (row) => labels[row]));
  if (only === undefined || others.length > 0 || listClasses(Array.from(labels)).size < 2)
    return undefined;
  const rule = `a fold has only the class "${only}" to train on, so its model always predicts that`;
  warn(`${rule}: use stratified folds, or add rows of the other classes`, 'SINGLE_CLASS');
  // The other rows only name their classes.
  const sampleWeight = new Float64Array(labels.length);
  for (const row of train) sampleWeight[row] = 1;
  return new DummyClassifier().fit(X as never, y, { sampleWeight });
}

/** Five, or one for each group if there are fewer. */
function* countDefaultFolds(attributes: RowAttributes): Steps<number> {
  return attributes.groups ? Math.max(2, Math.min(5, yield* countUnits(attributes))) : 5;
}

/** The times may have come with the rows, as from an outer cross-validation, while `cv` is an option of the estimator. */
function warnOfFuture(splits: readonly Split[], times: Float64Array): void {
  const isLeaking = ({ train, holdout }: Split) =>
    train.reduce((last, row) => Math.max(last, times[row]!), -Infinity) >
    holdout.reduce((first, row) => Math.min(first, times[row]!), Infinity);
  if (splits.some(isLeaking))
    warn(
      'cv ignores time, and trains on later rows: use a number of folds, or a TimeSeriesSplit',
      'UNUSED_OPTION',
    );
}

type Side = 'train' | 'holdout';

/** `counts`: for an aggregated table, the cases of each side's rows. */
type Fold = Split & { readonly counts?: Readonly<Record<Side, Float64Array>> };

/** Deals the cases of an aggregated table into folds, as a training does. */
function* divideCounts(counts: Float64Array, folds: number, seed: number): Steps<Fold[]> {
  const dealt = yield* mapInSteps(counts.length, 400 * cellCost, (row) => {
    const shares = new Float64Array(folds);
    dealCases(createPrng(seed, row), counts[row]!, shares);
    return shares;
  });
  return yield* mapInSteps(folds, 16 * counts.length, (fold) => {
    const held = counts.map((_, row) => dealt[row]![fold]!);
    const rest = counts.map((count, row) => count - held[row]!);
    const [train, holdout] = [rest, held].map((side) =>
      Int32Array.from(findIndices(side, Boolean)),
    ) as [Int32Array, Int32Array];
    return {
      train,
      holdout,
      counts: { train: rest.filter(Boolean), holdout: held.filter(Boolean) },
    };
  });
}

function* createSplits(
  { X, y, estimator, columns }: RowSubset & { estimator: object; columns: readonly string[] },
  attributes: RowAttributes & RowValues,
  options: FoldOptions & Pick<FoldRows, 'keepsRows'>,
): Steps<readonly Fold[]> {
  const cv = options.cv ?? (yield* countDefaultFolds(attributes));
  if (isFoldSource(cv)) {
    const isInTimeOrder = cv instanceof TimeSeriesSplit;
    if ((options.gap ?? options.shuffle) !== undefined)
      throwConfigError('gap and shuffle need a number as cv: a splitter has its own options');
    if (options.time !== undefined && 'split' in cv && !isInTimeOrder)
      throwConfigError('the splitter would ignore time: cv must be a number, or a TimeSeriesSplit');
    if ((options.groups ?? undefined) !== undefined) requireGroupSplitter(cv);
    const splits = yield* readSplits(cv, X, attributes);
    if (attributes.times && isInTimeOrder) return yield* applyInTimeOrder(splits, attributes.times);
    if (attributes.times && !attributes.groups) warnOfFuture(splits, attributes.times);
    return splits;
  }
  if (typeof cv !== 'number')
    throw configError('cv must be a number of folds, a splitter, or [train, test] pairs', cv);
  const known = { labels: attributes.labels, omitted: [y, ...columns], estimator };
  const cells = findsCopies(options, attributes) ? yield* openCallerCells(X, known) : undefined;
  const { weights, labels } = attributes;
  const groups = cells && weights && labels && (yield* groupAggregates({ ...attributes, cells }));
  const rules = { ...toSplitterOptions(options, attributes), folds: cv };
  const units = groups ? ({ groups, areCopies: true } as const) : { cells };
  const splits = yield* createCrossValidationSplits({ ...attributes, ...units }, rules);
  const canDivide = groups && !options.keepsRows && weights.every(Number.isInteger);
  return canDivide ? yield* divideCounts(weights, cv, rules.randomState) : splits;
}

type FoldRows = RowSubset & {
  /** That of a call of `fit`, if the options are an estimator's. */
  readonly metadata?: MetadataOptions | undefined;
  /** No row may be on both sides of a fold, as the counts of an aggregated table otherwise are. */
  readonly keepsRows?: boolean | undefined;
  /** No fold warns about the data, since another fit of the call does. */
  readonly isQuiet?: boolean | undefined;
} & Pick<RowAttributes, 'order'>;

/** One side of a fold. */
export type FoldPart = RowSubset & { readonly metadata: RowMetadata };

/** Selects some rows. `isPrivate`: no user's code gets them. */
export function* selectPart({ X, y, metadata }: FoldPart, rows: Int32Array, isPrivate = false) {
  // Listing a fold's rows takes a step, and so does selecting those of a table.
  yield;
  const selected = isPrivate ? yield* selectMatrixPart(X, y, rows) : undefined;
  const part = selected ?? (yield* selectRows(X, y, rows));
  yield;
  if (isPrivate) markCaptured(part.X);
  return { ...part, metadata: yield* takeMetadata(metadata, rows) };
}

export const fitOnPart = <Fitted>(
  estimator: object,
  { X, y, metadata }: FoldPart,
  signal?: AbortSignal,
) => callWithMetadata<Fitted>([estimator, 'fit'], [X, y], { ...metadata, signal });

/** A model of the training rows of a fold. `positive`: the positive class that the estimator's options name, or else that of all rows. */
export type FittedFold<Fitted> = {
  readonly fitted: Fitted;
  readonly fitTime: number;
  readonly test: FoldPart;
  readonly positive: unknown;
  /** The training rows, with their weights for scoring. `isPrivate`: no user's code gets them. */
  selectTrain(isPrivate: boolean): Steps<FoldPart>;
  /** Runs calls on the rows of one side: see `runOnFoldSide`. */
  runOn<T>(side: Side, body: () => Promise<T>): Promise<T>;
};

type FoldCall = Readonly<Record<'train' | 'test', FoldPart>> & Pick<FitOptions, 'signal'>;

type Fittable<Fitted> = { fit(...data: never): Promise<Fitted> };

/** What the fit of one fold needs of its cross-validation. `metadata`: that of all rows, for scoring. */
type FoldContext = Pick<FittedFold<unknown>, 'positive' | 'runOn'> & {
  readonly options: FoldOptions;
  readonly title: string;
  readonly metadata: RowMetadata;
  selectTrain(metadata: RowMetadata, isPrivate: boolean): Steps<FoldPart>;
  /** See `fitSingleClass`. */
  fitConstant(): Promise<unknown> | undefined;
};

async function fitFold<Fitted>(
  model: Fittable<Fitted>,
  { train, test, signal }: FoldCall,
  { options, positive, runOn, ...fold }: FoldContext,
): Promise<FittedFold<Fitted>> {
  throwIfAborted(options.signal, 'the cross-validation was aborted');
  const startMs = performance.now();
  let { metadata } = fold;
  const fitting = runOn('train', () => fitOnPart<Fitted>(model, train, signal));
  const fitted = await fitting.catch((error: unknown) => {
    const isRefusal = error instanceof SystemError && /DATA|CONFIG/.test(error.code);
    const constant = isRefusal && fold.fitConstant();
    if (!constant) throw error;
    // A constant has no raw score.
    metadata = omitOffsets(metadata);
    test = { ...test, metadata: omitOffsets(test.metadata) };
    return constant as Promise<Fitted>;
  });
  const fitTime = (performance.now() - startMs) / 1000;
  // oxlint-disable-next-line no-console -- the caller asked for it, and browsers have no stderr
  if (options.verbose) console.error(`${fold.title}: ${fitTime.toFixed(2)} s`);
  const selectTrain = (isPrivate: boolean) => fold.selectTrain(metadata, isPrivate);
  return { fitted, fitTime, test, positive, selectTrain, runOn };
}

/** The folds of a cross-validation. */
export function* createFolds(
  estimator: { readonly params: unknown },
  { X, y, metadata = {}, keepsRows, isQuiet, order }: FoldRows,
  options: FoldOptions,
) {
  const labels = yield* readLabels(X, y);
  const params = (estimator.params ?? {}) as FitOptions & { readonly group?: unknown };
  const grouping = typeof params.group === 'string' ? { groups: params.group } : {};
  const { metadata: own = grouping, positiveOption } = estimatorInfos.get(estimator) ?? {};
  const { features, given, all, columns } = yield* routeMetadata(X, own, {
    sources: [options, metadata],
    dayFirst: params.table?.dayFirst,
  });
  const values = yield* readRowValues(X, all);
  const attributes = { rows: countRows(X), labels, ...values, order };
  const rules = { ...options, keepsRows };
  const splits = yield* createSplits({ X, y, estimator, columns }, attributes, rules);
  const registerPart = createPartRegistry(splits.length > 1 ? features : []);
  function* select(fold: number, side: Side, source: RowMetadata, isPrivate = false) {
    // A split may compute its rows on demand.
    const indices = splits[fold]![side];
    const part = yield* selectPart({ X: features, y, metadata: source }, indices, isPrivate);
    if (isPrivate) yield* registerPart(part.X, indices);
    const sampleWeight = splits[fold]!.counts?.[side];
    return sampleWeight ? { ...part, metadata: { ...part.metadata, sampleWeight } } : part;
  }
  // Folds in the order of time have all rows only in the last.
  const runOn = <T>(fold: number, side: Side, body: () => Promise<T>) =>
    runOnFoldSide(
      {
        locate: (row) => splits[fold]![side][row],
        warnsOfData: !isQuiet && fold === splits.length - 1,
      },
      body,
    );
  const named = findNamedPositive(estimator);
  const open = named === undefined ? labels : undefined;
  const common = open && (yield* findCommonPositive(open, splits, values.weights));
  const classLabels = positiveOption === undefined ? undefined : labels;
  return {
    splits,
    runOn,
    /** All rows, without columns that only the options name, and their metadata for a fit. */
    rows: { X: features, y, metadata: given },
    /** The labels of all rows, if the estimator is a classifier. */
    classLabels,
    /** Options for the estimators of all folds. */
    settings: positiveOption && common?.isDisputed ? { [positiveOption]: common.label } : {},
    /** Selects the rows of a fold. `isPrivate`: no user's code gets them. */
    *select(fold: number, isPrivate = false) {
      const train = yield* select(fold, 'train', given, isPrivate);
      return { train, test: yield* select(fold, 'holdout', all, isPrivate) };
    },
    /** Fits a model to the training rows of a fold. */
    fit: <Fitted>(model: Fittable<Fitted>, fold: number, call: FoldCall) =>
      fitFold(model, call, {
        options,
        title: `Fold ${fold + 1}/${splits.length}`,
        metadata: all,
        positive: named ?? common?.label,
        runOn: (side, body) => runOn(fold, side, body),
        selectTrain: (source, isPrivate) => select(fold, 'train', source, isPrivate),
        fitConstant: () => classLabels && fitSingleClass(X, y!, classLabels, splits[fold]!),
      }),
  };
}
