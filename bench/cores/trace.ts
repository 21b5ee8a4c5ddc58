// Reads the switches and wake-ups of threads from a perf.data file that record.ts has written. Times are in microseconds.
import { readFileSync } from 'node:fs';

export type TraceEvent = {
  /**
   * `out`: the thread was preempted. `lock`: it is about to wait for a lock or the disk. `timer`: an interrupt, not the
   * running thread, wakes `wakee`.
   */
  readonly kind: 'in' | 'out' | 'sleep' | 'wake' | 'timer' | 'lock' | 'sample' | 'exit';
  readonly pid: number;
  readonly tid: number;
  readonly at: number;
  readonly wakee?: number;
  readonly stack?: readonly number[];
};

/** From linux/perf_event.h. */
const recordType = { lost: 2, exit: 4, sample: 9, switch: 14 };
const sampleField = { callchain: 0x20, id: 0x40, cpu: 0x80, period: 0x100 };
const [switchedOut, preempted, inInterrupt] = [0x2000, 0x4000, 0x18];

const readU64 = (file: Buffer, at: number) =>
  file.readUInt32LE(at) + file.readUInt32LE(at + 4) * 2 ** 32;

/** The fields of the samples of each event id. */
function readSampleTypes(file: Buffer): Map<number, number> {
  const u64 = (at: number) => readU64(file, at);
  const types = new Map<number, number>();
  for (let at = u64(24); at < u64(24) + u64(32); at += u64(16)) {
    const ids = at + u64(16) - 16;
    for (let id = u64(ids); id < u64(ids) + u64(ids + 8); id += 8) types.set(u64(id), u64(at + 24));
  }
  return types;
}

function readWakeFormat() {
  const find = (name: string, pattern: RegExp) =>
    Number(
      pattern.exec(readFileSync(`/sys/kernel/tracing/events/sched/${name}/format`, 'utf8'))![1],
    );
  return {
    wakeeAt: find('sched_waking', / pid;\s*offset:(\d+)/),
    wakeIds: ['sched_waking', 'sched_wakeup_new'].map((name) => find(name, /ID: (\d+)/)),
  };
}

/** The events by time. @throws if perf has lost some */
export function readTrace(file: Buffer): TraceEvent[] {
  const u64 = (at: number) => readU64(file, at);
  const [sampleTypes, { wakeeAt, wakeIds }] = [readSampleTypes(file), readWakeFormat()];
  const read = (kind: TraceEvent['kind'], from: number, wakee = 0): TraceEvent => {
    const [pid, tid] = [file.readInt32LE(from), file.readInt32LE(from + 4)];
    return { kind, pid, tid, at: u64(from + 8) / 1000, wakee };
  };
  const readSample = (at: number): TraceEvent => {
    const { id, cpu, period, callchain } = sampleField;
    const type = sampleTypes.get(u64(at + 8))!;
    const rest = at + 40 + 8 * [id, cpu, period].filter((field) => type & field).length;
    if (type & callchain) {
      const stack = Array.from({ length: u64(rest) }, (_, i) => u64(rest + 8 + 8 * i));
      return { ...read('sample', at + 24), stack };
    }
    if (!wakeIds.includes(file.readUInt16LE(rest + 4))) return read('lock', at + 24);
    const kind = file[rest + 6]! & inInterrupt ? 'timer' : 'wake';
    return read(kind, at + 24, file.readInt32LE(rest + 4 + wakeeAt));
  };
  const events: TraceEvent[] = [];
  for (let at = u64(40); at < u64(40) + u64(48); at += file.readUInt16LE(at + 6)) {
    const [type, misc] = [file.readUInt32LE(at), file.readUInt16LE(at + 4)];
    if (type === recordType.lost) throw new Error('perf has lost events');
    if (type === recordType.sample) events.push(readSample(at));
    if (type === recordType.switch)
      events.push(read(!(misc & switchedOut) ? 'in' : misc & preempted ? 'out' : 'sleep', at + 8));
    if (type === recordType.exit) {
      const [pid, tid] = [file.readInt32LE(at + 8), file.readInt32LE(at + 16)];
      events.push({ kind: 'exit', pid, tid, at: u64(at + 24) / 1000 });
    }
  }
  return events.sort((a, b) => a.at - b.at);
}

/** The events between two times, including the threads that ran then. */
export function cutTrace(events: readonly TraceEvent[], from: number, to: number): TraceEvent[] {
  const atEdge = (at: number, kind: TraceEvent['kind']) => {
    const running = events.findLast((event) => event.kind === 'in' && event.at < at);
    return running && at < Infinity ? [{ ...running, kind, at }] : [];
  };
  const inside = events.filter(({ at }) => at >= from && at < to);
  return [...atEdge(from, 'in'), ...inside, ...atEdge(to, 'out')];
}
