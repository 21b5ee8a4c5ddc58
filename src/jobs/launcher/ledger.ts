// What makes all attempts of a launch the same job: their files, their newest checkpoint, and their result. Rank 0 reports
// each, and later hosts get them with their job. Pure, for restart-machine.ts.
//
// Rank 0 may lose its launcher and go on for a while. So before a step that later attempts must know of, it waits until it has
// been heard: before it trains on files that it has listed, before it replaces a lost checkpoint, and before it saves the model.
import type { Fault } from '../../base/errors.ts';
import type { JobDone, LaunchInfo, TrainDone } from '../job.ts';
import type { FromHost } from './channel.ts';
import { addSavedNote } from './verdicts.ts';

export type LaunchHistory = Omit<LaunchInfo, 'id' | 'by' | 'planned' | 'dataHash'>;

export class Ledger {
  /** The folder of a training's model. */
  readonly #out: string | undefined;
  #history: LaunchHistory = { attempt: 0 };
  #result: Partial<TrainDone> | undefined;
  /** Attempts whose rank 0 has begun to save the model, and has not said that this failed. */
  readonly #saving = new Set<number | undefined>();

  constructor(out: string | undefined) {
    this.#out = out;
  }

  get history(): LaunchHistory {
    return this.#history;
  }

  endAttempt(): void {
    this.#record({ attempt: this.#history.attempt! + 1 });
  }

  /** Takes a message of rank 0. */
  onMessage(message: FromHost): readonly { readonly kind: 'sendCommit'; readonly rank: 0 }[] {
    const { attempt, inventory, hasTrained } = this.#history;
    if (message.kind === 'inventory') this.#record({ inventory: inventory ?? message.inventory });
    else if (message.kind === 'checkpointed')
      this.#record({ hasTrained: true, lastCheckpoint: message.written });
    else if (message.kind === 'fault' && message.fault.code !== 'ERR_PEER_LOST')
      this.#saving.delete(attempt);
    else if (message.kind === 'event') {
      if (message.event.kind === 'finished') this.#saving.add(attempt);
      if (message.event.kind === 'progress' && !hasTrained) this.#record({ hasTrained: true });
    } else if (message.kind === 'result') {
      this.#result = message.result;
      this.#saving.add(attempt);
      this.#record({ mayBeSaved: true });
    }
    return message.kind === 'sync' ? [{ kind: 'sendCommit', rank: 0 }] : [];
  }

  #record(news: Partial<LaunchHistory>): void {
    this.#history = { ...this.#history, ...news };
  }

  /** An attempt that finds the model saved knows only its card. The rest is from the attempt that trained it. */
  completeResult(done: JobDone): JobDone {
    const isFound = this.#history.mayBeSaved && !this.#saving.has(this.#history.attempt);
    if (done.command !== 'train' || !isFound) return done;
    return { ...done, result: { ...done.result, ...this.#result } };
  }

  /** Whoever repeats a failed update must know that it may have been saved. */
  completeFault(fault: Fault): Fault {
    return this.#saving.size > 0 && this.#out !== undefined
      ? addSavedNote(fault, this.#out)
      : fault;
  }
}
