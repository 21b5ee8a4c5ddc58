// Regression losses: the options and checks that all regression models share.
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../data/dataset.ts';
import type { NumberLoss } from '../../judging/losses.ts';
import type { Arena } from '../../memory/arena.ts';
import { together } from '../../base/together.ts';
import type { World } from '../../base/world.ts';
import { truthOf } from './evaluate.ts';
import type { Session } from './model.ts';
import { joined } from '../../base/joined.ts';
import { choice, number, text } from './options.ts';

export const lossOptions = {
  loss: choice('for numbers: the loss to minimize', [
    'squared',
    'poisson',
    'gamma',
    'tweedie',
    'huber',
    'quantile',
  ]),
  power: number('with --loss tweedie: near 1 for mostly zeros, near 2 for hardly any', {
    default: 1.5,
    above: 1,
    max: 1.99,
  }),
  delta: number('with --loss huber: larger errors count linearly instead of squared', {
    above: 0,
    max: 1e30,
    defaultText: 'half the distance between the quartiles of the label',
  }),
  exposure: text('column with the exposure of each row, such as time: the model learns rates', {
    placeholder: 'COLUMN',
  }),
};

export const intervalOption = {
  interval: number('for numbers: also predict an interval that holds this percentage of the rows', {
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
    const rule = '--interval is for numbers: use it with --task regression';
    throw new SystemError('ERR_CONFIG', rule);
  }
  if (exposure === undefined) return;
  const rule = '--interval and --exposure exclude each other: leave one out';
  throw new SystemError('ERR_CONFIG', rule);
}

type Given = {
  readonly loss: NumberLoss['kind'] | 'squared';
  readonly exposure: string | undefined;
};

/** Losses with a log link. Only these support an exposure, which enters as an offset. */
const logarithmic: readonly string[] = ['poisson', 'gamma', 'tweedie'];

/** @throws ERR_CONFIG for an exposure that the loss cannot take into account */
export function checkExposure({ loss, exposure }: Given): void {
  if (exposure === undefined || logarithmic.includes(loss)) return;
  const rule = `--exposure needs ${logarithmic.map((name) => `--loss ${name}`).join(' or ')}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got --loss ${loss}`);
}

/** @throws ERR_DATA for the first label outside the domain of the loss */
export function checkTargets(arena: Arena, data: Samples, loss: Given['loss']): void {
  if (!logarithmic.includes(loss)) return;
  const isZeroFine = loss !== 'gamma';
  const row = truthOf(arena, data).findIndex((y: number) => !(isZeroFine ? y >= 0 : y > 0));
  if (row < 0) return;
  const found = `row ${data.first + row + 1} has ${truthOf(arena, data)[row]}`;
  const rule = `--loss ${loss} learns from numbers ${isZeroFine ? 'from 0 on' : 'above 0'}`;
  throw new SystemError('ERR_DATA', `${rule}; ${found}`);
}

/** Sample size, in rows, for computing defaults. A larger sample would hardly change them. */
const looksAt = 100_000;

/** The quantiles `shares` of the labels, estimated from at most `looksAt` rows. NaN labels are skipped. */
export function quantilesOf(
  labels: Int32Array | Float32Array,
  shares: readonly number[],
): readonly number[] {
  const step = Math.ceil(labels.length / looksAt);
  const some = labels.filter((y: number, row: number) => row % step === 0 && !Number.isNaN(y));
  some.sort();
  return shares.map((share) => some[Math.floor(share * (some.length - 1))] ?? 0);
}

/** δ of Huber's loss: half the distance between the quartiles of the labels. */
export const deltaFor = (low: number, high: number): number => (high - low) / 2 || 1;

/** δ of Huber's loss for the labels of all hosts, the same on any number of hosts. Rows of weight 0 do not count. */
export async function deltaOf(
  { host, world }: { readonly host: Pick<Session['host'], 'arena'>; readonly world: World },
  data: Samples,
): Promise<number> {
  const step = Math.ceil(data.rows / looksAt);
  const { arena } = host;
  const { weights } = data;
  const counts = (row: number) => weights === undefined || arena.f64[weights.at / 8 + row]! > 0;
  const own = Float32Array.from(truthOf(arena, data));
  const some = own.filter((_, row) => (data.first + row) % step === 0 && counts(row));
  const all = await together(world, 'labels', (talk) => talk.gather(new Uint8Array(some.buffer)));
  const labels = joined(
    all.map((bytes) => new Float32Array(bytes.slice().buffer)), // a copy is aligned
    Float32Array,
  );
  const [low = 0, high = 0] = quantilesOf(labels, [0.25, 0.75]);
  return deltaFor(low, high);
}
