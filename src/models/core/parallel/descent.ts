// The loop of scheduled coordinate descent (STRADS), for the lasso and for `defineCoordinates`.
//
//   candidates ─▶ measure, where their dependence is not known ─▶ phase ─▶ begin ─▶ … pipeline … ─▶ update ─▶ priorities
import type { Prng } from '../../../base/prng.ts';
import type { ScheduleContext } from '../../../engine/program/program.ts';
import { post, waitFor, type StepState, type Ticket } from '../../../engine/program/steps.ts';
import { createCorrelations, type Correlations } from '../../../engine/scheduler/correlations.ts';
import type { Phase, Schedule } from '../../../engine/scheduler/schedule.ts';
import type { ScheduleSteps } from './phases.ts';

/** Applies a phase, given the workers' answers. Returns how far each of its variables has moved. */
type Update<Answer> = (answers: readonly Answer[]) => Float64Array;

type Flight<Answer> = {
  readonly phase: Phase;
  readonly ticket: Ticket<Answer>;
  readonly update: Update<Answer>;
};

export type Descent<Work, Answer> = {
  readonly ctx: ScheduleContext<unknown, StepState<Work, Answer>>;
  /** Number of earlier phases that may be in flight when one begins. */
  readonly pipeline: number;
  schedule: Schedule;
  prng: Prng;
  /** The oldest first. */
  readonly flights: Flight<Answer>[];
  readonly counts: { updates: number; phases: number; turnedDown: number };
  /** Set by a move that is not finite. No later phase ends. */
  diverged: boolean;
  /** Notes the correlations of the candidates in `list`. */
  measure(list: Int32Array): ScheduleSteps<Work, Answer, void>;
  /** Prepares a phase, and returns the work that computes its partial results. */
  begin(
    phase: Phase,
  ): ScheduleSteps<
    Work,
    Answer,
    { readonly works: readonly Work[]; readonly update: Update<Answer> }
  >;
};

type Size = Readonly<Record<'variables' | 'phaseSize' | 'depth', number>>;

/** The largest number of variables whose correlations are measured at once: those in flight, and the candidates. */
export const countCandidates = ({ variables, phaseSize, depth }: Size): number =>
  Math.min(variables, (depth + 3) * phaseSize);

/** The cache of a schedule's filter; undefined for a threshold of 1, which filters nothing. */
export function createFilter(threshold: number, size: Size): Correlations | undefined {
  const slots = Math.max(2, Math.min(size.variables, Math.max(4096, 4 * countCandidates(size))));
  return threshold < 1 ? createCorrelations({ threshold, slots }) : undefined;
}

/** Returns the next phase, once its candidates have been measured; undefined if none can begin. */
function* nextPhase<W, A>(descent: Descent<W, A>): ScheduleSteps<W, A, Phase | undefined> {
  const { schedule, prng } = descent;
  for (;;) {
    const unknown = schedule.candidates(prng);
    if (unknown.length > 0) yield* descent.measure(unknown);
    const phase = schedule.next(prng);
    if (phase !== undefined || unknown.length === 0) return phase;
  }
}

/** Ends the oldest phases, until at most `limit` are in flight. */
export function* drain<W, A>(descent: Descent<W, A>, limit = 0): ScheduleSteps<W, A, void> {
  const { ctx, flights } = descent;
  while (flights.length > limit && !descent.diverged) {
    const { phase, ticket, update } = flights.shift()!;
    const moves = update(yield* waitFor(ctx, ticket));
    ctx.ended(phase.number);
    if (moves.every(Number.isFinite)) descent.schedule.done(phase.number, moves);
    else descent.diverged = true;
  }
}

/** Begins a phase, or else ends the one that is in its way. Returns false if the schedule has nothing to do. */
export function* advance<W, A>(descent: Descent<W, A>): ScheduleSteps<W, A, boolean> {
  const { ctx, flights, counts } = descent;
  yield* drain(descent, descent.pipeline);
  const phase = yield* nextPhase(descent);
  if (phase === undefined) {
    if (flights.length === 0) return false;
    yield* drain(descent, flights.length - 1);
    return true;
  }
  const { works, update } = yield* descent.begin(phase);
  ctx.began(phase);
  flights.push({ phase, update, ticket: yield* post(ctx, works) });
  counts.updates += phase.picked.length;
  counts.phases += 1;
  counts.turnedDown += phase.rejectedCount;
  return true;
}
