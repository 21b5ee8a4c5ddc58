// perpetuum report: measures the claims of the papers on this machine, and writes them as a page.
import { cpus, type } from 'node:os';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { stopSignals, type StopSignal } from '../../../base/signals.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { writeWhole } from '../../../base/files/file.ts';
import { dataText } from '../../../tools/report/data.ts';
import { figureNames } from '../../../tools/report/figure.ts';
import { countText, findingOf, reportPage, type Shown } from '../../../tools/report/page.ts';
import { makeReport, type Progress } from '../../../tools/report/report.ts';
import { pageText } from '../results/written.ts';
import type { ReportRequest } from '../arguments/report.ts';
import { screenOf, type Environment } from '../environment.ts';
import { Standing } from '../standing.ts';
import { exampleData, exampleProgram } from './demo.ts';

function machineText(): string {
  const model = cpus()[0]?.model.trim() ?? 'unknown processor';
  const threads = defaultThreads();
  const cores = threads === 1 ? '1 core' : `${threads} cores`;
  return `${model}, ${cores}, ${type()}, Node.js ${process.versions.node}`;
}

function leftText(share: number, seconds: number): string {
  if (share < 0.05) return '';
  const left = (seconds * (1 - share)) / share;
  return left < 90 ? `, ${Math.ceil(left / 10) * 10} s left` : `, ${Math.ceil(left / 60)} min left`;
}

/** A progress line on a terminal; elsewhere a line for each tenth of the work. */
function progressOf(environment: Environment, quiet: boolean) {
  const { err, terminal, columns } = screenOf(environment, false);
  const standing = new Standing();
  const beganMs = performance.now();
  let tenths = -1;
  return {
    show({ share, done, runs, label }: Progress): void {
      if (quiet) return;
      const seconds = (performance.now() - beganMs) / 1000;
      const percent = `${Math.floor(100 * share)} %`;
      const line = `${percent}, ${done} of ${runs} runs${leftText(share, seconds)}: ${label}`;
      if (terminal) return err(standing.draw([line.slice(0, columns() - 1)]));
      if (Math.floor(10 * share) <= tenths) return;
      tenths = Math.floor(10 * share);
      err(`${line}\n`);
    },
    end: () => terminal && err(standing.end()),
  };
}

/** Ends the work at the deadline, or on a signal. */
function stopping(deadlineMs: number) {
  const stop = new AbortController();
  let stoppedBy: StopSignal | undefined;
  const names = Object.keys(stopSignals) as StopSignal[];
  const listeners = names.map((name) => {
    const act = () => {
      stoppedBy ??= name;
      stop.abort();
    };
    process.on(name, act);
    return () => void process.off(name, act);
  });
  const timer = setTimeout(() => stop.abort(), deadlineMs);
  return {
    signal: stop.signal,
    by: () => stoppedBy,
    end() {
      clearTimeout(timer);
      listeners.forEach((off) => off());
    },
  };
}

function resultText(all: readonly Shown[], { out, data, quiet }: ReportRequest): string {
  const lines = all.map((one) => {
    const why = one.drawn instanceof Error ? `\n  ${one.drawn.message.split('\n')[0]}` : '';
    return `${findingOf(one)}${why}`;
  });
  const page = pageText(out, data === undefined ? '' : `; numbers: ${data}`);
  return `${lines.join('\n')}\n\n${countText(all)}\n${quiet ? '' : page}`;
}

/** @throws ERR_DATA, ERR_CONFIG */
export async function runReport(request: ReportRequest, environment: Environment): Promise<number> {
  const { quick, only, quiet, out, data, deadlineMs = limits.reportMs } = request;
  const beganMs = performance.now();
  const progress = progressOf(environment, quiet);
  const stop = stopping(deadlineMs);
  const { shown, done, runs } = await makeReport({
    quick,
    only,
    seeds: quick ? [1] : [1, 2, 3, 4, 5],
    threads: defaultThreads(),
    data: exampleData,
    program: exampleProgram,
    signal: stop.signal,
    onProgress: progress.show,
  }).finally(() => {
    progress.end();
    stop.end();
  });
  const by = stop.by();
  if (by !== undefined) return 128 + stopSignals[by];
  const some = only.length < figureNames.length ? ` --only ${only.join()}` : '';
  const page = reportPage(shown, {
    command: `perpetuum report${quick ? ' --quick' : ''}${some}`,
    machine: machineText(),
    done,
    runs,
    seconds: (performance.now() - beganMs) / 1000,
  });
  await writeWhole(out, `--out ${out}`, [page]);
  if (data !== undefined) await writeWhole(data, `--data ${data}`, [dataText(shown, data)]);
  environment.streams.out.write(resultText(shown, request));
  if (stop.signal.aborted) {
    const rule = `the time for the report was up after ${deadlineMs / 1000} s`;
    const other = quick ? '' : ', or use --quick';
    throw new SystemError('ERR_DEADLINE', `${rule}\ngive it more with --deadline${other}`);
  }
  return shown.some(({ drawn }) => drawn instanceof Error) ? 1 : 0;
}
