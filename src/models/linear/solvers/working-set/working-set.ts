// The working set of the lasso's solver: the variables that have a slot, and their Gram matrix G. The worst
// violators join it. When it is full, only nonzero variables stay:
//
//   they take half of the slots at most     ─▶ all other slots are freed, and G is compacted
//   they take more, on one host              ─▶ sweeps over the columns take over (sweeps.ts)
//   several hosts, or too many columns in a file ─▶ each block solves another part of them, in turn
import { assert } from '../../../../base/assert.ts';
import { maxNewGramSlots } from '../../shared/gram.ts';
import { gramPartBytes, type Workspace } from './layout.ts';
import type { Penalty, Phases, Solver } from './solver-state.ts';
import { canSweep } from './sweeps.ts';
import { countLoadBatches } from './work.ts';

/**
 * The working set grows by this fraction of the nonzero variables. A larger one would cost more second moments, a
 * smaller one more passes; this one was the fastest in measurements.
 */
const growth = { fraction: 1 / 2, min: 128 } as const;
/**
 * Slots of zero variables are freed only if nonzero variables take at most this fraction of all slots. Above it,
 * solving a block costs more than sweeps do.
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
    workspace.kernels.gram_place(
      workspace.shape.hosts,
      gramPartBytes(workspace.shape),
      base,
      count,
      slots,
      workspace.at('gramParts'),
      workspace.at('gram'),
    );
    solver.used += count;
  }
}

/** Frees all slots, so that a full working set can be refilled with the most urgent variables. */
function clearSlots(solver: Solver): void {
  const { workspace } = solver;
  const { i32 } = workspace.arena;
  const list = i32.subarray(
    workspace.at('slotList') / 4,
    workspace.at('slotList') / 4 + solver.used,
  );
  for (const variable of list) i32[workspace.at('slotOf') / 4 + variable] = -1;
  solver.used = 0;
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

/** Adds nonzero variables to the working set. They get at most half of the slots, which leaves room for violators. */
function* appendSupport(solver: Solver, nonzeros: number): Phases<void> {
  const { workspace, selector } = solver;
  const support = selector.support(workspace, Math.ceil(workspace.shape.slots / 2));
  solver.partial = support.length < nonzeros;
  yield* append(solver, support);
}

/** Adds violators to the working set. If they do not fit, it switches to sweeps where possible. */
export function* growWorkingSet(
  solver: Solver,
  { l1 }: Penalty,
  from: { survivors: number; nonzeros: number },
): Phases<void> {
  const { workspace, selector } = solver;
  const { survivors, nonzeros } = from;
  const limit = Math.max(growth.min, Math.ceil(growth.fraction * nonzeros));
  const input = { workspace, l1, survivors };
  const { slots } = workspace.shape;
  // Nonzero coefficients with an empty working set come from a warm start.
  if (solver.used === 0 && nonzeros > 0) {
    solver.sweeping =
      nonzeros > maxSupportFraction * slots && canSweep(workspace, { l1, survivors });
    if (solver.sweeping) return;
    yield* appendSupport(solver, nonzeros);
  }
  let picked = selector.violators(input, limit);
  const freeSlots = slots - solver.used;
  const full = picked.length > freeSlots;
  if (full && !solver.partial && nonzeros <= maxSupportFraction * slots) {
    solver.used = freeZeroSlots(solver);
    picked = selector.violators(input, Math.min(limit, slots - solver.used));
  } else if (full && canSweep(workspace, { l1, survivors })) {
    solver.sweeping = true;
    return;
  } else if (full || (solver.partial && picked.length === 0)) {
    clearSlots(solver);
    yield* appendSupport(solver, nonzeros);
    picked = selector.violators(input, Math.min(limit, slots - solver.used));
  }
  yield* append(solver, picked);
}
