// Optimizers, which turn gradients into steps. Their state, such as momentum, belongs to the crew that computes the
// gradient. AdaRevision instead scales steps in the thread that owns a row of the table (src/engine/parameter-server/reduce.ts).
//
//   rate of step t of T:   rises as η · t / w in the first w steps, then falls from η to 0 by the schedule, or stays at η
import type { Kernels } from '../../engine/memory/signatures.ts';
import type { TableSpec } from '../../engine/program/program.ts';
import type { Turns } from './turns.ts';

export const optimizers = ['adam', 'momentum', 'adarevision'] as const;
export const schedules = ['cosine', 'linear', 'constant'] as const;

export type OptimizerOptions = {
  readonly optimizer: (typeof optimizers)[number];
  readonly learningRate: number;
  readonly momentum: number;
  readonly lambda: number;
  readonly schedule: (typeof schedules)[number];
  /** Share of all steps used for learning-rate warm-up. */
  readonly warmUp: number;
};

/** Rows of optimizer state for each row of weights. */
export const slotsOf = ({ optimizer }: OptimizerOptions): number => (optimizer === 'adam' ? 2 : 1);

export function reducerOf({ optimizer, learningRate }: OptimizerOptions): TableSpec['reducer'] {
  return optimizer === 'adarevision' ? { adaRevision: { initialStep: learningRate } } : undefined;
}

export type Steps = {
  readonly steps: number;
  /** Range of steps in which the learning rate decays to 0 early, once passes stop improving the model. */
  readonly falling?: { readonly from: number; readonly count: number } | undefined;
};

/** Learning rate of step `t`, which counts from 0. */
export function rateAt(
  options: OptimizerOptions,
  t: number,
  { steps, falling }: Pick<Steps, 'steps' | 'falling'>,
): number {
  if (falling !== undefined && t >= falling.from) {
    const share = Math.min(1, (t - falling.from) / falling.count);
    return (rateAt(options, falling.from, { steps }) * (1 + Math.cos(Math.PI * share))) / 2;
  }
  const { learningRate, schedule, warmUp } = options;
  const rising = Math.floor(warmUp * steps);
  if (t < rising) return (learningRate * (t + 1)) / (rising + 1);
  if (schedule === 'constant') return learningRate;
  const done = (t - rising) / Math.max(1, steps - rising);
  return learningRate * (schedule === 'linear' ? 1 - done : (1 + Math.cos(Math.PI * done)) / 2);
}

/** β₁ and β₂ of Adam: decay of its moving averages. */
const betas = [0.9, 0.999] as const;

/** Rows of a table: `count` from `first` on, or the `count` rows whose indices are stored at `list`. */
export type Rows = { readonly first: number; readonly count: number; readonly list: number };

type Ask = Rows & {
  readonly rowBytes: number;
  /** Addresses of row 0 of the weights, and of row 0 of their optimizer state. */
  readonly weights: number;
  readonly state: number;
  /** Address of the gradients. The step overwrites them with the weight changes. */
  readonly changes: number;
  /** Weight of the L2 penalty. */
  readonly decay: number;
  /** True if changes are added to the weights at once. */
  readonly inPlace: boolean;
};

/**
 * Returns the update function of step `t`.
 *
 * The steps of k crews add up to the step of one crew with the whole batch. Adam divides by the noise of the crew's own
 * gradient, which is √k times that of the whole batch; so its rate is divided by √k, not by k. A crew that skips steps
 * lets its moving averages decay for the skipped ones, too.
 */
export function openStep(
  { net_adam, net_momentum }: Kernels,
  options: OptimizerOptions,
  at: Steps & { readonly t: number; readonly turns: Turns },
): (ask: Ask) => number {
  const { optimizer, momentum } = options;
  const rate = rateAt(options, at.t, at);
  // Adam's bias correction: its moving averages begin at 0.
  const [first, second] = [1 - betas[0] ** (at.t + 1), Math.sqrt(1 - betas[1] ** (at.t + 1))];
  const { active, duty } = at.turns;
  const adamRate = (rate * second) / first / Math.sqrt(active);
  const decays = [betas[0] ** (1 / duty), betas[1] ** (1 / duty)] as const;
  const kept = momentum ** (1 / duty);
  const momentumRate = duty === 1 ? rate : (rate * (1 - kept)) / (1 - momentum);
  return ({ first: row, count, list, rowBytes, weights, state, changes, decay, inPlace }) => {
    const [w, s] = [weights + row * rowBytes, state + row * rowBytes * slotsOf(options)];
    const rows = [count, list, rowBytes] as const;
    const apply = inPlace ? 1 : 0;
    if (optimizer === 'adam') {
      return net_adam(...rows, adamRate, ...decays, 1e-8 * second, decay, apply, w, s, changes);
    }
    const [own, keep] = optimizer === 'momentum' ? [momentumRate, kept] : [1, 0];
    return net_momentum(...rows, own, keep, decay, apply, w, s, changes);
  };
}
