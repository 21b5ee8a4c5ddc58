// Optimizers, which turn gradients into steps. Their state, such as momentum, belongs to the worker group that computes
// the gradient. AdaRevision instead scales steps in the thread that owns a row of the table
// (src/engine/parameter-server/reduce.ts).
//
//   rate of step t of T:   rises as η · t / w in the first w steps, then falls from η to 0 by the schedule, or stays at η
import { net_adam, net_momentum } from '../../engine/memory/bindings/nets/steps.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import type { TableSpec } from '../../engine/program/program.ts';
import type { DutyCycle } from './duty-cycle.ts';

export const optimizers = ['adam', 'momentum', 'adarevision'] as const;
export const schedules = ['cosine', 'linear', 'constant'] as const;

/** See adam-history.ts. `squares`: the address of one f32 for each row of all tables. */
export type AdamHistory = { readonly steps: number; readonly squares: number };

export type OptimizerOptions = {
  readonly optimizer: (typeof optimizers)[number];
  readonly learningRate: number;
  readonly momentum: number;
  readonly weightDecay: number;
  readonly schedule: (typeof schedules)[number];
  /** Share of all steps used for learning-rate warm-up. */
  readonly warmUp: number;
  readonly history?: AdamHistory | undefined;
};

/** Rows of optimizer state for each row of weights. */
export const countOptimizerSlots = ({ optimizer }: OptimizerOptions): number =>
  optimizer === 'adam' ? 2 : 1;

export function getReducer({ optimizer, learningRate }: OptimizerOptions): TableSpec['reducer'] {
  return optimizer === 'adarevision' ? { adaRevision: { initialStep: learningRate } } : undefined;
}

export type StepSchedule = {
  readonly steps: number;
  /** Range of steps in which the learning rate decays to 0 early, once passes stop improving the model. */
  readonly cooldown?: { readonly from: number; readonly count: number } | undefined;
};

/** Learning rate of step `t`, which counts from 0. */
export function learningRateAt(
  options: OptimizerOptions,
  t: number,
  { steps, cooldown }: Pick<StepSchedule, 'steps' | 'cooldown'>,
): number {
  if (cooldown !== undefined && t >= cooldown.from) {
    const share = Math.min(1, (t - cooldown.from) / cooldown.count);
    return (
      (learningRateAt(options, cooldown.from, { steps }) * (1 + Math.cos(Math.PI * share))) / 2
    );
  }
  const { learningRate, schedule, warmUp } = options;
  const warmUpSteps = Math.floor(warmUp * steps);
  if (t < warmUpSteps) return (learningRate * (t + 1)) / (warmUpSteps + 1);
  if (schedule === 'constant') return learningRate;
  const progress = (t - warmUpSteps) / Math.max(1, steps - warmUpSteps);
  return (
    learningRate * (schedule === 'linear' ? 1 - progress : (1 + Math.cos(Math.PI * progress)) / 2)
  );
}

/**
 * β₁ and β₂ of Adam: decay of its moving averages. An outer momentum (rounds.ts) takes over a part of β₁, because the lags
 * of both would add up.
 */
const chooseBetas = (outerMomentum: number) => [0.9 - 0.4 * outerMomentum, 0.999] as const;

/** Rows of a table: `count` from `first` on, or the `count` rows whose indices are stored at `list`. */
export type RowSelection = {
  readonly first: number;
  readonly count: number;
  readonly list: number;
};

type UpdateArgs = RowSelection & {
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
 * The steps of k worker groups add up to the step of one group with the whole batch. Adam divides by the noise of the
 * group's own gradient, which is √k times that of the whole batch; so its rate is divided by √k, not by k. A group that
 * skips steps lets its moving averages decay for the skipped ones, too.
 */
export function createOptimizerStep(
  kernels: Kernels,
  options: OptimizerOptions,
  position: StepSchedule & {
    readonly t: number;
    readonly dutyCycle: DutyCycle;
    readonly outerMomentum: number;
  },
): (args: UpdateArgs) => number {
  const { optimizer, momentum } = options;
  const rate = learningRateAt(options, position.t, position);
  const betas = chooseBetas(position.outerMomentum);
  // Adam's bias correction: its moving averages begin at 0.
  const [first, second] = [
    1 - betas[0] ** (position.t + 1),
    Math.sqrt(1 - betas[1] ** ((options.history?.steps ?? 0) + position.t + 1)),
  ];
  const { active, duty } = position.dutyCycle;
  const adamRate = (rate * second) / first / Math.sqrt(active);
  const decays = [betas[0] ** (1 / duty), betas[1] ** (1 / duty)] as const;
  const effectiveMomentum = momentum ** (1 / duty);
  const momentumRate = duty === 1 ? rate : (rate * (1 - effectiveMomentum)) / (1 - momentum);
  return ({ first: row, count, list, rowBytes, weights, state, changes, decay, inPlace }) => {
    const [w, s] = [
      weights + row * rowBytes,
      state + row * rowBytes * countOptimizerSlots(options),
    ];
    const apply = inPlace ? 1 : 0;
    if (optimizer === 'adam') {
      return net_adam(kernels, {
        count,
        list,
        rowBytes,
        rate: adamRate,
        first: decays[0],
        second: decays[1],
        epsilon: 1e-8 * second,
        decay,
        apply,
        w,
        v: s,
        G: changes,
      });
    }
    const [stepRate, stepMomentum] =
      optimizer === 'momentum' ? [momentumRate, effectiveMomentum] : [1, 0];
    return net_momentum(kernels, {
      count,
      list,
      rowBytes,
      rate: stepRate,
      momentum: stepMomentum,
      decay,
      apply,
      w,
      v: s,
      G: changes,
    });
  };
}
