// What to use in place of the options of scikit-learn, XGBoost and LightGBM that have no counterpart here.

/** The names, the advice, and an option that a class must have for the advice to apply. */
const advice: readonly (readonly [names: RegExp, text: string, needs?: string])[] = [
  [
    /^(minSamplesSplit|minImpurityDecrease|minWeightFractionLeaf|maxLeafNodes|ccpAlpha)$/i,
    'limit the trees with minSamplesLeaf or maxDepth',
    'minSamplesLeaf',
  ],
  [
    /^(minSamples(Split|Leaf)|minChildSamples|minDataInLeaf|minImpurityDecrease|minSplitGain|ccpAlpha|gamma)$/i,
    'limit the trees with minChildWeight (a sum of Hessians), maxDepth or maxLeaves',
    'minChildWeight',
  ],
  [
    /^(regAlpha|alpha|lambdaL1)$/i,
    'use regLambda for L2 regularization, or quantile for quantile regression',
    'regLambda',
  ],
  [
    /^(maxFeatures|colsampleBy(level|node))$/i,
    'use colsampleBytree, a fraction of the features',
    'colsampleBytree',
  ],
  [
    /^(objective|numClass)$/i,
    'remove it; the class selects the task, and loss the regression loss',
    'loss',
  ],
  [/^scalePosWeight$/i, 'use classWeight', 'classWeight'],
  [/^criterion$/i, 'remove it; the split criterion is fixed'],
  [
    /^(bootstrap|maxSamples|oobScore)$/i,
    'remove it; trees always get bootstrap samples, and model.oobScore has the out-of-bag score',
    'maxFeatures',
  ],
  [/^(metric|p)$/, 'remove it; distances are Euclidean', 'nNeighbors'],
  [/^(alphaW|alphaH)$/i, 'use lambda, which applies to both factors', 'betaLoss'],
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
