// A host's recording of a run. It holds only what can differ between runs of the same job.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Arena } from '../../memory/arena.ts';
import type { AnyProgram } from '../../program/program.ts';
import type { RunPlan } from '../plan.ts';
import { limits } from '../../../base/limits.ts';

export type RunRecording =
  /** Lock-step and scheduled runs need no replay logs: running them again gives the same result. */
  | { readonly kind: 'plain'; readonly scheduled: boolean }
  | {
      readonly kind: 'timed';
      /** Threads in the order in which they had the table lock. */
      readonly tickets: Uint8Array;
      /** Replay logs of the workers. */
      readonly workers: readonly Uint8Array[];
      /** Replay log of the mailbox; undefined where there are no other hosts. */
      readonly inputs: Uint8Array | undefined;
    };

/** Allocates memory for the lock order in a recorded run, if its result depends on that order. */
export function planLockOrder(arena: Arena, program: AnyProgram, plan: RunPlan): RunPlan {
  if (plan.lockStep || program.schedule !== undefined) return plan;
  const cached = plan.tables.find(({ cache }) => cache !== undefined);
  if (cached !== undefined || (plan.cluster && program.prefetch)) {
    const what = cached ? `a row cache (table "${cached.name}")` : 'prefetch';
    const rule = msg`--record does not support row caches or prefetch, and ${program.name} has ${what}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nremove --record, or train with bsp`);
  }
  const replicated = plan.tables.find(({ access }) => access === 'replicated');
  if (replicated && (plan.cluster ?? program.stages)) {
    const rule = msg`--record supports replicated tables only on one host, and without stages`;
    const found = `${program.name} has "${replicated.name}"`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; ${found}\nremove --record, or train with bsp`);
  }
  const bytes = limits.recordBytes;
  return { ...plan, tickets: { at: arena.allocate(bytes), bytes } };
}

/** @throws ERR_CONFIG for a run with features that a recording does not support */
export function checkRecorded(plan: RunPlan): void {
  if (plan.tickets === undefined || plan.tables.length === plan.planned) return;
  const rule = msg`--record does not support tables created at run time`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nremove --record, or declare them in advance`);
}
