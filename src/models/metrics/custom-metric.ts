// A user's metric, as `makeScorer` describes it. Scorers apply it to a fitted model, and early stopping to held-out rows.

export type ResponseMethod = 'predict' | 'predictProba' | 'decisionFunction';

/** What `makeScorer` was given. A caller that has the predictions, and no model, uses this instead of the scorer. */
export type CustomMetric = {
  /** The name of the function; '' if it has none. */
  readonly name: string;
  /** Undefined if the direction was left open. */
  readonly greaterIsBetter: boolean | undefined;
  readonly responseMethod: ResponseMethod;
  /** The metric itself, never negated, for the result of the model's `responseMethod`. */
  score(yTrue: unknown, response: readonly unknown[], context: ScoringContext): number;
};

/** The weights of the scored rows, and the classes of the model. */
export type ScoringContext = {
  readonly sampleWeight?: ArrayLike<unknown> | undefined;
  readonly classes?: readonly unknown[] | undefined;
  readonly positive?: unknown;
};

// A registered symbol, since a user's module may import another copy of the library than the thread that runs it.
const metricKey = Symbol.for('perpetuum.metric');

export const attachMetric = <Scorer extends object>(scorer: Scorer, value: CustomMetric): Scorer =>
  Object.defineProperty(scorer, metricKey, { value });

/** The metric behind a result of `makeScorer`; undefined for anything else. */
export const findCustomMetric = (scoring: unknown) =>
  Reflect.get(Object(scoring) as object, metricKey) as CustomMetric | undefined;
