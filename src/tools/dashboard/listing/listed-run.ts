// Keeps a run's record file (record.ts) up to date from its log lines.
import { limits } from '../../../base/limits.ts';
import type { Awaited } from '../../../engine/program/events.ts';
import { myself } from '../../../base/files/lock.ts';
import type { LogLine } from '../log-line.ts';
import { metricName, metricsOf } from '../reading/progress.ts';
import { Run } from '../reading/run.ts';
import { isSilent, textOf, verdictOf } from '../reading/verdict.ts';
import type { LineListener } from '../run-lines.ts';
import { writeRecord, type RunRecord } from './record.ts';

const awaitedText = (awaited: Awaited): string => {
  if ('rank' in awaited) return `host ${awaited.rank}`;
  return 'worker' in awaited ? `worker ${awaited.worker}` : 'the scheduler';
};

/** One line for each waiting worker, saying what it waits for. */
function waitsIn(run: Run): readonly string[] {
  const { hosts } = run;
  const heard = hosts.filter((host) => !isSilent(run, host));
  const all = heard.flatMap(({ rank, status }) =>
    (status?.workers ?? []).flatMap(({ clock, waitsFor }, worker) => {
      const who = hosts.length > 1 ? `host ${rank}, worker ${worker}` : `worker ${worker}`;
      return waitsFor ? [`${who} waits for ${awaitedText(waitsFor)}, at clock ${clock}`] : [];
    }),
  );
  const more = all.length - limits.waitsListed;
  return more > 0 ? [...all.slice(0, limits.waitsListed), `and ${more} more`] : all;
}

type Facts = Pick<RunRecord, 'out' | 'page'>;

function recordOf(
  run: Run,
  facts: Facts,
): Omit<RunRecord, 'format' | keyof ReturnType<typeof myself>> {
  const { begin, end, steps, at, restarts } = run;
  const { state, progress, hindrance } = verdictOf(run);
  const last = steps.at(-1);
  const [name] = metricsOf(steps);
  const value = name === undefined ? undefined : last?.values[name];
  return {
    ...facts,
    state,
    startedAt: begin?.startedAt ?? '',
    model: begin?.model ?? '',
    data: begin?.data.slice(0, 10) ?? [],
    hosts: begin?.hosts.length ?? 1,
    seconds: at,
    pass: last?.values['pass'] ?? null,
    restarts: restarts.count,
    objective: name === undefined ? null : { name: metricName(name), value: value ?? null },
    says: [
      ...(restarts.count > 0 ? [`It has restarted: ${restarts.text.replace('\n', '; ')}.`] : []),
      ...[progress, hindrance].flatMap((sentence) => (sentence ? [textOf(sentence)] : [])),
    ],
    waits: waitsIn(run),
    exitCode: end?.exitCode ?? null,
  };
}

/** A run that ends within a second leaves no record. */
export function listRun(facts: Facts): LineListener {
  const own = myself();
  const run = new Run();
  let isWritten = false;
  const write = () => {
    try {
      writeRecord({ ...own, ...recordOf(run, facts) });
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
