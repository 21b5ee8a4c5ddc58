// Converts the events of a run to lines, and passes them to all listeners: the log, the dashboard.
//
//   hosts ── events ──▶ launcher ── Watcher ──▶ watchRun ── LogLine ──▶ listeners
import { formatFault } from '../../base/errors.ts';
import { omitCells } from '../../base/message.ts';
import { formatEvent, type JobEvent } from '../../jobs/job.ts';
import type { Watcher } from '../../jobs/launcher/watcher.ts';
import type { RunEndLine, EventLine, LogLine } from './log-line.ts';
import { createRunStartLine, type RunInfo } from './run-card.ts';

export type LineListener = {
  line(line: LogLine): void;
  /** Called after the last line; the process stays until it resolves. */
  end?(): Promise<void>;
};

type WatchOptions = {
  readonly runInfo: RunInfo;
  readonly listeners: readonly LineListener[];
  /** Monotonic time. */
  readonly nowMs: () => number;
};

const omitEventCells = (event: JobEvent): JobEvent =>
  event.kind === 'facts' || event.kind === 'warning' || event.kind === 'restart'
    ? { ...event, text: omitCells(event.text) }
    : event;

/** Emits the `begin` line at once. The run's time is measured from this call. */
export function watchRun({ runInfo, listeners, nowMs }: WatchOptions): Watcher {
  const beganMs = nowMs();
  const at = () => Math.round(nowMs() - beganMs) / 1000;
  const emit = (line: LogLine) => listeners.forEach((listener) => listener.line(line));
  emit(createRunStartLine(runInfo));
  return {
    event(rank, reported) {
      const event = formatEvent(omitEventCells(reported));
      const { kind } = event;
      if (kind === 'listening' || kind === 'output') return;
      if (kind === 'profile' || kind === 'saved' || kind === 'finished') return;
      const line: EventLine = { at: at(), rank, ...event };
      emit(line);
    },
    fault: (rank, fault) => emit({ at: at(), rank, kind: 'fault', fault: formatFault(fault) }),
    async end({ exitCode, done, fault }) {
      const result = done?.command === 'train' ? { done: done.result } : {};
      const line: RunEndLine = {
        at: at(),
        kind: 'end',
        exitCode,
        ...result,
        ...(fault && { fault: formatFault(fault) }),
      };
      emit(line);
      await Promise.all(listeners.map(async (listener) => listener.end?.()));
    },
  };
}
