// The interface for observers of a run, such as its log and its dashboard. A watcher gets all events of the hosts, with
// their ranks. The terminal shows only some of them (renderer.ts).
import type { Fault } from '../../base/errors.ts';
import type { JobDone, JobEvent } from '../job.ts';
import type { FromHost } from './channel.ts';

export type RunEnd = {
  readonly exitCode: number;
  readonly done?: JobDone;
  /** The reason why the exit code is not 0. */
  readonly fault?: Fault;
};

export type Watcher = {
  event(rank: number, event: JobEvent): void;
  /** The reason why a host could not continue. */
  fault(rank: number, fault: Fault): void;
  /** The last call. The process does not exit until it resolves. */
  end(end: RunEnd): Promise<void>;
};

/** Forwards the events of a run to its watcher, if there is one. */
export class WatcherNotifier {
  readonly #watcher: Watcher | undefined;
  readonly #rank: number;
  #done: JobDone | undefined;
  #fault: Fault | undefined;

  /** `rank`: the rank that the launcher's own events are attributed to. */
  constructor(watcher: Watcher | undefined, rank = 0) {
    this.#watcher = watcher;
    this.#rank = rank;
  }

  onMessage(rank: number, message: FromHost): void {
    if (message.kind === 'event') this.#watcher?.event(rank, message.event);
    if (message.kind === 'fault') this.#watcher?.fault(rank, message.fault);
  }

  /** An event of the program that started the hosts. */
  emit(event: JobEvent): void {
    this.#watcher?.event(this.#rank, event);
  }

  /** A warning from the program that started the hosts. */
  warn(text: string): void {
    this.emit({ kind: 'warning', text });
  }

  result(done: JobDone): void {
    this.#done = done;
  }

  setFault(fault: Fault): void {
    this.#fault = fault;
  }

  async end(exitCode: number): Promise<void> {
    const [done, fault] = [this.#done, this.#fault];
    await this.#watcher?.end({ exitCode, ...(done && { done }), ...(fault && { fault }) });
  }
}
