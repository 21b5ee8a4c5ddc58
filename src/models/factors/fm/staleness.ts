// Keeps training stable when many mini-batches are computed at once. None of them sees the steps of the others, so all
// correct the same error, and frequent features overshoot. Three measures prevent this; a single partition needs none.
//
// - Private shared factors absorb the error that a batch's rows have in common (`fm_gradient`).
// - A feature's step size is bounded by the inverse of its curvature over the unseen batches, as in delayed SGD (Agarwal
//   & Duchi 2011). Dividing its gradients by t makes AdaGrad's step size rate / √(t² + Σ g²), which is below rate / t.
// - That bound assumes weakly correlated features without outliers. AdaRevision, which treats a clock's gradients as one,
//   assumes nothing, but has four times the state. It replaces AdaGrad where that is affordable (`affordsRevision`).

export type Staleness = {
  /** Clocks that a read typically lags behind. */
  readonly delay: number;
  /** Mini-batches whose steps a gradient typically misses. */
  readonly unseenBatches: number;
};

/** Keeps the steps from vanishing under a large or unlimited staleness bound. */
const maxDelay = 4;

/** Threads read their host's tables directly. Rows of other hosts are prefetched half the staleness bound ahead. */
export function estimateStaleness(
  partitions: number,
  hosts: number,
  { staleness }: { readonly staleness: number },
): Staleness {
  const delay = hosts === 1 ? 0 : Math.min(maxDelay, Math.ceil(staleness / 2));
  return { delay, unseenBatches: partitions * (1 + delay) - 1 };
}

/** About the number of directions that ‖s‖² spreads over, so that each gets a full Newton step. */
export const chooseSharedRate = ({ unseenBatches }: Staleness): number =>
  unseenBatches > 0 ? 5 : 0;

/** The arguments of `fm_damp`, from the statistics that `fm_gradient` wrote for a batch. */
export function chooseDamping(
  settings: Staleness & Readonly<Record<'learningRate' | 'squaredNorm', number>>,
  { rows, rowLength }: Readonly<Record<'rows' | 'rowLength', number>>,
  [curvature = 0, commonCurvature = 0, squaredSum = 0]: Float64Array,
) {
  const { unseenBatches, learningRate, squaredNorm } = settings;
  // A feature has its own curvature, and shares the common one with the other features of a row.
  const perOccurrence = (squaredNorm * (curvature / rowLength + commonCurvature)) / rows;
  // Gradient descent is stable up to a step size of 2 / curvature.
  const linear = (learningRate * unseenBatches * perOccurrence) / 2;
  // The factors' curvature grows with ‖s‖². The constant covers its growth while a gradient is under way.
  return { linear, factors: linear * (0.1 + squaredSum / 2) };
}
