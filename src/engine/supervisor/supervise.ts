// Watches the actors of one run, and turns every way in which an actor can end into summaries or one fault. Its only
// loop is a timer that polls shared memory.
//
//   host ── run(plan) ──▶ every actor (comlink)         one answer each, or the thread's end
//   host ◀── events ring ── actor                       progress and log lines, every tickMs
//   host ── stop word ──▶ every actor                   seen within limits.gateWaitMs, else terminate
import { AsyncLocalStorage } from 'node:async_hooks';
import { assert } from '../../base/assert.ts';
import { toFault, type Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Arena } from '../memory/arena.ts';
import { ringAddress } from '../memory/layout.ts';
import { openRingReader, countRingRefusals } from '../memory/ring.ts';
import type { FileRequest, Snapshot } from '../program/passes.ts';
import { createReceiver, type Event } from '../runtime/messages.ts';
import { hasInlineScheduler, type ProgramSource, type RunPlan } from '../runtime/plan.ts';
import { formatProgramLocation } from '../runtime/program-fault.ts';
import type { Control } from '../parameter-server/control.ts';
import type { ActorHandle } from './actor-handle.ts';
import type { Summary } from './run-result.ts';
import { Watchdog } from './watchdog.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import type { Steps } from '../../base/steps.ts';

/** Called on the main thread with reports of actors. `thread` is the worker's number. */
export type RunHooks = {
  onEvent?(event: Event, thread: number): void;
  readonly signal?: AbortSignal;
  /** Receives snapshots of the run's state, as often as the request asks for them. */
  onKept?(snapshot: Snapshot): void;
  /** Writes or reads parts of a state; the run waits for it. */
  onFiling?(request: FileRequest): Promise<void>;
  /** Handles a request of `callSupervisor`, while the actor waits. */
  readonly onCall?: ((request: unknown) => Steps) | undefined;
  /**
   * Computes the program's objective from the table values at the addresses in `tables`; dense tables are in the order
   * of the plan. All hosts compute it together; simulations call it after the run.
   */
  objective?(tables: RunPlan['tables']): Promise<number>;
};

/** A worker, the scheduler or the mailbox. */
export type Handle = Omit<ActorHandle<Summary>, 'call'>;

export type SupervisedRun = {
  readonly arena: Arena;
  readonly control: Control;
  readonly plan: RunPlan;
  /** The program's own kernels. */
  readonly userModule: WebAssembly.Module | undefined;
  readonly handles: readonly Handle[];
  /** The mailbox's handle. Its faults are not forwarded, since the other hosts already know them. */
  readonly mailbox: Handle | undefined;
  readonly pushTimeoutMs: number;
  readonly hooks: RunHooks;
  /** Tells the other hosts why the run fails on this one. */
  broadcastFault(fault: Fault): void;
  onTick(nowMs: number): void;
};

const tickMs = 25;
/**
 * Each tick takes a core from a worker for a moment. So a run ticks less often once it has lasted `longRunMs`, as long as
 * a tick finds no more than `quietEvents`.
 */
const [quietTickMs, longRunMs, quietEvents] = [125, 1000, 8];
/** Maximum events that one tick takes from an actor. */
const tickEvents = 256;

/** Identifies an actor for the watchdog and in messages. */
type ActorId = Pick<Handle, 'index' | 'name' | 'threadId'>;

/** The actors of a run. A scheduler without a thread of its own runs on the first worker's. */
function listActors({ plan, handles }: SupervisedRun): readonly ActorId[] {
  if (!hasInlineScheduler(plan)) return handles;
  const { threadId = 0 } = handles[0] ?? {};
  return [...handles, { index: plan.scheduler, name: 'the scheduler', threadId }];
}

/** Passes the events of the actors to the hooks. */
function createEventPump({ arena, hooks }: SupervisedRun, actors: readonly ActorId[]) {
  const sources = actors.map(({ index, name }) => {
    const at = ringAddress(arena.layout, index, 'events');
    // `partialLine`: the start of a long log line, which arrives in several messages.
    return {
      index,
      name,
      at,
      ring: createReceiver<Event>(openRingReader(arena, at)),
      partialLine: '',
    };
  });
  /** Returns the number of events. */
  const drain = (): number => {
    let count = 0;
    for (const source of sources) {
      for (let n = 0; n < tickEvents; n++) {
        let event = source.ring.take();
        if (event === undefined) break;
        count += 1;
        if (event.kind === 'log') {
          const line = source.partialLine + event.line;
          source.partialLine = event.more === true ? line : '';
          if (event.more === true) continue;
          event = { kind: 'log', line };
        }
        hooks.onEvent?.(event, source.index);
      }
    }
    return count;
  };
  const end = () => {
    drain();
    for (const { index, name, at } of sources) {
      const dropped = countRingRefusals(arena, at);
      const line = `${dropped} lines were dropped: ${name} wrote faster than can be shown`;
      if (dropped > 0) hooks.onEvent?.({ kind: 'log', line }, index);
    }
  };
  return { drain, end };
}

/** The source location at which a thread is stuck. Empty for built-in programs, whose lines users cannot look up. */
async function locateStuckThread(threadId: number, source: ProgramSource): Promise<string> {
  if ('builtIn' in source) return '';
  const { captureStack } = await import('./thread-stack.ts');
  return formatProgramLocation(await captureStack(threadId), source);
}

/** Returns a check for each tick, which calls `fail` once when an actor is stuck. */
function createTimeoutCheck(
  run: SupervisedRun,
  actors: readonly ActorId[],
  fail: (fault: Fault) => void,
) {
  const { control, plan } = run;
  const watchdog = new Watchdog(run.pushTimeoutMs);
  let isStuck = false;
  return (nowMs: number): void => {
    const activities = actors.map(({ index }) => control.activityOf(index));
    const stuck = watchdog.step(activities, nowMs);
    if (stuck === undefined || isStuck) return;
    isStuck = true;
    const { name, threadId } = actors[stuck.thread]!;
    const clock = control.clock(stuck.thread);
    const what = `${name} has been ${stuck.now} at clock ${clock} for ${Math.round(stuck.durationMs)} ms`;
    const remedy = 'a push must return within the push timeout: split its work into more clocks';
    void locateStuckThread(threadId, plan.program).then((location) =>
      fail({ code: 'ERR_TIMEOUT', message: `${what}; ${remedy}${location}` }),
    );
  };
}

/** Calls `tick` until `stop`. It returns true if the run is quiet. */
function startTicker(tick: (nowMs: number) => boolean) {
  const startMs = performance.now();
  let [intervalMs, isStopped] = [tickMs, false];
  const setPace = (ms: number) => {
    if (ms === intervalMs || isStopped) return;
    clearInterval(timer);
    [intervalMs, timer] = [ms, setInterval(onTimer, ms)];
  };
  const onTimer = () => {
    const nowMs = performance.now();
    setPace(tick(nowMs) && nowMs - startMs > longRunMs ? quietTickMs : tickMs);
  };
  let timer = setInterval(onTimer, tickMs);
  const stop = () => {
    isStopped = true;
    clearInterval(timer);
  };
  return { hurry: () => setPace(tickMs), stop };
}

async function answerCall({ control, hooks }: SupervisedRun, { index }: Handle, request: unknown) {
  if (control.stopped()) return;
  await runCooperatively(hooks.onCall!(request), hooks.signal);
  control.addAnswer(index);
  control.wakeWorkers();
}

/** Starts the plan on all actors, and waits until each has answered or was terminated. `fault`: the first failure. */
export async function supervise(
  run: SupervisedRun,
): Promise<{ readonly summaries: readonly Summary[]; readonly fault: Fault | undefined }> {
  const { control, hooks } = run;
  let fault: Fault | undefined;
  const stop = (failure: Fault) => {
    fault ??= failure;
    control.stop('failed');
    ticker.hurry();
  };
  const fail = (failure: Fault) => {
    if (fault === undefined) run.broadcastFault(failure);
    stop(failure);
  };
  // A thread's messages arrive in the context of the code that started it, which may be an earlier job.
  const handleMessage = AsyncLocalStorage.bind((handler: () => void | Promise<void>) =>
    Promise.try(handler).catch((thrown: unknown) => fail(toFault(thrown))),
  );
  const pending = new Set(run.handles);
  const summaries: Summary[] = [];
  const calls = new Map<Handle, Promise<void>>();
  const answers = run.handles.map(async (handle) => {
    handle.onCall = (request) =>
      calls.set(
        handle,
        handleMessage(() => answerCall(run, handle, request)),
      );
    handle.onSnapshot = (snapshot) => void handleMessage(() => hooks.onKept?.(snapshot));
    handle.onFileRequest = (request) =>
      void handleMessage(async () => {
        assert(hooks.onFiling !== undefined, 'only runs that are saved have files');
        await hooks.onFiling(request);
        control.setFiled(request.number);
      });
    const outcome = await handle.run(run.plan, run.userModule);
    pending.delete(handle);
    if (outcome.ok) summaries.push(outcome.value);
    else if (handle === run.mailbox) stop(outcome.fault);
    else fail(outcome.fault);
  });

  const actors = listActors(run);
  const events = createEventPump(run, actors);
  const checkTimeout = createTimeoutCheck(run, actors, fail);
  let stoppedAtMs: number | undefined;
  const ticker = startTicker((nowMs) => {
    const eventCount = events.drain();
    run.onTick(nowMs);
    checkTimeout(nowMs);
    if (control.stopped()) stoppedAtMs ??= nowMs;
    const isIgnored = stoppedAtMs !== undefined && nowMs - stoppedAtMs > limits.stopGraceMs;
    if (isIgnored) for (const handle of pending) void handle.terminate();
    return stoppedAtMs === undefined && eventCount <= quietEvents;
  });
  const abort = () =>
    fail({ code: 'ERR_ABORTED', message: 'the run was stopped before it finished' });
  if (hooks.signal?.aborted) abort();
  hooks.signal?.addEventListener('abort', abort, { once: true });
  await Promise.all(answers);
  // After a failure, a call may still be writing to the run's memory.
  await Promise.all(calls.values());
  ticker.stop();
  events.end();
  hooks.signal?.removeEventListener('abort', abort);
  return { summaries, fault };
}
