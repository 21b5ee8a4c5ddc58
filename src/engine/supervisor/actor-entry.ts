// Runs an actor on its thread: it starts with its boot message, and answers calls from then on.
import { parentPort, type MessagePort } from 'node:worker_threads';
import { expose } from 'comlink';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import { assert } from '../../base/assert.ts';
import { toFault } from '../../base/errors.ts';
import type { FileRequest, Snapshot } from '../program/passes.ts';
import type { Boot, Outcome, TaskRunner } from '../runtime/actor.ts';
import type { MeterConfig, ThreadMeter } from '../runtime/meter/thread-meter.ts';

/** A snapshot or a file request. It is posted directly: the thread is too busy during a run to reply via comlink. */
export type CheckpointMessage = { readonly kept: Snapshot } | { readonly filing: FileRequest };

/** A request for the run's `onCall`, which is posted in the same way. */
export type CallMessage = { readonly calling: unknown };

/** A task and its outcome. They bypass comlink, whose calls are too slow for the thousands of tasks of a large file. */
export type TaskMessage = { readonly task: unknown };
export type OutcomeMessage = { readonly outcome: Outcome<unknown> };

/** The first message of the supervisor. */
export type BootMessage = Omit<Boot, 'meter' | 'keep' | 'file' | 'call'> & {
  /** Present if the run is profiled. */
  readonly metering?: MeterConfig;
};

/** Serves an actor on its thread. `saveCode` saves the code that V8 has compiled: see code-cache.ts. */
export type ServeThread = (saveCode?: () => void) => void;

/** Compiled code is saved after each of the first `cachedRuns` runs, since a job's runs may use different code. */
const cachedRuns = 4;

/** Wraps the actor so that `saveCode` is called after each of its first runs. */
function withCodeCaching(actor: object, saveCode: () => void): object {
  if (!('run' in actor)) return actor;
  const { run } = actor as { run(...args: unknown[]): Promise<unknown> };
  let left = cachedRuns;
  const runThenSave = async (...args: unknown[]) => {
    const outcome = await run.apply(actor, args);
    if (left-- > 0) saveCode();
    return outcome;
  };
  return { ...actor, run: runThenSave };
}

function serveTasks(port: MessagePort, runner: TaskRunner): void {
  const answer = (outcome: Outcome<unknown>) =>
    port.postMessage({ outcome } satisfies OutcomeMessage);
  // The supervisor would wait for ever.
  port.on('messageerror', (error) => answer({ ok: false, fault: toFault(error) }));
  port.on('message', (message: TaskMessage | object) => {
    if (!('task' in message)) return;
    runner
      .runTask(message.task)
      .then(answer)
      .catch((thrown: unknown) => answer({ ok: false, fault: toFault(thrown) }));
  });
}

/** Serves the calls of the supervisor. A thread may start, and load its code, before its boot message. */
export function serveActor(create: (boot: Boot) => object, saveCode?: () => void): void {
  const port = parentPort;
  assert(port !== null, 'an actor is a thread');
  const serve = (boot: Boot) => {
    const post = (message: CheckpointMessage | CallMessage, transferList: ArrayBuffer[] = []) =>
      port.postMessage(message, transferList);
    const actor = create({
      ...boot,
      keep: (snapshot) =>
        post(
          { kept: snapshot },
          Object.values(snapshot.parts).map(({ buffer }) => buffer as ArrayBuffer),
        ),
      file: (request) => post({ filing: request }),
      call: (request) => post({ calling: request }),
    });
    if ('runTask' in actor) serveTasks(port, actor as TaskRunner);
    // Only the first worker saves compiled code, since all workers run the same code.
    const savesCode =
      saveCode !== undefined && !(boot.name.startsWith('worker') && boot.thread > 0);
    expose(savesCode ? withCodeCaching(actor, saveCode) : actor, nodeEndpoint(port));
  };
  port.once('message', ({ metering, ...boot }: BootMessage) => {
    if (metering === undefined) serve(boot);
    else void withMeter(port, metering, (meter) => serve({ ...boot, meter }));
  });
}

/** Loads the meter, then serves. Calls that arrive in the meantime are buffered and replayed. */
async function withMeter(
  port: MessagePort,
  metering: MeterConfig,
  serve: (meter: ThreadMeter) => void,
): Promise<void> {
  const early: unknown[] = [];
  const buffer = (message: unknown) => void early.push(message);
  port.on('message', buffer);
  const { serveThreadMeter } = await import('../runtime/meter/thread-meter.ts');
  serve(serveThreadMeter(metering));
  port.off('message', buffer);
  for (const message of early) port.emit('message', message);
}
