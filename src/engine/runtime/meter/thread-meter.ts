// The meter of a thread in a profiled run: records the thread's activities, and reports them when the host asks at the
// end. Only profiled threads load this file, so it adds no overhead to other runs.
//
//   kernels ─ kernel-meter ─┐
//   control, lock, tasks ───┼─ time-sheet ─┐
//   V8 ─ sampler ─ stacks ──┘              ├─▶ ThreadProfile ─▶ the host (src/engine/supervisor/meters.ts)
//   custom kernels ─ captures ─────────────┘
import { BroadcastChannel } from 'node:worker_threads';
import { limits } from '../../../base/limits.ts';
import type { Arena } from '../../memory/arena.ts';
import { createCostLookup } from '../../memory/costs.ts';
import { KernelMeter } from '../../memory/kernel-meter.ts';
import type { MeterKernels } from '../../memory/kernels.ts';
import type { Activity, Control } from '../../parameter-server/control.ts';
import type { RunPlan } from '../plan.ts';
import { Captures } from './captures.ts';
import { createInstrumenter } from './counting.ts';
import { LookupThrottle } from './lookup-throttle.ts';
import { createSampler } from './sampler.ts';
import { findKernelSlot } from './slots.ts';
import { causeNames, type Cause } from './thread-profile.ts';
import type { Samples, ThreadName, ThreadProfile, ThreadRole } from './thread-profile.ts';
import { tableLock, TimeSheet, unnamed, type Moment } from './time-sheet.ts';
import { unknownTarget, describeWaitTarget } from './wait-target.ts';

/** Settings of a thread's meter. */
export type MeterConfig = ThreadName & {
  /** A time for each kernel: see slots.ts. */
  readonly slots: SharedArrayBuffer;
  /** Start of the thread, by the machine's clock in milliseconds. */
  readonly startedMs: number;
  /** Calls of custom kernels are captured. */
  readonly isCapturing?: boolean;
  /** Channel on which the host asks for profiles. All threads that end together share it. */
  readonly channel: string;
  /** i32: number of threads that have opened a meter on `channel`. */
  readonly opened: SharedArrayBuffer;
};

/** An actor's instrumented control, and its hook for the meter. */
export type MeteredControl = {
  readonly control: Control;
  /** The mailbox calls this to report which other host this host is waiting for. */
  readonly onStanding?: (status: {
    readonly clocks: readonly number[];
    readonly waitsFor: number | undefined;
  }) => void;
};

type CustomKernelRun = {
  readonly module: WebAssembly.Module;
  readonly arena: Arena;
  readonly plan: RunPlan;
};

export type ThreadMeter = {
  /** Wraps the library's kernels to count and time them; `ownKernels` does so with the program's. */
  readonly kernels: MeterKernels;
  ownKernels<K extends object>(kernels: K, run: CustomKernelRun): K;
  /** Wraps the control, to record the thread's activities and waits. */
  follow(control: Control, plan: RunPlan, thread: number): MeteredControl;
  /** Runs a task that reads data, between runs, and counts its time as loading. */
  loading<T>(task: () => Promise<T>): Promise<T>;
  end(): ThreadProfile;
};

const causes: Readonly<Record<Activity, Cause>> = {
  idle: 'other',
  pushing: 'other',
  starting: 'starting',
  folding: 'folding',
  scheduling: 'scheduling',
  waitingForClocks: 'waiting',
  waitingForWork: 'waiting',
};

/** Default cause by thread role: time is attributed to this cause when the thread reports no other activity. */
const defaultCauses: Readonly<Record<ThreadRole, Cause>> = {
  worker: 'other',
  scheduler: 'other',
  supervisor: 'other',
  mailbox: 'mailbox',
  loader: 'loading',
};

/** Threads that never compute for long. */
const mostlyIdleRoles: ReadonlySet<ThreadRole> = new Set(['mailbox', 'supervisor']);

/** A thread that repeats the same step reads the clock once in this many steps. */
const stepsPerSample = 256;
/** Interval at which a timer extends the track of a thread that reports nothing. */
const tickMs = 200;
/** A thread that gets no further request for this long is taken to have finished loading. */
const loadIdleMs = 2;

/** The machine's clock, which all its processes and V8's samples use. */
export const machineMs = () => Number(process.hrtime.bigint()) / 1e6;

/** Difference between the machine's clock and the thread's own, which is quicker to read. */
function measureClockOffset(): number {
  let best = { tookMs: Infinity, aheadMs: 0 };
  // Keeps the quickest of several readings: a slow one may have been interrupted by another thread.
  for (let i = 0; i < 8; i++) {
    const [from, now, to] = [performance.now(), machineMs(), performance.now()];
    if (to - from < best.tookMs) best = { tookMs: to - from, aheadMs: now - (from + to) / 2 };
  }
  return best.aheadMs;
}

/** Name of the channel that carries the replies to requests on `channel`. */
export const replyChannelName = (channel: string) => `${channel} answers`;

/** Opens the calling thread's meter, and sends its profile when the host asks for it. */
export function serveThreadMeter(config: MeterConfig): ThreadMeter {
  const number = Atomics.add(new Int32Array(config.opened), 0, 1);
  // Loaders have no numbers of their own, and are numbered here.
  const meter = createThreadMeter(config.role === 'loader' ? { ...config, number } : config);
  const channel = new BroadcastChannel(config.channel);
  channel.onmessage = () => {
    // The channel is open only while replying. Otherwise this thread would receive the other threads' replies.
    const replies = new BroadcastChannel(replyChannelName(config.channel));
    replies.postMessage(meter.end());
    replies.close();
    channel.close();
  };
  return meter;
}

/** Records the calling thread's timeline (its track): its activities, and the stacks that V8 samples. */
function createTrack(
  { role, number, startedMs }: Pick<MeterConfig, 'role' | 'number' | 'startedMs'>,
  { nowMs, meter }: { nowMs(): number; readonly meter: KernelMeter },
) {
  const defaultCause = defaultCauses[role];
  let isIdle = false;
  const sheet = new TimeSheet(defaultCause, { nowMs: startedMs, kernelMs: 0 });
  const sampler = createSampler({
    beganMs: startedMs,
    everyUs: limits.profileEveryUs * (mostlyIdleRoles.has(role) ? 4 : 1),
    minWorkMs: role === 'worker' && number === 0 ? 0 : limits.profileMinWorkMs,
    thread: {
      isFree: () => isIdle || sheet.cause === 'waiting',
      waitedMs: () => sheet.waitedMs,
      takeLongWaits: () => sheet.takeLongWaits(),
      takeKernelTimes: () => meter.takeRecent(),
    },
    isHiddenFile: (url) => url === import.meta.url,
  });

  const moment = (): Moment => ({ nowMs: nowMs(), kernelMs: meter.totalMs() });
  const describeActivity = () => {
    const { cause, target } = sheet;
    return cause === 'waiting' ? `waiting for ${target || unknownTarget}` : causeNames[cause];
  };
  const enter = (cause: Cause, target?: string) => {
    const now = moment();
    sampler.recordActivity(now.nowMs, describeActivity);
    sheet.enter(cause, now, target);
    for (const pause of sampler.tick(now.nowMs)) sheet.recordPause(pause);
  };
  let steps = 0;
  /** Like `enter`, but cheaper: while the cause stays the same, it records only one step in `stepsPerSample`. */
  const step = (cause: Cause) => {
    steps += 1;
    if (cause !== sheet.cause || steps % stepsPerSample === 0) enter(cause);
  };
  enter(defaultCause);
  /** Called by timers, which fire only while the thread is idle and so reports nothing itself. */
  const onIdle = () => {
    isIdle = true;
    enter(sheet.cause);
    isIdle = false;
  };
  const idleTimer = setInterval(onIdle, tickMs).unref();
  return {
    sheet,
    moment,
    enter,
    step,
    onIdle,
    /** Counts the time of `capture` apart. stacks.ts knows this function by its name. */
    whileCapturing(capture: () => void): void {
      const { cause } = sheet;
      enter('capturing');
      capture();
      enter(cause);
    },
    /** Stops sampling stacks. The time sheet keeps counting. */
    end(): Samples {
      clearInterval(idleTimer);
      enter(defaultCause);
      const { samples, pauses } = sampler.end(nowMs());
      for (const pause of pauses) sheet.recordPause(pause);
      return samples;
    },
  };
}

/** Wraps a computing thread's control so that its activities and waits are recorded in the track. */
function instrumentActivities(
  control: Control,
  { enter, step }: ReturnType<typeof createTrack>,
  { nowMs, plan, thread }: { nowMs(): number; readonly plan: RunPlan; readonly thread: number },
): Control {
  const throttle = new LookupThrottle();
  const lookUpTarget = (): string | undefined => {
    const fromMs = nowMs();
    if (!throttle.isDue(fromMs)) return undefined;
    const target = describeWaitTarget(control, plan, thread);
    throttle.record(fromMs, nowMs());
    return target;
  };
  return {
    ...control,
    setActivity(actor, now) {
      control.setActivity(actor, now);
      // Waits are recorded by `waitUntil` instead, and only if its condition is not already true.
      if (causes[now] !== 'waiting') step(causes[now]);
    },
    waitUntil(actor, ready) {
      let isWaiting = false;
      control.waitUntil(actor, () => {
        const isOver = ready();
        if (isOver) {
          if (isWaiting) enter('other');
          return true;
        }
        const target = lookUpTarget();
        if (!isWaiting || target !== undefined) enter('waiting', target ?? unnamed);
        isWaiting = true;
        return false;
      });
    },
  };
}

export function createThreadMeter(config: Omit<MeterConfig, 'channel' | 'opened'>): ThreadMeter {
  const { role, number, startedMs } = config;
  const originMs = measureClockOffset();
  const nowMs = () => performance.now() + originMs;
  const meter = new KernelMeter(new Float64Array(config.slots), nowMs);
  const track = createTrack(config, { nowMs, meter });
  const { sheet, enter, whileCapturing } = track;
  const captures = new Captures();

  return {
    kernels: (kernels, memory) =>
      meter.watch(kernels, {
        isCustom: false,
        findSlot: (name) => findKernelSlot(name, undefined),
        findCostFunction: createCostLookup(memory),
      }),
    ownKernels(kernels, { module, arena, plan }) {
      // The first worker is representative of the others. A capture in the mailbox would hold up other hosts.
      const isFirst = number === 0 && role !== 'mailbox' && (plan.cluster?.rank ?? 0) === 0;
      const watched = { module, url: plan.userKernels, memory: arena.memory, whileCapturing };
      return meter.watch(kernels, {
        isCustom: true,
        findSlot: findKernelSlot,
        instrument: createInstrumenter(module, arena),
        onSample: config.isCapturing && isFirst ? captures.watch(watched) : undefined,
      });
    },
    follow(control, plan, thread) {
      /** Called only when the lock is contended, so a free lock has no metering overhead. */
      const sleep: Control['sleep'] = (cell, seen) => {
        const fromMs = nowMs();
        control.sleep(cell, seen);
        sheet.recordWait({ fromMs, toMs: nowMs(), target: tableLock });
      };
      if (role === 'mailbox') {
        const onStanding: MeteredControl['onStanding'] = ({ clocks, waitsFor }) =>
          control.setAwaitedHost(waitsFor, clocks[waitsFor ?? 0] ?? 0);
        return { control: { ...control, sleep }, onStanding };
      }
      return {
        control: { ...instrumentActivities(control, track, { nowMs, plan, thread }), sleep },
      };
    },
    async loading(task) {
      enter('loading');
      try {
        return await task();
      } finally {
        enter(defaultCauses[role]);
        // Lets the sampler start before the run. During the run, its slow start would hold up other threads.
        setTimeout(track.onIdle, loadIdleMs).unref();
      }
    },
    end() {
      const samples = track.end();
      const kernels = meter.rows();
      const now = track.moment();
      const times = { beganMs: startedMs, endedMs: now.nowMs, ...sheet.end(now) };
      const records = { kernels, samples, captures: captures.end(kernels) };
      return { kind: 'profile', role, number, ...times, ...records };
    },
  };
}
