// A run of one host without threads: its workers, and the scheduler if there is one, take turns on the calling
// thread, a step each, until all have finished.
import { assert } from '../../base/assert.ts';
import type { Arena } from '../memory/arena.ts';
import { instantiateKernels, type KernelModule } from '../memory/kernels.ts';
import { resetRings } from '../memory/ring.ts';
import { instantiateUserKernels } from '../memory/user-kernels.ts';
import type { Snapshot } from '../program/passes.ts';
import type { AnyProgram } from '../program/program.ts';
import type { ProgramActorContext } from '../runtime/context.ts';
import { adoptTables } from '../runtime/created-tables.ts';
import type { Step } from '../runtime/loop.ts';
import { createLocalChannel, type Event } from '../runtime/messages.ts';
import { hasInlineScheduler, type RunRequest } from '../runtime/plan.ts';
import { planRun } from '../runtime/planner.ts';
import { runActorStep } from '../runtime/program-fault.ts';
import { createSchedulerLoop } from '../runtime/scheduler-loop.ts';
import { interleave } from '../runtime/interleave.ts';
import { createWorkerLoop } from '../runtime/worker-loop.ts';
import { toRunResult, type RunResult } from './run-result.ts';
import { openControl, type Control } from '../parameter-server/control.ts';
import { createLock } from '../parameter-server/lock.ts';
import { runToCompletion, type Steps } from '../../base/steps.ts';

/** The environment of an actor, on a thread or in a simulation. */
export type ActorEnvironment = {
  readonly program: AnyProgram;
  readonly module: KernelModule;
  /** The program's own kernels. */
  readonly userModule?: WebAssembly.Module;
  /** Receives reports of workers. */
  onEvent?(event: Event, thread: number): void;
  /** Receives states of the run: see RunRequest.keepEveryMs. */
  keep?(snapshot: Snapshot): void;
  /** See RunHooks. */
  readonly onCall?: ((request: unknown) => Steps) | undefined;
};

/** Creates the context of an actor that has no thread of its own. Its events go to `options.onEvent`. */
export function createInlineContext(
  options: ActorEnvironment,
  host: Pick<ProgramActorContext, 'arena' | 'control' | 'plan' | 'nowMs'>,
  thread: number,
): ProgramActorContext {
  const { arena, control } = host;
  const { program, module, userModule, onEvent, keep, onCall } = options;
  const { memory } = arena;
  const kernels = instantiateKernels(module, memory);
  const userKernels = instantiateUserKernels(userModule, memory);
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
    callSupervisor: (request) => runToCompletion(onCall!(request)),
    ...(keep && { keep: keep.bind(undefined) }),
    kernels,
    lock: createLock(arena, control, { thread }),
  };
}

type InlineOptions = ActorEnvironment & {
  readonly arena: Arena;
  readonly request: RunRequest;
  readonly threads: number;
  /** Clock for measuring pushes; by default it does not advance. */
  readonly nowMs?: () => number;
};

/**
 * True if some actor can continue. `isReady` is retried as long as it makes progress: one call may transfer only part
 * of a long message, and so enable another actor to transfer the next part.
 */
function canContinue(step: Step, { tick }: Control): boolean {
  if (step.kind !== 'wait') return true;
  for (;;) {
    const seen = tick.now();
    if (step.isReady()) return true;
    if (tick.now() === seen) return false;
  }
}

/**
 * Runs a program to its end, and yields after every round. The host is reset by this call, not in the first round:
 * a later reset would erase a request to end early that arrives during planning.
 */
export function stepInline(options: InlineOptions): Generator<void, RunResult> {
  const { arena, threads } = options;
  resetRings(arena);
  openControl(arena, threads).reset();
  return runRounds(options);
}

function* runRounds(options: InlineOptions): Generator<void, RunResult> {
  const { arena, program, request, threads, nowMs = () => 0 } = options;
  const plan = yield* planRun(arena, program, request, threads);
  const control = openControl(arena, plan.workers);
  const host = { arena, control, nowMs };
  const channels = hasInlineScheduler(plan)
    ? { localChannels: Array.from({ length: threads }, createLocalChannel) }
    : {};
  const createContext = (thread: number) => ({
    ...createInlineContext(options, { ...host, plan: structuredClone(plan) }, thread),
    ...channels,
  });
  const describeActor = (thread: number) => () =>
    `${thread === threads ? 'the scheduler' : `worker ${thread}`} at clock ${control.clock(thread)}`;
  const workers = Array.from({ length: plan.workers }, (_, thread) =>
    runActorStep(request.program, describeActor(thread), () =>
      createWorkerLoop(createContext(thread)),
    ),
  );
  const scheduler =
    program.schedule === undefined ? undefined : createSchedulerLoop(createContext(threads));
  const loops = scheduler === undefined ? workers : [...workers, scheduler];
  const actors = loops.map((loop, index) => {
    const name = describeActor(loop === scheduler ? threads : index);
    return { steps: { next: () => runActorStep(request.program, name, () => loop.steps.next()) } };
  });
  for (const step of interleave(actors)) {
    assert(canContinue(step, control), 'an actor of a host alone waits for another one of it');
    yield;
  }
  adoptTables({ arena, plan }, Infinity);
  return toRunResult(
    plan,
    loops.map(({ summary }) => summary(false)),
  );
}
