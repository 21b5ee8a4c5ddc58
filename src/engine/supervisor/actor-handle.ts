// The supervisor's handle for one actor: owns its thread and control port, and notices when the thread ends. Every call
// to the thread settles, with either its answer or a fault.
import type { Worker as Thread } from 'node:worker_threads';
import { wrap } from 'comlink';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import type { Fault } from '../../base/errors.ts';
import type { Actor, Outcome } from '../runtime/actor.ts';
import type { RunPlan } from '../runtime/plan.ts';
import type { FileRequest, Snapshot } from '../program/passes.ts';
import type {
  CallMessage,
  CheckpointMessage,
  BootMessage,
  OutcomeMessage,
  TaskMessage,
} from './actor-entry.ts';
import { toThreadFault } from './thread-fault.ts';

/** The methods of an actor at the other end of the control port. */
type Remote<A> = { readonly [K in keyof A]: A[K] };

export class ActorHandle<Summary, A extends Actor<Summary> = Actor<Summary>> {
  readonly name: string;
  readonly index: number;
  readonly #thread: Thread;
  readonly #remote: Remote<A>;
  /** The reason why the thread has ended. */
  #ended: Fault | undefined;
  /** Calls without an answer yet. */
  readonly #pending = new Set<(fault: Fault) => void>();
  #onOutcome: ((outcome: Outcome<unknown>) => void) | undefined;

  /** Receives the saved states of the actor's run. */
  onSnapshot: ((snapshot: Snapshot) => void) | undefined;
  /** Handles the actor's requests to write or read parts of a checkpoint. */
  onFileRequest: ((request: FileRequest) => void) | undefined;
  /** Handles the actor's requests for the run's `onCall`. */
  onCall: ((request: unknown) => void) | undefined;

  /** `clock` returns the actor's current clock, for the error message if its thread ends. */
  constructor(thread: Thread, boot: BootMessage, clock: () => number) {
    this.name = boot.name;
    this.index = boot.thread;
    this.#thread = thread;
    this.#thread.postMessage(boot);
    this.#remote = wrap<A>(nodeEndpoint(this.#thread)) as unknown as Remote<A>;
    this.#thread.on(
      'message',
      (message: CheckpointMessage | CallMessage | OutcomeMessage | object | undefined) => {
        if (message === undefined) return;
        if ('outcome' in message) this.#onOutcome?.(message.outcome);
        else if ('kept' in message) this.onSnapshot?.(message.kept);
        else if ('filing' in message) this.onFileRequest?.(message.filing);
        else if ('calling' in message) this.onCall?.(message.calling);
      },
    );
    this.#thread.on('error', (error: unknown) => {
      this.#end(toThreadFault(error, this.name, clock()));
    });
    this.#thread.on('exit', (code) => {
      const end = `exited with code ${code} at clock ${clock()}`;
      const message = `${this.name} ${end}; a program must return`;
      this.#end({ code: 'ERR_PROGRAM', message });
    });
  }

  #end(fault: Fault): void {
    this.#ended ??= fault;
    for (const fail of this.#pending) fail(this.#ended);
    this.#pending.clear();
  }

  /** Runs `plan` on the actor. Never rejects. One run at a time. */
  run(plan: RunPlan, userModule: WebAssembly.Module | undefined): Promise<Outcome<Summary>> {
    return this.call((actor) => actor.run(plan, userModule));
  }

  /** Runs a task on a worker. Never rejects. One task at a time. */
  runTask(task: unknown): Promise<Outcome<unknown>> {
    return this.call(
      () =>
        new Promise<Outcome<unknown>>((resolve) => {
          this.#onOutcome = resolve;
          this.#thread.postMessage({ task } satisfies TaskMessage);
        }),
    );
  }

  /** Calls a method of the actor. Never rejects: the end of the thread becomes a fault, too. */
  call<T>(method: (actor: Remote<A>) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    return new Promise((resolve) => {
      const fail = (fault: Fault) => resolve({ ok: false, fault });
      if (this.#ended) return fail(this.#ended);
      this.#pending.add(fail);
      method(this.#remote).then(
        (outcome) => {
          this.#pending.delete(fail);
          resolve(outcome);
        },
        (error: Error) => fail({ code: 'ERR_INTERNAL', message: `${this.name}: ${error.message}` }),
      );
    });
  }

  /** Node's id of the thread. */
  get threadId(): number {
    return this.#thread.threadId;
  }

  /** Sets whether the thread keeps the process alive. */
  keepAlive(isReferenced: boolean): void {
    if (isReferenced) this.#thread.ref();
    else this.#thread.unref();
  }

  /** Ends the thread, even if it is busy. */
  async terminate(): Promise<void> {
    this.#end({ code: 'ERR_ABORTED', message: `${this.name} was terminated` });
    await this.#thread.terminate();
  }
}
