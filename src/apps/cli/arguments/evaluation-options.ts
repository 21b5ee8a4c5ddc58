// Training options that control evaluation: held-out rows and misclassification costs.
import type { TrainJob } from '../../../jobs/job.ts';
import type { Costs } from '../../../models/metrics/operating-point.ts';
import { integer, number, text } from '../../../models/core/options/options.ts';
import { repeatable, type Flags, type OptionValues } from './option.ts';
import { optionalGroup, matchPercent, usageError } from './values.ts';

export const evaluationOptions = {
  test: repeatable(
    text('test set: a file, or a percentage of the data to hold out', { placeholder: 'FILE|N%' }),
  ),
  group: text('group column, such as a patient ID: splits keep each group on one side', {
    placeholder: 'COLUMN',
  }),
  crossValidate: integer('evaluate by K-fold cross-validation', {
    defaultText: '20% is held out',
    min: 2,
    max: 100,
    placeholder: 'K',
  }),
  time: text('time column: the latest rows become the test set', { placeholder: 'COLUMN' }),
  timeGap: integer('with --time: number of rows before each test period that are not trained on', {
    defaultText: '0',
    min: 0,
  }),
  threshold: number(
    'binary classification: probability threshold for predicting the positive class',
    {
      defaultText: '0.5',
      min: 0,
      max: 1,
    },
  ),
  cost: text(
    'binary classification: costs of a false negative and a false positive, used to tune --threshold',
    { placeholder: 'fn=X,fp=X', defaultText: 'fn=1,fp=1' },
  ),
  positive: text(
    'positive class: the one that probabilities, precision, recall and explanations refer to',
    { placeholder: 'LABEL', defaultText: 'the yes-like class, else the minority class' },
  ),
};

type EvaluationValues = OptionValues<typeof evaluationOptions>;

/** @throws ERR_CONFIG */
function parseCosts(value: string): Costs {
  const costs = new Map(
    value.split(',').map((part) => {
      const [, name = '', cost = ''] = /^\s*(fn|fp)\s*=\s*(\d*\.?\d+)\s*$/.exec(part) ?? [];
      return [name, Number(cost)] as const;
    }),
  );
  const [missed, falseAlarm] = [costs.get('fn'), costs.get('fp')];
  if (missed === undefined || falseAlarm === undefined || missed + falseAlarm === 0) {
    throw usageError(`--cost must be fn=X,fp=X, got "${value}"`, "for example --cost 'fn=10,fp=1'");
  }
  return { missed, falseAlarm };
}

/** The held-out split that --test N%, --cross-validate or --cost asks for; undefined without them. */
function parseHoldoutSplit({
  test,
  crossValidate: folds,
  cost,
}: EvaluationValues): TrainJob['heldBack'] {
  const shares = test.flatMap((word) => matchPercent(word) ?? []);
  const [share] = shares;
  if (shares.length > 1 || (share !== undefined && folds !== undefined)) {
    throw usageError(
      'only one way of splitting the data can be used',
      'use either --test N% or --cross-validate K',
    );
  }
  if (share !== undefined && !(Number(share) > 0 && Number(share) < 100)) {
    throw usageError(`--test must be below 100%, got "${share}%"`, 'for example --test 20%');
  }
  const isSplit = share !== undefined || folds !== undefined;
  if (isSplit && cost === undefined && test.length > shares.length) {
    const option = folds === undefined ? '--test N%' : '--cross-validate';
    const rule = 'with --test FILE, the test set is exactly that file';
    throw usageError(rule, `remove ${option} or the file`);
  }
  if (!isSplit && cost === undefined) return undefined;
  return {
    ...(share !== undefined && { share: Number(share) / 100 }),
    ...(folds !== undefined && { folds }),
    asked: true,
  };
}

/**
 * Chooses the rows that a model is evaluated on. By default a part of the training data is held out. --json and --quiet
 * turn that default off, unless --group or --time is given.
 */
export function parseEvaluation(
  options: EvaluationValues,
  flags: Flags,
): Pick<TrainJob, 'test' | 'apart' | 'heldBack' | 'wish'> {
  const { test, group, time, timeGap: gap, threshold, cost, positive: label } = options;
  if (threshold !== undefined && cost !== undefined) {
    throw usageError('--cost chooses the threshold', 'use either --threshold or --cost');
  }
  const costs = cost === undefined ? undefined : parseCosts(cost);
  const wantsReport =
    (group ?? time) !== undefined || !['json', 'quiet'].some((name) => flags[name]);
  // A recorded run must not depend on measured times.
  const holdsOutByDefault = wantsReport && test.length === 0 && flags['record'] === undefined;
  const holdout = parseHoldoutSplit(options) ?? (holdsOutByDefault ? { asked: false } : undefined);
  if (gap !== undefined && (time === undefined || holdout === undefined)) {
    throw usageError(
      '--time-gap is for splits by time',
      'use it with --time COLUMN, and without --test FILE',
    );
  }
  return {
    // Keep only file names: a value such as --test 20% asks for held-out rows instead.
    test: test.filter((word) => matchPercent(word) === undefined),
    ...optionalGroup('apart', { group, time }),
    ...(holdout && { heldBack: { ...holdout, ...(gap !== undefined && { gap, asked: true }) } }),
    ...optionalGroup('wish', { label, threshold, costs }),
  };
}
