// L-BFGS (Nocedal 1980), and OWL-QN, its variant for an L1 penalty (Andrew and Gao 2007; assembly/linear/orthant.ts).
// They propose steps. The caller evaluates its objective, and so chooses the line search.
import { callKernel, viewRecord } from '../solver/buffers.ts';
import { axpy, clear, copy, dot, type VectorContext } from '../solver/vectors.ts';

/** `steps`: the slots of the stored curvature pairs, oldest first. `next`: the number of pairs so far. */
export type LbfgsHistory = { next: number; steps: number[] };

/** A step s, and the change y of the gradient along it. */
export type CurvaturePair = { readonly s: Float64Array; readonly y: Float64Array };

type Lbfgs = {
  readonly gradient: Float64Array;
  readonly direction: Float64Array;
  readonly pairs: readonly CurvaturePair[];
};

/** Views of `count` pairs in `memory`: first all s, then all y. */
export const viewPairs = (memory: Float64Array, count: number, length: number): CurvaturePair[] =>
  Array.from({ length: count }, (_, slot) => ({
    s: viewRecord(memory, slot, length),
    y: viewRecord(memory, count + slot, length),
  }));

/** Adds a pair to the history, in place of the oldest, and returns it for the caller to fill. */
export function appendPair({ pairs }: Lbfgs, history: LbfgsHistory): CurvaturePair {
  const slot = history.next++ % pairs.length;
  history.steps = [...history.steps.filter((other) => other !== slot), slot];
  return pairs[slot]!;
}

/** The variables that a direction may move. */
type Subspace = {
  dot(x: Float64Array, y: Float64Array): number;
  axpy(a: number, x: Float64Array, y: Float64Array): void;
  /** Multiplies the direction by the initial inverse Hessian, which is scaled to fit the newest pair. */
  precondition(newest: (CurvaturePair & { readonly curvature: number }) | undefined): void;
};

/** The two-loop recursion: direction ← −H gradient. Pairs without positive curvature are skipped. */
function computeDirection(
  ctx: VectorContext,
  { gradient, direction, pairs, steps }: Lbfgs & LbfgsHistory,
  subspace: Subspace,
): void {
  const usable = steps
    .map((slot) => pairs[slot]!)
    .map(({ s, y }) => ({ s, y, curvature: subspace.dot(s, y), alpha: 0 }))
    .filter(({ curvature }) => curvature > 0);
  axpy(ctx, -1, gradient, clear(ctx, direction));
  for (const pair of usable.toReversed()) {
    pair.alpha = dot(ctx, pair.s, direction) / pair.curvature;
    subspace.axpy(-pair.alpha, pair.y, direction);
  }
  subspace.precondition(usable.at(-1));
  for (const { s, y, curvature, alpha } of usable) {
    subspace.axpy(alpha - dot(ctx, y, direction) / curvature, s, direction);
  }
}

/** Sets `direction` to a direction of descent of a smooth objective, and returns the slope along it. */
export function findDescentDirection(
  ctx: VectorContext,
  lbfgs: Lbfgs,
  history: LbfgsHistory,
): number {
  const { gradient, direction } = lbfgs;
  const allVariables: Subspace = {
    dot: (x, y) => dot(ctx, x, y),
    axpy: (a, x, y) => axpy(ctx, a, x, y),
    precondition(newest) {
      const scale = newest
        ? newest.curvature / dot(ctx, newest.y, newest.y)
        : 1 / Math.max(Math.sqrt(dot(ctx, gradient, gradient)), Number.MIN_VALUE);
      axpy(ctx, scale - 1, direction, direction);
    },
  };
  computeDirection(ctx, { ...lbfgs, ...history }, allVariables);
  const slope = dot(ctx, gradient, direction);
  if (slope < 0 || history.steps.length === 0) return slope;
  history.steps = [];
  return findDescentDirection(ctx, lbfgs, history);
}

/** The caller sets the point u, the gradient g of the smooth part, the penalties, and the units of violations. */
const orthantVectors = [
  'u',
  'g',
  'l1',
  'l2',
  'units',
  'pseudo',
  'mask',
  'preconditioner',
  'direction',
  'next',
] as const;

export type OwlQn = Lbfgs &
  Readonly<Record<(typeof orthantVectors)[number], Float64Array>> & {
    readonly count: number;
    readonly history: LbfgsHistory;
  };

/** Lays out OWL-QN for `count` variables and `size` pairs. */
export function createOwlQn(
  count: number,
  size: number,
  allocate: (length: number) => Float64Array,
): OwlQn {
  const memory = allocate((orthantVectors.length + 2 * size) * count);
  const views = orthantVectors.map((name, i) => [name, viewRecord(memory, 2 * size + i, count)]);
  const vectors = Object.fromEntries(views) as OwlQn;
  return {
    ...vectors,
    count,
    gradient: vectors.pseudo,
    pairs: viewPairs(memory, size, count),
    history: { next: 0, steps: [] },
  };
}

/** Chooses the orthant after u or g has changed. Returns the largest violation of optimality. */
export const updateOrthant = (ctx: VectorContext, owlQn: OwlQn, nonNegative = false): number =>
  callKernel(ctx, 'orthant_gradient', { nonNegative }, owlQn);

const maxHalvings = 30;

/**
 * Writes a trial point to `next`. Returns the slope towards it, and a new pair whose y the caller must fill; undefined
 * if no step descends. Projecting onto the orthant can turn a direction uphill, so the step is halved until it descends.
 */
export function proposeOrthantStep(ctx: VectorContext, owlQn: OwlQn) {
  const { count, mask, preconditioner, direction, next, history } = owlQn;
  const weightedDot = (w: Float64Array, x: Float64Array, y: Float64Array) =>
    callKernel(ctx, 'f64_weighted_dot', { count, w, x, y });
  const freeVariables: Subspace = {
    dot: (x, y) => weightedDot(mask, x, y),
    axpy: (a, x, y) => callKernel(ctx, 'f64_weighted_axpy', { count, a, w: mask, x, y }),
    precondition(newest) {
      const a = newest ? newest.curvature / weightedDot(preconditioner, newest.y, newest.y) : 1;
      copy(ctx, direction, next);
      callKernel(ctx, 'f64_weighted_axpy', {
        count,
        a,
        w: preconditioner,
        x: next,
        y: clear(ctx, direction),
      });
    },
  };
  computeDirection(ctx, { ...owlQn, ...history }, freeVariables);
  const pair = appendPair(owlQn, history);
  for (let halvings = 0; halvings <= maxHalvings; halvings++) {
    const slope = callKernel(
      ctx,
      'orthant_project',
      { scale: 2 ** -halvings, step: pair.s },
      owlQn,
    );
    if (slope < 0) return { ...pair, slope };
  }
  return undefined;
}
