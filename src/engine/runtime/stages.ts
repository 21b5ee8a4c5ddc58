// A push in stages (`Program.stages`). The workers of a host meet at a barrier after each stage; other hosts see one clock.
//
//   copy the tables ─ stage 0 │ stage 1 │ … │ last stage ─ fold ─ clock + 1
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { PartitionWork } from '../program/program.ts';
import { createSetup, type ProgramActorContext } from './context.ts';
import type { Step } from './loop.ts';
import type { Pusher } from './pusher.ts';

/** @throws ERR_PROGRAM if `count` is no number of stages, or if a worker would have to interleave partitions */
function checkStageCount(count: number, { workers, partitions }: ReturnType<typeof createSetup>) {
  if (!Number.isInteger(count) || count < 1) {
    throw new SystemError('ERR_PROGRAM', `stages must be an integer >= 1, got ${count}`);
  }
  if (count === 1 || partitions === workers) return;
  const rule = `a clock with stages needs one partition for each of the ${workers} workers`;
  throw new SystemError(
    'ERR_PROGRAM',
    msg`${rule}, got ${partitions}: use --partitions ${workers}`,
  );
}

/** Returns a function that runs all stages of a prepared push; undefined for a program without stages. */
export function createStagedPush(actor: ProgramActorContext, pusher: Pusher) {
  const { program, plan, control, thread, lock, replayLog, blockUntil } = actor;
  if (program.stages === undefined) return undefined;
  const setup = createSetup(plan);
  function* waitForWorkers(): Generator<Step, void> {
    if (replayLog?.isReplaying) yield { kind: 'ready' };
    else {
      const isReady = control.reachStageBarrier();
      if (!isReady()) yield { kind: 'wait', activity: 'waitingForClocks', isReady };
    }
    // A replay follows the order in which threads took the table lock, so each recorded stage takes it once.
    if (replayLog) lock.read(() => undefined);
    control.setActivity(thread, 'pushing');
  }
  return function* ({ partition, clock }: PartitionWork): Generator<Step, void> {
    const count = program.stages!(clock, setup);
    checkStageCount(count, setup);
    for (let stage = 0; stage < count; stage++) {
      pusher.push({ partition, clock, stage }, stage, count);
      const isLast = stage === count - 1;
      if (blockUntil && !isLast) blockUntil('waitingForClocks', control.reachStageBarrier());
      else {
        yield { kind: 'pushed', clock, partition };
        if (!isLast) yield* waitForWorkers();
      }
    }
  };
}
