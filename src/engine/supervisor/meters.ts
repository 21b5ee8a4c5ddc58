// Sets up a meter for each thread of a profiled host, including the main thread, and collects the profiles at the end.
// Only profiled runs load this file.
//
//   host ── metering ──▶ thread             with its boot
//   host ── "end" ─────▶ all its threads    a broadcast: loaders when reading ends, then the others
//   host ◀── ThreadProfile ── each
import { BroadcastChannel } from 'node:worker_threads';
import { pushAll } from '../../base/lists.ts';
import { limits } from '../../base/limits.ts';
import { sumKernelTimes, createKernelSlots } from '../runtime/meter/slots.ts';
import { replyChannelName, machineMs, createThreadMeter } from '../runtime/meter/thread-meter.ts';
import type { MeterConfig, ThreadMeter } from '../runtime/meter/thread-meter.ts';
import type { ThreadName, ThreadProfile } from '../runtime/meter/thread-profile.ts';

/** Threads that end together. */
type ThreadGroup = Pick<MeterConfig, 'channel' | 'opened'>;

let groupCount = 0;

function createGroup(): ThreadGroup {
  groupCount += 1;
  return { channel: `perpetuum ${process.pid} ${groupCount}`, opened: new SharedArrayBuffer(4) };
}

/** Asks all threads of a group for their profiles. A thread that does not answer in time is left out. */
function collectProfiles({ channel, opened }: ThreadGroup): Promise<readonly ThreadProfile[]> {
  const count = Atomics.load(new Int32Array(opened), 0);
  const profiles: ThreadProfile[] = [];
  const requests = new BroadcastChannel(channel);
  const replies = new BroadcastChannel(replyChannelName(channel));
  return new Promise<readonly ThreadProfile[]>((resolve) => {
    const timer = setTimeout(resolve, limits.profileAnswerMs, profiles);
    replies.onmessage = (message) => {
      profiles.push((message as { readonly data: ThreadProfile }).data);
      if (profiles.length < count) return;
      clearTimeout(timer);
      resolve(profiles);
    };
    requests.postMessage('end');
    if (count === 0) resolve(profiles);
  }).finally(() => {
    requests.close();
    replies.close();
  });
}

export class Meters {
  /** Meter of the host's main thread. */
  readonly own: ThreadMeter;
  readonly #group = createGroup();
  readonly #slots: SharedArrayBuffer[] = [];
  readonly #ended: ThreadProfile[] = [];
  readonly #isCapturing: boolean;
  #allJoinedMs: number;

  /** `isCapturing`: calls of custom kernels are captured, with the data that they touch. */
  constructor(isCapturing = false) {
    this.#isCapturing = isCapturing;
    this.#allJoinedMs = machineMs();
    this.own = createThreadMeter(this.#createConfig({ role: 'supervisor', number: 0 }));
  }

  /** Starts the clock when all hosts of the run have joined, so that times are comparable. */
  met(): void {
    this.#allJoinedMs = machineMs();
  }

  /** A meter for a thread that lives as long as the host. */
  metering(thread: ThreadName): MeterConfig {
    return { ...this.#createConfig(thread), ...this.#group };
  }

  /** Meters for loader threads. Call `end` before those threads exit. */
  loaders(): { readonly metering: MeterConfig; end(): Promise<void> } {
    const group = createGroup();
    return {
      metering: { ...this.#createConfig({ role: 'loader', number: 0 }), ...group },
      end: async () => void pushAll(this.#ended, await collectProfiles(group)),
    };
  }

  /** Time by kernel so far, the longest first. */
  kernelTimes(userModule: WebAssembly.Module | undefined) {
    return sumKernelTimes(this.#slots, userModule);
  }

  /** Ends all meters. */
  async end(): Promise<readonly ThreadProfile[]> {
    pushAll(this.#ended, [...(await collectProfiles(this.#group)), this.own.end()]);
    const zero = this.#allJoinedMs;
    return this.#ended.map(({ beganMs, endedMs, ...profile }) => {
      return { ...profile, beganMs: beganMs - zero, endedMs: endedMs - zero };
    });
  }

  #createConfig(thread: ThreadName) {
    const slots = createKernelSlots();
    this.#slots.push(slots);
    return { ...thread, slots, startedMs: machineMs(), isCapturing: this.#isCapturing };
  }
}
