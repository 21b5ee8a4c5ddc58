// The working set of the lasso's solver: the variables that have a slot, and their Gram matrix G. The worst
// violators join it. When it is full, only nonzero variables stay:
//
//   they take half of the slots at most   ─▶ all other slots are freed, and G is compacted
//   they take more, or are forecast to    ─▶ quasi-Newton steps on the columns take over (quasi-newton.ts)
import { assert } from '../../../../base/assert.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { maxNewGramSlots } from '../../shared/gram.ts';
import { extendGram } from './gram.ts';
import { survivorVectors, type Driver } from './layout.ts';
import type { Penalty, SolverState } from './solver-state.ts';

/**
 * The working set grows by this fraction of the nonzero variables. A larger one would cost more second moments, a
 * smaller one more passes; this one was the fastest in measurements.
 */
const growth = { fraction: 1 / 2, min: 128 } as const;
/**
 * Slots of zero variables are freed only if nonzero variables take at most this fraction of all slots. Above it,
 * solving a block costs more than quasi-Newton steps do.
 */
const maxSupportFraction = 0.5;

/** Gives slots to the picked variables, and computes their second moments. */
function* append(solver: SolverState, picked: Int32Array): TaskSteps<void> {
  const { ctx, n } = solver;
  const { slots } = ctx.shape;
  for (let done = 0; done < picked.length; done += maxNewGramSlots) {
    const list = picked.subarray(done, done + maxNewGramSlots);
    const base = solver.used;
    const count = list.length;
    assert(base + count <= slots, 'there is a slot for each');
    list.forEach((variable, k) => {
      const slot = base + k;
      ctx.buffers.slotList[slot] = variable;
      ctx.buffers.slotOf[variable] = slot;
      ctx.buffers.slotMeans[slot] = ctx.buffers.means[variable] ?? 0;
      const scale = ctx.buffers.scales[variable] ?? 0;
      ctx.buffers.slotScales[slot] = scale / Math.sqrt(n);
    });
    yield* extendGram(ctx, { base, count, sent: solver.sent });
    solver.sent = solver.used += count;
  }
}

/** Frees the slots of variables that are 0. */
function freeZeroSlots(solver: SolverState): void {
  const { kernels, shape, buffers } = solver.ctx;
  const { slotList, slotOf, u, changed: keptSlots } = buffers;
  let count = 0;
  for (let slot = 0; slot < solver.used; slot++) {
    const variable = slotList[slot]!;
    slotOf[variable] = u[variable] === 0 ? -1 : count;
    if (u[variable] === 0) continue;
    // Slots only move to the front, so each entry is read before it is overwritten.
    for (const values of [slotList, buffers.slotMeans, buffers.slotScales])
      values[count] = values[slot]!;
    keptSlots[count++] = slot;
  }
  const gram = buffers.gram.byteOffset;
  kernels.block_gather(count, keptSlots.byteOffset, shape.slots, gram, shape.slots, gram);
  Object.assign(solver, { used: count, sent: 0 });
}

/** The support is forecast only if rows and columns both outnumber the nonzero and violating variables by this factor. */
const minForecastRatio = 4;

type Candidates = { readonly survivors: number; readonly nonzeros: number };

/**
 * Returns a function that forecasts the size of the solution, when called before each block; 0 if it cannot tell. It
 * extrapolates how many violators the last block removed per new nonzero variable. The first variables remove the most,
 * so the forecast tends to be low. With nearly as many violators as rows or columns, their number says nothing.
 */
export function createSupportForecast(ctx: Driver, { l1 }: Penalty) {
  const { rows, columns, slots } = ctx.shape;
  let before: { readonly nonzeros: number; readonly violators: number } | undefined;
  return ({ survivors, nonzeros }: Candidates): number => {
    if (survivors <= slots || ctx.options.schedule !== 'dynamic') return 0;
    const args = survivorVectors(ctx, survivors);
    const active = callKernel(ctx, 'lasso_active', { ...args, l1, out: ctx.buffers.violators });
    const violators = active - nonzeros;
    const last = before ?? { nonzeros, violators };
    before = { nonzeros, violators };
    const [added, removed] = [nonzeros - last.nonzeros, last.violators - violators];
    if (removed <= 0 || minForecastRatio * active > Math.min(rows, columns)) return 0;
    return nonzeros + violators * Math.min(1, added / removed);
  };
}

/** Adds violators to the working set, or sets `sweeping` if the support is too large for it. */
export function* growWorkingSet(
  solver: SolverState,
  { l1 }: Penalty,
  from: Candidates & {
    readonly maxUpdates: number;
    readonly forecastSupport: (candidates: Candidates) => number;
  },
): TaskSteps<void> {
  const { ctx, selector } = solver;
  const { survivors, nonzeros } = from;
  const { slots } = ctx.shape;
  const maxSupport = maxSupportFraction * slots;
  const isLarge = nonzeros > maxSupport;
  // Nonzero coefficients with an empty working set come from a warm start.
  const isWarmStart = solver.used === 0 && nonzeros > 0;
  solver.sweeping =
    (isWarmStart && isLarge && solver.updates < from.maxUpdates) ||
    from.forecastSupport(from) > maxSupport;
  if (solver.sweeping) return;
  if (isWarmStart) yield* append(solver, listSupport(ctx));
  const limit = Math.max(growth.min, Math.ceil(growth.fraction * nonzeros));
  const input = { ctx, l1, survivors };
  let picked = selector.violators(input, limit);
  if (picked.length > slots - solver.used) {
    solver.sweeping = isLarge;
    if (solver.sweeping) return;
    freeZeroSlots(solver);
    picked = selector.violators(input, Math.min(limit, slots - solver.used));
  }
  yield* append(solver, picked);
}

function listSupport(ctx: Driver): Int32Array {
  const { u, violators: out } = ctx.buffers;
  return out.slice(0, callKernel(ctx, 'lasso_support', { columns: u.length, u, out }));
}
