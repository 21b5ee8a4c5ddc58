// The rows of the table: every model of the registry with its defaults, and with each option that selects another code
// path. Choices and flags come from the models' option tables, so a new model or a new choice needs no line here.
import type { OptionSpec } from '../../../src/models/core/options/options.ts';
import type { AnyModel } from '../../../src/models/registry.ts';
import { models } from '../../helpers/registry.ts';

export type Task = 'binary' | 'multiclass' | 'regression' | 'ranking' | 'unsupervised';

/** `table`: numbers and a category. `mixed`: also dates, texts and missing cells. `sparse`: libsvm. */
export type Layout = 'table' | 'mixed' | 'sparse' | 'images' | 'ratings' | 'corpus';

export type Variant = {
  /** Such as `boosting regression table --loss huber`. */
  readonly name: string;
  readonly model: AnyModel;
  readonly task: Task;
  readonly layout: Layout;
  /** Options on the command line. */
  readonly options: string;
};

/** Sizes that suit tiny data. */
const sizes: Readonly<Record<string, string>> = {
  'random-forest': '--n-estimators 20',
  'isolation-forest': '--n-estimators 20',
  'extra-trees': '--n-estimators 20',
  'decision-tree': '--max-depth 4',
  'gaussian-mixture': '--n-components 3',
  dbscan: '--eps 1 --standardize',
  'dbscan mixed': '--eps 2 --standardize',
  boosting: '--n-estimators 20 --learning-rate 0.3',
  dnn: '--hidden-layer-sizes 12 --max-iter 20 --batch-size 30 --learning-rate 0.04',
  cnn: '--layers "conv 4, pool, 8" --max-iter 10 --batch-size 30 --learning-rate 0.03',
  fm: '--n-components 4',
  kmeans: '--n-clusters 3',
  pca: '--n-components 2',
  umap: '--max-iter 40',
  nmf: '--n-components 3 --max-iter 100',
  'sparse-coding': '--n-components 4',
  dml: '--n-components 2 --pairs 400 --max-iter 30',
  mf: '--n-components 4',
  lda: '--n-components 3 --doc-topic-prior 0.3 --max-iter 30',
  medlda: '--n-components 4 --max-iter 15 --samples 5',
};

/** Numeric options that select another code path. */
const numericOptions: Readonly<Record<string, readonly string[]>> = {
  logistic: ['--l1-ratio 1', '--l1-ratio 0.5', '--l1-ratio 1 --path 4', '--positive-weight 3'],
  lasso: ['--path 4', '--cv 3', '--interval 80'],
  'elastic-net': [
    '--l1-ratio 0 --alpha 0.01',
    '--cv 3',
    '--interval 80',
    '--loss huber --cv 3 --path 8',
  ],
  'random-forest': [
    '--interval 80',
    '--max-depth 4',
    '--max-leaf-nodes 6',
    '--max-samples 50%',
    '--min-impurity-decrease 0.01',
    '--ccp-alpha 0.01',
  ],
  'decision-tree': ['--max-leaf-nodes 6', '--min-weight-fraction-leaf 0.1'],
  'extra-trees': ['--interval 80'],
  'gaussian-mixture': ['--n-init 3'],
  hdbscan: ['--min-samples 2', '--alpha 1.5', '--max-cluster-size 40'],
  boosting: [
    '--max-features 50%',
    '--interval 80',
    '--quantile 0.8',
    '--max-leaves 6',
    '--subsample 0.7',
    '--colsample-bytree 0.7',
    '--validation-fraction 0.2',
    '--monotone-constraints a:+',
  ],
  mlr: ['--C 0.5 --l1-ratio 0.5 --standardize'],
  svm: [
    '--C 0.5 --intercept-scaling 1 --standardize',
    '--calibration-folds 3',
    '--kernel rbf --landmarks 30',
  ],
  svr: ['--interval 80'],
  neighbours: ['--n-neighbors 5'],
  'neighbour-search': ['--algorithm approximate --metric inner-product'],
  dnn: ['--dropout 0.2', '--validation-fraction 0.2', '--n-iter-no-change 0'],
  fm: ['--validation-fraction 0.2', '--n-components 17'],
  cnn: ['--dropout 0.2', '--shift 1'],
  kmeans: ['--batch-size 30', '--n-init 3', '--n-clusters auto'],
  'isolation-forest': ['--contamination 0.1', '--max-samples 4', '--max-features 50%'],
  pca: ['--n-components 90%'],
  umap: ['--n-components 5', '--set-op-mix-ratio 0'],
  nmf: ['--lambda 0.1 --l1-ratio 0.5'],
  'sparse-coding': ['--batch-size 30'],
  lda: ['--optimize-interval 5', '--window 0.004 --max-iter 12'],
};

/** Options that have an effect only beside others. Patterns match `MODEL OPTION`. */
const prerequisites: readonly (readonly [RegExp, string])[] = [
  [/^logistic --(schedule|updates)/, '--l1-ratio 1'],
  [/^logistic --(priority|no-damping)/, '--l1-ratio 1 --updates independent'],
  [/^(lasso|elastic-net) --(priority|no-damping)/, '--updates independent'],
  [/^boosting --early-stopping/, '--early-stopping-rounds 5'],
  [/^dbscan --metric cosine/, '--eps 0.05'],
  [/^boosting --grow-policy/, '--max-leaves 6'],
  [/ --one-standard-error/, '--cv 3'],
  [/^boosting --loss quantile/, '--quantile 0.5'],
  [/ --eval-metric/, '--validation-fraction 0.2'],
  [/^cnn --optimizer adarevision/, '--no-batch-norm'],
  [/^mf --schedule/, '--solver ccd'],
  [/^mf --(non-negative|no-continuation)/, '--solver als'],
];

/** The task that an option needs, if the model has several. Patterns match `MODEL OPTION`. */
const requiredTasks: readonly (readonly [RegExp, Task])[] = [
  [/ --task ranking/, 'ranking'],
  [/ --task autoencoder/, 'unsupervised'],
  [
    / --(interval|quantile|monotone|criterion (squared|poisson))|--eval-metric (rmse|mean-absolute-error)/,
    'regression',
  ],
  [/^boosting --loss|^[cd]nn --loss (squared|huber)/, 'regression'],
  [/^[cd]nn --loss logistic|--eval-metric (auc|average-precision)/, 'binary'],
];

function listTasks({ name, input, labels, labelsBy }: AnyModel): readonly Task[] {
  if (input === 'ratings' || labels === 'number') return ['regression'];
  if (labels === 'none' || (input === 'corpus' && labels === undefined)) return ['unsupervised'];
  if (name === 'logistic') return ['binary'];
  return labelsBy ? ['multiclass', 'binary', 'regression'] : ['multiclass', 'binary'];
}

function listLayouts({ input, purpose }: AnyModel): readonly Layout[] {
  if (input !== 'samples') return [input];
  return purpose === 'media' ? ['images'] : ['table', 'mixed', 'sparse'];
}

/** The values of a choice or a flag, other than a constant default. */
function listSettings({ name, type, choices = [], default: usual, defaultText }: OptionSpec) {
  if (type === 'boolean') {
    const values = defaultText === undefined ? [usual !== true] : [true, false];
    return values.map((value) => (value ? `--${name}` : `--no-${name}`));
  }
  // `listTasks` covers classification and regression.
  const covered = name === 'task' ? [usual, 'classification', 'regression'] : [usual];
  return choices.filter((value) => !covered.includes(value)).map((value) => `--${name} ${value}`);
}

/** Joins command-line options. An option in a later part replaces the same option in an earlier one. */
export function mergeOptions(...parts: readonly string[]): string {
  const options = parts.flatMap((part) => part.split(/(?:^| )(?=--)/)).map((one) => one.trim());
  const toName = (option: string) => option.split(' ')[0]!.replace('--no-', '--');
  const byName = new Map(options.map((option) => [toName(option), option]));
  return [...byName.values()].filter(Boolean).join(' ');
}

function listVariants(model: AnyModel): readonly Variant[] {
  const [tasks, layouts] = [listTasks(model), listLayouts(model)];
  const create = (task: Task, layout: Layout, setting = '') => ({
    name: `${model.name} ${task} ${layout} ${setting}`.trim(),
    model,
    task,
    layout,
    options: mergeOptions(sizes[`${model.name} ${layout}`] ?? sizes[model.name] ?? '', setting),
  });
  const settings = [...model.options.flatMap(listSettings), ...(numericOptions[model.name] ?? [])];
  const withOptions = settings.map((setting) => {
    const find = <T>(rules: readonly (readonly [RegExp, T])[]) =>
      rules.find(([pattern]) => pattern.test(`${model.name} ${setting}`))?.[1];
    const options = mergeOptions(find(prerequisites) ?? '', setting);
    return create(find(requiredTasks) ?? tasks[0]!, layouts[0]!, options);
  });
  const withDefaults = layouts.flatMap((layout) => tasks.map((task) => create(task, layout)));
  return [...withDefaults, ...withOptions];
}

export const variants: readonly Variant[] = models.flatMap(listVariants);

export const hasOption = ({ model }: Variant, name: string): boolean =>
  model.options.some((option) => option.name === name);

export const isClassifier = ({ task }: Variant): boolean =>
  task === 'binary' || task === 'multiclass';

export const isImplicit = ({ options }: Variant): boolean => options.includes('--implicit');

/** True if a prediction is a code, a cluster or topic shares, which have no fixed sign or order. */
export const predictsCodes = ({ task, model }: Variant): boolean =>
  task === 'unsupervised' || model.purpose === 'patterns';
