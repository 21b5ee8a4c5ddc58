// Samples the current thread's stack with V8's profiler. The profiler takes some 20 ms to start, as V8 first lists all
// functions. So it starts during the thread's first wait, or once the thread has worked long enough to justify the
// cost. Until then the thread's track shows the activities and kernels that it reports. A long run is sampled in segments,
// each merged before the next begins, which bounds the memory. With too many samples the sampling rate is halved.
import type { Profiler } from 'node:inspector';
import { limits } from '../../../base/limits.ts';
import { Stacks } from './stacks.ts';
import type { Samples } from './thread-profile.ts';
import type { Pause, Wait } from './time-sheet.ts';

/** The sampler's interface to the thread's meter. */
export type SampledThread = {
  /** True while the thread waits or is idle, so that starting the profiler delays nothing. */
  isFree(): boolean;
  /** Time that the thread has waited so far. */
  waitedMs(): number;
  /** Long waits since the last call. */
  takeLongWaits(): readonly Wait[];
  /** The milliseconds of each kernel since the last call. */
  takeKernelTimes(): readonly (readonly [name: string, ms: number])[];
};

export type Sampler = {
  /** Called while no stacks are sampled: reports the thread's activity since the last call. */
  recordActivity(nowMs: number, describeActivity: () => string): void;
  /** Starts the profiler, or begins a new segment, if either is due. Otherwise returns at once. */
  tick(nowMs: number): readonly Pause[];
  end(nowMs: number): { samples: Samples; pauses: readonly Pause[] };
};

export type SamplerOptions = {
  readonly beganMs: number;
  readonly everyUs: number;
  /** Working time after which the thread is sampled; 0: from its first wait on. */
  readonly minWorkMs: number;
  readonly thread: SampledThread;
  /** Files whose frames are left out. */
  readonly isHiddenFile: (url: string) => boolean;
};

const noPauses: readonly Pause[] = [];
/** Shortest interval recorded in a track while the profiler is off. */
const minIntervalMs = 1;

/** Starts V8's profiler on this thread; `begin` and `stop` enclose a segment. */
function startProfiler() {
  // Not imported: the library must also load in builds of Node.js without the inspector.
  const { Session } = process.getBuiltinModule('node:inspector');
  const session = new Session();
  session.connect();
  const post = (method: string, parameters?: object): unknown => {
    const response: { error?: Error | null; result?: unknown } = {};
    // V8 answers on this thread, before `post` returns.
    session.post(
      method,
      parameters,
      (error, result) => void Object.assign(response, { error, result }),
    );
    if (response.error) throw response.error;
    return response.result;
  };
  post('Profiler.enable');
  return {
    begin(everyUs: number): void {
      post('Profiler.setSamplingInterval', { interval: everyUs });
      post('Profiler.start');
    },
    stop: () => (post('Profiler.stop') as { profile: Profiler.Profile }).profile,
    close: () => session.disconnect(),
  };
}

type V8Profiler = ReturnType<typeof startProfiler>;

export function createSampler({
  beganMs,
  isHiddenFile,
  minWorkMs,
  thread,
  ...options
}: SamplerOptions): Sampler {
  let profiler: V8Profiler | undefined;
  let { everyUs } = options;
  let segmentMs: number = limits.profileSegmentMs;
  const startUtilization = performance.eventLoopUtilization();
  const idleMs = () => performance.eventLoopUtilization(startUtilization).idle;
  const unsampledIdle = (): readonly Pause[] => [{ cause: 'idle', atMs: beganMs, ms: idleMs() }];
  const stacks = new Stacks(beganMs, isHiddenFile);
  let last = { nowMs: beganMs, idleMs: 0 };
  let segmentEndMs = 0;
  const stop = (from: V8Profiler) =>
    stacks.add(from.stop(), thread.takeLongWaits(), 'the profiler');
  const shouldStart = (nowMs: number): boolean => {
    const workedMs = nowMs - beganMs - thread.waitedMs();
    if (minWorkMs > 0) return workedMs >= minWorkMs && workedMs - idleMs() >= minWorkMs;
    return thread.isFree() || nowMs >= beganMs + limits.profileDelayMs;
  };
  return {
    recordActivity(nowMs, describeActivity) {
      // Records at most one report per minIntervalMs. This acts like sampling: a longer activity is more likely to be
      // recorded, so on average each activity gets its true share of the time.
      if (profiler !== undefined || nowMs < last.nowMs + minIntervalMs) return;
      const now = { nowMs, idleMs: idleMs() };
      const idleDeltaMs = now.idleMs - last.idleMs;
      stacks.recordGap(stacks.endMs + idleDeltaMs, 'idle');
      stacks.recordKernels(nowMs, thread.takeKernelTimes());
      // Waking up to find nothing to do is not activity.
      stacks.recordGap(
        nowMs,
        idleDeltaMs > 0 && nowMs - stacks.endMs < minIntervalMs ? 'idle' : describeActivity(),
      );
      last = now;
      stacks.downsample();
    },
    tick(nowMs) {
      if (profiler === undefined) {
        if (!shouldStart(nowMs)) return noPauses;
        const pauses = unsampledIdle();
        profiler = startProfiler();
        profiler.begin(everyUs);
        return pauses;
      }
      segmentEndMs ||= nowMs + segmentMs;
      if (nowMs < segmentEndMs) return noPauses;
      const pauses = stop(profiler);
      if (stacks.downsample()) [everyUs, segmentMs] = [2 * everyUs, 2 * segmentMs];
      profiler.begin(everyUs);
      segmentEndMs = nowMs + segmentMs;
      return pauses;
    },
    end(nowMs) {
      if (profiler === undefined) {
        stacks.recordGap(nowMs, 'the profiler');
        return { samples: stacks.end(), pauses: unsampledIdle() };
      }
      const pauses = stop(profiler);
      profiler.close();
      while (stacks.downsample());
      return { samples: stacks.end(), pauses };
    },
  };
}
