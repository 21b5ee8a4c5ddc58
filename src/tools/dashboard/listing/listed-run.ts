// Keeps a run's record file (record.ts) up to date from its log lines.
import { limits } from '../../../base/limits.ts';
import type { WaitTarget } from '../../../engine/program/events.ts';
import { createLockHolder } from '../../../base/files/lock.ts';
import type { LogLine } from '../log-line.ts';
import { listMetrics } from '../reading/progress.ts';
import { metricName } from '../../../models/metrics/progress.ts';
import { Run } from '../reading/run.ts';
import { isSilent } from '../reading/delay.ts';
import { toPlainText, buildVerdict } from '../reading/verdict.ts';
import type { LineListener } from '../run-lines.ts';
import { writeRecord, type RunRecord } from './record.ts';
import { readIteration } from '../../../engine/program/progress.ts';

const formatAwaited = (awaited: WaitTarget): string => {
  if ('rank' in awaited) return `host ${awaited.rank}`;
  return 'worker' in awaited ? `worker ${awaited.worker}` : 'the scheduler';
};

/** One line for each waiting worker, saying what it waits for. */
function listWaits(run: Run): readonly string[] {
  const { hosts } = run;
  const reporting = hosts.filter((host) => !isSilent(run, host));
  const all = reporting.flatMap(({ rank, status }) =>
    (status?.workers ?? []).flatMap(({ clock, waitsFor }, worker) => {
      const who = hosts.length > 1 ? `host ${rank}, worker ${worker}` : `worker ${worker}`;
      return waitsFor ? [`${who} waits for ${formatAwaited(waitsFor)}, at clock ${clock}`] : [];
    }),
  );
  const more = all.length - limits.waitsListed;
  return more > 0 ? [...all.slice(0, limits.waitsListed), `and ${more} more`] : all;
}

type RunLocation = Pick<RunRecord, 'out' | 'page'>;

function toRecord(
  run: Run,
  location: RunLocation,
): Omit<RunRecord, 'format' | keyof ReturnType<typeof createLockHolder>> {
  const { begin, end, steps, at, restarts } = run;
  const { state, progress, bottleneck } = buildVerdict(run);
  const last = steps.at(-1);
  const [name] = listMetrics(steps);
  const value = name === undefined ? undefined : last?.values[name];
  return {
    ...location,
    state,
    startedAt: begin?.startedAt ?? '',
    model: begin?.model ?? '',
    data: begin?.data.slice(0, 10) ?? [],
    hosts: begin?.hosts.length ?? 1,
    seconds: at,
    iteration: readIteration(last?.values) ?? null,
    restarts: restarts.count,
    objective: name === undefined ? null : { name: metricName(name), value: value ?? null },
    messages: [
      ...(restarts.count > 0 ? [`Restarts: ${restarts.text.replace('\n', '; ')}.`] : []),
      ...[progress, bottleneck].flatMap((sentence) => (sentence ? [toPlainText(sentence)] : [])),
    ],
    waits: listWaits(run),
    exitCode: end?.exitCode ?? null,
  };
}

/** A run that ends within a second leaves no record. */
export function createRunRecorder(location: RunLocation): LineListener {
  const holder = createLockHolder();
  const run = new Run();
  let isWritten = false;
  const write = () => {
    try {
      writeRecord({ ...holder, ...toRecord(run, location) });
      isWritten = true;
    } catch {
      // A full disk, or a folder that is gone: the run is not listed, and goes on.
    }
  };
  const timer = setInterval(write, limits.aliveMs).unref();
  return {
    line: (line: LogLine) => run.add(line),
    end() {
      clearInterval(timer);
      if (isWritten) write();
      return Promise.resolve();
    },
  };
}
