// Lets a worker pack and apply chunks of the replicated tables while it waits (../parameter-server/replicas/task-board.ts).
import { createTaskRunner } from '../parameter-server/replicas/chunk-tasks.ts';
import type { ReplicationPlan } from '../parameter-server/replicas/plan.ts';
import { openTaskBoard } from '../parameter-server/replicas/task-board.ts';
import type { ActorContext } from './context.ts';

/** Returns a function that makes a wait condition run the posted tasks. The worker must then wait until that is true. */
export function createExchangeHelper(actor: ActorContext, replication: ReplicationPlan) {
  const { arena, plan, control, thread } = actor;
  const runner = createTaskRunner(actor, plan.tables, replication.tables);
  const board = openTaskBoard(arena, replication.board, runner);
  return (isReady: () => boolean) => (): boolean => {
    board.setIdle(thread, false);
    for (let slot = 0; slot < replication.board.slots; slot++)
      if (board.run(slot)) control.wakeMailbox();
    if (isReady()) return true;
    board.setIdle(thread, true);
    return false;
  };
}
