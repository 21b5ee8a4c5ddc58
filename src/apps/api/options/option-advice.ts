// What to use in place of the options of scikit-learn, XGBoost and LightGBM that have no counterpart here.

/** The names, the advice, and an option that a class must have for the advice to apply. */
const advice: readonly (readonly [names: RegExp, text: string, needs?: string])[] = [
  [/^lambdaL1$/i, 'use regAlpha for L1 regularization', 'regLambda'],
  [
    /^(objective|numClass)$/i,
    'remove it; the class selects the task, and loss the regression loss',
    'loss',
  ],
  [/^scalePosWeight$/i, 'use classWeight', 'classWeight'],
  [
    /^hosts$/,
    'estimators run in this process; use train({ model, data, hosts }), which reads files on each host',
  ],
  [/^qid$/, 'use groups, with the query of each row'],
  [/^probability$/, 'use calibrationFolds: 5', 'calibrationFolds'],
  [
    /^(enableCategorical|categoricalFeatures?)$/i,
    'strings are categorical already; list other columns in table.categorical',
    'table',
  ],
  [
    /^(algorithm|fitAlgorithm|solver|svdSolver|treeMethod|learningMethod|leafSize|dual|selection|precompute|maxBins?)$/i,
    'remove it; this is chosen automatically',
  ],
  [/^verbos(e|ity)$/, "remove it, or use the constructor's onProgress"],
];

/** `name` may be in camel case or snake case. `known`: the options that exist. */
export const findAdvice = (name: string, known: readonly string[]): string | undefined =>
  advice.find(
    ([names, , needs]) => names.test(name.replaceAll('_', '')) && (!needs || known.includes(needs)),
  )?.[1];
