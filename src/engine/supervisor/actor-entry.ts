// Runs an actor on its thread: it starts with its boot message, and answers calls from then on.
import { parentPort, type MessagePort } from 'node:worker_threads';
import { expose } from 'comlink';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import { assert } from '../../base/assert.ts';
import type { Filing, Kept } from '../program/passes.ts';
import type { Boot } from '../runtime/actor.ts';
import type { Metering, ThreadMeter } from '../runtime/meter/thread-meter.ts';

/** A snapshot or a file request. It is posted directly: the thread is too busy during a run to reply via comlink. */
export type KeptMessage = { readonly kept: Kept } | { readonly filing: Filing };

/** The first message of the supervisor. */
export type SentBoot = Omit<Boot, 'meter' | 'keep' | 'file'> & {
  /** Present if the run is profiled. */
  readonly metering?: Metering;
};

/** Serves an actor on its thread. `keep` saves the code that V8 has compiled: see compiled.ts. */
export type ServeThread = (keep?: () => void) => void;

/** Compiled code is saved after each of the first `keptRuns` runs, since a job's runs may use different code. */
const keptRuns = 4;

/** Wraps the actor so that `keep` is called after each of its first runs. */
function keeping(actor: object, keep: () => void): object {
  if (!('run' in actor)) return actor;
  const { run } = actor as { run(...its: unknown[]): Promise<unknown> };
  let left = keptRuns;
  const runThenKeep = async (...its: unknown[]) => {
    const outcome = await run.apply(actor, its);
    if (left-- > 0) keep();
    return outcome;
  };
  return { ...actor, run: runThenKeep };
}

/** Serves the calls of the supervisor. A thread may start, and load its code, before its boot message. */
export function serveActor(make: (boot: Boot) => object, keep?: () => void): void {
  const port = parentPort;
  assert(port !== null, 'an actor is a thread');
  const serve = (boot: Boot) => {
    const tell = (message: KeptMessage, moved: ArrayBuffer[] = []) =>
      port.postMessage(message, moved);
    const actor = make({
      ...boot,
      keep: (kept) =>
        tell(
          { kept },
          Object.values(kept.parts).map(({ buffer }) => buffer as ArrayBuffer),
        ),
      file: (filing) => tell({ filing }),
    });
    // Only the first worker saves compiled code, since all workers run the same code.
    const keeps = keep !== undefined && !(boot.name.startsWith('worker') && boot.thread > 0);
    expose(keeps ? keeping(actor, keep) : actor, nodeEndpoint(port));
  };
  port.once('message', ({ metering, ...boot }: SentBoot) => {
    if (metering === undefined) serve(boot);
    else void withMeter(port, metering, (meter) => serve({ ...boot, meter }));
  });
}

/** Loads the meter, then serves. Calls that arrive in the meantime are buffered and replayed. */
async function withMeter(
  port: MessagePort,
  metering: Metering,
  serve: (meter: ThreadMeter) => void,
): Promise<void> {
  const early: unknown[] = [];
  const keep = (message: unknown) => void early.push(message);
  port.on('message', keep);
  const { answerMeter } = await import('../runtime/meter/thread-meter.ts');
  serve(answerMeter(metering));
  port.off('message', keep);
  for (const message of early) port.emit('message', message);
}
