// The options of naive Bayes, and what they mean for the columns and classes.
import { throwConfigError } from '../../base/errors.ts';
import { sumBy } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  choice,
  dataDependent,
  flag,
  number,
  text,
  withAliases,
  withForm,
  withWords,
  type OptionValues,
} from '../core/options/options.ts';
import { weightsOption } from '../core/prepare/sample-weights.ts';
import { listFields } from '../explain/fields.ts';
import { columnKinds, distributions, type BayesFacts } from './table.ts';

export const options = {
  distribution: dataDependent(
    choice('distribution of the numeric features within a class', distributions),
    'gaussian; multinomial for sparse matrices',
  ),
  alpha: number('additive smoothing of counts', { default: 1, min: 0, max: 1e18 }),
  varSmoothing: number('fraction of the largest variance that is added to all variances', {
    default: 1e-9,
    above: 0,
    max: 1e18,
  }),
  binarize: withWords(
    number('for bernoulli: larger values count as 1', { default: 0, min: 0, max: 1e30 }),
    { none: 0 },
  ),
  fitPrior: flag('estimate the class priors from the data, instead of equal ones', true),
  priors: withAliases(
    withForm(text('class priors, in the order of the classes', { placeholder: 'P,P' }), 'sizes'),
    { classPrior: {} },
  ),
  ...weightsOption,
};
export type Options = OptionValues<typeof options>;

export const resolveDistribution = ({ distribution }: Options, { storage, schema }: Samples) =>
  distribution ?? (storage === 'csr' && schema === undefined ? 'multinomial' : 'gaussian');

/** In a table, a category and a text each have a multinomial distribution, and a truth value has a Bernoulli one. */
export function listColumnKinds(data: Samples, distribution: BayesFacts['distribution']) {
  const { columns, schema, weightColumn } = data;
  const isBinary = distribution === 'bernoulli';
  const counts = schema?.features.find(({ kind, aside }) => kind === 'number' && !aside)?.to ?? 0;
  const numeric = distribution === 'multinomial' ? counts : columnKinds[distribution];
  const kinds = new Int32Array(columns).fill(schema ? columnKinds.unused : numeric);
  const fields = schema ? listFields({ ...data, features: columns }, false) : [];
  for (const { feature, columns: own } of fields) {
    const { kind, to, missing } = feature!;
    for (const column of own) {
      if (isBinary || kind === 'truth' || (column === missing && kind !== 'category'))
        kinds[column] = columnKinds.bernoulli;
      else kinds[column] = kind === 'category' || kind === 'words' ? to : numeric;
    }
    // A training on all rows would not have these words.
    for (const i of (feature!.kind === 'words' && feature!.singletons) || [])
      kinds[to + i] = columnKinds.unused;
  }
  if (weightColumn !== undefined) kinds[weightColumn] = columnKinds.unused;
  return kinds;
}

/** @throws ERR_CONFIG unless given priors are a distribution over the classes */
export function resolvePriors({ priors, fitPrior }: Options, counts: readonly number[]): number[] {
  const total = sumBy(counts);
  // Smoothing alone would let a class without rows win.
  const present = counts.filter((n) => n > 0).length;
  if (priors === undefined)
    return counts.map((n) => (fitPrior ? n / total : Math.sign(n) / present));
  const given = priors.split(',').map((item) => (item.trim() === '' ? NaN : Number(item)));
  const isDistribution = given.every((p) => p >= 0) && Math.abs(sumBy(given) - 1) <= 1e-5;
  if (given.length === counts.length && isDistribution) return given;
  const rule = msg`--priors must be ${counts.length} probabilities, one for each class, with a sum of 1`;
  return throwConfigError(msg`${rule}, got ${priors}`);
}
