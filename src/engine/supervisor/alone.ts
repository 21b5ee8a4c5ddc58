// A run of one host without threads: its workers, and the scheduler if there is one, take turns on the calling
// thread, a step each, until all have finished.
import { assert } from '../../base/assert.ts';
import { takeAll } from '../../base/steps.ts';
import type { Arena } from '../memory/arena.ts';
import { instantiate } from '../memory/kernels.ts';
import { resetRings } from '../memory/ring.ts';
import { openUserKernels } from '../memory/user-kernels.ts';
import type { Kept } from '../program/passes.ts';
import type { AnyProgram } from '../program/program.ts';
import type { Stage } from '../runtime/context.ts';
import { adoptTables } from '../runtime/created-tables.ts';
import type { Step } from '../runtime/loop.ts';
import { openDesk, type Event } from '../runtime/messages.ts';
import { planRun, schedulesItself, type RunRequest } from '../runtime/plan.ts';
import { stepOf } from '../runtime/program-fault.ts';
import { schedulerLoop } from '../runtime/scheduler-loop.ts';
import { inTurns } from '../runtime/turns.ts';
import { openWorker } from '../runtime/worker-loop.ts';
import { resultOf, type RunResult } from './run-result.ts';
import { openControl, type Control } from '../parameter-server/control.ts';
import { openLock } from '../parameter-server/lock.ts';

/** The environment of an actor, on a thread or in a simulation. */
export type Acting = {
  readonly program: AnyProgram;
  readonly module: WebAssembly.Module;
  /** The program's own kernels. */
  readonly userModule?: WebAssembly.Module;
  /** Receives reports of workers. */
  onEvent?(event: Event, thread: number): void;
  /** Receives states of the run: see RunRequest.keepEveryMs. */
  keep?(kept: Kept): void;
};

/** Opens the stage of an actor that has no thread of its own. Its events go to `options.onEvent`. */
export function openStage(
  options: Acting,
  host: Pick<Stage, 'arena' | 'control' | 'plan' | 'nowMs'>,
  thread: number,
): Stage {
  const { arena, control } = host;
  const { program, module, userModule, onEvent, keep } = options;
  const { memory } = arena;
  const userKernels = openUserKernels(userModule, memory);
  const offer = (event: Event) => {
    onEvent?.(event, thread);
    return true;
  };
  return {
    ...host,
    thread,
    program,
    userKernels,
    events: { offer },
    ...(keep && { keep: keep.bind(undefined) }),
    kernels: instantiate(module, memory),
    lock: openLock(arena, control),
  };
}

type AloneOptions = Acting & {
  readonly arena: Arena;
  readonly request: RunRequest;
  readonly threads: number;
  /** Clock for measuring pushes; by default it does not advance. */
  readonly nowMs?: () => number;
};

/**
 * True if some actor can continue. `until` is retried as long as it makes progress: one call may transfer only part
 * of a long message, and so enable another actor to transfer the next part.
 */
function goesOn(step: Step, { tick }: Control): boolean {
  if (step.kind !== 'wait') return true;
  for (;;) {
    const seen = tick.now();
    if (step.until()) return true;
    if (tick.now() === seen) return false;
  }
}

/**
 * Runs a program to its end, and yields after every round. The host is reset by this call, not in the first round:
 * a later reset would erase a request to end early that arrives during planning.
 */
export function takeTurns(options: AloneOptions): Generator<void, RunResult> {
  const { arena, threads } = options;
  resetRings(arena);
  openControl(arena, threads).reset();
  return turnsOf(options);
}

function* turnsOf(options: AloneOptions): Generator<void, RunResult> {
  const { arena, program, request, threads, nowMs = () => 0 } = options;
  const plan = yield* planRun(arena, program, request, threads);
  const control = openControl(arena, plan.workers);
  const host = { arena, control, nowMs };
  const desks = schedulesItself(plan) ? { desks: Array.from({ length: threads }, openDesk) } : {};
  const stage = (thread: number) => ({
    ...openStage(options, { ...host, plan: structuredClone(plan) }, thread),
    ...desks,
  });
  const nameOf = (thread: number) => () =>
    `${thread === threads ? 'the scheduler' : `worker ${thread}`} at clock ${control.clock(thread)}`;
  const workers = Array.from({ length: plan.workers }, (_, thread) =>
    stepOf(request.program, nameOf(thread), () => openWorker(stage(thread))),
  );
  const scheduler = program.schedule === undefined ? undefined : schedulerLoop(stage(threads));
  const loops = scheduler === undefined ? workers : [...workers, scheduler];
  const actors = loops.map((loop, index) => {
    const name = nameOf(loop === scheduler ? threads : index);
    return { steps: { next: () => stepOf(request.program, name, () => loop.steps.next()) } };
  });
  for (const step of inTurns(actors)) {
    assert(goesOn(step, control), 'an actor of a host alone waits for another one of it');
    yield;
  }
  adoptTables({ arena, plan }, Infinity);
  return resultOf(
    plan,
    loops.map(({ summary }) => summary(false)),
  );
}

/** Runs a program to its end in one call. */
export const runAlone = (options: AloneOptions): RunResult => takeAll(takeTurns(options));
