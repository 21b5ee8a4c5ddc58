// perpetuum report: measures the claims of the papers on this machine, and writes them as a page.
import { cpus, type } from 'node:os';
import { isError } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { stopSignals, type StopSignal } from '../../../base/signals.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { writeFileAtomic } from '../../../base/files/atomic-file.ts';
import { writeUnfinishedFile } from '../../../base/files/unfinished-path.ts';
import { guardOutputs } from '../../../jobs/guard/output-guard.ts';
import { formatReportData } from '../../../tools/report/data.ts';
import { figureNames } from '../../../tools/report/figure.ts';
import {
  formatOutcomeCounts,
  formatFinding,
  reportPage,
  type FigureResult,
} from '../../../tools/report/page.ts';
import { makeReport, type Progress } from '../../../tools/report/report.ts';
import { formatPageHint } from '../results/written.ts';
import type { ReportRequest } from '../arguments/report.ts';
import { createScreen, type Environment } from '../environment.ts';
import { StatusLines } from '../status-lines.ts';
import { findExampleData, findExampleProgram } from './demo.ts';

function describeMachine(): string {
  const model = cpus()[0]?.model.trim() ?? 'unknown processor';
  const threads = defaultThreads();
  const cores = threads === 1 ? '1 core' : `${threads} cores`;
  return `${model}, ${cores}, ${type()}, Node.js ${process.versions.node}`;
}

function formatTimeLeft(share: number, seconds: number): string {
  if (share < 0.05) return '';
  const left = (seconds * (1 - share)) / share;
  return left < 90 ? `, ${Math.ceil(left / 10) * 10} s left` : `, ${Math.ceil(left / 60)} min left`;
}

/** A progress line on a terminal; elsewhere a line for each tenth of the work. */
function createProgressReporter(environment: Environment, quiet: boolean) {
  const { err, terminal, columns } = createScreen(environment, false);
  const statusLines = new StatusLines();
  const startMs = performance.now();
  let tenths = -1;
  return {
    show({ share, done, runs, label }: Progress): void {
      if (quiet) return;
      const seconds = (performance.now() - startMs) / 1000;
      const percent = `${Math.floor(100 * share)}%`;
      const line = `${percent}, ${done} of ${runs} runs${formatTimeLeft(share, seconds)}: ${label}`;
      if (terminal) return err(statusLines.draw([line.slice(0, columns() - 1)]));
      if (Math.floor(10 * share) <= tenths) return;
      tenths = Math.floor(10 * share);
      err(`${line}\n`);
    },
    end: () => terminal && err(statusLines.end()),
  };
}

/** Ends the work at the deadline, or on a signal. */
function createStopController(deadlineMs: number) {
  const stop = new AbortController();
  let stoppedBy: StopSignal | undefined;
  const names = Object.keys(stopSignals) as StopSignal[];
  const listeners = names.map((name) => {
    const onSignal = () => {
      stoppedBy ??= name;
      stop.abort();
    };
    process.on(name, onSignal);
    return () => void process.off(name, onSignal);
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

function formatResult(
  figures: readonly FigureResult[],
  { out, data, quiet }: ReportRequest & { readonly out: string },
): string {
  const lines = figures.map((figure) => {
    const reason = isError(figure.drawn) ? `\n  ${figure.drawn.message.split('\n')[0]}` : '';
    return `${formatFinding(figure)}${reason}`;
  });
  const page = formatPageHint(out, data === undefined ? '' : `; numbers: ${data}`);
  return `${lines.join('\n')}\n\n${formatOutcomeCounts(figures)}\n${quiet ? '' : page}`;
}

/** @throws ERR_DATA, ERR_CONFIG */
export async function runReport(request: ReportRequest, environment: Environment): Promise<number> {
  const { quick, only, quiet, out = 'report.html', data, deadlineMs = limits.reportMs } = request;
  await guardOutputs({
    inputs: [],
    outputs: [
      { option: '--out', path: out, kind: 'page', isDefault: request.out === undefined },
      { option: '--data', path: data },
    ],
  });
  const startMs = performance.now();
  const progress = createProgressReporter(environment, quiet);
  const stop = createStopController(deadlineMs);
  const { shown, done, runs } = await makeReport({
    quick,
    only,
    seeds: quick ? [1] : [1, 2, 3, 4, 5],
    threads: defaultThreads(),
    data: findExampleData,
    program: findExampleProgram,
    signal: stop.signal,
    onProgress: progress.show,
  }).finally(() => {
    progress.end();
    stop.end();
  });
  const stopSignal = stop.by();
  if (stopSignal !== undefined) return 128 + stopSignals[stopSignal];
  const onlyFlag = only.length < figureNames.length ? ` --only ${only.join()}` : '';
  const page = reportPage(shown, {
    command: `perpetuum report${quick ? ' --quick' : ''}${onlyFlag}`,
    machine: describeMachine(),
    done,
    runs,
    seconds: (performance.now() - startMs) / 1000,
  });
  const write = async (option: string, path: string, text: string) => {
    if (stop.signal.aborted) return writeUnfinishedFile(path, `${option} ${path}`, text);
    await writeFileAtomic(path, `${option} ${path}`, [text]);
    return path;
  };
  const written = {
    out: await write('--out', out, page),
    data: data && (await write('--data', data, formatReportData(shown, data))),
  };
  environment.streams.out.write(formatResult(shown, { ...request, ...written }));
  if (stop.signal.aborted) {
    const rule = `the report timed out after ${deadlineMs / 1000} s`;
    const other = quick ? '' : ', or use --quick';
    throw new SystemError('ERR_DEADLINE', `${rule}\nincrease --deadline${other}`);
  }
  return shown.some(({ drawn }) => isError(drawn)) ? 1 : 0;
}
