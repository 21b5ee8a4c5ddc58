// A schedule decides which variables are updated together next, and how many phases may be in flight before the changes
// of the first are known. It is a pure machine that a program calls from its `schedule` and `pull`. A program may
// substitute its own object with the same four functions.
//
//   candidates ──▶ the program computes their moments ──▶ correlations.note
//   next       ──▶ a phase, in flight from now on
//   done       ◀── the phase's result: |Δ| of its variables
//
//   kind      which come first                                   conflicts
//   dynamic   the variables that changed most (priority.ts)      filtered
//   random    any, with the same probability                     filtered
//   cyclic    the next in order                                  filtered
//   static    the next of fixed blocks that cost about the same  filtered
//
// If correlations are given, correlated variables are rejected. All kinds but `random` propose them first next time.
import { assert } from '../../base/assert.ts';
import { refuseRenamedFields } from '../../base/renamed-fields.ts';
import { SystemError } from '../../base/errors.ts';
import type { Prng } from '../../base/prng.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Correlations, CorrelationsState } from './correlations.ts';
import {
  createDispatcher,
  type DispatcherState,
  type DispatchOptions,
  type Phase,
  type CandidateSource,
} from './dispatch.ts';
import {
  computeBalancedBounds,
  createOrderPicker,
  createRandomPicker,
  type Picker,
  type PickerState,
} from './picker.ts';
import { createPriorityPicker } from './priority.ts';

export type ScheduleKind = 'dynamic' | 'static' | 'random' | 'cyclic';

export type { Phase };

/** All that a schedule has learnt, as plain data. Its fields are not for programs. */
export type ScheduleState = {
  readonly nextPicker: number;
  readonly pickers: readonly PickerState[];
  readonly dispatcher: DispatcherState;
  readonly correlations: CorrelationsState | undefined;
};

/** A model-parallel schedule: it decides which variables are updated together next. */
export type Schedule = {
  /**
   * Candidates whose mutual correlations `next` needs: note their moments before calling it. Empty when it needs
   * none, or all are known.
   */
  candidates(prng: Prng): Int32Array;
  /**
   * The next phase, or undefined. Undefined means that a phase in flight must end first, or that the moments of another
   * range's candidates must be noted first. In the second case `candidates` is not empty: note them and call again.
   * With nothing in flight, undefined means that no variable has a priority and nothing is left to do.
   */
  next(prng: Prng): Phase | undefined;
  /** Ends a phase: `changes[i]` is |Δ| of its variable i. */
  done(phase: number, changes: Float64Array): void;
  /** Sets priorities of all variables, for programs that compute better ones, such as violations of optimality. */
  setPriorities(values: Float64Array): void;
  /** A copy of its priorities, its phases in flight and its correlations. Checkpoints call this by themselves. */
  save(): ScheduleState;
  /** Returns to a state that a schedule with the same options has saved. It then gives the same phases as that one. */
  restore(state: ScheduleState): void;
};

/** The options of `createSchedule`. */
export type ScheduleOptions = {
  /** How the variables of a phase are chosen. */
  readonly kind: ScheduleKind;
  /** The number of variables. */
  readonly variables: number;
  /** Target number of variables in a phase. */
  readonly phaseSize: number;
  /** Dynamic: sample by priority, or take the largest priorities. Default: sample. */
  readonly select?: 'sample' | 'top';
  /** Dynamic: priorities are squares of changes. Default: no. */
  readonly squared?: boolean;
  /** Dynamic: η as a share of the mean priority. Default: 0.01, like the original. */
  readonly floor?: number;
  /** Undefined: variables are not filtered. */
  readonly correlations?: Correlations | undefined;
  /** Static: cost of a variable, such as its nonzeros. Default: all the same. */
  readonly costs?: ((variable: number) => number) | undefined;
  /** Phases in flight besides the newest. Default: 0. */
  readonly depth?: number;
  /** Candidates per phase. Default with a filter: as many as recent phases needed, at most 2 × `phaseSize`. */
  readonly pool?: number;
  /** Number of ranges that the variables are cut into. Each has its own picker, and they take turns. Default: 1. */
  readonly schedulers?: number;
};

/** The picker of a range of the variables. */
export function createPicker(
  options: Pick<
    ScheduleOptions,
    'kind' | 'phaseSize' | 'select' | 'squared' | 'floor' | 'costs' | 'correlations'
  >,
  range: Range,
): Picker {
  const { kind, phaseSize, costs = () => 1 } = options;
  switch (kind) {
    case 'dynamic': {
      const { select = 'sample', squared = false, floor = 0.01 } = options;
      return createPriorityPicker(range, {
        select,
        squared,
        floor,
        isFiltered: options.correlations !== undefined,
      });
    }
    case 'random':
      return createRandomPicker(range);
    case 'cyclic':
      return createOrderPicker(range);
    case 'static':
      return createOrderPicker(range, { bounds: computeBalancedBounds(range, phaseSize, costs) });
  }
}

export function checkOptions(options: ScheduleOptions): void {
  refuseRenamedFields('a schedule', options, { fields: ['phaseSize'], code: 'ERR_CONFIG' });
  const {
    variables,
    phaseSize,
    depth = 0,
    schedulers = 1,
    correlations,
    pool = 2 * phaseSize,
  } = options;
  const fail = (what: string, got: number) => {
    throw new SystemError('ERR_CONFIG', `schedule: ${what}, got ${got}`);
  };
  if (!(variables >= 1)) fail('there is at least 1 variable', variables);
  if (!(phaseSize >= 1)) fail('a phase has at least 1 variable', phaseSize);
  if (!(depth >= 0)) fail('depth is at least 0', depth);
  if (!(schedulers >= 1 && schedulers <= variables)) {
    fail(`schedulers are 1 to the number of variables, ${variables}`, schedulers);
  }
  const requiredSlots = Math.min(variables, pool + (depth + 1) * phaseSize);
  if (correlations !== undefined && correlations.slots < requiredSlots) {
    fail(
      `correlations have a slot for each candidate and each in flight, ${requiredSlots}`,
      correlations.slots,
    );
  }
}

export function toDispatchOptions(options: ScheduleOptions): DispatchOptions {
  const {
    kind,
    phaseSize: targetPhaseSize,
    depth = 0,
    correlations,
    pool: poolSize,
    schedulers: ranges = 1,
  } = options;
  // The size of a block does not depend on `targetPhaseSize`.
  const max = kind === 'static' ? Infinity : targetPhaseSize;
  return { targetPhaseSize, most: max, depth, correlations, poolSize, ranges };
}

export function createSchedule(options: ScheduleOptions): Schedule {
  checkOptions(options);
  const { variables, schedulers = 1, correlations } = options;
  const ranges = Array.from({ length: schedulers }, (_, s) => splitRange(variables, schedulers, s));
  const pickers = ranges.map((range) => createPicker(options, range));
  let nextPicker = 0;
  const source: CandidateSource = {
    /** Draws from the picker whose turn it is, or from the next one that has candidates. */
    draw(prng, count, inFlight) {
      for (let tried = 0; tried < schedulers; tried++) {
        const picker = nextPicker;
        nextPicker = (nextPicker + 1) % schedulers;
        const candidates = pickers[picker]!.take(prng, count, inFlight);
        if (candidates.length > 0) return { picker, candidates };
      }
      return undefined;
    },
    putBack: (picker, left) => pickers[picker]!.putBack(left),
    recordChanges: (picker, picked, changes) => pickers[picker]!.recordChanges(picked, changes),
    priority: (picker, variable) => pickers[picker]!.priority(variable),
  };
  const dispatcher = createDispatcher(source, toDispatchOptions(options));
  return {
    candidates: dispatcher.candidates,
    next: dispatcher.next,
    done: dispatcher.done,
    setPriorities(values) {
      assert(values.length === variables, 'there is a priority for each variable');
      dispatcher.dropPool();
      ranges.forEach(({ first, last }, s) => {
        pickers[s]!.setPriorities(values.subarray(first, last));
      });
    },
    save: () => ({
      nextPicker,
      pickers: pickers.map((picker) => picker.save()),
      dispatcher: dispatcher.save(),
      correlations: correlations?.save(),
    }),
    restore(state) {
      ({ nextPicker } = state);
      pickers.forEach((picker, s) => picker.restore(state.pickers[s]!));
      dispatcher.restore(state.dispatcher);
      correlations?.restore(state.correlations!);
    },
  };
}
