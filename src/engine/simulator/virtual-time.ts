// Virtual time: a queue of events, carried out one after the other on one thread. A simulation of an hour takes
// only as long as its events. Events at the same time happen in the order in which they were scheduled, so a run is
// a function of its inputs.
//
// There are two kinds of events. Background events (heartbeats, later faults) do not keep a run going, like unref'd
// timers. A run is over when no foreground event is left and no watcher expects another one.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';

/** Rate of a host's clock: hostMs = offsetMs + (1 + drift) · virtual ms. */
export type ClockSkew = { readonly offsetMs: number; readonly drift: number };

/** Time as one host measures it. Durations are in the host's ms, which drift from virtual ms. */
export type HostClock = {
  nowMs(): number;
  /** The virtual time at which this clock shows `hostMs`. */
  virtualMs(hostMs: number): number;
};

/** A scheduled event. `cancel` prevents it, and may be called at any time. */
export type VirtualEvent = { readonly timeMs: number; cancel(): void };

type Entry = {
  readonly timeMs: number;
  readonly order: number;
  readonly label: string;
  readonly background: boolean;
  action: (() => void) | undefined;
};

export type VirtualTimeOptions = {
  /** Maximum events per run: more are treated as a livelock. */
  readonly eventsMax?: number;
};

const defaultEventsMax = 10_000_000;
/** Number of recent events that the livelock error lists. */
const namedEvents = 12;

function isBefore(a: Entry, b: Entry): boolean {
  return a.timeMs < b.timeMs || (a.timeMs === b.timeMs && a.order < b.order);
}

export class VirtualTime {
  #nowMs = 0;
  #order = 0;
  #done = 0;
  #foreground = 0;
  readonly #eventsMax: number;
  readonly #heap: Entry[] = [];
  readonly #recent: string[] = [];
  readonly #watchers: (() => boolean)[] = [];
  readonly #skews = new Map<number, ClockSkew>();

  constructor({ eventsMax = defaultEventsMax }: VirtualTimeOptions = {}) {
    this.#eventsMax = eventsMax;
  }

  /** Virtual ms since the start. */
  get nowMs(): number {
    return this.#nowMs;
  }

  get events(): number {
    return this.#done;
  }

  /** True if no foreground event is left and no watcher expects one. */
  get idle(): boolean {
    return this.#foreground === 0 && !this.#watchers.some((isPending) => isPending());
  }

  /** Keeps runs going while `isPending` returns true; it is called when only background events are left. */
  watch(isPending: () => boolean): void {
    this.#watchers.push(isPending);
  }

  /** Calls `action` at `timeMs`, or now if that has passed. `label` names the event in error reports. */
  scheduleAt(timeMs: number, label: string, action: () => void): VirtualEvent {
    return this.#push(timeMs, label, { action, background: false });
  }

  scheduleAfter(delayMs: number, label: string, action: () => void): VirtualEvent {
    return this.#push(this.#nowMs + delayMs, label, { action, background: false });
  }

  /** Like `scheduleAt`, but does not keep the run going. */
  scheduleBackgroundAt(timeMs: number, label: string, action: () => void): VirtualEvent {
    return this.#push(timeMs, label, { action, background: true });
  }

  /** Sets the rate of the clock of `host`, from the start. */
  skew(host: number, skew: ClockSkew): void {
    assert(skew.drift > -1, 'a clock goes forwards');
    this.#skews.set(host, skew);
  }

  hostClock(host: number): HostClock {
    const skew = () => this.#skews.get(host) ?? { offsetMs: 0, drift: 0 };
    return {
      nowMs: () => skew().offsetMs + (1 + skew().drift) * this.#nowMs,
      virtualMs: (hostMs) => (hostMs - skew().offsetMs) / (1 + skew().drift),
    };
  }

  /** Runs until `idle`. Returns the number of events. */
  runUntilIdle(): number {
    return this.runWhile(() => true);
  }

  /** Runs all events up to and including `timeMs`, also background ones; then `nowMs` is `timeMs`. */
  runUntil(timeMs: number): number {
    const first = this.#done;
    for (let top = this.#top(); top && top.timeMs <= timeMs; top = this.#top()) this.#step();
    this.#nowMs = Math.max(this.#nowMs, timeMs);
    return this.#done - first;
  }

  /** Runs until `idle`, or until `shouldContinue` returns false. `shouldContinue` is called before each event. */
  runWhile(shouldContinue: () => boolean): number {
    const first = this.#done;
    while (!this.idle && this.#top() && shouldContinue()) this.#step();
    return this.#done - first;
  }

  #push(timeMs: number, label: string, entry: Pick<Entry, 'action' | 'background'>): VirtualEvent {
    assert(!Number.isNaN(timeMs), 'a time is a number');
    const { action, background } = entry;
    const order = this.#order++;
    const at = Math.max(timeMs, this.#nowMs);
    const added: Entry = { timeMs: at, order, label, background, action };
    if (!background) this.#foreground += 1;
    this.#siftUp(added);
    return { timeMs: at, cancel: () => this.#cancel(added) };
  }

  /** A cancelled entry stays in the heap, without its action, until its time comes. */
  #cancel(entry: Entry): void {
    if (entry.action === undefined) return;
    entry.action = undefined;
    if (!entry.background) this.#foreground -= 1;
  }

  #top(): Entry | undefined {
    for (;;) {
      const top = this.#heap[0];
      if (top === undefined || top.action !== undefined) return top;
      this.#pop();
    }
  }

  #step(): void {
    const entry = this.#top();
    assert(entry !== undefined, 'there is an event to do');
    this.#pop();
    this.#nowMs = entry.timeMs;
    const { action } = entry;
    entry.action = undefined;
    if (!entry.background) this.#foreground -= 1;
    this.#done += 1;
    if (this.#done > this.#eventsMax - namedEvents) this.#recent.push(entry.label);
    if (this.#done > this.#eventsMax) this.#livelock();
    action?.();
  }

  #livelock(): never {
    const last = this.#recent.slice(-namedEvents).join(', ');
    const rule = `a simulation has at most ${this.#eventsMax} events`;
    const got = `got more by virtual ms ${this.#nowMs.toFixed(3)}; the last were ${last}`;
    throw new SystemError('ERR_LIMIT', `${rule}, ${got}\nfind what repeats, or raise eventsMax`);
  }

  #siftUp(entry: Entry): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(entry);
    while (at > 0) {
      const up = (at - 1) >> 1;
      const parent = heap[up];
      if (parent === undefined || !isBefore(entry, parent)) break;
      heap[at] = parent;
      at = up;
    }
    heap[at] = entry;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = heap[2 * at + 1];
      if (left === undefined) break;
      const right = heap[2 * at + 2];
      const goesRight = right !== undefined && isBefore(right, left);
      const child = goesRight ? right : left;
      if (!isBefore(child, last)) break;
      heap[at] = child;
      at = 2 * at + (goesRight ? 2 : 1);
    }
    heap[at] = last;
  }
}
