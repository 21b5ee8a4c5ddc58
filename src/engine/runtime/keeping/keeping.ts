// Takes a snapshot of a run's state between two passes when a checkpoint is due, and restores it in another run.
//
// Between two passes the whole state is plain data: tables, buffers that the program names, and a plain object.
// Scheduled programs declare it with `walkPasses` (src/engine/program/passes.ts), others with `keeps`. Workers' private
// memory, addresses and random generators never outlive a pass, and every process repeats the setup before the passes.
// So a run can resume in another process, on another number of threads, with bit-identical results.
import type { Kept } from '../../program/passes.ts';
import type { Stage } from '../context.ts';
import { ownBuffer, stateBytes } from '../own-state.ts';
import { copyParts, placesOf, repeatValues, targetsOf } from './places.ts';
import { copyPieces, makePieces } from './spread.ts';
import type { PieceSizes, PiecesOf, Parts } from '../../program/pass-state.ts';

/** Warns that --checkpoint cannot save a user's program, and says what the program lacks. */
export function tellUnsaved({ plan, events }: Stage, remedy: string): void {
  if ('builtIn' in plan.program || (plan.cluster?.rank ?? 0) > 0) return;
  const line = `--checkpoint saves nothing of this program: ${remedy}`;
  events.offer({ kind: 'log', line });
}

/** The program's description of its state after a pass. */
type Taken = Pick<Kept, 'clock' | 'pass' | 'random' | 'state' | 'filed'> & {
  readonly parts: Parts;
  readonly pieces?: PieceSizes | undefined;
};

type Each = (name: string, bytes: number) => void;

/** Writes the parts of a state to their places. */
function placeParts(
  { arena, plan }: Stage,
  { resume, pieces, each }: { resume: Kept; pieces: PieceSizes; each: Each | undefined },
): void {
  const { parts } = makePieces(arena, plan, { resume, pieces });
  const sizes = Object.fromEntries(
    Object.entries(parts).map(([name, { length }]) => [name, length]),
  );
  // A scheduled run has all its state on rank 0, and the sizes of the parts do not depend on the number of hosts.
  const repeats = !plan.scheduled && resume.hosts !== (plan.cluster?.size ?? 1);
  for (const target of targetsOf(plan, sizes, { resume, repeats })) {
    const { name, from, bytes, at, filled } = target;
    arena.u8.set(parts[name]!.subarray(from, from + bytes), at);
    repeatValues(arena, target);
    each?.(name, filled);
  }
}

export function openKeeping(stage: Stage) {
  const { arena, plan, control, nowMs, keep } = stage;
  const { keepEveryMs, resume } = plan;
  const hosts = plan.cluster?.size ?? 1;
  const places = placesOf(plan);
  /** Scheduled runs always save the partitions' state. In other runs it is already among the program's parts. */
  const ownParts: Parts =
    plan.scheduled && plan.ownState ? { [ownBuffer]: stateBytes(plan.ownState) } : {};
  let keptMs = nowMs();
  const keeps = keep !== undefined && keepEveryMs !== undefined;
  /** True once the program is known to run in passes, so that it has a state to save. */
  let inPasses = false;
  /** True once the final state has been taken, after a request to end the run. */
  let isLast = false;
  /** Cached result of `isDue` for the current pass. */
  let due: boolean | undefined;

  const isDue = (): boolean => {
    const isAsked = control.endAsked() !== 0 || control.stateAsked();
    const isTime = isAsked || nowMs() - keptMs >= (keepEveryMs ?? 0);
    return (due ??= keeps && !isLast && isTime);
  };

  return {
    isDue,
    /** To be called after the first pull. */
    checkPasses(): void {
      if (!keeps || inPasses) return;
      tellUnsaved(stage, 'its schedule needs passes, by stepwise and walkPasses');
    },
    /** A requested end is delayed until the state of the current pass is taken. */
    mayEnd: () => !keeps || !inPasses || isLast,
    /** Passes a snapshot to `keep` if one is due or the run was asked to end. */
    passed(take: () => Taken | undefined): void {
      const takes = isDue();
      due = undefined;
      if (keep === undefined || !takes) return;
      isLast = control.endAsked() !== 0;
      const taken = take();
      if (taken === undefined) return;
      control.stateTaken();
      const { state, parts, pieces = {}, ...rest } = taken;
      keep({
        ...rest,
        partitions: plan.partitions,
        hosts,
        state: structuredClone(state),
        parts: {
          ...copyParts(arena, places, { ...parts, ...ownParts }),
          ...copyPieces(arena, plan, pieces),
        },
      });
      keptMs = nowMs();
    },
    /** Restores the saved parts. `each` is called for every part except spread state. */
    restore(each?: Each, piecesOf?: PiecesOf): Kept | undefined {
      inPasses = true;
      if (resume === undefined) return undefined;
      placeParts(stage, { resume, pieces: piecesOf?.(resume.state) ?? {}, each });
      return resume;
    },
  };
}
