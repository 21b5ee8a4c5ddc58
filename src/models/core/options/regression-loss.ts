// Regression losses: the options and checks that all regression models share.
import { SystemError } from '../../../base/errors.ts';
import { joinMessages, msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { RegressionLoss } from '../../metrics/losses.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { choice, number, text } from './options.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { type Steps } from '../../../base/steps.ts';
import { sortInSteps } from '../../../base/sort-in-steps.ts';

export const lossOptions = {
  loss: choice('regression loss', [
    'squared_error',
    'poisson',
    'gamma',
    'tweedie',
    'huber',
    'quantile',
  ]),
  power: number(
    'with --loss tweedie: variance power; near 1 for mostly zeros, near 2 for few zeros',
    {
      default: 1.5,
      above: 1,
      max: 1.99,
    },
  ),
  delta: number('with --loss huber: error above which the loss is linear instead of quadratic', {
    above: 0,
    max: 1e30,
    defaultText: '1.345 robust standard deviations of the residuals',
  }),
  exposure: text('exposure column, such as time at risk: the model predicts rates', {
    placeholder: 'COLUMN',
  }),
};

export const intervalOption = {
  interval: number('regression: also output a prediction interval with this coverage, in percent', {
    min: 1,
    max: 99.9,
  }),
};

/** @throws ERR_CONFIG if --interval is given for a task other than regression, or together with --exposure */
export function checkInterval({
  task,
  interval,
  exposure,
}: {
  readonly task: string;
  readonly interval: number | undefined;
  readonly exposure?: string | undefined;
}): void {
  if (interval === undefined) return;
  if (task !== 'regression') {
    const rule = msg`--interval is for regression: add --task regression`;
    throw new SystemError('ERR_CONFIG', rule);
  }
  if (exposure === undefined) return;
  const rule = msg`--interval and --exposure are mutually exclusive: remove one of them`;
  throw new SystemError('ERR_CONFIG', rule);
}

type LossOptions = {
  readonly loss: RegressionLoss['kind'] | 'squared_error' | 'custom';
  readonly exposure: string | undefined;
};

/** Losses with a log link. Only these support an exposure, which enters as an offset. */
const logLinkLosses: readonly string[] = ['poisson', 'gamma', 'tweedie'];

/** True if the option `loss` names a loss with a log link. */
export const hasLogLink = (loss: unknown): boolean => logLinkLosses.includes(loss as string);

/** @throws ERR_CONFIG for an exposure that the loss cannot take into account */
export function checkExposure({ loss, exposure }: LossOptions): void {
  if (exposure === undefined || logLinkLosses.includes(loss)) return;
  const rule = msg`--exposure needs ${joinMessages(
    logLinkLosses.map((name) => msg`--loss ${name}`),
    ' or ',
  )}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got --loss ${loss}`);
}

/** @throws ERR_DATA for the first label outside the domain of the loss, which `option` has selected */
export function checkTargets(
  arena: Arena,
  data: Samples,
  { loss, option = 'loss' }: Pick<LossOptions, 'loss'> & { readonly option?: 'loss' | 'criterion' },
): void {
  if (!logLinkLosses.includes(loss)) return;
  const allowsZero = loss !== 'gamma';
  const row = readLabels(arena, data).findIndex((y: number) => !(allowsZero ? y >= 0 : y > 0));
  if (row < 0) return;
  const actual = `row ${data.first + row + 1} has ${readLabels(arena, data)[row]}`;
  const rule = msg`--${option} ${loss} needs ${allowsZero ? 'non-negative' : 'positive'} targets`;
  throw new SystemError('ERR_DATA', msg`${rule}; ${actual}`);
}

/** Sample size, in rows, for computing defaults. A larger sample would hardly change them. */
export const sampleRowsMax = 100_000;

/** The quantiles `levels` of the labels, estimated from at most `sampleRowsMax` rows. NaN labels are skipped. */
export function* estimateQuantiles(
  labels: Int32Array | Float32Array,
  levels: readonly number[],
): Steps<readonly number[]> {
  const step = Math.ceil(labels.length / sampleRowsMax);
  const known = new Float64Array(Math.min(labels.length, sampleRowsMax));
  let count = 0;
  for (let row = 0; row < labels.length; row += step)
    if (!Number.isNaN(labels[row])) known[count++] = labels[row]!;
  const sample = yield* sortInSteps(known.subarray(0, count));
  return levels.map((level) => sample[Math.floor(level * (sample.length - 1))] ?? 0);
}
