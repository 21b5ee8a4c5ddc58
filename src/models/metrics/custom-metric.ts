// A user's metric, as `makeScorer` describes it. Scorers apply it to a fitted model, and early stopping to held-out rows.

export type ResponseMethod = 'predict' | 'predictProba' | 'decisionFunction';

/** What `makeScorer` was given. A caller that has the predictions, and no model, uses this instead of the scorer. */
export type CustomMetric = {
  /** The name of the function; '' if it has none. */
  readonly name: string;
  /** Undefined if the direction was left open. */
  readonly greaterIsBetter: boolean | undefined;
  readonly responseMethod: ResponseMethod;
  /** Of two classes, the one whose probability or score the metric gets; by default the second. */
  readonly positive?: unknown;
  /** The metric itself, never negated. */
  score(yTrue: unknown, yPred: unknown, sampleWeight?: ArrayLike<unknown>): number;
};

// A registered symbol, since a user's module may import another copy of the library than the thread that runs it.
const metricKey = Symbol.for('perpetuum.metric');

export const attachMetric = <Scorer extends object>(scorer: Scorer, value: CustomMetric): Scorer =>
  Object.defineProperty(scorer, metricKey, { value });

/** The metric behind a result of `makeScorer`; undefined for anything else. */
export const findCustomMetric = (scoring: unknown) =>
  Reflect.get(Object(scoring) as object, metricKey) as CustomMetric | undefined;

/** The result of a model's `responseMethod`, as the metric gets it. */
export function selectResponse(
  { responseMethod, positive }: CustomMetric,
  predicted: readonly unknown[],
  classes: readonly unknown[] | undefined,
): readonly unknown[] {
  if (classes?.length !== 2 || responseMethod === 'predict') return predicted;
  const isFirst = classes[0] === positive;
  if (/proba/i.test(responseMethod))
    return predicted.map((row) => (row as number[])[isFirst ? 0 : 1]);
  return isFirst ? predicted.map((score) => -(score as number)) : predicted;
}
