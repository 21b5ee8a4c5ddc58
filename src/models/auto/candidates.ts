// The models that auto compares on a table: first one of each kind, then variants.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Defined } from '../core/define.ts';
import type { ModelOptions, OptionTable } from '../core/options.ts';
import { weightOf } from '../core/weighing.ts';
import { elasticNet } from '../linear/lasso/model.ts';
import { logistic } from '../linear/logistic/model.ts';
import { mlr } from '../linear/mlr/model.ts';
import { svm } from '../linear/svm/model.ts';
import { svr } from '../linear/svm/numbers.ts';
import { isOfOneScale } from '../core/parallel/moments.ts';
import { dnn } from '../nets/dnn.ts';
import { neighbours } from '../neighbours/model.ts';
import { boosting } from '../trees/boosting/model.ts';
import { randomForest } from '../trees/forest/model.ts';

export type Candidate = {
  readonly model: Defined<Samples, OptionTable>;
  readonly options: ModelOptions;
};

/**
 * True for rows of word counts, and for other rows of many numbers that are mostly 0: linear models suit them better
 * than trees, and train faster. One-hot categories are sparse too, but do not count as text.
 */
function areTexts({ storage, columns, schema }: Samples): boolean {
  if (storage !== 'csr' || columns <= 2000) return false;
  const ofWords = (schema?.features ?? []).map((own) =>
    own.kind === 'words' ? own.words.length : 0,
  );
  return ofWords.length === 0 || 2 * ofWords.reduce((a, b) => a + b) > columns;
}

/** Nearest neighbours are tried only if rows² · columns is at most this, which takes a few seconds. */
const comparisonsMax = 5e10;

const scaled = (data: Samples, options: ModelOptions = {}): ModelOptions => ({
  standardize: !isOfOneScale(data),
  ...options,
});

function linearOf(data: Samples): Candidate[] {
  const { columns, classes } = data;
  const rows = weightOf(data);
  if (data.labels === 'number') {
    return [
      { model: elasticNet, options: scaled(data, { folds: 5 }) },
      { model: svr, options: scaled(data, { loss: 'hinge' }) },
    ];
  }
  const own = classes.length === 2 ? logistic : mlr;
  const many = own === logistic && columns > rows / 10;
  return [
    { model: own, options: scaled(data, { lambda: 1 / rows }) },
    // Tables with many columns for each row need a model that selects columns.
    ...(many
      ? [{ model: own, options: scaled(data, { 'l1-ratio': 1, 'lambda-ratio': 0.3 }) }]
      : []),
    { model: own, options: scaled(data, { lambda: 10 / rows }) },
    { model: svm, options: scaled(data, { 'calibration-folds': 5 }) },
  ];
}

/** `given`: options passed to the candidates that support both classification and regression. */
export function candidatesFor(data: Samples, given: ModelOptions = {}): readonly Candidate[] {
  const trees = [randomForest, boosting].map((model): Candidate => ({ model, options: given }));
  const alike = data.rows ** 2 * data.columns <= comparisonsMax;
  const [first, ...linear] = linearOf(data);
  return [
    ...(first === undefined ? [] : [first]),
    ...(areTexts(data) ? [] : trees),
    ...(alike ? [{ model: neighbours, options: given }] : []),
    ...linear,
    { model: dnn, options: given },
  ];
}

/** The candidate's options with every fold count capped at `rows`. */
export const optionsFor = ({ options }: Candidate, rows: number): ModelOptions =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]) => {
      const most = rows > 1 ? rows : 0;
      return [name, name.endsWith('folds') ? Math.min(Number(value), most) : value];
    }),
  );

/** The candidate as a command line, such as `logistic --lambda 0.01 --standardize`. */
export function nameOf({ model, options }: Candidate): string {
  const words = Object.entries(options).map(([name, value]) => {
    if (typeof value === 'boolean') return `--${value ? '' : 'no-'}${name}`;
    return `--${name} ${typeof value === 'number' ? Number(value.toPrecision(3)) : value}`;
  });
  return [model.name, ...words].join(' ');
}
