// Methods of an actor that the supervisor calls over comlink. A call of `run` lasts for a whole run. During it the
// thread is busy, and the supervisor can reach it only through the shared control words.
import { assert } from '../../base/assert.ts';
import { SystemError, toFault, type Fault } from '../../base/errors.ts';
import { openArena } from '../memory/arena.ts';
import { instantiateKernels, type KernelModule } from '../memory/kernels.ts';
import { instantiateUserKernels } from '../memory/user-kernels.ts';
import { ringAddress, type Layout } from '../memory/layout.ts';
import { createSender, type Event } from './messages.ts';
import { openRingWriter } from '../memory/ring.ts';
import { openGauge } from './gauge.ts';
import { recordLockOrder } from './record/lock-order.ts';
import { recordWorker } from './record/worker-log.ts';
import { openControl, type Activity, type Control } from '../parameter-server/control.ts';
import { createLock } from '../parameter-server/lock.ts';
import type { ActorContext } from './context.ts';
import type { ThreadMeter } from './meter/thread-meter.ts';
import { hasInlineScheduler, type ProgramSource, type RunPlan } from './plan.ts';
import { parseProgramModule } from '../program/module.ts';
import type { FileRequest, Snapshot } from '../program/passes.ts';
import type { AnyProgram } from '../program/program.ts';
import { drainCallbacks } from './pending-callbacks.ts';
import { redirectOutput } from './output.ts';
import { toProgramFault } from './program-fault.ts';
import { runScheduler, type SchedulerSummary } from './scheduler-loop.ts';
import type { WorkerSummary } from './data-parallel.ts';
import { runWorker } from './worker-loop.ts';
import { importUserModules } from '../program/user-modules.ts';

/** Data for an actor's thread when it is spawned. */
export type Boot = {
  /** Name of the actor in messages. */
  readonly name: string;
  readonly memory: WebAssembly.Memory;
  readonly layout: Layout;
  readonly module: KernelModule;
  readonly thread: number;
  /** Meter of the actor's thread, in a profiled run. */
  readonly meter?: ThreadMeter;
  /** Hands a checkpoint state to the supervisor for saving. */
  readonly keep?: (snapshot: Snapshot) => void;
  readonly file?: (request: FileRequest) => void;
  /** Sends the supervisor a request for the run's `onCall`. */
  readonly call?: (request: unknown) => void;
};

/** A result, or an error as data: structured clone would drop the error's code. */
export type Outcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly fault: Fault };

export type Actor<Summary> = {
  run(plan: RunPlan, userModule: WebAssembly.Module | undefined): Promise<Outcome<Summary>>;
};
/** Lets a worker carry out tasks between runs. A task is opaque to the runtime. */
export type TaskRunner = {
  /** Answers when the thread is up. */
  ready(): Promise<Outcome<true>>;
  runTask(task: unknown): Promise<Outcome<unknown>>;
};
export type WorkerActor = Actor<WorkerSummary> & TaskRunner;
export type SchedulerActor = Actor<SchedulerSummary>;

/** Finds a built-in program by name. */
type FindProgram = (name: string) => Promise<AnyProgram | undefined>;

/** Loads the program of a plan: built in, or a module that exports `program`. */
const createProgramLoader = (findBuiltIn: FindProgram) => async (source: ProgramSource) => {
  if ('builtIn' in source) {
    const program = await findBuiltIn(source.builtIn);
    if (program) return program;
    throw new SystemError('ERR_CONFIG', `no built-in program "${source.builtIn}"`);
  }
  const { program } = parseProgramModule((await import(source.url)) as object, source.url);
  if (source.part === undefined) return program;
  const part = program[source.part];
  assert(part !== undefined, 'who runs a part of a program has seen that there is one');
  return part;
};

/** The watchdog does not blame a thread while it waits for its answer. */
const createSupervisorCall =
  ({ thread, call }: Boot, control: Control) =>
  (request: unknown): void => {
    const [answers, { now }] = [control.countAnswers(thread), control.activityOf(thread)];
    control.setActivity(thread, 'waitingForWork');
    call!(request);
    control.waitUntil(thread, () => control.countAnswers(thread) !== answers);
    control.setActivity(thread, now);
  };

/**
 * Waits in the middle of a push, without returning to the loop. The way there and back is code that the kernels have evicted
 * from the cache, and takes as long as a short phase's work.
 */
const createBlocker =
  ({ thread, control, gauge }: Pick<ActorContext, 'thread' | 'control' | 'gauge'>) =>
  (activity: Activity, isReady: () => boolean): void => {
    const sinceMs = gauge ? performance.now() : 0;
    control.setActivity(thread, activity);
    control.waitUntil(thread, isReady);
    control.setActivity(thread, 'pushing');
    gauge?.waited(performance.now() - sinceMs);
  };

/** Creates the actor of a thread. `loop` runs the actor's part of a run; `load` loads the program's code for the part. */
export function createActor<Summary, Program>(
  boot: Boot,
  load: (source: ProgramSource) => Promise<Program>,
  loop: (context: ActorContext & { readonly program: Program }) => Summary | Promise<Summary>,
): Actor<Summary> {
  const { name, memory, layout, module, thread, meter, keep, file } = boot;
  const arena = openArena(memory, layout);
  const kernels = instantiateKernels(module, memory, meter?.kernels);
  const ring = ringAddress(layout, thread, 'events');
  const events = createSender<Event>(openRingWriter(arena, ring));
  const output = redirectOutput({ arena, ring }, events);
  return {
    async run(plan, userModule) {
      const hasHelper = plan.cluster !== undefined || (plan.scheduled && !hasInlineScheduler(plan));
      const baseControl = openControl(arena, plan.workers, Number(hasHelper));
      const { control, ...hooks } = meter?.follow(baseControl, plan, thread) ?? {
        control: baseControl,
      };
      control.setActivity(thread, 'starting');
      try {
        const program = await load(plan.program);
        await importUserModules(plan.userModules);
        const userKernels = instantiateUserKernels(
          userModule,
          memory,
          meter && ((instance) => meter.ownKernels(instance, { module: userModule!, arena, plan })),
        );
        const onTicket = plan.tickets && recordLockOrder(arena, plan.tickets, thread);
        const lock = createLock(arena, control, { thread, onTicket });
        const replayLog = plan.tickets && recordWorker();
        const nowMs = performance.now.bind(performance);
        const gauge = plan.gauges !== undefined && openGauge(arena, plan.gauges, thread);
        const resources = { thread, arena, kernels, userKernels, control, lock, events, nowMs };
        const optional = {
          ...(replayLog && { replayLog }),
          ...(gauge && { gauge }),
          ...(keep && { keep }),
          ...(file && { file }),
          callSupervisor: createSupervisorCall(boot, baseControl),
          ...hooks,
        };
        const context = { ...resources, ...optional, program, plan };
        const blocking = !plan.cluster && !replayLog && { blockUntil: createBlocker(context) };
        const value = await loop({ ...context, ...blocking });
        if (!('builtIn' in plan.program)) await drainCallbacks();
        return { ok: true, value };
      } catch (thrown) {
        // The mailbox has no clock of its own.
        const clock = thread > plan.scheduler ? control.minClock() : control.clock(thread);
        const where = `${name} at clock ${clock}`;
        return { ok: false, fault: toProgramFault(thrown, plan.program, where) };
      } finally {
        output.flush();
        control.setActivity(thread, 'idle');
      }
    },
  };
}

export const createWorkerActor = (
  boot: Boot,
  findBuiltIn: FindProgram,
  runTask: (task: unknown) => Promise<unknown>,
): WorkerActor => ({
  ...createActor(boot, createProgramLoader(findBuiltIn), runWorker),
  ready: () => Promise.resolve({ ok: true, value: true }),
  runTask: (task) =>
    runTask(task).then(
      (value) => ({ ok: true, value }),
      (thrown: unknown) => ({ ok: false, fault: toFault(thrown) }),
    ),
});

export const createSchedulerActor = (boot: Boot, findBuiltIn: FindProgram): SchedulerActor =>
  createActor(boot, createProgramLoader(findBuiltIn), runScheduler);
