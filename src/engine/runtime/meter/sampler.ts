// Samples the current thread's stack with V8's profiler. The profiler takes some 20 ms to start, as V8 first lists all
// functions. So it starts during the thread's first wait, or once the thread has worked long enough to justify the
// cost. Until then the thread's lane shows the activities that it reports itself. A long run is sampled in chapters,
// each merged before the next begins, which bounds the memory. With too many samples the sampling rate is halved.
import { Session, type Profiler } from 'node:inspector';
import { limits } from '../../../base/limits.ts';
import { Stacks } from './stacks.ts';
import type { Samples } from './thread-profile.ts';
import type { Moment, Pause, Wait } from './time-sheet.ts';

/** The sampler's interface to the thread's meter. */
export type Thread = {
  /** True while the thread waits or rests, so that starting the profiler delays nothing. */
  isFree(): boolean;
  /** Time that the thread has waited so far. */
  waitedMs(): number;
  /** Long waits since the last call. */
  waits(): readonly Wait[];
};

export type Sampler = {
  /** Called while no stacks are sampled: reports the thread's activity since the last call. */
  passed(now: Moment, what: () => string): void;
  /** Starts the profiler, or begins a new chapter, if either is due. Otherwise returns at once. */
  turn(nowMs: number): readonly Pause[];
  end(nowMs: number): { samples: Samples; pauses: readonly Pause[] };
};

export type SamplerOptions = {
  readonly beganMs: number;
  readonly everyUs: number;
  /** Working time after which the thread is sampled; 0: from its first wait on. */
  readonly worthMs: number;
  readonly thread: Thread;
  /** Files whose frames are left out. */
  readonly hidden: (url: string) => boolean;
};

const none: readonly Pause[] = [];
/** Shortest interval recorded in a lane while the profiler is off. */
const passMsMin = 1;

/** Starts V8's profiler on this thread; `begin` and `stop` enclose a chapter. */
function openProfiler() {
  const session = new Session();
  session.connect();
  const post = (method: string, parameters?: object): unknown => {
    const answer: { error?: Error | null; result?: unknown } = {};
    // V8 answers on this thread, before `post` returns.
    session.post(
      method,
      parameters,
      (error, result) => void Object.assign(answer, { error, result }),
    );
    if (answer.error) throw answer.error;
    return answer.result;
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

type OpenProfiler = ReturnType<typeof openProfiler>;

export function openSampler({
  beganMs,
  hidden,
  worthMs,
  thread,
  ...options
}: SamplerOptions): Sampler {
  let profiler: OpenProfiler | undefined;
  let { everyUs } = options;
  let chapterMs: number = limits.profileChapterMs;
  const beganAt = performance.eventLoopUtilization();
  const idleMs = () => performance.eventLoopUtilization(beganAt).idle;
  const idleUnseen = (): readonly Pause[] => [{ cause: 'idle', atMs: beganMs, ms: idleMs() }];
  const stacks = new Stacks(beganMs, hidden);
  let last = { nowMs: beganMs, kernelMs: 0, idleMs: 0 };
  let chapterEndMs = 0;
  const stop = (from: OpenProfiler) => stacks.add(from.stop(), thread.waits(), 'the profiler');
  const isWorth = (nowMs: number): boolean => {
    const workedMs = nowMs - beganMs - thread.waitedMs();
    if (worthMs > 0) return workedMs >= worthMs && workedMs - idleMs() >= worthMs;
    return thread.isFree() || nowMs >= beganMs + limits.profileDelayMs;
  };
  return {
    passed({ nowMs, kernelMs }, what) {
      // Records at most one report per passMsMin. This acts like sampling: a longer activity is more likely to be
      // recorded, so on average each activity gets its true share of the time.
      if (profiler !== undefined || nowMs < last.nowMs + passMsMin) return;
      const now = { nowMs, kernelMs, idleMs: idleMs() };
      const restedMs = now.idleMs - last.idleMs;
      stacks.pass(stacks.endMs + restedMs, 'idle');
      stacks.pass(Math.min(nowMs, stacks.endMs + kernelMs - last.kernelMs), 'kernels');
      // Waking up to find nothing to do is not activity.
      stacks.pass(nowMs, restedMs > 0 && nowMs - stacks.endMs < passMsMin ? 'idle' : what());
      last = now;
      stacks.thin();
    },
    turn(nowMs) {
      if (profiler === undefined) {
        if (!isWorth(nowMs)) return none;
        const pauses = idleUnseen();
        profiler = openProfiler();
        profiler.begin(everyUs);
        return pauses;
      }
      chapterEndMs ||= nowMs + chapterMs;
      if (nowMs < chapterEndMs) return none;
      const pauses = stop(profiler);
      if (stacks.thin()) [everyUs, chapterMs] = [2 * everyUs, 2 * chapterMs];
      profiler.begin(everyUs);
      chapterEndMs = nowMs + chapterMs;
      return pauses;
    },
    end(nowMs) {
      if (profiler === undefined) {
        stacks.pass(nowMs, 'the profiler');
        return { samples: stacks.end(), pauses: idleUnseen() };
      }
      const pauses = stop(profiler);
      profiler.close();
      while (stacks.thin());
      return { samples: stacks.end(), pauses };
    },
  };
}
