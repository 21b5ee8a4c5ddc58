// DummyClassifier: a baseline that ignores the features. It is scored like any other classifier.
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { configError } from '../../../base/errors.ts';
import { findIndices, sumBy, upTo } from '../../../base/lists.ts';
import { createPrng, drawIndex, type Prng } from '../../../base/prng.ts';
import { evaluatePredictions } from '../../../models/core/evaluate/evaluate.ts';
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
  isMissing,
  type AnyLabel,
  type LabelList,
} from '../inputs/labels.ts';
import { withRowList } from '../inputs/row-list.ts';
import { requirePositiveWeight, type WeightOptions } from '../inputs/row-values.ts';
import { checkTarget, type AnyData } from '../inputs/rows.ts';
import { countRows, readRowValues, readValues, type Data } from '../inputs/selection.ts';
import type { ClassificationScores } from '../metrics/scores.ts';
import { rejectUnknownOptions } from '../options/resolve-options.ts';
import type { BuiltInEstimator } from './estimator-class.ts';
import { definePlainEstimator } from './plain-estimator.ts';

const strategies = ['prior', 'most_frequent', 'constant', 'stratified', 'uniform'] as const;

/** Options of `DummyClassifier`. */
export type DummyClassifierOptions = {
  /**
   * `'prior'` predicts the most frequent class, with the class frequencies as probabilities. `'most_frequent'` and `'constant'`
   * predict one class with certainty. `'stratified'` draws classes by their frequencies, and `'uniform'` equally. Default: `'prior'`.
   */
  readonly strategy?: (typeof strategies)[number];
  /** The label of the strategy `'constant'`. */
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
function readLabelled(X: Data, y: string | LabelList | undefined, call: WeightOptions = {}) {
  checkTarget(y);
  if (isLabelMatrix(y)) throw configError('y must have one label for each row', y[0]);
  rejectUnknownOptions('DummyClassifier', call, { sampleWeight: true });
  const [cells, { weights }] = [readValues(X, y!, 'y'), readRowValues(X, call)];
  const rows = findIndices(cells, (cell) => !isMissing(cell));
  if (rows.length === 0) throw configError('at least one row must have a label', 'none');
  return {
    labels: rows.map((row) => cells[row]) as LabelList,
    weights: requirePositiveWeight(Float64Array.from(rows, (row) => weights?.[row] ?? 1)),
  };
}

/** A fitted `DummyClassifier`. Of the rows, it uses only their number. */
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

  /** The class and the probabilities of each of so many rows. Every call draws the same, unless it passes `prng`. */
  #draw(rows: number, prng = createPrng(this.#state.params.randomState ?? 1)) {
    const { strategy = 'prior' } = this.#state.params;
    const shares = Float64Array.from(this.classPrior, (share) =>
      strategy === 'uniform' ? 1 / this.classes.length : share,
    );
    const isRandom = strategy === 'stratified' || strategy === 'uniform';
    const isCertain = strategy !== 'prior' && strategy !== 'uniform';
    return upTo(rows).map(() => {
      const best = isRandom ? drawIndex(prng, shares) : this.#chosen;
      return {
        best,
        shares: Array.from(shares, (share, k) => (isCertain ? Number(k === best) : share)),
      };
    });
  }

  /** A label for every row. */
  predict(X: AnyData): Promise<AnyLabel[]> {
    return withRowList(X, undefined, (rows) =>
      this.#draw(countRows(rows)).map(({ best }) => this.classes[best]!),
    );
  }

  /** Class probabilities of every row, in the order of `classes`. */
  predictProba(X: AnyData): Promise<number[][]> {
    return withRowList(X, undefined, (rows) =>
      this.#draw(countRows(rows)).map(({ shares }) => shares),
    );
  }

  /** The logarithms of `predictProba`. */
  async predictLogProba(X: AnyData): Promise<number[][]> {
    return (await this.predictProba(X)).map((row) => row.map(Math.log));
  }

  /** A label for one row, synchronously. */
  predictOne(_row?: object): AnyLabel {
    return this.classes[this.#draw(1, this.#rowPrng)[0]!.best]!;
  }

  /** Class probabilities of one row, synchronously. */
  predictProbaOne(_row?: object): number[] {
    return this.#draw(1, this.#rowPrng)[0]!.shares;
  }

  /** The metrics of `ClassificationModel.score`. Labels come from `y`, or from the column that was named to `fit`. */
  score(X: AnyData, y?: LabelList, options?: WeightOptions): Promise<ClassificationScores> {
    return withRowList(X, undefined, (rows) => {
      const { labels, weights } = readLabelled(rows, y ?? this.#state.target, options);
      const known = this.classes.map(String);
      const classes = appendLabels(known, labels);
      const drawn = this.#draw(labels.length);
      const predictions = {
        kind: 'classes',
        classes,
        wanted: choosePositiveClass(known, this.classPrior),
        best: Int32Array.from(drawn, ({ best }) => best),
        probabilities: Float32Array.from(
          drawn.flatMap(({ shares }) => classes.map((_, k) => shares[k] ?? 0)),
        ),
      } as const;
      const truth = Int32Array.from(encodeLabels(labels, classes).targets);
      return extractMetrics(
        evaluatePredictions(predictions, truth, weights)!,
      ) as ClassificationScores;
    });
  }

  /** Empty: the model uses no feature. */
  get featureNamesIn(): readonly string[] {
    return [];
  }
}

export interface DummyClassifierModel extends FittedModel {}
addFittedMembers(DummyClassifierModel);

/** The type of a `DummyClassifier` estimator. */
export interface DummyClassifier extends BuiltInEstimator<DummyClassifierOptions> {
  /** Counts the labels. `y` is the name of the label column, or a label for each row. */
  fit(X: AnyData, y: string | LabelList, options?: WeightOptions): Promise<DummyClassifierModel>;
}

/**
 * A baseline that ignores the features.
 * @example const scores = await crossValScore(new DummyClassifier(), X, y);
 */
export const DummyClassifier = definePlainEstimator<DummyClassifier>({
  name: 'DummyClassifier',
  keys: { strategy: true, constant: true, randomState: 'number' },
  fit: (params, X: AnyData, y: string | LabelList, call: WeightOptions | undefined) =>
    withRowList(X, undefined, (rows) => {
      const { labels, weights } = readLabelled(rows, y, call);
      const { classes, targets } = indexLabels(labels);
      const [sums, total] = [classes.map(() => 0), sumBy([...weights])];
      weights.forEach((weight, row) => (sums[targets[row]!]! += weight));
      return new DummyClassifierModel({
        params,
        // A card cannot hold BigInts.
        classes: classes.map((label) => (typeof label === 'bigint' ? String(label) : label)),
        classPrior: sums.map((sum) => sum / total),
        target: typeof y === 'string' ? y : undefined,
      });
    }),
});
