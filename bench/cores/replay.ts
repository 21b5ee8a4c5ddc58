// Replays the trace of a command that ran on one core, with a core for every thread. A thread's clock advances only while it
// runs, and a woken thread starts at its waker's clock. Times are in microseconds. Pure.
//
// Arrivals at a barrier are invisible, so the waker first catches up with the woken thread's team: those that were last
// released with it or by it, and sleep again. Waits for locks do not count: on one core, most are for a preempted holder.
// Nor do waits for V8's background threads, which mostly optimize code. They help to collect garbage only while they are idle.
import { maxBy, sumBy } from '../../src/base/lists.ts';
import type { TraceEvent } from './trace.ts';

/** The time slice of a traced thread. It bounds how far a thread can run ahead of the others. */
export const sliceUs = 500;
/** Waking a thread on another core: what the waker pays beyond a wake-up on its own core, and the delay of the woken one. */
const wakeCosts = { wakerUs: 3, delayUs: 25 };
/** Wake-ups that are closer than this belong to one release. */
const burstUs = 100;
/** While several threads wait for the core, none keeps it longer than a tick, unless the virtual machine stood still. */
const stallUs = 4500;
/** A thread that sleeps this soon after a `lock` event waits for that lock. */
const lockUs = 30;

/** A time in which a thread ran: `from` to `to` in the trace, `start` to `end` in the replay. It waited for `after`. */
export type Stretch = Readonly<Record<'pid' | 'tid' | 'from' | 'to' | 'start' | 'end', number>> & {
  readonly after: Stretch | undefined;
  readonly poll: Poll | undefined;
};

type Clock = { clock: number; last?: Stretch | undefined };
/** The threads of one release, with the latest time at which one of them has gone to sleep. `met`: the teams that it has waited for. */
type Team = Clock & { readonly met: Set<Team> };
/** A thread's state before a timer woke it. */
type Poll = Clock & { readonly ran: number; isIdle?: boolean };
type Thread = Clock & {
  readonly isBackground: boolean;
  ran: number;
  isAwake: boolean;
  /** Set while it has the core. */
  since?: number | undefined;
  isContested?: boolean;
  lockedAt?: number;
  /** The release that woke it, and its own last one. */
  team?: Team | undefined;
  led?: Team | undefined;
  /** `ran` when it was woken, and when it last woke another thread. */
  ranWhenWoken?: number;
  ranAtWake?: number | undefined;
  poll?: Poll | undefined;
};

function catchUp(own: Clock, other: Clock | undefined, delay = 0): void {
  if (other === undefined || other.clock + delay <= own.clock) return;
  [own.clock, own.last] = [other.clock + delay, other.last];
}

/** The team that `wakee` joins. A thread that passes its own wake-up on, as in a tree, starts no new one. */
function joinRelease(waker: Thread, wakee: Thread): Team {
  const ranSince = (ran = -Infinity) => waker.ran - ran;
  const { team, led } = waker;
  if (led && wakee.team !== led && ranSince(waker.ranAtWake) <= burstUs) return led;
  const passesOn = team && wakee.team !== team && ranSince(waker.ranWhenWoken) <= burstUs;
  waker.led = passesOn ? team : { clock: 0, met: new Set() };
  for (const old of [wakee.team, wakee.led]) {
    // Since then, the first waker may have gone to sleep again, and moved that team's clock.
    if (old === undefined || waker.led.met.has(old)) continue;
    catchUp(waker, old);
    waker.led.met.add(old);
  }
  return waker.led;
}

class Replay {
  readonly stretches: Stretch[] = [];
  readonly #everyone: Clock = { clock: 0 };
  #awake = 0;

  #setAwake(thread: Thread, isAwake: boolean): void {
    this.#awake += Number(isAwake) - Number(thread.isAwake);
    thread.isAwake = isAwake;
  }

  #advance(thread: Thread, { pid, tid, at }: TraceEvent, extraUs = 0): void {
    const { since: from, clock: start, last: after, poll } = thread;
    if (from === undefined) return;
    const length = Math.min(at - from, thread.isContested ? stallUs : Infinity);
    thread.last = { pid, tid, from, to: at, start, end: start + length + extraUs, after, poll };
    this.stretches.push(thread.last);
    [thread.clock, thread.since, thread.ran] = [thread.last.end, at, thread.ran + length];
  }

  timer(thread: Thread): void {
    if (thread.isAwake) return;
    thread.poll = { clock: thread.clock, last: thread.last, ran: thread.ran };
    catchUp(thread, this.#everyone);
    this.#setAwake(thread, true);
  }

  in(thread: Thread, { at }: TraceEvent): void {
    this.timer(thread);
    [thread.since, thread.isContested] = [at, this.#awake > 3];
  }

  lock(thread: Thread, { at }: TraceEvent): void {
    thread.lockedAt = at;
  }

  wake(thread: Thread, event: TraceEvent, wakee: Thread | undefined): void {
    if (thread.since === undefined || wakee === undefined || wakee.isAwake) return;
    this.#advance(thread, event, wakeCosts.wakerUs);
    thread.poll = undefined;
    if (!thread.isBackground && !wakee.isBackground) {
      const team = joinRelease(thread, wakee);
      thread.ranAtWake = thread.ran;
      [wakee.team, wakee.led, wakee.ranWhenWoken] = [team, undefined, wakee.ran];
    }
    if (!thread.isBackground || wakee.isBackground) catchUp(wakee, thread, wakeCosts.delayUs);
    this.#setAwake(wakee, true);
  }

  out(thread: Thread, event: TraceEvent): void {
    this.#advance(thread, event);
    thread.since = undefined;
  }

  sleep(thread: Thread, event: TraceEvent): void {
    this.out(thread, event);
    if (event.at - (thread.lockedAt ?? -Infinity) < lockUs) return;
    this.#setAwake(thread, false);
    // A short look at the time, which woke nobody, would be much rarer on real cores.
    const { poll } = thread;
    if (poll && thread.ran - poll.ran < sliceUs)
      [thread.clock, thread.last, poll.isIdle] = [poll.clock, poll.last, true];
    const teams = thread.isBackground ? [] : [thread.team, thread.led, this.#everyone];
    for (const team of teams) if (team) catchUp(team, thread);
    [thread.ranAtWake, thread.poll] = [undefined, undefined];
  }
}

/** `background`: the ids of V8's threads for compiling and collecting garbage. */
export function replayTrace(
  events: readonly TraceEvent[],
  background: ReadonlySet<number> = new Set(),
): Stretch[] {
  const threads = new Map<number | undefined, Thread>();
  for (const { kind, tid } of events)
    if (kind === 'in' && !threads.has(tid))
      threads.set(tid, { clock: 0, ran: 0, isAwake: false, isBackground: background.has(tid) });
  const replay = new Replay();
  for (const event of events) {
    const { kind, tid, wakee } = event;
    const thread = threads.get(kind === 'timer' ? wakee : tid);
    if (thread && kind !== 'sample')
      replay[kind === 'exit' ? 'sleep' : kind](thread, event, threads.get(wakee));
  }
  const stretches = replay.stretches.filter(({ poll }) => !poll?.isIdle);
  const last = maxBy(stretches, ({ tid, end }) => (background.has(tid) ? 0 : end), 0);
  return stretches.filter(({ start }) => start < last);
}

/** Number of the sorted values that are at most `value`. */
export function countUpTo(sorted: ArrayLike<number>, value: number): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! <= value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** `seconds`: the time on `cores` cores, which the threads share where more of them run. `work`: their processor seconds. */
export function summarizeReplay(stretches: readonly Stretch[], cores: number) {
  const starts = Float64Array.from(stretches, ({ start }) => start).sort();
  const ends = Float64Array.from(stretches, ({ end }) => end).sort();
  const timeByWidth: number[] = [];
  for (let i = 0, j = 0, now = 0; j < ends.length;) {
    const width = i - j;
    const next = i < starts.length && starts[i]! <= ends[j]! ? starts[i++]! : ends[j++]!;
    timeByWidth[width] = (timeByWidth[width] ?? 0) + (next - now) / 1e6;
    now = next;
  }
  const weigh = (weight: (width: number) => number) =>
    sumBy(Array.from(timeByWidth, (time = 0, width) => time * weight(width)));
  return {
    seconds: weigh((width) => Math.max(1, width / cores)),
    work: weigh((width) => width),
    /** Seconds in which at most one thread runs. */
    serial: weigh((width) => Number(width <= 1)),
    countRunning: (time: number) => countUpTo(starts, time) - countUpTo(ends, time),
  };
}
