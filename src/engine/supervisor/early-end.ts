// Handles requests to end a training early with a result: at a deadline, or before a batch scheduler's time limit. Only
// a run that trains can give such a result, not the job's other runs.
import { limits } from '../../base/limits.ts';
import { findEarlyEnd, earlyEndCodes, type EarlyEnd } from '../../base/signals.ts';
import type { AnyProgram } from '../program/program.ts';
import type { RunRequest } from '../runtime/plan.ts';
import type { Control } from '../parameter-server/control.ts';

export class EarlyEndTracker {
  readonly #control: Control;
  /** Name of the current run's program, and whether it can end early. */
  #current = { name: '', canEnd: false, trains: false, mayHavePasses: false };
  #running = false;
  /** True once a run that can end early has finished: later runs only evaluate and save. */
  #hasResult = false;
  #by: EarlyEnd | undefined;
  #requested: EarlyEnd | undefined;
  #hasModel = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(control: Control) {
    this.#control = control;
  }

  begin(program: AnyProgram, request: RunRequest): void {
    const canEnd = program.canStopEarly ?? program.passClocks !== undefined;
    const trains = program.canStopEarly !== undefined || 'url' in request.program;
    const mayHavePasses =
      trains && program.schedule !== undefined && program.canStopEarly === undefined;
    this.#current = { name: program.name, canEnd, trains, mayHavePasses };
    this.#running = true;
    const requested = this.#requested;
    if (requested === undefined || !(canEnd || mayHavePasses) || this.#hasModel) return;
    // The request has ended no run yet if it came between two runs, or too late for a short one. It may also have
    // arrived while this run was paused for a checkpoint.
    if (this.#by === undefined || request.goesOn === true)
      this.#control.askEnd(earlyEndCodes[requested]);
    // Otherwise it has ended an earlier run that left no model, as in a search for the number of clusters.
    // This run then gets `lastRunMs` before it is asked to end.
    else {
      const end = () => this.#control.askEnd(earlyEndCodes[requested]);
      this.#timer = setTimeout(end, limits.lastRunMs).unref();
    }
  }

  /** A user's schedule can end early once it has called `walkPasses`. */
  get #canEnd(): boolean {
    const { canEnd, mayHavePasses } = this.#current;
    return canEnd || (mayHavePasses && this.#control.isEndAllowed());
  }

  /** Records the end of a run. `succeeded`: the run produced a result. */
  end(succeeded: boolean): void {
    this.#running = false;
    clearTimeout(this.#timer);
    if (!succeeded) return;
    this.#hasResult ||= this.#canEnd;
    if (this.#control.endedEarly()) this.#by = findEarlyEnd(this.#control.endAsked());
  }

  /** @returns the reason why there will be no result; undefined if there will be one */
  request(by: EarlyEnd): string | undefined {
    const { name, trains } = this.#current;
    this.#requested = by;
    if (this.#running && this.#canEnd && !this.#hasModel) this.#control.askEnd(earlyEndCodes[by]);
    else if (!this.#hasResult) {
      // Runs that measure the data before there is a model cannot give a result.
      return this.#running && trains ? `${name} does not support stopping between passes` : '';
    }
    return undefined;
  }

  /** Notes that the job has its model. Later runs evaluate it, and must not be cut short. */
  markTrained(): void {
    this.#hasModel = true;
  }

  get requested(): EarlyEnd | undefined {
    return this.#requested;
  }

  /** Takes over the outcome of a fork's runs. */
  adopt(fork: EarlyEndTracker): void {
    this.#by ??= fork.#by;
  }

  /** The request that has ended a run early, if any. */
  get reason(): EarlyEnd | undefined {
    return this.#by;
  }
}
