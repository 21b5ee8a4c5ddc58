// A program may share an object of options between related calls. So a call ignores a correctly spelt option of the others,
// if it cannot change the call's result. Any other unknown option is an error.

/** Calls with a result for each row, which depends only on that row. */
const rowWise =
  /^(predict|staged|transform|inverseTransform|decisionFunction|scoreSamples|shapValues|apply|kneighbors|radiusNeighbors)/;
/** Functions that compare true values with predictions. One that treats the classes unequally has `positive` itself. */
const metrics =
  /^(?!crossVal|learning|validation|silhouette)[a-z]\w*(Score|Error|Loss|Deviance|Curve|Matrix|Report|Corrcoef|Support)$/;
/** The other calls that draw no random numbers. */
const deterministic = /^(score|report|recommend|similarItems|search|save|load|toBytes)/;

const rules = [
  // These decide how a result is computed.
  {
    keys: { threads: 'number', nJobs: 'number', copy: 'boolean', verbose: true, signal: 'signal' },
    calls: [/^/],
  },
  { keys: { randomState: 'number' }, calls: [rowWise, metrics, deterministic] },
  // These decide which rows are tested together.
  { keys: { groups: true, time: true }, calls: [rowWise, metrics] },
  { keys: { sampleWeight: true }, calls: [rowWise] },
  { keys: { positive: true, posLabel: true, zeroDivision: true }, calls: [metrics] },
] as const;

/** The type of an option that cannot change the result of `caller`, or `true` for any; undefined if it may. */
export function findHarmlessOption(caller: string, name: string) {
  const rule = rules.find(({ keys }) => Object.hasOwn(keys, name));
  if (!rule?.calls.some((calls) => calls.test(caller))) return undefined;
  return (rule.keys as Record<string, 'number' | 'boolean' | 'signal' | true>)[name];
}
