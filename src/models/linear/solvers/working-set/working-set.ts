// The working set of the lasso's solver: the variables that have a slot, and their Gram matrix G. The worst
// violators join it. When it is full, only nonzero variables stay:
//
//   they take half of the slots at most     ─▶ all other slots are freed, and G is compacted
//   they take more, on one host              ─▶ sweeps over the columns take over (sweeps.ts)
//   several hosts, or too many columns in a file ─▶ each block solves another part of them, in turn
import { assert } from '../../../../base/assert.ts';
import { gramNewMax } from '../../shared/gram.ts';
import { gramPartBytes, type Lane } from './layout.ts';
import type { Penalty, Phases, Solver } from './solver-state.ts';
import { canSweep } from './sweeps.ts';
import { turnsOf } from './work.ts';

/**
 * The working set grows by this share of the nonzero variables. A larger share would cost more second moments, a
 * smaller one more passes; this one was the fastest in measurements.
 */
const growth = { share: 1 / 2, least: 128 } as const;
/**
 * Slots of zero variables are freed only if nonzero variables take at most this share of all slots. Above this share,
 * solving a block costs more than sweeps do.
 */
const keptMost = 0.5;

/** Computes the products of the new slots' columns with the columns of all slots. */
function* computeNew(
  { data, shape }: Lane,
  asked: { readonly base: number; readonly count: number },
): Phases<void> {
  if (shape.openers === 0) {
    if (data.storage === 'csr') yield { kind: 'compact', ...asked };
    yield { kind: 'gram', ...asked };
    return;
  }
  for (let turn = 0; turn < turnsOf(shape); turn++) {
    yield { kind: 'read', ...asked, turn };
    yield { kind: 'gram', ...asked, turn };
  }
}

/** Gives slots to the picked variables, and computes their second moments. */
function* append(solver: Solver, picked: Int32Array): Phases<void> {
  const { lane, n } = solver;
  const { i32, f64 } = lane.arena;
  const { slots } = lane.shape;
  for (let done = 0; done < picked.length; done += gramNewMax) {
    const list = picked.subarray(done, done + gramNewMax);
    const base = solver.used;
    const count = list.length;
    assert(base + count <= slots, 'there is a slot for each');
    list.forEach((variable, k) => {
      const slot = base + k;
      i32[lane.at('slotList') / 4 + slot] = variable;
      i32[lane.at('slotOf') / 4 + variable] = slot;
      f64[lane.at('slotMeans') / 8 + slot] = f64[lane.at('means') / 8 + variable] ?? 0;
      const scale = f64[lane.at('scales') / 8 + variable] ?? 0;
      f64[lane.at('slotScales') / 8 + slot] = scale / Math.sqrt(n);
    });
    lane.share('slotList', base * 4, count * 4);
    lane.share('slotMeans', base * 8, count * 8);
    lane.share('slotScales', base * 8, count * 8);
    yield* computeNew(lane, { base, count });
    lane.kernels.gram_place(
      lane.shape.hosts,
      gramPartBytes(lane.shape),
      base,
      count,
      slots,
      lane.at('gramParts'),
      lane.at('gram'),
    );
    solver.used += count;
  }
}

/** Frees all slots, so that a full working set can be refilled with the most urgent variables. */
function clearSlots(solver: Solver): void {
  const { lane } = solver;
  const { i32 } = lane.arena;
  const list = i32.subarray(lane.at('slotList') / 4, lane.at('slotList') / 4 + solver.used);
  for (const variable of list) i32[lane.at('slotOf') / 4 + variable] = -1;
  solver.used = 0;
}

/** Frees the slots of variables that are 0. Returns the number of slots in use. */
function keepSupport({ lane, ...solver }: Solver): number {
  const { arena, kernels, shape } = lane;
  const { i32, f64 } = arena;
  const [list, kept] = [lane.at('slotList') / 4, lane.at('changed')];
  let count = 0;
  for (let slot = 0; slot < solver.used; slot++) {
    const variable = i32[list + slot] ?? 0;
    const zero = f64[lane.at('coefficients') / 8 + variable] === 0;
    i32[lane.at('slotOf') / 4 + variable] = zero ? -1 : count;
    if (zero) continue;
    // Slots only move to the front, so each entry is read before it is overwritten.
    i32[list + count] = variable;
    i32[kept / 4 + count] = slot;
    count += 1;
  }
  const { slots } = shape;
  kernels.block_gather(count, kept, slots, lane.at('gram'), slots, lane.at('gram'));
  for (const name of ['slotMeans', 'slotScales'] as const) {
    kernels.f64_gather(count, kept, lane.at(name), lane.at(name));
    lane.share(name, 0, count * 8);
  }
  lane.share('slotList', 0, count * 4);
  return count;
}

/** Adds nonzero variables to the working set. They get at most half of the slots, which leaves room for violators. */
function* appendSupport(solver: Solver, nonzeros: number): Phases<void> {
  const { lane, chooser } = solver;
  const kept = chooser.support(lane, Math.ceil(lane.shape.slots / 2));
  solver.partial = kept.length < nonzeros;
  yield* append(solver, kept);
}

/** Adds violators to the working set. If they do not fit, it switches to sweeps where possible. */
export function* grow(
  solver: Solver,
  { l1 }: Penalty,
  from: { survivors: number; nonzeros: number },
): Phases<void> {
  const { lane, chooser } = solver;
  const { survivors, nonzeros } = from;
  const want = Math.max(growth.least, Math.ceil(growth.share * nonzeros));
  const ask = { lane, l1, survivors };
  const { slots } = lane.shape;
  // Nonzero coefficients with an empty working set come from a warm start.
  if (solver.used === 0 && nonzeros > 0) {
    solver.sweeping = nonzeros > keptMost * slots && canSweep(lane, { l1, survivors });
    if (solver.sweeping) return;
    yield* appendSupport(solver, nonzeros);
  }
  let picked = chooser.violators(ask, want);
  const room = slots - solver.used;
  const full = picked.length > room;
  if (full && !solver.partial && nonzeros <= keptMost * slots) {
    solver.used = keepSupport(solver);
    picked = chooser.violators(ask, Math.min(want, slots - solver.used));
  } else if (full && canSweep(lane, { l1, survivors })) {
    solver.sweeping = true;
    return;
  } else if (full || (solver.partial && picked.length === 0)) {
    clearSlots(solver);
    yield* appendSupport(solver, nonzeros);
    picked = chooser.violators(ask, Math.min(want, slots - solver.used));
  }
  yield* append(solver, picked);
}
