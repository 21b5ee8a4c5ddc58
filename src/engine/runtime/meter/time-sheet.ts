// Time of one thread outside kernels, by cause. Pure: its owner reports when each cause begins. Every moment
// belongs to one cause, so the sums are the elapsed time.
import type { Cause, ThreadProfile } from './thread-profile.ts';
import { unknownTarget } from './wait-target.ts';

/** An interval of idling or garbage collection. Only the profiler's samples show these intervals. */
export type Pause = {
  readonly cause: 'idle' | 'collecting';
  readonly atMs: number;
  readonly ms: number;
};

/** The lock that threads take in turn to add to tables. */
export const tableLock = 'the lock of the tables';

/** A wait that is long enough to show up in the profiler's samples. */
export type Wait = { readonly fromMs: number; readonly toMs: number; readonly target: string };

/** A moment: the time, and the milliseconds that the thread has spent in kernels by then. */
export type Moment = { readonly nowMs: number; readonly kernelMs: number };

const longWaitMs = 0.5;

/** Name of a wait whose cause is not known yet. */
export const unnamed = '';

/** Causes that garbage collection may have interrupted. Pauses in loading are matched by time instead: see `recordPause`. */
const allocating: readonly Cause[] = ['other', 'scheduling', 'folding', 'mailbox', 'starting'];

type Interval = { fromMs: number; toMs: number };

export class TimeSheet {
  readonly #causes: Record<Cause, number> = {
    starting: 0,
    loading: 0,
    waiting: 0,
    folding: 0,
    scheduling: 0,
    mailbox: 0,
    collecting: 0,
    capturing: 0,
    other: 0,
    idle: 0,
  };
  readonly #waits = new Map<string, number>();
  #longWaits: Wait[] = [];
  readonly #loads: Interval[] = [];
  readonly #defaultCause: Cause;
  #cause: Cause = 'starting';
  #target = '';
  #since: Moment;
  #waitingSinceMs = 0;

  /** `defaultCause`: the default cause, for time without another activity. The sheet starts in `starting`. */
  constructor(defaultCause: Cause, now: Moment) {
    this.#defaultCause = defaultCause;
    this.#since = now;
  }

  get cause(): Cause {
    return this.#cause;
  }

  /** Name of the thread that is waited for. */
  get target(): string {
    return this.#target;
  }

  /** Milliseconds in waits so far. */
  get waitedMs(): number {
    return this.#causes.waiting;
  }

  /** Counts time towards `cause` from `now` on. For a wait, `target` names what is awaited. */
  enter(cause: Cause, now: Moment, target = unnamed): void {
    // If a later lookup names the awaited thread, the whole wait so far is attributed to it.
    const isOpen = this.#target === unknownTarget || this.#target === unnamed;
    if (cause === 'waiting' && this.#cause === cause && isOpen) this.#target = target;
    this.#advance(now);
    if (cause === this.#cause && target === this.#target) return;
    if (this.#cause === 'waiting') this.#endWait(now.nowMs);
    if (cause === 'waiting') this.#waitingSinceMs = now.nowMs;
    if (cause === 'loading') this.#loads.push({ fromMs: now.nowMs, toMs: Infinity });
    const load = this.#loads.at(-1);
    if (this.#cause === 'loading' && load) load.toMs = now.nowMs;
    this.#cause = cause;
    this.#target = target;
  }

  /** Adds a wait that happened during the current cause, and subtracts it from the time of that cause. */
  recordWait(wait: Wait): void {
    const ms = wait.toMs - wait.fromMs;
    this.#causes[this.#cause] -= ms;
    this.#causes.waiting += ms;
    this.#waits.set(wait.target, (this.#waits.get(wait.target) ?? 0) + ms);
    if (ms >= longWaitMs) this.#longWaits.push(wait);
  }

  /** Waits since the last call. */
  takeLongWaits(): readonly Wait[] {
    const taken = this.#longWaits;
    this.#longWaits = [];
    return taken;
  }

  /** Subtracts a pause from the time of the cause that it interrupted. */
  recordPause({ cause, atMs, ms }: Pause): void {
    this.#causes[cause] += ms;
    const isLoading = this.#loads.some(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs);
    if (isLoading) this.#causes.loading -= ms;
    else if (cause === 'idle') this.#causes[this.#defaultCause] -= ms;
    else this.#subtractProportionally(ms);
  }

  end(now: Moment): Pick<ThreadProfile, 'causes' | 'waits'> {
    this.#advance(now);
    const waits = this.#namedWaits().map(([target, ms]) => ({ target, ms }));
    return { causes: this.#causes, waits: waits.sort((a, b) => b.ms - a.ms) };
  }

  /** Distributes the time of unnamed waits over the named threads, in proportion to their times. */
  #namedWaits(): readonly (readonly [string, number])[] {
    const ms = this.#waits.get(unnamed) ?? 0;
    const named = [...this.#waits].filter(([target]) => target !== unnamed);
    const total = named.reduce(
      (sum, [target, waitMs]) => (target === tableLock ? sum : sum + waitMs),
      0,
    );
    if (ms === 0) return named;
    if (total === 0) return [...named, [unknownTarget, ms]];
    return named.map(([target, waitMs]) => [
      target,
      target === tableLock ? waitMs : waitMs * (1 + ms / total),
    ]);
  }

  #advance(now: Moment): void {
    const ms = now.nowMs - this.#since.nowMs - (now.kernelMs - this.#since.kernelMs);
    this.#causes[this.#cause] += ms;
    if (this.#cause === 'waiting') {
      this.#waits.set(this.#target, (this.#waits.get(this.#target) ?? 0) + ms);
    }
    this.#since = now;
  }

  #endWait(toMs: number): void {
    const fromMs = this.#waitingSinceMs;
    if (toMs - fromMs >= longWaitMs) this.#longWaits.push({ fromMs, toMs, target: this.#target });
  }

  /** Subtracts `ms` from all causes that allocate, in proportion to their times. */
  #subtractProportionally(ms: number): void {
    const times = allocating.map((cause) => Math.max(0, this.#causes[cause]));
    const total = times.reduce((sum, each) => sum + each, 0);
    allocating.forEach((cause, i) => {
      this.#causes[cause] -= total > 0 ? (ms * times[i]!) / total : ms / allocating.length;
    });
  }
}
