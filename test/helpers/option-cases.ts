// Small trainings that use an option of a model, generated from the models' option tables. `@name` is a file of
// split-data.ts.
import type { OptionSpec } from '../../src/models/core/options/options.ts';
import { formatFlag, listValues } from './option-values.ts';

const classes = '@rows.csv --columns a,b,weight';
const numbers = `${classes} --label count`;
const trees = `${classes} --n-estimators 3 --max-depth 3`;

/** By model: the data, and options that keep the training short. */
const bases: Readonly<Record<string, string>> = {
  auto: `${classes} --cv 2 --budget 0.001s`,
  logistic: classes,
  mlr: `${classes} --label kind`,
  lasso: numbers,
  'elastic-net': numbers,
  svm: classes,
  svr: numbers,
  'random-forest': trees,
  'extra-trees': trees,
  boosting: trees,
  dnn: `${classes} --max-iter 2`,
  cnn: '@pixels.csv --layers mean --no-batch-norm --max-iter 2',
  fm: `${classes} --max-iter 2`,
  kmeans: `${classes} --n-clusters 2`,
  pca: `${classes} --n-components 2`,
  'truncated-svd': `${classes} --n-components 2`,
  nmf: `${classes} --n-components 2 --max-iter 3`,
  'sparse-coding': `${classes} --n-components 2 --max-iter 2`,
  'gaussian-mixture': `${classes} --n-components 2`,
  'isolation-forest': `${classes} --n-estimators 4`,
  dml: `${classes} --max-iter 2`,
  mf: '@ratings.csv --n-components 2 --max-iter 2',
  lda: '@texts.tsv --n-components 2 --max-iter 2',
  medlda: '@texts.tsv --n-components 2 --max-iter 2',
};

/** Options that skip a model's trials. They are left out where they conflict with the option under test. */
const shortcuts: Readonly<Record<string, string>> = {
  logistic: '--lambda 0.01',
  mlr: '--lambda 0.01',
  svm: '--lambda 0.01',
  svr: '--lambda 0.01',
  lasso: '--alpha 0.01',
  'elastic-net': '--alpha 0.01',
  fm: '--lambda 0.1',
};

const scheduled = '--updates independent --l1-ratio 1';

/** Ways to give the options that name a file or a column, or need another option. By `model option`, or by option. */
const usages: Readonly<Record<string, readonly string[]>> = {
  'sample-weight': ['--sample-weight weight'],
  'cnn sample-weight': ['--sample-weight 0'],
  'class-weight': ['--class-weight balanced'],
  budget: ['--budget 0.002s'],
  validation: ['--validation @later.csv'],
  'cnn batch-norm': ['--batch-norm'],
  'cnn validation': ['--validation @pixels.csv'],
  'logistic lambda-ratio': ['--lambda-ratio 0.3 --l1-ratio 1'],
  'logistic path': ['--path 2 --l1-ratio 1'],
  'logistic updates': [scheduled],
  cv: ['--cv 2 --path 2'],
  'auto cv': ['--cv 3'],
  'one-standard-error': ['--one-standard-error --cv 2 --path 2'],
  exposure: ['--exposure weight --loss poisson --label count'],
  'base-margin': ['--base-margin b'],
  'mlr base-margin': ['--base-margin b,weight,b'],
  power: ['--power 1.2 --loss tweedie --label count'],
  delta: ['--delta 2 --loss huber --label count'],
  group: ['--group patient --task ranking --label count'],
  top: ['--top 3 --group patient --task ranking --label count'],
  'boosting task': ['--task regression --label count', '--task classification'],
  'monotone-constraints': ['--monotone-constraints a:+'],
  'interaction-constraints': ['--interaction-constraints a,b;weight'],
  centers: ['--centers [[0,0,1],[1,1,2]]'],
  priors: ['--priors 0.5,0.5'],
  'mf non-negative': ['--non-negative --solver als'],
  subspace: ['--subspace 4 --solver als --n-components 8'],
  similar: ['--similar @similar.txt --dissimilar @dissimilar.txt'],
  dissimilar: ['--similar @similar.txt --dissimilar @dissimilar.txt'],
  page: ['--page @topics.html'],
  title: ['--page @topics.html --title Topics'],
  image: ['--image 2x8'],
};

const spell = (line: string) => line.split(' ');

/** `words` replace the options of `base` that they repeat. */
function override(base: readonly string[], words: readonly string[]): string[] {
  const names = words.flatMap((word) => [word.split('=')[0], word.replace('--', '--no-')]);
  const isRepeated = (word = '') => word.startsWith('--') && names.includes(word);
  const isValue = (word: string, i: number) => !word.startsWith('--') && isRepeated(base[i - 1]);
  return [...base.filter((word, i) => !isRepeated(word) && !isValue(word, i)), ...words];
}

/**
 * Command lines for alternative options, in the order in which to try them until one is accepted. Three partitions give
 * two hosts unequal shares.
 */
export function listTrainings(model: string, alternatives: readonly string[][]): string[][] {
  const base = bases[model] ?? classes;
  const toRegression = (line: string) =>
    model === 'cnn'
      ? `${line} --task regression`
      : line.replace(/ --label \w+|$/, ' --label count');
  const variants = [`${base} ${shortcuts[model] ?? ''}`.trim(), base].flatMap((line) => [
    `${line} --partitions 3`,
    `${toRegression(line)} --partitions 3`,
  ]);
  return [...new Set([...variants, base])].flatMap((line) =>
    alternatives.map((words) => [model, ...override(spell(line), words), '--test', '20%']),
  );
}

/** The cases of an option, each with its alternatives. A choice has a case for each value. */
export function listUsages(model: string, spec: OptionSpec): readonly (readonly string[][])[] {
  const given = usages[`${model} ${spec.name}`] ?? usages[spec.name];
  if (given) return given.map((line) => [spell(line)]);
  const flags = listValues(spec).map((value) => [formatFlag(spec, value)]);
  return spec.type === 'choice' ? flags.map((flag) => [flag]) : [flags];
}
