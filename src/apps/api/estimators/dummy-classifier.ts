// DummyClassifier: a baseline that ignores the features. It is scored like any other classifier.
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { configError } from '../../../base/errors.ts';
import { createPrng, drawIndex, type Prng } from '../../../base/prng.ts';
import { evaluateInSteps } from '../../../models/core/evaluate/evaluator.ts';
import { choosePositiveClass } from '../../../models/metrics/positive-class.ts';
import { extractMetrics } from '../../../models/metrics/report.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import { registerFitted } from '../fitted/fitted.ts';
import { toPlainFitted } from '../fitted/plain-models.ts';
import {
  appendLabels,
  encodeLabels,
  indexLabels,
  isLabelMatrix,
  createMissingTest,
  type AnyLabel,
  type LabelList,
} from '../inputs/labels.ts';
import { withRowList, computeFromRows } from '../inputs/row-list.ts';
import { requirePositiveWeight, type MetadataOptions } from '../inputs/row-values.ts';
import { metadataKeys } from '../inputs/roles.ts';
import { refuseOffsets } from '../inputs/base-margins.ts';
import { checkTarget, type AnyData } from '../inputs/rows.ts';
import { countRows, readRowValues, readValues, type Data } from '../inputs/selection.ts';
import type { ClassificationScores } from '../metrics/scores.ts';
import { declareNoOptions, rejectUnknownOptions } from '../options/resolve-options.ts';
import type { BuiltInEstimator } from './estimator-class.ts';
import { definePlainEstimator } from './plain-estimator.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { mapInSteps, cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { captureLabels, captureRowOptions } from '../inputs/capture-input.ts';
import { handleInvalidKeys } from '../options/handle-invalid.ts';
import { declareCalls } from '../calls/declare-calls.ts';

const strategies = ['prior', 'most_frequent', 'constant', 'stratified', 'uniform'] as const;

/** Options of `DummyClassifier`. */
export type DummyClassifierOptions = {
  /**
   * `'prior'` predicts the most frequent class, with the class frequencies as probabilities. `'most_frequent'` and `'constant'`
   * predict one class with certainty. `'stratified'` draws classes by their frequencies, and `'uniform'` equally. Default: `'prior'`.
   */
  readonly strategy?: (typeof strategies)[number];
  /** The label that `strategy: 'constant'` predicts, and needs. Default: none. */
  readonly constant?: AnyLabel | null;
  /** Random seed. Default: 1. */
  readonly randomState?: number;
};

type DummyState = {
  readonly params: DummyClassifierOptions;
  readonly classes: readonly AnyLabel[];
  readonly classPrior: readonly number[];
  /** The name of the label column, if `fit` got one. */
  readonly target: string | undefined;
};

/** The labels and weights of the rows that have a label. */
function* readLabelled(X: Data, y: string | LabelList | undefined, call: MetadataOptions = {}) {
  checkTarget(y);
  if (isLabelMatrix(y)) throw configError('y must have one label for each row', y[0]);
  rejectUnknownOptions('DummyClassifier', call, { ...metadataKeys, signal: true });
  refuseOffsets('DummyClassifier', call);
  const [cells, { weights }] = [yield* readValues(X, y!, 'y'), yield* readRowValues(X, call)];
  const [labels, kept] = [[] as AnyLabel[], new Float64Array(cells.length)];
  const distinct = new Set<AnyLabel>();
  const isMissing = createMissingTest(cells);
  yield* forEachInSteps(cells.length, cellCost, (row) => {
    if (isMissing(cells[row])) return;
    kept[labels.length] = weights?.[row] ?? 1;
    labels.push(cells[row] as AnyLabel);
    distinct.add(cells[row] as AnyLabel);
  });
  if (labels.length === 0) throw configError('at least one row must have a label', 'none');
  return {
    labels,
    distinct: [...distinct],
    weights: requirePositiveWeight(kept.subarray(0, labels.length)),
  };
}

/** The class of each label, given those of the distinct ones. */
function* expandTargets(
  { labels, distinct }: Record<'labels' | 'distinct', readonly AnyLabel[]>,
  targets: Int32Array,
) {
  const byLabel = new Map(distinct.map((label, i) => [label, targets[i]!]));
  const all = new Int32Array(labels.length);
  yield* forEachInSteps(labels.length, cellCost, (row) => (all[row] = byLabel.get(labels[row]!)!));
  return all;
}

/**
 * A fitted `DummyClassifier`. Of the rows, it uses only their number.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 */
export class DummyClassifierModel {
  /** The class labels, in the order of the predicted probabilities. */
  readonly classes: readonly AnyLabel[];
  /** The weighted frequency of each class in the training data. */
  readonly classPrior: readonly number[];
  readonly #state: DummyState;
  /** The class that is always predicted, unless classes are drawn. */
  readonly #chosen: number;
  readonly #rowPrng: Prng;

  constructor(state: DummyState) {
    registerFitted(this, toPlainFitted('dummy-classifier', state));
    const { classes, classPrior, params } = (this.#state = state);
    const { strategy = 'prior', constant, randomState = 1 } = params;
    if (!strategies.includes(strategy))
      throw configError(`strategy must be one of ${strategies.join(', ')}`, strategy);
    [this.classes, this.classPrior, this.#rowPrng] = [classes, classPrior, createPrng(randomState)];
    this.#chosen =
      strategy === 'constant'
        ? classes.map(String).indexOf(String(constant))
        : classPrior.indexOf(classPrior.reduce((max, share) => Math.max(max, share)));
    if (this.#chosen < 0)
      throw configError(
        `constant must be one of the labels: ${classes.slice(0, 20).join(', ')}`,
        constant,
      );
  }

  /** Returns a function that draws the class and the probabilities of the next row. Each draws the same, unless it gets `prng`. */
  #createDrawer(prng = createPrng(this.#state.params.randomState ?? 1)) {
    const { strategy = 'prior' } = this.#state.params;
    const shares = Float64Array.from(this.classPrior, (share) =>
      strategy === 'uniform' ? 1 / this.classes.length : share,
    );
    const isRandom = strategy === 'stratified' || strategy === 'uniform';
    const isCertain = strategy !== 'prior' && strategy !== 'uniform';
    return () => {
      const best = isRandom ? drawIndex(prng, shares) : this.#chosen;
      return {
        best,
        shares: this.classes.map((_, k) => (isCertain ? Number(k === best) : shares[k]!)),
      };
    };
  }

  #mapDraws<T>(
    X: AnyData,
    { signal }: AbortOptions,
    read: (draw: { best: number; shares: number[] }) => T,
  ): Promise<T[]> {
    const draw = this.#createDrawer();
    return withRowList(X, signal, (rows) =>
      runCooperatively(
        mapInSteps(countRows(rows), cellCost * this.classes.length, () => read(draw())),
        signal,
      ),
    );
  }

  /** A label for every row. */
  predict(X: AnyData, options: AbortOptions = {}): Promise<AnyLabel[]> {
    return this.#mapDraws(X, { ...options }, ({ best }) => this.classes[best]!);
  }

  /** Class probabilities of every row, in the order of `classes`. */
  predictProba(X: AnyData, options: AbortOptions = {}): Promise<number[][]> {
    return this.#mapDraws(X, { ...options }, ({ shares }) => shares);
  }

  /** The logarithms of `predictProba`. */
  predictLogProba(X: AnyData, options: AbortOptions = {}): Promise<number[][]> {
    return this.#mapDraws(X, { ...options }, ({ shares }) => shares.map(Math.log));
  }

  /** A label for one row, synchronously. */
  predictOne(_row?: object): AnyLabel {
    return this.classes[this.#createDrawer(this.#rowPrng)().best]!;
  }

  /** Class probabilities of one row, synchronously. */
  predictProbaOne(_row?: object): number[] {
    return this.#createDrawer(this.#rowPrng)().shares;
  }

  /** The metrics of `ClassificationModel.score`. Labels come from `y`, or from the column that was named to `fit`. */
  score(X: AnyData, y?: LabelList, options?: MetadataOptions): Promise<ClassificationScores> {
    const [labels, call] = [
      captureLabels(y ?? this.#state.target),
      options && captureRowOptions(options),
    ];
    return computeFromRows(X, options?.signal, (rows) =>
      this.#score(readLabelled(rows, labels, call)),
    );
  }

  *#score(reading: ReturnType<typeof readLabelled>): Steps<ClassificationScores> {
    const labelled = yield* reading;
    const [{ distinct, weights }, known] = [labelled, this.classes.map(String)];
    const classes = appendLabels(known, distinct);
    const truth = yield* expandTargets(labelled, encodeLabels(distinct, classes).targets);
    const [best, probabilities] = [
      new Int32Array(truth.length),
      new Float32Array(truth.length * classes.length),
    ];
    const draw = this.#createDrawer();
    yield* forEachInSteps(truth.length, cellCost * classes.length, (row) => {
      const drawn = draw();
      best[row] = drawn.best;
      probabilities.set(drawn.shares, row * classes.length);
    });
    const positiveIndex = choosePositiveClass(known, this.classPrior);
    const report = yield* evaluateInSteps(
      { kind: 'classes', classes, positiveIndex, best, probabilities },
      truth,
      weights,
    );
    return extractMetrics(report!) as ClassificationScores;
  }

  /** Empty: the model uses no feature. */
  get featureNamesIn(): readonly string[] {
    return [];
  }
}

declareCalls(DummyClassifierModel, {
  // It reads no cells, but a pipeline passes the option on.
  predict: handleInvalidKeys,
  predictProba: handleInvalidKeys,
  predictLogProba: handleInvalidKeys,
  score: true,
});
declareNoOptions(DummyClassifierModel, ['predictOne', 'predictProbaOne']);

export interface DummyClassifierModel extends FittedModel {}
addFittedMembers(DummyClassifierModel);

export interface DummyClassifier extends BuiltInEstimator<DummyClassifierOptions> {
  /** Counts the labels. `y` is the name of the label column, or a label for each row. */
  fit(X: AnyData, y: string | LabelList, options?: MetadataOptions): Promise<DummyClassifierModel>;
}

/**
 * A classifier that ignores the features. Use it as the baseline that a real model must beat.
 *
 * Main options: `strategy`, `constant`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example const scores = await crossValScore(new DummyClassifier(), X, y);
 */
export const DummyClassifier = definePlainEstimator<DummyClassifier>({
  name: 'DummyClassifier',
  keys: { strategy: true, constant: true, randomState: 'number' },
  fit(
    params,
    {
      X,
      y,
      call,
      signal,
    }: { X: AnyData; y: string | LabelList; call: MetadataOptions | undefined } & AbortOptions,
  ) {
    const [given, options] = [captureLabels(y), call && captureRowOptions(call)];
    return computeFromRows(X, signal, function* (rows) {
      const labelled = yield* readLabelled(rows, given, options);
      const [{ weights }, { classes, targets: codes }] = [labelled, indexLabels(labelled.distinct)];
      const targets = yield* expandTargets(labelled, codes);
      const [sums, total] = [
        classes.map(() => 0),
        weights.reduce((sum, weight) => sum + weight, 0),
      ];
      yield* forEachInSteps(weights.length, 4, (row) => (sums[targets[row]!]! += weights[row]!));
      return new DummyClassifierModel({
        params,
        // A card cannot hold BigInts.
        classes: classes.map((label) => (typeof label === 'bigint' ? String(label) : label)),
        classPrior: sums.map((sum) => sum / total),
        target: typeof y === 'string' ? y : undefined,
      });
    });
  },
});
