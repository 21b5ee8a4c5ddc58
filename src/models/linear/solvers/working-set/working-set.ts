// The working set of the lasso's solver: the variables that have a slot, and their Gram matrix G. The worst
// violators join it. When it is full, only nonzero variables stay:
//
//   they take half of the slots at most   ─▶ all other slots are freed, and G is compacted
//   they take more, or are forecast to    ─▶ quasi-Newton steps on the columns take over (quasi-newton.ts)
import { assert } from '../../../../base/assert.ts';
import { maxNewGramSlots } from '../../shared/gram.ts';
import { call } from '../../../core/parallel/call.ts';
import { columnVectors, survivorList, type Workspace } from './layout.ts';
import type { Penalty, Phases, Solver } from './solver-state.ts';
import { countLoadBatches } from './work.ts';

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

/** Computes the products of the new slots' columns with the columns of all slots. */
function* computeNewGram(
  { data, shape }: Workspace,
  newSlots: { readonly base: number; readonly count: number },
): Phases<void> {
  if (shape.loaders === 0) {
    if (data.storage === 'csr') yield { kind: 'compact', ...newSlots };
    yield { kind: 'gram', ...newSlots };
    return;
  }
  for (let turn = 0; turn < countLoadBatches(shape); turn++) {
    yield { kind: 'read', ...newSlots, turn };
    yield { kind: 'gram', ...newSlots, turn };
  }
}

/** Gives slots to the picked variables, and computes their second moments. */
function* append(solver: Solver, picked: Int32Array): Phases<void> {
  const { workspace, n } = solver;
  const { i32, f64 } = workspace.arena;
  const { slots } = workspace.shape;
  for (let done = 0; done < picked.length; done += maxNewGramSlots) {
    const list = picked.subarray(done, done + maxNewGramSlots);
    const base = solver.used;
    const count = list.length;
    assert(base + count <= slots, 'there is a slot for each');
    list.forEach((variable, k) => {
      const slot = base + k;
      i32[workspace.at('slotList') / 4 + slot] = variable;
      i32[workspace.at('slotOf') / 4 + variable] = slot;
      f64[workspace.at('slotMeans') / 8 + slot] = f64[workspace.at('means') / 8 + variable] ?? 0;
      const scale = f64[workspace.at('scales') / 8 + variable] ?? 0;
      f64[workspace.at('slotScales') / 8 + slot] = scale / Math.sqrt(n);
    });
    workspace.share('slotList', base * 4, count * 4);
    workspace.share('slotMeans', base * 8, count * 8);
    workspace.share('slotScales', base * 8, count * 8);
    yield* computeNewGram(workspace, { base, count });
    const sums = workspace.at(workspace.shape.hosts > 1 ? 'gramTotal' : 'gramPart');
    workspace.kernels.gram_place(base, count, slots, sums, workspace.at('gram'));
    solver.used += count;
  }
}

/** Frees the slots of variables that are 0. Returns the number of slots in use. */
function freeZeroSlots({ workspace, ...solver }: Solver): number {
  const { arena, kernels, shape } = workspace;
  const { i32, f64 } = arena;
  const [list, keptSlots] = [workspace.at('slotList') / 4, workspace.at('changed')];
  let count = 0;
  for (let slot = 0; slot < solver.used; slot++) {
    const variable = i32[list + slot] ?? 0;
    const zero = f64[workspace.at('coefficients') / 8 + variable] === 0;
    i32[workspace.at('slotOf') / 4 + variable] = zero ? -1 : count;
    if (zero) continue;
    // Slots only move to the front, so each entry is read before it is overwritten.
    i32[list + count] = variable;
    i32[keptSlots / 4 + count] = slot;
    count += 1;
  }
  const { slots } = shape;
  kernels.block_gather(count, keptSlots, slots, workspace.at('gram'), slots, workspace.at('gram'));
  for (const name of ['slotMeans', 'slotScales'] as const) {
    kernels.f64_gather(count, keptSlots, workspace.at(name), workspace.at(name));
    workspace.share(name, 0, count * 8);
  }
  workspace.share('slotList', 0, count * 4);
  return count;
}

/** The support is forecast only if rows and columns both outnumber the nonzero and violating variables by this factor. */
const minForecastRatio = 4;

type Candidates = { readonly survivors: number; readonly nonzeros: number };

/**
 * Returns a function that forecasts the size of the solution, when called before each block; 0 if it cannot tell. It
 * extrapolates how many violators the last block removed per new nonzero variable. The first variables remove the most,
 * so the forecast tends to be low. With nearly as many violators as rows or columns, their number says nothing.
 */
export function createSupportForecast(workspace: Workspace, { l1 }: Penalty) {
  const { rows, columns, slots } = workspace.shape;
  let before: { readonly nonzeros: number; readonly violators: number } | undefined;
  return ({ survivors, nonzeros }: Candidates): number => {
    if (survivors <= slots || workspace.options.schedule !== 'dynamic') return 0;
    const args = { ...columnVectors(workspace), ...survivorList(workspace, survivors) };
    const active = call(workspace, 'lasso_active', { ...args, l1, out: workspace.at('violators') });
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
  solver: Solver,
  { l1 }: Penalty,
  from: Candidates & { readonly forecastSupport: (candidates: Candidates) => number },
): Phases<void> {
  const { workspace, selector } = solver;
  const { survivors, nonzeros } = from;
  const { slots } = workspace.shape;
  const maxSupport = maxSupportFraction * slots;
  const isLarge = nonzeros > maxSupport;
  // Nonzero coefficients with an empty working set come from a warm start.
  const isWarmStart = solver.used === 0 && nonzeros > 0;
  solver.sweeping = (isWarmStart && isLarge) || from.forecastSupport(from) > maxSupport;
  if (solver.sweeping) return;
  if (isWarmStart) yield* append(solver, listSupport(workspace));
  const limit = Math.max(growth.min, Math.ceil(growth.fraction * nonzeros));
  const input = { workspace, l1, survivors };
  let picked = selector.violators(input, limit);
  if (picked.length > slots - solver.used) {
    solver.sweeping = isLarge;
    if (solver.sweeping) return;
    solver.used = freeZeroSlots(solver);
    picked = selector.violators(input, Math.min(limit, slots - solver.used));
  }
  yield* append(solver, picked);
}

function listSupport({ arena, kernels, shape, at }: Workspace): Int32Array {
  const list = at('violators');
  const count = kernels.lasso_support(shape.columns, at('coefficients'), list);
  return arena.i32.slice(list / 4, list / 4 + count);
}
