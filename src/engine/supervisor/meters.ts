// Sets up a meter for each thread of a profiled host, including the main thread, and collects the profiles at the end.
// Only profiled runs load this file.
//
//   host ── metering ──▶ thread             with its boot
//   host ── "end" ─────▶ all its threads    a broadcast: loaders when reading ends, then the others
//   host ◀── ThreadProfile ── each
import { BroadcastChannel } from 'node:worker_threads';
import { limits } from '../../base/limits.ts';
import { kernelTimes, makeSlots } from '../runtime/meter/slots.ts';
import { answersOf, machineMs, openThreadMeter } from '../runtime/meter/thread-meter.ts';
import type { Metering, ThreadMeter } from '../runtime/meter/thread-meter.ts';
import type { ThreadName, ThreadProfile } from '../runtime/meter/thread-profile.ts';

/** Threads that end together. */
type Party = Pick<Metering, 'channel' | 'opened'>;

let parties = 0;

function openParty(): Party {
  parties += 1;
  return { channel: `perpetuum ${process.pid} ${parties}`, opened: new SharedArrayBuffer(4) };
}

/** Asks all threads of a party for their profiles. A thread that does not answer in time is left out. */
function ask({ channel, opened }: Party): Promise<readonly ThreadProfile[]> {
  const count = Atomics.load(new Int32Array(opened), 0);
  const profiles: ThreadProfile[] = [];
  const asking = new BroadcastChannel(channel);
  const answers = new BroadcastChannel(answersOf(channel));
  return new Promise<readonly ThreadProfile[]>((resolve) => {
    const late = setTimeout(resolve, limits.profileAnswerMs, profiles);
    answers.onmessage = (message) => {
      profiles.push((message as { readonly data: ThreadProfile }).data);
      if (profiles.length < count) return;
      clearTimeout(late);
      resolve(profiles);
    };
    asking.postMessage('end');
    if (count === 0) resolve(profiles);
  }).finally(() => {
    asking.close();
    answers.close();
  });
}

export class Meters {
  /** Meter of the host's main thread. */
  readonly own: ThreadMeter;
  readonly #party = openParty();
  readonly #slots: SharedArrayBuffer[] = [];
  readonly #ended: ThreadProfile[] = [];
  #allMetMs: number;

  constructor() {
    this.#allMetMs = machineMs();
    this.own = openThreadMeter(this.#of({ role: 'supervisor', number: 0 }));
  }

  /** Starts the clock when all hosts of the run have joined, so that times are comparable. */
  met(): void {
    this.#allMetMs = machineMs();
  }

  /** A meter for a thread that lives as long as the host. */
  metering(thread: ThreadName): Metering {
    return { ...this.#of(thread), ...this.#party };
  }

  /** Meters for loader threads. Call `end` before those threads exit. */
  loaders(): { readonly metering: Metering; end(): Promise<void> } {
    const party = openParty();
    return {
      metering: { ...this.#of({ role: 'loader', number: 0 }), ...party },
      end: async () => void this.#ended.push(...(await ask(party))),
    };
  }

  /** Time by kernel so far, the longest first. */
  kernelTimes(userModule: WebAssembly.Module | undefined) {
    return kernelTimes(this.#slots, userModule);
  }

  /** Ends all meters. */
  async end(): Promise<readonly ThreadProfile[]> {
    this.#ended.push(...(await ask(this.#party)), this.own.end());
    const zero = this.#allMetMs;
    return this.#ended.map(({ beganMs, endedMs, ...profile }) => {
      return { ...profile, beganMs: beganMs - zero, endedMs: endedMs - zero };
    });
  }

  #of(thread: ThreadName) {
    const slots = makeSlots();
    this.#slots.push(slots);
    return { ...thread, slots, startedMs: machineMs() };
  }
}
