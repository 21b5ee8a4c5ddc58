// Parses the options of a simulated cluster, which are numbers with units, into a fault plan:
//
//   --latency 1ms  --jitter 200us  --bandwidth 1gbit  --loss 1%  --straggler 3x  --push 5ms
//   --straggler transient:4clocks:50%  --straggler frozen:4clocks:50%
import { SystemError } from '../../base/errors.ts';
import { noFaults, perfectLink, type FaultPlan, type Slowdown } from './faults.ts';

/** Describes an option's value: a number with a unit. If `units` has the key `''`, the unit is optional. */
type Quantity = {
  /** Factor of each unit. */
  readonly units: Readonly<Record<string, number>>;
  readonly minimum: number;
  readonly maximum: number;
  readonly rule: string;
};

const duration: Quantity = {
  units: { us: 0.001, ms: 1, s: 1000 },
  minimum: 0,
  maximum: 3_600_000,
  rule: 'a time from 0 to 3600s in us, ms or s, such as 1ms',
};
const bandwidth: Quantity = {
  units: { kbit: 1 / 8, mbit: 125, gbit: 125_000, kB: 1, MB: 1000, GB: 1_000_000 },
  minimum: 0.001,
  maximum: 1e9,
  rule: 'a rate above 0 in kbit, mbit, gbit, kB, MB or GB per second, such as 1gbit',
};
const share: Quantity = {
  units: { '%': 0.01, '': 1 },
  minimum: 0,
  maximum: 0.5,
  rule: 'a share from 0% to 50%, such as 1%',
};
const factor: Quantity = {
  units: { x: 1 },
  minimum: 1,
  maximum: 1e6,
  rule: 'a factor >= 1 with an x, such as 3x',
};

const stallShare: Quantity = {
  units: { '%': 0.01, '': 1 },
  minimum: 0.001,
  maximum: 0.95,
  rule: 'a share from 0.1% to 95%, such as 50%',
};
const clocks: Quantity = {
  units: { clock: 1, clocks: 1 },
  minimum: 0.01,
  maximum: 10_000,
  rule: 'a number of clocks, such as 4clocks',
};
const work: Quantity = { ...duration, minimum: 0.001, rule: 'a time from 1us on, such as 5ms' };

function parseQuantity(option: string, text: string, quantity: Quantity): number {
  const [, digits = '', unit = ''] = /^(\d+(?:\.\d+)?|\.\d+)([a-zA-Z%]*)$/.exec(text) ?? [];
  const multiple = Object.hasOwn(quantity.units, unit) ? (quantity.units[unit] ?? NaN) : NaN;
  const value = digits === '' ? NaN : Number(digits) * multiple;
  if (value >= quantity.minimum && value <= quantity.maximum) return value;
  const problem = `--${option} must be ${quantity.rule}, got "${text}"`;
  throw new SystemError('ERR_CONFIG', `${problem}\nperpetuum simulate --help explains all options`);
}

/** Texts of the options, by name. */
export type NetworkOptions = {
  readonly latency?: string;
  readonly jitter?: string;
  readonly bandwidth?: string;
  readonly loss?: string;
  /** Factor by which the last host is slower than the others, or a stall such as `transient:4clocks:50%`. */
  readonly straggler?: string;
};

/** Stalls in which the workers of one random host at a time are frozen. */
export type TransientStraggler = {
  /** Duration, in clocks of a host that is not frozen. */
  readonly clocks: number;
  /** Share of the time in which some host is frozen. */
  readonly share: number;
  /** True if the host's mailbox is frozen, too: it receives and answers nothing. */
  readonly frozen: boolean;
};

/** Parses `--straggler transient:4clocks:50%`. @throws ERR_CONFIG */
export function parseTransientStraggler(text: string | undefined): TransientStraggler | undefined {
  const [form, length = '', share = '', ...rest] = text?.split(':') ?? [];
  if (form !== 'transient' && form !== 'frozen') return undefined;
  if (rest.length > 0 || share === '') {
    const rule = `--straggler ${form} needs a length and a share, such as ${form}:4clocks:50%`;
    const remedy = 'perpetuum simulate --help explains all options';
    throw new SystemError('ERR_CONFIG', `${rule}, got "${text}"\n${remedy}`);
  }
  return {
    clocks: parseQuantity('straggler', length, clocks),
    share: parseQuantity('straggler', share, stallShare),
    frozen: form === 'frozen',
  };
}

/** Parses `--push 5ms` as milliseconds. @throws ERR_CONFIG */
export function parsePushMs(text: string): number {
  return parseQuantity('push', text, work);
}

/**
 * The plan of a cluster of `size` hosts; without options, the network is perfect.
 *
 *     parseNetworkFaults({ latency: '1ms', loss: '1%' }, 16).link.latencyMs // 1
 *
 * @throws ERR_CONFIG for an invalid quantity
 */
export function parseNetworkFaults(options: NetworkOptions, size: number): FaultPlan {
  const { latency, jitter, bandwidth: rate, loss, straggler } = options;
  const steady = straggler !== undefined && parseTransientStraggler(straggler) === undefined;
  const times = steady ? parseQuantity('straggler', straggler, factor) : 1;
  const rank = size - 1;
  const slow: Slowdown = { rank, fromMs: 0, untilMs: Infinity, factor: times };
  return {
    ...noFaults,
    link: {
      latencyMs:
        latency === undefined ? perfectLink.latencyMs : parseQuantity('latency', latency, duration),
      jitterMs:
        jitter === undefined ? perfectLink.jitterMs : parseQuantity('jitter', jitter, duration),
      bytesPerMs: rate === undefined ? Infinity : parseQuantity('bandwidth', rate, bandwidth),
      loss: loss === undefined ? perfectLink.loss : parseQuantity('loss', loss, share),
    },
    slowdowns: times > 1 ? [slow] : [],
  };
}
