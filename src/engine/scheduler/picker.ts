// Pickers propose the variables to update next. They are the half of a schedule that knows all variables; the
// dispatcher (dispatch.ts) sees only the few that are proposed.
//
//   picker ── take ──▶ candidates, best first ──▶ filter ──▶ phase ──▶ workers
//      ▲  ◀── back ── candidates that the phase left out                 │
//      └───── learn ── how much each variable changed ◀──────────────────┘
//
// Each picker covers one range of variables, so that several pickers can share a very wide model.
import type { Prng } from '../../base/prng.ts';
import type { Range } from '../../base/ranges.ts';

/** All that a picker has learnt. Each kind has its own fields. */
export type PickerState = {
  /** Variables that were given back, and are proposed first. */
  readonly returned?: Int32Array;
  readonly cursor?: number;
  readonly block?: number;
  readonly passesLeft?: number;
  readonly weights?: Float64Array;
  readonly sweep?: PickerState | undefined;
  readonly swept?: Int32Array;
};

export type Picker = {
  /** Up to `count` distinct variables that are not in flight, best first. */
  take(prng: Prng, count: number, inFlight: ReadonlySet<number>): Int32Array;
  /** Takes back variables that were not updated: they will be proposed again. */
  putBack(variables: Iterable<number>): void;
  /** Learns how much the variables of a phase have changed. */
  recordChanges(variables: Int32Array, changes: Float64Array): void;
  /** Sets priorities of all variables of the range, for programs that compute better ones. */
  setPriorities(values: Float64Array): void;
  /** The priority that a variable was picked by; 0 if the picker has no priorities. */
  priority(variable: number): number;
  save(): PickerState;
  restore(state: PickerState): void;
};

const noPriority = {
  recordChanges: () => undefined,
  setPriorities: () => undefined,
  priority: () => 0,
};

/**
 * Picks the next `count` variables in cyclic order, starting with any that were given back. With `bounds`, picks the
 * next static block instead, whatever `count` is; variables that were given back come first, as a block of their own.
 * `passes`: number of rounds.
 */
export function createOrderPicker(
  range: Range,
  { bounds, passes = Infinity }: { bounds?: Int32Array; passes?: number } = {},
): Picker & { readonly exhausted: boolean } {
  const size = range.last - range.first;
  let returned: number[] = [];
  let cursor = 0;
  let block = 0;
  let passesLeft = size === 0 ? 0 : passes;
  const next = () => {
    const variable = range.first + cursor;
    cursor += 1;
    if (cursor === size) {
      cursor = 0;
      passesLeft -= 1;
    }
    return variable;
  };
  const nextBlock = (cuts: Int32Array) => {
    const length = (cuts[block + 1] ?? size) - (cuts[block] ?? 0);
    block = (block + 1) % (cuts.length - 1);
    return length;
  };
  return {
    ...noPriority,
    get exhausted() {
      return passesLeft === 0 && returned.length === 0;
    },
    take(_, count, inFlight) {
      const taken = new Set<number>();
      // Skips a variable in flight: it is already being updated, so it can wait for the next round.
      const add = (variable: number) => {
        if (!inFlight.has(variable)) taken.add(variable);
      };
      const maxCount = bounds === undefined ? Math.min(count, size) : size;
      returned.splice(0, maxCount).forEach(add);
      // The result is empty only if all variables are in flight, so that asking again gives the same answer.
      for (let tries = 0; tries <= inFlight.size; tries++) {
        let fresh = maxCount - taken.size;
        if (bounds !== undefined) fresh = taken.size > 0 ? 0 : nextBlock(bounds);
        for (let i = 0; i < fresh && passesLeft > 0; i++) add(next());
        if (taken.size > 0) break;
      }
      return Int32Array.from(taken);
    },
    putBack(variables) {
      returned = [...variables, ...returned];
    },
    save: () => ({ returned: Int32Array.from(returned), cursor, block, passesLeft }),
    restore(state) {
      returned = Array.from(state.returned!);
      [cursor, block, passesLeft] = [state.cursor!, state.block!, state.passesLeft!];
    },
  };
}

/** Uniform sampling: every set of `count` variables has the same probability. */
export function createRandomPicker(range: Range): Picker {
  const size = range.last - range.first;
  return {
    ...noPriority,
    putBack: () => undefined,
    save: () => ({}),
    restore: () => undefined,
    take(prng, count, inFlight) {
      let busy = 0;
      for (const variable of inFlight) {
        if (range.first <= variable && variable < range.last) busy += 1;
      }
      const taken = new Set<number>();
      const maxCount = Math.min(count, size - busy);
      while (taken.size < maxCount) {
        const variable = range.first + prng.below(size);
        if (!inFlight.has(variable)) taken.add(variable);
      }
      return Int32Array.from(taken);
    },
  };
}

/**
 * Cuts the ordered variables into blocks of about equal cost. A block has about `phaseSize` variables, and at most twice
 * that. It exceeds its share of the cost by at most its last variable. Returns the start index of each block, followed
 * by the end index.
 */
export function computeBalancedBounds(
  range: Range,
  phaseSize: number,
  cost: (variable: number) => number,
): Int32Array {
  const size = range.last - range.first;
  let total = 0;
  for (let i = 0; i < size; i++) total += cost(range.first + i);
  const share = total / Math.ceil(size / phaseSize);
  const bounds = [0];
  let first = 0;
  let spent = 0;
  for (let i = 0; i < size; i++) {
    const full = total > 0 ? spent >= share : i - first >= phaseSize;
    if (i > first && (full || i - first >= 2 * phaseSize)) {
      bounds.push(i);
      first = i;
      spent = 0;
    }
    spent += cost(range.first + i);
  }
  return Int32Array.from([...bounds, size]);
}
