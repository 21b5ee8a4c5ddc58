// The ways in which a host's workers meet in a collective operation, as steps of a worker's loop.
import { soloBarriers, type Barriers } from '../../collectives/group.ts';
import type { ActorContext } from '../context.ts';
import type { Step } from '../loop.ts';
import type { Board } from './board.ts';

const noWords: readonly number[] = [];

/** See `tryBarrier`. It needs an earlier barrier of this stage: by then all workers have their work, and the same calls. */
export function createBlockingBarrier({ control, blockUntil }: ActorContext, board: Board) {
  const isReleased = () => board.isReleased();
  return (): boolean => {
    if (blockUntil === undefined || board.reached === 0) return false;
    if (board.arrive(noWords)) {
      board.release(noWords);
      control.wakeWorkers(board.members);
    } else blockUntil('waitingForWork', isReleased);
    return true;
  };
}

/** Barriers of the first `members` workers. */
export function createBarriers(
  { control, thread }: ActorContext,
  board: Board,
  members: number,
): Barriers<Step> {
  if (members === 1) return soloBarriers;
  const wait = (isReady: () => boolean): Step => ({
    kind: 'wait',
    activity: 'waitingForWork',
    isReady,
  });
  const untilReleased = wait(() => board.isReleased());
  const untilArrived = wait(() => board.haveArrived());
  const release = (words: readonly number[] = []) => {
    board.release(words);
    control.wakeWorkers(members);
  };
  function* barrier(words: readonly number[] = []) {
    if (board.arrive(words) && board.haveArrived()) release();
    else yield untilReleased;
    control.setActivity(thread, 'folding');
  }
  return {
    barrier,
    *publish(words) {
      yield* barrier(words);
      return board.readLists();
    },
    *runOnLeader(action, words = []) {
      if (board.arrive(words)) control.wakeThread(0);
      yield thread === 0 ? untilArrived : untilReleased;
      control.setActivity(thread, 'folding');
      if (thread === 0) release((yield* action(board.readLists())) ?? []);
      return board.readResult();
    },
  };
}
