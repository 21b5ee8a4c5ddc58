// Estimates of a host's speed and of the remaining time, from progress reports. Pure.

/** Without a known end, a job is expected to continue for this multiple of its time so far. */
const expectedContinuation = 2;

type Point = Readonly<Record<'done' | 'total' | 'atMs', number>>;

/** Follows a count of bytes or passes. It starts over if the count falls or its total changes. */
export class ProgressMeter {
  #first: Point | undefined;
  #taken: Point | undefined;
  #last: Point | undefined;

  add(point: Point): void {
    const last = this.#last;
    if (last === undefined || point.done < last.done || point.total !== last.total)
      this.#first = this.#taken = point;
    this.#last = point;
  }

  /** The time per unit since `from`; 0 without progress. */
  #measurePace(from: Point | undefined): number {
    const last = this.#last;
    return from && last && last.done > from.done
      ? (last.atMs - from.atMs) / (last.done - from.done)
      : 0;
  }

  /** The time per unit since the last call, or the mean once the count is complete; 0 without progress. */
  takePace(): number {
    const pace = this.#measurePace(
      this.#last?.done === this.#last?.total ? this.#first : this.#taken,
    );
    this.#taken = this.#last;
    return pace;
  }

  get remainingMs(): number | undefined {
    const pace = this.#measurePace(this.#first);
    return pace > 0 ? pace * (this.#last!.total - this.#last!.done) : undefined;
  }
}

/** The rest of a job that is still loading. */
export const estimateFromLoad = ({ remainingMs = 0 }: ProgressMeter, elapsedMs: number): number =>
  remainingMs + expectedContinuation * (elapsedMs + remainingMs);

export const estimateFromPasses = ({ remainingMs }: ProgressMeter, elapsedMs: number): number =>
  remainingMs ?? expectedContinuation * elapsedMs;
