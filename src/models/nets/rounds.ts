// The schedule of local steps (local SGD: Stich 2019). Each host takes several steps on its own replica of the weights;
// then the hosts average their changes (replica.ts). That is one round. With staleness, the exchange overlaps the first
// steps of the next round (Shen et al. 2019, CoCoD-SGD):
//
//   clock     0                   1        2                    …    last
//   stages    load, steps, send   steps    merge, steps, send        load, evaluate
//                            └─ exchange ──┘
//
// The tables have a staleness of one clock, so a merge sees the previous round of all hosts. Without staleness there
// are no clocks in between. A pass begins and ends with the same weights on all hosts. Stages are listed here, and
// carried out by program.ts.
import { splitRange } from '../../base/ranges.ts';
import type { Policy } from '../../engine/supervisor/host.ts';
import { minBatchNormRows } from './duty-cycle.ts';
import { estimateStepNs, type Net } from './network.ts';

export type LocalSteps = {
  /** Steps of a round. */
  readonly roundSteps: number;
  /** Steps that a host takes while the previous round is exchanged; 0: it waits. */
  readonly overlapSteps: number;
  /** Momentum of the outer optimizer (replica.ts); 0: the hosts' changes are only averaged. */
  readonly momentum: number;
};

/** A phase of the pass, by its number (see program.ts), or an operation on the replica. */
export type Stage = number | 'load' | 'merge' | 'send';

type Training = {
  readonly net: Net;
  readonly hosts: number;
  readonly policy: Policy;
  /** Rows of a batch, and the number of steps in all passes, on a single host. */
  readonly batchSize: number;
  readonly totalSteps: number;
};

/** A host takes smaller batches rather than fewer steps than this, since averaging cannot make up for missing steps. */
const minHostSteps = 600;
/** A round has at least this many steps and nanoseconds, so that its exchange takes a small share of the time. */
const [minRoundSteps, minRoundNs] = [48, 200e6];
/** But a short training gets shorter rounds, so that it has this many. */
const minRounds = 36;
const maxMomentum = 0.8;
/** Share of the training without outer momentum. The first changes are large, and repeating them overshoots. */
const momentumDelay = 1 / 12;
/** In shorter rounds the outer momentum compounds with that of the steps, and the weights oscillate. */
const minMomentumSteps = 12;

const isNormed = ({ layers }: Net): boolean => layers.some(({ normed }) => normed);

/**
 * An average of N replicas has less noise than one, but gets no further; momentum turns that into progress. It needs
 * bounded delays, and would make every row of a sparse layer travel in every round. It would also move the weights
 * away from the replicas on which batch normalization has measured its running moments.
 */
function chooseMomentum({ net, hosts, policy }: Training, roundSteps: number): number {
  if (roundSteps < minMomentumSteps) return 0;
  if (isNormed(net) || net.sparse || policy.consistency === 'async') return 0;
  return Math.min(maxMomentum, 1 - 1 / hosts);
}

/** The outer momentum after the share `progress` of the training. */
export const outerMomentumAt = ({ momentum }: LocalSteps, progress: number): number =>
  progress < momentumDelay ? 0 : momentum;

/**
 * Factor on Adam's learning rate. To get as far in a pass as one host, the mean change would have to be multiplied by
 * `needed`; momentum multiplies it by 1 / (1 − μ). The rate makes up for the root of the rest, and at most doubles.
 */
function computeRateFactor(needed: number, momentum: number): number {
  const rest = needed * (1 - momentum);
  return Math.min(2, Math.sqrt(Math.max(1, rest)));
}

/**
 * The schedule, the rows of a step over all hosts, and the factor on Adam's learning rate. None depends on the number
 * of threads.
 */
export function planLocalSteps(training: Training) {
  const { net, hosts, policy, batchSize, totalSteps } = training;
  const minRows = isNormed(net) ? minBatchNormRows : 1;
  const preferredRows = (batchSize * Math.max(1, totalSteps / minHostSteps)) / hosts;
  const hostRows = Math.min(batchSize, Math.max(minRows, preferredRows));
  const hostSteps = (totalSteps * batchSize) / (hostRows * hosts);
  const preferredSteps = Math.max(minRoundSteps, minRoundNs / estimateStepNs(net, hostRows));
  const roundSteps = Math.floor(Math.min(preferredSteps, hostSteps / minRounds));
  const localSteps: LocalSteps = {
    // At most half of the steps lack the previous round.
    roundSteps: Math.max(1, roundSteps, 2 * policy.staleness),
    overlapSteps: policy.staleness,
    momentum: chooseMomentum(training, roundSteps),
  };
  // Adam's progress in a step grows with the root of the batch size.
  const needed = hosts * Math.sqrt(hostRows / batchSize);
  const rateFactor = computeRateFactor(needed, localSteps.momentum);
  return { batchSize: hostRows * hosts, localSteps, rateFactor };
}

/** Sizes of a pass. A slot is a step, or the loading of a window of rows from a file; it has two phases. */
export type PassShape = LocalSteps & { readonly slots: number; readonly phases: number };

const countRounds = ({ slots, roundSteps }: PassShape): number =>
  Math.max(1, Math.round(slots / roundSteps));

const countRoundClocks = ({ overlapSteps }: PassShape): number => (overlapSteps === 0 ? 1 : 2);

export const countLocalClocks = (shape: PassShape): number =>
  (countRounds(shape) - 1) * countRoundClocks(shape) + 2;

const listPhases = (first: number, last: number): number[] =>
  Array.from({ length: last - first }, (_, i) => first + i);

/** The stages of a clock, which counts from the beginning of the pass. */
export function listStages(shape: PassShape, clock: number): readonly Stage[] {
  const { slots, phases, overlapSteps } = shape;
  const listSlotPhases = (first: number, last: number) => listPhases(1 + 2 * first, 1 + 2 * last);
  if (clock === countLocalClocks(shape) - 1) return ['load', ...listPhases(1 + 2 * slots, phases)];
  const roundClocks = countRoundClocks(shape);
  const round = Math.ceil(clock / roundClocks);
  const { first, last } = splitRange(slots, countRounds(shape), round);
  if (round === 0) return ['load', 0, ...listSlotPhases(first, last), 'send'];
  const merged = Math.min(last, first + overlapSteps);
  if (clock % roundClocks > 0) return listSlotPhases(first, merged);
  return ['merge', ...listSlotPhases(merged, last), 'send'];
}
