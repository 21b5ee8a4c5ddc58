// Cells of the table that do not hold. Patterns match a cell's name, `MODEL TASK LAYOUT OPTIONS: PROPERTY`.
export type Entry = { readonly cells: RegExp; readonly reason: string };

export const isListed = (entries: readonly Entry[], name: string): boolean =>
  entries.some(({ cells }) => cells.test(name));

/** Properties that a model cannot have, for a mathematical reason or by design. These cells do not run. */
export const exemptions: readonly Entry[] = [
  {
    cells: /--no-fit-intercept.*: (labels|column) \+/,
    reason: 'without an intercept the model passes through the origin',
  },
  {
    cells: /--intercept-scaling.*: column \+/,
    reason: 'a regularized intercept cannot absorb an offset',
  },
  {
    cells: /--C .*: weights ×/,
    reason: 'C is relative to the weighted sum of losses',
  },
  {
    cells: /--loss (poisson|gamma|tweedie).*: labels \+/,
    reason: 'a log link models ratios of labels, which an offset changes',
  },
  {
    cells: /--criterion poisson.*: labels \+/,
    reason: 'the Poisson deviance compares ratios of labels, which an offset changes',
  },
  {
    cells: /^(nmf|sparse-coding) .*: column \+/,
    reason: 'a row is a sum of parts without a constant term',
  },
  {
    cells:
      /^(truncated-svd|naive-bayes .*(sparse|multinomial|bernoulli)|.* --metric (cosine|inner-product)).*: column \+/,
    reason: 'counts, angles, inner products and uncentered projections depend on the origin',
  },
  {
    cells: /^naive-bayes \w+ sparse: weight 2/,
    reason: 'in the file without weights their column is empty, and smoothing counts it',
  },
  {
    cells: /^(naive-bayes|dbscan) .*: weights ×/,
    reason: 'weights are counts of rows, which --alpha and --min-samples are relative to',
  },
  {
    cells: /^mf .*--implicit.*: labels \+/,
    reason: 'the labels are counts, and a missing pair counts 0',
  },
  {
    cells: /^lda .*--parallel server: the options/,
    reason: 'the option is kept for the command lines of earlier releases',
  },
  {
    cells: /^(dnn|random-forest|extra-trees|decision-tree) .*: several targets/,
    reason: 'one network, or one set of trees, learns all targets together',
  },
  {
    cells: /^mf .*--no-bias.*: labels \+/,
    reason: 'without biases a rating is a product of factors',
  },
  {
    cells: /^mf .*: training leaves the loaded rows/,
    reason:
      'ratings are renumbered in place to save a copy; they have no folds and no second target',
  },
  {
    cells: /^neighbours .*: weight 2/,
    reason: 'a row of weight 2 has two votes, but is one of the k neighbours',
  },
  {
    cells: /^(mlr .*--solver sgd|fm (binary|multiclass)).*: weight 2/,
    reason: 'SGD makes a fixed number of passes, and repeated rows give a pass more steps',
  },
  {
    cells: /^fm .*--no-standardize.*: column \+/,
    reason: 'the penalty and the step size depend on ‖x‖, and so on the origin of a column',
  },
  {
    cells: /^nmf .*--lambda.*: weights ×/,
    reason: 'a given λ is relative to the weighted sum of errors',
  },
];

/** Combinations that a model refuses by design. These cells run, and must end with ERR_CONFIG. */
export const refusals: readonly Entry[] = [
  {
    cells: /--updates independent.*: (the )?weight/,
    reason: 'this solver takes no sample weights; the default solvers do',
  },
  {
    cells: /--kernel rbf.*: (hosts [23]|.* three hosts)/,
    reason: 'this solver needs all rows on one host',
  },
  {
    cells:
      /^((lasso|elastic-net|svr) .*--interval|elastic-net .*--loss .*--cv|[cd]nn .*--eval-metric).*: (hosts [23]|.* three hosts)/,
    reason: 'the held-out rows must be on one host',
  },
  {
    cells: /^gaussian-mixture \w+ (table|mixed).*: warm start with more categories/,
    reason: 'the components have no variance for a new column',
  },
  {
    cells: /^boosting .*: warm start with more classes/,
    reason: 'the trees have no score for a new class',
  },
  {
    cells: /--kernel rbf.*: .*warm ?start/i,
    reason: 'the weights belong to landmarks, which are rows of the first training',
  },
];
